"""The state of this session, which magics and accessors share: its project, its variables and its history.

The project is the folder `.zkp` of the working directory, or `$ZKP_NB_PROJECT`. It is opened on first use.
"""

from __future__ import annotations

import linecache
import re
import sys
import threading
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from dataclasses import replace
from functools import lru_cache, partial
from os import PathLike
from pathlib import Path
from types import FrameType
from typing import TYPE_CHECKING, Final, Literal

from zkp_nb._registration import register_accessors
from zkp_nb.circuits.rows.subsets import MAX_SPLIT
from zkp_nb.errors import ParentMissing, StatementError, TableError, interrupted
from zkp_nb.frontends.python.files import statements_of
from zkp_nb.notebook.code.ancestry import Ancestry
from zkp_nb.notebook.code.headers import has_own_header
from zkp_nb.notebook.code.lineage import (
    globals_read,
    loop_variables,
    written_by,
)
from zkp_nb.notebook.code.literals import all_literals, query_literals, read_written
from zkp_nb.notebook.derivations import forget_layouts, from_code, remember_layout
from zkp_nb.notebook.noting import held_tables, note_new_tables, renumbered
from zkp_nb.notebook.shell import (
    cells,
    current_shell,
    is_cell,
    notebook_path,
    running_line,
    script_arguments,
    variables,
)
from zkp_nb.notebook.sql.calls import with_tables
from zkp_nb.notebook.sql.running import Queried, queried
from zkp_nb.notebook.tracking.versions import is_followed
from zkp_nb.notebook.untracked_steps import UnsupportedStatements
from zkp_nb.progress import Progress, progress_bar
from zkp_nb.proving import claims
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.disclosure.policy import Policy
from zkp_nb.proving.disclosure.source import RevealedSource
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.local import LocalProver
from zkp_nb.proving.project import Project, is_project, project_folder
from zkp_nb.proving.project.committed_tables import VariableAt
from zkp_nb.proving.project.parent_resolution import Tracked
from zkp_nb.proving.project.queries import Query
from zkp_nb.proving.project.row_order import tables_with_unproven_order
from zkp_nb.receipt import Dataset, Receipt
from zkp_nb.util.connection import Connection, current_connection
from zkp_nb.util.interruption import impatiently
from zkp_nb.util.modules import imported
from zkp_nb.verification.disclosure.report import Disclosure
from zkp_nb.verification.openings import Opening
from zkp_nb.verification.verdict import AnyReceipt
from zkp_nb.views.graph import Graph, graph_of
from zkp_nb.views.graphview import GraphView

if TYPE_CHECKING:
    from zkp_nb.notebook.tracking.tracker import Tracker
    from zkp_nb.proving import Prover
    from zkp_nb.proving.project.derivations import Derivation
    from zkp_nb.views.trail_summary import TrailSummary

_projects: dict[Path, Project] = {}

run_starts: dict[str, int] = {}
"""For the id of each ledger, its size before tracking first wrote to it."""

MAX_ELEMENTS: Final = 1_000
"""The maximum size of a list or dictionary that is searched for a frame."""

_FILES: Final = 4
"""Without tracking: how many recent committed tables are tried as the content of a file that the code reads."""

_SPLITS: Final = ("train", "test", "validation")
"""Keys that libraries give to the parts of a dataset."""

_MAKES_VARIABLES: Final = re.compile(r"\b(globals|locals|vars|exec|setattr)\(")

tracking: Tracker | None = None
"""The tracker of this session, set by `tracking.tracker`; None until tracking is first used."""

published: dict[tuple[str, int], Receipt] = {}
"""The receipts that this session published, by log and index. Reports need them, since the log lacks their values."""

_opening = threading.Lock()

_override: ContextVar[Project | None] = ContextVar("project", default=None)
"""Replaces the project inside `using`, in the thread that runs it."""

lock = threading.RLock()
"""Guards the project, which cells and the tracking thread both use."""


