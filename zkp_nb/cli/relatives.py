"""`zkp trace` without receipts: asks the project's ledger, or its server."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, listed
from zkp_nb.util.text import printable
from zkp_nb.views.words import SHAPES

if TYPE_CHECKING:
    from zkp_nb.ledger.questions import Relatives
    from zkp_nb.ledger.relatives import Logged


def relatives_lines(relatives: Relatives, *, is_from_server: bool) -> Iterator[str]:
    """Yields a heading, and a few lines for each table."""
    question, count = relatives.question, len(relatives)
    subject = f"{fence(relatives.table.name)} (id {relatives.table.id[:16]})"
    if question.column is not None:
        subject = f"the column {fence(question.column)} of {subject}"
    tables = count_of(count, "table") if count else "no table"
    if question.direction == "ancestors":
        yield f"{subject} came from {tables}{':' if count else ' of the ledger.'}"
    else:
        yield f"{tables.capitalize()} came from {subject}{':' if count else '.'}"
    for table in relatives:
        size = count_of(table.rows, "row")
        yield f"{SHAPES[table.grade]} {fence(table.name)}, id {table.id[:16]}, {size}, {table.grade}"
        yield f"    made {_when_and_who(table.made)}"
        if table.columns:
            yield f"    in {listed(map(fence, table.columns))}"
        for delivery in table.deliveries:
            yield f"    delivered {_when_and_who(delivery)}"
    if is_from_server:
        yield "The proofs are verified. Names and dates are the server's word, and it could have left tables out."


def _when_and_who(logged: Logged) -> str:
    who = f" by {fence(logged.submitter)}" if logged.submitter else ""
    return f"{printable(logged.logged_at)}{who} (entry {logged.index:,})"
