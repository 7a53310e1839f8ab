"""Ages a project by nights, and measures one more night's work. `old_project.py` runs it."""

from __future__ import annotations

import json
import os
import shutil
import socket
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from typing import Final, NamedTuple

from processes import run_in, run_notebook

NIGHTS_PER_KERNEL: Final = 100
TIMED_RUNS: Final = 5

_LOAD: Final = """\
%load_ext zkp_nb
import json, time, httpx, numpy as np, pandas as pd, zkp_nb as zkp
from zkp_nb import cli

def write_sales(night):
    draw, rows = np.random.default_rng(night), 200 + night * {growth}
    columns = {{"shop": draw.choice(["north", "south"], rows), "amount": draw.integers(1, 999, rows)}}
    pd.DataFrame(columns).to_csv("sales.csv", index=False)
"""
_COUNT_REQUESTS: Final = """\
sent, send = [], httpx.Client.send
httpx.Client.send = lambda client, request, **options: sent.append(1) or send(client, request, **options)
costs = []
"""
_READ: Final = "sales = pd.read_csv('sales.csv')"
_FILTER: Final = "large = sales[sales.amount >= 100]"
_WAIT: Final = "%zkp_track wait"
_SCRIPT: Final = f"import pandas as pd\n{_READ}\n{_FILTER}\nlarge.to_csv('large.csv', index=False)\n"

_WITHOUT_TRACKING: Final = {
    "A commit": ["pd.read_csv('sales.csv').zkp.commit('sales')"],
    "`zkp.track()`": ["import job\njob.run()"],
    "`zkp run`": ["cli.run(['run', '-q', 'script.py'])"],
    "`zkp log`": ["cli.run(['log', '-n', '20'])"],
}
_WITH_TRACKING: Final = {
    "A tracked cell": [_READ, _FILTER, _WAIT],
    "A card": ["get_ipython().display_formatter.format(large.zkp.prove())"],
    "The notebook's graph": ["graph = %zkp_graph\ngraph._repr_mimebundle_()"],
    "`deliver`": ["zkp.deliver('out', large=large)"],
}
_JOB: Final = f"""\
import pandas as pd
import zkp_nb as zkp

@zkp.track()
def run():
    {_READ}
    {_FILTER}
    large.zkp.prove()
"""


class Setting(NamedTuple):
    """How a project ages. `growth` is the number of rows that each night's source has more than the last."""

    growth: int
    has_server: bool

    @property
    def title(self) -> str:
        return f"{'Growing' if self.growth else 'Equal'} rows, {'a' if self.has_server else 'no'} server"


class Cost(NamedTuple):
    """The processor seconds and the requests of an operation."""

    seconds: float
    requests: int


SETTINGS: Final = [Setting(growth, has_server) for has_server in (False, True) for growth in (0, 1)]


def aged_project(setting: Setting, nights: int, work: Path) -> Path:
    """Returns the folder of a project, and of its server, after some nights. It continues the oldest younger one."""
    work = work / setting.title
    ages = [int(folder.name) for folder in work.glob("[0-9]*") if int(folder.name) <= nights]
    age = max(ages, default=0)
    if age == nights:
        return work / str(nights)
    growing = work / "growing"
    shutil.rmtree(growing, ignore_errors=True)
    if ages:
        shutil.copytree(work / str(age), growing)
    growing.mkdir(parents=True, exist_ok=True)
    with connected(growing) if setting.has_server else nullcontext():
        for first in range(age, nights, NIGHTS_PER_KERNEL):
            cells = [_LOAD.format(growth=setting.growth), "%zkp_track on"]
            for night in range(first, min(first + NIGHTS_PER_KERNEL, nights)):
                cells += [f"write_sales({night})", _READ, _FILTER, _WAIT]
            run_notebook(growing / "author", *cells)
    return growing.rename(work / str(nights))


