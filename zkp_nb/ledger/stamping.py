"""Asking witnesses (c2sp.org/tlog-witness) and timestamp authorities (RFC 3161) to stamp a checkpoint.

Both learn only the log's name, size and root hash; an authority learns only a hash of these.
"""

from __future__ import annotations

import base64
import hashlib
from typing import Final

import httpx
from socksio import SOCKSError

from zkp_nb.errors import LedgerError
from zkp_nb.formats.endorsements import read_cosignatures
from zkp_nb.formats.note import Checkpoint, NoteError, VerifierKey
from zkp_nb.formats.timestamps import read_timestamp, with_sorted_certificates
from zkp_nb.util.http_client import client_for
from zkp_nb.verification.known import LogView

_MAX_ANSWER: Final = 32 * 1024
_ATTEMPTS: Final = 4
"""The first request learns the witness's size; more are needed only if another client of the log is faster."""


def cosigned(log: LogView, url: str) -> bytes:
    """The log's newest checkpoint with the cosignature of the witness at `url`.

    Raises:
        LedgerError: the witness is unreachable, does not know the log, or has seen another history of it.
    """
    key, old = VerifierKey.parse(log.key), 0
    who = f"The witness {_checked(url)}"
    for _ in range(_ATTEMPTS):
        note = log.checkpoint()
        size = Checkpoint.open(note, key).size
        if old > size:
            break
        proof = log.consistency(old, size) if 0 < old < size else []
        body = b"old %d\n" % old + b"".join(base64.b64encode(each) + b"\n" for each in proof) + b"\n" + note
        status, answer = _post(f"{url.rstrip('/')}/add-checkpoint", body, "text/plain", who)
        if status == httpx.codes.OK:
            return _with_lines(note, answer, key, who)
        if status in (httpx.codes.FORBIDDEN, httpx.codes.NOT_FOUND):
            raise LedgerError(
                f"{who} does not know this log.",
                todo=f"Check the address, and ask its operator to add the key {key}",
            )
        if status not in (httpx.codes.CONFLICT, httpx.codes.UNPROCESSABLE_ENTITY):
            raise LedgerError(f"{who} answered with status {status}.", todo="Check the address.")
        seen = answer.strip()
        if status != httpx.codes.CONFLICT or not seen.isdigit() or len(seen) > 18 or int(seen) == old:
            break
        old = int(seen)
    raise LedgerError(
        f"{who} has seen another history of this log.",
        why="The ledger was restored from an older copy, or two copies of it were written to.",
        todo="Use the copy that the witness saw, or start a new project.",
    )


def _with_lines(note: bytes, lines: bytes, key: VerifierKey, who: str) -> bytes:
    try:
        if Checkpoint.open(note + lines, key) == Checkpoint.open(note, key) and read_cosignatures(
            note + lines
        ):
            return note + lines
    except NoteError:
        pass
    raise LedgerError(f"{who} did not answer with an Ed25519 cosignature.", todo="Check the address.")


def request_timestamp(text: bytes, url: str) -> bytes:
    """The response of the timestamp authority at `url` for a text.

    Raises:
        LedgerError: the authority is unreachable, refuses, or answers another request.
    """
    from rfc3161_client import HashAlgorithm, TimestampRequestBuilder, decode_timestamp_response

    who = f"The timestamp authority {_checked(url)}"
    request = TimestampRequestBuilder(text, HashAlgorithm.SHA256).build()
    status, answer = _post(url, request.as_bytes(), "application/timestamp-query", who)
    if status != httpx.codes.OK:
        raise LedgerError(f"{who} answered with status {status}.", todo="Check the address.")
    try:
        read_timestamp(answer, text)
    except LedgerError as error:
        raise LedgerError(f"{who} gave no timestamp.", why=str(error), todo="Check the address.") from None
    info = decode_timestamp_response(with_sorted_certificates(answer)).tst_info
    if info.nonce != request.nonce or info.message_imprint.message != hashlib.sha256(text).digest():
        raise LedgerError(f"{who} answered another request.", todo="Try again.")
    return answer


def _checked(url: str) -> str:
    """The address without credentials. Plain HTTP is allowed: answers are signed, and most authorities use it."""
    try:
        parsed = httpx.URL(url)
    except httpx.InvalidURL:
        parsed = httpx.URL("")
    if parsed.scheme not in ("http", "https") or not parsed.host:
        raise LedgerError(
            "The address of a witness or timestamp authority is not a URL.",
            todo='Write it like "https://witness.example.org".',
        )
    return str(parsed.copy_with(userinfo=b"", query=None))


def _post(url: str, body: bytes, content_type: str, who: str) -> tuple[int, bytes]:
    answer = b""
    try:
        with (
            client_for(url, timeout=httpx.Timeout(30.0, connect=10.0)) as client,
            client.stream("POST", url, content=body, headers={"Content-Type": content_type}) as response,
        ):
            for chunk in response.iter_bytes():
                answer += chunk
                if len(answer) > _MAX_ANSWER:
                    raise LedgerError(f"{who} sent too long an answer.", todo="Check the address.")
    except (httpx.HTTPError, SOCKSError) as error:
        raise LedgerError(
            f"{who} cannot be reached.",
            why=f"{type(error).__name__}.",
            todo="Check the address, or try later.",
        ) from None
    return response.status_code, answer
