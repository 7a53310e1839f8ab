"""The log: verifies, appends and signs entries, and produces inclusion and consistency proofs.

The rules, kept in whichever store:
- a proof entry is verified before it is appended, by a function that the caller brings;
- every dataset an entry names is in the log before it;
- the same entry has one index, however often and from wherever it is submitted;
- each transaction ends with a signed checkpoint of the new size, and none is signed unless the stored
  hashes still give the root of the checkpoint before;
- what is handed out (an entry, a proof, a checkpoint) was checked against the last checkpoint.
"""

from __future__ import annotations

import base64
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from types import TracebackType
from typing import Final

from zkp_nb.errors import LedgerError, LedgerInconsistent
from zkp_nb.formats.deliveries import DeliveryEntry
from zkp_nb.formats.leaves import StoredEntry, parse_leaf
from zkp_nb.formats.merkle import leaf_hash, verify_consistency, verify_inclusion
from zkp_nb.formats.note import Checkpoint, open_checkpoint
from zkp_nb.formats.receipt import MAX_STEPS, Inclusion, NamedDataset, ProvenStep, ReceiptFile
from zkp_nb.formats.records import (
    AssertedEntry,
    DatasetEntry,
    DatasetRecord,
    ProofEntry,
    UnreadableEntry,
    utc_now,
)
from zkp_nb.formats.register import RegisterEntry
from zkp_nb.ledger import tree
from zkp_nb.ledger.fsck import CheckReport, check_log
from zkp_nb.ledger.lineage import ancestry_of, lineage_of
from zkp_nb.ledger.published_values import PublishedStore
from zkp_nb.ledger.sqlite import SqliteStore
from zkp_nb.ledger.store import LogReader, LogStore, LogWriter, StoredLeaf
from zkp_nb.storage.sqlite import BUSY_TIMEOUT

AnyEntry = DatasetEntry | ProofEntry | AssertedEntry
"""An entry that has a receipt."""

ClientEntry = AnyEntry | DeliveryEntry
"""An entry that a client can append."""

MAX_BATCH: Final = 256
"""Most entries in one request to a server."""

Verifier = Callable[[ProofEntry, Mapping[str, DatasetRecord]], None]
"""Verifies a proof entry, given the records of the datasets it names by id; raises `ProofRejected`."""


class UnknownDataset(LedgerError):
    """A dataset is named that the log does not hold."""

    def __init__(self, dataset: str) -> None:
        super().__init__(
            f"The dataset {dataset[:12]} is not in this log.",
            todo="Commit it to this ledger first, then try again.",
        )


@dataclass(frozen=True)
class Placed:
    """Where the log holds an entry, and whether this submission appended it."""

    index: int
    new: bool


@dataclass(frozen=True)
class LoggedEntry:
    """An entry and its position in the log.

    Attributes:
        index: its index in the log.
        entry: the entry.
        logged_at: when it was taken, RFC 3339 UTC; not covered by any proof.
        submitter: who submitted it, as a server reports it; empty if unknown. Not covered by any proof.
        submitter_name: the same for people: the label of a key, or the subject of a token.
    """

    index: int
    entry: StoredEntry
    logged_at: str
    submitter: str = ""
    submitter_name: str = ""


@dataclass(frozen=True)
class Lineage:
    """The entries about some datasets, their ancestors and their descendants.

    Attributes:
        entries: ascending.
        unreadable: indices of those that this version cannot parse.
        complete: false if there are more than a lineage holds.
    """

    entries: list[LoggedEntry]
    unreadable: list[int]
    complete: bool


