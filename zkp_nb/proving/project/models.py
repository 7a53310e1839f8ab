"""Commits fitted models, and proves their training where the code shows it."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

from zkp_nb.circuits.models.objectives import Objective
from zkp_nb.circuits.models.training import Trained
from zkp_nb.circuits.operations.building import projection
from zkp_nb.circuits.wording import quoted
from zkp_nb.errors import EntryTooLarge, OutOfMemory, ReceiptError, StatementError
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.formats.plan.lineage import find_opaque, lineage_of
from zkp_nb.formats.plan.operators import Join, Plan, Project, Scan, tables_of
from zkp_nb.formats.records import DatasetRecord, ProofEntry
from zkp_nb.frontends.symbolic import Result
from zkp_nb.progress import Progress
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.disclosure.gate import Gate
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.planner.fitting import Planned
from zkp_nb.proving.planner.rewriting import pruned
from zkp_nb.proving.project.derivations import Derivation, Inputs, Planning, Reading
from zkp_nb.proving.statements.models.training import state_training

if TYPE_CHECKING:
    from zkp_nb.proving.project.workspace import Workspace


@dataclass(frozen=True)
class _PlannedTraining(Planned):
    """An objective as the disclosure gate takes it: `plan` has all that the code contributed."""

    objective: Objective

    def statement(self, result: BoundTable) -> Trained:
        return state_training(self.objective, self.tables, result)


def commit_model(
    workspace: Workspace,
    model: object,
    name: str | None,
    derivation: Derivation | None,
    written: Written,
    progress: Progress | None,
) -> tuple[DatasetRecord, float | None, str]:
    """The record of a model's table, the seconds that committing took, and why its training is not proven."""
    from zkp_nb.frontends.sklearn.tables import table_of  # It needs pandas.

    frame = table_of(model)
    # It was most likely fitted to the newest table.
    workspace.choose_setup(frame, [*workspace.tables][:1] if derivation else ())
    name = name or (None if workspace.tables.find(frame) else "model")
    record, seconds = workspace.commit(frame, name, progress=progress)
    if derivation is None:
        return record, seconds, ""
    tables = workspace.tables
    inputs = Inputs(tables.bound_table, tables.bound_table(record.id), lambda frame: tables.read(frame).table)
    planning = Planning(derivation, inputs, workspace.gate, written)
    scanned = (table for reading in planning.readings for table in _objectives(reading))
    own = (table for table in scanned if inputs.tables[table].table.digest == tables[record.id].table.digest)
    return record, seconds, prove_training(workspace, planning, next(own, ""), record, progress)


def prove_training(
    workspace: Workspace, planning: Planning, table: str, record: DatasetRecord, progress: Progress | None
) -> str:
    """Proves the training of the model that plans scan under this name. Returns a note if that was tried in vain."""
    why = ""
    for reading in (reading for reading in planning.readings if table in _objectives(reading)):
        try:
            model = workspace.bind_with_parents(record.id, (), None)
            planned = _plan_training(_objectives(reading)[table], planning, reading, model)
            for name in [
                name for name, read in planned.tables.items() if planning.inputs.split_source_name(read.table)
            ]:
                places, numbering = planning.commit_split_numbering(name, model)
                workspace.recorder.prove(numbering, progress)
                planned = replace(planned, tables={**planned.tables, name: places})
            if not _is_training_logged(workspace, record, planned.tables):
                _refuse_private_penalty(planned, workspace.gate, planning.written)
                workspace.recorder.prove(
                    workspace.gate.state_plan(planned, model, planning.written), progress
                )
        except (StatementError, EntryTooLarge, ReceiptError, OutOfMemory) as error:
            why = why or " ".join(filter(None, (error.what, error.why, error.todo)))
        else:
            return ""
    if why and _is_training_logged(workspace, record):
        return ""
    return why and f"The training of {quoted(record.name)} is not proven. {why}"


def _objectives(reading: Reading) -> Mapping[str, Objective | str]:
    return reading.result.objectives if isinstance(reading.result, Result) else {}


def _plan_training(
    objective: Objective | str, planning: Planning, reading: Reading, model: BoundTable
) -> _PlannedTraining:
    """The objective in the form that may be public."""
    if isinstance(objective, str):
        raise Unsupported(objective)
    tables = planning.inputs.tables
    schemas = {name: bound.data_names for name, bound in tables.items()}

    def public_plan(plan: Project) -> Plan:
        lineage = lineage_of(plan, schemas)
        if opaque := find_opaque(lineage.rows.union(*lineage.columns.values())):
            raise Unsupported(opaque.reason)
        needed = pruned(plan, lineage.columns, schemas)
        read = (tables[name].table for name in tables_of(needed))
        if any(
            table in planning.inputs.new and not planning.inputs.split_source_name(table) for table in read
        ):
            raise Unsupported("Its features depend on another fitted estimator.")
        planned = Planned(needed, {name: tables[name] for name in tables_of(needed)})
        return planning.public_plan(planned, reading, model.table).plan

    rows, statistics = public_plan(objective.rows), objective.statistics and public_plan(objective.statistics)
    objective = Objective.model_validate(dict(objective) | {"rows": rows, "statistics": statistics})
    plan = Join(how="inner", left=rows, right=statistics) if statistics else rows
    return _PlannedTraining(plan, {name: tables[name] for name in tables_of(rows)}, objective)


def _refuse_private_penalty(planned: _PlannedTraining, gate: Gate, written: Written) -> None:
    """The penalty is read from the fitted model, so the code may have computed it from the data."""
    scan = Scan(table=next(iter(planned.tables)))
    penalty = Planned(projection(scan, ["penalty"], {"penalty": planned.objective.penalty}), planned.tables)
    if gate.private_literals(penalty, written, computed=True, codes=(), places=()):
        raise Unsupported(
            "Its penalty is not written in the code, and may be a private value.",
            todo="Write it as a literal to publish it.",
        )


def _is_training_logged(
    workspace: Workspace, model: DatasetRecord, tables: Mapping[str, BoundTable] | None = None
) -> bool:
    """Whether its training is proven, on these tables if any are given."""
    entries = (logged.entry for logged in workspace.ledger.find(model.id, ("outputs",)))
    inputs = {bound.dataset_id for bound in (tables or {}).values()}
    return any(
        isinstance(entry, ProofEntry)
        and entry.statement["kind"] == Trained.kind
        and (not inputs or {*entry.named()["inputs"]} == inputs)
        for entry in entries
    )
