"""Reads the nodes of a project's graph from its ledger.

Wording a step takes milliseconds, so each entry is read once and a later call reads only the new ones. The result is
also kept in the project's folder, for the next kernel.
"""

from __future__ import annotations

import threading
from collections import defaultdict
from collections.abc import Collection, Hashable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, Final
from weakref import WeakKeyDictionary

from zkp_nb.circuits.models.roles import model_kinds
from zkp_nb.circuits.statement import Records, parse
from zkp_nb.circuits.wording import names_of
from zkp_nb.errors import LedgerError
from zkp_nb.formats.plan.shuffles import without_class_sizes
from zkp_nb.formats.records import AssertedEntry, DatasetEntry, DatasetRecord, ProofEntry
from zkp_nb.ledger.lineage import MAX_DATASETS
from zkp_nb.ledger.listing import Unreadable, described, listing
from zkp_nb.ledger.log import Ledger
from zkp_nb.util.reasons import Reason
from zkp_nb.util.shared_work import sharing_work
from zkp_nb.util.text import printable
from zkp_nb.verification.actions import outline_lines
from zkp_nb.verification.edges import Order
from zkp_nb.verification.logged_edges import EntryOrder, LoggedEdges
from zkp_nb.verification.outcome import why_no_proof
from zkp_nb.verification.provenance import Table, Trace
from zkp_nb.verification.trails.flaws import Flaw, step_flaws, worst_flaws
from zkp_nb.verification.trails.spreading import Spread
from zkp_nb.verification.verdict import asserted_reason, output_ids, sentence_of
from zkp_nb.views.graph_cache import KeptGraph, StepWords, load_graph, save_graph
from zkp_nb.views.graph_nodes import Graph, Node, columns_of, origin_words
from zkp_nb.views.graph_steps import operations_of, step_facts, table_facts, with_freedoms

if TYPE_CHECKING:
    from zkp_nb.ledger.log import Lineage, LoggedEntry
    from zkp_nb.proving.project import Project

MAX_ENTRIES: Final = 500
"""How many of a server's newest entries a project's graph shows, besides the lineage of its own tables."""

MAX_OWN: Final = 5_000
"""How many entries it shows of the project's own ledger, and how many of its own tables on a server."""

_ENTRIES_PER_FRAME: Final = 4
"""A ledger with so few entries for each frame of a notebook holds little else."""


@dataclass(frozen=True, eq=False)
class _Entry:
    """What the graph needs of an entry, whatever the others say.

    Attributes:
        index: None for an entry of an earlier stretch, which is in a colleague's ledger.
        records: of the tables that it names.
        edges: None for a commitment.
    """

    index: int | None
    logged_at: str
    submitter: str
    records: Mapping[str, DatasetRecord] = field(default_factory=dict)
    edges: LoggedEdges | None = None
    inputs: tuple[str, ...] = ()
    words: StepWords = field(default_factory=StepWords)

    def sentence(self, weaknesses: Iterable[str]) -> str:
        """Returns what it states, with what its steps leave to the prover."""
        return " ".join(filter(None, [self.words.sentence, *weaknesses, *self.words.reason]))


class _Taints:
    """Follows the columns that a flaw reaches. A table whose steps are as before costs nothing."""

    def __init__(self) -> None:
        self._ways: dict[Hashable, int] = {}
        self._known: dict[int, tuple[str, ...]] = {}

    def of(self, trace: Trace, flaws: Mapping[str, Flaw]) -> dict[str, tuple[str, ...]]:
        """Returns those of each table that comes after a flaw, given the flaw of each step by its result."""
        ways: dict[str, int] = {}
        for table, step in trace.order.origins.items():
            earlier = tuple(ways.get(parent) for parent in step.inputs)
            if table in flaws or any(way is not None for way in earlier):
                key = step.receipts, table, flaws[table].cause if table in flaws else None, earlier
                ways[table] = self._ways.setdefault(key, len(self._ways))
        if new := [table for table, way in ways.items() if way not in self._known]:
            above = {ancestor for table in new for ancestor in trace.above(table)}
            steps = {id(step): step for table, step in trace.order.origins.items() if table in above}
            own = {table: flaw for table, flaw in flaws.items() if table in above}
            spread = Spread(trace, [*steps.values()], trace.order.facts, own)
            self._known |= {ways[table]: tuple(spread.grade(table).columns) for table in new}
        return {table: self._known[way] for table, way in ways.items()}