def project() -> Project:
    """The project of the working directory, opened once for each folder."""
    register_accessors()
    if (other := _override.get()) is not None:
        return other
    folder = project_folder()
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
    if tracking is not None and tracking.on:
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
        label_rows: a value that occurs in at least this many rows counts as a label and may be published.
        publish: "code" logs the full source of asserted steps; "values" allows private cell values in statements and
            names; "rows" leaves sources unpadded under `outputs_only`, and "properties" accepts the properties of
            the data that a proof cannot withhold there; "class-sizes" makes stratified splits exact.
        outputs_only: log only padded sources and whole outputs; see docs/disclosure.md. By default it stays as it is.

    Examples:
        >>> zkp.set_disclosure(label_rows=50).label_rows
        50
    """
    policy = Policy(label_rows, publish, is_outputs_only() if outputs_only is None else outputs_only)
    # Steps that tracking has found but not yet logged were run under the old settings.
    if tracking is not None:
        tracking.wait(logs_looks=False)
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
    """Attaches the callbacks that give the project the notebook's variable names and their lineage."""
    opened.variable_of, opened.watched = _variable_now, watched
    opened.written_of = lambda variable: written_for(variable.name, project().parentage.variables())
    opened.parentage.made_from = _made_from
    opened.parentage.chosen_from = partial(_made_from, chosen=True)
    opened.parentage.is_derived = _is_derived
    opened.parentage.tracked = _tracked
    return opened


def close() -> None:
    """Closes every project that this session opened. The next call that needs one reopens it."""
    with lock:
        forget_layouts()
        published.clear()
        run_starts.clear()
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
    if type(opened._prover) is LocalProver or (opened._connection and connection.prover == "remote"):
        return connection
    return replace(connection, prover="local", custom_prover=opened._prover)


def log_size() -> int:
    """The number of entries in the ledger of this session's project; 0 if there is no project."""
    folder = project_folder()
    return project().ledger.size if folder in _projects or is_project(folder) else 0


def wait_for(*frames: object, quiet: bool = True) -> None:
    """Lets tracking finish the steps that lead to some frames. It cannot while the caller holds the lock."""
    if tracking is not None and tracking.on and not lock._is_owned():  # type: ignore[attr-defined]
        with progress_bar(quiet) as progress:
            tracking.wait_for(frames, progress)


def commit(
    frame: object,
    name: str | None,
    *,
    scales: Mapping[str, int] | None = None,
    widths: Mapping[str, int | str] | None = None,
    quiet: bool = False,
) -> Dataset:
    """Commits a frame to this session's project."""
    with watched(quiet) as progress:
        return project().commit(frame, name, scales=scales, widths=widths, progress=progress)


def prove(
    frame: object,
    wanted: Sequence[Claim],
    *,
    parents: object = (),
    name: str | None = None,
    variable: str | None = None,
    code: str = "",
    quiet: bool = False,
) -> Receipt:
    """Proves claims about a frame or, without claims, its derivation from the code that assigned `variable`.

    For a dictionary of frames, it proves that they are a split.
    """
    if isinstance(frame, Mapping) and frame and not wanted:
        parts = {variable_of(each) or f"part {place}": each for place, each in enumerate(frame.values(), 1)}
        return prove_split(parts, parents=parents, quiet=quiet)
    named = [*parents] if isinstance(parents, (list, tuple)) else [parents]
    others = (other for claim in wanted if isinstance(claim, Claim) for other in claim.others)
    wait_for(frame, *named, *others, quiet=quiet)
    with watched(quiet) as progress:
        project().workspace.gate.check_scope()
        written = None
        asked: Derivation | None = None
        if not wanted and not named and (known := _proven_by_tracking(frame)):
            return known
        made_from: Mapping[VariableAt, str] = {}
        query = None if wanted or named else queried(frame)
        if query is not None:
            sources: dict[str, object] = {}
            datasets = {
                each: _commit_source(table, variable_of(table) or each, query, sources, progress)
                for each, table in query.tables.items()
            }
            asked = Query(
                query.query, {each: dataset.id for each, dataset in datasets.items()}, query.orders()
            )
        if not wanted and not named and query is None and variable is not None:
            commit_beginnings(at_this_moment(variable), frame, progress)
            _restore_order_plans(at_this_moment(variable), progress)
            _prove_earlier_steps(at_this_moment(variable), frame, quiet=quiet)
        if not wanted and variable is not None:
            made_from = {} if named else project().parentage.parents_by_variable(at_this_moment(variable))
            if asked is None:
                ids = made_from or {at: it.id for at, it in _committed_variables(named)}
                asked = in_python_code = from_code(variable, at_this_moment(variable), ids, frame)
                if in_python_code and not ids:
                    asked = replace(in_python_code, files=project().parentage.latest_sources(_FILES))
            written = written_for(
                variable, made_from or [at_this_moment(each) for each in map(variable_of, named) if each]
            )
        if query is not None and not made_from:
            # No assignment to analyze, as in a script or in `zkp.sql(...).zkp.prove()`.
            parents = [*query.tables.values()]
            written = written if written and written.known else _written_query(query)

        def proven() -> Receipt:
            return project().prove(
                frame,
                wanted,
                name=name,
                parents=parents,
                code=code,
                written=written,
                derivation=asked,
                progress=progress,
            )

        try:
            return proven()
        except ParentMissing:
            if named or variable is None:
                raise
            commit_beginnings(at_this_moment(variable), frame, progress)
            return proven()


