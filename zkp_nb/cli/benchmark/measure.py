"""`zkp bench`: what each statement costs on this machine, measured in a process of its own.

`commit` is the time to commit the parent table, including reading the frame. `prove` is the user's whole
call: reading the frame again, checking that the claim holds, computing witnesses, committing witness tables,
proving, verifying and appending to the ledger. `types` is the extra time that the first statement about these
columns spends on type proofs; it is not part of `prove`, but verifying those proofs is.

A case's peak memory is the resident size of its process, including the table. `base` is the size before the
first commitment, so the difference is what the work needs. The trusted setup is generated and loaded
beforehand, and is not timed.
"""

from __future__ import annotations

import contextlib
import gc
import json
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Sequence
from dataclasses import asdict, dataclass, replace
from pathlib import Path
from typing import Final

import click

from zkp_nb import _core
from zkp_nb.circuits.compilation import compile_programs
from zkp_nb.circuits.facts.types import ColumnTypes
from zkp_nb.circuits.programs.program import Extent
from zkp_nb.circuits.programs.witness import LIMB_BITS
from zkp_nb.cli.benchmark.cases import CASES, ON_REQUEST, Case, numbers
from zkp_nb.cli.benchmark.tables import mixed
from zkp_nb.errors import ZkpError
from zkp_nb.formats.records import ProofEntry
from zkp_nb.progress import Progress, progress_bar, stage
from zkp_nb.proving import LocalProver, Task
from zkp_nb.proving import claims as zkp
from zkp_nb.proving.project import Project
from zkp_nb.receipt import Receipt
from zkp_nb.srs import current_srs, table_depth
from zkp_nb.verification.verdict import verify
from zkp_nb.views.words import seconds

VERIFY_RUNS: Final = 5


@dataclass(frozen=True)
class Line:
    """What one statement took; times in seconds, sizes in bytes.

    Attributes:
        kind: of the statement; empty where there is none.
        prove_s: from the call to the receipt.
        proof_s: witnesses and proofs alone.
        cpu_s: seconds of all processors together that the call took.
        types_s, types_cpu_s: making the type proofs, which the three figures above leave out.
        typed_columns: columns that got a type proof.
    """

    statement: str
    kind: str
    kernels: str
    rows: int
    columns: int
    commit_s: float
    prove_s: float | None
    proof_s: float | None
    cpu_s: float | None
    verify_s: float | None
    proofs: int
    proof_bytes: int
    base_memory: int
    peak_memory: int
    types_s: float = 0.0
    types_cpu_s: float = 0.0
    typed_columns: int = 0


class TimingProver(LocalProver):
    """Adds up the time that type proofs take, so that a statement's own time can be told from it."""

    def __init__(self) -> None:
        super().__init__()
        self.reset()

    def reset(self) -> None:
        self.seconds = self.cpu_seconds = self.other_seconds = 0.0
        self.columns = 0

    def prove(self, task: Task, progress: Progress | None = None) -> tuple[bytes, ...]:
        started, busy = time.perf_counter(), time.process_time()
        proofs = super().prove(task, progress)
        if isinstance(task.statement, ColumnTypes):
            self.seconds += time.perf_counter() - started
            self.cpu_seconds += time.process_time() - busy
            self.columns += len(task.statement.columns) + len(task.statement.null_flags)
        else:
            self.other_seconds += time.perf_counter() - started
        return proofs


COMMIT_ONLY: Final = "commit 10 mixed columns"


def run_bench(
    sizes: Sequence[int], only: Sequence[str], as_json: bool, kernels: str | None = None, runs: int = 1
) -> int:
    """Measures every line, or those named, each in its own process.

    Args:
        sizes: numbers of rows; a statement is measured at one after the other, for the machine to be the same.
        kernels: the path of the kernels; None for the fastest that this processor has.
        runs: how often each line is measured; the fastest run counts, as other work on the machine only adds time.

    Returns:
        0, or 1 where a line could not be measured.

    Raises:
        ZkpError: there is no such line, or this processor cannot take that path.
    """
    names = [*CASES, COMMIT_ONLY]
    unknown = set(only) - {*names, *ON_REQUEST}
    if unknown:
        raise ZkpError(
            f"There is no line {sorted(unknown)[0]}.", todo=f"There are: {', '.join([*names, *ON_REQUEST])}."
        )
    with progress_bar() as progress:
        for rows in sizes:
            current_srs(*_grid(rows), stage(progress, "set-up"))
    if not as_json:
        click.echo(_head())
    failed = False
    for name in only or names:
        measured = [[_measured_apart(name, rows, kernels) for rows in sizes] for _ in range(runs)]
        for of_size in zip(*measured, strict=True):
            lines = [line for line in of_size if line is not None]
            if len(lines) < runs:
                failed = True
                click.echo(f"{name}: could not be measured.", err=True)
                continue
            line = min(lines, key=lambda line: line.prove_s or line.commit_s)
            if kernels not in (None, line.kernels):
                raise ZkpError(
                    f"This processor does not support the backend {kernels}.",
                    todo=f"It takes {line.kernels}.",
                )
            click.echo(json.dumps(asdict(line)) if as_json else _written(line))
    return 1 if failed else 0


def _grid(rows: int) -> tuple[int, int]:
    """Depth and lanes of whatever is about a table of so many rows: the tables of limbs of 16 bits among it."""
    depth = table_depth(rows)
    return depth, Extent(depth, max(rows, 1 << LIMB_BITS) + 1).lanes


