"""Resumable upload of a table or a file to a server: announced by length and digest, then sent in chunks.

The protocol is tus 1.0 (tus.io) with its checksum extension.
"""

from __future__ import annotations

import base64
import hashlib
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Final

from zkp_nb.errors import LedgerError
from zkp_nb.ledger.http import Http, Refused, Unreachable, nonsense
from zkp_nb.proving.wire import table_chunks
from zkp_nb.table import Table

PIECE: Final = 4 * 1024 * 1024
"""The initial chunk size of an upload, in bytes."""

SMALLEST_PIECE: Final = 64 * 1024
"""The chunk size is halved after a failed transfer, down to this minimum."""

_TUS: Final = {"Tus-Resumable": "1.0.0"}
_FRUITLESS: Final = 20
_AGAIN: Final = frozenset({"conflict", "checksum-mismatch", "timeout", "rate-limited", "unavailable"})


@dataclass(frozen=True)
class Source:
    """Something to upload.

    Attributes:
        chunks: yields the same bytes on every call.
        seed: opens the commitments of a table.
    """

    chunks: Callable[[], Iterator[bytes]]
    seed: bytes | None = field(default=None, repr=False)

    @classmethod
    def of_table(cls, table: Table, seed: bytes) -> Source:
        """A table in its wire format."""
        return cls(partial(table_chunks, table), seed)

    @classmethod
    def of_file(cls, path: Path) -> Source:
        """The content of a file."""

        def chunks() -> Iterator[bytes]:
            with path.open("rb") as file:
                yield from iter(partial(file.read, PIECE), b"")

        return cls(chunks)

    def announcement(self) -> dict[str, int | str]:
        """Its description in a job's request: length, SHA-256, and any seed."""
        length = 0
        digest = hashlib.sha256()
        for chunk in self.chunks():
            length += len(chunk)
            digest.update(chunk)
        seed = {} if self.seed is None else {"seed": self.seed.hex()}
        return {"length": length, "sha256": digest.hexdigest(), **seed}


def send_upload(
    http: Http,
    path: str,
    source: Source,
    length: int,
    sent: Callable[[int], None],
    waiting: Callable[[], None],
    check: Callable[[], object],
) -> None:
    """Uploads the part that the server does not have yet, retrying as needed.

    Args:
        http: the server.
        path: the path of the upload.
        source, length: what to send, and its length in bytes.
        sent: called with the number of bytes that have arrived.
        waiting: called while the server cannot be reached.
        check: called when the server's state is unexpected; raises if the job has ended.

    Raises:
        LedgerError: the upload makes no progress, or the server rejects it.
    """
    size, best, fruitless = PIECE, -1, 0
    while fruitless < _FRUITLESS:
        offset = _offset(http, path, waiting)
        best, fruitless = max(best, offset), 0 if offset > best else fruitless + 1
        try:
            for piece in _pieces(source, offset, size):
                sent(offset)
                _send(http, path, offset, piece)
                offset += len(piece)
        except Unreachable:
            size = max(size // 2, min(SMALLEST_PIECE, PIECE))
        except Refused as refusal:
            # A response was lost or a chunk was corrupted: ask the server for the offset to resume from.
            if refusal.slug not in _AGAIN:
                raise
            check()
        else:
            if offset == length:
                sent(length)
                return
    raise LedgerError("The upload arrived incomplete.", todo="Check the network, then run it again.")


def _offset(http: Http, path: str, waiting: Callable[[], None]) -> int:
    _, headers = http.answer(path, method="HEAD", headers=_TUS, waiting=waiting)
    text = headers.get("upload-offset", "")
    if not (text.isascii() and text.isdigit()):
        raise nonsense()
    return int(text)


def _send(http: Http, path: str, offset: int, piece: bytes) -> None:
    digest = base64.b64encode(hashlib.sha256(piece).digest()).decode()
    headers: Mapping[str, str] = {
        "Content-Type": "application/offset+octet-stream",
        "Upload-Offset": str(offset),
        "Upload-Checksum": f"sha256 {digest}",
        **_TUS,
    }
    # No retry here: after a failure, only the server knows the current offset.
    http.answer(path, method="PATCH", content=piece, headers=headers, patience=0.0)


def _pieces(source: Source, offset: int, size: int) -> Iterator[bytes]:
    """The source's stream from a byte offset, in chunks."""
    held, skipped = bytearray(), 0
    for chunk in source.chunks():
        fresh = min(len(chunk), max(0, offset - skipped))
        skipped += fresh
        held += memoryview(chunk)[fresh:]
        while len(held) >= size:
            yield bytes(held[:size])
            del held[:size]
    if held:
        yield bytes(held)
