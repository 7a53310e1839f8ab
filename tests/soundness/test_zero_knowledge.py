"""What a proof shows (argument.md, section 9): of each column a few values that blinding makes uniform, no more."""

from __future__ import annotations

from collections.abc import Callable, Sequence

import pytest
from toy import polynomial as po
from toy.checking import accepted, arguments, judges
from toy.grid import SYSTEM, Claim, blind_of, column, interpolate, thirds
from toy.lanes import OnLanes
from toy.polynomial import Poly
from toy.programs import Builder
from toy.prover import Prover
from toy.worlds import SmallWorld, fold, z_data

from zkp_nb.verification.verifiers.reference.field import ORDER, axis_points, inverse

A = 8
CELLS, SQUARES = [3, 5, 7, 11], [121, 49, 25, 9]

Row = list[int]
"""The values of a column in all lanes, at some Z."""

ClaimOf = Callable[[SmallWorld, Sequence[int], Sequence[int]], Claim]


def claim_of(world: SmallWorld, cells: Sequence[int], squares: Sequence[int]) -> Claim:
    """The second column holds the squares of the first one's cells, in any order; all of it lies in one lane."""
    b = Builder(A)
    x, y = b.table("x", A, 4), b.table("y", A, 4)
    own, mask = b.aux(A, 4), b.mask(A, 4)
    b.zero(b.times(mask, b.minus(b.times(own, own), y)))
    h = b.family(b.challenge("gamma"), (mask, x), (b.negative(mask), own))
    b.sum(b.sel(), h, b.constant(0))
    columns = [column(world, A, each) for each in (cells, squares)]
    return Claim(world, b.build(), columns, [list(cells)[::-1]])


def claim_without_values(world: SmallWorld, cells: Sequence[int], squares: Sequence[int]) -> Claim:
    """The first columns add up to the third, and a helper is a copy of that: all columns are linear."""
    b = Builder(A)
    x, y = b.table("x", A, 4), b.table("y", A, 4)
    own, mask = b.aux(A, 4), b.mask(A, 4)
    b.zero(b.times(mask, b.minus(own, b.plus(x, y))))
    b.sum(mask, b.fractions((own, b.constant(1))), b.constant(sum(CELLS) + sum(SQUARES)))
    columns = [column(world, A, each) for each in (cells, squares)]
    return Claim(world, b.build(), columns, [[u + v for u, v in zip(cells, squares, strict=True)]])


CLAIMS = pytest.mark.parametrize("claimed", [claim_of, claim_without_values])


# -- What is shown of a column is uniform ---------------------------------------------------------


def rank(rows: Sequence[Sequence[int]]) -> int:
    """Of a matrix over F."""
    left, found = [list(row) for row in rows], 0
    for at in range(len(left[0])):
        pivot = next((row for row in left if row[at]), None)
        if pivot is None:
            continue
        left.remove(pivot)
        scale = inverse(pivot[at])
        left = [[(v - row[at] * scale * p) % ORDER for v, p in zip(row, pivot, strict=True)] for row in left]
        found += 1
    return found


def shown_of(world: SmallWorld, f: Poly, sent: Poly, beta: int, used: int) -> Row:
    """The rows at `Z = beta` and `Z = tau` in the lanes that are blinded, and the value behind the point sent."""
    rows = [po.on_lanes(po.fold(f, world.lanes, z), world.lanes) for z in (beta, world.tau)]
    assert not any(v for row in rows for v in row[used:])
    return [*rows[0][:used], *rows[1][:used], po.at(sent, world.tau)]


@pytest.mark.parametrize("depth", [4, 8, 32])
@pytest.mark.parametrize(("used", "lanes"), [(1, 4), (3, 4), (1, 8), (2, 8), (5, 8), (8, 8)])
def test_blinding_has_a_value_for_whatever_is_shown(depth: int, used: int, lanes: int) -> None:
    """`3 J` random values, `2 J + 1` shown ones, of full rank: what is shown is uniform."""
    world, beta = SmallWorld(lanes=8), SYSTEM.randrange(ORDER)
    data = po.stretch(po.from_roots(axis_points(depth)[: depth - 3]), world.lanes)
    data = po.multiply(data, po.from_lanes([1] * lanes + [0] * (world.lanes - lanes)))

    def of_aux(values: Sequence[int]) -> Row:
        cells = [[0] * world.lanes for _ in range(depth)]
        for row, part in zip(cells[depth - 3 :], thirds(values), strict=True):
            row[:used] = part
        f = interpolate(cells, depth, world.lanes)
        return shown_of(world, f, f, beta, used)

    def of_operand(values: Sequence[int]) -> Row:
        e = blind_of(values, lanes, world.lanes)
        return shown_of(world, po.multiply(data, e), e, beta, used)

    units = [[int(at == one) for at in range(3 * used)] for one in range(3 * used)]
    for shown in (of_aux, of_operand):
        matrix = [shown(unit) for unit in units]
        assert rank(matrix) == 2 * used + 1
        # Two positions of a lane would be one value short.
        assert rank(matrix[: 2 * used]) == 2 * used


# -- Nothing else is shown ------------------------------------------------------------------------


