"""Relates each row of a space to the next one without a lookup (specification, lean circuits: shifts)."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.circuit import Space
from zkp_nb.circuits.plans.constraints import Balance, Side
from zkp_nb.circuits.plans.integers import Integers, Places
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import Term
from zkp_nb.util.arrays import np


def require_shift(space: Space, ahead: Sequence[Term], terms: Sequence[Term]) -> None:
    """Requires `ahead` on each row but the last to equal `terms` on the next row. All must be linear."""
    space.circuit.check_whole()
    if space.rows > 1:
        before_last = Side(space.rows, space.first(space.rows - 1), (space.index + 1, *ahead))
        after_first = Side(space.rows, 1 - space.first(1), (space.index, *terms))
        space.circuit.add(Balance((before_last,), (after_first,), is_shift=True))


def next_row_terms(space: Space, terms: Sequence[Term]) -> list[Term]:
    """Returns linear terms of the next row, on each row but the last.

    The witness holds the steps to the next row, which are shorter numbers than the terms if those ascend.
    """

    def steps(term: Term) -> Integers:
        next_rows = np.minimum(np.arange(space.rows) + 1, space.rows - 1)
        return -differences(space, term, next_rows)

    following = {}
    for term in dict.fromkeys(terms):
        if term.constant is None:
            following[term] = term + space.wire(0, 0, partial(steps, term))
    require_shift(space, [*following.values()], [*following])
    return [following.get(term, term).within(term.low, term.high) for term in terms]


def count_before(rows: Rows) -> Term:
    """Returns the number of live rows before each row, plus a constant that the caller's constraints must fix."""
    count = rows.space.word(0, rows.count, lambda: np.cumsum(rows.mask) - rows.mask)
    require_shift(rows.space, [count + rows.live], [count])
    return count


def differences(space: Space, term: Term, others: Places) -> Integers:
    """Returns a term on each row less the term on another row; for the prover."""
    numbers = space.values(term)
    return integers.sum_of_products([(1, [numbers]), (-1, [numbers[others]])], space.rows)
