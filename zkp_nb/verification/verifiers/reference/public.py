"""Public columns, evaluated by the verifier itself (argument.md, section 5)."""

from __future__ import annotations

from collections.abc import Mapping
from itertools import accumulate

from zkp_nb.verification.verifiers.reference.field import ORDER, axis_points, lagrange_basis
from zkp_nb.verification.verifiers.reference.program import PublicColumn


class PublicColumns:
    """Values at `Z = beta`, `X = beta'` of masks, indices and powers on a program's grid."""

    def __init__(self, depth: int, lanes: int, beta: int, beta_lane: int) -> None:
        over_depth = lagrange_basis(axis_points(depth), depth, beta)
        over_lanes = lagrange_basis(axis_points(lanes), lanes, beta_lane)
        self._position, self._lane = over_depth, over_lanes
        # Sums over the first k positions or lanes, plain and weighted by their number.
        self._depth_sums = _prefix_sums(over_depth)
        self._depth_weighted = _prefix_sums([i * value for i, value in enumerate(over_depth)])
        self._lane_sums = _prefix_sums(over_lanes)
        self._lane_weighted = _prefix_sums([j * value for j, value in enumerate(over_lanes)])

    def value(self, column: PublicColumn, bases: Mapping[int, int] | None = None) -> int:
        """`mask(A', n)`, `index(A', n)` or `powers(A', n, s)` at the point. The last needs `Program.bases`."""
        data = column.depth - 3
        full, rest = divmod(column.rows, data)
        last = self._lane[full] if rest else 0
        if column.base is not None:
            assert bases
            base = bases[column.base]
            ratio = pow(base, data, ORDER)
            whole_lanes = _power_sum(self._lane[:full], ratio) * _power_sum(self._position[:data], base)
            last_lane = last * pow(ratio, full, ORDER) * _power_sum(self._position[:rest], base)
            return (whole_lanes + last_lane) % ORDER
        if column.kind == "mask":
            return (self._lane_sums[full] * self._depth_sums[data] + last * self._depth_sums[rest]) % ORDER
        return (
            data * self._lane_weighted[full] * self._depth_sums[data]
            + self._lane_sums[full] * self._depth_weighted[data]
            + last * (data * full * self._depth_sums[rest] + self._depth_weighted[rest])
        ) % ORDER


def _power_sum(values: list[int], base: int) -> int:
    """The sum of `values[k] base^k`."""
    total = 0
    for value in reversed(values):
        total = (total * base + value) % ORDER
    return total


def _prefix_sums(values: list[int]) -> list[int]:
    return list(accumulate(values, lambda a, b: (a + b) % ORDER, initial=0))
