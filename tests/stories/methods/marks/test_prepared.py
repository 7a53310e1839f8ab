"""Steps that cannot be compiled become prepared sources, and the rest is proven."""

import json
import pickle
import sqlite3
from contextlib import closing

import numpy as np
import pandas as pd
import pytest

from tests.stories.methods.marks.authoring import READ, edit_cells, run_notebook, staff_table
from zkp_nb.frontends.python.script import ShownOptions
from zkp_nb.stories.methods.marks import purposes
from zkp_nb.stories.methods.marks.marking import Editing, mark_notebook

CHECKSUM = "import zlib\ndef checksum(value):\n    return zlib.adler32(str(value).encode())"


@pytest.fixture
def mark(tmp_path, worker):
    """Marks a notebook whose first cell reads `staff`, so the given cells count from 2."""

    def mark(*cells, edits=None, **options):
        path = run_notebook(tmp_path, [f"{READ}\n{CHECKSUM}", *cells])
        edit_cells(path, edits or {})
        return mark_notebook(path, editing=Editing(worker), **options)

    return mark


def states(marked):
    return {mark.cell: mark.state for mark in marked.marks}


def detail(marked, cell):
    return next(mark.detail for mark in marked.marks if mark.cell == cell)


def sources(marked, cell):
    return set(marked.method.outputs[f"cell_{cell}"].sources)


@pytest.mark.slow("methods")
def test_only_the_column_that_a_step_makes_is_prepared(mark):
    marked = mark(
        "staff['arm'] = staff.pay.map(checksum) % 2",
        "staff.groupby('arm').pay.mean()",
        "staff.groupby('sex').pay.mean()",
        "print(len(staff[staff.arm == 1]))",
        "print((staff.pay * staff.arm).sum())",
        "assert staff.arm.max() == 1",
        "len(staff)",
    )
    assert states(marked) == {3: "prepared", 4: "confirmable", 5: "prepared", 6: "prepared", 8: "confirmable"}
    assert sources(marked, 4) == sources(marked, 8) == {"staff"}
    (name,) = sources(marked, 3) - {"staff"}
    assert marked.tables[name].table.names == ("value",)
    step = marked.method.sources[name].prepared
    assert (step.cell, step.line, step.inputs, step.adds_columns) == (2, 1, ("staff",), True)
    assert step.code == "staff[...] = staff.pay.map(checksum) % ..."
    assert marked.method.version == 5
    arms = staff_table().assign(arm=lambda staff: [sum(str(pay).encode()) % 2 ^ 1 for pay in staff.pay])
    assert marked.review.results["cell_5"].rows == [(arms.arm.sum(),)]


def test_a_notebook_without_such_steps_keeps_its_version(mark):
    assert mark("staff.groupby('sex').pay.mean()").method.version < 5


@pytest.mark.slow("methods")
def test_splits_predictions_and_their_figures(mark):
    marked = mark(
        "from sklearn.ensemble import RandomForestRegressor\n"
        "from sklearn.metrics import r2_score\n"
        "from sklearn.model_selection import train_test_split\n"
        "X, X_test, y, y_test = train_test_split(staff[['age']], staff.pay, random_state=0, test_size=0.5)\n"
        "forest = RandomForestRegressor(3, random_state=0).fit(X, y)",
        "print(f'{r2_score(y_test, forest.predict(X_test)):.2f}')",
        "staff['error'] = forest.predict(staff[['age']]) - staff.pay\n"
        "staff[staff.age > 30].groupby('sex').error.mean()",
        "print(forest.score(X_test, y_test))",
        "staff['score'] = forest.score(X_test, y_test)\nstaff.score.mean()",
        "predicted = forest.predict(X_test)\nprint(predicted[0])",
    )
    assert states(marked) == {3: "prepared", 4: "prepared", 5: "unconfirmed", 6: "unconfirmed", 7: "withheld"}


def test_a_table_of_figures_is_not_its_own_source(mark):
    marked = mark(
        'columns = \'pd.DataFrame({"key": range(40), "figure": staff.pay[:40]})\'\nby_age = eval(columns)',
        "by_age.groupby('key').figure.mean()",
        "by_age",
        "by_age.figure.max()",
        "by_age.groupby('key').figure.first()",
        person=["none"],
        shown=ShownOptions(with_rows=("cell_3", "cell_4", "cell_6")),
    )
    assert states(marked) == {3: "withheld", 4: "withheld", 5: "prepared", 6: "withheld"}
    assert "only aggregates" in detail(marked, 4)


