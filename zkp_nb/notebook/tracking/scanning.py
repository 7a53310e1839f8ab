"""Finds the new versions of frames after a cell, and turns each into a job. It runs in the kernel's thread.

Every pandas or polars frame and Hugging Face dataset that may have changed is hashed, since an in-place edit keeps the
object's identity. The cell's code then says which versions went into each new one.

Provenance belongs to content, not to a variable: rerunning a cell that produces the same rows adds nothing, and a
statement about older content is never applied to newer content. The exceptions are a frame without rows, whose content
says nothing of the question that it answers, and rows that other code has made, by chance or after a correction.
"""

from __future__ import annotations

import weakref
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field, replace
from types import ModuleType
from typing import Any, Final

from zkp_nb.frontends.python.files import statements_of
from zkp_nb.frontends.python.slicing import loaded_by
from zkp_nb.notebook.code.lineage import Made
from zkp_nb.notebook.code.stored_tables import STORED
from zkp_nb.notebook.derivations import remember_layout
from zkp_nb.notebook.shell import outputs_read
from zkp_nb.notebook.state import SessionState, is_written_name, written_for
from zkp_nb.notebook.tracking.background import Worker
from zkp_nb.notebook.tracking.capturing import JobMaker, Making
from zkp_nb.notebook.tracking.digests import Digests
from zkp_nb.notebook.tracking.earlier_steps import code_of
from zkp_nb.notebook.tracking.finished_cell import CellEffects, FinishedCell
from zkp_nb.notebook.tracking.jobs import FileRead
from zkp_nb.notebook.tracking.missed_parents import Suspects, frames_in
from zkp_nb.notebook.tracking.origins import Origins
from zkp_nb.notebook.tracking.reads import Read, is_lazy
from zkp_nb.notebook.tracking.shown import MAX_MATRIX_COLUMNS, as_table, is_plain_column, is_prepared_matrix
from zkp_nb.notebook.tracking.versions import (
    Assignment,
    Version,
    Versions,
    can_say_more,
    is_followed,
    with_ancestors,
)
from zkp_nb.proving.planner.sources import Layout
from zkp_nb.proving.project import project_folder
from zkp_nb.proving.project.committed_tables import VariableAt
from zkp_nb.proving.project.signatures import signatures_revision
from zkp_nb.table.frames import is_labelled_series, is_series

_NONE: Final = frozenset[Version]()
_UNLOGGED: Final = frozenset({Version("unlogged")})
"""Stands for every frame while steps are not logged."""


@dataclass(eq=False)
class _File(Version):
    """Stands for a table that a cell read. It gets a version only if a frame is made from it.

    Attributes:
        read: None once it has been taken.
        taken: the version and the layout that it then got.
        number: counts the reads of its cell.
    """

    cell: int = 0
    number: int = 0
    read: Read | None = None
    taken: FileRead | None = None


@dataclass
class Memory:
    """What one scan leaves for the next.

    Attributes:
        seen: the frame of each variable. References are weak, so that frames can be freed.
        sources: the versions that each variable stands for.
        outputs: the same for what each cell displayed, by its position.
    """

    seen: dict[str, weakref.ref[Any]] = field(default_factory=dict)
    sources: dict[str, frozenset[Version]] = field(default_factory=dict)
    outputs: dict[int, frozenset[Version]] = field(default_factory=dict)

    def holds(self, name: str, frame: object | None) -> bool:
        """Whether a variable held this very object."""
        return frame is not None and name in self.seen and self.seen[name]() is frame


def frames_of(namespace: Mapping[str, Any]) -> dict[str, Any]:
    """The frames that variables hold."""
    # IPython adds variables with an underscore for each cell.
    named = [(name, value) for name, value in [*namespace.items()] if not name.startswith("_")]
    return {name: value for name, value in named if is_followed(value) or is_labelled_series(value)}


