"""Measures the README's four commands on a made-up payroll, and optionally a gnark circuit for the same figures.

    python benchmarks/pay_gap.py --rows 1000000 [--gnark]

Each command is a new process. Each party starts with an empty cache, so it checks and installs the setup.
`--gnark` needs Go. Needs Linux.
"""

from __future__ import annotations

import argparse
import json
import shutil
import sys
from multiprocessing import Pool
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from processes import Run, run_in, total_of
from proof_sizes import proof_size

from zkp_nb.formats.bundles import open_bundle
from zkp_nb.formats.receipt import MAX_RECEIPT_BYTES, ReceiptFile

ROOT: Final = Path(__file__).resolve().parents[1]


def write_payroll(work: Path, rows: int) -> None:
    """Writes the provider's file, and the same rows as integers for gnark."""
    import numpy as np
    import pandas as pd

    random = np.random.default_rng(0)
    female, on_leave = random.random(rows) < 0.48, random.random(rows) < 0.05
    cents = (100 * (10 + random.lognormal(2.5 - 0.15 * female, 0.55)).clip(max=300)).round()
    columns = {
        "employee": range(rows),
        "sex": np.where(female, "F", "M"),
        "hourly_pay": cents / 100,
        "on_leave": on_leave,
    }
    pd.DataFrame(columns).to_csv(work / "provider/payroll.csv", index=False)
    np.savetxt(work / "integers.csv", np.column_stack([female, on_leave, cents]), "%d", ",")


def measure_route(work: Path, rows: int, runs: int) -> Run:
    """Prints a line for each command, and returns the median run of `zkp prove` with the setup installed."""

    def zkp(party: str, *arguments: str) -> Run:
        return run_in(work / party, sys.executable, "-m", "zkp_nb", *arguments)

    key = zkp("provider", "key", "create", "payroll@example.org").output.strip()
    method = ("--method", "../union/pay_gap.agreement")
    agree = zkp("union", "agree", "pay_gap.py", "--by", "Union", "--custodian", key, "--rows", str(rows))
    handover = zkp("provider", "handover", "payroll.csv", *method)
    first, *later = (zkp("employer", "prove", "../provider/payroll.handover") for _ in range(1 + runs))
    prove = sorted(later)[runs // 2]
    result = work / "employer/pay_gap.result"
    check = zkp("union", "check", str(result), *method)
    print("| Command | Wall (s) | CPU (s) | Peak memory (MiB) |\n|---|---:|---:|---:|")
    steps = {"`zkp agree`": agree, "`zkp handover`": handover, "`zkp prove`": first, "`zkp check`": check}
    steps["The whole job"] = total_of(steps.values())
    steps["`zkp prove` again"] = prove
    for name, run in steps.items():
        print(f"| {name} | {run.wall:.1f} | {run.cpu:.1f} | {run.mebibytes:,} |")
    print(f"\nThe agreement has {(work / 'union/pay_gap.agreement').stat().st_size:,} bytes.")
    with open_bundle(result) as bundle:
        files = {name: bundle.read(name, MAX_RECEIPT_BYTES) for name in bundle.names}
    receipts = [ReceiptFile.parse(content) for name, content in files.items() if name.endswith(".zkp")]
    size = proof_size(receipts)
    print(f"\nThe result has {result.stat().st_size:,} bytes.")
    print(
        f"Its {size.proofs} proofs take {size.total_bytes:,}, with {size.witness_bytes:,} of witness commitments."
    )
    print(*(content.decode() for name, content in files.items() if name.endswith(".csv")))
    return prove


def measure_gnark(work: Path, ours: Run) -> None:
    """Prints gnark's figures. Its time is that of proving alone, and its memory includes its setup."""
    run_in(ROOT / "benchmarks/peers/gnark", "go", "build", "-o", str(work / "peer"), ".")
    run = run_in(work, "./peer", "integers.csv", "pay_gap", "groth16")
    ratio = json.loads(run.output.splitlines()[-1])["cpu"] / ours.cpu
    print(
        f"gnark Groth16: {run.output}{ratio:.1f} times the processor time of `zkp prove`, and {run.mebibytes:,} MiB."
    )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--rows", type=int, default=1_000_000)
    parser.add_argument("--runs", type=int, default=3, help="of `zkp prove`, after the first")
    parser.add_argument("--gnark", action="store_true")
    options = parser.parse_args()
    with TemporaryDirectory(prefix="zkp-bench-") as folder:
        work = shutil.copytree(ROOT / "docs/examples/pay_gap", Path(folder, "work"))
        with Pool(1) as pool:  # Otherwise each command would inherit the peak memory of this process.
            pool.apply(write_payroll, (work, options.rows))
        ours = measure_route(work, options.rows, options.runs)
        if options.gnark:
            measure_gnark(work, ours)


if __name__ == "__main__":
    main()
