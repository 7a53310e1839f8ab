"""Decides which lines at values from the data are published. A line never costs its chart, or stops a publication."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import takewhile
from typing import Final

from zkp_nb.formats.methods.gaps import UNSUPPORTED_CHART
from zkp_nb.stories.compiler.compilation import CompiledResult, LineCall
from zkp_nb.stories.methods.checks.review import Review
from zkp_nb.stories.methods.checks.self_check.charts.comparison import Sighting
from zkp_nb.stories.methods.marks.draft import NotebookDraft
from zkp_nb.stories.methods.marks.outcomes import Outcome

NO_PLACE: Final = "It has no certain place on the reader's chart."


def has_place(line: LineCall, sighting: Sighting) -> bool:
    """Whether a line crosses all panels of a chart that has axes."""
    chart = sighting.chart
    return chart.description.mark not in ("pie", "heatmap") and (
        line.is_on_all_panels or len(chart.panels) == 1
    )


def line_results(draft: NotebookDraft) -> dict[LineCall, CompiledResult]:
    """The result of each line at a value from the data."""
    return {compiled.line: compiled for compiled in draft.selection.all_results if compiled.line}


def drop_stray_lines(draft: NotebookDraft) -> None:
    """Leaves out the lines that no published chart can show."""
    shown = set(_lines_on_charts(draft))
    for line, compiled in line_results(draft).items():
        if compiled.outputs and line not in shown:
            draft.record({compiled.result.name: Outcome("withheld", NO_PLACE, reason=UNSUPPORTED_CHART)})


def _lines_on_charts(draft: NotebookDraft) -> Iterator[LineCall]:
    results = draft.selection.all_results
    for place, compiled in enumerate(results):
        sightings = draft.sightings.get(compiled.result.name, ())
        if not (compiled.outputs and compiled.styling and sightings):
            continue
        # Axes that a loop makes have no number, so a reader's program takes a line for one of the chart before it.
        following = [later.line for later in takewhile(lambda later: later.line, results[place + 1 :])]
        for line in compiled.styling.lines:
            is_attached = sightings[0].chart.description.axes or (line.follows_plot and line in following)
            if is_attached and all(
                has_place(line, it) and it.chart.can_have_rule(line.axis) for it in sightings
            ):
                yield line


def doubtful_lines(draft: NotebookDraft, review: Review) -> dict[str, Outcome]:
    """The outcomes of the lines on which the review has a finding, alone or together with another result."""
    names = {compiled.result.name for compiled in line_results(draft).values() if compiled.outputs}
    return {
        name: Outcome("withheld", finding.sentence)
        for finding in review.findings
        for name in names.intersection([finding.result, *finding.others])
    }


def why_left_out(draft: NotebookDraft, compiled: CompiledResult) -> str:
    """The cause, for the author."""
    name = compiled.result.name
    if draft.script.shown.leaves_out(name):
        return "You have left it out."
    if outcome := draft.outcomes.get(name):
        return outcome.detail
    if problem := draft.selection.problems.get(name):
        return problem.cause
    return draft.selection.details.get(name, "It would show the value of a single row.")
