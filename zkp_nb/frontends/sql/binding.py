"""Translates the expressions of one SELECT, and collects their aggregates and subqueries."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final, Literal

from sqlglot import exp

from zkp_nb.frontends.sql.scalars import ONE, ZERO, operand, scalar
from zkp_nb.frontends.sql.scopes import Context, Field, Names, Relation, find
from zkp_nb.frontends.sql.syntax import Syntax, bare, expect, identifier, only, unsupported, unsupported_node
from zkp_nb.plan.expressions import NULL, Call, Column, Expr, all_of, call, columns_of
from zkp_nb.plan.operators import Aggregate, Filter, Measure, Named, Plan, Project, Sort, names_of

if TYPE_CHECKING:
    from zkp_nb.frontends.sql.queries import Translator

_AGGREGATES: Final[dict[type, Literal["count", "sum", "avg", "min", "max"]]] = {
    exp.Count: "count",
    exp.Sum: "sum",
    exp.Avg: "avg",
    exp.Min: "min",
    exp.Max: "max",
}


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

    def __init__(self, translator: Translator, context: Context) -> None:
        self._translator = translator
        self._context = context
        self.aliases: list[Field] = []
        self.measures: list[Measure] = []
        self.windows: list[tuple[tuple[Expr, ...], Measure]] = []
        self.scalars: list[Subquery] = []
        self.group_keys: Sequence[Expr] | None = None

    def bind(self, node: Syntax, alias: str | None = None) -> Expr:
        """The expression of a node. An aggregate is named after the alias."""
        node = bare(node)
        kind = type(node)
        if kind is exp.Column:
            return self._column(node)
        if kind in _AGGREGATES or kind is exp.Filter:
            measure = self._measure(node)
            for known in self.measures:
                if known.model_copy(update={"name": measure.name}) == measure:
                    return Column(name=known.name)
            self.measures.append(self._named(measure, alias))
            return Column(name=self.measures[-1].name)
        if kind is exp.Window:
            only(node, "this", "partition_by", "over")
            partition = tuple(map(self.bind, node.args.get("partition_by") or ()))
            measure = self._named(self._measure(node.this), alias)
            self.windows.append((partition, measure))
            return Column(name=measure.name)
        if kind is exp.Subquery:
            return self._scalar(node)
        if kind is exp.Exists:
            return self._exists(node)
        if kind is exp.In and node.args.get("query"):
            raise unsupported("IN with a subquery other than as a term of WHERE or HAVING")
        return scalar(node, self.bind)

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
        if not (aliased := find(self.aliases, name)):
            return self._context.column(name, None)
        in_key = columns_of(column) & columns_of(*self.group_keys or ())
        if in_key or any(find(scope.visible, name) for scope in outer):
            raise unsupported(f"the name {name!r} for both a column and an alias")
        return aliased

    def _measure(self, node: Syntax) -> Measure:
        keys, self.group_keys = self.group_keys, None
        condition = None
        if type(node) is exp.Filter:
            only(node, "this", "expression")
            node, condition = node.this, self.bind(expect(node.expression, exp.Where, "this").this)
        if type(node) not in _AGGREGATES:
            raise unsupported_node(node)
        only(node, "this", "big_int")
        function, inner = _AGGREGATES[type(node)], node.this
        if distinct := type(inner) is exp.Distinct:
            if len(expect(inner, exp.Distinct, "expressions").expressions) != 1:
                raise unsupported("an aggregate of several DISTINCT expressions")
            inner = inner.expressions[0]
        if function == "count" and not distinct and (inner is None or type(inner) is exp.Star):
            only(inner or exp.Star())
            arg = None
        else:
            arg = self.bind(inner)
        self.group_keys = keys
        arg = call("case", condition, arg or ONE, NULL) if condition else arg
        name = f"{function}_{arg.name}" if isinstance(arg, Column) else function
        return Measure(name=name, function=function, arg=arg, distinct=distinct)

    def _named(self, measure: Measure, alias: str | None) -> Measure:
        return measure.model_copy(update={"name": self._translator.names.fresh(alias or measure.name)})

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
        return _single(relation)

    def _exists(self, node: Syntax) -> Expr:
        names = self._translator.names
        relation = self._translator.query(expect(node, exp.Exists, "this").this, self._context, "exists")
        keys, on = correlation_keys(
            relation.correlation, names_of(relation.plan, self._translator.schemas), names
        )
        count = Measure(name=names.fresh("matches"), function="count")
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
