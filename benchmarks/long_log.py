"""Measures a node on PostgreSQL as its log grows: an answer about ten descendants, and the node's start.

    python -m benchmarks.long_log [--entries 1000 100000] [--starts 2]

The ten descendants have real proofs. The other entries are chains of asserted steps between copies of a real record,
and are written straight to the database. The first start after that reads them all, and later ones only what is new.

Times are medians of processor time, which for a node includes that of PostgreSQL. The programs of PostgreSQL and
etcd must be on the PATH, or in the folder that ZKP_NB_PROGRAMS names. Needs Linux, and the extra `dev`.
"""

from __future__ import annotations

import argparse
import json
import os
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from dataclasses import dataclass
from itertools import batched, islice
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from typing import Final

import httpx
import pandas as pd
import psutil

import zkp_nb as zkp
from tests.server import services
from zkp_nb.formats.records import AssertedEntry, DatasetEntry, DatasetRecord
from zkp_nb.ledger import Ledger
from zkp_nb.ledger.names import index_next_names
from zkp_nb.server import Settings
from zkp_nb.server.storage import open_storage

DESCENDANTS: Final = 10
ANSWERS: Final = 20
ROUNDS: Final = 5

_BATCH: Final = 1000
_CHAIN: Final = 10
_ZKP: Final = (sys.executable, "-m", "zkp_nb")


@dataclass
class Node:
    """A node that is ready, and the processor and wall seconds that its start took."""

    url: str
    process: psutil.Process
    start_seconds: float
    start_wall: float


def seconds_of(*roots: psutil.Process) -> float:
    """Returns the processor time so far of some processes and all their children."""
    total = 0.0
    for root in roots:
        for process in (root, *root.children(recursive=True)):
            with suppress(psutil.NoSuchProcess):
                total += sum(process.cpu_times()[:4])
    return total


@contextmanager
def running_node(database: psutil.Process, port: int) -> Iterator[Node]:
    """Starts a node with the settings of the environment, and waits until it is ready."""
    url = f"http://127.0.0.1:{port}"
    used, started = seconds_of(database), time.perf_counter()
    with subprocess.Popen([*_ZKP, "serve"], stderr=subprocess.DEVNULL) as server:
        try:
            with httpx.Client(base_url=url, trust_env=False, timeout=60) as client:
                while not _is_ready(client):
                    if server.poll() is not None:
                        sys.exit("The node did not start.")
                    time.sleep(0.2)
            process = psutil.Process(server.pid)
            yield Node(url, process, seconds_of(process, database) - used, time.perf_counter() - started)
        finally:
            server.terminate()


def _is_ready(client: httpx.Client) -> bool:
    with suppress(httpx.TransportError):
        return client.get("/health/ready").is_success
    return False


def prove_descendants(project: zkp.Project) -> DatasetRecord:
    """Logs a source with a chain of proven filters, and returns its record."""
    parent = pd.DataFrame({"age": range(100)})
    source = project.commit(parent, "source")
    for step in range(1, DESCENDANTS + 1):
        child = parent[parent.age >= step].reset_index(drop=True)
        project.prove(child, [zkp.filter(f"age >= {step}")], name=f"step {step}", parents=parent)
        parent = child
    return source.record


def filler(like: DatasetRecord, first: int) -> Iterator[DatasetEntry | AssertedEntry]:
    """Yields entries without end. None is related to the record that they are modelled on."""
    fields, parent = json.loads(like.canonical()), None
    for number in range(first, sys.maxsize):
        record = DatasetRecord.model_validate_json(json.dumps(fields | {"name": f"table {number}"}))
        yield DatasetEntry(record=record)
        if parent is not None:
            statement = {"version": 1, "kind": "asserted", "inputs": [parent.id], "outputs": [record.id]}
            yield AssertedEntry(statement=statement, reason="A benchmark made it.", code="")
        parent = record if number % _CHAIN else None


def grow_log(entries: int, like: DatasetRecord) -> None:
    """Appends to the log until it has so many entries, and indexes their names as a running node would."""
    with closing(open_storage(Settings.load())) as storage:
        ledger = Ledger(storage.written)
        size = ledger.size
        for batch in batched(islice(filler(like, size), max(0, entries - size)), _BATCH, strict=False):
            ledger.extend_verified(batch, ["benchmark"] * len(batch))
        while index_next_names(storage.written):
            pass


