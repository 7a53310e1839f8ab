"""Melting: one output row for each input row and column, with the column's name and its value.

A column's name is a constant, so each output row identifies its source column. If order is claimed, every
row's position is public and one proof compares them all. Otherwise one proof covers a few columns; the labels
differ, so no row belongs to two proofs.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from functools import partial
from typing import Annotated, Any, ClassVar, Final

import numpy as np
from pydantic import Field

from zkp_nb.circuits.columns.one_hot import read_names
from zkp_nb.circuits.expressions.columns import Name
from zkp_nb.circuits.expressions.range_analysis import Found, TableBounds, of_any
from zkp_nb.circuits.expressions.resolved import OneOf, holds, parts_of
from zkp_nb.circuits.expressions.values import data_of, document_of, member_of, present_of
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.compare import hash_rows, surplus
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.positional import Side, Stretch, block_bits
from zkp_nb.circuits.programs.sources import Cell, SourceColumn, common_units
from zkp_nb.circuits.statement import DocumentModel, Statement, register
from zkp_nb.circuits.wording import count_of, listed, name_of, quoted, value_text
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.formats.cells import vectors
from zkp_nb.formats.cells.encoding import to_ints
from zkp_nb.proving.bound_table import BoundTable, records_of, source_of

MAX_MELTED: Final = 300
"""Columns of one statement: more take more proofs than a receipt holds."""

TOGETHER: Final = 8
"""Columns that one proof has room for, where the rows are in any order."""

OF_MORE: Final = 7
"""The same where there are more, and a bit says which rows of the output are theirs."""


class Melted(DocumentModel):
    """An input column, and its label in the output, as a literal."""

    column: Name
    label: Any

    def __str__(self) -> str:
        name = quoted(self.column)
        return name if str(self.label) == self.column else f"{name} (called {value_text(self.label)})"


@register
class Melt(Statement):
    """The output has each row of the input once for each of some columns, with the column's label and its value.

    Attributes:
        kept: the other columns of the output, in its order: the input's of the same names.
        melted: the columns, with different labels.
        variable: the column of the output that holds the labels.
        value: the one that holds the values.
        ordered: the rows of the first column come first, in their order, then those of the second, and so on.
    """

    kind: ClassVar[str] = "melt"
    strength: ClassVar[int] = 15
    shape: ClassVar[tuple[int, int, int] | None] = (1, 1, 1)

    kept: tuple[Name, ...]
    melted: Annotated[tuple[Melted, ...], Field(min_length=1, max_length=MAX_MELTED)]
    variable: Name
    value: Name
    ordered: bool

    def sentence(self, names: Mapping[str, str]) -> str:
        output, source = name_of(names, self.outputs[0]), name_of(names, self.inputs[0])
        order = "column after column in the same order" if self.ordered else "in any order"
        held = [
            *map(quoted, self.kept),
            f"the column's name as {quoted(self.variable)}",
            f"its value as {quoted(self.value)}",
        ]
        return (
            f"{output} has each row of {source} once for each of the columns {listed(map(str, self.melted))}, with "
            f"{listed(held)}, {order}."
        )

    def reaches(self, tables: Mapping[str, TableBounds]) -> Found:
        source, output = (tables[each] for each in (*self.inputs, *self.outputs))
        values = of_any(*(source[each.column] for each in self.melted))
        return {self.variable: output[self.variable], self.value: values}

    def tasks(self, builder: Builder) -> Sequence[Task]:
        if self.ordered:
            return [self._in_order]
        size = TOGETHER if len(self.melted) <= TOGETHER else OF_MORE
        return [partial(self._compared, start, size) for start in range(0, len(self.melted), size)]

    def _in_order(self, builder: Builder) -> None:
        """Each row of the output is what it should be, by its place."""
        sides = _Sides(self, builder)
        source, output, count = sides.source, sides.output, len(self.melted)
        alpha, rows = builder.challenge("place/alpha"), source.extent.rows
        (*theirs, unit), ids = sides.units
        with sides.copying(builder):
            ours = builder.fingerprint(
                [*sides.ids, sides.value, sides.label], alpha, [*(right for _, right in ids), unit, 1]
            )
        # The places of each column begin with a block.
        size = 1 << block_bits(output.extent.rows)
        blocks = -(-rows // size)
        powers = builder.powers(builder.challenge("place/rho"), blocks * count)[::blocks]
        labels = total = builder.constant(0)
        values: list[tuple[Expr, Cell]] = []
        for power, column, member, factor in zip(powers, sides.columns, sides.members, theirs, strict=True):
            total = total + power
            # The columns that are kept stand before it, and its label behind it.
            fingerprint = builder.terms([*sides.kept, column], alpha, [*(left for left, _ in ids), factor])
            kept = len(fingerprint) - len(column.parts) - (column.null is not None)
            values += [(power * scalar, cell) for scalar, cell in fingerprint[kept:]]
            for scalar, cell in zip(sides.of_label(builder, alpha), parts_of(member), strict=True):
                labels = labels + power * (scalar * cell)
        fixed = [(total * scalar, cell) for scalar, cell in fingerprint[:kept]]
        with sides.copying(builder):
            theirs_together = builder.operand("rows", [*fixed, *values])
        builder.in_place(
            Side(
                output, ours, [Stretch(at * rows, (at + 1) * rows, at * blocks * size) for at in range(count)]
            ),
            Side(source, theirs_together + labels, [Stretch(0, rows, 0)]),
        )

    def _compared(self, start: int, size: int, builder: Builder) -> None:
        """The rows of some columns are those of the output that hold their labels."""
        sides = _Sides(self, builder)
        source, output = sides.source, sides.output
        some = range(start, min(start + size, len(self.melted)))
        family = builder.family()
        (*units, unit), ids = sides.units
        for at in some:
            with sides.copying(builder):
                row = builder.fingerprint(
                    [*sides.kept, sides.columns[at]], family.alpha, [*(left for left, _ in ids), units[at]]
                )
            for power, cell in zip(
                sides.of_label(builder, family.alpha), parts_of(sides.members[at]), strict=True
            ):
                row = row + power * cell
            family.left(source, row)
        with sides.copying(builder):
            ours = builder.fingerprint(
                [*sides.ids, sides.value, sides.label], family.alpha, [*(right for _, right in ids), unit, 1]
            )
        theirs: Expr | int = 1
        if len(some) < len(self.melted):
            labels = OneOf(sides.label, tuple(sides.members[at] for at in some))
            theirs = builder.bit(output, f"melted/{start}", lambda: holds(labels, output.extent.rows))
        family.right(output, ours, theirs)


class _Sides:
    """The columns of both tables, by their part in it."""

    def __init__(self, statement: Melt, builder: Builder) -> None:
        self.source, self.output = (builder.table(each) for each in (*statement.inputs, *statement.outputs))
        self.label, self.value = (self.output.column(name) for name in (statement.variable, statement.value))
        self.columns = [self.source.column(each.column) for each in statement.melted]
        self.members = [member_of(each.label, self.label) for each in statement.melted]
        if self.label is self.value or len(set(self.members)) != len(self.members):
            raise StatementError(
                "The melted columns do not have distinct labels, or the label and the value column are the same."
            )
        self.ids = [each for each in self.output.columns if each not in (self.label, self.value)]
        self.kept = [self.source.column(each.name) for each in self.ids]
        if tuple(each.name for each in self.ids) != statement.kept:
            raise StatementError("The statement names other columns than its tables have.")
        if self.source.extent.rows * len(self.columns) != self.output.extent.rows:
            raise StatementError("The output does not have each row of the input once for each column.")
        self.units = (
            common_units([*self.columns, self.value]),
            [common_units(pair) for pair in zip(self.kept, self.ids, strict=True)],
        )
        """Of the columns that are melted and the one of values; and of each column that is kept, in both tables."""

    @contextmanager
    def copying(self, builder: Builder) -> Iterator[None]:
        """Kept and melted columns are only copied."""
        melted = ([each] for each in (*self.columns, self.value))
        with builder.copying(self.kept, self.ids), builder.copying(*melted):
            yield

    def of_label(self, builder: Builder, alpha: Expr) -> list[Expr]:
        """The powers of the parts of a label in a fingerprint."""
        return builder.powers_after([*self.ids, self.value], alpha, len(self.label.parts))


# -- from the data ----------------------------------------------------------------------------------


def state_melt(
    parent: BoundTable,
    child: BoundTable,
    variable: str,
    value: str,
    labels: Mapping[str, object] | None = None,
) -> Melt:
    """States that the child is the parent, melted.

    Args:
        variable, value: the child's columns of labels and of values.
        labels: by column of the parent, where they are not the columns' names.

    Raises:
        StatementFalse: it is not.
        StatementError: the tables cannot be compared, or the child holds labels that are not known.
    """
    source, output = source_of(parent), source_of(child)
    label, held = output.column(variable), output.column(value)
    ids = [each for each in output.columns if each not in (label, held)]
    kept = [source.column(each.name) for each in ids]
    pairs = (
        read_names(label, source, "", [each.name for each in ids])
        if labels is None
        else [(each, name) for name, each in labels.items()]
    )
    melted, of = _labelled(label, pairs, parent.name)
    columns = [source.column(each.column) for each in melted]
    if source.extent.rows * len(melted) != output.extent.rows:
        raise StatementFalse(
            f"`{child.name}` has {count_of(output.extent.rows, 'row')}, and not {source.extent.rows:,} for each of "
            f"{count_of(len(melted), 'column')}.",
            todo="Melt whole columns, and drop rows in a step of its own.",
        )
    *theirs, ours = hash_rows([*([*kept, column] for column in columns), [*ids, held]])
    together = np.concatenate([each + _mark(at) for at, each in enumerate(theirs)])
    whole = ours + np.array([_mark(at) for at in range(len(melted))])[of]
    missing, _ = surplus(together, whole)
    if missing:
        raise StatementFalse(
            f"{count_of(missing, 'row')} of `{child.name}` {'does' if missing == 1 else 'do'} not hold what "
            f"`{parent.name}` has in the column that {quoted(variable)} names.",
            why="Values are compared together with all other columns of their row.",
        )
    statement = Melt(
        inputs=(parent.dataset_id,),
        outputs=(child.dataset_id,),
        kept=tuple(each.name for each in ids),
        melted=melted,
        variable=variable,
        value=value,
        ordered=bool(np.array_equal(together, whole)),
    )
    statement.programs(records_of(parent, child))
    return statement


def state_long(parent: BoundTable, child: BoundTable) -> Melt:
    """States that the child is the parent, melted into the two columns that the parent lacks.

    Raises:
        StatementFalse: it is not.
        StatementError: it lacks more or fewer of the child's columns, or the tables cannot be compared.
    """
    match [name for name in child.table.names if name not in parent.table.names]:
        case [first, second] if child.table.n_rows % parent.table.n_rows == 0:
            try:
                return state_melt(parent, child, first, second)
            except StatementError:
                return state_melt(parent, child, second, first)
    raise StatementError(
        f"`{child.name}` is not `{parent.name}` melted: its columns or its number of rows do not match."
    )


def _mark(number: int) -> np.uint64:
    """What tells the hashes of one column's rows from those of another's."""
    return np.uint64(number * 0x9E3779B97F4A7C15 % 2**64)


def _labelled(
    label: SourceColumn, pairs: Sequence[tuple[object, str]], parent: str
) -> tuple[tuple[Melted, ...], vectors.Places]:
    """The columns whose labels a column holds, as they first occur, and the number of that of each row."""
    known: dict[tuple[int, ...], Melted] = {}
    for value, name in pairs:
        with suppress(StatementError):  # a name that is none of that type
            document = document_of(value, label)
            known[parts_of(member_of(document, label))] = Melted(column=name, label=document)
    groups = vectors.groups(hash_rows([[label]])[0])
    if present_of(label).all() and len(groups.first) <= len(known):
        cells = zip(*(to_ints(vector[groups.first]) for vector in data_of(label).data), strict=True)
        found = [known.get(each) for each in cells]
        if None not in found:
            return tuple(each for each in found if each is not None), groups.of
    raise StatementFalse(
        f"Column {label.name!r} of `{label.source.record.name}` holds other values than names of columns of "
        f"`{parent}`.",
        todo="Where columns are called something else there, say how: labels={column: label}.",
    )
