"""The same statements give an exact chain, however they are laid out in cells and lines."""

from __future__ import annotations

import subprocess
import sys

import pytest

import zkp_nb as zkp
from zkp_nb.frontends.python.files import moved_line, one_per_line
from zkp_nb.notebook import session
from zkp_nb.views.cards import NOTES_TYPE, receipt_bundle, verdict_bundle

SOURCE = """import pandas as pd, zkp_nb as zkp
src = pd.DataFrame({'x': [1, 2, 3, 4, 5, 7], 'g': [1, 1, 2, 2, 3, 3]})"""

PROGRAMS = {
    "chain": ["out = src[src.x > 2].assign(y=lambda d: d.x * 3)"],
    "temporaries": ["a = src[src.x > 2]", "out = a.assign(y=a.x * 3)"],
    "one name": ["out = src[src.x > 2]", "out = out.assign(y=out.x * 3)"],
    "names used again": ["k = 2", "t = src[src.x > k]", "k = 3", "out = t.assign(y=t.x * k)", "t = None"],
}
LAYOUTS = {
    "cells": list,
    "one cell": lambda code: ["\n".join(code)],
    "one line": lambda code: ["; ".join(code)],
}


def assert_exact_chain():
    project = session.project()
    steps = [line for line in project.log(100) if line.status != "committed"]
    assert all(line.exact and "constants" not in line.sentence for line in steps), steps
    assert any(line.sentence.startswith("`out") and "* 3" in line.sentence for line in steps), steps


@pytest.mark.slow("workflows", one_in=4)
@pytest.mark.parametrize("layout", LAYOUTS)
@pytest.mark.parametrize("program", PROGRAMS)
def test_by_hand(notebook, program, layout):
    notebook.begin(SOURCE, "src")
    for cell in LAYOUTS[layout]([*PROGRAMS[program], "shown = out.zkp.prove(dry_run=True)", "out = None"]):
        notebook.run(cell)
    shown = notebook.run("shown")
    assert (shown.steps, [*shown.withheld]) == (("plan",), [])
    assert {constant.value for constant in shown.constants} == {"2", "3"}


@pytest.mark.slow("workflows")
@pytest.mark.parametrize("layout", LAYOUTS)
def test_tracked(notebook, layout):
    cells = [
        "%zkp_track on --log-all",
        SOURCE,
        *LAYOUTS[layout]([*PROGRAMS["names used again"], "out.y.sum()"]),
    ]
    try:
        for cell in [*cells, "%zkp_track wait"]:
            notebook.run(cell)
    finally:
        notebook.run("%zkp_track off")
    assert_exact_chain()
    assert session.project().log(1)[0].sentence.startswith("`output ")


@pytest.mark.slow("workflows")
def test_one_line_of_a_script(tmp_path, monkeypatch):
    monkeypatch.setenv("ZKP_NB_PROJECT", str(tmp_path / "project"))
    (tmp_path / "in.csv").write_text("x\n1\n3\n4\n")
    line = "; ".join(
        ["src = pd.read_csv('in.csv')", *PROGRAMS["one name"], "out.to_csv('out.csv', index=False)"]
    )
    (tmp_path / "script.py").write_text(f"import pandas as pd\n{line}; out = None\n")
    subprocess.run([sys.executable, "-m", "zkp_nb", "run", "script.py"], cwd=tmp_path, check=True)
    assert zkp.verify(tmp_path / "out.csv.zkp").exact
    assert_exact_chain()
    session.close()


def test_positions_follow_their_statements():
    code = "a = 'é;'; b = (1,\n  2); c = 3\nif a: d = 4; e = 5"
    assert one_per_line(code) == "a = 'é;'; \nb = (1,\n  2); \nc = 3\nif a: d = 4; e = 5"
    assert [moved_line(code, *at) for at in ((1, 0), (1, 11), (2, 2), (2, 6), (3, 13))] == [1, 2, 3, 4, 5]


def test_the_reason_is_shown_with_the_status(notebook):
    notebook.begin(SOURCE, "src").run("out = zkp.sql('SELECT sin(x) AS y FROM src')")
    receipt = notebook.run("%zkp_prove out")
    verdict, project = receipt.verify(), session.project()
    assert "SIN" in receipt.reason
    shown = [
        str(receipt),
        str(verdict),
        verdict_bundle(verdict)["text/html"],
        project.log(1)[0].text,
        str(zkp.trace([receipt])),
        str(notebook.run("%zkp_log")),
    ]
    assert ["Why no proof: " in text and "SIN" in text for text in shown] == [True] * len(shown)


def test_the_card_gets_the_reason_for_an_unproven_column(notebook):
    notebook.begin(SOURCE, "src").run(
        "out = src.assign(y=src.x * 2, z=src.x.map(lambda x: hash(str(x)) % 999))"
    )
    (note,) = receipt_bundle(notebook.run("%zkp_prove out"))[NOTES_TYPE]["notes"]
    assert note.startswith("Column z is not proven. In `hash(")
