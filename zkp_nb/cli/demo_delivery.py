"""The first job of `zkp demo`: delivers a split of the signed flights, and then tampers with its labels."""

from __future__ import annotations

import runpy
import shutil
from pathlib import Path
from typing import Final

import pyarrow.parquet as pq

from zkp_nb.notebook import session
from zkp_nb.notebook.scripts.blocks import tracking_script

FOLDER: Final = "training-set"
SCRIPT: Final = "prepare.py"
CODE: Final = f"""\
import pandas as pd
import zkp_nb as zkp

departures = pd.read_csv("departures.csv")
flown = departures.dropna(subset=["dep_delay"])
features = ["day", "carrier", "origin", "distance"]
X_train, y_train = flown.loc[flown.day <= 5, features], flown.dep_delay[flown.day <= 5]
X_test, y_test = flown.loc[flown.day > 5, features], flown.dep_delay[flown.day > 5]
zkp.deliver("{FOLDER}", X_train=X_train, y_train=y_train, X_test=X_test, y_test=y_test)
"""


def deliver_split() -> None:
    """Runs the `SCRIPT` of the working directory with tracking. `zkp run` would need a process of its own."""
    try:
        with tracking_script(lambda call, frame: None) as (_, follower), follower.following():
            runpy.run_path(str(Path(SCRIPT).absolute()))
    finally:
        session.close()


def write_reordered_copy(folder: Path) -> None:
    """Copies the delivery with its training labels sorted, so that they no longer belong to their rows."""
    shutil.copytree(FOLDER, folder)
    labels = folder / "y_train.parquet"
    pq.write_table(pq.read_table(labels).sort_by("dep_delay"), labels)
