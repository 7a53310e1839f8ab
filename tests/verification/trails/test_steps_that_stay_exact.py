"""Honest code keeps an exact trail, however it is divided into cells and notebooks."""

import numpy as np
import pandas as pd
import pytest

from tests.verification.trails.conftest import READ, check, have_signed, kernel, staff
from zkp_nb.formats.plan import shuffles
from zkp_nb.notebook import session

TRACK = "%zkp_track on"
IMPORTS = """from sklearn.impute import SimpleImputer
from sklearn.model_selection import train_test_split
from sklearn.preprocessing import StandardScaler"""
RATE = "rated = staff.assign(rate=staff.age / (staff.age + 7))"
SCALER = 'scaler = StandardScaler().set_output(transform="pandas")'


@pytest.fixture
def folder(tmp_path, monkeypatch):
    monkeypatch.setenv("ZKP_NB_PROJECT", str(tmp_path / "project"))
    monkeypatch.chdir(tmp_path)
    staff().assign(number=range(7001, 7049)).to_csv("staff.csv", index=False)


def trail_of(notebook, name="out"):
    return session.trail_of(notebook.run(f"zkp.of({name}).prove()"))


ROUNDED_AND_READ = {
    "filled and scaled": ["filled = staff[['pay']].fillna(staff.pay.mean())", "out = filled / filled.std()"],
    "filtered by a ratio": [RATE, "few = rated[['team', 'rate']]", "out = few[few.rate > 0.81]"],
    "first rows by a ratio": [RATE, "best = rated.sort_values('rate', kind='stable')[['pay']]", "out = best.head(5)"],
    "grouped by a ratio": [RATE, "out = rated.groupby(rated.rate > 0.81).age.sum()"],
    "read and changed at once": [
        f"{READ}\nstaff['pay'] = staff.pay.fillna(staff.pay.mean())", "out = staff[staff.pay > 40_000]",
    ],
    "filtered, split and scaled": [
        RATE, "X = rated.dropna()", "X = X[['age', 'rate']]", "train, test = train_test_split(X, random_state=0)",
        f"{SCALER}.fit(train)", "out = scaler.transform(test)",
    ],
    "imputed and scaled by the training rows": [
        "train, test = train_test_split(staff[['age', 'pay']], random_state=0)",
        'imputer = SimpleImputer().set_output(transform="pandas")\ntrain = imputer.fit_transform(train)',
        "test = imputer.transform(test)", f"{SCALER}.fit(train)", "out = scaler.transform(test)",
    ],
}  # fmt: skip


@pytest.mark.slow("workflows")
@pytest.mark.parametrize("case", ROUNDED_AND_READ)
def test_a_step_that_reads_rounded_values_calculates_them_again(folder, case):
    with kernel(TRACK, IMPORTS, READ, *ROUNDED_AND_READ[case]) as notebook:
        trail = trail_of(notebook)
    assert (trail.grade, len(trail.sources)) == ("proven", 1), trail.first_link


@pytest.mark.slow("workflows")
def test_the_reader_confirms_a_scaled_ratio_without_tracking(signed):
    with kernel(READ, "staff.zkp.commit()", RATE, "rated.zkp.prove()") as notebook:
        notebook.run("out = rated[['rate']] / rated.rate.std()")
        notebook.run('out.zkp.save_trail("out")')
    assert check("out.html", signed.editor, allow=["authors-numbers"]).verdict == "confirmed"


@pytest.mark.slow("workflows")
def test_a_step_that_only_copies_rounded_values_begins_at_its_parent(folder):
    with kernel(TRACK, READ, RATE, "out = rated[rated.age > 30].assign(twice=rated.rate * 2)") as notebook:
        assert trail_of(notebook).counts == {"proven": 2}


@pytest.mark.slow("workflows")
@pytest.mark.parametrize(("ending", "grade"), [("", "weak"), (".round(6)", "proven")])
def test_another_notebook_is_told_to_have_the_values_rounded_and_that_helps(folder, ending, grade):
    with kernel(TRACK, READ, RATE + ending, 'rated.to_parquet("rated.parquet")', "%zkp_track wait"):
        pass
    with kernel(
        TRACK, 'rated = pd.read_parquet("rated.parquet")', "out = rated[rated.rate > 0.81]"
    ) as notebook:
        trail = trail_of(notebook)
    assert trail.grade == grade
    assert grade == "proven" or ".round(6)" in str(trail.first_link)


