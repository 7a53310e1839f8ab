"""Proves that the order of tied rows does not matter, from version 2 of `plan` on."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field
from enum import IntEnum

from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.integers import Places
from zkp_nb.circuits.plans.leaks import Leak
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import Term
from zkp_nb.circuits.plans.values import Value
from zkp_nb.util.arrays import np


class Ties(IntEnum):
    """What is proven of the rows that tie where it would matter. The prover picks one."""

    OPEN = 0
    NONE = 1
    EQUAL = 2
    """They agree in all that is read of them."""


_LEAKS = {
    Ties.OPEN: "some rows tie in the order of {}",
    Ties.NONE: "no tie between rows affects {}",
    Ties.EQUAL: "some rows tie in the order of {}, but only rows that are equal",
}


@dataclass
class Site:
    """An operator whose result may depend on the order of tied rows.

    Attributes:
        values: the columns that are read of its rows.
        default: what a prover that withholds its choices proves, if the operator allows it.
        is_open: some of its ties are left to the prover.
        has_equal_rows: it may have ties between rows that are equal.
    """

    circuit: Circuit
    words: str
    values: Sequence[Value] = ()
    default: Ties = Ties.EQUAL
    is_open: bool = field(default=False, init=False)
    has_equal_rows: bool = field(default=False, init=False)

    def choose(self, find_ties: Callable[[], Ties], *, allows_equal: bool) -> Ties:
        """The prover's choice. The caller adds the constraints."""
        options = len(Ties) if allows_equal else Ties.EQUAL
        chosen = self.circuit.prefer(
            min(self.default, options - 1),
            options,
            lambda: ties if (ties := find_ties()) < options else Ties.OPEN,
            lambda chosen: Leak(_LEAKS[Ties(chosen)].format(self.words)),
            allows=lambda: find_ties() is Ties.NONE,
        )
        self.is_open |= chosen == Ties.OPEN
        self.has_equal_rows |= chosen == Ties.EQUAL
        return Ties(chosen)


def variable_terms(values: Iterable[Value]) -> list[Term]:
    """Linear terms that are equal on two rows only if the values are."""
    terms = (term for value in values for term in value.zero_nulls().terms if term.constant is None)
    return [*dict.fromkeys(term.flat() for term in terms)]


def ties_between(rows: Rows, ours: Places, theirs: Places, values: Iterable[Value]) -> Ties:
    """What can be proven, given the pairs of different rows that tie; for the prover."""
    if not len(ours):
        return Ties.NONE
    for value in values:
        null = rows.space.values(value.null) != 0
        for term in value.terms:
            cells = rows.space.values(term)
            if term is not value.divisor and term is not value.null:
                cells = np.where(null, 0, cells)
            if (cells[ours] != cells[theirs]).any():
                return Ties.OPEN
    return Ties.EQUAL
