"""Tables without rows. Only plans read one, and only plans and filters can make one."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import Final

from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import StatementError
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.inference.direct import tried

_NO_FILTER: Final = (
    "It has no rows, and no filter of its parent was found that leaves none. "
    'Name the condition: prove(zkp.filter("..."), parents=...), or zkp.query("...").'
)


def check_provable(subject: BoundTable, claims: Sequence[Claim]) -> None:
    """Refuses the claims about a table without rows that need some.

    Raises:
        StatementError: there is such a claim.
    """
    if not subject.table.n_rows and not all(claim.allows_empty for claim in claims):
        raise StatementError(
            f"`{subject.name}` has no rows, so there is nothing to prove about its values.",
            todo="Prove why it is empty, with zkp.filter, zkp.query, zkp.anti_join or zkp.semi_join.",
        )


def with_rows(other: BoundTable) -> BoundTable:
    """Another table that a claim names.

    Raises:
        StatementError: it has no rows.
    """
    if not other.table.n_rows:
        raise StatementError(f"`{other.name}` has no rows.", todo="Leave it out of the claim.")
    return other


def empty_origin(subject: BoundTable, hints: Sequence[Claim]) -> tuple[Statement | None, str]:
    """As `origin`, where the table or all its parents are empty: the filter among the hints that leaves no row."""
    if subject.table.n_rows:
        return None, "The tables that it was made from have no rows."
    for hint in hints:
        if hint.predicate is not None and (statement := tried(partial(hint.state, subject))):
            return statement, ""
    return None, _NO_FILTER
