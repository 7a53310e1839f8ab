"""Reads the nodes of a project's graph from its ledger.

Wording a step takes milliseconds, so each entry is read once and a later call reads only the new ones. The result is
also kept in the project's folder, for the next kernel.
"""

from __future__ import annotations

import threading
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from graphlib import CycleError, TopologicalSorter
from itertools import chain
from typing import TYPE_CHECKING, Final, NamedTuple
from weakref import WeakKeyDictionary

from zkp_nb.circuits.exactness import (
    Chain,
    has_unasserted_freedom,
    hoist_order_proofs,
    picks_rows,
    weakness_text,
)
from zkp_nb.circuits.freedom import Freedom
from zkp_nb.circuits.lineage import Cell, Step, tainted_columns
from zkp_nb.circuits.models.roles import model_kinds
from zkp_nb.circuits.statement import Statement, parse
from zkp_nb.circuits.wording import names_of
from zkp_nb.formats.records import DatasetEntry, DatasetRecord, ProofEntry
from zkp_nb.ledger.lineage import MAX_DATASETS
from zkp_nb.ledger.listing import Unreadable, described, listing
from zkp_nb.util.reasons import Reason
from zkp_nb.util.shared_work import sharing_work
from zkp_nb.util.text import printable
from zkp_nb.verification.actions import outline_lines
from zkp_nb.verification.outcome import why_no_proof
from zkp_nb.verification.verdict import asserted_reason, output_ids, sentence_of
from zkp_nb.views.graph_cache import KeptGraph, StepWords, load_graph, save_graph
from zkp_nb.views.graph_nodes import Graph, Node, State, columns_of, origin_words
from zkp_nb.views.graph_steps import operations_of, step_facts, with_freedoms

if TYPE_CHECKING:
    from zkp_nb.ledger.log import LoggedEntry
    from zkp_nb.proving.project import Project

MAX_ENTRIES: Final = 500
"""How many of a server's newest entries a project's graph shows, besides the lineage of its own tables."""

MAX_OWN: Final = 5_000
"""How many entries it shows of the project's own ledger, and how many of its own tables on a server."""

_BEST_FIRST: Final = ("proven", "weak", "asserted")


@dataclass(frozen=True, eq=False)
class _Entry:
    """What the graph needs of an entry, whatever the others say.

    Attributes:
        records: of the tables that it names.
    """

    index: int
    logged_at: str
    submitter: str
    records: Mapping[str, DatasetRecord] = field(default_factory=dict)
    statement: Statement | None = None
    unordered: tuple[str, ...] = ()
    inputs: tuple[str, ...] = ()
    words: StepWords = field(default_factory=StepWords)

    @property
    def is_commitment(self) -> bool:
        return not self.words.sentence


class _Graded(NamedTuple):
    """An entry, and what each of its parts leaves to the prover after the steps before it."""

    entry: _Entry
    freedoms: tuple[tuple[Freedom, ...], ...]

    @property
    def state(self) -> State:
        if self.entry.statement is None:
            return "asserted"
        return "weak" if any(self.freedoms) else "proven"

    @property
    def rank(self) -> tuple[int, bool]:
        """Of several steps that make one table, the graph shows that of the lowest rank."""
        return _BEST_FIRST.index(self.state), any(map(picks_rows, self.freedoms))

    @property
    def weaknesses(self) -> list[str]:
        return [weakness_text(freedoms) for freedoms in self.freedoms if freedoms]

    @property
    def sentence(self) -> str:
        return " ".join([self.entry.words.sentence, *self.weaknesses, *self.entry.words.reason])

    def links(self) -> list[Step]:
        """Its steps, for `tainted_columns`."""
        if self.entry.statement is None:
            return [Step(None, tuple(self.entry.words.made))]
        return [
            Step(None if has_unasserted_freedom(freedoms) else part, part.derived_ids)
            for part, freedoms in zip(self.entry.statement.parts, self.freedoms, strict=True)
            if part.derived_ids
        ]


