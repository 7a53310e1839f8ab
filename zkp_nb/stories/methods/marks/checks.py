"""The checks that a result must pass to be published. They share the evaluation of one `NotebookDraft`."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.formats.methods.gaps import LISTS_ROWS, NO_FIGURE, UNSUPPORTED_CHART, UNSUPPORTED_STEP
from zkp_nb.formats.methods.left_out import outputs_by_result
from zkp_nb.formats.published import output_name
from zkp_nb.progress import Progress, report_stage
from zkp_nb.stories.compiler.compilation import CompiledResult
from zkp_nb.stories.methods.assembly.selection import unprovable_reason
from zkp_nb.stories.methods.checks.rehearsal import (
    CircuitSize,
    rehearse_figures,
    rehearse_for_proof,
    rehearse_new_circuits,
    report_on,
)
from zkp_nb.stories.methods.checks.review.findings import ReviewFinding
from zkp_nb.stories.methods.checks.review.prepared_rows import people_with_prepared, repeats_prepared_rows
from zkp_nb.stories.methods.checks.review.reviewing import Review, Reviewer, people_in
from zkp_nb.stories.methods.checks.review.row_counts import RowCounts, count_rows
from zkp_nb.stories.methods.marks.draft import LEFT_OUT_AS, NotebookDraft
from zkp_nb.stories.methods.marks.file_faults import find_file_faults
from zkp_nb.stories.methods.marks.input_tables import is_in_story, remark_on, shows_all_values
from zkp_nb.stories.methods.marks.lineage import lineages_of
from zkp_nb.stories.methods.marks.outcomes import Outcome, apply_findings, compare_results
from zkp_nb.stories.methods.marks.own_content import KEEP_COMMENT
from zkp_nb.stories.methods.marks.prepared import repeat_request, unrepeated_sources
from zkp_nb.stories.methods.marks.reference_lines import doubtful_lines, drop_stray_lines
from zkp_nb.stories.methods.marks.refused_steps import blame_refusal, doubted_results
from zkp_nb.stories.methods.marks.small_values import finer_columns
from zkp_nb.stories.methods.marks.untyped_text import fixed_texts
from zkp_nb.stories.methods.running.shown_records import ShownRun

PREPARED_ROWS: Final = (
    "It shows prepared values one by one, and only aggregates of them are published. "
    "A figure that an unproven step makes itself, such as a model's coefficient, cannot have a proof."
)
_UNREPEATED: Final = (
    "This step gives other values in each run. Give it a seed, such as `random_state=0`, and run all cells. "
    "Or assign its rows to a variable, and publish from the open notebook, whose kernel has them."
)
_UNTYPED: Final = (
    "It has words that your notebook does not spell, such as {}, so they come from the data or from this machine. "
    f"To publish the cell's output as your own words, add the line `{KEEP_COMMENT}`."
)
_CLEARED: Final = "Your notebook does not show this text. Run the cell to publish it."
_UNACCEPTED: Final = (
    "A result from prepared data with such a finding needs your answer: publish from the open notebook, "
    "or from a terminal without `--yes`."
)
_UNANSWERED: Final = "To publish it all the same, answer the question in a terminal or in the open notebook."


def check_figures(draft: NotebookDraft, progress: Progress | None) -> None:
    """Leaves out the results whose figures cannot be computed or published."""
    report_stage(progress, "Computing the figures")
    draft.reject(rehearse_figures(draft.evaluation()), unprovable_reason(draft.script))


def check_provable(draft: NotebookDraft, progress: Progress | None) -> None:
    """Leaves out the results that have no circuit, and then has the rest reviewed again.

    It comes after every other change of the method, since the proof can then take over its witness.
    """
    report_stage(progress, "Building their circuits")
    evaluation = draft.counted_evaluation()
    if kept := draft.editing.kept:
        circuits = rehearse_new_circuits(evaluation, kept.circuits)
    else:
        draft.rehearsed.witness.clear()  # Two witnesses may not fit in memory.
        circuits, draft.rehearsed = rehearse_for_proof(evaluation)
    if isinstance(circuits.get(evaluation.method.row_counts), str):
        draft.row_counts = RowCounts(is_too_large=True)
        check_provable(draft, progress)
        return
    draft.circuits = {circuit for circuit in circuits.values() if isinstance(circuit, CircuitSize)}
    report = report_on(circuits)
    draft.reject(report, unprovable_reason(draft.script))
    draft.needs_recheck |= bool(report.differences)


def add_row_counts(draft: NotebookDraft, progress: Progress | None) -> None:
    """Counts the rows at the steps of the results that were last reviewed."""
    assert draft.reviewer
    draft.row_counts = count_rows(draft.evaluation(), draft.reviewer)


def check_against_notebook(draft: NotebookDraft, progress: Progress | None) -> None:
    """Leaves out the results that differ from a plain run or from the saved outputs, or whose file has a fault."""
    report_stage(progress, "Comparing them with the notebook")
    evaluation = draft.evaluation()
    selection = draft.selection
    rows = repeat_request(draft.preparation, draft.compilation)
    doubted = doubted_results(draft)
    from_kernel = _results_from_kernel(draft).union(doubted)
    outcomes, run, draft.sightings = compare_results(
        evaluation,
        draft.script,
        draft.compilation,
        selection.all_results,
        draft.document,
        draft.editing.worker,
        draft.editing.edited,
        rows,
        from_kernel,
    )
    draft.compiled.seen.update(run.seen)
    draft.unrepeated = unrepeated_sources(draft.preparation, draft.compilation, run.shown.saved)
    draft.drawn_lines = run.shown.lines
    if draft.script.mode.may_guess:  # Other data may have no small value, or smaller ones.
        draft.finer_columns = finer_columns(selection.all_results, evaluation.method, run.shown)
    outcomes |= _unrepeated_outcomes(draft)
    outcomes |= blame_refusal(draft, doubted, outcomes)
    outcomes |= _input_table_outcomes(draft, outcomes, run.shown)
    draft.remarks = {name: outcome.detail for name, outcome in outcomes.items() if outcome.detail}
    faults = find_file_faults(evaluation.method, draft.script.folder, draft.compilation, selection.outputs)
    selection.drop(faults, "Its data file has a fault.")
    # A fault explains a difference, so the mark names the fault.
    draft.record({name: outcome for name, outcome in outcomes.items() if name not in selection.details})


def check_aggregates(draft: NotebookDraft, progress: Progress | None) -> None:
    """Leaves out the results that only repeat prepared values, since a figure must not be its own source."""
    report_stage(progress, "Counting the people behind them")
    evaluation = draft.evaluation()
    results = [compiled for compiled in draft.selection.all_results if compiled.outputs]
    computed = {name for name, step in draft.prepared.items() if not step.is_pickle}
    outputs = {
        output_name(path): None
        for compiled in results
        if computed.intersection(draft.prepared_behind(compiled))
        for path in compiled.outputs
    }
    if not outputs:
        return
    repeating = set(repeats_prepared_rows(evaluation, computed, outputs))
    for compiled in results:
        if not repeating.isdisjoint(map(output_name, compiled.outputs)):
            draft.record({compiled.result.name: Outcome("withheld", PREPARED_ROWS, reason=LISTS_ROWS)})


def check_privacy(draft: NotebookDraft, progress: Progress | None) -> None:
    """Reviews the results, and leaves out what a handover would, since even the plan of one may list names."""
    draft.review = _settled_review(draft, is_attended=True)


def check_privacy_unattended(draft: NotebookDraft, progress: Progress | None) -> None:
    """As `check_privacy`, and also leaves out the results whose findings need the author's answer."""
    draft.review = _settled_review(draft, is_attended=False)


