"""The table that a call such as `to_csv` puts in its file."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from contextlib import suppress
from pathlib import Path

import pandas as pd

from zkp_nb.stories.compiler.conventions.write_options import fixed_point, json_arguments
from zkp_nb.table.frames import as_frame
from zkp_nb.table.recorded.libraries import Frame
from zkp_nb.util.lazy_polars import pl


def frame_as_written(writer: str, path: Path, arguments: Mapping[str, object]) -> Frame:
    """A copy of the frame `self`, with the columns, the names and the digits that the other arguments choose."""
    given = arguments["self"]
    digits = None
    with suppress(ValueError):  # The compiler refuses such a format.
        _, digits = fixed_point(arguments)
    if writer == "to_json":
        arguments = json_arguments(writer, arguments, is_series=False)
    if isinstance(given, pl.DataFrame):
        floats = [column for column in given if column.dtype.is_float() and digits is not None]
        return given.with_columns(
            pl.Series(column.name, [cell and round(cell, digits) for cell in column], pl.Float64)
            for column in floats
        )
    if isinstance(given, pl.LazyFrame):  # Collecting it again could give another order of rows.
        if writer == "sink_csv":
            return pl.read_csv(
                path,
                schema=given.collect_schema(),
                separator=str(arguments.get("separator", ",")),
                has_header=bool(arguments.get("include_header", True)),
                null_values=str(arguments.get("null_value", "")) or None,
                decimal_comma=bool(arguments.get("decimal_comma")),
            )
        return pl.read_ipc(path) if writer == "sink_ipc" else pl.read_parquet(path)
    frame: pd.DataFrame = as_frame(given).copy(deep=True)
    if isinstance(columns := arguments.get("columns"), Iterable):
        frame = frame.loc[:, [*columns]]
    if isinstance(header := arguments.get("header"), Iterable) and not isinstance(header, str):
        frame = frame.set_axis([*header], axis="columns")
    index, labels = arguments.get("index", True), arguments.get("index_label")
    if not index and (index is not None or writer != "to_parquet"):
        frame = frame.reset_index(drop=True)
    elif isinstance(labels, str | list | tuple) and labels:
        with suppress(ValueError):  # They do not fit the levels, which the check of the file reports.
            frame.index = frame.index.set_names([labels] if isinstance(labels, str) else labels)
    if writer not in ("to_parquet", "to_feather"):
        for number in range(frame.shape[1]):
            frame.isetitem(number, _column_in_csv(frame.iloc[:, number], digits).array)
        if frame.index.dtype == object:  # Such as numbers above "Total".
            keys = map(frame.index.get_level_values, range(frame.index.nlevels))
            levels = [_column_in_csv(level.to_series(), None) for level in keys]
            frame = frame.set_index(levels).rename_axis(frame.index.names)
    return frame


def _column_in_csv(column: pd.Series, digits: int | None) -> pd.Series:
    if column.dtype.kind == "f" and digits is not None:
        return column.map(lambda number: round(float(number), digits), na_action="ignore")
    if column.dtype == object and len({isinstance(cell, str) for cell in column.dropna()}) > 1:
        return column.map(str, na_action="ignore")
    return column