class _Grader:
    """Grades entries in their order. It goes on from its last call, unless a new entry bears on earlier ones."""

    def __init__(self) -> None:
        self.records: dict[str, DatasetRecord] = {}
        self._names: dict[str, str] = {}
        self._graded: list[_Graded] = []
        self._chain: Chain | None = None
        self._tainted: dict[tuple[_Graded, str, frozenset[Cell]], frozenset[Cell]] = {}

    def grade(self, entries: Sequence[_Entry]) -> list[_Graded]:
        for entry in entries:
            if not entry.records.keys() <= self._names.keys():
                self._names |= names_of(entry.records)
                self.records |= entry.records
        claims = (entry for entry in entries if not entry.is_commitment)
        ordered = hoist_order_proofs(claims, lambda entry: entry.statement, self.records)
        done = [graded.entry for graded in self._graded]
        has_new_facts = any(not part.outputs for part in _parts(ordered[len(done) :]))
        if self._chain is None or has_new_facts or ordered[: len(done)] != done:
            self._chain = Chain(_parts(ordered), self.records, self._names)
            self._graded = []
        for entry in ordered[len(self._graded) :]:
            freedoms = tuple(self._chain.add(part, entry.unordered) for part in _parts([entry]))
            self._graded.append(_Graded(entry, freedoms))
        return self._graded

    def tainted(self, step: _Graded, table: str, known: frozenset[Cell]) -> frozenset[Cell]:
        """Returns the columns of a step's output without an exact chain, given those of its inputs."""
        key = step, table, known
        if key not in self._tainted:
            cells = tainted_columns(step.links(), self.records, known=known)
            self._tainted[key] = frozenset(cell for cell in cells if cell[0] == table)
        return self._tainted[key]


class _Reader:
    """What has been read of one project's ledger."""

    def __init__(self) -> None:
        self.lock = threading.Lock()
        self._entries: dict[int, _Entry | Unreadable] = {}
        self._records: dict[str, DatasetRecord] = {}
        self._shown: set[int] = set()
        self._grader = _Grader()
        self._read_up_to = 0
        self.reasons: dict[int, Reason] = {}
        self._graph: tuple[int, Graph] | None = None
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
        graph = _graph(entries, self._grader, complete=len(entries) >= size)
        words = {index: self._words[index] for index in self._shown & self._words.keys()}
        save_graph(project, size, graph, words)
        return graph

    def around(self, project: Project, dataset: str) -> Graph:
        """Returns the graph of a dataset's lineage."""
        indices, complete = self._read_lineage(project, [dataset])
        return _graph([self._entries[index] for index in indices], _Grader(), complete=complete)

    def _catch_up(self, project: Project, size: int) -> None:
        is_shared = bool(getattr(project.ledger, "url", ""))
        start = max(self._read_up_to, size - (MAX_ENTRIES if is_shared else MAX_OWN))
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
        lineage = project.ledger.lineage(datasets)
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
        bare = _Entry(logged.index, logged.logged_at, printable(logged.submitter))
        if isinstance(entry, DatasetEntry):
            self._records[entry.record.id] = entry.record
            return replace(bare, records={entry.record.id: entry.record})
        if entry.kind == "register":
            return bare
        named = entry.named()
        mentioned = (table for tables in named.values() for table in tables)
        records = {table: self._records.get(table) or project.ledger.dataset(table) for table in mentioned}
        statement = parse(entry.statement) if isinstance(entry, ProofEntry) else None
        made = statement.derived_ids if statement else output_ids(entry)
        inputs = tuple(dict.fromkeys(table for table in named["inputs"] if table not in made))
        if logged.index not in self._words:
            self._words[logged.index] = StepWords(
                made={table: step_facts(statement, inputs, table, records) for table in made},
                sentence=sentence_of(entry, records),
                outline=tuple(outline_lines(statement.parts, records, names_of(records)))
                if statement
                else (),
                kind=operations_of([statement]) if statement else "",
                reason=tuple(why_no_proof(asserted_reason(entry))),
            )
        unordered = entry.unordered if isinstance(entry, ProofEntry) else ()
        words = self._words[logged.index]
        return replace(
            bare, records=records, statement=statement, unordered=unordered, inputs=inputs, words=words
        )


