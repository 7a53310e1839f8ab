"""A client for a server's ledger, with the methods of `Ledger`. It does not trust the server.

Every signed checkpoint must be consistent with the last one remembered (`KnownLogs`), an address must keep
serving the same log, a receipt is verified before it is returned, and an append succeeds only with an
inclusion proof. Listings of entries are not verified; receipts are.
"""

from __future__ import annotations

import base64
import json
import os
import ssl
import uuid
from collections.abc import Callable, Collection, Mapping, Sequence
from pathlib import Path
from typing import Any, Final

from pydantic import TypeAdapter
from tenacity import Retrying, retry_if_result, stop_after_delay, wait_fixed

from zkp_nb.errors import LedgerError, LedgerInconsistent, ReceiptError
from zkp_nb.ledger.http import Http, nonsense, safe_url
from zkp_nb.ledger.known import KnownLogs
from zkp_nb.ledger.log import AnyEntry, LoggedEntry, Verifier
from zkp_nb.ledger.merkle import leaf_hash, verify_inclusion
from zkp_nb.ledger.note import Checkpoint, VerifierKey, decode_base64
from zkp_nb.ledger.receipt import ReceiptFile
from zkp_nb.ledger.records import (
    DatasetEntry,
    DatasetRecord,
    Entry,
    ProofEntry,
    UnreadableEntry,
    canonical_json,
    parsing_entry,
)
from zkp_nb.util.encoding import decode_text
from zkp_nb.util.files import data_folder

PATIENCE: Final = 60.0
"""Seconds for which a request is tried again while the server cannot be reached or is too busy."""

_CATCH_UP: Final = 5.0
"""Seconds for which a server may show less than before: of several nodes behind it, one may be late for a moment."""

_PAGE: Final = 1000
_ENTRY: Final[TypeAdapter[AnyEntry]] = TypeAdapter(Entry)


