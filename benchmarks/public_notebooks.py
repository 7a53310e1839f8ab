"""Takes notebooks through the README's four commands, and counts the shown results that are confirmed.

    python benchmarks/public_notebooks.py FOLDER... [--agree-only] [--keep NEW_FOLDER]

This RUNS the notebooks, so read them first. public_notebooks.tsv lists their sources. Needs Linux or macOS.
Each FOLDER, or each folder in it, has:

    dummy/        notebook.ipynb, its local modules, and a small sample of each data file
    real/         the same files, with another sample
    plain.ipynb   the notebook, executed in real/
    public.txt    optional: the files to pass to --public, one a line
    labels.json   {"aggregates": [0, 2, 1]}, the number of aggregate results that each code cell shows

An aggregate result is a displayed value, a print call or a panel of a plot with figures that summarise the data.
Row counts and info() count. Rows, scatter plots, distinct values, column names and types do not. A loop over a fixed
list counts for each iteration, and a loop over groups of the data counts once.

A cell is credited with at most its labelled number of results. A confirmed number is wrong if the same cell of
plain.ipynb does not show it. The numbers behind charts are not compared. The exit code is 1 if a step fails or a
number is wrong.
"""

from __future__ import annotations

import argparse
import json
import os
import resource
import shutil
import subprocess
import sys
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from typing import Final

import nbformat
from shown_numbers import confirmed_outputs, wrong_numbers

from zkp_nb.formats.bundles import MAX_READ_BYTES, METHOD, open_bundle

README_JOB: Final = Path(__file__).resolve().parents[1] / "docs/examples/pay_gap/union"
AGREEMENT: Final = "job.agreement"


class StepError(Exception):
    """A step failed. The message names it and gives the cause."""


@dataclass
class Outcome:
    """What became of one notebook. If a step fails, none of its results count as confirmed."""

    labelled: int
    confirmed: int = 0
    prepared: int = 0
    input_tables: int = 0
    agree_ratio: float | None = None
    failure: str = ""
    wrong: list[str] = field(default_factory=list)
    causes: Counter[str] = field(default_factory=Counter)
    notes: list[str] = field(default_factory=list)


class Parties:
    """Runs commands as the reader, the custodian or the analyst, who each have their own keys and cache."""

    def __init__(self, homes: Path, timeout: float, agree_options: Sequence[str]) -> None:
        self.homes = homes
        self.timeout = timeout
        self._further_options = agree_options

    @cached_property
    def agree_options(self) -> list[str]:
        """Those of every agreement. The first use creates the custodian's key."""
        key = self.run("custodian", self.homes, "key", "create", "custodian@example.org").strip()
        return [
            "--by=Reader",
            f"--custodian={key}",
            "--organisation=Acme Ltd",
            "--period=2026",
            *self._further_options,
        ]

    def run(self, party: str, folder: Path, step: str, *arguments: str | Path) -> str:
        """Runs `zkp STEP` in the folder, saves what it prints in STEP.log, and returns its standard output."""
        folder.mkdir(parents=True, exist_ok=True)
        environment = {name: value for name, value in os.environ.items() if not name.startswith("ZKP_NB_")}
        environment["ZKP_NB_DATA"] = str(self.homes / party / "data")
        environment["ZKP_NB_CACHE"] = str(self.homes / party / "cache")
        environment["ZKP_NB_PROJECT"] = str(folder / ".zkp")
        try:
            process = subprocess.run(
                [sys.executable, "-m", "zkp_nb", step, *arguments],
                cwd=folder,
                env=environment,
                stdin=subprocess.DEVNULL,
                capture_output=True,
                text=True,
                timeout=self.timeout,
                check=False,
            )
        except subprocess.TimeoutExpired:
            raise StepError(f"{step}: stopped after {self.timeout:g} s") from None
        log = process.stdout + process.stderr
        (folder / f"{step}.log").write_text(log, encoding="utf-8")
        if process.returncode:
            last_lines = "\n    ".join(log.strip().splitlines()[-8:])
            raise StepError(f"{step}: exit code {process.returncode}\n    {last_lines}")
        return process.stdout

    def agree(self, source: Path, folder: Path, *arguments: str) -> float:
        """Makes an agreement in a copy of the source folder, and returns the processor seconds that it took."""
        shutil.copytree(source, folder)
        started = child_seconds()
        self.run("reader", folder, "agree", *arguments, *self.agree_options, "--out", AGREEMENT)
        return child_seconds() - started

    def confirm(self, source: Path, work: Path, public: Sequence[str]) -> Path:
        """Hands over the source folder's tables, proves and checks. Returns the confirmed notebook's path."""
        agreement = work / "dummy" / AGREEMENT
        handover = work / "job.handover"
        result = work / "job.result"
        notebook = work / "confirmed.ipynb"
        files = (file for file in source.iterdir() if file.is_file() and file.suffix not in (".ipynb", ".py"))
        tables = sorted(file.name for file in files if file.name not in public)
        shutil.copytree(source, work / "real")
        self.run(
            "custodian",
            work / "real",
            "handover",
            *tables,
            "--method",
            agreement,
            "--out",
            handover,
            "--on-findings",
            "publish",
        )
        self.run("analyst", work / "proven", "prove", handover, "--out", result)
        self.run("reader", work / "checked", "check", result, "--method", agreement, "--notebook", notebook)
        return notebook