_readers: Final = WeakKeyDictionary["Project", _Reader]()


@sharing_work()
def logged_graph(project: Project, about: str | None = None) -> Graph:
    """Returns the nodes that a project's ledger has. `about` limits them to the lineage of one dataset."""
    reader = _readers.setdefault(project, _Reader())
    with reader.lock:
        return reader.whole(project) if about is None else reader.around(project, about)


def reason_of(project: Project, entry: int) -> Reason:
    """Returns why the step of an entry is not exact, with a remedy. Its receipt is read only once."""
    reasons = _readers.setdefault(project, _Reader()).reasons
    if entry not in reasons:
        reasons[entry] = project._why_weak(entry)
    return reasons[entry]


def _parts(entries: Sequence[_Entry]) -> list[Statement]:
    return [part for entry in entries if entry.statement for part in entry.statement.parts]


def _graph(read: Sequence[_Entry | Unreadable], grader: _Grader, *, complete: bool) -> Graph:
    entries = [entry for entry in read if isinstance(entry, _Entry)]
    steps, facts = _steps_and_facts(grader.grade(entries))
    records = grader.records
    order = _parents_first({table: step.entry.inputs for table, step in steps.items()})
    tainted: dict[str, frozenset[Cell]] = {}
    for table in order:
        known = frozenset[Cell]().union(*(tainted.get(parent, ()) for parent in steps[table].entry.inputs))
        tainted[table] = grader.tainted(steps[table], table, known)
    used = {parent for step in steps.values() for parent in step.entry.inputs}
    models = model_kinds(_parts(entries), records)
    commitments = {
        table: entry for entry in reversed(entries) if entry.is_commitment for table in entry.records
    }
    nodes = []
    for table, record in records.items():
        step, commitment = steps.get(table), commitments.get(table)
        if step is None and table not in used and record.made_for_a_proof:
            continue  # a witness table
        node = Node(
            id=table,
            name=printable(record.name),
            rows=record.n_rows,
            is_padded=record.is_padded,
            columns=columns_of(record),
            state="committed",
            sentence=origin_words(models.get(table, "")),
            facts=tuple(facts.get(table, ())),
            unlinked=tuple(
                column.name for column in record.columns if (table, column.name) in tainted.get(table, ())
            ),
            model=models.get(table, ""),
        )
        node = _with_step(node, step) if step else node
        logged = step.entry if step else commitment
        logged_facts = node._step._replace(
            is_intermediate=record.made_for_a_proof,
            record_index=commitment.index if commitment else None,
            logged_at=logged.logged_at if logged else "",
            submitter=logged.submitter if logged else "",
        )
        nodes.append(replace(node, _step=logged_facts))
    setups = {node.id: records[node.id].srs_id for node in nodes}
    return Graph(tuple(nodes), len(read) - len(entries), complete, _setups=setups)


def _steps_and_facts(graded: Sequence[_Graded]) -> tuple[dict[str, _Graded], dict[str, list[str]]]:
    """The best step that made each table, and the sentences of all else that is said about it."""
    steps: dict[str, _Graded] = {}
    facts: dict[str, list[str]] = {}
    for step in graded:
        for table in step.entry.words.made or step.entry.inputs:
            if step.entry.words.made and (table not in steps or step.rank < steps[table].rank):
                steps[table] = step
            else:
                facts.setdefault(table, []).append(step.sentence)
    return steps, facts


def _with_step(node: Node, step: _Graded) -> Node:
    entry = step.entry
    weakness = " ".join([*step.weaknesses, *entry.words.reason])
    return replace(
        node,
        state=step.state,
        sentence=step.sentence,
        parents=entry.inputs,
        entry=entry.index,
        outline=(*entry.words.outline, *step.weaknesses) if entry.words.outline else (),
        kind=entry.words.kind,
        _step=with_freedoms(entry.words.made[node.id], chain(*step.freedoms), weakness),
    )


def _parents_first(parents: Mapping[str, Sequence[str]]) -> list[str]:
    try:
        return [table for table in TopologicalSorter(parents).static_order() if table in parents]
    except CycleError:  # a table that was changed and changed back
        return [*parents]
