"""Commits and proves, in a thread, what tracking has found."""

from __future__ import annotations

import math
import sys
import threading
import time
from bisect import insort
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import contextmanager, nullcontext, suppress
from dataclasses import replace
from functools import partial
from typing import Any, Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.errors import LedgerError, ProvingInterrupted, VaultError, ZkpError
from zkp_nb.formats.records import ProofEntry
from zkp_nb.notebook import session
from zkp_nb.notebook.derivations import FromCode, PartlyTranslated, TooCostly
from zkp_nb.notebook.noting import save_note
from zkp_nb.notebook.tracking import tracked_steps
from zkp_nb.notebook.tracking.isolation import Isolation
from zkp_nb.notebook.tracking.scheduling import Job, Schedule
from zkp_nb.notebook.tracking.versions import Version
from zkp_nb.progress import Progress
from zkp_nb.proving import claims
from zkp_nb.proving.project import Project
from zkp_nb.proving.project.step import Step
from zkp_nb.receipt import Dataset, Receipt
from zkp_nb.table.exports import is_of
from zkp_nb.util.interruption import Cancelled, OutOfTime, Watchdog, interruptible
from zkp_nb.util.text import printable
from zkp_nb.verification.disclosure.small_groups import FEW_ROWS
from zkp_nb.verification.verdict import output_ids

_MOST_PARTS: Final = 5
"""The maximum number of other parts of a split."""

_MOST_NOTES: Final = 5

_SWITCHED_OFF: Final = "Tracking was switched off."
_TOO_SLOW: Final = (
    "Preparing its proof exceeded tracking's time limit. "
    "Replace loops over rows by operations on columns, or call .zkp.prove(), which has no limit."
)

_LOADING_PER_CELL: Final = 0.05
"""Seconds for which a cell helps to load the prover, if cells leave no pause for that."""

_SMALL_ROWS: Final = 100_000
"""The garbage of steps on larger tables holds too much memory to be collected rarely."""

_RETRY_PAUSE: Final = 2.0
"""Seconds between two attempts to reach a server that is away. An attempt has retries of its own."""

_PROVING_PER_REDRAW: Final = 20
"""While jobs are ready, they get this many times as long as the last redraw took."""


class _Withheld(Exception):
    """Ends the job of a look that nobody has asked for, before anything is committed."""


