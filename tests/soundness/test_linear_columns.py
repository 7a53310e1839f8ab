"""Weights of linear columns that a prover steers by the values it sends (argument.md, steps 6 and 7)."""

from __future__ import annotations

from test_challenges import KNOWN, forge
from test_steps import FalseC
from toy import polynomial as po
from toy.checking import accepted, refused
from toy.grid import Claim, column
from toy.programs import Builder
from toy.prover import Prover
from toy.worlds import SmallWorld, World

from zkp_nb.verification.verifiers.reference.field import ORDER, inverse

A = 4


def product_sum(world: World, total: int) -> Claim:
    """The sum of products of two columns; the second is linear, and the first one's value is in its weight."""
    b = Builder(A)
    f, g = b.table("f", A, 4), b.table("g", A, 4)
    b.sum(b.mask(A, 4), b.times(f, g), b.constant(total))
    return Claim(world, b.build(), [column(world, A, cells) for cells in ([3, 1, 4, 1], [2, 7, 1, 8])])


class Steering(FalseC):
    """A wrong `y` that gives the linear column the weight with which a false `c` fits the identity."""

    against = 0
    """What the wrong `y` itself is off by in `O_1`, in units of the identity: `1/rho`, where that is known."""

    def y(self) -> list[int]:
        (value,) = super().y()
        mask, g = (po.at(row, self.ch["beta'"]) for row in (self.public_rows_beta[0], self.rows_beta[1]))
        return [(value - self.error() * inverse(self.L * (mask * g - self.against))) % ORDER]


class SteeringAgainstRho(Steering):
    against = inverse(KNOWN)


def test_a_steered_weight(world: World) -> None:
    claim = product_sum(world, 25)
    accepted(claim, Prover(claim).run())
    claim = product_sum(world, 26)
    refused(claim, Steering(claim).run(), "O_1")


def test_a_steered_weight_and_rho(small_world: SmallWorld) -> None:
    forge(product_sum(small_world, 26), SteeringAgainstRho, "rho")
