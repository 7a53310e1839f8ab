"""A whole log up to a cosigned checkpoint, as JSON lines: the checkpoint's notes, and then each entry."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Sequence
from itertools import islice
from pathlib import Path
from typing import Annotated, BinaryIO, Final, NamedTuple

from pydantic import FailFast, TypeAdapter

from zkp_nb.errors import LedgerError
from zkp_nb.formats.leaves import StoredEntry
from zkp_nb.formats.merkle import EMPTY_ROOT, leaf_hash, node_hash
from zkp_nb.formats.note import Checkpoint, VerifierKey
from zkp_nb.formats.parsing import check_weight
from zkp_nb.formats.records import MAX_LEAF_BYTES

_MAX_BYTES: Final = 2**30
_MAX_LINE_BYTES: Final = 2**26


class LogExport(NamedTuple):
    """The notes of one checkpoint, one for each witness, and all entries under it."""

    notes: Sequence[str]
    entries: Sequence[StoredEntry]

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
                signer, start = VerifierKey.parse(key), file.tell()
                heads = {Checkpoint.open(note.encode(), signer) for note in notes}
                parse = TypeAdapter[StoredEntry](StoredEntry).validate_json
                # Entries take several times their size, so none is kept until the lines prove to be signed.
                leaves = (line if len(line) <= MAX_LEAF_BYTES else parse(line).leaf() for line in lines)
                if _are_signed(leaves, heads):
                    file.seek(start)
                    entries = [*map(parse, _lines(file))]
                    if _are_signed((entry.leaf() for entry in entries), heads):
                        return cls(notes, entries)
        except OSError, ValueError:
            raise LedgerError(f"{path} cannot be read as a log.", todo=todo) from None
        raise LedgerError(f"The entries in {path} are not those of its checkpoint.", todo=todo)


def _are_signed(leaves: Iterable[bytes], heads: set[Checkpoint]) -> bool:
    size = max((head.size for head in heads), default=0)
    hashes = [*map(leaf_hash, islice(leaves, size + 1))]
    return 0 < len(hashes) == size and {(head.size, head.root) for head in heads} == {
        (size, merkle_root(hashes))
    }


def _lines(file: BinaryIO) -> Iterator[bytes]:
    while line := file.readline(_MAX_LINE_BYTES).strip():
        yield check_weight(line)
    if file.read(_MAX_LINE_BYTES).strip() or file.read(1):
        raise ValueError("a line is empty")


def merkle_root(hashes: Sequence[bytes]) -> bytes:
    """The root of the tree with these leaf hashes."""
    if len(hashes) <= 1:
        return hashes[0] if hashes else EMPTY_ROOT
    half = 1 << (len(hashes) - 1).bit_length() - 1
    return node_hash(merkle_root(hashes[:half]), merkle_root(hashes[half:]))
