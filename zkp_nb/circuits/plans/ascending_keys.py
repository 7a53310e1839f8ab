"""Proves sorted keys distinct without a chain (specification, lean circuits: ascending keys)."""

from __future__ import annotations

from zkp_nb.circuits.plans.circuit import SMALL
from zkp_nb.circuits.plans.keys import Key, chain, key_ranks
from zkp_nb.circuits.plans.leaks import bit_leak
from zkp_nb.circuits.plans.neighbours import next_row_terms
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import ONE
from zkp_nb.util.arrays import np


def require_distinct(rows: Rows, key: Key) -> None:
    """Requires the keys to be distinct, unless that is proven already."""
    if rows.is_key(key.order):
        return
    if not _choose_ascent(rows, key):
        chain(rows, key)
        return
    following = next_row_terms(rows.space, key.order)
    steps = [next_ - own for next_, own in zip(following, key.order, strict=True)]
    rows.where(rows.space.first(rows.count - 1)).require_order(steps, strict=True)
    rows.note_key(key.order)


def _choose_ascent(rows: Rows, key: Key) -> bool:
    """Returns whether the prover claims that the keys ascend from row to row."""
    if not rows.circuit.is_lean or rows.live != ONE or rows.count <= SMALL:
        return False

    def ascends() -> int:
        (ranks,) = key_ranks((rows, key))
        return int(np.array_equal(ranks, np.arange(rows.count)))

    subject = f"the {rows.count:,} rows that a join looks up"
    reveals = bit_leak(f"{subject} are sorted by its key", f"{subject} are not sorted by its key")
    return bool(rows.circuit.prefer(0, 2, ascends, reveals, allows=lambda: True))
