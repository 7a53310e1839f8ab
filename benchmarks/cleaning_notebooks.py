"""Runs public notebooks that clean data with tracking on, and grades the trail of each one's final frames.

    python benchmarks/cleaning_notebooks.py FOLDER [NAME ...] [--remedies] [--cards]

This RUNS the notebooks, so read them first. cleaning_notebooks.toml lists their sources, and FOLDER has a checkout of
each repository under its NAME. With --remedies, the changes that their weak steps
advise are made first. The frames are delivered, and graded by the reader's check. A trail that begins at a file which
the notebook wrote has no confirmed rows. --cards prints the author's verdict, with the first weak step and its remedy.
"""

from __future__ import annotations

import argparse
import json
import os
import shutil
import subprocess
import sys
import tomllib
from contextlib import redirect_stderr, redirect_stdout
from io import StringIO
from pathlib import Path
from tempfile import TemporaryDirectory
from textwrap import indent
from typing import Any, Final

from IPython.core.interactiveshell import InteractiveShell

NOTEBOOKS: Final = tomllib.loads(Path(__file__).with_suffix(".toml").read_text(encoding="utf-8"))


def cells_of(path: Path, entry: dict[str, Any], *, with_remedies: bool) -> dict[int, str]:
    """The code to run, by the position of its cell in the file."""
    cells = {}
    for position, cell in enumerate(json.loads(path.read_bytes())["cells"]):
        is_skipped = position > entry.get("last_cell", position) or position in entry.get("skipped_cells", ())
        if cell["cell_type"] == "code" and not is_skipped:
            cells[position] = "".join(cell["source"])
    for edit in [*entry.get("edits", ()), *(entry.get("remedies", ()) if with_remedies else ())]:
        code = cells[edit["cell"]]
        if edit.get("old", code) not in code:
            raise SystemExit(f"Cell {edit['cell']} of {path.name} does not have {edit['old']!r}.")
        cells[edit["cell"]] = code.replace(edit.get("old", code), edit["new"])
    return cells


def grade(name: str, *, with_remedies: bool) -> dict[str, Any]:
    """Runs a notebook in the working directory, and returns the figures of its final frames."""
    from zkp_nb.notebook import session
    from zkp_nb.notebook.delivering import write_delivery
    from zkp_nb.proving.project.read_back import why_new_source

    entry = NOTEBOOKS[name]
    cells = cells_of(Path(Path(entry["path"]).name), entry, with_remedies=with_remedies)
    sys.path.insert(0, "")  # for the notebook's own modules
    shell = InteractiveShell.instance()
    shell.enable_gui = lambda gui=None: None
    with redirect_stdout(StringIO()), redirect_stderr(StringIO()):
        for code in ("%load_ext zkp_nb", "%zkp_track on", *cells.values()):
            shell.run_cell(code, store_history=True).raise_error()

    frames = {variable: shell.user_ns[variable] for variable in entry["frames"]}
    delivery = write_delivery("delivery", frames, quiet=True)
    course = delivery.audit.course
    names = {reservation.name for reservation in delivery.audit.found_reservations()} - {"draft"}
    columns = {column.name for frame in course.frames for column in frame.record.data_columns}
    is_cut = any(why_new_source(session.project().workspace, source.id) for source in course.sources)
    return {
        "grades": course.grade.counts,
        "sources": len(course.sources),
        "has_rows": not (is_cut or names & {"asserted", "chosen-rows", "authors-numbers"}),
        "columns": len(columns),
        "confirmed_columns": sum(f"column={name}" not in names for name in columns),
        "reservations": sorted(names),
        "card": repr(delivery),
    }


def run(folder: Path, name: str, *, with_remedies: bool) -> dict[str, Any]:
    """Grades a notebook in a new process and a copy of its repository."""
    with TemporaryDirectory(prefix="zkp-bench-") as scratch:
        checkout = shutil.copytree(folder / name, Path(scratch, "checkout"))
        notebook = checkout / NOTEBOOKS[name]["path"]
        environment = os.environ | {"ZKP_NB_PROJECT": str(Path(scratch, "project")), "ZKP_NB_SERVER": ""}
        environment |= {"MPLBACKEND": "Agg", "IPYTHONDIR": str(Path(scratch, "ipython"))}
        command = [sys.executable, str(Path(__file__).resolve()), ".", name, "--here"]
        command += ["--remedies"] if with_remedies else []
        done = subprocess.run(
            command, cwd=notebook.parent, env=environment, stdout=subprocess.PIPE, check=True
        )
    figures: dict[str, Any] = json.loads(done.stdout.splitlines()[-1])
    return figures


def main() -> None:
    """Prints a table with one row for each notebook."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("folder", type=Path)
    parser.add_argument("names", nargs="*", default=[*NOTEBOOKS], help=f"default: {' '.join(NOTEBOOKS)}")
    parser.add_argument("--remedies", action="store_true")
    parser.add_argument("--cards", action="store_true")
    parser.add_argument("--here", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if unknown := {*options.names} - {*NOTEBOOKS}:
        parser.error(f"There is no notebook {min(unknown)}. Choose from: {', '.join(NOTEBOOKS)}.")
    if options.here:
        print(json.dumps(grade(options.names[0], with_remedies=options.remedies)))
        return
    print("| Notebook | Set | Sources | Exact, weak, asserted steps | Rows | Columns | Reservations |")
    print("|---|---|---:|---|---|---|---:|")
    for name in options.names:
        figures = run(options.folder, name, with_remedies=options.remedies)
        grades = ", ".join(str(figures["grades"].get(kind, 0)) for kind in ("proven", "weak", "asserted"))
        print(
            f"| `{name}` | {NOTEBOOKS[name]['set']} | {figures['sources']} | {grades} "
            f"| {'confirmed' if figures['has_rows'] else 'not confirmed'} "
            f"| {figures['confirmed_columns']} of {figures['columns']} | {len(figures['reservations'])} |",
            flush=True,
        )
        if options.cards:
            print(indent(figures["card"], "    "))


if __name__ == "__main__":
    main()
