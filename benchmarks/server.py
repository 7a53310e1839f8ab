"""Measures a single node's processor time per entry, and its entries a second.

    python benchmarks/server.py [--baseline CHECKOUT]

Each build runs `zkp serve` on SQLite with default settings, except for the rate limit. The builds take turns in each
round, and the medians are printed. The load is copies of a real dataset record and a real filter proof, made by the
build under test. The copies differ in a name, so each is a new entry and its proof is verified again; the type
proofs that it carries are verified once, as for any further statement about the same table.
"""

from __future__ import annotations

import argparse
import http.client
import itertools
import json
import os
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import psutil

PROVE = """
import sys, pandas as pd, zkp_nb as zkp
project = zkp.Project.connect(*sys.argv[1:])
loans = pd.DataFrame({"age": [18 + n % 60 for n in range(1000)], "income": range(1000)})
project.commit(loans, "loans")
project.prove(loans[loans.age >= 40], [zkp.filter("age >= 40")], name="older", parents=[loans])
"""

_numbers = itertools.count()


@dataclass
class Node:
    """A running node."""

    port: int
    token: str
    process: psutil.Process

    def send(self, path: str, bodies: list[bytes | None], expected: int) -> Any:
        """Send requests over one connection, and return the last answer."""
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"}
        data = b"null"
        with closing(http.client.HTTPConnection("127.0.0.1", self.port)) as connection:
            for body in bodies:
                connection.request("GET" if body is None else "POST", f"/api/v1/{path}", body, headers)
                response = connection.getresponse()
                data = response.read()
                if response.status != expected:
                    raise SystemExit(f"{path}: {response.status} {data.decode()}")
        return json.loads(data)

    def seconds(self) -> float:
        """Its processor time so far, user and system."""
        times = self.process.cpu_times()
        return float(times.user + times.system)


@contextmanager
def running(checkout: Path) -> Iterator[Node]:
    """A node of this checkout whose log holds two tables and a proof."""
    with tempfile.TemporaryDirectory() as folder:
        with socket.create_server(("127.0.0.1", 0)) as probe:
            port = probe.getsockname()[1]
        environment = os.environ | {
            "PYTHONPATH": str(checkout),
            "ZKP_LEDGER_BIND_ADDRESS": f"127.0.0.1:{port}",
            "ZKP_LEDGER_PROMETHEUS_PORT": "0",
            "ZKP_LEDGER_SECURITY__RATE_LIMIT_REQUESTS_PER_MINUTE": "1000000",
            "ZKP_NB_DATA": folder,
        }
        options: dict[str, Any] = {"cwd": folder, "env": environment}
        zkp = [sys.executable, "-m", "zkp_nb.cli"]
        create = [*zkp, "keys", "create", "load", "--role", "reader", "--role", "submitter"]
        token = subprocess.check_output(create, stderr=subprocess.DEVNULL, text=True, **options).strip()
        with (
            Path(folder, "log").open("wb") as log,
            subprocess.Popen([*zkp, "serve"], stderr=log, **options) as process,
        ):
            try:
                # The client waits for the node to listen.
                subprocess.run(
                    [sys.executable, "-c", PROVE, f"http://127.0.0.1:{port}", token], check=True, **options
                )
                yield Node(port, token, psutil.Process(process.pid))
            finally:
                process.terminate()


def copy_of(entry: dict[str, Any]) -> dict[str, Any]:
    """An entry like this one that the log does not hold yet."""
    name = f"copy {next(_numbers)}"
    return entry | ({"record": entry["record"] | {"name": name}} if "record" in entry else {"prover": name})


def measure(node: Node, kind: str, count: int, batch: int, clients: int) -> tuple[float, float]:
    """Milliseconds of the node's processor time per entry, and entries a second."""
    listed = node.send(f"entries?kind={kind}&limit=1", [None], 200)["entries"]
    groups = [[copy_of(listed[0]["entry"]) for _ in range(batch)] for _ in range(max(1, count // batch))]
    bodies: list[bytes | None] = [
        json.dumps({"entries": each} if batch > 1 else {"entry": each[0]}).encode() for each in groups
    ]
    path = "batches" if batch > 1 else "entries"
    used, started = node.seconds(), time.perf_counter()
    with ThreadPoolExecutor(clients) as pool:
        list(pool.map(lambda client: node.send(path, bodies[client::clients], 201), range(clients)))
    entries = len(groups) * batch
    return 1000 * (node.seconds() - used) / entries, entries / (time.perf_counter() - started)


def main() -> None:
    """Print a Markdown table."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--baseline", type=Path, help="a built checkout of another version, to compare with")
    parser.add_argument("--records", type=int, default=1000, help="dataset records per measurement")
    parser.add_argument("--proofs", type=int, default=200, help="proofs per measurement")
    parser.add_argument("--batch", type=int, default=50, help="entries per batch")
    parser.add_argument("--clients", type=int, default=16)
    parser.add_argument("--rounds", type=int, default=3)
    given = parser.parse_args()
    checkouts = {"baseline": given.baseline, "this": Path(__file__).parents[1]}
    results = defaultdict(list)
    with ExitStack() as stack:
        nodes = {
            name: stack.enter_context(running(path.absolute())) for name, path in checkouts.items() if path
        }
        cases = [(name, 1) for name in nodes] + [("this", given.batch)]
        for _ in range(given.rounds):
            for kind, count in (("dataset", given.records), ("proof", given.proofs)):
                for name, batch in cases:
                    results[kind, name, batch].append(measure(nodes[name], kind, count, batch, given.clients))
    print(
        "| entry | build | entries per request | processor ms per entry | entries a second |\n|---|---|---|---|---|"
    )
    for (kind, name, batch), measured in results.items():
        milliseconds, rate = map(statistics.median, zip(*measured, strict=True))
        print(f"| {kind} | {name} | {batch} | {milliseconds:.2f} | {rate:,.0f} |")


if __name__ == "__main__":
    main()