@dataclass(frozen=True)
class _Submission:
    """An entry about to be appended, with everything that is computed from it."""

    entry: StoredEntry
    leaf: bytes
    digest: bytes
    named: dict[str, tuple[str, ...]]
    record: bytes | None  # canonical dataset record or proof entry; the leaf may hold only its hash

    @classmethod
    def of(cls, entry: StoredEntry) -> _Submission:
        leaf = entry.leaf()
        if isinstance(entry, DatasetEntry):
            record = entry.record.canonical()
            return cls(entry, leaf, leaf_hash(leaf), {"dataset": (entry.record.id,)}, record)
        return cls(entry, leaf, leaf_hash(leaf), entry.named(), entry.canonical())

    def datasets(self) -> list[str]:
        """Ids of the datasets that the entry names, each once, in its order."""
        if isinstance(self.entry, DeliveryEntry):
            return list(self.entry.tables)
        return list(dict.fromkeys(dataset for ids in self.named.values() for dataset in ids))

    def mentions(self) -> set[tuple[str, str]]:
        """(dataset id, role) pairs of the entry."""
        return {(dataset, role) for role, ids in self.named.items() for dataset in ids}

    def stored_at(self, index: int, now: str) -> StoredLeaf:
        """The entry in the form that the store keeps."""
        # A leaf that holds its record is longer than the record; one that holds only the hash is shorter.
        beside = self.record if self.record is not None and len(self.leaf) < len(self.record) else None
        return StoredLeaf(index, self.digest, self.leaf, beside, now)


