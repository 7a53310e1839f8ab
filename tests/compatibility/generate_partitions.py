"""Writes the receipts in `partitions/`: `python -m tests.compatibility.generate_partitions FOLDER`."""

from __future__ import annotations

import sys
import tempfile
from contextlib import closing
from decimal import Decimal
from pathlib import Path

import pyarrow as pa
import pyarrow.parquet as pq

from zkp_nb.proving import claims as zkp
from zkp_nb.proving.project import Project
from zkp_nb.table.streams import Stream

SALES = pa.table({"shop": [1, 2, 1], "amount": [5, None, 20], "item": ["a", "b", "a"]})
SHOPS = pa.table({"id": [1, 3], "staff": [7, 8]})
JOINED = "SELECT staff, max(amount) AS top, avg(amount) AS mean FROM sales LEFT JOIN shops ON shop = id GROUP BY staff"
RENTS = pa.table({"place": [Decimal("1.0"), None, Decimal("2.5")], "rent": [7, 8, 9]})
EXCHANGED = {
    "distinct": (
        "SELECT COUNT(DISTINCT item) AS items, MAX(amount) AS top FROM sales",
        {"items": [2], "top": [20]},
    ),
    "exchanged-join": (
        "SELECT amount, rent FROM sales LEFT JOIN rents ON shop = place",
        {"amount": [5, None, 20], "rent": [7, None, 7]},
    ),
    "exchanged-totals": (
        "SELECT rent, SUM(amount) AS total FROM sales, rents WHERE shop = place GROUP BY rent",
        {"rent": [7], "total": [25]},
    ),
}
"""The query and the result of each receipt."""


def main(target: Path) -> None:
    target.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory() as work, closing(Project(Path(work, "project"))) as project:
        pq.write_table(SALES, path := Path(work, "sales.parquet"))
        sales = project.commit(Stream(path, partition_rows=2), widths={"shop": 8, "amount": 8})
        shops = project.commit(SHOPS, "shops", widths={"id": 8, "staff": 8})
        grouped = pa.table({"staff": [7, None], "top": [20, None], "mean": [12.5, None]})
        receipts = {
            "facts": project.prove(sales, [zkp.variance("amount"), zkp.value_counts("item")]),
            "filter": project.prove(SALES.take([2]), [zkp.filter("amount > 5")], name="large", parents=sales),
            "join": project.prove(grouped, [zkp.query(JOINED)], name="grouped", parents=[sales, shops]),
        }
    for name, receipt in receipts.items():
        receipt.save(target / name)


def write_exchanges(target: Path) -> None:
    """Receipts of format 5. The keys of the joins have different scales, and a null."""
    target.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory() as work, closing(Project(Path(work, "project"))) as project:
        sales = project.commit(Stream(SALES, partition_rows=2), "sales", widths={"shop": 8, "amount": 8})
        rents = project.commit(Stream(RENTS, partition_rows=2), "rents", widths={"rent": 8})
        receipts = {"unique": project.prove(sales, [zkp.unique("amount", "item")])}
        for name, (sql, result) in EXCHANGED.items():
            parents = [sales, rents] if "rents" in sql else sales
            receipts[name] = project.prove(pa.table(result), [zkp.query(sql)], name="result", parents=parents)
    for name, receipt in receipts.items():
        receipt.save(target / name)


if __name__ == "__main__":
    main(Path(sys.argv[1]))