class Simulator(Prover):
    """Makes a proof with `tau` and without any cell.

    Args:
        row: a column's row at `Z = tau`, then at `Z = beta`.
        sent: the value behind each point that step 1 and 2 send, then that of `M`.
        remainder: `R`.
    """

    def __init__(
        self, claim: Claim, row: Callable[[int, int], Row], sent: Sequence[int], remainder: Poly
    ) -> None:
        super().__init__(claim)
        self.row, self.remainder, self.tau = row, remainder, claim.world.tau
        operands, aux = len(self.program.operands), self.program.aux
        points: list[Poly] = [[value] for value in sent]
        self.given = {
            "blind": points[:operands],
            "aux": points[operands : operands + aux],
            "helper": points[operands + aux : -1],
        }
        self.M = points[-1]

    def aux(self) -> list[Poly]:
        return self.given["aux"]

    def blinds(self) -> list[Poly]:
        return self.given["blind"]

    def helpers(self) -> list[Poly]:
        return self.given["helper"]

    def mask(self) -> Poly:
        return self.M

    def R(self) -> Poly:  # noqa: N802
        return self.remainder

    def _take(self, z: int) -> None:
        """From here on columns are what they are at `Z = z`."""
        self._lane_values.clear()
        self.f = [po.from_lanes(self.row(k, z)) for k in range(self.program.columns)]

    def folded(self) -> tuple[Poly, Poly]:
        """Their values at `tau`."""
        self.points = [po.at(f, self.tau) for f in self.f]
        self._take(self.tau)
        T, C = self.combined(self.nodes_on_lanes(self.tau), self.public_rows)
        sigma = self.ch["sigma"]
        weights = [(1 - pow(sigma, self.L, ORDER)) * inverse(w - sigma) for w in axis_points(self.L)]
        return [sum(T)], [sum(w * c for w, c in zip(weights, C, strict=True))]

    def Q(self) -> Poly:  # noqa: N802
        zero = self.ch["lambda"] * po.at(self.Z_blind(), self.tau) * self.G_0[0]
        number = self.total()[0] - self.tau * po.at(self.p["R"], self.tau) + zero
        return [number * inverse(pow(self.tau, self.A, ORDER) - 1) % ORDER]

    def E(self) -> Poly:  # noqa: N802
        self._take(self.ch["beta"])
        return super().E()

    def c(self) -> int:
        return po.divide(self.E_poly, self.L, 1)[1][0] * self.L % ORDER

    def q(self) -> Poly:
        beta, high = self.ch["beta"], pow(self.tau, self.B, ORDER)
        f = sum(k * v for k, v in zip(self.weights(), self.points, strict=True))
        g = fold(self.B, self.tau, self.A, self.L) * inverse(z_data(self.A, beta))
        return [(f - g * po.at(self.p["F"], self.tau)) * inverse(high - beta) % ORDER]

    def W(self) -> Poly:  # noqa: N802
        parts = ((po.at(f, self.tau) - v) * inverse(self.tau - point) for f, point, v in self.openings())
        return [sum(parts) % ORDER]

    def W_prime(self) -> Poly:  # noqa: N802
        return [po.at(self.linear(), self.tau) * inverse(self.tau - self.ch["z"]) % ORDER]

    def refused_by(self) -> set[str]:
        """No equation holds for the polynomials, of which there are none: all hold at `tau`."""
        return set()


SOME_LANES = pytest.mark.parametrize("used", [(1,), (2,), (4,), (1, 4, 2)])
"""Blinded, of one column after the other."""


@CLAIMS
@SOME_LANES
def test_a_proof_is_a_function_of_what_is_shown(
    small_world: SmallWorld, used: tuple[int, ...], claimed: ClaimOf
) -> None:
    """Of rows at two points, a value for each point of step 1 and 2, and R: the same proof comes of these alone."""
    claim = claimed(small_world, CELLS, SQUARES)
    prover = type("OnThese", (OnLanes,), {"used": used})(claim)
    attempt = prover.run()
    accepted(claim, attempt)

    def row(k: int, z: int) -> Row:
        return po.on_lanes(po.fold(prover.f[k], prover.B, z), prover.B)

    operands = len(prover.program.operands)
    blinded = [sum(map(bool, row(k, prover.ch["beta"]))) for k in range(len(prover.f))]
    assert set(blinded) == set(used)
    sent = [po.at(f, claim.world.tau) for f in (*prover.E_k, *prover.f[operands:], prover.p["mask"])]
    again = Simulator(claim, row, sent, prover.p["R"]).run()
    assert again.proof == attempt.proof


@CLAIMS
@SOME_LANES
def test_who_knows_tau_needs_no_cell(
    small_world: SmallWorld, used: tuple[int, ...], claimed: ClaimOf
) -> None:
    """Uniform values in place of those shown, and commitments to anything at all, even of a false statement."""
    claim = claimed(small_world, [1, 2, 3, 4], [0, 0, 0, 0])
    assert OnLanes(claim).run().refused_by
    lanes = claim.world.lanes

    def row(k: int, _z: int) -> Row:
        blinded = used[k % len(used)]
        return [SYSTEM.randrange(ORDER) for _ in range(blinded)] + [0] * (lanes - blinded)

    sent = [SYSTEM.randrange(ORDER) for _ in range(5)]
    attempt = Simulator(claim, row, sent, [SYSTEM.randrange(ORDER) for _ in range(A - 1)]).run()
    for judge in judges(claim).values():
        judge(*arguments(claim, attempt))
