"""The versions of one table are one row of the graph, which can be opened."""

from dataclasses import replace

import pytest

from tests.notebook.graph_words_helpers import rows
from tests.notebook.versions_helpers import history, source, step, version
from zkp_nb.errors import LedgerError
from zkp_nb.notebook import session
from zkp_nb.views.folding import opening_graph
from zkp_nb.views.graph_nodes import Graph
from zkp_nb.views.graphview import GraphView, graph_bundle, graph_json


def shown(*nodes):
    return graph_json(Graph(nodes))


def edges(*nodes):
    graph = opening_graph(Graph(nodes))
    return {(graph.nodes[parent].id, graph.nodes[child].id) for parent, child in graph.edges}


def test_a_step_from_an_old_version_hangs_on_the_row_and_keeps_its_effect():
    nodes = (*history(3), step("few", "v2"))
    assert edges(*nodes) == {("day2", "v3"), ("day3", "v3"), ("v3", "few")}
    assert rows(shown(*nodes)["folded"])[2:] == [
        "✓ Source: v1.csvnot signed history 3 versions Stacked tables +20 rows 30",
        "✓ few Filtered rows from version 2: \N{MINUS SIGN}15 rows 5",
    ]


def test_a_long_history_is_one_row_with_its_sources_and_opens_to_every_version():
    nodes = [replace(node, _signers=("ed",)) if node.id == "day7" else node for node in history(40)]
    graph = shown(*nodes)
    (row,) = rows(graph["folded"])
    assert "Source: v1.csv and 39 more39 not signed, 1 signed by ed history 40 versions" in row
    assert graph["opened"] is None  # It is the whole graph.
    assert sum(" of 40 " in row for row in rows(graph)) == 40


def test_the_search_for_new_rows_is_inside_the_row():
    nodes = (
        source("v1", "history"),
        source("day2"),
        step("new", "day2", "v1"),
        version("v2", "v1", "new", 15),
    )
    assert edges(*nodes) == {("day2", "v2")}


@pytest.mark.parametrize("state", ["weak", "asserted"])
def test_a_step_that_is_not_exact_is_never_hidden(state):
    nodes = [step(node.id, "raw", state=state) if node.id == "day9" else node for node in history(40)]
    assert "day9" in {node.id for node in opening_graph(Graph((source("raw"), *nodes))).nodes}
    between = (source("v1", "history"), step("new", "v1", state=state), version("v2", "v1", "new", 15))
    assert shown(*between)["folded"] is None


def test_versions_after_an_asserted_step_do_not_share_the_row_of_exact_ones():
    nodes = [step("day3", "v1", state="asserted") if node.id == "day3" else node for node in history(4)]
    assert shown(*nodes)["versions"] == [("v1", "v2"), ("v3", "v4")]


def test_a_fork_ends_the_row():
    assert shown(*history(3), source("other"), version("fork", "v2", "other", 25))["versions"] == [
        ("v1", "v2")
    ]


def test_the_row_names_everybody_who_has_appended():
    nodes = (*history(2), source("day3"), version("v3", "v2", "day3", 30, author="ben"))
    assert "by you and ben" in rows(shown(*nodes)["folded"])[-1]


def test_a_saved_picture_is_closed_and_its_table_has_every_version():
    saved = graph_bundle(GraphView(lambda: Graph(tuple(history(3))), bytes))
    assert "3 versions" in rows({"svg": saved["image/svg+xml"]})[-1]
    assert saved["text/html"].count(">history</th>") == 3


@pytest.mark.slow("workflows", cases=["filtered", "changed"])
@pytest.mark.parametrize(
    "earlier",
    [
        pytest.param("history", id="append"),
        pytest.param("history[history.x > 0]", id="filtered"),
        pytest.param("history.assign(x=history.x + 1)", id="changed"),
    ],
)
def test_the_graph_and_the_ledger_agree_on_what_a_version_is(notebook, earlier):
    notebook.run("%zkp_track on")
    notebook.run("import pandas as pd\nhistory = pd.DataFrame({'x': range(12)})")
    notebook.run("today = pd.DataFrame({'x': range(20, 32)})")
    notebook.run(f"history = pd.concat([{earlier}, today], ignore_index=True)")
    notebook.run("%zkp_track wait")
    versions = session.graph().to_json()["versions"]
    if earlier == "history":
        assert [ids[-1] for ids in versions] == [session.project().ancestors("history").table.id]
    else:
        assert versions == []
        with pytest.raises(LedgerError, match="not versions of one table"):
            session.project().ancestors("history")
