"""Puts the numbers that a library has drawn into the method's table.

That table is then compared like any other, with the same allowance for ties. What a table cannot hold is compared
here: the mark, the direction, the order, the stacks and the author's words.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import replace
from datetime import date, timedelta
from itertools import pairwise
from typing import NamedTuple

from zkp_nb.errors import TableError
from zkp_nb.formats.methods.charts import Chart
from zkp_nb.proving.evaluation.cells import Cell
from zkp_nb.stories.compiler.compilation import CompiledResult
from zkp_nb.stories.methods.checks.self_check.charts.labels import find_label, has_words
from zkp_nb.stories.methods.checks.self_check.charts.pairing import Pair, is_close, pair_points
from zkp_nb.stories.methods.checks.self_check.charts.styles import check_style
from zkp_nb.stories.methods.checks.self_check.shown_frames import (
    DrawnOtherwise,
    NotComparable,
    ShownDifferently,
)
from zkp_nb.stories.methods.running.drawings.records import Drawing
from zkp_nb.verification.output_files import grid
from zkp_nb.verification.output_files.shown_charts import ShownChart, shown_chart


class DrawingFailed(Exception):
    """The library cannot draw a chart from this table."""


class ChartTable(NamedTuple):
    """The table of one chart. Its rows have their values first, and their labels last.

    Attributes:
        is_ordered: the method promises the library's order.
    """

    headings: Sequence[str]
    rows: Sequence[Sequence[Cell]]
    is_ordered: bool


class Sighting(NamedTuple):
    """A chart of the method beside the library's, with their points in pairs."""

    chart: ShownChart
    drawing: Drawing
    pairs: Sequence[Pair]


def drawn_rows(
    description: Chart,
    table: ChartTable,
    drawing: Drawing,
    compiled: CompiledResult,
    sightings: list[Sighting],
    *,
    is_finished: bool,
) -> list[list[Cell]]:
    """The rows of the table, with the library's numbers.

    Args:
        sightings: gets the two charts.
        is_finished: the script has run all statements that set the chart's words.

    Raises:
        ShownDifferently: the charts differ in more than their numbers.
    """
    if drawing.has_failed:
        if table.rows:
            raise DrawingFailed(drawing.problem)
        return []
    if drawing.problem:
        raise DrawnOtherwise(f"the library's chart cannot be compared, as {drawing.problem}")
    chart = _with_proven_labels(description, table)
    pairs = [*pair_points(chart, drawing)]
    sightings.append(Sighting(chart, drawing, pairs))
    rows = _with_numbers(chart, table, pairs)
    # Many rows can have that value, so this must not pass for a tie.
    if drawing.has_tie and rows != [[*row] for row in table.rows]:
        raise ShownDifferently("the library puts a value on the edge of a bin into another bin")
    if not rows or not pairs:
        return rows
    _check_form(chart, drawing, pairs)
    if compiled.has_unknown_style:
        check_style(chart, drawing, pairs, is_relabelled=compiled.is_relabelled)
        drawing = replace(drawing, series_order=())  # The order of a legend is a style.
    if is_finished:
        _check_words(chart, drawing, pairs)
    if not table.is_ordered or _has_same_order(chart, drawing, pairs):
        return rows
    # The script may have sorted by numbers that are equal but for rounding errors.
    moved = [
        *dict.fromkeys(own.cell[0] for own, _ in sorted(pairs, key=lambda pair: pair.drawn.place) if own.cell)
    ]
    if moved == sorted(moved) or "series" in description.roles:
        raise ShownDifferently("the library draws its labels in another order")
    sources = dict(zip(sorted(moved), moved, strict=True))
    return [rows[sources.get(number, number)] for number in range(len(rows))]


def _with_proven_labels(description: Chart, table: ChartTable) -> ShownChart:
    """The chart that a reader gets, without the author's names for its labels."""
    width = len(table.headings)
    rows = [
        [*map(_as_published, (*row[len(row) - len(description.roles) :], *row[:width]))] for row in table.rows
    ]
    scales = {
        name: getattr(description, name).model_copy(update={"names": ()}) for name in ("position", "series")
    }
    try:
        chart = shown_chart(description.model_copy(update=scales), table.headings, rows)
    except TableError as error:
        raise NotComparable(f"a reader would get only its table. {error.what}") from None
    return replace(chart, description=description)


def _as_published(cell: Cell) -> grid.Cell:
    return (
        grid.Time(str(cell)) if isinstance(cell, date) else str(cell) if isinstance(cell, timedelta) else cell
    )


def _with_numbers(chart: ShownChart, table: ChartTable, pairs: Sequence[Pair]) -> list[list[Cell]]:
    rows = [[*row] for row in table.rows]
    is_pie = chart.description.mark == "pie"
    # A slice shows only its share.
    unit = (sum(point.values[0] or 0 for point in chart.points) or 1) if is_pie else 1
    for own, drawn in pairs:
        if own.cell is None:
            raise ShownDifferently(
                f"the library draws {drawn.values[0]:g} in a bin that the method leaves empty"
            )
        row, first = own.cell
        for column, (value, real) in enumerate(zip(own.values, drawn.values, strict=False), first):
            if not (is_close(value, real * unit) or is_close(value and value / unit, real)):
                rows[row][column] = round(real * unit, 6) if math.isfinite(real) else None
    return rows


def _check_form(chart: ShownChart, drawing: Drawing, pairs: Sequence[Pair]) -> None:
    description = chart.description
    if drawing.mark != description.mark.replace("histogram", "bar"):
        raise DrawnOtherwise(f"the library's mark is {drawing.mark!r}, and the method's {description.mark!r}")
    if drawing.is_horizontal not in (None, description.is_horizontal):
        raise DrawnOtherwise("the library measures along the other axis")
    if description.stacking != "stacked" and any(drawn.base for _, drawn in pairs):
        raise DrawnOtherwise("the library's bars do not start at zero")


def _check_words(chart: ShownChart, drawing: Drawing, pairs: Sequence[Pair]) -> None:
    description = chart.description
    for title in filter(None, (description.title, description.figure_title)):
        if drawing.titles is not None and not any(has_words(title, drawn) for drawn in drawing.titles):
            raise DrawnOtherwise(f"the library's chart does not have the title {title!r}")
    ticks = description.position.names if len(description.position.names) == len(chart.categories) else ()
    legend = description.series.names if len(description.series.names) == len(chart.series) else ()
    for own, drawn in pairs:
        has_tick = not ticks or drawn.name == ticks[int(own.position)]
        if not has_tick or (legend and drawn.series_name not in (None, legend[own.series])):
            raise ShownDifferently("the library gives the author's labels to other parts of the chart")


def _has_same_order(chart: ShownChart, drawing: Drawing, pairs: Sequence[Pair]) -> bool:
    visible = {own.series for own, _ in pairs}
    places = (find_label(chart.series, label) for label in drawing.series_order)
    series = [place for place in places if place is not None and place in visible]
    if chart.description.skips_null and {"False", "True"} in ({*chart.categories}, {*chart.series}):
        return True  # seaborn sorts flags, but a missing value between them upsets that.
    if series != sorted(series):
        return False
    if chart.description.mark in ("line", "area"):
        numbers = {point: number for number, point in enumerate(chart.points)}
        path = [(own.panel, own.series, numbers[own]) for own, _ in pairs]
        if sorted(path) != sorted(path, key=lambda step: step[:2]):
            return False
    ranked = sorted((own.panel, own.position, drawn.place) for own, drawn in pairs if chart.categories)
    return all(first[0] != second[0] or first[2] <= second[2] for first, second in pairwise(ranked))
