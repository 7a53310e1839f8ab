"""A node's storage: its own folder, or the storage shared with the other nodes of a cluster."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping
from contextlib import closing, contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING, Final, Protocol

from zkp_nb.errors import LedgerError
from zkp_nb.formats.note import Checkpoint
from zkp_nb.ledger.sqlite import SqliteStore
from zkp_nb.ledger.store import LogStore
from zkp_nb.server import optional_part
from zkp_nb.server.cluster.setup_store import SetupStore
from zkp_nb.server.jobs import SqlJobs
from zkp_nb.server.jobs.store import SCHEMA as JOBS
from zkp_nb.server.jobs.uploads import FolderUploads
from zkp_nb.server.settings import Settings
from zkp_nb.server.state import SCHEMA as STATE
from zkp_nb.server.state import SqlState
from zkp_nb.storage.sql import Schema
from zkp_nb.storage.sqlite import Database, make_private_folder
from zkp_nb.verification.known import KnownLogs, LogView

if TYPE_CHECKING:
    from zkp_nb.server.cluster.coordination import Coordination

NAME: Final = re.compile(r"[a-z0-9-]{1,48}")
"""The name of a further namespace. It becomes part of a path, of a URL and of a PostgreSQL identifier."""


class Marks(Protocol):
    """Remembers the highest checkpoint that was signed, apart from the log."""

    def observe(self, log: LogView) -> Checkpoint:
        """See that the log continues it, and remember the newest one. Raises `LedgerInconsistent`."""

    def close(self) -> None:
        """Release connections."""


@dataclass(frozen=True)
class NamespaceStorage:
    """What one namespace keeps.

    Attributes:
        log: the log as readers see it.
        written: the log as its writer sees it, which may be a commit ahead.
        marks: the highest checkpoint that was signed.
        state: audit events, idempotency keys and verification keys.
        refresh_mark: in a cluster, keeps the mark current while the log gets no entries.
    """

    log: LogStore
    written: LogStore
    marks: Marks
    state: SqlState
    refresh_mark: Callable[[], None] = field(default=lambda: None, kw_only=True)

    def close(self) -> None:
        """Release files and connections."""
        for part in (self.log, self.state, self.marks):
            part.close()


class Directory(Protocol):
    """The namespaces other than the home namespace. Both methods may raise `LedgerError`."""

    def names(self) -> list[str]:
        """Those that exist, sorted."""

    def open(self, name: str) -> NamespaceStorage:
        """Open one, or create it."""


@dataclass(frozen=True)
class Storage(NamespaceStorage):
    """All that a node keeps: its home namespace, whose state also holds all API keys, and the following.

    Attributes:
        directory: the other namespaces.
        jobs: proving jobs.
        coordination: where the nodes of a cluster meet; None for a single one.
        release: gives back what the parts share.
        replication_lag: bytes that the slowest standby of the database has yet to write.
        archive_fails: whether the database cannot archive its write-ahead log.
        failures: how often each service did not answer, by its name.
        setups: the trusted setups of a cluster; None for a single node, which has its own.
        is_fenced: whether the database may lack entries and is not yet resumed. A single node does not start then.
        fence_cause: "restore" or "promotion" while it is fenced.
        rehearse_publishing: makes the writes with which a cluster publishes an entry, without an entry.
        silent_seconds: how long ago the database last answered.
    """

    directory: Directory
    jobs: SqlJobs
    coordination: Coordination | None = None
    release: Callable[[], object] = lambda: None
    replication_lag: Callable[[], int] = lambda: 0
    archive_fails: Callable[[], bool] = lambda: False
    failures: Callable[[], Mapping[str, int]] = dict
    setups: SetupStore | None = None
    is_fenced: Callable[[], bool] = lambda: False
    fence_cause: Callable[[], str | None] = lambda: None
    rehearse_publishing: Callable[[], None] = lambda: None
    silent_seconds: Callable[[], float] = lambda: 0.0

    def close(self) -> None:
        """Release files and connections."""
        super().close()
        self.jobs.close()
        self.release()

    def create_namespace(self, name: str) -> NamespaceStorage:
        """Open a further namespace, creating it if it does not exist.

        Raises:
            LedgerError: the name is not allowed, or the storage cannot be written.
        """
        if not NAME.fullmatch(name):
            raise LedgerError(
                f"{name!r} cannot be the name of a namespace.",
                todo="Use 1 to 48 lower-case letters, digits and hyphens.",
            )
        if name not in self.directory.names():
            # First, so that a database that refuses writes after a restore also refuses a new log.
            self.state.audit("namespace created", "command line", namespace=name)
        return self.directory.open(name)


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
        with closing(SqlState(_file(settings, data_folder(settings) / "node.sqlite", STATE))) as state:
            yield state


class _Folders:
    """`Directory` of a single node: a folder for each namespace, laid out like the data folder."""

    def __init__(self, settings: Settings) -> None:
        self._settings = settings

    def names(self) -> list[str]:
        return list(namespace_folders(data_folder(self._settings)))

    def open(self, name: str) -> NamespaceStorage:
        parent = data_folder(self._settings) / "namespaces"
        try:
            make_private_folder(parent)
        except OSError as error:
            why = f"The system says: {error.strerror}."
            raise LedgerError(f"The folder {parent} cannot be created.", why=why) from None
        return _in_folder(self._settings, parent / name)


def namespace_folders(data: Path) -> dict[str, Path]:
    """The folders of the further namespaces in a single node's data folder, by name."""
    folders = (log.parent for log in sorted(data.glob("namespaces/*/ledger.sqlite")))
    return {folder.name: folder for folder in folders if NAME.fullmatch(folder.name)}


def _own(settings: Settings) -> Storage:
    folder = data_folder(settings)
    home = _in_folder(settings, folder)
    jobs = SqlJobs(_file(settings, folder / "jobs.sqlite", JOBS), FolderUploads(folder / "uploads"))
    return Storage(home.log, home.written, home.marks, home.state, _Folders(settings), jobs)


def _in_folder(settings: Settings, folder: Path) -> NamespaceStorage:
    wait = settings.database.connection_timeout_seconds
    log = SqliteStore(folder / "ledger.sqlite", busy_timeout=wait)
    # One file for all logs, so that it survives when a namespace's folder is replaced by an older copy.
    marks = KnownLogs.open(data_folder(settings) / "signed.sqlite", busy_timeout=wait)
    return NamespaceStorage(log, log, marks, SqlState(_file(settings, folder / "node.sqlite", STATE)))


def data_folder(settings: Settings) -> Path:
    """Where this node keeps its own files."""
    return settings.server.data_folder.absolute()


def _file(settings: Settings, path: Path, schema: Schema) -> Database:
    database = Database(path, schema, settings.database.connection_timeout_seconds)
    database.connect()
    return database


def _cluster() -> ModuleType:
    """What a cluster's node needs; its libraries are an extra."""
    return optional_part("cluster.storage", "a cluster", "cluster")
