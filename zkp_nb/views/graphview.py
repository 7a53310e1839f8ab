"""Displays the provenance graph as one MIME bundle: a live widget, a picture, a table and text.

The widget shows the picture, and a node's details on click. The HTML is for viewers that run no scripts and drop inline
SVG, as untrusted notebooks do: it has the picture as an image, and the same content as a table.
"""

from __future__ import annotations

import base64
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, Final

from zkp_nb.util.collector import collecting_rarely
from zkp_nb.util.modules import imported
from zkp_nb.views.cards import Bundle, card
from zkp_nb.views.folding import opening_graph, saved_part
from zkp_nb.views.graph_details import node_json, outline_of, overview
from zkp_nb.views.graph_nodes import Graph
from zkp_nb.views.graph_words import GraphWords, is_join
from zkp_nb.views.markup import Content, element, folded, prose, table
from zkp_nb.views.picture import NARROW, WIDE, Picture, graph_svg, legend
from zkp_nb.views.saved_graph import SavedGraph
from zkp_nb.views.table_versions import with_versions
from zkp_nb.views.words import SHAPES

GRAPH_TYPE: Final = "application/vnd.zkp.graph+json"
"""MIME type by which the Jupyter extension knows a graph, to show the saved picture once the widget is gone."""

WIDGET_TYPE: Final = "application/vnd.jupyter.widget-view+json"


@dataclass(frozen=True, eq=False)
class GraphView:
    """A graph to be shown.

    Attributes:
        read: gives the graph as it is now.
        receipt: gives the `.zkp` file of an entry of the ledger.
        read_whole: gives it with earlier runs and other notebooks.
        with_partners: adds what joins have dropped, which is not to be saved.
        watch: subscribes to changes and returns a function that unsubscribes; None for a static graph.
    """

    read: Callable[[], Graph]
    receipt: Callable[[int], bytes]
    watch: Callable[[Callable[[], None]], Callable[[], None]] | None = None
    read_whole: Callable[[], Graph] | None = None
    with_partners: Callable[[Graph], Graph] = lambda graph: graph

    def __str__(self) -> str:
        return graph_text(self.read())

    def to_json(self) -> dict[str, Any]:
        """What `showGraph` of static/graph.js draws. A widget's state is saved and exported with its notebook."""
        return graph_json(saved_part(self.read()))

    def live_json(self, *, whole: bool = False) -> dict[str, Any]:
        """As `to_json`, with the counts of joins, and on request for the whole project. It is not to be saved."""
        graph = self.read_whole() if whole and self.read_whole else saved_part(self.read())
        return graph_json(self.with_partners(graph))

    def _repr_mimebundle_(self, **_: object) -> Bundle:
        return graph_bundle(self)

    def _ipython_display_(self) -> None:
        ipython = imported("IPython")
        shell = ipython and ipython.get_ipython()
        if self.watch is None or getattr(shell, "kernel", None) is None:
            raise NotImplementedError  # IPython then shows the MIME bundle
        widget = _widget_bundle(self)
        self.watch(SavedGraph(shell, self.read, lambda graph: _static_bundle(graph) | widget).update)


def graph_bundle(view: GraphView) -> Bundle:
    """All forms of a graph; the widget only where anywidget is installed."""
    return _static_bundle(view.read()) | _widget_bundle(view)


@collecting_rarely()
def _static_bundle(graph: Graph) -> Bundle:
    graph = saved_part(graph)
    picture = graph_svg(opening_graph(graph))
    return {
        "text/plain": graph_text(graph),
        "text/html": graph_html(graph, picture),
        "image/svg+xml": picture,
    }


def _widget_bundle(view: GraphView) -> Bundle:
    try:
        from zkp_nb.views.graphwidget import GraphWidget

        shown = GraphWidget(view)._repr_mimebundle_()
    except ImportError:  # of anywidget
        return {}
    return {} if shown is None else dict.fromkeys((WIDGET_TYPE, GRAPH_TYPE), shown[0][WIDGET_TYPE])


def graph_text(graph: Graph) -> str:
    """One line for each node: its shape, name, state and sentence."""
    if not graph.nodes:
        return graph.note or "Nothing is committed yet."
    lines = [
        f"{SHAPES[node.state]} {node.name} [{node.standing_words}] {node.sentence}"
        + (f" Out of date: {node.outdated}" if node.outdated else "")
        for node in graph.nodes
    ]
    return "\n".join(filter(None, (*lines, graph.note)))


def graph_html(graph: Graph, picture: str = "") -> str:
    """The graph as a table, below its picture where there is one."""
    return card(graph_parts(graph, picture))


def graph_parts(graph: Graph, picture: str = "") -> Content:
    """The content of `graph_html`, for embedding in another card."""
    if not graph.nodes:
        return element("p", graph_text(graph))
    names = {node.id: node.name for node in graph.nodes}
    rows: list[tuple[Content, ...]] = [
        (
            node.name,
            node.standing + ", out of date" * bool(node.outdated),
            ", ".join(names[each] for each in node.parents if each in names) or "–",
            [outline_of(node), prose(" ".join(node.facts))]
            if node.outline
            else prose(" ".join((node.sentence, *node.facts))),
        )
        for node in graph.nodes
    ]
    listing = table("Where the frames came from", ("Frame", "State", "Made from", "What is said"), rows)
    note = element("p", graph.note) if graph.note else None
    if not picture:
        return listing, note
    # SVG in an image cannot run scripts, and untrusted notebooks allow data: URLs.
    data = base64.b64encode(picture.encode()).decode()
    alt = "Where the frames came from; the table says the same"
    image = element("img", alt=alt, src=f"data:image/svg+xml;base64,{data}")
    return (
        legend(graph),
        element("div", image, class_="zkp-wide zkp-fitted"),
        note,
        folded("The same as a table", listing),
    )


@collecting_rarely()
def graph_json(graph: Graph) -> dict[str, Any]:
    """Returns the input of static/graph.js: the details of each node, and the pictures of all of them.

    `folded` has the pictures of the opening view, if that is shorter, and `opened` the same with a row for each version
    of a table. `versions` has the ids of the versions of each table, the oldest first.
    """
    graph = with_versions(graph)
    words, opening = GraphWords(graph), opening_graph(graph)
    versions = [node._versions for node in graph.nodes if node._versions[-1:] == (node.id,)]
    opened = opening_graph(graph, has_open_versions=True) if versions else graph

    def pictures_if_shorter(view: Graph) -> dict[str, Any] | None:
        return _pictures(GraphWords(view)) if len(view.nodes) < len(graph.nodes) else None

    return _pictures(words) | {
        "folded": pictures_if_shorter(opening),
        "opened": pictures_if_shorter(opened),
        "versions": versions,
        "legend": legend(graph),
        "overview": overview(words),
        "nodes": [node_json(node, words) for node in graph.nodes],
        "has_more": graph.has_more,
        "has_joins": any(map(is_join, graph.nodes)),
        "note": graph.note,
    }


def _pictures(words: GraphWords) -> dict[str, Any]:
    picture = Picture(words)
    return {"svg": picture.svg(WIDE), "narrow": picture.svg(NARROW)}
