"""The first job of `zkp demo`: delivers a split of the signed flights, and then tampers with its labels."""

from __future__ import annotations

import shutil
import subprocess
import sys
from pathlib import Path
from typing import Final

import pyarrow.parquet as pq

from zkp_nb.errors import ZkpError

FOLDER: Final = "training-set"
SCRIPT: Final = "prepare.py"
CODE: Final = f"""\
import pandas as pd
import zkp_nb as zkp

departures = pd.read_csv("departures.csv")
flown = departures.dropna(subset=["dep_delay"])
train, test = flown[flown.day <= 5], flown[flown.day > 5]
X_train, y_train = train[["day", "carrier", "origin", "distance"]], train.dep_delay
X_test, y_test = test[["day", "carrier", "origin", "distance"]], test.dep_delay
zkp.deliver("{FOLDER}", X_train=X_train, y_train=y_train, X_test=X_test, y_test=y_test)
"""


def deliver_split() -> None:
    """Runs the `SCRIPT` in the working directory. It gets a process of its own, since a process has one session."""
    command = [sys.executable, "-m", "zkp_nb", "run", SCRIPT]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode:
        raise ZkpError(f"The demo's script {SCRIPT} has failed.", why=done.stderr.strip())


def write_reordered_copy(folder: Path) -> None:
    """Copies the delivery with its training labels sorted, so that they no longer belong to their rows."""
    shutil.copytree(FOLDER, folder)
    labels = folder / "y_train.parquet"
    pq.write_table(pq.read_table(labels).sort_by("dep_delay"), labels)
