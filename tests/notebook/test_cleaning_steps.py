"""Ordinary cleaning keeps its trail, with tracking and without, and a weak step names a remedy that works."""

from __future__ import annotations

import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb.integrations import save_receipts
from zkp_nb.notebook import session
from zkp_nb.proving.disclosure.people import ConsentNeeded
from zkp_nb.proving.project.weakness import why_weak

IMPORTS = """
import numpy as np, pandas as pd, zkp_nb as zkp
from sklearn.compose import ColumnTransformer
from sklearn.model_selection import train_test_split
from sklearn.preprocessing import StandardScaler
"""
WAIT = "%zkp_track wait"

LOOP_IN_PLACE = """
out = paid.copy()
for label in out.index:
    if out.loc[label, "team"] == "a":
        out.drop(label, inplace=True)
"""
LOOP_THAT_ASSIGNS = """
out = paid
for label, row in paid.iterrows():
    if row.age > 40 and row.team != "b":
        out = out.drop(label)
"""
LOOP_THAT_COLLECTS = """
bad = []
for label, row in paid.iterrows():
    if row.age > 40:
        bad.append(label)
out = paid.drop(bad)
"""

pytestmark = pytest.mark.filterwarnings("ignore:The inplace keyword")


def staff_table():
    """The rows 3, 20 and 37 have no pay."""
    rows = range(48)
    return pd.DataFrame(
        {
            "number": [7001 + row for row in rows],
            "team": ["abc"[row * row % 7 % 3] for row in rows],
            "age": [20 + row * 11 % 40 for row in rows],
            "pay": [None if row % 17 == 3 else 24_000 + row * 7919 % 40_000 for row in rows],
        }
    )


def start(notebook, *cells, tracks=True):
    notebook.set(staff_table=staff_table)
    first = (
        ["%zkp_track on", "staff = staff_table()"]
        if tracks
        else ["staff = staff_table()", "%zkp_commit staff"]
    )
    for cell in (IMPORTS, *first, *cells):
        notebook.run(cell)
    if tracks:
        notebook.run(WAIT)


def restart(notebook):
    notebook.run("%zkp_track off")
    session.close()
    session.tracking = None
    notebook.run("%reset -f")


@pytest.fixture(autouse=True)
def _stop_tracking(notebook):
    yield
    notebook.run("%zkp_track off")


def origin(notebook, name):
    """Whether and how exactly a frame came from `staff` alone."""
    receipt = notebook.run(f"%zkp_prove {name}")
    trace = zkp.trace(save_receipts(notebook.run(name), folder=f"receipts {session.log_size()} {name}"))
    return trace.came_from(receipt.file.entry.named()["outputs"][0], "staff")


def weakness(notebook, name):
    return why_weak(session.project().workspace, notebook.run(f"%zkp_prove {name}"))


def test_written_labels_are_stated_as_positions(notebook):
    start(notebook, "paid = staff.dropna()", "kept = paid.drop(index=[5, 29])")
    assert origin(notebook, "kept").exact
    receipt = notebook.run("kept.zkp.prove()")
    assert "FROM paid" in receipt.sentence
    assert "the owner chose rows by their positions" in receipt.sentence
    assert "(4, 27)" in receipt.sentence


@pytest.mark.slow("workflows")
@pytest.mark.parametrize(
    "cell",
    [
        'out = paid.copy()\nout.loc[6, "age"] = 33',
        "out = paid.loc[10:30]",
        "out = pd.get_dummies(paid.drop(index=[5, 29]), columns=['team'])",
        "out = paid.loc[[30, 5, 9, 4, 41, 8, 7, 6, 12, 11]]",
        LOOP_IN_PLACE,
        LOOP_THAT_ASSIGNS,
        LOOP_THAT_COLLECTS,
        "out = paid.drop(paid[paid.age > 40].index.tolist())",
    ],
)
def test_rows_by_label_are_exact_from_their_parent(notebook, cell, monkeypatch):
    monkeypatch.setenv("ZKP_NB_PUBLISH", "people")
    start(notebook, "paid = staff.dropna()", cell)
    assert origin(notebook, "out").exact
    assert "paid" in notebook.run("out.zkp.prove()").sentence


def test_computed_labels_are_not_stated(notebook):
    picked = "picked = eval('paid.index[paid.pay > 50_000].tolist()')"
    start(notebook, "paid = staff.sample(frac=1).dropna()", picked, "out = paid.drop(index=picked)")
    receipt = notebook.run("out.zkp.prove()")
    assert receipt.file.entry.statement["kind"] == "rows-of"
    assert not receipt.exact


