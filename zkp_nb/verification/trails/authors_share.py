"""What the author has typed into the tables of a trail: rows, numbers, and lists that single out rows."""

from __future__ import annotations

from collections.abc import Collection
from functools import cached_property
from typing import NamedTuple

from zkp_nb.verification.authors_numbers.plans import AuthorsPart
from zkp_nb.verification.flow.symbols import Kind
from zkp_nb.verification.provenance import Trace
from zkp_nb.verification.trails.grading import TrailGrade
from zkp_nb.verification.trails.routine import RoutineJudge
from zkp_nb.verification.trails.typed import authors_parts, typed_columns
from zkp_nb.verification.trails.typed_lists import TypedLists, list_limit


class Doubts(NamedTuple):
    """Whether the author's numbers, or the flaw of a step, reach what a figure reads."""

    is_typed: bool
    is_unproven: bool


class AuthorsShare:
    """Answers for the tables of one graded trail, given their ids."""

    def __init__(self, trace: Trace, grade: TrailGrade) -> None:
        self._trace, self.grade = trace, grade
        self._lists = TypedLists(
            {table.id: list_limit(table.rows) for table in grade.tables if not table.steps}
        )

    @cached_property
    def _parts(self) -> dict[str, AuthorsPart]:
        return authors_parts(self.grade.steps, self._trace.records)

    @cached_property
    def typed_rows(self) -> str:
        """The name of the first table into which typed rows enter, or ""."""
        # A typed row that is dropped again may have moved a mean or a rank meanwhile.
        for table, part in self._parts.items():
            if part.has_typed_rows or any(column.has_rows for column in part.columns.values()):
                return self._trace.names[table]
        return ""

    def columns_with_constants(self, table: str) -> tuple[str, ...]:
        """Returns the columns that a constant enters, other than a threshold, a power of ten or a library's."""
        return tuple(typed_columns(self._parts[table])) if table in self._parts else ()

    def typed_columns(self, table: str) -> tuple[str, ...]:
        """Returns the columns that hold the author's numbers: constants that are not routine, or a typed list."""
        with_constants = {*self.columns_with_constants(table)}
        return tuple(
            name
            for name, value in self.grade.spread.relations.of(table).columns.items()
            if self._lists.is_listed(value)
            or (name in with_constants and not self._judge.is_routine(name, value))
        )

    def lists_rows(self, table: str) -> bool:
        """Returns whether a typed list chooses the rows of a table."""
        rows = self.grade.spread.relations.of(table).rows
        return not rows.is_scalar and self._lists.is_listed(rows.symbol)

    def lists_order(self, table: str) -> bool:
        """Returns whether a typed list chooses the order of a table's rows."""
        order = self.grade.spread.relations.of(table).order
        keys = (part for key in order for part in (key.args if key.kind == Kind.CHOSEN else [key]))
        return self._trace.records[table].n_rows > 1 and any(self._lists.is_listed(key) for key in keys)

    def doubts_about(self, table: str, strings: Collection[str] = ()) -> Doubts:
        """Returns the doubts about a figure on a table. Unless its strings name columns, it is about whole rows."""
        names = {column.name for column in self._trace.records[table].data_columns}
        read = names.intersection(strings) or names
        grade = self.grade.of_frames.get(table) or self.grade.spread.grade(table)
        return Doubts(
            is_typed=self.lists_rows(table) or not read.isdisjoint(self.typed_columns(table)),
            is_unproven=bool(grade.rows) or not read.isdisjoint(grade.columns),
        )

    @cached_property
    def _judge(self) -> RoutineJudge:
        sources = (table for table in self.grade.tables if not table.steps)
        names = {column.name for source in sources for column in source.record.data_columns}
        retired = (step for step in self.grade.steps if step.statement and step.statement.is_legacy)
        values = (
            value
            for step in retired
            for table in step.outputs
            for value in self.grade.spread.relations.of(table).columns.values()
        )
        return RoutineJudge(names, {value for value in values if value.kind == Kind.COMPUTED})
