"""Times `zkp run` from its second night on, with a server that answers late.

    python benchmarks/distant_server.py [--delay 40] [--runs 3]

The script reads a CSV file, filters it, and saves a group-by. The client sleeps before each request, and each run is a
further night in a new process. To measure another build, put its checkout in PYTHONPATH. Needs Linux.
"""

from __future__ import annotations

import argparse
import json
import sys
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from nights import connected
from processes import Run, run_in

_SCRIPT: Final = """\
import pandas as pd
sales = pd.read_csv("sales.csv")
large = sales[sales.amount >= 100]
totals = large.groupby("shop", as_index=False).amount.sum()
totals.to_csv("totals.csv", index=False)
"""
_RUN: Final = """\
import json, sys, time, httpx
from zkp_nb import cli

paths, send, seconds = [], httpx.Client.send, float(sys.argv[1]) / 1000

def send_late(client, request, **options):
    paths.append(f"{request.method} {request.url.path}")
    time.sleep(seconds)
    return send(client, request, **options)

httpx.Client.send = send_late
code = cli.run(["run", "-q", "script.py"])
print(json.dumps(paths))
sys.exit(code)
"""


def run_night(author: Path, night: int, delay: float) -> tuple[Run, list[str]]:
    """Runs the script on a new source, and returns the process and its requests."""
    rows = (f"{('north', 'south')[row % 2]},{(row * 37 + night) % 999}" for row in range(200))
    (author / "sales.csv").write_text("\n".join(["shop,amount", *rows, ""]))
    run = run_in(author, sys.executable, "-c", _RUN, str(delay))
    return run, json.loads(run.output.splitlines()[-1])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--delay", type=float, default=40, help="milliseconds that are added to each request")
    parser.add_argument("--runs", type=int, default=3, choices=range(1, 100), metavar="N")
    parser.add_argument("--list", action="store_true", help="also print the requests of the last run")
    options = parser.parse_args()
    with TemporaryDirectory(prefix="zkp-bench-") as scratch, connected(Path(scratch)):
        author = Path(scratch, "author")
        author.mkdir()
        (author / "script.py").write_text(_SCRIPT)
        run_night(author, 0, 0)
        nights = [run_night(author, night, options.delay) for night in range(1, options.runs + 1)]
    print("| Night | Requests | Wall time (s) | CPU (s) |\n|---:|---:|---:|---:|")
    for night, (run, paths) in enumerate(nights, 2):
        print(f"| {night} | {len(paths)} | {run.wall:.2f} | {run.cpu:.2f} |")
    if options.list:
        print("", *nights[-1][1], sep="\n")


if __name__ == "__main__":
    main()
