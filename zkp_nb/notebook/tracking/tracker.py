"""Tracks the frames of a notebook, and which frames each cell derived them from.

After each cell, every pandas or polars frame and Hugging Face dataset that may have changed (change_detection.py) is
hashed, since an in-place edit keeps the object's identity. New content is copied. A background thread commits it and
searches for the strongest statement that links it to the frames its code read. A change that no statement covers is
logged as asserted.

Provenance belongs to content, not to a variable: rerunning a cell that produces the same rows adds nothing, and a
statement about older content is never applied to newer content. The exception is a frame without rows, whose content
says nothing of the question that it answers.
"""

from __future__ import annotations

import atexit
import os
import re
import weakref
from collections import Counter
from collections.abc import Callable, Collection, Mapping
from contextlib import suppress
from dataclasses import replace
from functools import partial
from typing import Any, Final

from zkp_nb.errors import ZkpError
from zkp_nb.frontends.python.files import one_per_line
from zkp_nb.notebook import session
from zkp_nb.notebook.code.lineage import Made, globals_read, read_cell
from zkp_nb.notebook.derivations import from_code, layout_of, remember_layout
from zkp_nb.notebook.noting import describe_step
from zkp_nb.notebook.shell import cells, is_cell, is_in_cell, is_timed, running_line, shell_of, untimed
from zkp_nb.notebook.sql.calls import with_tables
from zkp_nb.notebook.tracking import reads
from zkp_nb.notebook.tracking.background import Worker, committed
from zkp_nb.notebook.tracking.change_detection import Held, Span, exposed_arrays, writes_past
from zkp_nb.notebook.tracking.earlier_steps import earlier_steps
from zkp_nb.notebook.tracking.origins import Origin, Origins
from zkp_nb.notebook.tracking.reads import Read
from zkp_nb.notebook.tracking.scheduling import Job
from zkp_nb.notebook.tracking.shown import (
    MAX_MATRIX_COLUMNS,
    SHOWN,
    LastExpression,
    as_table,
    is_plain_column,
    is_prepared_matrix,
    last_expression,
)
from zkp_nb.notebook.tracking.status import TrackingStatus as TrackingStatus
from zkp_nb.notebook.tracking.status import version_lines, worker_lines
from zkp_nb.notebook.tracking.versions import Version, copy_of, is_followed
from zkp_nb.progress import Progress
from zkp_nb.proving.planner.sources import Layout
from zkp_nb.proving.project import project_folder
from zkp_nb.proving.project.parent_resolution import Tracked
from zkp_nb.proving.project.signatures import signatures_revision
from zkp_nb.table import Table, from_frame
from zkp_nb.table.frames import as_frame, is_labelled_series, is_matrix
from zkp_nb.util.graphs import reachable
from zkp_nb.util.reasons import Reason

_NONE: Final = frozenset[Version]()
_UNLOGGED: Final = frozenset({Version("unlogged")})
"""Stands for every frame while steps are not logged."""


class _Look:
    """One scan: the versions that each variable stands for, before and after a cell.

    Attributes:
        read_as: a placeholder for each file that the cell read, which is committed only if a frame is made from it.
        committed: the version that replaced each placeholder.
    """

    def __init__(self, before: dict[str, frozenset[Version]], files: Mapping[str, Read]) -> None:
        self.read_as = {Version(name): read for name, read in files.items()}
        self.before = before | {each.name: frozenset({each}) for each in self.read_as}
        self.now: dict[str, frozenset[Version]] = {}
        self.committed: dict[Version, Version] = {}
        self.placeholders = frozenset(self.read_as)

    def sources(self, made: Made) -> frozenset[Version]:
        """The versions that some code read."""
        found = (
            (self.before if when == "before" else self.now).get(name, _NONE) for name, when in made.sources
        )
        return _NONE.union(*found)


