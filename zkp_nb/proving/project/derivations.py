"""Turns code or hints into a plan that fits a table and may be public."""

from __future__ import annotations

from collections.abc import Callable, Container, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from decimal import Decimal
from functools import cached_property
from itertools import count
from typing import Final, Protocol

import pyarrow as pa

from zkp_nb.circuits.operations.building import fresh_name
from zkp_nb.circuits.statement import Statement
from zkp_nb.circuits.wording import quoted
from zkp_nb.errors import StatementError, StatementFalse, TableError
from zkp_nb.formats.plan.expressions import Column, Expr, Literal, Opaque, columns_of, distinct_nodes
from zkp_nb.formats.plan.lineage import find_opaque, lineage_of
from zkp_nb.formats.plan.operators import Named, Plan, Scan, names_of, tables_of, with_renamed_columns
from zkp_nb.formats.plan.shuffles import free_numbering_plan
from zkp_nb.frontends.symbolic import SPLIT_OF, Result
from zkp_nb.proving.bound_table import BoundTable, uncommitted
from zkp_nb.proving.claim import Claim, resolved
from zkp_nb.proving.disclosure.gate import Gate
from zkp_nb.proving.disclosure.provenance import Masked, Provenance
from zkp_nb.proving.disclosure.ranks import with_ranked_codes
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.planner.composition import Composition
from zkp_nb.proving.planner.fitting import Planned
from zkp_nb.proving.planner.hints import completed, composed
from zkp_nb.proving.planner.rewriting import (
    column_names,
    pruned,
    with_constants_from,
    with_ranked_flags,
    with_sorted_lists,
)
from zkp_nb.proving.planner.search import Fit, Search
from zkp_nb.proving.planner.selection import filter_of, is_composite
from zkp_nb.proving.planner.sources import ClassSizes
from zkp_nb.proving.project.committed_tables import VariableAt
from zkp_nb.table import Table, from_frame
from zkp_nb.table.hidden_names import is_hidden
from zkp_nb.util.interruption import interruptible
from zkp_nb.util.reasons import Reason, as_reason

MAX_CONSTANTS: Final = 64
"""Private constants of one step."""

_CONSTANTS: Final = ": constants"

_MAX_PARENTS: Final = 4
"""Parents to which hints are applied."""


@dataclass(frozen=True)
class Reading:
    """What some code computes.

    Attributes:
        result: a whole plan is proven as it is, or not at all.
        computed: it may have constants that do not follow from the code's literals.
        codes: constants that are private even if the code has the same number as a literal.
        places: constants that are public where they only meet a rank; see `Context`.
        disclosed: constants of published models.
        masked: see `Provenance`.
        weakness: why its plan leaves the prover a choice, if the front end knows.
    """

    result: Result | Plan
    computed: bool = True
    codes: frozenset[Expr] = frozenset()
    places: frozenset[Expr] = frozenset()
    disclosed: frozenset[Expr] = frozenset()
    masked: Masked | None = None
    weakness: str = ""

    def is_whole(self, tables: Mapping[str, BoundTable], width: int) -> bool:
        """Whether a frame of so many columns depends on no opaque expression. Unknown row labels are often unused."""
        result = self.result
        if isinstance(result, Result):
            # An unnamed index of row numbers is not committed.
            levels = (level for level in result.columns[width:] if level.name != "index")
            columns = [*result.columns[:width], *levels]
            needed = columns_of(*(column.expr for column in columns), *(key.expr for key in result.order))
            schemas = {name: table.data_names for name, table in tables.items()}
            parts = [pruned(result.plan, needed, schemas), *columns, *result.order]
        else:
            parts = [result]
        return not any(isinstance(node, Opaque) for node in distinct_nodes(parts))


class _Private(Exception):
    """A plan would publish a private value. It ends a search, which would go on to a weaker plan after other errors."""


