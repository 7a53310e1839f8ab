"""Translates the expressions of one SELECT, and collects their aggregates and subqueries."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from copy import copy
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, Any, Final

from sqlglot import exp

from zkp_nb.formats.plan.expressions import NULL, TRUE, Column, Expr, all_of, call, columns_of
from zkp_nb.formats.plan.operators import Aggregate, Filter, Measure, Plan, Project, Sort
from zkp_nb.frontends.building import FALSE
from zkp_nb.frontends.sql.casts import check_time_strings
from zkp_nb.frontends.sql.correlation import Subquery, grouped_by_correlation, key_for, or_zero
from zkp_nb.frontends.sql.functions import ONE, ZERO
from zkp_nb.frontends.sql.measures import Over
from zkp_nb.frontends.sql.scalars import operand, scalar
from zkp_nb.frontends.sql.scopes import Context, Field, Relation, find
from zkp_nb.frontends.sql.syntax import (
    Syntax,
    bare,
    expect,
    folded,
    function_name,
    identifier,
    only,
    unsupported,
)
from zkp_nb.frontends.sql.windows import is_measure, measured

if TYPE_CHECKING:
    from zkp_nb.frontends.sql.queries import Translator


_COMPARISONS: Final[dict[type, str]] = {
    exp.EQ: "=",
    exp.NEQ: "!=",
    exp.LT: "<",
    exp.LTE: "<=",
    exp.GT: ">",
    exp.GTE: ">=",
}
_NEGATIONS: Final = {"=": "!=", "!=": "=", "<": ">=", "<=": ">", ">": "<=", ">=": "<"}


class Binder:
    """An aggregate or subquery becomes a reference to a column, which the caller has to supply.

    Attributes:
        aliases: the items of the SELECT list so far that have an alias.
        scalars: subqueries that add columns to each row, and neither drop nor repeat one.
        groupings: the column for each call of GROUPING, by its arguments.
        frequencies: for each value, the column that counts the rows of a group that have it.
        expanded: the column that COLUMNS stands for at present.
        group_keys: set while HAVING is translated, where an alias hides a column that is not grouped.
    """

    def __init__(
        self, translator: Translator, context: Context, named: Mapping[str, Syntax] | None = None
    ) -> None:
        self._translator = translator
        self._context = context
        self._named_windows = named or {}
        self.aliases: list[Field] = []
        self.measures: list[Measure] = []
        self.windows: list[tuple[tuple[Expr, ...], Measure]] = []
        self.scalars: list[Subquery] = []
        self.groupings: dict[tuple[Expr, ...], str] = {}
        self.group_keys: Sequence[Expr] | None = None
        self.frequencies: dict[Expr, str] = {}
        self.expanded: Expr | None = None
        translator.binders[id(context.scopes[0])] = self

    def bind(self, node: Syntax, alias: str | None = None) -> Expr:
        """The expression of a node. An aggregate is named after the alias."""
        expr = self._bind(bare(node), alias)
        check_time_strings(expr, self._translator.names.kind)
        return expr

    def _bind(self, node: Syntax, alias: str | None) -> Expr:
        kind = type(node)
        if kind is exp.Column:
            self._translator.references.append(column := self._column(node))
            return column
        if kind is exp.Columns and self.expanded:
            self._translator.references.append(self.expanded)
            return self.expanded
        if is_measure(node):
            if (owner := self._owner(node)) is not self:
                return owner.bind(node)
            keys, self.group_keys = self.group_keys, None
            over = Over(partial(self.add, alias=alias), self._frequency, self._translator.names)
            argument = partial(self._argument, in_window=kind is exp.Window)
            found = measured(node, over, argument, self._named_windows)
            self.group_keys = keys
            return found
        if kind is exp.Subquery:
            return self._scalar(node)
        if kind is exp.Exists:
            return self._exists(node)
        if kind is exp.In and node.args.get("query") and type(node.this) is exp.Tuple:
            certain, possible = (self._has_row(node, or_null=or_null) for or_null in (False, True))
            return call("case", certain, TRUE, possible, NULL, FALSE)
        if kind is exp.In and node.args.get("query"):
            return self._any("=", expect(node, exp.In, "this", "query").this, node.args["query"])
        if kind in _COMPARISONS and (quantifier := type(node.expression)) in (exp.Any, exp.All):
            only(node, "this", "expression")
            function, query = _COMPARISONS[kind], expect(node.expression, quantifier, "this").this
            if quantifier is exp.Any:
                return self._any(function, node.this, query)
            return call("not", self._any(_NEGATIONS[function], node.this, query))
        if node.key in ("grouping", "groupingid"):
            args = tuple(map(self.bind, expect(node, kind, "expressions").expressions))
            if not args:
                raise unsupported("GROUPING without an argument")
            if args not in self.groupings:
                self.groupings[args] = self._translator.names.fresh(alias or "grouping", "int")
            return Column(name=self.groupings[args])
        return scalar(node, self.bind, self._translator)

    def condition(self, node: Syntax) -> Expr | Subquery:
        """One term of WHERE or HAVING. EXISTS and IN become semi joins, or anti joins under NOT."""
        inner, negated, tests = node, False, list[Expr]()
        while type(inner) is exp.Not:
            inner, negated = bare(expect(inner, exp.Not, "this").this), not negated
        if type(inner) is exp.Exists:
            relation = self._translator.query(expect(inner, exp.Exists, "this").this, self._context, "exists")
        elif type(inner) is exp.In and inner.args.get("query"):
            only(inner, "this", "query")
            # NOT IN is true only if every comparison is false, and none is null.
            relation, tests = self._row_tests(inner, or_null=negated)
        else:
            return self.bind(node)
        return Subquery("anti" if negated else "semi", relation.plan, all_of([*tests, *relation.correlation]))

    def _row_tests(self, node: Syntax, *, or_null: bool) -> tuple[Relation, list[Expr]]:
        """The subquery of IN, and the conditions that a row of it equals the value, or else might."""
        row = (
            expect(node.this, exp.Tuple, "expressions").expressions
            if type(node.this) is exp.Tuple
            else [node.this]
        )
        values = [operand(item, self.bind) for item in row]
        relation = self._translator.query(node.args["query"], self._context, "exists")
        if len(values) != len(relation.fields):
            raise unsupported("IN with a subquery that has another number of columns")
        pairs = zip(values, (field.expr for field in relation.fields), strict=True)
        return relation, [
            call("or", call("=", a, b), call("is_null", a), call("is_null", b))
            if or_null
            else call("=", a, b)
            for a, b in pairs
        ]

    def _has_row(self, node: Syntax, *, or_null: bool) -> Expr:
        relation, tests = self._row_tests(expect(node, exp.In, "this", "query"), or_null=or_null)
        matches = replace(relation, correlation=[*relation.correlation, *tests])
        return call(">", *self._summary(matches, ("count", None)), ZERO)

    def _column(self, node: Syntax) -> Expr:
        only(node, "this", "table")
        name = identifier(node.this)
        if node.args.get("table"):
            return self._context.column(name, identifier(node.args["table"]))
        own, *outer = self._context.scopes
        column = find(own.visible, name)
        if column and (self.group_keys is None or column in self.group_keys):
            return column
        # The row number of a table hides an alias, as its columns do.
        if not (aliased := find(self.aliases, name)) or (folded(name) == "rowid" and not column):
            return self._context.column(name, None)
        in_key = columns_of(column) & columns_of(*self.group_keys or ())
        if in_key or any(find(scope.visible, name) for scope in outer):
            raise unsupported(f"the name {name!r} for both a column and an alias")
        return aliased

    def _owner(self, node: Syntax) -> Binder:
        """The query that an aggregate belongs to: the innermost one whose columns its only argument reads."""
        scopes, references = self._context.scopes, self._translator.references
        if len(scopes) == 1 or self.aliases or not function_name(node) or len(node.expressions) != 1:
            return self
        if node.expressions[0].find(
            exp.Star, exp.Columns, exp.Order, exp.Distinct, exp.IgnoreNulls, exp.Query
        ):
            return self
        start, trial = len(references), copy(self)
        trial.measures, trial.windows, trial.groupings, trial.frequencies = [], [], {}, {}
        trial.group_keys = None
        trial.bind(node.expressions[0])
        read = columns_of(*references[start:])
        owners = (scope for scope in scopes if read & columns_of(*(field.expr for field in scope.qualified)))
        return self._translator.binders.get(id(next(owners, scopes[0])), self)

    def _argument(self, node: Syntax, *, in_window: bool) -> Expr:
        references = self._translator.references
        start, expr = len(references), self.bind(node)
        read = columns_of(expr, *references[start:])
        own, *outer = (
            columns_of(*(field.expr for field in scope.qualified)) for scope in self._context.scopes
        )
        if not in_window and not read & own and read & set().union(*outer):
            # In SQL it is an aggregate of the enclosing query.
            raise unsupported("an aggregate in a subquery that reads only columns of the enclosing query")
        if columns_of(expr) & {each.name for _, each in self.windows}:
            raise unsupported("a window function inside an aggregate or another window function")
        return expr

    def add(self, partition: tuple[Expr, ...] | None, measure: Measure, alias: str | None = None) -> Expr:
        """The column of a measure without a name: of the group, or of a window with this partition."""
        known = self.measures if partition is None else [it for by, it in self.windows if by == partition]
        names, arg = self._translator.names, measure.arg
        for each in known:
            if each.model_copy(update={"name": ""}) == measure:
                return names.typed(Column(name=each.name), names.kind(measure))
        wanted = alias or (f"{measure.function}_{arg.name}" if isinstance(arg, Column) else measure.function)
        named = measure.model_copy(update={"name": names.fresh(wanted, names.kind(measure))})
        if partition is None:
            self.measures.append(named)
        else:
            self.windows.append((partition, named))
        return Column(name=named.name)

    def _frequency(self, value: Expr) -> Expr:
        if value not in self.frequencies:
            self.frequencies[value] = self._translator.names.fresh("frequency", "int")
        return Column(name=self.frequencies[value])

    def with_scalars(self, plan: Plan, exprs: Iterable[Expr | None], change: Callable[[Expr], Expr]) -> Plan:
        """The rows, joined with the scalar subqueries that the expressions read. `change` adapts their conditions."""
        needed, names = columns_of(*exprs), self._translator.names
        for subquery in [*self.scalars]:
            if subquery in self.scalars and needed & names.columns(subquery.plan).keys():
                self.scalars.remove(subquery)
                plan = self.joined(plan, subquery, change)
        return plan

    def with_only_scalars(self, plan: Plan, exprs: Iterable[Expr]) -> Plan:
        """As `with_scalars`, in a clause that allows no aggregate or window function."""
        if self.measures or self.windows or self.groupings:
            raise unsupported("an aggregate or window function in ON or VALUES")
        return self.with_scalars(plan, exprs, lambda expr: expr)

    def joined(self, plan: Plan, subquery: Subquery, change: Callable[[Expr], Expr]) -> Plan:
        """The rows, joined with a subquery after those that its condition reads."""
        on = change(subquery.on)
        return replace(subquery, on=on).joined(self.with_scalars(plan, [on], change), self._translator.names)

    def _scalar(self, node: Syntax) -> Expr:
        relation, names = self._translator.query(node, self._context, "scalar"), self._translator.names
        value = _single(relation)
        kind = relation.fields[0].kind or names.kind(value)
        if relation.is_single:
            self.scalars.append(Subquery("left", relation.plan, all_of(relation.correlation)))
        elif relation.correlation or not _has_one_row(relation.plan, or_none=True):
            # Several rows are an error in SQL, so they must have no proof.
            count, value = self._summary(relation, ("count", None), ("min", value))
            value = call("checked", call("<=", count, ONE), value)
        elif _has_one_row(relation.plan, or_none=False):
            self.scalars.append(Subquery("inner", relation.plan))
        else:
            relation = relation.projected(names)
            value = _single(relation)
            self.scalars.append(Subquery("left", relation.plan))
        return names.typed(value, kind)

    def _exists(self, node: Syntax) -> Expr:
        relation = self._translator.query(expect(node, exp.Exists, "this").this, self._context, "exists")
        return call(">", *self._summary(relation, ("count", None)), ZERO)

    def _any(self, function: str, left: Syntax, query: Syntax) -> Expr:
        """True if the comparison is true for a row of the query, false if it is false for all, and otherwise null."""
        value = operand(left, self.bind)
        relation = self._translator.query(query, self._context, "exists")
        option = _single(relation)
        ends = {"=": [], "!=": ["min", "max"]}.get(function, ["max" if "<" in function else "min"])
        rows, present, *extremes = self._summary(
            relation, ("count", None), *((it, option) for it in ["count", *ends])
        )
        if function == "=":
            hits = [call(">", *self._summary(relation, ("count", None), equal=(value, option)), ZERO)]
        else:
            hits = [call(function, value, extreme) for extreme in extremes]
        is_unknown = call(
            "and", call(">", rows, ZERO), call("or", call("is_null", value), call("<", present, rows))
        )
        return call("case", *(it for hit in hits for it in (hit, TRUE)), is_unknown, NULL, FALSE)

    def _summary(
        self, relation: Relation, *aggregates: tuple[Any, Expr | None], equal: tuple[Expr, Expr] | None = None
    ) -> list[Expr]:
        """Aggregates of the rows that a subquery gives for each row, by their functions and arguments.

        Args:
            equal: only the rows count for which a value of this query equals one of the subquery.
        """
        names, measures = self._translator.names, list[Measure]()
        plan, keys, on = grouped_by_correlation(relation.plan, relation.correlation, names)
        if equal:
            keys += (key_for(equal[1], names),)
            on.append(call("=", equal[0], Column(name=keys[-1].name)))
        for function, arg in aggregates:
            measure = Measure(name=function if arg else "matches", function=function, arg=arg)
            measures.append(
                measure.model_copy(update={"name": names.fresh(measure.name, names.kind(measure))})
            )
        groups = Aggregate(input=plan, keys=keys, measures=tuple(measures))
        self.scalars.append(Subquery("left" if on else "inner", groups, all_of(on)))
        return [*map(or_zero, measures)]


def _single(relation: Relation) -> Expr:
    if len(relation.fields) != 1:
        raise unsupported("a subquery with several columns as a value")
    return relation.fields[0].expr


def _has_one_row(plan: Plan, *, or_none: bool) -> bool:
    match plan:
        case Aggregate():
            return not plan.keys
        case Project():
            return _has_one_row(plan.input, or_none=or_none)
        case Filter():
            return or_none and _has_one_row(plan.input, or_none=True)
        case Sort():
            return or_none and plan.limit == 1
    return False
