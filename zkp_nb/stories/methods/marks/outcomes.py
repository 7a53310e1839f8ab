"""Decides from both comparisons and the review whether each compiled result may be published."""

from __future__ import annotations

import sys
from collections.abc import Collection, Mapping, Sequence
from typing import Final, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.document import Method, output_name
from zkp_nb.formats.methods.gaps import ABOUT_PEOPLE
from zkp_nb.formats.methods.left_out import outputs_by_result
from zkp_nb.formats.methods.notebook import ShownResult
from zkp_nb.frontends.python.document import Document, Output
from zkp_nb.frontends.python.script import Script
from zkp_nb.stories.compiler.compilation import Compilation, CompiledResult
from zkp_nb.stories.compiler.conventions.cut_points import RowsRequest
from zkp_nb.stories.methods.checks.review import Review
from zkp_nb.stories.methods.checks.self_check.charts.comparison import Sighting
from zkp_nb.stories.methods.checks.self_check.shown import ShownResults
from zkp_nb.stories.methods.evaluation.outputs import Evaluation, compiled_frames
from zkp_nb.stories.methods.evaluation.published import published_values
from zkp_nb.stories.methods.marks.mark import State
from zkp_nb.stories.methods.marks.rerun import Comparison, Tie, compare_run, run_again, tie_sentence
from zkp_nb.stories.methods.marks.saved_files import have_same_table, is_left_by_run
from zkp_nb.stories.methods.marks.saved_outputs import SavedOutputs, display_decimals
from zkp_nb.stories.methods.marks.saved_pictures import OTHER_PICTURE, picture_difference, saved_pictures
from zkp_nb.stories.methods.running.runs import Run, Worker
from zkp_nb.verification.output_files.shown import showings_of

_RUN_AGAIN: Final = "It is not published. Run all cells from the top."
_CLEAR_CHART: Final = "If only its style differs, clear the output of this cell."
_SORT_STABLY: Final = (
    'If it still differs, pandas has ordered tied rows arbitrarily: pass `kind="stable"` to `sort_values`, '
    'and rank counts with `value_counts(sort=False).sort_values(ascending=False, kind="stable")`.'
)
_NO_PEOPLE: Final = (
    "If the rows are not about people, add a cell with `%load_ext zkp_nb` and `%zkp_marks --person none`. "
    "If they are, `--person COLUMN` there names the column that identifies them."
)
_UNSEEN: Final = (
    "It rests on a value from the kernel, and its cell has no output to compare it with. "
    "Show it as a table or as text, and run the cell."
)
_OWN_SOURCE: Final = (
    "The notebook saves over {}, which it also reads, so each run may give other figures. "
    "These come from the data as they are now."
)
_DRIFT: Final = (
    "Rounding errors of floats, or the order of tied rows, decide {}. It is not published. "
    "Round floats before you truncate or compare them, as in `.round().astype(int)`."
)
_MAY_BE_STALE: Final = "This output may be out of date. Run all cells from the top to see what is published."


class Outcome(NamedTuple):
    """The state, the detail and the cause of a mark, and the public reason if it is withheld."""

    state: State
    detail: str = ""
    cause: tuple[int, int] | None = None
    reason: str = ABOUT_PEOPLE