class Tracker:
    """Tracking of one IPython shell. Costs nothing until it is started.

    Attributes:
        listeners: called in the background after changes, to redraw the graph.
        counters: called at each change. They must be quick, and ask no server.
    """

    def __init__(self, shell: Any) -> None:
        self._shell = shell
        # The frame of each variable at the last scan. References are weak, so that frames can be freed.
        self._seen: dict[str, weakref.ref[Any]] = {}
        self._values: dict[str, frozenset[Version]] = {}
        self._versions: dict[bytes, Version] = {}
        # Finding a step's parents asks for the version of every loaded table.
        self._version_by_dataset: dict[str, Version] = {}
        self._held: dict[int, Held] = {}
        # Tables read in the current scan. A job keeps its table, so that the worker finds the columns in the cache.
        self._tables: dict[bytes, Table] = {}
        self._empty: dict[int, tuple[weakref.ref[Any], bytes]] = {}
        self._exposed: set[Span] = set()
        self._bare = False  # some code writes to memory directly, so addresses do not show every change
        self._troubles: dict[str, str] = {}
        self._worker = Worker(self._versions, self._count, self._tell)
        self._watcher = reads.Watcher()
        self._silent = False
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
        self._bare = any(map(writes_past, cells()))
        for event, hook in self._hooks():
            self._shell.events.register(event, hook)
        # A script has no transformers: it is tracked statement by statement, also inside functions.
        getattr(self._shell, "ast_transformers", []).append(self._watcher)
        atexit.register(self.stop)
        self._look(self._made_earlier(), self._digests())

    def _made_earlier(self) -> Mapping[str, Made]:
        """How the existing frames came from committed ones. A parent that no variable holds gets its version here."""
        if not self.logs_steps:
            return {}
        try:
            made, replaced = earlier_steps(self._frames())
        except Exception as error:  # noqa: BLE001 - tracking must not break the user's cell
            self._unread = f"The code of earlier cells could not be read ({type(error).__name__})."
            return {}
        for variable, dataset in replaced.items():
            new = Version(dataset.name, dataset.id.encode(), state="committed", dataset=dataset)
            version = self._versions.setdefault(new.digest, new)
            version.variables += (variable,)
            self._values[dataset.id] = frozenset({version})
            self.origins.append(Origin(dataset.name, variable, layout_of(variable), version))
        return made

    def stop(self) -> None:
        """Stops tracking: interrupts the running proof, drops the queued ones, and ends the thread."""
        if not self.on:
            return
        self.on = False
        for event, hook in self._hooks():
            self._shell.events.unregister(event, hook)
        atexit.unregister(self.stop)
        with suppress(AttributeError, ValueError):
            self._shell.ast_transformers.remove(self._watcher)
        self._seen.clear()
        self._values.clear()
        self._held.clear()
        self.origins.clear()
        self._worker.stop()

    def wait(self, progress: Progress | None = None, *, logs_looks: bool = True) -> None:
        """Waits until everything found so far is proven or asserted, and retries failed writes.

        Ctrl-C stops the wait, but not the proofs.

        Args:
            logs_looks: if false, a variable about a few people is logged only if the running cell uses it.

        Raises:
            LedgerError: the server is away. The steps go on waiting for it.
        """
        self._worker.wait(progress, None if logs_looks else self._used_by_running_cell())

    def _used_by_running_cell(self) -> frozenset[Version]:
        names = re.findall(r"\w+", cells()[-1]) if cells() else ()
        return _NONE.union(*(self._values.get(name, _NONE) for name in names))

    def redraw_soon(self) -> None:
        """Calls the listeners in the background. Tracking must be on."""
        self._worker.redraw_soon()

    def scan_running_cell(self) -> None:
        """Queues the frames that the running cell has made so far. Otherwise they are found when it ends."""
        if not (self.on and self.logs_steps and cells()):
            return
        digests = self._digests()
        files = {f"read {number}": read for number, read in enumerate(reads.so_far(), 1)}
        made = read_cell(
            with_tables(cells())[-1],
            globals_of=partial(globals_read, self._shell.user_ns),
            touched=self._touched(digests),
            failed_at=session.at_this_moment("").line,
            reads={name: read.line for name, read in files.items()},
        )
        # The scan at the end of the cell reads all of its code, so it must start from the same state as this one.
        values = dict(self._values)
        seen = dict(self._seen)
        origins = len(self.origins)
        try:
            self._look(made, digests, files)
        finally:
            self._values = values
            self._seen = seen
            del self.origins[origins:]

    def wait_for(self, frames: Collection[object], progress: Progress | None = None) -> None:
        """Waits for the steps that lead to some frames, even deferred ones. A new frame may come from any variable."""
        if not self._worker.has_budget:
            return
        tables = list(filter(_can_have_version, frames))
        if self._predate_a_signature(tables) and session.is_cell_running_here():
            self.scan_running_cell()  # It may have run their steps again, to start them at the signed table.
        unfinished = [version for version in self.versions() if version.state in ("pending", "deferred")]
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
                needed += self._used_by_running_cell()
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

    def follows(self, shell: object) -> bool:
        """Whether it is on, and in this shell."""
        return self.on and self._shell is shell

    def versions(self) -> list[Version]:
        """All versions seen, oldest first."""
        return list(self._versions.values())

    def version_of(self, frame: object) -> Version | str:
        """The version that has a frame's content, or the reason why the frame is not tracked."""
        # A receipt depends on the answer, so the frame is hashed even if `Held` says that it is unchanged.
        digest, trouble = self._digest(frame)
        self._tables.clear()
        look = self._held.get(id(frame))
        if look is not None and look.digest != digest:
            del self._held[id(frame)]
        if digest is None:
            return trouble
        return self._versions.get(
            digest, _not_tracked("Nobody saw how it was made, or it is a Series that could not be proven.")
        )

    def seen(self, dataset_id: str) -> Tracked:
        """The variables that held a dataset, and its parents."""
        known = self._version_by_dataset.get(dataset_id)
        if not (known and self._is_version_of(known, dataset_id)):
            known = next(
                (version for version in self.versions() if self._is_version_of(version, dataset_id)), None
            )
        if known is None:
            return Tracked()
        self._version_by_dataset[dataset_id] = known
        return Tracked(known.variables, [parent.id for parent in committed(known.parents)])

    def _is_version_of(self, version: Version, dataset_id: str) -> bool:
        is_of_dataset = version.dataset is not None and version.dataset.id == dataset_id
        return is_of_dataset and self._versions.get(version.digest) is version

    def counts(self) -> Counter[str]:
        """The number of versions in each state. Weak steps are counted apart from the proven ones."""
        return Counter("weak" if version.is_weak else version.state for version in self.versions())

    def status(self) -> TrackingStatus:
        """The number of versions in each state, and one line for each problem."""
        versions = self.versions()
        lines = [
            *worker_lines(self._worker),
            *version_lines(versions, session.opened_project()),
            *(f"{name}: {why}" for name, why in self._troubles.items()),
            *filter(None, (self._unread, self._undrawn)),
        ]
        counts = Counter(version.state for version in versions)
        return TrackingStatus(self.on, counts, tuple(lines), self.counts()["weak"], self.logs_steps)

    def _hooks(self) -> tuple[tuple[str, Callable[..., None]], ...]:
        return (
            ("pre_execute", self._before_any),
            ("pre_run_cell", self._before),
            ("post_execute", self._after_any),
            ("post_run_cell", self._after),
        )

    # -- scanning -----------------------------------------------------------------------------

    def _before_any(self) -> None:
        self._worker.isolation.resume()
        # Silent cells (widgets, front ends) fire no other event, and may have changed anything.
        self._look_if_silent()
        self._silent = True

    def _after_any(self) -> None:
        if not is_in_cell(self._shell.user_ns):
            self._worker.isolation.pause()

    def _before(self, info: Any) -> None:
        self._silent = False
        reads.begin()

    def _look_if_silent(self) -> None:
        if self._silent:
            self._look({}, self._digests())

    def _after(self, result: Any) -> None:
        self._worker.catch_up()
        info = getattr(result, "info", None)
        code = getattr(info, "transformed_cell", None) or getattr(info, "raw_cell", None) or ""
        if not self._bare and writes_past(code):
            self._bare = True
            self._held.clear()
        digests, shown = self._digests(), None
        files = {f"read {number}": each for number, each in enumerate(reads.end(), 1)}
        try:
            failed_at = _failed_line(result, self._shell.user_ns)
            cell = one_per_line(untimed(self._shell.transform_cell(code)))
            read = partial(
                read_cell,
                globals_of=partial(globals_read, self._shell.user_ns),
                touched=self._touched(digests),
                failed_at=failed_at,
                reads={name: each.line for name, each in files.items()},
            )
            made = read(cell)
            if (without_sql := with_tables([*cells()[:-1], cell])[-1]) != cell:
                # The code that is recorded with a change is the original query.
                made = {
                    name: replace(each, code=made[name].code if name in made else code)
                    for name, each in read(without_sql).items()
                }
            if self._displayed and failed_at is None and (last := last_expression(cell)):
                found = read(last.assigned).get(SHOWN)
                shown = None if found is None else (last, found)
        except Exception as error:  # noqa: BLE001 - tracking must not break the user's cell
            made = {}
            self._unread = f"The code of a cell could not be read ({type(error).__name__})."
        look = self._look(made, digests, files)
        for placeholder, file in look.read_as.items():
            self.origins.add_file(file, self._versions.get(placeholder.digest))
        if not self.logs_steps:
            return
        with suppress(Exception):  # as above; displayed results are logged on a best-effort basis
            self._take_others(look, made, digests)
            if shown is not None:
                self._take_shown(look, result, *shown)
        self._tables.clear()

    def _touched(self, digests: Mapping[str, bytes | None]) -> list[str]:
        """Variables whose frame was edited in place to content that has no version yet."""
        frames = self._frames() if self.logs_steps else {}
        return [
            name
            for name, seen in self._seen.items()
            if name in frames and seen() is frames[name] and digests.get(name) not in self._versions
        ]

    def _look(
        self,
        made: Mapping[str, Made],
        digests: Mapping[str, bytes | None],
        files: Mapping[str, Read] | None = None,
    ) -> _Look:
        """Scans the namespace, and records the current version of each frame."""
        look, frames = _Look(dict(self._values), files or {}), self._frames()
        self._troubles = {name: why for name, why in self._troubles.items() if name in frames}
        # Variables that already held their frame come first: after an in-place edit, only they know its old version.
        edited = [name for name in frames if name not in made and self._is_same(name, frames[name])]
        for name in dict.fromkeys([*edited, *made, *frames]):
            try:
                if name in made:
                    sources = look.sources(made[name])
                else:
                    # New content in the same object is an in-place edit; a new object has an unknown origin.
                    sources = look.before.get(name, _NONE) if self._is_same(name, frames.get(name)) else _NONE
                if name in frames:
                    is_origin = (
                        not sources and is_followed(frames[name]) and not self._is_same(name, frames[name])
                    )
                    sources = self._take(look, name, frames[name], digests.get(name), sources, made.get(name))
                    if is_origin:
                        code = made[name].code if name in made else ""
                        self.origins.add_frame(name, frames[name], code, next(iter(sources), None))
                look.now[name] = sources
            except Exception as error:  # noqa: BLE001 - one odd frame must not hide the others
                self._troubles[name] = f"not tracked ({type(error).__name__})."
        self._update_containers(look, frames)
        user_ns = self._shell.user_ns
        values = (look.before | look.now).items()
        self._values = {name: each - look.placeholders for name, each in values if name in user_ns}
        self._seen = {name: seen for name, seen in self._seen.items() if name in frames}
        self._tables.clear()
        return look

    def _update_containers(self, look: _Look, frames: Mapping[str, object]) -> None:
        """Lets a list of tracked frames stand for their current versions, since they may have been edited in place."""
        versions = {id(frame): look.now[name] for name, frame in frames.items() if name in look.now}
        for name in look.before.keys() - look.now.keys():
            value = self._shell.user_ns.get(name)
            if type(value) in (list, tuple, dict) and value:
                items = value.values() if isinstance(value, dict) else value
                if all(id(item) in versions for item in items):
                    look.now[name] = _NONE.union(*(versions[id(item)] for item in items))

    def _take_others(self, look: _Look, made: Mapping[str, Made], digests: Collection[str]) -> None:
        """Queues plain columns and scikit-learn's arrays. What is derived from them is proven from their sources."""
        for name, each in made.items():
            value = self._shell.user_ns.get(name)
            if name in digests or name.startswith("_"):
                continue
            is_array = is_prepared_matrix(value, each.code)
            if is_array and value.shape[1] > MAX_MATRIX_COLUMNS:
                self._worker.note_unlogged(
                    name, f"It has over {MAX_MATRIX_COLUMNS} columns. Try %zkp_prove {name}."
                )
            elif is_array or is_plain_column(value):
                self._offer(look, name, value, look.now.get(name, _NONE), each)

    def _take_shown(self, look: _Look, result: object, last: LastExpression, made: Made) -> None:
        if (frame := as_table(getattr(result, "result", None))) is not None:
            number = getattr(result, "execution_count", None) or len(cells())  # a script has no prompts
            self._offer(look, f"output {number}", frame, look.sources(made), made, last)

    def _offer(
        self,
        look: _Look,
        name: str,
        frame: object,
        sources: frozenset[Version],
        made: Made,
        last: LastExpression | None = None,
    ) -> None:
        """Queues a result that nothing else depends on. It is logged only if it is proven exactly."""
        digest, sources = self._digest(frame)[0], sources - look.placeholders
        if digest is not None and sources and digest not in self._versions:
            version = self._versions[digest] = Version(
                name if last or session.is_written_name(name) else "data", digest
            )
            version.optional = True
            self._worker.put(self._job(look, version, name, frame, sources, made, last))

    def _is_same(self, name: str, frame: object | None) -> bool:
        """Whether a variable holds the same object as at the last scan."""
        return frame is not None and name in self._seen and self._seen[name]() is frame

    def _take(
        self,
        look: _Look,
        name: str,
        frame: Any,
        digest: bytes | None,
        sources: frozenset[Version],
        made: Made | None,
    ) -> frozenset[Version]:
        """Records a frame, and returns what its children take as parents: its version, or else its own sources."""
        if digest is None:
            self._seen[name] = weakref.ref(frame)
            return sources if self.logs_steps else _UNLOGGED
        if (earlier := self._versions.get(digest)) and earlier.optional and earlier.dataset is None:
            self._versions.pop(digest, None)  # other frames may depend on this content now, so it cannot wait
        sources = self._with_files(look, name, digest, sources)
        version = self._versions.get(digest)
        if (
            version is None
            or _says_more(made, sources, version)
            or _may_be_signed_now(made, sources, version)
        ):
            version = self._versions.setdefault(
                digest, Version(name if session.is_written_name(name) else "data", digest)
            )
            self._worker.put(self._job(look, version, name, frame, sources, made))
        elif not self._is_same(name, frame) and _is_same_step(name, made, sources, version):
            version.explained[id(frame)] = frame
        self._seen[name] = weakref.ref(frame)
        # Code that reads a Series or an empty frame is proven from the frames behind it.
        passes_on = (is_labelled_series(frame) and bool(sources)) or not len(frame)
        content = sources if passes_on else frozenset({version})
        if made is not None or self._values.get(name) != content:
            version.variables += (session.at_this_moment(name),)
            remember_layout(version.variables[-1], frame)
        return content

    def _with_files(
        self, look: _Look, name: str, digest: bytes, sources: frozenset[Version]
    ) -> frozenset[Version]:
        """The sources, with file placeholders replaced by versions. A frame that equals a file as read has none."""
        if not look.read_as:
            return sources
        files = {
            each: look.read_as[each] for each in sorted(sources & look.placeholders, key=lambda it: it.name)
        }
        for each, read in files.items():
            each.digest = each.digest or self._digest(read.frame)[0] or b""
        if any(each.digest == digest for each in files) or (files and digest in self._versions):
            return _NONE
        for each, read in files.items():
            known = self._versions.get(each.digest)
            if known is None and each.digest:
                known = self._versions[each.digest] = Version(
                    f"{name}, as read" if session.is_written_name(name) else "data", each.digest
                )
                self._worker.put(self._job(look, known, "", read.frame, _NONE, None))
            if known is not None:
                look.committed[each] = known
        return sources - look.placeholders | {
            look.committed[each] for each in files if each in look.committed
        }

    def _job(
        self,
        look: _Look,
        version: Version,
        name: str,
        frame: object,
        sources: Collection[Version],
        made: Made | None,
        last: LastExpression | None = None,
    ) -> Job:
        """Creates the job that commits a version and proves how its code derived it."""
        version.parents = tuple(sorted(sources, key=self.versions().index, reverse=True))
        version.code = made.code if made is not None else ""
        version.state = "pending"
        version.signatures = signatures_revision(project_folder())
        held = {variable: parent for parent in sources for variable in parent.variables}

        version.frame, at = copy_of(as_frame(frame)), session.at_this_moment(name)
        job = Job(
            version,
            at,
            version.frame,
            session.written_for(None if last else name, held),
            held,
            table=self._tables.get(version.digest),
            is_displayed=last is not None,
        )
        sites = (read.site for file, read in look.read_as.items() if file.digest == version.digest)
        version.note = describe_step(
            at, held, is_source=not sources, is_tracked=True, is_displayed=bool(last), read_by=next(sites, "")
        )
        version.constants = job.written.values
        version.explained.clear()
        version.explained[id(frame)] = frame
        if not sources:
            return job
        files = [
            (read.site, Layout.of(read.frame), look.committed[each])
            for each, read in look.read_as.items()
            if each in look.committed
        ]
        if last:
            return replace(
                job, code=from_code(last.code, at._replace(line=last.line), {}, frame), files=files
            )
        code = from_code(name, at, {}, frame)
        return replace(job, code=code, files=files)

    def _digests(self) -> dict[str, bytes | None]:
        """Digest of each frame's content; None where it cannot be committed."""
        if not self.logs_steps:
            return {}
        # A cell may have written to an array and then dropped it.
        before, self._exposed = self._exposed, exposed_arrays(self._shell.user_ns)
        exposed = before | self._exposed
        held: dict[int, Held] = {}
        found = {}
        for name, frame in self._frames().items():
            look = held.get(id(frame)) or self._held.get(id(frame))
            if look is None or not look.same(frame, exposed):
                look = Held(frame, *self._digest(frame), by_address=not self._bare)
            held[id(frame)] = look
            found[name] = look.digest
            self._troubles.pop(name, None)
            if look.trouble:
                self._troubles[name] = look.trouble
        self._held = held
        return found

    def _frames(self) -> dict[str, object]:
        # IPython adds variables with an underscore for each cell.
        named = [(name, value) for name, value in [*self._shell.user_ns.items()] if not name.startswith("_")]
        return {name: value for name, value in named if is_followed(value) or is_labelled_series(value)}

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

    def _digest(self, frame: object) -> tuple[bytes | None, str]:
        """The digest of a frame's content, or None and the reason why it cannot be hashed."""
        try:
            table = from_frame(frame)
            digest = table.digest if table.n_rows else table.digest + self._identity(frame)
            self._tables[digest] = table
            return digest, ""
        except ZkpError as error:
            return None, _not_tracked(f"{error.what} {error.todo}".strip())
        except Exception as error:  # noqa: BLE001 - one odd frame must not hide the others
            return None, f"not tracked ({type(error).__name__})."

    def _identity(self, frame: object) -> bytes:
        """Tells a frame without rows from all others. Its `id` alone may be used again."""
        if id(frame) not in self._empty or self._empty[id(frame)][0]() is not frame:
            self._empty[id(frame)] = weakref.ref(frame), os.urandom(16)
        return self._empty[id(frame)][1]