class Scan:
    """One look at the session. It changes no `Memory`, so that it can be repeated if it is interrupted.

    Args:
        line: where the last cell is.
    """

    def __init__(
        self,
        state: SessionState,
        line: int,
        memory: Memory,
        versions: Versions,
        hashes: Digests,
        origins: Origins,
        worker: Worker,
        jobs: JobMaker,
    ) -> None:
        self._state, self._memory, self._versions, self._hashes = state, memory, versions, hashes
        self._origins, self._worker, self._jobs = origins, worker, jobs
        self._moment = VariableAt("", len(state.cells), line)
        self.frames = frames_of(state.variables)
        # A plain Series has a version only if it holds a delivered file, whose trail it must pass on.
        self.frames |= {
            name: series
            for name in memory.seen
            if is_series(series := state.variables.get(name)) and memory.holds(name, series)
        }
        self._digests = hashes.of_variables(self.frames, dict(state.variables)) if origins.logs_steps else {}
        self._before = dict(memory.sources)
        self._now: dict[str, frozenset[Version]] = {}
        self._files: list[_File] = []
        self._is_first = False

    def touched(self) -> list[str]:
        """Variables whose frame was edited in place to content that has no version yet."""
        return [
            name
            for name, digest in self._digests.items()
            if self._memory.holds(name, self.frames[name]) and digest not in self._versions
        ]

    def take_frames(self, effects: CellEffects, *, is_first: bool = False) -> None:
        """Records the current version of each frame.

        Args:
            is_first: tracking has just begun, so any earlier cell may have made them.
        """
        made, frames, self._is_first = effects.made, self.frames, is_first
        self._before |= {name: self._memory.outputs.get(cell, _NONE) for name, cell in outputs_read().items()}
        for number, (name, read) in enumerate(effects.files.items()):
            self._files.append(_File(name, cell=self._moment.cell, number=number, read=read))
            self._before[name] = frozenset(self._files[-1:])
        self._add_delivered_columns(made)
        # Variables that already held their frame come first: after an in-place edit, only they know its old version.
        kept = [name for name in frames if name not in made and self._memory.holds(name, frames[name])]
        # A function has assigned these as globals. Their old frames must not enter the trails of the cell's results.
        rebound = sorted((frames.keys() & self._memory.seen.keys()).difference(made, kept))
        for name in dict.fromkeys([*kept, *rebound, *made, *frames]):
            try:
                self._now[name] = self._take_variable(name, made.get(name))
                if name in rebound:
                    self._before[name] = self._now[name]
            except Exception as error:  # noqa: BLE001 - one odd frame must not hide the others
                self._hashes.troubles[name] = f"not tracked ({type(error).__name__})."
        self._update_containers()

    def _add_delivered_columns(self, made: Mapping[str, Made]) -> None:
        """Adds to `frames` each Series that the cell took straight from a delivered file."""
        for name, making in made.items():
            series = self._state.variables.get(name)
            files = (source for source in self._sources(making) if isinstance(source, _File))
            if name in self.frames or not (self._origins.logs_steps and is_series(series)):
                continue
            if any(file.read and file.read.delivery for file in files):
                self.frames[name] = series
                self._digests[name] = self._hashes.of_frame(series)[0]

    def note_files(self, effects: CellEffects) -> None:
        """Adds the files of a cell that has ended to the origins."""
        for file, read in zip(self._files, effects.files.values(), strict=True):
            if not is_lazy(read.frame):
                self._origins.add_file(read, self._moment, self._versions.get(file.digest))

    def take_others(self, effects: CellEffects, cell: FinishedCell, *, takes_shown: bool) -> None:
        """Queues plain columns, scikit-learn's arrays and what the cell displayed, from which nothing is proven."""
        for name, made in effects.made.items():
            value = self._state.variables.get(name)
            if name in self._digests or name.startswith("_"):
                continue
            is_array = is_prepared_matrix(value, made.code)
            if is_array and value.shape[1] > MAX_MATRIX_COLUMNS:  # type: ignore[union-attr]
                self._worker.note_unlogged(
                    name, f"It has over {MAX_MATRIX_COLUMNS} columns. Try %zkp_prove {name}."
                )
            elif is_array or is_plain_column(value):
                making = Making(self._at(name), name, made.code, _logged(self._now.get(name, _NONE)))
                self._offer(_public(name), value, making)
        if effects.shown and takes_shown and (frame := as_table(cell.shown)) is not None:
            last, made = effects.shown
            name = f"output {cell.number or self._moment.cell}"  # a script has no prompts
            at = self._at(name)._replace(line=last.line)
            self._offer(
                name, frame, Making(at, last.code, made.code, _logged(self._sources(made)), is_displayed=True)
            )

    def memory(self, effects: CellEffects) -> Memory:
        """What the next scan starts from."""
        variables = self._state.variables
        sources = {}
        for name, versions in (self._before | self._now).items():
            if name in variables or name.startswith(STORED):
                # An unused file is held in memory only for a variable that holds its table too.
                keeps_files = versions == self._memory.sources.get(name) or _holds_tables(
                    variables.get(name), versions
                )
                sources[name] = versions if keeps_files else _logged(versions)
        outputs = self._memory.outputs
        if effects.shown:
            outputs = outputs | {self._moment.cell: _logged(self._sources(effects.shown[1]))}
        return Memory({name: weakref.ref(frame) for name, frame in self.frames.items()}, sources, outputs)

    def _at(self, name: str) -> VariableAt:
        return self._moment._replace(name=name)

    def _sources(self, made: Made) -> frozenset[Version]:
        """The versions that some code read."""
        found = (
            (self._before if when == "before" else self._now).get(name, _NONE) for name, when in made.sources
        )
        return _NONE.union(*found)

    def _take_variable(self, name: str, made: Made | None) -> frozenset[Version]:
        """Records a variable's frame, if it has one, and returns the versions that it stands for."""
        frame = self.frames.get(name)
        is_kept = self._memory.holds(name, frame)
        if made is not None:
            sources = self._sources(made)
        else:
            # New content in the same object is an in-place edit; a new object has an unknown origin.
            sources = self._before.get(name, _NONE) if is_kept else _NONE
        if frame is None:
            # `np.append(values, df.x)` does not make all later arrays come from `df`.
            return _NONE if type(self._state.variables.get(name)) is ModuleType else sources
        if (digest := self._digests.get(name)) is not None:
            content = self._take(name, frame, digest, sources, made)
        else:
            content = sources if self._origins.logs_steps else _UNLOGGED
        if not (sources or is_kept) and is_followed(frame):
            self._origins.add_frame(
                self._at(name), frame, made.code if made else "", next(iter(content), None)
            )
        return content

    def _take(
        self, name: str, frame: Any, digest: bytes, sources: frozenset[Version], made: Made | None
    ) -> frozenset[Version]:
        """Records a frame, and returns what its children take as parents: its version, or else its own sources."""
        if (earlier := self._versions.get(digest)) and earlier.optional and earlier.dataset is None:
            self._versions.pop(digest, None)  # other frames may depend on this content now, so it cannot wait
        is_new_object = not self._memory.holds(name, frame)
        namesakes = {source for source in self._before.get(name, _NONE) if source.digest == digest}
        if made and is_new_object and _NONE < namesakes < sources and not _reads(made.code, name):
            sources -= namesakes  # A branch has assigned it, so its earlier frame did not stay.
        copied = (source for source in sources if source.digest == digest and not isinstance(source, _File))
        version = next(copied, None) or self._versions.of_variable(digest, name)
        is_edited = not namesakes and bool(len(frame)) and is_followed(frame)
        if version is None or made is not None or is_new_object or is_edited:
            making = self._making(name, digest, sources, made)
            sources = making.parents
            is_correction = version is not None and self._is_correction(version, frame, making)
            if version and is_correction and version.name == name:
                version.is_corrected = True
            if version is None or is_correction or _is_equal_by_chance(version, frame, making):
                version = Version(_public(name), digest, twin=len(self._versions.with_content(digest)))
                version = self._versions.setdefault(version.key, version)
            if self._lacks_job(version, sources) or (
                made is not None
                and (_may_be_signed_now(sources, version) or self._may_move(version, sources))
            ):
                self._jobs.add(version, frame, self._with_suspects(making, frame, version))
            elif made is not None and (
                self._shows_a_source(version, frame, making) or self._may_be_received(version, making.read)
            ):
                self._jobs.add(version, frame, making)
            elif made is not None and self._may_say_more(version, making):
                self._jobs.add(version, frame, making, is_retry=version.state == "pending")
            elif is_new_object and _is_same_step(name, made, sources, version):
                version.explained[id(frame)] = frame
        # Code that reads a Series or an empty frame is proven from the frames behind it.
        passes_on = not len(frame) or (bool(sources) and is_labelled_series(frame))
        content = sources if passes_on else frozenset({version})
        if made is not None or self._memory.sources.get(name) != content:
            version.variables += (self._at(name),)
            version.assignments += (Assignment(self._at(name), _logged(sources), made.code if made else ""),)
            remember_layout(self._at(name), frame)
        return content

    def _is_correction(self, version: Version, frame: object, making: Making) -> bool:
        """See `JobMaker.corrects`. Of two variables with one frame, that with the version's name decides."""
        is_alias = version.name != making.variable.name and self.frames.get(version.name) is frame
        return not is_alias and self._jobs.corrects(making, version)

    def _lacks_job(self, version: Version, sources: Collection[Version]) -> bool:
        """Whether a version is new, or has failed, was cancelled or has lost its job to an interruption."""
        if version.dataset is not None or self._jobs.has_job(version):
            return False
        return version not in with_ancestors(sources)

    def _shows_a_source(self, version: Version, frame: object, making: Making) -> bool:
        """Whether code has now read, typed or generated a version whose origin was unknown."""
        if not version.has_unknown_origin or making.parents or id(frame) in version.explained:
            return False
        return self._with_suspects(making, frame, version).doubt is None

    def _may_be_received(self, version: Version, read: Read | None) -> bool:
        """Whether a delivery was read again whose trail could not be continued. It may be whole now."""
        if read is None or read.delivery is None or self._jobs.has_job(version):
            return False
        return version.state == "asserted" and not version.parents

    def _may_move(self, version: Version, sources: Collection[Version]) -> bool:
        """Whether a logged version's parent is in the queue again, and so may get a dataset with a longer trail."""
        if version.dataset is None or self._jobs.has_job(version) or not {*sources} & {*version.parents}:
            return False
        return any(source.dataset and self._jobs.has_job(source) for source in sources)

    def _may_say_more(self, version: Version, making: Making) -> bool:
        is_rerun = all(at.cell < self._moment.cell for at in version.variables)
        if version.state not in ("pending", "proven", "asserted") or not (
            is_rerun or making.code != version.code
        ):
            return False
        is_source = version.state == "pending" and not (version.parents or version.has_unknown_origin)
        return not is_source and can_say_more(version, making.parents, making.code)

    def _with_suspects(self, making: Making, frame: object, version: Version) -> Making:
        """Gives a frame that seems to come from nowhere the parents that we may have missed."""
        if making.parents or making.read:
            return making

        def sources_of(name: str) -> frozenset[Version]:
            versions = _logged(self._now.get(name, self._before.get(name, _NONE)))
            return frozenset(source for source in versions if version not in with_ancestors([source]))

        def version_of(other: object) -> Version | None:
            held = self._hashes.held(other)
            known = self._versions.get(held.digest or b"") if held else None
            return None if known is version else known

        name = making.variable.name
        code = making.code or (code_of(name) if self._is_first else "")
        suspicion = Suspects(self._state, sources_of, version_of).examine(name, frame, code)
        return making._replace(parents=suspicion.parents, doubt=suspicion.cause) if suspicion else making

    def _making(self, name: str, digest: bytes, sources: frozenset[Version], made: Made | None) -> Making:
        """How a frame was made, with versions in place of files. A frame that equals a file as read has no parents."""
        making = Making(self._at(name), name, made.code if made else "", sources)
        files = sorted((file for file in sources if isinstance(file, _File)), key=_order_of_reads)
        known = self._versions.of_variable(digest, name)
        is_settled = known and known.state != "failed" and not _is_made_from_a_file(known, name)
        if (
            files
            and known
            and is_settled
            and not any(self._may_be_received(known, file.read) for file in files)
        ):
            for file in files:
                self._hash(file, loads=False)
            return making._replace(parents=_NONE)
        for file in files:
            if self._hash(file) == digest and not (file.read and file.read.selected):
                return making._replace(parents=_NONE, read=file.read, cell_of_read=file.cell)
        for file in files:
            self._take_file(file, name)
        # A call that is repeated gives its tables in order, so all that were taken from this cell are needed.
        taken = (file.taken for file in sorted({*files, *self._files}, key=_order_of_reads))
        return making._replace(parents=_logged(sources), files=tuple(filter(None, taken)))

    def _hash(self, file: _File, *, loads: bool = True) -> bytes:
        """The digest of a file's table; empty if it cannot be loaded or committed."""
        if not file.digest and file.read is not None and (loads or not is_lazy(file.read.frame)):
            frame = file.read.load()
            file.digest = (frame is not None and self._hashes.of_frame(frame)[0]) or b""
            file.name = file.read.name if is_lazy(file.read.frame) else ""
            file.read = replace(file.read, frame=frame) if file.digest else None
        return file.digest

    def _take_file(self, file: _File, variable: str) -> None:
        """Gives a file its version, and a job if it is new."""
        if (read := file.read) is None:
            return
        version = self._versions.get(file.digest)
        if version is None or self._lacks_job(version, ()) or self._may_be_received(version, read):
            name = file.name or (f"{variable}, as read" if is_written_name(variable) else "data")
            version = self._versions.setdefault(file.digest, Version(name, file.digest))
            self._jobs.add(
                version, read.frame, Making(self._at(""), "", "", _NONE, read=read, cell_of_read=file.cell)
            )
        file.taken, file.read = (
            FileRead(file.cell, read.site, Layout.of(read.frame), version, read.selected),
            None,
        )

    def _update_containers(self) -> None:
        """Lets a list of tracked frames stand for their current versions, since they may have been edited in place."""
        versions = {id(frame): self._now[name] for name, frame in self.frames.items() if name in self._now}
        for name in self._before.keys() - self._now.keys():
            value: Any = self._state.variables.get(name)
            if type(value) in (list, tuple, dict) and value:
                items = value.values() if isinstance(value, dict) else value
                if all(id(item) in versions for item in items):
                    self._now[name] = _NONE.union(*(versions[id(item)] for item in items))

    def _offer(self, name: str, frame: object, making: Making) -> None:
        """Queues a result that nothing else depends on. It is logged only if it is proven exactly."""
        digest = self._hashes.of_frame(frame)[0] if making.parents else None
        if digest is None:
            return
        known = self._versions.get(digest)
        if known is None or (
            known.optional
            and (self._jobs.corrects(making, known) or _may_be_signed_now(making.parents, known))
        ):
            version = self._versions[digest] = Version(name, digest, optional=True)
            taken = tuple(filter(None, (file.taken for file in self._files)))
            self._jobs.add(version, frame, making._replace(files=taken))


