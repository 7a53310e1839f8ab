"""Rows that a range of a permutation's places selects (specification, lean circuits: parts of a shuffle)."""

from __future__ import annotations

from dataclasses import dataclass

from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import ONE, Term


@dataclass
class Part:
    """The rows with `start <= place < end`.

    Attributes:
        is_listed: a balance lists each of these places once, which proves the bit that marks the rows.
    """

    start: int
    end: int
    is_listed: bool = False


def _parts_of(circuit: Circuit) -> dict[tuple[Term, Term], Part]:
    """The parts by their bit and their place."""
    return circuit.once(Part, dict)


def note_permutation(rows: Rows, place: Term) -> None:
    """Records that constraints prove a term to take each row number once, on the rows of a whole space."""
    assert rows.live == ONE
    _parts_of(rows.circuit)[ONE, place] = Part(0, rows.count)


def part_of(rows: Rows, place: Term) -> Part | None:
    """Returns the range of a permutation's places that these rows are, if they are one."""
    return _parts_of(rows.circuit).get((rows.live, place))


def has_place_in(rows: Rows, place: Term, start: int, end: int) -> Term:
    """Returns the bit `start <= place < end`, for a permutation of a whole space.

    It is proven by range checks at the end, unless its part is listed by then.
    """
    part = Part(start, end)
    bit = rows.space.bit(lambda: (start <= rows.values(place)) & (rows.values(place) < end), proven=False)
    _parts_of(rows.circuit)[bit, place] = part

    def prove_unless_listed() -> None:
        if not part.is_listed:
            rows.require_zero(bit - rows.is_nonnegative(place - start) + rows.is_nonnegative(place - end))

    rows.circuit.defer(prove_unless_listed)
    return bit