def child_seconds() -> float:
    """The processor time of all finished child processes."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def code_cells(path: Path, count: int) -> list[nbformat.NotebookNode]:
    """The code cells of a notebook, which must have that many."""
    cells = [cell for cell in nbformat.read(path, 4).cells if cell.cell_type == "code"]
    if len(cells) != count:
        raise StepError(f"compare: {path.name} has {len(cells)} code cells, and labels.json has {count}")
    return cells


def count_agreed(agreement: Path, labels: Sequence[int]) -> tuple[list[int], Counter[str]]:
    """Counts the labelled results of each cell that the method confirms, and the causes of the missing ones.

    The method lists a result in a loop over the data once, as the labels do. The confirmed notebook repeats it.
    """
    with open_bundle(agreement, "agreement") as bundle:
        method = json.loads(bundle.read(METHOD, MAX_READ_BYTES))
    cells = [cell for cell in method.get("notebook", {}).get("cells", []) if cell["kind"] == "code"]
    if len(cells) != len(labels):
        raise StepError(f"compare: the method has {len(cells)} code cells, and labels.json has {len(labels)}")
    counts = []
    causes: Counter[str] = Counter()
    for number, (cell, labelled) in enumerate(zip(cells, labels, strict=True), 1):
        results = [result for result in cell.get("results", []) if result["kind"] != "file"]
        statuses = Counter(result["status"] for result in results)
        counts.append(min(labelled, statuses["confirmed"]))
        reasons = [result.get("reason", "") for result in results if result["status"] == "unconfirmed"]
        reasons += [f"Withheld in code cell {number}."] * statuses["withheld"]
        reasons += [f"The method has fewer results than the labels in code cell {number}."] * labelled
        causes.update(reasons[: labelled - counts[-1]])
    return counts, causes


def run_notebook(job: Path, work: Path, parties: Parties, baseline: float, agree_only: bool) -> Outcome:
    """Takes one notebook through the steps. The baseline is the time to agree on the README's job."""
    labels = json.loads((job / "labels.json").read_bytes())["aggregates"]
    listing = job / "public.txt"
    public = listing.read_text(encoding="utf-8").splitlines() if listing.exists() else []
    outcome = Outcome(sum(labels))
    try:
        # Without --shown, a notebook that writes a table would publish only that table.
        options = ["--shown", *(f"--public={name}" for name in public if name)]
        seconds = parties.agree(job / "dummy", work / "dummy", "notebook.ipynb", *options)
        outcome.agree_ratio = seconds / baseline
        counts, outcome.causes = count_agreed(work / "dummy" / AGREEMENT, labels)
        if agree_only:
            outcome.confirmed = sum(counts)
            return outcome
        plain_cells = code_cells(job / "plain.ipynb", len(labels))
        confirmed_cells = code_cells(parties.confirm(job / "real", work, public), len(labels))
    except StepError as error:
        outcome.failure = str(error)
        return outcome
    for number, (count, cell, plain) in enumerate(zip(counts, confirmed_cells, plain_cells, strict=True), 1):
        if confirmed_outputs(cell):
            outcome.confirmed += count
        elif count:
            outcome.causes[f"Agreed, but missing from the confirmed notebook's code cell {number}."] += count
        if wrong := wrong_numbers(cell, plain):
            outcome.wrong.append(f"code cell {number}: {', '.join(wrong)}")
    return outcome


def print_outcome(name: str, outcome: Outcome, goal: str) -> None:
    """Prints a line for the notebook, and one for each of its problems."""
    state = f"no {goal}" if outcome.failure else goal
    ratio = (
        "" if outcome.agree_ratio is None else f", agree took {outcome.agree_ratio:.1f} times the README's"
    )
    print(f"{name}: {state}, {outcome.confirmed} of {outcome.labelled} aggregate results{ratio}")
    if outcome.prepared:
        print(f"  {outcome.prepared} more from prepared data")
    if outcome.input_tables:
        print(f"  {outcome.input_tables} more as input tables")
    if outcome.failure:
        print(f"  FAILED at {outcome.failure}")
    for wrong in outcome.wrong:
        print(f"  WRONG in {wrong}")
    for cause, count in outcome.causes.most_common():
        print(f"  {count} not confirmed: {cause}")
    for note in outcome.notes:
        print(f"  {note}")
    sys.stdout.flush()


