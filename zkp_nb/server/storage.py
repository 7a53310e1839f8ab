"""A node's storage: its own folder, or the storage shared with the other nodes of a cluster."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from contextlib import closing, contextmanager
from dataclasses import dataclass
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING, Protocol

from zkp_nb.ledger.known import KnownLogs, LogView
from zkp_nb.ledger.note import Checkpoint
from zkp_nb.ledger.sqlite import SqliteStore
from zkp_nb.ledger.store import LogStore
from zkp_nb.server import optional_part
from zkp_nb.server.jobs import JobStore, SqlJobs
from zkp_nb.server.jobs.store import SCHEMA as JOBS
from zkp_nb.server.jobs.uploads import FolderUploads
from zkp_nb.server.settings import Settings
from zkp_nb.server.state import SCHEMA as STATE
from zkp_nb.server.state import SqlState
from zkp_nb.storage.sql import Schema
from zkp_nb.storage.sqlite import Database

if TYPE_CHECKING:
    from zkp_nb.server.cluster.coordination import Coordination


class Marks(Protocol):
    """Remembers the highest checkpoint that was signed, apart from the log."""

    def observe(self, log: LogView) -> Checkpoint:
        """See that the log continues it, and remember the newest one. Raises `LedgerInconsistent`."""

    def close(self) -> None:
        """Release connections."""


@dataclass(frozen=True)
class Storage:
    """All that a node keeps.

    Attributes:
        log: the log as readers see it.
        written: the log as its writer sees it, which may be a commit ahead.
        marks: the highest checkpoint that was signed.
        state: keys, audit events and the rest.
        jobs: proving jobs.
        coordination: where the nodes of a cluster meet; None for a single one.
        release: gives back what the parts share.
        replication_lag: bytes that the slowest standby of the database has yet to write.
        archive_fails: whether the database cannot archive its write-ahead log.
        failures: how often each service did not answer, by its name.
    """

    log: LogStore
    written: LogStore
    marks: Marks
    state: SqlState
    jobs: JobStore
    coordination: Coordination | None = None
    release: Callable[[], object] = lambda: None
    replication_lag: Callable[[], int] = lambda: 0
    archive_fails: Callable[[], bool] = lambda: False
    failures: Callable[[], Mapping[str, int]] = dict

    def close(self) -> None:
        """Release files and connections."""
        for part in (self.log, self.state, self.marks, self.jobs):
            part.close()
        self.release()


def open_storage(settings: Settings) -> Storage:
    """Open or make what the settings name.

    Raises:
        LedgerError: it cannot be opened.
        SetupError: the libraries of a cluster are not installed.
    """
    if settings.cluster.node_role == "member":
        storage: Storage = _cluster().open_shared(settings)
        return storage
    return _own(settings)


@contextmanager
def open_state(settings: Settings) -> Iterator[SqlState]:
    """The state without the rest of a node."""
    if settings.cluster.node_role == "member":
        with _cluster().open_shared_state(settings) as state:
            yield state
    else:
        with closing(SqlState(_file(settings, "node", STATE))) as state:
            yield state


def _own(settings: Settings) -> Storage:
    folder, wait = data_folder(settings), settings.database.connection_timeout_seconds
    log = SqliteStore(folder / "ledger.sqlite", busy_timeout=wait)
    jobs = SqlJobs(_file(settings, "jobs", JOBS), FolderUploads(folder / "uploads"))
    marks = KnownLogs.open(folder / "signed.sqlite", busy_timeout=wait)
    return Storage(log, log, marks, SqlState(_file(settings, "node", STATE)), jobs)


def data_folder(settings: Settings) -> Path:
    """Where this node keeps its own files."""
    return settings.server.data_folder.absolute()


def _file(settings: Settings, name: str, schema: Schema) -> Database:
    path = data_folder(settings) / f"{name}.sqlite"
    database = Database(path, schema, settings.database.connection_timeout_seconds)
    database.connect()
    return database


def _cluster() -> ModuleType:
    """What a cluster's node needs; its libraries are an extra."""
    return optional_part("cluster.storage", "a cluster", "cluster")
