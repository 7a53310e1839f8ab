"""Splits a plan into the part that runs on each partition, and the rest, which runs on the totals."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Final, NamedTuple

from zkp_nb.circuits.partitions.exchanges import Distribution, Exchange, unsupported
from zkp_nb.circuits.plans.aggregates import check_measure
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import NULL, Column, Expr, Literal, call, columns_of
from zkp_nb.formats.plan.operators import Measure, Named, Plan, Schemas, inputs_of, operators_of

SIZE: Final = Measure(name="rows", function="count")
"""The first measure of all totals."""

EXTREMES: Final = ("min", "max")

_ZERO: Final = Literal(type="number", value="0")
_ONE: Final = Literal(type="number", value="1")
_VALUE: Final = Column(name="value")


class Split(NamedTuple):
    """A plan in two parts.

    Attributes:
        each: works row by row, up to an aggregate of counts, sums and extremes at its top.
        rest: scans the totals of that aggregate under the first large table's name; None without an aggregate.
        fragments: the plans that run on every partition or bucket, and whose results add up to that of `each`.
        exchanges: see `Distribution.groups`.
    """

    each: Plan
    rest: Plan | None
    fragments: Sequence[Plan]
    exchanges: Sequence[tuple[Exchange, ...]]


def split(plan: Plan, large: Sequence[str], schemas: Schemas) -> Split:
    """Splits a plan at the lowest aggregate above all scans of the large tables.

    Raises:
        Unsupported: the plan cannot be proven partition by partition.
    """
    distribution = Distribution(schemas, large)
    scans = distribution.scans(plan)
    if any(isinstance(operator, op.Predict) and operator.model in large for operator in operators_of(plan)):
        raise unsupported("a tree model")
    if any(isinstance(operator, op.Regress) for operator in operators_of(plan)):
        raise unsupported("a regression")
    for operator in operators_of(plan):
        if isinstance(operator, op.Aggregate) and distribution.scans(operator) == scans:
            partial, final, distinct = _decomposed(operator, large[0])
            has_plain = not operator.measures or not all(map(_is_of_distinct, operator.measures))
            fragments = _fragments(partial, distinct, distribution, has_plain=has_plain)
            return Split(partial, _replaced(plan, operator, final), fragments, distribution.groups)
    rewritten = distribution.rewritten(plan, {*op.names_of(plan, schemas)})
    return Split(plan, None, [rewritten], distribution.groups)


def split_fact(plan: op.Aggregate, table: str, names: Sequence[str]) -> Split:
    """The same for an aggregate whose totals are listed."""
    distribution = Distribution({table: names}, [table])
    return Split(plan, None, _fragments(plan, {}, distribution, has_plain=True), distribution.groups)


def _fragments(
    plan: op.Aggregate, distinct: Mapping[str, Expr], distribution: Distribution, *, has_plain: bool
) -> list[Plan]:
    """One aggregate of the rows, and one of the distinct values of each expression. Each adds to its own totals.

    Args:
        distinct: for the totals that are of distinct values, by name, the expression that `_VALUE` stands for.
        has_plain: whether a measure is of all rows. If none is, the first fragment counts the sizes of the groups.
    """

    idle = {measure.name: measure.model_copy(update={"arg": NULL}) for measure in plan.measures}

    def only(names: Iterable[str]) -> tuple[Measure, ...]:
        wanted = {*names}
        return tuple(measure if measure.name in wanted else idle[measure.name] for measure in plan.measures)

    plain = [measure for measure in plan.measures if measure.name not in distinct]
    read = columns_of(*(key.expr for key in plan.keys), *(it.arg for it in plain), *distinct.values())
    rows, fragments = distribution.rewritten(plan.input, read), list[Plan]()
    if has_plain:
        fragments.append(op.Aggregate(input=rows, keys=plan.keys, measures=only([it.name for it in plain])))
    keys = tuple(Named(name=key.name, expr=Column(name=key.name)) for key in plan.keys)
    for expr in dict.fromkeys(distinct.values()):
        values = op.Aggregate(input=plan.input, keys=(*plan.keys, Named(name=_VALUE.name, expr=expr)))
        names = [name for name, own in distinct.items() if own == expr] + [SIZE.name] * (not fragments)
        fragments.append(
            op.Aggregate(input=distribution.grouped(values, rows), keys=keys, measures=only(names))
        )
    return fragments


def totals_names(plan: op.Aggregate) -> list[str]:
    """The columns of the totals: keys, measures, and for each extreme how many values equal it and are not null."""
    extremes = (each.name for each in plan.measures if each.function in EXTREMES)
    counts = (f"{name} {count}" for name in extremes for count in ("hits", "count"))
    return [*(each.name for each in plan.keys), *(each.name for each in plan.measures), *counts]


def with_errors(rest: Plan, table: str, errors: Mapping[str, str | None]) -> Plan:
    """A plan that takes the totals to be known only approximately.

    Args:
        errors: for each column of the totals, how far it may be from the true total; None if it is exact.
    """
    scan = next(it for it in operators_of(rest) if isinstance(it, op.Scan) and it.table == table)
    columns = []
    for name, error in errors.items():
        total: Expr = Column(name=name)
        total = call("within_error", total, Literal(type="number", value=error)) if error else total
        columns.append(Named(name=name, expr=total))
    return _replaced(rest, scan, op.Project(input=scan, columns=tuple(columns)))


def _is_of_distinct(measure: Measure) -> bool:
    return measure.distinct and measure.function not in EXTREMES


def _decomposed(plan: op.Aggregate, table: str) -> tuple[op.Aggregate, Plan, dict[str, Expr]]:
    """An aggregate whose totals can be merged, the given one as a projection of these, and see `_fragments`."""
    keys = tuple(Named(name=f"key {at}", expr=each.expr) for at, each in enumerate(plan.keys, 1))
    measures: dict[tuple[str, Expr | None, Expr | None], Measure] = {("count", None, None): SIZE}

    def final(measure: Measure) -> Expr:
        check_measure(measure, in_window=False)
        function, arg = measure.function, measure.arg
        if function in ("quantile", "first", "last"):
            raise unsupported(function)
        distinct, arg = (arg, _VALUE) if _is_of_distinct(measure) else (None, arg)

        def total(function: str, arg: Expr | None) -> Expr:
            new = SIZE.model_copy(update={"name": f"total {len(measures)}", "function": function, "arg": arg})
            return Column(name=measures.setdefault((function, arg, distinct), new).name)

        if arg is None or function in ("count", *EXTREMES):
            return total(function, arg)
        added, count = total("sum", arg), total("count", arg)
        if function == "sum":
            return call("case", call("=", count, _ZERO), NULL, added)
        if function == "avg":
            return call("/", added, count)
        spread = call("-", call("*", count, total("sum", call("*", arg, arg))), call("*", added, added))
        return call("/", spread, call("*", count, count if function == "var_pop" else call("-", count, _ONE)))

    def columns() -> Iterator[Named]:
        for own, key in zip(plan.keys, keys, strict=True):
            yield Named(name=own.name, expr=Column(name=key.name))
        for each in plan.measures:
            yield Named(name=each.name, expr=final(each))

    projected = op.Project(input=op.Scan(table=table), columns=tuple(columns()))
    distinct = {measure.name: expr for (_, _, expr), measure in measures.items() if expr is not None}
    return op.Aggregate(input=plan.input, keys=keys, measures=tuple(measures.values())), projected, distinct


def _replaced(plan: Plan, old: Plan, new: Plan) -> Plan:
    if plan is old:
        return new
    return op.with_inputs(plan, [_replaced(each, old, new) for each in inputs_of(plan)])
