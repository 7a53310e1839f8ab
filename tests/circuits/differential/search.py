"""Compares random plans under every choice of the prover, and with DuckDB.

python -m tests.circuits.differential.search
"""

from __future__ import annotations

import argparse
import gc
import sys
import time
from collections import Counter, defaultdict

from tests.circuits.differential.choices import OPTIONS
from tests.circuits.differential.comparison import Verdict, compare
from tests.circuits.differential.generator import draw_case
from tests.circuits.differential.shrinking import shrink
from zkp_nb.circuits.plans.circuit import LATEST, LEAN

GRADES = ("exact", "weak", "refused", "false", "crashed")
WITNESS_SAMPLE = 10
"""One plan in this many has its witnesses checked against the recorded constraints, which doubles its time."""

MIN_AGREEING = 0.8
MIN_EXACT = {(subject, option): 0.15 for subject in OPTIONS for option in OPTIONS[subject]}
MIN_EXACT |= {("partitioned tables", 1): 0.15, ("partitioned tables", 2): 0.005}
"""The least shares of all plans. A search that compares fewer fails, as it could find nothing."""


class Report:
    def __init__(self):
        self.verdicts, self.grades, self.faults = Counter(), defaultdict(Counter), []

    def add(self, comparison):
        """Counts a plan once for each option that applies to it, with the best grade of the runs that took it."""
        self.verdicts[comparison.verdict] += 1
        grades = defaultdict(list)
        for choices, outcome in comparison.outcomes.items():
            options = [(subject, getattr(choices, subject)) for subject in comparison.subjects]
            for option in (
                [("partitioned tables", len(choices.partitioned))] if choices.partitioned else options
            ):
                grades[option].append(outcome.grade)
        for option in grades:
            self.grades[option][min(grades[option], key=GRADES.index)] += 1

    def shortfalls(self):
        """What too few plans were compared with."""
        plans = self.verdicts.total()
        rare = [option for option in MIN_EXACT if self.grades[option]["exact"] < MIN_EXACT[option] * plans]
        return rare + ["DuckDB"] * (self.verdicts[Verdict.AGREES] < MIN_AGREEING * plans)

    def __str__(self):
        lines = [f"{self.verdicts[verdict]:6} {verdict}" for verdict in Verdict]
        lines.append(" " * 24 + "".join(f"{grade:>9}" for grade in GRADES))
        for subject, option in MIN_EXACT:
            counts = "".join(f"{self.grades[subject, option][grade]:9}" for grade in GRADES)
            lines.append(f"{subject}: {option}".ljust(24) + counts)
        return "\n".join(lines)


def search(seeds, version=None):
    """Compares the case of each seed, and prints a reduced case for each fault. By default two versions alternate."""
    report = Report()
    for seed in seeds:
        case = draw_case(seed)
        options = {
            "version": version or (LATEST, LEAN)[seed % 2],
            "checks_witness": seed // 2 % WITNESS_SAMPLE == 0,
        }
        report.add(comparison := compare(case, **options))
        if comparison.verdict in (Verdict.ROUNDING, Verdict.TIES):  # No proof backs these explanations.
            print(f"Seed {seed}: {comparison.verdict}", flush=True)
        if comparison.is_fault:
            report.faults.append(seed)
            print(
                f"Seed {seed}: {comparison.verdict}",
                *shrink(case, comparison, **options),
                sep="\n",
                flush=True,
            )
    return report


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=0, help="of the first plan")
    parser.add_argument("--plans", type=int, default=5000)
    parser.add_argument("--version", type=int, help="of the lowering; by default 4 and 5 in turn")
    arguments = parser.parse_args()
    gc.freeze()  # With the default settings, the collector scans the imported modules again and again.
    gc.set_threshold(20_000)
    report = search(range(arguments.seed, arguments.seed + arguments.plans), arguments.version)
    print(report, f"{arguments.plans} plans in {time.process_time():.0f} CPU seconds", sep="\n")
    if report.faults:
        sys.exit(f"Faults at the seeds {report.faults}")
    if report.shortfalls():
        sys.exit(f"Too few plans were compared with {report.shortfalls()}")


if __name__ == "__main__":
    main()
