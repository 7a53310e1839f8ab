"""Lists the tables that came from a table, or that it came from, a page at a time.

A table's *relatives* are its descendants or its ancestors. They are found through the log's index, nearest first, so
the time of an answer depends on its own size and not on the log's. A ledger trusts its own entries. A client checks
the same answer against their receipts, in `ledger.questions`.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator, Mapping, Sequence
from itertools import chain, islice
from typing import Final, Literal, NamedTuple

from pydantic import BaseModel, ConfigDict

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import LedgerError
from zkp_nb.formats.deliveries import DELIVERY_ROLE, delivery_key
from zkp_nb.formats.records import AssertedEntry, DatasetEntry, DatasetRecord, ProofEntry
from zkp_nb.ledger.lineage import ancestry_of
from zkp_nb.ledger.log import Ledger, LoggedEntry
from zkp_nb.ledger.store import LogReader
from zkp_nb.verification.flow.steps import reached_by_column
from zkp_nb.verification.logged_edges import EntryOrder, LoggedEdges
from zkp_nb.verification.provenance import Trace
from zkp_nb.verification.trails.grading import grade_trail, sources_of

type Direction = Literal["descendants", "ancestors"]

MAX_PAGE: Final = 100
MAX_RELATIVES: Final = 10_000
"""The most tables in all pages of one answer."""

MAX_ENTRIES: Final = 5_000
"""The most entries behind the grades of one page."""

_MAX_DELIVERIES: Final = 20


class AnswerTooLong(LedgerError):
    """A question about relatives exceeds a limit."""


class Question(NamedTuple):
    """Asks for the relatives of the table with an id, or only for the descendants that depend on one column."""

    table: str
    direction: Direction
    column: str | None = None


class Logged(BaseModel):
    """An entry of the log. Its time and its submitter are the ledger's word, and the submitter may be empty."""

    model_config = ConfigDict(frozen=True)

    index: int
    logged_at: str
    submitter: str


class Relative(BaseModel):
    """A table in an answer.

    Attributes:
        grade: of all steps that lead to it, as on its card. Steps before the table that was asked about do not count.
        columns: those that depend on the column that was asked about; None if none was.
        made: the entry of its last step, or for a source that of its commitment.
        deliveries: the newest twenty that hold it.
    """

    model_config = ConfigDict(frozen=True)

    id: str
    name: str
    rows: int
    grade: Literal["committed", "asserted", "weak", "proven"]
    columns: tuple[str, ...] | None
    made: Logged
    deliveries: tuple[Logged, ...]


class RelativesPage(BaseModel):
    """Relatives, the nearest first.

    Attributes:
        entries: the indices of the steps and facts whose receipts bear the page out.
        size: of the log that was read. Later pages must name it, so that new entries shift none.
        next: the `start` of the following page; None after the last. A page may be empty before that.
    """

    tables: list[Relative]
    entries: list[int]
    size: int
    next: int | None


class Graded(NamedTuple):
    """What the steps say about a relative. `entry` is the label of its last step, or "" for a source."""

    grade: Literal["committed", "asserted", "weak", "proven"]
    columns: tuple[str, ...] | None
    entry: str


def grade_relative(trace: Trace, question: Question, table: str) -> Graded:
    """Grades a relative, given all steps that lead to it."""
    cut = [question.table] if question.direction == "descendants" else []
    trail = grade_trail(trace, [table], sources_of(trace, [table], cut))
    (graded,) = trail.frames
    columns = None
    if question.column is not None:
        columns = tuple(column.name for column in graded.record.data_columns)
        # It may have a second derivation, which does not lead to that table. Then every column may depend on it.
        if any(other.id == question.table for other in trail.tables):
            steps = [(step.statement, step.inputs, step.outputs) for step in trail.steps]
            reached = reached_by_column(steps, trace.records, (question.table, question.column))
            columns = tuple(name for name in columns if (table, name) in reached)
    return Graded(trail.grade, columns, graded.steps[-1].receipts[0] if graded.steps else "")


def check_column(record: DatasetRecord, column: str | None) -> None:
    """Raises `LedgerError` if a table lacks the column that a question names."""
    names = [own.name for own in record.data_columns]
    if column is not None and column not in names:
        raise LedgerError(
            f"{fence(record.name)} has no column {fence(column)}.",
            todo=f"Choose from {', '.join(map(fence, names[:24]))}.",
        )


