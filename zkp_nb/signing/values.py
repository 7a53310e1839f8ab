"""The values of a requested table as text, for a signer to read, save or compare."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import date, time, timedelta
from functools import cached_property
from typing import Final, NamedTuple, TypeAlias

from zkp_nb.errors import TableError
from zkp_nb.formats.cells.columns import Column
from zkp_nb.proving.project.source_files import ReadTable
from zkp_nb.table import from_frame
from zkp_nb.table.cell_texts import cell_texts
from zkp_nb.table.index import name_text
from zkp_nb.table.objects import committed_values

Texts: TypeAlias = Sequence[str | None]
"""The cells of a column, with None for an empty one."""

NUMBER_KINDS: Final = frozenset({"int", "decimal", "float64"})
TIME_KINDS: Final = frozenset({"date", "timestamp"})


class TextColumn(NamedTuple):
    """A column in which each value has its canonical text.

    Attributes:
        kind: of its type, such as `int` or `mixed`.
        texts: None if the values have no text, as lists and bytes do.
        is_string: for each row of a mixed column, whether it holds a string.
    """

    name: str
    kind: str
    texts: Texts | None
    is_string: Sequence[bool] = ()


class TableValues:
    """Converts the columns of a table to text when they are first needed."""

    def __init__(self, table: ReadTable) -> None:
        self._table = table
        self.n_rows = table.cells.n_rows

    @cached_property
    def columns(self) -> list[TextColumn]:
        """All columns, in their order."""
        return [self._convert(column) for column in self._table.cells.columns]

    def _convert(self, column: Column) -> TextColumn:
        try:
            if column.type.kind == "mixed":
                return _mixed_column(column.name, _objects_in(self._table.frame, column.name))
            return TextColumn(column.name, column.type.kind, cell_texts(column))
        except TableError:
            return TextColumn(column.name, column.type.kind, None)


def _objects_in(frame: object, name: str) -> list[object]:
    """Returns the values of a mixed column from its frame, since its cells are only hashes."""
    import pandas as pd

    if isinstance(frame, pd.DataFrame):
        for label, series in frame.items():
            if name_text(label) == name:
                return committed_values(series)
        for level, label in enumerate(frame.index.names):
            if name_text(label) == name:
                return committed_values(frame.index.get_level_values(level))
    raise TableError(f"Column {name!r} has no text.")


def _mixed_column(name: str, values: Sequence[object]) -> TextColumn:
    texts = [_text_of(value) for value in values]
    is_string = [isinstance(value, str) for value in values]
    return TextColumn(name, "mixed", texts, is_string)


def _text_of(value: object) -> str | None:
    if value is None or isinstance(value, str):
        return value
    if isinstance(value, int | float):
        return str(value).lower()
    if isinstance(value, date | time | timedelta):
        return str(value)
    import pandas as pd

    (column,) = from_frame(pd.DataFrame({"value": [value]})).columns
    return cell_texts(column)[0]
