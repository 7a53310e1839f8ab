"""Without saved outputs, a result must equal the run from the top, and a chart keeps its labels."""

import pandas as pd
import pytest

from tests.stories.methods.marks.authoring import READ, cleared_notebook, staff_table
from zkp_nb.stories.methods.marks.marking import Editing, mark_notebook


@pytest.mark.slow("methods")
def test_a_figure_that_rounding_errors_move_is_left_out(tmp_path, worker):
    # 0.29 * 100 is a little less than 29 in floats.
    prices = {"price": [0.29, 0.57, 1.13, 2.5] * 31, "shop": ["a", "a", "a", "b"] * 31}
    pd.DataFrame(prices).to_csv(tmp_path / "staff.csv", index=False)
    cells = [
        f"{READ}\nstaff['cents'] = (staff.price * 100).astype(int)",
        "print(staff.cents.sum())",
        "staff.groupby('shop').cents.sum()",
        "staff.groupby('shop').cents.sum().plot.bar()",
        "staff.groupby('shop').cents.sum().to_csv('cents.csv')",
        "print((staff.price * 100).round().astype(int).sum())",
        "staff.price.astype('float32').groupby(staff.shop).sum().plot.bar()",
    ]
    marked = mark_notebook(cleared_notebook(tmp_path, cells), editing=Editing(worker))
    assert [mark.state for mark in marked.marks] == ["different"] * 4 + ["confirmable"] * 2
    assert "the script gives 13826, the method 13919" in marked.marks[0].detail
    assert marked.review.results["cell_6"].rows == [(13919,)]


@pytest.mark.slow("methods")
def test_a_chart_has_its_labels_or_is_left_out(tmp_path, worker):
    pie = "figure, axes = plt.subplots()\naxes.pie({})\n"
    lines = "figure, axes = plt.subplots()\nfor sex in 'FM':\n"
    lines += "    axes.plot(staff[staff.sex == sex].groupby('desk').pay.sum())\n"
    cells = [
        f"{READ}\nimport matplotlib.pyplot as plt\npay = staff.groupby('sex').pay.sum()",
        pie.format("pay") + "figure.legend([f'{sex.lower()}: {total}' for sex, total in pay.items()]);",
        pie.format("pay") + "axes.annotate('Women', (0, 1));",
        pie.format("pay") + "figure.legend(['Women', 'Men']);",
        pie.format("pay.tolist()") + "axes.annotate('Women', (0, 1));",
        lines + "figure.legend(['Women', 'Men']);",
        lines + "axes.legend(pay.index);",
    ]
    marked = mark_notebook(cleared_notebook(tmp_path, cells), editing=Editing(worker))
    charts = {
        result.name: result.parts[0].chart for result in marked.method.notebook.results() if result.parts
    }
    labelled = [(total, sex) for sex, total in staff_table().groupby("sex").pay.sum().items()]
    assert marked.review.results["cell_2"].rows == labelled
    assert charts["cell_2"].roles == charts["cell_3"].roles == ("position",)
    assert charts["cell_4"].position.names == ("Women", "Men")
    assert [charts[name].series.names for name in ("cell_6", "cell_6_2")] == [("Women",), ("Men",)]
    for mark in marked.marks:
        assert (mark.state == "confirmable") == (mark.cell not in (5, 7)), mark
        assert mark.is_published or "are not known" in mark.detail


@pytest.mark.slow("methods")
def test_a_result_that_differs_after_an_error_names_it(tmp_path, worker):
    cells = [READ, "staff.loc[staff.sex == 'F', 'age'] = staff.age * 1.01", "print(staff.age.sum())"]
    marks = mark_notebook(cleared_notebook(tmp_path, cells), editing=Editing(worker)).marks
    assert marks[-1].state == "different"
    assert "TypeError" in marks[-1].detail
    assert "cell 2, line 1" in marks[-1].detail
