"""The marks of a notebook, and the method that goes with them."""

import socket
from contextlib import closing

import nbclient
import nbformat
import pandas as pd
import pytest

from tests.stories.methods.marks.authoring import READ, edit_cells, run_notebook, staff_table
from zkp_nb.errors import ZkpError
from zkp_nb.frontends.python.script import ShownOptions
from zkp_nb.stories.methods.marks.marking import Editing, mark_notebook
from zkp_nb.stories.methods.running.runs import Worker

LAYOUTS = [
    "staff.groupby('desk').pay.mean()",
    "staff.groupby(['sex', 'desk']).pay.agg(['mean', 'count'])",
    "print(staff.groupby('desk')[['pay', 'age']].agg(['mean', 'sum', 'count']))",
    "print(f'{len(staff)} people earn ${staff.pay.sum():,}; {(staff.age > 40).mean():.3%} are over 40.')",
    "staff.pay.mean() / 7",
    "staff.shape",
    "staff.desk.value_counts().to_dict()",
    "staff.groupby('desk').age.mean().values",
    "staff.sex.unique()",
    "staff.groupby('sex').pay.mean() * 1234567.1",
    "staff.groupby('sex').age.mean() / 1e9",
    "staff.groupby(pd.to_datetime(staff.hired)).age.sum()",
    "staff.groupby(pd.cut(staff.age, [20, 40, 70]), observed=True).pay.sum()",
    "staff.groupby('sex')[['pay']].mean().style.format('${:,.0f}')",
    "for sex, group in staff.groupby('sex'):\n    print(sex, group.pay.sum(), end='; ')",
    "staff.info()",
    "print(staff.groupby('desk').pay.mean().to_markdown())",
    "from IPython.display import Markdown\nMarkdown(f'**{staff.age.sum()}** years')",
    "import polars as pl\npl.read_csv('staff.csv').group_by('desk').agg(pl.col('pay').mean())",
    "print(pl.read_csv('staff.csv').group_by('desk').agg(pl.col('age').mean()))",
    "import statsmodels.formula.api as smf\nsmf.ols('pay ~ age', staff).fit().summary()",
    "print(smf.ols('pay ~ age', staff).fit().summary())",
]


@pytest.fixture(scope="module")
def editing(tmp_path_factory):
    with closing(Worker(tmp_path_factory.mktemp("worker"))) as worker:
        yield Editing(worker)


def states(marked):
    """By cell. The method must confirm exactly the results that are marked so."""
    results = marked.method.notebook.results() if marked.method else ()
    confirmed = {result.name for result in results if result.status == "confirmed"}
    assert confirmed == {
        mark.name
        for mark in marked.marks
        if mark.state in ("confirmable", "prepared") and mark.kind != "file"
    }
    return {mark.cell: mark.state for mark in marked.marks}


@pytest.mark.slow("methods")
def test_each_result_gets_its_mark(tmp_path, editing):
    (tmp_path / "local_limit.py").write_text("AGE = 40")
    cells = [
        READ + "\nsome = staff.sample(frac=0.5)",
        "staff.head()",
        "staff.groupby('sex').pay.mean()",
        "some.pay.mean()",
        "print('The end')",
        "pass",
        "staff.groupby('sex').age.sum().to_csv('ages.csv')",
        "pass",
    ]
    path = run_notebook(tmp_path, cells)
    edit_cells(path, {6: "staff.pay.sum(", 8: "from local_limit import AGE\n(staff.age > AGE).sum()"})
    marked = mark_notebook(path, editing=editing)
    assert states(marked) == {
        2: "withheld", 3: "confirmable", 4: "unconfirmed", 5: "constant", 6: "unconfirmed", 7: "confirmable",
        8: "confirmable",
    }  # fmt: skip
    assert marked.marks[2].cause == (1, 3)
    assert marked.sources == {"staff": tmp_path / "staff.csv"}


@pytest.mark.slow("methods")
def test_a_result_that_differs_from_its_cell_is_left_out(tmp_path, editing):
    swapped = "staff.groupby(staff.sex.map({'F': 'M', 'M': 'F'})).pay.sum()"
    path = run_notebook(tmp_path, [READ, "print('Total', staff.pay.sum() + 1)", swapped, "len(staff)"])
    edit_cells(path, {2: "print('Total', staff.pay.sum())", 3: "staff.groupby('sex').pay.sum()"})
    marked = mark_notebook(path, editing=editing)
    total = staff_table().pay.sum()
    assert states(marked) == {2: "different", 3: "different", 4: "confirmable"}
    assert f"shows `Total {total + 1}`, but the method gives `Total {total}`" in marked.marks[0].detail
    assert str(total).encode() not in marked.method.to_bytes()
    assert states(mark_notebook(path, editing=editing._replace(edited=[2, 3])))[2] == "pending"


