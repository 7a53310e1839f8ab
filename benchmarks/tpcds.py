"""Counts the TPC-DS queries that have a plan, and proves some of them on small generated data.

    pip install --target LIB duckdb==1.5.5 duckdb-extension-tpcds==1.5.5
    PYTHONPATH=LIB python benchmarks/tpcds.py [--prove N --seed S] [--query NUMBER ...] [--orders 100]

The data are those of scale factor 0.01, with six years of dates and only the dimension rows that orders refer to.
DuckDB computes each result, and the proof shows that it is the result of the query's plan. Seconds are the processor
time of proving, with the commitments of the tables that no earlier query read.
"""

from __future__ import annotations

import argparse
import os
import random
import time
from contextlib import closing
from importlib.resources import files
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

import duckdb
import pyarrow as pa

import zkp_nb as zkp
from zkp_nb.frontends.sql import plan_of
from zkp_nb.frontends.sql.syntax import table_names
from zkp_nb.table import from_frame

_ORDERS: Final = {
    "store_sales": "ss_ticket_number",
    "store_returns": "sr_ticket_number",
    "catalog_sales": "cs_order_number",
    "catalog_returns": "cr_order_number",
    "web_sales": "ws_order_number",
    "web_returns": "wr_order_number",
    "inventory": "inv_item_sk // 2",
}
_DIMENSIONS: Final = {
    "time_dim": ("t_time_sk", "time_sk"),
    "customer_demographics": ("cd_demo_sk", "cdemo_sk"),
    "household_demographics": ("hd_demo_sk", "hdemo_sk"),
    "catalog_page": ("cp_catalog_page_sk", "catalog_page_sk"),
}
"""The key of each large dimension, and how the names of the columns that refer to it end."""


def generated(percent: int) -> duckdb.DuckDBPyConnection:
    """A database with the tables, and that percentage of the orders."""
    database = duckdb.connect(config={"threads": 1})
    folder = files("duckdb_extension_tpcds") / "extensions" / f"v{duckdb.__version__}"
    database.load_extension(str(folder / "tpcds.duckdb_extension"))
    database.execute("SET enable_progress_bar = false")
    database.execute("CALL dsdgen(sf = 0.01)")
    for table, order in _ORDERS.items():
        database.execute(f"DELETE FROM {table} WHERE hash({order}) % 100 >= {percent}")
    database.execute("DELETE FROM date_dim WHERE d_year NOT BETWEEN 1998 AND 2003")
    columns = database.sql(
        "SELECT table_name, column_name FROM duckdb_columns() WHERE NOT internal"
    ).fetchall()
    for table, (key, suffix) in _DIMENSIONS.items():
        references = (
            f"SELECT {name} AS k FROM {of}" for of, name in columns if of != table and name.endswith(suffix)
        )
        database.execute(
            f"DELETE FROM {table} WHERE NOT EXISTS (FROM ({' UNION '.join(references)}) WHERE k = {key})"
        )
    return database


def count_plans(queries: dict[int, str], tables: dict[str, pa.Table]) -> None:
    """Prints how many queries have a plan, and why the others have none."""
    kinds = {
        name: {it.name: it.type.kind for it in from_frame(table).columns} for name, table in tables.items()
    }
    schemas, planned = {name: [*columns] for name, columns in kinds.items()}, 0
    for number, query in queries.items():
        try:
            plan_of(query, schemas, kinds)
            planned += 1
        except zkp.ZkpError as error:
            print(f"query {number}: {error}")
    print(f"{planned} of {len(queries)} queries have a plan", flush=True)


def prove(
    project: zkp.Project, number: int, query: str, tables: dict[str, pa.Table], result: pa.Table
) -> bool:
    """Proves DuckDB's result of a query, verifies the receipt, and prints the outcome."""
    started, read = time.process_time(), {name: tables[name] for name in table_names(query)}
    try:
        datasets = {name: project.commit(table, name) for name, table in read.items()}
        receipt = project.prove(result, [zkp.query(query, **datasets)], name=f"query {number}")
    except zkp.ZkpError as error:
        print(f"query {number}: {result.num_rows} rows, NOT PROVEN: {error}", flush=True)
        return False
    seconds, verdict = time.process_time() - started, receipt.verify(query=query)
    is_proven = verdict.ok or receipt.verify().ok
    grade = "REJECTED" if not is_proven else "exact" if receipt.exact else "weak"
    confirmation = "confirmed by --query" if verdict.ok else verdict.failure
    print(f"query {number}: {result.num_rows} rows, {grade}, {seconds:.1f} s, {confirmation}", flush=True)
    return is_proven


def main() -> int:
    """Returns 1 if a query that was to be proven is not."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--prove", type=int, default=0, metavar="N", help="prove N random queries")
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument(
        "--query", type=int, nargs="+", default=[], metavar="NUMBER", help="prove these queries"
    )
    parser.add_argument(
        "--orders", type=int, default=100, metavar="PERCENT", help="the share of the orders to keep"
    )
    args = parser.parse_args()
    os.environ["ZKP_NB_QUIET"] = "1"
    database = generated(args.orders)
    queries = dict(database.sql("FROM tpcds_queries()").fetchall())
    tables = {name: pa.table(database.table(name)) for (name,) in database.sql("SHOW TABLES").fetchall()}
    if not args.query:
        count_plans(queries, tables)
    chosen, proven = args.query or random.Random(args.seed).sample(sorted(queries), args.prove), 0
    with TemporaryDirectory() as folder, closing(zkp.Project.open(Path(folder, "project"))) as project:
        for number in chosen:
            result = pa.table(database.sql(queries[number]).pl())  # polars numbers repeated column names
            proven += prove(project, number, queries[number], tables, result)
    if chosen:
        print(f"{proven} of {len(chosen)} queries are proven")
    return int(proven < len(chosen))


if __name__ == "__main__":
    raise SystemExit(main())
