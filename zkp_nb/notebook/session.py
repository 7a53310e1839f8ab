"""The project of this session, which magics, accessors and tracking share, and its connection to a server.

The project is the folder `.zkp` of the working directory, or `$ZKP_NB_PROJECT`. It is opened on first use, and a
notebook keeps it if the working directory changes later.
"""

from __future__ import annotations

import threading
from collections.abc import Callable, Collection, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Literal

from zkp_nb._registration import register_accessors
from zkp_nb.errors import StatementError, interrupted
from zkp_nb.notebook.derivations import forget_layouts
from zkp_nb.notebook.iterations import note_iteration
from zkp_nb.notebook.join_partners import with_partners
from zkp_nb.notebook.noting import held_tables, note_new_tables
from zkp_nb.notebook.own_frames import notebook_now
from zkp_nb.notebook.shell import current_script, current_shell
from zkp_nb.notebook.state import RunningCode
from zkp_nb.progress import Progress, progress_bar
from zkp_nb.proving.disclosure.policy import Policy
from zkp_nb.proving.disclosure.source import RevealedSource
from zkp_nb.proving.local import LocalProver
from zkp_nb.proving.project import Project, is_project, project_folder
from zkp_nb.proving.project.folders import keep_folder, release_folder
from zkp_nb.proving.project.session_code import Tracked
from zkp_nb.proving.project.team_prover import TeamProver
from zkp_nb.receipt import Receipt
from zkp_nb.util.connection import Connection, current_connection
from zkp_nb.util.interruption import impatiently
from zkp_nb.util.modules import imported
from zkp_nb.verification.disclosure.report import Disclosure
from zkp_nb.verification.verdict import AnyReceipt
from zkp_nb.views.graph import Graph, graph_of
from zkp_nb.views.graphview import GraphView

if TYPE_CHECKING:
    from zkp_nb.notebook.tracking.tracker import Tracker
    from zkp_nb.proving import Prover
    from zkp_nb.verification.openings import Opening
    from zkp_nb.views.notebook_now import NotebookNow
    from zkp_nb.views.trail_summary import TrailSummary

_projects: dict[Path, Project] = {}

tracking: Tracker | None = None
"""The tracker of the notebook, set by `tracker`; None until tracking is first used. See `current_tracker`."""

published: dict[tuple[str, int], Receipt] = {}
"""The receipts that this session published, by log and index. Reports need them, since the log lacks their values."""

_opening = threading.Lock()

_override: ContextVar[Project | None] = ContextVar("project", default=None)
"""Replaces the project inside `using`, in the thread that runs it."""

lock = threading.RLock()
"""Guards the project, which cells and the tracking thread both use."""


def current_tracker() -> Tracker | None:
    """Returns the tracker of this thread's script, or else the notebook's."""
    script = current_script()
    return script.tracker if script else tracking


def project() -> Project:
    """The project of this session, which is opened on first use."""
    register_accessors()
    if (other := _override.get()) is not None:
        return other
    return project_in(kept_folder())


def kept_folder() -> Path:
    """The folder of the session's project. In a notebook or a tracked script, it stays the same from now on."""
    return project_folder() if current_shell() is None else keep_folder()


def project_in(folder: Path) -> Project:
    """The project in a folder, opened once."""
    # The tracking thread and a page request may both open the project at the same time.
    with _opening:
        if folder not in _projects:
            _projects[folder] = _read_by_code(Project.open(folder))
        return _projects[folder]


def connect(
    url: str,
    token: str | None = None,
    *,
    prover: Literal["local", "remote"] | Prover = "local",
    tell: Callable[[str], object] = print,
) -> Project:
    """Switches this session to a server's ledger and returns the project. See `Project.connect` for the arguments.

    Raises:
        LedgerError: the server is unreachable or refuses the request.
        LedgerInconsistent: its log was replaced, shrank or forked since the last connection.

    Examples:
        >>> project = zkp.connect(url, token)
        >>> loans = pd.DataFrame({"age": [17, 40, 65]})
        >>> loans.zkp.commit().receipt.ledger_id == project.ledger_id
        True
    """
    opened = _switched_to(Project.connect(url, token, prover=prover, tell=tell))
    if (tracker := current_tracker()) and tracker.on:
        announce_uploads()
    return opened


