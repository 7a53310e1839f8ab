"""How a partitioned dataset scales with single-threaded Dask workers on this machine, with Dask's default settings.

    python benchmarks/distributed_partitions.py

Commits the table of out_of_core.py and proves one claim, with one worker and with two. Two more runs with two workers
have as many partitions with an eighth of the rows: one shows whether the client's memory and traffic depend on the
rows, and in the other a worker is killed while it proves. Every receipt is verified, and its result checked.

Each run has a new client, scheduler and workers, each in a process of its own; the scheduler's has the nannies too.
The client's time includes verifying the entry before it is logged. Starting the processes, importing modules,
writing the files and generating the trusted setup are not timed; loading the setup is. The workers share this
machine's setup, so it is not sent. Needs the extra `distributed`, and Linux.
"""

from __future__ import annotations

import logging
import os
import signal
import time
from collections.abc import Callable
from pathlib import Path
from tempfile import TemporaryDirectory, mkdtemp
from typing import Any, NamedTuple, TypeVar

import click
import psutil
import pyarrow.dataset as ds
from distributed import Client, LocalCluster
from distributed_proving import count_traffic, usage
from out_of_core import THRESHOLD, WIDTHS, generate_setup, in_new_process, write

import zkp_nb as zkp
from zkp_nb.table.streams import Stream

T = TypeVar("T")


class Cost(NamedTuple):
    """Wall seconds, and processor seconds of each kind of process."""

    wall: float
    client: float
    scheduler: float
    workers: float


class Run(NamedTuple):
    """The cost of each operation, and the client's and the largest worker's bytes."""

    costs: dict[str, Cost]
    partitions: int
    memory: int
    traffic: int
    worker_memory: int
    receipt: bytes


def load_modules() -> None:
    """Imports what proving needs."""
    import zkp_nb.proving.distributed.sites
    import zkp_nb.proving.project.partitions.datasets
    import zkp_nb.proving.project.partitions.facts  # noqa: F401


def processor_time(pid: int) -> float:
    """Of a process so far; 0 once it is gone."""
    try:
        return sum(psutil.Process(pid).cpu_times()[:2])
    except psutil.NoSuchProcess:
        return 0.0


def as_client(address: str, folder: Path, partition_rows: int, claim: str, kills: bool) -> Run:
    """Commits and proves. The scheduler is in the parent process."""
    costs, killed = dict[str, Cost](), list[int]()
    count_traffic()
    load_modules()
    with Client(address) as client:
        client.run(load_modules)
        client.run(count_traffic)
        pids = [*client.run(os.getpid).values()]

        def spent() -> Cost:
            workers = sum(map(processor_time, pids))
            return Cost(time.perf_counter(), time.process_time(), processor_time(os.getppid()), workers)

        def timed(name: str, operation: Callable[[], T]) -> T:
            before, result = spent(), operation()
            costs[name] = Cost(*(end - start for start, end in zip(before, spent(), strict=True)))
            click.echo(
                f"{len(pids)} workers, {folder.name} rows: {name} took {costs[name].wall:.1f} s", err=True
            )
            return result

        def progress(stage: str, done: int, total: int) -> None:
            if kills and not killed and stage == "prove" and total / 3 < done < total:
                killed.append(pids[0])
                os.kill(pids[0], signal.SIGKILL)

        project = zkp.Project(mkdtemp(dir=folder), prover=zkp.Distributed(client))
        sales, large = (Stream(folder / name, None, partition_rows) for name in ("sales", "large"))
        dataset = timed("commit", lambda: project.commit(sales, "sales", widths=WIDTHS))
        frame, claims, parents = (
            (large, [zkp.filter(f"amount >= {THRESHOLD}")], [dataset])
            if claim == "filter"
            else (sales, [zkp.group_by("shop", "amount")], [])
        )
        receipt = timed(claim, lambda: project.prove(frame, claims, parents=parents, progress=progress))
        own = usage()
        if kills and not killed:
            raise click.ClickException(
                "The proof ended before a worker could be killed. Use more partitions."
            )
        if [line.status for line in project.log()].count("proven") != 1:
            raise click.ClickException("The log does not have exactly one proof.")
        workers = 0 if kills else max(worker.peak_memory for worker in client.run(usage).values())
        project.close()
    partitions = len(dataset.record.partitions)
    return Run(costs, partitions, own.peak_memory, own.traffic, workers, receipt.to_bytes())


