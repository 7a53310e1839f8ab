"""Cost over rows: `zkp bench` at several sizes, as a table and a plot.

    python benchmarks/scaling.py --rows 1000 10000 100000 1000000 10000000
    python benchmarks/scaling.py --rows 1000000 10000000 --all --out folder

Each statement is measured at each size, `--runs` times. The table has the fastest run
and its ratio to the previous size.

Ten million rows take ten gigabytes of memory, a trusted setup of one gigabyte, and minutes.
Needs matplotlib (`pip install -e '.[bench]'`). Every figure is of this machine, in this run.
"""

from __future__ import annotations

import argparse
from itertools import pairwise
from pathlib import Path

from matplotlib.figure import Figure
from performance import Line, machine, measure

from zkp_nb.cli.benchmark.cases import CASES

STATEMENTS = ("sum", "variance", "same_rows", "filter", "unique")
"""The statements in the plot."""


def write_table(lines: list[Line], path: Path) -> None:
    """Markdown, a row for each statement and size."""
    rows = []
    for before, line in pairwise([None, *lines]):
        same = before is not None and before["statement"] == line["statement"]
        times = f"{line['prove_s'] / before['prove_s']:.1f}" if same else ""
        rows.append(
            f"| {line['statement']} | {line['rows']:,} | {line['commit_s']:.3f} | {line['prove_s']:.3f} | {times} | "
            f"{1000 * line['verify_s']:.1f} | {line['proof_bytes']} | {line['peak_memory'] / 2**20:,.0f} |"
        )
    titles = ("statement", "rows", "commit s", "prove s", "times", "verify ms", "proof bytes", "peak MiB")
    head = f"| {' | '.join(titles)} |\n{'|---' * len(titles)}|"
    path.write_text("\n".join([head, *rows, "", f"Measured on {machine()}.", ""]))


def draw(lines: list[Line], path: Path) -> None:
    """Proving time and peak memory over rows, both axes logarithmic."""
    figure = Figure(figsize=(10, 4), layout="constrained")
    time, memory = figure.subplots(1, 2)
    for name in STATEMENTS:
        own = [line for line in lines if line["statement"] == name]
        sizes = [line["rows"] for line in own]
        time.loglog(sizes, [line["prove_s"] for line in own], marker="o", label=name)
        memory.loglog(sizes, [line["peak_memory"] / 2**20 for line in own], marker="o", label=name)
    time.set(xlabel="rows", ylabel="proving, seconds", title="time")
    memory.set(xlabel="rows", ylabel="peak memory, MiB", title="memory")
    time.legend()
    for axis in (time, memory):
        axis.grid(visible=True, alpha=0.3)
    figure.savefig(path, metadata={"Date": None})


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--rows", type=int, nargs="+", default=[10**power for power in range(3, 8)])
    parser.add_argument("--out", type=Path, default=Path("dist/scaling"), help="folder for table and plot")
    parser.add_argument("--all", action="store_true", help="every statement, not only those of the plot")
    parser.add_argument("--runs", type=int, default=1, help="how often each line is measured")
    given = parser.parse_args()
    names = tuple(CASES) if given.all else STATEMENTS
    lines = measure(given.rows, names, given.runs)
    given.out.mkdir(parents=True, exist_ok=True)
    write_table(lines, given.out / "scaling.md")
    draw(lines, given.out / "scaling.svg")


if __name__ == "__main__":
    main()
