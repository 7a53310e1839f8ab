"""Turns what the user asks for into jobs, from the code that has run so far. `JobProof` proves them at once."""

from __future__ import annotations

import sys
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import ExitStack, nullcontext, suppress
from dataclasses import replace
from functools import cache, partial
from typing import TYPE_CHECKING, Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.rows.subsets import MAX_SPLIT
from zkp_nb.errors import ParentMissing, StatementError, TableError
from zkp_nb.notebook import session
from zkp_nb.notebook.code.literals import query_literals
from zkp_nb.notebook.iterations import cell_until_now
from zkp_nb.notebook.noting import describe_step, note_commitment, note_of
from zkp_nb.notebook.shell import (
    current_script,
    current_shell,
    variables,
)
from zkp_nb.notebook.sql.running import Queried, queried
from zkp_nb.notebook.state import at_this_moment, variable_of, written_for
from zkp_nb.notebook.steps import own_dataset
from zkp_nb.notebook.tracking.finished_steps import finished_step
from zkp_nb.notebook.tracking.job_proofs import request_proof
from zkp_nb.notebook.tracking.jobs import CapturedStep, Job, Request
from zkp_nb.notebook.tracking.versions import Version, is_followed
from zkp_nb.notebook.unnamed import UNNAMED, as_variable, expression_of_frame, note_proof, was_proven
from zkp_nb.notebook.untracked_steps import UnsupportedStatements
from zkp_nb.progress import Progress
from zkp_nb.proving import claims
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.project.chains import ancestor_steps
from zkp_nb.proving.project.committed_tables import VariableAt
from zkp_nb.proving.project.queries import Query
from zkp_nb.proving.project.read_back import is_result_of_a_step
from zkp_nb.proving.vault.recipes import Recipe, save_recipe
from zkp_nb.proving.vault.step_notes import StepNote
from zkp_nb.receipt import Dataset, Receipt
from zkp_nb.table import from_frame
from zkp_nb.verification.auditing.versions import split_version
from zkp_nb.verification.openings import AnyOpening
from zkp_nb.verification.verdict import AnyReceipt, output_ids

if TYPE_CHECKING:
    from zkp_nb.formats.records import DatasetRecord


_UNNAMED_FRAME: Final = "frame"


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
        if tracker := session.current_tracker():
            tracker.accept_as_source(dataset)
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
    if variable is None and not (wanted or named or name):
        name = variable = _variable_for(frame)
    others = (other for claim in wanted if isinstance(claim, Claim) for other in claim.others)
    compared = (claim.compared.frame for claim in wanted if isinstance(claim, Claim) and claim.compared)
    is_plain = not (wanted or named or code) and name in (None, variable)
    session.wait_for(frame, *named, *others, *compared, quiet=quiet, tracks_new=is_plain)
    with session.watched(quiet) as progress, ExitStack() as stack:
        project = session.project()
        project.workspace.gate.check_scope()
        request = Request(name, wanted, named)
        if not (wanted or named):
            query, known = queried(frame), _proven_by_tracking(frame)
            if known and not (query and _lacks_a_table(known, query)):
                return known
            if query:
                request = replace(request, query=_with_committed_tables(query, progress))
            elif variable := variable or stack.enter_context(
                as_variable(expression or expression_of_frame())
            ):
                commit_beginnings(at_this_moment(variable), frame, progress)
                _prove_earlier_steps(at_this_moment(variable), frame, quiet=quiet)
        capture = partial(_job_of, frame, variable, request, expression=expression, code=code)
        try:
            return request_proof(capture(), project, progress).prove_request()
        except ParentMissing:
            if named or variable is None:
                raise
        commit_beginnings(at_this_moment(variable), frame, progress)
        return request_proof(capture(), project, progress).prove_request()


def record_of(frame: object, keyword: str = "", *, quiet: bool) -> DatasetRecord:
    """Returns the record at which the trail of a frame or a dataset ends. A step that the log lacks is proven now.

    Args:
        keyword: its name in a call of `deliver`, which it also gets if no variable holds it.

    Raises:
        StatementError: only its values tell where it came from.
    """
    if isinstance(frame, Dataset):
        return frame.record
    variable = _variable_for(frame, keyword)
    session.wait_for(frame, quiet=quiet, tracks_new=True)
    if step := finished_step(frame):
        return step.dataset.record
    name, expression = variable or keyword or _UNNAMED_FRAME, expression_of_frame(keyword)

    def attempt(*, is_proven: bool) -> tuple[Dataset | None, Dataset | None]:
        """Returns the frame's own dataset, and the same again if it needs no further step."""
        with session.lock, nullcontext(variable) if variable else as_variable(expression) as held:
            job = _job_of(frame, held, Request(name))
            proof = request_proof(job, session.project(), None)
            dataset = proof.find_dataset()
            is_derived = job.step.parents or (job.step.request and job.step.request.is_derived)
            if not (is_proven or variable or is_derived):
                _require_known_steps(frame, name, dataset)
            return dataset, proof.finished_dataset()

    dataset, finished = attempt(is_proven=False)
    if finished:
        return finished.record
    receipt = prove(
        frame, (), name=None if dataset else name, variable=variable, expression=expression, quiet=quiet
    )
    outputs = output_ids(receipt.file.entry)
    if variable is None and len(outputs) == 1:  # Its values alone may lead to another dataset.
        return receipt.file.records()[outputs[0]]
    with session.lock:
        dataset = attempt(is_proven=True)[0] or session.project().dataset(frame)
    assert dataset
    return dataset.record


