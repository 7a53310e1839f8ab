"""Cheaper circuits for large tables, which a statement takes by their numbers (specification: shortcuts).

A *site* is a place in the lowering at which a shortcut could be taken. Sites are numbered in the order in which they
are reached. A site that is not taken adds no choice and no constraint, so a statement without shortcuts has the
circuit of the releases that knew none.
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from dataclasses import dataclass, field
from typing import Final

from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.leaks import Reveals
from zkp_nb.circuits.plans.rows import Rows

SHORTCUTS_FORMAT: Final = 10
"""The format version of a statement that takes one."""

MIN_ROWS: Final = 2**14
"""The prover takes none in a smaller space, where they save little, and fewer verifiers would read the statement."""


@dataclass
class Shortcuts:
    """The shortcuts of one circuit.

    Attributes:
        listed: the sites that the statement names, for a verifier.
        are_allowed: the prover takes each one that suits its data.
        taken: the sites so far.
    """

    listed: Collection[int] = ()
    are_allowed: bool = False
    taken: list[int] = field(default_factory=list)
    site_count: int = 0


def shortcuts_of(circuit: Circuit) -> Shortcuts:
    """The `Shortcuts` of a circuit."""
    return circuit.once(Shortcuts, Shortcuts)


def take_shortcut(rows: Rows, suits_data: Callable[[], object], reveals: Reveals) -> bool:
    """Numbers a site, and returns whether its shortcut is taken. Reaching the site must not depend on the data."""
    shortcuts = shortcuts_of(rows.circuit)
    site = shortcuts.site_count
    shortcuts.site_count += 1
    is_large = rows.count >= MIN_ROWS
    is_taken = site in shortcuts.listed or (shortcuts.are_allowed and is_large and bool(suits_data()))
    if is_taken:
        shortcuts.taken.append(site)
    if is_taken or (is_large and (shortcuts.listed or shortcuts.are_allowed)):
        rows.circuit.describe_choice(int(is_taken), reveals)
    return is_taken
