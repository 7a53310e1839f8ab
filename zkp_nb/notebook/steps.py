"""The calls to the project with which `JobProof` finds the dataset of a frame, and logs its step."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from zkp_nb.frontends.python.files import statements_of
from zkp_nb.proving.project.chains import ancestor_steps
from zkp_nb.proving.project.read_back import is_result_of_a_step
from zkp_nb.proving.project.step import Chosen, Step
from zkp_nb.proving.vault.recipes import Recipe, recipe_of, statement_digest
from zkp_nb.verification.auditing.versions import split_version

if TYPE_CHECKING:
    from zkp_nb.progress import Progress
    from zkp_nb.proving.claim import Claim
    from zkp_nb.proving.disclosure.written import Written
    from zkp_nb.proving.project import Project
    from zkp_nb.proving.project.committed_tables import VariableAt
    from zkp_nb.proving.project.derivations import Derivation
    from zkp_nb.receipt import Dataset, Receipt


@dataclass(frozen=True, eq=False)
class FrameStep:
    """The arguments of `Project.prove` for one attempt at a step."""

    frame: object = field(repr=False)
    name: str | None
    parents: object = ()
    claims: Sequence[Claim] = ()
    derivation: Derivation | None = None
    written: Written | None = None
    code: str = field(default="", repr=False)
    chosen: Chosen = None
    hints: Sequence[Claim] = ()


def eldest_parents(project: Project, parents: Collection[VariableAt]) -> list[VariableAt]:
    """Of a step's parents, those that come from none of the others; empty if that is true of all.

    In `flown.drop(train.index)`, only the code that made `train` from `flown` says which rows its labels name.
    """
    if len(parents) < 2:
        return []
    eldest = [
        parent
        for parent in parents
        if not project.parentage.made_from([parent], [other for other in parents if other != parent]).get(
            parent
        )
    ]
    return eldest if len(eldest) < len(parents) else []


def own_dataset(
    project: Project,
    frame: object,
    variable: VariableAt,
    parents: Collection[str],
    recipe: Recipe,
    *,
    is_derived: bool = False,
) -> Dataset | None:
    """Returns the dataset of a variable's frame. The result of other code is none, even with equal rows.

    A dataset of the variable's earlier code is set aside, so that the next step commits the frame again.

    Args:
        parents: the ids of the datasets that its code has read.
        is_derived: its code has read frames, even if none of them is committed.
    """
    is_derived = is_derived or bool(parents)
    tables = project.workspace.tables
    is_corrected = False
    while dataset := _dataset_of_variable(project, frame, variable, parents, is_derived=is_derived):
        is_given = dataset.id in parents or dataset.id in tables.setups.signed.by_id()
        is_namesake = split_version(dataset.name)[0] == variable.name
        if is_given or not is_namesake or dataset.id in tables.replaced:
            break
        # Older ones go too, even if the correction is undone: a later session takes the newest for a saved copy.
        is_corrected = is_corrected or _has_other_code(project, dataset, recipe, is_derived=is_derived)
        if not is_corrected:
            break
        tables.replaced.add(dataset.id)
    return dataset


def _has_other_code(project: Project, dataset: Dataset, recipe: Recipe, *, is_derived: bool) -> bool:
    """Whether the logged steps to a dataset may come from other code than a recipe's."""
    earlier = recipe_of(project.workspace.tables.vault, dataset.id)
    if earlier is not None:
        return recipe.replaces(earlier, is_derived=is_derived)
    if not (is_derived and recipe.statements and is_result_of_a_step(project.workspace, dataset.id)):
        return False
    return _noted_statements(project, dataset) != recipe.statements


def _noted_statements(project: Project, dataset: Dataset) -> set[str]:
    """The digests of the code that an earlier release noted for a dataset and its ancestors. It noted no setting."""
    steps = ancestor_steps(project.ledger, dataset.id)
    inputs = (table for step in steps if step.statement for table in step.statement.inputs)
    notes = filter(None, map(project._step_notes.get, {dataset.id, *inputs}))
    return {statement_digest(statement) for note in notes for statement in statements_of(note.code)}


def _dataset_of_variable(
    project: Project, frame: object, variable: VariableAt, parents: Collection[str], *, is_derived: bool
) -> Dataset | None:
    dataset, workspace = project.dataset(frame), project.workspace
    if dataset is None or not is_derived or split_version(dataset.name)[0] == variable.name:
        return dataset
    record = workspace.tables.find(frame, variable) or dataset.record
    names = {split_version(record.name)[0], *(at.name for at in workspace.parentage.variables(record.id))}
    if variable.name in names:
        return dataset if record.id == dataset.id else workspace.recorder.dataset(record)
    is_given = dataset.id in parents or dataset.id in workspace.tables.setups.signed.by_id()
    return dataset if is_given or not is_result_of_a_step(workspace, dataset.id) else None


def prove_step(project: Project, step: FrameStep, progress: Progress | None) -> Receipt:
    """Logs the strongest statement that holds about a step."""
    return project.prove(
        step.frame,
        step.claims,
        name=step.name,
        parents=step.parents,
        chosen=step.chosen,
        hints=step.hints,
        code=step.code,
        written=step.written,
        derivation=step.derivation,
        progress=progress,
    )


def prove_exactly(project: Project, step: FrameStep, progress: Progress | None) -> Receipt | str:
    """Logs a step if its code proves it exactly. Otherwise it commits nothing, and returns the reason."""
    project.workspace.tables.evict_oldest()
    with project.workspace.tables.step_scope():
        # One object for both calls, so that the plan is read and evaluated once.
        begun = begin_step(project, step, progress)
        return begun.why_inexact(step.derivation) or begun.prove_derivation(
            step.derivation, step.chosen, step.code
        )


def assert_step(project: Project, step: FrameStep, why: str, progress: Progress | None) -> Receipt:
    """Logs a step as asserted, without looking for a statement."""
    with project.workspace.tables.step_scope():
        return begin_step(project, step, progress).assert_derivation(step.code, why)


def begin_step(project: Project, step: FrameStep, progress: Progress | None) -> Step:
    """Reads the frame of a step, and finds its parents. It requires a `step_scope`."""
    return Step(
        project.workspace,
        step.frame,
        step.name,
        step.parents,
        step.claims,
        step.hints,
        step.written,
        progress,
    )