class Worker:
    """The queue of one tracker, and its thread.

    Args:
        versions: the tracker's, by digest.
        count: called whenever the state of a version changes. It must be quick, and ask no server.
        redraw: called some time after such changes, and before a wait for them ends.

    Attributes:
        isolation: must be told when the user's code runs.
        logs_all: looks are logged like any other step; see looks.py.
        outage: why the server is away. Until it is back, all jobs wait in their order.
        skipped_looks: how many displayed results were left out as looks.
        unwritten: jobs that failed because the vault or the ledger could not be written.
        unlogged: why the latest optional results were not logged, a line each.
    """

    def __init__(
        self, versions: dict[bytes, Version], count: Callable[[], None], redraw: Callable[[], None]
    ) -> None:
        self._versions = versions
        self._count = count
        self._redraw = redraw
        self._schedule = Schedule()
        self._changed = threading.Condition()
        self._running: Job | None = None
        self._needs_redraw = False
        self._next_redraw = 0.0
        self._next_attempt = 0.0
        self._logged_looks: list[str] = []
        self._stop = threading.Event()
        self._thread: threading.Thread | None = None
        self.isolation = Isolation()
        self.logs_all = False
        self.outage: LedgerError | None = None
        self.skipped_looks = 0
        self.unwritten: list[Job] = []
        self.unlogged: list[str] = []

    def set_budget(self, budget: float | None) -> None:
        """See `Schedule.budget`. With one, the thread starts now and loads the prover between cells."""
        self._finish_stopping()
        with self._editing() as schedule:
            schedule.budget = budget
        if budget is not None:
            self._start()

    @property
    def has_budget(self) -> bool:
        """Whether steps may be reordered and deferred."""
        return self._schedule.budget is not None

    def put(self, job: Job) -> None:
        """Adds a job."""
        if not self.has_budget:  # a script never pauses
            self.isolation.preload()
        self._start()
        with self._editing() as schedule:
            insort(schedule.jobs, job, key=lambda queued: queued.number)
        self.redraw_soon()

    def redraw_soon(self) -> None:
        """Has the thread tell the listeners. They build the whole graph, for which no cell should wait."""
        self._start()
        with self._changed:
            self._needs_redraw = True
            self._changed.notify_all()

    def catch_up(self) -> None:
        """Loads a part of the prover in the user's thread, if jobs of earlier cells still wait for it."""
        if self._schedule.jobs:
            self.isolation.preload(_LOADING_PER_CELL)

    def wait(self, progress: Progress | None, needed: Collection[Version] | None = None) -> None:
        """Retries failed writes, and waits for all jobs. See `wait_for`; by default all versions are needed."""
        self._finish_stopping()
        for job in sorted(self.unwritten, key=lambda failed: failed.number):
            self.unwritten.remove(job)
            job.version.state, job.version.trouble = "pending", ""
            self.put(job)
        versions = [job.version for job in [*self._schedule.jobs]]
        self.wait_for(versions, versions if needed is None else needed, progress)

    def wait_for(
        self, versions: Collection[Version], needed: Collection[Version], progress: Progress | None
    ) -> None:
        """Waits for the jobs of some versions and of their ancestors, whatever they cost.

        Args:
            needed: the looks among these versions and their ancestors are logged too, with a warning.

        Raises:
            LedgerError: the server is away. The jobs go on waiting for it.
        """
        with self.isolation.paused(), self._changed:
            with self._editing() as schedule:
                schedule.request(versions, needed)
            steps = schedule.count_requested()
            earlier_outage = self.outage
            self._next_attempt = 0.0
            while left := schedule.count_requested():
                if self.outage is not None and self.outage is not earlier_outage:
                    raise self.outage
                if progress is not None:
                    progress(
                        "Waiting for the server" if self.outage else "Proving steps", steps - left, steps
                    )
                self._changed.wait(0.1)
            looks, self._logged_looks = self._logged_looks, []
        if looks:
            print(printable(_looks_warning(looks)), file=sys.stderr)

    def stop(self) -> None:
        """Interrupts the running step, drops the queued ones, and ends the thread."""
        with self._editing():
            self._stop.set()
        if self._thread is not None:
            with self.isolation.paused():
                # After an interrupted `join`, Python takes a thread for dead, so the long wait comes first.
                with self._changed:
                    self._changed.wait_for(lambda: self._running is None)
                self._thread.join()
            self._thread = None
        self.unwritten.clear()
        with self._editing() as schedule:
            for job in schedule.jobs:
                self._fail(job, self.outage.what if self.outage else _SWITCHED_OFF)
                job.version.frame = None
            was_busy, schedule.jobs = bool(schedule.jobs), []
        self.isolation.close()
        self._stop.clear()
        outage, self.outage = self.outage, None
        if was_busy:
            self._count()
            if outage is None:
                self._redraw()

    def _finish_stopping(self) -> None:
        """Completes a `stop` that Ctrl-C cut short. Its jobs would otherwise wait for a thread that has ended."""
        if self._stop.is_set():
            self.stop()

    @contextmanager
    def _editing(self) -> Iterator[Schedule]:
        with self._changed:
            yield self._schedule
            self._schedule.update_states(self._running)
            self._changed.notify_all()

    def _start(self) -> None:
        self.isolation.prepare()
        if self._thread is None or not self._thread.is_alive():
            self._thread = threading.Thread(target=self._work, name="zkp-tracking", daemon=True)
            self._thread.start()

    def _work(self) -> None:
        is_loading = False
        while not self._stop.is_set():
            if self._needs_redraw and (time.monotonic() >= self._next_redraw or not self._next_job()):
                self._redraw_now()
            with self._changed:
                job = self._next_job()
                if job is None and not is_loading and self._changed.wait(0.2):
                    continue
            # While the user waits, a job can import just what it needs.
            is_loading = not (job and job.is_requested) and self.isolation.preload_next()
            if job and not is_loading:
                self._run(job)

    def _next_job(self) -> Job | None:
        with self._changed:
            return self._schedule.next_job() if time.monotonic() >= self._next_attempt else None

    def _redraw_now(self) -> None:
        if self.outage is not None:  # The graph is read from the ledger.
            return
        self._needs_redraw = False
        started = time.monotonic()
        with self.isolation.collecting_rarely():
            self.isolation.run(self._redraw)
        self._next_redraw = started + _PROVING_PER_REDRAW * (time.monotonic() - started)

    def _run(self, job: Job) -> None:
        with self._editing() as schedule:
            self._running = job
            job.code = job.code and replace(job.code, max_seconds=schedule.limit(job))
        is_postponed = False
        spent_before = job.spent
        try:
            self.isolation.run(self._reach_server)
            self.isolation.run(partial(self._prove_locked, job))
        except TooCostly as estimate:
            job.seconds, is_postponed = estimate.seconds, True
        except _Withheld:
            is_postponed = True
        except (VaultError, LedgerError) as error:
            if isinstance(error, LedgerError) and error._is_outage:
                is_postponed = True
                job.spent = spent_before
                self._next_attempt = time.monotonic() + _RETRY_PAUSE
                self.outage = error.with_traceback(None)
            else:
                job.version.state, job.version.trouble = "failed", f"{error.what} {error.why}"
                self.unwritten.append(job)
        except ZkpError as error:
            self._fail(job, error.what)
        except Cancelled:
            self._fail(job, _SWITCHED_OFF)
        except BaseException as error:  # noqa: BLE001 - the thread outlives one odd frame, and a panic of native code
            self._fail(job, _bug(error))
        finally:
            self._finish(job, is_postponed=is_postponed)

    def _finish(self, job: Job, *, is_postponed: bool) -> None:
        with self._editing() as schedule:
            self._running = None
            ends_a_wait = job.is_requested and schedule.count_requested() <= 1
        self._needs_redraw = True
        self.isolation.run(self._count)
        if ends_a_wait:
            self._redraw_now()
        if not is_postponed:
            job.version.frame = None
            with self._editing() as schedule:
                schedule.jobs.remove(job)

    def _reach_server(self) -> None:
        """Ends an outage if the server answers. That needs neither the project's lock nor the work of a job."""
        if self.outage is None:
            return
        with Watchdog(self._stop, math.inf).watching():
            try:
                _ = session.project().ledger.size
            except ZkpError as error:
                if isinstance(error, LedgerError) and error._is_outage:
                    raise
        self.outage = None

    def _prove_locked(self, job: Job) -> None:
        # Without its parent, a frame would be logged as a source.
        for failed in [*self.unwritten]:
            if failed.version in job.version.parents:
                raise LedgerError(failed.version.trouble)
        rows = max([len(job.frame), *(parent.n_rows for parent in committed(job.version.parents))])
        with session.lock, self.isolation.collecting_rarely() if rows <= _SMALL_ROWS else nullcontext():
            project = session.project()
            if project.ledger_id not in session.run_starts:
                session.run_starts[project.ledger_id] = project.ledger.size
            project.workspace.tables.pinned = self._parent_ids
            limit = self._schedule.time_limit(rows)
            watchdog = Watchdog(self._stop, limit - job.spent)
            try:
                with watchdog.watching():
                    self._prove(job, project)
            except OutOfTime:
                self._give_up(job, project)
            finally:
                job.spent += watchdog.spent

    def _give_up(self, job: Job, project: Project) -> None:
        version, workspace = job.version, project.workspace
        if version.optional:
            self._fail(job, _TOO_SLOW)
            return
        if job.is_look is None and len(job.frame) < FEW_ROWS and not (self.logs_all or job.is_needed):
            job.is_look = True
            raise _Withheld
        known, parents = project.dataset(job.frame) if len(job.frame) else None, committed(version.parents)
        name = known.name if known is not None else version.name
        with workspace.tables.step_scope():
            step = Step(workspace, job.frame, name, parents, (), (), job.written, self._progress)
            receipt = step.assert_derivation(version.code, _TOO_SLOW)
        _settle(job, project, name, receipt)

    def _parent_ids(self) -> set[str]:
        return {parent.id for job in [*self._schedule.jobs] for parent in committed(job.version.parents)}

    def _fail(self, job: Job, why: str) -> None:
        version = job.version
        version.state, version.trouble = "failed", why
        if version.optional and self._drop(version):
            self.note_unlogged(version.name, why)

    def note_unlogged(self, name: str, why: str) -> None:
        """Adds a line to `unlogged`."""
        self.unlogged = [*self.unlogged, f"{name}: not logged. {why}"][-_MOST_NOTES:]

    def _drop(self, version: Version) -> bool:
        """Forgets an optional version. False if a variable has got its content meanwhile."""
        version.state = "failed"
        is_current = self._versions.get(version.digest) is version
        if is_current:
            self._versions.pop(version.digest, None)
        return is_current

    def _prove(self, job: Job, project: Project) -> None:
        version = job.version
        if version.optional and self._versions.get(version.digest) is not version:
            return  # a variable got the same content meanwhile
        is_empty = not len(job.frame)
        known = None if is_empty else project.dataset(job.frame)
        name = known.name if known is not None else version.name
        receipt, parts = None, [] if version.optional else self._parts_beside(version, job.frame)
        parent_ids = [parent.id for parent in committed(version.parents)]
        if known is not None and not project.workspace.is_outdated(known.record, parent_ids):
            told = (each for each in project.history(known) if _tells(each, known, version.code))
            receipt = min(told, key=lambda each: (not each.exact, each.status != "proven"), default=None)
            if receipt is not None:
                tracked_steps.restore_order_plan(job, _derivation(job), project, known, receipt)
        if receipt is None and self._skips_as_look(job, project):
            return
        if receipt is None and version.optional:
            receipt = self._derive_exactly(job, project, name)
            if receipt is None:
                return
        elif receipt is None and committed(version.parents):
            receipt = self._derive(job, project, name, parts)
        elif receipt is None:
            receipt = project.commit(job.frame, name, written=job.written, progress=self._progress).receipt
        _settle(job, project, name, receipt)
        for part in parts:
            _tell_of_split(part, receipt)
        if job.is_look:
            self._logged_looks.append(name)

    def _skips_as_look(self, job: Job, project: Project) -> bool:
        """Drops a displayed look, and says so. Raises `_Withheld` for a variable that must wait."""
        # A script's steps are all logged when it ends, and its summary has the warnings.
        if self.logs_all or not (job.is_displayed or self.has_budget) or not job.version.parents:
            return False
        if job.is_look is None:
            from zkp_nb.notebook.tracking.looks import is_look  # The planner is slow to import.

            derivation = _derivation(job)
            job.is_look = interruptible(is_look)(
                project.workspace,
                len(job.frame),
                [parent.id for parent in committed(job.version.parents)],
                derivation and replace(derivation, max_seconds=None),
                job.written,
                is_displayed=job.is_displayed,
            )
        if job.is_look and job.is_displayed:
            self._drop(job.version)
            self.skipped_looks += 1
            return True
        if job.is_look and not job.is_needed:
            raise _Withheld
        return False

    def _derive_exactly(self, job: Job, project: Project, name: str) -> Receipt | None:
        """Proves an optional job if that can be done exactly, and otherwise fails it."""
        workspace, derivation, parents = project.workspace, _derivation(job), committed(job.version.parents)
        workspace.tables.evict_oldest()
        with workspace.tables.step_scope():
            # One step for both, so that the plan is read and evaluated once.
            step = Step(workspace, job.frame, name, parents, (), (), job.written, self._progress)
            if why := step.why_inexact(derivation):
                self._fail(job, why)
                return None
            return step.prove_derivation(
                derivation, partial(project.parentage.selection_parents, job.variable), job.version.code
            )

    def _derive(self, job: Job, project: Project, name: str, parts: Sequence[Version]) -> Receipt:
        derivation = _derivation(job)

        def prove(code: FromCode | None) -> Receipt:
            return project.prove(
                job.frame,
                name=name,
                parents=committed(job.version.parents),
                chosen=partial(project.parentage.selection_parents, job.variable),
                hints=[claims.split(*(each.dataset for each in parts))] if parts else [],
                code=job.version.code,
                written=job.written,
                derivation=code,
                progress=self._progress,
            )

        if derivation and tracked_steps.sources_behind(job.version, project):
            with suppress(PartlyTranslated):
                return prove(replace(derivation, must_be_whole=True))
            if receipt := tracked_steps.prove_from_sources(job, derivation, project, name, self._progress):
                return receipt
        return prove(derivation)

    def _parts_beside(self, version: Version, frame: Any) -> list[Version]:
        """The possible other parts of a split: versions from the same cell and parents, with the same columns."""
        columns = frame.column_names if is_of(frame, "datasets", "Dataset") else frame.columns
        names = [*map(str, columns)]
        beside = [
            each
            for each in [*self._versions.values()]
            if each is not version
            and each.parents
            and each.parents == version.parents
            and _cell(each) == _cell(version)
        ]
        found = [each for each in beside if each.dataset is not None and [*each.dataset.columns] == names]
        return found if len(found) <= _MOST_PARTS else []

    def _progress(self, stage: str, done: int, total: int) -> None:
        if self._stop.is_set():
            raise ProvingInterrupted(_SWITCHED_OFF)


