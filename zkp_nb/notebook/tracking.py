"""Follows the frames of a notebook: what each cell made from what.

After each cell, every pandas or polars frame and Hugging Face dataset that may have changed (change_detection.py) is
hashed, since an in-place edit keeps the object's identity. New content is copied. A background thread commits it and
searches for the strongest statement that links it to the frames its code read. A change that no statement covers is
logged as asserted.

Provenance belongs to content, not to a variable: rerunning a cell that produces the same rows adds nothing, and a
statement about older content is never applied to newer content.
"""

from __future__ import annotations

import atexit
import queue
import threading
import weakref
from collections import Counter
from collections.abc import Callable, Collection, Mapping
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial
from typing import Any, Final

import numpy as np

from zkp_nb.disclosure.written import Written
from zkp_nb.errors import LedgerError, ProvingInterrupted, VaultError, ZkpError
from zkp_nb.ledger.records import AssertedEntry, ProofEntry
from zkp_nb.notebook import session
from zkp_nb.notebook.change_detection import Held, Span, exposed_arrays, writes_past
from zkp_nb.notebook.code.lineage import Made, Ref, globals_read, read_cell
from zkp_nb.notebook.derivations import FromCode, from_code, remember_layout
from zkp_nb.notebook.shell import cells, is_cell, shell_of
from zkp_nb.notebook.versions import State, Version, is_followed
from zkp_nb.progress import Progress
from zkp_nb.project.committed_tables import VariableAt
from zkp_nb.project.parent_resolution import Tracked
from zkp_nb.project.queries import Query
from zkp_nb.receipt import Dataset, Receipt
from zkp_nb.statements import Claim, claims
from zkp_nb.statements.naming import printable
from zkp_nb.table import from_frame
from zkp_nb.table.exports import is_of
from zkp_nb.table.frames import as_frame, is_labelled_series
from zkp_nb.verification.verdict import made_by

_MOST_PARTS: Final = 5
"""Beside a frame, of one that was split."""


@dataclass(frozen=True, repr=False)
class TrackingStatus:
    """What tracking has done so far."""

    on: bool
    counts: Mapping[State, int]
    troubles: tuple[str, ...]
    weak: int = 0
    """How many of the proven steps are not exact."""

    def __repr__(self) -> str:
        done = ", ".join(
            f"{number} {state}" + (f" ({self.weak} weak)" if state == "proven" and self.weak else "")
            for state, number in self.counts.items()
            if number
        )
        lines = [f"Tracking is {'on' if self.on else 'off'}: {done or 'no frame seen yet'}."]
        return "\n".join([*lines, *map(printable, self.troubles)])


@dataclass(frozen=True)
class _Seen:
    """The object that a variable held when it was last looked at; weak, so that its memory can go."""

    frame: weakref.ref[Any]


@dataclass(frozen=True)
class _Job:
    version: Version
    variable: VariableAt
    frame: object
    hints: tuple[Claim, ...]
    written: Written
    query: Query | None
    code: FromCode | None
    parents: Mapping[VariableAt, Version]