def compare_results(
    evaluation: Evaluation,
    script: Script,
    compilation: Compilation,
    results: Sequence[CompiledResult],
    document: Document,
    worker: Worker,
    edited: Collection[int],
    rows: RowsRequest | None,
    from_kernel: Collection[str],
) -> tuple[dict[str, Outcome], Run, Mapping[str, Sequence[Sighting]]]:
    """The outcome of each result that has outputs, the run with the values that `rows` asks for, and its charts.

    The run ends before the first edited cell.

    Args:
        from_kernel: the results that rest on the kernel's values. Only a saved output shows that the author saw them.
    """
    method = evaluation.method
    first_edited = min(edited, default=sys.maxsize)
    charts: dict[int, list[ShownResult]] = {}
    for compiled in results:
        if compiled.result.kind == "chart":
            charts.setdefault(compiled.statements[-1].cell, []).append(_as_shown(compiled))
    # A chart that is left out counts too, so that leaving it out does not change the run.
    drawing = {(own.changed_at or own.site.statement).cell for own in compilation.shown if own.outputs}
    pictures = {
        number: saved_pictures(cell.outputs)
        for number, cell in document.code_cells.items()
        if number in charts and number in drawing
    }
    shown = ShownResults(method, compilation)
    has_chart = any(chart.outputs for own in charts.values() for chart in own)
    pictured = list(filter(pictures.get, pictures)) if has_chart else []
    run = run_again(script, shown, worker, first_edited - 1, pictured, rows)
    by_output = compare_run(method, shown, run, evaluation, compiled_frames(compilation))
    comparisons = {
        compiled.result.name: _combine([by_output[output_name(path)] for path in compiled.outputs])
        for compiled in results
    }
    saved: dict[str, str] = {}
    further: dict[int, str] = {}
    setting = display_decimals(document)
    for number, cell in document.code_cells.items():
        if cell.outputs:
            own = [_as_shown(compiled) for compiled in results if compiled.site.statement.cell == number]
            # The other tables of a statement get the decimals of its finest one, which the cell does not show.
            finer = [column for column in script.shown.finer_columns if column.statement.cell == number]
            precisions = [setting, *(column.precision for column in finer)]
            decimals = min((digits for digits in precisions if digits is not None), default=None)
            differences, further[number] = _compare_cell(
                own, cell.outputs, method, evaluation, comparisons, decimals
            )
            saved |= differences
    for number, drawn in run.shown.rendered.pictures.items():
        is_repeatable = (
            number < run.shown.first_tie
            and number not in run.shown.rendered.unrepeatable
            and all(chart.outputs for chart in charts[number])  # Any other may be random.
        )
        difference = picture_difference(pictures[number], drawn, is_repeatable=is_repeatable)
        if difference is not None:
            saved |= {chart.name: difference for chart in charts[number]}

    if script.mode.may_guess:
        saved |= _compare_files(method, script, compilation, results, document, run)
    overwritten = _overwritten_sources(run)

    def decide(compiled: CompiledResult) -> Outcome:
        name = compiled.result.name
        cell = compiled.site.statement.cell
        comparison = comparisons[name]
        if comparison.difference:
            causes = filter(None, [comparison.difference, _error_before(compiled, run)])
            return Outcome("different", " ".join([*causes, "It is not published."]))
        if cell >= first_edited:
            return Outcome(
                "pending", "Run this cell." if cell == first_edited else "Run the cells up to here."
            )
        if saved.get(name):
            advice = _advice(saved[name], follows_tie=cell >= run.shown.first_tie)
            return Outcome("different", f"{saved[name]} {advice}")
        if comparison.failure:
            return Outcome(
                "unconfirmed", f"It cannot be compared with a run from the top, because {comparison.failure}."
            )
        # Only a saved text is compared with the method itself. A picture or a file does not show float32's digits.
        is_text = compiled.result.kind in ("text", "value")
        is_excused = name in saved if is_text else comparison.is_float32_noise
        if comparison.drift and not is_excused:
            return Outcome("different", _DRIFT.format(comparison.drift))
        if name not in saved and name in from_kernel:
            return Outcome("unconfirmed", _UNSEEN)
        if name not in saved and (any(saved.values()) or not document.has_run_in_order):
            return Outcome("confirmable", _MAY_BE_STALE)
        if name not in saved and overwritten:
            return Outcome("confirmable", _OWN_SOURCE.format(listed(map(fence, overwritten))))
        notes = [tie_sentence(comparison.ties), further.get(cell, "")]
        return Outcome("confirmable", " ".join(filter(None, notes)))

    outcomes = {compiled.result.name: decide(compiled) for compiled in results if compiled.outputs}
    return outcomes, run, shown.sightings


def apply_findings(
    outcomes: Mapping[str, Outcome], results: Sequence[CompiledResult], method: Method, review: Review
) -> dict[str, Outcome]:
    """The new outcomes of the results on which the review has findings."""
    assumptions = dict(zip(method.sources, review.assumptions, strict=True))
    # A finding that is only advice must not cost a notebook its last result.
    losses = [finding for finding in review.findings if finding.kind in ("single-people", "condition")]
    is_all_lost = outputs_by_result(method).keys() <= {finding.result for finding in losses}
    spared = {finding.result for finding in losses if is_all_lost and finding._is_advisory}
    changed = {}
    for compiled in results:
        name = compiled.result.name
        # The review calls a written table by the name of its output.
        names = [name] if compiled.result.outputs else [*map(output_name, compiled.outputs)]
        sentences = {finding.kind: finding.sentence for finding in review.findings if finding.result in names}
        if "single-people" in sentences and not spared.issuperset(names):
            sources = {
                source for path in compiled.outputs for source in method.outputs[output_name(path)].sources
            }
            assumed = " ".join(dict.fromkeys(assumptions[source] for source in sorted(sources)))
            changed[name] = Outcome("withheld", f"{sentences['single-people']} {assumed} {_NO_PEOPLE}")
        elif "condition" in sentences:
            changed[name] = Outcome("unconfirmed", sentences["condition"])
        elif sentences:
            changed[name] = Outcome(
                "confirmable", " ".join([outcomes[name].detail, "Warning:", *sentences.values()]).strip()
            )
    return changed