class _Reader:
    """What has been read of one project's ledger."""

    def __init__(self) -> None:
        self.lock = threading.Lock()
        self._entries: dict[int, _Entry | Unreadable] = {}
        self._records: dict[str, DatasetRecord] = {}
        self._shown: set[int] = set()
        self._ordering = EntryOrder()
        self._taints = _Taints()
        self._earlier: dict[str, _Entry] = {}
        self._read_up_to = 0
        self.reasons: dict[int, Reason] = {}
        self._graph: tuple[int, Graph] | None = None
        self._ancestry: tuple[Hashable, Graph] | None = None
        self.last = Graph(())
        self._kept: KeptGraph | None = None
        self._words: dict[int, StepWords] = {}

    def whole(self, project: Project) -> Graph:
        """Returns the graph of the newest entries and of the project's own tables."""
        size = project.ledger.size
        if self._graph is not None and self._graph[0] == size:
            return self._graph[1]
        if self._graph is None:
            self._kept = load_graph(project, size)
        graph = self._kept.graph() if self._kept and self._kept.size == size else self._rebuild(project, size)
        self._graph = size, graph
        return graph

    def _rebuild(self, project: Project, size: int) -> Graph:
        if self._kept:
            self._words |= self._kept.words()
            self._kept = None
        self._catch_up(project, size)
        entries = [self._entries[index] for index in sorted(self._shown)]
        graph = _graph(
            self._with_earlier(project, entries), self._ordering, self._taints, complete=len(entries) >= size
        )
        words = {index: self._words[index] for index in self._shown & self._words.keys()}
        save_graph(project, size, graph, words)
        return graph

    def behind(self, project: Project, datasets: Collection[str]) -> Graph:
        """Returns a graph that has some datasets and their ancestors. It may have more."""
        ledger = project.ledger
        size = ledger.size
        # The graph of the whole ledger is kept for the next kernel.
        if size <= min(_ENTRIES_PER_FRAME * len(datasets), _window(project)):
            return self.whole(project)
        key = size, frozenset(datasets)
        if self._ancestry is None or self._ancestry[0] != key:
            indices, _ = self._read_all(project, ledger._ancestry(sorted(datasets)))
            entries = self._with_earlier(project, [self._entries[index] for index in indices])
            self._ancestry = key, _graph(entries, self._ordering, self._taints, complete=True)
        return self._ancestry[1]

    def around(self, project: Project, dataset: str) -> Graph:
        """Returns the graph of a dataset's lineage."""
        indices, complete = self._read_lineage(project, [dataset])
        entries = [self._entries[index] for index in indices]
        return _graph(self._with_earlier(project, entries), EntryOrder(), self._taints, complete=complete)

    def _with_earlier(
        self, project: Project, entries: list[_Entry | Unreadable]
    ) -> list[_Entry | Unreadable]:
        """Puts first the steps of the colleagues who have delivered any of the tables, unless the ledger has them."""
        own = [entry for entry in entries if isinstance(entry, _Entry)]
        made = {table for entry in own for table in entry.words.made}
        named = {table for entry in own for table in entry.records}
        earlier = {}
        for trail in project._setups.signed.earlier_trails(sorted(named - made)):
            for author, edges in trail.edges:
                if edges.label not in self._earlier:
                    words = _words_of(edges.entry, edges.records)
                    self._earlier[edges.label] = _with_edges(
                        _Entry(None, "", printable(author)), edges, words
                    )
                earlier[edges.label] = self._earlier[edges.label]
        return [*earlier.values(), *entries]

    def _catch_up(self, project: Project, size: int) -> None:
        start = max(self._read_up_to, size - _window(project))
        for first in range(start, size, MAX_ENTRIES):
            page = listing(project.ledger, first, min(MAX_ENTRIES, size - first), lambda logged: logged)
            self._shown.update(self._read(project, page))
        if start > self._read_up_to:
            self._read_own_tables(project)
        self._read_up_to = size

    def _read_own_tables(self, project: Project) -> None:
        """Reads the steps behind the project's tables. In a shared log, the newest entries may all be a colleague's."""
        waiting = project.newest_ids(MAX_OWN)
        while waiting:
            self._shown.update(self._read_lineage(project, waiting[:MAX_DATASETS])[0])
            entries = [self._entries[index] for index in self._shown]
            made = {table for entry in entries if isinstance(entry, _Entry) for table in entry.words.made}
            made |= {table for table, record in self._records.items() if record.made_for_a_proof}
            waiting = [table for table in waiting[MAX_DATASETS:] if table not in made]

    def _read_lineage(self, project: Project, datasets: Sequence[str]) -> tuple[list[int], bool]:
        return self._read_all(project, project.ledger.lineage(datasets))

    def _read_all(self, project: Project, lineage: Lineage) -> tuple[list[int], bool]:
        unreadable = [Unreadable(index, "") for index in lineage.unreadable]
        return sorted(self._read(project, [*lineage.entries, *unreadable])), lineage.complete

    def _read(self, project: Project, page: Sequence[LoggedEntry | Unreadable]) -> list[int]:
        for logged in page:
            if isinstance(logged, Unreadable):
                self._entries[logged.index] = logged
            elif logged.index not in self._entries:
                self._entries[logged.index] = described(logged, lambda new: self._describe(project, new))
        return [logged.index for logged in page]

    def _describe(self, project: Project, logged: LoggedEntry) -> _Entry:
        entry = logged.entry
        bare = _Entry(logged.index, logged.logged_at, printable(logged.submitter_name))
        if isinstance(entry, DatasetEntry):
            self._records[entry.record.id] = entry.record
            return replace(bare, records={entry.record.id: entry.record})
        if entry.kind == "register" or entry.kind == "delivery":
            return bare
        named = entry.named()
        mentioned = (table for tables in named.values() for table in tables)
        records = {table: self._records.get(table) or project.ledger.dataset(table) for table in mentioned}
        if logged.index not in self._words:
            self._words[logged.index] = _words_of(entry, records)
        return _with_edges(bare, LoggedEdges(str(logged.index), entry, records), self._words[logged.index])


