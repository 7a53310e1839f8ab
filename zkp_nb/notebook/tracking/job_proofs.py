"""Commits the frame of one job and proves its step. It reads only the job and the project.

Every step of a session comes here: those that tracking finds, in its thread, and those that the user asks for.
"""

from __future__ import annotations

import copy
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import replace
from functools import cached_property, partial
from typing import TYPE_CHECKING, Any, Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.statement import parse
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import ZkpError
from zkp_nb.formats.records import ProofEntry
from zkp_nb.notebook.derivations import FromCode, PartlyTranslated, derivation_of
from zkp_nb.notebook.noting import save_note
from zkp_nb.notebook.state import SessionState, current_state
from zkp_nb.notebook.steps import (
    FrameStep,
    assert_step,
    eldest_parents,
    own_dataset,
    prove_exactly,
    prove_step,
)
from zkp_nb.notebook.tracking.snapshots import MAX_PENDING_BYTES, Borrowed
from zkp_nb.notebook.tracking.versions import Version, Versions, committed
from zkp_nb.proving import claims
from zkp_nb.proving.project.committed_tables import VariableAt
from zkp_nb.proving.project.row_order import tables_with_unproven_order
from zkp_nb.proving.project.session_code import SessionCode, Tracked
from zkp_nb.proving.project.weakness import note_weakness
from zkp_nb.proving.vault.recipes import save_recipe
from zkp_nb.table.exports import is_of
from zkp_nb.table.frames import as_frame, reading_once
from zkp_nb.util.graphs import reachable
from zkp_nb.util.interruption import interruptible
from zkp_nb.util.reasons import Reason
from zkp_nb.util.shared_work import sharing_work
from zkp_nb.verification.verdict import output_ids

if TYPE_CHECKING:
    from zkp_nb.notebook.tracking.jobs import Job
    from zkp_nb.progress import Progress
    from zkp_nb.proving.project import Project
    from zkp_nb.receipt import Dataset, Receipt

_MOST_PARTS: Final = 5
"""The maximum number of other parts of a split."""

_UNSEEN_FILES: Final = 4
"""Without tracking: how many recent committed tables are tried as the content of a file that the code reads."""

_UNTRACKED: Final = Reason(
    "Its code was not seen, because it ran without tracking.",
    "Put that code inside `with zkp.track():`, or run the script with `zkp run`.",
)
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
        proof = JobProof(job, view, versions, state, missing, progress, max_seconds)
        with sharing_work(), reading_once(proof._frame):
            yield proof
    finally:
        # Its datasets refer to it. They must not keep the snapshot alive, or the job's consent.
        parentage.code = project.parentage.code
        view.parentage, view.workspace = project.parentage, project.workspace


def request_proof(job: Job, project: Project, progress: Progress | None) -> JobProof:
    """Returns the attempt at a job that the user waits for. No cell runs meanwhile, so it reads the session itself."""
    return JobProof(job, project, Versions(), current_state(), (), progress, None)


