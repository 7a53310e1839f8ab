"""Marks and publishes notebooks on their full data, as their authors would, and counts the confirmed results.

    python benchmarks/authored_notebooks.py FOLDER... [--advised] [--yes] [--marks-only] [--keep NEW_FOLDER]

This RUNS the notebooks, so read them first. public_notebooks.tsv lists their sources. Needs Linux or macOS.
Each FOLDER, or each folder in it, holds a notebook, its data, and a labels.json with:

    notebook     its path
    aggregates   the number of aggregate results of each code cell, as public_notebooks.py defines them
    models       optional: the number of further results, which rest on fitted models or random splits

The notebook is executed, marked, published as a draft, and checked. A cell is credited with at most its labelled
number of results. Each mark must agree with the checked result. A published number is wrong if the executed cell does
not show, draw or write it; no code of zkp_nb decides that. A chart that plotly or Altair aggregates in the browser is
reported as wrong, and must be compared separately. The exit code is 1 if a step fails or anything is wrong.
Results from prepared data are compared too, but counted apart. So are input tables, which may have numbers that their
cell does not show. An output that is kept as the author's words is not confirmed.

--advised takes NAME.advised.ipynb where it exists, and counts its edited lines. New cells must be at its end.
--yes publishes without the author's answers.
--timeout limits only the execution of each cell.
"""

from __future__ import annotations

import argparse
import difflib
import json
import os
import shutil
import sys
from collections import Counter
from collections.abc import Iterator, Sequence
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

import nbclient
import nbformat
import pandas as pd
from nbclient.exceptions import CellExecutionError
from public_notebooks import (
    Outcome,
    StepError,
    code_cells,
    find_jobs,
    make_parser,
    print_outcome,
    print_totals,
)
from shown_numbers import drawn_in, missing_values, numbers_in, wrong_numbers

import zkp_nb as zkp
from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.document import output_name
from zkp_nb.formats.methods.gaps import IS_INPUT_TABLE
from zkp_nb.stories.methods.marks.finishing import MarkedNotebook
from zkp_nb.stories.methods.marks.mark import Mark
from zkp_nb.stories.publication.preparing import prepare
from zkp_nb.stories.publication.publishing import publish
from zkp_nb.verification.output_files.shown_tables import ShownTable
from zkp_nb.verification.prepared import prepared_results
from zkp_nb.verification.result_lines import ResultLines
from zkp_nb.verification.row_flow import RowFlow
from zkp_nb.verification.shown_cells import Passage, ShownNotebook

PROVEN_STATES: Final = ("confirmable", "prepared")
ALLOWED: Final = ("draft", "authors-numbers", "prepared-data")
"""The reservations of a draft. The benchmark counts the last two itself."""
INPUT_TABLE: Final = "so readers get the table that"


def publish_notebook(job: Path, work: Path, options: argparse.Namespace) -> Outcome:
    """Executes, marks, publishes and checks one notebook."""
    listing = json.loads((job / "labels.json").read_bytes())
    labels = listing["aggregates"]
    outcome = Outcome(sum(labels))
    if listing.get("models"):
        outcome.notes.append(f"{listing['models']} results of fitted models and splits are not counted.")
    shutil.copytree(job, work)
    path = work / listing["notebook"]
    advised = path.with_suffix(".advised.ipynb")
    try:
        code_cells(path, len(labels))
        if options.advised and advised.exists():
            outcome.notes.append(f"{count_edited_lines(path, advised)} lines were edited.")
            shutil.copyfile(advised, path)
        plain_cells = execute(path, options.timeout)
        use_home(work.parent / "_author")
        publication = prepare(path, is_attended=not options.yes)
        marks = publication.marked.marks
        (work / "marks.log").write_text("\n".join(map(str, marks)), encoding="utf-8")
        outcome.notes.append(count_ticks(publication.marked))
        if options.marks_only:
            count_marked(marks, labels, outcome)
            return outcome
        published = publish(publication)
        use_home(work.parent / "_reader")
        checked = zkp.check_result(published.result, published.method.agreement_id, allow=ALLOWED)
        confirmed = nbformat.read(zkp.write_confirmed_notebook(checked, work / "confirmed.ipynb"), 4)
    except (StepError, ZkpError) as error:
        outcome.failure = str(error)
        return outcome
    assert checked._shown
    # A print in a branch that the data do not take is proven too, but shows nothing.
    visible = {name for passage in checked._shown.passages() for name in passage.names}
    credited = [mark for mark in marks if mark.name in visible or mark.state not in PROVEN_STATES]
    count_marked(credited, labels, outcome)
    outcome.wrong += disagreements(marks, checked._shown, visible)
    confirmed_cells = (cell for cell in confirmed.cells if cell.cell_type == "code")
    shown_cells = (shown for shown in checked._shown.cells if shown.cell.kind == "code")
    for number, (plain, cell, shown) in enumerate(
        zip(plain_cells, confirmed_cells, shown_cells, strict=False), 1
    ):
        wrong = [*wrong_numbers(cell, plain)]
        if wrong and any(passage.known_reason == IS_INPUT_TABLE for passage in shown.passages):
            outcome.notes.append(
                f"Code cell {number} has an input table, and does not show {', '.join(wrong)}."
            )
            wrong = []
        if wrong := [*wrong, *undrawn_values(shown.passages, plain)]:
            outcome.wrong.append(f"code cell {number}: {', '.join(wrong)}")
    compare_files(checked._shown, work, outcome)
    outcome.notes += (str(mark) for mark in marks if "exact tie" in mark.detail)
    return outcome


