"""Runs notebooks with tracking and real proofs, and counts how many of their frames are proven exactly.

    python benchmarks/notebooks.py [--seconds 60] FOLDER [FOLDER ...]

Each FOLDER holds one notebook, at any depth, and its data. The notebook runs in a new process, in a temporary copy of
the folder, with all the rights of the caller. A cell that raises an exception does not stop it.

A derived frame is a version of a variable's frame that has a parent, and a final frame is one without a child.
Displayed results and plain Series are not counted, because tracking keeps only those that are exact.
"""

from __future__ import annotations

import argparse
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import time
from collections import Counter, defaultdict
from contextlib import suppress
from dataclasses import asdict, dataclass, field
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, Final

import nbformat
from IPython.core.interactiveshell import InteractiveShell
from traitlets.config import Config

from zkp_nb.circuits.exactness import Chain, has_unasserted_freedom, hoist_order_proofs
from zkp_nb.circuits.freedom import Freedom
from zkp_nb.circuits.statement import parse
from zkp_nb.formats.records import ProofEntry
from zkp_nb.notebook import session
from zkp_nb.notebook.tracking.tracker import tracker
from zkp_nb.notebook.tracking.versions import Version
from zkp_nb.receipt import Receipt
from zkp_nb.views.graph import graph_of

EXACT: Final = "Exact"
PARTIAL: Final = "Proven but for some columns"
WEAK: Final = "Weak"
ASSERTED: Final = "Asserted"
FAILED: Final = "Failed"
NOT_REACHED: Final = "Not reached"
GRADES: Final = (EXACT, PARTIAL, WEAK, ASSERTED, FAILED, NOT_REACHED)

_PLACE: Final = re.compile(r"\bIn `[^`]*`: ")
"""Names the code that a reason is about. Reasons are grouped without it."""


@dataclass
class Outcome:
    """The result of one notebook.

    Attributes:
        figures: by the heading of their column.
        reasons: the grade, the reason and the name of each frame that is not exact.
        notes: cells that failed or did not run, and frames that could not be tracked.
    """

    figures: dict[str, int] = field(default_factory=dict)
    reasons: list[tuple[str, str, str]] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)


def freedoms_of(receipt: Receipt) -> list[Freedom]:
    """The choices that a receipt's steps leave to the prover."""
    records = receipt.file.records()
    proofs = [entry for entry in receipt.file.entries if isinstance(entry, ProofEntry)]
    parts = [(part, entry.unordered) for entry in proofs for part in parse(entry.statement).parts]
    chain = Chain((part for part, _ in parts), records, {})
    steps = hoist_order_proofs(parts, lambda pair: pair[0], records)
    return [freedom for part, unordered in steps if part.outputs for freedom in chain.add(part, unordered)]


def grade_of(version: Version) -> tuple[str, str]:
    """The grade of a derived frame, and the reason if it is not exact."""
    receipt = version.receipt
    if version.state == "pending":
        return NOT_REACHED, ""
    if receipt is None or version.state in ("failed", "committed"):
        return FAILED, version.trouble or "It is committed without a step."
    if version.state == "asserted":
        return ASSERTED, receipt.reason
    if receipt.exact:
        return EXACT, ""
    # Only the owner's notes say why no better statement was found.
    freedoms, notes = freedoms_of(receipt), receipt.disclosed.withheld
    if has_unasserted_freedom(freedoms):
        causes = ", ".join(sorted({freedom.cause for freedom in freedoms}))
        return WEAK, " ".join([f"({causes})", *(notes or receipt.weaknesses)])
    return PARTIAL, " ".join(notes or receipt.weaknesses)


def has_exact_chain(version: Version) -> bool:
    """Whether the graph shows an exact chain from the sources for every column of a frame."""
    if version.dataset is None:
        return False
    graph = graph_of(session.project(), about=version.dataset.id)
    return graph.chains.get(version.dataset.id) == "unbroken"


def run_cells(shell: Any, cells: list[str], seconds: float) -> list[str]:
    """Runs cells until the processor time is used up, and returns notes on those that failed or did not run."""
    notes, started = [], 0
    signal.signal(signal.SIGPROF, signal.default_int_handler)
    with suppress(KeyboardInterrupt):
        signal.setitimer(signal.ITIMER_PROF, seconds)
        while started < len(cells) and signal.getitimer(signal.ITIMER_PROF)[0]:
            started += 1
            result = shell.run_cell(cells[started - 1], store_history=True)
            if not result.success:
                error = result.error_before_exec or result.error_in_exec
                notes.append(f"Cell {started} raised {type(error).__name__}.")
        signal.setitimer(signal.ITIMER_PROF, 0)
    if started < len(cells):
        notes.append(f"{len(cells) - started} cells did not run in time, so their frames are not counted.")
    return notes


