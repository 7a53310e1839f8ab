"""Combines several statements into one conjunction."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import chain
from typing import Any

from zkp_nb.circuits.conjunctions import MAX_CLAIMS, Conjunction, roles
from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import StatementError


def conjunction(
    statements: Sequence[Statement], *, publishes: bool = False, shares_circuit: bool = False
) -> Statement:
    """Combines statements into one. A single statement is returned unchanged, and conjunctions are flattened.

    Raises:
        StatementError: there is none, or more than 32.
    """
    flat = chain.from_iterable(each.parts for each in statements)
    distinct = list({statement.canonical(): statement for statement in flat}.values())
    if not distinct:
        raise StatementError("There is nothing to claim.")
    if len(distinct) == 1:
        return distinct[0]
    if len(distinct) > MAX_CLAIMS:
        raise StatementError(
            f"{len(distinct)} claims are too many for one receipt.",
            todo=f"Prove at most {MAX_CLAIMS} at a time.",
        )
    documents: list[dict[str, Any]] = [statement.document() for statement in distinct]
    return Conjunction(
        **roles(distinct), claims=tuple(documents), publishes=publishes, shares_circuit=shares_circuit
    )
