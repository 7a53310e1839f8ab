"""The table that a call such as `to_csv` puts in its file."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from contextlib import suppress
from pathlib import Path
from typing import TypeAlias

import pandas as pd
import polars as pl

from zkp_nb.table.frames import as_frame

Frame: TypeAlias = pd.DataFrame | pl.DataFrame


def frame_as_written(writer: str, path: Path, arguments: Mapping[str, object]) -> Frame:
    """A copy of the frame `self`, with the columns, the names and the digits that the other arguments choose."""
    given = arguments["self"]
    if isinstance(given, pl.DataFrame):
        return given.clone()
    if isinstance(given, pl.LazyFrame):  # Collecting it again could give another order of rows.
        if writer == "sink_csv":
            return pl.read_csv(
                path, schema=given.collect_schema(), separator=str(arguments.get("separator", ","))
            )
        return pl.read_ipc(path) if writer == "sink_ipc" else pl.read_parquet(path)
    frame: pd.DataFrame = as_frame(given).copy(deep=True)
    if isinstance(columns := arguments.get("columns"), Iterable):
        frame = frame.loc[:, [*columns]]
    if isinstance(header := arguments.get("header"), Iterable) and not isinstance(header, str):
        frame = frame.set_axis([*header], axis="columns")
    index, labels = arguments.get("index", True), arguments.get("index_label")
    if not index and (index is not None or writer == "to_csv"):
        frame = frame.reset_index(drop=True)
    elif isinstance(labels, str | list | tuple) and labels:
        with suppress(ValueError):  # They do not fit the levels, which the check of the file reports.
            frame.index = frame.index.set_names([labels] if isinstance(labels, str) else labels)
    if writer == "to_csv":
        for number in range(frame.shape[1]):
            frame.isetitem(number, _column_in_csv(frame.iloc[:, number], arguments.get("float_format")).array)
        if frame.index.dtype == object:  # Such as numbers above "Total".
            keys = map(frame.index.get_level_values, range(frame.index.nlevels))
            levels = [_column_in_csv(level.to_series(), None) for level in keys]
            frame = frame.set_index(levels).rename_axis(frame.index.names)
    return frame


def _column_in_csv(column: pd.Series, float_format: object) -> pd.Series:
    if column.dtype.kind == "f" and isinstance(float_format, str):
        with suppress(
            ValueError, TypeError
        ):  # The format gives no number, which the check of the file reports.
            return column.map(lambda number: float(float_format % number), na_action="ignore")
    if column.dtype == object and len({isinstance(cell, str) for cell in column.dropna()}) > 1:
        return column.map(str, na_action="ignore")
    return column