class Tracker:
    """Tracking of one IPython shell. Costs nothing until it is started."""

    def __init__(self, shell: Any) -> None:
        self._shell = shell
        self._seen: dict[str, _Seen] = {}
        self._values: dict[str, frozenset[Version]] = {}
        self._versions: dict[bytes, Version] = {}
        self._held: dict[int, Held] = {}
        self._exposed: set[Span] = set()
        self._bare = False  # some code writes to memory directly, so that nothing is known without a look
        self._troubles: dict[str, str] = {}
        self._jobs: queue.Queue[_Job] = queue.Queue()
        self._unwritten: list[_Job] = []  # as the disk was full, or the server out of reach
        self._stop = threading.Event()
        self._worker: threading.Thread | None = None
        self._silent = False
        self._unread = ""
        self.on = False
        self.listeners: list[Callable[[], None]] = []

    # -- switching ----------------------------------------------------------------------------

    def start(self) -> None:
        """Commits the frames that are there, and follows them from here on."""
        if self.on:
            return
        self.on = True
        self._bare = any(map(writes_past, cells()))
        for event, hook in self._hooks():
            self._shell.events.register(event, hook)
        atexit.register(self.stop)
        self._look({}, self._digests())

    def stop(self) -> None:
        """Follows no longer. Stops the proof that is being made, drops those that wait, ends the thread."""
        if not self.on:
            return
        self.on = False
        for event, hook in self._hooks():
            self._shell.events.unregister(event, hook)
        atexit.unregister(self.stop)
        self._stop.set()
        self._drop_waiting()
        if self._worker is not None:
            self._worker.join()
            self._worker = None
        self._stop.clear()
        self._seen.clear()
        self._values.clear()
        self._held.clear()

    def wait(self, progress: Progress | None = None) -> None:
        """Waits until everything found so far is proven or asserted; what could not be written is tried again.

        Ctrl-C ends the waiting alone.
        """
        for _ in range(len(self._unwritten)):
            job = self._unwritten.pop(0)
            job.version.state, job.version.trouble = "pending", ""
            self._put(job)
        finished = self._jobs.all_tasks_done
        with finished:
            steps = self._jobs.unfinished_tasks
            while left := self._jobs.unfinished_tasks:
                if progress is not None:
                    progress("Proving steps", steps - left, steps)
                finished.wait(0.1)

    def versions(self) -> list[Version]:
        """Every content seen, oldest first."""
        return list(self._versions.values())

    def version_of(self, frame: object) -> Version | str:
        """The content of a variable's frame, or why it is not followed."""
        # A receipt depends on the answer, so the frame is read whatever `Held` says.
        digest, trouble = _digest(frame)
        look = self._held.get(id(frame))
        if look is not None and look.digest != digest:
            del self._held[id(frame)]
        if digest is None:
            return trouble
        return self._versions.get(digest, "not tracked. Nobody saw how it was made.")

    def seen(self, dataset_id: str) -> Tracked:
        """What is known of a dataset's content."""
        for each in self.versions():
            if each.dataset is not None and each.dataset.id == dataset_id:
                return Tracked(each.variables, [parent.id for parent in _committed(each.parents)])
        return Tracked()

    def status(self) -> TrackingStatus:
        """Counts by state, and what went wrong, a line each."""
        counts = Counter(version.state for version in self.versions())
        failed = [f"{each.name}: {each.trouble}" for each in self.versions() if each.state == "failed"]
        skipped = [f"{name}: {why}" for name, why in self._troubles.items()]
        unread = (self._unread,) if self._unread else ()
        again = ("%zkp_track wait tries again what could not be written.",) if self._unwritten else ()
        proven = (each.receipt for each in self.versions() if each.state == "proven" and each.receipt)
        weak = sum(not each.exact for each in proven)
        return TrackingStatus(self.on, counts, (*failed, *again, *skipped, *unread), weak)

    def _hooks(self) -> tuple[tuple[str, Callable[..., None]], ...]:
        return (
            ("pre_execute", self._before_any),
            ("pre_run_cell", self._before),
            ("post_run_cell", self._after),
        )

    # -- looking ------------------------------------------------------------------------------

    def _before_any(self) -> None:
        # Silent cells (widgets, front ends) fire no other event, and may have changed anything.
        self._look_if_silent()
        self._silent = True

    def _before(self, info: Any) -> None:
        self._silent = False

    def _look_if_silent(self) -> None:
        if self._silent:
            self._look({}, self._digests())

    def _after(self, result: Any) -> None:
        info = getattr(result, "info", None)
        code = getattr(info, "transformed_cell", None) or getattr(info, "raw_cell", None) or ""
        self._bare = self._bare or writes_past(code)
        digests = self._digests()
        try:
            failed_at = _failed_line(result, self._shell.user_ns)
            cell = self._shell.transform_cell(code)
            read = partial(
                read_cell,
                globals_of=partial(globals_read, self._shell.user_ns),
                touched=self._touched(digests),
                failed_at=failed_at,
            )
            made = read(cell)
            if (without_sql := session.code([*cells()[:-1], cell])[-1]) != cell:
                # What is kept with a change is the query itself.
                made = {
                    name: replace(each, code=made[name].code if name in made else code)
                    for name, each in read(without_sql).items()
                }
        except Exception as error:  # noqa: BLE001 - the user's cell must not suffer
            made = {}
            self._unread = f"The code of a cell could not be read ({type(error).__name__})."
        self._look(made, digests)

    def _touched(self, digests: Mapping[str, bytes | None]) -> list[str]:
        """Variables that hold the same object with content that was never seen."""
        frames = self._frames()
        return [
            name
            for name, seen in self._seen.items()
            if seen.frame() is frames.get(name) and digests.get(name) not in self._versions
        ]

    def _look(self, made: Mapping[str, Made], digests: Mapping[str, bytes | None]) -> None:
        """Takes in what the frames hold now."""
        before, frames = dict(self._values), self._frames()
        now: dict[str, frozenset[Version]] = {}
        self._troubles = {name: why for name, why in self._troubles.items() if name in frames}
        # Who held a frame that was edited says better than any other name of it what it was.
        edited = [name for name in frames if name not in made and self._is_same(name, frames[name])]
        for name in dict.fromkeys([*edited, *made, *frames]):
            try:
                sources = self._sources(name, made.get(name), frames.get(name), before, now)
                if name in frames:
                    digest = digests.get(name)
                    sources = self._take(name, frames[name], digest, sources, made.get(name))
                now[name] = sources
            except Exception as error:  # noqa: BLE001 - one odd frame must not hide the others
                self._troubles[name] = f"not tracked ({type(error).__name__})."
        user_ns = self._shell.user_ns
        self._values = {name: each for name, each in (before | now).items() if name in user_ns}
        self._seen = {name: seen for name, seen in self._seen.items() if name in frames}

    def _sources(
        self,
        name: str,
        made: Made | None,
        frame: object | None,
        before: Mapping[str, frozenset[Version]],
        now: Mapping[str, frozenset[Version]],
    ) -> frozenset[Version]:
        def of(ref: Ref) -> frozenset[Version]:
            return (before if ref[1] == "before" else now).get(ref[0], frozenset())

        if made is not None:
            return frozenset().union(*map(of, made.sources)) if made.sources else frozenset()
        # The same object with other content was edited; any other object came from where nobody can see.
        return before.get(name, frozenset()) if self._is_same(name, frame) else frozenset()

    def _is_same(self, name: str, frame: object | None) -> bool:
        """Whether a variable holds the very frame that it held before."""
        return frame is not None and name in self._seen and self._seen[name].frame() is frame

    def _take(
        self,
        name: str,
        frame: Any,
        digest: bytes | None,
        sources: frozenset[Version],
        made: Made | None,
    ) -> frozenset[Version]:
        """What stands for a frame in what is made of it: its version, or what it was made from itself."""
        if digest is None:
            self._seen[name] = _Seen(weakref.ref(frame))
            return sources
        version = self._versions.get(digest)
        if version is None or _says_more(made, sources, version):
            version = self._versions.setdefault(
                digest, Version(name if session.is_written_name(name) else "data", digest)
            )
            self._ask(version, name, frame, sources, made)
        self._seen[name] = _Seen(weakref.ref(frame))
        # Code that reads a Series or an empty frame is proven from the frames behind it.
        passes_on = (is_labelled_series(frame) and bool(sources)) or not len(frame)
        content = sources if passes_on else frozenset({version})
        if made is not None or self._values.get(name) != content:
            version.variables += (session.at_this_moment(name),)
            remember_layout(version.variables[-1], frame)
        return content

    def _ask(
        self, version: Version, name: str, frame: object, sources: Collection[Version], made: Made | None
    ) -> None:
        """Has it looked for how a variable's code made a content."""
        version.parents = tuple(sorted(sources, key=self.versions().index, reverse=True))
        version.code = made.code if made is not None else ""
        version.state = "pending"
        held = {variable: parent for parent in sources for variable in parent.variables}

        def before(frame: str, column: str) -> Any:
            found = (parent for each, parent in held.items() if session.plain_name(each.name) == frame)
            return _values_of(next(found, None), column)

        hints = tuple(session.hints_for(name, held, before)) if sources else ()
        version.frame = _copy(as_frame(frame))
        written, query = session.written_for(name, held), session.query_for(name) if sources else None
        at = session.at_this_moment(name)
        code = from_code(name, at, {}, frame) if sources else None
        self._put(_Job(version, at, version.frame, hints, written, query, code, held))

    def _digests(self) -> dict[str, bytes | None]:
        """Digest of each frame's content; None where it cannot be committed."""
        # A cell may have written to an array and then dropped it.
        before, self._exposed = self._exposed, exposed_arrays(self._shell.user_ns)
        exposed = before | self._exposed
        held: dict[int, Held] = {}
        found = {}
        for name, frame in self._frames().items():
            look = held.get(id(frame)) or self._held.get(id(frame))
            if look is None or self._bare or not look.same(frame, exposed):
                look = Held(frame, *_digest(frame))
            held[id(frame)] = look
            found[name] = look.digest
            self._troubles.pop(name, None)
            if look.trouble:
                self._troubles[name] = look.trouble
        self._held = held
        return found

    def _frames(self) -> dict[str, object]:
        found = list(self._shell.user_ns.items())
        followed = (pair for pair in found if is_followed(pair[1]) or is_labelled_series(pair[1]))
        return {name: each for name, each in followed if not name.startswith("_")}

    # -- proving ------------------------------------------------------------------------------

    def _put(self, job: _Job) -> None:
        self._jobs.put(job)
        if self._worker is None or not self._worker.is_alive():
            self._worker = threading.Thread(target=self._work, name="zkp-tracking", daemon=True)
            self._worker.start()
        self._tell()

    def _work(self) -> None:
        while not self._stop.is_set():
            try:
                job = self._jobs.get(timeout=0.2)
            except queue.Empty:
                continue
            try:
                self._prove(job)
            except (VaultError, LedgerError) as error:
                job.version.state, job.version.trouble = "failed", f"{error.what} {error.why}"
                self._unwritten.append(job)
            except ZkpError as error:
                job.version.state, job.version.trouble = "failed", error.what
            except Exception as error:  # noqa: BLE001 - the thread outlives one odd frame
                job.version.state, job.version.trouble = "failed", f"{type(error).__name__}."
            finally:
                job.version.frame = None
                self._tell()
                self._jobs.task_done()

    def _prove(self, job: _Job) -> None:
        version = job.version
        with session.lock:
            project = session.project()
            known = project.dataset(job.frame)
            name = known.name if known is not None else version.name
            parents = _committed(version.parents)
            receipt, parts = None, self._parts_beside(version, job.frame)
            if known is not None:
                told = (each for each in project.history(known) if _tells(each, known.id, version.code))
                receipt = min(told, key=lambda each: (not each.exact, each.status != "proven"), default=None)
            if receipt is None and parents:
                ids = {at: each.dataset.id for at, each in job.parents.items() if each.dataset}
                query = job.query and job.query.resolved({at.name: each for at, each in ids.items()})
                receipt = project.prove(
                    job.frame,
                    name=name,
                    parents=parents,
                    chosen=project.parentage.chosen(job.variable),
                    hints=(*job.hints, *([claims.split(*(each.dataset for each in parts))] if parts else [])),
                    code=version.code,
                    written=job.written,
                    derivation=query or (job.code and replace(job.code, parents=ids)),
                    progress=self._progress,
                )
            elif receipt is None:
                receipt = project.commit(
                    job.frame, name, written=job.written, progress=self._progress
                ).receipt
            version.dataset = project.dataset(job.frame)
            version.receipt, version.state = receipt, receipt.status
            for part in parts:
                _tell_of_split(part, receipt)

    def _parts_beside(self, version: Version, frame: Any) -> list[Version]:
        """What the same cell made of the same frames, with the same columns: `a, b = train_test_split(loans)`."""
        columns = frame.column_names if is_of(frame, "datasets", "Dataset") else frame.columns
        names = [*map(str, columns)]
        beside = [
            each
            for each in self.versions()
            if each is not version
            and each.parents
            and each.parents == version.parents
            and _cell(each) == _cell(version)
        ]
        found = [each for each in beside if each.dataset is not None and [*each.dataset.columns] == names]
        return found if len(found) <= _MOST_PARTS else []

    def _progress(self, stage: str, done: int, total: int) -> None:
        if self._stop.is_set():
            raise ProvingInterrupted("Tracking was switched off.")

    def _drop_waiting(self) -> None:
        self._unwritten.clear()
        while True:
            try:
                job = self._jobs.get_nowait()
            except queue.Empty:
                return
            job.version.state, job.version.trouble = "failed", "Tracking was switched off."
            job.version.frame = None
            self._jobs.task_done()

    def _tell(self) -> None:
        for listener in list(self.listeners):
            listener()


