"""Cells that hold a tuple, a row, or the list that `str.split` gives. A method can only take them apart.

Their expression wraps the parts with an opaque value, so any other use of them has no proof.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from typing import Final

from zkp_nb.formats.plan.expressions import Call, call
from zkp_nb.frontends.pandas.cols import Col, once
from zkp_nb.frontends.relations.rows import COMPOUND
from zkp_nb.frontends.symbolic import opaque_expr
from zkp_nb.util.reasons import Reason

_REASON: Final = Reason("A cell would hold several values.", "Give each a column or a row.")


def compound(parts: Iterable[Col], form: str = "tuple") -> Col:
    """A `tuple` or a `row` of values, or a `split` of a string at a separator."""
    cols = tuple(map(once, parts))
    expr = call(COMPOUND, opaque_expr(_REASON), *(col.expr for col in cols))
    return Col(expr, "object", unit=form, parts=cols)


def parts_in(col: Col, form: str = "tuple") -> list[Col]:
    """Undoes `compound`. Any other column has no parts."""
    if not (isinstance(col.expr, Call) and col.expr.function == COMPOUND and col.parts and col.unit == form):
        return []
    return [
        replace(part, expr=expr, exact=False) for part, expr in zip(col.parts, col.expr.args[1:], strict=True)
    ]
