"""Completes a draft: adds the range table, groups fractions into helpers, and estimates the cost of a proof."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Self

from zkp_nb.circuits.programs.draft import Draft
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.helpers import (
    Arrangement,
    Fraction,
    Fractions,
    LaneCostModel,
    add_fractions,
    arrangements,
    cheapest,
    lookup_cost,
)
from zkp_nb.circuits.programs.program import MAX_DEGREE, Aux, Extent, Helper, Program, Sum, check_columns
from zkp_nb.circuits.programs.ranges import POOL, is_range_aux
from zkp_nb.srs import BLINDING


class Assembly(Draft):
    """Turns a draft into a `Program`, leaving the draft unchanged."""

    def build(self, helpers: Sequence[int] | None = None) -> Program:
        """The program.

        Args:
            helpers: how many fractions each helper sums; by default the cheapest grouping.

        Raises:
            ProgramTooLarge: it does not fit into one proof.
            StatementError: `helpers` does not match the number of fractions.
        """
        draft, fractions = self._final_draft_and_fractions()
        if helpers is None:
            return draft._program(draft._arrange(fractions).groups)
        columns = len(draft._operands) + len(draft._aux) + len(self._in_place.weights) + len(helpers)
        check_columns(columns, elements=self.elements)
        return draft._program(fractions.in_groups(helpers))

    def arrangement(self) -> Arrangement:
        """The grouping of the program's fractions into helpers, and the cost of a proof."""
        draft, fractions = self._final_draft_and_fractions()
        return draft._arrange(fractions)

    def fewest_helpers(self) -> list[int]:
        """How many fractions each helper sums in the shortest proof."""
        return self._final_draft_and_fractions()[1].largest_groups()

    def helper_sizes(self, arrangement: Arrangement) -> list[int]:
        """How many fractions each helper of an arrangement sums, according to the detailed cost model."""
        return self._lane_model().helper_sizes(len(arrangement.groups)) or list(map(len, arrangement.groups))

    def detailed_cost(self, arrangement: Arrangement) -> int | None:
        """The cost of a proof in the detailed cost model; None if that is not worth computing."""
        model, groups = self._lane_model(), arrangement.groups
        if not model.is_worthwhile:
            return None
        columns = [leaf for leaf in self._homes if leaf.kind != "pub"]
        return model.cost(model.helper_sizes(len(groups)) or list(map(len, groups)), columns)

    def _lane_model(self) -> LaneCostModel:
        draft, fractions = self._final_draft_and_fractions()

        def lanes_of(leaf: Expr) -> int:
            return draft._homes[leaf].lanes if leaf in draft._homes else 1

        reach: dict[Expr, int] = {}
        for expr in self._constraints:
            for leaf in expr.committed_columns:
                reach[leaf] = max(reach.get(leaf, 0), expr.degree - 1)
        return LaneCostModel(fractions, draft.cells_in_use, lanes_of, reach)

    @property
    def max_proof_elements(self) -> int:
        """An upper bound on the proof elements that its columns take with four fractions in each helper."""
        fractions = len(self._ranges.lookups) + sum(len(family.fractions) for family in self._families)
        has_pool = bool(self._ranges.pooled)
        # The fraction of a check of one row has a scalar denominator, so it fits any helper.
        fractions += 2 * has_pool + sum(check.rows > 1 for check in self._ranges.pooled.values())
        helpers = -(-(fractions + self.has_ranges) // 4) + sum(map(len, self._weighted))
        helpers += 2 * len(self._in_place.weights)
        return 2 * (len(self._operands) + len(self._aux) + has_pool) + self.has_ranges + helpers

    def least_elements_with(self, other: Draft) -> int:
        """A lower bound on the proof elements that its columns take once another draft's tasks are added to it."""
        fractions = [*self._ranges.lookups, *(each for family in self._families for each in family.fractions)]
        degrees = sum(denominator.degree for _, denominator in fractions) + self.has_ranges
        helpers = -(-degrees // (MAX_DEGREE - 1)) or bool(other.has_ranges or other._families)
        # Operands with challenges may turn out to be equal, and then so do their range checks.
        more = other._plain - self._plain
        all_new = len(more) == len(other._operands)
        aux = sum(all_new or not is_range_aux(each) for each in other._aux)
        aux += len(self._aux) + (self.has_ranges or other.has_ranges)
        # Columns in a denominator are opened.
        opened = {leaf for _, below in fractions for leaf in below.leaves if leaf.kind != "pub"}
        return len(self._operands) + len(more) + aux + helpers + len(opened)

    def _final_draft_and_fractions(self) -> tuple[Self, Fractions]:
        """A draft completed with the range table's side, if anything is looked up, and all of its fractions."""
        draft = self._shallow_copy()
        # Completion changes only these four, so the rest can be shared.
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
            draft._aux.append(Aux(POOL, extent))
            index = draft._public_column("index", extent)
            fractions += pool.fractions(draft, self.depth, column, index, self.limb_bits)
            lookups.append((draft.mask(extent), draft.challenge("range/gamma") + column))
        if self.has_ranges:
            table = self._ranges.table(self.depth)
            extent, count = table.extent, self._graph.leaf("aux", len(draft._aux))
            draft._aux.append(table)
            index = draft._public_column("index", extent)
            last = (0 - draft.mask(extent) * count, draft.challenge("range/gamma") + index)
            fractions += [*lookups, last]
        return draft, Fractions(fractions, len(lookups), 1 << self.limb_bits, few)

    def _arrange(self, fractions: Fractions) -> Arrangement:
        weights = self._in_place.weights
        n_aux = len(self._aux) + len(weights) + sum(map(len, self._weighted))
        sums = [mask * expr if mask else expr for mask, expr, _ in self._sums]
        columns = len(self._operands) + n_aux
        cells = self.cells_in_use
        apart = sum(lookup_cost(1, weight.numbers, cells) for weight in weights)
        for number, (fraction, amount) in enumerate(side for sides in self._weighted for side in sides):
            sums.append(self._graph.leaf("h", number) * (fraction[1] + amount))  # It opens these columns.
        return cheapest(
            arrangements(
                cells, self.lanes, columns, n_aux, fractions, self._constraints, sums, apart, self.elements
            )
        )

    def _program(self, groups: Sequence[Sequence[Fraction]]) -> Program:
        constraints = list(self._constraints)
        helpers: list[Helper] = []
        for weight in self._in_place.weights:
            # A zero fraction over the indices shows the prover how few distinct values the helper has.
            indices = self._public_column("index", Extent(self.depth, weight.numbers))
            few = (self.constant(0), weight.gamma + indices)
            helpers.append(Helper(f"place/{len(helpers)}", (weight.fraction, few)))
        alone = len(helpers)
        for at, group in enumerate(groups, alone):
            helper = self._graph.leaf("h", at)
            numerator, denominator = add_fractions(group)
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
