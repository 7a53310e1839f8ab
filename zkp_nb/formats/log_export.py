"""A whole log up to a cosigned checkpoint, as JSON lines: the checkpoint's notes, and then each entry."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Annotated, BinaryIO, Final, NamedTuple

from pydantic import FailFast, TypeAdapter

from zkp_nb.errors import LedgerError
from zkp_nb.formats.merkle import leaf_hash, node_hash
from zkp_nb.formats.note import Checkpoint, VerifierKey
from zkp_nb.formats.parsing import check_weight
from zkp_nb.formats.records import Entry

_MAX_BYTES: Final = 2**30
_MAX_LINE_BYTES: Final = 2**26


class LogExport(NamedTuple):
    """The notes of one checkpoint, one for each witness, and all entries under it."""

    notes: Sequence[str]
    entries: Sequence[Entry]

    def to_bytes(self) -> bytes:
        """The content of its file."""
        return b"\n".join(
            [json.dumps(self.notes).encode(), *(entry.canonical() for entry in self.entries), b""]
        )

    @classmethod
    def read(cls, path: Path, key: str) -> LogExport:
        """Returns the export in a file, if the log with this key signed exactly these entries.

        Raises:
            LedgerError: it did not, or the file cannot be read.
        """
        todo = "Ask for the file that `zkp export log` writes."
        try:
            if not path.is_file() or path.stat().st_size > _MAX_BYTES:
                raise LedgerError(f"{path} is missing, or is not a file of at most 1 GiB.", todo=todo)
            with path.open("rb") as file:
                lines = _lines(file)
                notes = TypeAdapter[list[str]](Annotated[list[str], FailFast()]).validate_json(
                    next(lines, b"")
                )
                entries = [*map(TypeAdapter[Entry](Entry).validate_json, lines)]
        except (OSError, ValueError):
            raise LedgerError(f"{path} cannot be read as a log.", todo=todo) from None
        heads = [Checkpoint.open(note.encode(), VerifierKey.parse(key)) for note in notes]
        hashes = [leaf_hash(entry.leaf()) for entry in entries]
        if not hashes or {(head.size, head.root) for head in heads} != {(len(hashes), _merkle_root(hashes))}:
            raise LedgerError(f"The entries in {path} are not those of its checkpoint.", todo=todo)
        return cls(notes, entries)


def _lines(file: BinaryIO) -> Iterator[bytes]:
    while (line := file.readline(_MAX_LINE_BYTES)).strip():
        yield check_weight(line)
    if file.read(_MAX_LINE_BYTES).strip() or file.read(1):
        raise ValueError("a line is empty")


def _merkle_root(hashes: Sequence[bytes]) -> bytes:
    if len(hashes) == 1:
        return hashes[0]
    half = 1 << (len(hashes) - 1).bit_length() - 1
    return node_hash(_merkle_root(hashes[:half]), _merkle_root(hashes[half:]))