def is_shared(project: Project) -> bool:
    """Returns whether a project's ledger is a server's."""
    return not isinstance(project.ledger, Ledger)


def _window(project: Project) -> int:
    return MAX_ENTRIES if is_shared(project) else MAX_OWN


def _words_of(entry: ProofEntry | AssertedEntry, records: Records) -> StepWords:
    statement = parse(entry.statement) if isinstance(entry, ProofEntry) else None
    made = statement.derived_ids if statement else output_ids(entry)
    outline = outline_lines(statement.parts, records, names_of(records)) if statement else ()
    return StepWords(
        made={table: step_facts(statement, _inputs_of(entry, made), table, records) for table in made},
        # A notebook saves its graph, and may hold a colleague's split without the labels.
        sentence=without_class_sizes(sentence_of(entry, records)),
        outline=tuple(map(without_class_sizes, outline)),
        kind=operations_of([statement]) if statement else "",
        reason=tuple(why_no_proof(asserted_reason(entry))),
    )


def _inputs_of(entry: ProofEntry | AssertedEntry, made: Collection[str]) -> tuple[str, ...]:
    return tuple(dict.fromkeys(table for table in entry.named()["inputs"] if table not in made))


def _with_edges(bare: _Entry, edges: LoggedEdges, words: StepWords) -> _Entry:
    inputs = _inputs_of(edges.entry, words.made)
    return replace(bare, records=edges.records, edges=edges, inputs=inputs, words=words)


_readers: Final = WeakKeyDictionary["Project", _Reader]()


@sharing_work()
def logged_graph(project: Project, about: str | None = None, frames: Collection[str] | None = None) -> Graph:
    """Returns the nodes that a project's ledger has, or those that it last had if its server is away.

    Args:
        about: only the lineage of this dataset is needed.
        frames: only these datasets and their ancestors are.
    """
    reader = _readers.setdefault(project, _Reader())
    with reader.lock:
        try:
            if about is not None:
                return reader.around(project, about)
            reader.last = reader.whole(project) if frames is None else reader.behind(project, frames)
        except LedgerError as error:
            if not error._is_outage:
                raise
            return replace(reader.last, is_server_away=True)
        return reader.last


