"""Draws the content of shown results: printed lines, tables and charts.

Figures and cells keep the order of `figure_texts`, with which a reader's check compares a report.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import reduce
from itertools import groupby
from typing import Final

from zkp_nb.verification.output_files.shown import Figure
from zkp_nb.verification.output_files.shown_charts import ShownChart, overlay
from zkp_nb.verification.output_files.shown_tables import ShownTable
from zkp_nb.verification.shown_cells import Passage
from zkp_nb.verification.shown_text import Paragraph, file_of, paragraphs_of, safe_line
from zkp_nb.views.charts.colours import cell_tint
from zkp_nb.views.charts.images import chart_images, drawing_cost, headroom_of, shared_titles, title_image
from zkp_nb.views.charts.reference_lines import is_baseline
from zkp_nb.views.charts.shared_scales import SharedScales
from zkp_nb.views.explorer import with_explorer
from zkp_nb.views.markup import Content, Element, element, folded
from zkp_nb.views.running_text import running_text

_MAX_DRAWING: Final = 100_000
"""Points that are drawn for one notebook. Later charts are shown as their tables."""

_MAX_MARKDOWN: Final = 400_000
"""Characters of displayed Markdown that are parsed for one notebook. Later sentences are shown as their source."""

_PARSE_COST: Final = 200
"""Starting the parser takes as long as parsing so many characters."""

_MAX_LEVELLED: Final = 50
"""Subplots of one figure whose titles are measured."""

_BLANKS: Final = "Some values of its table are blank. They are not drawn, and need not be 0."
_TYPED_LINE: Final = "A dotted line across the chart is at a value that the {} typed. No proof covers it."


@dataclass
class _Plot:
    """A chart, and the table of each call that drew on it."""

    chart: ShownChart
    tables: list[ShownTable]


class ContentView:
    """Draws the passages of one notebook, whose charts the `writer` has made."""

    def __init__(self, writer: str = "author") -> None:
        self._writer = writer
        self._room = _MAX_DRAWING
        self._markdown_room = _MAX_MARKDOWN
        self._scales = SharedScales()

    def start_cell(self, passages: Iterable[Passage]) -> list[Passage]:
        """Returns the passages to draw next, and notes the scales that their charts share."""
        joined = _with_figures(_joined(passages))
        parts = (part for passage in joined for part in _with_plots(paragraphs_of(passage)))
        self._scales = SharedScales(part.chart for part in parts if isinstance(part, _Plot))
        return joined

    def draw(self, passage: Passage) -> Iterator[Content]:
        """Yields its lines, tables and charts."""
        for figure, parts in groupby(_with_plots(paragraphs_of(passage)), _figure_of):
            if figure:
                yield self._figure_view([part for part in parts if isinstance(part, _Plot)])
            else:
                yield from (self._part_view(part, passage) for part in parts)

    def _part_view(self, part: Paragraph | _Plot, passage: Passage) -> Content:
        if isinstance(part, _Plot):
            return self._figure_view([part])
        if isinstance(part, ShownTable):
            return with_explorer(_table_view(part), part, passage.flow)
        if passage.is_markdown:
            self._markdown_room -= sum(len(str(piece)) for line in part for piece in line) + _PARSE_COST
            if self._markdown_room >= 0 and (text := running_text(part, _text_view)):
                return text
        lines = (["\n" if number else "", map(_text_view, line)] for number, line in enumerate(part))
        return element("pre", lines)

    def _figure_view(self, plots: Sequence[_Plot]) -> Content:
        """The subplots of one figure. They stand side by side as far as the page is wide enough."""
        pictures: list[Element] = []
        notes: list[str] = []
        titles: list[str] = []
        is_whole = True
        affordable = (plot.chart for plot in plots[:_MAX_LEVELLED] if drawing_cost(plot.chart) <= self._room)
        headroom = max(map(headroom_of, affordable), default=0)
        for plot in plots:
            images, own_notes = self._images_of(plot.chart, headroom)
            is_whole &= bool(images)
            notes += own_notes
            if images and (shared := shared_titles(plot.chart)) and shared != titles:
                titles = shared
                pictures.append(element("div", title_image(titles)))
            pictures += images
        tables = [_table_view(table) for plot in plots for table in plot.tables]
        return [
            element("div", pictures) if pictures else None,
            [_note(note) for note in dict.fromkeys(notes)],
            folded("Table", tables) if is_whole else tables,
        ]

    def _images_of(self, chart: ShownChart, headroom: float) -> tuple[list[Element], list[str]]:
        """The images of a chart, and the notes below them."""
        cost = drawing_cost(chart)
        if cost > self._room:
            return [], ["This chart is shown as its table, since the notebook has too much to draw."]
        self._room -= cost
        images = chart_images(self._scales.applied_to(chart), headroom)
        if not images:
            return [], [
                f"These values cannot be drawn as the {self._writer}'s chart, so here is their table."
            ]
        return images, list(_notes_on(chart, self._writer))


def _notes_on(chart: ShownChart, writer: str) -> Iterator[str]:
    omitted = ", ".join(chart.description.omitted)
    if chart.description.mark == "line":
        omitted = omitted.replace("error bars", "error bands or bars")
    if omitted:
        yield f"Not drawn: {omitted}."
    if _has_blanks(chart):
        yield _BLANKS
    has_axes = chart.description.mark not in ("pie", "heatmap")
    if has_axes and any(line.is_typed and not is_baseline(chart, line) for line in chart.lines):
        yield _TYPED_LINE.format(writer)


def _joined(passages: Iterable[Passage]) -> list[Passage]:
    """Consecutive charts on the same axes become one passage, and so do results that are left out alike."""
    joined: list[Passage] = []
    last_axes = None
    for passage in map(_with_typed_lines, passages):
        axes = _axes_of(passage)
        is_line = any(chart.description.mark == "rule" for chart in _charts_of(passage))
        if axes is not None and axes == last_axes and (axes or is_line):
            joined.append(_merged(joined.pop(), passage))
        elif joined and passage.is_left_out and _gap_of(passage) == _gap_of(joined[-1]):
            first = joined.pop()
            reason = first.reason if passage.reason in first.reason else f"{first.reason} {passage.reason}"
            joined.append(replace(first, names=[*dict.fromkeys(first.names + passage.names)], reason=reason))
        else:
            joined.append(passage)
        last_axes = axes
    return joined


def _with_figures(passages: Iterable[Passage]) -> list[Passage]:
    """The subplots of a figure become one passage, if they have the same mark."""

    def key_of(passage: Passage) -> tuple[int, bool, bool]:
        figure = next((chart.look.figure for chart in _charts_of(passage)), 0)
        return figure, bool(passage.prepared), passage.grade == "typed"

    joined: list[Passage] = []
    for (figure, _, _), group in groupby(passages, key_of):
        members = list(group)
        joined += [reduce(_merged, members)] if figure else members
    return joined


def _merged(first: Passage, second: Passage) -> Passage:
    # The chart is prepared if any of its layers is.
    prepared = {source.name: source for source in (*first.prepared, *second.prepared)}
    return replace(
        first,
        names=[*dict.fromkeys(first.names + second.names)],
        outputs=[*dict.fromkeys(first.outputs + second.outputs)],
        blocks=first.blocks + second.blocks,
        prepared=[*prepared.values()],
        lines=[*first.lines, *second.lines],
    )


def _with_typed_lines(passage: Passage) -> Passage:
    """A line that the author's numbers enter has a proof, but is drawn like any other typed line."""
    if passage.grade != "typed":
        return passage
    blocks = list(passage.blocks)
    for place, block in enumerate(blocks):
        if isinstance(block, ShownTable) and block.chart:
            lines = [line._replace(is_typed=True) for line in block.chart.lines]
            blocks[place] = replace(block, chart=replace(block.chart, lines=lines))
    return replace(passage, blocks=blocks)


