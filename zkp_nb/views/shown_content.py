"""Draws the content of shown results: printed lines, tables and charts.

Figures and cells keep the order of `figure_texts`, with which a reader's check compares a report.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Final

from zkp_nb.verification.output_files.shown import Figure
from zkp_nb.verification.output_files.shown_charts import ShownChart, overlay
from zkp_nb.verification.output_files.shown_tables import ShownTable
from zkp_nb.verification.shown_cells import Passage
from zkp_nb.verification.shown_text import Paragraph, paragraphs_of, safe_line
from zkp_nb.views.charts.images import chart_images, drawing_cost
from zkp_nb.views.markup import Content, Element, element, folded

_MAX_DRAWING: Final = 100_000
"""Points that are drawn for one notebook. Later charts are shown as their tables."""


@dataclass
class _Plot:
    """A chart, and the table of each call that drew on it."""

    chart: ShownChart
    tables: list[ShownTable]


class ContentView:
    """Draws the passages of one notebook."""

    def __init__(self) -> None:
        self._room = _MAX_DRAWING

    def draw(self, passage: Passage) -> Iterator[Content]:
        """Yields its lines, tables and charts."""
        for part in _with_plots(paragraphs_of(passage)):
            if isinstance(part, _Plot):
                yield self._plot_view(part)
            elif isinstance(part, ShownTable):
                yield _table_view(part)
            else:
                lines = (["\n" if number else "", map(_text_view, line)] for number, line in enumerate(part))
                yield element("pre", lines)

    def _plot_view(self, plot: _Plot) -> Content:
        tables = [*map(_table_view, plot.tables)]
        cost = drawing_cost(plot.chart)
        if cost > self._room:
            return [
                _note("This chart is shown as its table, since the notebook has too much to draw."),
                tables,
            ]
        self._room -= cost
        images = chart_images(plot.chart)
        if not images:
            return [
                _note("These values cannot be drawn as the author's chart, so here is their table."),
                tables,
            ]
        omitted = ", ".join(plot.chart.description.omitted)
        return [
            element("div", images),
            _note(f"Not drawn: {omitted}.") if omitted else None,
            folded("Table", tables),
        ]


def with_charts_joined(passages: Iterable[Passage]) -> list[Passage]:
    """The passages of a cell. Consecutive charts on the same axes become one."""
    joined: list[Passage] = []
    last_axes = 0
    for passage in passages:
        axes = _axes_of(passage)
        if axes and axes == last_axes:
            first = joined.pop()
            names = [*dict.fromkeys(first.names + passage.names)]
            outputs = [*dict.fromkeys(first.outputs + passage.outputs)]
            joined.append(replace(first, names=names, outputs=outputs, blocks=first.blocks + passage.blocks))
        else:
            joined.append(passage)
        last_axes = axes
    return joined


def _axes_of(passage: Passage) -> int:
    tables = (block for block in passage.blocks if isinstance(block, ShownTable))
    return next((table.chart.description.axes for table in tables if table.chart), 0)


def _with_plots(paragraphs: Iterable[Paragraph]) -> list[Paragraph | _Plot]:
    parts: list[Paragraph | _Plot] = []
    for paragraph in paragraphs:
        last = parts[-1] if parts else None
        if not isinstance(paragraph, ShownTable) or paragraph.chart is None:
            parts.append(paragraph)
        elif isinstance(last, _Plot) and (both := overlay(last.chart, paragraph.chart)):
            last.chart = both
            last.tables.append(paragraph)
        else:
            parts.append(_Plot(paragraph.chart, [paragraph]))
    return parts


def _note(sentence: str) -> Element:
    return element("p", element("small", sentence), class_="zkp-quiet")


def _text_view(part: str | Figure) -> Content:
    # With `dir`, right-to-left text around a figure cannot reorder its signs.
    return element("mark", part.text, class_="zkp-figure", dir="ltr") if isinstance(part, Figure) else part


def _table_view(table: ShownTable) -> Element:
    def row_view(row: Sequence[str], headings: int) -> Element:
        cells = (
            element("th" if number < headings else "td", safe_line(text), class_="zkp-cell")
            for number, text in enumerate(row)
        )
        return element("tr", cells)

    head = element("thead", (row_view(row, len(row)) for row in table.header))
    body = element("tbody", (row_view(row, table.labels) for row in table.rows))
    footer = element("p", element("small", table.footer)) if table.footer else None
    return element("div", element("table", head, body), footer, class_="zkp-scroll")