def _prove_earlier_steps(variable: VariableAt, frame: object, *, quiet: bool) -> None:
    """Proves the frames before and after each unsupported statement on the way to a variable."""
    statements = UnsupportedStatements(
        project(),
        _held_frames(frame, is_followed),
        lambda name, earlier: prove(earlier, (), variable=name, quiet=quiet),
    )
    statements.isolate(variable, frame)


def _restore_order_plans(variable: VariableAt, progress: Progress | None) -> None:
    """Reads the code of a variable's ancestors again, if an earlier session put off the proofs of their row order."""
    workspace = project().workspace
    if not (lost := workspace.lost_order_plans()):
        return
    for parent, dataset_id in project().parentage.parents_by_variable(variable).items():
        frame, now = variables().get(parent.name), at_this_moment(parent.name)
        if not is_followed(frame) or dataset_id not in workspace.tables.datasets_of(frame):
            continue
        if lost.isdisjoint(tables_with_unproven_order(workspace.ledger, [dataset_id], {})):
            continue
        if not project().parentage.is_derived(now):
            continue
        if dataset_id in lost:
            prove(frame, (), variable=parent.name, quiet=True)  # It finds its entry in the log.
        else:
            commit_beginnings(now, frame, progress)
            _restore_order_plans(now, progress)


def _held_frames(other_than: object, is_table: Callable[[object], bool]) -> dict[VariableAt, object]:
    """The frames that variables hold now."""
    return {
        at_this_moment(name): value
        for name, value in variables().items()
        if not name.startswith("_") and value is not other_than and is_table(value)
    }


def _commit_source(
    frame: object, name: str, query: Queried, others: dict[str, object], progress: Progress | None
) -> Dataset:
    """The dataset of a frame that a query reads. Two frames with equal rows are two tables to the query's reader.

    Args:
        others: the frames of the query so far, by dataset id. This one is added.
    """
    dataset = project().dataset(frame)
    if dataset is None or others.get(dataset.id, frame) is not frame:
        dataset = project().commit(frame, name, written=_written_table(query, frame), progress=progress)
    others[dataset.id] = frame
    return dataset


def _committed_variables(frames: Sequence[object]) -> Iterator[tuple[VariableAt, Dataset]]:
    """The variables that hold some frames or datasets."""
    for each in frames:
        if isinstance(each, Dataset):
            yield from ((at, each) for at in project().parentage.variables(each.id))
        elif variable := _variable_now(each):
            yield variable, project().commit(each)