class Inputs:
    """The tables that readings scan, by their names in the plan."""

    def __init__(
        self,
        bound: Callable[[str], BoundTable],
        like: BoundTable,
        read: Callable[[object], Table] = from_frame,
        published: Container[str] = (),
    ) -> None:
        self._bound, self._like, self._read = bound, like, read
        self.published = published
        """The models that claims have disclosed."""
        self.is_for_later = False
        """The plan will be proven only when the user asks for it, whatever that costs."""
        self.written = Written()
        self.held: Callable[[], Mapping[VariableAt, str]] = dict
        """Gives the dataset of every variable, not only those of the step's parents."""
        self.tables: dict[str, BoundTable] = {}
        self.class_sizes = ClassSizes(self.tables, are_public=False)
        self.new: dict[Table, object] = {}
        """The frames that are committed only if the plan that scans them is proven, by their tables."""

    def add_dataset(self, dataset_id: str, name: str = "") -> tuple[str, BoundTable]:
        """A committed table and its name, which is by default that of its dataset."""
        table = self._bound(dataset_id)
        known = (it for it, each in self.tables.items() if each.dataset_id == table.dataset_id)
        name = name or next(known, "") or self._unused_name(table.name)
        self.tables[name] = table
        return name, table

    def add_frame(self, frame: object, name: str) -> tuple[str, BoundTable]:
        """A frame that is not committed yet, and its name. Each reading of the code adds it again."""
        table = self.bind_frame(frame, name)
        earlier = (it for it in self.tables.values() if it.table in self.new)
        table = next((it for it in earlier if it.table.digest == table.table.digest), table)
        self.tables[table.name] = table
        return table.name, table

    def bind_frame(self, frame: object, name: str) -> BoundTable:
        """As `add_frame`, for one candidate plan: its name stays free."""
        table = self._read(frame)
        self.new[table] = frame
        return uncommitted(table, self._unused_name(name), self._like)

    def split_source_name(self, table: Table) -> str:
        """For the new table of a chosen split's places, the name of the table that is split; otherwise ""."""
        return str(getattr(self.new.get(table), "attrs", {}).get(SPLIT_OF, ""))

    def _unused_name(self, name: str) -> str:
        return name if name not in self.tables else f"{name} {len(self.tables) + 1}"


class Derivation(Protocol):
    """How code says that a frame was derived. Like every hint, it is checked against the data."""

    def readings(self, inputs: Inputs) -> Sequence[Reading]:
        """The possible readings, the most likely first.

        Raises:
            StatementError: there is none.
        """


@dataclass(frozen=True)
class FromHints:
    """The derivation that hints describe together.

    Attributes:
        frame: the subject's table, with the real names of hidden columns.
        computed: as in `Reading`.
        completes: a group-by or a join that no hint names comes last.
    """

    hints: Sequence[Claim]
    subject: BoundTable
    frame: Table
    computed: bool
    completes: bool = False

    def readings(self, inputs: Inputs) -> list[Reading]:
        """See `Derivation`."""
        names = self.frame.names

        def scan_dataset(dataset_id: str) -> Composition:
            name, parent = inputs.add_dataset(dataset_id)
            position = fresh_name("row", [*parent.table.names, *names])
            columns = {column: Column(name=column) for column in parent.table.names}
            rows = Scan(table=name, position=position)
            return Composition(parent, rows, columns, (Column(name=position),), names, scan)

        def scan(frame: object) -> Composition:
            return scan_dataset(resolved(self.subject, frame).dataset_id)

        def fits(result: Result) -> bool:
            with suppress(StatementError, TableError):
                table = self.frame.select(column.name for column in result.columns)
                Search(replace(result, order=()), inputs.tables, table, partial=False).run()
                return True
            return False

        parents = sorted(self.subject.parents, key=lambda parent: len({*names} - {*parent.table.names}))
        starts = [scan_dataset(parent.dataset_id) for parent in parents[:_MAX_PARENTS]]
        results: list[Result] = []
        for rows in starts:
            others = [other for other in starts if other is not rows]
            results += (
                completed(self.hints, rows, others, fits) if self.completes else composed(self.hints, rows)
            )
        return [Reading(result, self.computed) for result in results]


