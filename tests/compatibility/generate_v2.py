"""Writes the fixtures for what format version 2 adds: type proofs, code hashes and openings of version 2.

python tests/compatibility/generate_v2.py tests/compatibility/v2
"""

from __future__ import annotations

import json
import os
import sys
import tempfile
from contextlib import closing
from decimal import Decimal
from pathlib import Path

sys.path.append(str(Path(__file__).parents[2]))  # Last, so that it never hides the released build.

from tests.compatibility import fixtures
from zkp_nb.proving import claims as zkp
from zkp_nb.proving.project import Project


def main(target: Path) -> None:
    target.mkdir()
    loans = fixtures.loans()
    wide = loans[["id"]].assign(total=[Decimal(10**30 + at) for at in range(len(loans))])
    with tempfile.TemporaryDirectory() as work:
        os.environ |= {"ZKP_NB_CACHE": f"{work}/cache", "ZKP_NB_DATA": f"{work}/data"}
        with closing(Project(Path(work, "project"))) as project:
            project.commit(loans, "loans", widths={"id": "uint8"})
            # Together they take every branch of a type proof.
            receipts = {
                "numbers": project.prove(loans, [zkp.mean("id", "age", "repaid")]),
                "float": project.prove(loans, [zkp.maximum("score")]),
                "string": project.prove(
                    loans, [zkp.value_counts("state", list(loans.state.dropna().unique()))]
                ),
                "null-flags": project.prove(loans[["amount"]], [zkp.nulls("amount")]),
                "wide": project.prove(wide, [zkp.sum("total")]),
            }
            project.opening(loans).save(target / "loans.opening")
            damped = loans.assign(ratio=loans.ratio**0.3)
            project.prove(damped, parents=loans, code="loans.ratio ** 0.3").save(target / "asserted.zkp")
    manifest = {
        name: fixtures.pinned(each.save(target / name).read_bytes()) for name, each in receipts.items()
    }
    (target / "manifest.json").write_text(json.dumps(manifest, indent=1) + "\n")


if __name__ == "__main__":
    main(Path(sys.argv[1]))
