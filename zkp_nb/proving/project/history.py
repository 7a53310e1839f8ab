"""Reads a project's ledger: its latest entries, and the receipts that name a dataset."""

from __future__ import annotations

from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING, Literal

from zkp_nb.circuits.exactness import weaknesses
from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import StatementError
from zkp_nb.formats.records import DatasetEntry, ProofEntry
from zkp_nb.ledger import Ledger, LoggedEntry
from zkp_nb.ledger.listing import Unreadable, listing
from zkp_nb.proving.project.workspace import Workspace
from zkp_nb.receipt import Dataset, Receipt
from zkp_nb.verification.outcome import why_no_proof
from zkp_nb.verification.register.wording import event_sentence
from zkp_nb.verification.verdict import Status, asserted_reason, sentence_of, status_of

if TYPE_CHECKING:
    from zkp_nb.ledger.remote import RemoteLedger


@dataclass(frozen=True)
class LogLine:
    """One entry of the ledger, for people. `submitter` is the word of a server, and empty without one."""

    index: int
    when: str
    status: Status | Literal["filed", "delivered", "unreadable"]
    sentence: str
    exact: bool = False
    reason: str = ""
    submitter: str = ""

    @property
    def text(self) -> str:
        """The sentence, and why an asserted step has no proof."""
        return " ".join([self.sentence, *why_no_proof(self.reason)])


def latest_log_lines(ledger: Ledger | RemoteLedger, limit: int) -> list[LogLine]:
    """See `Project.log`."""
    lines = listing(ledger, max(0, ledger.size - limit), limit, partial(_log_line, ledger))
    return [
        LogLine(line.index, line.logged_at, "unreadable", line.reason)
        if isinstance(line, Unreadable)
        else line
        for line in reversed(lines)
        if line is not None
    ]


def _log_line(ledger: Ledger | RemoteLedger, logged: LoggedEntry) -> LogLine | None:
    entry, named = logged.entry, logged.entry.named()
    if entry.kind == "register":
        return LogLine(
            logged.index,
            logged.logged_at,
            "filed",
            event_sentence(entry.event),
            submitter=logged.submitter_name,
        )
    if entry.kind == "delivery":
        names = listed(fence(ledger.dataset(table).name) for table in entry.tables)
        sentence = f"A delivery holds {names}."
        return LogLine(logged.index, logged.logged_at, "delivered", sentence, submitter=logged.submitter_name)
    if isinstance(entry, DatasetEntry) and entry.record.version == 5:
        return None  # A witness table. Those of earlier releases keep their lines.
    ids = () if isinstance(entry, DatasetEntry) else {dataset for role in named.values() for dataset in role}
    records = {dataset: ledger.dataset(dataset) for dataset in ids}
    exact = isinstance(entry, ProofEntry) and not weaknesses([entry], records)
    return LogLine(
        logged.index,
        logged.logged_at,
        status_of(entry),
        sentence_of(entry, records),
        exact,
        asserted_reason(entry),
        logged.submitter_name,
    )


def receipts_of(workspace: Workspace, frame: object) -> list[Receipt]:
    """See `Project.history`."""
    with workspace.streams.cache_reads():
        if isinstance(frame, Dataset):
            ids = [frame.id]
        elif workspace.streams.is_large(frame):
            ids = [record.id] if (record := workspace.streams.find(workspace, frame)) else []
        else:
            ids = workspace.tables.datasets_of(workspace.streams.rows(frame))
    if not ids:
        raise StatementError("This frame is not committed, so it has no history.", todo="Commit it first.")
    size = workspace.ledger.size
    indices = {logged.index for dataset in ids for logged in workspace.ledger.find(dataset)}
    return [workspace.recorder.receipt(index) for index in sorted(indices) if index < size]