class RemoteLedger:
    """A server's log. Safe to use from several threads.

    Args:
        url: the server's address, "https://ledger.example.org".
        token: a JWT or an API key; None if the server allows anonymous reads.
        known: the reader's list of known logs; the user's own if None.
        pins: the file that records which log each server showed first; the user's own if None.
        verification_key: returns the verification key of the trusted setup, which is sent with proofs.
        tls: trusted certificates; those of the system if None.
        patience: seconds to keep retrying.

    Raises:
        LedgerError: the address is not safe to send a token to, the server cannot be reached or refuses.
        LedgerInconsistent: the server shows another log than before, or one that shrank or forked.
    """

    def __init__(
        self,
        url: str,
        token: str | None = None,
        *,
        known: KnownLogs | None = None,
        pins: Path | None = None,
        verification_key: Callable[[], bytes] | None = None,
        tls: ssl.SSLContext | None = None,
        patience: float = PATIENCE,
    ) -> None:
        self.url = safe_url(url)
        self._http = Http(self.url, token, tls, patience)
        self._known = known if known is not None else KnownLogs.open()
        self._verification_key = verification_key
        self._newest = 0
        self._patience = patience
        try:
            shown = self._http.json("/api/v1/log")
            self._key = VerifierKey.parse(str(shown.get("key")))
            _pin(pins or _pins(), self.url, str(self._key))
            self._known.observe(self)
        except BaseException:
            self._http.close()
            raise

    def __repr__(self) -> str:
        return f"RemoteLedger({self.url!r})"

    def close(self) -> None:
        """End the connections."""
        self._http.close()

    @property
    def id(self) -> str:
        """Name of the log, which its proofs are bound to."""
        return self._key.name

    @property
    def key(self) -> str:
        """Public key of the log, as a vkey."""
        return str(self._key)

    @property
    def size(self) -> int:
        """Number of entries that the newest checkpoint signs."""
        return self._known.observe(self).size

    def append(self, entry: AnyEntry, *, verifier: Verifier) -> int:
        """Append one entry, and check its inclusion in the log.

        A proof is verified here first, and again by the server. The request is idempotent, and is retried
        until it is answered.

        Returns:
            Its index.

        Raises:
            ProofRejected: by `verifier`, or by the server.
            LedgerError: the server cannot be reached or refuses the entry.
            LedgerInconsistent: the log shrank, forked, or does not hold the entry where the server says.
        """
        leaf = entry.leaf()
        body: dict[str, Any] = {"entry": entry.model_dump(mode="json")}
        if isinstance(entry, ProofEntry):
            named = dict.fromkeys(each for ids in entry.named().values() for each in ids)
            verifier(entry, {each: self.dataset(each) for each in named})
            if self._verification_key is not None:
                body["verification_key"] = base64.b64encode(self._verification_key()).decode()
        accepted = self._http.json(
            "/api/v1/entries",
            method="POST",
            content=canonical_json(body),
            headers={"Content-Type": "application/json", "Idempotency-Key": uuid.uuid4().hex},
        )
        index = _integer(accepted.get("index"))
        self._check_included(index, leaf)
        return index

    def extend(self, entries: Sequence[AnyEntry], *, verifier: Verifier) -> tuple[int, ...]:
        """Append entries one after the other, each as `append` does. Returns their indices."""
        return tuple(self.append(entry, verifier=verifier) for entry in entries)

    def index_of(self, entry: AnyEntry) -> int | None:
        """The index of exactly this entry; None if it is not in the log."""
        leaf = entry.leaf()
        found = self._http.json(f"/api/v1/leaves/{leaf_hash(leaf).hex()}", missing=True)
        if not found:
            return None
        index = _integer(found.get("index"))
        self._check_included(index, leaf)
        return index

    def entry(self, index: int) -> LoggedEntry:
        """The entry at `index`, with its inclusion checked; `LedgerError` if there is none."""
        logged = _logged(self._http.json(f"/api/v1/entries/{index}"))
        if logged.index != index:
            raise nonsense()
        self._check_included(index, logged.entry.leaf())
        return logged

    def entries(self, start: int = 0, limit: int = 100) -> list[LoggedEntry]:
        """At most `limit` entries from index `start`, ascending, as the server lists them."""
        return self._pages("/api/v1/entries", {}, start, limit)

    def find(self, dataset: str, roles: Collection[str] = ()) -> list[LoggedEntry]:
        """Entries, ascending, that name the dataset id, as the server lists them.

        Args:
            dataset: the id.
            roles: some of "dataset", "inputs", "outputs", "witnesses"; empty for any.
        """
        return self._pages(f"/api/v1/datasets/{dataset}/entries", {"role": sorted(roles)}, 0, None)

    def dataset(self, dataset: str) -> DatasetRecord:
        """The record of a dataset id, checked against that id; `LedgerError` if the log does not hold it."""
        found = self._http.json(f"/api/v1/datasets/{dataset}", missing=True)
        if not found:
            raise LedgerError(
                f"The dataset {dataset[:12]} is not in this log.",
                todo="Commit it to this ledger first, then try again.",
            )
        entry = _entry({"version": 1, "kind": "dataset", "record": found.get("record")})
        if not isinstance(entry, DatasetEntry) or entry.record.id != dataset:
            raise nonsense()
        return entry.record

    def checkpoint(self, size: int | None = None) -> bytes:
        """The current signed checkpoint, or the one signed at `size`, as the server returns it.

        `KnownLogs.observe` and `compare` check it against what is remembered.

        Raises:
            NoteError: it is not signed by the log's key.
        """
        if size is not None:
            note, shown = self._checkpoint({"size": size})
            if shown.size != size:
                raise nonsense()
            return note
        attempts = Retrying(
            retry=retry_if_result(lambda found: found[1].size < self._newest),
            stop=stop_after_delay(min(_CATCH_UP, self._patience)),
            wait=wait_fixed(0.5),
            retry_error_callback=lambda state: state.outcome.result() if state.outcome else None,
        )
        note, shown = attempts(self._checkpoint, {})
        self._newest = max(self._newest, shown.size)
        return note

    def consistency(self, old: int, new: int | None = None) -> list[bytes]:
        """Proof that the log of `old` entries is a prefix of the log of `new` (the current size if None)."""
        query = {"old": old} if new is None else {"old": old, "new": new}
        return _hashes(self._http.json("/api/v1/consistency", params=query))

    def receipt(self, index: int, *, verification_key: bytes | None = None) -> ReceiptFile:
        """The receipt of entry `index`, after it was verified against what is remembered of the log.

        Args:
            index: the entry.
            verification_key: the key of the trusted setup; included if the server does not have it.

        Raises:
            LedgerError: there is no such entry, or the receipt does not hold.
            LedgerInconsistent: it is of another history than the one remembered.
        """
        self._known.observe(self)
        receipt = ReceiptFile.parse(self._http.content(f"/api/v1/receipts/{index}"))
        if verification_key is not None:
            receipt = receipt.with_key(verification_key)
        receipt.verify_inclusion()
        if receipt.ledger_key != self.key or receipt.inclusion.index != index:
            raise ReceiptError("The server gave the receipt of another entry, or of another log.")
        self._known.compare(receipt.checkpoint.encode(), self, vkey=self.key)
        return receipt

    def _checkpoint(self, query: Mapping[str, int]) -> tuple[bytes, Checkpoint]:
        note = self._http.content("/api/v1/checkpoint", params=query)
        return note, Checkpoint.open(note, self._key)

    def _check_included(self, index: int, leaf: bytes) -> None:
        head = self._known.observe(self)
        path = f"/api/v1/inclusion/{index}?size={head.size}"
        proof = _hashes(self._http.json(path)) if 0 <= index < head.size else []
        try:
            verify_inclusion(index, head.size, leaf_hash(leaf), proof, head.root)
        except LedgerError as error:
            raise LedgerInconsistent(
                f"The server does not hold entry {index} in its log as it says.",
                why=str(error),
                evidence=(self.checkpoint(head.size),),
                todo="Do not rely on it; tell its operator.",
            ) from None

    def _pages(self, path: str, query: Mapping[str, Any], start: int, limit: int | None) -> list[LoggedEntry]:
        found: list[LoggedEntry] = []
        cursor: int | None = start
        while cursor is not None and (limit is None or len(found) < limit):
            wanted = _PAGE if limit is None else min(_PAGE, limit - len(found))
            page = self._http.json(path, missing=True, params={**query, "start": cursor, "limit": wanted})
            listed = page.get("entries", [])
            if not isinstance(listed, list):
                raise nonsense()
            if page.get("unreadable"):
                raise UnreadableEntry(why="The server's version cannot read it.")
            found += [_logged(each) for each in listed]
            following = page.get("next")
            if following is not None and _integer(following) <= cursor:
                raise nonsense()
            cursor = following
        return found


