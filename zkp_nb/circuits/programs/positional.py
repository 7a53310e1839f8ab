"""Equality of rows at publicly known positions.

The sum of weight * value over some rows equals that over others, with a random weight for each position.
Positions are cut into blocks: a weight is a power of one challenge for the block, over a denominator made of
another challenge and the offset in the block. All blocks share these denominators, so few distinct fractions
are committed, which is much cheaper than comparing rows at arbitrary positions (`Family`).
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.program import Extent
from zkp_nb.circuits.programs.sources import Placed
from zkp_nb.formats.cells.encoding import FIELD_MODULUS

if TYPE_CHECKING:
    from zkp_nb.circuits.programs.builder import Builder

_LEAST_BITS: Final = 16
_MORE_BITS: Final = 4
"""There are up to 2^4 blocks to a table, or more of 2^16 rows."""


class Stretch(NamedTuple):
    """Consecutive rows of a table, and the position of the first of them."""

    start: int
    end: int
    place: int


class Side(NamedTuple):
    """The value of each row on some stretches of a table."""

    source: Placed
    value: Expr
    stretches: Sequence[Stretch]


class Piece(NamedTuple):
    """Rows of a table whose positions lie in one block.

    Attributes:
        before: a row's offset in its block is its row number minus this.
    """

    start: int
    end: int
    before: int
    block: int


class Weights(NamedTuple):
    """Constants in place of the two challenges. They must be hashed from the commitments of all that they weigh."""

    gamma: int
    rho: int

    def powers(self, blocks: int) -> list[int]:
        """The factor of each block."""
        return [pow(self.rho, block, FIELD_MODULUS) for block in range(blocks)]


class Weight(NamedTuple):
    """The helper of some pieces of a table: 1 / (gamma + offset in the block), and 0 on all other rows."""

    helper: Expr
    depth: int
    pieces: Sequence[Piece]
    fraction: tuple[Expr, Expr]
    gamma: Expr

    @property
    def numbers(self) -> int:
        """The number of distinct offsets."""
        return max(piece.end - piece.before for piece in self.pieces)

    def covers(self, depth: int, pieces: Iterable[Piece]) -> bool:
        """Whether rows of a table of that depth have the same offsets in this helper."""
        return depth == self.depth and all(
            any(
                mine.start <= its.start and its.end <= mine.end and mine.before == its.before
                for mine in self.pieces
            )
            for its in pieces
        )


def block_bits(rows: int) -> int:
    """The base-2 logarithm of the block size for a table of that many rows."""
    return max(_LEAST_BITS, rows.bit_length() - _MORE_BITS)


class InPlace:
    """The weights of one program."""

    def __init__(self) -> None:
        self.weights: list[Weight] = []

    def copy(self) -> InPlace:
        """A copy that can be extended independently."""
        twin = InPlace()
        twin.weights = [*self.weights]
        return twin

    def difference(self, builder: Builder, sides: Sequence[Side]) -> Expr:
        """The weighted sum of the first side minus that of the second: 0 if their values agree at each position."""
        bits = block_bits(max(side.source.extent.rows for side in sides))
        left, right = (self._weigh_side(builder, side, bits) for side in sides)
        return left - right

    def weigh_rows(self, builder: Builder, source: Placed, value: Expr, weights: Weights) -> Expr:
        """The value of each row of a table, times the weight of its row number."""
        rows = source.extent.rows
        pieces = list(_split_at_blocks([Stretch(0, rows, 0)], block_bits(rows)))
        helper = self._helper(builder, source, pieces, builder.constant(weights.gamma))
        powers = map(builder.constant, weights.powers(len(pieces)))
        return _piecewise_constant(builder, source, zip(pieces, powers, strict=True)) * value * helper

    def _weigh_side(self, builder: Builder, side: Side, bits: int) -> Expr:
        source, pieces = side.source, list(_split_at_blocks(side.stretches, bits))
        helper = self._helper(builder, source, pieces, builder.challenge("place/gamma"))
        powers = builder.powers(builder.challenge("place/rho"), 1 + max(piece.block for piece in pieces))
        blocks = _piecewise_constant(builder, source, [(piece, powers[piece.block]) for piece in pieces])
        return blocks * side.value * helper

    def _helper(self, builder: Builder, source: Placed, pieces: Sequence[Piece], gamma: Expr) -> Expr:
        depth = source.extent.depth
        for weight in self.weights:
            if weight.gamma is gamma and weight.covers(depth, pieces):
                return weight.helper
        there = _piecewise_constant(builder, source, [(piece, builder.constant(1)) for piece in pieces])
        before = _piecewise_constant(
            builder, source, [(piece, builder.constant(piece.before)) for piece in pieces]
        )
        fraction = there, gamma + (builder.index(source) - before)
        new = Weight(builder.helper(len(self.weights), *fraction), depth, tuple(pieces), fraction, gamma)
        self.weights.append(new)
        return new.helper


def _split_at_blocks(stretches: Iterable[Stretch], bits: int) -> Iterator[Piece]:
    """The stretches, cut where a block ends."""
    for first, end, place in stretches:
        start = first
        while start < end:
            block, number = divmod(place + start - first, 1 << bits)
            stop = min(end, start + (1 << bits) - number)
            yield Piece(start, stop, start - number, block)
            start = stop


def _piecewise_constant(builder: Builder, source: Placed, values: Iterable[tuple[Piece, Expr]]) -> Expr:
    """A public column: on each piece its value, a scalar, and 0 elsewhere."""
    zero = builder.constant(0)
    ends: dict[int, Expr] = {}
    for piece, value in values:
        ends[piece.end] = ends.get(piece.end, zero) + value
        ends[piece.start] = ends.get(piece.start, zero) - value
    total = zero
    for row, factor in sorted(ends.items()):
        if row:
            total = total + builder.mask(Extent(source.extent.depth, row)) * factor
    return total
