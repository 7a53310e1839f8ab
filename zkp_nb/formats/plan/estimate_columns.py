"""Finds the output columns whose size depends on the units of a regression's terms."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from enum import IntEnum
from typing import Final

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.column_walk import ColumnWalk
from zkp_nb.formats.plan.expressions import Call, Expr


class _Origin(IntEnum):
    OTHER = 0
    ESTIMATE = 1
    TAIL = 2
    """A probability or an exponential. It is often far below its error bound, whatever the units."""


_TAILS: Final = frozenset({"exp", "sigmoid", "normal_sf", "t_sf", "chi2_sf"})
_OF_QUANTITY: Final = {
    **dict.fromkeys(("coefficient", "standard_error", "covariance", "residual_squares"), _Origin.ESTIMATE),
    **dict.fromkeys(("t_p_value", "normal_p_value"), _Origin.TAIL),
}


def estimate_columns(plan: op.Plan, schemas: op.Schemas) -> set[int]:
    """The numbers of the columns that are computed from estimates, and from no probability or exponential."""
    if not any(isinstance(operator, op.Regress) for operator in op.operators_of(plan)):
        return set()
    origins = _Origins(schemas).columns_of(plan)
    return {number for number, origin in enumerate(origins.values()) if origin is _Origin.ESTIMATE}


class _Origins(ColumnWalk[_Origin]):
    def __init__(self, schemas: op.Schemas) -> None:
        super().__init__()
        self._schemas = schemas

    def scanned(self, scan: op.Scan) -> Mapping[str, _Origin]:
        return dict.fromkeys(op.output_names(scan, (), self._schemas), _Origin.OTHER)

    def computed(self, expr: Expr, args: Sequence[_Origin]) -> _Origin:
        if isinstance(expr, Call) and expr.function in _TAILS:
            return _Origin.TAIL
        return max(args, default=_Origin.OTHER)

    def measured(self, operator: op.Plan, measure: op.Measure, arg: _Origin | None) -> _Origin:
        return arg or _Origin.OTHER

    def modelled(
        self, operator: op.Plan, output: op.Estimate | op.Prediction, operands: Sequence[_Origin]
    ) -> _Origin:
        if isinstance(output, op.Prediction):
            return _Origin.OTHER
        return _OF_QUANTITY.get(output.quantity, _Origin.OTHER)

    def merged(self, union: op.Union, parts: Sequence[_Origin]) -> _Origin:
        return max(parts)