def measure(notebook: Path, seconds: float) -> Outcome:
    """Runs a notebook in this process. Proofs may still be running when it returns."""
    document = nbformat.read(notebook, as_version=4)
    cells = [cell.source for cell in document.cells if cell.cell_type == "code" and cell.source.strip()]
    sys.path[0] = str(notebook.parent)  # as in a kernel
    shell = InteractiveShell.instance(config=Config(HistoryManager={"hist_file": ":memory:"}))
    for cell in ("%load_ext zkp_nb", "%zkp_track on"):
        shell.run_cell(cell, store_history=True).raise_error()
    tracking, started = tracker(shell), time.process_time()
    notes = run_cells(shell, cells, seconds)

    frames = [version for version in tracking.versions() if version.variables or not version.optional]
    # `%zkp_track wait` has no time limit, and also waits for the results that are not counted.
    while any(frame.state == "pending" for frame in frames) and time.process_time() - started < seconds:
        time.sleep(0.1)
    used = time.process_time() - started

    grades = {frame: grade_of(frame) for frame in frames if frame.parents}
    parents = {parent for frame in grades for parent in frame.parents}
    final = [frame for frame in grades if frame not in parents]
    counts = Counter(grade for grade, _ in grades.values())
    figures = {
        "Sources": len(frames) - len(grades),
        "Derived": len(grades),
        **{grade: counts[grade] for grade in GRADES},
        "Final": len(final),
        "Final with an exact chain": sum(
            grades[frame][0] == EXACT and has_exact_chain(frame) for frame in final
        ),
        "Processor seconds": round(used),
    }
    reasons = [
        (grade, reason, frame.name)
        for frame, (grade, reason) in grades.items()
        if grade not in (EXACT, NOT_REACHED)
    ]
    notes += [line for line in tracking.status().troubles if "not tracked" in line]
    notes += [f"{frame.name}: {frame.trouble}" for frame in frames if frame.trouble and not frame.parents]
    return Outcome(figures, reasons, notes)


def notebooks_in(folder: Path) -> list[Path]:
    """The notebooks of a folder, without Jupyter's checkpoints."""
    return [path for path in folder.rglob("*.ipynb") if ".ipynb_checkpoints" not in path.parts]


def measure_in_process(folder: Path, seconds: float) -> Outcome:
    """Runs a folder's notebook in a new process, with an empty project."""
    with TemporaryDirectory(prefix="zkp-bench-") as temporary:
        root = Path(temporary)
        (notebook,) = notebooks_in(shutil.copytree(folder, root / "copy"))
        output = root / "outcome.json"
        environment = os.environ | {
            "ZKP_NB_PROJECT": str(root / "project"),
            "ZKP_NB_SERVER": "",
            "IPYTHONDIR": str(root / "ipython"),
        }
        process = subprocess.run(
            [sys.executable, Path(__file__).resolve(), f"--seconds={seconds}", "--output", output, notebook],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
            env=environment,
            cwd=notebook.parent,
            check=False,
        )
        if not output.exists():
            errors = process.stderr.decode(errors="replace")[-2000:]
            return Outcome(notes=[f"Not counted: its process ended with {process.returncode}.\n{errors}"])
        return Outcome(**json.loads(output.read_text()))


def print_report(outcomes: dict[str, Outcome]) -> None:
    """Prints the table, the reasons by frequency, and the notes."""
    total = Counter[str]()
    for outcome in outcomes.values():
        total.update(outcome.figures)
    print("| Notebook |", " | ".join(total), "|")
    print("|---|" + "---:|" * len(total))
    for name, figures in [*((name, outcome.figures) for name, outcome in outcomes.items()), ("Total", total)]:
        print(f"| {name} |", " | ".join(str(figures.get(heading, "-")) for heading in total), "|")

    frames_by_reason = defaultdict[str, list[str]](list)
    for name, outcome in outcomes.items():
        for grade, reason, frame in outcome.reasons:
            frames_by_reason[f"{grade}: {_PLACE.sub('', reason)}"].append(f"{name}/{frame}")
    if frames_by_reason:
        print("\nSteps that are not exact:")
    for reason, frames in sorted(frames_by_reason.items(), key=lambda item: -len(item[1])):
        print(f"{len(frames):4}  {reason}\n      {'; '.join(frames)}")

    if notes := [f"{name}: {note}" for name, outcome in outcomes.items() for note in outcome.notes]:
        print("\nNotes:", *notes, sep="\n")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("folders", nargs="+", type=Path, metavar="FOLDER")
    parser.add_argument(
        "--seconds", type=float, default=60, help="processor time for each notebook's cells and proofs"
    )
    parser.add_argument("--output", type=Path, help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    if arguments.seconds <= 0:
        parser.error("--seconds must be positive")
    if arguments.output:
        arguments.output.write_text(json.dumps(asdict(measure(arguments.folders[0], arguments.seconds))))
        os._exit(0)  # a normal exit would wait for the running proof

    folders = {folder.resolve().name: folder for folder in arguments.folders}
    if len(folders) < len(arguments.folders):
        parser.error("the folders must have different names")
    for folder in folders.values():
        if (count := len(notebooks_in(folder))) != 1:
            parser.error(f"{folder} must be a folder with one notebook, but has {count}")
    outcomes = {}
    for name, folder in folders.items():
        outcomes[name] = measure_in_process(folder, arguments.seconds)
        print(f"{name}: {outcomes[name].figures or 'failed'}", file=sys.stderr)
    print_report(outcomes)


if __name__ == "__main__":
    main()
