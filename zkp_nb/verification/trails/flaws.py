"""Finds what keeps each step from being exact.

A step is *exact* if it leaves its prover no choice, *weak* if it is proven but leaves one, and *asserted* if it has no
proof. Two exact steps can add up to a choice: if the first may round a square root and the second tests it, the second
is weak.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from functools import cache
from typing import Literal, NamedTuple, TypeAlias

from zkp_nb.circuits.freedom import UNLIMITED, Bound
from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.statement import Records
from zkp_nb.circuits.wording import listed
from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.provenance import Table, Trace
from zkp_nb.verification.provenance.accumulation import Accumulation

Grade: TypeAlias = Literal["committed", "proven", "weak", "asserted"]
"""A source is "committed", and "proven" means exact."""


class Flaw(NamedTuple):
    """What keeps one step from being exact.

    Attributes:
        table: the id of the step's result.
        cause: in sentences. It is empty if the step has no proof at all.
        opens_rows: it leaves the rows open, and not only the values of some columns.
        columns: those that rounding leaves open, if it leaves the rows as they are.
    """

    table: str
    step: ProvenanceEdge
    kind: Literal["unproven", "grows", "choice", "rounding", "unbounded"]
    cause: str
    opens_rows: bool = True
    columns: tuple[str, ...] = ()

    @property
    def grade(self) -> Grade:
        """The grade of its step."""
        return "asserted" if self.kind == "unproven" else "weak"

    def sentence(self, names: Mapping[str, str]) -> str:
        """Returns what it leaves to the author, given the names of the tables."""
        step_to = f"The step to {fence(names[self.table])}"
        if self.kind == "unproven":
            return f"{step_to} is not proven. {self.cause}".strip()
        if self.kind == "grows":
            return f"{step_to} adds rows of unknown origin."
        if self.kind == "choice" and self.opens_rows:
            return f"{step_to} is weak. {self.cause}"
        return self.cause


def table_flaws(trace: Trace, tables: Sequence[Table]) -> dict[str, Flaw]:
    """Returns the flaw of the step to each table that has one, by id. The tables must be given parents first."""
    facts = [fact for table in tables for fact in table.facts]
    return worst_flaws(tables, step_flaws(steps_of(tables), facts, trace.records, trace.names))


def worst_flaws(tables: Iterable[Table], by_result: Mapping[str, Flaw]) -> dict[str, Flaw]:
    """Returns the worst of the `step_flaws` between each table and its parents, by the id of the table."""
    flaws = {}
    for table in tables:
        # The steps before a table's last one make tables that only a proof needs.
        between = [output for step in table.steps[:-1] for output in step.outputs]
        candidates = [by_result[result] for result in (*between, table.id) if result in by_result]
        if candidates:
            worst = min(candidates, key=lambda flaw: (flaw.grade != "asserted", not flaw.opens_rows))
            flaws[table.id] = worst._replace(table=table.id)
    return flaws


def step_flaws(
    steps: Sequence[ProvenanceEdge],
    facts: Sequence[ProvenanceEdge],
    records: Records,
    names: Mapping[str, str],
) -> dict[str, Flaw]:
    """Returns the flaw of each step that is not exact, by the id of each of its results.

    Args:
        steps: the origins of an `Order`, parents first.
    """
    with_rounding = Accumulation(steps, facts, records)
    without_rounding = cache(lambda: Accumulation(steps, facts, records, tolerances=False))

    def opened_by_rounding(table: str) -> list[str]:
        open_columns = _open_columns(with_rounding.bounds_of(table))
        return [name for name in open_columns if name not in without_rounding().bounds_of(table)]

    def rounding_flaw(table: str, step: ProvenanceEdge) -> Flaw | None:
        """Only the first step that leaves rows or values to the author is at fault."""
        columns = opened_by_rounding(table)
        if not columns or any(has_open_rows(with_rounding, records, parent) for parent in step.inputs):
            return None
        if has_open_rows(with_rounding, records, table):
            return Flaw(table, step, "rounding", chosen_rows(names[table]))
        if any(map(opened_by_rounding, step.inputs)):
            return None
        return Flaw(table, step, "rounding", chosen_values(columns), opens_rows=False, columns=tuple(columns))

    flaws = (_own_flaw(table, step) or rounding_flaw(table, step) for step in steps for table in step.outputs)
    return {flaw.table: flaw for flaw in flaws if flaw}


def _own_flaw(table: str, step: ProvenanceEdge) -> Flaw | None:
    if not step.proven:
        return Flaw(table, step, "unproven", step.doubt)
    if step.grows:
        return Flaw(table, step, "grows", "It adds rows of unknown origin.")
    if step.weakness:
        return Flaw(table, step, "choice", step.weakness, opens_rows=step.open_rows)
    return None


def _open_columns(bounds: Mapping[str, Bound]) -> list[str]:
    return [name for name, bound in bounds.items() if bound == UNLIMITED]


def has_open_rows(accumulation: Accumulation, records: Records, table: str) -> bool:
    """Returns whether rounding may decide the rows of a table. Then none of its columns has a limited bound."""
    bounds = accumulation.bounds_of(table)
    return bool(bounds) and all(
        bounds.get(column.name) == UNLIMITED for column in records[table].data_columns
    )


def chosen_rows(name: str) -> str:
    """Returns the cause of a flaw by which rounding decides the rows of a table."""
    return f"Rounding errors may let the author choose the rows of {fence(name)}."


def chosen_values(columns: Iterable[str]) -> str:
    """Returns the cause of a flaw by which rounding decides the values of some columns."""
    return f"Rounding errors may let the author choose the values of {listed(map(fence, columns))}."


def steps_of(tables: Iterable[Table]) -> list[ProvenanceEdge]:
    """Returns the steps to some tables, in their order and each once."""
    return [*{id(step): step for table in tables for step in table.steps}.values()]
