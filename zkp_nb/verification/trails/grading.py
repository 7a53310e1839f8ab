"""Grades trails. The reader's check, cards, the graph and the status of tracking all ask here.

A frame is *exact* if no flaw of a step reaches its rows, their order, or any of its columns.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property

from zkp_nb.circuits.freedom import Bound
from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.provenance import Table, Trace
from zkp_nb.verification.trails.flaws import Flaw, Grade, step_flaws, steps_of, worst_flaws
from zkp_nb.verification.trails.spreading import Spread, TableGrade
from zkp_nb.verification.trails.step_counts import Draw, count_steps, draw_of


@dataclass(frozen=True)
class TrailGrade:
    """How well some frames follow from their sources.

    Attributes:
        frames: in the order in which they were given.
        tables: all on the way to them, parents first.
        flaws: of the steps that are not exact, by the id of the table that each leads to.
        of_frames: by the id of each frame, the flaws that reach it.
        spread: tells the same of any other of its tables.
        bounds: by the id of each frame, how far its columns can be from their exact values.
        draws: by the id of each derived table.
    """

    frames: tuple[Table, ...]
    tables: tuple[Table, ...]
    flaws: Mapping[str, Flaw]
    of_frames: Mapping[str, TableGrade]
    spread: Spread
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

    @cached_property
    def reaching_flaws(self) -> list[Flaw]:
        """The flaws that reach a frame. Those that leave rows open come first."""
        flaws = {id(flaw): flaw for grade in self.of_frames.values() for flaw in grade.flaws}
        return sorted(flaws.values(), key=lambda flaw: not flaw.opens_rows)

    @property
    def first_flaw(self) -> Flaw | None:
        """The first flaw that reaches a frame, or else the first of all."""
        if not self.reaching_flaws:
            return next(iter(self.flaws.values()), None)
        flaw = self.reaching_flaws[0]
        # A table that only a proof needs has no cell, and no card.
        made = next(table for table in self.tables if any(step is flaw.step for step in table.steps))
        return flaw if any(table.id == flaw.table for table in self.tables) else flaw._replace(table=made.id)

    @property
    def unproven_columns(self) -> list[str]:
        """The columns of the frames that a flaw reaches."""
        return [*dict.fromkeys(name for grade in self.of_frames.values() for name in grade.columns)]

    @property
    def gap(self) -> str:
        """A sentence on what keeps a frame from being exact; "" if all are."""
        if not self.reaching_flaws:
            return ""
        flaw = self.reaching_flaws[0]
        if flaw.kind == "choice" and not flaw.opens_rows and self.unproven_columns:
            return unproven_sentence(self.unproven_columns)
        return flaw.sentence(self.spread.names)

    @property
    def grade(self) -> Grade:
        """The grade of the whole trail. An exact one may have a weak step whose unproven columns were dropped."""
        counts = self.counts
        if self.gap:
            return "asserted" if counts["asserted"] else "weak"
        return "proven" if counts.total() else "committed"


def unproven_sentence(columns: Sequence[str]) -> str:
    """Returns the sentence on some columns without a proof."""
    return f"No proof covers where {listed(map(fence, columns))} came from."


def grade_trail(trace: Trace, frames: Sequence[str], sources: Sequence[str]) -> TrailGrade:
    """Grades the way from some sources to some frames, given ids. Raises `ZkpError` if the trace lacks one."""
    answers = {frame: trace.derivation(frame, *sources) for frame in frames}
    tables = {table.id: table for answer in answers.values() for table in answer.tables}
    steps = steps_of(tables.values())
    facts = [fact for table in tables.values() for fact in table.facts]
    by_result = step_flaws(steps, facts, trace.records, trace.names)
    spread = Spread(trace, steps, facts, by_result)
    return TrailGrade(
        frames=tuple(tables[frame] for frame in frames),
        tables=tuple(tables.values()),
        flaws=worst_flaws(tables.values(), by_result),
        of_frames={frame: spread.grade_frame(frame, answer) for frame, answer in answers.items()},
        spread=spread,
        bounds={frame: answer.bounds for frame, answer in answers.items()},
        draws={table.id: draw_of(table, trace.records) for table in tables.values() if table.steps},
    )


def sources_of(trace: Trace, frames: Iterable[str], signed: Collection[str]) -> list[str]:
    """Returns the tables at which some frames begin, going no further back than a signed one. All are ids."""
    return [*dict.fromkeys(source for frame in frames for source in trace.roots(frame, *signed))]