def _says_more(made: Made | None, sources: Collection[Version], version: Version) -> bool:
    """Whether to retry a version that is not proven exactly, because a cell has made it again, and not from itself."""
    if (
        made is None
        or not sources
        or version.receipt is None
        or version.state == "committed"
        or version.receipt.exact
    ):
        return False
    # A setting or an earlier step may have changed since the same code gave a weak proof.
    is_rerun = version.state == "proven" and all(at.cell < len(cells()) for at in version.variables)
    return (made.code != version.code or is_rerun) and version not in reachable(
        sources, lambda source: source.parents
    )


def _can_have_version(value: object) -> bool:
    return is_followed(value) or is_labelled_series(value) or is_plain_column(value) or is_matrix(value)


def _may_be_signed_now(made: Made | None, sources: Collection[Version], version: Version) -> bool:
    """Whether a version's step has run again since a signer's reply was adopted."""
    # A frame that was proven before tracking began is derived, although its version has no parents.
    is_derived = bool(version.parents) or version.state != "committed"
    if made is None or version.dataset is None or bool(sources) != is_derived:
        return False
    if version.signatures == signatures_revision(project_folder()):
        return False
    return version not in reachable(sources, lambda source: source.parents)


def _is_same_step(name: str, made: Made | None, sources: Collection[Version], version: Version) -> bool:
    """Whether a new frame with a version's content is a copy of it, or came from running its code again."""
    if made is None or not sources or version in reachable(sources, lambda source: source.parents):
        return True
    if made.code != version.code or {*sources} != {*version.parents}:
        return False
    parents = [variable for parent in sources for variable in parent.variables]
    return session.written_for(name, parents).values == version.constants


def _failed_line(result: Any, user_ns: Mapping[str, Any]) -> int | None:
    """Line of the cell at which it raised; 0 where none of it ran."""
    if getattr(result, "error_before_exec", None) is not None:
        return 0
    error = getattr(result, "error_in_exec", None)
    trace = None if error is None else error.__traceback__
    line = None
    while trace is not None:
        if is_cell(trace.tb_frame, user_ns) and (line is None or is_timed(trace.tb_frame)):
            line = running_line(trace.tb_frame, trace.tb_lasti)
        trace = trace.tb_next
    return line


def tracker(shell: Any) -> Tracker:
    """The tracker of a shell, made on first use."""
    shell = shell_of(shell)
    if session.tracking is None or session.tracking._shell is not shell:
        session.tracking = Tracker(shell)
    return session.tracking


def current() -> Tracker | None:
    """The tracker of this session; None if tracking was never used."""
    return session.tracking


def _not_tracked(why: str) -> Reason:
    return Reason(f"not tracked. {why}", code="not-tracked", subject=why)
