"""A frame, a series or an array of a plain run, reduced to the columns that a dataset can hold."""

from __future__ import annotations

import math
import pickle
from collections.abc import Hashable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Final, Literal, Protocol, TypeAlias, cast

import numpy as np
import pandas as pd

from zkp_nb.table.exports import is_of
from zkp_nb.util.lazy_polars import pl

MAX_COLUMNS: Final = 300
"""A wider table, such as a matrix of word counts, is not saved."""

Shape: TypeAlias = Literal["frame", "series", "array", "matrix", "polars frame", "polars series"]
Cells: TypeAlias = "pd.Series | pl.Series"

_PLAIN_OBJECTS: Final = (
    "string",
    "boolean",
    "integer",
    "floating",
    "mixed-integer-float",
    "decimal",
    "date",
    "datetime",
)
_PLAIN_LABELS: Final = (str, int, float, bool, type(None), pd.Timestamp, np.generic)


class _Shaped(Protocol):
    shape: tuple[int, ...]


@dataclass(frozen=True)
class SavedRows:
    """The columns of a value.

    Attributes:
        columns: None for one that holds lists, geometries or other objects.
        levels: those of a pandas index with their names. Empty if the rows count from 0, None if they hold objects.
        base: a variable that had the same rows before the statement, or "".
        unchanged: for the position of each column that `base` has too, its position there.
    """

    shape: Shape
    row_count: int
    labels: Sequence[Hashable]
    columns: Sequence[Cells | None] = field(repr=False)
    levels: Sequence[tuple[Hashable, pd.Series]] | None = field(default=(), repr=False)
    label_names: Sequence[Hashable] = (None,)
    base: str = ""
    unchanged: Mapping[int, int] = field(default_factory=dict)

    @property
    def is_polars(self) -> bool:
        """Whether it is a value of polars."""
        return self.shape.startswith("polars")

    def has_values_of(self, other: SavedRows) -> bool:
        """Whether two runs gave the same. The last digits of floats may depend on the order of a parallel sum."""
        if (self.row_count, list(self.labels)) != (other.row_count, list(other.labels)):
            return False
        # A column that equals that of `base` is not saved, unless the run is a repeat.
        pairs = enumerate(zip(self.columns, other.columns, strict=True))
        return all(
            _are_close(own, theirs)
            for position, (own, theirs) in pairs
            if own is not None or position not in self.unchanged
        )

    def write(self, path: Path) -> None:
        """Writes a file that only `read` of the same installation is meant to open."""
        with path.open("wb") as file:
            pickle.dump(self, file, pickle.HIGHEST_PROTOCOL)

    @staticmethod
    def read(path: Path) -> SavedRows:
        """Reads a file that our own worker wrote."""
        with path.open("rb") as file:
            saved: SavedRows = pickle.load(file)
        return saved


def holds_rows(value: object) -> bool:
    """Whether a value is a frame, a series or an array with rows."""
    if isinstance(value, np.ndarray):
        return value.ndim in (1, 2)
    return isinstance(value, pd.DataFrame | pd.Series) or is_of(value, "polars", "DataFrame", "Series")


def saved_rows(
    value: object, earlier: Mapping[str, object], *, is_any_width: bool = False
) -> SavedRows | None:
    """The columns of a value, given the variables that its statement started from. None if it is no table."""
    if not holds_rows(value) or (_width_of(value) > MAX_COLUMNS and not is_any_width):
        return None
    labels, columns = _columns_of(value)
    if not all(map(_is_plain_label, labels)):
        return None
    saved = SavedRows(_shape_of(value), _length_of(value), labels, [*map(_storable, columns)])
    if isinstance(value, pd.DataFrame):
        saved = replace(saved, label_names=list(value.columns.names))
    if isinstance(value, pd.DataFrame | pd.Series):
        saved = replace(saved, levels=_levels_of(value.index))
    matches = {
        name: _unchanged_columns(labels, columns, other)
        for name, other in earlier.items()
        if _has_same_rows(value, other) and not _is_reordered(labels, columns, other)
    }
    if not matches:
        return saved
    base = max(matches, key=lambda name: len(matches[name]))
    return replace(saved, base=base, unchanged=matches[base])


def _shape_of(value: object) -> Shape:
    if isinstance(value, np.ndarray):
        return "array" if value.ndim == 1 else "matrix"
    if isinstance(value, pd.DataFrame | pd.Series):
        return "frame" if value.ndim == 2 else "series"
    return "polars frame" if isinstance(value, pl.DataFrame) else "polars series"


def _length_of(table: object) -> int:
    return cast("_Shaped", table).shape[0]


def _width_of(table: object) -> int:
    return math.prod(cast("_Shaped", table).shape[1:])


