"""Finds the table in a grid of strings, be it a CSV file or a worksheet: titles, header, units, blank rows, totals."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from itertools import pairwise
from typing import Any, Final, NamedTuple, TypeAlias, cast

import numpy as np
import numpy.typing as npt
import pyarrow as pa
import pyarrow.compute as pc

from zkp_nb.errors import TableError
from zkp_nb.table.index import level_names
from zkp_nb.table.readers.fields import NULL_WORDS, Fields, marker_advice, typed_columns
from zkp_nb.table.readers.options import Reading, rows_words
from zkp_nb.util.reason_kinds import skipped_content

Row: TypeAlias = list[str]

HEAD_ROWS: Final = 200
"""Rows in which the header is looked for."""

_VALUE: Final = re.compile(r"\s*[-+−(]?\.?\d[-+\d.,:/'’\sTZeE)]*")
"""A number, date or time in any spelling."""

_TOTAL: Final = (
    r"(?i)^\W*(?:(?:grand |sub[ -]?)?totals?|sum|summe|gesamt(?:summe)?|insgesamt|zwischensumme|totale|totaal|suma"
    r"|somme|total g[ée]n[ée]ral|итого|всего|合计|总计|合計|합계)[\s:*]*(?:\(.*\))?$"
)


@dataclass(frozen=True)
class Grid:
    """The cells of a file from its header on; an empty cell is the empty string.

    Attributes:
        above: rows of the file above these.
        delimiter: empty for a worksheet.
        kinds: by position, for columns in which a worksheet stores fractions (`number`) or durations (`duration`).
    """

    columns: list[Any]
    above: int
    delimiter: str = ""
    kinds: Mapping[int, str] = field(default_factory=dict)


def extent(row: Row) -> int:
    """The length of a row without the blank cells at its end."""
    return next((at for at in range(len(row), 0, -1) if row[at - 1].strip()), 0)


def find_header(rows: Sequence[Row]) -> int:
    """The position of the header: the first row that is not blank, unless that is clearly a title."""
    filled = [{at for at, cell in enumerate(row) if cell.strip()} for row in rows]
    starts = [at for at, cells in enumerate(filled) if cells]
    for at in starts[: HEAD_ROWS // 2]:
        used = set().union(*filled[at + 1 :])
        if _is_comment(rows[at]) and at + 1 < len(rows) and len(rows[at]) != len(rows[-1]):
            continue
        # The first column may be an index, which has no name.
        if len(used - filled[at] - {min(used, default=0)}) > len(used) // 8:
            continue
        if at == starts[0]:
            break
        apart = not filled[at - 1] or all(_is_comment(rows[each]) for each in starts if each < at)
        sparse = all(len(cells) <= max(1, len(filled[at]) // 2) for cells in filled[:at])
        if (apart and not all(map(is_value, filter(None, rows[at])))) or (sparse and _heads_values(rows, at)):
            return at
        break
    return starts[0] if starts else 0


def skip_to_header(reading: Reading, rows: Sequence[Row], before: Sequence[int]) -> int:
    """The position of the header among the first rows; what stands above it is noted.

    Args:
        before: for each row, how many rows of the file precede it.

    Raises:
        TableError: there is no row, or two could be the header.
    """
    file = reading.file
    first = next((at for at, row in enumerate(rows) if extent(row)), None)
    if first is None:
        after = f" after the first {rows_words(file.skip_rows)}" if file.skip_rows else ""
        raise TableError(f"The file {file.name!r} is empty{after}.", todo="Check that it is the right file.")
    if file.skip_rows:
        reading.omitted.append(skipped_content(f"the first {rows_words(file.skip_rows)}."))
    if file.skip_rows is not None or file.header_rows == 0 or _is_expected(reading, rows[first]):
        return first
    header = find_header(rows)
    for at in range(header + 2, min(header + 20, len(rows))):
        if not extent(rows[at - 1]) and extent(rows[at]) >= extent(rows[header]) and _heads_values(rows, at):
            raise TableError(
                f"The header of {file.name!r} is ambiguous.",
                why=f"Rows {before[header] + 1} and {before[at] + 1} both look like one.",
                todo=f"Add {file.option('skip_rows', before[header])} for the first or "
                f"{file.option('skip_rows', before[at])} for the second.",
            )
    if header != first:
        reading.omitted.append(skipped_content(f"{rows_words(before[header])} above the header."))
    return header


def to_table(reading: Reading, grid: Grid) -> pa.Table:
    """The typed table in a grid.

    Raises:
        TableError: it is ambiguous which rows are data, or a column cannot be read.
    """
    file = reading.file
    blank = [
        pc.equal(pc.utf8_trim_whitespace(column), pa.scalar("")).to_numpy(zero_copy_only=False)
        for column in grid.columns
    ]
    start = 1 if file.header_rows is None else file.header_rows
    rows = _data_rows(reading, np.logical_and.reduce(blank), start)
    kept = [at for at, each in enumerate(blank) if not each[rows].all() or (start and not each[0])]
    header = [grid.columns[at][0].as_py() if start else "" for at in kept]
    whole = len(rows) == len(blank[0]) - start
    cells = [grid.columns[at][start:] if whole else grid.columns[at].take(rows) for at in kept]
    if file.null_values:
        cells = [_without_markers(column, file.null_values) for column in cells]
    numbers = rows + grid.above + 1
    is_settled = len(rows) == reading.expected.n_rows
    if not len(rows) and file.header_rows is None and not is_settled:
        raise TableError(
            f"The file {file.name!r} has no rows below its header.",
            todo=f"Check that it is complete. If the table is empty, add {file.option('header_rows', 1)}.",
        )
    if file.header_rows is None and not (is_settled and _is_expected(reading, header)):
        _check_header(reading, header, cells, grid.above)
    names, levels = _names(reading, header, _other_header(grid, kept))
    fields = [
        Fields(name, column, numbers, grid.kinds.get(at))
        for name, column, at in zip(names, cells, kept, strict=True)
    ]
    if file.skip_footer is None and not is_settled and len(rows) > 1:
        _check_footer(reading, fields, [blank[at][rows] for at in kept], grid.delimiter)
    columns = typed_columns(reading, fields, grid.delimiter)
    order = [*range(levels, len(names)), *range(levels)]  # as in a frame, whose index follows its columns
    wanted = {*file.types, *reading.expected.types}
    if levels == 1 and len(names) > 1 and pa.types.is_integer(columns[0].type) and names[0] not in wanted:
        order.pop()
        reading.omitted.append(
            "Left out: the first column, which has no name and holds integers, like the index of a pandas frame."
        )
        reading.notes.append(f"To keep the first column, add {file.type_option(names[0], 'int')}.")
    return pa.table([columns[at] for at in order], names=[names[at] for at in order])


def _without_markers(column: Any, markers: Collection[str]) -> Any:
    """With empty cells in place of the markers of missing values."""
    is_marker = pc.is_in(pc.utf8_trim_whitespace(column), pa.array([*markers], column.type))
    return column.filter(pc.if_else(is_marker, None, True), null_selection_behavior="emit_null").fill_null("")


def is_value(cell: str) -> bool:
    """Whether a cell looks like a number, date or time."""
    return _VALUE.fullmatch(cell) is not None


def _is_label(cell: str) -> bool:
    return cell.strip() not in NULL_WORDS and not is_value(cell)


def _is_comment(row: Row) -> bool:
    return bool(row) and row[0].startswith("#")


def _is_expected(reading: Reading, row: Row) -> bool:
    return bool(reading.expected.types) and all(name in reading.expected.types for name in row if name)


def _are_values(cells: Sequence[str]) -> bool:
    present = [cell for cell in cells if cell.strip() not in NULL_WORDS]
    return bool(present) and all(map(is_value, present))


def _heads_values(rows: Sequence[Row], at: int) -> bool:
    """Whether a row holds only labels, one of them above a column of numbers or dates."""
    below = rows[at + 1 : at + 21]
    return not any(map(is_value, rows[at])) and any(
        _is_label(cell) and _are_values([row[place] for row in below if place < len(row) and extent(row) > 1])
        for place, cell in enumerate(rows[at])
    )


def _data_rows(reading: Reading, blank: npt.NDArray[np.bool_], start: int) -> npt.NDArray[np.intp]:
    """The positions of the rows between header and footer."""
    file = reading.file
    rows = np.arange(min(start, len(blank)), len(blank))
    if start > 1:
        reading.omitted.append(skipped_content(f"{rows_words(start - 1)} below the column names."))
    if file.skip_footer:
        filled = rows[~blank[rows]][: -file.skip_footer]
        rows = rows[rows <= filled.max(initial=-1)]
        reading.omitted.append(skipped_content(f"the last {rows_words(file.skip_footer)}."))
    count = int(blank[rows].sum())
    if file.blank_rows == "keep" or (file.blank_rows is None and len(rows) == reading.expected.n_rows):
        return rows
    if count and file.blank_rows is None:
        reading.notes.append(
            f"Skipped {rows_words(count)} without any value. "
            f"To keep such rows as nulls, add {file.option('blank_rows', 'keep')}."
        )
    return rows[~blank[rows]]


def _check_header(reading: Reading, header: Row, cells: list[Any], above: int) -> None:
    """Refuses a first row that looks like data, and a second one that does not."""
    file = reading.file
    heads = [column[:HEAD_ROWS].to_pylist() for column in cells]
    over_values = [name for name, head in zip(header, heads, strict=True) if name and _are_values(head)]
    if over_values and all(map(is_value, over_values)) and not _is_series(over_values):
        raise TableError(
            f"The file {file.name!r} seems to have no header.",
            why=f"Row {above + 1} has numbers or dates wherever the rows below it have them.",
            todo=f"Add {file.option('header_rows', 0)} if it is data, or "
            f"{file.option('header_rows', 1)} if it holds the column names.",
        )
    if not heads or len(heads[0]) < 3 or any(is_value(head[0]) for head in heads):
        return
    if any(_is_label(head[0]) and _are_values(head[1:]) for head in heads):
        raise TableError(
            f"The first row below the header of {file.name!r} does not look like data.",
            why="It has text where the other rows have numbers or dates, like units or a second header.",
            todo=f"Add {file.option('header_rows', 2)} to leave it out, {file.option('skip_rows', above + 1)} "
            f"if it holds the column names, or {file.option('header_rows', 1)} if it is data. "
            + marker_advice(file),
        )


def _is_series(names: Row) -> bool:
    """Whether numbers or dates are plausible column names: 0, 1, 2 as pandas numbers them, or years, or ISO dates."""
    if names in ([str(at) for at in range(len(names))], [str(at + 1) for at in range(max(len(names), 3))]):
        return True
    periods = all(re.fullmatch(r"(?:19|20)\d\d(?:-\d\d){0,2}", name) for name in names)
    return periods and len(names) > 1 and all(len(a) == len(b) and a < b for a, b in pairwise(names))


def _other_header(grid: Grid, kept: list[int]) -> int:
    """Rows above the next best header: the first later row that is full of labels, or else the next row."""
    rows = zip(*(grid.columns[at][1:20].to_pylist() for at in kept), strict=True)
    return grid.above + next((at for at, row in enumerate(rows, 1) if all(map(_is_label, row))), 1)


def _names(reading: Reading, header: Row, other: int) -> tuple[Row, int]:
    """The column names, and how many of the first columns are unnamed levels of an index."""
    file = reading.file
    if file.header_rows == 0:
        return [f"column_{at + 1}" for at in range(len(header))], 0
    names = [name if name in reading.expected.types else name.strip() for name in header]
    if any(name and name != written for name, written in zip(names, header, strict=True)):
        reading.notes.append("Spaces around column names were removed.")
    levels = next((at for at, name in enumerate(names) if name), len(names))
    names[:levels] = level_names([None] * levels, names[levels:]) if levels else []
    seen: set[str] = set()
    for at, name in enumerate(names):
        if not name or name in seen:
            if file.header_rows is None:
                raise TableError(
                    f"Column {at + 1} of {file.name!r} has {'the name of an earlier one' if name else 'no name'}.",
                    why="Claims refer to columns by name.",
                    todo=f"Add {file.option('header_rows', 1)} to have such columns numbered, or "
                    f"{file.option('skip_rows', other)} if the names are in row {other + 1}.",
                )
            names[at] = f"{name or 'column'}_{at + 1}"
        seen.add(name)
    return names, levels


class Footer(NamedTuple):
    """The rows of a table that do not look like data. Both `zkp commit` and the handover act on it.

    Attributes:
        start: the position of a final total, or else of the footnotes; the row count if there is neither.
        notes_start: the position of the footnotes; the row count if there are none.
        why: what the row at `start` looks like.
        labelled: for each row, whether it is labelled as a total.
    """

    start: int
    notes_start: int
    why: str
    labelled: npt.NDArray[np.bool_]


def find_footer(
    reading: Reading, fields: list[Fields], blank: Sequence[npt.NDArray[np.bool_]], delimiter: str
) -> Footer:
    """Finds totals and footnotes among at least two rows. `blank` marks the empty cells of each column."""
    count = len(fields[0].rows)
    end = count - _footnotes(fields, len(fields) - np.sum(blank, axis=0))
    labelled = np.zeros(count, np.bool_)
    earlier_blank = np.ones(count, np.bool_)
    for column, empty in zip(fields[:3], blank, strict=False):
        matches = pc.match_substring_regex(column.text.filter(earlier_blank), _TOTAL)
        labelled[earlier_blank] |= matches.to_numpy(zero_copy_only=False)
        earlier_blank &= empty
    last_values = [column.text[end - 1].as_py() for column in fields]
    if labelled[end - 1] and not labelled[: end - 1].all() and any(map(is_value, last_values)):
        return Footer(end - 1, end, "It is labelled as a total.", labelled)
    if _is_sum(reading, fields, end - 1, delimiter):
        return Footer(end - 1, end, "Its numbers are the sums of the rows above it.", labelled)
    why = "From there on the rows hold only text, like footnotes." if end < count else ""
    return Footer(end, end, why, labelled)


def _check_footer(reading: Reading, fields: list[Fields], blank: list[Any], delimiter: str) -> None:
    """Refuses last rows that look like totals or footnotes: summed with the data, they would be counted twice."""
    file, rows = reading.file, fields[0].rows
    footer = find_footer(reading, fields, blank, delimiter)
    if footer.why:
        is_filled = ~np.logical_and.reduce(blank)
        raise TableError(
            f"Row {rows[footer.start]:,} of {file.name!r} does not look like data.",
            why=footer.why,
            todo=f"Add {file.option('skip_footer', int(is_filled[footer.start :].sum()))} to leave out the rows from "
            f"there on, or {file.option('skip_footer', 0)} to keep them.",
        )
    if footer.labelled.any():
        reading.notes.append(
            f"Row {rows[footer.labelled.argmax()]:,} is labelled as a total. It was read as data, so sums include it."
        )


def _footnotes(fields: list[Fields], filled: npt.NDArray[np.intp]) -> int:
    """How many of the last rows are notes: sparse, without numbers, and set apart or standing below numbers."""
    rows, end = fields[0].rows, len(filled)
    notes: list[Row] = []
    while end > 1 and len(notes) < 20 and 0 < filled[end - 1] < len(fields):
        row = [each.text[end - 1].as_py() for each in fields]
        if any(map(is_value, row)):
            break
        notes.append(row)
        end -= 1
    if not notes:
        return 0
    is_prose = any(cell.count(" ") > 2 or ": " in cell for cell in notes[-1])
    if filled[end:].max() == 1 < filled[:end].min() and (is_prose or rows[end] > rows[end - 1] + 1):
        return len(notes)
    for at, each in enumerate(fields):
        above = each.text[: min(max(end - 1, 1), HEAD_ROWS)].to_pylist()
        if any(_is_label(row[at]) for row in notes) and _are_values(above):
            return len(notes)
    return 0


def _floats(reading: Reading, fields: Fields, delimiter: str) -> pa.DoubleArray:
    """The numbers of a column that ends in one. A plain cast is much faster than detecting the type."""
    if not re.search(r"\.\d{3}$", fields.text[-1].as_py()):  # That point may separate thousands.
        with suppress(pa.ArrowInvalid):
            present = fields.text.filter(pc.not_equal(fields.text, pa.scalar("")))
            present[:HEAD_ROWS].cast(pa.float64())  # A cast is slow where it fails.
            floats = present.cast(pa.float64())
            return cast("pa.DoubleArray", floats)
    (column,) = typed_columns(Reading(reading.file), [fields], delimiter)
    floats = column.cast(pa.float64(), safe=False)
    return cast("pa.DoubleArray", floats)


def _is_sum(reading: Reading, fields: list[Fields], last: int, delimiter: str) -> bool:
    """Whether every number in a row is the sum of those above it, and the row has a gap or a label besides."""
    sums, others = 0, False
    for each in fields if last > 1 else ():
        cell = each.text[last].as_py()
        if not is_value(cell):
            above = each.text[: min(last, HEAD_ROWS)].to_pylist()
            others |= (not cell.strip() and all(above)) or (_is_label(cell) and _are_values(above))
            continue
        part = Fields(each.name, each.text[: last + 1], each.rows, each.kind)
        try:
            values = np.nan_to_num(_floats(reading, part, delimiter).to_numpy(zero_copy_only=False))
        except TableError, pa.ArrowException:
            return False
        with np.errstate(all="ignore"):
            if not np.isclose(values[:-1].sum(), values[-1], rtol=1e-9, atol=0):
                return False
        sums += int(np.count_nonzero(values[:-1]) > 1)
    return bool(sums > 1 and last > 2) or bool(sums and others)
