"""Values rewritten row by row by a public rule: clipped to bounds, replaced by a mapping, or cast to another
type.

All other columns are carried over. Each rewritten column is a task of its own; as many as fit share a program.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import partial
from typing import Annotated, Any, ClassVar, Final, NamedTuple, Self

from pydantic import Field, model_validator

from zkp_nb.circuits.expressions.columns import Name, Names, get_columns
from zkp_nb.circuits.expressions.range_analysis import (
    Found,
    TableBounds,
    ValueBound,
    range_bound,
    union_bound,
)
from zkp_nb.circuits.expressions.resolved import (
    MAX_MEMBERS,
    All,
    AtLeast,
    Member,
    OneOf,
    interval,
    parts_of,
)
from zkp_nb.circuits.expressions.values import cell_of, member_of
from zkp_nb.circuits.gadgets.bits import Bits
from zkp_nb.circuits.gadgets.equations import Equations
from zkp_nb.circuits.naming import safe_repr
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.sources import Source, SourceColumn, common_unit_factors
from zkp_nb.circuits.statement import DocumentModel, Statement, register
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.wording import listed, name_of, quoted
from zkp_nb.errors import StatementError
from zkp_nb.formats.cells.types import ColumnType

MAX_PAIRS: Final = MAX_MEMBERS
"""Pairs of a public dictionary."""


class Rewriting(Statement):
    """A statement about columns of the output that follow from the input's of the same names, row by row."""

    shape: ClassVar[tuple[int, int, int] | None] = (1, 1, 1)
    strength: ClassVar[int] = 12

    @property
    def rewritten(self) -> tuple[str, ...]:
        """The columns, in order."""
        raise NotImplementedError

    def rule(self, builder: Builder, equations: Equations, at: int) -> None:
        """Says how the column of that number is rewritten."""
        raise NotImplementedError

    def tasks(self, builder: Builder) -> Sequence[Task]:
        get_columns(builder.table(self.inputs[0]), self.rewritten)
        return [partial(self._column, at) for at in range(len(self.rewritten))]

    def _column(self, at: int, builder: Builder) -> None:
        tables = (builder.table(each) for each in (*self.inputs, *self.outputs))
        equations = Equations(builder, *tables)
        self.rule(builder, equations, at)
        if at == 0:
            equations.copy_unchanged(self.rewritten)
        equations.close()


class Clipped(DocumentModel):
    """A column and its bounds, literals; None for none."""

    column: Name
    low: Any
    high: Any

    @model_validator(mode="after")
    def _bounded(self) -> Self:
        if self.low is None and self.high is None:
            raise StatementError("Neither a lower nor an upper bound to clip at is given.")
        return self


