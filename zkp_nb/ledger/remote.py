"""A client for a server's ledger, with the methods of `Ledger`. It does not trust the server.

Every signed checkpoint must be consistent with the last one remembered (`KnownLogs`), an address must keep
serving the same log, a receipt is verified before it is returned, and an append succeeds only with an
inclusion proof. Listings of entries are not verified; receipts are.
"""

from __future__ import annotations

import base64
import json
import ssl
from collections.abc import Callable, Collection, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any, Final, NamedTuple

from pydantic import TypeAdapter, ValidationError
from tenacity import Retrying, retry_if_result, stop_after_delay, wait_fixed

from zkp_nb.errors import LedgerError, LedgerInconsistent, ReceiptError
from zkp_nb.formats.deliveries import DELIVERY_FORMAT
from zkp_nb.formats.leaves import StoredEntry, wrap_entry_errors
from zkp_nb.formats.merkle import leaf_hash, verify_inclusion
from zkp_nb.formats.note import Checkpoint, VerifierKey, decode_base64, open_checkpoint
from zkp_nb.formats.receipt import Inclusion, ReceiptFile
from zkp_nb.formats.records import (
    DatasetEntry,
    DatasetRecord,
    ProofEntry,
    UnreadableEntry,
    canonical_json,
    canonical_object,
    utc_now,
)
from zkp_nb.ledger.http import AnswerTooLarge, Http, Refused, newest_format_in, nonsense, safe_urls
from zkp_nb.ledger.lineage import MAX_DATASETS
from zkp_nb.ledger.log import MAX_BATCH, ClientEntry, Lineage, LoggedEntry, UnknownDataset, Verifier
from zkp_nb.ledger.recent_entries import ORIGIN_ROLES, RecentEntries, with_roles
from zkp_nb.ledger.relatives import MAX_PAGE, MAX_RELATIVES, Question, RelativesPage
from zkp_nb.ledger.remote_records import RecordCache
from zkp_nb.srs import srs_id_of
from zkp_nb.util.encoding import decode_text
from zkp_nb.util.files import data_folder, write_atomically
from zkp_nb.util.graphs import reachable
from zkp_nb.util.locks import file_lock
from zkp_nb.verification.known import KnownLogs

PATIENCE: Final = 60.0
"""Seconds for which a request is tried again while the server cannot be reached or is too busy."""

_CATCH_UP: Final = 5.0
"""Seconds for which a server may show less than before: of several nodes behind it, one may be late for a moment."""

_POINTS_SECONDS: Final = 600.0
"""The longest wait for points of the setup, which a server may have to compute first."""

_PAGE: Final = 1000
_BATCH_BYTES: Final = 2**20
_JSON: Final = {"Content-Type": "application/json"}
_ENTRY: Final[TypeAdapter[StoredEntry]] = TypeAdapter(StoredEntry)


class OfferedSetup(NamedTuple):
    """The verification key of a server's trusted setup, and the most rows of a table under it."""

    key: bytes
    rows: int


