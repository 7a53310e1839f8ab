"""Writes fixtures for plans with floats, beside those of `generate_plans.py`.

python tests/compatibility/generate_floats.py tests/compatibility/plans floats
python tests/compatibility/generate_floats.py tests/compatibility/plans compact
"""

from __future__ import annotations

import json
import os
import sys
import tempfile
from contextlib import closing
from pathlib import Path

import numpy as np
import pandas as pd

sys.path.append(str(Path(__file__).parents[2]))  # Last, so that it never hides the released build.

from tests.compatibility import fixtures
from zkp_nb.proving import claims as zkp
from zkp_nb.proving.project import Project


def main(target: Path, name: str) -> None:
    if name == "compact":
        from zkp_nb.circuits.plans.floats import compact

        compact.LARGE = 1  # The verifier does not know this threshold.
    table = pd.DataFrame({"x": [1 / 3, 7 / 3, np.nan, 22 / 7]})
    result = pd.DataFrame({"a": np.log(table.x), "b": np.sqrt(table.x) * np.exp(-table.x)})
    query = zkp.query("SELECT ln(x) AS a, sqrt(x) * exp(-x) AS b FROM t", t=table)
    manifest = json.loads((target / "manifest.json").read_text())
    with tempfile.TemporaryDirectory() as work:
        os.environ |= {"ZKP_NB_CACHE": f"{work}/cache", "ZKP_NB_DATA": f"{work}/data"}
        with closing(Project(Path(work, "project"))) as project:
            for stem, frame, claim in ((name, result, query), (f"{name}-mean", table, zkp.mean("x"))):
                receipt = project.prove(frame, [claim])
                manifest[stem] = fixtures.pinned(receipt.save(target / stem).read_bytes())
    (target / "manifest.json").write_text(json.dumps(manifest, indent=1) + "\n")


if __name__ == "__main__":
    main(Path(sys.argv[1]), sys.argv[2])
