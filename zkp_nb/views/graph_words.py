"""The few words that the graph has for a step: what was called, where, and what it did to rows and columns."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from functools import cached_property
from typing import Final, NamedTuple

from zkp_nb.circuits.models.roles import NOUNS
from zkp_nb.circuits.wording import count_of, first_few, listed, steps_text
from zkp_nb.util.text import printable
from zkp_nb.verification.actions.labels import REGROUPING, joined_labels
from zkp_nb.verification.trails.step_counts import count_steps, splits_among
from zkp_nb.views.conditions import condition_in
from zkp_nb.views.graph_nodes import Graph, JoinSide, Lineage, Node, frame_name, is_displayed, unlinked_words

MINUS: Final = "\N{MINUS SIGN}"

_MAX_NAMED_COLUMNS: Final = 3
_MAX_AUTHORS: Final = 3


class ColumnChanges(NamedTuple):
    """The names of the columns that a step adds, changes and drops."""

    added: Sequence[str] = ()
    changed: Sequence[str] = ()
    dropped: Sequence[str] = ()


class GraphWords:
    """Words for the nodes of a graph, some of which depend on their neighbours."""

    def __init__(self, graph: Graph) -> None:
        self.graph = graph
        # A folded node still knows those that it was made from.
        self._nodes = {part.id: part for node in graph.nodes for part in (*node._folded, node)}
        self._changes: dict[str, ColumnChanges] = {}

    def input_of(self, node: Node) -> Node | None:
        """Returns the first table that a node's rows come from, if it is shown."""
        if node._is_closed:
            return self._nodes[node._versions[0]]
        inputs = (self._nodes.get(parent) for parent in node.parents)
        return next((table for table in inputs if table and not table.model), None)

    @cached_property
    def splits(self) -> Mapping[str, str]:
        """For each part of a split, a key that it shares with the other parts."""
        return splits_among({node.id: node._step.draw for node in self.graph.nodes})

    def parts_beside(self, node: Node) -> list[str]:
        """Returns the ids of all parts of a node's split, or else its own."""
        if node.id not in self.splits:
            return [node.id]
        return [part for part, split in self.splits.items() if split == self.splits[node.id]]

    def losses(self, node: Node) -> list[tuple[Node, int]]:
        """Returns each input that has more rows than a step's result, with the difference.

        A join may repeat rows, so it has dropped at least that many, unless the rows without a partner are counted.
        A split or an aggregation drops none.
        """
        if sides := self.join_sides(node):
            return [(table, side.dropped) for table, side in sides if side.dropped]
        if node.rows is None or node.is_padded or node.id in self.splits or is_displayed(node):
            return []
        if not REGROUPING.isdisjoint(node._step.labels):
            return []
        inputs = map(self._nodes.get, node.parents) if is_join(node) else [self.input_of(node)]
        tables = (table for table in inputs if table and not (table.model or table.is_padded))
        return [(table, table.rows - node.rows) for table in tables if table.rows and table.rows > node.rows]

    def join_sides(self, node: Node) -> list[tuple[Node, JoinSide]]:
        """Returns the counted sides of a step's joins, each after its table."""
        return [(self._nodes[side.table], side) for side in node._partners if side.table in self._nodes]

    def dropped_rows(self, node: Node) -> int:
        """Returns the most rows that a step dropped of one input; 0 if that is not known."""
        return max((rows for _, rows in self.losses(node)), default=0)

    @cached_property
    def largest_drop(self) -> Node | None:
        """The node of the step that dropped the most rows; None if none dropped any."""
        steps = (step for row in self.graph.nodes for step in (row._folded if row._is_closed else [row]))
        node = max(steps, key=self.dropped_rows, default=None)
        return node if node and self.dropped_rows(node) else None

    def column_changes(self, node: Node) -> ColumnChanges:
        """Returns what a node's step, and those that are folded into it, did to columns."""
        if node.id not in self._changes:
            self._changes[node.id] = self._column_changes(node)
        return self._changes[node.id]

    def _column_changes(self, node: Node) -> ColumnChanges:
        table = self.input_of(node)
        if table is None or not table.columns or not node.columns:
            return ColumnChanges()
        before, after = dict(table.columns), dict(node.columns)
        rewritten = {
            name
            for step in (*node._folded, node)
            for (name, _), origin in zip(step.columns, step._step.columns, strict=False)
            if origin.sentence or (origin.is_asserted and step.state != "asserted")
        }
        return ColumnChanges(
            [name for name in after if name not in before],
            [name for name in after if name in before and name in rewritten],
            [name for name in before if name not in after],
        )

    def effects(self, node: Node) -> list[str]:
        """Returns what a step did, such as "-60 rows" or "+ log_income", in ever shorter wordings."""
        table = self.input_of(node)
        if node.model:
            return [NOUNS[node.model]]
        if table is None or node.rows is None or table.rows is None:
            return [count_of(len(node.columns), "column") if node.columns else ""]
        if node._is_closed:
            return _row_change(node.rows - table.rows)
        if node.id in self.splits and (draw := node._step.draw):
            share = f"{draw.rows / max(draw.all_rows, 1):.0%}"
            return [f"{share} of the rows", share]
        if node.is_padded or table.is_padded:
            rows = []
        elif not REGROUPING.isdisjoint(node._step.labels) and node.rows <= table.rows:
            return [f"gives {count_of(node.rows, 'row')}", count_of(node.rows, "row")]
        elif is_join(node) and (losses := self.losses(node)):
            rows = [f"{MINUS}{lost:,} of {short_name(side)}" for side, lost in losses]
        else:
            rows = _row_change(node.rows - table.rows)
        changes = self.column_changes(node)
        names = [name for name, _ in node.columns]
        named = [*rows, *_column_phrases(changes, names, _MAX_NAMED_COLUMNS)]
        counted = [*rows, *_column_phrases(changes, names, 1)]
        if not named:
            return [""]
        wordings = [", ".join(named), ", ".join(counted)]
        first = counted[0] if len(counted) == 1 else f"{counted[0]}, …"
        return [*wordings, first, first.replace(" columns", " cols")]

    def steps_of(self, node: Node) -> list[Node]:
        """Returns the user's steps that a node stands for, which are several if it is folded."""
        if node._is_closed:
            return [node]
        return [*(step for step in node._folded if not step._step.is_intermediate), node]

    def title(self, node: Node) -> tuple[str, bool]:
        """Returns what was called or else a label, and whether that is code."""
        steps = self.steps_of(node)
        if len(steps) > 1:
            titles = ", ".join(filter(None, dict.fromkeys(map(step_title, steps))))
            return f"{len(steps):,} steps: {titles}".removesuffix(": "), False
        if node._note and (node._note.called or _condition_of(node)):
            return step_title(node), True
        if node.id in self.splits:
            return "Split rows", False
        parts = [node] if node._is_closed else [*node._folded, node]
        labels = dict.fromkeys(label for step in parts for label in step._step.labels)
        return joined_labels([*labels]) or step_title(node), False

    def cells(self, node: Node) -> str:
        """Returns the number of a step's cell, or the range of several; empty if they are not known."""
        notes = [step._note for step in self.steps_of(node) if step._note and step._note.cell is not None]
        if not notes:
            return ""
        first, last = notes[0].first_cell, notes[-1].cell
        return str(last) if first in (None, last) else f"{first}\N{EN DASH}{last}"

    def remark(self, node: Node) -> str:
        """Returns `remark_of` a node, and its version of a table if a closed row would suggest the newest."""
        hidden = (
            self._nodes[key] for key in node.parents if key in self._nodes and key not in self.graph._by_id
        )
        numbers = [f"{table._versions.index(table.id) + 1:,}" for table in hidden if table._versions]
        return ", ".join(
            filter(None, [remark_of(node), f"from version {listed(numbers)}" if numbers else ""])
        )

    def parent_names(self, node: Node) -> list[str]:
        """Returns the names of the shown tables that a node comes from."""
        return [short_name(self._nodes[key]) for key in node.parents if key in self._nodes]

    def counts(self) -> str:
        """Returns the count of the steps, also of those that are folded."""
        return count_words(count_states(self._nodes.values()))


