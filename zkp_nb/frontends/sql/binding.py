"""Translates the expressions of one SELECT, and collects their aggregates and subqueries."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING, Literal

from sqlglot import exp

from zkp_nb.formats.plan.expressions import Call, Column, Expr, all_of, call, columns_of
from zkp_nb.formats.plan.operators import Aggregate, Filter, Measure, Named, Plan, Project, Sort, names_of
from zkp_nb.frontends.sql.casts import check_time_strings
from zkp_nb.frontends.sql.functions import ZERO
from zkp_nb.frontends.sql.measures import Over
from zkp_nb.frontends.sql.scalars import operand, scalar
from zkp_nb.frontends.sql.scopes import Context, Field, Names, Relation, find
from zkp_nb.frontends.sql.syntax import Syntax, bare, expect, folded, identifier, only, unsupported
from zkp_nb.frontends.sql.windows import is_measure, measured

if TYPE_CHECKING:
    from zkp_nb.frontends.sql.queries import Translator


@dataclass(frozen=True)
class Subquery:
    """A subquery, as a join that is still to be made."""

    how: Literal["inner", "left", "semi", "anti"]
    plan: Plan
    on: Expr


class Binder:
    """An aggregate or subquery becomes a reference to a column, which the caller has to supply.

    Attributes:
        aliases: the items of the SELECT list so far that have an alias.
        scalars: subqueries that add columns to each row, and neither drop nor repeat one.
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
        self.group_keys: Sequence[Expr] | None = None

    def bind(self, node: Syntax, alias: str | None = None) -> Expr:
        """The expression of a node. An aggregate is named after the alias."""
        expr = self._bind(bare(node), alias)
        check_time_strings(expr, self._translator.names.kind)
        return expr

    def _bind(self, node: Syntax, alias: str | None) -> Expr:
        kind = type(node)
        if kind is exp.Column:
            return self._column(node)
        if is_measure(node):
            keys, self.group_keys = self.group_keys, None
            over = Over(partial(self.add, alias=alias), self._translator.names)
            found = measured(node, over, self._argument, self._named_windows)
            self.group_keys = keys
            return found
        if kind is exp.Subquery:
            return self._scalar(node)
        if kind is exp.Exists:
            return self._exists(node)
        if kind is exp.In and node.args.get("query"):
            raise unsupported("IN with a subquery other than as a term of WHERE or HAVING")
        return scalar(node, self.bind, self._translator)

    def condition(self, node: Syntax) -> Expr | Subquery:
        """One term of WHERE or HAVING. EXISTS and IN become semi joins, or anti joins under NOT."""
        inner, negated = node, False
        while type(inner) is exp.Not:
            inner, negated = bare(expect(inner, exp.Not, "this").this), not negated
        if type(inner) is exp.Exists:
            relation = self._translator.query(expect(inner, exp.Exists, "this").this, self._context, "exists")
            tests = []
        elif type(inner) is exp.In and inner.args.get("query"):
            only(inner, "this", "query")
            value = operand(inner.this, self.bind)
            relation = self._translator.query(inner.args["query"], self._context, "exists")
            test = call("=", value, option := _single(relation))
            # NOT IN is true only if every comparison is false, and none is null.
            tests = [call("or", test, call("is_null", value), call("is_null", option)) if negated else test]
        else:
            return self.bind(node)
        return Subquery("anti" if negated else "semi", relation.plan, all_of([*tests, *relation.correlation]))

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

    def _argument(self, node: Syntax) -> Expr:
        expr = self.bind(node)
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

    def _scalar(self, node: Syntax) -> Expr:
        relation = self._translator.query(node, self._context, "scalar")
        if relation.correlation:
            self.scalars.append(Subquery("left", relation.plan, all_of(relation.correlation)))
        elif _has_one_row(relation.plan, or_none=False):
            self.scalars.append(Subquery("inner", relation.plan, all_of(())))
        elif _has_one_row(relation.plan, or_none=True):
            relation = relation.projected(self._translator.names)
            self.scalars.append(Subquery("left", relation.plan, all_of(())))
        else:
            raise unsupported("a scalar subquery that has neither a single aggregate row nor LIMIT 1")
        names, value = self._translator.names, _single(relation)
        return names.typed(value, relation.fields[0].kind or names.kind(value))

    def _exists(self, node: Syntax) -> Expr:
        names = self._translator.names
        relation = self._translator.query(expect(node, exp.Exists, "this").this, self._context, "exists")
        keys, on = correlation_keys(
            relation.correlation, names_of(relation.plan, self._translator.schemas), names
        )
        count = Measure(name=names.fresh("matches", "int"), function="count")
        plan = Aggregate(input=relation.plan, keys=keys, measures=(count,))
        self.scalars.append(Subquery("left" if on else "inner", plan, all_of(on)))
        return call(">", call("coalesce", Column(name=count.name), ZERO), ZERO)


def correlation_keys(
    correlation: Iterable[Expr], inner: Iterable[str], names: Names
) -> tuple[tuple[Named, ...], list[Expr]]:
    """Group keys that compute a subquery for all outer rows at once, and the conditions that pick one group."""
    own, keys, on = set(inner), [], []
    for term in correlation:
        if columns_of(term) & own:
            sides = term.args if isinstance(term, Call) and term.function == "=" else ()
            inside = [each for each in sides if columns_of(each) <= own]
            outside = [each for each in sides if not columns_of(each) & own]
            if len(inside) != 1 or len(outside) != 1:
                raise unsupported("a subquery that is correlated other than by equality")
            name = names.fresh(inside[0].name if isinstance(inside[0], Column) else "key")
            keys.append(Named(name=name, expr=inside[0]))
            term = call("=", outside[0], Column(name=name))
        on.append(term)
    return tuple(keys), on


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
