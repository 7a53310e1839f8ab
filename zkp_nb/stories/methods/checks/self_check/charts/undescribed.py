"""Checks a chart of a method of version 3, which has a table and does not say how it is drawn."""

from __future__ import annotations

from collections.abc import Sequence

from zkp_nb.proving.evaluation.cells import Cell
from zkp_nb.stories.methods.checks.self_check.charts.comparison import ChartTable
from zkp_nb.stories.methods.checks.self_check.charts.labels import is_label, text_of
from zkp_nb.stories.methods.checks.self_check.charts.pairing import is_blank, is_close
from zkp_nb.stories.methods.checks.self_check.shown_frames import NotComparable, ShownDifferently
from zkp_nb.stories.methods.running.drawings.records import Drawing, DrawnPoint


def check_table(table: ChartTable, drawing: Drawing) -> None:
    """Raises `ShownDifferently` unless each drawn number has a cell in a row with its labels, and each row is drawn."""
    if drawing.has_failed and not table.rows:
        return
    if drawing.problem or (table.rows and not drawing.mark):
        raise NotComparable("the library's chart cannot be read")
    cells = {
        (number, column): float(cell)
        for number, row in enumerate(table.rows)
        for column, cell in enumerate(row[: len(table.headings)])
        if isinstance(cell, int | float)
    }
    if drawing.mark == "pie":
        totals = {column: sum(cells[key] for key in cells if key[1] == column) for _, column in cells}
        cells = {key: cell / (totals[key[1]] or 1) for key, cell in cells.items()}
    undrawn = {number for (number, _), cell in cells.items() if cell}
    has_series = len({text_of(point.series) for point in drawing.points}) > 1
    for point in drawing.points:
        rows = {
            number
            for number, row in enumerate(table.rows)
            if _has_labels(row, number, table, point, has_series)
        }
        if is_blank(point.values, drawing.mark):
            undrawn -= rows if len(rows) == 1 and len(table.headings) > 1 else set()
            continue
        # The table of a box has its quartiles, or only its median.
        for value in (
            point.values[1:2] if [*table.headings] == ["median"] and point.values[1:] else point.values[:3]
        ):
            place = next(
                (key for key, cell in cells.items() if key[0] in rows and is_close(cell, value)), None
            )
            if place is None:
                raise ShownDifferently(
                    f"the library draws {value:g} at {text_of(point.label)!r}, and the table does not have that"
                )
            del cells[place]
            undrawn.discard(place[0])
    if undrawn:
        raise ShownDifferently(f"the library does not draw row {min(undrawn) + 1} of the table")


def _has_labels(
    row: Sequence[Cell], number: int, table: ChartTable, point: DrawnPoint, has_series: bool
) -> bool:
    """A coordinate, such as the middle of a bin, is not looked for."""
    labels = [*map(str, row[len(table.headings) :])]
    joined = (", ".join(labels[start:]) for start in range(len(labels)))
    texts = [*map(str, row), *joined, *table.headings, *([] if labels else [str(number)])]
    # Ticks that the script names itself stand at the numbers of the rows.
    is_numbered = "x" in table.headings and row[table.headings.index("x")] == round(point.place)
    wanted: list[object] = (
        [point.label] if isinstance(point.label, str) and table.rows[1:] and not is_numbered else []
    )
    if has_series and point.series is not None:
        wanted.append(point.series)
    return all(any(is_label(text, label) for text in texts) for label in wanted if label != "")
