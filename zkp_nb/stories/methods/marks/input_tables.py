"""Judges the tables that readers get in the place of lost results; see `compiler.shown.input_tables`."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import Final

from zkp_nb.formats.methods.notebook import LAYOUT_COLUMNS, TablePart
from zkp_nb.frontends.python.document import Cell, DisplayData, Document, Output
from zkp_nb.stories.compiler.compilation import CompiledResult
from zkp_nb.stories.methods.checks.self_check.charts.labels import text_of
from zkp_nb.stories.methods.evaluation.outputs import Evaluation
from zkp_nb.stories.methods.marks.own_content import is_kept
from zkp_nb.stories.methods.marks.saved_outputs import SavedOutputs
from zkp_nb.stories.methods.running.shown_records import RealShowing
from zkp_nb.stories.methods.running.shown_values import IS_STYLED

_STANDS_FOR_CHART: Final = "Its chart cannot be proven, so readers get the table that it is drawn from."
_STANDS_FOR_TABLE: Final = "Its last steps cannot be proven, so readers get the table that they start from."
_MAY_SHOW_MORE: Final = "The table may have rows or columns that your notebook does not show."

_DRAWING: Final = re.compile(r"<(script|iframe|svg|canvas|img)\b|<div\b[^<>]*>\s*</div>")
"""HTML with a picture, or with an empty place that a script fills."""


def drawn_cells(document: Document) -> tuple[int, ...]:
    """Returns the code cells whose saved output has a picture, other than those that keep it as the author's own."""
    cells = []
    for number, cell in document.code_cells.items():
        if not is_kept(cell) and any(_is_picture(output.data) for output in cell.outputs if output.data):
            cells.append(number)
    return tuple(cells)


def remark_on(compiled: CompiledResult, *, is_whole: bool) -> str:
    """Returns what the author is told about a result that has input tables in its place."""
    remark = _STANDS_FOR_CHART if compiled.site.kind == "chart" else _STANDS_FOR_TABLE
    return remark if is_whole else f"{remark} {_MAY_SHOW_MORE}"


def is_in_story(compiled: CompiledResult, document: Document, showings: Sequence[RealShowing]) -> bool:
    """Whether the notebook shows a lost result as a chart, a table or a list, given what a plain run showed there."""
    assert compiled.replacement
    cell = document.code_cells[compiled.site.statement.cell]
    if is_kept(cell) or (document.has_outputs and not cell.outputs):
        return False
    if any(map(_is_styled, showings)):
        return False  # A style can hide cells that the run still records.
    if not compiled.replacement.is_seen:
        return True  # Its cell has a picture.
    return any(showing.drawing or showing.tables or re.search(r"[\[{]", showing.text) for showing in showings)


def shows_all_values(
    compiled: CompiledResult, cell: Cell, showings: Sequence[RealShowing], evaluation: Evaluation
) -> bool:
    """Whether a lost result shows each figure and each label of its input tables, so that they disclose no more."""
    assert compiled.replacement
    if compiled.replacement.is_drawn_whole:
        return True
    figures: list[object] = []
    labels: list[object] = []
    parts = [part for part in compiled.result.parts if isinstance(part, TablePart)]
    for part, table in zip(parts, compiled.replacement.tables, strict=True):
        published = evaluation.result_of(part.output)
        for place, name in enumerate(published.columns):
            cells = [row[place] for row in published.rows if row[place] is not None]
            if name not in LAYOUT_COLUMNS:
                (figures if place in table.figures else labels).extend(cells)
        if evaluation.method.outputs[part.output].categories:
            labels += published.columns[: len(table.columns)]
    if compiled.result.values:
        for row in evaluation.result_of(compiled.result.values).rows:
            labels += row[len(compiled.result.loops) :]
    views = [[Output(name="stdout", text="\n".join(_lines_of(showings)))]]
    if cell.outputs and compiled.site.kind != "chart":
        views.append(cell.outputs)
    return all(SavedOutputs(outputs, {}).has_cells(figures, labels) for outputs in views)


def _lines_of(showings: Sequence[RealShowing]) -> Iterator[str]:
    """Yields what Jupyter displays of some results, and the numbers and labels of their charts."""
    for showing in showings:
        yield showing.text
        for table in showing.tables:
            # The number of a row must not pass for a figure that the table hides.
            is_numbered = table.index.names == [None] and table.index.dtype.kind == "i"
            yield table.to_string(index=not is_numbered, max_rows=60, min_rows=10, max_cols=20)
        for point in showing.drawing.points if showing.drawing else ():
            labels = (point.panel, point.series_name or point.series, point.name or point.label)
            yield " ".join([*map(text_of, labels), *(f"{value:.6f}" for value in point.values)])


def _is_styled(showing: RealShowing) -> bool:
    return "<style" in showing.text or any(IS_STYLED in table.attrs for table in showing.tables)


def _is_picture(data: DisplayData) -> bool:
    is_drawn_by_browser = bool(_DRAWING.search(data.html)) and "<table" not in data.html
    return bool(data.png or data.jpeg or data.plotly.data) or is_drawn_by_browser