def reason_of(project: Project, entry: int) -> Reason:
    """Returns why the step of an entry is not exact, with a remedy. Its receipt is read only once."""
    reasons = _readers.setdefault(project, _Reader()).reasons
    if entry not in reasons:
        reasons[entry] = project._why_weak(entry)
    return reasons[entry]


def _graph(
    read: Sequence[_Entry | Unreadable], ordering: EntryOrder, taints: _Taints, *, complete: bool
) -> Graph:
    entries = [entry for entry in read if isinstance(entry, _Entry)]
    records = {table: record for entry in entries for table, record in entry.records.items()}
    by_label = {entry.edges.label: entry for entry in entries if entry.edges}
    order = ordering.of([entry.edges for entry in entries if entry.edges], records)
    steps = [*{id(step): step for step in order.origins.values()}.values()]
    by_result = step_flaws(steps, order.facts, records, ordering.names)
    trace = Trace((), records, ordering.names, order)
    tainted = taints.of(trace, by_result)
    # As for a reader, a table that only a later proof needs is a part of that step.
    tables = {table.id: table for table in trace.tables}
    flaws = worst_flaws(tables.values(), by_result)
    facts = _facts(order, by_label)
    used = {parent for step in steps for parent in step.inputs}
    models = model_kinds(
        [edge.statement for edge in (*order.changes, *order.facts) if edge.statement], records
    )
    commitments = {table: entry for entry in reversed(entries) if not entry.edges for table in entry.records}
    nodes = []
    for table, record in records.items():
        step, commitment = order.origins.get(table), commitments.get(table)
        is_witness = step is None and table not in used and record.made_for_a_proof
        if is_witness or table not in tables:
            continue
        node = Node(
            id=table,
            name=printable(record.name),
            rows=record.n_rows,
            is_padded=record.is_padded,
            columns=columns_of(record),
            state="committed",
            sentence=origin_words(models.get(table, "")),
            facts=tuple(facts.get(table, ())),
            unlinked=tainted.get(table, ()),
            model=models.get(table, ""),
        )
        logged = by_label[step.receipts[0]] if step else commitment
        if step:
            node = _with_step(node, tables[table], by_label, flaws.get(table), records)
        logged_facts = node._step._replace(
            is_intermediate=record.made_for_a_proof,
            record_index=commitment.index if commitment else None,
            logged_at=logged.logged_at if logged else "",
            submitter=logged.submitter if logged else "",
        )
        nodes.append(replace(node, _step=logged_facts))
    setups = {node.id: records[node.id].srs_id for node in nodes}
    return Graph(tuple(nodes), len(read) - len(entries), complete, _setups=setups)


def _facts(order: Order, by_label: Mapping[str, _Entry]) -> dict[str, list[str]]:
    """The sentences of all that is said about each table, besides the step that made it."""
    weaknesses = defaultdict[str, list[str]](list)
    for step in order.changes:
        weaknesses[step.receipts[0]].append(step.weakness)
    facts = defaultdict[str, list[str]](list)
    for label, entry in by_label.items():
        for table in entry.words.made or entry.inputs:
            origin = order.origins.get(table)
            if origin is None or origin.receipts != (label,):
                facts[table].append(entry.sentence(weaknesses[label]))
    return facts


def _with_step(
    node: Node, table: Table, by_label: Mapping[str, _Entry], flaw: Flaw | None, records: Records
) -> Node:
    *earlier, last = dict.fromkeys(by_label[step.receipts[0]] for step in table.steps)
    words = [entry.words for entry in (*earlier, last)]
    causes = [flaw.cause] if flaw and flaw.cause else []
    weakness = " ".join([*causes, *last.words.reason])
    outline = (line for said in words for line in said.outline or [said.sentence])
    facts = table_facts(table, records, lambda step, output: by_label[step.receipts[0]].words.made[output])
    return replace(
        node,
        state=flaw.grade if flaw else "proven",
        sentence=" ".join([*(entry.sentence(()) for entry in earlier), last.sentence(causes)]),
        parents=table.parents,
        entry=last.index,
        outline=(*outline, *causes) if any(said.outline for said in words) else (),
        kind=last.words.kind,
        _step=with_freedoms(facts, flaw.step.freedoms if flaw else (), weakness),
    )