def _measured_apart(name: str, rows: int, kernels: str | None) -> Line | None:
    """One line in a process of its own, whose throwaway ledger stays off the user's list of known ones."""
    command = [sys.executable, "-m", "zkp_nb.cli.benchmark.measure", name, str(rows)]
    with tempfile.TemporaryDirectory(prefix="zkp-bench-") as data:
        environment = os.environ | {"ZKP_NB_DATA": data} | ({"ZKP_NB_KERNELS": kernels} if kernels else {})
        done = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False, env=environment)
    return None if done.returncode else Line(**json.loads(done.stdout))


def measure(name: str, rows: int) -> Line:
    """Measures one line in this process."""
    with tempfile.TemporaryDirectory(prefix="zkp-bench-") as folder:
        prover = TimingProver()
        project = Project(Path(folder), prover)
        warm = [zkp.between("age", 0, 120), zkp.sum("amount")]
        project.prove(numbers(100), warm)  # imports, and bases of small grids
        prover.srs(*_grid(rows))
        try:
            return measure_in(project, prover, name, rows)
        finally:
            project.close()


def measure_in(project: Project, prover: TimingProver, name: str, rows: int) -> Line:
    """Measures one line in a project that is warm and uses this prover."""
    frame = mixed(rows) if name == COMMIT_ONLY else numbers(rows)
    make = CASES.get(name) or ON_REQUEST.get(name)
    case = make(frame) if make else Case(frame, ())
    parent = frame if case.parent is None else case.parent
    base = _peak_memory()
    started = time.perf_counter()
    source = project.commit(parent, "data", widths=case.widths)
    committed = time.perf_counter() - started
    line = Line(
        name, "", _core.kernels(), rows, parent.shape[1], committed, None, None, None, None, 0, 0, base, 0
    )
    if not case.claims:
        return replace(line, peak_memory=_peak_memory(base))
    child = source if case.child is parent else project.commit(case.child, "child")
    for number, other in enumerate(case.others):
        project.commit(other, f"other{number}")
    gc.collect()  # what imports and commitments left is no part of a proof
    prover.reset()
    started, busy = time.perf_counter(), time.process_time()
    receipt = project.prove(case.child, case.claims, parents=() if child is source else (source,))
    line = replace(
        line,
        kind=_kind(receipt),
        prove_s=time.perf_counter() - started - prover.seconds,
        cpu_s=time.process_time() - busy - prover.cpu_seconds,
        proof_s=prover.other_seconds,
        types_s=prover.seconds,
        types_cpu_s=prover.cpu_seconds,
        typed_columns=prover.columns,
        proofs=len(receipt.proofs),
        proof_bytes=len(receipt.proof),
        peak_memory=_peak_memory(base),
    )
    return replace(line, verify_s=min(_verified(receipt, name) for _ in range(VERIFY_RUNS)))


def _kind(receipt: Receipt) -> str:
    entry = receipt.file.entry
    return str(entry.statement["kind"]) if isinstance(entry, ProofEntry) else ""


def _verified(receipt: Receipt, name: str) -> float:
    """Seconds to read the receipt, and to check the log and the proof, for somebody who sees the statement for the
    first time: nothing that was made of it is at hand."""
    data = receipt.to_bytes()
    compile_programs.cache_clear()
    started = time.perf_counter()
    verdict = verify(data, verifier="native")
    taken = time.perf_counter() - started
    if not verdict.valid:
        raise ZkpError(f"The proof of {name} was refused.", why=verdict.failure)
    return taken


def _peak_memory(known: int = 0) -> int:
    """Largest resident size of this process so far, in bytes.

    On Linux from the process's own memory map: `ru_maxrss` there begins with what the parent held at the fork.

    Args:
        known: what was read before; Linux adds its counters up in batches, and may say some pages less later.
    """
    if sys.platform == "win32":
        import psutil

        return int(psutil.Process().memory_info().peak_wset)
    with contextlib.suppress(OSError, IndexError):
        status = Path("/proc/self/status").read_text("ascii")
        return max(known, int(status.split("VmHWM:")[1].split()[0]) * 1024)
    import resource

    peak = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
    return peak if sys.platform == "darwin" else peak * 1024


def _sizes(line: Line) -> str:
    if not line.proofs:
        return ""
    return f"{line.proof_bytes:,}" + (f" in {line.proofs}" if line.proofs > 1 else "")


def _time(taken: float | None) -> str:
    return "" if taken is None else seconds(taken)


_COLUMNS: Final[tuple[tuple[str, int, Callable[[Line], str]], ...]] = (
    ("statement", -24, lambda line: line.statement),
    ("rows", 11, lambda line: f"{line.rows:,}"),
    ("columns", 8, lambda line: str(line.columns)),
    ("commit", 10, lambda line: seconds(line.commit_s)),
    ("prove", 10, lambda line: _time(line.prove_s)),
    ("cpu", 10, lambda line: _time(line.cpu_s)),
    ("types", 10, lambda line: seconds(line.types_s) if line.typed_columns else ""),
    ("verify", 10, lambda line: _time(line.verify_s)),
    ("proof bytes", 13, _sizes),
    ("peak MiB", 9, lambda line: f"{line.peak_memory / 2**20:,.0f}"),
    ("base MiB", 9, lambda line: f"{line.base_memory / 2**20:,.0f}"),
)


def _head() -> str:
    return "".join(_aligned(title, width) for title, width, _ in _COLUMNS)


def _written(line: Line) -> str:
    return "".join(_aligned(cell(line), width) for _, width, cell in _COLUMNS)


def _aligned(text: str, width: int) -> str:
    return f"{text:<{-width}}" if width < 0 else f"{text:>{width}}"


if __name__ == "__main__":
    try:
        print(json.dumps(asdict(measure(sys.argv[1], int(sys.argv[2])))))
    except ZkpError as error:
        sys.exit(f"Error: {error}")
