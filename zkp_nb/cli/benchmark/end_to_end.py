"""`zkp bench --workload`: what whole tasks on realistic tables cost, from the frame to the receipt."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import asdict, dataclass
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final, Literal, NamedTuple

import click
import pandas as pd
import pyarrow as pa
import pyarrow.parquet as pq

from zkp_nb.cli.benchmark.tables import lineitem, lineitem_frame, mixed, wide
from zkp_nb.errors import ZkpError
from zkp_nb.views.words import seconds

_Q1: Final = """
    SELECT l_returnflag, l_linestatus, sum(l_quantity) AS sum_qty, sum(l_extendedprice) AS sum_base_price,
        sum(l_extendedprice * (1 - l_discount)) AS sum_disc_price,
        sum(l_extendedprice * (1 - l_discount) * (1 + l_tax)) AS sum_charge, avg(l_quantity) AS avg_qty,
        avg(l_extendedprice) AS avg_price, avg(l_discount) AS avg_disc, count(*) AS count_order
    FROM lineitem WHERE l_shipdate <= DATE '1998-09-02'
    GROUP BY l_returnflag, l_linestatus ORDER BY l_returnflag, l_linestatus"""

_Q6: Final = """
    SELECT sum(l_extendedprice * l_discount) AS revenue FROM lineitem
    WHERE l_shipdate >= DATE '1994-01-01' AND l_shipdate < DATE '1995-01-01'
        AND l_discount BETWEEN 0.05 AND 0.07 AND l_quantity < 24"""


class Workload(NamedTuple):
    """A table, and what workloads.py does with it."""

    table: Callable[[int], pd.DataFrame | pa.Table]
    kind: Literal["commit", "filter", "query", "notebook"]
    library: Literal["pandas", "polars"]
    arguments: tuple[str, ...] = ()


WORKLOADS: Final = {
    "tpch:filter": Workload(lineitem_frame, "filter", "pandas", ("l_quantity < 24",)),
    "tpch:filter-most": Workload(lineitem_frame, "filter", "pandas", ("l_shipdate <= '1998-09-02'",)),
    "tpch:filter-polars": Workload(lineitem, "filter", "polars", ("l_quantity < 24",)),
    "tpch:q1": Workload(lineitem_frame, "query", "pandas", (_Q1,)),
    "tpch:q6": Workload(lineitem_frame, "query", "pandas", (_Q6,)),
    "mixed": Workload(mixed, "commit", "pandas"),
    "wide": Workload(wide, "filter", "pandas", ("price < 5000",)),
    "notebook": Workload(lineitem_frame, "notebook", "pandas"),
}


@dataclass(frozen=True)
class Stage:
    """The wall time of a part of a workload, and the processor time of all threads."""

    stage: str
    wall_s: float
    cpu_s: float


@dataclass(frozen=True)
class Timing:
    """One run of a workload; the times are those of all stages together."""

    workload: str
    rows: int
    columns: int
    wall_s: float
    cpu_s: float
    stages: tuple[Stage, ...]


def selected(names: Sequence[str]) -> list[str]:
    """The workloads of these names. "tpch" stands for all that begin with it, and "all" for all.

    Raises:
        ZkpError: a name is unknown.
    """
    found = []
    for name in names:
        matching = [each for each in WORKLOADS if name in (each, each.partition(":")[0], "all")]
        if not matching:
            raise ZkpError(
                f"There is no workload {name}.", todo=f"Choose from: all, tpch, {', '.join(WORKLOADS)}."
            )
        found += matching
    return [*dict.fromkeys(found)]


@contextmanager
def table_file(name: str, rows: int) -> Iterator[Path]:
    """A temporary Parquet file with the table of a workload."""
    with TemporaryDirectory(prefix="zkp-bench-") as folder:
        path = Path(folder, "table.parquet")
        pq.write_table(pa.table(WORKLOADS[name].table(rows)), path)
        yield path


def timed(name: str, table: Path, kernels: str | None = None, checkout: Path | None = None) -> Timing:
    """Runs a workload in a new process, with a project and a list of known ledgers of its own.

    Args:
        checkout: a folder with another built `zkp_nb`, to measure instead of this one.

    Raises:
        ZkpError: the workload failed, or did not import that checkout.
    """
    _, kind, library, arguments = WORKLOADS[name]
    script = Path(__file__).with_name("workloads.py")
    with TemporaryDirectory(prefix="zkp-bench-") as folder:
        own = {"ZKP_NB_DATA": "data", "ZKP_NB_PROJECT": "project", "IPYTHONDIR": "ipython"}
        environment = os.environ | {key: str(Path(folder, place)) for key, place in own.items()}
        environment |= {"ZKP_NB_SERVER": ""} | ({"ZKP_NB_KERNELS": kernels} if kernels else {})
        environment |= {"PYTHONPATH": str(checkout)} if checkout else {}
        command = [sys.executable, "-P", str(script), kind, str(table), library, *arguments]
        done = subprocess.run(
            command, capture_output=True, text=True, check=False, env=environment, cwd=folder
        )
    if done.returncode:
        raise ZkpError(f"The workload {name} failed.", why=done.stderr.strip()[-500:])
    report = json.loads(done.stdout.splitlines()[-1])
    if checkout and not Path(report["package"]).is_relative_to(checkout):
        raise ZkpError(f"{checkout} has no package zkp_nb.", todo="Name the root of a checkout.")
    stages = tuple(Stage(**each) for each in report["stages"])
    shape = pq.read_metadata(table)
    wall, cpu = sum(each.wall_s for each in stages), sum(each.cpu_s for each in stages)
    return Timing(name, shape.num_rows, shape.num_columns, wall, cpu, stages)


def run_workloads(
    sizes: Sequence[int], names: Sequence[str], as_json: bool, kernels: str | None, runs: int
) -> int:
    """Measures workloads and prints a line for each; of several runs, the one with the least processor time."""
    names = selected(names)
    if not as_json:
        click.echo(f"{'workload':<20}{'rows':>11}{'columns':>8}{'wall':>10}{'cpu':>10}  cpu by stage")
    for name in names:
        for rows in sizes:
            with table_file(name, rows) as table:
                best = min((timed(name, table, kernels) for _ in range(runs)), key=lambda each: each.cpu_s)
            click.echo(json.dumps(asdict(best)) if as_json else _written(best))
    return 0


def _written(timing: Timing) -> str:
    stages = ", ".join(f"{each.stage} {seconds(each.cpu_s)}" for each in timing.stages)
    times = f"{seconds(timing.wall_s):>10}{seconds(timing.cpu_s):>10}"
    return f"{timing.workload:<20}{timing.rows:>11,}{timing.columns:>8}{times}  {stages}"