@pytest.mark.slow("methods")
def test_json_databases_loops_and_polars(mark, tmp_path):
    records = [
        {"place": {"ward": "ab"[row % 2]}, "minutes": row, "tests": [1] * (row % 3)} for row in range(60)
    ]
    (tmp_path / "visits.json").write_text(json.dumps(records))
    with closing(sqlite3.connect(tmp_path / "staff.db")) as database:
        staff_table().head(60).to_sql("staff", database)
    marked = mark(
        "import json\nfrom pathlib import Path\n"
        "visits = pd.json_normalize(json.loads(Path('visits.json').read_text()))\n"
        "visits['count'] = visits.tests.map(len)\nvisits.groupby('place.ward')['count'].sum()",
        "import sqlite3\ndatabase = sqlite3.connect('staff.db')\n"
        "rows = pd.DataFrame(database.execute('SELECT sex, pay FROM staff').fetchall(), columns=['sex', 'pay'])\n"
        "database.close()\nrows.groupby('sex').pay.sum()",
        "for label, row in staff.iterrows():\n    staff.loc[label, 'band'] = eval(f'1 + {row.age % 2}')",
        "staff.groupby('band').pay.sum()",
        "staff.pay.sum()",
        "import polars as pl\nfast = pl.read_csv('staff.csv').with_columns(arm=pl.col('pay').hash(1) % 2)\n"
        "fast.group_by('arm').agg(pl.col('age').sum()).sort('arm')",
        "fast['age'].sum()",
    )
    assert states(marked) == dict.fromkeys([2, 3, 5, 7], "prepared") | dict.fromkeys([6, 8], "confirmable")


def test_a_table_that_unknown_code_only_reads_stays_tied_to_its_file(mark):
    marked = mark("import pickle\nsize = len(pickle.dumps(staff))", "staff.groupby('sex').pay.sum()")
    assert states(marked) == {3: "confirmable"}
    assert list(marked.method.sources) == ["staff"]


def test_labels_that_come_from_the_data_are_not_published(mark):
    marked = mark(
        "wide = eval('pd.get_dummies(staff.name).assign(pay=staff.pay).tail(50)')",
        "wide.pay.sum()",
        "print(list(wide.columns))",
        "wide.sum()",
        "print(wide.iloc[:, 0].name)",
    )
    assert [mark.cell for mark in marked.marks if mark.is_published] == [3]
    assert b"Person" not in marked.method.to_bytes()
    assert not any("Person" in name for bound in marked.tables.values() for name in bound.table.names)


def test_a_prepared_value_never_becomes_a_constant_of_a_result_from_the_file(mark):
    marked = mark(
        "staff['cut'] = staff.pay.map(checksum) % 3 + 30",
        "for cut, part in staff.groupby('cut'):\n"
        "    part.groupby('sex').pay.mean().to_csv(f'{cut}.csv')\n"
        "    print(staff[staff.age > cut].pay.mean())",
        "len(staff)",
    )
    assert [mark.cell for mark in marked.marks if mark.state == "confirmable"] == [4]


def test_a_prepared_lookup_gives_labels_but_no_figures(mark):
    marked = mark(
        "ages = eval('pd.DataFrame(dict(age=range(22, 63), band=[f\"b{age}\" for age in range(41)], rate=range(41)))')",
        "staff.merge(ages, on='age').groupby('band').pay.mean()",
        "staff.merge(ages, on='age').groupby('band').rate.mean()",
        person=["none"],
    )
    assert states(marked) == {3: "prepared", 4: "withheld"}


UNSEEDED = "import numpy as np\nsample = staff.sample(40, random_state=np.random.default_rng())"


@pytest.mark.slow("methods")
def test_a_step_that_a_second_run_cannot_repeat_is_left_out(mark):
    marked = mark(UNSEEDED, "sample.pay.sum()", "len(staff)")
    assert states(marked) == {3: "unconfirmed", 4: "confirmable"}
    assert "seed" in detail(marked, 3)