def test_an_unsupported_loop_does_not_blame_the_data(notebook):
    loop = "out = staff.copy()\nfor label in eval('[4, 11]'):\n    out.drop(label, inplace=True)"
    start(notebook, loop)
    reason = weakness(notebook, "out")
    assert "`eval`" in reason.cause
    assert "compare columns" in reason.rewrite


@pytest.mark.slow("workflows")
def test_a_step_that_needs_the_labels_is_proven_from_the_source(notebook):
    start(notebook, "paid = staff.dropna()", "older = paid[paid.age > 25]", "out = older.reset_index()")
    assert origin(notebook, "out").exact
    assert "FROM staff" in notebook.run("out.zkp.prove()").sentence


@pytest.mark.slow("workflows")
def test_a_split_is_exact_after_a_restart(notebook):
    start(notebook, "paid = staff.dropna()")
    restart(notebook)
    start(notebook, "paid = staff.dropna()", "train, test = train_test_split(paid, random_state=0)")
    assert origin(notebook, "train").exact


@pytest.mark.slow("workflows")
def test_a_restart_without_tracking_need_not_repeat_earlier_proofs(notebook):
    cells = "paid = staff.dropna()", "rich = paid.assign(bonus=paid.pay // 10)"
    start(notebook, cells[0], "paid.zkp.prove()", cells[1], "rich.zkp.prove()", tracks=False)
    restart(notebook)
    start(notebook, *cells, "train, test = train_test_split(rich, random_state=0)", tracks=False)
    assert origin(notebook, "train").exact


@pytest.mark.slow("workflows")
def test_a_split_of_a_saved_frame_is_exact_and_stays_so_when_all_cells_run(notebook):
    split = "train, test = train_test_split(paid, random_state=0)"
    start(notebook, "paid = staff.dropna()")
    notebook.run("%zkp_track off")
    notebook.run("paid.to_parquet('paid.parquet')")
    restart(notebook)
    for cell in (IMPORTS, "%zkp_track on", "paid = pd.read_parquet('paid.parquet')", split, WAIT):
        notebook.run(cell)
    assert origin(notebook, "train").exact
    restart(notebook)
    start(notebook, "paid = staff.dropna()", split)
    assert notebook.run("train.zkp.prove()").exact
    assert origin(notebook, "train").exact


@pytest.mark.slow("workflows")
def test_a_weak_split_is_not_proven_again_if_its_parts_come_in_another_order(notebook, monkeypatch):
    split = "train, test = train_test_split(staff, random_state=0, stratify=staff.team)"
    start(notebook, split)
    entries = session.log_size()
    restart(notebook)
    monkeypatch.setattr("zkp_nb.notebook.tracking.scheduling._priority", lambda job: -job.number)
    start(notebook, split)
    assert session.tracking.counts() == {"committed": 1, "weak": 2}
    assert session.log_size() == entries


@pytest.mark.slow("workflows")
def test_the_remedy_for_a_stratified_split_works(notebook):
    split = "train, test = train_test_split(staff, random_state=0, stratify=staff.team)"
    start(notebook, split)
    assert "zkp.set_disclosure(publish=['class-sizes'])" in weakness(notebook, "train").rewrite
    for cell in ("zkp.set_disclosure(publish=['class-sizes'])", split, WAIT):
        notebook.run(cell)
    assert origin(notebook, "train").exact


@pytest.mark.slow("workflows")
def test_the_remedy_for_an_open_order_works(notebook):
    start(notebook, "some = staff.sample(30)", "first = some.head(12)")
    assert "seed" in weakness(notebook, "some").rewrite
    assert "seed" in weakness(notebook, "first").rewrite
    notebook.run("lowest = some.sort_values('number').head(12)")
    assert notebook.run("lowest.zkp.prove()").exact


@pytest.mark.slow("workflows")
def test_steps_on_a_mixed_column_are_exact(notebook):
    start(
        notebook,
        "books = pd.DataFrame({'shelf': [f'5-{row}' if row % 3 else row for row in range(24)], 'row': range(24)})",
        "digits = books.assign(shelf=books.shelf.str.replace('-', ''))",
        "short = digits.assign(shelf=digits.shelf.str[:2])",
        "texts = books[books.row % 3 > 0]",
        "filled = texts.assign(shelf=texts.shelf.replace('5-1', 'none'))",
    )
    assert all(notebook.run(f"{name}.zkp.prove()").exact for name in ("digits", "short", "texts", "filled"))


