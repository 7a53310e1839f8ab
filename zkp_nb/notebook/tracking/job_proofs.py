"""Commits the frame of one job and proves its step, in the tracking thread. It reads only the job and the project."""

from __future__ import annotations

import copy
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import replace
from functools import cached_property, partial
from typing import TYPE_CHECKING, Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.statement import parse
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import ZkpError
from zkp_nb.formats.records import ProofEntry
from zkp_nb.notebook.derivations import FromCode, derivation_of
from zkp_nb.notebook.noting import save_note
from zkp_nb.notebook.state import SessionState
from zkp_nb.notebook.steps import (
    FrameStep,
    assert_step,
    begin_step,
    eldest_parents,
    own_dataset,
    prove_exactly,
    prove_step,
)
from zkp_nb.notebook.tracking.preloading import is_delivered
from zkp_nb.notebook.tracking.snapshots import MAX_PENDING_BYTES, Borrowed
from zkp_nb.notebook.tracking.versions import Version, Versions, committed
from zkp_nb.proving import claims
from zkp_nb.proving.project.committed_tables import VariableAt
from zkp_nb.proving.project.row_order import tables_with_unproven_order
from zkp_nb.proving.project.session_code import SessionCode, Tracked
from zkp_nb.proving.project.weakness import note_weakness
from zkp_nb.proving.vault.recipes import save_recipe
from zkp_nb.table.exports import is_of
from zkp_nb.table.frames import as_frame
from zkp_nb.util.graphs import reachable
from zkp_nb.util.interruption import interruptible
from zkp_nb.util.reasons import Reason
from zkp_nb.verification.verdict import output_ids

if TYPE_CHECKING:
    from zkp_nb.notebook.tracking.jobs import Job
    from zkp_nb.progress import Progress
    from zkp_nb.proving.project import Project
    from zkp_nb.receipt import Dataset, Receipt

_MOST_PARTS: Final = 5
"""The maximum number of other parts of a split."""

_NO_ROOM: Final = f"Pending steps may hold {MAX_PENDING_BYTES // 2**30} GiB of copies"
_RUN_AGAIN: Final = "Run the cell again, with `%zkp_track wait` as its last line."


class _CapturedCode(SessionCode):
    """The session at the end of a job's cell. No variable holds a job's copies, so it knows the variable of none."""

    def __init__(self, state: SessionState, versions: Versions) -> None:
        self._state, self._versions = state, versions

    def made_from(
        self, variables: Collection[VariableAt], among: Collection[VariableAt], *, chosen: bool = False
    ) -> Mapping[VariableAt, Sequence[VariableAt]]:
        return self._state.made_from(variables, among, chosen=chosen)

    def tracked(self, dataset_id: str) -> Tracked:
        variables, parents = self._versions.seen(dataset_id)
        return Tracked([at for at in variables if at.cell <= len(self._state.cells)], parents)


@contextmanager
def job_proof(
    job: Job, project: Project, versions: Versions, progress: Progress, max_seconds: float | None
) -> Iterator[JobProof]:
    """Yields an attempt at a job, in a view of the project that asks the job's snapshot about the code.

    Args:
        max_seconds: see `FromCode`.
    """
    state, missing = job.snapshot.restore() if job.snapshot else (SessionState((), {}), [])
    view = copy.copy(project)
    view.workspace = copy.copy(project.workspace)
    view.parentage = view.workspace.parentage = project.parentage.with_code(_CapturedCode(state, versions))
    parentage = view.parentage
    try:
        yield JobProof(job, view, versions, state, missing, progress, max_seconds)
    finally:
        # Its datasets refer to it. They must not keep the snapshot alive, or the job's consent.
        parentage.code = project.parentage.code
        view.parentage, view.workspace = project.parentage, project.workspace