@pytest.mark.slow("methods")
def test_the_kernel_supplies_what_a_second_run_cannot_repeat(mark, tmp_path):
    sample = staff_table().sample(40, random_state=np.random.default_rng(7))
    (tmp_path / "sample.pickle").write_bytes(pickle.dumps(sample))
    asked = []

    def kernel_values(variables):
        asked.extend(variables)
        return {"sample": tmp_path / "sample.pickle"}

    seeded = UNSEEDED.replace("rng()", "rng(7)")
    marked = mark(seeded, "sample.pay.sum()", edits={2: UNSEEDED}, kernel_values=kernel_values)
    assert "sample" in asked
    assert states(marked) == {3: "prepared"}
    assert marked.review.results["cell_3"].rows == [(sample.pay.sum(),)]

    unseen = mark(seeded, "pass", edits={2: UNSEEDED, 3: "sample.pay.sum()"}, kernel_values=kernel_values)
    assert "no output to compare" in detail(unseen, 3)

    other_seed = UNSEEDED.replace("rng()", "rng(8)")
    assert states(mark(other_seed, "sample.pay.sum()", edits={2: UNSEEDED}, kernel_values=kernel_values)) == {
        3: "different"
    }


def test_a_value_that_the_plain_run_lacks_is_not_replaced_by_an_older_one(tmp_path, worker):
    path = run_notebook(tmp_path, [f"{READ}\n{CHECKSUM}\nrows = staff", "pass", "pass", "len(staff)"])
    edit_cells(path, {2: "rows = %sql SELECT * FROM staff", 3: "rows.pay.map(checksum).sum()"})
    marked = mark_notebook(path, editing=Editing(worker))
    assert states(marked) == {3: "unconfirmed", 4: "confirmable"}
    assert "open notebook" in detail(marked, 3)


@pytest.mark.slow("methods")
def test_zkp_commit_cuts_only_where_the_compiler_cannot_follow(mark):
    typed = "typed = pd.DataFrame({'pay': range(1, 41)})"
    marked = mark(
        "older = staff[staff.age > 30]",
        "older.pay.sum()",
        typed,
        "typed.pay.sum()",
        edits={2: "older = staff[staff.age > 30]\n%zkp_commit older", 4: f"{typed}\n%zkp_commit typed"},
    )
    assert states(marked) == {3: "confirmable", 5: "prepared"}
    assert (sources(marked, 3), sources(marked, 5)) == ({"staff"}, {"typed"})


def monthly_payroll():
    """Thirty people with twelve rows each. The first three form a group."""
    people = np.repeat(np.arange(30), 12)
    return pd.DataFrame(
        {"employee_id": people, "team": np.where(people < 3, 1, 2), "pay": 3000 + np.arange(360)}
    )


@pytest.mark.parametrize(
    "step",
    [
        "staff['unit'] = staff.team.map(checksum)\nrows = staff",
        "rows = eval('staff')[['team', 'pay']].rename(columns={'team': 'unit'}).sample(frac=1, random_state=0)",
    ],
    ids=["column", "frame without the person"],
)
def test_the_review_knows_the_people_of_prepared_rows(mark, tmp_path, step):
    monthly_payroll().to_csv(tmp_path / "staff.csv", index=False)
    cells = [step, "rows.groupby('unit').pay.agg(['mean', 'size'])", "staff.pay.mean()"]
    attended = mark(*cells)
    assert states(attended) == {3: "prepared", 4: "confirmable"}
    assert "the smallest about 3 people" in detail(attended, 3)

    unattended = mark(*cells, purpose=purposes.unattended(purposes.MARKS))
    assert states(unattended) == {3: "withheld", 4: "confirmable"}
    assert list(unattended.method.sources) == ["staff"]
    assert not unattended.review.findings


@pytest.mark.parametrize(
    "step",
    [
        "rows['pay'] = rows.pay.map(checksum)",
        "rows = rows.merge(pd.read_csv('teams.csv'), on='team')",
    ],
    ids=["its own prepared column", "a lookup"],
)
def test_prepared_people_stay_people_in_a_join(mark, tmp_path, step):
    records = [{"team": 1 if row < 3 else 2, "pay": 3000 + row} for row in range(60)]
    (tmp_path / "members.json").write_text(json.dumps(records))
    pd.DataFrame({"team": [1, 2, 3, 4], "floor": [1, 1, 2, 2]}).to_csv(tmp_path / "teams.csv", index=False)
    read = "import json, pathlib\nrows = pd.DataFrame(json.loads(pathlib.Path('members.json').read_text()))"
    marked = mark(read, step, "rows.groupby('team').pay.agg(['mean', 'size'])")
    assert states(marked) == {4: "prepared"}
    assert "the smallest about 3 people" in detail(marked, 4)


