"""Compiles cells on a table of staff, and gives the lines that a reader would get."""

from random import Random

import nbformat
import pandas as pd

from zkp_nb.stories.methods.evaluation.outputs import Evaluation
from zkp_nb.stories.methods.marks.marking import mark_notebook
from zkp_nb.verification.result_lines import ResultLines
from zkp_nb.verification.row_flow import RowFlow

READ = """\
%load_ext zkp_nb
%zkp_marks --person none --public scale.csv
import numpy as np
import pandas as pd
staff = pd.read_csv("staff.csv")
former = pd.read_csv("former.csv")
desks = pd.read_csv("desks.csv")
scale = pd.read_csv("scale.csv")"""


def staff_table():
    """Every group has many rows, and `bonus` and `grade` have missing values."""
    draw = Random(3)
    rows = [
        {
            "id": 1000 + row,
            "sex": "FM"[row % 2],
            "desk": draw.choice(["city", "city", "city", "sport", "sport", "arts"]),
            "grade": draw.choice(["junior", "junior", "senior", None]),
            "age": draw.randrange(20, 60),
            "pay": draw.randrange(30_000, 60_000),
            "bonus": draw.choice([None, draw.randrange(100, 900), draw.randrange(100, 900)]),
            "ill": int(draw.random() < 0.4),
        }
        for row in range(120)
    ]
    return pd.DataFrame(rows)


def former_table():
    """A third of the staff. Half of these rows are the same as there, and the others have a lower pay."""
    former = staff_table().iloc[::-3]
    return former.assign(pay=former.pay - 5_000 * (former.id % 4 < 2))


class Story:
    """The cells are `cell_2`, `cell_3` and so on. `tables` replace those of the same name."""

    def __init__(self, folder, cells, **tables):
        desks = pd.DataFrame({"desk": ["city", "sport", "arts"], "floor": ["upper", "upper", "lower"]})
        self.tables = {"staff": staff_table(), "former": former_table(), "desks": desks} | tables
        for name, table in self.tables.items():
            table.to_csv(folder / f"{name}.csv", index=False)
        (folder / "scale.csv").write_text("sex,salary,label\nF,50712,Men\nM,50498,Women\n")
        notebook = nbformat.v4.new_notebook(
            cells=[nbformat.v4.new_code_cell(cell) for cell in (READ, *cells)]
        )
        nbformat.write(notebook, folder / "story.ipynb")
        self.marked = mark_notebook(folder / "story.ipynb")
        self.method = self.marked.method.model_copy(update={"author_vouches": True})
        self.records = {name: table.record for name, table in self.marked.tables.items()}
        results = {result.name: result for result in self.method.notebook.results() if result.outputs}
        self.results = {cell: results.get(f"cell_{number}") for number, cell in enumerate(cells, 2)}

    def line(self, cell, method=None):
        """Without row counts, so that they cannot tell two results apart."""
        return ResultLines(RowFlow(method or self.method, self.records)).of_result(self.results[cell])

    def counted_flow(self):
        """The flow of rows that readers get, with the counts that publishing would prove."""
        return self.marked.row_counts.flow_of(Evaluation(self.marked.method, {}, self.marked.tables))
