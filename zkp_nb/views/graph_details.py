"""What the live graph says beside its picture: an overview, and the details of each node, as element trees.

A button with `data-node` chooses that node, and with `data-column` follows one of its columns.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import groupby
from pathlib import PurePath
from typing import Any, Final

from zkp_nb.circuits.wording import count_of, listed
from zkp_nb.util.text import printable
from zkp_nb.views.graph_nodes import Graph, JoinSide, Node, is_displayed
from zkp_nb.views.graph_words import (
    GraphWords,
    chain_words,
    is_join,
    rows_words,
    short_name,
    source_words,
    state_word,
    step_title,
)
from zkp_nb.views.markup import Content, Element, bullets, element, folded, prose
from zkp_nb.views.signers import trust_line

_MAX_LISTED: Final = 8
"""Sources, or steps that are not exact. The picture has the others."""

_MAX_OFFERED: Final = 12
_MAX_PER_STEP: Final = 4
"""The overview offers to follow the columns that a step computes, unless it makes more, as an encoder does."""


def overview(words: GraphWords) -> list[Element]:
    """Returns the answers to the first questions: where the data came from, what is not exact, where rows went."""
    nodes = words.graph.nodes
    sources = [node for node in nodes if node.state == "committed" and not node.model]
    inexact = [node for node in nodes if node.state in ("weak", "asserted", "failed")]
    # The parts of a split are one step.
    inexact = [*{words.splits.get(node.id, node.id): node for node in inexact}.values()]
    inexact.sort(key=lambda node: (node._note.cell or 0) if node._note else 0)
    outdated: dict[str, list[Node]] = {}
    for node in nodes:
        if node.outdated:
            outdated.setdefault(node.outdated, []).append(node)
    parts = _section("Out of date", [*map(_outdated_item, outdated.values())])
    parts += _section("Sources" if len(sources) > 1 else "Source", [*map(_source_item, sources)])
    if trust := trust_line(signer for source in sources for signer in source._signatures):
        parts.append(element("p", prose(printable(trust)), class_="zkp-graph-quiet"))
    if drop := words.largest_drop:
        dropped = f" dropped {_losses_words(drop, words)}."
        parts += _section("Most rows dropped", [[_step_button(drop), dropped]])
    if columns := [*_computed_columns(words)][:_MAX_OFFERED]:
        parts += [element("h4", "Follow a column"), element("p", columns, class_="zkp-graph-chips")]
    alike: dict[tuple[str, str], list[Node]] = {}
    for node in inexact:
        alike.setdefault((node.state, _advice(node)), []).append(node)
    states = listed(dict.fromkeys(node.state for node in inexact)) if inexact else ""
    parts += _section(f"{states.capitalize()} steps", [*map(_inexact_item, alike.values())])
    return [*parts, *(element("p", remark, class_="zkp-graph-quiet") for remark in _remarks(words.graph))]


def node_json(node: Node, words: GraphWords) -> dict[str, Any]:
    """Returns what static/graph.js knows of a node. `flow` has the fields of `StepFacts` for following columns."""
    step, note = node._step, node._note
    origin, _ = source_words(node) if node.state == "committed" else ("", "")
    return {
        "id": node.id,
        "name": node.name,
        "variable": short_name(node),
        "origin": origin,
        "step": _step_name(node),
        "state": node.standing,
        "word": state_word(node),
        "rows": None if node.rows is None else "at most " * node.is_padded + f"{node.rows:,}",
        "operations": node.kind,
        "parents": list(node.parents),
        "parts": words.parts_beside(node),
        "is_displayed": is_displayed(node),
        "head": [*_head(node, words)],
        "text": [*_meaning(node, words.graph)],
        "foot": [*_foot(node)],
        "code": _code(node),
        "columns": node.columns,
        "flow": {
            "tables": step.tables,
            "columns": [
                (
                    column.operands,
                    column.selectors,
                    column.sentence and prose(column.sentence),
                    column.is_asserted,
                )
                for column in step.columns
            ],
            "deciders": step.deciders,
            "has_open_rows": step.has_open_rows,
        },
        "entry": node.entry,
        "cell_id": note.cell_id if note and note.notebook == words.graph._notebook else "",
    }


def outline_of(node: Node) -> list[Element]:
    """Returns the actions of a node's steps, with their queries under Details."""
    parts: list[Element] = []
    for is_list, group in groupby(node.outline, lambda line: line.startswith("- ")):
        lines = [line.removeprefix("- ") for line in group]
        parts.append(bullets(lines) if is_list else element("p", prose(" ".join(lines))))
    return [*parts, folded("Details", element("p", prose(node.sentence)))]


