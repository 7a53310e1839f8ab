"""A frame that is saved and read back continues its trail, or the user is told why it does not."""

from __future__ import annotations

import pytest

import zkp_nb as zkp
from zkp_nb.integrations import save_receipts
from zkp_nb.notebook import session
from zkp_nb.proving.project.read_back import why_new_source

CLEANING = """
import pandas as pd, polars as pl
staff = pd.DataFrame({"age": range(20, 50), "pay": range(1000, 1030), "team": ["a", "b", "c"] * 10})
staff["hired"] = pd.date_range("2024-01-01", periods=30, freq=FREQUENCY)
staff["note"] = staff.hired.dt.strftime("%Y-%m-%d")
%zkp_commit staff
clean = staff[staff.age > 24].assign(share=lambda d: d.age / 8)
clean.zkp.prove()
"""
READ = 'pd.read_csv("clean.csv")'


def save_and_restart(notebook, saving='clean.to_csv("clean.csv", index=False)', frequency="D"):
    notebook.run(CLEANING.replace("FREQUENCY", repr(frequency)))
    notebook.run(saving)
    notebook.run("del staff, clean")
    session.close()


def trace_of(notebook, name):
    return zkp.trace(save_receipts(notebook.run(name), folder="receipts"))


@pytest.mark.slow("workflows")
@pytest.mark.parametrize(
    ("frequency", "saving", "reading"),
    [
        pytest.param("D", 'clean.to_csv("clean.csv", index=False)', READ, id="days"),
        pytest.param("D", 'clean.reset_index(drop=True).to_csv("clean.csv")', READ, id="row numbers"),
        pytest.param("7h", 'clean.to_csv("clean.csv", index=False)', READ, id="times"),
        pytest.param(
            "7h", 'pl.from_pandas(clean).write_csv("clean.csv")', 'pl.read_csv("clean.csv")', id="polars"
        ),
        pytest.param(
            "D",
            'clean.to_csv("clean.csv", index=False)',
            READ[:-1] + ', parse_dates=["hired", "note"])',
            id="parsed",
        ),
    ],
)
def test_dates_in_another_type_and_row_numbers_continue_the_trail(
    notebook, capsys, frequency, saving, reading
):
    save_and_restart(notebook, saving, frequency)
    notebook.run(f"again = {reading}")
    notebook.run(
        "older = again[again['age'] >= 30]"
        if "pd." in reading
        else "older = again.filter(pl.col('age') >= 30)"
    )
    assert notebook.run("older.zkp.prove()").exact
    assert notebook.run("again.zkp.prove()").exact
    assert trace_of(notebook, "older").came_from("older", "staff")
    assert "new source" not in capsys.readouterr().err


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize(
    "commit", ["", "%zkp_commit again", "%zkp_track on\n%zkp_track wait\n%zkp_track off"]
)
def test_equal_values_are_the_same_dataset(notebook, commit):
    save_and_restart(notebook, 'clean.to_parquet("clean.parquet")')
    notebook.run('again = pd.read_parquet("clean.parquet")')
    size = session.log_size()
    notebook.run(commit)
    assert session.log_size() == size
    assert "FROM staff" in str(notebook.run("again.zkp.prove()"))


def test_a_copy_with_other_values_is_a_new_source_and_says_why(notebook, capsys):
    save_and_restart(
        notebook,
        'clean.to_csv("indexed.csv"); clean.to_csv("clean.csv", index=False); clean.to_parquet("clean.parquet")',
    )
    cases = {
        'pd.read_csv("indexed.csv")': "index=False",
        'pd.read_csv("clean.csv", dtype={"pay": str})': "Column pay was of the type int, and is now text",
        'pd.read_csv("clean.csv", usecols=["age", "team"])': "Only one of the two has",
        'pd.read_parquet("clean.parquet").replace({"pay": {1010: 7}})': "Column pay has other values",
    }
    for number, (reading, cause) in enumerate(cases.items()):
        notebook.run(f"copy{number} = {reading}")
        dataset = notebook.run(f"copy{number}.zkp.commit()")
        said = capsys.readouterr().err
        assert f"`copy{number}` is a new source, and does not continue the trail of `clean`." in said
        assert cause in said
        assert cause in why_new_source(session.project().workspace, dataset.id)
        assert "1010" not in said


RATIOS = """
staff = pd.DataFrame({"age": range(20, 50), "pay": range(1000, 1030)})
%zkp_commit staff
clean = staff.assign(ratio=staff.age / staff.pay)
clean.zkp.prove()
clean.to_csv("clean.csv", float_format="%.15g")  # as inexact as the reader of pandas 2
again = pd.read_csv("clean.csv")
"""


@pytest.mark.slow("workflows")
def test_floats_that_lost_their_last_digit_continue_the_trail(notebook):
    notebook.run("import pandas as pd" + RATIOS)
    assert not notebook.run("again.ratio.equals(clean.ratio)")
    notebook.run("%zkp_commit again")
    notebook.run("high = again[again.ratio > 0.0305]")
    assert notebook.run("high.zkp.prove()").exact
    assert trace_of(notebook, "high").came_from("high", "staff").exact


def test_floats_that_were_edited_are_a_new_source(notebook, capsys):
    notebook.run("import pandas as pd" + RATIOS)
    notebook.run('again.assign(ratio=again.ratio * 1.000001).to_csv("edited.csv", index=False)')
    notebook.run('edited = pd.read_csv("edited.csv")\nedited.zkp.commit()')
    assert "`edited` is a new source" in capsys.readouterr().err


def test_a_new_version_of_the_source_is_not_taken_for_a_copy(notebook, capsys):
    notebook.begin(
        "import pandas as pd\nstaff = pd.DataFrame({'age': range(20, 50), 'pay': range(30)})", "staff"
    )
    notebook.run("older = staff[staff.age > 30]\nolder.zkp.prove()")
    session.close()
    notebook.begin("staff = pd.DataFrame({'age': range(20, 60), 'pay': range(40)})", "staff")
    assert "new source" not in capsys.readouterr().err