class Planning:
    """The search for a plan of one step.

    Attributes:
        why: the reason why none was found, or "".
        needs_constants: a plan was refused because its private constants were not allowed a table.
        earlier: the steps that make intermediate tables of the latest `statement`.
    """

    def __init__(self, derivation: Derivation, inputs: Inputs, gate: Gate, written: Written) -> None:
        self._derivation, self.inputs, self._gate, self.written = derivation, inputs, gate, written
        inputs.class_sizes.are_public = "class-sizes" in gate.policy.publish
        inputs.written = written
        self.why, self.needs_constants = "", False
        self._unproven = ""
        self.earlier: list[Statement] = []
        self._outcomes: dict[tuple[int, Table, Plan], Planned | StatementError] = {}

    @cached_property
    @interruptible
    def readings(self) -> Sequence[Reading]:
        """What the front end read."""
        try:
            return self._derivation.readings(self.inputs)
        except (StatementError, TableError) as error:
            self.why = error.what
            return ()

    @cached_property
    @interruptible
    def _provenances(self) -> dict[int, Provenance]:
        """By the `id` of each reading."""
        readings, tables = self.readings, self.inputs.tables
        public = {*tables, *(name for bound in tables.values() for name in bound.table.names)}
        return {
            id(reading): Provenance(
                reading.result, reading.masked, self.written, public, self._gate.label_lists
            )
            for reading in readings
        }

    def __contains__(self, name: object) -> bool:
        """Whether the code makes a column of this name, whatever the data."""
        return any(name in provenance for provenance in self._provenances.values())

    @cached_property
    def filter_hints(self) -> list[Claim]:
        """The readings that only filter a table, as hints for the search."""
        claims = (filter_of(reading.result, self.written.__contains__) for reading in self.readings)
        return [claim for claim in claims if claim]

    @property
    def is_composite(self) -> bool:
        """Whether each reading has more operations than the search can find."""
        return all(is_composite(reading.result) for reading in self.readings)

    @property
    def weakness(self) -> str:
        """Why the code gave no exact plan, if that is known."""
        return self._unproven or (self.readings[0].weakness if self.readings else "") or self.why

    @property
    def has_known_rows(self) -> bool:
        """Whether a reading says which rows the result has. That is not checked against the data."""
        for reading in self.readings:
            schemas = {name: bound.data_names for name, bound in self.inputs.tables.items()}
            plan = reading.result.plan if isinstance(reading.result, Result) else reading.result
            with suppress(StatementError, RecursionError):
                if not find_opaque(lineage_of(plan, schemas).rows):
                    return True
        return False

    def make_computed_columns_opaque(self, reason: str) -> None:
        """Reduces the readings to the rows and the copied columns, for a plan that was too large."""
        copies = {Column(name=name) for bound in self.inputs.tables.values() for name in bound.table.names}
        kept = []
        for reading in self.readings:
            if isinstance(result := reading.result, Result):
                columns = tuple(
                    column if column.expr in copies else Named(name=column.name, expr=Opaque(reason=reason))
                    for column in result.columns
                )
                if columns != result.columns:
                    kept.append(replace(reading, result=replace(result, columns=columns)))
                    self._provenances[id(kept[-1])] = self._provenances[id(reading)]
        self.readings = kept

    @interruptible
    def fit(
        self, table: Table, name: str = "", names: Mapping[str, str] | None = None, *, partial: bool = False
    ) -> Fit | None:
        """A plan whose result the table is.

        Args:
            name: of the table. If it is given, private constants may become a table that is named after it.
            names: as in `Search`.
            partial: columns may be left unproven.
        """
        for reading in self.readings:
            try:
                return self._fit_reading(reading, table, name, names, partial)
            except _Private as error:
                self.why = str(error)
            except StatementFalse:
                self.why = "The translation of its code gives other rows, so some part of that code is not supported."
            except (StatementError, TableError) as error:
                self.why = error.what
            except RecursionError:
                self.why = "The step has too many operations for one plan. Assign a part of it to a variable."
        return None

    def statement(
        self, fit: Fit, subject: BoundTable, commit: Callable[[object, str], BoundTable]
    ) -> Statement | None:
        """The statement of a fit; None if it does not fit a receipt.

        Args:
            commit: commits a frame under a name.
        """

        def commit_if_new(name: str, tried: BoundTable) -> BoundTable:
            if tried.table not in self.inputs.new:
                return tried
            frame = self.inputs.new[tried.table]
            if self.inputs.split_source_name(tried.table):
                bound, numbering = self.commit_split_numbering(name, subject)
                self.earlier.append(numbering)
            else:
                bound = commit(frame, name)
            # The evaluation is cached by table object.
            is_same = bound.table.schema_json() == tried.table.schema_json()
            return replace(bound, table=tried.table) if is_same else bound

        self.earlier = []
        tables = {name: commit_if_new(name, tried) for name, tried in fit.planned.tables.items()}
        notes = [f"Column {quoted(name)} is not proven. {why}" for name, why in fit.unproven.items()]
        for name, why in [*fit.unproven.items()][:1]:
            reason = as_reason(why)
            self._unproven = Reason(f"Column {quoted(name)} is not proven. {reason.cause}", reason.rewrite)
        notes += [
            f"Constants that you did not write as literals were kept private, in the table {quoted(name)}."
            for name in tables
            if name.endswith(_CONSTANTS)
        ]
        try:
            return self._gate.state_plan(replace(fit.planned, tables=tables), subject, self.written, notes)
        except StatementError as error:
            self.why = error.what
            return None

    def public_plan(self, planned: Planned, reading: Reading, table: Table) -> Planned:
        """The public form of a further plan that a reading gives, about a table.

        Raises:
            StatementError: it has none without a table of constants.
        """
        try:
            # What is independent of the data in the reading's own plan need not be so in this one.
            return self._hide_private(
                planned, reading, table, "", Provenance(planned.plan, None, self.written, ())
            )
        except _Private as error:
            raise StatementError(str(error)) from None

    def commit_split_numbering(self, name: str, subject: BoundTable) -> tuple[BoundTable, Statement]:
        """Commits the places of a chosen split, and states that they number the rows of its source."""
        assert subject.commit
        places = self.inputs.tables[name].table
        source = self.inputs.split_source_name(places)
        bound, table = (
            replace(subject.commit(places, name), commit=subject.commit),
            self.inputs.tables[source],
        )
        position = fresh_name(
            "row", [*table.table.names, *(it.removesuffix(" place") for it in table.table.names)]
        )
        return bound, Planned(free_numbering_plan(source, position), {source: table}).statement(bound)

    def _fit_reading(
        self, reading: Reading, table: Table, name: str, names: Mapping[str, str] | None, partial: bool
    ) -> Fit:
        def fit_cached(planned: Planned, table: Table) -> Planned:
            """Evaluates only the public form of a candidate, and only once for a step."""
            key, independent = (id(reading), table, planned.plan), self._provenances[id(reading)]
            if key not in self._outcomes:
                try:
                    self._outcomes[key] = self._hide_private(
                        planned, reading, table, name, independent
                    ).fitted(table)
                except StatementError as error:
                    self._outcomes[key] = _without_traceback(error)
            if isinstance(outcome := self._outcomes[key], StatementError):
                raise outcome
            return outcome

        result, tables = reading.result, self.inputs.tables
        if isinstance(result, Result):
            fit = Search(result, tables, table, partial=partial, names=names, fitted=fit_cached).run()
            return replace(fit, planned=replace(fit.planned, bound_formulas=result.bound_formulas))
        return Fit(fit_cached(Planned(result, {it: tables[it] for it in tables_of(result)}), table))

    def _hide_private(
        self, planned: Planned, reading: Reading, table: Table, name: str, independent: Provenance
    ) -> Planned:
        """The plan, without private names, and with ranks or a table of their own in place of private constants.

        Raises:
            StatementError: as `Gate.check_arguments`.
        """
        # The code sees the real names of hidden columns, and can make constants of them.
        sees_hidden = any(is_hidden(it) for bound in planned.tables.values() for it in bound.table.names)
        computed = reading.computed or sees_hidden or self.written.outside or not self.written.known
        if computed:
            self._gate.check_arguments(planned, self.written, independent)
        # The names of the result are public already, and those in between have no meaning.
        if names := self._gate.private_names(planned, self.written, independent) - {*table.names}:
            free = (f"column {number}" for number in count(1) if f"column {number}" not in planned.names)
            defined = (it for it in dict.fromkeys(column_names(planned.plan)) if it in names)
            planned = replace(
                planned, plan=with_renamed_columns(planned.plan, dict(zip(defined, free, strict=False)))
            )
        private = self._gate.private_literals(
            planned, self.written, computed=computed, codes=reading.codes, places=reading.places
        )
        private = [
            literal
            for literal in private
            if literal in reading.codes or not (literal in reading.disclosed or literal in independent)
        ]
        if computed:
            planned = replace(planned, plan=with_sorted_lists(planned.plan, self.written.__contains__))
        if not private:
            return planned
        schemas = {name: bound.data_names for name, bound in planned.tables.items()}
        ranked = replace(planned, plan=with_ranked_codes(planned.plan, private, schemas))
        if self.written.spreads:
            ranked = replace(ranked, plan=with_ranked_flags(ranked.plan, private, schemas))
        with suppress(StatementError):
            if {*private}.isdisjoint(ranked.literals):
                return ranked.fitted(table)
        if not name or len(private) > MAX_CONSTANTS:
            self.needs_constants = True
            raise _Private("The statement that proves this step would publish a private cell value.")
        columns = {each: f"constant {number}" for number, each in enumerate(private, 1)}
        frame = pa.table({column: [_python_value(each)] for each, column in columns.items()})
        constants = self.inputs.bind_frame(frame, name[:150] + _CONSTANTS)
        tables = {**planned.tables, constants.name: constants}
        schemas = {it: each.data_names for it, each in tables.items()}
        plan = with_constants_from(planned.plan, constants.name, columns, schemas)
        names_of(plan, schemas)
        return Planned(plan, tables)


def _without_traceback(error: StatementError) -> StatementError:
    """The error without its frames, which hold the cells of a whole evaluation."""
    error.__context__ = error.__cause__ = None
    return error.with_traceback(None)


def _python_value(literal: Literal) -> object:
    value = literal.as_python()
    return float(value) if isinstance(value, Decimal) else value
