"""Decides whether a script's arithmetic on very large integers stays within 64 bits, by computing it exactly."""

from __future__ import annotations

from typing import Final

from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Expr, Literal, call
from zkp_nb.formats.plan.number_uses import SourceColumn, growing_values
from zkp_nb.proving.bound_table import uncommitted
from zkp_nb.proving.project.string_types import with_default_encodings
from zkp_nb.proving.statements.plans.evaluator import LoweredPlan, read_witnesses
from zkp_nb.table.recorded.columns import committable_part, typed_table

_LIMIT: Final = Literal(type="number", value=str(2**63))


def fits_int64(method: Method, column: SourceColumn, frame: object) -> bool:
    """Whether every sum, difference and product from a column does. False if this source alone cannot tell.

    A partial sum may wrap around, since the total is then still right if it fits.
    """
    tests = {}
    for template in method.outputs.values():
        for operator, value in growing_values(template.plans, method.schemas, column):
            rows, *others = [operator] if isinstance(value, op.Measure) else op.inputs_of(operator)
            if others or template.categories or {*op.tables_of(rows)} != {column.table}:
                return False
            expr: Expr = Column(name=value.name) if isinstance(value, op.Measure) else value
            overflows = op.Named(name="overflows", expr=call(">=", call("abs", expr), _LIMIT))
            tests[operator, value] = op.Project(input=rows, columns=(overflows,))
    families = method.sources[column.table].columns
    table = with_default_encodings(typed_table(committable_part(frame, families), families), set(), [], [])
    answers = read_witnesses(tests, {column.table: uncommitted(table, column.table)}, _is_ever_true)
    return all(answer is False for answer in answers.values())


def _is_ever_true(lowered: LoweredPlan) -> bool:
    relation = lowered.relation
    return bool(relation.rows.where(relation.all_true([lowered.plan.columns[0].expr])).mask.any())
