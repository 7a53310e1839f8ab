"""Commits and proves the frames of this session when the user asks, from the code that has run so far."""

from __future__ import annotations

import sys
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import ExitStack, suppress
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, Final

from zkp_nb.circuits.rows.subsets import MAX_SPLIT
from zkp_nb.errors import ParentMissing, TableError
from zkp_nb.notebook import session
from zkp_nb.notebook.code.literals import query_literals
from zkp_nb.notebook.derivations import FromCode, from_code
from zkp_nb.notebook.noting import describe_step, note_commitment, note_of
from zkp_nb.notebook.shell import (
    current_shell,
    variables,
)
from zkp_nb.notebook.sql.running import Queried, queried
from zkp_nb.notebook.state import at_this_moment, variable_of, written_for
from zkp_nb.notebook.steps import FrameStep, eldest_parents, own_dataset, prove_step
from zkp_nb.notebook.tracking.versions import is_followed
from zkp_nb.notebook.unnamed import UNNAMED, as_variable, expression_of_frame, note_proof
from zkp_nb.notebook.untracked_steps import UnsupportedStatements
from zkp_nb.progress import Progress
from zkp_nb.proving import claims
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.project.committed_tables import VariableAt
from zkp_nb.proving.project.queries import Query
from zkp_nb.proving.project.row_order import tables_with_unproven_order
from zkp_nb.proving.vault.recipes import Recipe, save_recipe
from zkp_nb.proving.vault.step_notes import StepNote
from zkp_nb.receipt import Dataset, Receipt
from zkp_nb.verification.auditing.versions import split_version
from zkp_nb.verification.openings import AnyOpening
from zkp_nb.verification.verdict import AnyReceipt, output_ids

if TYPE_CHECKING:
    from zkp_nb.formats.records import DatasetRecord
    from zkp_nb.proving.project.derivations import Derivation

_FILES: Final = 4
"""Without tracking: how many recent committed tables are tried as the content of a file that the code reads."""


def commit(
    frame: object,
    name: str | None,
    *,
    scales: Mapping[str, int] | None = None,
    widths: Mapping[str, int | str] | None = None,
    quiet: bool = False,
) -> Dataset:
    """Commits a frame to this session's project."""
    with session.watched(quiet) as progress:
        dataset = session.project().commit(frame, name, scales=scales, widths=widths, progress=progress)
        note_commitment(session.project(), dataset.id)
        if session.tracking is not None:
            session.tracking.accept_as_source(dataset)
        return dataset


