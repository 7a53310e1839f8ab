"""Notebooks with the outputs that IPython gives them."""

import sys
from contextlib import chdir
from unittest.mock import patch

import nbformat
import pandas as pd
from IPython.core.interactiveshell import InteractiveShell
from IPython.utils.capture import capture_output
from traitlets.config import Config

READ = "import pandas as pd\nstaff = pd.read_csv('staff.csv')"


def staff_table():
    return pd.DataFrame(
        {
            "name": [f"Person {row}" for row in range(80)],
            "sex": ["F", "M"] * 40,
            "desk": [
                ["city", "sport", "science, health, the climate and everything else that is hard"][row % 3]
                for row in range(80)
            ],
            "pay": [30_000 + row * 7919 % 20_011 for row in range(80)],
            "age": [22 + row * 13 % 41 for row in range(80)],
            "hired": [f"202{row % 2}-03-01" for row in range(80)],
        }
    )


def run_notebook(folder, sources):
    """Writes `pay.ipynb` with its outputs, and `staff.csv` unless it exists."""
    if not (folder / "staff.csv").exists():
        staff_table().to_csv(folder / "staff.csv", index=False)
    cells = [*map(nbformat.v4.new_code_cell, sources)]
    main = sys.modules["__main__"]
    shell = InteractiveShell(config=Config(HistoryManager={"enabled": False}))
    with (
        chdir(folder),
        patch.object(InteractiveShell, "_instance", shell),
        pd.option_context("display.max_columns", 20),
    ):
        for cell in cells:
            shell.display_trap.hook = lambda value: (
                value is None or shell.display_pub.publish(*shell.display_formatter.format(value))
            )
            with capture_output() as captured:
                shell.run_cell(cell.source).raise_error()
            cell.outputs = [
                nbformat.v4.new_output("display_data", output.data) for output in captured.outputs
            ]
            if captured.stdout:
                cell.outputs.append(nbformat.v4.new_output("stream", text=captured.stdout))
    sys.modules["__main__"] = main
    nbformat.write(nbformat.v4.new_notebook(cells=cells), folder / "pay.ipynb")
    return folder / "pay.ipynb"


def cleared_notebook(folder, sources):
    """As `run_notebook`, without running it."""
    if not (folder / "staff.csv").exists():
        staff_table().to_csv(folder / "staff.csv", index=False)
    cells = [*map(nbformat.v4.new_code_cell, sources)]
    nbformat.write(nbformat.v4.new_notebook(cells=cells), folder / "pay.ipynb")
    return folder / "pay.ipynb"


def edit_cells(path, sources):
    """Replaces the code of cells, by their numbers, and keeps their outputs."""
    notebook = nbformat.read(path, 4)
    for number, source in sources.items():
        notebook.cells[number - 1].source = source
    nbformat.write(notebook, path)
