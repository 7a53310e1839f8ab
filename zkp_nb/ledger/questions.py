"""Asks a ledger what came from a table, or what that table came from, and verifies the answer.

Each listed table, its grade and its columns follow from receipts that are verified here. A server can still leave
out tables, steps and deliveries, and its names and dates have no proof.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from itertools import pairwise
from typing import TYPE_CHECKING, Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, first_few, listed
from zkp_nb.errors import LedgerError, LedgerInconsistent
from zkp_nb.formats.deliveries import DeliveryEntry
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.formats.records import DatasetEntry, DatasetRecord
from zkp_nb.ledger.log import Ledger
from zkp_nb.ledger.names import ID_PREFIX, create_name_index, entries_named, index_next_names
from zkp_nb.ledger.relatives import (
    MAX_PAGE,
    Direction,
    Question,
    Relative,
    RelativesPage,
    check_column,
    grade_relative,
    relatives_page,
)
from zkp_nb.progress import Progress
from zkp_nb.srs import known_key
from zkp_nb.util.graphs import reachable
from zkp_nb.verification.auditing.versions import split_version
from zkp_nb.verification.flow.versions import appends_to
from zkp_nb.verification.provenance import Trace, trace
from zkp_nb.verification.provenance.words import why_unproven
from zkp_nb.verification.reservations import Allow
from zkp_nb.verification.verifiers import Verifier

if TYPE_CHECKING:
    from zkp_nb.ledger.remote import RemoteLedger

MAX_NAMESAKES: Final = 1_000
"""The most tables of one name that can be versions of each other."""

_NAMED_IN_AN_ERROR: Final = 5


@dataclass(frozen=True)
class Relatives(Sequence[Relative]):
    """The tables that came from a table, or that it came from, the nearest first.

    Attributes:
        table: the record of the table that was asked about.
        trace: the verified receipts of the steps between them. Its `reservations` say what is left to trust.
    """

    table: DatasetRecord = field(repr=False)
    question: Question
    tables: tuple[Relative, ...]
    trace: Trace = field(repr=False)

    def __len__(self) -> int:
        return len(self.tables)

    def __getitem__(self, place: int) -> Relative:  # type: ignore[override]
        return self.tables[place]


@dataclass(frozen=True)
class Asker:
    """Somebody who asks a ledger, with the options of `zkp_nb.verify` for its receipts."""

    ledger: Ledger | RemoteLedger
    verifier: Verifier = "auto"
    ledger_keys: Collection[str] = ()
    allow: Allow = ()
    progress: Progress | None = None

    def relatives(self, name: str, direction: Direction, column: str | None = None) -> Relatives:
        """Returns the relatives of the table with a name, an id, or at least 16 digits of one.

        Raises:
            LedgerError: no table matches or several do, or the answer exceeds a limit.
            LedgerInconsistent: the receipts do not bear the answer out.
        """
        record = self.table(name)
        check_column(record, column)
        return self._relatives_of(record, Question(record.id, direction, column))

    def table(self, name: str) -> DatasetRecord:
        """Returns the table with a name or an id prefix. Of several versions, the name means the newest."""
        namesakes = self._namesakes(name)
        if not namesakes:
            raise LedgerError(
                f"The ledger has no table {fence(name)}.", todo="`zkp log` lists its newest tables."
            )
        if len(namesakes) == 1 or (len(namesakes) <= MAX_NAMESAKES and self._are_versions(namesakes)):
            return namesakes[0]
        count = f"over {MAX_NAMESAKES:,}" if len(namesakes) > MAX_NAMESAKES else f"{len(namesakes):,}"
        newest = [f"{record.id[:16]} ({count_of(record.n_rows, 'row')})" for record in namesakes]
        raise LedgerError(
            f"{fence(name)} is ambiguous: it matches {count} tables that are not versions of one table.",
            why=f"They are, the newest first, {listed(first_few(newest, _NAMED_IN_AN_ERROR))}.",
            todo="Name one by its id.",
        )

    def _namesakes(self, name: str) -> list[DatasetRecord]:
        if isinstance(self.ledger, Ledger):
            records = _stored_namesakes(self.ledger, name)
        else:
            records = self.ledger.named(name, MAX_NAMESAKES + 1)
        is_prefix = ID_PREFIX.fullmatch(name)
        # A name that looks like an id must not stand in for the table with that id.
        if is_prefix:
            return [record for record in records if record.id.startswith(name)]
        return [record for record in records if name in (record.name, split_version(record.name)[0])]

    def _are_versions(self, namesakes: Sequence[DatasetRecord]) -> bool:
        """Whether each table, the newest first, has a proven append from the next."""
        if any(later.n_rows <= earlier.n_rows for later, earlier in pairwise(namesakes)):
            return False
        newest = namesakes[0]
        verified = self._relatives_of(newest, Question(newest.id, "ancestors")).trace
        steps = [step.statement for step in verified.order.changes if step.statement and not step.doubt]
        pairs = pairwise(record.id for record in namesakes)
        return all(appends_to(steps, verified.records, later, earlier) for later, earlier in pairs)

    def _relatives_of(self, record: DatasetRecord, question: Question) -> Relatives:
        pages = [*self._pages(question)]
        verified = self._verified(sorted({index for page in pages for index in page.entries}))
        related = _related_ids(verified, question)
        tables = []
        for stated in (table for page in pages for table in page.tables):
            if stated.id not in related:
                raise _not_borne_out(
                    f"No receipt relates the table {stated.id[:16]} to {fence(record.name)}."
                )
            self._check_deliveries(stated)
            graded, own = grade_relative(verified, question, stated.id), verified.records[stated.id]
            proven = {"name": own.name, "rows": own.n_rows, "grade": graded.grade, "columns": graded.columns}
            tables.append(stated.model_copy(update=proven))
        return Relatives(record, question, tuple(tables), verified)

    def _pages(self, question: Question) -> Iterator[RelativesPage]:
        start: int | None = 0
        size = None
        while start is not None:
            if isinstance(self.ledger, Ledger):
                page = relatives_page(self.ledger, question, start, MAX_PAGE, size, with_submitters=False)
            else:
                page = self.ledger.relatives(question, start, size)
            yield page
            start, size = page.next, page.size

    def _verified(self, indices: Sequence[int]) -> Trace:
        receipts: dict[str, ReceiptFile] = {}
        for index in indices:
            if self.progress:
                self.progress("fetching receipts", len(receipts), len(indices))
            receipts[f"entry {index}"] = _with_known_key(self.ledger.receipt(index))
        verified = trace(receipts, verifier=self.verifier, ledger_keys=self.ledger_keys, allow=self.allow)
        if not all(receipt.verdict.valid for receipt in verified.receipts):
            raise _not_borne_out(why_unproven(verified, allow_asserted=True))
        return verified

    def _check_deliveries(self, table: Relative) -> None:
        for delivery in table.deliveries:
            entry = self.ledger.entry(delivery.index).entry
            if not (isinstance(entry, DeliveryEntry) and table.id in entry.tables):
                raise _not_borne_out(f"Entry {delivery.index:,} is no delivery of the table {table.id[:16]}.")


def _stored_namesakes(ledger: Ledger, name: str) -> list[DatasetRecord]:
    with ledger._store.writing() as writer:
        create_name_index(writer)
    while index_next_names(ledger._store):
        pass
    return named_records(ledger, name, MAX_NAMESAKES + 1)


def named_records(ledger: Ledger, name: str, limit: int) -> list[DatasetRecord]:
    """Returns the records of the newest tables with a name or an id prefix, the newest first."""
    with ledger._store.reading() as reader:
        indices = entries_named(reader, name, limit)
    entries = (ledger.entry(index).entry for index in indices)
    return [entry.record for entry in entries if isinstance(entry, DatasetEntry)]


def _related_ids(verified: Trace, question: Question) -> Collection[str]:
    onward: dict[str, list[str]] = {}
    for change in verified.order.changes:
        near, far = change.inputs, change.outputs
        if question.direction == "ancestors":
            near, far = far, near
        for table in near:
            onward.setdefault(table, []).extend(far)

    def neighbours(table: str) -> Iterable[str]:
        return onward.get(table, ())

    return reachable([question.table], neighbours)


def _with_known_key(receipt: ReceiptFile) -> ReceiptFile:
    """A project's own ledger keeps no verification keys."""
    if receipt.verification_key is None and len(receipt.setups) == 1 and (key := known_key(*receipt.setups)):
        return receipt.with_key(key)
    return receipt


def _not_borne_out(why: str) -> LedgerInconsistent:
    return LedgerInconsistent(
        "The ledger's receipts do not bear its answer out.",
        why=why,
        todo="Do not rely on it; tell its operator.",
    )