def prove(
    frame: object,
    wanted: Sequence[Claim],
    *,
    parents: object = (),
    name: str | None = None,
    variable: str | None = None,
    expression: str = "",
    code: str = "",
    quiet: bool = False,
) -> Receipt:
    """Proves claims about a frame or, without claims, its derivation from the code that assigned `variable`.

    For a dictionary of frames, it proves that they are a split.

    Args:
        expression: gives the frame, if no variable holds it. By default it is looked for in the running statement.
    """
    if isinstance(frame, Mapping) and frame and not wanted:
        parts = {variable_of(each) or f"part {place}": each for place, each in enumerate(frame.values(), 1)}
        return prove_split(parts, parents=parents, quiet=quiet)
    note_proof(frame)
    named = [*parents] if isinstance(parents, (list, tuple)) else [parents]
    others = (other for claim in wanted if isinstance(claim, Claim) for other in claim.others)
    compared = (claim.compared.frame for claim in wanted if isinstance(claim, Claim) and claim.compared)
    is_plain = not (wanted or named or code) and name in (None, variable)
    session.wait_for(frame, *named, *others, *compared, quiet=quiet, tracks_new=is_plain)
    with session.watched(quiet) as progress, ExitStack() as stack:
        session.project().workspace.gate.check_scope()
        written = None
        asked: Derivation | None = None
        query = None if wanted or named else queried(frame)
        known = None if wanted or named else _proven_by_tracking(frame)
        if known and not (query and _lacks_a_table(known, query)):
            return known
        made_from: Mapping[VariableAt, str] = {}
        if query is not None:
            sources: dict[str, object] = {}
            datasets = {
                each: _commit_source(table, variable_of(table) or each, query, sources, progress)
                for each, table in query.tables.items()
            }
            asked = Query(
                query.query, {each: dataset.id for each, dataset in datasets.items()}, query.orders()
            )
        if not wanted and not named and query is None and variable is None:
            variable = stack.enter_context(as_variable(expression or expression_of_frame()))
        if not wanted and not named and query is None and variable is not None:
            commit_beginnings(at_this_moment(variable), frame, progress)
            _restore_order_plans(at_this_moment(variable), progress)
            _prove_earlier_steps(at_this_moment(variable), frame, quiet=quiet)
        recipe = _recipe_of(frame, variable, expression if query else "")
        if variable and (not wanted or session.project().parentage.is_derived(at_this_moment(variable))):
            _set_aside_earlier_code(frame, variable, name or variable, recipe)
        if not wanted and variable is not None:
            made_from = (
                {} if named else session.project().parentage.parents_by_variable(at_this_moment(variable))
            )
            if asked is None:
                ids = made_from or {at: it.id for at, it in _committed_variables(named)}
                asked = in_python_code = from_code(variable, at_this_moment(variable), ids, frame)
                if in_python_code and not ids:
                    asked = replace(in_python_code, files=session.project().parentage.latest_sources(_FILES))
            written = written_for(
                variable, made_from or [at_this_moment(each) for each in map(variable_of, named) if each]
            )
        if variable == UNNAMED:  # The project finds the parents of a frame by its real variable.
            parents = _records(made_from)
        if query is not None and not made_from:
            # No assignment to analyze, as in a script or in `zkp.sql(...).zkp.prove()`.
            parents = [*query.tables.values()]
            written = written if written and written.known else _written_query(query)

        step = FrameStep(
            frame, name, parents=parents, claims=wanted, derivation=asked, written=written, code=code
        )
        eldest = {at: made_from[at] for at in eldest_parents(session.project(), made_from)}
        if eldest and variable is not None and isinstance(asked, FromCode):
            step = replace(step, from_earlier=[partial(_step_from, step, asked, variable, eldest)])
        try:
            receipt = prove_step(session.project(), step, progress)
        except ParentMissing:
            if named or variable is None:
                raise
            commit_beginnings(at_this_moment(variable), frame, progress)
            receipt = prove_step(session.project(), step, progress)
        if (made_from or wanted or query) and len(outputs := output_ids(receipt.file.entry)) == 1:
            save_recipe(session.project().workspace.tables.vault, outputs[0], recipe)
        return receipt


def untracked_recipe(frame: object, variable: str) -> Recipe:
    """Returns the recipe of a variable's frame. It is empty if tracking has found the frame, and has compared it."""
    tracker = session.tracking
    if tracker and tracker.on and variable != UNNAMED and not isinstance(tracker.version_of(frame), str):
        return Recipe()
    return Recipe(written_for(variable).statements)


def _recipe_of(frame: object, variable: str | None, expression: str) -> Recipe:
    """Returns the recipe of a frame that a variable holds, or else that an expression gives."""
    if variable is not None:
        return untracked_recipe(frame, variable)
    with as_variable(expression) as unnamed:
        return untracked_recipe(frame, unnamed) if unnamed else Recipe()


def _set_aside_earlier_code(frame: object, variable: str, name: str, recipe: Recipe) -> None:
    """Sets aside the dataset that other code gave a frame's rows under this name, so that it is committed again."""
    project = session.project()
    # The lookup reads all cells of the frame, so a new name and a table outside memory skip it.
    is_known = recipe.statements and project.workspace.tables.vault.has_name(name)
    if is_known and not project.workspace.streams.is_large(frame):
        parents = project.parentage.parents_in_code(at_this_moment(variable))
        own_dataset(project, frame, at_this_moment(name), parents, recipe)


def _step_from(
    step: FrameStep, code: FromCode, variable: str, parents: Mapping[VariableAt, str]
) -> FrameStep:
    """The same step from some of its parents, given by the ids of their datasets."""
    return replace(
        step,
        parents=_records(parents),
        derivation=replace(code, parents=parents),
        written=written_for(variable, parents),
        chosen=(),
    )