def _variable_for(frame: object, keyword: str = "") -> str | None:
    """Returns the variable that holds a frame. In a tracked script, one without gets a variable now."""
    if (script := current_script()) and variable_of(frame) is None:
        script.name_frame(frame, keyword)
    return variable_of(frame)


def _require_known_steps(frame: object, name: str, dataset: Dataset | None) -> None:
    """Raises for a frame without code, unless it is a source or the result of a query, or the user has proven it.

    The trail of other code with equal values would disclose that code.
    """
    project = session.project()
    if queried(frame) is not None:
        return
    if dataset is not None:
        is_signed = dataset.id in project._setups.signed.by_id()
        if is_signed or not is_result_of_a_step(project.workspace, dataset.id):
            return
        note = note_of(project, dataset.id)
        if was_proven(frame) and not (project.parentage.variables(dataset.id) or (note and note.variable)):
            return
    todo = "Assign it to a variable outside any function, and pass that variable."
    if current_shell() is None:
        todo = "Put the code that makes it inside `with zkp.track():`, or run the script with `zkp run`."
    raise StatementError(
        f"The steps that made {fence(name)} are not known.",
        why="No variable of the notebook or script holds it, and other code may have made the same values.",
        todo=todo,
    )


def _job_of(
    frame: object, variable: str | None, request: Request, *, expression: str = "", code: str = ""
) -> Job:
    """Captures the step to a frame from the nearest committed frames. It commits no table in between.

    Args:
        expression: gives the frame, if no variable holds it.
    """
    project, at = session.project(), at_this_moment(variable or "")
    made_from = project.parentage.parents_by_variable(at) if variable else {}
    is_derived = bool(variable) and project.parentage.is_derived(at)
    recipe = _recipe_of(frame, variable, expression if request.query else "")
    written = None
    if request.parents and not request.claims:
        made_from = dict(_committed_variables(request.parents)) if variable else {}
    if request.claims:
        made_from = {}  # The project looks for the parents that each claim needs.
    elif variable:
        named = [at_this_moment(name) for name in map(variable_of, request.parents) if name]
        written = written_for(variable, named if request.parents else made_from)
    if request.query and not made_from and (query := queried(frame)):
        # No assignment to analyze, as in a script or in `zkp.sql(...).zkp.prove()`.
        request = replace(request, parents=[*query.tables.values()])
        written = written if written and written.known else _written_query(query)
    held = _versions_of(made_from)
    has_code = variable and current_shell() and not (request.claims or request.query)
    step = CapturedStep(
        frame=frame,
        variable=at,
        expression=at.name if has_code else "",
        code=code,
        parents=tuple(dict.fromkeys(held.values())),
        held=held,
        written=written,
        recipe=recipe,
        folder=project.folder,
        running_cell=cell_until_now(),
        request=replace(request, is_derived=is_derived, is_code_known=current_shell() is not None),
    )
    return Job(Version(request.name or at.name, parents=step.parents), step)


def _versions_of(dataset_ids: Mapping[VariableAt, str]) -> dict[VariableAt, Version]:
    """Returns a committed version for each variable's dataset."""
    workspace = session.project().workspace
    versions: dict[str, Version] = {}
    for variable, dataset_id in dataset_ids.items():
        if dataset_id not in versions:
            dataset = workspace.recorder.dataset(workspace.tables[dataset_id].record)
            versions[dataset_id] = Version(dataset.name, state="committed", dataset=dataset)
        versions[dataset_id].variables += (variable,)
    return {variable: versions[dataset_id] for variable, dataset_id in dataset_ids.items()}


def _with_committed_tables(query: Queried, progress: Progress | None) -> Query:
    """Commits the frames that a query reads, and returns the query over their datasets."""
    sources: dict[str, object] = {}
    dataset_ids = {
        name: _commit_source(table, variable_of(table) or name, query, sources, progress).id
        for name, table in query.tables.items()
    }
    return Query(query.query, dataset_ids, query.orders())


def _recipe_of(frame: object, variable: str | None, expression: str) -> Recipe:
    """Returns the recipe of a frame that a variable holds, or else that an expression gives."""
    if variable is not None:
        return untracked_recipe(frame, variable)
    with as_variable(expression) as unnamed:
        return untracked_recipe(frame, unnamed) if unnamed else Recipe()


