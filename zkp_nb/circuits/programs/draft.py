"""The state of a program under construction, its scalars and its dimensions."""

from __future__ import annotations

from collections.abc import Sequence
from typing import ClassVar, Self

from zkp_nb.circuits.programs.expr import Entry, Expr, Graph
from zkp_nb.circuits.programs.families import Family
from zkp_nb.circuits.programs.helpers import Fraction
from zkp_nb.circuits.programs.positional import InPlace
from zkp_nb.circuits.programs.program import ELEMENTS, Aux, Commitment, Extent, Operand, Public
from zkp_nb.circuits.programs.ranges import Ranges
from zkp_nb.circuits.programs.sources import Cell
from zkp_nb.circuits.programs.witness import LIMB_BITS
from zkp_nb.srs import MIN_DEPTH, MIN_LANES


class Draft:
    """A program under construction.

    Attributes:
        elements: the most that its columns may take of a proof.
    """

    shared: ClassVar[frozenset[str]] = frozenset({"_graph", "elements"})
    """What drafts of several programs about the same tables have in common."""

    def __init__(self, elements: int = ELEMENTS) -> None:
        self._graph = Graph()
        self.elements = elements
        self._reset()

    def _reset(self, limb_bits: int = LIMB_BITS) -> None:
        self._commitments: dict[Commitment, Extent] = {}
        self._public: dict[Public, Expr] = {}
        self._challenges: dict[str, Expr] = {}
        self._operands: dict[tuple[tuple[Expr, int], ...], Expr] = {}
        self._operand_list: list[Operand] = []
        self._plain: set[tuple[tuple[int, Cell], ...]] = set()
        self._aux: list[Aux] = []
        self._constraints: dict[Expr, None] = {}
        self._sums: dict[tuple[Expr | None, Expr, Expr], None] = {}
        self._families: list[Family] = []
        self._weighted: list[Sequence[tuple[Fraction, Expr]]] = []
        self._ranges = Ranges(limb_bits)
        self._in_place = InPlace()
        self._homes: dict[Expr, Extent] = {}

    def new_draft(self, limb_bits: int | None = None) -> Self:
        """An empty draft of another program about the same tables."""
        twin = self._shallow_copy()
        twin._reset(limb_bits or self.limb_bits)
        return twin

    def copy(self) -> Self:
        """A copy of this draft that can be extended independently."""
        twin = self._shallow_copy()
        for name, value in vars(self).items():
            if name not in self.shared:
                setattr(twin, name, value.copy())
        return twin

    def _shallow_copy(self) -> Self:
        # Drafts are copied often, and `copy.copy` is slow.
        twin = type(self).__new__(type(self))
        vars(twin).update(vars(self))
        return twin

    def with_limb_bits(self, bits: int) -> Self | None:
        """A copy of this draft with another limb width; None if it already depends on the limb width."""
        if not self._ranges.is_empty:
            return None
        twin = self.copy()
        twin._ranges = Ranges(bits)
        return twin

    def constant(self, value: int) -> Expr:
        """A public integer."""
        return self._graph.lift(value)

    def half(self) -> Expr:
        """The inverse of 2."""
        return self.inverse(self.constant(2))

    def inverse(self, scalar: Expr) -> Expr:
        """The inverse of a scalar; the proof is rejected if the scalar is 0."""
        return self._graph.inv(scalar)

    def fractions(self, gamma: Expr, alpha: Expr, delta: Expr, entries: Sequence[Entry]) -> Expr:
        """The sum of public fractions; the proof is rejected if a denominator is 0."""
        return self._graph.fractions(gamma, alpha, delta, entries)

    def challenge(self, label: str) -> Expr:
        """A challenge of step 1; drawn in the order in which the labels first occur."""
        if label not in self._challenges:
            self._challenges[label] = self._graph.leaf("ch", len(self._challenges))
        return self._challenges[label]

    def powers(self, challenge: Expr, count: int) -> list[Expr]:
        """challenge^0 to challenge^(count-1)."""
        return self._graph.powers(challenge, count)

    def mask(self, extent: Extent) -> Expr:
        """1 on the first rows of a grid."""
        return self._public_column("mask", extent)

    def row_powers(self, extent: Extent, base: Expr) -> Expr:
        """A scalar to the power of the row number on the first rows of a grid, and 0 elsewhere."""
        assert base.scalar
        return self._public_column("powers", extent, base)

    def _public_column(self, kind: str, extent: Extent, base: Expr | None = None) -> Expr:
        public = Public(kind, extent, base)
        if public not in self._public:
            column = self._public[public] = self._graph.leaf("pub", len(self._public))
            self._homes[column] = extent
        return self._public[public]

    @property
    def depth(self) -> int:
        """The program's `A`: the largest depth of its columns."""
        return max((extent.depth for extent in self._extents()), default=MIN_DEPTH)

    @property
    def lanes(self) -> int:
        """The program's `B'`: the smallest power of two, at least 4, that covers the lanes of everything
        that it lists.
        """
        most = max((extent.lanes for extent in self._extents()), default=1)
        return max(MIN_LANES, 1 << (most - 1).bit_length())

    def _extents(self) -> list[Extent]:
        """The extents of all columns except helpers."""
        return [
            *self._commitments.values(),
            *(each.extent for each in self._aux),
            *(each.extent for each in self._public),
        ]

    @property
    def cells_in_use(self) -> int:
        """The number of cells in the lanes that hold rows."""
        extents = (*self._commitments.values(), *(each.extent for each in self._aux))
        return self.depth * max((extent.lanes for extent in extents), default=1)

    @property
    def limb_bits(self) -> int:
        """The limb width of range checks, in bits."""
        return self._ranges.limb_bits

    @property
    def has_ranges(self) -> bool:
        """Whether anything is looked up in the range table."""
        return bool(self._ranges.lookups or self._ranges.pooled)

    @property
    def n_terms(self) -> int:
        """The total number of terms in all operands."""
        return sum(len(operand.terms) for operand in self._operand_list)

    @property
    def largest_row_count(self) -> int:
        """The most rows of anything that it lists."""
        return max((extent.rows for extent in self._extents()), default=1)
