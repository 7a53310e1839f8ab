"""A chart or a table that cannot be proven leaves readers the last provable table that it is made from."""

from unittest.mock import patch

import nbformat
import pytest

from tests.stories.methods.marks.authoring import READ, edit_cells, run_notebook, staff_table
from zkp_nb.formats.methods.gaps import IS_INPUT_TABLE
from zkp_nb.stories.compiler.compilation import ShownSite
from zkp_nb.stories.methods.marks import checks
from zkp_nb.stories.methods.marks.marking import Editing, mark_notebook
from zkp_nb.stories.methods.marks.purposes import PUBLICATION, unattended
from zkp_nb.stories.publication.preparing import prepare
from zkp_nb.stories.publication.preview import filled_notebook
from zkp_nb.verification.shown_text import notebook_lines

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


@pytest.mark.slow("methods")
def test_a_program_still_reads_a_charts_input(path, worker):
    with patch.object(checks, "is_in_story", wraps=checks.is_in_story) as judged:
        mark_notebook(path, editing=Editing(worker))
    results = {call.args[0].result.name: call.args[0] for call in judged.call_args_list}
    whole, partial = results["cell_3"], results["cell_4"]
    function, columns, is_certain = whole.chart_input
    assert ("treemap" in function, columns, is_certain) == (True, ("desk", "sex", "sum"), True)
    assert not partial.chart_input.is_certain
    statement, location, kind, is_chart_input = whole.site
    assert ShownSite(statement, location, kind, is_chart_input=is_chart_input) == whole.site


def test_without_the_author_a_table_needs_known_columns_and_no_finding(path, worker):
    marked = mark_notebook(path, editing=Editing(worker), purpose=unattended(PUBLICATION))
    assert [states(marked)[cell] for cell in (3, 4, 5)] == ["confirmable", "withheld", "withheld"]


@pytest.mark.slow("methods")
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


MODULE = """import plotly.express as px

def draw(rows):
    totals = rows.groupby("desk", as_index=False).pay.sum()
    px.treemap(
        totals, path=["desk"], values="pay"
    )
"""
SETUP = """import drawing, numpy as np, matplotlib.pyplot as plt, plotly.express as px, plotly.graph_objects as go
from matplotlib.patches import Rectangle
from matplotlib.sankey import Sankey
wide = staff.groupby(['sex', 'hired']).age.sum().unstack().fillna(0)
pay = staff.groupby('desk').pay.sum()
def hidden(table):
    return table.combine(0, lambda value, _: float(value))"""
DRAWN = {
    "module": "drawing.draw(staff)",
    "constant loop": "for sex in 'FM':\n    drawing.draw(staff[staff.sex == sex])",
    "data loop": "for sex, rows in staff.groupby('sex'):\n    drawing.draw(rows)",
    "unknown loop": "for axes, sex in zip(plt.subplots(1, len(wide))[1], wide.index):\n"
    "    wide.loc[sex].plot.bar(ax=axes)",
    "parts": "go.Figure(go.Heatmap(z=wide.values, y=wide.index));",
    "unknown library": "Sankey(flows=pay, scale=1e-6).finish();",
    "rearranged chart": "hidden(pay).plot.bar();",
    "by hand": "for total in pay:\n    plt.gca().add_patch(Rectangle((0, 0), 1, total))",
    "rows": "px.treemap(hidden(staff[staff.desk.isin(pay.index)]), path=['sex'], values='age', hover_data=['pay']);",
}
SHOWN = {
    "rearranged": "hidden(pay)",
    "printed": "print(hidden(pay).to_frame().T)",
    "divided": "hidden(pay) / pay.sum()",
    "head": "hidden(pay).head(2)",
    "suppressed": "hidden(pay).mask(pay < pay.max())",
    "styled": "hidden(pay).to_frame().style.map(lambda total: 'color: white')",
    "styled text": "print(hidden(pay).to_frame().style.map(lambda total: 'color: white').to_html())",
    "renamed": "hidden(pay).set_axis(['a', 'b', 'c'])",
    "noise": "np.random.seed(0)\npay + np.random.laplace(size=3)",
    "one figure": "hidden(pay).max()",
    "cleared": "hidden(pay)",
    "kept": "# zkp: keep output\nhidden(pay)",
    "long": "hidden(staff.groupby(staff.age // 2).pay.sum())",
}
CELLS = {name: number for number, name in enumerate([*DRAWN, *SHOWN], 3)}