def untracked_recipe(frame: object, variable: str) -> Recipe:
    """Returns the recipe of a variable's frame. It is empty if tracking has found the frame, and has compared it."""
    tracker = session.current_tracker()
    if tracker and tracker.on and variable != UNNAMED and not isinstance(tracker.version_of(frame), str):
        return Recipe()
    return Recipe(written_for(variable).statements)


def _set_aside_earlier_code(frame: object, variable: str, name: str, recipe: Recipe) -> None:
    """Sets aside the dataset that other code gave a frame's rows under this name, so that it is committed again."""
    project = session.project()
    # The lookup reads all cells of the frame, so a new name and a table outside memory skip it.
    is_known = recipe.statements and project.workspace.tables.vault.has_name(name)
    if is_known and not project.workspace.streams.is_large(frame):
        parents = project.parentage.parents_in_code(at_this_moment(variable))
        own_dataset(project, frame, at_this_moment(name), parents, recipe)


def _prove_earlier_steps(variable: VariableAt, frame: object, *, quiet: bool) -> None:
    """Proves the frames before and after each unsupported statement on the way to a variable."""
    statements = UnsupportedStatements(
        session.project(),
        _held_frames(frame, is_followed),
        lambda name, earlier: prove(earlier, (), variable=name, quiet=quiet),
    )
    statements.isolate(variable, frame)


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


def _committed_variables(frames: Sequence[object]) -> Iterator[tuple[VariableAt, str]]:
    """The variables that hold some frames or datasets, each with the id of its dataset."""
    for each in frames:
        if isinstance(each, Dataset):
            yield from ((at, each.id) for at in session.project().parentage.variables(each.id))
        elif variable := session.project().workspace.variable_of(each):
            yield variable, session.project().commit(each).id


def _proven_by_tracking(frame: object) -> Receipt | None:
    """The receipt that tracking proved for a frame, if any. For a part of a split it is the strongest one."""
    if (step := finished_step(frame)) and step.receipt.status == "proven":
        return step.receipt
    tracker = session.current_tracker()
    version = tracker.version_of(frame) if tracker and tracker.on else ""
    if isinstance(version, str) or id(frame) not in version.explained:
        return None
    # A signed or a received frame has no step here. Proving its code would only assert that it was read.
    is_given = version.dataset and version.dataset.id in session.project()._setups.signed.by_id()
    return version.receipt if version.state == "proven" or is_given else None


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

    An intermediate frame counts as a source if it was committed before, unless its own source has been signed since,
    or the variable's logged step passes it by. So a second run gives the steps of the first.
    """
    committed = session.project().parentage.variables()
    held = _held_frames(frame, is_table)

    def sources(of: VariableAt, among: Collection[VariableAt]) -> Sequence[VariableAt]:
        return session.project().parentage.made_from([of], among).get(of, [])

    logged_ancestors = cache(partial(_logged_ancestors, frame))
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
                if sources(each, everything) and not _can_begin(
                    each, held[each], logged_ancestors, progress, is_table
                ):
                    waiting.append(each)
                else:
                    session.project().commit(held[each], progress=progress)


def _logged_ancestors(frame: object) -> set[str]:
    """The ids of the tables from which logged steps lead to a frame's values."""
    project = session.project()
    if not is_followed(frame):
        return set()
    steps = (
        step
        for table in project.ids_of(from_frame(frame).digest)
        for step in ancestor_steps(project.ledger, table)
    )
    return {table for step in steps if step.statement for table in step.statement.inputs}


def _can_begin(
    variable: VariableAt,
    frame: object,
    logged_ancestors: Callable[[], Collection[str]],
    progress: Progress | None,
    is_table: Callable[[object], bool],
) -> bool:
    """Whether a derived frame has a dataset from which a step may start."""
    project = session.project()
    recipe = untracked_recipe(frame, variable.name)
    if (dataset := own_dataset(project, frame, variable, (), recipe, is_derived=True)) is None:
        return False
    if logged_ancestors() and dataset.id not in logged_ancestors():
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
        if tracker := session.current_tracker():
            tracker.continue_from(frame, dataset)
    return dataset


def source_note(frame: object) -> StepNote | None:
    """Returns how the notebook got a frame, if it is a source and its code is known."""
    if (tracker := session.current_tracker()) and tracker.on:
        tracker.scan_running_cell()
        version = tracker.version_of(frame)
        return None if isinstance(version, str) or version.parents else version.note
    if current_shell() is None:
        return None
    if name := variable_of(frame):
        return describe_step(at_this_moment(name), (), is_source=True)
    project = session.opened_project()
    dataset = project and project.dataset(frame)
    return note_of(project, dataset.id) if project and dataset else None
