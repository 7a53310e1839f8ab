"""Reads a signer's own file as keys, in the columns of a requested table.

The request decides only which columns are numbers or dates, and which of several sheets is meant. None of the
author's other options apply, since they could drop or change the very rows that a comparison should find.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Any, Final

import pyarrow as pa

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, first_few, listed
from zkp_nb.errors import TableError
from zkp_nb.formats.cells.spelling import format_cell
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.formats.methods.heading_rules import match_key
from zkp_nb.signing.comparison.keys import (
    TEXT_MARK,
    bool_key,
    convert_distinct,
    keys_of,
    number_key,
    time_key,
    value_key,
)
from zkp_nb.signing.comparison.spellings import number_keys, time_keys
from zkp_nb.signing.files.located import FrameTexts, LocatedFile
from zkp_nb.signing.values import NUMBER_KINDS, TIME_KINDS, TextColumn, Texts
from zkp_nb.table import DataFile, from_frame
from zkp_nb.table.cell_texts import cell_texts
from zkp_nb.table.files import has_types, read
from zkp_nb.table.readers.fields import NULL_WORDS
from zkp_nb.table.readers.options import Expected, Reading
from zkp_nb.table.recorded.names import format_suffix
from zkp_nb.table.recorded.stored import StoredReading, given_options

_UNNAMED: Final = {"Unnamed: 0": "index", "": "index"}
"""What pandas and polars call a first column without a heading, and what our readers call it."""


class OwnFile:
    """A signer's file.

    Args:
        signed: the columns of the request that have texts.
        part: the sheet that the author read, which is tried if the file cannot be read without one.

    Attributes:
        keys: the cells of each column that can be compared, by its name in the request.
        skipped: why a column cannot be compared, by its name in the request.
        notes: sentences on what was left out or assumed.

    Raises:
        TableError: the file cannot be read, or is ambiguous.
    """

    def __init__(self, file: DataFile, signed: Sequence[TextColumn], part: str = "") -> None:
        self._signed = {column.name: column for column in signed}
        self._reading, self._table = _read_any_sheet(file, [*self._signed], part)
        self._headings = _find_headings([*self._signed], self._table.column_names)
        if any(name != heading for name, heading in self._headings.items()):
            self._reading, self._table = _read_as_text(self._reading.file, [*self._headings.values()])
        self.file = self._reading.file
        stored = StoredReading(suffix=format_suffix(file.name), options=given_options(self.file))
        self._located = LocatedFile(self.file, stored, FrameTexts(self._table))
        self.n_rows = self._table.num_rows
        self.notes = [*self._reading.omitted, *self._reading.notes]
        self.skipped: dict[str, str] = {}
        self.keys: dict[str, Texts] = {}
        self._read_columns()

    def place_of(self, position: int) -> str:
        """Returns the number of a row in words, as a spreadsheet program shows it."""
        number = int(self._located.row_numbers[position])
        return f"data row {number:,}" if self._located.grid_rows is None else f"row {number:,}"

    def _read_columns(self) -> None:
        written: dict[str, Texts] = {}
        for name, column in self._signed.items():
            if name not in self._headings:
                self.skipped[name] = "Your file has no such column."
                continue
            cells = self._table.column(self._headings[name])
            if pa.types.is_string(cells.type) or pa.types.is_large_string(cells.type):
                written[name] = self._with_nulls(column, cells.to_pylist())
            else:
                self._read_typed(column, cells)

        numbers = self._number_keys(written)
        for name, texts in written.items():
            self._read_written(self._signed[name], texts, numbers.get(self._headings[name], {}))

        unsigned = [fence(name) for name in self._table.column_names if name not in self._headings.values()]
        if unsigned:
            self.notes.append(
                f"These columns of your file are not in the request: {listed(first_few(unsigned, 20))}."
            )

    def _read_typed(self, signed: TextColumn, cells: pa.ChunkedArray[Any]) -> None:
        """Reads a column to which its file, or the signer, has given a type."""
        try:
            (column,) = from_frame(pa.table([cells], names=["cells"])).columns
            own = TextColumn(signed.name, column.type.kind, cell_texts(column))
        except TableError:
            self.skipped[signed.name] = "Its values in your file have no text."
            return
        assert own.texts is not None
        if own.kind == "text":
            self._read_written(signed, own.texts, {})
        else:
            self.keys[signed.name] = own.texts if signed.kind == "text" else keys_of(own)

    def _with_nulls(self, signed: TextColumn, texts: Texts) -> Texts:
        """Returns the cells of a file without types, in which an empty value can be spelled in several ways."""
        if has_types(self.file):
            return texts
        values = set(signed.texts or ())
        if signed.kind not in ("text", "mixed"):
            return [None if text is None or text.strip() in NULL_WORDS else text for text in texts]
        if "" in values and None not in values:
            return [text or "" for text in texts]
        # If the request has such a word, its author's program did not take them for missing values.
        words = NULL_WORDS - {""}
        count = sum(text in words for text in texts) if words.isdisjoint(values) else 0
        if not count:
            return [text or None for text in texts]
        self.notes.append(
            f"In {fence(signed.name)}, words such as NA or None count as empty: {count_of(count, 'cell')}."
        )
        return [None if text in NULL_WORDS else text for text in texts]

    def _stored_as_text(self, name: str) -> Sequence[bool] | None:
        """Returns for each row whether a sheet stores its cell as text; None if the file is no workbook."""
        raw, rows = self._located.raw, self._located.grid_rows
        position = self._located.positions.get(self._headings[name])
        if raw is None or raw.sheet is None or rows is None or position is None:
            return None
        flags: list[bool] = raw.text_cells[position][rows].tolist()
        return flags

    def _number_keys(self, written: Mapping[str, Texts]) -> dict[str, dict[str, str]]:
        columns: dict[str, dict[str, int]] = {}
        row_numbers = self._located.row_numbers.tolist()
        for name, texts in written.items():
            if self._signed[name].kind not in NUMBER_KINDS:
                continue
            first_rows = columns[self._headings[name]] = {}
            is_text = self._stored_as_text(name) or [True] * len(texts)
            for text, row, is_written in zip(texts, row_numbers, is_text, strict=True):
                if text is not None and is_written:
                    first_rows.setdefault(text, row)
        raw = self._located.raw
        return number_keys(self.file, columns, raw.grid.delimiter if raw else ",")

    def _read_written(self, signed: TextColumn, texts: Texts, numbers: Mapping[str, str]) -> None:
        is_text = self._stored_as_text(signed.name)
        if signed.kind == "text":
            self.keys[signed.name] = texts
            return
        if signed.kind == "mixed":
            self.keys[signed.name] = _mixed_keys(texts, is_text)
            return
        keys = self._parse(signed, texts, numbers)
        if is_text and signed.kind in NUMBER_KINDS:
            stored = convert_distinct(texts, number_key)
            keys = [key if flag else other for key, other, flag in zip(keys, stored, is_text, strict=True)]
        present = [key for key in keys if key is not None]
        unread = [key for key in present if key.startswith(TEXT_MARK)]
        if len(unread) > max(len(present) // 2, 1):
            example = unread[0].removeprefix(TEXT_MARK)[:40]
            self.skipped[signed.name] = (
                f"It is signed as {_kind_words(signed.kind)}, but most of its cells in your file are something else, "
                f"such as {example!r}. Save them without a unit or a special format."
            )
        else:
            self.keys[signed.name] = keys

    def _parse(self, signed: TextColumn, texts: Texts, numbers: Mapping[str, str]) -> Texts:
        if signed.kind in NUMBER_KINDS:
            return convert_distinct(texts, numbers.get)
        if signed.kind in TIME_KINDS:
            distinct = [text for text in dict.fromkeys(texts) if text is not None]
            return convert_distinct(texts, time_keys(self.file, self._headings[signed.name], distinct).get)
        return convert_distinct(texts, bool_key if signed.kind == "bool" else _duration_key)


def _read_any_sheet(file: DataFile, names: Sequence[str], part: str) -> tuple[Reading, pa.Table]:
    try:
        return _read_as_text(file, names)
    except TableError:
        if part and file.sheet is None and not part.isdecimal():
            with suppress(TableError):
                return _read_as_text(replace(file, sheet=part), names)
        raise


def _read_as_text(file: DataFile, names: Sequence[str]) -> tuple[Reading, pa.Table]:
    """Reads these columns as they are written, unless the format or the signer gives them a type."""
    names = [*names, *(_UNNAMED[name] for name in names if name in _UNNAMED)]
    expected = Expected(dict.fromkeys(names, ColumnType("text")), literal=frozenset(names))
    reading = Reading(file, expected)
    return reading, read(reading)


def _find_headings(names: Sequence[str], headings: Sequence[str]) -> dict[str, str]:
    """Returns the heading of each column that the file has, which may differ from its name in spaces or case."""
    found = {name: name for name in names if name in headings}
    for name in names:
        wanted = match_key(_UNNAMED.get(name, name))
        similar = [heading for heading in headings if match_key(heading) == wanted]
        if name not in found and len(similar) == 1 and similar[0] not in found.values():
            found[name] = similar[0]
    return found


def _mixed_keys(texts: Texts, is_text: Sequence[bool] | None) -> Texts:
    """Returns the keys of a column of numbers and strings. Only a workbook says which is which."""
    if is_text is None:
        return convert_distinct(texts, _unpadded_value)
    keys = convert_distinct(texts, value_key)
    return [
        TEXT_MARK + text if flag and text is not None else key
        for text, key, flag in zip(texts, keys, is_text, strict=True)
    ]


def _unpadded_value(text: str) -> str | None:
    """Returns the key of a number, a time or a truth value. A code such as 007 is none."""
    is_code = text[:1] == "0" and text[1:2].isdecimal()
    return time_key(text) or bool_key(text) or (None if is_code else number_key(text))


def _duration_key(text: str) -> str | None:
    import pandas as pd

    with suppress(ValueError, OverflowError):
        # pandas takes a bare number for nanoseconds, and needs the seconds of a time of day.
        if number_key(text) is None:
            duration = pd.Timedelta(f"{text}:00" if text.count(":") == 1 else text)
            return format_cell(ColumnType("duration", unit="ns"), duration.as_unit("ns").value)
    return None


def _kind_words(kind: str) -> str:
    if kind in NUMBER_KINDS:
        return "numbers"
    if kind in TIME_KINDS:
        return "dates"
    return "truth values" if kind == "bool" else "durations"
