"""Runs a party's command as a new process, and measures it. Needs Linux."""

from __future__ import annotations

import os
import subprocess
import sys
import time
from collections.abc import Collection
from pathlib import Path
from typing import Final, NamedTuple

_SHELL: Final = """\
import sys
from IPython.core.interactiveshell import InteractiveShell
for cell in sys.argv[1:]:
    InteractiveShell.instance().run_cell(cell + "\\nNone", store_history=True).raise_error()
"""
_NOTEBOOK: Final = """\
import os, sys, zlib
from IPython.core.interactiveshell import InteractiveShell
os.environ["JPY_SESSION_NAME"] = os.path.abspath("notebook.ipynb")
for cell in sys.argv[1:]:
    cell_id = f"{zlib.crc32(cell.encode()):08x}"
    InteractiveShell.instance().run_cell(cell + "\\nNone", store_history=True, cell_id=cell_id).raise_error()
"""


class Run(NamedTuple):
    """A finished process. Runs sort by their processor time."""

    cpu: float
    wall: float
    mebibytes: int
    output: str


def run_in(folder: Path, *command: str) -> Run:
    """Runs a command as the party that owns the folder."""
    folder.mkdir(exist_ok=True)
    own = {"ZKP_NB_DATA": ".data", "ZKP_NB_PROJECT": ".zkp", "ZKP_NB_CACHE": ".cache"}
    started = time.perf_counter()
    with subprocess.Popen(
        command, cwd=folder, env=os.environ | own, stdout=subprocess.PIPE, text=True
    ) as process:
        assert process.stdout
        output = process.stdout.read()
        _, status, usage = os.wait4(process.pid, 0)
    if status:
        sys.exit(f"{' '.join(command)} failed.\n{output}")
    return Run(usage.ru_utime + usage.ru_stime, time.perf_counter() - started, usage.ru_maxrss >> 10, output)


def run_cells(folder: Path, *cells: str) -> Run:
    """Runs cells in a new IPython shell, as the party that owns the folder."""
    return run_in(folder, sys.executable, "-c", _SHELL, *cells)


def run_notebook(folder: Path, *cells: str) -> Run:
    """As `run_cells`, in a notebook with a name. Cells with the same code are runs of one cell."""
    return run_in(folder, sys.executable, "-c", _NOTEBOOK, *cells)


def total_of(runs: Collection[Run]) -> Run:
    """Returns the time and the peak memory of processes that run one after another."""
    cpu = sum(run.cpu for run in runs)
    wall = sum(run.wall for run in runs)
    return Run(cpu, wall, max(run.mebibytes for run in runs), "")