def _remarks(graph: Graph) -> Iterator[str]:
    if displayed := sum(map(is_displayed, graph.nodes)):
        yield f"The count of steps includes {count_of(displayed, 'displayed result')}, which “Every step” shows."
    if any(node.forgeable and node.is_draft for node in graph.nodes):
        yield "A draft's proofs use your own development setup, so they convince nobody else."


def _section(title: str, items: Sequence[Content]) -> list[Element]:
    if not items:
        return []
    more = f"and {len(items) - _MAX_LISTED:,} more" if len(items) > _MAX_LISTED else ""
    shown = [*items[:_MAX_LISTED], *filter(None, [more])]
    return [element("h4", title), element("ul", (element("li", item) for item in shown))]


def _source_item(node: Node) -> Content:
    origin, signers = source_words(node)
    button = element("button", origin or short_name(node), data_node=node.id)
    variable = f" as {short_name(node)}" if origin else ""
    return button, variable, [f", {fact}" for fact in (rows_words(node), signers) if fact]


def _losses_words(node: Node, words: GraphWords) -> str:
    if sides := words.join_sides(node):
        dropped = ((table, side) for table, side in sides if side.dropped)
        return f"{listed(_side_words(table, side) for table, side in dropped)}, which found no partner"
    if not is_join(node):
        return listed(f"{lost:,} of the {rows_words(table)}" for table, lost in words.losses(node))
    losses = (
        f"{lost:,} of the {rows_words(side)} of {short_name(side)}" for side, lost in words.losses(node)
    )
    return f"at least {listed(losses)}"


def _side_words(table: Node, side: JoinSide) -> str:
    return f"{side.unmatched:,} of the {count_of(side.rows, 'row')} of {short_name(table)}"


def _partner_words(table: Node, side: JoinSide) -> str:
    if not side.unmatched:
        return f"Every row of {short_name(table)} found a partner."
    fate = "kept" if side.is_kept else "dropped"
    return (
        f"{_side_words(table, side)} found no partner, and {'was' if side.unmatched == 1 else 'were'} {fate}."
    )


def _outdated_item(frames: Sequence[Node]) -> Content:
    """Frames that are out of date for one cause. A variable is named once, for its last version."""
    frames = [*{short_name(frame): frame for frame in frames}.values()]
    buttons = [
        [", " if number else "", element("button", short_name(frame), data_node=frame.id)]
        for number, frame in enumerate(frames[:_MAX_LISTED])
    ]
    more = f" and {len(frames) - _MAX_LISTED:,} more" if len(frames) > _MAX_LISTED else ""
    return buttons, f"{more}: ", prose(frames[0].outdated)


def _inexact_item(steps: Sequence[Node]) -> Content:
    """Steps that have the same state and the same remedy."""
    steps = [*{_step_name(step): step for step in steps}.values()]
    buttons = [
        [", " if number else "", _step_button(step)] for number, step in enumerate(steps[:_MAX_LISTED])
    ]
    more = f" and {len(steps) - _MAX_LISTED:,} more" if len(steps) > _MAX_LISTED else ""
    return buttons, f"{more}: {state_word(steps[0])}. ", prose(_advice(steps[0]))