class Ledger:
    """A transparency log. Safe to use from several threads and processes at once."""

    def __init__(self, store: LogStore, published: PublishedStore | None = None) -> None:
        self._store = store
        self.published = published

    @classmethod
    def open(cls, path: str | Path, *, busy_timeout: float = BUSY_TIMEOUT) -> Ledger:
        """Open the embedded ledger in this file, or make a new one.

        Raises:
            LedgerError: the file cannot be made or opened, is damaged, or is something else.
        """
        return cls(
            SqliteStore(Path(path), busy_timeout=busy_timeout), PublishedStore(Path(path).absolute().parent)
        )

    def __enter__(self) -> Ledger:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.close()

    def __repr__(self) -> str:
        return f"Ledger({self.id!r})"

    def close(self) -> None:
        """Release the store."""
        self._store.close()

    @property
    def id(self) -> str:
        """Name of the log: origin line of its checkpoints, and the context bound into its proofs."""
        return self._store.key.name

    @property
    def key(self) -> str:
        """Public key of the log, as a vkey."""
        return str(self._store.key)

    @property
    def size(self) -> int:
        """Number of entries."""
        with self._store.reading() as reader:
            return reader.size()

    def append(self, entry: ClientEntry, *, verifier: Verifier) -> int:
        """Append one entry; see `extend`. Returns its index."""
        return self.extend([entry], verifier=verifier)[0]

    def extend(self, entries: Sequence[ClientEntry], *, verifier: Verifier) -> tuple[int, ...]:
        """Append entries in one commit, all or none. Durable when this returns.

        An entry that is already in the log keeps its index. An entry may name datasets that precede it in the
        same call.

        Returns:
            The index of each entry.

        Raises:
            ProofRejected: raised by `verifier` about a proof; nothing was appended.
            LedgerError: an entry is too large or names a dataset that is not in the log, or the
                store cannot be written.
            LedgerInconsistent: the stored log contradicts its last checkpoint; nothing more is signed.
        """
        submissions = [_Submission.of(entry) for entry in entries]
        self._verify_new(submissions, verifier)  # outside of the transaction: others may append meanwhile
        return tuple(placed.index for placed in self._commit(submissions, ()))

    def extend_verified(self, entries: Sequence[ClientEntry], submitters: Sequence[str]) -> list[Placed]:
        """As `extend`, for entries that passed `verify_all`. The same commit records who submitted each."""
        return self._commit([_Submission.of(entry) for entry in entries], submitters)

    def verify(self, entry: ClientEntry, *, verifier: Verifier) -> None:
        """Verify an entry as `append` would; one that is already in the log was verified when it was
        appended.

        Raises:
            ProofRejected: raised by `verifier`.
            LedgerError: the entry is too large or names a dataset that is not in the log.
        """
        self.verify_all([entry], verifier=verifier)

    def verify_all(self, entries: Sequence[ClientEntry], *, verifier: Verifier) -> None:
        """Verify entries as `extend` would; see `verify`."""
        self._verify_new([_Submission.of(entry) for entry in entries], verifier)

    def index_of(self, entry: ClientEntry) -> int | None:
        """The index of exactly this entry; None if it is not in the log."""
        with self._store.reading() as reader:
            return reader.index_of(leaf_hash(entry.leaf()))

    def entry(self, index: int) -> LoggedEntry:
        """The entry at `index`; `LedgerError` where there is none."""
        with self._store.reading() as reader:
            return _logged(_leaf_at(reader, index))

    def entries(self, start: int = 0, limit: int = 100) -> list[LoggedEntry]:
        """At most `limit` entries from index `start`, ascending."""
        with self._store.reading() as reader:
            return [_logged(leaf) for leaf in reader.leaves(start, limit)]

    def find(self, dataset: str, roles: Collection[str] = ()) -> list[LoggedEntry]:
        """Entries, ascending, that name the dataset id: its history.

        Args:
            dataset: the id.
            roles: some of "dataset", "inputs", "outputs", "witnesses"; empty for any.
        """
        with self._store.reading() as reader:
            return [_logged(_leaf_at(reader, index)) for index in reader.naming(dataset, roles)]

    def lineage(self, datasets: Sequence[str], *, with_descendants: bool = True) -> Lineage:
        """The entries about these dataset ids, what they came from and what came from them, however old."""
        with self._store.reading() as reader:
            return _lineage(reader, *lineage_of(reader, datasets, with_descendants=with_descendants))

    def _ancestry(self, datasets: Sequence[str]) -> Lineage:
        """As `lineage`, without what came from them, and without a limit."""
        with self._store.reading() as reader:
            return _lineage(reader, ancestry_of(reader, datasets), complete=True)

    def dataset(self, dataset: str) -> DatasetRecord:
        """The record of a dataset id; `LedgerError` where the log does not hold it."""
        with self._store.reading() as reader:
            return self._record(reader, dataset)[1]

    def checkpoint(self, size: int | None = None) -> bytes:
        """The signed checkpoint of the log now, or the one signed at `size`.

        Raises:
            LedgerError: none was signed at that size.
            LedgerInconsistent: the stored log contradicts its last checkpoint.
        """
        with self._store.reading() as reader:
            self._head(reader)
            return self._checkpoint(reader, size)

    def inclusion(self, index: int, size: int | None = None) -> list[bytes]:
        """Inclusion proof of entry `index` in the log of `size` entries (now, where None)."""
        with self._store.reading() as reader:
            head = self._head(reader)
            return self._inclusion(reader, index, head if size is None else self._head_at(reader, size, head))

    def consistency(self, old: int, new: int | None = None) -> list[bytes]:
        """Proof that the log of `old` entries is a prefix of the log of `new` (the current size if None)."""
        with self._store.reading() as reader:
            head = self._head(reader)
            later = head if new is None else self._head_at(reader, new, head)
            earlier = self._head_at(reader, old, later)
            proof = tree.consistency_proof(earlier.size, later.size, reader.hashes)
            verify_consistency(earlier.size, later.size, earlier.root, later.root, proof)
            return proof

    def evidence(self, indices: Sequence[int], old: int) -> tuple[bytes, list[bytes], list[list[bytes]]]:
        """The current checkpoint, its consistency proof from size `old`, and inclusion proofs of entries.

        The consistency proof is empty if the log is smaller than `old`, which the checkpoint then shows.
        """
        with self._store.reading() as reader:
            head = self._head(reader)
            consistency = tree.consistency_proof(min(old, head.size), head.size, reader.hashes)
            inclusions = [self._inclusion(reader, index, head) for index in indices]
            return self._checkpoint(reader, None), consistency, inclusions

    def receipt(self, index: int, *, verification_key: bytes | None = None) -> ReceiptFile:
        """The receipt of entry `index`, against the current checkpoint.

        Args:
            index: the entry.
            verification_key: the key of the trusted setup; included so that a reader without it can verify.

        Raises:
            LedgerError: there is no such entry.
        """
        with self._store.reading() as reader:
            head = self._head(reader)
            entry = _logged(_leaf_at(reader, index)).entry
            if isinstance(entry, RegisterEntry):
                raise LedgerError(f"Entry {index} belongs to the register, and has no receipt.")
            if isinstance(entry, DeliveryEntry):
                raise LedgerError(f"Entry {index} records a delivery, and has no receipt.")
            steps = self._steps(reader, entry)
            datasets = []
            if not isinstance(entry, DatasetEntry):
                named = [_Submission.of(each).datasets() for each in (*steps.values(), entry)]
                for dataset in dict.fromkeys(each for ids in named for each in ids):
                    place, record = self._record(reader, dataset)
                    inclusion = Inclusion.of(place, self._inclusion(reader, place, head))
                    datasets.append(NamedDataset(record=record, inclusion=inclusion))
            setup = None if verification_key is None else base64.b64encode(verification_key).decode()
            records = (
                [entry.record] if isinstance(entry, DatasetEntry) else [each.record for each in datasets]
            )
            versions = [each.version for each in (entry, *steps.values())]
            receipt = ReceiptFile(
                version=max(*versions, *(each.receipt_version for each in records)),
                entry=entry,
                steps=tuple(
                    ProvenStep(
                        entry=step, inclusion=Inclusion.of(place, self._inclusion(reader, place, head))
                    )
                    for place, step in steps.items()
                ),
                datasets=tuple(datasets),
                inclusion=Inclusion.of(index, self._inclusion(reader, index, head)),
                checkpoint=self._checkpoint(reader, None).decode(),
                ledger_key=self.key,
                verification_key=setup,
                created=utc_now(),
            )
        receipt.verify_inclusion()
        return self.published.attach(receipt) if self.published else receipt

    def check(self) -> CheckReport:
        """Read the whole log again: every leaf, hash, checkpoint and index of it.

        Raises:
            LedgerError: something stored is damaged.
            LedgerInconsistent: a signed checkpoint does not agree with the entries.
        """
        self._store.check_storage()
        with self._store.reading() as reader:
            return check_log(reader, self._store.key)

    def _commit(self, submissions: Sequence[_Submission], submitters: Sequence[str]) -> list[Placed]:
        with self._store.writing() as writer:
            return self._write(writer, submissions, submitters)

    def _append_within(
        self, writer: LogWriter, entries: Sequence[RegisterEntry], submitter: str
    ) -> list[Placed]:
        """Appends in the transaction in which the register applied its rules."""
        return self._write(writer, [*map(_Submission.of, entries)], [submitter] * len(entries))

    def _write(
        self, writer: LogWriter, submissions: Sequence[_Submission], submitters: Sequence[str]
    ) -> list[Placed]:
        before, now = self._head(writer).size, utc_now()
        digests = [each.digest for each in submissions]
        if submitters:  # a server's store; a user's own need not have its methods
            indices = writer.indices_of(digests)
        else:
            indices = {each: at for each in digests if (at := writer.index_of(each)) is not None}
        places, added = list[Placed](), list[bytes]()
        for submission in submissions:
            new = submission.digest not in indices
            if new:
                indices[submission.digest] = index = before + len(added)
                writer.add(submission.stored_at(index, now), submission.mentions())
                added.append(submission.digest)
            places.append(Placed(indices[submission.digest], new))
        if added:
            size = before + len(added)
            writer.add_hashes(tree.stored_count(before), tree.hashes_to_append(before, added, writer.hashes))
            if submitters:
                submitted = zip(places, submitters, strict=True)
                writer.add_submitters([(placed.index, who) for placed, who in submitted if placed.new])
            head = Checkpoint(self.id, size, tree.root(size, writer.hashes))
            writer.seal(size, self._store.signer().sign(head.text()))
        return places

    def _verify_new(self, submissions: Sequence[_Submission], verifier: Verifier) -> None:
        to_verify: list[tuple[ProofEntry, dict[str, DatasetRecord]]] = []
        with self._store.reading() as reader:
            known: dict[str, DatasetRecord] = {}
            for submission in submissions:
                entry = submission.entry
                if isinstance(entry, DatasetEntry):
                    known[entry.record.id] = entry.record
                elif reader.index_of(submission.digest) is None:
                    named = submission.datasets()
                    known |= {each: self._record(reader, each)[1] for each in named if each not in known}
                    records = {each: known[each] for each in named}
                    if isinstance(entry, ProofEntry):
                        to_verify.append((entry, records))
        for entry, records in to_verify:
            verifier(entry, records)

    def _head(self, reader: LogReader) -> Checkpoint:
        """The last checkpoint, after checking that the stored hashes give its root."""
        note = reader.checkpoint()
        if note is not None:
            head = open_checkpoint(note, self._store.key)
            if head.size == reader.size() and tree.root(head.size, reader.hashes) == head.root:
                return head
        raise LedgerInconsistent(
            "The ledger contradicts the last checkpoint it signed.",
            evidence=() if note is None else (note,),
            why="Its file was damaged or changed from outside; nothing more is signed.",
            todo="Keep a copy of the file, run a full check of the ledger, and restore it from a backup.",
        )

    def _head_at(self, reader: LogReader, size: int, newest: Checkpoint) -> Checkpoint:
        if not 0 <= size <= newest.size:
            raise LedgerError(f"The size {size} is not one that the log of {newest.size} entries has had.")
        return Checkpoint(self.id, size, tree.root(size, reader.hashes))

    def _checkpoint(self, reader: LogReader, size: int | None) -> bytes:
        note = reader.checkpoint(size)
        if note is None:
            raise LedgerError(f"No checkpoint was signed when the log had {size} entries.")
        return note

    def _inclusion(self, reader: LogReader, index: int, head: Checkpoint) -> list[bytes]:
        leaf = _leaf_at(reader, index)
        if index >= head.size:
            raise LedgerError(f"Entry {index} was not yet in the log of {head.size} entries.")
        proof = tree.inclusion_proof(index, head.size, reader.hashes)
        verify_inclusion(index, head.size, leaf_hash(leaf.leaf), proof, head.root)
        return proof

    def _steps(self, reader: LogReader, entry: AnyEntry) -> dict[int, ProofEntry]:
        """The steps that made an entry's intermediate tables, by index, the first step first."""
        found: dict[int, ProofEntry] = {}
        waiting = [entry]
        while waiting and len(found) < MAX_STEPS:
            for dataset in waiting.pop().named().get("inputs", ()):
                if self._record(reader, dataset)[1].made_for_a_proof:
                    made = (_logged(_leaf_at(reader, at)) for at in reader.naming(dataset, ("outputs",)))
                    proven = {each.index: each.entry for each in made if isinstance(each.entry, ProofEntry)}
                    # The first proof is as good as the next, unless only a later one carries type proofs.
                    for index in sorted(proven, key=lambda at: -proven[at].version)[:1]:
                        if index not in found:
                            found[index] = proven[index]
                            waiting.append(proven[index])
        return _in_order(found)

    def _record(self, reader: LogReader, dataset: str) -> tuple[int, DatasetRecord]:
        for index in reader.naming(dataset, ("dataset",)):
            entry = _logged(_leaf_at(reader, index)).entry
            if isinstance(entry, DatasetEntry) and entry.record.id == dataset:
                return index, entry.record
        raise UnknownDataset(dataset)


