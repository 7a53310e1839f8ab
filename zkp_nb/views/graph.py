"""The provenance graph: table versions as nodes with their status, and derivation steps as edges.

Logged steps come from the ledger, pending ones from tracking, and publications from the project's folder.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from graphlib import CycleError, TopologicalSorter
from pathlib import PurePath
from typing import TYPE_CHECKING, Final, Literal

from zkp_nb.circuits.exactness import (
    Chain,
    has_unasserted_freedom,
    hoist_order_proofs,
    picks_rows,
    weakness_text,
)
from zkp_nb.circuits.lineage import Step, tainted_columns
from zkp_nb.circuits.models.roles import NOUNS, model_kinds
from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.statement import Statement, parse
from zkp_nb.circuits.wording import count_of, first_few, listed, names_of, quoted
from zkp_nb.formats.records import AssertedEntry, DatasetEntry, DatasetRecord, ProofEntry
from zkp_nb.ledger.lineage import MAX_DATASETS
from zkp_nb.ledger.listing import Unreadable, described, listing
from zkp_nb.util.graphs import reachable
from zkp_nb.util.text import printable
from zkp_nb.verification.actions import outline_lines
from zkp_nb.verification.outcome import why_no_proof
from zkp_nb.verification.trust import FORGEABLE
from zkp_nb.verification.verdict import asserted_reason, output_ids, sentence_of
from zkp_nb.views.superseded import superseded_ids
from zkp_nb.views.words import SHAPES, grade_words, type_words

if TYPE_CHECKING:
    from zkp_nb.formats.plan.operators import Plan
    from zkp_nb.ledger.log import LoggedEntry
    from zkp_nb.notebook.versions import Version
    from zkp_nb.proving.project import Project
    from zkp_nb.proving.project.publications import PublicationRecord

HOW_TO_REQUEST: Final = "%zkp_track wait proves all deferred steps, and df.zkp.prove() those of one frame."

State = Literal["proven", "weak", "asserted", "committed", "pending", "failed"]
Lineage = Literal["unbroken", "partial", "broken"]
"""Whether the chain from the sources is exact for every column, is not for some, or has an asserted step."""

_BEST_FIRST: Final = ("proven", "weak", "asserted")

_MAX_NAMED: Final = 12

MAX_ENTRIES: Final = 500
"""How many of the ledger's newest entries a project's graph shows, besides the lineage of its own tables."""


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
        absorbed: names of the earlier versions and intermediate tables that are folded into it.
        unlinked: the columns whose chain from the sources is not proven exactly.
        model: "linear" or "trees" for a model, and "" for data.
        outline: the lines to show before `sentence`, if that has a query. The items of lists begin with "- ".
        is_deferred: it stays pending until its proof is requested.
        is_draft: it is shown in its own project, whose setup is a development setup.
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
        superseded: how many frames of earlier runs are left out.
    """

    nodes: tuple[Node, ...]
    unreadable: int = 0
    complete: bool = True
    superseded: int = 0

    @property
    def note(self) -> str:
        """What is missing from the graph; empty if nothing is."""
        notes = [] if self.complete else ["Only a part of the log is shown; see zkp log."]
        if any(node.is_deferred for node in self.nodes):
            notes.append(f"Costly steps are deferred. {HOW_TO_REQUEST}")
        if self.superseded:
            frames = count_of(self.superseded, "earlier frame")
            notes.append(f"Not shown: {frames} that this run has replaced; see zkp log.")
        if self.unreadable:
            entries = "1 entry" if self.unreadable == 1 else f"{self.unreadable:,} entries"
            notes.append(f"Not shown: {entries} that this version cannot read; see zkp log.")
        return " ".join(notes)

    @property
    def edges(self) -> tuple[tuple[int, int], ...]:
        """Parent and child of each step between shown nodes, as positions in `nodes`."""
        position = {node.id: number for number, node in enumerate(self.nodes)}
        return tuple(
            (position[parent], child)
            for child, node in enumerate(self.nodes)
            for parent in dict.fromkeys(node.parents)
            if parent in position and parent != node.id
        )

    @cached_property
    def chains(self) -> Mapping[str, Lineage]:
        """How each derived node with a proof is linked to its sources, by id; absent where that is not known."""
        children: dict[str, list[str]] = {node.id: [] for node in self.nodes}
        for parent, child in self.edges:
            children[self.nodes[parent].id].append(self.nodes[child].id)
        asserted = [node.id for node in self.nodes if node.state in ("asserted", "failed")]
        unknown = [
            node.id
            for node in self.nodes
            if node.state == "pending" or any(each not in children for each in node.parents)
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


def origin_words(model: str) -> str:
    """The sentence of a node that no step made, given its `model`."""
    return f"A {NOUNS[model]}. Its training is not proven." if model else "Nothing is said about its origin."


def operations_of(statements: Iterable[Statement]) -> str:
    """What some steps do, for the label of an edge: "filter, join"."""
    found: list[str] = []
    for part in (part for each in statements for part in each.parts if part.outputs):
        found += (
            _plan_operations(vars(part)["plan"]) if part.kind == "plan" else [part.kind.replace("-", " ")]
        )
    return ", ".join(dict.fromkeys(found))


def _plan_operations(plan: Plan) -> list[str]:
    from zkp_nb.formats.plan.expressions import Column
    from zkp_nb.formats.plan.expressions import columns_of as read_by
    from zkp_nb.formats.plan.operators import Scan, Sort, operators_of

    operators = [*operators_of(plan)]
    positions = {each.position for each in operators if isinstance(each, Scan)}
    found = []
    for each in operators:
        if each.op == "project":
            found += ["compute"] if not all(isinstance(it.expr, Column) for it in each.columns) else []
        elif isinstance(each, Sort):
            # A sort by row position only keeps the order of the input.
            found += [] if positions.issuperset(read_by(each.keys[0].expr)) else ["sort"]
            found += ["limit"] if each.limit else []
        elif not isinstance(each, Scan):
            found.append(each.op)
    return found or ["select"]


def graph_of(
    project: Project, versions: Sequence[Version] = (), about: str | None = None, run_start: int = 0
) -> Graph:
    """The graph of a project.

    Args:
        versions: what tracking has seen; those that are pending or failed are shown too.
        about: a dataset id, to show only what it came from and what came from it.
        run_start: the size of the log when tracking began.
    """
    earlier: set[str] = set()
    ledger = project.ledger
    records: dict[str, DatasetRecord] = {}
    names: dict[str, str] = {}
    outlines: dict[int | None, list[str]] = {}

    def read(logged: LoggedEntry) -> tuple[int, ProofEntry | AssertedEntry, str] | None:
        entry = logged.entry
        if isinstance(entry, DatasetEntry):
            records.setdefault(entry.record.id, entry.record)
            if logged.index < run_start and project._digest_of(entry.record.id):
                earlier.add(entry.record.id)
            return None
        if entry.kind == "register":
            return None
        mentioned = (each for ids in entry.named().values() for each in ids)
        spoken_of = {each: records.get(each) or ledger.dataset(each) for each in mentioned}
        sentence = sentence_of(entry, spoken_of)
        if isinstance(entry, ProofEntry):
            outlines[logged.index] = outline_lines(
                parse(entry.statement).parts, spoken_of, names_of(spoken_of)
            )
        records.update(spoken_of)
        names.update(names_of(spoken_of))
        return logged.index, entry, sentence

    logged, complete = _entries(project, about)
    found = [each if isinstance(each, Unreadable) else described(each, read) for each in logged]
    entries = [each for each in found if isinstance(each, tuple)]
    steps: dict[str, tuple[int | None, State, str, tuple[str, ...], str]] = {}
    facts: dict[str, list[str]] = {}
    links_to: dict[str, list[Step]] = {}
    ranks: dict[str, tuple[int, bool]] = {}
    proven = {number: parse(entry.statement) for number, entry, _ in entries if isinstance(entry, ProofEntry)}
    chain = Chain((part for each in proven.values() for part in each.parts), records, names)
    for number, entry, said in hoist_order_proofs(entries, lambda logged: proven.get(logged[0]), records):
        named = entry.named()
        state: State = "asserted"
        weak: list[str] = []
        is_picked = False
        made, kind = output_ids(entry), ""
        links = [Step(None, made)]
        if isinstance(entry, ProofEntry):
            statement, links = proven[number], []
            for part in statement.parts:
                freedoms = chain.add(part, entry.unordered)
                links += (
                    [Step(None if has_unasserted_freedom(freedoms) else part, part.derived_ids)]
                    if part.derived_ids
                    else []
                )
                weak += [weakness_text(freedoms)] if freedoms else []
                is_picked |= picks_rows(freedoms)
            state, kind = "weak" if weak else "proven", operations_of([statement])
        if outlines.get(number):
            outlines[number] += weak
        sentence = " ".join([said, *weak, *why_no_proof(asserted_reason(entry))])
        parents = tuple(each for each in named["inputs"] if each not in made)
        if not made:
            for each in named["inputs"]:
                facts.setdefault(each, []).append(sentence)
        for each in made:
            rank = (_BEST_FIRST.index(state), is_picked)
            if each not in ranks or rank < ranks[each]:
                ranks[each] = rank
                steps[each] = (number, state, sentence, parents, kind)
                links_to[each] = links
            else:
                facts.setdefault(each, []).append(sentence)
    nodes = []
    order = _parents_first({each: step[3] for each, step in steps.items()})
    lost = tainted_columns((link for each in order for link in links_to[each]), records)
    used = {parent for _, _, _, parents, _ in steps.values() for parent in parents}
    models = model_kinds((part for statement in proven.values() for part in statement.parts), records)
    setups = {record.srs_id for record in records.values()}
    origins = {setup: project.origin_of_setup(setup) for setup in setups}
    unfinished = {
        each
        for version in versions
        if version.state == "pending" and version.dataset is None
        for each in project.ids_of(version.digest)
    }
    for each, record in records.items():
        if each not in steps and each not in used and (record.made_for_a_proof or each in unfinished):
            continue  # a witness table, or a table whose proof is still being made
        index, state, sentence, parents, kind = steps.get(
            each, (None, "committed", origin_words(models.get(each, "")), (), "")
        )
        nodes.append(
            Node(
                id=each,
                name=printable(record.name),
                rows=record.n_rows,
                is_padded=record.is_padded,
                columns=columns_of(record),
                state=state,
                sentence=sentence,
                parents=tuple(dict.fromkeys(parents)),
                facts=tuple(facts.get(each, ())),
                entry=index,
                outline=tuple(outlines.get(index, ())),
                dev=state != "asserted" and origins[record.srs_id] in FORGEABLE,
                is_draft=origins[record.srs_id] == "dev",
                kind=kind,
                unlinked=tuple(it.name for it in record.columns if (each, it.name) in lost),
                model=models.get(each, ""),
            )
        )
    nodes += _on_the_way(versions, {node.id for node in nodes})
    nodes = _with_publications(nodes, project._publications())
    if about is None and len(setups) > 1:
        from zkp_nb.views.recommitted import merge_recommitted  # It is rarely needed.

        nodes = merge_recommitted(nodes, records, project)
    unreadable = sum(isinstance(each, Unreadable) for each in found)
    nodes = nodes if about is None else _around(nodes, about)
    hidden = superseded_ids(nodes, earlier - {about}, {*map(_name, versions)})
    return Graph(tuple(node for node in nodes if node.id not in hidden), unreadable, complete, len(hidden))


def _with_publications(nodes: Sequence[Node], publications: Sequence[PublicationRecord]) -> list[Node]:
    """The nodes, and one for each publication of their datasets. Prepared data become asserted steps.

    A publication whose file a later one has replaced is left out, unless a register still serves it.
    """
    by_id = {node.id: node for node in nodes}
    latest = {(publication.result, publication.link): publication for publication in publications}
    for publication in latest.values():
        sources = publication.sources
        if not any(source.dataset in by_id for source in sources.values()):
            continue
        for source in sources.values():
            node = by_id.get(source.dataset)
            step = source.prepared
            # A frame of `%zkp_commit` without inputs is a source, and tracking may have logged a step.
            if step and node and node.state == "committed" and (step.inputs or not step.is_committed):
                by_id[node.id] = replace(
                    node,
                    state="asserted",
                    sentence=printable(f"It is prepared in cell {step.cell} of {fence(publication.title)}."),
                    parents=tuple(sources[name].dataset for name in step.inputs),
                    dev=False,
                )
        place = publication.link or PurePath(publication.result).name
        node_id = f"publication-{publication.reference}"
        by_id[node_id] = Node(
            id=node_id,
            name=printable(f"{publication.title} (publication)"),
            rows=None,
            columns=(),
            state="proven",
            sentence=printable(f"Its results are computed from {listed(map(fence, sources))}: {place}"),
            parents=tuple(source.dataset for source in sources.values()),
            kind="publish",
            dev=publication.is_draft,
            is_draft=publication.is_draft,
        )
    return list(by_id.values())


def _entries(project: Project, about: str | None) -> tuple[list[LoggedEntry | Unreadable], bool]:
    """The entries to draw, ascending, and whether they are all. In a shared log, the newest may be a colleague's."""
    ledger = project.ledger
    newest: list[LoggedEntry | Unreadable] = []
    if about is None:
        start = max(0, ledger.size - MAX_ENTRIES)
        newest = listing(ledger, start, MAX_ENTRIES, lambda logged: logged)
        if not start:
            return newest, True
    lineage = ledger.lineage([about] if about else project.newest_ids(MAX_DATASETS))
    found = {each.index: each for each in newest}
    found |= {each.index: each for each in lineage.entries}
    found |= {index: Unreadable(index, "") for index in lineage.unreadable}
    complete = lineage.complete if about else len(found) == start + MAX_ENTRIES
    return [found[index] for index in sorted(found)], complete


def columns_of(record: DatasetRecord) -> tuple[tuple[str, str], ...]:
    """The name and the type of each column, for display."""
    return tuple(
        (printable(each.name), printable(type_words(each.type, each.nullable)))
        for each in record.data_columns
    )


def _parents_first(parents: Mapping[str, Sequence[str]]) -> list[str]:
    try:
        return [each for each in TopologicalSorter(parents).static_order() if each in parents]
    except CycleError:  # a table that was changed and changed back
        return [*parents]


def _on_the_way(versions: Sequence[Version], known: Collection[str]) -> list[Node]:
    """Nodes for the versions that tracking has seen but not logged."""
    names = {id(each): _name(each) for each in versions}
    sentences = {
        "pending": "Being looked at.",
        "deferred": "{}",
        "failed": "No proof was made. {}",
    }
    states = {version: version.state for version in versions}
    return [
        Node(
            id=_name(each),
            name=printable(each.name),
            rows=None,
            columns=(),
            state="failed" if state == "failed" else "pending",
            is_deferred=state == "deferred",
            sentence=printable(sentences[state].format(each.trouble).strip()),
            parents=tuple(names[id(parent)] for parent in each.parents if id(parent) in names),
        )
        for each, state in states.items()
        if state in sentences and _name(each) not in known
    ]


def _name(version: Version) -> str:
    return version.dataset.id if version.dataset is not None else f"on-the-way-{id(version):x}"


def _around(nodes: Sequence[Node], about: str) -> list[Node]:
    """A dataset with its ancestors and descendants."""
    by_id = {node.id: node for node in nodes}
    children: dict[str, list[str]] = {node.id: [] for node in nodes}
    for node in nodes:
        for parent in node.parents:
            children.setdefault(parent, []).append(node.id)

    kept = reachable([about], lambda each: by_id[each].parents if each in by_id else ())
    kept |= reachable([about], lambda each: children.get(each, ()))
    return [node for node in nodes if node.id in kept]
