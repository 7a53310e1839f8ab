"""Applies the colour rules of a table to its published values."""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping, Sequence
from typing import Final, TypeAlias

from zkp_nb.formats.methods.looks import Gradient, Shading
from zkp_nb.verification.output_files.grid import Cell

MAX_SHADED: Final = 50_000
"""Cells of one table, counted once for each rule that covers them. A larger table has no colours."""

Place: TypeAlias = tuple[int, int]


def cell_colours(shadings: Sequence[Shading], rows: Sequence[Sequence[Cell]]) -> dict[Place, str]:
    """The colours by row and column, given the value columns of a table."""
    if len(rows) * sum(len(shading.columns) for shading in shadings) > MAX_SHADED:
        return {}
    colours: dict[Place, str] = {}
    for shading in shadings:
        groups: dict[int, dict[Place, Cell]] = {}
        for number, row in enumerate(rows):
            for column in shading.columns:
                if column < len(row):
                    group = {"column": column, "row": number, "table": 0}[shading.within]
                    groups.setdefault(group, {})[number, column] = row[column]
        for cells in groups.values():
            colours.update(_painted(shading, cells))
    return colours


def _painted(shading: Shading, cells: Mapping[Place, Cell]) -> Iterator[tuple[Place, str]]:
    numbers = {place: number for place, cell in cells.items() if (number := _number_in(cell)) is not None}
    paint = shading.paint
    if not isinstance(paint, Gradient):
        yield from ((place, paint) for place in _chosen(shading, cells, numbers))
    elif numbers:
        span = paint.span(list(numbers.values()))
        chosen = (place for place in _chosen(shading, cells, numbers) if place in numbers)
        yield from ((place, paint.colour_at(numbers[place], span)) for place in chosen)


def _number_in(cell: Cell) -> float | None:
    try:
        number = math.nan if isinstance(cell, str) else float(cell)  # type: ignore[arg-type]
    except TypeError, OverflowError:
        return None
    return number if math.isfinite(number) else None


def _chosen(shading: Shading, cells: Mapping[Place, Cell], numbers: Mapping[Place, float]) -> list[Place]:
    if shading.cells in ("all", "blank"):
        return [place for place, cell in cells.items() if cell is None or shading.cells == "all"]
    low = -math.inf if shading.low is None else shading.low
    high = math.inf if shading.high is None else shading.high
    if shading.cells == "inside":
        return [place for place, number in numbers.items() if low < number < high]
    if shading.cells != "between":
        low = high = (max if shading.cells == "largest" else min)(numbers.values(), default=0)
    return [place for place, number in numbers.items() if low <= number <= high]
