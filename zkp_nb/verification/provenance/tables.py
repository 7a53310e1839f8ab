"""The provenance of tables, according to a set of receipts.

One receipt states that one table came from another. Here receipts are linked by the ids of the tables that they
name, and answer what an auditor asks: did this table really come from that data?
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Final, Literal

from zkp_nb.circuits.freedom import UNLIMITED, Bound
from zkp_nb.circuits.models.roles import model_only_kinds
from zkp_nb.circuits.naming import imitates_id
from zkp_nb.circuits.wording import name_of
from zkp_nb.errors import ZkpError
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.formats.records import DatasetRecord, ProofEntry
from zkp_nb.verification.edges import Order, ProvenanceEdge, order_edges
from zkp_nb.verification.flow.steps import Step, tainted_columns
from zkp_nb.verification.provenance import words
from zkp_nb.verification.provenance.accumulation import Accumulation
from zkp_nb.verification.published import PublishedTable
from zkp_nb.verification.reservations import Reservation, unconfirmed_line
from zkp_nb.verification.verdict import Verdict

_OWN_PROVER: Final = re.compile(r"zkp-nb/[0-9]{1,3}(\.[0-9]{1,3}){2}")

Origin = Callable[[str], ProvenanceEdge | None]
"""Returns the step that produced a table, or None for a source."""


@dataclass(frozen=True)
class Checked:
    """A receipt and its verdict.

    Attributes:
        name: its path, or its position among the given receipts.
        file: its content; None if it does not verify.
    """

    name: str
    verdict: Verdict
    file: ReceiptFile | None = field(repr=False)


@dataclass(frozen=True)
class Table:
    """A table that receipts name.

    Attributes:
        name: its owner's name for it, followed by digits of its id if several tables share the name.
        parents: ids of the tables it was derived from; empty for a source.
        steps: the derivation, in order. Tables between two steps are intermediate tables made for a proof.
        facts: other statements about it.
        model: "linear" or "trees" if it is proven to be trained, or steps use it only as such a model; otherwise "".
    """

    id: str
    name: str
    record: DatasetRecord = field(repr=False)
    parents: tuple[str, ...] = ()
    steps: tuple[ProvenanceEdge, ...] = ()
    facts: tuple[ProvenanceEdge, ...] = ()
    model: str = ""

    @property
    def rows(self) -> int:
        """The number of rows; an upper bound if `record.is_padded`."""
        return self.record.n_rows

    @property
    def grade(self) -> Literal["committed", "asserted", "weak", "proven"]:
        """How well its own steps are established; "proven" only if all are exact."""
        if not self.steps:
            return "committed"
        if not all(each.proven for each in self.steps):
            return "asserted"
        return "proven" if all(each.exact for each in self.steps) else "weak"


@dataclass(frozen=True)
class Answer:
    """The result of `Trace.came_from`. It is truthy if `ok` is.

    Attributes:
        ok: the table was derived from the sources alone, every step is proven, and no column of the
            table depends on one that a step only asserts. No reservation is open either.
        sentence: the answer in plain English.
        tables: the tables along the derivation, parents first.
        begins: ids of the sources that were named; their own origin is not examined.
        exact: the derivation is proven, and no step left the prover a choice of rows or values.
        assumptions: column types that these steps rely on without proving them; see `Verdict`.
        unbroken: the table's columns whose own chain from the sources is proven and exact.
        bounds: for each column that the sources do not determine exactly, how far off it can be; see `Trace.bounds`.
        models: ids of the models that the steps use, and whose own origin is not part of the answer. If some of
            them were not accepted, only those.
        reservations: what keeps a proven derivation from being `ok`; see `Trace.reservations`.

    Examples:
        >>> loans = pd.DataFrame({"age": [17, 40, 65]})
        >>> first = loans.head(2)
        >>> answer = zkp.trace(first.zkp.prove(zkp.slice(0, 2), parents=loans)).came_from("first", "loans")
        >>> answer.ok, answer.exact
        (True, True)
    """

    ok: bool
    sentence: str
    tables: tuple[Table, ...] = field(repr=False)
    begins: tuple[str, ...] = field(default=(), repr=False)
    exact: bool = False
    assumptions: tuple[str, ...] = ()
    unbroken: tuple[str, ...] = ()
    bounds: Mapping[str, Bound] = field(default_factory=dict, hash=False)
    models: tuple[str, ...] = ()
    reservations: tuple[Reservation, ...] = ()

    def __bool__(self) -> bool:
        return self.ok

    def __str__(self) -> str:
        return "\n".join([self.sentence, *map(unconfirmed_line, self.reservations)])


@dataclass(frozen=True, eq=False)
class Trace:
    """The provenance graph that a set of verified receipts establishes.

    Attributes:
        receipts: all given receipts, including those that do not verify.
        records: the record of each table that a valid receipt names, by id.
        names: display names by id. Tables that share a name get digits of their ids.
        order: the statements about the tables.

    Examples:
        >>> loans = pd.DataFrame({"age": [17, 40, 65]})
        >>> first = loans.head(2)
        >>> trace = zkp.trace(first.zkp.prove(zkp.slice(0, 2), parents=loans))
        >>> [each.name for each in trace.sources], [each.name for each in trace.results]
        (['loans'], ['first'])
    """

    receipts: tuple[Checked, ...]
    records: Mapping[str, DatasetRecord] = field(repr=False)
    names: Mapping[str, str] = field(repr=False)
    order: Order = field(repr=False)

    def __bool__(self) -> bool:
        return self.ok

    def __str__(self) -> str:
        lines = [" " * line.indent + line.text for line in words.report_lines(self)]
        return "\n".join([*lines, *map(unconfirmed_line, self.reservations)])

    @property
    def ok(self) -> bool:
        """Whether every receipt verifies, no step is in doubt, and no reservation is open."""
        return not words.why_unproven(self, allow_asserted=True) and not self.reservations

    @property
    def reservations(self) -> tuple[Reservation, ...]:
        """What the reader has yet to accept of the valid receipts."""
        still_open = (
            reservation for receipt in self.receipts for reservation in receipt.verdict.reservations
        )
        return tuple(dict.fromkeys(still_open))

    @property
    def is_own_draft(self) -> bool:
        """Whether a receipt relies on the reader's own setup, and so convinces nobody else."""
        return any(receipt.verdict.is_own_draft for receipt in self.receipts)

    @property
    def _provers(self) -> list[str]:
        """The versions that made the proofs. A sender chooses that text, so only a plain version is repeated."""
        entries = (entry for receipt in self.receipts if receipt.file for entry in receipt.file.entries)
        names = {entry.prover for entry in entries if isinstance(entry, ProofEntry)}
        return sorted({name if _OWN_PROVER.fullmatch(name) else "another program" for name in names})

    @cached_property
    def tables(self) -> tuple[Table, ...]:
        """All tables, parents first. Intermediate tables made for a proof are folded into steps."""
        parents = {parent for change in self.order.origins.values() for parent in change.inputs}
        return self._with_ancestors(self.order, [each for each in self.records if each not in parents])

    @cached_property
    def published(self) -> Mapping[str, PublishedTable]:
        """The tables whose values a valid receipt holds, by id."""
        return {table.id: table for receipt in self.receipts for table in receipt.verdict.published_tables}

    @property
    def sources(self) -> tuple[Table, ...]:
        """The tables of data whose origin no receipt states."""
        return tuple(each for each in self.tables if not each.steps and not each.model)

    @property
    def models(self) -> tuple[Table, ...]:
        """The tables that are models; see `Table.model`."""
        return tuple(table for table in self.tables if table.model)

    @cached_property
    def _model_kinds(self) -> Mapping[str, str]:
        steps = self.order.changes
        trained = {step.outputs[0]: "linear" for step in steps if step.kind == "trained" and step.proven}
        return model_only_kinds((step.inputs, step.models) for step in steps) | trained

    @property
    def results(self) -> tuple[Table, ...]:
        """The derived tables from which nothing else was derived."""
        parents = {parent for each in self.tables for parent in each.parents}
        return tuple(each for each in self.tables if each.steps and each.id not in parents)

    def table(self, name: str) -> Table:
        """Returns the table with this name, id or id prefix.

        A prefix needs at least 16 digits, because a table that matches 8 can be forged in minutes.

        Raises:
            ZkpError: no table matches, or several do.

        Examples:
            >>> loans = pd.DataFrame({"age": [17, 40, 65]})
            >>> zkp.trace(loans.zkp.commit().receipt).table("loans").rows
            3
        """
        whole = [each for each in self.tables if each.id == name]
        digits = len(name) >= words.SHORT and re.fullmatch("[0-9a-f]+", name)
        matches = whole or [
            table
            for table in self.tables
            if (name in (table.name, table.record.name) and not imitates_id(name, table.id))
            or (digits and table.id.startswith(name))
        ]
        if len(matches) == 1:
            return matches[0]
        called = name_of({"": name}, "")
        if matches:
            ids = " and ".join(each.id for each in matches)
            raise ZkpError(
                f"{called} is ambiguous: it matches {len(matches)} tables: {ids}.",
                why="Names are their owners' words, and say nothing of what is in a table.",
                todo="Name one by its id.",
            )
        raise ZkpError(
            f"No valid receipt mentions a table {called}.",
            todo="Add the receipt that does, or name a table by its id.",
        )

    def came_from(
        self, table: str, *sources: str, allow_asserted: bool = False, models: Iterable[str] = ()
    ) -> Answer:
        """Returns whether a table was derived from the given sources and nothing else.

        Args:
            table: its name or id.
            sources: names or ids; by default the sources that the receipts lead back to.
            allow_asserted: accept asserted steps and appended rows, as `zkp.trace(..., allow="asserted")` does.
            models: names or ids of further tables that the steps may use, but only as models.

        Raises:
            ZkpError: a name is unknown or matches several tables.

        Examples:
            >>> loans = pd.DataFrame({"age": [17, 40, 65]})
            >>> first = loans.head(2)
            >>> trace = zkp.trace(first.zkp.prove(zkp.slice(0, 2), parents=loans))
            >>> trace.came_from("first", "loans").ok, trace.came_from("loans", "first").ok
            (True, False)
        """
        allow_asserted |= any("asserted" in receipt.verdict.allow for receipt in self.receipts)
        answer = self.derivation(table, *sources, allow_asserted=allow_asserted, models=models)
        # Asserted steps and assumed types elsewhere do not concern this table, and the derivation judged its own steps.
        concerns = {"draft", "assumed-types"} if answer.assumptions else {"draft"}
        reservations = tuple(reservation for reservation in self.reservations if reservation.name in concerns)
        return replace(answer, ok=False, reservations=reservations) if answer.ok and reservations else answer

    def derivation(
        self, table: str, *sources: str, allow_asserted: bool = False, models: Iterable[str] = ()
    ) -> Answer:
        """As `came_from`, but returns what the proofs state, whether or not the reader can rely on them.

        Examples:
            >>> loans = pd.DataFrame({"age": [17, 40, 65]})
            >>> first = loans.head(2)
            >>> zkp.trace(first.zkp.prove(zkp.slice(0, 2), parents=loans)).derivation("first", "loans").exact
            True
        """
        wanted, named = self.table(table).id, tuple(self.table(each).id for each in sources)
        order = self._order_with_models(wanted, named)
        tables = self._with_ancestors(order, [wanted])
        if wanted in named:
            sentence = f"{name_of(self.names, wanted)} is that table itself."
            return Answer(True, sentence, tables, named, exact=True, unbroken=self._exact_columns(wanted, ()))
        bounds = self._bounds(wanted, named, order)
        if named and wanted not in order.origins:
            sentence = words.explain_missing_link(self, wanted, named)
            return Answer(False, sentence, self._with_ancestors(self.order, [wanted]), bounds=bounds)
        steps, roots = _steps_and_sources(wanted, order.origins.get)
        doubts = [fact for each in tables for fact in each.facts if fact.doubt]
        grown = [each for step in steps if step.grows for each in step.outputs]
        ok = all(each.proven or (allow_asserted and not each.doubt) for each in steps)
        ok = ok and (allow_asserted or not grown)
        asserted = (
            self._unproven_columns(wanted, (Step(each.statement, each.outputs) for each in steps))
            if ok
            else ()
        )
        ok = ok and bool(steps) and not doubts and (allow_asserted or not asserted)
        kinds = model_only_kinds((step.inputs, step.models) for step in steps)
        used = {table: kinds[table] for table in roots if table in kinds and table not in named}
        # A model can hold any values, so only the reader can accept one.
        accepted = {self.table(model).id for model in models}
        if named and (others := {table: kind for table, kind in used.items() if table not in accepted}):
            sentence = words.unaccepted_models_text(self, wanted, named, others)
            return Answer(False, sentence, tables, named, bounds=bounds, models=tuple(others))
        data = [table for table in roots if table not in used]
        sentence = words.origin_sentence(self, wanted, data or roots, steps)
        sentence += words.model_dependency_note(self, used if data else {}) + words.weakness_note(steps)
        if asserted and any(each.unproven for each in steps):
            links = (Step(each.statement, each.outputs) for each in steps)
            blamed = self._unproven_columns(wanted, links, by_choice=False)
            sentence += words.asserted_columns_note(self, wanted, blamed)
        sentence += words.added_rows_note(self, grown) + words.doubts_note(doubts)
        exact = ok and not asserted and all(each.proven and not each.open_rows for each in steps)
        if bounds:
            # The sentence already names the columns that are undetermined for another reason.
            free = Accumulation(steps, order.facts, self.records, tolerances=False).bounds_of(wanted)
            sentence += words.error_bounds_note(
                {name: bound for name, bound in bounds.items() if name not in free}
            )
        intact = self._exact_columns(wanted, steps)
        return Answer(
            ok, sentence, tables, named, exact, self._assumptions_of(steps), intact, bounds, tuple(used)
        )

    def bounds(self, table: str, *sources: str) -> Mapping[str, Bound]:
        """Returns how far each column of a table can be from the result of running all its steps exactly.

        Columns that the sources determine exactly are absent. Where no limit follows, as for a comparison of
        approximate values or an asserted step, the bound is infinite.

        Args:
            table: its id.
            sources: ids of the tables to start from; by default the sources that the receipts lead back to.

        Examples:
            >>> loans = pd.DataFrame({"age": [17, 40, 65]})
            >>> first = loans.head(2)
            >>> trace = zkp.trace(first.zkp.prove(zkp.slice(0, 2), parents=loans))
            >>> trace.bounds(trace.table("first").id)
            {}
        """
        return self._bounds(table, sources, self._order_with_models(table, sources))

    def _bounds(self, table: str, sources: tuple[str, ...], order: Order) -> Mapping[str, Bound]:
        if sources and table not in (*sources, *order.origins):
            return {column.name: UNLIMITED for column in self.records[table].columns}
        return Accumulation(
            _steps_and_sources(table, order.origins.get)[0], order.facts, self.records
        ).bounds_of(table)

    def _order_with_models(self, table: str, sources: tuple[str, ...]) -> Order:
        """What derives from these tables; if the table does not, also with models, by steps that use them as such."""
        order = self._order_from(sources)
        if not sources or table in (*sources, *order.origins):
            return order
        changes = self.order.changes
        models = {model for step in changes for model in step.models} - {*sources, *order.origins}
        steps = [step for step in changes if models.intersection(step.inputs) <= step.models.keys()]
        return (
            order_edges([*steps, *self.order.facts], self.records, self.names, (*sources, *models))
            if models
            else order
        )

    def _order_from(self, sources: tuple[str, ...]) -> Order:
        """What derives from these tables alone; without any, everything."""
        if not sources:
            return self.order
        return order_edges([*self.order.changes, *self.order.facts], self.records, self.names, sources)

    def unbroken(self, table: str) -> tuple[str, ...]:
        """Returns the columns of a table whose chain from its sources is proven and exact.

        A column that a step only asserts breaks the chain of the columns that depend on it, and of no other.

        Examples:
            >>> loans = pd.DataFrame({"age": [17, 40, 65]})
            >>> first = loans.head(2)
            >>> zkp.trace(first.zkp.prove(zkp.slice(0, 2), parents=loans)).unbroken("first")
            ('age',)
        """
        wanted = self.table(table).id
        return self._exact_columns(wanted, _steps_and_sources(wanted, self.order.origins.get)[0])

    def _exact_columns(self, table: str, steps: Iterable[ProvenanceEdge]) -> tuple[str, ...]:
        exact = (Step(it.statement if it.proven and not it.open_rows else None, it.outputs) for it in steps)
        lost = self._unproven_columns(table, exact)
        return tuple(each.name for each in self.records[table].columns if each.name not in lost)

    def _unproven_columns(
        self, table: str, steps: Iterable[Step], *, by_choice: bool = True
    ) -> tuple[str, ...]:
        lost = tainted_columns(steps, self.records, by_choice=by_choice)
        return tuple(each.name for each in self.records[table].columns if (table, each.name) in lost)

    def _assumptions_of(self, steps: Iterable[ProvenanceEdge]) -> tuple[str, ...]:
        """The assumptions of these steps. If a step has several receipts, the one with the fewest counts."""
        least = (min((self._assumptions.get(name, ()) for name in each.receipts), key=len) for each in steps)
        return tuple(dict.fromkeys(each for assumptions in least for each in assumptions))

    @cached_property
    def _assumptions(self) -> Mapping[str, tuple[str, ...]]:
        return {each.name: each.verdict.assumptions for each in self.receipts}

    def above(self, table: str) -> tuple[str, ...]:
        """Returns the ids of a table's ancestors and its own, parents first. `table` is an id.

        Examples:
            >>> loans = pd.DataFrame({"age": [17, 40, 65]})
            >>> first = loans.head(2)
            >>> trace = zkp.trace(first.zkp.prove(zkp.slice(0, 2), parents=loans))
            >>> [trace.names[each] for each in trace.above(trace.table("first").id)]
            ['loans', 'first']
        """
        return tuple(_ancestors([table], self.order.origins.get))

    def roots(self, table: str, *cut: str) -> tuple[str, ...]:
        """Returns the ids of the sources of a table, going no further back than those in `cut`. Arguments are ids.

        Examples:
            >>> loans = pd.DataFrame({"age": [17, 40, 65]})
            >>> first = loans.head(2)
            >>> trace = zkp.trace(first.zkp.prove(zkp.slice(0, 2), parents=loans))
            >>> [trace.names[each] for each in trace.roots(trace.table("first").id)]
            ['loans']
        """
        return _steps_and_sources(
            table, lambda child: None if child in cut else self.order.origins.get(child)
        )[1]

    @property
    def apart(self) -> tuple[Checked, ...]:
        """The receipts that share no table with any other receipt."""
        valid = [(each, {*each.file.records()}) for each in self.receipts if each.file]
        uses = Counter(table for _, tables in valid for table in tables)
        return tuple(
            receipt
            for receipt, tables in valid
            if len(valid) > 1 and all(uses[table] == 1 for table in tables)
        )

    def _with_ancestors(self, order: Order, last: Iterable[str]) -> tuple[Table, ...]:
        """The given tables and all their ancestors."""
        facts: dict[str, list[ProvenanceEdge]] = {}
        for change in order.changes:
            for table in change.outputs:
                if order.origins.get(table) is not change:  # it also has another derivation
                    facts.setdefault(table, []).append(change)
        for fact in order.facts:
            facts.setdefault(fact.inputs[0], []).append(fact)
        parents = {parent for change in order.origins.values() for parent in change.inputs}
        between = {
            table: change
            for table, change in order.origins.items()
            if self.records[table].made_for_a_proof and table in parents and table not in facts
        }
        tables = []
        for table in _ancestors(last, order.origins.get):
            if table not in between:
                origin = {table: order.origins.get(table)} | between
                steps, sources = _steps_and_sources(table, origin.get)
                own_facts = tuple(facts.get(table, ()))
                inputs = sources if steps else ()
                record, model = self.records[table], self._model_kinds.get(table, "")
                tables.append(Table(table, self.names[table], record, inputs, steps, own_facts, model))
        return tuple(tables)


def _steps_and_sources(table: str, origin: Origin) -> tuple[tuple[ProvenanceEdge, ...], tuple[str, ...]]:
    """The steps that lead to a table, in order, and the tables that they start from."""
    changes: dict[int, ProvenanceEdge] = {}
    sources = []
    for ancestor in _ancestors([table], origin):
        change = origin(ancestor)
        if change is None:
            sources.append(ancestor)
        else:
            changes[id(change)] = change
    return tuple(changes.values()), tuple(sources)


def _ancestors(tables: Iterable[str], origin: Origin) -> list[str]:
    """These tables and all their ancestors, parents first."""
    order: dict[str, None] = {}
    seen = set()
    waiting = [(each, False) for each in tables][::-1]
    while waiting:
        table, is_expanded = waiting.pop()
        if is_expanded:
            order[table] = None
        elif table not in seen:
            seen.add(table)
            change = origin(table)
            waiting.append((table, True))
            waiting += [(each, False) for each in (change.inputs if change else ())][::-1]
    return list(order)
