from __future__ import annotations

import json
import random
import re
import threading
import xml.etree.ElementTree as ET
from dataclasses import replace
from typing import TYPE_CHECKING

import pytest

from zkp_nb.errors import StatementError
from zkp_nb.notebook import session
from zkp_nb.notebook.tracking.tracker import current
from zkp_nb.verification.verdict import verify
from zkp_nb.views.folding import MAX_ROWS, opening_graph
from zkp_nb.views.graph import Graph, Node, State
from zkp_nb.views.graphview import GRAPH_TYPE, WIDGET_TYPE, graph_bundle, graph_html, graph_text
from zkp_nb.views.graphwidget import GraphWidget
from zkp_nb.views.lanes import rows_of
from zkp_nb.views.markup import to_html
from zkp_nb.views.picture import NARROW, graph_svg, legend

if TYPE_CHECKING:
    from tests.notebook.conftest import Notebook

CELLS = (
    "import pandas as pd\nbase = pd.DataFrame({'x': range(30), 'y': range(30, 60)})\nalone = base[['y']] * 3",
    "small = base[base.x < 9]",
    "tiny = small.sort_values('y', ascending=False).head(4)",
    "odd = base.map(hex)",
)


@pytest.fixture
def followed(notebook: Notebook) -> Notebook:
    notebook.run("%zkp_track on --log-all")
    for cell in CELLS:
        notebook.run(cell)
    notebook.run("%zkp_track wait")
    return notebook


def _by_name(nodes: tuple[Node, ...]) -> dict[str, Node]:
    return {node.name: node for node in nodes}


@pytest.mark.quick
def test_nodes_say_where_they_came_from(followed: Notebook) -> None:
    nodes = _by_name(session.graph().read().nodes)
    assert nodes["base"].state == "committed"
    assert nodes["small"].parents == (nodes["base"].id,)
    assert nodes["small"].state == "proven"
    assert "x < 9" in nodes["small"].sentence
    assert nodes["odd"].state == "asserted"
    assert [name for name, _ in nodes["base"].columns] == ["x", "y"]


@pytest.mark.slow("workflows")
def test_a_frames_graph_is_what_it_came_from_and_what_came_from_it(followed: Notebook) -> None:
    view = followed.run("small.zkp.graph()")
    assert set(_by_name(view.read().nodes)) == {"base", "small", "tiny"}
    with pytest.raises(StatementError, match="not committed"):
        followed.run("small.head(2).assign(q=4).zkp.graph()")


def test_facts_stand_with_their_frame(followed: Notebook) -> None:
    followed.run("%zkp_prove small sum('x')")
    assert any("sum" in fact for fact in _by_name(session.graph().read().nodes)["small"].facts)


def test_no_cell_redraws_the_graph_in_its_own_thread(followed: Notebook) -> None:
    threads = set()
    current().listeners.append(lambda: threads.add(threading.current_thread().name))
    followed.run("newer = base[base.x > 20]")
    followed.run("%zkp_track wait")
    assert threads == {"zkp-tracking"}


def test_what_is_on_its_way_is_shown(followed: Notebook) -> None:
    with session.lock:
        followed.run("newer = base[base.x > 20]")
        node = _by_name(session.graph().read().nodes)["newer"]
        assert node.state == "pending"
        assert node.parents
    followed.run("%zkp_track wait")
    assert _by_name(session.graph().read().nodes)["newer"].state == "proven"


def test_a_frame_is_shown_once_while_its_proof_is_made(
    followed: Notebook, monkeypatch: pytest.MonkeyPatch
) -> None:
    tracker = current()
    assert tracker is not None
    seen, go_on = [], tracker._worker._progress

    def look(stage: str, done: int, total: int) -> None:
        seen.append([node.name for node in session.graph().read().nodes])
        go_on(stage, done, total)

    monkeypatch.setattr(tracker._worker, "_progress", look)
    followed.run("newer = base[base.x > 20]")
    followed.run("%zkp_track wait")
    assert seen
    assert {names.count("newer") for names in seen} == {1}


