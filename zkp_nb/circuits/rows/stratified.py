"""Stratified splits: parts in which each class has about the share that it has in the whole.

The classes are counted in a witness table: each label once, with its row count in each part. The tolerance
and the number of classes are disclosed.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from fractions import Fraction
from functools import partial
from typing import Annotated, ClassVar, TypeAlias

from pydantic import Field

from zkp_nb.circuits.expressions.columns import Name
from zkp_nb.circuits.expressions.values import cells_of
from zkp_nb.circuits.facts.quantiles import SHARE
from zkp_nb.circuits.gadgets.distinct import require_distinct_keys
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.sources import SourceColumn
from zkp_nb.circuits.programs.witness import Words
from zkp_nb.circuits.rows.partition import MAX_PARTS, column_names, partition_tasks, remainder_table_count
from zkp_nb.circuits.rows.subsets import SPLIT_LIMITS, Splitting
from zkp_nb.circuits.statement import register
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.wording import listed, name_of, quoted
from zkp_nb.errors import StatementError
from zkp_nb.util.arrays import np, npt

Counts: TypeAlias = "npt.NDArray[np.int64]"


@register
class Stratified(Splitting):
    """Each row of the input is in exactly one of the outputs, and classes have about the same shares in all of them.

    Attributes:
        label: the column of classes, without nulls.
        tolerance: how far the share of a class in a part may be from that in the whole, as decimal text.
        witnesses: the remainder tables, if there are more than eight parts; then the table of classes.
    """

    kind: ClassVar[str] = "stratified-split"
    strength: ClassVar[int] = 28
    shape: ClassVar[tuple[int, int, int] | None] = (1, 2, MAX_PARTS)
    row_order = RowOrder.OPEN

    label: Name
    tolerance: Annotated[str, Field(pattern=SHARE)]

    def sentence(self, names: Mapping[str, str]) -> str:
        parts, source = listed(name_of(names, each) for each in self.outputs), name_of(names, self.inputs[0])
        return (
            f"Each row of {source}{self.kept_text()} is in exactly one of {parts}, and they have no other rows; in "
            f"each of them the share of every {quoted(self.label)} differs from that in {source} by at most "
            f"{self.tolerance}. {SPLIT_LIMITS}"
        )

    def tasks(self, builder: Builder) -> Sequence[Task]:
        left = remainder_table_count(len(self.outputs))
        if len(self.witnesses) != left + 1:
            raise StatementError("A stratified split needs exactly one witness table of classes.")
        (parent,) = self.inputs
        names = column_names(builder, parent, self.outputs, self.columns)
        if self.label not in names:
            raise StatementError("The parts of the stratified split lack the class column.")
        rows = [builder.table(each).extent.rows for each in self.outputs]
        if sum(rows) != builder.table(parent).extent.rows:
            raise StatementError("The parts of the split do not have as many rows as its table.")
        tasks = partition_tasks(parent, self.outputs, self.witnesses[:left], names)
        tasks.append(self._require_distinct)
        tasks += [partial(self._require_counts, at) for at in range(len(rows))]
        tasks += [partial(self._require_shares, at, rows) for at in range(len(rows))]
        return tasks

    def _classes(self, builder: Builder) -> tuple[SourceColumn, tuple[SourceColumn, ...]]:
        """Labels of the table of classes, and the numbers of rows in each part.

        Raises:
            StatementError: it has other columns.
        """
        label, *counts = builder.table(self.witnesses[-1]).columns
        if (
            len(counts) != len(self.outputs)
            or any(each.nullable for each in (label, *counts))
            or any(each.type.kind != "int" for each in counts)
        ):
            raise StatementError("The table of classes does not have the columns that its statement needs.")
        return label, tuple(counts)

    def _require_distinct(self, builder: Builder) -> None:
        label, _ = self._classes(builder)
        require_distinct_keys(builder, label.source, [label])

    def _require_counts(self, at: int, builder: Builder) -> None:
        """Constrains the part's count of each class, and that it has no other labels or nulls."""
        part = builder.table(self.outputs[at])
        label, counts = self._classes(builder)
        family = builder.family()
        ours, theirs = builder.fingerprints([[part.column(self.label)], [label]], family.alpha)
        family.left(part, ours)
        family.tally(label.source, theirs, builder.column(counts[at]), left=False)

    def _require_shares(self, at: int, rows: Sequence[int], builder: Builder) -> None:
        """Range-checks `abs(n c_k - n_k c)` against the tolerance for each class; see `max_deviation`."""
        label, counts = self._classes(builder)
        most = max_deviation(self.tolerance, rows, at)
        weights = _deviation_weights(rows, at)
        terms = [(weight, column.cell()) for weight, column in zip(weights, counts, strict=True)]
        difference = builder.operand("difference", terms)
        width = (2 * most).bit_length()
        for sign, value in ((1, most + difference), (-1, most - difference)):
            builder.nonnegative(
                label.source, value, width, cells=partial(_tolerance_slacks, counts, weights, most, sign)
            )


def max_deviation(tolerance: str, rows: Sequence[int], at: int) -> int:
    """The greatest `abs(n c_k - n_k c)` that the tolerance allows.

    The table has n rows, c of them in the class; part k has n_k rows, c_k of them in the class.
    """
    bound = Fraction(tolerance) * sum(rows) * rows[at]
    return bound.numerator // bound.denominator


def _deviation_weights(rows: Sequence[int], at: int) -> list[int]:
    """The coefficient of each part's class count in `n c_k - n_k c`."""
    return [sum(rows) * (part == at) - rows[at] for part in range(len(rows))]


def _tolerance_slacks(counts: Sequence[SourceColumn], weights: Sequence[int], most: int, sign: int) -> Words:
    """most + sign * difference of each class, modulo 2^64."""
    columns = [cells_of(column).astype(np.int64) for column in counts]
    total: Counts = sum((w * c for w, c in zip(weights, columns, strict=True)), np.zeros_like(columns[0]))
    return (most + sign * total).view(np.uint64)