def _in_order(steps: Mapping[int, ProofEntry]) -> dict[int, ProofEntry]:
    """Steps by index, except that each follows those that produced its inputs, which may have been proven
    again later.
    """
    waiting, ordered = dict(sorted(steps.items())), {}
    while waiting:
        made = {each: at for at, step in waiting.items() for each in step.named()["outputs"]}
        ready = (
            at
            for at, step in waiting.items()
            if all(made.get(each, at) == at for each in step.named()["inputs"])
        )
        index = next(ready, min(waiting))
        ordered[index] = waiting.pop(index)
    return ordered


def _lineage(reader: LogReader, indices: Sequence[int], complete: bool) -> Lineage:
    entries, unreadable = [], []
    for index in indices:
        try:
            entries.append(_logged(_leaf_at(reader, index)))
        except UnreadableEntry:
            unreadable.append(index)
    return Lineage(entries, unreadable, complete)


def _leaf_at(reader: LogReader, index: int) -> StoredLeaf:
    leaves = reader.leaves(index, 1) if index >= 0 else []
    if not leaves or leaves[0].index != index:
        raise LedgerError(f"There is no entry {index} in the log; it has {reader.size()} entries, from 0.")
    return leaves[0]


def _logged(leaf: StoredLeaf) -> LoggedEntry:
    return LoggedEntry(leaf.index, parse_leaf(leaf.leaf, leaf.record), leaf.logged_at)
