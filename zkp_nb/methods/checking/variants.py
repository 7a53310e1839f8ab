"""A generated table: rows of a dummy table, with other cells in some columns."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING

import pandas as pd

from zkp_nb.table.recorded.libraries import Frame

if TYPE_CHECKING:  # A pandas job does not import polars.
    import polars as pl
from zkp_nb.table.index import index_columns, name_text


@dataclass(frozen=True, eq=False)
class Variant:
    """A table in the library and the layout of its dummy.

    Attributes:
        rows: numbers of the dummy's rows.
        changed: by the name of a column, a cell for each of those rows. None is null.
    """

    dummy: Frame
    rows: Sequence[int]
    changed: Mapping[str, Sequence[object]] = field(default_factory=dict)

    def cells(self, column: str) -> list[object]:
        """Those of a column."""
        if column in self.changed:
            return [*self.changed[column]]
        if not isinstance(self.dummy, pd.DataFrame):
            cells = self.dummy[column].gather([*self.rows])
            return (cells.cast(float) if cells.dtype.is_decimal() else cells).to_list()
        series = self.dummy.iloc[[*self.rows], column_names(self.dummy).index(column)]
        return [
            None if is_null else cell for cell, is_null in zip(series.tolist(), series.isna(), strict=True)
        ]

    def with_cells(self, column: str, cells: Sequence[object]) -> Variant:
        """The table with another column."""
        return replace(self, changed={**self.changed, column: cells})

    def take(self, positions: Sequence[int]) -> Variant:
        """Some of its rows."""
        changed = {name: [cells[position] for position in positions] for name, cells in self.changed.items()}
        return Variant(self.dummy, [self.rows[position] for position in positions], changed)

    def frame(self) -> Frame:
        """The frame that the dummy's reader would give for such a file."""
        if not isinstance(self.dummy, pd.DataFrame):
            dummy = self.dummy
            return dummy[[*self.rows]].with_columns(
                _polars_column(dummy[name], cells) for name, cells in self.changed.items()
            )
        frame, names = self.dummy.iloc[[*self.rows]].copy(), column_names(self.dummy)
        for name, cells in self.changed.items():
            frame.isetitem(names.index(name), _pandas_column(frame.iloc[:, names.index(name)], cells).array)
        for number, dtype in enumerate(frame.dtypes):
            if isinstance(dtype, pd.CategoricalDtype) and not dtype.ordered:
                frame.isetitem(number, frame.iloc[:, number].cat.remove_unused_categories().array)
        return frame if index_columns(frame) else frame.reset_index(drop=True)


def column_names(frame: Frame) -> list[str]:
    """The committed names of a frame's columns, without its index."""
    return [*map(name_text, frame.columns)]


def select_columns(frame: Frame, names: Sequence[str]) -> Frame:
    """The frame with only those of its columns, and at least one."""
    numbers = [number for number, name in enumerate(column_names(frame)) if name in names] or [0]
    return frame.iloc[:, numbers] if isinstance(frame, pd.DataFrame) else frame[:, numbers]


def _has_fractions(cells: Sequence[object]) -> bool:
    return any(isinstance(cell, float) and not cell.is_integer() for cell in cells)


def _polars_column(dummy: pl.Series, cells: Sequence[object]) -> pl.Series:
    import polars as pl

    dtype = pl.Float64() if dummy.dtype.is_integer() and _has_fractions(cells) else dummy.dtype
    return pl.Series(dummy.name, cells, strict=False).cast(dtype, strict=False)


def _pandas_column(dummy: pd.Series, cells: Sequence[object]) -> pd.Series:
    column = pd.Series([float("nan") if cell is None else cell for cell in cells], dtype=object)
    if isinstance(dummy.dtype, pd.CategoricalDtype):
        if dummy.dtype.ordered:
            return column.where(column.isin(dummy.dtype.categories)).astype(dummy.dtype)
        return column.infer_objects().astype("category")
    would_change = (dummy.dtype.kind in "iu" and _has_fractions(cells)) or (
        dummy.dtype == bool and None in cells
    )
    if not would_change:
        with suppress(ValueError, TypeError, OverflowError):  # Integers with a null become floats.
            return column.astype(dummy.dtype)
    return column.infer_objects()