def _public(name: str) -> str:
    return name if is_written_name(name) else "data"


def _order_of_reads(file: _File) -> tuple[int, int]:
    return file.cell, file.number


def _logged(sources: frozenset[Version]) -> frozenset[Version]:
    """The sources with the version of each file that has one, and without the other files."""
    files = [source for source in sources if isinstance(source, _File)]
    return (
        sources.difference(files).union(file.taken.version for file in files if file.taken)
        if files
        else sources
    )


def _holds_tables(value: object, sources: Collection[Version]) -> bool:
    has_files = any(isinstance(source, _File) for source in sources)
    return has_files and (is_lazy(value) or any(True for _ in frames_in(value)))


def _reads(code: str, name: str) -> bool:
    return any(name in loaded_by(statement) for statement in statements_of(code))


def _is_made_from_a_file(version: Version, name: str) -> bool:
    """Whether a cell has read a file and changed it into this variable. That cell may have been corrected."""
    return version.name == name and not all(parent.variables for parent in version.parents)


def _is_equal_by_chance(version: Version, frame: object, making: Making) -> bool:
    """Whether other code has given another variable the rows of a derived version.

    That variable needs a step of its own, or its trail would disclose the name and the condition of the first.
    """
    name = making.variable.name
    if not (making.parents and version.parents) or id(frame) in version.explained or _public(name) != name:
        return False
    if any(at.name == name for at in version.variables) or version in with_ancestors(making.parents):
        return False
    is_same_code = making.code.partition("=")[2] == version.code.partition("=")[2]
    return not (is_same_code and making.parents == {*version.parents})


def _may_be_signed_now(sources: Collection[Version], version: Version) -> bool:
    """Whether a version's step has run again since a signer's reply was adopted."""
    # A frame that was proven before tracking began is derived, although its version has no parents.
    is_derived = bool(version.parents) or version.state != "committed"
    if version.dataset is None or bool(sources) != is_derived:
        return False
    return version.signatures != signatures_revision(project_folder()) and version not in with_ancestors(
        sources
    )


def _is_same_step(name: str, made: Made | None, sources: Collection[Version], version: Version) -> bool:
    """Whether a new frame with a version's content is a copy of it, or came from running its code again."""
    if made is None or not sources or version in with_ancestors(sources):
        return True
    if made.code != version.code or {*sources} != {*version.parents}:
        return False
    parents = [variable for parent in sources for variable in parent.variables]
    return written_for(name, parents).values == version.constants