@pytest.mark.slow("methods")
def test_a_cell_with_other_headings_or_a_further_row_is_different(tmp_path, editing):
    edits = {
        "sums.rename(columns={'pay': 'bonus'})": "sums",
        "print(sums.set_axis(['age', 'pay'], axis=1))": "print(sums)",
        "sums.pay.rename('bonus')": "sums.pay",
        "sums": "sums.head(2)",
        "print(sums.pay)": "print(sums.pay.tail(2))",
        "sums.age.head(2)": "sums.age",
    }
    by_year = "print(pd.crosstab(staff.sex, pd.to_datetime(staff.hired).dt.year))"
    unchanged = f"{by_year}\n{by_year}\nprint(sums.pay)\nprint('Table  3')"
    sums = "sums = staff.groupby('desk')[['pay', 'age']].sum()"
    path = run_notebook(tmp_path, [f"{READ}\n{sums}", *edits, unchanged])
    edit_cells(path, dict(enumerate(edits.values(), 2)))
    marks = mark_notebook(path, editing=editing).marks
    assert [mark.state for mark in marks] == ["different"] * 6 + ["confirmable"] * 3, marks
    assert "headings `bonus age desk`, but the method gives `pay age`" in marks[0].detail
    assert "The cell shows `sport" in marks[3].detail
    assert marks[5].detail.startswith("The method gives `sport")


def test_a_further_column_or_line_of_the_cell_is_named(tmp_path, editing):
    sums = "staff.groupby('sex')[['pay', 'age']].sum()"
    count = "print('Table 7')\nprint(len(staff))"
    path = run_notebook(tmp_path, [READ, sums, f"{count}\nprint('Oldest:', staff.age.max())", count])
    edit_cells(path, {2: f"{sums}[['pay']]", 3: count})
    column, line, unchanged = mark_notebook(path, editing=editing).marks
    assert "has a figure that is not published" in column.detail
    assert "The cell shows `Oldest: 62`" in line.detail
    assert (unchanged.state, unchanged.detail) == ("confirmable", "")


def test_a_withheld_result_says_who_was_taken_for_a_person(tmp_path, editing):
    path = run_notebook(tmp_path, [READ, "staff.groupby('name').pay.sum().nlargest(3)"])
    (mark,) = mark_notebook(path, editing=editing).marks
    assert "Assumed: each `name` in `staff` is a person. If" in mark.detail


@pytest.mark.slow("methods")
def test_month_names_and_an_index_with_a_trailing_comma_are_confirmed(tmp_path, editing):
    cells = [
        f"import calendar\n{READ}",
        "staff.groupby('desk')[['pay']].sum().iloc[:-1, ]",
        "staff.loc[staff.age > 30, ].pay.sum()",
        "(staff.age % 3 + 1).map(lambda month: calendar.month_name[month]).value_counts().sort_index()",
        "staff.age.map(lambda age: calendar.day_abbr[age % 2]).value_counts().sort_index()",
    ]
    marks = mark_notebook(run_notebook(tmp_path, cells), editing=editing).marks
    assert [mark.state for mark in marks] == ["confirmable"] * 4, marks


def test_what_other_code_draws_is_marked_as_unconfirmed(tmp_path, editing):
    path = run_notebook(tmp_path, [READ, "class Map:\n    pass\nMap()", ""])
    notebook = nbformat.read(path, 4)
    notebook.cells[2].source = "import atlas\natlas.draw(staff.groupby('desk').size());"
    notebook.cells[2].outputs = [nbformat.v4.new_output("display_data", {"image/png": "AAAA"})]
    nbformat.write(notebook, path)
    marks = mark_notebook(path, editing=editing).marks
    assert [(mark.cell, mark.state) for mark in marks] == [(2, "unconfirmed"), (3, "unconfirmed")]
    assert "show them as a table" in marks[0].detail
    assert "atlas" in marks[1].detail


def test_a_ranking_that_ends_among_tied_rows_gets_advice_that_works(tmp_path, editing):
    pd.DataFrame({"desk": [*range(40)] * 12 + [*range(0, 40, 2)]}).to_csv(tmp_path / "staff.csv", index=False)
    ranking = 'value_counts(sort=False).sort_values(ascending=False, kind="{}")'
    cells = [f"staff.desk.{ranking.format(kind)}.head(10)" for kind in ("heapsort", "stable")]
    marked = mark_notebook(run_notebook(tmp_path, [READ, *cells]), editing=editing)
    assert states(marked) == {2: "different", 3: "confirmable"}
    assert ranking.format("stable") in marked.marks[0].detail