def _columns_of(value: object) -> tuple[list[Hashable], list[Cells]]:
    if isinstance(value, np.ndarray):
        value = pd.Series(np.asarray(value)) if value.ndim == 1 else pd.DataFrame(np.asarray(value))
    if isinstance(value, pd.Series):
        value = value.to_frame().set_axis(pd.Index([value.name], dtype=object, tupleize_cols=False), axis=1)
    if isinstance(value, pd.DataFrame):
        # A subclass, such as a frame of geopandas, must not reach the file.
        return list(value.columns), [pd.Series(column.array) for _, column in value.items()]
    assert isinstance(value, pl.DataFrame | pl.Series)
    columns = value.get_columns() if isinstance(value, pl.DataFrame) else [value]
    return [column.name for column in columns], list(columns)


def _is_plain_label(label: object) -> bool:
    if isinstance(label, tuple):
        return all(map(_is_plain_label, label))
    return isinstance(label, _PLAIN_LABELS)


def _storable(column: Cells) -> Cells | None:
    if not isinstance(column, pd.Series):
        return None if column.dtype.is_nested() or column.dtype in (pl.Object, pl.Binary) else column
    dtype = column.dtype
    if isinstance(dtype, pd.CategoricalDtype):
        if isinstance(dtype.categories, pd.IntervalIndex):
            return column.cat.rename_categories([*map(str, dtype.categories)])
        return column if _storable(pd.Series(dtype.categories)) is not None else None
    if isinstance(dtype, pd.SparseDtype):
        return pd.Series(column.to_numpy())
    if isinstance(dtype, pd.ArrowDtype) and dtype.kind not in "biufmM":
        return _storable(pd.Series([None if cell is pd.NA else cell for cell in column.tolist()]))
    if dtype.kind in "biufmM" or isinstance(dtype, pd.StringDtype):
        return column
    if not isinstance(dtype, np.dtype):
        return None
    if pd.api.types.infer_dtype(column) in _PLAIN_OBJECTS:
        return column
    # Codes of a workbook are numbers unless one has a letter. A result that can tell differs from the plain run.
    if set(map(type, column.dropna())) == {int, str}:
        return column.map(str, na_action="ignore")
    return None


def _levels_of(index: pd.Index) -> list[tuple[Hashable, pd.Series]] | None:
    if index.name is None and index.equals(pd.RangeIndex(len(index))):
        return []
    levels = []
    for number, name in enumerate(index.names):
        cells = _storable(pd.Series(index.get_level_values(number).array))
        if not (isinstance(cells, pd.Series) and _is_plain_label(name)):
            return None
        levels.append((name, cells))
    return levels


def _has_same_rows(value: object, other: object) -> bool:
    """Without an index, an equal length must do. A wrong guess costs nothing, since only equal columns are shared."""
    if _length_of(value) != _length_of(other):
        return False
    if isinstance(value, pd.DataFrame | pd.Series):
        return isinstance(other, pd.DataFrame | pd.Series) and value.index.equals(other.index)
    return isinstance(value, np.ndarray) or is_of(other, "polars", "DataFrame", "Series")


def _is_reordered(labels: Sequence[Hashable], columns: Sequence[Cells], other: object) -> bool:
    """Whether most shared columns hold the other table's values in another order, as after a sort with a new index.

    The privacy review would otherwise give each row the person who stood in its place.
    """
    if _width_of(other) > MAX_COLUMNS:
        return False
    theirs = dict(zip(*_columns_of(other), strict=True))
    pairs = [(own, theirs[label]) for label, own in zip(labels, columns, strict=True) if label in theirs]
    changed = [pair for pair in pairs if not _are_equal(*pair)]
    if 2 * len(changed) <= len(pairs):
        return False
    moved = [own for own, other_column in changed if _hash_total(own) == _hash_total(other_column)]
    return 2 * len(moved) > len(pairs)


def _hash_total(column: Cells) -> int:
    """Depends on the values, and not on their order."""
    return int(pd.util.hash_pandas_object(pd.Series(column.to_numpy()).astype(str), index=False).sum())


def _unchanged_columns(labels: Sequence[Hashable], columns: Sequence[Cells], other: object) -> dict[int, int]:
    if _width_of(other) > MAX_COLUMNS:
        return {}
    other_labels, other_columns = _columns_of(other)
    positions = {label: position for position, label in enumerate(other_labels)}
    return {
        position: positions[label]
        for position, (label, column) in enumerate(zip(labels, columns, strict=True))
        if label in positions and _are_equal(column, other_columns[positions[label]])
    }


def _are_equal(first: Cells, second: Cells) -> bool:
    if isinstance(first, pd.Series):
        return isinstance(second, pd.Series) and first.equals(second)
    return not isinstance(second, pd.Series) and first.equals(second, check_dtypes=True)


def _are_close(first: Cells | None, second: Cells | None) -> bool:
    if first is None or second is None:
        return first is second
    if _are_equal(first, second):
        return True
    ours, theirs = first.to_numpy(), second.to_numpy()
    are_floats = ours.dtype.kind == theirs.dtype.kind == "f"
    return are_floats and bool(np.allclose(ours, theirs, rtol=1e-12, atol=0, equal_nan=True))
