"""Draws the flow of rows: the graph of a publication, and the short definition of one result.

The graph is a tree of lists and no picture. So it fits a phone, its words wrap, and it needs no layout engine, which
the verifier page lacks. A table that is only looked up stands beside its first join. Any other second input is a tree
of its own, which the join names.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final

from zkp_nb.circuits.wording import listed
from zkp_nb.formats.methods.explanation.sentences import Sentence
from zkp_nb.verification.row_flow import FlowStep, RowFlow
from zkp_nb.verification.shown_cells import ShownNotebook
from zkp_nb.verification.shown_text import CONFIRMED, safe_line
from zkp_nb.views.markup import Content, Element, element
from zkp_nb.views.method import sentence_view

HEADING: Final = "What happened to the rows"

_MAX_STEPS: Final = 300
_MAX_DEPTH: Final = 12
_NO_COUNTS: Final = "No row counts were published, so nobody can tell how many rows these steps dropped."
_LIMITS: Final = (
    "A row that is counted may still have no effect, as under a weight of 0. "
    "A range stands for a number that could tell about a few people."
)


def flow_view(shown: ShownNotebook, verdict: str) -> Content:
    """Returns the graph, or None if readers are not told of the rows.

    Args:
        verdict: the mark of the results that have proofs. The steps are only as good as these.
    """
    flow = shown.flow
    if flow is None or not flow.is_told:
        return None
    graph = flow.graph()
    if graph is None or len(graph.steps) > _MAX_STEPS:
        return element(
            "p", "The steps are too many for a graph. Each result lists its own.", class_="zkp-quiet"
        )
    results: dict[int, dict[int, None]] = {}
    for passage in shown.passages():
        for base in (base for name in passage.outputs for base in graph.bases.get(name, ())):
            results.setdefault(base, {})[passage.number] = None
    children: dict[int | None, list[FlowStep]] = {}
    for step in graph.steps:
        children.setdefault(step.parent, []).append(step)
    roots = {root.number: root for root in children.get(None, ())}
    lookups: dict[int, list[FlowStep]] = {}
    for step in graph.steps:
        alone = [number for number in step.inputs if number in roots and number not in children]
        lookups[step.number] = [roots.pop(number) for number in alone if step.parent]
    mark = element("span", verdict, class_="zkp-verdict")
    return element(
        "div",
        element("p", "These steps and numbers have the mark of the results: ", mark, ".", class_="zkp-quiet"),
        element("p", _NO_COUNTS, class_="zkp-warning") if flow.lacks_counts else None,
        [_chain(root, children, lookups, results, 0) for root in roots.values()],
        element("p", _LIMITS, class_="zkp-quiet") if flow.method.row_counts else None,
        class_="zkp-flow zkp-flow-confirmed" if verdict == CONFIRMED else "zkp-flow",
    )


def steps_view(flow: RowFlow, outputs: Sequence[str]) -> Element | None:
    """Returns the short definition of some outputs, or None if they have only their exact steps."""
    definition = flow.definition(outputs)
    if definition is None:
        return None
    steps = [element("li", _words(step.sentence)) for step in definition.steps]
    if definition.computation:
        steps.append(element("li", sentence_content(definition.computation)))
    return element("ol", steps, class_="zkp-steps")


def sentence_content(sentence: Sentence) -> Content:
    """Returns a sentence of a definition, with its list."""
    items = [element("li", _words(item)) for item in sentence.items]
    return [_words(sentence.text), element("ul", items) if items else None]


def _words(text: str) -> Content:
    return sentence_view(safe_line(text))


def _chain(
    first: FlowStep,
    children: Mapping[int | None, Sequence[FlowStep]],
    lookups: Mapping[int, Sequence[FlowStep]],
    results: Mapping[int, Mapping[int, None]],
    depth: int,
) -> Element:
    """A step and all that follows from it. Only a branch is indented, and the last one continues the line."""
    items = []
    pending = [first]
    while pending:
        step = pending.pop()
        following = children.get(step.number, ())
        # At the greatest depth, each step says where it comes from.
        branches = following[:-1] if depth < _MAX_DEPTH else ()
        pending += reversed(following[len(branches) :])
        nested = [_chain(branch, children, lookups, results, depth + 1) for branch in branches]
        for lookup in lookups[step.number]:
            node = _node(lookup, list(results.get(lookup.number, ())), 0)
            items.append(element("li", node, class_="zkp-flow-input"))
        items.append(element("li", _node(step, list(results.get(step.number, ())), depth), nested))
    return element("ul", items, class_="zkp-flow-chain")


def _node(step: FlowStep, results: Sequence[int], depth: int) -> Element:
    origin = f"From step {step.parent}: " if depth == _MAX_DEPTH else ""
    noun = "Result" if len(results) == 1 else "Results"
    return element(
        "div",
        element("small", f"{step.number}. ", "Not proven: " if step.state == "asserted" else None),
        _words(f"{origin}{step.action}."),
        [" ", element("strong", step.amount)] if step.amount else None,
        [" ", element("small", f"→ {noun} {listed(map(str, results))}", class_="zkp-flow-results")]
        if results
        else None,
        class_=f"zkp-flow-step zkp-flow-{step.state}",
    )
