"""Hands receipts and tables from one processor to another, which must come to the same.

exchange.py make FOLDER    commits, filters and proves
exchange.py check FOLDER   verifies that, and sees whether the same rows are the same tables here
"""

from __future__ import annotations

import os
import platform
import sys
from pathlib import Path

import pandas as pd

import zkp_nb as zkp

FLIGHTS = pd.DataFrame(
    {
        "number": range(3000),
        "carrier": ["UA", "Ärö", None, "", "DL"] * 600,
        "delay": pd.array([at * 7919 % 301 - 40 for at in range(3000)], "Int64"),
        "price": [(at * 104729 % 99991) / 100 for at in range(3000)],
        "load": [1 / (1 + at % 17) for at in range(3000)],
        "left": pd.date_range("2024-02-28", periods=3000, freq="37min"),
    }
)
FLIGHTS.loc[::11, ["delay", "price"]] = None
LATE = FLIGHTS[FLIGHTS.delay > 15]


def make(folder: Path) -> None:
    """Both frames with what somebody needs who is given them."""
    project = zkp.Project(folder / "project")
    flights = project.commit(FLIGHTS, "flights", scales={"load": 6})
    made = project.prove(LATE, [zkp.filter("delay > 15")], name="late", parents=(flights,))
    for name, frame, receipt in [
        ("late", LATE, made),
        ("flights", FLIGHTS, project.prove(FLIGHTS, [zkp.mean("price"), zkp.between("delay", -40, 260)])),
    ]:
        receipt.save(folder / f"{name}.zkp")
        project.opening(frame).save(folder / f"{name}.opening")
    project.close()


def check(folder: Path) -> None:
    """Ids are hashes of what is calculated from the rows, so a table of this id has the same cells to the bit."""
    for name, frame in [("late", LATE), ("flights", FLIGHTS)]:
        verdict = zkp.verify(
            folder / f"{name}.zkp", verifier="both", table=frame, opening=folder / f"{name}.opening"
        )
        print(verdict)
        if not verdict.valid or verdict.status != "proven":
            sys.exit(1)


os.environ.setdefault("ZKP_NB_DATA", str(Path(sys.argv[2], "data")))
print(f"=== {sys.argv[1]} on {platform.machine()}", flush=True)
{"make": make, "check": check}[sys.argv[1]](Path(sys.argv[2]))
