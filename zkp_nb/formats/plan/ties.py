"""Finds the operators whose order of tied rows may reach the result of a plan. It errs on the safe side."""

from __future__ import annotations

from typing import Final, TypeAlias

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Expr, cached_on_node
from zkp_nb.formats.plan.lineage import Lineage, Origins, Tracer
from zkp_nb.formats.plan.operators import Measure, Plan, Schemas, operators_of
from zkp_nb.formats.plan.positions import are_distinct, ties_are_equal, top_sort
from zkp_nb.formats.plan.time_windows import is_qualified
from zkp_nb.util.shared_work import shared_by

Sites: TypeAlias = frozenset[Plan]

_OF_PEERS: Final = {"count": "max", "max": "max", "min": "min"}
"""For a running measure that is monotonic, the measure that takes its value at the last of the tied rows."""


@cached_on_node
def number_tie_sites(plan: Plan) -> dict[Plan, int]:
    """A number for each distinct operator that can tell tied rows apart, inputs first."""

    def has_ties(operator: Plan) -> bool:
        if isinstance(operator, op.Sort):
            return bool(operator.limit or operator.offset)
        return isinstance(operator, op.Window | op.Aggregate) and any(map(reads_ties, operator.measures))

    return {operator: at for at, operator in enumerate(dict.fromkeys(filter(has_ties, operators_of(plan))))}


def reads_ties(measure: Measure) -> bool:
    """Whether a measure can tell tied rows apart. Ranks cannot."""
    return measure.function in ("row_number", "lag", "first", "last") or measure.frame != (None, None)


@shared_by()
def tie_sensitive_operators(plan: Plan, schemas: Schemas) -> Sites:
    """The limits, windows and aggregates whose keys may have ties that matter, judging by the plan alone."""
    lineage = _TieTracer(schemas).trace(plan)
    sites = _tie_sites(lineage.rows.union(*lineage.columns.values()))
    if (sort := top_sort(plan)) and sort in sites and isinstance(plan, op.Project):
        keys, shown = [key.expr for key in sort.keys], [column.expr for column in plan.columns]
        return sites - {sort} if ties_are_equal(sort.input, keys, shown, schemas) else sites
    return sites


@shared_by()
def ties_in_order(plan: Plan, schemas: Schemas) -> Sites:
    """The same for the keys by which the output is sorted."""
    sort = top_sort(plan)
    return _tie_sites(_TieTracer(schemas).trace(sort).order) if sort else frozenset()


def _tie_sites(origins: Origins) -> Sites:
    return frozenset(origin for origin in origins if isinstance(origin, op.Sort | op.Aggregate | op.Window))


class _TieTracer(Tracer):
    """Counts an operator among the origins of whatever its ties may decide."""

    def limit_origins(self, sort: op.Sort) -> Origins:
        keys = [key.expr for key in sort.keys]
        return frozenset(() if ties_are_equal(sort.input, keys, None, self.schemas) else [sort])

    def measure_origins(self, plan: op.Aggregate | op.Window, measure: Measure, source: Lineage) -> Origins:
        if isinstance(plan, op.Window) and (read := _range_frame_operands(plan, measure)) is not None:
            return source.origins(*read)
        partition = plan.partition if isinstance(plan, op.Window) else tuple(key.expr for key in plan.keys)
        origins = source.origins(*partition, *measure.exprs)
        if not reads_ties(measure):
            return origins
        keys = [*partition, *(key.expr for key in measure.order)]
        # One value for a whole group depends only on the argument; other measures say which row gets which value.
        is_pick = measure.function in ("first", "last") and measure.frame == (None, None)
        if is_pick or all(other.order == measure.order for other in plan.measures if reads_ties(other)):
            is_harmless = ties_are_equal(plan.input, keys, measure.exprs if is_pick else None, self.schemas)
        else:  # Two numberings can pair the results of equal rows in several ways.
            is_harmless = are_distinct(plan.input, keys, self.schemas)
        return origins if is_harmless else origins | {plan}


def _range_frame_operands(window: op.Window, measure: Measure) -> list[Expr] | None:
    """What a measure reads if it takes a running aggregate at the last of the tied rows, as SQL's default frame
    does. That is the same in every order of the ties.
    """
    running = _defining_measure(window, measure.arg)
    if (
        not running
        or measure.frame != (None, None)
        or running[1].frame != (None, 0)
        or is_qualified(running[1])
    ):
        return None
    partition, inner = running[0].partition, running[1]
    order = inner.order
    if measure.function == "last" and measure.order == order and inner.function not in ("first", "last"):
        number = (
            _defining_measure(running[0], order[0].expr)
            if len(order) == 1 and not order[0].descending
            else None
        )
        if not number or (number[0].partition, number[1].function) != (partition, "row_number"):
            return None
        order = number[1].order
    elif measure.function != _OF_PEERS.get(inner.function):
        return None
    keys = [*partition, *(key.expr for key in order)]
    return [*keys, *([inner.arg] if inner.arg else [])] if {*keys} == {*window.partition} else None


def _defining_measure(window: op.Window, expr: Expr | None) -> tuple[op.Window, Measure] | None:
    """The measure that a column is, among the windows directly below this one."""
    plan = window.input
    while isinstance(plan, op.Window) and isinstance(expr, Column):
        if definition := next((measure for measure in plan.measures if measure.name == expr.name), None):
            return plan, definition
        plan = plan.input
    return None
