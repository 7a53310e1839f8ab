"""The fact `changes`: how many rows of a table are added, removed and changed since an earlier version.

Its plan returns the new table itself, under one condition. That requires both keys to be unique and present, and the
inner join of the two tables to have the stated counts. With unique keys, the rows without a partner follow from those.
"""

from __future__ import annotations

from collections.abc import Container, Sequence
from typing import Annotated, ClassVar, Literal

from pydantic import Field

from zkp_nb.circuits.expressions.columns import Name, Names, get_columns
from zkp_nb.circuits.operations.building import projection
from zkp_nb.circuits.operations.operation import Operation, register, table_name
from zkp_nb.circuits.programs.sources import Source, SourceColumn
from zkp_nb.circuits.statement import DocumentModel, FormatVersion
from zkp_nb.circuits.wording import count_of, listed, quoted
from zkp_nb.errors import StatementError
from zkp_nb.formats.plan import expressions
from zkp_nb.formats.plan.expressions import NULL, TRUE, Column, Expr, all_of, call
from zkp_nb.formats.plan.operators import Aggregate, Filter, Join, Measure, Named, Plan, Project, Scan

_Count = Annotated[int, Field(ge=0, le=2**53 - 1)]


class ColumnChanges(DocumentModel):
    """The number of rows with a key in both tables whose values of one column differ."""

    column: Name
    changed: _Count


class Uncompared(DocumentModel):
    """A column of the old table whose values cannot be shown to be the same."""

    column: Name
    cause: Literal["dropped", "retyped", "rounded"]


def why_uncompared(old: SourceColumn, new: Source) -> Uncompared | None:
    """Returns why a column of the old table cannot be compared with its namesake; None if it can."""
    if old.name not in new.names:
        return Uncompared(column=old.name, cause="dropped")
    namesake = new.column(old.name)
    if old.type.rounded or namesake.type.rounded:
        return Uncompared(column=old.name, cause="rounded")
    are_packed = old.type.words and namesake.type.words  # Their widths follow from the longest text.
    if old.family != namesake.family and not are_packed:
        return Uncompared(column=old.name, cause="retyped")
    return None


def split_columns(new: Source, old: Source, on: Sequence[str]) -> tuple[list[str], tuple[Uncompared, ...]]:
    """Returns the old table's columns, apart from the key, that can be compared, and those that cannot.

    Raises:
        StatementError: the keys cannot be compared.
    """
    get_columns(new, on)
    for key in get_columns(old, on):
        if fault := why_uncompared(key, new):
            raise StatementError(
                f"The key {quoted(key.name)} is {fault.cause}, so the rows cannot be matched.",
                todo="Give it the same exact type in both tables.",
            )
    causes = {name: why_uncompared(old.column(name), new) for name in old.names if name not in on}
    compared = [name for name, cause in causes.items() if cause is None]
    return compared, tuple(cause for cause in causes.values() if cause)


@register
class Changes(Operation):
    """How the first input differs from the second. Its output is the first input itself, so it is a fact.

    Attributes:
        on: the key, which is unique and has no null in either table.
        changed: the rows with a key in both that differ in a column of the old table. Nulls equal each other.
            If any column is `uncompared`, these are all rows with a key in both.
    """

    kind: ClassVar[str] = "changes"
    input_counts: ClassVar[Container[int]] = (2,)
    result_fields: ClassVar[tuple[str, ...]] = ("added", "removed", "changed", "by_column")
    format_version: ClassVar[FormatVersion] = 12

    on: Names
    uncompared: tuple[Uncompared, ...]
    added: _Count
    removed: _Count
    changed: _Count
    by_column: tuple[ColumnChanges, ...]

    def plan(self, inputs: Sequence[Source], output: Source) -> Plan:
        new, old = inputs
        compared, uncompared = split_columns(new, old, self.on)
        in_both = new.record.n_rows - self.added
        fits_records = (
            output.dataset == new.dataset
            and uncompared == self.uncompared
            and compared == [counted.column for counted in self.by_column]
            and in_both == old.record.n_rows - self.removed
            and (self.changed == in_both or not uncompared)
        )
        if not fits_records:
            raise StatementError("The counts or columns of the changes do not fit their tables.")
        guards = [_keys_guard(0, new, self.on), _keys_guard(1, old, self.on), self._join_guard(in_both)]
        rows: Plan = Scan(table=table_name(0))
        for guard in guards:
            rows = Join(how="inner", left=rows, right=guard)
        return projection(rows, new.names)

    def _join_guard(self, in_both: int) -> Plan:
        """Requires the stated counts of the rows that have a key in both tables."""
        names = [*self.on, *(counted.column for counted in self.by_column)]
        same_key = all_of(
            call("=", _side("new", place), _side("old", place)) for place in range(len(self.on))
        )
        pairs = Join(
            how="inner", left=_renamed(0, "new", names), right=_renamed(1, "old", names), on=same_key
        )
        tests = [
            call("not_distinct", _side("new", place), _side("old", place))
            for place in range(len(self.on), len(names))
        ]
        counts: list[tuple[Expr | None, int]] = [(None, in_both)]
        counts += [
            (_unless(test), counted.changed) for test, counted in zip(tests, self.by_column, strict=True)
        ]
        if not self.uncompared:
            counts.append((_unless(all_of(tests)), self.changed))
        return _guard(pairs, counts)

    def sentence(self, inputs: Sequence[str], output: str) -> str:
        text = (
            f"By {listed(map(quoted, self.on))}, {inputs[0]} has {count_of(self.added, 'row')} added, "
            f"{self.removed:,} removed and {self.changed:,} changed since {inputs[1]}."
        )
        columns = [
            f"{quoted(counted.column)} in {counted.changed:,}"
            for counted in self.by_column
            if counted.changed
        ]
        if columns:
            text += f" These columns differ: {listed(columns)}."
        if self.uncompared:
            causes = listed(f"{quoted(fault.column)} is {fault.cause}" for fault in self.uncompared)
            text += f" Every row that both have counts as changed, because {causes}."
        return text


def _side(side: str, place: int) -> Column:
    return Column(name=f"{side} {place}")


def _renamed(number: int, side: str, names: Sequence[str]) -> Plan:
    copies = {_side(side, place).name: Column(name=name) for place, name in enumerate(names)}
    return projection(Scan(table=table_name(number)), copies, copies)


def _number(value: int) -> Expr:
    return expressions.Literal(type="number", value=str(value))


def _unless(test: Expr) -> Expr:
    """Returns what a count counts only where a test is false."""
    return call("case", test, NULL, _number(1))


def _keys_guard(number: int, table: Source, on: Sequence[str]) -> Plan:
    """Requires as many distinct keys as rows, and each of their columns to have as many values."""
    keys = tuple(Named(name=name, expr=Column(name=name)) for name in on)
    distinct = Aggregate(input=Scan(table=table_name(number)), keys=keys)
    return _guard(distinct, [(Column(name=name), table.record.n_rows) for name in on])


def _guard(rows: Plan, counts: Sequence[tuple[Expr | None, int]]) -> Plan:
    """Returns a guard which requires each expression to be present in so many rows; None counts all."""
    measures = tuple(
        Measure(name=f"count {place}", function="count", arg=counted)
        for place, (counted, _) in enumerate(counts)
    )
    pairs = zip(measures, counts, strict=True)
    condition = all_of(call("=", Column(name=measure.name), _number(count)) for measure, (_, count) in pairs)
    totals = Aggregate(input=rows, measures=measures)
    return Project(input=Filter(input=totals, predicate=call("checked", condition, TRUE)), columns=())