def execute(path: Path, timeout: float) -> list[nbformat.NotebookNode]:
    """Runs a notebook in a kernel, saves its outputs, and returns its code cells."""
    notebook = nbformat.read(path, 4)
    client = nbclient.NotebookClient(
        notebook, kernel_name="python3", timeout=int(timeout), extra_arguments=["--ext=drawn_numbers"]
    )
    search_path = os.pathsep.join([os.environ.get("PYTHONPATH", ""), str(Path(__file__).resolve().parent)])
    try:
        client.execute(cwd=path.parent, env=os.environ | {"PYTHONPATH": search_path, "MPLBACKEND": ""})
    except (CellExecutionError, TimeoutError) as error:
        raise StepError(f"execute: {str(error)[-500:]}") from None
    nbformat.write(notebook, path)
    return [cell for cell in notebook.cells if cell.cell_type == "code"]


def count_edited_lines(original: Path, edited: Path) -> int:
    """The lines that were added, removed or replaced."""
    before, after = (
        [line for cell in nbformat.read(path, 4).cells for line in cell.source.splitlines()]
        for path in (original, edited)
    )
    changes = difflib.SequenceMatcher(None, before, after, autojunk=False).get_opcodes()
    return sum(max(end - start, last - first) for kind, start, end, first, last in changes if kind != "equal")


def count_marked(marks: Sequence[Mark], labels: Sequence[int], outcome: Outcome) -> None:
    """Adds the labelled results that readers get, by their kind, and the causes of the others."""
    for number, labelled in enumerate(labels, 1):
        own = [mark for mark in marks if mark.cell == number and mark.kind != "file"]
        states = Counter(mark.state for mark in own if INPUT_TABLE not in mark.detail)
        tables = sum(mark.state in PROVEN_STATES and INPUT_TABLE in mark.detail for mark in own)
        confirmable = min(labelled, states["confirmable"])
        prepared = min(labelled - confirmable, states["prepared"])
        tables = min(labelled - confirmable - prepared, tables)
        reasons = [str(mark) for mark in own if mark.state not in PROVEN_STATES]
        reasons += [f"Code cell {number} has fewer marks than labels."] * labelled
        outcome.causes.update(reasons[: labelled - confirmable - prepared - tables])
        outcome.confirmed += confirmable
        outcome.prepared += prepared
        outcome.input_tables += tables


def count_ticks(marked: MarkedNotebook) -> str:
    """Says how many of the proven results that have figures get the tick, and how many the author's mark."""
    assert marked.method
    assert marked.method.notebook
    method = marked.method.model_copy(update={"author_vouches": True})
    lines = ResultLines(RowFlow(method, {name: table.record for name, table in marked.tables.items()}))
    prepared = prepared_results(method)
    grades = {
        result.name: lines.of_result(result).grade
        for result in marked.method.notebook.results()
        if result.outputs
    }
    ticks = sum(grade == "complete" and name not in prepared for name, grade in grades.items())
    counts = Counter(grades.values())
    proven = len(grades) - counts["text"]
    return f"Of {proven} proven results, {ticks} have the tick, and {counts['typed']} the author's mark."