@pytest.mark.parametrize(
    "steps",
    [
        "rows = eval('staff[[\"pay\"]].tail(36).reset_index(drop=True)')",
        'rows = eval(\'staff[["team", "pay"]].sample(frac=1, random_state=0, ignore_index=True)\')',
        'whole = eval(\'pd.read_csv("staf" "f.csv")\')\n'
        "rows = eval('whole[[\"pay\"]].tail(36).reset_index(drop=True)')",
    ],
    ids=["fewer rows", "shuffled rows", "rows of a prepared table"],
)
def test_prepared_rows_without_a_trace_of_their_people_get_a_finding(mark, tmp_path, steps):
    monthly_payroll().to_csv(tmp_path / "staff.csv", index=False)
    marked = mark(steps, "rows.pay.mean()", person=["employee_id"])
    assert "does not say whom its rows are about" in detail(marked, 3)
    assert marked.person == []


@pytest.mark.slow("methods", one_in=4)
@pytest.mark.parametrize(
    "line",
    [
        '!pip install -q "pandas>=2.2"',
        "import sys\nif 'google.colab' in sys.modules:\n    !unzip -q data.zip",
        "%%sql\nSELECT * FROM staff",
        "import asyncio\nreply = await asyncio.sleep(0)",
        "exec(open('staff.csv').readline()[:0])",
        "size = 4\nwhile size < len(str(globals().keys())):\n    size *= 2",
        "%store -r other",
    ],
)
def test_no_line_ends_a_notebook(mark, line):
    marked = mark("pass", "staff.groupby('sex').pay.sum()", edits={2: line})
    assert states(marked)[3] == "confirmable"


def test_run_and_cd_are_followed(mark, tmp_path):
    (tmp_path / "more").mkdir()
    staff_table().head(50).to_csv(tmp_path / "more/others.csv")
    helpers = "def in_thousands(pay):\n\n    return pay // 1000\n"
    (tmp_path / "helpers.py").write_text(helpers)
    code = "others = pd.read_csv('others.csv')\nin_thousands(others.pay).sum()"
    plain = helpers + code.replace("others.csv", "more/others.csv")
    marked = mark(plain, edits={2: f"%run helpers.py\n%cd more\n{code}"})
    assert [(mark.cell, mark.line, mark.state) for mark in marked.marks] == [(2, 4, "confirmable")]


@pytest.mark.slow("methods")
def test_a_statement_that_takes_long_to_compile_is_prepared(mark, monkeypatch):
    monkeypatch.setattr("zkp_nb.stories.compiler.allowance.MAX_WORK", 50_000)
    loop = "for turn in range(300):\n    staff['turn'] = staff.age + abs(turn)"
    marked = mark(loop, "staff.turn.sum()", "staff.pay.sum()")
    assert states(marked) == {3: "prepared", 4: "confirmable"}


def test_every_output_gets_a_mark(mark):
    marked = mark(
        "import logging, sys\nlogging.StreamHandler(sys.stdout).stream.write('figure');", "len(staff)"
    )
    assert states(marked) == {2: "unconfirmed", 3: "confirmable"}


@pytest.mark.slow("methods")
def test_a_reused_name_for_an_open_file_does_not_make_another_file_an_input(mark, tmp_path):
    (tmp_path / "pay.txt").write_text("\n".join(str(30_000 + row * 37) for row in range(60)))
    marked = mark(
        "with open('staff.csv') as file:\n    people = pd.read_csv(file)",
        "people.pay.mean()",
        "with open('pay.txt') as file:\n    values = [checksum(line) for line in file]",
        "others = pd.DataFrame({'pay': values})",
        "others.pay.mean()",
    )
    (name,) = sources(marked, 6)
    assert marked.method.sources[name].prepared.inputs == ()
