"""A statement that cannot be proven costs only the results that depend on it."""

import random

import pandas as pd
import pytest

from tests.stories.methods.marks.authoring import READ, cleared_notebook, run_notebook, staff_table
from zkp_nb.formats.plan.conditions import conditions_of
from zkp_nb.stories.methods.marks.marking import Editing, mark_notebook
from zkp_nb.stories.methods.marks.purposes import MARKS, unattended, without_row_counts
from zkp_nb.stories.publication.disclosure import naming_warnings

SETUP = f"""{READ}
import numpy as np
other = pd.read_csv('other.csv')
sexes = ['F', 'M']
counts = staff.groupby('desk').size()"""
RESULTS = [
    "staff.groupby('sex').pay.sum()",
    "print(len(staff), 'people')",
    "other.groupby('desk').age.sum()",
    "pd.crosstab(staff.desk, staff.sex)[sexes]",
    "for sex in sexes:\n    print(staff[staff.sex == sex].age.sum())",
    "older = staff[staff.age > 40]\nolder.pay.mean().round()",
    "other.pay.sum()",
]
NOISE = "np.random.seed(0)\ncounts + np.random.laplace(size=3)"
UNSUPPORTED = [
    NOISE,
    "import secrets\ncounts.map(lambda count: count + 1 + secrets.randbelow(1) + 0.5)",
    "eval('len(staff) + ' + 'len(sexes)'.strip())",
    "size = eval('len(staff) + sexes.index(\"F\")'.lower().replace('f\"', 'F\"'))",
    "import heapq\nassert heapq.nlargest(1, staff.age)[0] < 100",
    "import heapq\nif heapq.nlargest(1, staff.age)[0] > 100:\n    raise ValueError('too old')",
    "picked = pd.crosstab(staff.desk, staff.sex).truncate(before='d')[sexes]\npicked.index = range(2)",
    "import heapq\ntop = heapq.nlargest(2, staff.age)\ntop[0] / top[1]",
    "steps = 0\nwhile staff.age.max() > 2**steps:\n    steps += 1\nsteps",
    "tally = {}\nfor _, row in staff.iterrows():\n    tally[row.desk] = tally.get(row.desk, 0) + 1\n"
    "shares = tally.copy()\nfor desk in shares:\n    shares[desk] = shares[desk] / 80\nshares",
    "grid = np.zeros(2)\nfor age in staff.age:\n    grid[0] = 1\nsexes.count('F')",
]


@pytest.fixture(scope="module")
def mark(tmp_path_factory, worker):
    folder = tmp_path_factory.mktemp("notebook")
    staff_table().iloc[:60].to_csv(folder / "other.csv", index=False)
    purpose = without_row_counts(unattended(MARKS))
    return lambda cells: mark_notebook(
        cleared_notebook(folder, [SETUP, *cells]), purpose, editing=Editing(worker)
    )


def results_of(marked, cell):
    marks = [mark for mark in marked.marks if mark.cell == cell]
    names = {result.name: result for result in marked.method.notebook.results()}
    outputs = [output for mark in marks for output in names[mark.name].outputs]
    return [mark.state for mark in marks], [marked.review.results[output].rows for output in outputs]


@pytest.fixture(scope="module")
def undisturbed(mark):
    marked = mark(RESULTS)
    assert {mark.state for mark in marked.marks} == {"confirmable"}
    return {code: results_of(marked, cell) for cell, code in enumerate(RESULTS, 2)}


@pytest.mark.slow("methods")
@pytest.mark.parametrize("seed", range(2 * len(UNSUPPORTED)))
def test_an_inserted_statement_leaves_the_other_results_as_they_are(mark, undisturbed, seed):
    draw = random.Random(seed)
    cells = draw.sample(RESULTS, 5)
    for statement in (UNSUPPORTED[seed % len(UNSUPPORTED)], draw.choice(UNSUPPORTED)):
        cells.insert(draw.randrange(4), statement)
    marked = mark(cells)
    for cell, code in enumerate(cells, 2):
        if code in RESULTS:
            assert results_of(marked, cell) == undisturbed[code], cells
    counts = staff_table().groupby("desk").size()
    exact = [(count, desk) for desk, count in counts.items()]
    assert exact not in [result.rows for result in marked.review.results.values()]


def test_a_result_has_only_the_conditions_of_the_statements_behind_it(mark):
    marked = mark(
        ["age = staff[staff.pay > 0].iloc[0].age", "staff.pay.sum()", "staff[staff.age > age].pay.sum()"]
    )
    plans = [marked.method.outputs[name].plan for name in ("cell_3", "cell_4")]
    assert [any(conditions_of(plan)) for plan in plans] == [False, True]


@pytest.mark.slow("methods")
def test_a_skipped_call_spoils_no_table_of_another_file(mark):
    marked = mark(["eval('len(staff)'.strip(), {'staff': staff})", "other.age.sum()", "staff.age.sum()"])
    assert [mark.state for mark in marked.marks] == ["unconfirmed", "confirmable", "confirmable"]


@pytest.mark.slow("methods")
def test_a_pivot_by_two_keys_has_the_columns_of_pandas(tmp_path, worker):
    long = "long = staff[staff.age > 24].groupby(['hired', 'desk', 'sex']).pay.sum().reset_index()"
    pivot = "long.pivot(index='hired', columns=['desk', 'sex'], values='pay').fillna(0)"
    fewer = "long.iloc[1:].pivot(index='hired', columns=['desk', 'sex'], values='pay').fillna(0)"
    marked = mark_notebook(run_notebook(tmp_path, [READ, long, pivot, fewer]), editing=Editing(worker))
    assert [mark.state for mark in marked.marks] == ["confirmable", "confirmable"]


def test_a_long_label_does_not_take_the_line_of_another_row(tmp_path, worker):
    sizes = {
        "Accounts,Audit,Billing,Claims,Compliance,Payroll,Procurement,Treasury": 29,
        "9" * 60 + "x": 29,
        "Yard": 29,
    }
    desks = [desk for desk, size in sizes.items() for _ in range(size)]
    pd.DataFrame({"desk": desks}).to_csv(tmp_path / "staff.csv", index=False)
    path = run_notebook(tmp_path, [READ, "staff.groupby('desk').size()"])
    assert [mark.state for mark in mark_notebook(path, editing=Editing(worker)).marks] == ["confirmable"]


@pytest.mark.slow("methods")
def test_a_trace_in_a_loop_is_compared_with_the_title_of_its_figure(mark):
    loop = """import plotly.graph_objects as go
for sex, rows in staff.groupby('sex'):
    pay = rows.groupby('desk').pay.sum()
    figure = go.Figure([go.Bar(x=pay.index, y=pay)]).update_layout(title=f'Pay of {sex}')"""
    assert [mark.state for mark in mark([loop]).marks] == ["confirmable"]


@pytest.mark.slow("methods", one_in=2)
@pytest.mark.parametrize(("column", "has_warning"), [("desk", False), ("last_name", True)])
def test_a_category_that_is_also_a_surname_names_nobody(tmp_path, worker, column, has_warning):
    starts = ["ab", "ber", "cal", "dun", "el", "fen", "gor", "hal"]
    surnames = [start + end for start in starts for end in ("by", "ton", "ley", "son", "wick")]
    table = staff_table().assign(last_name=["city", *surnames[1:], *surnames])
    table.to_csv(tmp_path / "staff.csv", index=False)
    path = cleared_notebook(tmp_path, [READ, f"staff[staff.{column} != 'city'].pay.sum()"])
    marked = mark_notebook(path, editing=Editing(worker))
    assert any(naming_warnings(marked.method, marked)) == has_warning
