"""The text of published values and tables, as Python and pandas show them."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from decimal import Decimal
from functools import cached_property
from typing import Final, NamedTuple

from zkp_nb.errors import TableError
from zkp_nb.formats.methods.notebook import ROW_COUNT, TablePart, TableStyle, iteration_column
from zkp_nb.verification.output_files.grid import Cell, Grid, Time, is_number
from zkp_nb.verification.output_files.proven_digits import BOUNDED_DIGITS, Digits, ProvenDigits, bounded_text
from zkp_nb.verification.output_files.shown_charts import ShownChart, shown_chart
from zkp_nb.verification.output_files.shown_shading import Place, cell_colours

_GAP: Final = "..."
_MAX_PADDING: Final = 100
_FIXED_FORMAT: Final = re.compile(r"(?:\.([0-9]+))?([f%])$")


class ExploredOutput(NamedTuple):
    """The output behind a table that readers may explore, and the names of its columns other than the index."""

    output: str
    names: Sequence[str]


@dataclass(frozen=True)
class ShownTable:
    """A table whose cells are text.

    Attributes:
        labels: how many of its first columns label the rows.
        footer: the full length of a table that is shortened; otherwise empty.
        chart: what is drawn from it, if anything.
        colours: those of its cells, by their row and their place among the value columns.
        explored: set if its author has marked it, and it is shown whole and once.
    """

    style: TableStyle
    header: Sequence[Sequence[str]]
    rows: Sequence[Sequence[str]]
    labels: int
    footer: str = ""
    chart: ShownChart | None = None
    colours: Mapping[Place, str] = field(default_factory=dict)
    explored: ExploredOutput | None = None

    @property
    def is_inline(self) -> bool:
        """Whether it is a list or a dictionary, which stands inside a line of text."""
        return self.style in ("list", "dict")

    @cached_property
    def text(self) -> str:
        """Its plain text."""
        if self.style == "list":
            return "[" + ", ".join(map(_item_text, self.rows)) + "]"
        if self.style == "dict":
            pairs = (
                f"{_item_text(row[: self.labels])}: {_item_text(row[self.labels :])}" for row in self.rows
            )
            return "{" + ", ".join(pairs) + "}"
        rows = self._aligned_rows()
        if self.style == "markdown" and rows:
            rows.insert(1, ["-" * max(len(cell), 3) for cell in rows[0]])
            lines = [f"| {' | '.join(row)} |" for row in rows]
        else:
            lines = ["  ".join(row).rstrip() for row in rows]
        return "\n".join([*lines, self.footer] if self.footer else lines)

    def _aligned_rows(self) -> list[list[str]]:
        # A cell must not start another row or column.
        rows = [[" ".join(cell.splitlines()) for cell in row] for row in (*self.header, *self.rows)]
        if self.style == "markdown":
            rows = [[cell.replace("|", r"\|") for cell in row] for row in rows]
        for number, column in enumerate([*zip(*rows, strict=True)]):
            width = min(max(map(len, column)), _MAX_PADDING)
            for row in rows:
                row[number] = row[number].ljust(width) if number < self.labels else row[number].rjust(width)
        return rows


def _item_text(cells: Sequence[str]) -> str:
    return cells[0] if len(cells) == 1 else f"({', '.join(cells)})"


def format_value(value: Cell, spec: str = "", *, is_quoted: bool = False, is_bounded: bool = False) -> str:
    """As Python's `format`. A value that the format does not fit is shown plainly.

    Args:
        is_bounded: a number has a tolerance, and loses the digits that are not proven.
    """
    if is_bounded and isinstance(value, float | Decimal):
        fixed = _FIXED_FORMAT.search(spec)
        if not fixed:
            return bounded_text(value)
        most = BOUNDED_DIGITS - 2 if fixed[2] == "%" else BOUNDED_DIGITS
        spec = f"{spec[: fixed.start()]}.{min(int(fixed[1] or 6), most)}{fixed[2]}"
    plain = value.text if isinstance(value, Time) else float("nan") if value is None else value
    if is_quoted and isinstance(plain, str):
        return repr(plain)
    if isinstance(plain, Decimal) and not spec.endswith(("f", "%")):
        plain = float(plain)
    try:
        return format(plain, spec)
    except ValueError, OverflowError:
        return str(plain)


def shown_table(
    part: TablePart, grid: Grid, iteration: tuple[int, ...], proven: ProvenDigits | None
) -> ShownTable:
    """The table of one iteration. `proven` is as for `showings_of`.

    Raises:
        TableError: the output lacks the labels that number its iterations and count its rows.
    """
    hidden = [*map(iteration_column, range(len(iteration))), *([ROW_COUNT] if part.max_rows else [])]
    start = int(grid.table.row_numbers)
    end = start + len(hidden)
    if grid.index[start:end] != hidden:
        raise TableError("A shown table does not have the labels that its result needs.")
    rows = [row for row in grid.rows if row[start : start + len(iteration)] == iteration]
    length = rows[0][end - 1] if rows and part.max_rows else len(rows)
    if not isinstance(length, int):
        raise TableError("The length of a shown table is not a number.")

    names = [*[None] * len(grid.index), *grid.names]
    columns = []
    for number, name in enumerate(names[end:], end):
        digits = proven.of(part.output, name) if proven and name is not None else Digits()
        columns.append(_column_texts([row[number] for row in rows], part, name, digits))
    if grid.table.row_numbers:
        skipped = length - len(rows)
        numbers = (place if place < part.edge_rows else place + skipped for place in range(len(rows)))
        columns.insert(0, [*map(str, numbers)])
    texts = [[*row] for row in zip(*columns, strict=True)]
    header = [[*row[:start], *row[end:]] for row in _header_of(grid, part)]
    header = [row for row in header if any(row)]
    labels = len(grid.index) - len(hidden)
    if length != len(rows):
        texts.insert(part.edge_rows, [_GAP] * len(columns))
    if part.edge_columns:
        for row in (*header, *texts):
            row.insert(labels + part.edge_columns, _GAP)
    has_footer = length != len(rows) or not rows
    chart = None
    is_whole = not (part.max_rows or part.edge_columns)
    if part.chart and is_whole:
        with suppress(TableError):  # The table is shown without it.
            chart = shown_chart(part.chart, grid.names, [row[end:] for row in rows])
    colours = cell_colours(part.shadings, [row[len(grid.index) :] for row in rows]) if is_whole else {}
    footer = f"[{length} rows]" if has_footer else ""
    is_explored = part.is_explored and is_whole and not iteration
    explored = ExploredOutput(part.output, grid.names) if is_explored else None
    return ShownTable(part.style, header, texts, labels, footer, chart, colours, explored)


def _header_of(grid: Grid, part: TablePart) -> list[list[str]]:
    if part.style == "series" and grid.names == ["0"]:  # A series without a name.
        return grid.index_row()
    if part.style == "markdown" or grid.table.column_levels == (None,):
        return [[*grid.index, *grid.names]]
    return grid.level_rows(len(grid.index) - 1) + grid.index_row()


def _column_texts(cells: Sequence[Cell], part: TablePart, name: str | None, digits: Digits) -> list[str]:
    """The texts of a column. One without a name holds labels."""
    if part.style in ("list", "dict"):
        return [format_value(cell, is_quoted=True, is_bounded=digits.is_bounded) for cell in cells]
    fractions = [Decimal(str(cell)) for cell in cells if isinstance(cell, float | Decimal)]
    chosen = None if name is None else part.formats.get(name, part.float_format if fractions else None)
    # pandas gives all floats of a column the same number of decimals.
    decimals = max((len(f"{number:f}".partition(".")[2].rstrip("0")) for number in fractions), default=0)
    if part.decimals and 0 in fractions:  # It may be a tiny number, so it shows how far it was rounded.
        rounded_to = part.decimals if digits.decimals is None else min(part.decimals, digits.decimals)
        decimals = max(decimals, rounded_to)
    spec = f".{max(decimals, 1)}f" if fractions and part.decimals is not None and name is not None else ""

    def spell(cell: Cell) -> str:
        if cell is None:
            return "NaN"
        if not is_number(cell):
            return format_value(cell)
        if chosen:
            return (
                chosen.prefix + format_value(cell, chosen.spec, is_bounded=digits.is_bounded) + chosen.suffix
            )
        return format_value(cell, spec if not isinstance(cell, int) else "", is_bounded=digits.is_bounded)

    return [*map(spell, cells)]
