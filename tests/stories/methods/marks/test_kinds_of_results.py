"""Results whose order, rounding or printing the compiler must get right before they can be confirmed."""

import nbformat
import numpy as np
import pytest

from tests.stories.methods.marks.authoring import READ, edit_cells, run_notebook, staff_table
from tests.stories.methods.shown.notebooks import cell_texts, make, staff, statuses
from zkp_nb.stories.methods.marks.marking import mark_notebook

BANDS = "pd.cut({}.age, [0, 27, 33, 99], labels=['young', 'middle', 'old'])"
TOTALS = """import polars as pl
people = pl.read_csv('staff.csv')
by_sex = people.group_by('sex').agg(pl.len())
totals = people.group_by('hired', 'desk', 'sex').agg(pl.col('pay').sum())
totals = totals.sort('hired', 'desk', 'sex', descending=True)
"""


def states(path):
    return {mark.cell: mark.state for mark in mark_notebook(path).marks}


@pytest.mark.slow("methods")
def test_ordered_categories_keep_their_order_as_columns(tmp_path):
    cells = [
        READ + "\nstaff['band'] = " + BANDS.format("staff"),
        "pd.crosstab(staff.sex, staff.band)",
        "staff.groupby(['sex', 'band'], observed=True).pay.sum().unstack()",
        "counts = staff.pivot_table(index='sex', columns='band', aggfunc='count', observed=False)['pay']\n"
        "counts / counts.sum()",
        "pd.crosstab(staff.sex, staff.band).plot.bar();",
    ]
    assert states(run_notebook(tmp_path, cells)) == dict.fromkeys([2, 3, 4, 5], "confirmable")


def test_an_agreement_keeps_that_order_too(tmp_path):
    method = make(tmp_path, f"pd.crosstab(df.sex, {BANDS.format('df')})").method
    (text,) = cell_texts(method, staff(200, seed=5))
    assert text.split()[1:4] == ["young", "middle", "old"]


def test_a_comparison_with_an_extreme_shows_rows_only_if_few_rows_pass_it(tmp_path):
    method = make(
        tmp_path,
        "from sklearn.metrics import roc_auc_score\nroc_auc_score(df.sex == 'F', df.age > 30)",
        "decade = df.age // 10\ndf.pay.where(decade == decade.max()).mean()",
        "df.age.where(df.pay == df.pay.max()).sum()",
    ).method
    assert list(statuses(method).values()) == ["confirmed", "confirmed", "withheld"]


@pytest.mark.slow("methods")
def test_the_first_rows_of_a_join_in_polars_are_confirmed_or_explained(tmp_path):
    shorter_first = "by_sex.sort('sex').join(totals, on='sex'{}).select('sex', 'len').head(3)"
    cells = [
        TOTALS,
        "totals.join(by_sex, on='sex').head()",
        shorter_first.format(""),
        shorter_first.format(", maintain_order='left'"),
    ]
    kept, guessed, advised = mark_notebook(run_notebook(tmp_path, cells)).marks
    assert (kept.state, guessed.state, advised.state) == ("confirmable", "different", "confirmable")
    assert 'maintain_order="left"' in guessed.detail


@pytest.mark.slow("methods")
@pytest.mark.parametrize("setting", ["%precision 2", "%precision %.1f", "np.set_printoptions(precision=2)"])
def test_a_display_setting_may_round_a_figure(tmp_path, setting):
    cells = [
        READ + "\nimport numpy as np",
        setting,
        "staff.pay.mean() / 7",
        "staff.groupby('sex').age.mean().values / 7",
        "staff.age.mean() / 7",
    ]
    with np.printoptions():
        path = run_notebook(tmp_path, cells)
    edit_cells(path, {5: "staff.age.mean() / 7 + 0.2"})
    assert states(path) == {3: "confirmable", 4: "confirmable", 5: "different"}


@pytest.mark.slow("methods")
def test_what_rich_prints_is_confirmed(tmp_path):
    cells = [
        READ + "\nimport rich\nfrom rich.console import Console\nconsole = Console(force_jupyter=True)",
        "rich.print(f'[bold]{staff.pay.sum():,}[/bold] in all :smile:', len(staff))",
        "console.print('word ' * 30 + f'[red]{staff.pay.sum():,}[/] in all')",
        "console.print(staff.groupby('sex').pay.mean())",
        "from rich.panel import Panel\nconsole.print(Panel(f'{len(staff)}'))",
    ]
    path = run_notebook(tmp_path, cells)
    assert "<span" in nbformat.read(path, 4).cells[2].outputs[0].data["text/html"]
    assert states(path) == {2: "confirmable", 3: "confirmable", 4: "confirmable", 5: "unconfirmed"}
    staff_table().assign(pay=lambda table: table.pay + 1).to_csv(tmp_path / "staff.csv", index=False)
    assert states(path) == {2: "different", 3: "different", 4: "different", 5: "unconfirmed"}
