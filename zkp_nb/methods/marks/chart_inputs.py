"""The tables that readers get in the place of unsupported charts; see `compiler.shown.chart_inputs`."""

from __future__ import annotations

import re
from dataclasses import replace
from typing import Final

from zkp_nb.compiler.compilation import CompiledResult
from zkp_nb.compiler.source.document import DisplayData, Document
from zkp_nb.methods.marks.own_content import is_kept

STANDS_FOR_CHART: Final = "Its chart cannot be proven, so readers get the table that it is drawn from."
MAY_SHOW_MORE: Final = "The table may have rows or columns that the chart does not show."

_DRAWING: Final = re.compile(r"<(script|iframe|svg|canvas|img)\b|<div\b[^<>]*>\s*</div>")
"""HTML with a picture, or with an empty place that a script fills."""


def drawn_cells(document: Document) -> tuple[int, ...]:
    """Returns the code cells whose saved output has a picture, other than those that keep it as the author's own."""
    cells = []
    for number, cell in document.code_cells.items():
        if not is_kept(cell) and any(_is_picture(output.data) for output in cell.outputs if output.data):
            cells.append(number)
    return tuple(cells)


def as_chart(compiled: CompiledResult) -> CompiledResult:
    """Returns a result as readers get it. Their program says that a chart without a drawing is shown as its table."""
    if not compiled.chart_input:
        return compiled
    return replace(compiled, result=compiled.result.model_copy(update={"kind": "chart"}))


def remark_on(compiled: CompiledResult) -> str:
    """Returns what the author is told about such a table, or "" for any other result."""
    if not compiled.chart_input:
        return ""
    return STANDS_FOR_CHART if compiled.chart_input.is_certain else f"{STANDS_FOR_CHART} {MAY_SHOW_MORE}"


def _is_picture(data: DisplayData) -> bool:
    is_drawn_by_browser = bool(_DRAWING.search(data.html)) and "<table" not in data.html
    return bool(data.png or data.jpeg or data.plotly.data) or is_drawn_by_browser
