"""Makes the jobs of one scan: this is where a cell becomes a value that no later cell can change."""

from __future__ import annotations

import weakref
from collections.abc import Collection, Sequence
from dataclasses import replace
from functools import cached_property, reduce
from operator import or_
from typing import Any, NamedTuple

from zkp_nb.notebook import session
from zkp_nb.notebook.iterations import cell_until_now
from zkp_nb.notebook.noting import SeenRead, describe_step
from zkp_nb.notebook.state import SessionState
from zkp_nb.notebook.tracking.digests import Digests
from zkp_nb.notebook.tracking.jobs import CapturedStep, FileRead, Job, sizes_held_by
from zkp_nb.notebook.tracking.reads import Read
from zkp_nb.notebook.tracking.snapshots import Copier, SharedCopies
from zkp_nb.notebook.tracking.versions import Version, Versions, with_ancestors
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.project.committed_tables import VariableAt
from zkp_nb.proving.project.signatures import signatures_revision
from zkp_nb.proving.vault.recipes import Recipe
from zkp_nb.table.exports import is_of
from zkp_nb.util.reasons import Reason


class Making(NamedTuple):
    """What a scan has found of a frame's origin. Most attributes are as in `CapturedStep`.

    Attributes:
        read: the call that gave exactly this frame, in the cell at the position `cell_of_read`.
    """

    variable: VariableAt
    expression: str
    code: str
    parents: frozenset[Version]
    files: Sequence[FileRead] = ()
    read: Read | None = None
    cell_of_read: int = 0
    doubt: Reason | None = None
    is_displayed: bool = False


class JobMaker:
    """Collects the jobs of one scan.

    Args:
        pending: the jobs of earlier scans that are not done.
    """

    def __init__(
        self,
        state: SessionState,
        versions: Versions,
        hashes: Digests,
        pending: Sequence[Job],
        shared: SharedCopies,
    ) -> None:
        self._state, self._versions, self._hashes, self._pending = state, versions, hashes, pending
        self._copier = Copier(sizes_held_by(pending), hashes.held, shared)
        self._jobs: list[Job] = []

    @cached_property
    def _pending_versions(self) -> Collection[Version]:
        return {job.version for job in self._pending}

    def has_job(self, version: Version) -> bool:
        """Whether a version is in the queue, or will be."""
        return version in self._pending_versions or any(job.version is version for job in self._jobs)

    def add(self, version: Version, frame: object, making: Making, *, is_retry: bool = False) -> None:
        """Makes the job that commits a version and proves its step."""
        job = Job(version, self._capture(version, frame, making), is_retry=is_retry)
        if not job.step.parents:
            job.after = self._possible_originals(job.step)
        if not is_retry:
            job.describe_version()
        version.signatures = signatures_revision(job.step.folder)
        self._jobs.append(job)

    def finish(self) -> list[Job]:
        """Returns the jobs, which share one snapshot."""
        if derived := [job for job in self._jobs if job.step.parents]:
            names = {name for job in derived for name in (job.step.variable.name, *job.step.read_frames)}
            snapshot = self._copier.snapshot(self._state, names)
            for job in derived:
                job.snapshot = snapshot
        for job in self._jobs:
            job.sizes = self._copier.sizes
        return self._jobs

    def corrects(self, making: Making, version: Version) -> bool:
        """Whether a variable has got the rows of its earlier version from corrected code, or from other sources."""
        names = {version.name, *(variable.name for variable in version.variables)}
        if making.variable.name not in names or not (making.parents and version.parents):
            return False
        recipe = _recipe(version.digest, self._written(making), making.parents)
        return recipe.replaces(version.recipe) and version not in with_ancestors(making.parents)

    def _written(self, making: Making) -> Written:
        at = making.variable
        held = (variable for parent in making.parents for variable in parent.variables)
        earlier = [variable for variable in held if variable.name != at.name or variable < at]
        return self._state.written_for(None if making.is_displayed else at.name, earlier)

    def _capture(self, version: Version, frame: Any, making: Making) -> CapturedStep:
        at, read, variables = making.variable, making.read, self._state.variables
        order = self._versions.all()
        parents = tuple(sorted(making.parents, key=order.index, reverse=True))
        held = {variable: parent for parent in parents for variable in parent.variables}
        written = self._written(making)
        read_frames = {id(frame) for frame in written.frames}
        note = describe_step(
            at,
            held,
            is_source=not parents,
            is_tracked=True,
            is_displayed=making.is_displayed,
            read=SeenRead(making.cell_of_read, read.site, read.argument) if read else None,
        )
        if making.doubt and not parents:
            note = replace(note, doubt=making.doubt.cause, remedy=making.doubt.rewrite)
        copy = self._copier.frame_of_job(frame, version.digest)
        return CapturedStep(
            frame=copy,
            rows=frame.shape[0],
            columns=_column_names(frame),
            variable=at,
            expression=making.expression,
            code=making.code,
            parents=parents,
            held=held,
            files=making.files,
            written=replace(written, frames=()),
            read_frames=[name for name, value in variables.items() if id(value) in read_frames]
            if read_frames
            else (),
            recipe=_recipe(version.digest, written, parents),
            note=note,
            folder=session.kept_folder(),
            delivery=read.delivery if read and (note.is_as_read or read.selected) else None,
            doubt=making.doubt,
            table=self._copier.table_of_job(self._hashes.tables.get(version.digest)),
            is_displayed=making.is_displayed,
            running_cell=cell_until_now(),
            original=weakref.ref(frame),
        )

    def _possible_originals(self, source: CapturedStep) -> list[Version]:
        """The pending results of which a new source may be a saved copy. Only a logged one can be recognized."""
        return [
            job.version
            for job in (*self._pending, *self._jobs)
            if job.step.parents and not job.version.optional
            if job.step.rows == source.rows
            and 2 * len(job.step.columns & source.columns) > len(job.step.columns)
        ]


def _recipe(digest: bytes, written: Written, parents: Collection[Version]) -> Recipe:
    own = Recipe(written.statements, frozenset(() if parents else [digest.hex()]))
    return reduce(or_, (parent.recipe for parent in parents), own)


def _column_names(frame: Any) -> frozenset[str]:
    is_frame = is_of(frame, "pandas", "DataFrame") or is_of(frame, "polars", "DataFrame")
    return frozenset(map(str, frame.columns if is_frame else ()))