def _settled_review(draft: NotebookDraft, *, is_attended: bool) -> Review:
    for name, outcome in draft.outcomes.items():
        if outcome.state == "confirmable":  # It may have the warning of an earlier review.
            draft.outcomes[name] = outcome._replace(detail=draft.remarks.get(name, ""))
    while True:
        drop_stray_lines(draft)
        review = _review(draft)
        if lines := doubtful_lines(draft, review):
            draft.record(lines)
            continue
        results = draft.selection.all_results
        outcomes = apply_findings(draft.outcomes, results, draft.evaluation().method, review)
        left_out = {name: outcome for name, outcome in outcomes.items() if outcome.state in LEFT_OUT_AS}
        if not (left_out or is_attended):
            left_out = _unaccepted(draft, review)
        draft.record(left_out or outcomes)
        if not left_out:
            return review


def check_fixed_text(draft: NotebookDraft, progress: Progress | None) -> None:
    """Leaves out the fixed text that the author did not type, or that the saved notebook does not show."""
    typed = draft.typed_words()
    cells = draft.document.code_cells
    for compiled in draft.selection.all_results:
        result = compiled.result
        cell = cells.get(compiled.site.statement.cell)
        text = "".join(fixed_texts(result))
        if result.status != "constant" or not (cell and text.strip()):
            continue
        # A number may follow from typed ones. The preview lists it.
        words = [word for word in typed.untyped_in(text, cell) if not word.isdigit()]
        if words:
            detail = _UNTYPED.format(listed(first_few([*map(fence, words)], 3)))
            draft.record({result.name: Outcome("withheld", detail, reason=NO_FIGURE)})
        elif draft.document.has_outputs and not (cell.saved or result.file):
            is_new = compiled.site.statement.cell in draft.editing.edited
            draft.record(
                {
                    result.name: Outcome("pending", "Run this cell.")
                    if is_new
                    else Outcome("withheld", _CLEARED, reason=NO_FIGURE)
                }
            )


def _results_from_kernel(draft: NotebookDraft) -> set[str]:
    """The results that rest on a variable as the kernel holds it now, which a later cell may have changed."""
    given = draft.preparation.given if draft.preparation else {}
    sources = {name for name, step in draft.prepared.items() if step.point in given and not step.is_committed}
    results = draft.selection.all_results if sources else ()
    return {
        compiled.result.name for compiled in results if sources.intersection(draft.prepared_behind(compiled))
    }


