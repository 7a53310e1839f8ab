"""The list of commands, and the small ones. Each imports what it needs when it runs."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import Final

import click

from zkp_nb.cli.audit import audit
from zkp_nb.cli.ceremony import ceremony
from zkp_nb.cli.commit import commit, open_
from zkp_nb.cli.custody import adopt, handover, slip
from zkp_nb.cli.endorse import key, sign, stamp
from zkp_nb.cli.export import export
from zkp_nb.cli.log import log
from zkp_nb.cli.method import method
from zkp_nb.cli.output import data_file
from zkp_nb.cli.parties import agree, check
from zkp_nb.cli.policy import policy
from zkp_nb.cli.prove import prove
from zkp_nb.cli.publishing import publish
from zkp_nb.cli.reveal import reveal
from zkp_nb.cli.running import run
from zkp_nb.cli.setup import setup
from zkp_nb.cli.trace import trace
from zkp_nb.cli.verify import page, verify


@click.command()
@click.option("--out", type=data_file, help="Keep its files and receipts in this folder, not in zkp-demo.")
def demo(out: Path | None) -> int:
    """Confirm a training set and a story on real, signed flights.

    An editor signs a table of 6,099 flights. A reporter delivers a split of it, and publishes an ordinary notebook
    on it. The command succeeds only if the editor's key confirms both, and reordered labels and a forged figure are
    refused. It writes the delivery, the story's result and page, and the confirmed notebook.

    It needs the extra `examples`, and does not use your own keys or ledger.
    """
    from zkp_nb.cli.demo import run_demo

    return run_demo(out)


@click.command()
@click.option(
    "--rows",
    type=click.IntRange(min=8),
    multiple=True,
    default=(100_000,),
    show_default=True,
    help="Table size in rows. May be repeated.",
)
@click.option(
    "--statement", "only", multiple=True, metavar="NAME", help="Measure only this statement. May be repeated."
)
@click.option(
    "--workload",
    "workloads",
    multiple=True,
    metavar="NAME",
    help="Measure a whole task instead of statements: tpch, mixed, wide, notebook or all. May be repeated.",
)
@click.option(
    "--kernels",
    metavar="PATH",
    help="The backend: ifma, avx512, avx2 or portable. Default: the fastest supported one.",
)
@click.option(
    "--runs",
    type=click.IntRange(min=1),
    default=1,
    show_default=True,
    help="Runs per measurement. The fastest is reported.",
)
@click.option("--json", "as_json", is_flag=True, help="Print one JSON object per line.")
def bench(
    rows: Sequence[int],
    only: Sequence[str],
    workloads: Sequence[str],
    kernels: str | None,
    runs: int,
    as_json: bool,
) -> int:
    """Measure time, proof size and memory for each statement, or the time of whole workloads.

    Each measurement runs in a separate process, so that its peak memory is not affected by the others.

    --workload also takes a single task, such as tpch:q1. TPC-H and the notebook need the extra `bench`.

    In the output, `cpu` is the CPU time of proving on all cores, `types` is the time for type proofs, and `base` is
    the memory in use before the first commitment.
    """
    from zkp_nb.cli.benchmark.end_to_end import run_workloads
    from zkp_nb.cli.benchmark.measure import run_bench

    if workloads and only:
        raise click.UsageError("Give either --workload or --statement.")
    if workloads:
        return run_workloads(rows, workloads, as_json, kernels, runs)
    return run_bench(rows, only, as_json, kernels, runs)


commands: Final[list[click.Command]] = [
    agree,
    check,
    demo,
    run,
    commit,
    prove,
    publish,
    reveal,
    audit,
    policy,
    method,
    verify,
    trace,
    page,
    export,
    open_,
    handover,
    adopt,
    slip,
    log,
    setup,
    ceremony,
    key,
    sign,
    stamp,
    bench,
]