def check(receipt: bytes, folder: Path, claim: str) -> None:
    """Verifies a receipt, and compares the sums of a group-by with Arrow's."""
    verdict = zkp.verify(receipt)
    if not verdict.ok:
        raise click.ClickException("A receipt is not valid.")
    if claim == "group-by":
        table = ds.dataset(folder / "sales").to_table(["shop", "amount"])
        sums = table.group_by("shop").aggregate([("amount", "sum")])["amount_sum"]
        if sorted(sums.to_pylist()) != sorted(
            result.value for result in verdict.results if result.metric == "sum"
        ):
            raise click.ClickException("A receipt has wrong sums.")


def run(workers: int, folder: Path, partition_rows: int, claim: str, *, kills: bool = False) -> Run:
    """One run on a new cluster."""
    options: dict[str, Any] = {"host": "127.0.0.1", "dashboard_address": "127.0.0.1:0"}
    with LocalCluster(
        n_workers=workers, threads_per_worker=1, silence_logs=logging.ERROR, **options
    ) as cluster:
        found = in_new_process(as_client, cluster.scheduler_address, folder, partition_rows, claim, kills)
    in_new_process(check, found.receipt, folder, claim)
    return found


@click.command(help=__doc__)
@click.option("--rows", default=20_000_000, show_default=True)
@click.option("--partition-rows", default=2_091_007, show_default=True)
@click.option("--claim", type=click.Choice(["group-by", "filter"]), default="group-by", show_default=True)
@click.option("--scratch", type=click.Path(path_type=Path), help="Where the files go: 17 bytes per row.")
def main(rows: int, partition_rows: int, claim: str, scratch: Path | None) -> None:
    with TemporaryDirectory(dir=scratch) as name:
        large, small = Path(name, str(rows)), Path(name, str(rows // 8))
        for folder in (large, small):
            in_new_process(write, folder, int(folder.name))
        in_new_process(generate_setup, partition_rows)
        one, two = (run(workers, large, partition_rows, claim) for workers in (1, 2))
        eighth = run(2, small, partition_rows // 8, claim)
        killed = run(2, small, partition_rows // 8, claim, kills=True)
    click.echo(
        f"{rows:,} rows in {two.partitions} partitions. Processor times are those of the run with 2 workers.\n"
    )
    click.echo(
        "| Operation | 1 worker (s) | 2 workers (s) | Speed-up | Workers' processor time (s) | Client's (s) "
        "| Client's share | Share of client and scheduler |\n|---|" + "---:|" * 7
    )
    for found in (one, two):
        found.costs["both"] = Cost(*map(sum, zip(*found.costs.values(), strict=True)))
    for operation, cost in two.costs.items():
        alone, total = one.costs[operation].wall, cost.client + cost.scheduler + cost.workers
        click.echo(
            f"| {operation} | {alone:.1f} | {cost.wall:.1f} | {alone / cost.wall:.2f} | {cost.workers:.1f} "
            f"| {cost.client:.2f} | {cost.client / total:.1%} | {(cost.client + cost.scheduler) / total:.1%} |"
        )
    click.echo(
        "\n| Rows of a partition | Partitions | Client's peak memory (MB) | Client's traffic (MB) "
        "| Worker's peak memory (MB) | Receipt (KB) |\n|" + "---:|" * 6
    )
    for size, found in ((partition_rows // 8, eighth), (partition_rows, two)):
        click.echo(
            f"| {size:,} | {found.partitions} | {found.memory / 1e6:.0f} | {found.traffic / 1e6:.2f} "
            f"| {found.worker_memory / 1e6:,.0f} | {len(found.receipt) / 1e3:.0f} |"
        )
    click.echo(
        f"\nThe single worker kept {one.costs['both'].workers / one.costs['both'].wall:.2f} cores busy. "
        f"With a worker killed in mid-proof, the {claim} of {rows // 8:,} rows took {killed.costs[claim].wall:.1f} s "
        f"in place of {eighth.costs[claim].wall:.1f} s, and gave one valid receipt."
    )


if __name__ == "__main__":
    main()
