"""Measures the whole job on a made-up CSV file, from the request for a signature to the reader's check.

    python benchmarks/whole_job.py --rows 1000000 [--runs 3]

Each stage is a new process, and each party starts with empty folders. Of several runs, each stage's median by processor
time counts. Needs Linux and scikit-learn.
"""

from __future__ import annotations

import argparse
import sys
from multiprocessing import Pool
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from processes import Run, run_cells, run_in, total_of

LOAD: Final = "%load_ext zkp_nb\nimport zkp_nb as zkp"
TRACK: Final = f"{LOAD}\n%zkp_track on"
READ: Final = 'import pandas as pd\ncustomers = pd.read_csv("../customers.csv")'
STEPS: Final = (
    'clean = customers.drop_duplicates("id")',
    "clean = clean[clean.age >= 18]",
    "clean = clean.assign(state=clean.state.str.upper(), score=clean.score.fillna(0))",
    "clean = clean.assign(per_visit=clean.income / (clean.visits + 1))",
    'features = pd.get_dummies(clean.drop(columns="id"), columns=["state"])',
    "from sklearn.model_selection import train_test_split\n"
    "train, test = train_test_split(features, random_state=0)",
)
SAVE: Final = 'train.to_parquet("train.parquet", index=False)\ntest.to_parquet("test.parquet", index=False)'
DELIVER: Final = 'zkp.deliver("../out", train=train, test=test)'
RECEIVE: Final = 'import pandas as pd\ntrain = pd.read_parquet("../out/train.parquet")'
WAIT: Final = "%zkp_track wait"

PLAIN: Final = "The notebook without zkp_nb"
COLLEAGUE: Final = "A colleague's first cell"


def write_customers(file: Path, rows: int) -> None:
    """Writes seven columns, with some duplicate ids and missing scores."""
    import numpy as np
    import pandas as pd

    random = np.random.default_rng(3)
    columns = {
        "id": random.integers(0, rows * 20, rows),
        "age": random.integers(15, 90, rows),
        "income": random.integers(10**5, 10**7, rows) / 100,
        "state": random.choice(["ca", "NY", "tx", "WA"], rows),
        "score": np.where(random.random(rows) < 0.05, np.nan, random.normal(size=rows).round(3)),
        "visits": random.integers(0, 50, rows),
        "left": (random.random(rows) < 0.2).astype(int),
    }
    pd.DataFrame(columns).to_csv(file, index=False)


def measure_job(work: Path) -> dict[str, Run]:
    """Runs all stages in a folder that holds the CSV file. Exits unless the reader confirms the delivery."""

    def zkp(party: str, *arguments: str) -> Run:
        return run_in(work / party, sys.executable, "-m", "zkp_nb", *arguments)

    def notebook(party: str, *cells: str) -> Run:
        return run_cells(work / party, *cells)

    key = zkp("editor", "key", "create", "editor@example.org").output.strip()
    request = 'zkp.request_signature(customers, out="../customers.request")'
    signing = ("--compare", "../customers.csv", "--statement", "Compared", "--yes")
    accepted = ("--allow", "authors-numbers")  # The 0 of `fillna`, and the 1 in `visits + 1`.
    return {
        PLAIN: notebook("plain", READ, *STEPS, SAVE),
        "`request_signature`": notebook("author", LOAD, READ, request),
        "`zkp sign --compare`": zkp("editor", "sign", "../customers.request", *signing),
        "`zkp adopt`": zkp("author", "adopt", "../customers.signed"),
        "The tracked notebook, with `deliver`": notebook("author", TRACK, READ, *STEPS, DELIVER),
        "The same again, in a new kernel": notebook("author", TRACK, READ, *STEPS, DELIVER),
        "`zkp check`": zkp("reader", "check", "../out", "--signer", key, *accepted),
        COLLEAGUE: notebook("colleague", TRACK, RECEIVE, WAIT),
    }


def measure_once(rows: int) -> tuple[dict[str, Run], dict[str, int]]:
    """Returns the stages of a job in a new folder, and the bytes of each file that its parties send."""
    with TemporaryDirectory(prefix="zkp-bench-") as folder:
        work = Path(folder)
        with Pool(1) as pool:  # Otherwise each command would inherit the peak memory of this process.
            pool.apply(write_customers, (work / "customers.csv", rows))
        stages = measure_job(work)
        files = [*sorted(work.glob("customers.*")), *sorted(work.glob("out/*"))]
        return stages, {file.relative_to(work).as_posix(): file.stat().st_size for file in files}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--rows", type=int, default=1_000_000)
    parser.add_argument("--runs", type=int, default=1)
    options = parser.parse_args()
    jobs, sizes = zip(*(measure_once(options.rows) for _ in range(options.runs)), strict=True)
    stages = {name: sorted(job[name] for job in jobs)[options.runs // 2] for name in jobs[0]}
    plain = stages.pop(PLAIN)
    colleague = stages.pop(COLLEAGUE)
    table = {PLAIN: plain, **stages, "The whole job": total_of(stages.values()), COLLEAGUE: colleague}
    print("| Stage | Wall (s) | CPU (s) | Plain runs | Peak memory (MiB) |\n|---|---:|---:|---:|---:|")
    for name, run in table.items():
        print(f"| {name} | {run.wall:.1f} | {run.cpu:.1f} | {run.cpu / plain.cpu:.1f} | {run.mebibytes:,} |")
    print("\n| File | Bytes |\n|---|---:|")
    for name, size in sizes[0].items():
        print(f"| `{name}` | {size:,} |")


if __name__ == "__main__":
    main()