def _digest(frame: object) -> tuple[bytes | None, str]:
    """The digest of a frame's content, and what stands in the way of one."""
    try:
        table = from_frame(frame)
        return table.digest, ""
    except ZkpError as error:
        return None, f"not tracked. {error.what} {error.todo}".strip()
    except Exception as error:  # noqa: BLE001 - one odd frame must not hide the others
        return None, f"not tracked ({type(error).__name__})."


def _committed(parents: Collection[Version]) -> list[Dataset]:
    """The parents' datasets; of a parent that could not be committed, those of its own parents."""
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


def _says_more(made: Made | None, sources: Collection[Version], version: Version) -> bool:
    """Whether other code made a content that was only asserted, from what was not made of it itself."""
    if made is None or not sources or version.state != "asserted":
        return False
    return made.code != version.code and version not in _with_ancestors(sources)


def _with_ancestors(versions: Collection[Version]) -> set[Version]:
    """Some contents, and all that they came from."""
    found, waiting = set[Version](), [*versions]
    while waiting:
        version = waiting.pop()
        if version not in found:
            found.add(version)
            waiting += version.parents
    return found


def _tells(receipt: Receipt, dataset_id: str, code: str) -> bool:
    """Whether a receipt proves where a dataset came from, or says what this very code says."""
    entry = receipt.file.entry
    return dataset_id in made_by(entry) and (
        not isinstance(entry, AssertedEntry) or session.project().source_of(receipt) == code
    )


