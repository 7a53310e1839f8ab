"""Runs one workload on a table, from the frame to a verified receipt, and prints what each stage took as JSON.

    python -P workloads.py KIND TABLE.parquet pandas|polars [ARGUMENT]

It runs in a process of its own, in an empty folder. It uses only the public interface of the first release, so that
`benchmarks/compare.py` can run this very file with any checkout.
"""

from __future__ import annotations

import contextlib
import gc
import io
import json
import sys
import time
from collections.abc import Callable, Iterator
from typing import Any, Final

import numpy as np
import pandas as pd
import polars as pl

import zkp_nb as zkp

NOTEBOOK: Final = (
    "items = load()",
    "shipped = items[items.l_shipdate <= '1998-09-02']",
    "shipped = shipped.assign(revenue=shipped.l_quantity * shipped.l_linenumber)",
    "shipped = shipped.drop(columns='l_comment')",
    "shipped = shipped.rename(columns={'l_shipmode': 'mode'})",
    "len(shipped)",
    "small = shipped[shipped.l_quantity < 24]",
    "by_line = small.groupby('l_linenumber', as_index=False).agg(revenue=('revenue', 'sum'))",
)
"""The cells of the tracked notebook."""

_stages: Final[list[dict[str, Any]]] = []


@contextlib.contextmanager
def stage(name: str) -> Iterator[None]:
    """Times a block; its processor time includes all threads."""
    gc.collect()
    started, busy = time.perf_counter(), time.process_time()
    yield
    _stages.append(
        {"stage": name, "wall_s": time.perf_counter() - started, "cpu_s": time.process_time() - busy}
    )


def warm_up(commit: Callable[..., Any], prove: Callable[..., Any], rows: int) -> None:
    """Loads the modules, and the trusted setup for that many rows, with tables that no workload has."""
    zeros = pd.DataFrame({"zero": np.zeros(max(rows, 1 << 16) + 1, np.bool_)})
    prove(zeros, [zkp.sum("zero")])
    small = pd.DataFrame({"warm": range(100)})
    prove(small[small.warm >= 18], [zkp.filter("warm >= 18")], parents=commit(small, "warm"))


def warm_project(rows: int) -> zkp.Project:
    """A new project after the warm-up."""
    project = zkp.Project.open()
    warm_up(project.commit, project.prove, rows)
    return project


def commit(frame: Any) -> None:
    """Commits the table."""
    project = warm_project(len(frame))
    with stage("commit"):
        project.commit(frame, "table")


def filter_(frame: Any, predicate: str) -> None:
    """Commits the table and proves a filter, which commits the rows that are left and proves the types it needs."""
    project = warm_project(len(frame))
    kept = frame.query(predicate) if isinstance(frame, pd.DataFrame) else frame.filter(pl.sql_expr(predicate))
    with stage("commit"):
        table = project.commit(frame, "table")
    with stage("prove"):
        receipt = project.prove(kept, [zkp.filter(predicate)], name="kept", parents=table)
    check(receipt)


def query(frame: Any, text: str) -> None:
    """Commits the table as `lineitem`, and proves the result of a SQL query."""
    run = new_shell({"lineitem": frame, "text": text}, len(frame))
    run("out = zkp.sql(text)")
    with stage("commit"):
        run("%zkp_commit lineitem")
    with stage("prove"):
        receipt = run("%zkp_prove out")
    check(receipt)


def notebook(frame: Any) -> None:
    """Runs the cells with tracking, and waits for the proofs of all steps."""
    run = new_shell({"load": frame.copy}, len(frame))
    run("%zkp_track on")
    with stage("cells"):
        for cell in NOTEBOOK:
            run(cell)
    with stage("wait"):
        run("%zkp_track wait")
    for name in ("shipped", "small", "by_line"):
        check(run(f"%zkp_prove {name}"))


def new_shell(variables: dict[str, Any], rows: int) -> Callable[[str], Any]:
    """A function that runs a cell in a new IPython shell, after the warm-up, and returns its value."""
    from IPython.core.interactiveshell import InteractiveShell
    from traitlets.config import Config

    shell: Any = InteractiveShell.instance(config=Config(HistoryManager={"hist_file": ":memory:"}))

    def run(cell: str) -> Any:
        with contextlib.redirect_stdout(io.StringIO()), contextlib.redirect_stderr(io.StringIO()):
            result = shell.run_cell(cell, store_history=True)
        result.raise_error()
        return result.result

    def prove(frame: Any, claims: Any, **options: Any) -> Any:
        return zkp.of(frame).prove(*claims, **options)

    run("%load_ext zkp_nb")
    warm_up(lambda frame, name: zkp.of(frame).commit(name), prove, rows)
    shell.user_ns.update(variables, zkp=zkp)
    return run


def check(receipt: Any) -> None:
    """Ends the process unless the receipt is of a valid, exact proof: anything less would be cheaper."""
    if receipt.status != "proven" or not getattr(receipt, "exact", True) or not receipt.verify().ok:
        sys.exit(f"The step was not proven exactly: {receipt}")


def main(kind: str, path: str, library: str, *arguments: str) -> None:
    """See the module's description."""
    kinds: dict[str, Callable[..., None]] = {
        "commit": commit,
        "filter": filter_,
        "query": query,
        "notebook": notebook,
    }
    frame = pd.read_parquet(path) if library == "pandas" else pl.read_parquet(path)
    kinds[kind](frame, *arguments)
    print(json.dumps({"package": zkp.__file__, "stages": _stages}))


if __name__ == "__main__":
    main(*sys.argv[1:])
