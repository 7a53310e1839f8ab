"""The queue of tracking's jobs, and the thread that works them off. job_proofs.py says how one is proven."""

from __future__ import annotations

import math
import sys
import threading
import time
from bisect import insort
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import contextmanager, nullcontext, suppress
from pathlib import Path
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.errors import LedgerError, ProvingInterrupted, VaultError, ZkpError
from zkp_nb.ledger.waiting import NO_ANSWER, RATE_LIMIT
from zkp_nb.notebook import session
from zkp_nb.notebook.derivations import TooCostly
from zkp_nb.notebook.shell import context_of_session
from zkp_nb.notebook.tracking.isolation import Isolation, become_background, isolate_background
from zkp_nb.notebook.tracking.job_proofs import JobProof, job_proof
from zkp_nb.notebook.tracking.jobs import Job, bytes_held_by
from zkp_nb.notebook.tracking.preloading import preload
from zkp_nb.notebook.tracking.scheduling import Schedule
from zkp_nb.notebook.tracking.snapshots import MAX_PENDING_BYTES
from zkp_nb.notebook.tracking.versions import Version, Versions, can_say_more, committed, with_ancestors
from zkp_nb.notebook.trail_reading import graded_steps
from zkp_nb.progress import Progress, reporting_to
from zkp_nb.proving.disclosure.people import ConsentNeeded
from zkp_nb.receipt import Receipt
from zkp_nb.util.interruption import Cancelled, OutOfTime, Watchdog, impatiently
from zkp_nb.util.reasons import Reason
from zkp_nb.util.text import printable
from zkp_nb.verification.disclosure.small_groups import FEW_ROWS

_MOST_NOTES: Final = 5