def test_a_matching_output_is_not_enough_if_the_plain_run_ends_early(tmp_path, editing):
    path = run_notebook(tmp_path, [READ, "pass", "len(staff)"])
    edit_cells(path, {2: "import _thread\n_thread.exit();"})
    marked = mark_notebook(path, editing=editing)
    assert states(marked) == {3: "unconfirmed"}
    assert "cannot be compared" in marked.marks[0].detail


@pytest.mark.slow("methods")
@pytest.mark.parametrize(("counts", "has_note"), [((1, 2), False), ((3, 2), True)])
def test_a_chart_has_a_note_if_cells_ran_out_of_order(tmp_path, editing, counts, has_note):
    notebook = nbformat.read(path := run_notebook(tmp_path, [READ, ""]), 4)
    notebook.cells[1].source = "staff.groupby('sex').pay.mean().plot.bar()"
    for cell, count in zip(notebook.cells, counts, strict=True):
        cell.execution_count = count
    (mark,) = mark_notebook(path, content=nbformat.writes(notebook).encode(), editing=editing).marks
    assert mark.state == "confirmable"
    assert ("may be out of date" in mark.detail) == has_note


def test_a_last_digit_at_an_exact_tie_is_explained_and_published(tmp_path, editing):
    # The mean is 2.675, whose nearest float is a little less.
    pd.DataFrame({"days": [3] * 27 + [2] * 13}).to_csv(tmp_path / "staff.csv", index=False)
    path = run_notebook(tmp_path, [READ, "print(f'{staff.days.mean():.2f}')"])
    marked = mark_notebook(path, editing=editing)
    assert states(marked) == {2: "confirmable"}
    assert "exact tie: Python's floats round to 2.67, and 2.68 is published" in marked.marks[0].detail


@pytest.mark.slow("methods")
def test_a_committed_frame_is_a_source_and_zkp_calls_are_ignored(tmp_path, editing):
    path = run_notebook(tmp_path, [READ, "pass", "staff.groupby('sex').pay.mean()"])
    staff_table().to_parquet(tmp_path / "staff.parquet")
    with socket.create_server(("127.0.0.1", 0)) as database:
        query = f"import socket\nstaff = socket.create_connection({database.getsockname()})"
        calls = "import zkp_nb as zkp\nmade = %zkp_commit staff\nstaff.zkp.prove(\n    zkp.sum('pay'))\nmade"
        edit_cells(path, {1: query, 2: calls})
        frames = {"staff": tmp_path / "staff.parquet"}
        marked = mark_notebook(path, frames=frames, shown=ShownOptions(with_code=True), editing=editing)
        database.setblocking(False)
        with pytest.raises(BlockingIOError):
            database.accept()
    assert states(marked) == {3: "prepared"}
    assert pd.read_parquet(marked.sources["staff"]).equals(pd.read_parquet(frames["staff"]))
    assert marked.method.sources["staff"].prepared.is_committed
    assert marked.method.notebook.cells[1].source == calls
    assert str(tmp_path).encode() not in marked.method.to_bytes()


def test_a_cell_that_is_tagged_to_be_skipped_is_not_run(tmp_path, editing):
    path = run_notebook(tmp_path, [READ, "pass", "staff.groupby('sex').pay.mean()"])
    notebook = nbformat.read(path, 4)
    notebook.cells[1].update(source="staff = staff[staff.age > 40]", metadata={"tags": ["skip-execution"]})
    nbformat.write(notebook, path)
    assert states(mark_notebook(path, editing=editing)) == {3: "confirmable"}


def test_marks_foresee_the_review_of_the_handover(tmp_path, editing):
    pd.concat([staff_table()[:20]] * 12).to_csv(tmp_path / "staff.csv", index=False)
    by_name = "staff.groupby('name').pay.sum()"
    path = run_notebook(tmp_path, [READ, by_name, "staff.pay.max()", f"{by_name}.to_csv('sums.csv')"])
    marked = mark_notebook(path, editing=editing)
    assert states(marked) == {2: "withheld", 3: "confirmable", 4: "withheld"}
    assert [finding.name for finding in marked.review.findings] == ["extreme:cell_3"]
    assert marked.marks[1].detail.startswith("Warning:")
    edit_cells(path, {1: f"%zkp_marks --person none\n{READ}"})
    assert states(mark_notebook(path, editing=editing))[2] == "confirmable"