class JobProof:
    """One attempt at a job; see `job_proof`.

    Args:
        missing: the variables that `state` lacks, since they were too large to copy and have changed.

    Raises:
        ZkpError: the job's own frame is lost in that way, or none of its parents is logged.
    """

    def __init__(
        self,
        job: Job,
        project: Project,
        versions: Versions,
        state: SessionState,
        missing: Sequence[str],
        progress: Progress,
        max_seconds: float | None,
    ) -> None:
        self._version, self._captured, self._project, self._versions = (
            job.version,
            job.step,
            project,
            versions,
        )
        self._state, self._missing, self._progress, self._max_seconds = state, missing, progress, max_seconds
        frame = job.step.frame.copy() if isinstance(job.step.frame, Borrowed) else job.step.frame
        if frame is None:
            raise ZkpError(f"{_NO_ROOM}, so it was not copied, and it changed before its turn. {_RUN_AGAIN}")
        self._frame = as_frame(frame)
        self._parents = committed(job.step.parents)
        if job.step.parents and not self._parents:
            raise ZkpError(f"It was made from {fence(job.step.parents[0].name)}, which is not logged.")

    @cached_property
    def _known(self) -> Dataset | None:
        """The dataset that has the frame's content already. Empty tables are told apart by their names."""
        return self._find_dataset() if len(self._frame) else None

    def _find_dataset(self) -> Dataset | None:
        is_named = self._version.name == self._captured.variable.name and not self._version.optional
        parents = [parent.id for parent in self._parents if is_named and not self._captured.doubt]
        return own_dataset(
            self._project, self._frame, self._captured.variable, parents, self._captured.recipe
        )

    def allow_naming(self, is_allowed: bool) -> None:
        """Says whether the step may name a few people."""
        self._project.workspace.names_people = is_allowed

    def expect_order(self) -> None:
        """Says that a later job will need the step's row order."""
        self._project.workspace.expects_order = True

    @cached_property
    def _step(self) -> FrameStep:
        captured, variables = self._captured, self._state.variables
        frames = tuple(variables[name] for name in captured.read_frames if name in variables)
        return FrameStep(
            self._frame,
            self._known.name if self._known else self._version.name,
            parents=self._parents,
            derivation=self._derivation,
            written=replace(captured.written, frames=frames),
            code=captured.code,
            chosen=partial(self._project.parentage.selection_parents, captured.variable),
        )

    @cached_property
    def _derivation(self) -> FromCode | None:
        """The job's code, with the dataset ids of its inputs, which are committed by now."""
        captured, state = self._captured, self._state
        if not captured.parents:
            return None
        ids = {at: version.dataset.id for at, version in captured.held.items() if version.dataset}
        files = [(*file[:3], file.version.dataset.id) for file in captured.files if file.version.dataset]
        code = derivation_of(
            captured.expression, captured.variable, ids, self._frame, state.cells, state.variables
        )
        return replace(code, captured=files, max_seconds=self._max_seconds)

    def receive(self) -> Reason | None:
        """Continues the trail of a frame that was read from a delivery, or returns why that cannot be done."""
        file = self._captured.file
        if file is None or not is_delivered(file):
            return None
        from zkp_nb.signing.receiving import receive  # `preload` has imported it.

        return receive(self._project, file, self._frame)

    def logged_receipt(self) -> Receipt | None:
        """The strongest receipt that the log has for the step already, if proving it again could say no more."""
        known, project = self._known, self._project
        if known is None or project.workspace.is_outdated(
            known.record, [parent.id for parent in self._parents]
        ):
            return None
        receipts = filter(self._is_final, self._receipts_that_derive(known))
        best = min(
            receipts, key=lambda receipt: (not receipt.exact, receipt.status != "proven"), default=None
        )
        if best is not None:
            self._restore_order_plan(known, best)
        return best

    def _is_final(self, receipt: Receipt) -> bool:
        """Whether the job could say no more than a logged step to its frame."""
        if receipt.exact:
            return True
        if self._captured.doubt:
            return not self._is_known_source
        has_inputs = bool(receipt.file.entry.named()["inputs"])
        return has_inputs and self._project.source_of(receipt) == self._captured.code

    @cached_property
    def _is_known_source(self) -> bool:
        """Whether the frame's content has been signed, read or committed, so that no doubt about it matters."""
        known, project = self._known, self._project
        if known is None:
            return False
        if project._signers_of(known.id) or project._step_notes.shows_a_source(known.id):
            return True
        return next(self._receipts_that_derive(known), None) is None

    def _receipts_that_derive(self, dataset: Dataset) -> Iterator[Receipt]:
        project = self._project
        for logged in project.ledger.find(dataset.id, ("outputs",)):
            if project.workspace.tables.setups.signed.may_rely_on(logged.entry, dataset.record.srs_id):
                yield project.receipt(logged.index)

    def _restore_order_plan(self, dataset: Dataset, receipt: Receipt) -> None:
        """Reads the code of a step that is logged already, if only that code can still prove its row order."""
        workspace, entry = self._project.workspace, receipt.file.entry
        if self._derivation is None or not isinstance(entry, ProofEntry) or dataset.id in workspace.deferred:
            return
        statement = parse(entry.statement)
        if statement.is_plan or not all(table in workspace.tables for table in statement.inputs):
            return
        if dataset.id in tables_with_unproven_order(workspace.ledger, [dataset.id], {}):
            parents = [workspace.tables[table].record for table in statement.inputs]
            with workspace.tables.step_scope():
                step = begin_step(self._project, replace(self._step, parents=parents), None)
                step.restore_order_plan(replace(self._derivation, max_seconds=None), dataset.id)

    def is_look(self) -> bool:
        """Whether the frame is about a few people; see looks.py."""
        from zkp_nb.notebook.tracking.looks import is_look  # The planner is slow to import.

        assert self._step.written is not None
        return interruptible(is_look)(
            self._project.workspace,
            len(self._frame),
            [parent.id for parent in self._parents],
            self._derivation and replace(self._derivation, max_seconds=None),
            self._step.written,
            is_displayed=self._captured.is_displayed,
        )

    def prove(self) -> Receipt | str:
        """Logs the frame with the strongest statement on its origin. For an optional one it may return why not."""
        project, step, doubt = self._project, self._step, self._captured.doubt
        if self._version.optional:
            return prove_exactly(project, step, self._progress)
        if self._is_known_source if doubt else not self._parents:
            return self._commit_source()
        if doubt and not self._parents:
            return self.assert_with(doubt)
        if doubt:
            receipt = prove_exactly(project, step, self._progress)
            return self.assert_with(doubt) if isinstance(receipt, str) else receipt
        parts = self._earlier_parts()
        if split := self._logged_split(parts):
            receipt = prove_exactly(project, step, self._progress)
            return split if isinstance(receipt, str) else receipt
        if parts:
            step = replace(step, hints=[claims.split(*(part.dataset for part in parts))])
        starts = filter(None, (self._sources_behind(), self._eldest_parents()))
        step = replace(step, from_earlier=[partial(self._step_from, start) for start in starts])
        receipt = prove_step(project, step, self._progress)
        if self._missing and not receipt.exact:
            names = listed(map(fence, self._missing))
            self._note_cause(
                receipt, Reason(f"{_NO_ROOM}, so its cell's {names} could not be kept.", _RUN_AGAIN)
            )
        return receipt

    def _commit_source(self) -> Receipt:
        """Commits a frame that no logged frame went into. A saved copy of an earlier result gets a step from it."""
        self._version.parents = ()
        step = self._step
        dataset = self._project.commit(self._frame, step.name, written=step.written, progress=self._progress)
        exact = (receipt for receipt in self._receipts_that_derive(dataset) if receipt.exact)
        return next(exact, dataset.receipt)

    def assert_with(self, why: str) -> Receipt:
        """Logs the step as asserted, for a reason."""
        receipt = assert_step(self._project, self._step, why, self._progress)
        self._note_cause(receipt, why)
        return receipt

    def _note_cause(self, receipt: Receipt, why: str) -> None:
        for dataset_id in output_ids(receipt.file.entry):
            note_weakness(self._project.workspace, dataset_id, why)

    def settle(self, receipt: Receipt) -> str:
        """Gives the version its dataset and its receipt, and returns its public name."""
        project, version, name = self._project, self._version, self._step.name
        version.dataset = self._find_dataset() if len(self._frame) else project.commit(self._frame, name)
        note = self._captured.note
        if self._captured.doubt and receipt.status == "committed":
            note = version.note = note.as_committed()
        if version.dataset is not None:
            save_note(project, version.dataset.id, note)
            if version.parents:
                save_recipe(project.workspace.tables.vault, version.dataset.id, self._captured.recipe)
        version.receipt, version.state = receipt, receipt.status
        for part in [] if version.optional else self._earlier_parts():
            _tell_of_split(part, receipt)
        return name or version.name

    def _earlier_parts(self) -> list[Version]:
        """The possible other parts of a split: committed versions from the same cell and parents, with its columns."""
        version = self._version
        names = [
            *map(
                str,
                self._frame.column_names
                if is_of(self._frame, "datasets", "Dataset")
                else self._frame.columns,
            )
        ]
        parts = [
            other
            for other in self._versions.all()
            if other.parents == version.parents and other.parents and other is not version
            if _cell(other) == _cell(version)
            and other.dataset is not None
            and [*other.dataset.columns] == names
        ]
        return parts if len(parts) <= _MOST_PARTS else []

    def _logged_split(self, parts: Sequence[Version]) -> Receipt | None:
        """The receipt of a split into the frame, these parts and perhaps others, in any order."""
        known = self._known
        if known is None:
            return None
        outputs = {known.id, *(part.dataset.id for part in parts if part.dataset)}
        inputs = {parent.id for parent in self._parents}
        for receipt in self._receipts_that_derive(known):
            entry = receipt.file.entry
            is_split = isinstance(entry, ProofEntry) and entry.statement["kind"] == "split"
            if is_split and outputs <= {*entry.named()["outputs"]} and inputs >= {*entry.named()["inputs"]}:
                return receipt
        return None

    def _sources_behind(self) -> dict[VariableAt, Dataset]:
        """The earliest frames that variables held on the way to the frame; empty if these are just its parents."""

        def held_parents(child: Version) -> list[Version]:
            # What a cell read from a file and changed at once was in no variable, so no other code can start there.
            return [*child.parents] if all(parent.variables for parent in child.parents) else []

        ancestors = reachable(held_parents(self._version), held_parents)
        sources = {ancestor for ancestor in ancestors if not held_parents(ancestor)}
        if sources == {*self._captured.parents}:
            return {}
        datasets: dict[VariableAt, Dataset] = {}
        for source in sources:
            if source.dataset is None or source.dataset.id not in self._project.workspace.tables:
                return {}
            variables = (at for at in source.variables if at.cell <= self._captured.variable.cell)
            datasets |= dict.fromkeys(variables, source.dataset)
        return dict(sorted(datasets.items()))

    def _eldest_parents(self) -> dict[VariableAt, Dataset]:
        held = {at: version.dataset for at, version in self._captured.held.items() if version.dataset}
        return {at: held[at] for at in eldest_parents(self._project, held)}

    def _step_from(self, sources: Mapping[VariableAt, Dataset]) -> FrameStep:
        assert self._derivation is not None
        return replace(
            self._step,
            parents=[*{dataset.id: dataset for dataset in sources.values()}.values()],
            derivation=replace(self._derivation, parents={at: dataset.id for at, dataset in sources.items()}),
            written=self._state.written_for(self._captured.variable.name, sources),
            chosen=(),
        )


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
