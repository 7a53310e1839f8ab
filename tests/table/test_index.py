"""The index of a pandas frame or Series: which levels are committed, and that a frame's own file agrees."""

from __future__ import annotations

import io

import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.parquet as pq
import pytest

from zkp_nb.errors import TableError
from zkp_nb.table import column_of, from_frame
from zkp_nb.table.index import omitted_index, with_pandas_index

SALES = pd.DataFrame({"id": [7, 8, 9], "shop": ["a", "b", "a"], "units": [3, 1, 4]})
UNITS = SALES[["units"]]

INDEXED = {
    "dates": (UNITS.set_axis(pd.date_range("2024", periods=3)), ("units", "index")),
    "periods": (UNITS.set_axis(pd.period_range("2024", periods=3, freq="M")), ("units", "index")),
    "floats": (UNITS.quantile([0.25, 0.5]), ("units", "index")),
    "describe": (UNITS.describe(), ("units", "index")),
    "corr": (SALES[["id", "units"]].corr(), ("id", "units", "index")),
    "column called index": (pd.DataFrame({"index": [1]}, index=["a"]), ("index", "level_0")),
    "two unnamed levels": (pd.concat({"p": UNITS, "q": UNITS}), ("units", "level_0", "level_1")),
    "one unnamed level": (SALES.set_index("shop", append=True), ("id", "units", "level_0", "shop")),
    "repeats its column": (SALES.set_index("id", drop=False), ("id", "shop", "units", "id_index")),
    "differs from its column": (SALES.groupby("shop")[["shop"]].count(), ("shop", "shop_index")),
    "named range": (UNITS.set_axis(pd.RangeIndex(2020, 2026, 2, name="year")), ("units", "year")),
    "row labels": (SALES.iloc[[2, 0, 1]], ("id", "shop", "units")),
}


def stored(frame: pd.DataFrame) -> pa.Table:
    return pq.read_table(io.BytesIO(frame.to_parquet()))


@pytest.mark.parametrize(("frame", "names"), INDEXED.values(), ids=INDEXED)
def test_levels_become_columns_in_a_frame_and_in_its_file(frame, names):
    table = from_frame(frame)
    assert table.names == names
    assert from_frame(with_pandas_index(stored(frame))).digest == table.digest


def test_an_unnamed_index_has_the_values_of_reset_index():
    frame = UNITS.describe()
    assert from_frame(frame).digest == from_frame(frame.reset_index()[["units", "index"]]).digest
    assert list(column_of(frame, "index")) == list(frame.index)


def test_levels_named_by_numbers_keep_their_values():
    index = pd.MultiIndex.from_tuples([("a", "b")], names=[1, 0])
    expected = pd.DataFrame({"x": [5], "1": ["a"], "0": ["b"]})
    assert from_frame(pd.DataFrame({"x": [5]}, index=index)).digest == from_frame(expected).digest


def test_an_arrow_table_keeps_the_names_of_its_fields():
    assert from_frame(pa.table(UNITS.describe())).names == ("units", "__index_level_0__")


def test_a_named_range_that_does_not_fit_the_rows_is_refused():
    with pytest.raises(TableError, match="'year' that pandas noted in the file does not fit"):
        with_pandas_index(stored(INDEXED["named range"][0]).slice(1))


@pytest.mark.parametrize("labels", [[2020, 2021, 2023], range(1, 4), pd.array([1, None, 2])])
def test_an_integer_index_that_is_left_out_is_reported(labels):
    frame = UNITS.set_axis(labels)
    for each in (frame, frame["units"], stored(frame)):
        assert 'df.rename_axis("id")' in omitted_index(each)
    assert from_frame(frame.rename_axis("id")).names == ("units", "id")


def test_row_numbers_and_committed_levels_need_no_note():
    for each in (SALES, SALES.iloc[:0], stored(SALES), SALES.set_index("id"), pl.from_pandas(SALES)):
        assert omitted_index(each) == ""


@pytest.mark.parametrize(
    ("series", "frame"),
    [
        (SALES["units"], UNITS),
        (pl.Series("units", [3, 1, 4]), UNITS),
        (SALES["shop"].value_counts(), pd.DataFrame({"count": [2, 1], "shop": ["a", "b"]})),
        (UNITS.sum(), pd.DataFrame({"0": [8], "index": ["units"]})),
        (pl.Series([8]), pd.DataFrame({"0": [8]})),
    ],
)
def test_a_series_is_a_table_of_one_column_and_its_index(series, frame):
    assert from_frame(series).digest == from_frame(frame).digest