@pytest.fixture(scope="module")
def story(tmp_path_factory):
    folder = tmp_path_factory.mktemp("story")
    (folder / "drawing.py").write_text(MODULE)
    setup = SETUP.replace("drawing, ", "")
    path = run_notebook(folder, [READ, setup, *["pass"] * len(DRAWN), *SHOWN.values()])
    edit_cells(path, {2: SETUP} | {CELLS[name]: code for name, code in DRAWN.items()})
    notebook = nbformat.read(path, 4)
    for name in DRAWN:
        notebook.cells[CELLS[name] - 1].outputs = [
            nbformat.v4.new_output("display_data", {"image/png": "AAAA"})
        ]
    notebook.cells[CELLS["cleared"] - 1].outputs = []
    nbformat.write(notebook, path)
    return path


def published(marked):
    cells = {mark.cell for mark in marked.marks if mark.state == "confirmable"}
    return {name for name, cell in CELLS.items() if cell in cells}


@pytest.mark.slow("methods")
def test_the_proof_ends_at_the_last_provable_aggregate(story, worker):
    marked = mark_notebook(story, editing=Editing(worker))
    lost = {"by hand", "rows", "noise", "one figure", "cleared", "kept", "styled", "styled text"}
    assert published(marked) == CELLS.keys() - lost
    results = {result.name: result for result in marked.method.notebook.results()}

    def rows_of(name, suffix=""):
        return marked.review.results[f"cell_{CELLS[name]}{suffix}"].rows

    staff = staff_table()
    pay = staff.groupby("desk").pay.sum()
    assert rows_of("module") == list(pay.items())
    assert rows_of("constant loop", "_2") == list(staff[staff.sex == "M"].groupby("desk").pay.sum().items())
    assert rows_of("data loop") == [(0, "F"), (1, "M")]
    for name in ("unknown library", "rearranged chart", "rearranged", "divided"):
        assert rows_of(name) == [(total, desk) for desk, total in pay.items()]
    assert len(results[f"cell_{CELLS['divided']}"].parts) == 1
    assert results[f"cell_{CELLS['printed']}"].reason == IS_INPUT_TABLE
    assert results[f"cell_{CELLS['by hand']}"].status == "unconfirmed"
    (gap,) = (mark for mark in marked.marks if mark.cell == CELLS["one figure"])
    assert "`combine`" in gap.detail


@pytest.mark.slow("methods")
def test_without_the_author_the_output_must_show_all_values_of_the_table(story, worker):
    marked = mark_notebook(story, editing=Editing(worker), purpose=unattended(PUBLICATION))
    whole = {
        "module",
        "constant loop",
        "data loop",
        "rearranged chart",
        "rearranged",
        "printed",
    }
    assert published(marked) == whole


@pytest.mark.slow("methods")
def test_readers_are_told_of_an_input_table_and_see_a_title_once(tmp_path, worker):
    layers = (
        "figure = go.Figure(layout={'title': 'Pay by desk', 'barmode': 'stack'})\n"
        "for sex in 'FM':\n"
        "    part = staff[staff.sex == sex].groupby('desk').pay.sum()\n"
        "    figure.add_trace(go.Bar(x=part.index, y=part.values, name=sex))\n"
        "figure"
    )
    path = run_notebook(tmp_path, [READ, SETUP.replace("drawing, ", ""), "hidden(pay)", "pass"])
    edit_cells(path, {4: layers})
    publication = prepare(path, project=tmp_path / "project", editing=Editing(worker))
    text = "\n".join(notebook_lines(filled_notebook(publication), "Draft"))
    assert IS_INPUT_TABLE in text
    assert "The author's reason" not in text
    assert (text.count("Pay by desk"), text.count("a part of the chart above")) == (1, 1)
