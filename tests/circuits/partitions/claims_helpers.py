"""What test_claims.py shares with other tests."""

from __future__ import annotations

import duckdb
import pyarrow as pa

from tests.circuits.partitions.conftest import SHOPS, sales_table


def result_of(sql):
    connection = duckdb.connect(config={"threads": 1})  # for the same order of rows in every call
    connection.register("sales", sales_table())
    connection.register("shops", SHOPS)
    return pa.table(connection.sql(sql))
