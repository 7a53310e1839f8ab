"""Times the same work in a young project and in an old one.

    python benchmarks/old_project.py [--nights 10 2000] [--setting NUMBER ...] [--folder FOLDER]
    python benchmarks/old_project.py --steps 100 3000 [--folder FOLDER]

Each night commits a new source with the same columns, and proves a filter. The four settings are equal and growing
numbers of rows, without a server and with one. With --steps, all steps come from one signed source instead.

The proofs are real. Making them takes minutes, so name a folder to use the projects again. Each time is the median
processor time of new kernels, without that of the server. Needs Linux.
"""

from __future__ import annotations

import argparse
import json
import shutil
import sys
from collections.abc import Sequence
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from typing import Final

from nights import SETTINGS, Setting, aged_project, measure_night, project_megabytes
from processes import run_cells, run_in

STEPS_PER_KERNEL: Final = 100

LOAD: Final = "%load_ext zkp_nb\nimport numpy as np, pandas as pd, zkp_nb as zkp"
WRITE: Final = (
    "columns = {name: np.random.default_rng(ord(name)).permutation(400) for name in 'abc'}\n"
    "pd.DataFrame(columns).to_csv('source.csv', index=False)"
)
READ: Final = "f0 = pd.read_csv('source.csv')"
TRACK: Final = "%zkp_track on"
WAIT: Final = "%zkp_track wait"


def steps_from(first: int, count: int) -> list[str]:
    """Returns cells that make chains of ten steps. Each number from `first` on gives another frame."""
    cells = []
    for number in range(first, first + count):
        parent, child = f"f{number % 10}", f"f{number % 10 + 1}"
        if number % 2:
            cells.append(f"{child} = {parent}[{parent}.a != {number % 10}]")
        else:
            cells.append(f"{child} = {parent}.assign(b={parent}.b + {number + 1})")
    return cells


TIMED: Final = {
    "Recognising the source": [READ, WAIT],
    "Recognising its ten steps": [*steps_from(0, 10), WAIT],
    "Drawing the notebook's graph": ["graph = %zkp_graph\ngraph._repr_mimebundle_()"],
    "Proving a new step": ["new = f0[f0.c > 7]", WAIT],
    "Its card": ["get_ipython().display_formatter.format(new.zkp.prove())"],
    "The source's card": ["get_ipython().display_formatter.format(f0.zkp.commit().receipt)"],
    "Delivering the tenth frame": ["zkp.deliver('out', f10=f10)"],
}


def begin_project(work: Path) -> None:
    """Has the source signed."""
    zkp = (sys.executable, "-m", "zkp_nb")
    run_cells(work / "author", LOAD, WRITE, READ, "zkp.request_signature(f0, out='../f0.request')")
    run_in(work / "editor", *zkp, "key", "create", "editor@example.org")
    run_in(work / "editor", *zkp, "sign", "../f0.request", "--statement", "Compared", "--yes")
    run_in(work / "author", *zkp, "adopt", "../f0.signed")


def project_with(steps: int, work: Path) -> Path:
    """Returns a project with that many steps. It continues the largest smaller one."""
    sizes = [int(folder.name) for folder in work.glob("[0-9]*") if int(folder.name) <= steps]
    logged = max(sizes, default=0)
    if logged < steps:
        growing = work / "author"
        if sizes:
            shutil.rmtree(growing, ignore_errors=True)
            shutil.copytree(work / str(logged), growing)
        else:
            begin_project(work)
        for first in range(logged, steps, STEPS_PER_KERNEL):
            run_cells(
                growing, LOAD, TRACK, READ, *steps_from(first, min(STEPS_PER_KERNEL, steps - first)), WAIT
            )
        growing.rename(work / str(steps))
    return work / str(steps)


def measure(project: Path) -> dict[str, float]:
    """Runs the notebook on a copy of a project, and returns the processor time of each part."""
    cells = [LOAD, TRACK, "import json, time\nseconds = {}"]
    for name, timed in TIMED.items():
        cells += [
            "started = time.process_time()",
            *timed,
            f"seconds[{name!r}] = time.process_time() - started",
        ]
    with TemporaryDirectory(prefix="zkp-bench-") as scratch:
        copy = shutil.copytree(project, Path(scratch, "author"))
        output = run_cells(copy, *cells, "print(json.dumps(seconds))").output
    seconds: dict[str, float] = json.loads(output.splitlines()[-1])
    return seconds


def print_steps(sizes: Sequence[int], work: Path, repeats: int) -> None:
    """Prints the times of a notebook in projects with so many steps."""
    projects = [project_with(steps, work) for steps in sizes]
    turns = [[measure(project) for project in projects] for _ in range(repeats)]
    print("| CPU (s) |", *(f"{steps:,} steps |" for steps in sizes))
    print("|---|" + "---:|" * len(projects))
    for name in TIMED:
        medians = (median(run[name] for run in runs) for runs in zip(*turns, strict=True))
        print(f"| {name} |", *(f"{seconds:.3f} |" for seconds in medians))


def print_nights(setting: Setting, ages: Sequence[int], work: Path, repeats: int) -> None:
    """Prints the times and the requests of a night in projects of some ages."""
    projects = [aged_project(setting, nights, work) for nights in ages]
    turns = [[measure_night(setting, project) for project in projects] for _ in range(repeats)]
    print(f"\n| {setting.title}: CPU (s), requests |", *(f"After {nights:,} nights |" for nights in ages))
    print("|---|" + "---:|" * len(projects))
    for name in turns[0][0]:
        cells = []
        for runs in zip(*turns, strict=True):
            seconds = median(run[name].seconds for run in runs)
            cells.append(f"{seconds:.3f}, {max(run[name].requests for run in runs)} |")
        print(f"| {name} |", *cells)
    print("| The project's folder (MB) |", *(f"{project_megabytes(project):.1f} |" for project in projects))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--nights", type=int, nargs="+", default=[10, 2000])
    parser.add_argument("--setting", type=int, nargs="+", choices=range(len(SETTINGS)))
    parser.add_argument("--steps", type=int, nargs="+", default=[])
    parser.add_argument("--runs", type=int, default=3, help="measurements of each project")
    parser.add_argument("--folder", type=Path)
    options = parser.parse_args()
    if any(steps <= 0 or steps % 10 for steps in options.steps):
        parser.error("Each number of steps is a positive multiple of 10.")
    with TemporaryDirectory(prefix="zkp-bench-") as scratch:
        work = (options.folder or Path(scratch)).absolute()
        work.mkdir(parents=True, exist_ok=True)
        if options.steps:
            print_steps(options.steps, work, options.runs)
            return
        for number in options.setting or range(len(SETTINGS)):
            print_nights(SETTINGS[number], options.nights, work, options.runs)


if __name__ == "__main__":
    main()
