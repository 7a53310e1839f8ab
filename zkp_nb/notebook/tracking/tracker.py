"""Tracks the frames of a notebook: listens to IPython's events, and answers questions about the versions.

After each cell a `Scan` finds the new versions and makes their jobs, and the `Worker` proves them in its thread.
docs/architecture.md shows what passes between the two.
"""

from __future__ import annotations

import atexit
import re
import sys
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import replace
from functools import lru_cache, partial
from types import FunctionType, ModuleType
from typing import Any, Final, cast

from zkp_nb.notebook import session
from zkp_nb.notebook.code.lineage import Made, globals_read
from zkp_nb.notebook.derivations import layout_of
from zkp_nb.notebook.reruns import Present, present_of
from zkp_nb.notebook.shell import ScriptShell, cells, is_in_cell, shell_of
from zkp_nb.notebook.state import (
    SessionState,
    at_this_moment,
    current_state,
    is_cell_running_here,
    variable_of,
)
from zkp_nb.notebook.tracking import module_reads, reads
from zkp_nb.notebook.tracking.background import Worker
from zkp_nb.notebook.tracking.capturing import JobMaker
from zkp_nb.notebook.tracking.digests import Digests, not_tracked
from zkp_nb.notebook.tracking.earlier_steps import earlier_steps
from zkp_nb.notebook.tracking.finished_cell import CellEffects, FinishedCell, effects_of
from zkp_nb.notebook.tracking.origins import Origin, Origins
from zkp_nb.notebook.tracking.scanning import Memory, Scan, frames_of
from zkp_nb.notebook.tracking.shown import (
    is_plain_column,
)
from zkp_nb.notebook.tracking.snapshots import SharedCopies
from zkp_nb.notebook.tracking.status import TrackingStatus as TrackingStatus
from zkp_nb.notebook.tracking.status import unlogged_error, version_lines, worker_lines
from zkp_nb.notebook.tracking.versions import Version, Versions, is_followed, with_ancestors
from zkp_nb.progress import Progress
from zkp_nb.proving.project import project_folder
from zkp_nb.proving.project.session_code import Tracked
from zkp_nb.proving.project.signatures import signatures_revision
from zkp_nb.receipt import Dataset
from zkp_nb.table.frames import is_labelled_series, is_matrix
from zkp_nb.util.graphs import reachable
from zkp_nb.views.graph_nodes import outdated_sentence

_PLAIN_TYPES: Final = frozenset({bool, int, float, str, type(None), FunctionType, ModuleType})


