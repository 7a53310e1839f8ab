"""Which columns of its tables a plan computes with, and which it only moves to the output."""

from __future__ import annotations

from dataclasses import dataclass, field
from functools import partial
from typing import TypeAlias

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Call, Column, Expr
from zkp_nb.formats.plan.operators import Plan, Schemas
from zkp_nb.util.shared_work import shared_by

Origin: TypeAlias = tuple[str, str]
"""A table and its column."""


@dataclass
class Uses:
    """How a plan uses the columns of its tables.

    Attributes:
        operands: those whose values a function, a key or a measure reads.
        null_tested: those of which something reads only whether they are null.
        copies: for each output column, the column whose cells it has; None if it is computed.
    """

    operands: set[Origin] = field(default_factory=set)
    null_tested: set[Origin] = field(default_factory=set)
    copies: list[Origin | None] = field(default_factory=list)
    has_outer_join: bool = False


@shared_by()
def column_uses(plan: Plan, schemas: Schemas) -> Uses:
    """The uses in a plan whose names are valid."""
    uses = Uses()
    uses.copies = [*op.fold(plan, partial(_trace_origins, schemas, uses))[plan].values()]
    return uses


def _trace_origins(
    schemas: Schemas, uses: Uses, plan: Plan, inputs: list[dict[str, Origin | None]]
) -> dict[str, Origin | None]:
    seen: set[Expr] = set()
    known = {name: origin for source in inputs for name, origin in source.items()}

    def record_use(expr: Expr | None, into: set[Origin] = uses.operands) -> None:
        if isinstance(expr, Column) and (origin := known[expr.name]):
            into.add(origin)
        if isinstance(expr, Call) and expr not in seen:
            seen.add(expr)
            for arg in expr.args:
                record_use(arg, uses.null_tested if expr.function == "is_null" else uses.operands)

    match plan:
        case op.Scan():
            position = {} if plan.position is None else {plan.position: None}
            return {**{name: (plan.table, name) for name in schemas[plan.table]}, **position}
        case op.Project():
            for column in plan.columns:
                record_use(None if isinstance(column.expr, Column) else column.expr)
            return {
                output.name: known[output.expr.name] if isinstance(output.expr, Column) else None
                for output in plan.columns
            }
        case op.Union():  # It may convert units.
            uses.operands.update(origin for source in inputs for origin in source.values() if origin)
            return dict.fromkeys(inputs[0])
        case op.Aggregate() | op.Window():
            keys = [key.expr for key in plan.keys] if isinstance(plan, op.Aggregate) else plan.partition
            for expr in (*keys, *(key.expr for measure in plan.measures for key in measure.order)):
                record_use(expr)
            for measure in plan.measures:
                is_count = measure.function == "count" and not measure.distinct
                record_use(measure.arg, uses.null_tested if is_count else uses.operands)
            kept = dict.fromkeys(key.name for key in plan.keys) if isinstance(plan, op.Aggregate) else known
            return {**kept, **dict.fromkeys(measure.name for measure in plan.measures)}
    for expr in op.expressions_of(plan):
        record_use(expr)
    if isinstance(plan, op.Regress):
        return dict.fromkeys(output.name for output in plan.outputs)
    if isinstance(plan, op.Predict):
        return known | dict.fromkeys(output.name for output in plan.outputs)
    uses.has_outer_join |= isinstance(plan, op.Join) and plan.how in ("left", "right", "full")
    return inputs[0] if isinstance(plan, op.Join) and plan.how in ("semi", "anti") else known
