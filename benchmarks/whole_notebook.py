"""Measures the four commands on a notebook with 25 results after a long preparation, beside plain pandas.

    python benchmarks/whole_notebook.py --rows 3000

Each command is a new process. Each party starts with an empty cache, so it checks and installs the setup. Needs Linux.
"""

from __future__ import annotations

import argparse
import csv
import sys
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory
from typing import Final

from pay_gap import Run, run_in

TOPICS: Final = ["pay", "hours", "manager", "safety"]

SCRIPT: Final = f"""\
import pandas as pd

people = pd.read_csv("survey.csv")
people["person"] = range(len(people))
people["band"] = pd.cut(people["age"], [0, 29, 44, 59, 120], labels=["to 29", "to 44", "to 59", "older"])
print(people["reference"].str.strip().count(), "people answered.")

ratings, raised = (
    people.rename(columns={{kind + "_" + topic: topic for topic in {TOPICS}}}).melt(
        id_vars="person", value_vars={TOPICS}, var_name="topic", value_name=kind
    )
    for kind in ("rating", "raised")
)
answers = ratings.merge(raised, on=["person", "topic"])
answers = answers.merge(people[["person", "sex", "grade", "band", "site", "weight", "wage"]], on="person")
assert len(answers) == 4 * len(people)
assert answers["rating"].between(1, 5).all()
answers["content"] = answers["rating"] >= 4
answers["weighted"] = answers["content"] * answers["weight"]

for key in ["topic", "sex", "grade", "band", "site", "raised"]:
    groups = answers.groupby(key, observed=True)
    print(groups["rating"].agg(["count", "mean"]).round(2))
    print((100 * groups["weighted"].sum() / groups["weight"].sum()).round(1))
    print(answers[answers["raised"] == "yes"].groupby(key, observed=True)["content"].mean().round(3))
    print(groups["wage"].median().round(3))
"""


def write_job(folder: Path, rows: int) -> None:
    """Writes the script, and a survey of made-up people."""
    random = Random(rows)
    people = [
        {
            "reference": f" R{number:06}",
            "sex": random.choice("FM"),
            "grade": random.choice("ABCDE"),
            "site": random.choice(["north", "south"]),
            "age": random.randrange(20, 66),
            "weight": random.randrange(50, 200) / 100,
            "wage": random.randrange(1100, 9000) / 100,
            **{f"rating_{topic}": random.randint(1, 5) for topic in TOPICS},
            **{f"raised_{topic}": random.choice(["yes", "no", "unsure"]) for topic in TOPICS},
        }
        for number in range(rows)
    ]
    folder.mkdir()
    (folder / "job.py").write_text(SCRIPT)
    with (folder / "survey.csv").open("w", newline="") as file:
        writer = csv.DictWriter(file, people[0])
        writer.writeheader()
        writer.writerows(people)


def measure_route(work: Path, rows: int) -> None:
    """Prints a line for each command."""

    def zkp(party: str, *arguments: str) -> Run:
        return run_in(work / party, sys.executable, "-m", "zkp_nb", *arguments)

    write_job(work / "reader", 200)
    write_job(work / "custodian", rows)
    key = zkp("custodian", "key", "create", "survey@example.org").output.strip()
    method = ("--method", "../reader/job.agreement")
    result = work / "analyst/job.result"
    runs = {
        "Plain pandas": run_in(work / "custodian", sys.executable, "job.py"),
        "`zkp agree`": zkp(
            "reader", "agree", "job.py", "--by", "Reader", "--custodian", key, "--rows", str(rows)
        ),
        "`zkp handover`": zkp("custodian", "handover", "survey.csv", *method, "--on-findings", "publish"),
        "`zkp prove`": zkp("analyst", "prove", "../custodian/survey.handover"),
        "`zkp check`": zkp("reader", "check", str(result), *method),
    }
    print("| Command | CPU (s) | Times pandas | Peak memory (MiB) |\n|---|---:|---:|---:|")
    for name, run in runs.items():
        print(f"| {name} | {run.cpu:.1f} | {run.cpu / runs['Plain pandas'].cpu:.0f} | {run.mebibytes:,} |")
    print(f"\nThe result has {result.stat().st_size:,} bytes.")
    print(*(line for line in runs["`zkp agree`"].output.splitlines() if "will be confirmed" in line))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--rows", type=int, default=3000)
    options = parser.parse_args()
    with TemporaryDirectory(prefix="zkp-bench-") as folder:
        measure_route(Path(folder), options.rows)


if __name__ == "__main__":
    main()
