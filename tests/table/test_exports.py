"""Tables of any library that hands over Arrow."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import datasets
import duckdb
import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.dataset as ds
import pytest

from zkp_nb.errors import TableError
from zkp_nb.table import from_frame, is_frame
from zkp_nb.table.frames import at_hand

FRAME = pd.DataFrame({"n": [3, 1, 2], "price": [1.5, 2.25, 0.0], "name": ["a", None, "b"]})


class Stream:
    """Speaks the PyCapsule interface and has nothing else."""

    def __init__(self, table: pa.Table) -> None:
        self.table = table

    def __arrow_c_stream__(self, requested_schema: object = None) -> object:
        return self.table.__arrow_c_stream__(requested_schema)


class Batch:
    """Hands over all rows at once."""

    def __init__(self, table: pa.Table) -> None:
        self.batch = table.combine_chunks().to_batches()[0]

    def __arrow_c_array__(self, requested_schema: object = None) -> object:
        return self.batch.__arrow_c_array__(requested_schema)


@pytest.mark.parametrize(
    "made",
    [
        Stream,
        Batch,
        pa.Table.to_reader,
        ds.dataset,
        lambda table: ds.dataset(table).scanner(),
        lambda table: duckdb.from_arrow(table),
        datasets.Dataset,
        lambda table: datasets.Dataset(table).to_iterable_dataset(),
        lambda table: datasets.Dataset(table.take([2, 0, 1])).select([1, 2, 0]).with_format("pandas", ["n"]),
    ],
)
def test_whoever_hands_over_arrow_is_a_frame(made: Callable[[pa.Table], Any]) -> None:
    table = made(pa.table(FRAME))
    assert is_frame(table)
    assert from_frame(at_hand(table)).digest == from_frame(FRAME).digest


def test_a_stream_is_read_once() -> None:
    stream = pa.table(FRAME).to_reader()
    from_frame(stream)
    with pytest.raises(TableError, match=r"no rows, or was already consumed.*stream.read_all"):
        from_frame(stream)


def test_what_cannot_be_read_says_so() -> None:
    duckdb_, relation = duckdb.connect(), None
    duckdb_.execute("CREATE TABLE gone AS SELECT 1 AS n")
    relation = duckdb_.table("gone")
    duckdb_.execute("DROP TABLE gone")
    with pytest.raises(TableError, match="DuckDBPyRelation could not be read"):
        from_frame(relation)


@pytest.mark.parametrize(
    "parts", [{"a": FRAME}, datasets.DatasetDict(train=datasets.Dataset(pa.table(FRAME)))]
)
def test_several_tables_are_taken_one_by_one(parts: object) -> None:
    with pytest.raises(TableError, match=r'several tables. Take them one by one: parts\["train"\]'):
        from_frame(parts)


@pytest.mark.parametrize("column", [pl.Series([1]), pa.array([1]), pa.chunked_array([[{"n": 1}]])])
def test_a_single_column_is_none(column: object) -> None:
    assert not is_frame(column)