_SWITCHED_OFF: Final = "Tracking was switched off."
_TOO_SLOW: Final = Reason(
    "Preparing its proof exceeded tracking's time limit.",
    "Replace loops over rows by operations on columns, or call .zkp.prove(), which has no limit.",
)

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
        count: called whenever the state of a version changes. It must be quick, and ask no server.
        redraw: called some time after such changes, and before a wait for them ends.

    Attributes:
        isolation: must be told when the user's code runs.
        logs_all: looks are logged like any other step; see looks.py.
        outage: why the server is away. Until it is back, all jobs wait in their order.
        is_rate_limited: the running job waits for the rate limit of the server.
        skipped_looks: how many displayed results were left out as looks.
        unwritten: jobs that failed because the vault or the ledger could not be written.
        unlogged: why the latest optional results were not logged, a line each.
    """

    def __init__(self, versions: Versions, count: Callable[[], None], redraw: Callable[[], None]) -> None:
        self._versions = versions
        self._count = count
        self._redraw = redraw
        self._schedule = Schedule()
        self._changed = threading.Condition()
        self._running: Job | None = None
        self._attempted: Job | None = None  # as `_running`, until its outcome is graded and drawn
        self._needs_redraw = False
        self._next_redraw = 0.0
        self._next_attempt = 0.0
        self._logged_looks: list[str] = []
        self._stop = threading.Event()
        self._thread: threading.Thread | None = None
        self.isolation = Isolation()
        self.logs_all = False
        self.outage: LedgerError | None = None
        self.is_rate_limited = False
        self.skipped_looks = 0
        self.unwritten: list[Job] = []
        self.unlogged: list[str] = []

    def set_budget(self, budget: float | None) -> None:
        """See `Schedule.budget`. With one, the prover is loaded now, so that no later cell waits for that."""
        self._finish_stopping()
        with self._editing() as schedule:
            schedule.budget = budget
        if budget is not None:
            preload()
            self._start()

    @property
    def has_budget(self) -> bool:
        """Whether steps may be reordered and deferred."""
        return self._schedule.budget is not None

    def jobs(self) -> list[Job]:
        """The jobs that are not done, including those that could not be written."""
        return [*self._schedule.jobs, *self.unwritten]

    def put(self, jobs: Sequence[Job]) -> None:
        """Adds the jobs of a cell. Call it in the kernel's thread, which imports what they need."""
        preload(receives=any(job.step.delivery for job in jobs))
        with self._editing() as schedule:
            for job in jobs:
                insort(schedule.jobs, job, key=lambda queued: queued.number)
        self.redraw_soon()

    def wait_for_room(self) -> None:
        """Waits until the pending jobs hold little memory, unless they cannot go on. Only a script may be held up."""
        with self._changed:
            while bytes_held_by(self._schedule.jobs) > MAX_PENDING_BYTES // 2:
                if self.outage or not self._schedule.next_job():
                    return
                self._changed.wait(0.1)

    def redraw_soon(self) -> None:
        """Has the thread tell the listeners. They build the whole graph, for which no cell should wait."""
        self._start()
        with self._changed:
            self._needs_redraw = True
            self._changed.notify_all()

    def wait(self, progress: Progress | None, needed: Collection[Version]) -> None:
        """Retries failed writes, and waits for all jobs that are not withheld. See `wait_for`."""
        self._finish_stopping()
        for job in sorted(self.unwritten, key=lambda failed: failed.number):
            self.unwritten.remove(job)
            job.version.state, job.version.trouble = "pending", ""
            self.put([job])
        versions = [job.version for job in [*self._schedule.jobs]]
        self.wait_for(versions, needed, progress)

    def wait_for(
        self, versions: Collection[Version], needed: Collection[Version], progress: Progress | None
    ) -> None:
        """Waits for the jobs of some versions and of their ancestors, whatever they cost.

        Args:
            needed: the looks among these versions and their ancestors are logged too, with a warning.

        Raises:
            LedgerError: the server is away. The jobs go on waiting for it.
            ConsentNeeded: one of those looks names people, and the policy does not allow that.
        """
        with self.isolation.paused(), self._changed:
            with self._editing() as schedule:
                schedule.request(versions, needed)
            steps = schedule.count_requested()
            earlier_outage = self.outage
            self._next_attempt = 0.0
            # A job that is withheld stops counting before the listeners have heard of it.
            while left := schedule.count_requested() or bool(
                self._attempted and self._attempted.is_requested
            ):
                if self.outage is not None and self.outage is not earlier_outage:
                    raise self.outage
                if progress is not None:
                    progress(self._activity(), steps - left, steps)
                self._changed.wait(0.1)
            looks, self._logged_looks = self._logged_looks, []
            ancestors = with_ancestors(needed)
            refusals = [job.refusal for job in schedule.jobs if job.refusal and job.version in ancestors]
        if looks:
            print(printable(_looks_warning(looks)), file=sys.stderr, flush=True)
        if refusals:
            raise refusals[0]

    def _activity(self) -> str:
        if self.outage:
            return "Waiting for the server"
        return "Waiting for the server's rate limit" if self.is_rate_limited else "Proving steps"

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
                self._cancel(job, self.outage.what if self.outage else _SWITCHED_OFF)
            was_busy, schedule.jobs = bool(schedule.jobs), []
        self.isolation.resume()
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
        isolate_background()
        if self._thread is None or not self._thread.is_alive():
            self._thread = threading.Thread(
                target=self._work, name="zkp-tracking", daemon=True, context=context_of_session()
            )
            self._thread.start()

    def _work(self) -> None:
        become_background()
        while not self._stop.is_set():
            if self._needs_redraw and (time.monotonic() >= self._next_redraw or not self._next_job()):
                self._redraw_now()
            with self._changed:
                job = self._next_job()
                if job is None:
                    self._changed.wait(0.2)
                    continue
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
            self._redraw()
        self._next_redraw = started + _PROVING_PER_REDRAW * (time.monotonic() - started)

    def _run(self, job: Job) -> None:
        with self._editing() as schedule:
            self._running = self._attempted = job
            max_seconds, was_needed = schedule.limit(job), job.is_needed
        is_postponed = False
        spent_before = job.spent
        try:
            if self._is_wanted(job):
                self._reach_server(job)
                self._prove_locked(job, max_seconds)
        except TooCostly as estimate:
            job.seconds, is_postponed = estimate.seconds, True
        except ConsentNeeded as refusal:
            is_postponed = self._withhold(job, refusal, was_needed=was_needed)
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
        except Cancelled, ProvingInterrupted:
            self._cancel(job, _SWITCHED_OFF)
        except ZkpError as error:
            self._fail(job, error.what)
        except BaseException as error:  # noqa: BLE001 - the thread outlives one odd frame, and a panic of native code
            self._fail(job, _bug(error))
        finally:
            self._finish(job, is_postponed=is_postponed)
            with self._editing():
                self._attempted = None

    def _withhold(self, job: Job, refusal: ConsentNeeded, *, was_needed: bool) -> bool:
        """Holds back a job that names people. Returns False if it is dropped instead, as a displayed one is."""
        if job.step.is_displayed:
            self._drop(job.version)
            self.skipped_looks += 1
            return False
        with self._changed:
            # A request that has come in during this attempt gets another.
            job.is_look, job.is_needed = True, job.is_needed and not was_needed
            job.refusal = refusal.with_traceback(None)
        return True

    def _finish(self, job: Job, *, is_postponed: bool) -> None:
        with self._editing() as schedule:
            self._running = None
            ends_a_wait = job.is_requested and schedule.count_requested() <= 1
            is_last = ends_a_wait or all(other is job for other in schedule.active_jobs())
        if is_last and self.outage is None:
            self._grade(job.step.folder)
        self._needs_redraw = True
        self._count()
        if ends_a_wait:
            self._redraw_now()
        if not is_postponed:
            with self._editing() as schedule:
                schedule.jobs.remove(job)

    def _grade(self, folder: Path) -> None:
        """Grades the steps as a reader does, who also sees flaws that lie between two receipts."""
        logged = [version for version in self._versions.all() if version.state in ("proven", "asserted")]
        # A later proof, as of a row order, can only mend a flaw.
        ids = {
            version: version.dataset.id for version in logged if version.dataset and not version.is_flawless
        }
        # The grade of the step's own receipt stands if the ledger does not answer. The thread outlives any error.
        with suppress(Exception), impatiently():
            graded = graded_steps(session.project_in(folder), [*ids.values()]) if ids else {}
            for version, dataset_id in ids.items():
                version.flaw, version.draw = graded[dataset_id]
                version.is_flawless = version.flaw is None

    def _is_wanted(self, job: Job) -> bool:
        """Whether a job still has something to do when its turn comes."""
        version = job.version
        if job.is_retry and can_say_more(version, job.step.parents, job.step.code):
            job.describe_version()
        # A variable may have got the content of an optional version meanwhile.
        return not job.is_retry and (not version.optional or self._versions.get(version.digest) is version)

    def _reach_server(self, job: Job) -> None:
        """Ends an outage if the server answers. That needs neither the project's lock nor the work of a job."""
        if self.outage is None:
            return
        with Watchdog(self._stop, math.inf).watching():
            try:
                _ = session.project_in(job.step.folder).ledger.size
            except ZkpError as error:
                if isinstance(error, LedgerError) and error._is_outage:
                    raise
        self.outage = None

    def _prove_locked(self, job: Job, max_seconds: float | None) -> None:
        # Without its parent, a frame would be proven from older ones, or not at all.
        for failed in [*self.unwritten]:
            if failed.version in job.step.parents:
                raise LedgerError(failed.version.trouble)
        rows = max([job.step.rows, *(parent.n_rows for parent in committed(job.step.parents))])
        with session.lock, self.isolation.collecting_rarely() if rows <= _SMALL_ROWS else nullcontext():
            project = session.project_in(job.step.folder)
            project.workspace.tables.pinned = self._parent_ids
            watchdog = Watchdog(self._stop, self._schedule.time_limit(rows) - job.spent)
            with job_proof(job, project, self._versions, self._progress, max_seconds) as proof:
                proof.allow_naming(self.logs_all or (job.is_needed and project.policy.names_people))
                try:
                    with watchdog.watching(), reporting_to(self._progress):
                        self._prove(job, proof)
                except OutOfTime:
                    self._give_up(job, proof)
                finally:
                    job.spent += watchdog.spent
                    self.is_rate_limited = False

    def _prove(self, job: Job, proof: JobProof) -> None:
        if broken := proof.receive():
            proof.settle(proof.assert_with(broken))
            return
        outcome: Receipt | str | None = proof.logged_receipt()
        if outcome is None:
            if self._skips_as_look(job, proof):
                return
            outcome = proof.prove()
        if isinstance(outcome, str):
            self._fail(job, outcome)
            return
        name = proof.settle(outcome)
        if job.is_look and self.has_budget:  # The summary of a script has its own warnings.
            self._logged_looks.append(name)

    def _skips_as_look(self, job: Job, proof: JobProof) -> bool:
        """Drops a displayed look, and says so. Raises `_Withheld` for a variable that must wait."""
        is_displayed = job.step.is_displayed
        if self.logs_all or not job.step.parents:
            return False
        if job.is_look is None:
            job.is_look = proof.is_look()
        if job.is_look and is_displayed:
            self._drop(job.version)
            self.skipped_looks += 1
            return True
        if job.is_look and not job.is_needed:
            raise _Withheld
        return False

    def _give_up(self, job: Job, proof: JobProof) -> None:
        if job.version.optional:
            self._fail(job, _TOO_SLOW)
            return
        if job.is_look is None and job.step.rows < FEW_ROWS and not (self.logs_all or job.is_needed):
            job.is_look = True
            raise _Withheld
        proof.settle(proof.assert_with(_TOO_SLOW))

    def _parent_ids(self) -> set[str]:
        return {parent.id for job in [*self._schedule.jobs] for parent in committed(job.step.parents)}

    def _cancel(self, job: Job, why: str) -> None:
        if not job.is_retry:
            self._fail(job, why)
            job.version.is_reported = True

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

    def _progress(self, stage: str, done: int, total: int) -> None:
        if self._stop.is_set():
            raise ProvingInterrupted(_SWITCHED_OFF)
        is_rate_limited = stage == RATE_LIMIT
        # A timer's thread reports NO_ANSWER, which says nothing about the rate limit.
        if stage != NO_ANSWER and is_rate_limited != self.is_rate_limited:
            self.is_rate_limited = is_rate_limited
            self._count()


def _looks_warning(names: Sequence[str]) -> str:
    frames = listed(first_few([*map(fence, dict.fromkeys(names))], _MOST_NOTES))
    return (
        f"Warning: the ledger now has steps about a few people: {frames}. "
        "Their conditions and row counts can identify those people to its readers."
    )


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