def disagreements(marks: Sequence[Mark], shown: ShownNotebook, visible: set[str]) -> Iterator[str]:
    """Yields each result that is published against its mark, or is missing in spite of it."""
    marked = {mark.name for mark in marks if mark.state in PROVEN_STATES and mark.kind != "file"}
    results = [result for cell in shown.cells if not cell.problem for result in cell.cell.results]
    published = {result.name for result in results if result.status == "confirmed" and result.kind != "file"}
    for name in sorted(marked ^ published):
        yield f"the mark of {name}, which is {'' if name in published else 'not '}published"
    marked_prepared = {mark.name for mark in marks if mark.state == "prepared"}
    shown_prepared = {name for passage in shown.passages() if passage.prepared for name in passage.names}
    for name in sorted((marked_prepared ^ shown_prepared) & marked & published & visible):
        yield f"the mark of {name}, which is {'' if name in shown_prepared else 'not '}shown as prepared"
    shown_code = [cell for cell, _, _ in shown.cells if cell.kind == "code"]
    marked_kept = {mark.cell for mark in marks if mark.state == "kept"}
    shown_kept = {number for number, cell in enumerate(shown_code, 1) if cell.kept}
    for number in sorted(marked_kept - shown_kept):
        yield f"the mark of code cell {number}, whose output is not kept"
    marked_files = any(mark.state in PROVEN_STATES and mark.kind == "file" for mark in marks)
    if marked_files != any(passage.kind == "file" and passage.outputs for passage in shown.passages()):
        yield "the marks of the written files"


def undrawn_values(passages: Sequence[Passage], plain: nbformat.NotebookNode) -> Iterator[str]:
    """Yields the values of confirmed charts that the plain cell does not draw."""
    drawn = drawn_in(plain)
    tables = (block for passage in passages for block in passage.blocks if isinstance(block, ShownTable))
    for chart in filter(None, (table.chart for table in tables)):
        values = [value for point in chart.points for value in point.values if value is not None]
        missing = missing_values(values, drawn)
        if missing and chart.description.mark == "pie":  # matplotlib keeps only the angles.
            missing = missing_values([value / sum(values) for value in values], drawn)
        yield from (f"{value} (chart)" for value in missing)


def compare_files(shown: ShownNotebook, folder: Path, outcome: Outcome) -> None:
    """Compares the published tables that no cell shows with the CSV, TSV and Excel files of the notebook."""
    files = {
        output_name(path): path for path in folder.rglob("*") if path.suffix in (".csv", ".tsv", ".xlsx")
    }
    for passage in shown.passages():
        name = passage.names[0]
        tables = [block for block in passage.blocks if isinstance(block, ShownTable)]
        if passage.kind == "file" and name in files:
            written = numbers_in(table_text(files[name]).replace(",", " "))
            published = numbers_in(tables[0].text.replace(",", " "))
            if missing := missing_values([*map(float, published)], [*map(float, written)]):
                outcome.wrong.append(f"{files[name].name}: {missing}")
        elif (
            passage.outputs and passage.kind in ("file", "chart") and not any(table.chart for table in tables)
        ):
            outcome.notes.append(f"{name} was not compared.")


def table_text(path: Path) -> str:
    """The text of a table file, or of the first sheet of a workbook."""
    if path.suffix == ".xlsx":
        return pd.read_excel(path).to_csv(index=False)
    return path.read_text("utf-8", "replace")


def use_home(folder: Path) -> None:
    """Gives this process the keys and the cache of another person."""
    os.environ["ZKP_NB_DATA"] = str(folder / "data")
    os.environ["ZKP_NB_CACHE"] = str(folder / "cache")


def main() -> int:
    """Publishes every notebook."""
    parser = make_parser(__doc__)
    parser.add_argument("--advised", action="store_true", help="take the edited notebooks")
    parser.add_argument("--yes", action="store_true", help="publish without the author's answers")
    parser.add_argument("--marks-only", action="store_true", help="stop before publishing")
    options = parser.parse_args()
    jobs = find_jobs(parser, options)
    for name in [name for name in os.environ if name.startswith("ZKP_NB_")]:
        del os.environ[name]
    outcomes = []
    with TemporaryDirectory() as scratch:
        work = Path(options.keep or scratch).resolve()
        for job in jobs:
            outcomes.append(publish_notebook(job, work / job.name, options))
            print_outcome(job.name, outcomes[-1], "marks" if options.marks_only else "confirmed notebook")
    if not options.marks_only:
        print_totals(outcomes, agree_only=False)
    return int(any(outcome.failure or outcome.wrong for outcome in outcomes))


if __name__ == "__main__":
    sys.exit(main())
