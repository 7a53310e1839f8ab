"""A figure that pandas shows in scientific notation does not reach readers as 0."""

import pandas as pd
import pytest

from tests.stories.methods.marks.authoring import READ, cleared_notebook, run_notebook, staff_table
from zkp_nb.stories.methods.marks.marking import Editing, mark_notebook

PRECISION = f"{READ}\npd.set_option('display.precision', 2)\ntotal = staff.pay.sum()"


@pytest.fixture(autouse=True)
def default_precision():
    """The notebooks run in this process."""
    with pd.option_context("display.precision", 6):
        yield


def published(marked, result, column=0):
    return [float(row[column]) for row in marked.review.results[result].rows]


@pytest.mark.slow("methods")
@pytest.mark.parametrize("write", [run_notebook, cleared_notebook])
def test_a_column_with_a_small_value_keeps_three_digits_of_it(tmp_path, worker, write):
    cells = [
        PRECISION,
        "staff.groupby('sex').age.sum() / total",
        "by_sex = staff.groupby('sex')\n"
        "print(pd.DataFrame({'small': by_sex.age.sum() / total, 'large': by_sex.pay.sum() / total}).to_string())",
        "staff.pivot_table(index='sex', columns='hired', values='age', aggfunc='sum', fill_value=0) / total",
        "for column in ['age', 'pay']:\n    print((by_sex[column].sum() / total).rename('share'))",
    ]
    marked = mark_notebook(write(tmp_path, cells), editing=Editing(worker))
    assert [mark.state for mark in marked.marks] == ["confirmable"] * 5
    staff = staff_table()
    shares = staff.groupby("sex")[["age", "pay"]].sum() / staff.pay.sum()
    assert shares.age.between(1e-4, 1e-3).all()
    for result in ("cell_2", "cell_3", "cell_5"):
        assert published(marked, result) == shares.age.round(6).tolist()
    assert published(marked, "cell_3", column=1) == shares.pay.round(2).tolist()
    assert published(marked, "cell_4") == [round(shares.age["F"], 6), 0]


@pytest.mark.slow("methods")
def test_other_tables_keep_the_digits_that_they_show(tmp_path, worker):
    cells = [
        f"{PRECISION}\nsmall = staff.groupby('sex').age.sum() / total",
        "staff.groupby('sex').pay.sum() / total",
        "print(small.to_string(float_format='{:.2f}'.format))",
        "small.mul(2).to_frame().style.format('{:.2f}')",
    ]
    marked = mark_notebook(cleared_notebook(tmp_path, cells), editing=Editing(worker))
    assert [mark.state for mark in marked.marks] == ["confirmable"] * 3
    staff = staff_table()
    assert published(marked, "cell_2") == (staff.groupby("sex").pay.sum() / staff.pay.sum()).round(2).tolist()
    assert published(marked, "cell_3") == published(marked, "cell_4") == [0, 0]


@pytest.mark.slow("methods")
def test_the_default_precision_is_raised_too_but_not_for_a_rounding_error(tmp_path, worker):
    cells = [
        READ,
        "staff.groupby('sex').age.sum() / staff.pay.sum() / 1000",
        "(staff.pay / 7 - (staff.pay / 7).groupby(staff.sex).transform('mean')).groupby(staff.sex).mean()",
    ]
    notebook = run_notebook(tmp_path, cells)
    assert "e-13" in notebook.read_text()
    marked = mark_notebook(notebook, editing=Editing(worker))
    staff = staff_table()
    small = staff.groupby("sex").age.sum() / staff.pay.sum() / 1000
    assert published(marked, "cell_2") == small.round(9).tolist()
    (noise,) = [result.parts[0] for result in marked.method.notebook.results() if result.name == "cell_3"]
    assert (noise.decimals, noise.formats) == (6, {})
