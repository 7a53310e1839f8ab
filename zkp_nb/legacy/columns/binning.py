"""Cutting a column into bins: each value becomes the label of its bin.

A product over the bins derives the bin's bounds from the label. Two range checks show that the value lies
between them, in one program each if they do not fit into one.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import partial
from itertools import pairwise
from typing import Annotated, Any, ClassVar, Final, NamedTuple

from pydantic import Field

from zkp_nb.circuits.expressions.columns import Name
from zkp_nb.circuits.expressions.literals import value_of
from zkp_nb.circuits.expressions.range_analysis import Found, TableBounds
from zkp_nb.circuits.expressions.resolved import Member, interval
from zkp_nb.circuits.expressions.values import (
    member_of,
)
from zkp_nb.circuits.gadgets.equations import Equations
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.sources import Source, SourceColumn
from zkp_nb.circuits.programs.witness import LIMB_BITS
from zkp_nb.circuits.programs.words import fold_cells
from zkp_nb.circuits.statement import Statement, register
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.wording import listed, name_of, quoted, value_text
from zkp_nb.errors import StatementError, TableError
from zkp_nb.legacy.witness import no_witness

MAX_BINS: Final = 12
"""Bins of one statement: the degree of the product over them."""

_WHOLE: Final = 4
"""Of more bins the product is of one half: a bit costs less than so many degrees."""


class Bin(NamedTuple):
    """A bin: its first and last cell, and the cells of its label."""

    first: int
    last: int
    label: Member


@register
class Cut(Statement):
    """A column of the output holds the label of the bin in which the input's value lies; other columns are carried.

    Every value lies within the outermost edges. A null stays null.

    Attributes:
        column: of the input, of numbers or times.
        into: the column of the output that holds the labels; all others are the input's, the cut one where it is kept.
        edges: literals, ascending; the first and the last may be None, which is no bound.
        labels: one for each bin, all different.
        right: a bin holds its upper edge and not its lower one, as by default in pandas; else the other way round. The
            outermost edges belong to their bins in both cases.
    """

    kind: ClassVar[str] = "cut"
    strength: ClassVar[int] = 12
    shape: ClassVar[tuple[int, int, int] | None] = (1, 1, 1)
    row_order = RowOrder.KEPT

    column: Name
    into: Name
    edges: Annotated[tuple[Any, ...], Field(min_length=2, max_length=MAX_BINS + 1)]
    labels: Annotated[tuple[Any, ...], Field(min_length=1, max_length=MAX_BINS)]
    right: bool

    def sentence(self, names: Mapping[str, str]) -> str:
        output, source = name_of(names, self.outputs[0]), name_of(names, self.inputs[0])
        last = len(self.labels) - 1
        bins = []
        for at, (label, (low, high)) in enumerate(zip(self.labels, pairwise(self.edges), strict=True)):
            opened = "(" if self.right and at else "["
            closed = "]" if self.right or at == last else ")"
            # From a day on is from its midnight on; up to a day would be taken for up to its end.
            low = str(low).removesuffix("T00:00:00") if low is not None and opened == "[" else low
            high = str(high).removesuffix("T00:00:00") if high is not None and closed == ")" else high
            match low, high:
                case None, None:
                    text = "for every value"
                case None, _:
                    text = f"{'up to' if closed == ']' else 'below'} {high}"
                case _, None:
                    text = f"above {low}" if opened == "(" else f"from {low} on"
                case _:
                    text = f"for {opened}{low}, {high}{closed}"
            bins.append(f"{value_text(label)} {text}")
        outside = "" if self.edges[0] is self.edges[-1] is None else "; no value lies outside"
        return (
            f"{output} has the rows of {source} in the same order, with {quoted(self.into)} the bin of "
            f"{quoted(self.column)}: {listed(bins)}{outside}."
        )

    def value_bounds(self, tables: Mapping[str, TableBounds]) -> Found:
        return {self.into: tables[self.outputs[0]][self.into]}

    def tasks(self, builder: Builder) -> Sequence[Task]:
        source, output = (builder.table(each) for each in (*self.inputs, *self.outputs))
        _, _, bins = self.bins(source, output)
        together = _widest(bins) <= LIMB_BITS
        sides = [("first", "last")] if together else [("first",), ("last",)]
        return [self._carried, *(partial(self._bounded, sides=each) for each in sides)]

    def _carried(self, builder: Builder) -> None:
        """All other columns; and that labels are null where values are."""
        source, output = (builder.table(each) for each in (*self.inputs, *self.outputs))
        theirs, ours = source.column(self.column), output.column(self.into)
        equations = Equations(builder, source, output)
        equations.copy_unchanged({self.into})
        equations.require_same_nulls(ours, theirs)
        equations.close()
        if theirs.nullable:
            # Bins say nothing of nulls, and a number beside one would count in sums of the labels.
            equations = Equations(builder, source, output)
            equations.require_null(ours)
            equations.close(builder.null(theirs))

    def bins(self, source: Source, output: Source) -> tuple[SourceColumn, SourceColumn, list[Bin]]:
        """The column, its labels, and the bins, each of one cell at least.

        Raises:
            StatementError: edges do not ascend, a label is there twice, or a bin can hold no value.
        """
        theirs, ours = source.column(self.column), output.column(self.into)
        labels = [member_of(each, ours) for each in self.labels]
        if len(set(labels)) != len(labels) or len(labels) != len(self.edges) - 1:
            raise StatementError("The bin labels are not distinct, or there is not exactly one per bin.")
        if None in self.edges[1:-1]:
            raise StatementError("Only the first and the last bin may lack a bound.")
        least, greatest = interval(theirs)
        bins = []
        for at, (low, high) in enumerate(pairwise(self.edges)):
            floor, exact = (least, True) if low is None else _floor(theirs, low)
            ceiling, whole = (greatest, True) if high is None else _floor(theirs, high)
            inner = self.right and at > 0
            first = floor if exact and not inner else floor + 1
            last = ceiling if self.right or at == len(labels) - 1 or not whole else ceiling - 1
            first, last = max(first, least), min(last, greatest)
            if first > last:
                raise StatementError(f"The bin from {low} to {high} cannot hold a value.")
            bins.append(Bin(first, last, labels[at]))
        if any(one.last >= two.first for one, two in pairwise(bins)):
            raise StatementError("The bin edges are not in ascending order.")
        return theirs, ours, bins

    def _bounded(self, builder: Builder, *, sides: Sequence[str]) -> None:
        """No value lies below the first cell, or beyond the last one, of the bin that the label names.

        The prover writes these cells down. That they and the label are those of one bin is a product, of all bins or,
        where they are many, of one half of them, and a bit says of which.
        """
        source, output = (builder.table(each) for each in (*self.inputs, *self.outputs))
        theirs, ours, bins = self.bins(source, output)
        x, null = builder.value(theirs)
        present = builder.negate(null)
        bounds = [
            builder.bound(
                source,
                x,
                _widest(bins),
                present,
                no_witness,
                lower=side == "first",
            )
            for side in sides
        ]
        halves = [(present, bins)]
        if len(bins) > _WHOLE:
            half = -(-len(bins) // 2)
            upper = builder.bit(source, "bin/upper", no_witness)
            halves = [
                (builder.both(present, builder.negate(upper)), bins[:half]),
                (builder.both(present, upper), bins[half:]),
            ]
        delta = builder.challenge("cut/delta")
        label = _label(builder, ours, delta)
        tie = builder.challenge("cut/epsilon")
        for product, some in halves:
            for each in some:
                factor = bounds[0] - _end(each, sides[0]) + tie * (label - _number(each.label, delta))
                if len(sides) == 2:
                    factor = factor + tie * tie * (bounds[1] - _end(each, sides[1]))
                product = product * factor
            builder.require(source, product)


def _widest(bins: Sequence[Bin]) -> int:
    """Bits of the distance between the ends of the widest bin."""
    return max((each.last - each.first).bit_length() for each in bins)


def _end(of: Bin, side: str) -> int:
    return of.first if side == "first" else of.last


def _label(builder: Builder, column: SourceColumn, delta: Expr) -> Expr:
    powers = builder.powers(delta, len(column.parts))
    cells = [column.cell(part) for part in column.parts]
    return builder.operand(f"{column.source.dataset[:8]}/label", list(zip(powers, cells, strict=True)))


def _number(member: Member, delta: Expr) -> Expr:
    if isinstance(member, tuple):
        return member[0] + delta * fold_cells(member[1:], delta)
    return delta.graph.lift(member)


def _floor(column: SourceColumn, edge: object) -> tuple[int, bool]:
    try:
        return column.type.floor_scalar(value_of(edge, column.type))
    except TableError as error:
        raise StatementError(error.what, why=error.why, todo=error.todo) from None