def _records(parents: Mapping[VariableAt, str]) -> list[DatasetRecord]:
    tables = session.project().workspace.tables
    return [tables[dataset_id].record for dataset_id in dict.fromkeys(parents.values())]


def _prove_earlier_steps(variable: VariableAt, frame: object, *, quiet: bool) -> None:
    """Proves the frames before and after each unsupported statement on the way to a variable."""
    statements = UnsupportedStatements(
        session.project(),
        _held_frames(frame, is_followed),
        lambda name, earlier: prove(earlier, (), variable=name, quiet=quiet),
    )
    statements.isolate(variable, frame)


def _restore_order_plans(variable: VariableAt, progress: Progress | None) -> None:
    """Reads the code of a variable's ancestors again, if an earlier session put off the proofs of their row order."""
    workspace = session.project().workspace
    if not (lost := workspace.lost_order_plans()):
        return
    for parent, dataset_id in session.project().parentage.parents_by_variable(variable).items():
        frame, now = variables().get(parent.name), at_this_moment(parent.name)
        if not is_followed(frame) or dataset_id not in workspace.tables.datasets_of(frame):
            continue
        if lost.isdisjoint(tables_with_unproven_order(workspace.ledger, [dataset_id], {})):
            continue
        if not session.project().parentage.is_derived(now):
            continue
        if dataset_id in lost:
            prove(frame, (), variable=parent.name, quiet=True)  # It finds its entry in the log.
        else:
            commit_beginnings(now, frame, progress)
            _restore_order_plans(now, progress)


def _held_frames(other_than: object, is_table: Callable[[object], bool]) -> dict[VariableAt, object]:
    """The frames that variables hold now."""
    return {
        at_this_moment(name): value
        for name, value in variables().items()
        if not name.startswith("_") and value is not other_than and is_table(value)
    }


def _commit_source(
    frame: object, name: str, query: Queried, others: dict[str, object], progress: Progress | None
) -> Dataset:
    """The dataset of a frame that a query reads. Two frames with equal rows are two tables to the query's reader.

    Args:
        others: the frames of the query so far, by dataset id. This one is added.
    """
    if variable := variable_of(frame):
        _set_aside_earlier_code(frame, variable, variable, untracked_recipe(frame, variable))
    dataset = session.project().dataset(frame)
    if dataset is None or others.get(dataset.id, frame) is not frame:
        dataset = session.project().commit(
            frame, name, written=_written_table(query, frame), progress=progress
        )
    others[dataset.id] = frame
    return dataset


def _committed_variables(frames: Sequence[object]) -> Iterator[tuple[VariableAt, Dataset]]:
    """The variables that hold some frames or datasets."""
    for each in frames:
        if isinstance(each, Dataset):
            yield from ((at, each) for at in session.project().parentage.variables(each.id))
        elif variable := session.project().workspace.variable_of(each):
            yield variable, session.project().commit(each)


def _proven_by_tracking(frame: object) -> Receipt | None:
    """The receipt that tracking proved for a frame, if any. For a part of a split it is the strongest one."""
    version = (
        "" if session.tracking is None or not session.tracking.on else session.tracking.version_of(frame)
    )
    if isinstance(version, str) or version.state != "proven" or id(frame) not in version.explained:
        return None
    return version.receipt


def _lacks_a_table(receipt: Receipt, query: Queried) -> bool:
    """Whether tracking took two frames with equal rows for one table, although a query reads them as two."""
    frames = {id(table) for table in query.tables.values()}
    return len({*receipt.file.entry.named()["inputs"]}) < len(frames)