def print_totals(outcomes: Sequence[Outcome], agree_only: bool) -> None:
    """Prints the figures for all notebooks together."""
    finished = sum(not outcome.failure for outcome in outcomes)
    confirmed = sum(outcome.confirmed for outcome in outcomes)
    labelled = sum(outcome.labelled for outcome in outcomes)
    fraction = f"{confirmed} of {labelled} aggregate results ({confirmed / max(labelled, 1):.1%})"
    if agree_only:
        print(f"\n{finished} of {len(outcomes)} gave an agreement, with {fraction}. Nothing was proven.")
    else:
        print(f"\n{finished} of {len(outcomes)} gave a confirmed notebook, with {fraction}.")
        if prepared := sum(outcome.prepared for outcome in outcomes):
            print(f"{prepared} more came from prepared data.")
        if tables := sum(outcome.input_tables for outcome in outcomes):
            print(f"{tables} more came as input tables.")
        shares = [(outcome.confirmed + outcome.prepared) / max(outcome.labelled, 1) for outcome in outcomes]
        print(f"The median notebook has proofs for {median(shares):.0%}, from files or from prepared data.")
        print(f"{sum(bool(outcome.wrong) for outcome in outcomes)} had a wrong number or mark.")
    if ratios := [outcome.agree_ratio for outcome in outcomes if outcome.agree_ratio is not None]:
        print(
            f"The slowest of {len(ratios)} agreements took {max(ratios):.1f} times as long as the README's."
        )


def time_readme_job(parties: Parties, work: Path) -> float:
    """Prints and returns the processor seconds of its agreement."""
    # The first run also compiles Python's modules, which would make every ratio look better.
    seconds = min(parties.agree(README_JOB, work / f"_readme_{run}", "pay_gap.py") for run in (1, 2))
    print(f"Agreeing on the README's job took {seconds:.1f} s of processor time.", flush=True)
    return seconds


def make_parser(description: str | None) -> argparse.ArgumentParser:
    """A parser for the folders, --timeout and --keep."""
    parser = argparse.ArgumentParser(
        description=description, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("folders", nargs="+", type=Path, metavar="FOLDER")
    parser.add_argument(
        "--timeout", type=float, default=600, help="elapsed seconds for each step (default: 600)"
    )
    parser.add_argument("--keep", type=Path, metavar="NEW_FOLDER", help="keep all files and logs here")
    return parser


def find_jobs(parser: argparse.ArgumentParser, options: argparse.Namespace) -> list[Path]:
    """The folder of each notebook."""
    jobs: list[Path] = []
    for folder in options.folders:
        label_files = [*folder.glob("labels.json")] or sorted(folder.glob("*/labels.json"))
        if not label_files:
            parser.error(f"Neither {folder} nor a folder in it has a labels.json.")
        jobs += [file.parent.resolve() for file in label_files]
    if len({job.name for job in jobs}) < len(jobs):
        parser.error("Two notebook folders have the same name. Run them separately.")
    if options.keep and options.keep.exists():
        parser.error(f"{options.keep} exists. Give --keep a new folder.")
    return jobs


def main() -> int:
    """Runs the README's job for its time, and then every notebook."""
    parser = make_parser(__doc__)
    parser.add_argument("--agree-only", action="store_true", help="stop after zkp agree")
    parser.add_argument("--rows", type=int, help="passed to zkp agree, also for the README's job")
    options = parser.parse_args()
    jobs = find_jobs(parser, options)
    outcomes = []
    with TemporaryDirectory() as scratch:
        work = Path(options.keep or scratch).resolve()
        try:
            parties = Parties(
                work / "_parties", options.timeout, [f"--rows={options.rows}"] if options.rows else []
            )
            baseline = time_readme_job(parties, work)
        except StepError as error:
            sys.exit(f"The README's job failed at {error}")
        for job in jobs:
            outcome = run_notebook(job, work / job.name, parties, baseline, options.agree_only)
            print_outcome(job.name, outcome, "agreement" if options.agree_only else "confirmed notebook")
            outcomes.append(outcome)
    print_totals(outcomes, options.agree_only)
    return int(any(outcome.failure or outcome.wrong for outcome in outcomes))


if __name__ == "__main__":
    sys.exit(main())