def _cell(version: Version) -> int | None:
    """The number of the cell that made a content."""
    return version.variables[0].cell if version.variables else None


def _tell_of_split(part: Version, receipt: Receipt) -> None:
    """Gives a part the receipt of a split: it says more than what was found before the last part was known."""
    before, entry = (each and each.file.entry for each in (part.receipt, receipt))
    if isinstance(before, ProofEntry) and isinstance(entry, ProofEntry):
        is_part = part.dataset is not None and part.dataset.id in entry.named().get("outputs", ())
        if is_part and before.statement["kind"] == "rows-of":
            part.receipt = receipt


def _values_of(version: Version | None, column: str) -> Any:
    """A column as a content had it, before code put other values there; None where nobody knows."""
    frame = None if version is None else version.frame
    if frame is not None:
        with suppress(Exception):  # whatever its library says of such a column
            values = frame[column].to_numpy()
            return np.asarray(values, np.float64) if values.dtype.kind in "biuf" else frame[column].to_list()
    dataset = None if version is None else version.dataset
    return None if dataset is None else session.project().values(dataset.id, column)


def _copy(frame: object) -> object:
    if is_of(frame, "datasets", "Dataset"):
        return frame  # nobody can write to it
    clone = getattr(frame, "clone", None)
    return clone() if clone is not None else frame.copy(deep=True)  # type: ignore[attr-defined]


def _failed_line(result: Any, user_ns: Mapping[str, Any]) -> int | None:
    """Line of the cell at which it raised; 0 where none of it ran."""
    if getattr(result, "error_before_exec", None) is not None:
        return 0
    error = getattr(result, "error_in_exec", None)
    trace = None if error is None else error.__traceback__
    while trace is not None:
        if is_cell(trace.tb_frame, user_ns):
            return int(trace.tb_lineno)
        trace = trace.tb_next
    return None


_tracker: Tracker | None = None


def tracker(shell: Any) -> Tracker:
    """The tracker of a shell, made on first use."""
    global _tracker
    shell = shell_of(shell)
    if _tracker is None or _tracker._shell is not shell:
        _tracker = session.tracking = Tracker(shell)
    return _tracker


def current() -> Tracker | None:
    """The tracker of this session, None where tracking was never asked for."""
    return _tracker
