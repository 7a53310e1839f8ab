"""Writes a fixture for the string functions of plans: `hashed` with release 58e58a31, or `packed`.

python tests/compatibility/generate_strings.py tests/compatibility/strings hashed
"""

from __future__ import annotations

import json
import os
import sys
import tempfile
from contextlib import closing
from pathlib import Path

sys.path.append(str(Path(__file__).parents[2]))  # Last, so that it never hides the released build.

from tests.compatibility import fixtures
from tests.compatibility.generate_plans import frame
from zkp_nb.proving import claims as zkp
from zkp_nb.proving.project import Project

TABLE = {"s": ["ax", "b", None, "é7x"], "h": ["b", "b", "c", "d"]}
RESULT = {"r": ["ay!", "b!", "é7y!"], "n": [2, 1, 3]}
SQL = (
    "SELECT CASE WHEN s IS NULL THEN '' ELSE replace(s, 'x', 'y') || '!' END AS r, length(s) AS n "
    "FROM t WHERE s LIKE '%x' OR s = h ORDER BY s"
)
"""With packed strings it has an acceptor, a memory, an order and conversions to hashes."""


def main(target: Path, name: str) -> None:
    target.mkdir(exist_ok=True)
    table, manifest = frame(TABLE), target / "manifest.json"
    with tempfile.TemporaryDirectory() as work:
        os.environ |= {"ZKP_NB_CACHE": f"{work}/cache", "ZKP_NB_DATA": f"{work}/data"}
        with closing(Project(Path(work, "project"))) as project:
            project.commit(table, "t", widths={"s": 40} if name == "packed" else None)
            receipt = project.prove(frame(RESULT), [zkp.query(SQL, t=table)])
            pinned = fixtures.pinned(receipt.save(target / name).read_bytes())
    earlier = json.loads(manifest.read_text()) if manifest.exists() else {}
    manifest.write_text(json.dumps(earlier | {name: pinned}, indent=1) + "\n")


if __name__ == "__main__":
    main(Path(sys.argv[1]), sys.argv[2])
