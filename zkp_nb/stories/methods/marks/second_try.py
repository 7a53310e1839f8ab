"""Decides whether a story is compiled again, with prepared data for the steps that its data do not let it prove."""

from __future__ import annotations

from zkp_nb.stories.methods.marks.draft import NotebookDraft


def needs_second_try(draft: NotebookDraft) -> bool:
    """Whether an author's result was compiled, but has no proof on the data."""
    return draft.preparation is not None and bool(draft.unproven)


def is_improvement(first: NotebookDraft, second: NotebookDraft) -> bool:
    """Whether the second draft only adds results, and gets round neither a failed check nor a privacy finding."""
    values = second.preparation.values if second.preparation else None
    # An `assert` about prepared data is no condition of the results, so the plain run must have passed it.
    if values is None or values.failed:
        return False
    flagged = _with_findings(first)
    flagged.update(name for name, outcome in first.outcomes.items() if outcome.state == "withheld")
    has_lost_finding = not flagged.isdisjoint(_published(second) - _with_findings(second))
    return _published(first) < _published(second) and not has_lost_finding


def _published(draft: NotebookDraft) -> set[str]:
    return {compiled.result.name for compiled in draft.selection.all_results if compiled.outputs}


def _with_findings(draft: NotebookDraft) -> set[str]:
    return {name for finding in draft.review.findings for name in (finding.result, *finding.others)}
