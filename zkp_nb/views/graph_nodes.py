"""The provenance graph as data: each version of a frame is a node, with the step that made it."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import TYPE_CHECKING, Final, Literal, NamedTuple

from zkp_nb.circuits.models.roles import NOUNS
from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed, quoted
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.util.graphs import reachable
from zkp_nb.util.reasons import Reason
from zkp_nb.util.text import printable
from zkp_nb.verification.trails.step_counts import Draw
from zkp_nb.views.words import SHAPES, grade_words, type_words

if TYPE_CHECKING:
    from zkp_nb.proving.vault.step_notes import StepNote
    from zkp_nb.views.signers import Signer

HOW_TO_REQUEST: Final = "%zkp_track wait proves the costly steps, and df.zkp.prove() all those of one frame."

State = Literal["proven", "weak", "asserted", "committed", "pending", "failed"]
Lineage = Literal["unbroken", "partial", "broken"]
"""Whether the chain from the sources is exact for every column, is not for some, or has an asserted step."""

ColumnAt = tuple[int, int]
"""The position of a table in `StepFacts.tables`, and that of one of its columns."""

_MAX_NAMED: Final = 12
_SUFFIX: Final = re.compile(r"(, as read)?(, version \d+)?(, step \d+)?$")
_DISPLAYED: Final = re.compile(r"output \d+")


class ColumnOrigin(NamedTuple):
    """Where a step takes the values of one column from.

    Attributes:
        operands: the columns that it copies or is computed from.
        selectors: those that decide from which rows, such as the keys of a join.
        sentence: how it is computed; empty for a copy under the same name.
        is_asserted: nothing is proven about its values, so they may depend on anything.
    """

    operands: tuple[ColumnAt, ...] = ()
    selectors: tuple[ColumnAt, ...] = ()
    sentence: str = ""
    is_asserted: bool = False


class JoinSide(NamedTuple):
    """One input of a join.

    Attributes:
        table: the id of the first table that its rows come from.
        unmatched: how many of its `rows` have found no partner.
        is_kept: the join keeps those, with missing values for the other side.
    """

    table: str
    rows: int
    unmatched: int
    is_kept: bool

    @property
    def dropped(self) -> int:
        """The number of rows that the join has dropped."""
        return 0 if self.is_kept else self.unmatched


class StepFacts(NamedTuple):
    """What the log or the receipts say of the step that made a node. Every reader derives the same.

    Attributes:
        labels: see `step_labels`.
        tables: the ids of its inputs.
        columns: the origin of each of the node's columns; empty if that is not known.
        deciders: the columns that decide which rows the node has, or their order.
        draw: tells the parts of a split.
        previous_version: the id of the table of the same name that it appends rows to; empty if there is none.
        weakness: why it is weak or asserted.
        has_open_rows: no proof says what decided its rows.
        is_intermediate: the table was only made for a proof.
        record_index: the place of its record in the log.
        logged_at, submitter: as the ledger reports them. No proof covers them.
    """

    labels: tuple[str, ...] = ()
    tables: tuple[str, ...] = ()
    columns: tuple[ColumnOrigin, ...] = ()
    deciders: tuple[ColumnAt, ...] = ()
    draw: Draw | None = None
    previous_version: str = ""
    weakness: str = ""
    has_open_rows: bool = False
    is_intermediate: bool = False
    record_index: int | None = None
    logged_at: str = ""
    submitter: str = ""


@dataclass(frozen=True)
class Node:
    """A version of a frame, and the step that derived it.

    Attributes:
        id: the dataset id, or a placeholder if it is not committed yet.
        state: of the step that made it; "weak" where that is proven and not exact, "committed" where nothing is
            said about it.
        kind: the operations of the step, such as "filter, join"; empty where there is no statement.
        sentence: the sentence of the step.
        parents: ids of the nodes that it came from.
        facts: what else is proven about it, each a sentence.
        entry: index of the step's entry in the ledger, None where it is not logged.
        dev: whether the makers of its trusted setup could have forged the proof.
        absorbed: names of the earlier frames that are folded into it.
        unlinked: the columns whose chain from the sources is not proven exactly.
        model: "linear" or "trees" for a model, and "" for data.
        outline: the lines to show before `sentence`, if that has a query. The items of lists begin with "- ".
        is_deferred: it stays pending until its proof is requested.
        is_draft: it is shown in its own project, whose setup is a development setup.
        outdated: why it is out of date, and which cell to run again; empty if it is not.
        _rerun_from: the id of that cell.
        _colleague: who else has made it: the sender of a delivery, or a teammate as their server names them.
        _variable: this notebook's name for a source or a received frame.
        _note: what the user did, which only the graph of their own project has.
        _signers: the names of those who signed a source; None if that is not known.
        _signatures: those among them who have signed it for a trail.
        _partners: for each side of a join, its rows without a partner. Only the live graph has them.
        _reason: why a step of this project is weak or asserted, and what would make it exact.
        _folded: the nodes that are `absorbed`.
        _versions: the ids of all versions of its table, the oldest first; see `with_versions`.
    """

    id: str
    name: str
    rows: int | None
    columns: tuple[tuple[str, str], ...]
    state: State
    sentence: str
    parents: tuple[str, ...] = ()
    facts: tuple[str, ...] = ()
    entry: int | None = None
    dev: bool = False
    kind: str = ""
    absorbed: tuple[str, ...] = ()
    unlinked: tuple[str, ...] = ()
    model: str = ""
    outline: tuple[str, ...] = ()
    is_padded: bool = False
    is_deferred: bool = False
    is_draft: bool = False
    outdated: str = ""
    _step: StepFacts = field(default=StepFacts(), repr=False)
    _rerun_from: str = field(default="", repr=False)
    _colleague: str = field(default="", repr=False)
    _variable: str = field(default="", repr=False)
    _signatures: tuple[Signer, ...] = field(default=(), repr=False)
    _partners: tuple[JoinSide, ...] = field(default=(), repr=False)
    _note: StepNote | None = field(default=None, repr=False)
    _signers: tuple[str, ...] | None = field(default=None, repr=False)
    _reason: Reason | None = field(default=None, repr=False)
    _folded: tuple[Node, ...] = field(default=(), repr=False)
    _versions: tuple[str, ...] = field(default=(), repr=False)

    @property
    def _is_closed(self) -> bool:
        """Whether it stands for all versions of its table."""
        return bool(self._versions) and any(part._versions for part in self._folded)

    @property
    def state_words(self) -> str:
        """The state in words."""
        return "deferred" if self.is_deferred else grade_words(self.state)

    @property
    def short_text(self) -> str:
        """Its `outline` as running text, or else its sentence."""
        return " ".join(line.removeprefix("- ") for line in self.outline) or self.sentence

    @property
    def standing(self) -> str:
        """The state in words, after its shape; see `standing_words`."""
        return f"{SHAPES[self.state]} {self.standing_words}"

    @property
    def standing_words(self) -> str:
        """The state in words, with a caveat if the proof could be forged."""
        caveat = ", draft" if self.is_draft else ", untrusted setup"
        return self.state_words + (caveat if self.forgeable else "")

    @property
    def forgeable(self) -> bool:
        """Whether it has a proof that the makers of the trusted setup could have forged."""
        return self.dev and self.state in ("proven", "weak")


@dataclass(frozen=True)
class Graph:
    """Nodes in the order of the log.

    Attributes:
        unreadable: how many entries are left out because this version cannot read them.
        complete: false if others are left out because there are too many.
        hides_replaced: frames of earlier runs are left out.
        is_server_away: the ledger did not answer, so these are the nodes that were known before.
        has_more: it is limited to one notebook as it is now, and the project has other frames.
        _notebook: the path of the notebook that shows it, if that is known.
        _of_this_run: the ids of the nodes that this run has made or met again; None for a whole project.
        _setups: the id of each dataset's trusted setup, as `logged_graph` gives it.
    """

    nodes: tuple[Node, ...]
    unreadable: int = 0
    complete: bool = True
    hides_replaced: bool = False
    is_server_away: bool = False
    has_more: bool = False
    _notebook: str = field(default="", repr=False)
    _setups: Mapping[str, str] = field(default_factory=dict, repr=False, compare=False)
    _of_this_run: frozenset[str] | None = field(default=None, repr=False, compare=False)

    @property
    def note(self) -> str:
        """What is missing from the graph; empty if nothing is."""
        notes = [] if self.complete else ["Only a part of the log is shown; see zkp log."]
        if self.is_server_away:
            notes.append("The server does not answer, so this is only what the notebook knows.")
        if any(node.is_deferred for node in self.nodes):
            notes.append(f"Some steps are deferred. {HOW_TO_REQUEST}")
        if self.hides_replaced:
            notes.append("Not shown: earlier frames that later runs have replaced; see zkp log.")
        if self.unreadable:
            entries = "1 entry" if self.unreadable == 1 else f"{self.unreadable:,} entries"
            notes.append(f"Not shown: {entries} that this version cannot read; see zkp log.")
        return " ".join(notes)

    @cached_property
    def edges(self) -> tuple[tuple[int, int], ...]:
        """Parent and child of each step between shown nodes, as positions in `nodes`."""
        return tuple(
            (parent, child)
            for child, node in enumerate(self.nodes)
            for parent in dict.fromkeys(map(self._positions.get, node.parents))
            if parent is not None and parent != child
        )

    @cached_property
    def _positions(self) -> Mapping[str, int]:
        """The position of each node, which is also that of those that are folded into it."""
        return {part.id: number for number, node in enumerate(self.nodes) for part in (*node._folded, node)}

    @cached_property
    def _by_id(self) -> Mapping[str, Node]:
        return {node.id: node for node in self.nodes}

    @cached_property
    def _children(self) -> Mapping[str, Sequence[str]]:
        children: dict[str, list[str]] = {node.id: [] for node in self.nodes}
        for parent, child in self.edges:
            children[self.nodes[parent].id].append(self.nodes[child].id)
        return children

    @cached_property
    def chains(self) -> Mapping[str, Lineage]:
        """How each derived node with a proof is linked to its sources, by id; absent where that is not known."""
        children = self._children
        asserted = [node.id for node in self.nodes if node.state in ("asserted", "failed")]
        unknown = [
            node.id
            for node in self.nodes
            if node.state == "pending" or any(each not in self._positions for each in node.parents)
        ]
        behind, open_ = (reachable(each, children.__getitem__) for each in (asserted, unknown))
        return {
            node.id: "broken" if node.id in behind else "partial" if node.unlinked else "unbroken"
            for node in self.nodes
            if node.state in ("proven", "weak") and (node.id in behind or node.id not in open_)
        }


def unlinked_words(unlinked: Sequence[str], columns: int) -> str:
    """Says which of a table's columns lack an exact chain from the sources."""
    if len(unlinked) == columns:
        return "No column has an exact chain of proofs from the sources."
    names = first_few([*map(quoted, unlinked)], _MAX_NAMED)
    return f"Every column has an exact chain of proofs from the sources, except {listed(names)}."