@register
class Clip(Rewriting):
    """Values beyond a bound are replaced by the bound; nulls stay null."""

    kind: ClassVar[str] = "clip"
    row_order = RowOrder.KEPT
    commutes_with_rounding = True

    columns: Annotated[tuple[Clipped, ...], Field(min_length=1)]

    @property
    def rewritten(self) -> tuple[str, ...]:
        return tuple(each.column for each in self.columns)

    def sentence(self, names: Mapping[str, str]) -> str:
        output, source = name_of(names, self.outputs[0]), name_of(names, self.inputs[0])
        bounds = []
        for each in self.columns:
            sides = [f"at least {each.low}"] if each.low is not None else []
            sides += [f"at most {each.high}"] if each.high is not None else []
            bounds.append(f"{quoted(each.column)} clipped to {listed(sides)}")
        return f"{output} has the rows of {source} in the same order, with {listed(bounds)}."

    def value_bounds(self, tables: Mapping[str, TableBounds]) -> Found:
        source, output = (tables[each] for each in (*self.inputs, *self.outputs))
        found: dict[str | None, ValueBound] = {}
        for name in self.rewritten:
            # Each value lies in a range around a bound, or is one.
            theirs = source.source.column(name)
            found[name] = union_bound(range_bound(theirs, source[name]), output[name])
        return found

    def rule(self, builder: Builder, equations: Equations, at: int) -> None:
        theirs, ours, low, high = self._sides(equations.source, equations.output, at)
        left, right = common_unit_factors([ours, theirs])
        atoms = tuple(AtLeast(theirs, end.reached) for end in (low, high) if end is not None)
        bits = Bits(builder, equations.source, All(atoms))
        below = above = builder.constant(0)
        x, null = builder.value(theirs)
        if low is not None:
            below = builder.negate(bits.of(AtLeast(theirs, low.reached))) - null
        if high is not None:
            above = bits.of(AtLeast(theirs, high.reached))
        # Where null, x is 0 and so are both bits.
        value, ends = x * (1 - below - above), [end.value if end else 0 for end in (low, high)]
        if any(end % right for end in ends):
            value = value * right + below * ends[0] + above * ends[1]
        else:
            value = right * (value + below * (ends[0] // right) + above * (ends[1] // right))
        equations.add([(left, ours.cell())], 0 - value)
        equations.require_same_nulls(ours, theirs)

    def _sides(
        self, source: Source, output: Source, at: int
    ) -> tuple[SourceColumn, SourceColumn, _End | None, _End | None]:
        """Both columns, and the bounds."""
        each = self.columns[at]
        theirs, ours = source.column(each.column), output.column(each.column)
        low = None if each.low is None else _End.of(each.low, theirs, ours)
        high = None if each.high is None else _End.of(each.high, theirs, ours)
        if low is not None and high is not None and low.value > high.value:
            raise StatementError("The bounds of a column are in the wrong order.")
        return theirs, ours, low, high


class _End(NamedTuple):
    """A bound: the least cell of the input that is not below it, and its value in the unit of both columns."""

    reached: int
    value: int

    @classmethod
    def of(cls, document: object, theirs: SourceColumn, ours: SourceColumn) -> _End:
        """The bound of a column; where only the output has so many digits, it is written as one of its values."""
        left, right = common_unit_factors([ours, theirs])
        try:
            cell = cell_of(document, theirs)
        except StatementError:
            value = cell_of(document, ours) * left
            reached, (least, greatest) = -(-value // right), interval(theirs)
            if not least <= reached <= greatest:
                raise
            return cls(reached, value)
        return cls(cell, cell * right)


class Replacement(DocumentModel):
    """A value and its replacement, as literals; None is null."""

    old: Any
    new: Any


@register
class Replace(Rewriting):
    """Values are replaced according to a public mapping.

    Attributes:
        column: what is rewritten.
        pairs: the dictionary, 1 to 12 different values.
        others: values that are not in it stay, or become null.
    """

    kind: ClassVar[str] = "replace"
    row_order = RowOrder.KEPT

    column: Name
    pairs: Annotated[tuple[Replacement, ...], Field(min_length=1, max_length=MAX_PAIRS)]
    keep_others: bool

    @property
    def rewritten(self) -> tuple[str, ...]:
        return (self.column,)

    def sentence(self, names: Mapping[str, str]) -> str:
        output, source = name_of(names, self.outputs[0]), name_of(names, self.inputs[0])
        pairs = listed(f"{_word(each.old)} by {_word(each.new)}" for each in self.pairs)
        others = "other values kept" if self.keep_others else "other values by null"
        return (
            f"{output} has the rows of {source} in the same order, with {quoted(self.column)} replaced: "
            f"{pairs}, {others}."
        )

    def rule(self, builder: Builder, equations: Equations, at: int) -> None:
        theirs, ours, pairs = self._resolved(equations.source, equations.output)
        source = equations.source
        among = OneOf(theirs, tuple(old for old, _ in pairs))
        hit = Bits(builder, source, among).of(among)
        units = common_unit_factors([ours, theirs]) if self.keep_others else (1, 1)
        delta = builder.challenge("replace/delta")
        out = _Combined(builder, ours, delta, units[0])
        before = _Combined(builder, theirs, delta, units[1])
        tie = builder.challenge("replace/epsilon")
        product = hit
        for old, new in pairs:
            product = product * (before.expr - before.of(old) + tie * (out.expr - out.of(new)))
        builder.require(source, product)
        kept = before.expr if self.keep_others else out.of(None)
        builder.require(source, (1 - hit) * (out.expr - kept))

    def _resolved(
        self, source: Source, output: Source
    ) -> tuple[SourceColumn, SourceColumn, list[tuple[Member, Member | None]]]:
        theirs, ours = source.column(self.column), output.column(self.column)
        pairs = [
            (member_of(each.old, theirs), None if each.new is None else member_of(each.new, ours))
            for each in self.pairs
        ]
        if len({old for old, _ in pairs}) != len(pairs):
            raise StatementError("The mapping names a value twice.")
        if not ours.nullable and any(new is None for _, new in pairs):
            raise StatementError(
                f"Column {ours.name!r} of the output is not nullable, but the mapping gives nulls."
            )
        return theirs, ours, pairs


class _Combined:
    """All parts of a column and its null companion as one number, by powers of a challenge."""

    def __init__(self, builder: Builder, column: SourceColumn, delta: Expr, unit: int) -> None:
        self._unit = unit
        # Text and numbers share the slots: head, tail or value, nothing; then null.
        self._powers = builder.powers(delta, max(len(column.parts), 2) + 1)
        terms = [
            (power * unit, column.cell(part)) for power, part in zip(self._powers, column.parts, strict=False)
        ]
        if column.null is not None:
            terms.append((self._powers[-1], column.null))
        self.expr = builder.operand(f"{column.source.dataset[:8]}/{column.number}", terms)

    def of(self, member: Member | None) -> Expr:
        """The number of a constant, or of null."""
        if member is None:
            return self._powers[-1]
        first, *others = (
            power * (cell * self._unit) for power, cell in zip(self._powers, parts_of(member), strict=False)
        )
        return sum(others, first)


@register
class Cast(Rewriting):
    """Columns hold the same values in other types: whole and decimal numbers of other widths and scales, flags as 0 and
    1, times in other units, dates as times.

    Attributes:
        columns: what is cast; from which type to which is in the records.
    """

    kind: ClassVar[str] = "cast"
    strength: ClassVar[int] = 11
    row_order = RowOrder.KEPT
    commutes_with_rounding = True

    columns: Names
    types: Annotated[tuple[tuple[str, str], ...], Field(min_length=1)]

    @property
    def rewritten(self) -> tuple[str, ...]:
        return self.columns

    def sentence(self, names: Mapping[str, str]) -> str:
        output, source = name_of(names, self.outputs[0]), name_of(names, self.inputs[0])
        casts = listed(
            f"{quoted(name)} as {new} instead of {old}"
            for name, (old, new) in zip(self.columns, self.types, strict=True)
        )
        return f"{output} has the rows of {source} in the same order and the same values, with {casts}."

    def tasks(self, builder: Builder) -> Sequence[Task]:
        return (self.compile,)

    def compile(self, builder: Builder) -> None:
        # All of it is linear: one operand, however many columns.
        source, output = (builder.table(each) for each in (*self.inputs, *self.outputs))
        get_columns(source, self.columns)
        equations = Equations(builder, source, output)
        for at in range(len(self.columns)):
            self.rule(builder, equations, at)
        equations.copy_unchanged(self.columns)
        equations.close()

    def rule(self, builder: Builder, equations: Equations, at: int) -> None:
        theirs, ours = self._pair(equations.source, equations.output, at)
        left, right = cast_factors(theirs, ours)
        equations.add([(left, ours.cell()), (-right, theirs.cell())])
        equations.require_same_nulls(ours, theirs)

    def _pair(self, source: Source, output: Source, at: int) -> tuple[SourceColumn, SourceColumn]:
        theirs, ours = source.column(self.columns[at]), output.column(self.columns[at])
        if len(self.types) != len(self.columns) or self.types[at] != described(theirs, ours):
            raise StatementError("The statement names other types than its tables have.")
        return theirs, ours


def described(theirs: SourceColumn, ours: SourceColumn) -> tuple[str, str]:
    """The types of a cast for its sentence."""
    return theirs.type.describe(), ours.type.describe()


def cast_factors(theirs: SourceColumn, ours: SourceColumn) -> tuple[int, int]:
    """Factors that make the cells of the new and the old column equal.

    Raises:
        StatementError: there is no exact cast between their types.
    """
    old, new = theirs.type, ours.type
    if old.kind == "date" and new.kind == "timestamp" and new.zone is None:
        return 1, 86_400 * ours.unit
    if old == ColumnType("bool") and new.kind in ("int", "decimal"):
        return 1, ours.unit
    zones = {old.zone, new.zone}
    if old.kind == new.kind == "timestamp" and (None not in zones or zones == {None, "UTC"}):
        # Both count from one instant: a zone says how times are shown, and those without one are shown as in UTC.
        unit = max(ours.unit, theirs.unit)
        return unit // ours.unit, unit // theirs.unit
    if old.kind in ("int", "decimal", "timestamp", "duration") and theirs.family == ours.family:
        left, right = common_unit_factors([ours, theirs])
        return left, right
    if new.kind == "timestamp" and old.kind in ("date", "timestamp"):
        raise StatementError(
            f"Column {ours.name!r} {'got a' if new.zone else 'lost its'} time zone.",
            why="A time of day is another moment in each zone, so the values are not the same.",
            todo="Convert between zones (tz_convert), which leaves moments as they are.",
        )
    raise StatementError(
        f"Column {ours.name!r} is {old.describe()}, which as {new.describe()} is not the same number.",
        todo="Cast between numbers, flags, and times; for text use a dictionary: replace.",
    )


def _word(value: object) -> str:
    return "null" if value is None else safe_repr(value)
