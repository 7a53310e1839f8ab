"""Finds which rows, orders and columns the flaws of some steps reach (docs/specification/trails.md).

Each flaw leaves a mark in the formulas of `Relations`: an unproven value, or a choice of the prover's. It reaches
whatever has that mark as a part:

    staff["tag"] = unknown(staff.name)      reaches `tag`
    few = staff[staff.tag > 0]              and now the rows of `few`, but not `few.pay`
    few["rest"] = few.pay - few.pay.mean()  and `rest`, since the mean reads those rows
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property, reduce
from math import inf
from operator import or_
from typing import Final

from zkp_nb.circuits.freedom import Bound, Cause
from zkp_nb.circuits.naming import fence
from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.flow.relations import Relations
from zkp_nb.verification.flow.symbols import Kind, Rows, Symbol, walk
from zkp_nb.verification.provenance import Answer, Trace
from zkp_nb.verification.provenance.accumulation import Accumulation
from zkp_nb.verification.trails.deciding_parts import deciding_parts
from zkp_nb.verification.trails.flaws import Flaw, chosen_rows, chosen_values, has_open_rows

_OF_ORDER: Final = frozenset({Cause.ORDER, Cause.SPLIT})


@dataclass(frozen=True)
class TableGrade:
    """The flaws that reach the rows of a table, their order, and each column.

    Attributes:
        columns: only those that a flaw reaches.
        has_unknown_rows: its rows are not even proven to be made from rows of the sources.
    """

    rows: tuple[Flaw, ...] = ()
    order: tuple[Flaw, ...] = ()
    columns: Mapping[str, tuple[Flaw, ...]] = field(default_factory=dict)
    has_unknown_rows: bool = False

    @property
    def flaws(self) -> list[Flaw]:
        """All of them. One may occur several times."""
        return [*self.rows, *(flaw for flaws in self.columns.values() for flaw in flaws), *self.order]


def is_unbounded(bound: Bound) -> bool:
    """Returns whether a bound allows any value."""
    return inf in (bound.absolute, bound.relative)


class Spread:
    """Follows flaws through one derivation. A set of flaws is an integer, with a bit for each.

    Args:
        steps: parents first.
        flaws: the `step_flaws`.
    """

    def __init__(
        self,
        trace: Trace,
        steps: Sequence[ProvenanceEdge],
        facts: Sequence[ProvenanceEdge],
        flaws: Mapping[str, Flaw],
    ) -> None:
        self.names, self._records = trace.names, trace.records
        self._steps, self._facts = steps, facts
        # Rounding is followed anew, since `step_flaws` does not see it after a choice of rows.
        self._own = {table: flaw for table, flaw in flaws.items() if flaw.kind != "rounding"}
        self._has_flaws = bool(flaws)
        self._flaws = [*self._own.values()]
        self._bits = {table: 1 << place for place, table in enumerate(self._own)}
        self._reading_order = _union(
            self._bits[table] for table, flaw in self._own.items() if _causes(flaw) & _OF_ORDER
        )
        self._reached: dict[Symbol, int] = {}

    @cached_property
    def relations(self) -> Relations:
        """The rows, the order and the columns of each table."""
        return Relations(self._steps, [fact for fact in self._facts if not fact.outputs], self._records)

    def grade_frame(self, frame: str, answer: Answer) -> TableGrade:
        """Returns the flaws that reach a frame, given its id and what its `derivation` says."""
        if answer.exact and not (self._has_flaws or any(map(is_unbounded, answer.bounds.values()))):
            return TableGrade()
        tables = {table.id for table in answer.tables}
        is_in_doubt = any(fact.doubt for table in answer.tables for fact in table.facts)
        on_the_way = {output for table in answer.tables for step in table.steps for output in step.outputs}
        if not answer.exact and (is_in_doubt or self._own.keys().isdisjoint(tables | on_the_way)):
            return self._unknown(frame, (Flaw(frame, self._last_step(frame), "unproven", answer.sentence),))
        grade = self.grade(frame)
        unbounded = [name for name, bound in self.bounds_of(frame).items() if is_unbounded(bound)]
        if unbounded and not grade.flaws:
            flaw = Flaw(
                frame, self._last_step(frame), "unbounded", chosen_values(unbounded), opens_rows=False
            )
            return TableGrade(columns=dict.fromkeys(unbounded, (flaw,)))
        return grade

    def grade(self, table: str) -> TableGrade:
        """Returns the flaws that reach a table of the derivation, given its id."""
        if unplaced := self._unplaced.get(table):
            return self._unknown(table, self._listed(unplaced))
        rows, order, columns = self._reach_into(table)
        return TableGrade(
            self._listed(rows),
            self._listed(order),
            {name: self._listed(flaws) for name, flaws in columns.items() if flaws},
            has_unknown_rows=bool(rows) and self._has_unknown_origin(self.relations.of(table).rows),
        )

    def bounds_of(self, table: str) -> Mapping[str, Bound]:
        """Returns how far rounding alone can move the columns of a table, whatever else the author has chosen."""
        return self._errors.bounds_of(table)

    @cached_property
    def _errors(self) -> Accumulation:
        return Accumulation(self._steps, self._facts, self._records, choices=False)

    def _last_step(self, table: str) -> ProvenanceEdge:
        return next(step for step in self._steps if table in step.outputs)

    def _unknown(self, table: str, flaws: tuple[Flaw, ...]) -> TableGrade:
        names = (column.name for column in self._records[table].data_columns)
        return TableGrade(flaws, flaws, dict.fromkeys(names, flaws), has_unknown_rows=True)

    def _listed(self, bits: int) -> tuple[Flaw, ...]:
        return tuple(flaw for place, flaw in enumerate(self._flaws) if bits >> place & 1)

    def _reach_into(self, table: str) -> tuple[int, int, dict[str, int]]:
        """Returns the flaws that reach the rows of a table, their order, and each column."""
        relation = self.relations.of(table)
        self._follow([relation.rows.symbol, *relation.order, *relation.columns.values()])
        rows = 0 if relation.rows.is_scalar else self._reached[relation.rows.symbol]
        order = _union(map(self._reach_of_key, relation.order)) if self._records[table].n_rows > 1 else 0
        return rows, order, {name: self._reached[value] for name, value in relation.columns.items()}

    def _reach_of_key(self, key: Symbol) -> int:
        """An order that an exact step leaves open is no flaw, until a later step reads it."""
        if key.kind != Kind.CHOSEN:
            return self._reached[key]
        choice = self._choice_in(key.table) if self.relations.is_free(key) else 0
        return choice | _union(self._reached[sort_key] for sort_key in key.args)

    def _follow(self, symbols: Iterable[Symbol]) -> None:
        def new_parts(symbol: Symbol) -> Sequence[Symbol]:
            return () if symbol in self._reached else deciding_parts(symbol)

        for symbol in walk(symbols, new_parts):
            if symbol not in self._reached:
                inherited = _union(self._reached[part] for part in deciding_parts(symbol))
                self._reached[symbol] = inherited | self._marks(symbol) | self._inexact.get(symbol, 0)

    def _marks(self, symbol: Symbol) -> int:
        """Returns the flaws of which a symbol is the mark."""
        if symbol.kind == Kind.CHOSEN:
            return (
                self._choice_in(symbol.table) | self._reading_order if self.relations.is_free(symbol) else 0
            )
        if symbol.kind == Kind.ROUNDED:
            return 0
        return _union(self._bits.get(table, 0) for table in symbol.table.split())

    def _choice_in(self, table: str) -> int:
        """Returns the flaw of the step to a table, unless that concerns only the values of some columns."""
        flaw = self._own.get(table)
        if flaw is None or (flaw.kind == "choice" and _causes(flaw) <= {Cause.ASSERTED, Cause.TOLERANCE}):
            return 0
        return self._bits[table]

    def _has_unknown_origin(self, rows: Rows) -> bool:
        def origins(symbol: Symbol) -> Iterable[Symbol]:
            if symbol.kind == Kind.ROWS and symbol.rows:
                return (symbol.rows.unit,)
            return (part for part in symbol.parts if part.kind in (Kind.ROWS, Kind.UNPROVEN))

        marks = (symbol for symbol in walk([rows.symbol], origins) if symbol.kind == Kind.UNPROVEN)
        flaws = (self._own.get(mark.table) for mark in marks if not mark.name)
        return any(flaw.kind != "choice" for flaw in flaws if flaw)

    @cached_property
    def _unplaced(self) -> dict[str, int]:
        """For each table, the earlier flaws that have left no mark. Nothing shows what they spare."""
        unplaced: dict[str, int] = {}
        for step in self._steps:
            inherited = _union(unplaced.get(table, 0) for table in step.inputs)
            for table in step.outputs:
                unplaced[table] = inherited
                if flaw := self._own.get(table):
                    rows, order, columns = self._reach_into(table)
                    marked = rows | _union(columns.values())
                    if _causes(flaw) <= {*_OF_ORDER, Cause.TIES}:
                        marked |= order
                    parts = _union(self._bits.get(part, 0) for part in step.outputs)
                    unplaced[table] |= 0 if marked & parts else self._bits[table]
        return unplaced

    @cached_property
    def _inexact(self) -> dict[Symbol, int]:
        """The values and conditions that a loose tolerance or an error without a limit leaves to the prover."""
        marks = dict(self._loosely_bounded())
        errors = self._errors
        results = [(table, step) for step in self._steps for table in step.outputs]
        bounds_of_all = (bound for table, _ in results for bound in errors.bounds_of(table).values())
        if not (errors.with_other_rows or any(map(is_unbounded, bounds_of_all))):
            return marks
        approximate = self._approximate_symbols()
        for table, step in results:
            relation = self.relations.of(table)
            bounds = errors.bounds_of(table)
            values = {name: relation.columns[name] for name in bounds if is_unbounded(bounds[name])}
            fresh = {
                name: value for name, value in values.items() if value in approximate and value not in marks
            }
            if fresh:
                marks |= dict.fromkeys(fresh.values(), self._added(_values_flaw(table, step, fresh)))
            if table in errors.with_other_rows or has_open_rows(errors, self._records, table):
                earlier = {
                    part for parent in step.inputs for part in _row_parts(self.relations.of(parent).rows)
                }
                if deciding := ({*_row_parts(relation.rows)} - earlier) & approximate:
                    flaw = Flaw(table, step, "rounding", chosen_rows(self.names[table]))
                    marks |= dict.fromkeys(deciding, self._added(flaw))
        return marks

    def _loosely_bounded(self) -> Iterator[tuple[Symbol, int]]:
        for table, flaw in self._own.items():
            if flaw.step.statement and Cause.TOLERANCE in _causes(flaw):
                columns = self.relations.of(table).columns
                for name, bound in flaw.step.statement.bounds(self._records).items():
                    if not bound.is_tight and name in columns:
                        yield columns[name], self._bits[table]

    def _approximate_symbols(self) -> set[Symbol]:
        """Returns the values that a step may round, the weights of trained models, and all that reads them."""
        approximate = set[Symbol]()
        roots: list[Symbol] = []
        for step in self._steps:
            rounded = step.statement.bounds(self._records) if step.statement else {}
            for table in step.outputs:
                rows, columns, _ = self.relations.of(table)
                approximate |= {
                    columns[name] for name in columns if name in rounded or step.kind == "trained"
                }
                roots += [rows.symbol, *columns.values()]
        for symbol in walk(roots, deciding_parts):
            if not approximate.isdisjoint(deciding_parts(symbol)):
                approximate.add(symbol)
        return approximate

    def _added(self, flaw: Flaw) -> int:
        self._flaws.append(flaw)
        return 1 << len(self._flaws) - 1


def _values_flaw(table: str, step: ProvenanceEdge, columns: Iterable[str]) -> Flaw:
    if step.kind == "trained":
        model = fence(step.names[table])
        cause = f"The proof of {model} does not limit how far its weights are from those of an exact fit."
        return Flaw(table, step, "unbounded", cause, opens_rows=False)
    return Flaw(table, step, "rounding", chosen_values(columns), opens_rows=False)


def _row_parts(rows: Rows) -> list[Symbol]:
    return [rows.unit, *rows.links, *rows.conditions]


def _causes(flaw: Flaw) -> set[Cause]:
    return {freedom.cause for freedom in flaw.step.freedoms}


def _union(sets: Iterable[int]) -> int:
    return reduce(or_, sets, 0)