def relatives_page(
    ledger: Ledger, question: Question, start: int, limit: int, size: int | None, *, with_submitters: bool
) -> RelativesPage:
    """Returns a page of the answer to a question.

    Args:
        size: of the first page; None for that page itself.
        with_submitters: the ledger is a server's, and the reader may see who wrote to it.

    Raises:
        UnknownDataset: the log does not hold the table.
        AnswerTooLong: the answer exceeds a limit.
    """
    if start + limit > MAX_RELATIVES:
        raise AnswerTooLong(
            f"The table has more than {MAX_RELATIVES:,} relatives.", todo="Ask about a nearer table."
        )
    with ledger._store.reading() as reader:
        size = reader.size() if size is None else min(size, reader.size())
        walked = [*islice(_relatives(reader, question, size), start, start + limit + 1)]
        tables = walked[:limit]
        is_downward = question.direction == "descendants"
        ends, stop = (tables, [question.table]) if is_downward else ([question.table], [])
        indices = sorted({*ancestry_of(reader, ends, stop), *reader.naming(question.table, ("dataset",))})
        deliveries = {table: reader.naming(delivery_key(table), (DELIVERY_ROLE,)) for table in tables}
    if len(indices) > MAX_ENTRIES:
        raise AnswerTooLong(
            f"The trails of these tables have more than {MAX_ENTRIES:,} entries.",
            todo="Ask about a nearer table.",
        )
    ledger.dataset(question.table)
    entries = {index: ledger.entry(index) for index in indices}
    trace = _trace_of(ledger, entries)
    commitments = {
        logged.entry.record.id: index
        for index, logged in entries.items()
        if isinstance(logged.entry, DatasetEntry)
    }
    relatives = []
    for table in tables:
        record = trace.records[table]
        if record.made_for_a_proof:
            continue
        graded = grade_relative(trace, question, table)
        if graded.columns == ():
            continue
        made = int(graded.entry) if graded.entry else commitments[table]
        made_entry, *delivered = _logged(
            ledger, [made, *deliveries[table][-_MAX_DELIVERIES:]], with_submitters=with_submitters
        )
        relatives.append(
            Relative(
                id=table,
                name=record.name,
                rows=record.n_rows,
                grade=graded.grade,
                columns=graded.columns,
                made=made_entry,
                deliveries=tuple(delivered),
            )
        )
    steps = [index for index, logged in entries.items() if not isinstance(logged.entry, DatasetEntry)]
    return RelativesPage(
        tables=relatives, entries=steps, size=size, next=start + limit if len(walked) > limit else None
    )


def _relatives(reader: LogReader, question: Question, size: int) -> Iterator[str]:
    """Yields the ids breadth first, in an order that the first `size` entries fix."""
    role, onward = ("inputs", "outputs") if question.direction == "descendants" else ("outputs", "inputs")
    seen, waiting = {question.table}, deque([question.table])
    while waiting:
        for index in reader.naming(waiting.popleft(), (role,)):
            if index >= size:
                break
            for table, its_role in sorted(reader.mentions(index)):
                if its_role == onward and table not in seen:
                    seen.add(table)
                    waiting.append(table)
                    yield table


def _trace_of(ledger: Ledger, entries: Mapping[int, LoggedEntry]) -> Trace:
    records = {
        logged.entry.record.id: logged.entry.record
        for logged in entries.values()
        if isinstance(logged.entry, DatasetEntry)
    }
    edges = []
    for index, logged in entries.items():
        if isinstance(logged.entry, ProofEntry | AssertedEntry):
            named = chain(*logged.entry.named().values())
            own = {table: records.get(table) or ledger.dataset(table) for table in named}
            records |= own
            edges.append(LoggedEdges(str(index), logged.entry, own))
    ordering = EntryOrder()
    order = ordering.of(edges, records)
    return Trace((), records, ordering.names, order)


def _logged(ledger: Ledger, indices: Sequence[int], *, with_submitters: bool) -> list[Logged]:
    with ledger._store.reading() as reader:
        submitters = reader.submitter_names(indices) if with_submitters else {}
        return [
            Logged(
                index=index,
                logged_at=reader.leaves(index, 1)[0].logged_at,
                submitter=submitters.get(index, ""),
            )
            for index in indices
        ]
