"""A graph that is saved with a notebook tells nothing of the project's other notebooks."""

import json

import pytest

from zkp_nb.proving.vault.step_notes import StepNote
from zkp_nb.views.graph_nodes import Graph, Node
from zkp_nb.views.graphview import GraphView, graph_bundle


def node(name, notebook, *parents):
    note = StepNote(variable=name, code=f"{name} = code_of_{name}()", notebook=notebook)
    state = "proven" if parents else "committed"
    return Node(
        id=name, name=name, rows=40, columns=(), state=state, sentence="", parents=parents, _note=note
    )


@pytest.mark.parametrize(
    ("other", "own"), [("private.ipynb", "public.ipynb"), ("", "")], ids=["named", "unnamed"]
)
def test_only_its_own_code_and_the_ancestors_of_its_frames_are_saved(other, own):
    nodes = (node("staff", other), node("leaving", other, "staff"), node("older", own, "staff"))
    graph = Graph(nodes, _notebook=own, _of_this_run=frozenset({"older"}))
    view = GraphView(lambda: graph, lambda _: b"")
    saved = json.dumps([view.to_json(), graph_bundle(view)])
    assert "code_of_older" in saved
    assert "staff" in saved
    assert "leaving" not in saved
    assert "code_of_staff" not in saved
