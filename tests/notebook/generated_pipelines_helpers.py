"""What test_generated_pipelines.py shares with other tests."""

from __future__ import annotations

import atexit
import os
from contextlib import contextmanager

import pandas as pd
from IPython.core.interactiveshell import InteractiveShell
from traitlets.config import Config

from tests.notebook.conftest import Notebook
from zkp_nb.notebook import session

FIRST_SEED, COUNT = map(int, os.environ.get("ZKP_NB_PIPELINES", "0:24").split(":"))

IMPORTS = """
import numpy as np, pandas as pd
from sklearn.model_selection import train_test_split
from sklearn.preprocessing import StandardScaler
"""

# Each makes NEW from OLD, and keeps the columns number, team, age and pay. LABEL is a label that OLD has.
FILTERS = ("NEW = OLD.dropna()", "NEW = OLD[OLD.age > 23]", "NEW = OLD.query('team != \"b\" or age < 50')")


def staff_table():
    rows = range(90)
    return pd.DataFrame(
        {
            "number": [7001 + row for row in rows],
            "team": ["abc"[row * row % 7 % 3] for row in rows],
            "age": [20 + row * 11 % 41 for row in rows],
            "pay": [None if row % 17 == 3 else 24_000 + row * 7919 % 40_000 for row in rows],
        }
    )


def thinned(frame):
    """A function of another module, whose code is not translated."""
    return frame[frame.number % 11 > 0]


@contextmanager
def kernel(folder, monkeypatch):
    """A new shell, which shares only the project in the folder with earlier ones."""
    folder.mkdir(exist_ok=True)
    monkeypatch.setenv("ZKP_NB_PROJECT", str(folder / "project"))
    monkeypatch.setenv("ZKP_NB_PUBLISH", "people")  # Some steps correct a cell.
    monkeypatch.chdir(folder)
    InteractiveShell.clear_instance()
    notebook = Notebook(InteractiveShell.instance(config=Config({"HistoryManager": {"enabled": False}})))
    notebook.set(staff_table=staff_table, thinned=thinned)
    try:
        yield notebook.begin("%load_ext zkp_nb").begin(IMPORTS)
    finally:
        notebook.run("%zkp_track off")
        session.close()
        atexit.unregister(notebook.shell.atexit_operations)
        InteractiveShell.clear_instance()
