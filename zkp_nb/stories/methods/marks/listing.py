"""Gives each result of a draft its mark."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.published import output_name
from zkp_nb.frontends.python.script import without_magics
from zkp_nb.stories.compiler.compilation import CompiledResult, PreparedFile, Problem
from zkp_nb.stories.compiler.conventions.statement_marks import MARKS
from zkp_nb.stories.compiler.shown.effects import parse_statements
from zkp_nb.stories.methods.marks.analysis import Analysis
from zkp_nb.stories.methods.marks.checks import PREPARED_ROWS
from zkp_nb.stories.methods.marks.draft import NotebookDraft
from zkp_nb.stories.methods.marks.input_tables import drawn_cells
from zkp_nb.stories.methods.marks.looks import dress_results
from zkp_nb.stories.methods.marks.mark import Mark
from zkp_nb.stories.methods.marks.opened_files import advice_on_opened_files
from zkp_nb.stories.methods.marks.own_content import KEEP_COMMENT
from zkp_nb.stories.methods.proving.effort import memory_warnings
from zkp_nb.verification.result_lines import ResultLines, common_grade
from zkp_nb.verification.shown_text import CONFIRMED, graded_mark

_ZKP_CALL: Final = re.compile(r"%zkp|\bzkp\.\w")
"""The output of such a cell may be our own card or message."""

_ROWS: Final = "It shows rows of the data, which stay private."
_ONLY_TIME: Final = "It shows the time of your run and no figure of the data, so the article does without it."
_KEPT_ROWS: Final = "Warning: it may show rows of the data, or single people."
_KEEP_OUTPUT: Final = f"To publish the output as your own words, add the line `{KEEP_COMMENT}`."
_OTHER_OUTPUT: Final = (
    "This cell's output is not published, because it comes from a widget, a magic or a library that the compiler "
    "does not know. To publish its figures, compute them from constants and the data, and show them with `print`."
)
_OTHER_PICTURE: Final = (
    "This cell's picture is not published. If it presents figures, show them as a table, or draw them in this cell "
    "with pandas, matplotlib, seaborn, plotly or Altair."
)


def list_marks(draft: NotebookDraft) -> list[Mark]:
    """The marks of a notebook as its checks stand, in the order of its cells."""
    marks = [
        *draft.analysis.problems,
        # A reference line goes with its chart, and has a caution if it is left out.
        *(_mark_result(draft, compiled) for compiled in draft.selection.all_results if not compiled.line),
    ]
    omitted = (problem for compiled in draft.selection.all_results for problem in compiled.omitted)
    for problem in dict.fromkeys([*draft.compilation.problems, *omitted]):
        if problem not in draft.selection.problems.values():
            _, line, cell = problem.location
            marks.append(_with_problem(Mark("", cell or 1, line, "value", "unconfirmed"), problem))
    marks += list(_mark_other_pictures(draft, marks))
    marks += _mark_other_outputs(draft, {mark.cell for mark in marks})
    marks = _with_kept_outputs(draft, marks)
    # Fixed text is mostly a heading for the figures of its cell, and then needs no mark.
    others = [mark for mark in marks if mark.state != "constant"]
    marked_cells = {mark.cell for mark in others}
    constants = {mark.cell: mark for mark in reversed(marks) if mark.cell not in marked_cells}
    ordered = sorted([*others, *constants.values()], key=lambda mark: (mark.cell, mark.line))
    return [_on_typed_lines(mark, draft.analysis) for mark in ordered]


def with_lines(marks: Sequence[Mark], draft: NotebookDraft, method: Method) -> list[Mark]:
    """The marks of a finished draft, each with what readers of its final method are told of its result."""
    flow = draft.row_counts.flow_of(draft.evaluation().for_method(method))
    lines = ResultLines(flow)
    shown = {result.name: result for result in method.notebook.results()} if method.notebook else {}
    told = {}
    rests_on = {}
    for compiled in draft.selection.all_results:
        name = compiled.result.name
        outputs = [output for output in map(output_name, compiled.outputs) if output in method.outputs]
        if outputs:
            is_shown = name in shown and shown[name].outputs
            own = [lines.of_result(shown[name])] if is_shown else list(map(lines.of_output, outputs))
            mark = graded_mark(
                common_grade(own), CONFIRMED, is_prepared=bool(method._prepared_sources(outputs))
            )
            text = " ".join(line.text for line in own)
            # The setup is chosen after the marks are made.
            caveat = " If you publish a draft, it has no tick." if mark == CONFIRMED else ""
            told[name] = f"Readers get “{mark}”. {text}{caveat}"
            rests_on[name] = flow.summary(outputs)
    return [
        mark._replace(rests_on=rests_on.get(mark.name, ""), told=told.get(mark.name, "")) for mark in marks
    ]


def list_cautions(draft: NotebookDraft) -> Iterator[str]:
    """Yields what an author should know about the results that are published, beside the review's findings."""
    cells_by_remark: dict[str, dict[int, None]] = {}
    for compiled in draft.selection.all_results:
        if compiled.outputs and (remark := draft.remarks.get(compiled.result.name)):
            cells_by_remark.setdefault(remark, {})[compiled.site.statement.cell] = None
    for remark, cells in cells_by_remark.items():
        yield f"{listed(f'cell {cell}' for cell in sorted(cells)).capitalize()}: {remark}"
    yield from dress_results(draft).dropped
    for variable in sorted(draft.compilation._unset_variables):
        yield f"The notebook reads the environment variable {fence(variable)}, which is taken as not set."
    if draft.row_counts.is_too_large:
        yield "The rows at each step are not counted, because that would make the proof too large."
    yield from memory_warnings([circuit.cells for circuit in set(draft.circuits)])
    if not draft.document.has_outputs:
        yield "The notebook has no saved outputs, so its figures come from a run from the top."