class JobProof:
    """One attempt at a job; see `job_proof` and `request_proof`.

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
        progress: Progress | None,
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
        self._request = job.step.request
        self._frame: Any = frame if self._request else as_frame(frame)
        self._parents = committed(job.step.parents)
        if job.step.parents and not self._parents:
            raise ZkpError(f"It was made from {fence(job.step.parents[0].name)}, which is not logged.")

    @cached_property
    def _known(self) -> Dataset | None:
        """The dataset that has the frame's content already. Empty tables are told apart by their names."""
        return self.find_dataset() if self._request or len(self._frame) else None

    def find_dataset(self) -> Dataset | None:
        """Returns the frame's own dataset, if it has one by now; see `own_dataset`."""
        captured, version = self._captured, self._version
        variable, parents, is_derived = captured.variable, [parent.id for parent in self._parents], False
        if self._request:
            variable, is_derived = variable._replace(name=version.name), self._request.is_derived
        elif version.name != variable.name or version.optional or captured.doubt:
            parents = []
        return own_dataset(
            self._project, self._frame, variable, parents, captured.recipe, is_derived=is_derived
        )

    def allow_naming(self, is_allowed: bool) -> None:
        """Says whether the step may name a few people."""
        self._project.workspace.names_people = is_allowed

    @cached_property
    def _step(self) -> FrameStep:
        captured, request, variables = self._captured, self._request, self._state.variables
        written = captured.written
        if written and captured.read_frames:
            frames = (variables[name] for name in captured.read_frames if name in variables)
            written = replace(written, frames=tuple(frames))
        step = FrameStep(
            self._frame,
            request.name if request else (self._known or self._version).name,
            parents=self._parents,
            derivation=self._derivation,
            written=written,
            code=captured.code,
            chosen=partial(self._project.parentage.selection_parents, captured.variable),
        )
        if request is None:
            return step
        step = replace(step, claims=request.claims, derivation=request.query or step.derivation)
        if request.parents or not self._parents:
            step = replace(step, parents=request.parents, chosen=None)
        return step

    @cached_property
    def _derivation(self) -> FromCode | None:
        """The job's code, with the dataset ids of its inputs, which are committed by now."""
        captured, state = self._captured, self._state
        if not (captured.expression and (captured.parents or self._request)):
            return None
        ids = {at: version.dataset.id for at, version in captured.held.items() if version.dataset}
        cells = [*state.cells[:-1], captured.running_cell] if captured.running_cell else state.cells
        code = derivation_of(
            captured.expression, captured.variable, ids, self._frame, cells, dict(state.variables)
        )
        if self._request and not ids:
            return replace(code, files=self._project.parentage.latest_sources(_UNSEEN_FILES))
        files = [
            (file.cell, file.site, file.layout, file.version.dataset.id, file.selected)
            for file in captured.files
            if file.version.dataset
        ]
        return replace(code, captured=files, max_seconds=self._max_seconds)

    def receive(self) -> Reason | None:
        """Continues the trail of a frame that was read from a delivery, or returns why that cannot be done."""
        if (delivery := self._captured.delivery) is None:
            return None
        from zkp_nb.signing.receiving import receive  # `preload` has imported it.

        return receive(self._project, delivery.file, self._frame)

    def finished_dataset(self) -> Dataset | None:
        """Returns the dataset of a requested frame if a trail can end there: it is a source, or has its step."""
        assert self._request
        if (known := self._known) is None or known.id in self._project._setups.signed.by_id():
            return known
        is_derived = self._request.is_derived or any(parent.id != known.id for parent in self._parents)
        return known if not is_derived or self.logged_receipt() else None

    def logged_receipt(self) -> Receipt | None:
        """The strongest receipt that the log has for the step already, if proving it again could say no more."""
        known, project = self._known, self._project
        if known is None or project.workspace.is_outdated(
            known.record, [parent.id for parent in self._parents]
        ):
            return None
        receipts = filter(self._is_final, self._receipts_that_derive(known))
        best = min(receipts, key=_weakness, default=None)
        if best is not None and self._may_add_order(best):
            ordered = prove_exactly(project, self._step, self._progress)
            return best if isinstance(ordered, str) else ordered
        return best

    def _is_final(self, receipt: Receipt) -> bool:
        """Whether the job could say no more than a logged step to its frame. A request takes the user's own proof."""
        if receipt.exact or self._request:
            return True
        if self._captured.doubt:
            return not self._is_known_source
        has_inputs = bool(receipt.file.entry.named()["inputs"])
        return has_inputs and self._project.source_of(receipt) == self._captured.code

    def _may_add_order(self, receipt: Receipt) -> bool:
        """Whether the code may prove the row order that a step has left open, as a filter of an earlier release has."""
        if self._request or not (self._parents and receipt.exact) or _is_plan(receipt):
            return False
        outputs = output_ids(receipt.file.entry)
        return not tables_with_unproven_order(self._project.ledger, outputs, {}).isdisjoint(outputs)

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
        receipt = self._prove_from_best_start(step)
        if self._missing and not receipt.exact:
            names = listed(map(fence, self._missing))
            self._note_cause(
                receipt, Reason(f"{_NO_ROOM}, so its cell's {names} could not be kept.", _RUN_AGAIN)
            )
        return receipt

    def prove_request(self) -> Receipt:
        """Proves what the user has asked for, even if the log has a step to the frame already."""
        project, captured, request = self._project, self._captured, self._request
        assert request
        # The lookup sets the dataset of corrected code aside. It reads all cells of the frame, so most skip it.
        may_be_corrected = captured.recipe.statements and (request.is_derived or not request.claims)
        is_known_name = project.workspace.tables.vault.has_name(self._version.name)
        if may_be_corrected and is_known_name and not project.workspace.streams.is_large(self._frame):
            self.find_dataset()
        receipt = self._prove_from_best_start(self._step)
        outputs = output_ids(receipt.file.entry)
        if len(outputs) == 1 and (request.claims or request.query or (self._parents and not request.parents)):
            save_recipe(project.workspace.tables.vault, outputs[0], captured.recipe)
        if outputs and not (receipt.exact or request.claims or request.query or request.is_code_known):
            self._note_cause(receipt, _UNTRACKED)
            return replace(receipt, remedy=str(_UNTRACKED))
        return receipt

    def _prove_from_best_start(self, step: FrameStep) -> Receipt:
        """Proves a step from its parents, or from earlier frames if only then all its code can be translated.

        A step sees only what its parents have committed, and that can be too little: after `paid = staff.dropna()`,
        the labels that `paid.reset_index()` turns into a column follow only from `staff`.
        """
        project, code = self._project, step.derivation
        if isinstance(code, FromCode) and not (self._request and self._request.parents):
            starts = [*filter(None, (self._sources_behind(), self._eldest_parents()))]
            with suppress(PartlyTranslated):
                whole = replace(step, derivation=replace(code, must_be_whole=bool(starts)))
                return prove_step(project, whole, self._progress)
            for start in starts:
                receipt = prove_exactly(project, self._step_from(start), self._progress)
                if not isinstance(receipt, str):
                    return receipt
        return prove_step(project, step, self._progress)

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
        version.dataset = self.find_dataset() if len(self._frame) else project.commit(self._frame, name)
        note = self._captured.note
        if note and self._captured.doubt and receipt.status == "committed":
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


def _is_plan(receipt: Receipt) -> bool:
    return isinstance(entry := receipt.file.entry, ProofEntry) and parse(entry.statement).is_plan


def _weakness(receipt: Receipt) -> tuple[bool, ...]:
    """Orders the receipts of one step, the strongest first. A plan also proves the row order."""
    return not receipt.exact, receipt.status != "proven", not _is_plan(receipt)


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