def announce_uploads() -> None:
    """Says now if a server will see the rows. Tracking's thread would say it under an unrelated cell."""
    connection = open_connection()
    if connection.server and connection.prover == "remote":
        from zkp_nb.proving.remote import announce

        opened = opened_project()
        announce(connection.server, opened and opened._prover)


def set_prover(prover: Prover) -> Project:
    """Makes this session commit and prove with another prover, and returns the project.

    Call it before committing. For a server's ledger, set `$ZKP_NB_SERVER` or pass the prover to `connect`.

    Examples:
        >>> from dask.distributed import Client
        >>> with Client(processes=False, dashboard_address="127.0.0.1:0") as client:
        ...     project = zkp.set_prover(zkp.Distributed(client))
        ...     pd.DataFrame({"id": range(50_000)}).zkp.commit("loans").n_rows
        50000
    """
    connection = current_connection()
    if connection.server:
        return connect(connection.server, connection.token, prover=prover)
    return _switched_to(Project(project_folder(), prover))


def _switched_to(opened: Project) -> Project:
    register_accessors()
    kept_folder()
    _read_by_code(opened)
    with lock:
        before = _projects.pop(opened.folder, None)
        _projects[opened.folder] = opened
        opened.policy = (before or opened).policy
    if before is not None:
        before.close()
    return opened


def opened_project() -> Project | None:
    """The project of this session, if it is open already."""
    return _projects.get(project_folder())


def is_outputs_only() -> bool:
    """Whether this session logs only sources and outputs. It opens no project."""
    opened = _projects.get(project_folder())
    return (opened.policy if opened else Policy.from_environment()).outputs_only


def set_disclosure(
    *, label_rows: int = Policy.label_rows, publish: Collection[str] = (), outputs_only: bool | None = None
) -> Policy:
    """Sets what this session may publish from now on, and returns the policy.

    `label_rows` and `publish` return to their defaults if they are left out. See docs/disclosure.md.

    Args:
        label_rows: a value that at least this many people share counts as a label and may be published.
        publish: "code" logs the full source of asserted steps; "values" allows private cell values in statements and
            names; "rows" leaves sources unpadded under `outputs_only`, and "properties" accepts the properties of
            the data that a proof cannot withhold there; "class-sizes" makes stratified splits exact;
            "people" lets a step that you ask for name a few people, or correct their cells; "labels" lets a
            delivery withhold labels that follow from its trail.
        outputs_only: log only padded sources and whole outputs; see docs/disclosure.md. By default it stays as it is.

    Examples:
        >>> zkp.set_disclosure(label_rows=50).label_rows
        50
    """
    policy = Policy(label_rows, publish, is_outputs_only() if outputs_only is None else outputs_only)
    # Steps that tracking has found but not yet logged were run under the old settings.
    if tracker := current_tracker():
        tracker.wait()
    with lock:
        project().policy = policy
    return policy


def reveal(receipt: AnyReceipt) -> RevealedSource:
    """Returns the source code of an asserted step from this session's vault; see `Project.reveal`.

    Examples:
        >>> loans = pd.DataFrame({"age": [17, 40, 65]})
        >>> mixed = loans.assign(age=loans.age**5 % 97)
        >>> receipt = zkp.Project.open().prove(mixed, parents=loans, code="mixed = scramble(loans)")
        >>> zkp.reveal(receipt).code
        'mixed = scramble(loans)'
    """
    with lock:
        return project().reveal(receipt)


def dry_run(proving: Callable[[], Receipt]) -> Disclosure:
    """What a receipt would disclose. Nothing is logged, committed or proven."""
    with lock, project().dry_run() as dry, using(dry):
        return proving().disclosed


@contextmanager
def using(other: Project) -> Iterator[None]:
    """Makes another project the session's, in this thread alone."""
    token = _override.set(other)
    try:
        yield
    finally:
        _override.reset(token)


def _read_by_code(opened: Project) -> Project:
    """Lets a project read the code and the variables of this session."""
    opened.watched = watched
    opened.parentage.code = RunningCode(_tracked)
    return opened


def _tracked(dataset_id: str) -> Tracked:
    tracker = current_tracker()
    return tracker.seen(dataset_id) if tracker else Tracked()


def close() -> None:
    """Closes every project that this session opened. The next call that needs one reopens it."""
    with lock:
        forget_layouts()
        release_folder()
        published.clear()
        while _projects:
            _projects.popitem()[1].close()


def server_url() -> str:
    """The address of the server whose ledger this session uses, or "". It opens no project."""
    opened = _projects.get(project_folder())
    return getattr(opened.ledger, "url", "") if opened else ""