def save_in_an_open_order():
    with kernel(READ, "older = staff[staff.age >= 30]") as notebook:
        notebook.run(
            'older.zkp.prove(zkp.filter("age >= 30"), parents=staff)\nolder.to_parquet("older.parquet")'
        )


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize(
    ("cells", "grade"),
    [
        (
            ["rows = older.sort_values('number', ascending=False)", "out = rows.sample(9, random_state=0)"],
            "proven",
        ),
        (["out = older.sort_values('number').sample(9, random_state=0)"], "proven"),
        (["rows = older.sort_values('team', kind='stable')", "out = rows.sample(9, random_state=0)"], "weak"),
    ],
)
def test_a_sort_by_a_unique_column_replaces_a_lost_order(folder, cells, grade):
    save_in_an_open_order()
    with kernel(TRACK, 'older = pd.read_parquet("older.parquet")', *cells) as notebook:
        assert trail_of(notebook).grade == grade


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize(
    ("saving", "reading"),
    [
        ('older.to_parquet("f")', 'pd.read_parquet("f")'),
        ('older.reset_index(drop=True).to_csv("f", index=False)', 'pd.read_csv("f")'),
        ('import pickle\nwith open("f", "wb") as file:\n    pickle.dump(older, file)', 'pd.read_pickle("f")'),
    ],
)
def test_a_saved_frame_is_split_exactly_in_a_second_notebook(folder, saving, reading):
    with kernel(
        TRACK, READ, "paid = staff.dropna()", "older = paid[paid.age >= 30]", saving, "%zkp_track wait"
    ):
        pass
    with kernel(TRACK, f"older = {reading}", "out = older.sample(frac=0.5, random_state=0)") as notebook:
        trail = trail_of(notebook)
    assert (trail.grade, trail.counts) == ("proven", {"proven": 3})


@pytest.mark.slow("workflows", one_in=2)
@pytest.mark.parametrize("tracks", [True, False])
def test_the_rest_of_a_sample_is_exact_after_a_filter(folder, tracks):
    cells = [
        "paid = staff.dropna()",
        "train = paid.sample(frac=0.8, random_state=0)",
        "out = paid.drop(train.index)",
    ]
    if not tracks:
        cells = ["staff.zkp.commit()", cells[0], "paid.zkp.prove()", cells[1], "train.zkp.prove()", cells[2]]
    with kernel(TRACK * tracks, READ, *cells) as notebook:
        assert trail_of(notebook).grade == "proven"
        assert "its size follows from the fraction 0.8" in notebook.run("out.zkp.prove()").sentence


@pytest.mark.slow("workflows")
def test_a_delivered_frame_has_a_proven_order(folder):
    with kernel(
        TRACK,
        READ,
        "paid = staff.dropna()",
        "older = paid[paid.age >= 30]",
        'zkp.deliver("out", older=older)',
    ):
        pass
    with kernel(TRACK, 'older = pd.read_parquet("out/older.parquet")', "out = older.head(3)") as notebook:
        assert trail_of(notebook).grade == "proven"


@pytest.mark.slow("workflows")
def test_a_stratified_split_is_told_its_cause_and_the_remedy_helps(folder):
    split = "out, _, _, _ = train_test_split(staff[['age']], staff.team, random_state=0, stratify=staff.team)"
    with kernel(TRACK, IMPORTS, READ, split) as notebook:
        assert "zkp.set_disclosure(publish=['class-sizes'])" in str(trail_of(notebook).first_link)
        notebook.run("zkp.set_disclosure(publish=['class-sizes'])")
        notebook.run(split)
        assert trail_of(notebook).grade == "proven"


@pytest.mark.slow("workflows", one_in=4)
@pytest.mark.parametrize(
    "draw",
    [
        "out = staff.sample(9, random_state=0)",
        "out = staff.sample(frac=1, random_state=0).head(9)",
        "out, rest = train_test_split(staff, random_state=0)",
        "out, _, _, _ = train_test_split(staff[['age']], staff.team, random_state=0)",
    ],
)
def test_a_draw_beyond_the_limit_is_told_that_cause(folder, monkeypatch, draw):
    monkeypatch.setattr(shuffles, "MAX_ROWS", 40)
    with kernel(TRACK, IMPORTS, READ, draw) as notebook:
        told = str(trail_of(notebook).first_link)
    assert "at most 40 rows" in told
    assert "Draw the rows" not in told


@pytest.mark.slow("workflows", one_in=2)
@pytest.mark.parametrize("column", ["team", "age"])
def test_an_array_of_one_dimension_has_a_trail(folder, column):
    split = f"learn, hold = train_test_split(staff.{column}.to_numpy(), random_state=3)"
    with kernel(TRACK, IMPORTS, READ, split) as notebook:
        assert trail_of(notebook, "learn").grade == "proven"
        notebook.run("out = learn[:5]")
        assert trail_of(notebook).counts == {"proven": 2}


@pytest.mark.slow("workflows")
def test_a_filter_that_needs_wide_limbs_keeps_the_signature(signed):
    rows = np.arange(2_000)
    pd.DataFrame({"age": 20 + rows * 7 % 45, "income": 24_000.5 + rows * 913 % 50_021}).to_csv(
        "people.csv", index=False
    )
    have_signed(pd.read_csv("people.csv"), "people")
    chosen = "out = people[(people.age == 33) & (people.income > 50_000)]"
    with kernel(TRACK, 'people = pd.read_csv("people.csv")', chosen, 'out.zkp.save_trail("out")'):
        pass
    assert check("out.html", signed.editor).verdict == "confirmed"