def measure_night(setting: Setting, project: Path) -> dict[str, Cost]:
    """Runs each operation on a new source, in a copy of a project, and returns the median of its later runs.

    The first runs also load the code and whatever a process reads once, so they are added up in a row of their own.
    """
    runs: dict[str, list[Cost]] = {}
    for operations, start in (_WITHOUT_TRACKING, ""), (_WITH_TRACKING, "%zkp_track on"):
        cells = [_LOAD.format(growth=setting.growth), _COUNT_REQUESTS, start]
        nights = iter(range(5_000, 6_000))  # Their sources have the same size at any age of the project.
        for _ in range(1 + TIMED_RUNS):
            if start:  # Each graph that an earlier run has shown would be redrawn for the tracked cell.
                cells.append("zkp.notebook.session.current_tracker().listeners.clear()")
            for name, timed in operations.items():
                if timed[0] == _READ or not start:
                    cells.append(f"write_sales({next(nights)})")
                cells.append("sent.clear(); started = time.process_time()")
                cells += [*timed, f"costs.append(({name!r}, time.process_time() - started, len(sent)))"]
        with TemporaryDirectory(prefix="zkp-bench-") as scratch:
            copy = shutil.copytree(project, Path(scratch, "copy"))
            (copy / "author/script.py").write_text(_SCRIPT)
            (copy / "author/job.py").write_text(_JOB)
            with connected(copy) if setting.has_server else nullcontext():
                output = run_notebook(copy / "author", *cells, "print(json.dumps(costs))").output
        for name, seconds, requests in json.loads(output.splitlines()[-1]):
            runs.setdefault(name, []).append(Cost(seconds, requests))
    costs = {
        name: Cost(median(run.seconds for run in later), max(run.requests for run in later))
        for name, (_, *later) in runs.items()
    }
    firsts = [first for first, *_ in runs.values()]
    total = Cost(sum(run.seconds for run in firsts), sum(run.requests for run in firsts))
    return costs | {"The first run of each, together": total}


def project_megabytes(project: Path) -> float:
    """Returns the size of the project's own folder."""
    return sum(file.stat().st_size for file in (project / "author/.zkp").rglob("*") if file.is_file()) / 1e6


@contextmanager
def connected(folder: Path) -> Iterator[None]:
    """Runs the server of a project, and names it to the processes that start meanwhile."""
    zkp, node, key_file = (sys.executable, "-m", "zkp_nb"), folder / "node", folder / "key"
    if not key_file.exists():
        made = run_in(node, *zkp, "keys", "create", "job", "--role", "reader", "--role", "submitter").output
        key_file.write_text(next(word for word in made.split() if word.startswith("zkp_")))
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        address = probe.getsockname()
    variables = {
        "ZKP_LEDGER_BIND_ADDRESS": f"127.0.0.1:{address[1]}",
        "ZKP_LEDGER_PROMETHEUS_PORT": "0",
        "ZKP_LEDGER_SECURITY__RATE_LIMIT_REQUESTS_PER_MINUTE": "1000000",
        "ZKP_NB_DATA": ".data",
        "ZKP_NB_CACHE": ".cache",
    }
    with subprocess.Popen(
        [*zkp, "serve"], cwd=node, env=os.environ | variables, stderr=subprocess.DEVNULL
    ) as server:
        try:
            _wait_for(server, address)
            os.environ.update(
                ZKP_NB_SERVER=f"http://127.0.0.1:{address[1]}", ZKP_NB_TOKEN=key_file.read_text()
            )
            yield
        finally:
            for name in "ZKP_NB_SERVER", "ZKP_NB_TOKEN":
                os.environ.pop(name, None)
            server.terminate()


def _wait_for(server: subprocess.Popen[bytes], address: tuple[str, int]) -> None:
    while server.poll() is None:
        with socket.socket() as probe:
            if probe.connect_ex(address) == 0:
                return
        time.sleep(0.2)
    sys.exit("The server did not start.")
