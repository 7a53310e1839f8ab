"""A small table in three partitions."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import date
from decimal import Decimal
from pathlib import Path

import pyarrow as pa
import pyarrow.parquet as pq
import pytest

from zkp_nb.proving.project import Project
from zkp_nb.table.streams import Stream

ROWS = 25


def sales_table(start: int = 0, stop: int = ROWS) -> pa.Table:
    """Only late rows have a shop 4, a null, or a price with two digits."""
    rows = range(start, stop)
    return pa.table(
        {
            "shop": pa.array([at % 3 + 1 if at < 22 else 4 for at in rows], pa.int16()),
            "units": pa.array([(at * 37) % 50 - 9 for at in rows], pa.int32()),
            "price": pa.array([at + (0.25 if at > 15 else 0.0) for at in rows]),
            "city": [("Oslo", "Rome", None)[at % 2 + (at == 21)] for at in rows],
            "bonus": [None if at % 5 == 0 and at > 9 else at - 3 for at in rows],
            "day": [date(2020 + at % 2, 1, at % 28 + 1) for at in rows],
        }
    )


SHOPS = pa.table({"id": [1, 2, 3], "rate": [Decimal("0.5"), Decimal("1.5"), Decimal("2.0")]})


def write_sales(folder: Path) -> Path:
    """Files and row groups end elsewhere than partitions."""
    folder.mkdir()
    pq.write_table(sales_table(0, 7), folder / "a.parquet", row_group_size=3)
    pq.write_table(sales_table(7), folder / "b.parquet", row_group_size=8)
    return folder


def in_partitions(source: object, rows: int = 10) -> Stream:
    return Stream(source, partition_rows=rows)


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    return write_sales(tmp_path / "sales")


@pytest.fixture(scope="module")
def shared(tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple]:
    """A project with the committed table, so that tests share its type proofs."""
    root = tmp_path_factory.mktemp("partitions")
    opened = Project(root / "project")
    yield opened, opened.commit(in_partitions(write_sales(root / "sales")))
    opened.close()