def _advice(node: Node) -> str:
    """The remedy for a step that is not exact, or else its cause."""
    if node._colleague:
        return f"Ask {node._colleague} to make it exact."
    return (node._reason.rewrite if node._reason else "") or node._step.weakness or node.sentence


def _step_button(node: Node) -> Element:
    return element("button", _step_name(node), data_node=node.id)


def _step_name(node: Node) -> str:
    """Such as "dropna in cell 7", or without a note "Filtered rows for adults"."""
    title = step_title(node) or "The step"
    if node._colleague:
        return f"{title} by {node._colleague}"
    if node._note and node._note.place:
        return f"{title} in {printable(node._note.place)}"
    return f"{title} for {node.name}"


def _computed_columns(words: GraphWords) -> Iterator[Element]:
    offered = set[str]()
    for node in words.graph.nodes:
        if not node._step.columns or is_displayed(node) or node._step.is_intermediate:
            continue
        added = words.column_changes(node).added
        for number, (name, _) in enumerate(node.columns if len(added) <= _MAX_PER_STEP else ()):
            if name in added and name not in offered:
                offered.add(name)
                yield element("button", name, data_node=node.id, data_column=str(number))


def _head(node: Node, words: GraphWords) -> Iterator[Element]:
    facts = ", ".join(filter(None, [rows_words(node), state_word(node)]))
    yield element("p", element("strong", short_name(node)), f" {facts}", class_="zkp-graph-title")
    if node.outdated:
        yield element("p", element("strong", "Out of date: "), prose(node.outdated))
    note = node._note
    if node.state == "committed":
        origin, signers = source_words(node)
        place = printable(", ".join(note.files) or note.query) if note and origin else ""
        read = ["Read from ", element("code", place)] if place else "Nothing here says where it came from"
        changed = ", and changed before it was committed" if place and note and not note.is_as_read else ""
        yield element("p", read, f"{changed}.", f" It is {signers}." if signers else "")
    else:
        effect = words.effects(node)[0]
        yield element("p", _step_name(node), f": {effect}" if effect else "")
    if sides := words.join_sides(node):
        yield element("p", " ".join(_partner_words(table, side) for table, side in sides))
    if code := _code(node):
        yield code
    if reason := node._reason:
        yield element("p", element("strong", f"Why it is {node.state}: "), prose(reason.cause))
        if reason.rewrite:
            yield element("p", element("strong", "To make it exact: "), prose(reason.rewrite))


def _code(node: Node) -> Element | None:
    code = node._note.code.expandtabs(4) if node._note else ""
    return element("pre", code, tabindex="0") if code else None


def _meaning(node: Node, graph: Graph) -> Iterator[Element]:
    if node.state in ("proven", "weak"):
        yield element("h4", "What is proven")
    if node.outline:
        yield from outline_of(node)
    elif node.state != "committed" or node.model:
        yield element("p", prose(node.sentence))
    yield from (element("p", prose(fact)) for fact in node.facts)
    if chain := graph.chains.get(node.id):
        yield element("p", prose(chain_words(node, chain)), class_="zkp-graph-quiet")


def _foot(node: Node) -> Iterator[Element]:
    """When it ran, and who logged it. The page shows each time in the reader's zone."""
    note, step = node._note, node._step
    parts: list[Content] = []
    if note and note.time:
        notebook = f" in {PurePath(note.notebook).name}" if note.notebook else ""
        parts += [f"Ran{notebook} on ", element("time", note.time), ". "]
    if step.logged_at:
        submitter = f" by {step.submitter}" if step.submitter else " by this project" if note else ""
        parts += [
            "Logged as ",
            element("code", node.name),
            f"{submitter} on ",
            element("time", step.logged_at),
            ".",
        ]
    if parts:
        yield element("p", parts, class_="zkp-graph-quiet")
