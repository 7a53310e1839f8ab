"""The exact steps of stratified splits, which stay out of the project's ledger.

An exact stratified split states its seed and its class sizes, and those give each row's label. Without consent, the
ledger therefore gets a weak step, and the vault keeps the exact plan. A delivery that shows all the labels anyway
proves that plan in a ledger of its own, which nothing else reads.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping, Sequence
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Final, cast

from zkp_nb.formats.plan.operators import Plan
from zkp_nb.formats.plan.sharing import from_shared, to_shared
from zkp_nb.formats.plan.shuffles import shuffles_of
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.formats.records import DatasetEntry
from zkp_nb.ledger import Ledger
from zkp_nb.ledger.endorser import Endorser
from zkp_nb.progress import Progress
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.disclosure.people import correction_in, named_people, private_arguments
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.planner.fitting import Planned

if TYPE_CHECKING:
    from zkp_nb.proving.project.derivations import Derivation
    from zkp_nb.proving.project.workspace import Workspace

_NOTE: Final = "withheld plan "
_FOLDER: Final = "withheld"


@dataclass(frozen=True)
class WithheldStep:
    """The exact plan of a dataset.

    Attributes:
        tables: the dataset id of each table that it scans.
        bound_formulas: as in `Result`.
    """

    plan: Plan
    tables: Mapping[str, str]
    bound_formulas: frozenset[tuple[int, str]]

    @property
    def stratified_counts(self) -> list[int]:
        """The number of rows of each of its stratified shuffles."""
        return [shuffle.rows for shuffle in shuffles_of(self.plan) if shuffle.classes]


def keep_exact_plan(
    workspace: Workspace,
    derivation: Derivation,
    subject: BoundTable,
    written: Written,
    columns: Sequence[str],
) -> None:
    """Keeps the plan that a step would have with public class sizes, if it discloses nothing else that is private.

    Args:
        columns: the names that the subject's frame has.
    """
    planning = workspace.start_planning(derivation, subject, written)
    planning.inputs.class_sizes.are_public = planning.inputs.is_for_later = True
    names = workspace.committed_names(subject.dataset_id, columns)
    fit = planning.fit(subject.table, names=names) or planning.fit(subject.table, names=names, partial=True)
    if fit is None or any(bound.table in planning.inputs.new for bound in fit.planned.tables.values()):
        return
    planned = fit.planned
    tables = {name: bound.dataset_id for name, bound in planned.tables.items()}
    step = WithheldStep(planned.plan, tables, planned.bound_formulas)
    if step.stratified_counts and not _tells_of_people(workspace, planned, subject, written):
        note = json.dumps([to_shared(step.plan), tables, sorted(step.bound_formulas)])
        workspace.tables.vault.put_note(_NOTE + subject.dataset_id, subject.dataset_id, note)


def _tells_of_people(workspace: Workspace, planned: Planned, subject: BoundTable, written: Written) -> bool:
    screen = workspace.gate.screen(written, [*planned.tables.values()], subject.dataset_id)
    if private_arguments(planned.plan, screen):
        return True
    if workspace.gate.policy.names_people:
        return False
    return bool(named_people(planned.plan, screen) or correction_in(planned.plan, subject.table, screen))


def withheld_step(
    workspace: Workspace, dataset_id: str, load_frames: Callable[[], None]
) -> WithheldStep | None:
    """Returns the exact plan that was kept for a dataset, if this session has the tables to prove it.

    Args:
        load_frames: loads the datasets that the user's variables hold. A later session may not have read them yet.
    """
    note = workspace.tables.vault.note(_NOTE + dataset_id)
    # A server that proves for its ledger would learn the plan.
    if note is None or not isinstance(workspace.ledger, Ledger):
        return None
    items, tables, formulas = json.loads(note)
    needed = {dataset_id, *tables.values()}
    if not all(table in workspace.tables for table in needed):
        load_frames()
        if not all(table in workspace.tables for table in needed):
            return None
    bound_formulas = frozenset((rows, formula) for rows, formula in formulas)
    return WithheldStep(cast("Plan", from_shared(items)), tables, bound_formulas)


def prove_withheld_steps(
    workspace: Workspace, project_folder: Path, steps: Mapping[str, WithheldStep], progress: Progress | None
) -> dict[str, ReceiptFile]:
    """Returns the receipt of each step, by the id of its dataset. An earlier delivery's proof is used again."""
    folder = project_folder / _FOLDER
    folder.mkdir(mode=0o700, exist_ok=True)
    with Ledger.open(folder / "ledger.sqlite") as ledger, closing(Endorser(folder, ledger)) as endorser:
        return {
            dataset_id: _prove(workspace, ledger, endorser, dataset_id, step, progress)
            for dataset_id, step in steps.items()
        }


def _prove(
    workspace: Workspace,
    ledger: Ledger,
    endorser: Endorser,
    dataset_id: str,
    step: WithheldStep,
    progress: Progress | None,
) -> ReceiptFile:
    tables, recorder = workspace.tables, workspace.recorder.for_ledger(ledger, endorser)
    with tables.step_scope():
        if tables.setups.must_choose:
            tables.setups.choose([tables[dataset_id].record.srs_id])
        records = (tables[table].record for table in (*step.tables.values(), dataset_id))
        recorder.append(*(DatasetEntry(record=record) for record in records))
        subject = workspace.bind_with_parents(dataset_id, [*step.tables.values()], None)
        scanned = {name: tables.bound_table(table) for name, table in step.tables.items()}
        planned = Planned(step.plan, scanned, bound_formulas=step.bound_formulas)
        return recorder.prove(workspace.gate.state_plan(planned, subject, Written()), progress).file
