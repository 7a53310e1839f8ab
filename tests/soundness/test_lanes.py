"""What a prover holds in lanes that its program does not use: no false statement has a proof because of it."""

# ruff: noqa: N802

from __future__ import annotations

import pytest
from test_false_statements import in_table
from test_steps import FalseC, HighF
from toy import polynomial as po
from toy.checking import accepted, refused
from toy.grid import Claim, column
from toy.programs import Builder, column_sum, equal_columns
from toy.prover import Prover
from toy.worlds import World

from zkp_nb.verification.verifiers.reference.field import ORDER, inverse

A = 4
VALUES = [3, 1, 4, 1]
BEYOND = (0, 6)
"""A data cell in a lane behind the four that the programs here use."""


class WithAll(Prover):
    """An `F` that the fold takes: `I F` is `f*(beta, X)` modulo `X^B - beta`, also where that is not zero beyond."""

    def F(self) -> po.Poly:
        beta, B = self.ch["beta"], self.B
        # There I is (beta - 1) B' / (B (X^B' - 1)).
        row = po.fold(self.f_star(), B, beta)
        product = po.add(po.shift(row, self.L), po.scale(-1, row))
        return po.scale(B * inverse(self.L * (beta - 1)), po.divide(product, B, beta)[1])


class WithAllFitting(HighF, WithAll):
    """Moves the false sum into `c`, and fits `F` to it: its degree is all that is wrong."""


class Balanced(WithAllFitting):
    """Its own columns hold beyond what makes the sum over all lanes come out."""

    claimed = 0

    def balanced(self, cells: list[list[int]]) -> list[list[int]]:
        i, j = BEYOND
        cells[i][j] = (self.claimed - sum(map(sum, cells))) % ORDER
        return cells


class BalancedAux(Balanced):
    claimed = 10

    def aux_cells(self, k: int) -> list[list[int]]:
        return self.balanced(super().aux_cells(k))


class BalancedHelper(Balanced):
    def helper_cells(self, k: int) -> list[list[int]]:
        return self.balanced(super().helper_cells(k))


@pytest.mark.parametrize(
    ("cheat", "by"),
    [(Prover, {"O_0", "fold"}), (WithAll, {"O_0", "O_1", "O_3"}), (WithAllFitting, {"O_3"})],
    ids=["honest steps", "F that the fold takes", "F that fits"],
)
@pytest.mark.parametrize("opened", [True, False], ids=["opened", "linear"])
def test_a_committed_cell_beyond_that_balances_a_sum(
    world: World, cheat: type[Prover], by: set[str], opened: bool
) -> None:
    f = column(world, A, VALUES, extra={BEYOND: 1})
    claim = Claim(world, column_sum(A, 4, 10, opened=opened), [f])
    refused(claim, cheat(claim).run(), *by)


def test_an_aux_cell_beyond_that_balances_a_sum(world: World) -> None:
    b = Builder(A)
    b.sum(b.mask(A, 4), b.aux(A, 4), b.constant(10))
    claim = Claim(world, b.build(), [], [VALUES])
    refused(claim, BalancedAux(claim).run(), "O_3")


def test_a_helper_cell_beyond_that_balances_a_lookup(world: World) -> None:
    """No constraint holds a helper there, and no sum counts it: a value out of range stays one too many."""
    claim = in_table(world, [3, 1, 2, 9], 4)
    refused(claim, BalancedHelper(claim).run(), "O_3")


def test_equal_cells_beyond_do_no_harm(world: World) -> None:
    """What cancels in `f*` leaves an `F`. It proves what is true of the program's lanes, no more."""
    f, g, h = (column(world, A, values, extra={BEYOND: 77}) for values in (VALUES, VALUES, [*VALUES[:3], 2]))
    claim = Claim(world, equal_columns(A, 4), [f, g])
    accepted(claim, Prover(claim).run())
    claim = Claim(world, equal_columns(A, 4), [f, h])
    refused(claim, Prover(claim).run(), "O_0")


def test_a_mask_of_all_lanes_reaches_them(world: World) -> None:
    """Who speaks of cells beyond a table's rows lists a mask that ends there: the program then uses all lanes."""

    def vacant(extra: dict[tuple[int, int], int]) -> Claim:
        b = Builder(A)
        f, rows, whole = b.table("t", A, 4), b.mask(A, 4), b.mask(A, (A - 3) * world.lanes)
        b.zero(b.times(b.minus(whole, rows), f))
        return Claim(world, b.build(), [column(world, A, VALUES, extra=extra)])

    accepted(vacant({}), Prover(vacant({})).run())
    claim = vacant({BEYOND: 1})
    refused(claim, Prover(claim).run(), "O_0")


class HighForItsLanes(FalseC):
    """An `R'` of degree `B-B'-1`: low enough for all lanes, and `X R'(X)` has a sum over the program's."""

    def inner(self) -> tuple[po.Poly, po.Poly]:
        Q, rest = po.divide(po.add(self.E_poly, [-self.c_sent * inverse(self.L)]), self.L, 1)
        high = self.B - self.L
        # X^high - 1 is a multiple of Z_B'.
        more = po.divide([-rest[0], *[0] * (high - 1), rest[0]], self.L, 1)[0]
        return po.add(rest[1:], po.shift([rest[0]], high - 1)), po.add(Q, po.scale(-1, more))


class BoundOfAllLanes(HighForItsLanes):
    """Believes that `R'` is held below `B-1`."""

    @property
    def d(self) -> int:
        return max(self.A, self.B)

    def places(self) -> int:
        return self.d - self.B + 1


def test_the_degree_of_R_prime_is_bounded_by_the_lanes_in_use(world: World) -> None:
    """With the bound of all lanes every equation would hold, for a false sum."""
    claim = Claim(world, column_sum(A, 4, 10), [column(world, A, VALUES)])
    attempt = BoundOfAllLanes(claim).run()
    assert attempt.refused_by == set()  # in its own eyes
    refused(claim, attempt)
    refused(claim, HighForItsLanes(claim).run(), "O_3")
