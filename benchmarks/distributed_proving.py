"""How a filter scales with single-threaded Dask workers on this machine.

    python benchmarks/distributed_proving.py --rows 4000000 --workers 1 2 8

For each number of workers, a new cluster reads a table from Parquet in place and commits it and its filtered rows.
Then the filter is proven, type proofs included, and that call is measured. Of several runs, taken in turns, the
fastest counts. Needs the extra `distributed`, and Linux.
"""

from __future__ import annotations

import argparse
import logging
import tempfile
import time
from pathlib import Path
from typing import Any, NamedTuple

import dask
import dask.dataframe as dd
import numpy as np
import pandas as pd
from distributed import Client, LocalCluster
from tornado.iostream import IOStream

import zkp_nb as zkp

FILES = 32
WARM_UP_ROWS = 70_000
MIB = 1024**2

# Work stealing would move partitions between workers. The profiler samples by wall time, so it would charge workers
# for the time in which they wait for a core.
SETTINGS = {"distributed.scheduler.work-stealing": False, "distributed.worker.profile.enabled": False}


class Usage(NamedTuple):
    """Of one process so far."""

    seconds: float
    traffic: int
    peak_memory: int


class Row(NamedTuple):
    """One measurement. Figures of workers are those of the worker with the most."""

    rows: int
    workers: int
    wall: float
    seconds: float
    client_seconds: float
    memory: int
    traffic: int
    commit_traffic: int


def count_traffic() -> None:
    """On a worker: counts all bytes that its sockets send and receive."""

    def counting(name: str) -> None:
        real = getattr(IOStream, name)

        def counted(stream: IOStream, buffer: Any) -> Any:
            size = real(stream, buffer)
            IOStream.traffic += size or 0
            return size

        setattr(IOStream, name, counted)

    IOStream.traffic = 0
    counting("read_from_fd")
    counting("write_to_fd")


def usage() -> Usage:
    """On a worker."""
    (line,) = (
        each for each in Path("/proc/self/status").read_text().splitlines() if each.startswith("VmHWM")
    )
    return Usage(time.process_time(), IOStream.traffic, int(line.split()[1]) * 1024)


def write_table(folder: Path, rows: int) -> Path:
    """The three integer columns of `zkp bench`."""
    folder.mkdir()
    random = np.random.default_rng(0)
    for number, keys in enumerate(np.array_split(random.permutation(rows), FILES)):
        columns = {
            "amount": random.integers(-(2**31), 2**31, len(keys)),
            "age": random.integers(0, 100, len(keys)),
        }
        pd.DataFrame(columns | {"key": keys}).to_parquet(folder / f"{number:03}.parquet", index=False)
    return folder


def measure(folder: Path, rows: int, workers: int, work: Path) -> Row:
    """Memory counts from after a small warm-up proof, which loads the libraries."""
    options = {
        "host": "127.0.0.1",
        "dashboard_address": "127.0.0.1:0",
        "memory_limit": None,
        "silence_logs": logging.CRITICAL,
    }
    with (
        dask.config.set(SETTINGS),
        tempfile.TemporaryDirectory(dir=work) as project_folder,
        LocalCluster(n_workers=workers, threads_per_worker=1, **options) as cluster,
        Client(cluster) as client,
    ):
        project = zkp.Project(project_folder, prover=zkp.Distributed(client))

        def committed(path: Path) -> tuple[Any, Any]:
            frame = dd.read_parquet(path)
            parent, kept = project.commit(frame), frame[frame.age >= 18]
            project.commit(kept)
            return parent, kept

        def prove(parent: Any, kept: Any) -> None:
            assert project.prove(kept, [zkp.filter("age >= 18")], parents=parent).verify().ok

        client.run(count_traffic)
        prove(*committed(work / "warm-up"))
        idle = client.run(usage)
        tables = committed(folder)
        before, started, own = client.run(usage), time.perf_counter(), time.process_time()
        prove(*tables)
        wall, own, after = time.perf_counter() - started, time.process_time() - own, client.run(usage)
        project.close()

    def most(field: str, start: dict[str, Usage], end: dict[str, Usage]) -> Any:
        return max(getattr(end[each], field) - getattr(start[each], field) for each in end)

    seconds, memory = most("seconds", before, after), most("peak_memory", idle, after)
    return Row(
        rows,
        workers,
        wall,
        seconds,
        own,
        memory,
        most("traffic", before, after),
        most("traffic", idle, before),
    )


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--rows", type=int, nargs="+", default=[4_000_000])
    parser.add_argument("--workers", type=int, nargs="+", default=[1, 2, 8])
    parser.add_argument("--runs", type=int, default=1)
    options = parser.parse_args()
    print(
        "| Rows | Workers | Wall time (s) | Speed-up | Processor time of a worker (s) | Memory of a worker (MiB) "
        "| Traffic of a worker (MiB) | The same while committing | Processor time of client and scheduler (s) |"
    )
    print("|---:" * 9 + "|")
    with tempfile.TemporaryDirectory() as temporary:
        work = Path(temporary)
        write_table(work / "warm-up", WARM_UP_ROWS)
        for rows in options.rows:
            folder = write_table(work / str(rows), rows)
            runs = [
                [measure(folder, rows, each, work) for each in options.workers] for _ in range(options.runs)
            ]
            best = [min(each, key=lambda row: row.wall) for each in zip(*runs, strict=True)]
            first = best[0]
            for row in best:
                print(
                    f"| {rows:,} | {row.workers} | {row.wall:.1f} | {first.wall / row.wall:.2f} "
                    f"| {row.seconds:.1f} ({row.seconds / first.seconds:.2f}) "
                    f"| {row.memory / MIB:.0f} ({row.memory / first.memory:.2f}) "
                    f"| {row.traffic / MIB:.1f} | {row.commit_traffic / MIB:.1f} | {row.client_seconds:.1f} |",
                    flush=True,
                )


if __name__ == "__main__":
    main()
