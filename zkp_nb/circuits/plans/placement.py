"""Moves the live rows of a result to the rows of the output table, in the order that the plan requires."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from functools import cache
from typing import Final

from zkp_nb.circuits.plans.constraints import Copy, Zero
from zkp_nb.circuits.plans.integers import Places
from zkp_nb.circuits.plans.keys import copy_terms
from zkp_nb.circuits.plans.neighbours import count_before
from zkp_nb.circuits.plans.ordered_balances import suits_ordered_balance
from zkp_nb.circuits.plans.ordering import Order, require_ascending
from zkp_nb.circuits.plans.permutations import part_of
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import ONE, ZERO, Term, Wire, lift
from zkp_nb.circuits.plans.ties import Site, Ties
from zkp_nb.circuits.programs.sources import SourceColumn
from zkp_nb.errors import StatementFalse
from zkp_nb.util.arrays import np

_MAX_THINNING: Final = 4
"""If the output has fewer than one in this many rows, proving its order is cheaper than counting the live rows."""


class Placement:
    """Where the live rows go.

    Args:
        copies: input columns that are output columns of the same type. Their cells are compared as they are.
    """

    def __init__(self, rows: Rows, order: Order, copies: Sequence[tuple[SourceColumn, SourceColumn]]) -> None:
        self.rows, self.order, self.copies = rows, order, copies
        self.in_order = rows.count == 1 or order.is_physical_order(rows)
        """Whether the output keeps the live rows in their physical order."""
        self.site = Site(rows.circuit, "the output", default=Ties.NONE)
        """It is open unless the order of the output is proven to be total."""

    def copied_terms(self, target: Rows) -> tuple[list[Term], list[Term]]:
        """The terms that each side begins with: 1, and the parts of the copied columns."""
        ours = [term for column, _ in self.copies for term in _part_terms(column, self.rows)]
        return [ONE, *ours], [
            ONE,
            *(term for _, column in self.copies for term in _part_terms(column, target)),
        ]

    def require_rows(
        self, target: Rows, ours: Sequence[Term], theirs: Sequence[Term], sent: Sequence[Term],
        search: Callable[[], Places],
    ) -> list[Term]:  # fmt: skip
        """Requires the live rows to be the target's, with `ours` equal to `theirs`; returns `sent` on its rows.

        Args:
            search: the live row that each target row is. It is not called where the order tells that.
        """
        rows, circuit, in_order = self.rows, self.rows.circuit, self.in_order
        places = (
            cache(lambda: np.resize(np.flatnonzero(rows.mask), target.space.held)) if in_order else search
        )
        if circuit.proving and in_order:
            self._check(target, ours, theirs, places())
        elif circuit.proving:
            search()
        copies = self._pure_copies(
            [*ours[len(self.copied_terms(target)[0]) :], *sent, *self.order.terms(), rows.live]
        )
        if in_order and rows.count == target.count:
            differences = [1 - rows.live, *(a - b for a, b in zip(ours, theirs, strict=True))]
            for difference in differences:
                if difference.products:
                    target.require_zero(difference)
            if linear := tuple(each for each in differences if not each.products and each != ZERO):
                circuit.add(Zero(rows.count, ONE, linear, copies))
            self.site.is_open = not (rows.count == 1 or self.order.is_physical_order(rows))
            return [*sent]
        if (start := self._live_range_start(target.count)) is not None:
            moved = copy_terms(sent, rows.space, target.space, places)
            left = rows.side([*ours, *sent, rows.space.index])
            circuit.balance([left], [target.side([*theirs, *moved, target.space.index + start])], copies)
            self.site.is_open = False
            return moved
        if circuit.is_lean:
            return self._move_rows(target, ours, theirs, sent, places, copies)
        carried = [*sent, *self.order.terms()]
        moved = copy_terms(carried, rows.space, target.space, places)
        circuit.balance([rows.side([*ours, *carried])], [target.side([*theirs, *moved])], copies)
        require_ascending(target, self.order.of_terms(moved[len(sent) :]), self.site)
        return moved[: len(sent)]

    def _move_rows(
        self, target: Rows, ours: Sequence[Term], theirs: Sequence[Term], sent: Sequence[Term],
        places: Callable[[], Places], copies: tuple[Copy, ...],
    ) -> list[Term]:  # fmt: skip
        """The general case of `require_rows` (specification, lean circuits: moving rows)."""
        rows = self.rows
        moved = copy_terms(sent, rows.space, target.space, places)
        ours, theirs = [*ours, *sent], [*theirs, *moved]
        is_physical = not self.order.blurs and self.order.is_physical_order(rows)
        if is_physical and suits_ordered_balance(rows.count, target.count):
            rows.circuit.ordered_balance(rows.side(ours), target.side(theirs), copies)
            self.site.is_open = False
            return moved
        if destination := self._destination(target.count):
            if rows.circuit.proving and not self.has_rows_at(
                places(), target, [(destination, target.space.index)]
            ):
                raise StatementFalse("The table does not have the rows that the plan gives, in their order.")
            left, right = rows.side([*ours, destination]), target.side([*theirs, target.space.index])
            rows.circuit.balance([left], [right], copies)
            self.site.is_open = False
            return moved
        order = self.order.with_position_packed(rows)
        terms = order.terms()
        in_output = self._terms_in_output(terms, target)
        carried = [term for term in terms if term not in in_output]
        copied = copy_terms(carried, rows.space, target.space, places)
        rows.circuit.balance([rows.side([*ours, *carried])], [target.side([*theirs, *copied])], copies)
        in_output |= zip(carried, copied, strict=True)
        output_order = order.of_terms([in_output[term].within(term.low, term.high) for term in terms])
        if self.order.is_key(rows) and all(value.divisor == ONE for value in order.values):
            target.note_key([value.number for value in output_order.values])
        require_ascending(target, output_order, self.site)
        return moved

    def _destination(self, count: int) -> Term | None:
        """Returns the output row of each live row, if that is cheaper to prove than the order of the output.

        The caller must add the balance between this term and the row numbers of the output, which has `count` rows.
        """
        rows, order = self.rows, self.order
        if order.blurs or not order.values or order.values[0].divisor != ONE:
            return None
        place = order.values[0].number
        if (part := part_of(rows, place)) and part.end - part.start == count:
            part.is_listed = True
            return place - part.start
        if order.is_physical_order(rows) and _MAX_THINNING * count >= rows.count:
            return count_before(rows)
        return None

    def _terms_in_output(self, terms: Sequence[Term], target: Rows) -> dict[Term, Term]:
        """Returns those linear terms that read only copied columns, each as a term of the output's own cells."""
        pairs = zip(*self.copied_terms(target), strict=True)
        shown = {ours.wire: theirs.wire for ours, theirs in pairs if ours.wire and theirs.wire}
        in_output = {}
        for term in terms:
            wires, constant = term.linear
            if all(wire._replace(step=1) in shown for wire, _ in wires):
                summands = (
                    target.space.term(shown[wire._replace(step=1)]._replace(step=wire.step), 0, 0) * factor
                    for wire, factor in wires
                )
                in_output[term] = sum(summands, lift(constant))
        return in_output

    def _live_range_start(self, count: int) -> int | None:
        """The first live row, if exactly `count` consecutive rows are live and the output keeps their order."""
        rows, first = self.rows, self.rows.space.first
        if rows.circuit.version == 1 or not self.order.is_physical_order(rows):
            return None
        starts = [0, *(wire.column for wire in rows.live.wires() if wire.part == "first")]
        fitting = (start for start in starts if start + count <= rows.count)
        return next((start for start in fitting if rows.live == first(start + count) - first(start)), None)

    def _pure_copies(self, others: Sequence[Term]) -> tuple[Copy, ...]:
        """The copies of columns that none of the other terms reads. They need no type proof."""
        read = {(wire.dataset, wire.column) for term in others for wire in term.wires()}
        return tuple(
            Copy(own.source.dataset, own.number, shown.source.dataset, shown.number)
            for own, shown in self.copies
            if read.isdisjoint((each.source.dataset, each.number) for each in (own, shown))
            and own.source.dataset != shown.source.dataset
        )

    def _check(self, target: Rows, ours: Sequence[Term], theirs: Sequence[Term], places: Places) -> None:
        if (count := int(self.rows.mask.sum())) != target.space.held:
            raise StatementFalse(f"The plan gives {count:,} rows, and the table has {target.count:,}.")
        if not self.has_rows_at(places, target, zip(ours, theirs, strict=True)):
            raise StatementFalse("The table does not have the rows that the plan gives, in their order.")

    def has_rows_at(self, places: Places, target: Rows, pairs: Iterable[tuple[Term, Term]]) -> bool:
        """Whether each term of ours has, at these places, the values of its partner in the target; for the prover."""
        space, circuit = self.rows.space, self.rows.circuit
        is_in_place = space is target.space and np.array_equal(places, np.arange(space.held))
        for ours, theirs in pairs:
            if ours.constant is not None and ours == theirs:
                continue
            if is_in_place and circuit.are_equal_columns(ours.wire, theirs.wire):
                continue
            if circuit.has_moved_cells(ours.wire, places, theirs.wire):
                continue
            if is_in_place and theirs.wire and ours.products:
                # The codes of floats need Python integers, and their difference does not.
                linear = (*ours.linear[0], (theirs.wire, -1)), ours.linear[1]
                is_equal = not space.values(Term(linear, 0, 0, space, ours.products)).any()
            else:
                is_equal = np.array_equal(space.values(ours)[places], target.space.values(theirs))
            if not is_equal:
                return False
        return True


def _part_terms(column: SourceColumn, rows: Rows) -> list[Term]:
    """Cells that are only tested for equality, so their interval is nominal."""

    def term(part: str) -> Term:
        return rows.space.term(Wire(column.source.dataset, rows.count, column.number, part), 0, 1)

    return [*map(term, column.parts), term("null") if column.nullable else ZERO]
