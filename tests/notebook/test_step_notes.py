"""The vault keeps what the user did to make each dataset, and statements give labels without it."""

from __future__ import annotations

import runpy
from pathlib import Path

import pytest

from zkp_nb.circuits.statement import parse
from zkp_nb.notebook import session
from zkp_nb.notebook.code.secrets import without_secrets
from zkp_nb.notebook.noting import note_of
from zkp_nb.verification.actions.labels import step_label

READ = 'import numpy as np, pandas as pd\nfolder = "."\ndf = pd.read_csv(f"{folder}/loans.csv")'


def note(notebook, variable):
    project = session.project()
    return note_of(project, project.dataset(notebook.run(variable)).id)


@pytest.fixture
def read(notebook, loans):
    loans.loc[[*range(40), 3, 4]].to_csv("loans.csv", index=False)
    return notebook


def test_tracking_notes_the_file_the_calls_and_the_cell(read):
    read.run("%zkp_track on")
    read.run(READ)
    read.run("raw = df")
    read.shell.run_cell("unused = 5\ndf = df.drop_duplicates()  # twice\ndf.age.max()", True, cell_id="abc")
    read.run('both = pd.read_csv("loans.csv", nrows=30).drop(columns="grade")')
    read.run("%zkp_track wait")

    source, step = note(read, "raw"), note(read, "df")
    assert (source.origin, source.place, source.is_as_read) == ("loans.csv", "cell 3", True)
    assert (step.code, step.called, step.place) == ("df = df.drop_duplicates()", "drop_duplicates", "cell 5")
    assert step.cell_id == "abc"
    assert not step.is_source
    assert note(read, "pd.read_csv('loans.csv', nrows=30)").origin == "loans.csv"
    receipt = read.run("df.zkp.prove()")
    assert step_label(parse(receipt.file.entry.statement), receipt.file.records()) == "Removed duplicates"

    number = read.shell.run_cell("df = df.drop_duplicates()", True, cell_id="abc").execution_count
    assert note(read, "df").cell == number


def test_a_step_of_a_script_is_not_called_one_of_another_notebook(read, monkeypatch):
    Path("night.py").write_text(
        "import pandas as pd, zkp_nb as zkp\nwith zkp.track():\n    df = pd.read_csv('loans.csv')\n"
    )
    runpy.run_path("night.py")
    monkeypatch.setenv("JPY_SESSION_NAME", "report.ipynb")
    read.run(READ)
    assert note(read, "df").place == "a script"


def test_without_tracking_a_step_spans_its_cells(read):
    read.run(READ)
    read.run("df.zkp.commit()")
    read.run("adults = df[df.age > 17].copy()")
    read.run("other = df.head()")
    read.run('adults["grade"] = adults.grade.str.upper()')
    read.run("adults.zkp.prove()")
    read.run("alias = df\nalias.zkp.commit('df')")

    step = note(read, "adults")
    assert (step.calls, step.place) == (("str.upper",), "cells 4 to 6")
    assert "head" not in step.code
    assert (note(read, "df").origin, note(read, "df").variable) == ("loans.csv", "df")


def test_a_path_that_has_changed_since_is_not_named(read):
    read.run('import pandas as pd\npath = "loans.csv"\ndf = pd.read_csv(path)\npath = "other.csv"')
    read.run("df.zkp.commit()")
    assert note(read, "df").files == ()


def test_a_source_that_was_changed_before_its_commitment_says_so(read):
    read.run('import pandas as pd\ndf = pd.read_csv("loans.csv").head(20)\ndf.zkp.commit()')
    assert (note(read, "df").origin, note(read, "df").is_as_read) == ("loans.csv", False)


@pytest.mark.parametrize(
    "code",
    [
        'pd.read_csv("https://ann:hunter2@example.org/pay.csv")',
        'pd.read_csv("https://example.org/pay.csv?signature=hunter2")',
        'pd.read_sql("select 1", "postgresql://ann:hunter2@example.org/pay")',
        'pd.read_csv("s3://pay/all.csv", storage_options={"key": "hunter2"})',
        'connect("Server=pay;PWD=hunter2;")',
        "connect('pay', password='hunter2')",
        'options = {"api_key": "hunter2", "table": "pay"}',
    ],
)
def test_credentials_are_not_stored(code):
    assert "hunter2" not in without_secrets(code)
    assert "pay" in without_secrets(code)