def _looks_warning(names: Sequence[str]) -> str:
    frames = listed(first_few([*map(fence, dict.fromkeys(names))], _MOST_NOTES))
    return (
        f"Warning: the ledger now has steps about a few people: {frames}. "
        "Their conditions and row counts can identify those people to its readers."
    )


def _settle(job: Job, project: Project, name: str, receipt: Receipt) -> None:
    # Empty tables are told apart by their names.
    job.version.dataset = project.dataset(job.frame) if len(job.frame) else project.commit(job.frame, name)
    if job.version.dataset is not None:
        save_note(project, job.version.dataset.id, job.version.note)
    job.version.receipt, job.version.state = receipt, receipt.status


def _derivation(job: Job) -> FromCode | None:
    """The job's code, with the dataset ids of its inputs, which are committed by now."""
    ids = {at: each.dataset.id for at, each in job.parents.items() if each.dataset}
    files = [(site, layout, each.dataset.id) for site, layout, each in job.files if each.dataset]
    return job.code and replace(job.code, parents=ids, captured=files)


def _bug(error: BaseException) -> str:
    """The message for an unexpected exception. It omits the exception's text, which may hold a cell value."""
    trace = error.__traceback__
    while trace is not None and trace.tb_next is not None:
        trace = trace.tb_next
    where = f" in {trace.tb_frame.f_globals.get('__name__')}, line {trace.tb_lineno}" if trace else ""
    return (
        f"A bug in zkp-nb stopped this proof ({type(error).__name__}{where}). Your frame is unchanged. "
        "Report it, and state the step as an explicit claim meanwhile."
    )


