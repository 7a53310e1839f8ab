"""The editions of a publication in sentences."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from zkp_nb.circuits.naming import fence

if TYPE_CHECKING:
    from zkp_nb.formats.methods.document import Method
    from zkp_nb.verification.editions.changes import Changes


def edition_label(method: Method, changes: Changes | None) -> str:
    """Such as "edition 2: same steps, new data"; "" for a first edition."""
    if not method.replaces:
        return ""
    label = f"edition {len(method.replaces) + 1}"
    if changes is None:
        return label
    if changes.since_first and changes.since_first.gist != changes.gist:
        return f"{label}: {changes.gist} (since edition 1: {changes.since_first.gist})"
    return f"{label}: {changes.gist}"


def reason_sentences(method: Method) -> Iterator[str]:
    """Yields the reason for each edition, the newest first."""
    for number, earlier in reversed(list(enumerate(method.replaces, 2))):
        yield f"The author's reason for edition {number}: {fence(earlier.reason)}."


def change_sentences(method: Method, changes: Changes | None) -> Iterator[str]:
    """Yields what differs from the previous edition."""
    if method.ledger is None:
        yield (
            f"It replaces the file with the reference {method.replaces[-1].reference}, by the author's word. "
            "No register lists the two, so they were not compared."
        )
    elif changes is None:
        yield "It was not compared with the previous edition. That needs your id and an answer from its register."
    else:
        yield from changes.sentences()
