"""Public columns against their definition, cell by cell."""

from __future__ import annotations

from hypothesis import given
from hypothesis import strategies as st

from zkp_nb.verification.verifiers.reference.field import ORDER, axis_points, lagrange_basis, root_of_unity
from zkp_nb.verification.verifiers.reference.program import PublicColumn
from zkp_nb.verification.verifiers.reference.public import PublicColumns

LANES = 4


@st.composite
def columns(draw: st.DrawFn) -> tuple[int, PublicColumn]:
    own = draw(st.sampled_from([4, 8, 16]))
    depth = draw(st.sampled_from([d for d in (4, 8, 16, 32) if d >= own]))
    rows = draw(st.integers(0, (own - 3) * LANES))
    kind = draw(st.sampled_from(["mask", "index", "powers"]))
    return depth, PublicColumn(kind, own, rows, 0 if kind == "powers" else None)


@given(columns(), st.integers(2, ORDER - 1), st.integers(2, ORDER - 1), st.integers(0, ORDER - 1))
def test_masks_indices_and_powers(
    given_column: tuple[int, PublicColumn], beta: int, beta_lane: int, base: int
) -> None:
    depth, column = given_column
    if pow(beta, depth, ORDER) == 1 or pow(beta_lane, LANES, ORDER) == 1:
        return
    over_depth = lagrange_basis(axis_points(depth), depth, beta)
    over_lanes = lagrange_basis(axis_points(LANES), LANES, beta_lane)
    data = column.depth - 3
    expected = sum(
        {"mask": 1, "index": m, "powers": base**m}[column.kind] * over_depth[m % data] * over_lanes[m // data]
        for m in range(column.rows)
    )
    assert PublicColumns(depth, LANES, beta, beta_lane).value(column, {0: base}) == expected % ORDER


def test_grids_are_nested() -> None:
    """Bit-reversed positions: the points of a small grid are the first of a larger one."""
    assert axis_points(64)[:8] == axis_points(8)
    assert len(set(axis_points(64))) == 64
    assert axis_points(8)[1] == ORDER - 1
    assert pow(root_of_unity(1024), 512, ORDER) == ORDER - 1
