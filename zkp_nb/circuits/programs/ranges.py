"""Range checks: values are split into limbs, which are looked up in one table of all limb values.

Specified in docs/specification/statements.md, *Ranges*. A `Ranges` is what one program looks up; the builder
passes itself along, as limbs are aux columns of its program.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable
from functools import partial
from typing import TYPE_CHECKING, Final, NamedTuple, cast

from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.helpers import Fraction
from zkp_nb.circuits.programs.pool import POOL_CELLS, POOLED_ROWS, Check, Pool
from zkp_nb.circuits.programs.program import Aux, Extent, Program
from zkp_nb.circuits.programs.sources import Placed
from zkp_nb.circuits.programs.witness import (
    LIMB_BITS,
    MAX_LIMB_BITS,
    Limb,
    Words,
    multiplicities,
    split_limbs,
)
from zkp_nb.errors import StatementError
from zkp_nb.formats.cells.encoding import Cells
from zkp_nb.util.arrays import np

if TYPE_CHECKING:
    from zkp_nb.circuits.programs.builder import Builder

MAX_WIDTH: Final = 64
"""Widest range, in bits."""

_FEW_LIMB_BITS: Final = (13, 11)
"""Limb widths for small tables. Narrower ones would save little, and take more columns."""

_LABEL: Final = "range/"
"""The label prefix of the aux columns of range checks."""

POOL: Final = f"{_LABEL}pool"
_MULTIPLICITY: Final = f"{_LABEL}multiplicity"


class Values(NamedTuple):
    """The values of an expression on the rows of weight 1.

    Attributes:
        cells: the values modulo 2^64, if they cannot be computed from the expression.
    """

    source: Placed
    expr: Expr
    weight: Expr
    cells: Callable[[], Words] | None = None


class Ranges:
    """The ranges of one program.

    Args:
        limb_bits: bits of the limbs; their table has 2^limb_bits values.
    """

    def __init__(self, limb_bits: int = LIMB_BITS) -> None:
        self.limb_bits = limb_bits
        self.lookups: list[Fraction] = []
        """One for each limb, in order: the table's side is not among them."""
        self.pooled: dict[tuple[Expr, int], Check] = {}
        """The checks whose limbs are in the pool, by their amount and their number of limbs."""
        self._said: dict[tuple[Extent, Expr, int, Expr], None] = {}
        self._spans: dict[tuple[Extent, Expr, int, Expr], None] = {}
        self._numbers = 0
        self._looked_up: list[Limb] = []
        self._passed_over = 0

    def copy(self) -> Ranges:
        """A copy that can be extended independently."""
        twin = Ranges(self.limb_bits)
        twin.lookups, twin.pooled = [*self.lookups], {**self.pooled}
        twin._said, twin._spans = {**self._said}, {**self._spans}
        twin._numbers = self._numbers
        twin._looked_up, twin._passed_over = [*self._looked_up], self._passed_over
        return twin

    @property
    def is_empty(self) -> bool:
        """Whether nothing depends on the limb width yet."""
        return not (self.lookups or self.pooled or self._spans)

    def range(self, builder: Builder, of: Values, width: int) -> None:
        """See `Builder.range`."""
        if not 0 <= width <= MAX_WIDTH:
            raise _width_error()
        self._look_up(builder, of, width)

    def nonnegative(self, builder: Builder, of: Values, width: int) -> None:
        """See `Builder.nonnegative`."""
        if width > MAX_WIDTH:
            raise _width_error()
        self._look_up(builder, of, self._round_to_limbs(width))

    def shared_range(self, builder: Builder, of: Values, width: int, *, exact: bool) -> None:
        """See `Builder.pooled_range_check`."""
        source, expr, weight, cells = of
        rows, whole = source.extent.rows, self._round_to_limbs(width)
        count, has_gap = whole // self.limb_bits, exact and width < whole
        size = sum(check.rows * check.n_limbs for check in self.pooled.values()) + rows * count * (
            1 + has_gap
        )
        if rows > POOLED_ROWS or size > POOL_CELLS or not self.limb_bits < width <= MAX_WIDTH:
            (self.range if exact else self.nonnegative)(builder, of, width)
            return
        masked = builder.mask_weight(source, weight)
        builder.check_extent(source, expr)
        index = builder.index(source) if rows > 1 else builder.constant(0)
        pieces = []
        if builder.is_proving:
            values = (cells() if cells else builder.evaluate(expr)) * builder.evaluate(weight)
            pieces = split_limbs(np.array(np.broadcast_to(values, rows)), whole, self.limb_bits, 0)
        self.pooled.setdefault((masked * expr, count), Check(rows, masked * expr, index, count, pieces))
        if has_gap:
            # The value stays below 2^whole when the gap is added. The gap has bits only in the highest limb.
            gap = (1 << whole) - (1 << width)
            if pieces:
                top = builder.evaluate(weight) * np.uint64(gap >> whole - self.limb_bits)
                pieces = [*pieces[:-1], cast("Limb", (pieces[-1] + top).astype(pieces[-1].dtype))]
            amount = masked * (expr + gap)
            self.pooled.setdefault((amount, count), Check(rows, amount, index, count, pieces))

    def pool(self) -> Pool | None:
        """The column of the pooled checks: the aux column before `table`."""
        return Pool([*self.pooled.values()]) if self.pooled else None

    def number(
        self,
        builder: Builder,
        source: Placed,
        weight: Expr,
        cells: Callable[[], Words],
        width: int,
        below: Callable[[], int] | None,
    ) -> Expr:
        """See `Builder.number`."""
        if width > MAX_WIDTH:
            raise _width_error()
        if width == 0:
            return builder.constant(0)
        width = self._round_to_limbs(width)
        pieces = self._limb_cells(builder, source, weight, cells, width, room=1 if below else 0)
        if below and builder.is_proving:
            self._set_last_row(pieces, below())
        label, longer = f"number/{self._numbers}/limb", below is not None
        self._numbers += 1
        limbs = [
            builder.aux(source, f"{label}/{at}", partial(pieces.__getitem__, at), below=longer)
            for at in range(width // self.limb_bits)
        ]
        self._add(builder, source, weight, limbs)
        number = limbs[0]
        for at, limb in enumerate(limbs[1:], 1):
            number = number + limb * (1 << self.limb_bits * at)
        return number

    def require_within(self, builder: Builder, of: Values, low: int, high: int) -> None:
        """See `Builder.require_within`."""
        source, expr, weight, _ = of
        span = high - low
        key = (source.extent, expr - low, span, weight)
        if key in self._spans:
            return
        self._spans[key] = None
        width = span.bit_length()
        if span == (1 << width) - 1:
            self.range(builder, Values(source, expr - low, weight), width)
        elif width <= self.limb_bits:
            # Both distances are below 2^limb_bits and add up to the span: so neither exceeds it.
            self.range(builder, Values(source, expr - low, weight), self.limb_bits)
            self.range(builder, Values(source, high - expr, weight), self.limb_bits)
        else:
            half, rest = halves(span)
            bit = builder.bit(
                source,
                f"{_LABEL}{len(self._said)}/upper",
                lambda: np.broadcast_to(
                    builder.evaluate(expr - low) >= np.uint64(1 << half), source.extent.rows
                ),
            )
            self.range(builder, Values(source, expr - low - bit * rest, weight), half)

    def table(self, depth: int) -> Aux:
        """The multiplicity of each limb value: the last aux column of a program of that depth."""
        return Aux(_MULTIPLICITY, Extent(depth, 1 << self.limb_bits))

    def witness(self) -> list[Cells]:
        """The cells of `pool`, if there is one, and of `table`."""
        pooled = [pool.cells()] if (pool := self.pool()) else []
        # For a false claim the excess bits are truncated; no valid proof results.
        looked_up = [
            *self._looked_up,
            *(cells & ((1 << self.limb_bits) - 1) for cells in pooled),
        ]
        return [*pooled, multiplicities(looked_up, self.limb_bits, self._passed_over)]

    def _look_up(self, builder: Builder, of: Values, width: int) -> None:
        source, expr, weight, cells = of
        builder.check_extent(source, expr)
        if width == 0:
            builder.require(source, weight * expr)
            return
        number, key = len(self._said), (source.extent, expr, width, weight)
        if key in self._said:
            return
        self._said[key] = None
        pieces = self._limb_cells(builder, source, weight, cells or partial(builder.evaluate, expr), width)
        high = [
            builder.aux(source, f"{_LABEL}{number}/limb/{at}", partial(pieces.__getitem__, at))
            for at in range(1, -(-width // self.limb_bits))
        ]
        low = expr
        for at, limb in enumerate(high, 1):
            low = low - limb * (1 << self.limb_bits * at)
        spare = -width % self.limb_bits
        shifted = [(high[-1] if high else low) * (1 << spare)] if spare else []
        self._add(builder, source, weight, [low, *high, *shifted])

    def _add(self, builder: Builder, source: Placed, weight: Expr, limbs: Iterable[Expr]) -> None:
        """Looks up limbs on the rows of weight 1."""
        gamma, numerator = builder.challenge("range/gamma"), builder.mask_weight(source, weight)
        self.lookups += [(numerator, gamma + limb) for limb in limbs]

    def _round_to_limbs(self, width: int) -> int:
        """That width rounded up to whole limbs."""
        return -(-width // self.limb_bits) * self.limb_bits

    def _set_last_row(self, pieces: list[Limb], last: int) -> None:
        """Sets the last limbs to those of a number; the highest limb takes all remaining bits."""
        for at in range(len(pieces)):
            limb = last if at == len(pieces) - 1 else last % (1 << self.limb_bits)
            if limb >= 1 << self.limb_bits:
                pieces[at] = pieces[at].astype(np.uint64)
            pieces[at][-1] = limb
            last >>= self.limb_bits

    def _limb_cells(
        self,
        builder: Builder,
        source: Placed,
        weight: Expr,
        cells: Callable[[], Words | np.uint64],
        width: int,
        room: int = 0,
    ) -> list[Limb]:
        """Limbs of the values, lowest first, 0 on rows of weight 0, which are not looked up.

        Args:
            room: see `split_limbs`.
        """
        if not builder.is_proving:
            return []
        n = source.extent.rows
        values = np.broadcast_to(cells(), n)
        weights = np.broadcast_to(builder.evaluate(weight), n)
        active = np.count_nonzero(weights)
        pieces = split_limbs(values if active == n else values * weights, width, self.limb_bits, room)
        spare = -width % self.limb_bits
        # For a false claim the excess bits are truncated; no valid proof results.
        looked_up = [piece[:n] for piece in pieces]
        if spare:
            kind = pieces[-1].dtype.type
            looked_up.append((looked_up[-1] << kind(spare)) & kind((1 << self.limb_bits) - 1))
        self._looked_up += looked_up
        self._passed_over += (n - int(active)) * len(looked_up)
        return pieces


def is_range_aux(aux: Aux) -> bool:
    """Whether an aux column belongs to the range checks."""
    return aux.label.startswith(_LABEL)


def has_multiplicities(program: Program) -> bool:
    """Whether its last aux column is the `Ranges.table`."""
    return any(each.label == _MULTIPLICITY for each in program.aux[-1:])


def limb_widths(rows: Collection[int]) -> list[int]:
    """The limb widths that are allowed for tables with these row counts.

    16 bits are always allowed. If a table has fewer than 2^16 rows, so are 13 and 11, and the cheapest is
    used. If one has more than 2^22 rows, so are 22 bits, because three such limbs cover 64 bits.
    """
    few = _FEW_LIMB_BITS if any(n < 1 << LIMB_BITS for n in rows) else ()
    many = [MAX_LIMB_BITS] if any(n > 1 << MAX_LIMB_BITS for n in rows) else []
    return [LIMB_BITS, *few, *many]


def halves(span: int) -> tuple[int, int]:
    """Returns w and k such that [0, span] is the union of [0, 2^w) and [k, k + 2^w)."""
    width = (span + 1).bit_length() - 1
    return width, span + 1 - (1 << width)


def _width_error() -> StatementError:
    return StatementError(
        "Values wider than 64 bits cannot be compared.", todo="Declare a smaller width for the column."
    )
