"""Published values, arranged as a file shows them."""

from __future__ import annotations

import ast
import re
from collections.abc import Mapping, Sequence
from contextlib import suppress
from datetime import datetime
from decimal import Decimal
from typing import Final, NamedTuple, TypeAlias

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import TableError
from zkp_nb.formats.methods.files import FileTable, NumberStyle
from zkp_nb.formats.published import Rows
from zkp_nb.formats.records import DatasetRecord

_NUMBER: Final = re.compile(r"-?(0|[1-9][0-9]{0,14})(\.[0-9]+)?")
_MONTHS: Final = (
    "January", "February", "March", "April", "May", "June", "July", "August", "September", "October", "November",
    "December",
)  # fmt: skip


class Time(NamedTuple):
    """A date or a timestamp, as exact text."""

    text: str

    @property
    def value(self) -> datetime:
        """To the microsecond, and in UTC if it has a zone."""
        return datetime.fromisoformat(self.text).replace(tzinfo=None)

    def format(self, pattern: str | None) -> str:
        """As `strftime`, in any locale. Raises `TableError` if the receipt would disclose more than this shows."""
        if not pattern:
            return self.text
        time, codes = self.value, {*re.findall("%(.)", pattern)}
        parts = {
            "Yy": time.year, "mbB": time.month - 1, "d": time.day - 1, "H": time.hour, "M": time.minute,
            "S": time.second, "f": time.microsecond,
        }  # fmt: skip
        if any(part and codes.isdisjoint(names) for names, part in parts.items()):
            raise TableError(
                "The date_format leaves out a part of a time.",
                todo="Use `dt.strftime` or `dt.floor` in the script.",
            )
        month = _MONTHS[time.month - 1]
        return time.strftime(pattern.replace("%B", month).replace("%b", month[:3]))


Cell: TypeAlias = str | bool | int | float | Decimal | Time | None
Published: TypeAlias = Mapping[str, tuple[DatasetRecord, Rows]]
"""The record and the values of each output."""


class Grid:
    """One table.

    Attributes:
        index: the headings of the columns that label the rows.
        names: those of the other columns.
        rows: with their labels first.
    """

    def __init__(self, table: FileTable, published: Published, library: str) -> None:
        record, rows = published[table.output]
        self.table, self.options, self.library = table, table.options, library
        if (width := len(record.columns) - len(table.index)) < 0:
            raise TableError(f"{fence(table.output)} has fewer columns than its index.")
        columns = [
            _typed_cells(
                [row[number] for row in rows], str(column.type["kind"]),
                table.numbers.get(column.name, table.other_numbers), library,
            )
            for number, column in enumerate(record.columns)
        ]  # fmt: skip
        numbers: list[Sequence[Cell]] = [range(len(rows))] * table.row_numbers
        self.index = [""] * table.row_numbers + [name or "" for name in table.index]
        self.names = [column.name for column in record.columns[:width]]
        self.columns = [*numbers, *columns[width:], *columns[:width]]
        self.rows: list[tuple[Cell, ...]] = [*zip(*self.columns, strict=True)]

    def header(self) -> list[list[str]]:
        """The rows above the values, as in a CSV file of pandas."""
        if not self.options.header:
            return []
        if len(self.table.column_levels) == 1:
            return [[*self.index, *self.names]]
        return self.level_rows(0) + self.index_row()

    def level_rows(self, name_column: int) -> list[list[str]]:
        """A row for each level of the column names. Its own name stands above that column of the index."""
        levels = self.table.column_levels
        headings = [_split_name(name, len(levels)) for name in self.names]
        return [
            [(level or "") * (number == name_column) for number in range(len(self.index))]
            + [heading[depth] for heading in headings]
            for depth, level in enumerate(levels)
        ]

    def index_row(self) -> list[list[str]]:
        """The row with only the headings of the index, if it has any."""
        return [[*self.index, *[""] * len(self.names)]] if any(self.index) else []

    def spell(self, cell: Cell, null: str = "", float_format: str = "{}") -> str:
        """The text of a cell. The arguments apply unless the options replace them."""
        options = self.options
        match cell:
            case None:
                return null if options.na_rep is None else options.na_rep
            case float() | Decimal():
                return (options.float_format or float_format).format(cell).replace(".", options.decimal)
            case Time():
                return cell.format(options.date_format)
            case bool() if self.library == "polars":
                return str(cell).lower()
        return str(cell)


def is_number(cell: Cell) -> bool:
    """Whether it is a number, and no truth value."""
    return type(cell) in (int, float, Decimal)


def _split_name(name: str, levels: int) -> list[str]:
    if levels > 1 and len(name) < 1000:
        with suppress(ValueError, SyntaxError, TypeError, RecursionError, MemoryError):
            if isinstance(parts := ast.literal_eval(name), tuple) and len(parts) == levels:
                return [*map(str, parts)]
    return [name, *[""] * (levels - 1)]


def _typed_cells(texts: Sequence[str | None], kind: str, style: NumberStyle, library: str) -> Sequence[Cell]:
    """The spelling of a number follows from the values and the method, and not from the type that the prover chose."""
    present = [text for text in texts if text is not None]
    cells: Sequence[Cell] = present
    if kind in ("int", "decimal", "float64"):
        numbers = [*map(Decimal, present)]
        is_float = style == "float" or (style == "int" and library == "pandas" and None in texts)
        is_whole = not is_float and all(it.is_finite() and it == int(it) for it in numbers)
        cells = [int(number) if is_whole else _float_if_exact(number) for number in numbers]
    elif kind == "bool":
        cells = [text == "true" for text in present]
    elif kind == "timestamp" and library == "polars":
        cells = [Time(_with_microseconds(text).replace(" ", "T").replace("Z", "+0000")) for text in present]
    elif kind in ("date", "timestamp"):
        are_days = all(text.endswith(" 00:00:00") for text in present)
        cells = [Time(text[:10] if are_days else text.replace("Z", "+00:00")) for text in present]
    elif kind == "duration" and all(text.endswith("00:00:00") for text in present):
        cells = [text.rpartition(" ")[0] for text in present]
    elif style == "mixed":
        cells = [*map(_number_or_word, present)]
    typed = dict(zip(present, cells, strict=True))
    return [None if text is None else typed[text] for text in texts]


def _with_microseconds(text: str) -> str:
    return f"{text[:19]}.{text[20:].rstrip('Z'):0<6}{'Z' * text.endswith('Z')}"


def _float_if_exact(number: Decimal) -> float | Decimal:
    return float(number) if Decimal(repr(float(number))) == number else number


def _number_or_word(text: str) -> Cell:
    number = (float if "." in text else int)(text) if _NUMBER.fullmatch(text) else text
    return number if str(number) == text else text
