"""Writes the fixtures for the statement `plan`. Together their queries use every operator and every gadget.

python tests/compatibility/generate_plans.py tests/compatibility/plans
"""

from __future__ import annotations

import json
import os
import sys
import tempfile
from contextlib import closing
from pathlib import Path

import pandas as pd

sys.path.append(str(Path(__file__).parents[2]))  # Last, so that it never hides the released build.

from tests.compatibility import fixtures
from zkp_nb.proving import claims as zkp
from zkp_nb.proving.project import Project

TABLES = {
    "sales": {"shop": [1, 2, 1, 3], "amount": [5, None, 20, 9], "item": ["a", "b", "a", "c"]},
    "shops": {"id": [1, 3], "staff": [7, 8]},
}
QUERIES = {
    "groups": (
        "SELECT item, max(amount % 7) AS top, avg(staff) AS mean FROM sales LEFT JOIN shops ON shop = id "
        "WHERE item <> 'b' GROUP BY item ORDER BY top DESC LIMIT 1",
        {"item": ["a"], "top": [6], "mean": [7]},
    ),
    "windows": (
        "SELECT rank() OVER w AS r, lead(staff) OVER w AS next, min(staff) OVER (w ROWS 1 PRECEDING) AS low, "
        "month(make_date(2024, id, 1)) IN (1, 2, 4, 5, 6) AS listed FROM shops WINDOW w AS (ORDER BY id)",
        {"r": [1, 2], "next": [8, None], "low": [7, 7], "listed": [True, False]},
    ),
    "pairs": (
        "SELECT count(*) OVER (PARTITION BY a.shop) AS n FROM sales a JOIN sales b ON a.shop = b.shop "
        "UNION ALL SELECT count(DISTINCT staff) FROM shops WHERE NOT EXISTS (SELECT 1 FROM sales WHERE amount = id)",
        {"n": [4, 4, 4, 4, 1, 1, 2]},
    ),
}


def frame(columns: dict[str, list[object]]) -> pd.DataFrame:
    return pd.DataFrame({name: pd.array(cells) for name, cells in columns.items()})


def main(target: Path) -> None:
    target.mkdir(exist_ok=True)
    tables, manifest = {name: frame(each) for name, each in TABLES.items()}, {}
    with tempfile.TemporaryDirectory() as work:
        os.environ |= {"ZKP_NB_CACHE": f"{work}/cache", "ZKP_NB_DATA": f"{work}/data"}
        with closing(Project(Path(work, "project"))) as project:
            for name, table in tables.items():
                project.commit(table, name, widths=dict.fromkeys(table.select_dtypes("number"), "uint8"))
            for name, (sql, result) in QUERIES.items():
                receipt = project.prove(frame(result), [zkp.query(sql, **tables)])
                manifest[name] = fixtures.pinned(receipt.save(target / name).read_bytes())
    (target / "manifest.json").write_text(json.dumps(manifest, indent=1) + "\n")


if __name__ == "__main__":
    main(Path(sys.argv[1]))