def _pins() -> Path:
    """The user's own list of servers, beside their list of logs."""
    return data_folder() / "servers.json"


def _pin(file: Path, url: str, vkey: str) -> None:
    """Checks that the server shows the same log as it did first, and records it."""
    try:
        pins = json.loads(decode_text(file.read_bytes())) if file.exists() else {}
        if not isinstance(pins, dict):
            raise ValueError
        if url not in pins:
            file.parent.mkdir(parents=True, exist_ok=True)
            fresh = file.with_name(f"{file.name}.{os.getpid()}.{uuid.uuid4().hex[:8]}")
            fresh.write_text(json.dumps(pins | {url: vkey}, indent=1), encoding="utf-8")
            fresh.replace(file)
            return
    except (OSError, ValueError):
        raise LedgerError(
            f"The list of servers {file} cannot be read or written.", todo="Repair it, or move it away."
        ) from None
    if pins[url] != vkey:
        raise LedgerInconsistent(
            f"The server {url} shows another log than before.",
            why=f"It was {str(pins[url]).partition('+')[0]} and is now {vkey.partition('+')[0]}.",
            todo=f"Ask its operator why. To accept the new log, remove the server from {file}.",
        )


def _logged(document: object) -> LoggedEntry:
    if not isinstance(document, dict) or not isinstance(document.get("logged_at"), str):
        raise nonsense()
    return LoggedEntry(_integer(document.get("index")), _entry(document.get("entry")), document["logged_at"])


def _entry(document: object) -> AnyEntry:
    if not isinstance(document, dict):
        raise nonsense()
    with parsing_entry():
        return _ENTRY.validate_json(canonical_json(document))


def _hashes(document: Mapping[str, Any]) -> list[bytes]:
    texts = document.get("hashes")
    if not isinstance(texts, Sequence) or not all(isinstance(each, str) for each in texts):
        raise nonsense()
    return [decode_base64(each, "a proof of the log") for each in texts]


def _integer(value: object) -> int:
    if type(value) is not int:
        raise nonsense()
    return value
