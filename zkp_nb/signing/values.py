"""The values of a table, for a signer to read, save or compare. A cell becomes a text only when it is shown."""

from __future__ import annotations

import json
from collections.abc import Sequence
from datetime import date, time, timedelta
from functools import cached_property
from typing import Any, Final, TypeAlias

import numpy as np
import numpy.typing as npt
import pyarrow as pa
import pyarrow.compute as pc

from zkp_nb.errors import TableError
from zkp_nb.formats.cells.columns import Column
from zkp_nb.table import from_frame
from zkp_nb.table.arrow import hash_array
from zkp_nb.table.cell_texts import cell_texts
from zkp_nb.table.exports import is_of
from zkp_nb.table.index import name_text
from zkp_nb.table.objects import committed_values

Texts: TypeAlias = Sequence[str | None]
"""The cells of a column, with None for an empty one."""

Rows: TypeAlias = Sequence[int] | npt.NDArray[np.intp]
Mask: TypeAlias = npt.NDArray[np.bool_]

NUMBER_KINDS: Final = frozenset({"int", "decimal", "float64"})
TIME_KINDS: Final = frozenset({"date", "timestamp"})
OBJECT_KINDS: Final = frozenset({"mixed", "nested", "bytes"})
"""Their cells are hashes, so their values come from the frame."""


class ValueColumn:
    """The cells of a column, with the pandas, polars or Arrow table that they were made from.

    Attributes:
        kind: of its type, such as `int` or `mixed`.
        is_null: for each row.
        stored_as_text: for each row, whether its workbook stores it as text, if that was looked up.
    """

    def __init__(self, cells: Column, frame: Any) -> None:
        self.cells, self._frame = cells, frame
        self.name, self.kind = cells.name, cells.type.kind
        self.is_null: Mask = np.zeros(cells.rows, np.bool_) if cells.null is None else cells.null
        self.stored_as_text: Mask | None = None

    @classmethod
    def of(cls, name: str, values: Any) -> ValueColumn:
        """Returns the column of an Arrow array. Raises `TableError` if its type cannot be committed."""
        table = pa.table([values], names=[name])
        return cls(from_frame(table).columns[0], table)

    @cached_property
    def strings(self) -> Any:
        """The values of a column of text, as a dictionary-encoded Arrow array that has each string once."""
        read = getattr(self.cells.texts, "rows", None)
        if read is None:
            return pa.array(cell_texts(self.cells), pa.large_string()).dictionary_encode()
        distinct = read.cast(pa.large_string()).unique().drop_null()
        heads, _ = hash_array(self.name, "text", distinct)
        codes = pc.index_in(pa.array(self.cells.parts[0].cells, mask=self.is_null), pa.array(heads))
        return pa.DictionaryArray.from_arrays(codes, distinct)

    @cached_property
    def is_empty_text(self) -> Mask:
        """For each row, whether it holds a string of no characters."""
        if self.kind != "text":
            return np.zeros(self.cells.rows, np.bool_)
        head, tail = hash_array(self.name, "text", pa.array([""]))
        is_empty: Mask = self.cells.parts[0].cells == head[0]
        rows = np.flatnonzero(is_empty)
        is_empty[rows] = (self.cells.parts[1].at(rows) == tail).all(axis=1)
        return is_empty

    def texts(self, rows: Rows | None = None) -> Texts:
        """Returns the canonical text of some rows, or of all. Lists and records are JSON, and bytes hexadecimal.

        Raises:
            TableError: a date is outside the years 1 to 9999.
        """
        chosen = np.arange(self.cells.rows) if rows is None else np.asarray(rows, np.intp)
        if self.kind == "text":
            texts: Texts = self.strings.take(chosen).dictionary_decode().to_pylist()
            return texts
        if self.kind in OBJECT_KINDS:
            return [_text_of(value) for value in self.objects(chosen)]
        return cell_texts(self.cells.take(chosen))

    def shown(self, row: int) -> str | None:
        """Returns the text of one cell, or an ellipsis if it has none."""
        try:
            return self.texts([row])[0]
        except TableError:
            return "…"

    def is_string(self, row: int) -> bool:
        """Whether a cell that is not null holds a string."""
        if self.stored_as_text is not None:
            return bool(self.stored_as_text[row])
        return self.kind == "text" or (self.kind == "mixed" and isinstance(self.objects([row])[0], str))

    def objects(self, rows: Rows) -> list[object]:
        """Returns the values of some rows as the frame holds them."""
        frame, chosen = self._frame, np.asarray(rows, np.intp)
        if isinstance(frame, pa.Table):
            return committed_values(frame[self.name].take(chosen).to_pylist())
        if not is_of(frame, "pandas", "DataFrame"):
            return committed_values(frame[self.name].gather(chosen).to_list())
        for label, series in frame.items():
            if name_text(label) == self.name:
                return committed_values(series.take(chosen))
        for level, label in enumerate(frame.index.names):
            if name_text(label) == self.name:
                return committed_values(frame.index.get_level_values(level).take(chosen))
        raise TableError(f"Column {self.name!r} has no text.")


def _text_of(value: object) -> str | None:
    if value is None or isinstance(value, str):
        return value
    if isinstance(value, int | float):
        return str(value).lower()
    if isinstance(value, date | time | timedelta):
        return str(value)
    if isinstance(value, bytes):
        return f"0x{value.hex()}"
    if isinstance(value, list | tuple | dict | np.ndarray):
        return json.dumps(value, ensure_ascii=False, default=_json_value)
    import pandas as pd

    (column,) = from_frame(pd.DataFrame({"value": [value]})).columns
    return cell_texts(column)[0]


def _json_value(value: object) -> object:
    return value.tolist() if isinstance(value, np.ndarray | np.generic) else _text_of(value)
