"""A generated table: rows of a dummy table, with other cells in some columns."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING

import numpy as np
import pandas as pd

from zkp_nb.stories.methods.evaluation.frames import column_names
from zkp_nb.table.recorded.libraries import Frame

if TYPE_CHECKING:  # A pandas job does not import polars.
    import polars as pl
from zkp_nb.table.index import index_columns


@dataclass(frozen=True, eq=False)
class Variant:
    """A table in the library and the layout of its dummy.

    Attributes:
        rows: numbers of the dummy's rows.
        changed: by the name of a column, a cell for each of those rows. None is null. The column may be a level of
            the index, or one that the dummy lacks.
        types: the changed columns that have 64-bit integers or floats, whatever the dummy has.
        order: the numbers of the dummy's columns, if they are in another order.
    """

    dummy: Frame
    rows: Sequence[int]
    changed: Mapping[str, Sequence[object]] = field(default_factory=dict)
    types: Mapping[str, type] = field(default_factory=dict)
    order: Sequence[int] = ()
    _dummy_cells: dict[str, list[object]] = field(default_factory=dict, repr=False)

    def cells(self, column: str) -> list[object]:
        """Those of a column."""
        if column in self.changed:
            return [*self.changed[column]]
        if column not in self._dummy_cells:  # Its changed copies share them.
            self._dummy_cells[column] = _cells_of(self.dummy, column)
        cells = self._dummy_cells[column]
        return [cells[row] for row in self.rows]

    def with_cells(self, column: str, cells: Sequence[object]) -> Variant:
        """The table with another column."""
        return replace(self, changed={**self.changed, column: cells})

    def with_type(self, column: str, number_type: type) -> Variant:
        """The table with `int` or `float` as the type of a changed column."""
        return replace(self, types={**self.types, column: number_type})

    def type_name(self, column: str) -> str:
        """The type of a column of the dummy, in lower case."""
        series = (
            _pandas_series(self.dummy, column) if isinstance(self.dummy, pd.DataFrame) else self.dummy[column]
        )
        return str(series.dtype).lower()

    def integer_limits(self, column: str) -> tuple[int, int] | None:
        """The range of a column's type in the dummy, if that is an integer type."""
        if match := re.match(r"u?int(8|16|32|64)", self.type_name(column)):
            limits = np.iinfo(match[0])
            return limits.min, limits.max
        return None

    def fingerprint(self) -> str:
        """A text that leaves out the changes without an effect."""
        original = replace(self, changed={})
        names = {*column_names(self.dummy), *index_columns(self.dummy)}
        changed = [
            (name, cells)
            for name, cells in sorted(self.changed.items())
            if name not in names or cells != original.cells(name)
        ]
        return repr(([*self.rows], changed, self.types, self.order if len(self.order) > 1 else ()))

    def take(self, positions: Sequence[int]) -> Variant:
        """Some of its rows."""
        changed = {name: [cells[position] for position in positions] for name, cells in self.changed.items()}
        return replace(self, rows=[self.rows[position] for position in positions], changed=changed)

    def frame(self) -> Frame:
        """The frame that the dummy's reader would give for such a file."""
        if isinstance(self.dummy, pd.DataFrame):
            return self._pandas_frame(self.dummy)
        return self._polars_frame(self.dummy)

    def _polars_frame(self, dummy: pl.DataFrame) -> pl.DataFrame:
        import polars as pl

        dtypes = {name: pl.Int64 if type_ is int else pl.Float64 for name, type_ in self.types.items()}
        columns = [
            _polars_column(dummy[name], cells)
            if name in dummy.columns and name not in self.types
            else pl.Series(name, cells, dtypes.get(name), strict=False)
            for name, cells in self.changed.items()
        ]
        frame = dummy[:, [*self.order]] if self.order else dummy
        return frame[[*self.rows]].with_columns(columns)

    def _pandas_frame(self, dummy: pd.DataFrame) -> pd.DataFrame:
        frame = (dummy.iloc[:, [*self.order]] if self.order else dummy).iloc[[*self.rows]].copy()
        names = column_names(frame)
        levels = index_columns(frame)
        for name, cells in self.changed.items():
            if name in self.types or name not in (*names, *levels):
                column = pd.Series(np.array(cells, self.types.get(name, object)).tolist())
            else:
                column = _pandas_column(_pandas_series(dummy, name), cells)
            if name in names:
                frame.isetitem(names.index(name), column.array)
            elif name in levels:
                labels = [column if level == name else _pandas_series(frame, level) for level in levels]
                frame = frame.set_index([*labels]).rename_axis(dummy.index.names)
            else:
                frame = pd.concat([frame, column.to_frame(name).set_axis(frame.index)], axis="columns")
        for number, dtype in enumerate(frame.dtypes):
            if isinstance(dtype, pd.CategoricalDtype) and not dtype.ordered:
                frame.isetitem(number, frame.iloc[:, number].cat.remove_unused_categories().array)
        return frame if index_columns(frame) else frame.reset_index(drop=True)


def frames_of(variants: Mapping[str, Variant]) -> dict[str, Frame]:
    """The frame of each source's generated table."""
    return {source: variant.frame() for source, variant in variants.items()}


def _cells_of(frame: Frame, name: str) -> list[object]:
    if not isinstance(frame, pd.DataFrame):
        cells = frame[name]
        return (cells.cast(float) if cells.dtype.is_decimal() else cells).to_list()
    series = _pandas_series(frame, name)
    return [None if is_null else cell for cell, is_null in zip(series.tolist(), series.isna(), strict=True)]


def _pandas_series(frame: pd.DataFrame, name: str) -> pd.Series:
    if name in (names := column_names(frame)):
        return frame.iloc[:, names.index(name)]
    return pd.Series(frame.index.get_level_values(index_columns(frame).index(name)))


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
