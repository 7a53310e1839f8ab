"""Measures `df.zkp.prove()` for 17 ordinary steps on a made-up table of nine columns.

    python benchmarks/ordinary_steps.py --rows 1000000 --runs 3 [--baseline CHECKOUT] [STEP ...]

A step's time covers the commitment of its result, its proof with any type proofs, and logging them. Its input is
committed before, and the trusted setup is loaded. Each run is a new process, and the run with the median processor time
counts. CHECKOUT needs its native module built in place, and runs in turns with this one.
"""

from __future__ import annotations

import argparse
import json
import resource
import time
from typing import Final

import numpy as np
import pandas as pd
from checkouts import parse_options, print_table
from proof_sizes import proof_size

from zkp_nb.cli.benchmark.workloads import new_shell

STEPS: Final = {
    "filter": "df[df.age >= 18]",
    "dropna": "df.dropna()",
    "fillna": 'df.fillna({"score": 0})',
    "fill_mean": "df.assign(score=df.score.fillna(df.score.mean()))",
    "int_col": "df.assign(k=df.visits * 12)",
    "float_col": "df.assign(k=df.income * 12)",
    "ratio": "df.assign(k=df.income / df.age)",
    "standardise": "df.assign(k=(df.income - df.income.mean()) / df.income.std())",
    "year": "df.assign(k=df.day.dt.year)",
    "lower": "df.assign(state=df.state.str.lower())",
    "cut": "df.assign(k=pd.cut(df.age, [0, 30, 60, 100], labels=False))",
    "dummies": 'pd.get_dummies(df, columns=["state"])',
    "group": 'df.groupby("state", as_index=False).income.mean()',
    "dedupe": 'df.drop_duplicates("household")',
    "sort": 'df.sort_values("income", kind="stable")',
    "join": 'df.merge(homes, on="household")',
    "sample": "df.sample(frac=0.8, random_state=1)",
}

COLUMNS: Final = {
    "Wall (s)": "{wall:.1f}",
    "CPU (s)": "{cpu:.1f}",
    "Proof bytes": "{bytes:,}",
    "Peak memory (MiB)": "{memory:,.0f}",
    "Exact": "{exact}",
}


def made_up_tables(rows: int) -> dict[str, pd.DataFrame]:
    """People and their homes, by the names that the steps use."""
    random = np.random.default_rng(1)
    households = rows // 3
    people = pd.DataFrame({"id": np.arange(rows)})
    people["age"] = random.integers(15, 90, rows)
    people["income"] = random.integers(0, 10**7, rows) / 100
    people["state"] = random.choice(["CA", "NY", "TX", "WA"], rows)
    people["score"] = random.normal(size=rows)
    people["day"] = pd.Timestamp("2020-01-01") + pd.to_timedelta(random.integers(0, 900, rows), unit="D")
    people["member"] = random.random(rows) < 0.3
    people["visits"] = random.integers(0, 50, rows)
    people["household"] = random.integers(0, households, rows)
    people.loc[random.random(rows) < 0.05, "score"] = np.nan
    homes = pd.DataFrame({"household": np.arange(households), "rooms": random.integers(1, 7, households)})
    return {"df": people, "homes": homes}


def measure(step: str, rows: int) -> dict[str, object]:
    """Proves a step in this process."""
    run = new_shell(made_up_tables(rows), rows)
    run("import pandas as pd\ndf.zkp.commit()")
    run(f"result = {STEPS[step]}")
    started = time.perf_counter()
    busy = time.process_time()
    receipt = run("result.zkp.prove()")
    wall = time.perf_counter() - started
    cpu = time.process_time() - busy
    memory = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1024
    verdict = receipt.verify()
    if not verdict.ok:
        raise SystemExit(f"The step was not proven: {receipt}")
    size = proof_size([receipt.file]).total_bytes
    return {
        "wall": wall,
        "cpu": cpu,
        "memory": memory,
        "bytes": size,
        "exact": "yes" if verdict.exact else "no",
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--rows", type=int, default=1_000_000)
    parser.add_argument("--here", action="store_true", help=argparse.SUPPRESS)
    options = parse_options(parser, STEPS)
    if options.here:
        print(json.dumps(measure(options.cases[0], options.rows)))
    else:
        print_table(options, COLUMNS, __file__, "--rows", str(options.rows), "--here")


if __name__ == "__main__":
    main()
