"""Proves statements about committed tables, logs the entries, and issues their receipts."""

from __future__ import annotations

import base64
import time
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from functools import partial
from itertools import chain
from typing import TYPE_CHECKING, Final

from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import EntryTooLarge, LedgerError
from zkp_nb.formats.deliveries import DELIVERY_FORMAT, DeliveryEntry
from zkp_nb.formats.records import (
    MAX_LARGE_ENTRY_BYTES,
    MAX_LEAF_BYTES,
    DatasetEntry,
    DatasetRecord,
    ProofEntry,
    TypeProof,
)
from zkp_nb.ledger import Ledger
from zkp_nb.ledger.endorser import Endorser
from zkp_nb.ledger.log import AnyEntry
from zkp_nb.progress import Progress
from zkp_nb.proving import Task
from zkp_nb.proving.disclosure.gate import Gate
from zkp_nb.proving.project.committed_tables import CommittedTables
from zkp_nb.proving.project.row_order import note_order_origin, unordered_inputs
from zkp_nb.proving.types import TypeProver, blank_proofs
from zkp_nb.receipt import Dataset, Receipt, Timings
from zkp_nb.srs import known_key
from zkp_nb.util.interruption import interruptible, uninterruptible
from zkp_nb.util.version import package_version
from zkp_nb.verification.entries import assumes_types, entry_version
from zkp_nb.verification.known import KnownLogs
from zkp_nb.verification.own_setups import remember_entries
from zkp_nb.verification.verdict import verify_entry

if TYPE_CHECKING:
    from zkp_nb.ledger.remote import RemoteLedger

PROVER: Final = f"zkp-nb/{package_version()}"


def proof_entry(
    task: Task, proofs: Sequence[bytes], type_proofs: tuple[TypeProof, ...], unordered: tuple[str, ...] = ()
) -> ProofEntry:
    """The entry of a task's statement with its proofs."""
    return ProofEntry(
        version=entry_version(task.statement, type_proofs, unordered),
        statement=task.statement.document(),
        proofs=tuple(base64.b64encode(proof).decode() for proof in proofs),
        layouts=task.statement.layouts(task.records),
        prover=PROVER,
        type_proofs=type_proofs,
        unordered=unordered,
    )