def _gap_of(passage: Passage) -> tuple[object, ...]:
    return passage.status, passage.left_out, passage.known_reason, file_of(passage)


def _axes_of(passage: Passage) -> int | None:
    return next((chart.description.axes for chart in _charts_of(passage)), None)


def _charts_of(passage: Passage) -> Iterator[ShownChart]:
    return (block.chart for block in passage.blocks if isinstance(block, ShownTable) and block.chart)


def _figure_of(part: Paragraph | _Plot) -> int:
    return part.chart.look.figure if isinstance(part, _Plot) else 0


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
    def row_view(row: Sequence[str], headings: int, place: int = -1) -> Element:
        cells = []
        for number, text in enumerate(row):
            colour = table.colours.get((place, number - table.labels))
            # The register's pages allow no inline style.
            paint = {"bgcolor": cell_tint(colour)} if colour else {}
            cells.append(
                element("th" if number < headings else "td", safe_line(text), class_="zkp-cell", **paint)
            )
        return element("tr", cells)

    head = element("thead", (row_view(row, len(row)) for row in table.header))
    body = element("tbody", (row_view(row, table.labels, place) for place, row in enumerate(table.rows)))
    footer = element("p", element("small", table.footer)) if table.footer else None
    return element("div", element("table", head, body), footer, class_="zkp-scroll")
