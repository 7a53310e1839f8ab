"""Claims about texts that became numbers or dates, for those who look for the origin of a frame."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from typing import Final

from zkp_nb.circuits.columns.parsing import Parsed
from zkp_nb.errors import StatementError
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.claim import Claim, found_in, of_a_parent
from zkp_nb.proving.statements.columns.parsing import Asked, became_values, state_parsed


def _found(parent: BoundTable, child: BoundTable) -> Sequence[Claim]:
    """One claim for all columns that are what their texts say, and no more was made of."""
    read = []
    for name in became_values(parent, child):
        with suppress(StatementError):
            column = Asked(name, name).of(parent, child)
            if column.holds(parent, child):
                read.append(column)
    return [_claim(*read)] if read else []


def _claim(*columns: Parsed) -> Claim:
    names = tuple(each.into for each in columns)
    state = of_a_parent(lambda parent, child: state_parsed(parent, child, columns))
    return Claim(f"parsed{names}", state, changes=names)


PARSED: Final = found_in("parsed()", _found)
"""Needs no hint: everybody is told formats, and bounds that are wider than the values."""
