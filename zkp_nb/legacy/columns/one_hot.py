"""One-hot columns: a column of few values as one flag for each value.

Flags are checked in groups. In each group either all flags are 0, or the value is one of the group's and
exactly its flag is 1: a product over the group's values. One more equation says that the flags of all groups
sum to 1 where there is a value, and to 0 where there is none. So a value of one group cannot be given a flag
of another.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import partial
from typing import Annotated, Any, ClassVar, Final

from pydantic import Field, model_validator

from zkp_nb.circuits.expressions.columns import Name
from zkp_nb.circuits.expressions.range_analysis import Found, TableBounds
from zkp_nb.circuits.expressions.resolved import MAX_MEMBERS, Member
from zkp_nb.circuits.expressions.values import member_of
from zkp_nb.circuits.gadgets.equations import Equations
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.sources import Source, SourceColumn
from zkp_nb.circuits.programs.words import fold_cells
from zkp_nb.circuits.statement import DocumentModel, Statement, register
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.wording import listed, name_of, quoted, value_text
from zkp_nb.errors import StatementError

GROUP: Final = MAX_MEMBERS
"""Values in one product."""

MAX_FLAGS: Final = 120


class Flag(DocumentModel):
    """A column of the output that is 1 where the column holds a value, else 0.

    Attributes:
        value: a literal.
        into: the column, of flags or whole numbers.
    """

    value: Any
    into: Name


@register
class OneHot(Statement):
    """A column of the input as one flag for each of its values; all other columns are carried.

    Attributes:
        column: of the input; the output may have it too.
        flags: a column of the output for each value, all different.
        others: values of the column that have no flag, as the first one of a regression.
    """

    kind: ClassVar[str] = "one-hot"
    strength: ClassVar[int] = 12
    shape: ClassVar[tuple[int, int, int] | None] = (1, 1, 1)
    row_order = RowOrder.KEPT

    column: Name
    flags: Annotated[tuple[Flag, ...], Field(min_length=1, max_length=MAX_FLAGS)]
    others: Annotated[tuple[Any, ...], Field(max_length=GROUP)]

    @model_validator(mode="after")
    def _each_once(self) -> OneHot:
        if len({each.into for each in self.flags}) != len(self.flags):
            raise StatementError("Two values have the same flag.")
        return self

    def sentence(self, names: Mapping[str, str]) -> str:
        output, source = name_of(names, self.outputs[0]), name_of(names, self.inputs[0])
        flags = listed(f"{quoted(each.into)} for {value_text(each.value)}" for each in self.flags)
        others = f", none for {listed(map(value_text, self.others))}" if self.others else ""
        return (
            f"{output} has the rows of {source} in the same order, with {quoted(self.column)} as flags: "
            f"{flags}{others}; there are no other values, nulls aside."
        )

    def value_bounds(self, tables: Mapping[str, TableBounds]) -> Found:
        return {each.into: tables[self.outputs[0]][each.into] for each in self.flags}

    def tasks(self, builder: Builder) -> Sequence[Task]:
        groups = range(0, len(self.flags), GROUP)
        return [self._together, *(partial(self._group, first) for first in groups)]

    def sides(self, source: Source, output: Source) -> tuple[SourceColumn, list[SourceColumn], list[Member]]:
        """The column, its flags, and the cells of all values: those of the flags, then the others.

        Raises:
            StatementError: a value is there twice, or a flag is of a type that is none.
        """
        theirs = source.column(self.column)
        flags = [output.column(each.into) for each in self.flags]
        for flag in flags:
            if flag.type.kind not in ("bool", "int"):
                raise StatementError(f"Column {flag.name!r} is {flag.type.describe()}, and holds no flags.")
        members = [member_of(value, theirs) for value in (*(each.value for each in self.flags), *self.others)]
        if len(set(members)) != len(members):
            raise StatementError("A value is named twice.")
        return theirs, flags, members

    def _together(self, builder: Builder) -> None:
        """Other columns are carried; a row has one flag, or none where it is null or its value has none."""
        source, output = (builder.table(each) for each in (*self.inputs, *self.outputs))
        theirs, flags, members = self.sides(source, output)
        equations = Equations(builder, source, output)
        dropped = () if self.column in output.names else (self.column,)
        equations.copy_unchanged([each.into for each in self.flags], dropped)
        for flag in flags:
            equations.require_not_null(flag)
        if not self.others:
            null = [] if theirs.null is None else [(1, theirs.null)]
            equations.add([*((1, flag.cell()) for flag in flags), *null], builder.constant(-1))
        equations.close()
        null_bit = builder.null(theirs)
        if self.others:
            total = builder.operand("flags", [(1, flag.cell()) for flag in flags])
            builder.require(source, null_bit * total)
            missing = builder.constant(1) - total - null_bit
            value = text_value(builder, theirs)
            for member in members[len(flags) :]:
                missing = missing * (value - text_number(builder, member))
            builder.require(source, missing)

    def _group(self, first: int, builder: Builder) -> None:
        """The flags of one group are all 0, or that of the value alone is 1."""
        source, output = (builder.table(each) for each in (*self.inputs, *self.outputs))
        theirs, flags, members = self.sides(source, output)
        group = slice(first, min(first + GROUP, len(flags)))
        powers = builder.powers(builder.challenge("flags/omega"), len(flags[group]))
        combined = builder.operand(
            f"flags/{first}", [(power, flag.cell()) for power, flag in zip(powers, flags[group], strict=True)]
        )
        value, tie = text_value(builder, theirs), builder.challenge("flags/epsilon")
        product = combined
        for power, member in zip(powers, members[group], strict=True):
            product = product * (value - text_number(builder, member) + tie * (combined - power))
        builder.require(source, product)


def text_value(builder: Builder, column: SourceColumn) -> Expr:
    """All parts of a column as one number, by the challenge `flags/delta` where it is hashed."""
    if not column.type.is_hashed:
        return builder.column(column)
    powers = builder.powers(builder.challenge("flags/delta"), len(column.parts))
    cells = [column.cell(part) for part in column.parts]
    return builder.operand(f"{column.source.dataset[:8]}/text", list(zip(powers, cells, strict=True)))


def text_number(builder: Builder, member: Member) -> Expr:
    """A constant in the same form."""
    if isinstance(member, tuple):
        delta = builder.challenge("flags/delta")
        return builder.constant(member[0]) + delta * fold_cells(member[1:], delta)
    return builder.constant(member)