class Recorder:
    """The one way in which a project writes to its ledger. An entry is logged before anybody gets its receipt."""

    def __init__(
        self,
        ledger: Ledger | RemoteLedger,
        tables: CommittedTables,
        gate: Gate,
        endorser: Endorser,
        logs: KnownLogs,
    ) -> None:
        self._ledger = ledger
        self._prover = tables.setups
        self._tables = tables
        self._gate = gate
        self.endorser = endorser
        self._logs = logs
        self._types = TypeProver(self._prover, ledger.find)
        self.is_dry = False

    def for_dry_run(self, ledger: Ledger, tables: CommittedTables, gate: Gate) -> Recorder:
        """The recorder of a dry run, which neither verifies nor signs."""
        other = Recorder(ledger, tables, gate, self.endorser, self._logs)
        other.is_dry = True
        return other

    def for_ledger(self, ledger: Ledger, endorser: Endorser) -> Recorder:
        """The recorder of a further ledger of the same project."""
        return Recorder(ledger, self._tables, self._gate, endorser, self._logs)

    def prove(self, statement: Statement, progress: Progress | None) -> Receipt:
        """The receipt of a statement: of its entry if the ledger has one, or else of a new proof."""
        outputs = statement.outputs or statement.inputs
        for logged in self._ledger.find(outputs[0]):
            if isinstance(logged.entry, ProofEntry) and statement.says_the_same(logged.entry.statement):
                if not self._prover.signed.may_rely_on(logged.entry, self._dataset_record(outputs[0]).srs_id):
                    continue
                if logged.entry.unordered and self._is_order_proven_since(logged.entry, statement):
                    continue
                receipt = self.receipt(logged.index)
                if not assumes_types(receipt.file):  # an entry of format version 1 may, and is proven again
                    return receipt
        return self.prove_anew(statement, progress)

    def _is_order_proven_since(self, entry: ProofEntry, statement: Statement) -> bool:
        """Whether an entry is weak because of a row order that a later entry has proven."""
        unordered = unordered_inputs(self._ledger, statement, self._build_task(statement).records)
        return not {*entry.unordered} <= {*unordered}

    def prove_all(self, statements: Sequence[Statement], progress: Progress | None) -> Receipt:
        """Proves a chain of statements in order, if each fits in the log, and returns the last one's receipt."""
        for statement in statements[1:]:  # the first is checked when it is proven
            self._check_entry_size(self._build_task(statement))
        return [self.prove(statement, progress) for statement in statements][-1]

    @uninterruptible
    def prove_anew(self, statement: Statement, progress: Progress | None) -> Receipt:
        """Proves a statement with the type proofs that it needs, and logs it."""
        task = self._build_task(statement)
        self._check_entry_size(task)
        started = time.perf_counter()
        type_proofs = () if self.is_dry else self._types.proofs_for(task, progress)
        proofs = self._prover.prove(task, progress)
        proven = time.perf_counter()
        entry = self._build_entry(task, proofs, type_proofs)
        # Witness tables are logged with their proof, so that a failed proof leaves no records.
        records = [record for record in task.records.values() if record.made_for_a_proof]
        index = self.append(*(DatasetEntry(record=record) for record in records), entry)
        if entry.unordered:
            note_order_origin(self._ledger, self._tables.vault, entry.unordered[0])
        return self.receipt(index, prove=proven - started, verify=time.perf_counter() - proven)

    def _build_task(self, statement: Statement) -> Task:
        named = (*statement.inputs, *statement.outputs, *statement.witnesses)
        return Task(statement, self._ledger.id, {name: self._tables[name] for name in named})

    def _build_entry(
        self, task: Task, proofs: Sequence[bytes], type_proofs: tuple[TypeProof, ...]
    ) -> ProofEntry:
        unordered = unordered_inputs(self._ledger, task.statement, task.records)
        return proof_entry(task, proofs, type_proofs, unordered)

    @interruptible
    def _check_entry_size(self, task: Task) -> None:
        """Refuses, before any proof is made, an entry that the log or a verifier would refuse for its size."""
        self._tables.check_receipt_size(task.tables)
        limit = MAX_LARGE_ENTRY_BYTES if task.statement.format_version > 6 else MAX_LEAF_BYTES
        if len(task.statement.canonical()) <= limit:  # or else compiling it is wasted
            entry = self._build_entry(task, blank_proofs(task), self._types.blanks_for(task))
            self._tables.check_receipt_size(task.tables, entry)
            with suppress(LedgerError):
                entry.leaf()
                return
        raise EntryTooLarge(
            f"The statement and its proofs exceed the {limit:,} bytes of one entry of the log.",
            why="Its size grows with the number of claims, columns, constants and published results.",
            todo="Claim less in one statement.",
        )

    @uninterruptible
    def append(self, *entries: AnyEntry) -> int:
        """Logs them all, after the records that wait for them, and gives the last one's index."""
        named: list[str] = []
        if not isinstance(last := entries[-1], DatasetEntry):
            named = [*chain(*last.named().values())]
            self._tables.check_receipt_size(named, last)
            entries = (*self._tables.unlogged_entries(named), *entries)
        self._gate.check_scope(self._tables[table].record for table in named if table in self._tables)
        self._gate.admit(entries)
        if not isinstance(last, DatasetEntry):
            self._prover.signed.note_own(last)
        extend = partial(self._ledger.extend, entries, verifier=self.verify)
        *_, index = extend() if self.is_dry else self.endorser.signing(entries, extend)
        self._tables.mark_logged(entries)
        if not self.is_dry:
            records = (
                [last.record] if isinstance(last, DatasetEntry) else map(self._dataset_record, named[:1])
            )
            remember_entries((record.srs_id for record in records), entries)
        if not isinstance(last, DatasetEntry) and last.named()["outputs"]:
            self._gate.note_aggregates(last, {table: self._dataset_record(table) for table in named})
        if not self.is_dry and isinstance(self._ledger, Ledger):  # a remote one has done so itself
            self._logs.observe(self._ledger)
        return index

    def log_delivery(self, dataset_ids: Iterable[str]) -> None:
        """Logs that some tables were delivered together, unless a node of the server could not read that."""
        if isinstance(self._ledger, Ledger) or self._ledger._newest_format >= DELIVERY_FORMAT:
            self._ledger.append(DeliveryEntry.of(dataset_ids), verifier=self.verify)
        if isinstance(self._ledger, Ledger):
            self._logs.observe(self._ledger)

    def _dataset_record(self, table: str) -> DatasetRecord:
        return self._tables[table].record if table in self._tables else self._ledger.dataset(table)

    def verify(self, entry: ProofEntry, records: Mapping[str, DatasetRecord]) -> None:
        """Checks an entry before the ledger takes it."""
        if not self.is_dry:
            verify_entry(entry, records, self._prover.verification_key(), self._ledger.id)

    def dataset(self, record: DatasetRecord, seconds: float | None = None) -> Dataset:
        """The dataset of a record, whose commitment took that long. One that waits for its step is logged now."""
        if waiting := self._tables.unlogged_entries([record.id]):
            self.append(*waiting)
        index = self._ledger.index_of(DatasetEntry(record=record))
        assert index is not None
        return Dataset(record, self.receipt(index, commit=seconds))

    def receipt(self, index: int, **seconds: float | None) -> Receipt:
        """The receipt of the entry at an index, with the fields of `Timings`."""
        file = None if isinstance(self._ledger, Ledger) else self._ledger.recent.receipt(index)
        file = file or self._ledger.receipt(index)
        if (
            file.verification_key is None
            and len(file.setups) == 1
            and (key := self.verification_key(*file.setups))
        ):
            file = file.with_key(key)
        if not self.is_dry:
            file = self.endorser.attach(file)
        return Receipt.of(file, Timings(**seconds), self._gate.notes(file))

    def verification_key(self, srs_id: str) -> bytes | None:
        """The verification key of the trusted setup in use, or of an earlier one."""
        if key := known_key(srs_id):  # The prover would load all points of its setup.
            return key
        return self._prover.verification_key() if self._prover.current_id() == srs_id else None
