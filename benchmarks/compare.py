"""Runs workloads of `zkp bench` with this checkout and another one in turns, and prints a table of their times.

    python benchmarks/compare.py --baseline CHECKOUT --workload tpch:filter mixed --rows 1000000 --runs 3

CHECKOUT needs its native module built in place, as `maturin develop --release` does. Both checkouts run on the same
interpreter, libraries and table. The run with the least processor time counts.
"""

from __future__ import annotations

import argparse
import json
import sys
from dataclasses import asdict
from pathlib import Path

from performance import commit, machine

from zkp_nb.cli.benchmark.end_to_end import Timing, selected, table_file, timed
from zkp_nb.errors import ZkpError


def best_of(name: str, rows: int, runs: int, baseline: Path) -> tuple[Timing, Timing]:
    """The best timings of this checkout and of the baseline."""
    found: dict[Path | None, list[Timing]] = {None: [], baseline: []}
    with table_file(name, rows) as table:
        for _ in range(runs):
            for checkout, timings in found.items():
                timings.append(timed(name, table, checkout=checkout))
                print("baseline" if checkout else "this", json.dumps(asdict(timings[-1])), file=sys.stderr)
    ours, theirs = (min(timings, key=lambda each: each.cpu_s) for timings in found.values())
    return ours, theirs


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--baseline", type=Path, required=True, help="the root of the other checkout")
    parser.add_argument("--workload", nargs="+", default=["tpch:filter", "mixed"], help="as in `zkp bench`")
    parser.add_argument("--rows", type=int, default=1_000_000)
    parser.add_argument("--runs", type=int, default=3)
    given = parser.parse_args()
    names = selected(given.workload)
    options = f"--workload {' '.join(given.workload)} --rows {given.rows} --runs {given.runs}"
    lines = [
        f"- Commit: {commit()}",
        f"- Machine: {machine()}",
        f"- Command: `python benchmarks/compare.py --baseline CHECKOUT {options}`",
        "",
        "| Workload | Rows | Columns | Wall (s) | CPU (s) | Baseline wall (s) | Baseline CPU (s) | CPU ratio |",
        "|---|---:|---:|---:|---:|---:|---:|---:|",
    ]
    print(*lines, sep="\n")
    for name in names:
        ours, theirs = best_of(name, given.rows, given.runs, given.baseline.resolve())
        figures = (ours.wall_s, ours.cpu_s, theirs.wall_s, theirs.cpu_s, ours.cpu_s / theirs.cpu_s)
        cells = (f"`{name}`", f"{ours.rows:,}", str(ours.columns), *(f"{each:.2f}" for each in figures))
        print(f"| {' | '.join(cells)} |", flush=True)


if __name__ == "__main__":
    try:
        main()
    except ZkpError as error:
        sys.exit(f"Error: {error}")