def _proven_by_tracking(frame: object) -> Receipt | None:
    """The receipt that tracking proved for a frame, if any. For a part of a split it is the strongest one."""
    version = "" if tracking is None or not tracking.on else tracking.version_of(frame)
    if isinstance(version, str) or version.state != "proven" or id(frame) not in version.explained:
        return None
    return version.receipt


def commit_beginnings(
    variable: VariableAt,
    frame: object,
    progress: Progress | None,
    is_table: Callable[[object], bool] = is_followed,
) -> None:
    """Commits the source frames of a variable that this session has not committed, as after a kernel restart.

    An intermediate frame counts as a source if it was committed before.
    """
    committed = project().parentage.variables()
    held = _held_frames(frame, is_table)

    def sources(of: VariableAt, among: Collection[VariableAt]) -> list[VariableAt]:
        return _made_from([of], among).get(of, [])

    everything, waiting, seen = committed | held.keys(), [variable], {variable}
    while waiting:
        of = waiting.pop()
        known = {each.name for each in sources(of, committed)}
        for each in sources(of, everything):
            if each.name in known or each in seen:
                continue
            seen.add(each)
            # A source that cannot be committed is skipped; it must not fail the proof of this frame.
            with suppress(TableError):
                if sources(each, everything) and project().dataset(held[each]) is None:
                    waiting.append(each)
                else:
                    project().commit(held[each], progress=progress)


def prove_split(
    parts: Mapping[str, object], *, parents: object = (), name: str | None = None, quiet: bool = False
) -> Receipt:
    """Proves that each row of another frame is in exactly one of the parts, which are given by their variables."""
    (variable, first), *others = parts.items()
    wait_for(*parts.values(), quiet=quiet)
    workspace = project().workspace
    with lock, workspace.tables.step_scope():
        with watched(quiet) as progress:
            committed = [
                project().commit(part, called, progress=progress)
                if workspace.streams.is_large(part)
                else workspace.commit_sibling_output(part, called, progress)
                for called, part in others
            ]
        # `folds` states the same for more parts than one proof holds.
        claim = (claims.split if len(parts) <= MAX_SPLIT else claims.folds)(*committed)
        return prove(first, [claim], parents=parents, name=name or variable, variable=variable, quiet=quiet)


def opening(frame: object, *, quiet: bool = False) -> Opening:
    """The opening of a committed frame's commitment; see `Project.opening`."""
    wait_for(frame, quiet=quiet)
    with lock, progress_bar(quiet) as progress:
        return project().opening(frame, progress)


def graph(frame: object | None = None) -> GraphView:
    """The provenance graph of this session's project; of a frame, what it came from and what came from it.

    Raises:
        StatementError: the frame was never committed here.
    """
    about = None
    if frame is not None:
        wait_for(frame, quiet=False)
        with lock:
            dataset = project().dataset(frame)
        if dataset is None:
            raise StatementError("This frame is not committed, so it has no graph.", todo="Commit it first.")
        about = dataset.id

    def read() -> Graph:
        opened = project()
        versions = tracking.versions() if tracking is not None else ()
        run_start = run_starts.get(opened.ledger_id)
        return graph_of(opened, versions, about, run_start, notebook=notebook_path(), renumbered=renumbered)

    return GraphView(read, _receipt_of, _watch)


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
        return summarize_trail(opened, receipt)


def _receipt_of(entry: int) -> bytes:
    return project().receipt(entry).to_bytes()


def _watch(changed: Callable[[], None]) -> Callable[[], None]:
    if tracking is None:
        return lambda: None
    listeners = tracking.listeners
    listeners.append(changed)
    return lambda: listeners.remove(changed)


def written_for(variable: str | None, parents: Collection[VariableAt] = ()) -> Written:
    """The literals in the code that derived a variable from its parents; for None, those in the running cell."""
    if current_shell() is None:
        if variable is None:
            return Written()
        source = "".join(linecache.getlines(variables().get("__file__") or ""))
        return Written(header=has_own_header(variable, source))
    earlier = [each for each in parents if each.name != variable or each < at_this_moment(each.name)]
    return read_written(variable, cells(), variables(), earlier, script_arguments())


