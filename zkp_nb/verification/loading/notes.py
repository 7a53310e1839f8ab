"""What a verdict says of a file that matches its table, in any format."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence
from typing import Final, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.errors import ProofRejected
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.util.reason_kinds import join_sentences
from zkp_nb.util.reasons import Reason, as_reason

_MAX_NAMES: Final = 6
_GRAVEST_FIRST: Final = ("skipped-content", "loads-otherwise", "unknown-fields", "row-numbers", "other-order")

UNKNOWN_FIELDS: Final = Reason(
    "Its footer has a field that this release cannot verify, and by which a library may answer a query wrongly.",
    code="unknown-fields",
)


class FileMatch(NamedTuple):
    """What is known of a file that holds its table.

    Attributes:
        notes: what else it holds, and how it loads. Each is a `Reason`, whose code says how much that matters:
            "skipped-content" if it holds more rows or text; "loads-otherwise" if a library may load other values
            without an error; "unknown-fields" if that cannot be ruled out; "row-numbers" or "other-order" if its
            rows may be paired wrongly with another file's.
        own_names: what it calls the columns whose names the record hides.
    """

    notes: tuple[str, ...] = ()
    own_names: tuple[str, ...] = ()

    @classmethod
    def of(cls, notes: Iterable[str], names: Sequence[str], record: DatasetRecord) -> FileMatch:
        """Adds the notes on a file's column names, which are given in its order and without row numbers."""
        recorded = [column.name for column in record.data_columns]
        own_names = [name for name in names if name not in recorded]
        hidden = [name for name in recorded if name not in names]
        as_recorded = dict(zip(own_names, hidden, strict=False))
        notes = [note for note in notes if note]
        if own_names:
            notes.append(f"No proof covers the names of its columns {names_text(own_names)}.")
        if [as_recorded.get(name, name) for name in names] != recorded:
            notes.append("Its columns stand in another order than the table's, so select them by name.")
        return cls(tuple(dict.fromkeys(notes)), tuple(own_names))

    @property
    def note(self) -> str:
        """All notes in one, which has the gravest of their codes."""
        return join_sentences(sorted(self.notes, key=_rank))


def _rank(note: str) -> int:
    code = as_reason(note).code
    return _GRAVEST_FIRST.index(code) if code in _GRAVEST_FIRST else len(_GRAVEST_FIRST)


def names_text(names: Iterable[str]) -> str:
    """Returns the first few column names, for a sentence."""
    return listed(first_few([fence(name) for name in names], _MAX_NAMES))


def case_note(names: Sequence[str]) -> str:
    """Returns the note on column names that differ only in case, or ""."""
    uses = Counter(name.strip().lower() for name in names)
    clashing = [name for name in names if name and uses[name.strip().lower()] > 1]
    return f"DuckDB ignores case in names, so it renames some of {names_text(clashing)}." if clashing else ""


def contradiction(cause: str) -> ProofRejected:
    """Returns the error for a file whose parts contradict each other."""
    return ProofRejected(
        "Your file does not load as the same table in every library.",
        why=cause,
        todo="Ask for the file as its writer made it.",
    )


def row_numbers_note(place: str, *, are_positions: bool) -> Reason:
    """Returns the note on row numbers that a library loads with the table.

    Args:
        are_positions: they are 0, 1, 2 and so on, so a join on them pairs rows by position.
    """
    sentence = f"No proof covers the row numbers in {place}."
    if are_positions:
        return Reason(sentence, "Drop them after loading.")
    return Reason(sentence, "Drop them after loading, and do not join on them.", code="row-numbers")