def count_words(states: Counter[str]) -> str:
    """Returns a count of steps as cards and the status bar word it: "11 steps, of which 2 are weak; 1 pending"."""
    logged = {state: states[state] for state in ("proven", "weak", "asserted") if states[state]}
    waiting = [f"{states[state]:,} {state}" for state in ("pending", "deferred", "failed") if states[state]]
    if states["outdated"]:
        waiting.append(f"{states['outdated']:,} out of date")
    return "; ".join([steps_text(logged) if logged else "No steps yet", *waiting])


def count_states(nodes: Iterable[Node]) -> Counter[str]:
    """Returns the number of steps in each state, and as "outdated" that of the frames which are out of date."""
    frames = [node for node in nodes if node.kind != "publish" and not _is_exact_copy(node)]
    states = count_steps(("deferred" if node.is_deferred else node.state, node._step.draw) for node in frames)
    return states + Counter("outdated" for node in frames if node.outdated)


def _is_exact_copy(node: Node) -> bool:
    """Whether a table was only made for a proof, such as the rounded copy for a mean, and without a flaw."""
    return node._step.is_intermediate and node.state in ("proven", "committed")


def is_join(node: Node) -> bool:
    """Whether a step has joined different tables."""
    return len(node.parents) > 1 and "Joined tables" in node._step.labels