@pytest.mark.quick
def test_the_widget_redraws_when_a_proof_is_done(followed: Notebook) -> None:
    widget = GraphWidget(session.graph())
    before = widget.graph["svg"]
    followed.run("newer = base[base.x > 20]")
    followed.run("%zkp_track wait")
    assert "newer" not in before
    assert "newer" in widget.graph["svg"]
    nodes = {node["name"]: node for node in json.loads(json.dumps(widget.graph["nodes"]))}
    assert nodes["newer"]["state"] == "✓ proven, draft"
    assert verify(session.graph().receipt(nodes["newer"]["entry"])).valid


@pytest.mark.quick
def test_the_picture_is_whole_and_fetches_nothing(followed: Notebook) -> None:
    graph = session.graph().read()
    picture = graph_svg(graph)
    nodes = [each for each in ET.fromstring(picture).iter() if each.get("data-id")]
    assert len(nodes) == len(graph.nodes)
    assert all(each.get("role") == "img" and each.get("aria-label") for each in nodes)
    assert not re.search(r"(?:href|src|url\()", picture)


def test_one_bundle_with_every_form(followed: Notebook) -> None:
    bundle = graph_bundle(followed.run("%zkp_graph"))
    assert set(bundle) == {"text/plain", "text/html", "image/svg+xml", WIDGET_TYPE, GRAPH_TYPE}
    assert "<svg" not in bundle["text/html"]
    assert "small [proven, draft]" in bundle["text/plain"]


def test_long_names_keep_their_ends() -> None:
    names = [f"{'features_of_the_' * 9}{part}" for part in ("train", "valid")]
    picture = graph_svg(Graph(tuple(Node(name, name, 3, (), "proven", "") for name in names)), NARROW)
    shown = re.findall(r'class="zkp-name"[^>]*>([^<]*)<', picture)
    assert [name[-5:] for name in shown] == ["train", "valid"]


@pytest.mark.quick
@pytest.mark.parametrize("name", ["features", "X_train", "customers", "older"])
def test_a_short_name_is_not_cut_for_long_steps(name):
    for rows in (1, 20, 300):
        step = Node("b", name, rows, (), "proven", "", ("a",), kind="a long step, " * 9)
        source = Node("a", "df", 1_000_000, (), "committed", "", _signers=("editor@example.org",))
        picture = graph_svg(Graph((source, step)), NARROW)
        assert f">{name}</text>" in picture
        assert ">signed by editor@example.org</tspan>" in picture


def test_names_cannot_break_out() -> None:
    evil = "</title><script>alert(1)</script>\"'"
    graph = Graph((Node("a", evil, 3, ((evil, evil),), "proven", evil, kind=evil),))
    assert "<script" not in graph_svg(graph) + graph_html(graph, graph_svg(graph))
    ET.fromstring(graph_svg(graph))


def test_a_graph_without_nodes_says_so() -> None:
    nothing = Graph(())
    assert graph_text(nothing) == "Nothing is committed yet."
    assert "Nothing is committed yet." in graph_html(nothing, graph_svg(nothing))
    ET.fromstring(graph_svg(nothing))


def test_what_takes_too_long_to_lay_out_has_no_picture() -> None:
    """One asserted entry can say that each of hundreds of tables came from each of hundreds."""
    parents = tuple(f"parent {at}" for at in range(300))
    nodes = [Node(each, each, 1, (), "committed", "") for each in parents]
    nodes += [Node(f"child {at}", "child", 1, (), "asserted", "", parents) for at in range(300)]
    picture = graph_svg(Graph(tuple(nodes)))
    assert "No picture: 600 frames, 90,000 lines between them." in "".join(ET.fromstring(picture).itertext())


def test_a_parent_that_was_logged_later_is_drawn_and_breaks_nothing() -> None:
    nodes = (Node("a", "a", 1, (), "proven", "", ("b",)), Node("b", "b", 1, (), "proven", "", ("a", "b")))
    assert graph_svg(Graph(nodes)).count('class="zkp-edge"') == 2


def test_every_state_is_told_without_colour() -> None:
    for state in ("weak", "asserted", "pending", "failed", "committed"):
        picture = ET.fromstring(graph_svg(Graph((Node("a", "a", 1, (), state, ""),))))
        texts = [part.text for part in picture.iter() if part.tag.endswith("}text")]
        assert ("Source" if state == "committed" else state) in texts
    dev, other = (
        to_html(legend(Graph((Node("a", "a", 1, (), "proven", "", dev=dev),)))) for dev in (True, False)
    )
    assert "untrusted setup" in dev
    assert "untrusted" not in other


