"""Gives each result of a draft its mark."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from zkp_nb.compiler.compilation import ADD_DUMMY_DATA, CompiledResult, Problem
from zkp_nb.methods.marks.draft import Draft
from zkp_nb.methods.marks.mark import Mark

_ROWS: Final = "It shows rows of the data, which stay private."
_OTHER_PICTURE: Final = (
    "This cell's picture is not published. If it presents figures, show them as a table, or draw them in this cell "
    "with pandas, matplotlib, seaborn, plotly or Altair."
)


def list_marks(draft: Draft) -> list[Mark]:
    """The marks of a notebook as its checks stand, in the order of its cells."""
    marks = [
        *draft.cell_problems,
        *(_mark_result(draft, compiled) for compiled in draft.selection.all_results),
    ]
    omitted = (problem for compiled in draft.selection.all_results for problem in compiled.omitted)
    for problem in (*draft.compilation.problems, *omitted):
        if problem not in draft.selection.problems.values():
            _, line, cell = problem.location
            marks.append(_with_problem(Mark("", cell or 1, line, "value", "unconfirmed"), problem))
    marks += _mark_other_pictures(draft, {mark.cell for mark in marks if mark.state != "constant"})
    # Fixed text is mostly a heading for the figures of its cell, and then needs no mark.
    others = [mark for mark in marks if mark.state != "constant"]
    marked_cells = {mark.cell for mark in others}
    constants = {mark.cell: mark for mark in reversed(marks) if mark.cell not in marked_cells}
    return sorted([*others, *constants.values()], key=lambda mark: (mark.cell, mark.line))


def _mark_other_pictures(draft: Draft, marked_cells: set[int]) -> Iterator[Mark]:
    """The compiler cannot tell that a call of an unknown library draws, but the cell's output can."""
    changes = (compiled.changed_at for compiled in draft.selection.all_results)
    known = marked_cells | {change.cell for change in changes if change}
    for number, cell in draft.document.code_cells.items():
        if number not in known and any(output.data and output.data.png for output in cell.outputs):
            yield Mark("", number, 1, "chart", "unconfirmed", _OTHER_PICTURE)


def _mark_result(draft: Draft, compiled: CompiledResult) -> Mark:
    result = compiled.result
    statement, location, kind = compiled.site
    line = location.line if location.cell == statement.cell else statement.line
    mark = Mark(result.name, statement.cell or len(draft.document.code_cells), line, kind, "unconfirmed")
    if outcome := draft.outcomes.get(result.name):
        return mark._replace(state=outcome.state, detail=outcome.detail)
    if compiled.outputs:
        return mark._replace(state="pending")
    is_removed = statement.cell in draft.removed_cells and not result.file
    if is_removed or result.name in draft.script.shown.without:
        return mark._replace(state="withheld", detail="You have left it out.")
    if result.status == "withheld":
        return mark._replace(state="withheld", detail=_ROWS)
    if result.status == "constant":
        return mark._replace(state="constant", detail="It is published as your own words.")
    if problem := draft.selection.problems.get(result.name):
        return _with_problem(mark, problem)
    return mark._replace(detail=_for_author(draft.selection.details.get(result.name, result.reason)))


def _with_problem(mark: Mark, problem: Problem) -> Mark:
    _, line, cell = problem.location
    if problem.rewrite == ADD_DUMMY_DATA:
        problem = replace(problem, rewrite="Give its path from the notebook's folder.")
    if not cell:
        return mark._replace(detail=_for_author(str(problem)))
    return mark._replace(detail=_for_author(f"{problem.cause} {problem.rewrite}"), cause=(cell, line))


def _for_author(advice: str) -> str:
    """The compiler addresses a reader, who has dummy data and a command line."""
    if "--public" in advice:
        advice += (
            " In a notebook, the option goes on a line `%zkp_marks --public FILE`, after `%load_ext zkp_nb`."
        )
    return advice.replace("the dummy data", "the data").strip()