def remark_of(node: Node) -> str:
    """Returns the few words that a row has besides its step: that it is out of date, or not of a present cell."""
    if node.outdated:
        return "out of date"
    steps = [*(part for part in node._folded if part._versions), node]
    if any(step._colleague for step in steps):
        authors = dict.fromkeys(step._colleague or "you" for step in steps)
        return f"by {listed(first_few([*authors], _MAX_AUTHORS))}"
    elsewhere = node._note.elsewhere if node._note else ""
    return "earlier run" if elsewhere.startswith("an earlier run") else printable(elsewhere)


def _condition_of(node: Node) -> str:
    is_filter = node._note is not None and "Filtered rows" in node._step.labels
    return printable(condition_in(node._note.code)) if is_filter and node._note else ""


def state_word(node: Node) -> str:
    """Returns the state of a node's step in one word."""
    if node.is_deferred:
        return "deferred"
    return "source" if node.state == "committed" else node.state


def short_name(node: Node) -> str:
    """Returns a frame's name as the user wrote it."""
    return "(displayed)" if is_displayed(node) else frame_name(node)


def step_title(node: Node) -> str:
    """Returns what the user called in a step, or else what its statement does."""
    if node._note and (condition := _condition_of(node)):
        others = (call for call in node._note.calls if call not in ("filter", "query", "loc"))
        return ", ".join([condition, *(printable(call) for call in others if call not in condition)])
    if node._note and node._note.called:
        return printable(node._note.called)
    return joined_labels(node._step.labels) or node.kind


def source_words(node: Node) -> tuple[str, str]:
    """Returns the file or query of a source, and who signed it. Each is empty if it is not known."""
    origin = printable(node._note.origin) if node._note else ""
    if origin and node._note and not node._note.is_as_read:
        origin += ", then changed"
    if node._signers is None:
        return origin, ""
    unknown = {signer.name for signer in node._signatures if not signer.is_known}
    signers = [f"{name} (unknown key)" if name in unknown else name for name in node._signers]
    return origin, printable(f"signed by {listed(signers)}") if signers else "not signed"


def caption_words(node: Node) -> tuple[str, str] | None:
    """Returns `source_words` for all sources in a row; None if it has none."""
    parts = (*node._folded, node) if node._is_closed else (node,)
    sources = [source_words(part) for part in parts if part.state == "committed" and not part.model]
    if len(sources) < 2:
        return next(iter(sources), None)
    first = sources[0][0]
    origin = f"{first} and {len(sources) - 1:,} more" if first else count_of(len(sources), "table")
    signers = Counter(words for _, words in sources)
    if len(signers) == 1:
        return origin, sources[0][1]
    return origin, ", ".join(f"{count:,} {words}" for words, count in sorted(signers.items()) if words)


def version_words(node: Node) -> str:
    """Returns "3 versions" for a closed row, and "2 of 3" for one version; empty if a table has no others."""
    if node._is_closed:
        return count_of(len(node._versions), "version")
    return f"{node._versions.index(node.id) + 1:,} of {len(node._versions):,}" if node._versions else ""


def chain_words(node: Node, chain: Lineage) -> str:
    """Says how a node is linked to its sources."""
    if chain == "partial":
        return unlinked_words(node.unlinked, len(node.columns))
    if chain == "broken":
        return "An earlier step is only asserted, so its link to the sources is not proven."
    return "Every step from its sources is exact."


def rows_words(node: Node) -> str:
    """Returns "300 rows" or "at most 512 rows"; empty if the number is not known."""
    return "" if node.rows is None else "at most " * node.is_padded + count_of(node.rows, "row")


def _row_change(change: int) -> list[str]:
    return [f"{'+' if change > 0 else MINUS}{count_of(abs(change), 'row')}"] if change else []


def _column_phrases(changes: ColumnChanges, remaining: Sequence[str], most_named: int) -> list[str]:
    def phrase(sign: str, names: Sequence[str]) -> list[str]:
        if not names:
            return []
        return [f"{sign} {', '.join(names) if len(names) <= most_named else count_of(len(names), 'column')}"]

    phrases = [*phrase("+", changes.added), *phrase("sets", changes.changed)]
    if not phrases and len(changes.dropped) > len(remaining):
        return phrase("only", remaining)
    return [*phrases, *phrase(MINUS, changes.dropped)]
