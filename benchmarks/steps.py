"""Measures whole steps as a notebook runs them: wall time, processor time, memory, and the bytes of all proofs.

    python benchmarks/steps.py --rows 1000000 --runs 3 [--baseline CHECKOUT] [STEP ...]

A step commits TPC-H's lineitem table and proves one result. Each run is a new process, and the run with the median
processor time counts. CHECKOUT needs its native module built in place, and runs in turns with this one.
"""

from __future__ import annotations

import argparse
import json
import resource
import time
from pathlib import Path
from typing import Final

import pandas as pd
from checkouts import parse_options, print_table
from proof_sizes import proof_size

import zkp_nb as zkp
from zkp_nb.cli.benchmark.end_to_end import WORKLOADS, table_file
from zkp_nb.cli.benchmark.workloads import NOTEBOOK, check, new_shell

_QUERIES: Final = {name: WORKLOADS[f"tpch:{name}"].arguments[0] for name in ("q6", "q1")}
_PROVE: Final = ("%zkp_commit lineitem", "%zkp_prove out")

STEPS: Final[dict[str, tuple[str, tuple[str, ...]]]] = {
    "filter": ("out = lineitem[lineitem.l_quantity < 24]", _PROVE),
    **{name: (f'out = zkp.sql("""{text}""")', _PROVE) for name, text in _QUERIES.items()},
    **{f"{name}:variable": (f"out = zkp.sql(queries['{name}'])", _PROVE) for name in _QUERIES},
    "join": (
        "import pandas as pd\nfees = pd.DataFrame({'l_linenumber': range(1, 8), 'fee': range(10, 80, 10)})\n"
        "out = lineitem.merge(fees, on='l_linenumber')",
        ("%zkp_commit fees", *_PROVE),
    ),
    "notebook": (
        "load = lineitem.copy\ndel lineitem",
        ("%zkp_track on", *NOTEBOOK, "%zkp_track wait", "%zkp_prove by_line"),
    ),
}
"""For each step, a cell that is not timed, and those that are. The last one returns a receipt."""


def measure(step: str, table: Path) -> dict[str, float]:
    """Runs a step in this process."""
    frame, (setup, cells) = pd.read_parquet(table), STEPS[step]
    run = new_shell({"lineitem": frame, "queries": _QUERIES}, len(frame))
    run(setup)
    project = zkp.Project.open()
    first, started, busy = project.ledger.size, time.perf_counter(), time.process_time()
    results = [*map(run, cells)]
    wall, cpu = time.perf_counter() - started, time.process_time() - busy
    check(results[-1])
    receipts = [project.receipt(line.index) for line in project.log(100_000) if line.index >= first]
    size = proof_size([receipt.file for receipt in receipts])
    memory = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1024
    return {"wall": wall, "cpu": cpu, "memory": memory, "proofs": size.proofs, "bytes": size.total_bytes}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--rows", type=int, default=1_000_000)
    parser.add_argument("--table", type=Path, help=argparse.SUPPRESS)
    options = parse_options(parser, STEPS)
    if options.table:
        print(json.dumps(measure(options.cases[0], options.table)))
        return
    columns = {
        "Wall (s)": "{wall:.1f}",
        "CPU (s)": "{cpu:.1f}",
        "Peak memory (MiB)": "{memory:,.0f}",
        "Proofs": "{proofs}",
        "Proof bytes": "{bytes:,}",
    }
    with table_file("notebook", options.rows) as table:
        print_table(options, columns, __file__, "--table", str(table))


if __name__ == "__main__":
    main()