def outdated_sentence(names: Sequence[str], cause: str) -> str:
    """Says that some frames are out of date, given the sentences on why."""
    return f"{listed(map(fence, names))} {'is' if len(names) == 1 else 'are'} out of date: {cause}"


def origin_words(model: str) -> str:
    """The sentence of a node that no step made, given its `model`."""
    return f"A {NOUNS[model]}. Its training is not proven." if model else "Nothing is said about its origin."


def columns_of(record: DatasetRecord) -> tuple[tuple[str, str], ...]:
    """The name and the type of each column, for display."""
    return tuple(
        (printable(each.name), printable(type_words(each.type, each.nullable)))
        for each in record.data_columns
    )


def frame_name(node: Node) -> str:
    """Returns a node's name without a version or a step."""
    return node._variable or _SUFFIX.sub("", node.name, 1)


def is_displayed(node: Node) -> bool:
    """Whether a cell only displayed it, so that no variable held it."""
    return bool(node.parents and _DISPLAYED.fullmatch(frame_name(node)))


def with_merged_parents(node: Node, merged: Mapping[str, str]) -> Node:
    """Returns a node that reads other tables in place of some, which have the same columns."""
    parents = tuple(dict.fromkeys(merged.get(parent, parent) for parent in node.parents))
    tables = tuple(merged.get(table, table) for table in node._step.tables)
    previous = merged.get(node._step.previous_version, node._step.previous_version)
    return replace(node, parents=parents, _step=node._step._replace(tables=tables, previous_version=previous))
