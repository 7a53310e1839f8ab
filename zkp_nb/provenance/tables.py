"""Where tables came from, by all the receipts that somebody holds.

A receipt speaks for itself: one table came from another. Here receipts are linked, by the ids of the tables that they
name, and answer what an auditor asks: did this table really come from that data?
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from functools import cached_property
from typing import Literal

from zkp_nb.errors import ZkpError
from zkp_nb.ledger.receipt import ReceiptFile
from zkp_nb.ledger.records import DatasetRecord
from zkp_nb.provenance import words
from zkp_nb.statements.naming import poses
from zkp_nb.statements.statement import name_of
from zkp_nb.verification.edges import Order, ProvenanceEdge, ordered
from zkp_nb.verification.verdict import Verdict

Origin = Callable[[str], ProvenanceEdge | None]
"""How a table came to be, None of one with which everything begins."""


@dataclass(frozen=True)
class Checked:
    """A receipt, and what a verifier says about it.

    Attributes:
        name: its path, or its place among those that were given.
        file: what it holds; None where it does not verify, as nothing in it counts then.
    """

    name: str
    verdict: Verdict
    file: ReceiptFile | None = field(repr=False)


@dataclass(frozen=True)
class Table:
    """A table that receipts speak of.

    Attributes:
        name: what its owner calls it; where others are called the same, with digits of its id.
        parents: ids of the tables that it came from; empty where nothing is said of that: it is a source.
        steps: how it came from them, the first one first. What stands between two steps was made for a proof alone.
        facts: what else is said about it.
    """

    id: str
    name: str
    record: DatasetRecord = field(repr=False)
    parents: tuple[str, ...] = ()
    steps: tuple[ProvenanceEdge, ...] = ()
    facts: tuple[ProvenanceEdge, ...] = ()

    @property
    def rows(self) -> int:
        """How many it has."""
        return self.record.n_rows

    @property
    def grade(self) -> Literal["committed", "asserted", "weak", "proven"]:
        """How far its own steps are shown; "proven" only if all are exact."""
        if not self.steps:
            return "committed"
        if not all(each.proven for each in self.steps):
            return "asserted"
        return "proven" if all(each.exact for each in self.steps) else "weak"


@dataclass(frozen=True)
class Answer:
    """Whether a table came from others.

    Attributes:
        ok: it did, from them alone, and every step is proven.
        sentence: the answer in words.
        tables: those on the way, each after those that it came from.
        begins: ids of those that were named, of which it does not matter where they came from.
        exact: it is ok, and every step is proven and exact: none left the prover a choice of rows or values.
        assumptions: column types that the receipts of these steps rely on without proving them; see `Verdict`.
    """

    ok: bool
    sentence: str
    tables: tuple[Table, ...] = field(repr=False)
    begins: tuple[str, ...] = field(default=(), repr=False)
    exact: bool = False
    assumptions: tuple[str, ...] = ()

    def __bool__(self) -> bool:
        return self.ok

    def __str__(self) -> str:
        return self.sentence


@dataclass(frozen=True, eq=False)
class Trace:
    """How tables hang together, by receipts that were verified.

    Attributes:
        receipts: all that were given, those that do not verify among them.
        records: of every table that the others speak of, by id.
        names: what the tables are called here, by id: where two have one name, with digits of their ids.
        order: what is said of them.
    """

    receipts: tuple[Checked, ...]
    records: Mapping[str, DatasetRecord] = field(repr=False)
    names: Mapping[str, str] = field(repr=False)
    order: Order = field(repr=False)

    def __bool__(self) -> bool:
        return self.ok

    def __str__(self) -> str:
        return "\n".join(" " * line.indent + line.text for line in words.lines(self))

    @property
    def ok(self) -> bool:
        """Whether every receipt verifies, and every step has a proof against which nothing speaks."""
        return not words.complaint(self)

    @cached_property
    def tables(self) -> tuple[Table, ...]:
        """Every table, after those that it came from. Tables that were made for a proof alone are steps."""
        parents = {parent for change in self.order.origins.values() for parent in change.inputs}
        return self._tables(self.order, [each for each in self.records if each not in parents])

    @property
    def sources(self) -> tuple[Table, ...]:
        """The tables of whose origin nothing is said."""
        return tuple(each for each in self.tables if not each.steps)

    @property
    def results(self) -> tuple[Table, ...]:
        """The tables that came from others, and from which nothing came."""
        parents = {parent for each in self.tables for parent in each.parents}
        return tuple(each for each in self.tables if each.steps and each.id not in parents)

    def table(self, name: str) -> Table:
        """The table of a name, or whose id begins with at least 16 digits: one with the same 8 is made in minutes.

        Raises:
            ZkpError: there is none, or there are several.
        """
        whole = [each for each in self.tables if each.id == name]
        digits = len(name) >= words.SHORT and re.fullmatch("[0-9a-f]+", name)
        found = whole or [
            each
            for each in self.tables
            if (name in (each.name, each.record.name) and not poses(name, each.id))
            or (digits and each.id.startswith(name))
        ]
        if len(found) == 1:
            return found[0]
        called = name_of({"": name}, "")
        if found:
            ids = " and ".join(each.id for each in found)
            raise ZkpError(
                f"{called} is ambiguous: it matches {len(found)} tables: {ids}.",
                why="Names are their owners' words, and say nothing of what is in a table.",
                todo="Name one by its id.",
            )
        raise ZkpError(
            f"No valid receipt mentions a table {called}.",
            todo="Add the receipt that does, or name a table by its id.",
        )

    def came_from(self, table: str, *sources: str, allow_asserted: bool = False) -> Answer:
        """Whether a table came from others, and from nothing else.

        Args:
            table: its name or id.
            sources: names or ids; by default the sources to which receipts lead back.
            allow_asserted: take steps for granted that are only asserted, and rows that were appended.

        Raises:
            ZkpError: a name is unknown, or fits several tables.
        """
        wanted, named = self.table(table).id, tuple(self.table(each).id for each in sources)
        order = self.order
        if named:
            order = ordered([*order.changes, *order.facts], self.records, self.names, named)
        tables = self._tables(order, [wanted])
        if wanted in named:
            return Answer(
                True, f"{name_of(self.names, wanted)} is that table itself.", tables, named, exact=True
            )
        if named and wanted not in order.origins:
            return Answer(False, words.no_answer(self, wanted, named), self._tables(self.order, [wanted]))
        steps, began = _way(wanted, order.origins.get)
        doubts = [fact for each in tables for fact in each.facts if fact.doubt]
        grown = [each for step in steps if step.grows for each in step.outputs]
        ok = all(each.proven or (allow_asserted and not each.doubt) for each in steps)
        ok = ok and (allow_asserted or not grown)
        ok = ok and bool(steps) and not doubts
        sentence = words.answer(self, wanted, began, steps) + words.weak(steps)
        sentence += words.further(self, grown) + words.but(doubts)
        exact = ok and all(each.exact for each in steps)
        return Answer(ok, sentence, tables, named, exact, self._assumed(steps))

    def _assumed(self, steps: Iterable[ProvenanceEdge]) -> tuple[str, ...]:
        """What the receipts of some steps assume; of several receipts of one step, that which assumes least."""
        least = (min((self._assumptions[name] for name in each.receipts), key=len) for each in steps)
        return tuple(dict.fromkeys(each for assumptions in least for each in assumptions))

    @cached_property
    def _assumptions(self) -> Mapping[str, tuple[str, ...]]:
        return {each.name: each.verdict.assumptions for each in self.receipts}

    def above(self, table: str) -> tuple[str, ...]:
        """Ids of a table and all that it came from."""
        return tuple(_upward([table], self.order.origins.get))

    def roots(self, table: str, *cut: str) -> tuple[str, ...]:
        """Ids of the tables to which receipts lead back from one, no further than to some."""
        return _way(table, lambda each: None if each in cut else self.order.origins.get(each))[1]

    @property
    def apart(self) -> tuple[Checked, ...]:
        """The receipts that speak of no table of which another one does."""
        held = [(each, {*each.file.records()}) for each in self.receipts if each.file]
        spoken = Counter(table for _, tables in held for table in tables)
        return tuple(
            each for each, tables in held if len(held) > 1 and all(spoken[table] == 1 for table in tables)
        )

    def _tables(self, order: Order, last: Iterable[str]) -> tuple[Table, ...]:
        """Some tables, and all that they came from."""
        facts: dict[str, list[ProvenanceEdge]] = {}
        for change in order.changes:
            for each in change.outputs:
                if order.origins.get(each) is not change:  # it came to be in another way, too
                    facts.setdefault(each, []).append(change)
        for fact in order.facts:
            facts.setdefault(fact.inputs[0], []).append(fact)
        parents = {parent for change in order.origins.values() for parent in change.inputs}
        between = {
            each: change
            for each, change in order.origins.items()
            if self.records[each].made_for_a_proof and each in parents and each not in facts
        }
        found = []
        for each in _upward(last, order.origins.get):
            if each not in between:
                origin = {each: order.origins.get(each)} | between
                steps, began = _way(each, origin.get)
                said = tuple(facts.get(each, ()))
                came = began if steps else ()
                found.append(Table(each, self.names[each], self.records[each], came, steps, said))
        return tuple(found)


def _way(table: str, origin: Origin) -> tuple[tuple[ProvenanceEdge, ...], tuple[str, ...]]:
    """The changes that lead to a table, the first one first, and the tables with which they begin."""
    changes: dict[int, ProvenanceEdge] = {}
    began = []
    for each in _upward([table], origin):
        change = origin(each)
        if change is None:
            began.append(each)
        else:
            changes[id(change)] = change
    return tuple(changes.values()), tuple(began)


def _upward(tables: Iterable[str], origin: Origin) -> list[str]:
    """These tables and all that they came from, each after its own parents."""
    found: dict[str, None] = {}
    seen = set()
    waiting = [(each, False) for each in tables][::-1]
    while waiting:
        table, told = waiting.pop()
        if told:
            found[table] = None
        elif table not in seen:
            seen.add(table)
            change = origin(table)
            waiting.append((table, True))
            waiting += [(each, False) for each in (change.inputs if change else ())][::-1]
    return list(found)