@pytest.mark.slow("workflows")
def test_a_transformer_that_one_cell_fits_and_applies(notebook):
    parts = "train = staff[staff.number % 4 > 0]\ntest = staff[staff.number % 4 == 0]"
    cell = """prepare = ColumnTransformer([("n", StandardScaler(), ["age"])])
X_train = prepare.fit_transform(train)
X_test = prepare.transform(test)"""
    start(notebook, parts, cell)
    versions = {version.name: version for version in session.tracking.versions()}
    assert versions["X_test"].state == "proven"
    assert origin(notebook, "X_test").exact


@pytest.mark.slow("workflows")
def test_pipelines_follow_set_config_and_number_distinct_values(notebook):
    import sklearn

    cell = """
scaled = StandardScaler().fit_transform(staff[["age"]])
initials = staff.team.where(staff.age > 20).fillna("z")
scaled["code"] = initials.map({team: code for code, team in enumerate(initials.unique())})
"""
    with sklearn.config_context():
        start(notebook, "import sklearn\nsklearn.set_config(transform_output='pandas')", cell)
    assert origin(notebook, "scaled").exact


def test_the_status_names_an_array_that_is_not_logged(notebook):
    start(notebook, "from sklearn.preprocessing import QuantileTransformer")
    notebook.run("X = QuantileTransformer(n_quantiles=9).fit_transform(staff[['age']])")
    assert "X: not logged." in str(notebook.run(WAIT))


@pytest.mark.slow("workflows")
def test_without_tracking_an_unsupported_statement_costs_only_its_step(notebook):
    cells = (
        "paid = staff.dropna()",
        "older = paid[paid.age > 22].assign(monthly=lambda d: d.pay // 12)",
        "some = older.sample(30)",
        "named = some.rename(columns={'team': 'unit'})",
        "out = named.groupby('unit', as_index=False).monthly.sum()",
    )
    start(notebook, *cells, tracks=False)
    receipt = notebook.run("out.zkp.prove()")
    assert receipt.exact
    steps = [line for line in reversed(session.project().log()) if line.status != "committed"]
    assert [line.exact for line in steps] == [True, False, True]
    assert "`some` is a row of `older`" in steps[1].sentence
    assert origin(notebook, "out").ok


def test_a_trace_blames_only_the_asserted_column(notebook):
    start(notebook, "smooth = staff.assign(trend=staff.pay.ewm(span=5).std())", "some = smooth.sample(20)")
    answer = origin(notebook, "some")
    assert not answer.ok
    assert "But trend of `some` is only asserted." in answer.sentence


@pytest.mark.parametrize(
    "correction",
    [
        "out = staff.dropna().reset_index(drop=True)\nout.loc[4, 'age'] = 41",
        "out = staff.sort_values('number', ascending=False)\nout.iloc[4, 2] = 41",
        "import polars as pl\nstaff = pl.from_pandas(staff)\n%zkp_commit staff\n"
        "out = staff.clone()\nout[4, 'age'] = 41",
    ],
    ids=["renumbered", "sorted", "polars"],
)
def test_a_correction_by_position_needs_consent(notebook, correction):
    start(notebook, *correction.splitlines(), tracks=False)
    with pytest.raises(ConsentNeeded, match="by their position"):
        notebook.run("out.zkp.prove()")


def test_encoded_categories_are_no_corrections(notebook):
    encoding = """
from sklearn.preprocessing import OneHotEncoder
filled = staff.copy()
filled.loc[filled.age > 50, "team"] = "c"
out = pd.DataFrame(OneHotEncoder(sparse_output=False).fit_transform(filled[["team"]]), columns=["a", "b", "c"])
"""
    start(notebook, encoding, tracks=False)
    assert notebook.run("out.zkp.prove()").exact


def test_the_remedy_for_rounding_at_a_tie_works(notebook):
    start(notebook, "tied = staff.assign(years=(staff.age * 0.335).round(2))", tracks=False)
    assert "add 1e-7 first" in weakness(notebook, "tied").rewrite
    notebook.run("out = staff.assign(years=(staff.age * 0.335 + 1e-7).round(2))")
    assert notebook.run("out.zkp.prove()").exact
