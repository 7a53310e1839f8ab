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
from zkp_nb.verification.shown_text import Paragraph, file_of, paragraphs_of, safe_line
from zkp_nb.views.charts.images import chart_images, drawing_cost
from zkp_nb.views.charts.shared_scales import SharedScales
from zkp_nb.views.markup import Content, Element, element, folded

_MAX_DRAWING: Final = 100_000
"""Points that are drawn for one notebook. Later charts are shown as their tables."""

_BLANKS: Final = "Some values of its table are blank. They are not drawn, and need not be 0."


@dataclass
class _Plot:
    """A chart, and the table of each call that drew on it."""

    chart: ShownChart
    tables: list[ShownTable]


class ContentView:
    """Draws the passages of one notebook."""

    def __init__(self) -> None:
        self._room = _MAX_DRAWING
        self._scales = SharedScales()

    def start_cell(self, passages: Iterable[Passage]) -> list[Passage]:
        """Returns the passages to draw next, and notes the scales that their charts share."""
        joined = _joined(passages)
        parts = (part for passage in joined for part in _with_plots(paragraphs_of(passage)))
        self._scales = SharedScales(part.chart for part in parts if isinstance(part, _Plot))
        return joined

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
        images = chart_images(self._scales.applied_to(plot.chart))
        if not images:
            return [
                _note("These values cannot be drawn as the author's chart, so here is their table."),
                tables,
            ]
        omitted = ", ".join(plot.chart.description.omitted)
        if plot.chart.description.mark == "line":
            omitted = omitted.replace("error bars", "error bands or bars")
        return [
            element("div", images),
            _note(f"Not drawn: {omitted}.") if omitted else None,
            _note(_BLANKS) if _has_blanks(plot.chart) else None,
            folded("Table", tables),
        ]


def _joined(passages: Iterable[Passage]) -> list[Passage]:
    """Consecutive charts on the same axes become one passage, and so do results that are left out alike."""
    joined: list[Passage] = []
    last_axes = 0
    for passage in passages:
        axes = _axes_of(passage)
        if axes and axes == last_axes:
            first = joined.pop()
            names = [*dict.fromkeys(first.names + passage.names)]
            outputs = [*dict.fromkeys(first.outputs + passage.outputs)]
            # The chart is prepared if any of its layers is.
            prepared = {source.name: source for source in (*first.prepared, *passage.prepared)}
            blocks = first.blocks + passage.blocks
            joined.append(
                replace(
                    first,
                    names=names,
                    outputs=outputs,
                    blocks=blocks,
                    prepared=[*prepared.values()],
                    typed=[*first.typed, *passage.typed],
                    is_typed=first.is_typed and passage.is_typed,
                )
            )
        elif joined and passage.is_left_out and _gap_of(passage) == _gap_of(joined[-1]):
            first = joined.pop()
            reason = first.reason if passage.reason in first.reason else f"{first.reason} {passage.reason}"
            joined.append(replace(first, names=[*dict.fromkeys(first.names + passage.names)], reason=reason))
        else:
            joined.append(passage)
        last_axes = axes
    return joined


def _gap_of(passage: Passage) -> tuple[object, ...]:
    return passage.status, passage.left_out, file_of(passage)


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


def _has_blanks(chart: ShownChart) -> bool:
    """Whether it lacks a mark whose absence reads as 0."""
    starts_at_zero = chart.description.mark in ("bar", "histogram", "area")
    return starts_at_zero and any(None in point.values for point in chart.points)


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
