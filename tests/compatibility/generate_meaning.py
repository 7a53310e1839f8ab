"""Writes the receipts in `meaning.tar.xz` with a released build: `python generate_meaning.py FOLDER`.

The folder `v1` is from commit 68f67a4, and `v2` from f7b3839. Each receipt has the first count that was proven.
"""

from __future__ import annotations

import sys
import tempfile
from contextlib import closing, suppress
from pathlib import Path

import pyarrow as pa
import pyarrow.parquet as pq

import zkp_nb as zkp
from zkp_nb.errors import StatementError
from zkp_nb.table.streams import Stream

TABLE = pa.table({"rate": [0.1, 0.1, 1 / 3], "balance": [5, 7, 9]})
GROUPS = "(SELECT c, min(rate) AS low FROM (SELECT rate, {} AS c FROM t) GROUP BY c)"
ROWS = {
    "table-case": "t WHERE rate > CASE WHEN balance < 0 THEN 0.05 ELSE 0.1 END",
    "table-key": GROUPS.format(0.1) + " WHERE low > c",
    "partitions-key": GROUPS.format(0.1) + " WHERE low > c",
    "partitions-cast": GROUPS.format(16777217) + " WHERE CAST(c AS FLOAT) > 16777216",
    "partitions-literal": "t WHERE rate > 0.1",
}


def main(target: Path) -> None:
    target.mkdir(parents=True, exist_ok=True)
    for name, rows in ROWS.items():
        with tempfile.TemporaryDirectory() as work, closing(zkp.Project(Path(work, "project"))) as project:
            pq.write_table(TABLE, path := Path(work, "t.parquet"))
            table = project.commit(TABLE if name.startswith("table") else Stream(path, partition_rows=2), "t")
            claim = zkp.query(f"SELECT count(*) AS n FROM {rows}")
            for count in (3, 1, 0):
                with suppress(StatementError):
                    result = pa.table({"n": [count]})
                    project.prove(result, [claim], name="result", parents=table).save(target / name)
                    print(name, count)
                    break


if __name__ == "__main__":
    main(Path(sys.argv[1]))
