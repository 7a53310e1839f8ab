"""Writes the fixture of a filter with near columns of each eligible type, and adds it to a folder's manifest.

python -m tests.compatibility.generate_near tests/compatibility/plans
"""

from __future__ import annotations

import json
import os
import sys
import tempfile
from contextlib import closing
from pathlib import Path
from unittest import mock

import pandas as pd

from tests.compatibility import fixtures
from zkp_nb.proving import claims as zkp
from zkp_nb.proving.project import Project
from zkp_nb.proving.statements.gadgets import near


def main(target: Path) -> None:
    when = pd.to_datetime(["2024-01-01", "2024-06-01", "2025-01-01"])
    table = pd.DataFrame({"x": [5, 20, None], "at": when, "day": when.date})
    claim = zkp.filter("10 <= x < 30 and at >= '2024-02-01' and day < '2024-12-01'")
    with tempfile.TemporaryDirectory() as work, mock.patch.object(near, "FEWEST_ROWS", 1):
        os.environ |= {"ZKP_NB_CACHE": f"{work}/cache", "ZKP_NB_DATA": f"{work}/data"}
        with closing(Project(Path(work, "project"))) as project:
            receipt = project.prove(table.iloc[1:2], [claim], parents=project.commit(table, "t"))
            assert len(receipt.file.entry.statement["parameters"]["near"]) == 3
            pinned = fixtures.pinned(receipt.save(target / "near-filter").read_bytes())
    manifest = target / "manifest.json"
    manifest.write_text(
        json.dumps(json.loads(manifest.read_text()) | {"near-filter": pinned}, indent=1) + "\n"
    )


if __name__ == "__main__":
    main(Path(sys.argv[1]))