class Tracker:
    """Tracking of one IPython shell or one script. Costs nothing until it is started.

    Attributes:
        listeners: called in the background after changes, to redraw the graph.
        counters: called at each change. They must be quick, and ask no server.
    """

    def __init__(self, shell: Any) -> None:
        self._shell = shell
        self._versions = Versions()
        self._memory = Memory()
        self._hashes = Digests()
        self._copies = SharedCopies()
        self._worker = Worker(self._versions, self._count, self._tell)
        self._watcher = reads.Watcher()
        self._interrupted: FinishedCell | None = None
        self._scanned_cells = 0
        self._executions = 0  # since the last cell, by widgets, by front ends, and by the cell that begins
        self._unread = ""
        self._undrawn = ""
        self._displayed = True
        self.on = False
        self.origins = Origins()
        self.listeners: list[Callable[[], None]] = []
        self.counters: list[Callable[[], None]] = []

    # -- switching ----------------------------------------------------------------------------

    def start(
        self,
        *,
        displayed: bool = True,
        logs_steps: bool = True,
        budget: float | None = None,
        logs_all: bool = False,
    ) -> None:
        """Commits the existing frames, and tracks all frames from now on.

        Args:
            displayed: results that cells only display are proven too. It applies even if tracking is on already.
            logs_steps: if false, nothing is committed or proven, and only `origins` are noted. The setting
                `outputs_only` has the same effect, until tracking is started again without it.
            budget: see `Schedule`. It applies even if tracking is on already.
            logs_all: displayed listings and results about a few people are logged too. It applies likewise.
        """
        self._displayed = displayed
        self._worker.logs_all = logs_all
        if not self.on:
            self.origins = Origins(logs_steps=logs_steps)
            self._worker.isolation.resume()
        self._worker.set_budget(budget if self.logs_steps else None)
        if self.on:
            return
        self.on = True
        for cell in cells():
            self._hashes.note_code(cell)
        atexit.register(self.stop)
        if isinstance(self._shell, ScriptShell):
            return  # Its tracer calls `after_statement`.
        for event, hook in self._hooks():
            self._shell.events.register(event, hook)
        self._shell.ast_transformers.append(self._watcher)
        self._scan_unannounced(self._made_earlier(), is_first=True)
        if is_cell_running_here():
            reads.begin()
            module_reads.begin_in_running_cell(cells()[-1])

    def _made_earlier(self) -> Mapping[str, Made]:
        """How the existing frames came from others. A parent that no variable holds gets its version here."""
        if not self.logs_steps:
            return {}
        try:
            made, replaced = earlier_steps(frames_of(self._shell.user_ns))
        except Exception as error:  # noqa: BLE001 - tracking must not break the user's cell
            self._unread = f"The code of earlier cells could not be read ({type(error).__name__})."
            return {}
        for variable, dataset in replaced.items():
            new = Version(dataset.name, dataset.id.encode(), state="committed", dataset=dataset)
            version = self._versions.setdefault(new.digest, new)
            version.variables += (variable,)
            self._memory.sources[dataset.id] = frozenset({version})
            self.origins.append(Origin(dataset.name, variable, layout_of(variable), version))
        return made

    def stop(self) -> None:
        """Stops tracking: interrupts the running proof, drops the queued ones, and ends the thread."""
        if not self.on:
            return
        self.on = False
        atexit.unregister(self.stop)
        if not isinstance(self._shell, ScriptShell):
            for event, hook in self._hooks():
                self._shell.events.unregister(event, hook)
            with suppress(ValueError):
                self._shell.ast_transformers.remove(self._watcher)
            module_reads.end()
        self._memory, self._interrupted, self._executions = Memory(), None, 0
        self._hashes.forget()
        self.origins.clear()
        self._worker.stop()

    def wait(self, progress: Progress | None = None, *, needed: Collection[Version] = ()) -> None:
        """Waits until everything found so far is proven or asserted, and retries failed writes.

        Ctrl-C stops the wait, but not the proofs.

        Args:
            needed: a step about a few people is logged only if one of these versions depends on it.

        Raises:
            LedgerError: the server is away. The steps go on waiting for it.
            ConsentNeeded: a needed step names people, and the policy does not allow that.
        """
        self._worker.wait(progress, needed)

    def require_logged(self) -> None:
        """Raises `ZkpError` if a step has failed: the first time, and for as long as a variable depends on it."""
        in_use = with_ancestors(frozenset[Version]().union(*self._memory.sources.values()))
        failed = [version for version in self.versions() if version.state == "failed"]
        failed = [version for version in failed if version in in_use or not version.is_reported]
        for version in failed:
            version.is_reported = True
        if failed:
            raise unlogged_error(failed)

    def behind(self, frame: object) -> Collection[Version]:
        """The version of a frame or a model, or else those that its code has read."""
        if can_have_version(frame) and isinstance(own := self.version_of(frame), Version):
            return [own]
        if (name := variable_of(frame)) is None:
            return self.used_by_running_cell()
        held = {variable: version for version in self.versions() for variable in version.variables}
        at = at_this_moment(name)
        return [held[parent] for parent in current_state().made_from([at], held).get(at, ())]

    def used_by_running_cell(self) -> frozenset[Version]:
        """The versions of the variables that the last cell names."""
        names = re.findall(r"\w+", cells()[-1]) if cells() else ()
        return frozenset[Version]().union(*(self._memory.sources.get(name, ()) for name in names))

    def redraw_soon(self) -> None:
        """Calls the listeners in the background. Tracking must be on."""
        self._worker.redraw_soon()

    def scan_running_cell(self) -> None:
        """Queues the frames that the running cell has made so far. Otherwise they are found when it ends."""
        if not (self.on and self.logs_steps and is_cell_running_here()):
            return
        line = at_this_moment("").line
        origins = len(self.origins)
        # The scan at the end of the cell reads all of its code, so it starts from the same memory as this one.
        try:
            with self._scanning(line) as (state, scan):
                scan.take_frames(self._effects(FinishedCell(reads.so_far(), line), state, scan))
        finally:
            del self.origins[origins:]

    def scan_for(self, frames: Collection[object]) -> None:
        """Queues the frames of the running cell, if one of these is a new one that a variable holds."""
        held = (frame for frame in frames if is_followed(frame) and variable_of(frame))
        if self._worker.has_budget and not all(map(self._has_seen, held)):
            self.scan_running_cell()

    def _has_seen(self, frame: object) -> bool:
        """Whether a scan has found this very frame with its present content. New code may give known rows."""
        is_held = self._memory.holds(variable_of(frame) or "", frame)
        version = self.version_of(frame)
        return isinstance(version, Version) and (is_held or id(frame) in version.explained)

    def continue_from(self, frame: object, dataset: Dataset) -> None:
        """Lets the later steps from a frame start at a dataset that the user has adopted for it."""
        if self.on and isinstance(version := self.version_of(frame), Version):
            version.dataset, version.receipt = dataset, dataset.receipt
            version.state, version.parents, version.note = "committed", (), None

    def accept_as_source(self, dataset: Dataset) -> None:
        """Makes a source of a version of unknown origin that the user has committed."""
        for version in self.versions():
            if version.has_unknown_origin and version.dataset and version.dataset.id == dataset.id:
                version.note = version.note and version.note.as_committed()
                version.state, version.receipt = "committed", dataset.receipt
                self._count()

    def wait_for(self, frames: Collection[object], progress: Progress | None = None) -> None:
        """Waits for the steps that lead to some frames, even deferred ones. A new frame may come from any variable."""
        if not self.logs_steps:
            return
        tables = list(filter(can_have_version, frames))
        if self._predate_a_signature(tables) and is_cell_running_here():
            self.scan_running_cell()  # It may have run their steps again, to start them at the signed table.
        unfinished = [job.version for job in self._worker.jobs() if job.version.state != "failed"]
        if not unfinished:
            return
        wanted: list[Version] = []
        needed: list[Version] = []
        for frame in tables:
            if isinstance(own := self.version_of(frame), Version):
                wanted.append(own)
                needed.append(own)
            else:
                wanted += (other for other in unfinished if not other.optional)
                needed += self.behind(frame)
        self._worker.wait_for(wanted, needed, progress)

    def _predate_a_signature(self, frames: Collection[object]) -> bool:
        """Whether one of these frames, or a new one's parent, may have been proven before a reply was adopted."""
        revision = signatures_revision(project_folder())
        earlier = [version for version in self.versions() if version.signatures != revision]
        if not (revision and earlier):
            return False
        return any(isinstance(own, str) or own in earlier for own in map(self.version_of, frames))

    @property
    def logs_steps(self) -> bool:
        """See `Origins.logs_steps`."""
        return self.origins.logs_steps

    @property
    def is_server_away(self) -> bool:
        """Whether the pending steps wait for a server that does not answer."""
        return self._worker.outage is not None

    @property
    def is_rate_limited(self) -> bool:
        """Whether the running step waits for the rate limit of its server."""
        return self._worker.is_rate_limited

    def follows(self, shell: object) -> bool:
        """Whether it is on, and in this shell."""
        return self.on and self._shell is shell

    def versions(self) -> list[Version]:
        """All versions seen, oldest first."""
        return self._versions.all()

    def version_of(self, frame: object) -> Version | str:
        """The version that has a frame's content, or the reason why the frame is not tracked."""
        # A receipt depends on the answer, so the frame is hashed even if `Held` says that it is unchanged.
        digest, trouble = self._hashes.afresh(frame)
        if digest is None:
            return trouble
        unseen = "Nobody saw how it was made, or it is a Series that could not be proven."
        return self._versions.of_frame(digest, frame) or not_tracked(unseen)

    def seen(self, dataset_id: str) -> Tracked:
        """The variables that held a dataset, and its parents."""
        return self._versions.seen(dataset_id)

    def present(self) -> Present:
        """The versions of the notebook as it is now, without those that corrected cells have replaced."""
        return present_of(self.versions())

    def counts(self) -> Counter[str]:
        """The number of present versions in each state. Weak steps are counted apart from the proven ones."""
        return Counter(version.grade for version in self.present().versions)

    def status(self) -> TrackingStatus:
        """The number of versions in each state, and one line for each problem."""
        present = self.present()
        versions = present.versions
        lines = [
            *worker_lines(self._worker),
            *version_lines(versions, session.opened_project()),
            *(outdated_sentence([version.name], why.cause) for version, why in present.outdated.items()),
            *(f"{name}: {why}" for name, why in self._hashes.troubles.items()),
            *filter(None, (self._unread, self._undrawn)),
        ]
        counts = Counter("asserted" if version.grade == "asserted" else version.state for version in versions)
        return TrackingStatus(self.on, counts, tuple(lines), self.counts()["weak"], self.logs_steps)

    def _hooks(self) -> tuple[tuple[str, Callable[..., None]], ...]:
        return (
            ("pre_execute", self._before_any),
            ("pre_run_cell", self._before),
            ("post_execute", self._after_any),
            ("post_run_cell", self._after),
        )

    # -- events -------------------------------------------------------------------------------

    def _before_any(self) -> None:
        """IPython also calls it for a silent cell, and for each message of a widget, even in the middle of a cell."""
        self._worker.isolation.resume()
        if not is_in_cell():
            self._executions += 1

    def _after_any(self) -> None:
        if not is_in_cell():
            self._worker.isolation.pause()

    def _before(self, info: Any) -> None:
        executions, self._executions = self._executions, 0
        if cell := self._interrupted:
            self._interrupted = None
            self._scan_cell(cell, cells()[:-1])
        if executions > 1:  # Code that is no cell has run, and may have changed anything.
            self._scan_unannounced({}, code=cells()[:-1])
        reads.begin()
        with suppress(Exception):  # tracking must not break the user's cell
            module_reads.begin(cells()[-1], self._shell.user_ns)

    def _after(self, result: Any) -> None:
        module_reads.end()
        self._after_any()
        cell = FinishedCell.of(result, reads.end(), self._shell.user_ns)
        # An empty cell ends without having begun, and %%capture ends after its body has.
        if (code := cells()) and len(code) == self._scanned_cells:
            cell = FinishedCell(stop=0)
        self._scanned_cells = len(code)
        try:
            self._scan_cell(cell, code or [""])
        except KeyboardInterrupt:
            self._interrupted = (
                cell  # The stop button is obeyed, and the scan is repeated before the next cell.
            )

    def after_statement(self, files: Sequence[reads.Read] = ()) -> bool:
        """Takes the last cell of a script, which has read these files, and returns whether it may touch a frame.

        It waits while the pending steps are large.
        """
        if not self.on:
            return True
        code = self._shell.cells[-1]
        if not files and code and not self._may_touch_frames(code):
            self._hashes.note_code(code)
            return False
        self._scan_cell(FinishedCell(files), cells())
        self._worker.wait_for_room()
        return True

    def _may_touch_frames(self, code: str) -> bool:
        """Whether some code names a table, or a value that came from one. A scan takes far longer than this test."""
        variables = self._shell.user_ns
        names = reachable(_words_in(code), partial(globals_read, variables))
        if any(map(self._memory.sources.get, names)):
            return True
        others = {name: value for name, value in variables.items() if type(value) not in _PLAIN_TYPES}
        if any(can_have_version(others[name]) for name in names if name in others):
            return True
        # A function may have got a frame without any code, as through `*args`.
        return not all(self._memory.holds(name, frame) for name, frame in frames_of(others).items())

    # -- scanning -----------------------------------------------------------------------------

    @contextmanager
    def _scanning(self, line: int, code: Sequence[str] | None = None) -> Iterator[tuple[SessionState, Scan]]:
        """Yields a scan of the session after some cells, and then queues its jobs."""
        state = current_state() if code is None else replace(current_state(), cells=code)
        jobs = JobMaker(state, self._versions, self._hashes, self._worker.jobs(), self._copies)
        try:
            yield (
                state,
                Scan(
                    state, line, self._memory, self._versions, self._hashes, self.origins, self._worker, jobs
                ),
            )
            if made := jobs.finish():
                self._worker.put(made)
        finally:
            self._hashes.tables.clear()

    def _scan_cell(self, cell: FinishedCell, code: Sequence[str]) -> None:
        self._hashes.note_code(code[-1])
        with self._scanning(sys.maxsize, code) as (state, scan):
            effects = self._effects(cell, state, scan)
            scan.take_frames(effects)
            scan.note_files(effects)
            with suppress(Exception):  # These are logged on a best-effort basis.
                if self.logs_steps:
                    scan.take_others(effects, cell, takes_shown=self._displayed)
        self._memory = scan.memory(effects)

    def _scan_unannounced(
        self, made: Mapping[str, Made], *, code: Sequence[str] | None = None, is_first: bool = False
    ) -> None:
        """Finds what was made while tracking heard of no cell."""
        with self._scanning(at_this_moment("").line, code) as (_, scan):
            scan.take_frames(CellEffects(made), is_first=is_first)
        self._memory = scan.memory(CellEffects())

    def _effects(self, cell: FinishedCell, state: SessionState, scan: Scan) -> CellEffects:
        try:
            return effects_of(cell, state, scan.touched())
        except Exception as error:  # noqa: BLE001 - tracking must not break the user's cell
            self._unread = f"The code of a cell could not be read ({type(error).__name__})."
            return CellEffects()

    def _count(self) -> None:
        for counter in list(self.counters):
            with suppress(Exception):  # as in `_tell`
                counter()

    def _tell(self) -> None:
        trouble = ""
        for listener in list(self.listeners):
            try:
                listener()
            except Exception as error:  # noqa: BLE001 - a view must not lose a frame or end the worker's thread
                trouble = f"The graph could not be redrawn ({type(error).__name__})."
        self._undrawn = trouble


@lru_cache(maxsize=1024)
def _words_in(code: str) -> frozenset[str]:
    """Returns the names in some code, and the words in its strings, since a query may name a frame."""
    return frozenset(re.findall(r"\w+", code))


def can_have_version(value: object) -> bool:
    """Whether a value is a frame, a Series or a matrix that tracking may prove."""
    return is_followed(value) or is_labelled_series(value) or is_plain_column(value) or is_matrix(value)


def tracker(shell: Any) -> Tracker:
    """The tracker of a shell, made on first use."""
    shell = shell_of(shell)
    if isinstance(shell, ScriptShell):
        shell.tracker = shell.tracker or Tracker(shell)
        return cast(Tracker, shell.tracker)
    if session.tracking is None or session.tracking._shell is not shell:
        session.tracking = Tracker(shell)
    return session.tracking


def current() -> Tracker | None:
    """The tracker of this session; None if tracking was never used."""
    return session.current_tracker()