def uses_server() -> bool:
    """Whether this session's ledger is a server's, or will be once its project is open. It opens no project."""
    return bool(server_url() if opened_project() else current_connection().server)


def open_connection() -> Connection:
    """The server and the prover of this session's project, or of the environment if none is open."""
    opened = _projects.get(project_folder())
    if opened is None:
        return current_connection()
    connection = opened._connection or current_connection()
    distributed = imported("zkp_nb.proving.distributed")
    if distributed and isinstance(opened._prover, distributed.Distributed):
        return replace(connection, dask_client=opened._prover.client)
    is_remote = opened._connection and connection.prover == "remote"
    if is_remote or type(opened._prover) in (LocalProver, TeamProver):
        return connection
    return replace(connection, prover="local", custom_prover=opened._prover)


def log_size() -> int:
    """The number of entries in the ledger of this session's project; 0 if there is no project."""
    folder = project_folder()
    return project().ledger.size if folder in _projects or is_project(folder) else 0


def wait_for(*frames: object, quiet: bool = True, tracks_new: bool = False) -> None:
    """Lets tracking finish the steps that lead to some frames. It cannot while the caller holds the lock.

    Args:
        tracks_new: it takes those of the running cell too, so that each frame hangs off the variable before it.
    """
    note_iteration()
    if (tracker := current_tracker()) and tracker.on and not lock._is_owned():  # type: ignore[attr-defined]
        if tracks_new:
            tracker.scan_for(frames)
        with progress_bar(quiet) as progress:
            tracker.wait_for(frames, progress)


def opening(frame: object, *, quiet: bool = False) -> Opening:
    """The opening of a committed frame's commitment; see `Project.opening`."""
    if tracker := current_tracker():
        tracker.scan_running_cell()
    wait_for(frame, quiet=quiet)
    with lock, progress_bar(quiet) as progress:
        return project().opening(frame, progress)


def graph(frame: object | None = None) -> GraphView:
    """The provenance graph of this session's notebook as it is now, or that of a frame's ancestors and descendants.

    Raises:
        StatementError: the frame was never committed here.
    """
    about = None
    if frame is not None:
        wait_for(frame, quiet=False, tracks_new=True)
        with lock:
            dataset = project().dataset(frame)
        if dataset is None:
            raise StatementError("This frame is not committed, so it has no graph.", todo="Commit it first.")
        about = dataset.id

    def read(*, whole: bool = False) -> Graph:
        tracker = current_tracker()
        versions = tracker.versions() if tracker else ()
        with impatiently():
            return graph_of(project(), versions, about, notebook(), whole=whole)

    read_whole = None if about else partial(read, whole=True)
    return GraphView(read, _receipt_of, _watch, read_whole, lambda graph: with_partners(graph, project()))


def trail_of(receipt: Receipt) -> TrailSummary | None:
    """The trail of a receipt's frame, for its card; None if the receipt is not of this session's ledger.

    Raises:
        LedgerError: the server does not answer at once.
    """
    from zkp_nb.notebook.trail_reading import summarize_trail

    opened = opened_project()
    if opened is None or opened.ledger_id != receipt.ledger_id:
        return None
    with impatiently():
        return summarize_trail(opened, receipt, notebook())


def notebook() -> NotebookNow:
    """Returns the state of this session's notebook, from which cards, the graph and the status bar are drawn."""
    tracker = current_tracker()
    is_followed = tracker is not None and tracker.follows(current_shell())
    return notebook_now(project(), tracker.versions() if tracker and is_followed else ())


def _receipt_of(entry: int) -> bytes:
    return project().receipt(entry).to_bytes()


def _watch(changed: Callable[[], None]) -> Callable[[], None]:
    if (tracker := current_tracker()) is None:
        return lambda: None
    listeners = tracker.listeners
    listeners.append(changed)
    return lambda: listeners.remove(changed)


@contextmanager
def watched(quiet: bool) -> Iterator[Progress | None]:
    """Holds the project's lock, yields a progress bar unless `quiet`, and notes the code of what is committed."""
    try:
        with lock, progress_bar(quiet) as progress:
            opened = _override.get() or opened_project()
            held = held_tables(opened) if opened else set()
            yield progress
            if opened := _override.get() or opened_project():
                note_new_tables(opened, held)
    except KeyboardInterrupt:
        raise interrupted() from None
