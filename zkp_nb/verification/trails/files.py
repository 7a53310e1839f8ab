"""Compares a data file with a frame of a trail, by the frame's opening."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass
from pathlib import Path
from typing import Final, Literal

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import ProofRejected, TableError, ZkpError
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.formats.trails import DATA_SUFFIX, DeliveredFile, columns_digest, content_digest
from zkp_nb.util.files import is_apple_double
from zkp_nb.util.reason_kinds import join_sentences
from zkp_nb.util.reasons import as_reason
from zkp_nb.verification.loading.notes import UNKNOWN_FIELDS, FileMatch
from zkp_nb.verification.loading.parquet import read_layout
from zkp_nb.verification.openings import AnyOpening, Opening
from zkp_nb.verification.small_parquet import MAX_CELLS
from zkp_nb.verification.table_files import match_file
from zkp_nb.verification.verifiers import Verifier
from zkp_nb.verification.wording import rounding_note

_READ_HERE: Final = (
    "Without the data libraries, only small CSV files can be read, and in a browser also Parquet files with flat "
    f"columns and up to {MAX_CELLS:,} cells."
)
_USE_FULL_PACKAGE: Final = "Check it with `zkp check` of the full zkp-nb package."
_UPGRADE: Final = "Upgrade zkp-nb, or load the whole file with pandas and save it again."
_WRITTEN_AGAIN: Final = "It was written again since its delivery, with the same columns and values."
_ASK_FOR_PARQUET: Final = "Ask for the frame as one Parquet file."


@dataclass(frozen=True)
class FileComparison:
    """The result of comparing a file with a frame.

    Attributes:
        outcome: "unchecked" if the file needs a library that is not installed, or has a field that is not known.
        cause: why the file differs or was not checked, in whole sentences.
        notes: for the verdict on a file that matches: what else it holds, or how it must be loaded.
        loads_in_order: the file matches, and a library's default call gives its rows in the frame's order, without
            other row numbers. Only then may it be called paired with another file.
        remedy: how the reader can have an unchecked file checked.
    """

    outcome: Literal["matches", "differs", "unchecked"]
    cause: str = ""
    notes: tuple[str, ...] = ()
    loads_in_order: bool = False
    remedy: str = ""


def compare_file(
    file: Path,
    opening: AnyOpening,
    record: DatasetRecord,
    verification_key: bytes,
    *,
    sealed_by: str | None,
    delivered: DeliveredFile | None = None,
    known_names: Collection[str] = (),
    verifier: Verifier = "auto",
) -> FileComparison:
    """Compares a file, or a folder of shards, with the frame of a record. Bad input is an outcome, not an error.

    Args:
        sealed_by: the key of the author who must have sealed the opening; None if no signer made the setup.
        delivered: the digests of the file in the manifest, if it has them.
        known_names: of other columns in the trail. The file must not give one to a hidden column.
    """
    try:
        parsed = Opening.read(opening).with_default_reading()
        if parsed.dataset != record.id:
            raise ProofRejected("The opening is that of another table.")
        if sealed_by is not None and (parsed.seal is None or parsed.seal.author != sealed_by):
            raise ProofRejected(
                "The author has not signed the opening, so the maker of the setup could have forged it."
            )
        match = match_file(file, record, parsed, verification_key, verifier)
        rewriting = _rewriting_note(file, delivered, parsed.seed) if delivered else ""
    except ImportError:
        return FileComparison("unchecked", _READ_HERE, remedy=_USE_FULL_PACKAGE)
    except ProofRejected as error:
        return FileComparison("differs", error.why or error.what)
    except TableError as error:  # Its advice is on reading options, which the check of a trail does not take.
        return FileComparison("differs", join_sentences([error.what, error.why, _ASK_FOR_PARQUET]))
    except ZkpError as error:
        return FileComparison("differs", str(error))
    if cause := _refusal(match, known_names):
        return FileComparison("differs", cause)
    if UNKNOWN_FIELDS in match.notes:
        return FileComparison("unchecked", UNKNOWN_FIELDS, remedy=_UPGRADE)
    notes = [rewriting, *match.notes, rounding_note(record).strip()]
    is_in_order = not any(as_reason(note).code in ("row-numbers", "other-order") for note in match.notes)
    return FileComparison("matches", notes=tuple(filter(None, notes)), loads_in_order=is_in_order)


def _rewriting_note(file: Path, delivered: DeliveredFile, seed: str) -> str:
    """Returns "" for the very file that the author wrote. Raises `ProofRejected` for one with other column names."""
    if is_as_delivered(file, delivered, seed):
        return ""
    shards = [path for path in file.rglob(f"*{DATA_SUFFIX}") if path.is_file() and not is_apple_double(path)]
    for shard in shards or [file]:
        if not shard.is_file() or columns_digest(seed, _column_names(shard)) != delivered.columns:
            raise ProofRejected(
                "Somebody has added, renamed or moved a column since the author wrote it. "
                "Ask for the file as zkp-nb wrote it."
            )
    return _WRITTEN_AGAIN


def is_as_delivered(file: Path, delivered: DeliveredFile, seed: str) -> bool:
    """Whether a file has the bytes that the author wrote, given the seed of its opening."""
    if not file.is_file():
        return False
    with file.open("rb") as source:
        return content_digest(seed, source) == delivered.content


def _column_names(file: Path) -> list[str]:
    with file.open("rb") as source:
        return [field.name for field in read_layout(source).schema.fields]


def _refusal(match: FileMatch, known_names: Collection[str]) -> str:
    """Returns why a file whose values match is still not the frame, or ""."""
    for note in map(as_reason, match.notes):
        if note.code == "skipped-content":
            return f"It holds more than that table. {note}"
        if note.code == "loads-otherwise":
            return str(note) if note.rewrite else f"{note} {_ASK_FOR_PARQUET}"
    # DuckDB ignores case, and a person overlooks spaces.
    taken = {name.strip().casefold() for name in known_names}
    for name in match.own_names:
        if name.strip().casefold() in taken:
            return (
                f"It calls a hidden column {fence(name)}, which is the name of another column in the trail."
            )
    return ""