def measure_answer(node: Node, database: psutil.Process, project: zkp.Project) -> tuple[float, float]:
    """Returns the milliseconds that the node and the client spend on the descendants of a name."""
    assert len(project.descendants("source")) == DESCENDANTS
    on_node, on_client = [], []
    for _ in range(ROUNDS):
        used, own = seconds_of(node.process, database), time.process_time()
        for _ in range(ANSWERS // ROUNDS):
            project.descendants("source")
        on_client.append(time.process_time() - own)
        on_node.append(seconds_of(node.process, database) - used)
    scale = 1000 * ROUNDS / ANSWERS
    return scale * median(on_node), scale * median(on_client)


def _environment(work: Path, postgres: services.Postgres, etcd: str, port: int) -> dict[str, str]:
    signing_key = work / "log.key"
    subprocess.run(["openssl", "genpkey", "-algorithm", "ed25519", "-out", signing_key], check=True)
    return {
        "ZKP_NB_DATA": str(work / "data"),
        "ZKP_NB_CACHE": str(work / "cache"),
        "DB_PASSWORD": services.PASSWORD,
        "ZKP_LEDGER_BIND_ADDRESS": f"127.0.0.1:{port}",
        "ZKP_LEDGER_PROMETHEUS_PORT": "0",
        "ZKP_LEDGER_NODE_ROLE": "member",
        "ZKP_LEDGER_SERVER__DATA_FOLDER": str(work / "node"),
        "ZKP_LEDGER_CLUSTER__ETCD_ENDPOINTS": json.dumps([etcd]),
        "ZKP_LEDGER_CLUSTER__SIGNING_KEY": str(signing_key),
        "ZKP_LEDGER_DATABASE__ENGINE": "postgresql",
        "ZKP_LEDGER_DATABASE__HOSTS": json.dumps([f"127.0.0.1:{postgres.port}"]),
        "ZKP_LEDGER_DATABASE__NAME": postgres.database("zkp_ledger"),
        "ZKP_LEDGER_SECURITY__RATE_LIMIT_REQUESTS_PER_MINUTE": "1000000",
    }


def print_table(sizes: list[int], starts: int, work: Path, database: psutil.Process, port: int) -> None:
    """Prints a row for each size of the log."""
    create = [*_ZKP, "keys", "create", "benchmark", "--role", "reader", "--role", "submitter"]
    key = subprocess.check_output(create, stderr=subprocess.DEVNULL, text=True).strip()

    def connect(node: Node) -> closing[zkp.Project]:
        return closing(zkp.Project.connect(node.url, key, folder=work / "project"))

    with running_node(database, port) as node, connect(node) as project:
        source = prove_descendants(project)
    print(
        "| Entries | Answer, node (ms) | Answer, client (ms) | First start (s) | Later starts (s) | Wall (s) |"
    )
    print("|---:|---:|---:|---:|---:|---:|")
    for entries in sorted(sizes):
        grow_log(entries, source)
        with running_node(database, port) as first, connect(first) as project:
            on_node, on_client = measure_answer(first, database, project)
        later = []
        for _ in range(starts):
            with running_node(database, port) as node:
                later.append(node)
        seconds = median(node.start_seconds for node in later)
        wall = median(node.start_wall for node in later)
        cells = f"{on_node:.0f} | {on_client:.0f} | {first.start_seconds:.1f} | {seconds:.1f} | {wall:.1f}"
        print(f"| {entries:,} | {cells} |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--entries", type=int, nargs="+", default=[1000, 100_000])
    parser.add_argument(
        "--starts", type=int, default=2, choices=range(1, 10), help="later starts for each size"
    )
    options = parser.parse_args()
    with (
        TemporaryDirectory(prefix="zkp-bench-") as scratch,
        services.postgres() as postgres,
        services.etcd() as etcd,
    ):
        port = services.free_port()
        os.environ.update(_environment(Path(scratch), postgres, etcd, port))
        print_table(
            options.entries, options.starts, Path(scratch), psutil.Process(postgres.process.pid), port
        )


if __name__ == "__main__":
    main()