def _written_query(query: Queried) -> Written:
    """The literals of a query whose result no variable holds."""
    written = written_for(None, [at_this_moment(each) for each in query.tables])
    return written if written.known else query_literals(query.query, sys._getframe())


def _written_table(query: Queried, table: object) -> Written | None:
    """For a table of a query in a plain script: the query, which makes public the columns that it names."""
    if current_shell() is not None:
        return None
    return replace(_written_query(query), header=written_for(variable_of(table)).header)


def _made_from(
    variables: Collection[VariableAt], among: Collection[VariableAt], *, chosen: bool = False
) -> dict[VariableAt, list[VariableAt]]:
    shell = current_shell()
    if shell is None or not variables or not among:
        return {}
    ancestry = _ancestry(tuple(with_tables(cells())), len(shell.user_ns))
    return {each: ancestry.nearest(each, among, chosen=chosen) for each in variables}


@lru_cache(maxsize=1)
def _ancestry(code: tuple[str, ...], variables: int) -> Ancestry:
    """Cached across the lookups of one call. The number of variables is in the key: a new one may be a function."""
    return Ancestry(code, partial(globals_read, current_shell().user_ns))


def _is_derived(variable: VariableAt) -> bool:
    frames = {at_this_moment(name) for name, value in [*variables().items()] if is_followed(value)}
    others = {other for other in frames | project().parentage.variables() if other.name != variable.name}
    return bool(_made_from([variable], others).get(variable))


def _tracked(dataset_id: str) -> Tracked:
    return Tracked() if tracking is None else tracking.seen(dataset_id)


def _variable_now(frame: object) -> VariableAt | None:
    name = variable_of(frame)
    if name is None:
        return None
    remember_layout(variable := at_this_moment(name), frame)
    return variable


def at_this_moment(name: str) -> VariableAt:
    """A variable at the line that is running, or at the end of the last cell if none is."""
    frame: FrameType | None = sys._getframe()
    variables = getattr(current_shell(), "user_ns", None)
    while frame is not None and not is_cell(frame, variables):
        frame = frame.f_back
    return VariableAt(name, len(cells()), sys.maxsize if frame is None else running_line(frame))


def is_cell_running_here() -> bool:
    """Whether this thread is inside a cell, and not answering a button or a page."""
    return at_this_moment("").line != sys.maxsize


def variable_of(frame: object) -> str | None:
    """The variable that holds this frame object, or its place in a container, such as `folds[0]`; otherwise None.

    Loop variables come last: in `for part in (train, test)`, both frames have better names.
    """
    if isinstance(frame, (str, PathLike)):  # a file is named after itself
        return None
    # Skip `Out`, whose keys change from one run of the notebook to the next.
    held = {
        name: value for name, value in list(variables().items()) if name != "Out" and not name.startswith("_")
    }
    names = [name for name, value in held.items() if value is frame and is_written_name(name)]
    names += (f"{name}[{key!r}]" for name, value in held.items() for key in _places(frame, value))
    if len(names) > 1:
        looped = set[str]().union(*map(loop_variables, cells()))
        names.sort(key=looped.__contains__)
    return next(iter(names), None)


def is_written_name(name: str) -> bool:
    """Whether a variable may name a dataset: not if code made up its name, as in `globals()[f"df_{key}"] = part`."""
    code = cells()
    if not any(_MAKES_VARIABLES.search(each) for each in code):
        return True
    return any(name in written_by(node) for each in code for node in statements_of(each))


def _places(frame: object, value: object) -> list[object]:
    """The keys at which a container holds a frame. Names are public, so keys that are not in the code are skipped."""
    if not isinstance(value, (list, tuple, dict)) or len(value) > MAX_ELEMENTS:
        return []
    if isinstance(value, dict):
        found = [key for key, each in value.items() if each is frame]
        written = all_literals(cells()) if found else Written()
        return [key for key in found if isinstance(key, (str, int)) and (key in _SPLITS or key in written)]
    return [place for place, each in enumerate(value) if each is frame]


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
