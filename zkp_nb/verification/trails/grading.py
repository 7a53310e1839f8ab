"""Grades steps and trails. The reader's check, cards, the graph and the status of tracking all ask here.

A step is *exact* if it leaves its prover no choice, *weak* if it is proven but leaves one, and *asserted* if it has no
proof. Two exact steps can add up to a choice: if the first may round a square root and the second tests it, the second
is weak. A frame is exact if no flaw of a step reaches its rows or any of its columns.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from typing import Literal, NamedTuple, TypeAlias

from zkp_nb.circuits.freedom import UNLIMITED, Bound
from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.statement import Records
from zkp_nb.circuits.wording import listed
from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.provenance import Answer, Table, Trace
from zkp_nb.verification.provenance.accumulation import Accumulation
from zkp_nb.verification.trails.step_counts import Draw, count_steps, draw_of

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
    kind: Literal["unproven", "grows", "choice", "rounding"]
    cause: str
    opens_rows: bool = True
    columns: tuple[str, ...] = ()

    @property
    def grade(self) -> Grade:
        """The grade of its step."""
        return "asserted" if self.kind == "unproven" else "weak"


@dataclass(frozen=True)
class TrailGrade:
    """How well some frames follow from their sources.

    Attributes:
        frames: in the order in which they were given.
        tables: all on the way to them, parents first.
        flaws: of the steps that are not exact, by the id of the table that each leads to.
        gap: a sentence on what keeps a frame from being exact; "" if all are.
        bounds: by the id of each frame, how far its columns can be from their exact values.
        draws: by the id of each derived table.
    """

    frames: tuple[Table, ...]
    tables: tuple[Table, ...]
    flaws: Mapping[str, Flaw]
    gap: str
    bounds: Mapping[str, Mapping[str, Bound]]
    draws: Mapping[str, Draw | None]

    @property
    def steps(self) -> list[ProvenanceEdge]:
        """All steps, parents first."""
        return steps_of(self.tables)

    @property
    def counts(self) -> Counter[str]:
        """The number of steps with each grade."""
        return count_steps(
            (self.of_step(table), self.draws[table.id]) for table in self.tables if table.steps
        )

    def of_step(self, table: Table) -> Grade:
        """Returns the grade of the step to a derived table."""
        return self.flaws[table.id].grade if table.id in self.flaws else "proven"

    @property
    def first_flaw(self) -> Flaw | None:
        """The first flaw that leaves rows open, or else the first of all."""
        flaws = [*self.flaws.values()]
        return next((flaw for flaw in flaws if flaw.opens_rows), flaws[0] if flaws else None)

    @property
    def grade(self) -> Grade:
        """The grade of the whole trail. An exact one may have a weak step whose unproven columns were dropped."""
        counts = self.counts
        if self.gap:
            return "asserted" if counts["asserted"] else "weak"
        return "proven" if counts.total() else "committed"


def grade_trail(trace: Trace, frames: Sequence[str], sources: Sequence[str]) -> TrailGrade:
    """Grades the way from some sources to some frames, given ids. Raises `ZkpError` if the trace lacks one."""
    answers = [trace.derivation(frame, *sources) for frame in frames]
    tables = {table.id: table for answer in answers for table in answer.tables}
    flaws = table_flaws(trace, [*tables.values()])
    gaps = (_gap(answer, flaws, trace.records) for answer in answers)
    return TrailGrade(
        frames=tuple(tables[frame] for frame in frames),
        tables=tuple(tables.values()),
        flaws=flaws,
        gap=next(filter(None, gaps), ""),
        bounds={frame: answer.bounds for frame, answer in zip(frames, answers, strict=True)},
        draws={table.id: draw_of(table, trace.records) for table in tables.values() if table.steps},
    )


def sources_of(trace: Trace, frames: Iterable[str], signed: Collection[str]) -> list[str]:
    """Returns the tables at which some frames begin, going no further back than a signed one. All are ids."""
    return [*dict.fromkeys(source for frame in frames for source in trace.roots(frame, *signed))]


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
        if not columns or any(_has_open_rows(with_rounding, records, parent) for parent in step.inputs):
            return None
        if _has_open_rows(with_rounding, records, table):
            return Flaw(table, step, "rounding", _chosen_rows(names[table]))
        if any(map(opened_by_rounding, step.inputs)):
            return None
        return Flaw(
            table, step, "rounding", _chosen_values(columns), opens_rows=False, columns=tuple(columns)
        )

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


def _gap(answer: Answer, flaws: Mapping[str, Flaw], records: Records) -> str:
    on_the_way = [(table, flaws[table.id]) for table in answer.tables if table.id in flaws]
    if answer.exact:
        return _rounding_gap(answer, records) if on_the_way else ""
    for table, flaw in on_the_way:
        step_to = f"The step to {fence(table.name)}"
        if flaw.kind == "unproven":
            return f"{step_to} is not proven. {flaw.cause}".strip()
        if flaw.kind == "grows":
            return f"{step_to} adds rows of unknown origin."
        if flaw.opens_rows:
            return f"{step_to} is weak. {flaw.cause}"
    columns = (column.name for column in answer.tables[-1].record.data_columns)
    unproven = [fence(name) for name in columns if name not in answer.unbroken]
    return f"No proof covers where {listed(unproven)} came from." if unproven else answer.sentence


def _rounding_gap(answer: Answer, records: Records) -> str:
    """Open rows are looked for in every table, since a later step could hide them by counting them."""
    facts = [fact for table in answer.tables for fact in table.facts]
    accumulation = Accumulation(steps_of(answer.tables), facts, records)
    for table in answer.tables:
        if _has_open_rows(accumulation, records, table.id):
            return _chosen_rows(table.name)
    columns = _open_columns(answer.bounds)
    return _chosen_values(columns) if columns else ""


def _open_columns(bounds: Mapping[str, Bound]) -> list[str]:
    return [name for name, bound in bounds.items() if bound == UNLIMITED]


def _has_open_rows(accumulation: Accumulation, records: Records, table: str) -> bool:
    """Open rows show as a table in which no column has a limited bound."""
    bounds = accumulation.bounds_of(table)
    return bool(bounds) and all(
        bounds.get(column.name) == UNLIMITED for column in records[table].data_columns
    )


def _chosen_rows(name: str) -> str:
    return f"Rounding errors may let the author choose the rows of {fence(name)}."


def _chosen_values(columns: Iterable[str]) -> str:
    return f"Rounding errors may let the author choose the values of {listed(map(fence, columns))}."


def steps_of(tables: Iterable[Table]) -> list[ProvenanceEdge]:
    """Returns the steps to some tables, in their order and each once."""
    return [*{id(step): step for table in tables for step in table.steps}.values()]