def _as_shown(compiled: CompiledResult) -> ShownResult:
    """Returns a result as its cell shows it, which is without any input table."""
    result = compiled.result
    return (
        ShownResult(name=result.name, kind=result.kind, status="unconfirmed")
        if compiled.replacement
        else result
    )


def _compare_files(
    method: Method,
    script: Script,
    compilation: Compilation,
    results: Sequence[CompiledResult],
    document: Document,
    run: Run,
) -> dict[str, str]:
    """How each written table differs from the file that the author's run left, or ""."""
    differences = {}
    files = {table.output: file for file in method.files for table in file.tables}
    for compiled in results:
        if compiled.result.outputs or not compiled.outputs:
            continue
        file = files.get(output_name(compiled.outputs[0]))
        if file is None:
            continue
        path = script.folder / file.path
        if path in run.copies and is_left_by_run(path, compiled.site.statement.cell, document, compilation):
            is_same = have_same_table(path, run.copies[path], file.format)
            if is_same is not None:
                difference = f"{fence(file.path)} holds another table than a run from the top writes."
                differences[compiled.result.name] = "" if is_same else difference
    return differences


def _error_before(compiled: CompiledResult, run: Run) -> str:
    """Names the last error before a result, after which the run went on. Empty if it had none."""
    site = compiled.site.statement
    for statement, failure in reversed(run.shown.statements.items()):
        if failure and (statement.cell, statement.line) < (site.cell, site.line):
            return f"Before it, {failure}."
    return ""


def _overwritten_sources(run: Run) -> list[str]:
    read = {call.path for call in run.frames.read}
    return sorted(path.name for path in read.intersection(run.frames.written))


def _advice(difference: str, *, follows_tie: bool) -> str:
    if difference == OTHER_PICTURE:
        return f"{_RUN_AGAIN} {_CLEAR_CHART}"
    return f"{_RUN_AGAIN} {_SORT_STABLY}" if follows_tie else _RUN_AGAIN


def _combine(comparisons: Sequence[Comparison]) -> Comparison:
    ties: list[Tie] = [tie for comparison in comparisons for tie in comparison.ties]
    for comparison in comparisons:
        if comparison.difference or comparison.failure:
            return comparison
    drifting = [comparison for comparison in comparisons if comparison.drift]
    worst = min(drifting, key=lambda comparison: comparison.is_float32_noise, default=Comparison())
    return worst._replace(ties=tuple(ties))


def _compare_cell(
    results: Sequence[ShownResult],
    outputs: Sequence[Output],
    method: Method,
    evaluation: Evaluation,
    comparisons: Mapping[str, Comparison],
    decimals: int | None,
) -> tuple[dict[str, str], str]:
    """How the cell's outputs differ from each printed or displayed result, or "", and a note on further figures."""
    has_chart = any(result.kind == "chart" for result in results)
    texts = [result for result in results if result.kind in ("text", "value")]
    results = [result for result in texts if result.outputs]
    differences = {result.name: "" for result in results}
    saved = SavedOutputs(
        outputs, {table.output: table for file in method.files for table in file.tables}, decimals
    )
    try:
        names = (output for result in results for output in result.outputs)
        published = {name: published_values(evaluation.result_of(name), name) for name in names}
        for showing in showings_of(results, method.files, published):
            name = showing.result.name
            differences[name] = differences[name] or saved.difference_from(showing, comparisons[name].ties)
    except ZkpError as error:
        return dict.fromkeys(differences, error.what), ""
    if any(differences.values()) or any(result.status not in ("confirmed", "constant") for result in texts):
        return differences, ""  # What is left over may belong to another result.
    differences.update(saved.further_rows())
    fixed_text = " ".join(part for result in texts for part in result.parts if isinstance(part, str))
    return differences, "" if has_chart else saved.further_figures(fixed_text)
