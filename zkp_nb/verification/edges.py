"""The edges that receipts assert between tables, in topological order from sources to derived tables.

Tables are identified only by their ids, because the author of a receipt chooses the names in it.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Final, Literal

from zkp_nb.circuits.exactness import (
    Chain,
    has_unasserted_freedom,
    hoist_order_proofs,
    picks_rows,
    weakness_text,
)
from zkp_nb.circuits.expressions.range_analysis import TableBounds, propagate, type_bound
from zkp_nb.circuits.freedom import Freedom
from zkp_nb.circuits.models.roles import Model, models_in
from zkp_nb.circuits.overflow import overflow_warning
from zkp_nb.circuits.programs.sources import Source
from zkp_nb.circuits.programs.usage import Properties
from zkp_nb.circuits.sentences import sentence_with_notes
from zkp_nb.circuits.statement import Statement, parse
from zkp_nb.circuits.type_safety import coverage, typed_columns
from zkp_nb.circuits.wording import name_of
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.formats.records import AssertedEntry, DatasetRecord, ProofEntry
from zkp_nb.util.text import printable
from zkp_nb.verification.actions import actions_of, has_query, heading_of

Records = Mapping[str, DatasetRecord]
Names = Mapping[str, str]

MAX_NAMED: Final = 20
"""Tables that the sentence of an asserted entry names on either side."""


@dataclass(frozen=True)
class ProvenanceEdge:
    """A change that derives tables from others or, without outputs, a fact.

    Attributes:
        status: whether it has a proof.
        kind: the kind of its statement; "" if it is asserted.
        inputs: ids of the tables that it starts from, without witness tables.
        outputs: ids of the tables that it produces.
        sentence: the claim in English.
        receipts: names of the receipts that state it.
        doubt: a sentence on why it may still be false; "" if there is no such reason.
        weakness: a sentence on what its proof leaves to the prover's choice; "" if it is exact or has no proof.
        types: what its entry proves about column types.
        open_rows: its `weakness` is more than that some columns are `unproven`.
        freedoms: the choices that make up its `weakness`.
        unordered: inputs whose row order is open according to its entry.
        reason: why an asserted change has no proof, in its owner's words.
        models: the inputs that it uses only as models, by id.
        records, names: of its tables, by id.
    """

    status: Literal["proven", "asserted"]
    kind: str
    inputs: tuple[str, ...]
    outputs: tuple[str, ...]
    sentence: str
    receipts: tuple[str, ...]
    doubt: str = ""
    statement: Statement | None = field(default=None, repr=False, compare=False)
    weakness: str = ""
    types: Properties = field(default_factory=Properties, repr=False, compare=False)
    open_rows: bool = False
    freedoms: tuple[Freedom, ...] = field(default=(), repr=False)
    unordered: tuple[str, ...] = field(default=(), repr=False)
    reason: str = field(default="", repr=False)
    models: Mapping[str, Model] = field(default_factory=dict, repr=False, compare=False)
    records: Records = field(default_factory=dict, repr=False, compare=False)
    names: Names = field(default_factory=dict, repr=False, compare=False)

    @cached_property
    def actions(self) -> tuple[str, ...]:
        """What a plan does, as a short list of sentences. Any other step has its `sentence` as the one item."""
        if self.statement is None or not self.records:
            return (self.sentence,)
        return actions_of(self.statement, self.records, self.names)

    @property
    def heading(self) -> str:
        """The sentence that introduces its `actions`; "" if they are just its `sentence`."""
        step = self.statement
        return heading_of(step, self.names) if step and self.records and has_query(step) else ""

    @property
    def description(self) -> str:
        """Its actions on one line and its query on another; for any other step, its `sentence`."""
        if not self.heading:
            return self.sentence
        return f"{self.heading} {' '.join(self.actions)}\nDetails: {self.sentence}"

    @property
    def unproven(self) -> tuple[str, ...]:
        """The output columns that a proven step only asserts."""
        return self.statement.unproven if self.statement else ()

    @property
    def proven(self) -> bool:
        """Whether it has a proof and no `doubt`."""
        return self.status == "proven" and not self.doubt

    @property
    def exact(self) -> bool:
        """Whether it is proven, and leaves the prover no choice of rows or values."""
        return self.proven and not self.weakness

    @property
    def grows(self) -> bool:
        """Whether its output may have further rows about which it says nothing."""
        return self.statement is not None and self.statement.may_add_rows


def read_edges(receipts: Iterable[tuple[str, ReceiptFile]], names: Names) -> list[ProvenanceEdge]:
    """The edges that receipts state, without duplicates, in the order of their logs.

    Args:
        receipts: the name and verified file of each receipt.
        names: the names of the tables, by id.
    """
    edges: dict[object, ProvenanceEdge] = {}
    for name, file in sorted(receipts, key=lambda pair: (pair[1].ledger_id, pair[1].inclusion.index)):
        for key, edge in _receipt_edges(file, names):
            known = edges.get(key, edge)
            receipts_of = tuple(dict.fromkeys((*known.receipts, name)))
            unordered = tuple(table for table in known.unordered if table in edge.unordered)
            edges[key] = replace(
                known, receipts=receipts_of, types=known.types | edge.types, unordered=unordered
            )
    return list(edges.values())


def _receipt_edges(file: ReceiptFile, names: Names) -> Iterator[tuple[object, ProvenanceEdge]]:
    records = file.records()
    for entry in file.entries:
        yield from entry_edges(entry, records, names)


def entry_edges(
    entry: object, records: Records, names: Names, *, is_brief: bool = False
) -> Iterator[tuple[object, ProvenanceEdge]]:
    """Yields the edges that an entry states, each after a key that equal edges share.

    Args:
        is_brief: a proven edge gets no sentence and no proven types, which take long to find.
    """
    if isinstance(entry, ProofEntry):
        whole = parse(entry.statement)
        types = Properties() if is_brief else coverage(entry, whole, records).proven
        for part in whole.parts:
            edge = ProvenanceEdge(
                "proven",
                part.kind,
                part.inputs,
                part.derived_ids,
                "" if is_brief else sentence_with_notes(part, records, names),
                (),
                statement=part,
                types=types,
                unordered=entry.unordered,
                models=models_in(part, records),
                records=records,
                names=names,
            )
            yield part.canonical(), edge
    elif isinstance(entry, AssertedEntry):
        roles, sentence = entry.named(), asserted_sentence(entry, names)
        inputs = roles["inputs"]
        outputs = tuple(each for each in roles["outputs"] if each not in inputs)
        if not inputs:  # an unknown origin counts as a fact about the table
            inputs, outputs = outputs, ()
        yield (
            (inputs, outputs),
            ProvenanceEdge("asserted", "", inputs, outputs, sentence, (), reason=printable(entry.reason)),
        )


def asserted_sentence(entry: AssertedEntry, names: Mapping[str, str]) -> str:
    """The sentence of an asserted change, marked as unproven, given table names by id. An entry
    without inputs says only that the origin is unknown.
    """
    roles = entry.named()
    outputs, source = (_short_list(names, roles[role]) for role in ("outputs", "inputs"))
    if not source:
        return f"Nothing is proven about where {outputs} came from."
    return f"{outputs} is said to come from {source}; nothing about it is proven."


def _short_list(names: Mapping[str, str], tables: Sequence[str]) -> str:
    """The names of the first few tables: an entry without a proof can name hundreds."""
    shown = [name_of(names, each) for each in tables[:MAX_NAMED]]
    more = len(tables) - len(shown)
    return ", ".join([*shown, f"{more} more"] if more else shown)


@dataclass(frozen=True)
class Order:
    """The stated edges, and what follows from them.

    Attributes:
        origins: for each table, the edge that produced it, if any. An exact edge is preferred, then a proven one.
            They form no cycle.
        changes, facts: all edges, with their doubts.
    """

    origins: Mapping[str, ProvenanceEdge]
    changes: Sequence[ProvenanceEdge]
    facts: Sequence[ProvenanceEdge]


def order_edges(
    edges: Sequence[ProvenanceEdge], records: Records, names: Names, sources: Sequence[str] | None = None
) -> Order:
    """Finds the origin of each table, and bounds on its values.

    Args:
        records: the record of every table that is named.
        sources: ids of tables; only what derives from these alone is considered. What other tables state
            about their own cells is no reason to trust a step, because a forger can commit any number of tables.
    """
    return Ordering(edges, records, names, sources).order


class Ordering:
    """Does the work of `order_edges`, and can go on with further steps."""

    def __init__(
        self, edges: Sequence[ProvenanceEdge], records: Records, names: Names, sources: Sequence[str] | None
    ) -> None:
        self._records, self._names, self._whole = records, names, sources is None
        facts = [each for each in edges if not each.outputs]
        self._proven = defaultdict[str, list[Statement]](list)
        for fact in facts:
            if fact.statement is not None:
                self._proven[fact.inputs[0]].append(fact.statement)
        self._chain = Chain((fact.statement for fact in facts if fact.statement), records, names)
        self._named = sources or ()
        self._proven_types = Properties(use for each in edges for use in each.types)
        self._types: dict[str, TableBounds] = {}
        self._known: dict[str, TableBounds | None] = {}
        self._origins: dict[str, ProvenanceEdge] = {}
        self._changes: list[ProvenanceEdge] = []
        self._propagated: dict[int, Mapping[str, TableBounds]] = {}
        """By the `id` of its statement, the bounds of the outputs of each step when it was last examined."""
        self._follow_all([edge for edge in edges if edge.outputs], sources)
        rederived = [
            table
            for change in self._changes
            for table in change.outputs
            if self._origins.get(table) is not change
        ]
        if rederived:
            self._widen_rederived_bounds(len(rederived))
        known = (each for each in facts if self._known.keys() >= {*each.inputs})
        self.order = Order(self._origins, self._changes, [self._with_doubt(each) for each in known])

    def extend(self, edges: Sequence[ProvenanceEdge]) -> bool:
        """Adds steps to new tables, whose records and names must be there by now.

        Returns:
            False, having done nothing, if an edge may bear on an earlier one.
        """
        outputs = [table for edge in edges for table in edge.outputs]
        is_new = len({*outputs} - self._known.keys()) == len(outputs)
        if not (self._whole and is_new and all(edge.outputs and not edge.types for edge in edges)):
            return False
        self._follow_all(edges, None)
        self.order = Order(self._origins, self._changes, self.order.facts)
        return True

    def _follow_all(self, changes: Sequence[ProvenanceEdge], sources: Sequence[str] | None) -> None:
        waiting = hoist_order_proofs(changes, lambda edge: edge.statement, self._records)
        derived = {each for change in waiting for each in change.outputs}
        underived = (table for table in self._records if table not in derived)
        self._add_sources(underived if sources is None else sources)
        size = -1
        while waiting and len(waiting) != size:
            size, waiting = len(waiting), self._follow_ready_edges(waiting)

    def _add_sources(self, tables: Iterable[str]) -> None:
        """Starts from these tables, with the bounds that their types imply."""
        for table in tables:
            self._known.setdefault(table, None)

    def _follow_ready_edges(self, waiting: Sequence[ProvenanceEdge]) -> list[ProvenanceEdge]:
        """Follows all exact edges whose inputs are known or, if there is none, one other edge. Returns the rest."""
        left, others = [], []
        for change in waiting:
            if not self._known.keys() >= {*change.inputs}:
                left.append(change)
            elif (examined := self._with_weakness(self._with_doubt(change))).exact:
                self._follow_edge(examined)
            else:
                others.append(examined)
        if len(left) + len(others) == len(waiting):
            if others:
                # Prefer proven edges, then those that add no rows, then those that pick none.
                others.sort(key=lambda edge: (not edge.proven, edge.grows, picks_rows(edge.freedoms)))
                self._follow_edge(others.pop(0))
            elif self._whole:  # they form a cycle; start it at the first one
                self._add_sources(left[0].inputs)
                return self._follow_ready_edges(left)
        return left + others

    def _follow_edge(self, change: ProvenanceEdge) -> None:
        self._changes.append(change)
        bounds: Mapping[str, TableBounds] = {}
        if change.statement is not None:
            self._chain.add_examined(change.statement, change.freedoms)
            bounds = self._propagated[id(change.statement)]
        for table in change.outputs:
            if table not in self._known:
                self._origins[table] = change
                self._known[table] = bounds.get(table)

    def _widen_rederived_bounds(self, extra: int) -> None:
        """Gives a table with several derivations the widest bounds that any of them allows.

        The narrowest would be enough if all sources were well typed, but then a table of unknown origin could
        vouch for any number. Cycles are not iterated to a fixed point, because a bound that grows around a
        cycle would grow for ever.

        Args:
            extra: the number of derivations beyond the first of each table. Changes are in the order of the first
                derivations, so `ways + 1` passes follow every path to its end.
        """
        moved = {*self._known}
        for _ in range(extra + 1):
            near, moved = moved, set[str]()
            for change in self._changes:
                statement = change.statement
                if statement is None or (near | moved).isdisjoint(change.inputs):
                    continue
                bounds = propagate(statement, self._table_bounds(statement))[0]
                for table in {*change.outputs} & bounds.keys():
                    known = self._known[table] or self._type_bounds(table)
                    self._known[table] = wider = known.widen(bounds[table])
                    if wider is not known:
                        moved.add(table)
        again = {id(each): self._with_doubt(each) for each in self._changes}
        self._changes = [*again.values()]
        self._origins = {table: again[id(change)] for table, change in self._origins.items()}

    def _with_weakness(self, change: ProvenanceEdge) -> ProvenanceEdge:
        """The edge with its `weakness`, given the steps followed so far."""
        if change.statement is None:
            return change
        choices = self._chain.freedoms(change.statement, self._unordered_inputs(change))
        return replace(
            change,
            weakness=weakness_text(choices),
            open_rows=has_unasserted_freedom(choices),
            freedoms=choices,
        )

    def _unordered_inputs(self, change: ProvenanceEdge) -> list[str]:
        """A table that the reader names as a source is given with its row order."""
        return [table for table in change.unordered if table not in self._named]

    def _with_doubt(self, edge: ProvenanceEdge) -> ProvenanceEdge:
        """The edge with its `doubt`."""
        if edge.statement is None:
            return edge
        tables = self._table_bounds(edge.statement)
        self._propagated[id(edge.statement)], wrapping = propagate(edge.statement, tables)
        return replace(edge, doubt=overflow_warning(edge.statement, tables, self._names, wrapping))

    def _table_bounds(self, statement: Statement) -> dict[str, TableBounds]:
        """The bounds of a statement's tables: those known for its inputs, and those that the types of its
        outputs imply.
        """
        outputs = {each: self._type_bounds(each) for each in statement.outputs}
        return outputs | {each: self._proven_bounds(each) for each in statement.inputs}

    def _proven_bounds(self, table: str) -> TableBounds:
        bounds = self._known[table] or self._type_bounds(table)
        bounds = bounds.narrow(
            {each.name: type_bound(each) for each in typed_columns(self._proven_types, bounds.source)}
        )
        for fact in self._proven[table]:
            bounds = bounds.narrow(fact.input_bounds(bounds))
        return bounds

    def _type_bounds(self, table: str) -> TableBounds:
        if table not in self._types:
            self._types[table] = TableBounds(Source(table, self._records[table]))
        return self._types[table]
