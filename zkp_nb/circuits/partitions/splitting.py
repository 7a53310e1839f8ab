"""Splits a plan into the part that runs on each partition, and the rest, which runs on the totals."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from decimal import Context, Decimal
from typing import Final, NamedTuple

from zkp_nb.circuits.partitions.exchanges import (
    Distribution,
    Exchange,
    fresh_name,
    is_tie_independent,
    unsupported,
)
from zkp_nb.circuits.partitions.stages import Rewrite, rewrite_of
from zkp_nb.circuits.plans.aggregates import check_measure
from zkp_nb.circuits.plans.circuit import USUAL, Version
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import NULL, Column, Expr, Literal, call, columns_of
from zkp_nb.formats.plan.operators import Measure, Named, Plan, Schemas, inputs_of, operators_of

SIZE: Final = Measure(name="rows", function="count")
"""The first measure of all totals."""

EXTREMES: Final = ("min", "max")
"""Among totals, one with a `fraction` p of n values first skips floor((n - 1) p) of them."""

_ZERO: Final = Literal(type="number", value="0")
_ONE: Final = Literal(type="number", value="1")
_VALUE: Final = Column(name="value")


class Split(NamedTuple):
    """A plan in two parts.

    Attributes:
        each: works row by row, up to an aggregate of counts, sums and extremes at its top.
        rest: scans the result of `each`, and perhaps large tables too; None if `each` is the whole plan.
        fragments: the plans that run on every partition or bucket, and whose results add up to that of `each`.
        exchanges: see `Distribution.groups`.
        table: the name under which `rest` scans that result.
        gather: if `each` gives the rows that a limit could keep, their table.
        limit: how many of them a run gives, apart from ties.
    """

    each: Plan
    rest: Plan | None
    fragments: Sequence[Plan]
    exchanges: Sequence[tuple[Exchange, ...]]
    table: str = ""
    gather: Exchange | None = None
    limit: int = 0


def split(plan: Plan, large: Sequence[str], schemas: Schemas, version: Version = USUAL) -> Split:
    """Splits a plan at the first operator, inputs first, that reduces large tables to a small one.

    Raises:
        Unsupported: the plan cannot be proven partition by partition.
    """
    distribution = Distribution(schemas, large, version)
    scans = distribution.count_large_scans(plan)
    if any(isinstance(operator, op.Predict) and operator.model in large for operator in operators_of(plan)):
        raise unsupported("a tree model")
    if any(isinstance(operator, op.Regress) for operator in operators_of(plan)):
        raise unsupported("a regression")
    for operator in filter(distribution.count_large_scans, operators_of(plan)):
        rewrite, table = None, fresh_name(schemas, "totals")
        if (
            isinstance(operator, op.Aggregate)
            and distribution.count_large_scans(operator) == scans
            and is_tie_independent(operator)
        ):
            rewrite, table = Rewrite(operator, operator), large[0]
        elif version > 2 and isinstance(operator, op.Sort) and operator.limit:
            gather, final = distribution.gather(operator)
            rest, limit = _replace_node(plan, operator, final), operator.offset + operator.limit
            return Split(gather.plan, rest, [gather.plan], distribution.groups, gather.table, gather, limit)
        elif version > 2:
            rewrite = rewrite_of(operator, distribution, schemas)
        if rewrite:
            partial, final, distinct = _decompose(rewrite.aggregate, table, version)
            measures = rewrite.aggregate.measures
            has_plain = not measures or not all(map(_is_of_distinct, measures))
            fragments = _partial_aggregates(partial, distinct, distribution, has_plain=has_plain)
            rest = _replace_node(plan, rewrite.operator, rewrite.using(final))
            return Split(partial, rest, fragments, distribution.groups, table)
    rewritten = distribution.rewrite(plan, {*op.names_of(plan, schemas)})
    return Split(rewritten, None, [rewritten], distribution.groups)


def split_fact(plan: op.Aggregate, table: str, names: Sequence[str]) -> Split:
    """The same for an aggregate whose totals are listed."""
    distribution = Distribution({table: names}, [table])
    return Split(plan, None, _partial_aggregates(plan, {}, distribution, has_plain=True), distribution.groups)


def _partial_aggregates(
    plan: op.Aggregate, distinct: Mapping[str, Expr], distribution: Distribution, *, has_plain: bool
) -> list[Plan]:
    """One aggregate of the rows, and one of the distinct values of each expression. Each adds to its own totals.

    Args:
        distinct: for the totals that are of distinct values, by name, the expression that `_VALUE` stands for.
        has_plain: whether a measure is of all rows. If none is, the first fragment counts the sizes of the groups.
    """

    idle = {measure.name: measure.model_copy(update={"arg": NULL}) for measure in plan.measures}

    def mask_measures(names: Iterable[str]) -> tuple[Measure, ...]:
        wanted = {*names}
        return tuple(measure if measure.name in wanted else idle[measure.name] for measure in plan.measures)

    plain = [measure for measure in plan.measures if measure.name not in distinct]
    read = columns_of(*(key.expr for key in plan.keys), *(it.arg for it in plain), *distinct.values())
    rows, fragments = distribution.rewrite(plan.input, read), list[Plan]()
    if has_plain:
        fragments.append(
            op.Aggregate(input=rows, keys=plan.keys, measures=mask_measures([it.name for it in plain]))
        )
    keys = tuple(Named(name=key.name, expr=Column(name=key.name)) for key in plan.keys)
    for expr in dict.fromkeys(distinct.values()):
        values = op.Aggregate(input=plan.input, keys=(*plan.keys, Named(name=_VALUE.name, expr=expr)))
        names = [name for name, own in distinct.items() if own == expr] + [SIZE.name] * (not fragments)
        fragments.append(
            op.Aggregate(
                input=distribution.group_in_buckets(values, rows), keys=keys, measures=mask_measures(names)
            )
        )
    return fragments


def totals_names(plan: op.Aggregate) -> list[str]:
    """The columns of the totals: keys, measures, and for each extreme how many values equal it, are not null and,
    if it skips some, lie beyond it.
    """
    counts = (
        f"{measure.name} {count}"
        for measure in plan.measures
        if measure.function in EXTREMES
        for count in ("hits", "count", "beyond")[: 3 if measure.fraction else 2]
    )
    return [*(each.name for each in plan.keys), *(each.name for each in plan.measures), *counts]


def with_error_bounds(rest: Plan, table: str, errors: Mapping[str, str | None]) -> Plan:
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
    return _replace_node(rest, scan, op.Project(input=scan, columns=tuple(columns)))


def _is_of_distinct(measure: Measure) -> bool:
    return measure.distinct and measure.function not in EXTREMES


def _decompose(
    plan: op.Aggregate, table: str, version: Version
) -> tuple[op.Aggregate, Plan, dict[str, Expr]]:
    """An aggregate whose totals can be merged, the given one as a projection of these; see `_partial_aggregates`."""
    keys = tuple(Named(name=f"key {at}", expr=each.expr) for at, each in enumerate(plan.keys, 1))
    measures: dict[tuple[str, Expr | None, Expr | None, str], Measure] = {("count", None, None, ""): SIZE}

    def merge_expr(measure: Measure) -> Expr:
        check_measure(measure, in_window=False)
        function, arg = measure.function, measure.arg
        if function in ("first", "last") or (function == "quantile" and version < 3):
            raise unsupported(function if plan.keys else f"{function} without GROUP BY")
        distinct, arg = (arg, _VALUE) if _is_of_distinct(measure) else (None, arg)

        def total(function: str, arg: Expr | None, fraction: str = "") -> Expr:
            fields = {
                "name": f"total {len(measures)}",
                "function": function,
                "arg": arg,
                "fraction": fraction,
            }
            return Column(
                name=measures.setdefault(
                    (function, arg, distinct, fraction), SIZE.model_copy(update=fields)
                ).name
            )

        if function == "quantile":
            remaining = Context(prec=20).subtract(1, Decimal(measure.fraction))
            if remaining in (0, 1):
                return total("min" if remaining else "max", arg)
            lower, upper = total("min", arg, measure.fraction), total("max", arg, f"{remaining:f}")
            place = call(
                "*", call("-", total("count", arg), _ONE), Literal(type="number", value=measure.fraction)
            )
            return call("+", lower, call("*", call("-", upper, lower), call("%", place, _ONE)))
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
        for measure in plan.measures:
            yield Named(name=measure.name, expr=merge_expr(measure))

    projected = op.Project(input=op.Scan(table=table), columns=tuple(columns()))
    distinct = {measure.name: expr for (_, _, expr, _), measure in measures.items() if expr is not None}
    return op.Aggregate(input=plan.input, keys=keys, measures=tuple(measures.values())), projected, distinct


def _replace_node(plan: Plan, old: Plan, new: Plan) -> Plan:
    if plan == old:
        return new
    return op.with_inputs(plan, [_replace_node(each, old, new) for each in inputs_of(plan)])