def _with_kept_outputs(draft: NotebookDraft, marks: Sequence[Mark]) -> list[Mark]:
    """Replaces the marks of the gaps that the author fills with a cell's own output, and offers ways to fill others."""
    content = draft.kept_outputs()
    changed = []
    for mark in marks:
        is_gap = mark.state in ("unconfirmed", "withheld", "different") and mark.kind != "file"
        if is_gap and mark.cell in content.kept:
            mark = mark._replace(
                state="kept", detail=_KEPT_ROWS if mark.state == "withheld" else "", cause=None
            )
        elif is_gap and mark.cell in content.refusals:
            mark = mark._replace(detail=f"{mark.detail} {content.refusals[mark.cell]}")
        elif is_gap and mark.state == "unconfirmed" and draft.preparation:
            mark = mark._replace(detail=f"{mark.detail} {_KEEP_OUTPUT}")
        changed.append(mark)
    return changed


def _on_typed_lines(mark: Mark, analysis: Analysis) -> Mark:
    cause = mark.cause and (mark.cause[0], analysis.typed_line(*mark.cause))
    return mark._replace(line=analysis.typed_line(mark.cell, mark.line), cause=cause)


def _mark_other_outputs(draft: NotebookDraft, marked_cells: set[int]) -> Iterator[Mark]:
    """Yields a mark for each cell that shows something, although the compiler has seen nothing shown in it."""
    changes = (compiled.changed_at for compiled in draft.selection.all_results)
    known = marked_cells | draft.removed_cells | {change.cell for change in changes if change}
    for number, cell in draft.document.code_cells.items():
        is_showing = any(output.name == "stdout" or output.data for output in cell.outputs)
        if (
            is_showing
            and number not in known
            and not _ZKP_CALL.search(cell.source)
            and _has_analysis(draft.analysis.document.code_cells[number].source)
        ):
            yield Mark("", number, 1, "value", "unconfirmed", _OTHER_OUTPUT)


def _has_analysis(code: str) -> bool:
    """Whether a cell does more than import modules and call zkp or harmless magics, which show no result."""
    lines, unknown_magics = without_magics(code)
    statements = parse_statements("\n".join(line.replace(f"{MARKS}.commit", "pass #") for line in lines))
    setup = (ast.Pass, ast.Import, ast.ImportFrom)
    return bool(unknown_magics) or not all(isinstance(statement, setup) for statement in statements)