def commit_beginnings(
    variable: VariableAt,
    frame: object,
    progress: Progress | None,
    is_table: Callable[[object], bool] = is_followed,
) -> None:
    """Commits the source frames of a variable that this session has not committed, as after a kernel restart.

    An intermediate frame counts as a source if it was committed before, unless its own source has been signed since.
    """
    committed = session.project().parentage.variables()
    held = _held_frames(frame, is_table)

    def sources(of: VariableAt, among: Collection[VariableAt]) -> Sequence[VariableAt]:
        return session.project().parentage.made_from([of], among).get(of, [])

    everything, waiting, seen = committed | held.keys(), [variable], {variable}
    while waiting:
        of = waiting.pop()
        known = {each.name for each in sources(of, committed)}
        for each in sources(of, everything):
            if each.name in known or each in seen:
                continue
            seen.add(each)
            # A source that cannot be committed is skipped; it must not fail the proof of this frame.
            with suppress(TableError):
                if sources(each, everything) and not _can_begin(each, held[each], progress, is_table):
                    waiting.append(each)
                else:
                    session.project().commit(held[each], progress=progress)


def _can_begin(
    variable: VariableAt, frame: object, progress: Progress | None, is_table: Callable[[object], bool]
) -> bool:
    """Whether a derived frame has a dataset from which a step may start."""
    project = session.project()
    recipe = untracked_recipe(frame, variable.name)
    if (dataset := own_dataset(project, frame, variable, (), recipe, is_derived=True)) is None:
        return False
    if not project.workspace.tables.setups.signed.by_id():
        return True
    # Its step may be from before the signer's reply. A step from it would then not lead to the signed table.
    commit_beginnings(variable, frame, progress, is_table)
    return not project.workspace.is_outdated(dataset.record, project.parentage.parents_in_code(variable))


def prove_split(
    parts: Mapping[str, object], *, parents: object = (), name: str | None = None, quiet: bool = False
) -> Receipt:
    """Proves that each row of another frame is in exactly one of the parts, which are given by their variables."""
    (variable, first), *others = parts.items()
    session.wait_for(*parts.values(), quiet=quiet)
    for part in parts.values():
        note_proof(part)
    workspace = session.project().workspace
    with session.lock, workspace.tables.step_scope():
        recipes = {called: untracked_recipe(part, called) for called, part in parts.items()}
        for called, part in others:
            _set_aside_earlier_code(part, called, called, recipes[called])
        with session.watched(quiet) as progress:
            committed = [
                session.project().commit(part, called, progress=progress)
                if workspace.streams.is_large(part)
                else workspace.commit_sibling_output(part, called, progress)
                for called, part in others
            ]
        # `folds` states the same for more parts than one proof holds.
        claim = (claims.split if len(parts) <= MAX_SPLIT else claims.folds)(*committed)
        receipt = prove(
            first, [claim], parents=parents, name=name or variable, variable=variable, quiet=quiet
        )
        for dataset_id in output_ids(receipt.file.entry):
            called = split_version(receipt.file.records()[dataset_id].name)[0]
            save_recipe(workspace.tables.vault, dataset_id, recipes.get(called, Recipe()))
        return receipt


def _written_query(query: Queried) -> Written:
    """The literals of a query whose result no variable holds."""
    written = written_for(None, [at_this_moment(each) for each in query.tables])
    return written if written.known else query_literals(query.query, sys._getframe())


def _written_table(query: Queried, table: object) -> Written | None:
    """For a table of a query in a plain script: the query, which makes public the columns that it names."""
    if current_shell() is not None:
        return None
    return replace(_written_query(query), header=written_for(variable_of(table)).header)


def adopt(frame: object, receipt: AnyReceipt, opening: AnyOpening) -> Dataset:
    """Adopts a frame as someone else's dataset; see `Project.adopt`. Tracked steps continue from that."""
    session.wait_for(frame)
    with session.lock:
        dataset = session.project().adopt(frame, receipt, opening)
        if session.tracking is not None:
            session.tracking.continue_from(frame, dataset)
    return dataset


def source_note(frame: object) -> StepNote | None:
    """Returns how the notebook got a frame, if it is a source and its code is known."""
    if session.tracking is not None and session.tracking.on:
        session.tracking.scan_running_cell()
        version = session.tracking.version_of(frame)
        return None if isinstance(version, str) or version.parents else version.note
    if current_shell() is None:
        return None
    if name := variable_of(frame):
        return describe_step(at_this_moment(name), (), is_source=True)
    project = session.opened_project()
    dataset = project and project.dataset(frame)
    return note_of(project, dataset.id) if project and dataset else None