def committed(parents: Collection[Version]) -> list[Dataset]:
    """The parents' datasets. A parent that could not be committed is replaced by its own parents."""
    found: dict[str, Dataset] = {}
    waiting, seen = list(parents), set()
    while waiting:
        version = waiting.pop(0)
        if id(version) in seen:
            continue
        seen.add(id(version))
        if version.dataset is not None:
            found.setdefault(version.dataset.id, version.dataset)
        else:
            waiting += version.parents
    return list(found.values())


def _tells(receipt: Receipt, dataset: Dataset, code: str) -> bool:
    """Whether a receipt derives a dataset, and is either exact or was made from this same code."""
    entry = receipt.file.entry
    project = session.project()
    if dataset.id not in output_ids(entry) or not project._setups.may_rely_on(entry, dataset.record.srs_id):
        return False
    return receipt.exact or project.source_of(receipt) == code


def _cell(version: Version) -> int | None:
    """The number of the cell that made a version."""
    return version.variables[0].cell if version.variables else None


def _tell_of_split(part: Version, receipt: Receipt) -> None:
    """Gives an earlier part the receipt of the whole split, which is stronger than its own `rows-of`."""
    before, entry = (each and each.file.entry for each in (part.receipt, receipt))
    if isinstance(before, ProofEntry) and isinstance(entry, ProofEntry):
        is_part = part.dataset is not None and part.dataset.id in entry.named().get("outputs", ())
        if is_part and before.statement["kind"] == "rows-of":
            part.receipt = receipt