class RemoteLedger:
    """A server's log. Safe to use from several threads.

    Args:
        url: the server's address, "https://ledger.example.org", or several of its addresses with commas between them.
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
        self.url, *fallbacks = safe_urls(url)
        self._http = Http(self.url, token, tls, patience, fallbacks)
        self._known = known if known is not None else KnownLogs.open()
        self._verification_key = verification_key
        self._newest = 0
        self._records = RecordCache()
        self.recent = RecentEntries()
        self._appended: dict[bytes, int] = {}  # the last batch, by leaf hash
        self._offered: dict[tuple[int, int | None], list[bytes]] = {}  # a consistency proof that came with it
        self._patience = patience
        try:
            shown = self._http.json("/api/v1/log")
            self._key = VerifierKey.parse(str(shown.get("key")))
            self._newest_format = newest_format_in(shown)
            self._announced_setup = shown.get("srs_id")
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
        """Number of entries that the newest checkpoint signs. What is read afterwards includes all of them."""
        self.recent.clear()
        return self._known.observe(self).size

    def append(self, entry: ClientEntry, *, verifier: Verifier) -> int:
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
        return self.extend([entry], verifier=verifier)[0]

    def extend(self, entries: Sequence[ClientEntry], *, verifier: Verifier) -> tuple[int, ...]:
        """Append entries as `append` does, in as few requests as fit. Returns their indices.

        An entry may name datasets that precede it. Each request is logged whole or not at all.
        """
        preceding: dict[str, DatasetRecord] = {}
        batches: list[list[ClientEntry]] = []
        room = 0
        for entry in entries:
            entry.leaf()  # refuses one that is too large
            if isinstance(entry, DatasetEntry):
                preceding[entry.record.id] = entry.record
            elif isinstance(entry, ProofEntry):
                named = dict.fromkeys(each for ids in entry.named().values() for each in ids)
                verifier(entry, {each: preceding.get(each) or self.dataset(each) for each in named})
            if len(entry.canonical()) > room or len(batches[-1]) == MAX_BATCH:
                batches.append([])
                room = _BATCH_BYTES
            batches[-1].append(entry)
            room -= len(entry.canonical())
        try:
            return tuple(index for batch in batches for index in self._submit(batch))
        except BaseException:
            self.recent.clear()  # The server may have logged what it did not answer.
            raise

    def index_of(self, entry: ClientEntry) -> int | None:
        """The index of exactly this entry; None if it is not in the log."""
        leaf = entry.leaf()
        if (index := self._appended.get(leaf_hash(leaf))) is not None:
            return index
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
        if (known := self.recent.find(dataset, roles)) is not None:
            return known
        path = f"/api/v1/datasets/{dataset}/entries"
        if not roles or not ORIGIN_ROLES.issuperset(roles):
            return self._pages(path, {"role": sorted(roles)}, 0, None)
        origin = self._pages(path, {"role": sorted(ORIGIN_ROLES)}, 0, None)
        if (record := self._records.get(dataset)) and record.made_for_a_proof:
            self.recent.note_origin(dataset, origin)
        return with_roles(origin, dataset, roles)

    def lineage(self, datasets: Sequence[str], *, with_descendants: bool = True) -> Lineage:
        """The entries about these dataset ids, their ancestors and their descendants, as the server lists them."""
        entries: dict[int, LoggedEntry] = {}
        unreadable, complete = set[int](), True
        # A server of 0.6.0 refuses the parameter, and always lists descendants.
        lists_all = with_descendants or self._newest_format < DELIVERY_FORMAT
        query = {} if lists_all else {"descendants": "false"}
        for start in range(0, len(datasets), MAX_DATASETS):
            part = datasets[start : start + MAX_DATASETS]
            found = self._fetch_together("/api/v1/lineage", part, **query)
            if not found:  # only what names them
                entries |= {logged.index: logged for each in part for logged in self.find(each)}
            for document in _list(found, "entries"):
                try:
                    logged = _logged(document)
                    entries[logged.index] = logged
                except UnreadableEntry:
                    unreadable.add(_integer(document.get("index")))
            unreadable.update(map(_integer, _list(found, "unreadable")))
            complete &= found.get("complete") is True
        self._records.note(each.entry for each in entries.values())
        return Lineage([entries[index] for index in sorted(entries)], sorted(unreadable), complete)

    def _ancestry(self, datasets: Sequence[str]) -> Lineage:
        """As `Ledger._ancestry`. A long trail takes several answers, each of which goes on where the last one ended."""
        entries: dict[int, LoggedEntry] = {}
        parents: dict[str, set[str]] = {}
        unreadable, asked, waiting = set[int](), set[str](), [*datasets]
        while waiting:
            answer = self.lineage(waiting, with_descendants=False)
            asked.update(waiting)
            unreadable.update(answer.unreadable)
            for logged in answer.entries:
                entries[logged.index] = logged
                named = logged.entry.named()
                for table in {*named.get("outputs", ())}.difference(named.get("inputs", ())):
                    parents.setdefault(table, set()).update(named["inputs"])
            ancestors = reachable(datasets, lambda table: parents.get(table, ()))
            waiting = [] if answer.complete else sorted(ancestors - asked - parents.keys())
        return Lineage([entries[index] for index in sorted(entries)], sorted(unreadable), True)

    def dataset(self, dataset: str) -> DatasetRecord:
        """The record of a dataset id, checked against that id; `LedgerError` if the log does not hold it."""
        if self._records.get(dataset) is None and len(wanted := self._records.to_fetch(dataset)) > 1:
            self._fetch_records(wanted)
        if (known := self._records.get(dataset)) is not None:
            return known
        found = self._http.json(f"/api/v1/datasets/{dataset}", missing=True)
        if not found:
            raise UnknownDataset(dataset)
        entry = _dataset_entry(found.get("record"))
        if not isinstance(entry, DatasetEntry) or entry.record.id != dataset:
            raise nonsense()
        self._records.note([entry])
        return entry.record

    def records(self, datasets: Sequence[str]) -> list[DatasetRecord]:
        """The records of those among at most `MAX_DATASETS` ids that the log holds, each checked against its id."""
        if missing := [dataset for dataset in datasets if self._records.get(dataset) is None]:
            self._fetch_records(missing)
        return [record for dataset in datasets if (record := self._records.get(dataset))]

    def _fetch_records(self, datasets: Sequence[str]) -> None:
        for record in _list(self._fetch_together("/api/v1/records", datasets), "records"):
            with suppress(UnreadableEntry):  # reported if that one is asked for
                self._records.note([_dataset_entry(record)])

    def has_announced(self, srs_id: str) -> bool:
        """Whether the server named this setup as its own when the client connected. It takes no request."""
        return bool(srs_id) and srs_id == self._announced_setup

    def offered_setup(self) -> OfferedSetup | None:
        """The setup under which the server's clients commit; None if it has none, or a node is too old to send it."""
        if self._newest_format < DELIVERY_FORMAT:
            return None
        if not (shown := self._http.json("/api/v1/setup", missing=True)):
            return None
        key = decode_base64(str(shown.get("verification_key")), "the verification key")
        if srs_id_of(key) != shown.get("srs_id"):
            raise nonsense()
        return OfferedSetup(key, _integer(shown.get("rows")))

    def first_points(self, srs_id: str) -> bytes:
        """The first points of the server's setup, unchecked."""
        return self._http.content(f"/api/v1/setup/{srs_id}/points", timeout=_POINTS_SECONDS)

    def lane_points(self, srs_id: str, depth: int, start: int, end: int) -> bytes:
        """The points of some lanes of one of its grids, unchecked."""
        query = {"depth": depth, "start": start, "end": end}
        return self._http.content(f"/api/v1/setup/{srs_id}/lanes", params=query, timeout=_POINTS_SECONDS)

    def named(self, name: str, limit: int) -> list[DatasetRecord]:
        """The newest tables with a name or an id prefix, the newest first, as the server lists them."""
        self._require_answers()
        listed = self._http.json("/api/v1/names", params={"name": name, "limit": limit})
        entries = map(_dataset_entry, _list(listed, "records"))
        return [entry.record for entry in entries if isinstance(entry, DatasetEntry)]

    def relatives(self, question: Question, start: int, size: int | None) -> RelativesPage:
        """A page of the tables that came from a table, or that it came from, as the server lists them."""
        self._require_answers()
        query = {"direction": question.direction, "column": question.column, "start": start, "size": size}
        params = {name: value for name, value in query.items() if value is not None}
        try:
            page = RelativesPage.model_validate(
                self._http.json(f"/api/v1/datasets/{question.table}/relatives", params=params)
            )
        except ValidationError:
            raise nonsense() from None
        if page.next not in (None, start + MAX_PAGE) or start > MAX_RELATIVES:
            raise nonsense()
        return page

    def _require_answers(self) -> None:
        if self._newest_format < DELIVERY_FORMAT:
            raise LedgerError(
                "The server cannot answer what came from a table.",
                todo="Ask its operator to upgrade every node, or give `zkp trace` the receipts.",
            )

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
        if (offered := self._offered.get((old, new))) is not None:
            return offered
        query = {"old": old} if new is None else {"old": old, "new": new}
        return _hashes(self._http.json("/api/v1/consistency", params=query).get("hashes"))

    def receipt(self, index: int, *, verification_key: bytes | None = None) -> ReceiptFile:
        """The receipt of entry `index`, after it was verified against what is remembered of the log.

        Args:
            index: the entry.
            verification_key: the key of the trusted setup; included if the server does not have it.

        Raises:
            LedgerError: there is no such entry, or the receipt does not hold.
            LedgerInconsistent: it is of another history than the one remembered.
        """
        try:
            receipt = ReceiptFile.parse(self._http.content(f"/api/v1/receipts/{index}"))
        except Refused as refusal:
            if refusal.slug == "not-found":
                self._known.observe(self)  # the log may have shrunk
            raise
        if verification_key is not None:
            receipt = receipt.with_key(verification_key)
        receipt.verify_inclusion()
        if receipt.ledger_key != self.key or receipt.inclusion.index != index:
            raise ReceiptError("The server gave the receipt of another entry, or of another log.")
        self._accept(receipt.checkpoint.encode())
        return receipt

    def _submit(self, batch: Sequence[ClientEntry]) -> list[int]:
        """Append a batch. The answer carries all proofs that the client needs, so it takes one request."""
        seen = self._newest
        listed = b"[" + b",".join(entry.canonical() for entry in batch) + b"]"
        body = canonical_object({"entries": listed, "known_size": b"%d" % seen, **self._key_for(batch)})
        try:
            answer = self._http.json("/api/v1/batches", method="POST", content=body, headers=_JSON)
        except Refused as refusal:
            # A server may be set to take only small bodies.
            if refusal.slug != "too-large":
                raise
            return [self._submit_alone(entry) for entry in batch]
        accepted, evidence = _list(answer, "entries"), answer.get("evidence")
        inclusions = _list(evidence, "inclusions")
        if not isinstance(evidence, dict) or not len(batch) == len(accepted) == len(inclusions):
            raise nonsense()
        note = str(evidence.get("checkpoint")).encode()
        self._offered = {(seen, open_checkpoint(note, self._key).size): _hashes(evidence.get("consistency"))}
        try:
            head = self._accept(note)
        finally:
            self._offered = {}
        indices = [_integer(each.get("index") if isinstance(each, dict) else None) for each in accepted]
        for entry, index, proof in zip(batch, indices, inclusions, strict=True):
            self._verify_inclusion(index, entry.leaf(), head, _hashes(proof))
            self.recent.note_appended(LoggedEntry(index, entry, utc_now()))
            if isinstance(entry, DatasetEntry):
                receipt = self._dataset_receipt(entry, Inclusion.of(index, _hashes(proof)), note)
                self.recent.note_receipt(entry.record.id, receipt)
        self._appended = {leaf_hash(entry.leaf()): index for entry, index in zip(batch, indices, strict=True)}
        self._records.note(batch)
        return indices

    def _dataset_receipt(self, entry: DatasetEntry, inclusion: Inclusion, checkpoint: bytes) -> ReceiptFile:
        """Returns the receipt of a dataset, which needs only what the server answers to its entry."""
        return ReceiptFile(
            version=max(entry.version, entry.record.receipt_version),
            entry=entry,
            datasets=(),
            inclusion=inclusion,
            checkpoint=checkpoint.decode(),
            ledger_key=self.key,
            created=utc_now(),
        )

    def _submit_alone(self, entry: ClientEntry) -> int:
        body = canonical_object({"entry": entry.canonical(), **self._key_for([entry])})
        index = _integer(
            self._http.json("/api/v1/entries", method="POST", content=body, headers=_JSON).get("index")
        )
        self._check_included(index, entry.leaf())
        self._records.note([entry])
        self.recent.note_appended(LoggedEntry(index, entry, utc_now()))
        return index

    def _key_for(self, entries: Sequence[ClientEntry]) -> dict[str, bytes]:
        if self._verification_key is None or not any(isinstance(each, ProofEntry) for each in entries):
            return {}
        return {"verification_key": canonical_json(base64.b64encode(self._verification_key()).decode())}

    def _accept(self, note: bytes) -> Checkpoint:
        """Check a checkpoint that came with an answer against what is remembered."""
        head = open_checkpoint(note, self._key)
        if self._known.observe(self, note) != head:  # a later one was seen meanwhile
            self._known.compare(note, self, vkey=self.key)
        self._newest = max(self._newest, head.size)
        return head

    def _checkpoint(self, query: Mapping[str, int]) -> tuple[bytes, Checkpoint]:
        note = self._http.content("/api/v1/checkpoint", params=query)
        return note, Checkpoint.open(note, self._key)

    def _check_included(self, index: int, leaf: bytes) -> None:
        head = self._known.observe(self)
        path = f"/api/v1/inclusion/{index}?size={head.size}"
        proof = _hashes(self._http.json(path).get("hashes")) if 0 <= index < head.size else []
        self._verify_inclusion(index, leaf, head, proof)

    def _verify_inclusion(self, index: int, leaf: bytes, head: Checkpoint, proof: Sequence[bytes]) -> None:
        try:
            verify_inclusion(index, head.size, leaf_hash(leaf), proof, head.root)
        except LedgerError as error:
            raise LedgerInconsistent(
                f"The server does not hold entry {index} in its log as it says.",
                why=str(error),
                evidence=(self.checkpoint(head.size),),
                todo="Do not rely on it; tell its operator.",
            ) from None

    def _fetch_together(self, path: str, datasets: Sequence[str], **query: str) -> dict[str, Any]:
        """One answer about several datasets. It is empty if it is too large."""
        try:
            return self._http.json(path, missing=True, params={"dataset": list(datasets), **query})
        except AnswerTooLarge:
            return {}

    def _pages(self, path: str, query: Mapping[str, Any], start: int, limit: int | None) -> list[LoggedEntry]:
        found: list[LoggedEntry] = []
        cursor: int | None = start
        page_size = _PAGE
        while cursor is not None and (limit is None or len(found) < limit):
            wanted = page_size if limit is None else min(page_size, limit - len(found))
            try:
                page = self._http.json(path, missing=True, params={**query, "start": cursor, "limit": wanted})
            except AnswerTooLarge:
                if wanted == 1:
                    raise
                page_size = max(1, wanted // 10)
                continue
            listed = _list(page, "entries")
            if page.get("unreadable"):
                raise UnreadableEntry(why="The server's version cannot read it.")
            found += [_logged(each) for each in listed]
            following = page.get("next")
            if following is not None and _integer(following) <= cursor:
                raise nonsense()
            cursor = following
        self._records.note(each.entry for each in found)
        return found


def _pins() -> Path:
    """The user's own list of servers, beside their list of logs."""
    return data_folder() / "servers.json"


def _read_pins(file: Path) -> dict[str, str]:
    pins = json.loads(decode_text(file.read_bytes())) if file.exists() else {}
    if not isinstance(pins, dict):
        raise ValueError
    return pins


def _pin(file: Path, url: str, vkey: str) -> None:
    """Checks that the server shows the same log as it did first, and records it."""
    try:
        pins = _read_pins(file)
        if url not in pins:
            with file_lock(file):
                pins = _read_pins(file)  # another process may have added a server
                pins.setdefault(url, vkey)
                write_atomically(file, json.dumps(pins, indent=1))
    except OSError, ValueError:
        raise LedgerError(
            f"The list of servers {file} cannot be read or written.", todo="Repair it, or move it away."
        ) from None
    if pins[url] != vkey:
        raise LedgerInconsistent(
            f"The server {url} shows another log than before.",
            why=f"It was {str(pins[url]).partition('+')[0]} and is now {vkey.partition('+')[0]}.",
            todo=f"Ask its operator why. To accept the new log, remove the server from {file}."
            " If your token is for another namespace than before, add /namespaces/NAME to the address.",
        )


def _logged(document: object) -> LoggedEntry:
    if not isinstance(document, dict) or not isinstance(document.get("logged_at"), str):
        raise nonsense()
    index, submitter = _integer(document.get("index")), str(document.get("submitter") or "")
    name = str(document.get("submitter_name") or submitter)
    return LoggedEntry(index, _entry(document.get("entry")), document["logged_at"], submitter, name)


def _dataset_entry(record: object) -> StoredEntry:
    return _entry({"version": 1, "kind": "dataset", "record": record})


def _list(document: object, name: str) -> list[Any]:
    listed = document.get(name, []) if isinstance(document, dict) else None
    if not isinstance(listed, list):
        raise nonsense()
    return listed


def _entry(document: object) -> StoredEntry:
    if not isinstance(document, dict):
        raise nonsense()
    with wrap_entry_errors():
        return _ENTRY.validate_json(canonical_json(document))


def _hashes(texts: object) -> list[bytes]:
    if not isinstance(texts, Sequence) or not all(isinstance(each, str) for each in texts):
        raise nonsense()
    return [decode_base64(each, "a proof of the log") for each in texts]


def _integer(value: object) -> int:
    if type(value) is not int:
        raise nonsense()
    return value
