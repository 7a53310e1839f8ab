"""Splits a plan into the part that runs on each partition, and the rest, which runs on the totals."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final, NamedTuple

from zkp_nb.circuits.plans.aggregates import check_measure
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import NULL, Column, Expr, Literal, Unsupported, call
from zkp_nb.formats.plan.operators import Measure, Named, Plan, inputs_of, operators_of

SIZE: Final = Measure(name="rows", function="count")
"""The first measure of all totals."""

EXTREMES: Final = ("min", "max")

_ZERO: Final = Literal(type="number", value="0")
_ONE: Final = Literal(type="number", value="1")
_IN_STEPS: Final = "Prove a filtered or grouped table first, and continue from that."


class Split(NamedTuple):
    """A plan in two parts.

    Attributes:
        each: runs on every partition. It works row by row, up to an aggregate of counts, sums and extremes at its top.
        rest: scans the totals of that aggregate under the partitioned table's name; None without an aggregate.
    """

    each: Plan
    rest: Plan | None


def split(plan: Plan, table: str) -> Split:
    """Splits a plan at the lowest aggregate above the scan of a partitioned table.

    Raises:
        Unsupported: the plan cannot be proven partition by partition.
    """
    if sum(isinstance(each, op.Scan) and each.table == table for each in operators_of(plan)) != 1:
        raise Unsupported("A query can read a partitioned dataset only once.", todo=_IN_STEPS)
    path = [each for each in operators_of(plan) if table in op.tables_of(each)]
    for each in path:
        if isinstance(each, op.Aggregate):
            partial, final = _decomposed(each, table)
            return Split(partial, _replaced(plan, each, final))
        _check_row_wise(each, table)
    return Split(plan, None)


def totals_names(plan: op.Aggregate) -> list[str]:
    """The columns of the totals: keys, measures, and for each extreme how many values equal it and are not null."""
    extremes = (each.name for each in plan.measures if each.function in EXTREMES)
    counts = (f"{name} {count}" for name in extremes for count in ("hits", "count"))
    return [*(each.name for each in plan.keys), *(each.name for each in plan.measures), *counts]


def _check_row_wise(plan: Plan, table: str) -> None:
    match plan:
        case op.Scan(position=None) | op.Filter() | op.Project() | op.Sort(limit=None, offset=0):
            return
        case op.Join():
            is_left = table in op.tables_of(plan.left)
            if plan.how not in (("inner", "left", "semi", "anti") if is_left else ("inner", "right")):
                side = "left" if is_left else "right"
                raise _unsupported(f"a {plan.how} join with it on the {side}")
            # Every partition must see the same rows, so the prover may have no choice among ties.
            if not all(map(_is_determined, operators_of(plan.right if is_left else plan.left))):
                raise _unsupported("a join with a subquery that has a limit, a window, first or last")
            return
    words = {"scan": "a row number", "sort": "a limit", "window": "a window function", "union": "a union"}
    raise _unsupported(words.get(plan.op, "a tree model"))


def _is_determined(plan: Plan) -> bool:
    match plan:
        case op.Window():
            return False
        case op.Sort():
            return plan.limit is None and not plan.offset
        case op.Aggregate():
            return all(each.function not in ("first", "last") for each in plan.measures)
    return True


def _unsupported(what: str) -> Unsupported:
    return Unsupported(f"A query cannot apply {what} to the rows of a partitioned dataset.", todo=_IN_STEPS)


def _decomposed(plan: op.Aggregate, table: str) -> tuple[op.Aggregate, Plan]:
    """An aggregate whose totals can be merged, and the given one as a projection of these."""
    keys = tuple(Named(name=f"key {at}", expr=each.expr) for at, each in enumerate(plan.keys, 1))
    measures: dict[tuple[str, Expr | None], Measure] = {("count", None): SIZE}

    def total(function: str, arg: Expr | None) -> Expr:
        measure = SIZE.model_copy(update={"name": f"total {len(measures)}", "function": function, "arg": arg})
        return Column(name=measures.setdefault((function, arg), measure).name)

    def final(measure: Measure) -> Expr:
        check_measure(measure, in_window=False)
        function, arg = measure.function, measure.arg
        if function in ("quantile", "first", "last") or (measure.distinct and function not in EXTREMES):
            raise _unsupported(f"{function}{' of distinct values' if measure.distinct else ''}")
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
    return op.Aggregate(input=plan.input, keys=keys, measures=tuple(measures.values())), projected


def _replaced(plan: Plan, old: Plan, new: Plan) -> Plan:
    if plan is old:
        return new
    inputs = tuple(_replaced(each, old, new) for each in inputs_of(plan))
    match plan:
        case op.Scan():
            return plan
        case op.Join():
            return plan.model_copy(update={"left": inputs[0], "right": inputs[1]})
        case op.Union():
            return op.Union(inputs=inputs)
    return plan.model_copy(update={"input": inputs[0]})
