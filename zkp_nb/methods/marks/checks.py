"""The checks that a result must pass to be published. They share the evaluation of one `Draft`."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from zkp_nb.methods.checks.rehearsal import rehearse
from zkp_nb.methods.checks.report import CheckReport
from zkp_nb.methods.checks.review.reviewing import Review, Reviewer, people_in
from zkp_nb.methods.making.shown import FAILS_SELF_CHECK
from zkp_nb.methods.marks.draft import LEFT_OUT_AS, Draft
from zkp_nb.methods.marks.file_faults import find_file_faults
from zkp_nb.methods.marks.outcomes import apply_findings, compare_results
from zkp_nb.methods.running.runs import Worker
from zkp_nb.progress import Progress


def check_provable(draft: Draft) -> None:
    """Leaves out the results that fail a step of proving."""
    report = rehearse(draft.evaluation(), CheckReport())
    draft.drop_differences(report, draft.selection.unprovable_reason)


def check_on_generated_tables(draft: Draft, progress: Progress | None) -> None:
    """Leaves out the results that differ from the notebook's code on other data."""
    from zkp_nb.methods.checks.self_check import check_method  # Only a proposal needs it.

    report = check_method(draft.evaluation().method, draft.script, draft.compilation, {}, progress)
    draft.drop_differences(report, FAILS_SELF_CHECK)


def check_against_notebook(draft: Draft, worker: Worker, edited: Collection[int]) -> None:
    """Leaves out the results that differ from a plain run or from the saved outputs, or whose file has a fault."""
    evaluation = draft.evaluation()
    selection = draft.selection
    outcomes = compare_results(
        evaluation, draft.script, draft.compilation, selection.all_results, draft.document, worker, edited
    )
    faults = find_file_faults(evaluation.method, draft.script.folder, draft.compilation, selection.outputs)
    selection.drop(faults, "Its data file has a fault.")
    # A fault explains a difference, so the mark names the fault.
    draft.record({name: outcome for name, outcome in outcomes.items() if name not in selection.details})


def check_privacy(draft: Draft, person: Sequence[str]) -> Review:
    """Leaves out what a handover would, since even the plan of such a result may list names. Returns the review."""
    while True:
        evaluation = draft.evaluation()
        method = evaluation.method
        people = people_in(method, evaluation.tables, person)
        review = Reviewer(evaluation, list(method.outputs), people).review()
        outcomes = apply_findings(draft.outcomes, draft.selection.all_results, method, review)
        left_out = {name: outcome for name, outcome in outcomes.items() if outcome.state in LEFT_OUT_AS}
        draft.record(left_out or outcomes)
        if not left_out:
            return review