def _input_table_outcomes(
    draft: NotebookDraft, outcomes: Mapping[str, Outcome], run: ShownRun
) -> dict[str, Outcome]:
    """Leaves out the input tables of results that the notebook does not show, and explains the others."""
    changed = {}
    for compiled in draft.selection.all_results:
        name = compiled.result.name
        if not (compiled.replacement and compiled.outputs and outcomes[name].state == "confirmable"):
            continue
        showings = run.showings.get(compiled.site, [])
        neighbours = [other for other in draft.selection.all_results if other.site == compiled.site]
        if len(showings) == len(neighbours) and all(other.is_once for other in neighbours):
            showings = [showings[neighbours.index(compiled)]]
        if not is_in_story(compiled, draft.document, showings):
            changed[name] = Outcome("unconfirmed")
            continue
        cell = draft.document.code_cells[compiled.site.statement.cell]
        is_whole = shows_all_values(compiled, cell, showings, draft.evaluation())
        if is_whole:
            draft.whole_inputs.add(name)
        remark = remark_on(compiled, is_whole=is_whole)
        changed[name] = Outcome("confirmable", f"{remark} {outcomes[name].detail}".rstrip())
    return changed


def _unrepeated_outcomes(draft: NotebookDraft) -> dict[str, Outcome]:
    outcomes = {}
    for compiled in draft.selection.all_results if draft.unrepeated else ():
        unrepeated = [name for name in draft.prepared_behind(compiled) if name in draft.unrepeated]
        if unrepeated and compiled.outputs:
            _, line, cell = draft.prepared[unrepeated[0]].statement
            outcomes[compiled.result.name] = Outcome("unconfirmed", _UNREPEATED, (cell, line))
    return outcomes


def _review(draft: NotebookDraft) -> Review:
    evaluation = draft.evaluation()
    method = evaluation.method
    prepared = [name for name in draft.prepared if name in method.sources]
    if not prepared:
        people = people_in(method, evaluation.tables, draft.person_in(method.sources))
        draft.reviewer = Reviewer(evaluation, list(method.outputs), people)
        return draft.reviewer.review()
    unread, lineages = lineages_of(draft.compilation, method.sources)
    person = draft.person_in(method.sources, unread)
    people, unknown = people_with_prepared(evaluation, unread, lineages, person)
    draft.reviewer = Reviewer(evaluation, list(method.outputs), people)
    review = draft.reviewer.review()
    findings = list(review.findings)
    for result, outputs in outputs_by_result(method).items():
        doubtful = sorted(
            {source for output in outputs for source in method.outputs[output].sources} & unknown
        )
        if doubtful:
            sentence = (
                f"{fence(result)} could not be reviewed, because {fence(doubtful[0])} does not say whom its rows "
                "are about. Keep the column that identifies a person in that table."
            )
            findings.append(ReviewFinding("unreviewed", result, sentence))
    return replace(review, findings=tuple(findings))


def _unaccepted(draft: NotebookDraft, review: Review) -> dict[str, Outcome]:
    """The results that are left out because nobody can be asked about their findings."""
    results = [compiled for compiled in draft.selection.all_results if compiled.outputs]
    # A frame from `%zkp_commit` is the author's own choice, as a file is.
    prepared = [
        compiled
        for compiled in results
        if not all(draft.prepared[name].is_committed for name in draft.prepared_behind(compiled))
    ]
    # A prepared result that differs from another result by one person has that finding too.
    on_prepared = [({finding.result, *finding.others}, finding) for finding in review.findings]
    # Of two results that give a person's value, the other one stays, so the notebook never loses its last one.
    advisory = [finding for finding in review.findings if finding._is_advisory and finding.others]
    flagged = {finding.result for finding in advisory}
    on_pairs = [({finding.result}, finding) for finding in advisory if set(finding.others) - flagged]
    # The author has seen the lost result, but not its input tables.
    unclear = {}
    flagged_inputs: dict[str, Outcome] = {}
    for compiled in results:
        name = compiled.result.name
        if compiled.replacement:
            advice = f"{remark_on(compiled, is_whole=name in draft.whole_inputs)} {_UNANSWERED}"
            if name not in draft.whole_inputs:
                reason = UNSUPPORTED_CHART if compiled.site.kind == "chart" else UNSUPPORTED_STEP
                unclear[name] = Outcome("withheld", advice, reason=reason)
            flagged_inputs |= _withheld([compiled], on_prepared, advice)
    return (
        unclear
        or flagged_inputs
        or _withheld(prepared, on_prepared, _UNACCEPTED)
        or _withheld(results, on_pairs, _UNANSWERED)
    )


def _withheld(
    results: Sequence[CompiledResult], findings: Sequence[tuple[set[str], ReviewFinding]], advice: str
) -> dict[str, Outcome]:
    """An outcome for each result that has a finding, given the names that each finding is about."""
    outcomes = {}
    for compiled in results:
        names = {compiled.result.name, *map(output_name, compiled.outputs)}
        if sentences := [finding.sentence for subjects, finding in findings if names & subjects]:
            outcomes[compiled.result.name] = Outcome("withheld", f"{sentences[0]} {advice}")
    return outcomes
