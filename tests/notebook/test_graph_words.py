"""The graph speaks the user's words to the user, and the statements' words to everybody else."""

from __future__ import annotations

import json
from collections import Counter
from contextlib import closing
from pathlib import Path

import pytest
from click.testing import CliRunner

import zkp_nb as zkp
from tests.notebook.graph_words_helpers import rows
from zkp_nb.cli.export import export
from zkp_nb.ledger import Ledger
from zkp_nb.notebook import session
from zkp_nb.notebook.graphcomm import saved_graph
from zkp_nb.views import graph_log
from zkp_nb.views.graph import graph_of
from zkp_nb.views.graph_words import count_words
from zkp_nb.views.graphview import graph_json
from zkp_nb.views.markup import Element, to_html

FILE, LITERAL = "planted_file_name.csv", "planted-literal"

CELLS = (
    f"import pandas as pd\nfrom sklearn.model_selection import train_test_split\ndf = pd.read_csv('{FILE}')",
    "df = df.drop_duplicates()",
    f"df['double'] = df.income * 2 + len('{LITERAL}') * 0",
    "df.groupby('grade').income.sum()",
    "train, test = train_test_split(df, test_size=0.25, random_state=1)",
    "odd = train.assign(code=train.age.map(lambda age: hash(str(age)) % 97))",
)


def run(notebook, *cells):
    for cell in cells:
        assert notebook.shell.run_cell(
            cell, True, cell_id=f"cell-{notebook.shell.execution_count - 2}"
        ).success


@pytest.fixture
def tracked(notebook, loans, monkeypatch):
    monkeypatch.setenv("JPY_SESSION_NAME", "loans.ipynb")
    loans.loc[[*range(40), 3, 4]].to_csv(FILE, index=False)
    run(notebook, "%zkp_track on", *CELLS, "%zkp_track wait")
    return notebook


def test_the_owner_sees_their_own_words_and_nobody_else_does(tracked, tmp_path):
    shown = session.graph().to_json()
    assert rows(shown["folded"]) == [
        f"Source: {FILE}not signed df read_csv 3 3 columns 42",
        "✓ drop_duplicates 4 \N{MINUS SIGN}2 rows 40",
        "✓ Added columns 5 + double 40",
        "✓ train train_test_split 7 75% of the rows 30",
        "✓ test 25% of the rows 10",
        "◐ odd assign 8 + code weak 30",
    ]
    assert any("(displayed)" in row for row in rows(shown))
    overview = to_html(shown["overview"])
    assert "drop_duplicates in cell 4</button> dropped 2 of the 42 rows" in overview
    assert "assign in cell 8</button>: weak. " in overview
    (step,) = (node for node in shown["nodes"] if node["step"] == "drop_duplicates in cell 4")
    assert (step["cell_id"], step["code"]) == ("cell-2", Element("pre", {"tabindex": "0"}, (CELLS[1],)))
    parts = {node["variable"]: len(node["parts"]) for node in shown["nodes"]}
    assert (parts["train"], parts["test"], parts["odd"]) == (2, 2, 1)
    assert to_html(shown["legend"]).count(">draft<") == 1
    assert "draft<" not in shown["svg"]

    steps = [node for node in session.graph().read().nodes if node.parents]
    status = repr(session.tracking.status())
    assert "5 proven, 1 weak" in status
    assert "5 steps, of which 1 is weak" in to_html(shown["legend"])

    ledger = Ledger.open(session.project().folder / "ledger.sqlite")
    with closing(zkp.Project(tmp_path / "colleague", ledger=ledger)) as colleague:
        theirs = graph_json(graph_of(colleague))
    assert rows(theirs["folded"])[1] == "✓ Removed duplicates \N{MINUS SIGN}2 rows 40"

    run(tracked, "%zkp_report odd --out report.html", "odd.zkp.save_trail('trail.html')")
    assert "Removed duplicates" in Path("report.html").read_text("utf-8")
    Path("receipts").mkdir()
    receipts = [session.project().receipt(node.entry).save(f"receipts/{node.id}") for node in steps]
    result = CliRunner().invoke(
        export, ["openlineage", "receipts", "--allow", "asserted", "--out", "events.json"]
    )
    assert result.exit_code == 0, result.output
    written = [Path("report.html"), Path("trail.html"), Path("events.json"), *receipts]
    logged = [entry.entry.canonical() for entry in session.project().ledger.entries(0, 500)]
    for content in (json.dumps(theirs).encode(), *logged, *(path.read_bytes() for path in written)):
        for private in (FILE.removesuffix(".csv"), LITERAL, "loans.ipynb"):
            assert private.encode() not in content


def test_the_graph_words_its_count_as_the_status_bar_does():
    cases = json.loads((Path(__file__).parents[2] / "extension/tests/counts.json").read_bytes())
    assert [count_words(Counter(counts)) for counts in cases.values()] == [*cases]


@pytest.mark.slow("workflows")
def test_a_graph_reads_only_what_is_new_and_the_next_kernel_reads_nothing(tracked, monkeypatch):
    monkeypatch.setattr("zkp_nb.views.graph_cache._MIN_NODES", 1)
    monkeypatch.setattr(graph_log, "_ENTRIES_PER_FRAME", 100)
    read, step_facts = [], graph_log.step_facts
    session.graph().read()
    monkeypatch.setattr(graph_log, "step_facts", lambda *given: read.append(given) or step_facts(*given))
    tracked.run("old = odd[odd.age > 20]")
    tracked.run("%zkp_track wait")
    before = session.graph().read()
    assert len(read) == 1

    tracked.run("%zkp_track off")
    session.close()
    assert [node["id"] for node in saved_graph().data["nodes"]] == [node.id for node in before.nodes]
    assert session.opened_project() is None
    assert session.graph().read().nodes == before.nodes
    assert len(read) == 1

    session.close()
    run(tracked, "older = old[old.age > 30]", "older.zkp.prove()")
    session.close()
    grown = session.graph().read()
    assert len(grown.nodes) == len(before.nodes) + 1
    assert len(read) == 2

    kept = session.project().folder / ".graph.tmp"
    assert FILE.encode() not in kept.read_bytes()
    kept.write_bytes(kept.read_bytes().replace(b'"weak"', b'"proven"'))
    session.close()
    assert session.graph().read().nodes == grown.nodes
    assert len(read) > 2


@pytest.mark.slow("workflows")
@pytest.mark.parametrize("names", [("first.ipynb", "second.ipynb"), ("", "")])
def test_another_notebook_replaces_no_frames(notebook, loans, monkeypatch, names):
    loans.to_csv("loans.csv", index=False)
    loans.head(20)[["age"]].to_csv("ages.csv", index=False)
    notebooks = (
        ["df = pd.read_csv('loans.csv')", "adults = df[df.age > 17]"],
        ["df = pd.read_csv('ages.csv')"],
    )
    for name, cells in zip(names, notebooks, strict=True):
        monkeypatch.setenv("JPY_SESSION_NAME", name)
        session.close()
        session.tracking = None
        for cell in (
            "%reset -f",
            "import pandas as pd\n%zkp_track on",
            *cells,
            "%zkp_track wait",
            "%zkp_track off",
        ):
            notebook.run(cell)
    view = session.graph()
    # Once tracking is off, a notebook without a name cannot tell its own frames.
    others = [] if names[0] else [False, False]
    assert ["ages.csv" in row for row in rows(view.to_json())] == [*others, True]
    assert view.read().has_more == bool(names[0])
    assert [node["variable"] for node in graph_json(view.read_whole())["nodes"]] == ["df", "adults", "df"]
