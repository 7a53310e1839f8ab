"""Turns what a front end has read in code into a plan that may be public."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from decimal import Decimal
from functools import cached_property
from typing import Any, Final, Protocol

import pyarrow as pa

from zkp_nb.disclosure.gate import Gate
from zkp_nb.disclosure.written import Written
from zkp_nb.errors import StatementError, StatementFalse, TableError
from zkp_nb.frontends.symbolic import Result
from zkp_nb.plan.expressions import Expr, Literal, Unsupported, columns_of
from zkp_nb.plan.operators import Aggregate, Plan, Scan, names_of, operators_of, tables_of
from zkp_nb.planner.fitting import Planned
from zkp_nb.planner.rewriting import with_constants_from, with_sorted_lists
from zkp_nb.planner.search import Fit, Search
from zkp_nb.planner.selection import selected
from zkp_nb.statements import Claim
from zkp_nb.statements.bound_table import BoundTable, uncommitted
from zkp_nb.statements.statement import Statement
from zkp_nb.statements.wording import quoted
from zkp_nb.table import Table, from_frame

MAX_CONSTANTS: Final = 64
"""Private constants of one step."""

_CONSTANTS: Final = ": constants"

LARGE: Final = 2**16
"""Rows of an input from which on the cost of a proof counts."""


@dataclass(frozen=True)
class Reading:
    """What some code computes.

    Attributes:
        result: a whole plan is proven as it is, or not at all.
        computed: it may have constants that do not follow from the code's literals.
        codes: constants that are private even if the code has the same number as a literal.
        places: constants that are public where they only meet a rank; see `Context`.
    """

    result: Result | Plan
    computed: bool = True
    codes: frozenset[Expr] = frozenset()
    places: frozenset[Expr] = frozenset()


class Inputs:
    """The tables that readings scan, by their names in the plan."""

    def __init__(self, bound: Callable[[str], BoundTable], like: BoundTable) -> None:
        self._bound, self._like = bound, like
        self.tables: dict[str, BoundTable] = {}
        self.new: dict[str, object] = {}
        """The frames that are committed only if the plan that scans them is proven."""

    def committed(self, dataset_id: str, name: str = "") -> tuple[str, BoundTable]:
        """A committed table and its name, which is by default that of its dataset."""
        table = self._bound(dataset_id)
        known = (it for it, each in self.tables.items() if each.dataset_id == dataset_id)
        name = name or next(known, "") or self._free(table.name)
        self.tables[name] = table
        return name, table

    def added(self, frame: object, name: str) -> tuple[str, BoundTable]:
        """A frame that is not committed yet, and its name."""
        name = self._free(name)
        self.tables[name], self.new[name] = uncommitted(from_frame(frame), name, self._like), frame
        return name, self.tables[name]

    def _free(self, name: str) -> str:
        return name if name not in self.tables else f"{name} {len(self.tables) + 1}"


class Derivation(Protocol):
    """How code says that a frame was derived. Like every hint, it is checked against the data."""

    def readings(self, inputs: Inputs) -> Sequence[Reading]:
        """The possible readings, the most likely first.

        Raises:
            StatementError: there is none.
        """


class Planning:
    """The search for a plan of one step.

    Attributes:
        why: the reason why none was found, or "".
    """

    def __init__(self, derivation: Derivation, inputs: Inputs, gate: Gate, written: Written) -> None:
        self._derivation, self._inputs, self._gate, self._written = derivation, inputs, gate, written
        self.why = ""

    @cached_property
    def readings(self) -> Sequence[Reading]:
        """What the front end read."""
        try:
            return self._derivation.readings(self._inputs)
        except (StatementError, TableError) as error:
            self.why = error.what
            return ()

    @cached_property
    def hints(self) -> list[Claim]:
        """Claims of the catalogue that may prove the step on their own."""
        found = []
        for result in (each.result for each in self.readings):
            if not isinstance(result, Result):
                found += selected(result)
            elif not self._sorts(result):
                found += selected(result.plan, result.columns)
        return found

    @property
    def is_large(self) -> bool:
        """Whether a statement of the catalogue is worth a search: it is faster, but does not prove the row order."""
        unsorted = (isinstance(it.result, Result) and not self._sorts(it.result) for it in self.readings)
        return all(unsorted) and any(each.table.n_rows >= LARGE for each in self._inputs.tables.values())

    def _sorts(self, result: Result) -> bool:
        """Whether the code orders the rows by values, other than by the keys of groups."""
        operators = [*operators_of(result.plan)]
        natural = {each.position for each in operators if isinstance(each, Scan)}
        natural |= {key.name for each in operators if isinstance(each, Aggregate) for key in each.keys}
        return any(key.descending or not columns_of(key.expr) <= natural for key in result.order)

    def fit(self, table: Table, name: str, *, partial: bool) -> Fit | None:
        """A plan whose result the table is.

        Args:
            name: of the table.
            partial: columns may be left unproven, and private constants may become a table of their own.
        """
        for reading in self.readings:
            try:
                return self._public(self._search(reading, table, partial), reading, name, partial)
            except StatementFalse:
                self.why = "Its rows are not those that the code gives from the committed tables."
            except (StatementError, TableError) as error:
                self.why = error.what
            except RecursionError:
                self.why = "The step has too many operations for one plan. Assign a part of it to a variable."
        return None

    def statement(
        self, fit: Fit, subject: BoundTable, commit: Callable[[Any, str], BoundTable]
    ) -> Statement | None:
        """The statement of a fit; None if it does not fit a receipt.

        Args:
            commit: commits a frame under a name.
        """
        new = self._inputs.new
        tables = {
            name: commit(new[name], name) if name in new else it for name, it in fit.planned.tables.items()
        }
        notes = [f"Column {quoted(name)} is not proven. {why}" for name, why in fit.unproven.items()]
        notes += [
            f"Constants that you did not write as literals were kept private, in the table {quoted(name)}."
            for name in tables
            if name.endswith(_CONSTANTS)
        ]
        try:
            return self._gate.state_plan(replace(fit.planned, tables=tables), subject, self._written, notes)
        except StatementError as error:
            self.why = error.what
            return None

    def _search(self, reading: Reading, table: Table, partial: bool) -> Fit:
        def check(planned: Planned) -> None:
            if self._is_computed(reading):
                self._gate.check_arguments(planned, self._written)

        result, tables = reading.result, self._inputs.tables
        if isinstance(result, Result):
            return Search(result, tables, table, partial=partial, check=check).run()
        planned = Planned(result, {name: tables[name] for name in tables_of(result)})
        check(planned)
        return Fit(planned, planned.fitted(table))

    def _is_computed(self, reading: Reading) -> bool:
        return reading.computed or self._written.outside or not self._written.known

    def _public(self, fit: Fit, reading: Reading, name: str, partial: bool) -> Fit:
        """The fit, with its private constants in a table of their own."""
        if self._gate.names_private_values(fit.planned, self._written):
            raise Unsupported("Some columns are named after private cell values, which a plan would publish.")
        computed = self._is_computed(reading)
        private = self._gate.private_literals(
            fit.planned, self._written, computed=computed, codes=reading.codes, places=reading.places
        )
        if computed:
            fit = replace(
                fit,
                planned=replace(
                    fit.planned, plan=with_sorted_lists(fit.planned.plan, self._written.__contains__)
                ),
            )
        if not private:
            return fit
        if not partial or len(private) > MAX_CONSTANTS:
            raise Unsupported("The statement that proves this step would publish a private cell value.")
        columns = {each: f"constant {number}" for number, each in enumerate(private, 1)}
        frame = pa.table({column: [_value(each)] for each, column in columns.items()})
        table, constants = self._inputs.added(frame, name[:150] + _CONSTANTS)
        tables = {**fit.planned.tables, table: constants}
        schemas = {it: each.table.names for it, each in tables.items()}
        plan = with_constants_from(fit.planned.plan, table, columns, schemas)
        names_of(plan, schemas)
        planned = Planned(plan, tables)
        return Fit(planned, planned.fitted(fit.table), fit.unproven)


def _value(literal: Literal) -> object:
    value = literal.as_python()
    return float(value) if isinstance(value, Decimal) else value