@pytest.mark.parametrize("seed", range(40))
def test_no_edge_runs_through_another_frame(seed: int) -> None:
    draw = random.Random(seed)
    nodes = []
    for number in range(30):
        parents = tuple(
            {str(draw.randrange(max(0, number - 7), number)) for _ in range(min(number, draw.randrange(3)))}
        )
        nodes.append(Node(str(number), draw.choice("abcd"), 1, (), "proven", "", parents))
    draw.shuffle(nodes)
    rows = rows_of(Graph(tuple(nodes)), {})
    position = {row.node.id: number for number, row in enumerate(rows)}
    assert len(position) == len(nodes)
    owners = {(number, row.lane): row.node.id for number, row in enumerate(rows)}
    for row in rows:
        for parent in row.node.parents:
            assert position[parent] < position[row.node.id]
            lane = rows[position[parent]].trunks[row.node.id]
            for number in range(position[parent] + 1, position[row.node.id]):
                assert owners.setdefault((number, lane), parent) == parent


def _versions() -> Graph:
    def node(name: str, state: State, *parents: str, kind: str = "") -> Node:
        return Node(name, name, 1, (), state, f"About {name}.", parents, kind=kind)

    return Graph(
        (
            node("raw", "committed"),
            node("df, step 1", "proven", "raw", kind="filter"),
            node("df", "proven", "df, step 1", kind="derive"),
            node("df, version 2", "asserted", "df"),
            node("df, version 3", "proven", "df, version 2", kind="sort"),
            node("train", "proven", "df, version 3", kind="split"),
            node("sample", "proven", "df", kind="sample"),
            node("joined", "proven", "sample", "not shown", kind="join"),
        )
    )


@pytest.mark.quick
def test_a_chain_is_unbroken_only_if_every_step_is_shown_and_proven() -> None:
    assert _versions().chains == {
        **dict.fromkeys(("df, step 1", "df", "sample"), "unbroken"),
        **dict.fromkeys(("df, version 3", "train"), "broken"),
    }


def test_a_long_graph_opens_short_and_never_hides_a_weak_step_or_the_largest_drop() -> None:
    nodes = [Node("0", "raw", 900, (), "committed", "")]
    for number in range(1, 200):
        name = f"df, version {number}" if number < 100 else f"frame_{number}"
        nodes.append(
            Node(
                str(number), name, 900 - number - 500 * (number >= 120), (), "proven", "", (str(number - 1),)
            )
        )
    nodes[30] = replace(nodes[30], state="weak")
    nodes[150] = replace(nodes[150], state="asserted")
    nodes.append(Node("look", "output 7", 1, (), "proven", "", ("50",)))
    opening = opening_graph(Graph(tuple(nodes)))
    assert len(opening.nodes) < MAX_ROWS
    alone = {node.id for node in opening.nodes if not node.absorbed}
    assert {"0", "30", "120", "150", "199"} <= alone
    assert sum(1 + len(node.absorbed) for node in opening.nodes) == 200
    assert len(opening.edges) == len(opening.nodes) - 1
    assert opening.chains["199"] == "broken"


def test_a_column_that_is_only_asserted_breaks_its_own_chain(notebook: Notebook) -> None:
    notebook.run("%zkp_track on")
    notebook.run("import pandas as pd\nbase = pd.DataFrame({'x': range(30), 'y': range(30, 60)})")
    notebook.run("scored = base.assign(z=base.x.map(lambda x: hash(str(x)) % 97))")
    notebook.run("small = scored[scored.x < 20]")
    notebook.run("%zkp_track wait")
    graph = session.graph().read()
    nodes = _by_name(graph.nodes)
    assert (nodes["scored"].kind, nodes["small"].kind) == ("compute", "filter")
    assert (nodes["small"].unlinked, graph.chains[nodes["small"].id]) == (("z",), "partial")
    assert "exact chain of proofs from the sources, except z." in graph_svg(graph)