def _mark_other_pictures(draft: NotebookDraft, marks: Sequence[Mark]) -> Iterator[Mark]:
    """The compiler cannot tell that a call of an unknown library draws, but the cell's output can."""
    changes = (compiled.changed_at for compiled in draft.selection.all_results)
    known = {mark.cell for mark in marks if mark.kind == "chart" or mark.state == "unconfirmed"}
    known.update(change.cell for change in changes if change)
    # In a cell without any mark, another kind of picture may be a widget, or only load a library.
    beside_results = {mark.cell for mark in marks}.intersection(drawn_cells(draft.document))
    for number, cell in draft.document.code_cells.items():
        has_picture = number in beside_results or any(
            output.data and output.data.png for output in cell.outputs
        )
        if has_picture and number not in known:
            yield Mark("", number, 1, "chart", "unconfirmed", _OTHER_PICTURE)


def _mark_result(draft: NotebookDraft, compiled: CompiledResult) -> Mark:
    result = compiled.result
    statement, location, kind, _ = compiled.site
    line = location.line if location.cell == statement.cell else statement.line
    mark = Mark(result.name, statement.cell or len(draft.document.code_cells), line, kind, "unconfirmed")
    prepared = [draft.prepared[name] for name in draft.prepared_behind(compiled)]
    outcome = draft.outcomes.get(result.name)
    is_explained = outcome is not None and outcome.state in ("pending", "withheld")
    if compiled.replacement and not (compiled.outputs or is_explained or _is_left_out(draft, compiled)):
        return _with_problem(mark, compiled.replacement.problems[0])
    if outcome and outcome.state == "confirmable" and prepared:
        _, line, cell = prepared[0].statement
        detail = f"{_prepared_detail(prepared)} {outcome.detail}".rstrip()
        return mark._replace(state="prepared", detail=detail, cause=(cell, line))
    if outcome and outcome.detail == PREPARED_ROWS:
        return mark._replace(state=outcome.state, detail=_prepared_rows_detail(draft, compiled))
    if outcome:
        return mark._replace(state=outcome.state, detail=outcome.detail, cause=outcome.cause)
    if compiled.outputs:
        return mark._replace(state="pending")
    if _is_left_out(draft, compiled):
        return mark._replace(state="withheld", detail="You have left it out.")
    if result.status == "withheld":
        is_computed = not all(step.is_pickle for step in prepared)
        detail = _prepared_rows_detail(draft, compiled) if is_computed else _ROWS
        return mark._replace(state="withheld", detail=detail)
    if result.status == "constant":
        return mark._replace(state="constant", detail="It is published as your own words.")
    if compiled.shows_only_time and draft.script.mode.allows_unproven:
        return mark._replace(state="withheld", detail=_ONLY_TIME)
    if problem := draft.selection.problems.get(result.name):
        return _with_problem(mark, problem)
    return mark._replace(detail=draft.selection.details.get(result.name, result.reason))


def _is_left_out(draft: NotebookDraft, compiled: CompiledResult) -> bool:
    """Whether the author has asked to leave a result out."""
    is_removed = compiled.site.statement.cell in draft.removed_cells and not compiled.result.file
    return is_removed or draft.script.shown.leaves_out(compiled.result.name)


def _prepared_rows_detail(draft: NotebookDraft, compiled: CompiledResult) -> str:
    return f"{PREPARED_ROWS} {advice_on_opened_files(draft, compiled)}".rstrip()


def _prepared_detail(steps: Sequence[PreparedFile]) -> str:
    first, *others = steps
    made = "columns" if first.adds_columns else "table"
    detail = (
        f"This step cannot be compiled, so readers must take your word for its {made}. The rest is proven."
    )
    if first.point.is_committed:
        detail = "No compiled step makes this frame from a file, so readers must take your word for it."
    if first.is_pickle:
        detail = "The values in this pickle are committed as a source, which a signer can sign."
    cells = sorted({step.statement.cell for step in others} - {first.statement.cell})
    if cells:
        others_text = listed(f"cell {cell}" for cell in cells)
        detail += f" It also rests on prepared data from {others_text}."
    return detail


def _with_problem(mark: Mark, problem: Problem) -> Mark:
    _, line, cell = problem.location
    if problem.code == "missing-file":
        problem = replace(problem, rewrite="Give its path from the notebook's folder.")
    if not cell:
        return mark._replace(detail=str(problem))
    return mark._replace(detail=f"{problem.cause} {problem.rewrite}".strip(), cause=(cell, line))