def test_a_notebook_without_aggregates_has_marks_but_no_method(tmp_path, editing):
    marked = mark_notebook(run_notebook(tmp_path, [READ, "staff.head()"]), editing=editing)
    assert states(marked) == {2: "withheld"}
    assert marked.method is None


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    "content",
    [
        b"",
        b"[]",
        b'{"worksheets": []}',
        b'{"cells": [1]}',
        b"\xff\xfe",
        b'{"cells": [{"cell_type": "Code", "source": ""}]}',
    ],
)
def test_a_file_that_is_no_notebook_is_refused(tmp_path, content):
    with pytest.raises(ZkpError, match="is not a notebook"):
        mark_notebook(tmp_path / "pay.ipynb", content=content)


@pytest.mark.slow("methods")
def test_a_chart_is_compared_with_the_picture_in_its_cell(tmp_path, editing):
    cells = [
        f"%matplotlib inline\n{READ}\nmeans = staff.groupby('sex', as_index=False).pay.mean()",
        "import matplotlib.pyplot as plt\nplt.bar(means.sex, means.pay)\nplt.tight_layout()\nplt.show()",
        "import plotly.express as px\npx.bar(means, x='sex', y='pay').show('plotly_mimetype')",
        "import altair as alt\nalt.Chart(means).mark_bar().encode(x='sex', y='pay')",
        "import seaborn as sns\nsns.barplot(staff, x='sex', y='pay')",
        "means.plot.barh(x='sex')",
    ]
    staff_table().to_csv(tmp_path / "staff.csv", index=False)
    notebook = nbformat.v4.new_notebook(cells=[*map(nbformat.v4.new_code_cell, cells)])
    nbformat.write(nbclient.execute(notebook, cwd=tmp_path), path := tmp_path / "pay.ipynb")
    marks = mark_notebook(path, editing=editing).marks
    assert [(mark.state, mark.detail) for mark in marks] == [("confirmable", "")] * 5
    staff_table()[20:].to_csv(tmp_path / "staff.csv", index=False)
    marks = mark_notebook(path, editing=editing).marks
    assert [mark.cell for mark in marks if mark.state == "different"] == [2, 3, 4, 6]
    assert "may be out of date" in marks[3].detail


@pytest.mark.slow("methods")
def test_charts_are_compared_on_every_run_of_one_worker(tmp_path, editing):
    charts = [
        "means = staff.groupby('sex', as_index=False).pay.mean()\nmeans.plot.barh(x='sex', figsize=(5, 2));",
        "import seaborn as sns\nsns.countplot(staff, x='desk')",
        "import plotly.express as px\npx.bar(means, x='sex', y='pay').show()",
    ]
    path = run_notebook(tmp_path, [READ, "", "", ""])
    edit_cells(path, dict(enumerate(charts, 2)))
    marked = mark_notebook(path, editing=editing)
    assert [*states(marked).values()] == ["confirmable"] * 3, marked.marks
    marked = mark_notebook(path, editing=editing._replace(edited=[3]))
    assert [*states(marked).values()] == ["confirmable", "pending", "pending"]


@pytest.mark.slow("methods")
def test_every_layout_matches_until_the_data_change(tmp_path, editing):
    path = run_notebook(tmp_path, [READ, *LAYOUTS])
    marks = mark_notebook(path, editing=editing).marks
    assert [str(mark) for mark in marks if mark.state != "confirmable"] == []
    assert ["not published" in mark.detail for mark in marks] == ["summary()" in cell for cell in LAYOUTS]
    assert len(marks) == len(LAYOUTS)
    staff_table()[1:].replace({"F": "W"}).to_csv(tmp_path / "staff.csv", index=False)
    assert [
        str(mark) for mark in mark_notebook(path, editing=editing).marks if mark.state != "different"
    ] == []


@pytest.mark.slow("methods")
def test_the_author_is_told_what_a_summary_loses(tmp_path):
    fit = "import statsmodels.formula.api as smf\nfit = smf.ols('pay ~ age', staff).fit()"
    cells = [READ, "staff.info()", fit, "fit.summary()", "print(fit.summary())", "fit.summary().tables[1]"]
    marked = mark_notebook(run_notebook(tmp_path, cells))
    told = dict(line.split(": Its table is shown without ") for line in marked.cautions if "without" in line)
    assert list(told) == ["Cell 2", "Cell 4", "Cell 5"]
    assert "dtypes" in told["Cell 2"]
    assert "header" in told["Cell 4"]
