"""Compares a data file with a frame of a trail, by the frame's opening."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path
from typing import Literal

from zkp_nb.errors import ProofRejected, ZkpError
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.util.reasons import as_reason
from zkp_nb.verification.openings import AnyOpening, Opening
from zkp_nb.verification.table_files import check_file
from zkp_nb.verification.verifiers import Verifier


@dataclass(frozen=True)
class FileComparison:
    """The result of comparing a file with a frame.

    Attributes:
        outcome: "unchecked" if the file needs a library that is not installed.
        cause: why the file differs or was not checked, in whole sentences.
        notes: for the verdict on a file that matches: what else it holds, or how it must be loaded.
        loads_in_order: the file matches, and a library's default call gives its rows in the frame's order, without
            other row numbers. Only then may it be called paired with another file.
    """

    outcome: Literal["matches", "differs", "unchecked"]
    cause: str = ""
    notes: tuple[str, ...] = ()
    loads_in_order: bool = False


def compare_file(
    file: Path,
    opening: AnyOpening,
    record: DatasetRecord,
    verification_key: bytes,
    *,
    sealed_by: str | None,
    verifier: Verifier = "auto",
) -> FileComparison:
    """Compares a file, or a folder of shards, with the frame of a record. Bad input is an outcome, not an error.

    Args:
        sealed_by: the key of the author who must have sealed the opening; None if no signer made the setup.
    """
    try:
        parsed = Opening.read(opening).with_default_reading()
        if parsed.dataset != record.id:
            raise ProofRejected("The opening is that of another table.")
        if sealed_by is not None and (parsed.seal is None or parsed.seal.author != sealed_by):
            raise ProofRejected(
                "The author has not signed the opening, so the maker of the setup could have forged it."
            )
        note = check_file(file, record, parsed, verification_key, verifier)
        if as_reason(note).code == "skipped-content":
            raise ProofRejected(f"It holds more than that table. {note}")
    except ImportError:
        return FileComparison("unchecked", "Only small CSV files can be read here.")
    except ZkpError as error:
        why = error.why if isinstance(error, ProofRejected) and error.why else str(error)
        return FileComparison("differs", why)
    has_row_numbers = as_reason(note).code == "row-numbers"
    return FileComparison("matches", notes=(note,) if note else (), loads_in_order=not has_row_numbers)
