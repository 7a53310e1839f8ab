"""An unsupported chart leaves readers the table that it starts from."""

import nbformat
import pytest

from tests.methods.marks.authoring import READ, edit_cells, run_notebook, staff_table
from zkp_nb.methods.marks.marking import Editing, mark_notebook
from zkp_nb.methods.marks.purposes import PUBLICATION, unattended

BILL = "bill = staff.groupby(['desk', 'sex']).pay.agg(['sum', 'max'])"
CHARTS = {
    3: "px.treemap(bill.reset_index(), path=['desk', 'sex'], values='sum');",
    4: "figure = px.treemap(bill.reset_index(), path=['desk', 'sex'], values='sum')\nfigure.update_traces(maxdepth=1);",
    5: "px.treemap(bill.reset_index(), path=['desk', 'sex'], values='max');",
    6: "px.treemap(staff, path=['desk', 'sex'], values='pay');",
    7: "px.bar(bill.reset_index().query('sex == \"F\"'), x='desk', y='sum');",
    8: "print(len(staff))\nwarnings.warn(staff)",
    9: "unseen = px.treemap(bill.reset_index(), path=['desk', 'sex'], values='sum')",
}


@pytest.fixture(scope="module")
def path(tmp_path_factory):
    cells = [READ, f"import warnings, plotly.express as px\n{BILL}", *["pass"] * len(CHARTS)]
    path = run_notebook(tmp_path_factory.mktemp("notebook"), cells)
    edit_cells(path, CHARTS)
    notebook = nbformat.read(path, 4)
    for cell in notebook.cells[2:-1]:
        cell.outputs = [nbformat.v4.new_output("display_data", {"text/html": "<div><script></script></div>"})]
    notebook.cells[7].outputs.append(nbformat.v4.new_output("stream", text="80\n"))
    nbformat.write(notebook, path)
    return path


def states(marked):
    """In a cell with a result and a gap, the gap counts."""
    ordered = sorted(marked.marks, key=lambda mark: mark.state == "unconfirmed")
    return {mark.cell: mark.state for mark in ordered}


def test_only_the_used_columns_of_a_shown_chart_are_published(path, worker):
    marked = mark_notebook(path, editing=Editing(worker))
    assert states(marked) == dict.fromkeys([3, 4, 5, 7], "confirmable") | dict.fromkeys(
        [6, 8, 9], "unconfirmed"
    )
    table = marked.review.results["cell_3"]
    sums = staff_table().groupby(["desk", "sex"]).pay.sum()
    assert list(table.columns) == ["desk", "sex", "sum"]
    assert table.rows == [(*labels, total) for labels, total in sums.items()]

    results = {result.name: result for result in marked.method.notebook.results()}
    assert (results["cell_3"].kind, results["cell_3"].parts[0].chart) == ("chart", None)
    assert results["cell_7"].parts[0].chart.mark == "bar"
    assert any("readers get the table" in caution for caution in marked.cautions)
    assert "cell_5" in {finding.result for finding in marked.review.findings}


def test_without_the_author_a_table_needs_known_columns_and_no_finding(path, worker):
    marked = mark_notebook(path, editing=Editing(worker), purpose=unattended(PUBLICATION))
    assert [states(marked)[cell] for cell in (3, 4, 5)] == ["confirmable", "withheld", "withheld"]


@pytest.mark.parametrize(
    "drawing",
    [
        "for name in bill.columns:\n    chart.add_annotation(name='desk', text=name)",
        "chart.add_annotation(name='desk', text=FIGURE)",
    ],
    ids=["loop", "variable"],
)
def test_a_table_keeps_the_figures_that_a_variable_names(tmp_path, worker, drawing):
    table = "bill = staff.groupby('desk').pay.agg(['sum', 'mean']).reset_index()\nFIGURE = 'sum'"
    path = run_notebook(tmp_path, [READ, f"import plotly.express as px\n{table}", "pass"])
    edit_cells(path, {3: f"chart = px.scatter_matrix(bill)\n{drawing}\npass"})
    notebook = nbformat.read(path, 4)
    notebook.cells[2].outputs = [nbformat.v4.new_output("display_data", {"text/html": "<div></div>"})]
    nbformat.write(notebook, path)
    marked = mark_notebook(path, editing=Editing(worker))
    assert list(marked.review.results["cell_3"].columns) == ["desk", "sum", "mean"]
    assert "may have rows or columns" in marked.marks[0].detail
