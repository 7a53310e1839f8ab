"""The constructors of `pd.MultiIndex`. On constants they are the real ones."""

from __future__ import annotations

from collections.abc import Hashable, Sequence
from functools import partial, reduce
from typing import Any, TypeAlias

import pandas as pd

from zkp_nb.frontends.numpy.arrays import as_array, has_stand_in
from zkp_nb.frontends.pandas.construction import data_frame, series
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.merging import merge

_Names: TypeAlias = Sequence[Hashable] | None


def from_frame(df: DataFrame, names: _Names = None) -> object:
    """A level for each column."""
    return df.set_index([*df.columns]).rename_axis([*(names or df.columns)]).index


def from_product(iterables: Sequence[Any], names: _Names = None) -> object:
    """Every combination of the values."""
    if not has_stand_in(iterables):
        return pd.MultiIndex.from_product(iterables, names=_names_of(iterables, names))
    frames = (series(as_array(values)).to_frame(at) for at, values in enumerate(iterables))
    return from_frame(reduce(partial(merge, how="cross"), frames), _names_of(iterables, names))


def from_arrays(arrays: Sequence[Any], names: _Names = None) -> object:
    """A level for each array."""
    if not has_stand_in(arrays):
        return pd.MultiIndex.from_arrays(arrays, names=_names_of(arrays, names))
    return from_frame(data_frame(dict(enumerate(map(as_array, arrays)))), _names_of(arrays, names))


def from_tuples(tuples: Any, names: _Names = None) -> object:
    """A row for each tuple."""
    if not has_stand_in(tuples):
        return pd.MultiIndex.from_tuples(tuples, names=names and [*names])  # type: ignore[arg-type]
    frame = data_frame(tuples)
    return from_frame(frame, names or [None] * len(frame.cols))


def _names_of(levels: Sequence[object], names: _Names) -> list[Hashable]:
    return [*names] if names else [getattr(level, "name", None) for level in levels]
