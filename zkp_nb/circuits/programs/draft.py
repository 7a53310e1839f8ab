"""A program under construction, filled in by `Builder`, and its completion: the range table, the grouping
of fractions into helpers, and the cost of a proof.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import ClassVar, Self

from zkp_nb.circuits.programs.expr import Expr, Graph
from zkp_nb.circuits.programs.families import Family
from zkp_nb.circuits.programs.helpers import (
    Arrangement,
    ByLanes,
    Fraction,
    Fractions,
    arrangements,
    best,
    lookup_cost,
    together,
)
from zkp_nb.circuits.programs.positional import InPlace
from zkp_nb.circuits.programs.program import (
    ELEMENTS,
    MAX_DEGREE,
    Aux,
    Commitment,
    Extent,
    Helper,
    Operand,
    Program,
    Public,
    Sum,
    check_columns,
)
from zkp_nb.circuits.programs.ranges import Ranges, of_ranges
from zkp_nb.circuits.programs.sources import Cell
from zkp_nb.circuits.programs.witness import LIMB_BITS
from zkp_nb.srs import BLINDING, MIN_DEPTH, MIN_LANES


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
        self._empty()

    def _empty(self, limb_bits: int = LIMB_BITS) -> None:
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

    def other(self, limb_bits: int | None = None) -> Self:
        """An empty draft of another program about the same tables."""
        twin = self._twin()
        twin._empty(limb_bits or self.limb_bits)
        return twin

    def copy(self) -> Self:
        """A copy of this draft that can be extended independently."""
        twin = self._twin()
        for name, value in vars(self).items():
            if name not in self.shared:
                setattr(twin, name, value.copy())
        return twin

    def _twin(self) -> Self:
        # Drafts are copied often, and `copy.copy` is slow.
        twin = type(self).__new__(type(self))
        vars(twin).update(vars(self))
        return twin

    def constant(self, value: int) -> Expr:
        """A public integer."""
        return self._graph.lift(value)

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
        return self._publish("mask", extent)

    # -- the program ----------------------------------------------------------------------------

    def build(self, helpers: Sequence[int] | None = None) -> Program:
        """The program.

        Args:
            helpers: how many fractions each helper sums; by default the cheapest grouping.

        Raises:
            ProgramTooLarge: it does not fit into one proof.
            StatementError: `helpers` does not match the number of fractions.
        """
        draft, fractions = self._closed()
        if helpers is None:
            return draft._program(draft._arranged(fractions).groups)
        columns = len(draft._operands) + len(draft._aux) + len(self._in_place.weights) + len(helpers)
        check_columns(columns, elements=self.elements)
        return draft._program(fractions.in_groups(helpers))

    def arrangement(self) -> Arrangement:
        """The grouping of the program's fractions into helpers, and the cost of a proof."""
        draft, fractions = self._closed()
        return draft._arranged(fractions)

    def spread(self, arrangement: Arrangement) -> list[int]:
        """How many fractions each helper of an arrangement sums, according to the detailed cost model."""
        return self._by_lanes().spread(len(arrangement.groups)) or list(map(len, arrangement.groups))

    def effort(self, arrangement: Arrangement) -> int | None:
        """The cost of a proof in the detailed cost model; None if that is not worth computing."""
        look, groups = self._by_lanes(), arrangement.groups
        if not look.worthwhile:
            return None
        columns = [leaf for leaf in self._homes if leaf.kind != "pub"]
        return look.cost(look.spread(len(groups)) or list(map(len, groups)), columns)

    def _by_lanes(self) -> ByLanes:
        draft, fractions = self._closed()

        def lanes_of(leaf: Expr) -> int:
            return draft._homes[leaf].lanes if leaf in draft._homes else 1

        reach: dict[Expr, int] = {}
        for expr in self._constraints:
            for leaf in expr.committed:
                reach[leaf] = max(reach.get(leaf, 0), expr.degree - 1)
        return ByLanes(fractions, draft.cells_in_use, lanes_of, reach)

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
    def limb_bits(self) -> int:
        """The limb width of range checks, in bits."""
        return self._ranges.limb_bits

    @property
    def has_ranges(self) -> bool:
        """Whether anything is looked up in the range table."""
        return bool(self._ranges.lookups or self._ranges.pooled)

    def with_limbs(self, bits: int) -> Self | None:
        """A copy of this draft with another limb width; None if it already depends on the limb width."""
        if not self._ranges.untouched:
            return None
        twin = self.copy()
        twin._ranges = Ranges(bits)
        return twin

    @property
    def n_terms(self) -> int:
        """The total number of terms in all operands."""
        return sum(len(operand.terms) for operand in self._operand_list)

    @property
    def largest_table(self) -> int:
        """The most rows of anything that it lists."""
        return max((extent.rows for extent in self._extents()), default=1)

    @property
    def most_elements(self) -> int:
        """An upper bound on the proof elements that its columns take with four fractions in each helper."""
        fractions = len(self._ranges.lookups) + sum(len(family.fractions) for family in self._families)
        has_pool = bool(self._ranges.pooled)
        # The fraction of a check of one row has a scalar denominator, so it fits any helper.
        fractions += 2 * has_pool + sum(check.rows > 1 for check in self._ranges.pooled.values())
        helpers = -(-(fractions + self.has_ranges) // 4) + sum(map(len, self._weighted))
        return 2 * (len(self._operands) + len(self._aux) + has_pool) + self.has_ranges + helpers

    def least_elements_with(self, other: Draft) -> int:
        """A lower bound on the proof elements that its columns take once another draft's tasks are added to it."""
        fractions = [*self._ranges.lookups, *(each for family in self._families for each in family.fractions)]
        degrees = sum(denominator.degree for _, denominator in fractions) + self.has_ranges
        helpers = -(-degrees // (MAX_DEGREE - 1)) or bool(other.has_ranges or other._families)
        # Operands with challenges may turn out to be equal, and then so do their range checks.
        more = other._plain - self._plain
        strange = len(more) == len(other._operands)
        aux = sum(strange or not of_ranges(each) for each in other._aux)
        aux += len(self._aux) + (self.has_ranges or other.has_ranges)
        # Columns in a denominator are opened.
        opened = {leaf for _, below in fractions for leaf in below.leaves if leaf.kind != "pub"}
        return len(self._operands) + len(more) + aux + helpers + len(opened)

    def _closed(self) -> tuple[Self, Fractions]:
        """A draft completed with the range table's side, if anything is looked up, and all of its fractions."""
        draft = self._twin()
        # No more is said to it than this and what is public.
        draft._aux, draft._public = self._aux.copy(), self._public.copy()
        draft._challenges, draft._homes = self._challenges.copy(), self._homes.copy()
        fractions, few = list[Fraction](), list[tuple[range, int]]()
        for family in self._families:
            if family.distinct:
                few.append((range(len(fractions), len(fractions) + len(family.fractions)), family.distinct))
            fractions += family.fractions
        lookups = [*self._ranges.lookups]
        if pool := self._ranges.pool():
            extent, column = Extent(self.depth, pool.rows), self._graph.leaf("aux", len(self._aux))
            draft._aux.append(Aux("range/pool", extent))
            index = draft._publish("index", extent)
            fractions += pool.fractions(draft, self.depth, column, index, self.limb_bits)
            lookups.append((draft.mask(extent), draft.challenge("range/gamma") + column))
        if self.has_ranges:
            table = self._ranges.table(self.depth)
            extent, count = table.extent, self._graph.leaf("aux", len(draft._aux))
            draft._aux.append(table)
            index = draft._publish("index", extent)
            last = (0 - draft.mask(extent) * count, draft.challenge("range/gamma") + index)
            fractions += [*lookups, last]
        return draft, Fractions(fractions, len(lookups), 1 << self.limb_bits, few)

    def _arranged(self, fractions: Fractions) -> Arrangement:
        weights = self._in_place.weights
        made = len(self._aux) + len(weights) + sum(map(len, self._weighted))
        sums = [mask * expr if mask else expr for mask, expr, _ in self._sums]
        columns = len(self._operands) + made
        cells = self.cells_in_use
        apart = sum(lookup_cost(1, weight.numbers, cells) for weight in weights)
        for number, (fraction, amount) in enumerate(side for sides in self._weighted for side in sides):
            sums.append(self._graph.leaf("h", number) * (fraction[1] + amount))  # It opens these columns.
        return best(
            arrangements(
                cells, self.lanes, columns, made, fractions, self._constraints, sums, apart, self.elements
            )
        )

    @property
    def cells_in_use(self) -> int:
        """The number of cells in the lanes that hold rows."""
        extents = (*self._commitments.values(), *(each.extent for each in self._aux))
        return self.depth * max((extent.lanes for extent in extents), default=1)

    def _program(self, groups: Sequence[Sequence[Fraction]]) -> Program:
        constraints = list(self._constraints)
        helpers: list[Helper] = []
        for weight in self._in_place.weights:
            # With the numbers beside them a prover sees how few there are.
            few = (
                self.constant(0),
                self.challenge("place/gamma") + self._publish("index", Extent(self.depth, weight.numbers)),
            )
            helpers.append(Helper(f"place/{len(helpers)}", (weight.fraction, few)))
        alone = len(helpers)
        for at, group in enumerate(groups, alone):
            helper = self._graph.leaf("h", at)
            numerator, denominator = together(group)
            constraints.append(helper * denominator - numerator)
            helpers.append(Helper(f"helper/{at}", tuple(group)))
        grouped, totals = len(helpers), []
        for sides in self._weighted:
            total = self.constant(0)
            for (numerator, denominator), amount in sides:
                helper = self._graph.leaf("h", len(helpers))
                constraints.append(helper * denominator - numerator)
                helpers.append(Helper(f"weight/{len(helpers)}", ((numerator, denominator),)))
                total = total + helper * amount
            totals.append(total)
        selected = None
        if helpers or any(mask is None for mask, _, _ in self._sums):
            selected = self.mask(Extent(self.depth, (self.depth - BLINDING) * self.lanes))
        sums = [(mask or selected, expr, value) for mask, expr, value in self._sums]
        sums += [(selected, total, self.constant(0)) for total in totals]
        if groups:
            total = self.constant(0)
            for at in range(alone, grouped):
                total = total + self._graph.leaf("h", at)
            public = self.constant(0)
            for family in self._families:
                public = public + family.public
            sums.append((selected, total, public))
        return Program(
            depth=self.depth,
            extents=tuple(self._commitments.values()),
            commitments=tuple(self._commitments),
            public=tuple(self._public),
            challenges=tuple(self._challenges),
            operands=tuple(self._operand_list),
            aux=tuple(self._aux),
            helpers=tuple(helpers),
            constraints=tuple(constraints),
            sums=tuple(Sum(mask.value, expr, value) for mask, expr, value in sums if mask),
            elements=self.elements,
        )

    # -- inside ---------------------------------------------------------------------------------

    def _publish(self, kind: str, extent: Extent) -> Expr:
        public = Public(kind, extent)
        if public not in self._public:
            made = self._public[public] = self._graph.leaf("pub", len(self._public))
            self._homes[made] = extent
        return self._public[public]
