"""The people behind each published cell of one output."""

from __future__ import annotations

from collections import Counter
from collections.abc import Container, Iterator
from dataclasses import dataclass
from functools import cached_property
from typing import Final, NamedTuple

import numpy as np

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.plans.integers import Places
from zkp_nb.circuits.wording import count_of
from zkp_nb.formats.cells.vectors import Mask
from zkp_nb.formats.methods.notebook import LAYOUT_COLUMNS
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column
from zkp_nb.proving.evaluation.plans import LoweredPlan, Result, live_rows
from zkp_nb.stories.methods.checks.review.origins import CONSTANT, FROM_EXTREME, Origins, Role, is_statistic
from zkp_nb.stories.methods.checks.review.row_sets import EMPTY, RowSets
from zkp_nb.stories.methods.checks.review.steps import Tracer
from zkp_nb.stories.methods.checks.review.witness import TracedLowering, is_present

FEW_PEOPLE: Final = 5

_MIN_LISTED: Final = 4
"""Fewer rows of one person each are small groups, and no list of people."""


class SmallFigure(NamedTuple):
    """A cell of an output that rests on fewer than five rows. `labels` are those of its row in the output."""

    output: str
    column: str
    labels: tuple[str, ...]
    rows: int

    def __str__(self) -> str:
        where = f" for {', '.join(self.labels)}" if self.labels else ""
        return f"In {fence(self.output)}, {fence(self.column)}{where} rests on {count_of(self.rows, 'row')}."


@dataclass(frozen=True, eq=False)
class Figures:
    """An evaluated output. The arrays have the rows and the columns of its result.

    Attributes:
        people: 0 for a constant or an empty cell.
        row_people: how many people each row is about.
        is_blank: the cell is empty or a constant, in a column that can hold figures.
        is_of_nobody: the cell is a figure, such as a count of 0, to which nobody contributes.
        is_amount: for each column, whether it has numbers or times.
        groups: the sets of rows of its groups, also of those that a later step drops.
    """

    result: Result
    origins: Origins
    people: Places
    row_people: Places
    is_blank: Mask
    is_of_nobody: Mask
    is_amount: Mask
    groups: frozenset[int] = frozenset()

    def has_names(self) -> bool:
        """Whether a cell names someone."""
        roles = self.origins.roles
        is_name = (roles == Role.NAME) | ((roles == Role.NAME_PART) & (self.people == 1))
        return bool((is_name & (self.people > 0)).any())

    def lists_people(self, *, is_suspect: bool) -> bool:
        """Whether it shows source rows, or has a row for each person.

        Args:
            is_suspect: it looked so on the dummy data, so a single figure is enough.
        """
        roles = self.origins.roles
        is_single = self.people == 1
        if (is_single & (roles == Role.OWN)).any():
            return True
        is_counted = roles != Role.EXTREME if is_suspect else roles == Role.LABEL
        count = int(((self.row_people == 1) | (is_single & is_counted).any(axis=1)).sum())
        return 2 * count > int(np.count_nonzero(self.row_people)) and (is_suspect or count >= _MIN_LISTED)

    def small_cells(self, threshold: int) -> Mask:
        """The figures of fewer people. A label counts unless its row has such a figure, or a suppressed one."""
        roles = self.origins.roles
        is_small = (self.people > 0) & (self.people < threshold)
        is_figure = is_small & ~self._is_label
        is_covered = (is_figure | self.is_blank).any(axis=1, keepdims=True)
        return np.asarray((is_figure & (roles != Role.EXTREME)) | (is_small & ~is_covered))

    def suppressed_cells(self) -> Mask:
        """The cells that are blank although their row is about somebody."""
        return np.asarray(self.is_blank & ~self.is_of_nobody & (self.row_people > 0)[:, np.newaxis])

    def telling_labels(self) -> Mask:
        """The labels that tell a value of one person although the figures of their row are suppressed.

        The label `board` alone tells only that there is a board. But `41,999` is someone's bonus, and so is the
        `1,000` beside the only `CEO`.
        """
        is_label = self._is_label & (self.people == 1) & self.is_blank.any(axis=1, keepdims=True)
        is_unique = np.zeros_like(is_label)
        for column in np.flatnonzero(is_label.any(axis=0)).tolist():
            cells = [row[column] for row in self.result.cells]
            counts = Counter(cells)
            is_unique[:, column] = [counts[cell] == 1 for cell in cells]
        has_several = is_label.sum(axis=1, keepdims=True) > 1
        return np.asarray(is_label & is_unique & (self.is_amount | has_several))

    def empty_cells(self, fixed_columns: Container[str]) -> Mask:
        """The cells of a cross table that show that nobody of a group is in some category."""
        is_category = np.array([name not in fixed_columns for name in self.result.columns])
        return np.asarray(self.is_of_nobody & is_category & (self.row_people > 0)[:, np.newaxis])

    def extremes(self, threshold: int) -> Mask:
        """The least and greatest values that fewer people share."""
        return np.asarray(
            (self.origins.roles == Role.EXTREME) & (self.people > 0) & (self.people < threshold)
        )

    def edges(self, threshold: int) -> Mask:
        """The labels that are calculated from a rare extreme."""
        is_derived = (self.origins.topics & FROM_EXTREME != 0) & (self.people > 0)
        return np.asarray(is_derived & ~is_statistic(self.origins) & ~self.extremes(threshold))

    def dominated_cells(self, threshold: int) -> Mask:
        """The sums and means of large groups that come almost wholly from two people."""
        return np.asarray((self.origins.roles == Role.DOMINATED) & (self.people >= threshold))

    def places(self, cells: Mask) -> Iterator[str]:
        """Yields where some cells are, with their labels."""
        for row, column in np.argwhere(cells).tolist():
            labels = ", ".join(self._labels(row))
            name = fence(self.result.columns[column])
            yield labels if self._is_label[row, column] else f"{name} for {labels}" if labels else name

    def small_figures(self, output: str, sets: RowSets) -> Iterator[SmallFigure]:
        """Yields its cells that rest on fewer than five rows."""
        is_small_extreme = self.extremes(FEW_PEOPLE) & (self.row_people < FEW_PEOPLE)[:, np.newaxis]
        for row, column in np.argwhere(self.small_cells(FEW_PEOPLE) | is_small_extreme).tolist():
            if (rows := len(sets.rows_in(self.origins.sets[row, column]))) < FEW_PEOPLE:
                yield SmallFigure(output, self.result.columns[column], self._labels(row), rows)

    @cached_property
    def _is_label(self) -> Mask:
        return np.isin(self.origins.roles, (Role.LABEL, Role.NAME_PART, Role.NAME))

    def _labels(self, row: int) -> tuple[str, ...]:
        cells = zip(self.result.columns, self.result.cells[row], self._is_label[row], strict=True)
        return tuple(
            str(cell)
            for name, cell, is_label in cells
            if is_label and cell is not None and name not in LAYOUT_COLUMNS
        )


def trace_figures(tracer: Tracer, lowered: LoweredPlan, result: Result) -> Figures:
    """Raises `StatementError` if a step cannot be traced."""
    assert isinstance(lowered.lowering, TracedLowering)
    step = tracer.step(lowered.lowering, lowered.plan.input)
    rows = np.array(live_rows(lowered)[0], np.int64)
    columns = []
    is_constant = []
    is_of_nobody = []
    for number, column in enumerate(lowered.plan.columns):
        origins = CONSTANT if column.name in LAYOUT_COLUMNS else step.origins(column.expr)
        has_value = is_present(lowered.relation, column.expr)[rows]
        columns.append(origins.take(np.where(has_value, rows, -1)).spread(len(rows)))
        is_constant.append(origins is CONSTANT)
        # A suppressed cell is a constant, which has the role of a label. So is the 0 that fills a gap.
        traced = origins.take(rows)
        is_zero = np.array([row[number] == 0 for row in result.cells], np.bool_)
        is_of_nobody.append((traced.sets == EMPTY) & ((traced.roles != Role.LABEL) | is_zero))
    cells = Origins(
        np.column_stack([origins.sets for origins in columns]),
        np.column_stack([origins.roles for origins in columns]),
        np.column_stack([origins.topics for origins in columns]),
    )
    kinds = [lowered.relation.value(column.expr).kind for column in lowered.plan.columns]
    return Figures(
        result,
        cells,
        people=tracer.sets.count_people(cells.sets),
        row_people=tracer.sets.count_people(step.rows.take(rows).sets),
        is_blank=(cells.sets == EMPTY) & ~np.array(is_constant),
        is_of_nobody=np.column_stack(is_of_nobody),
        is_amount=np.array([kind not in ("text", "bool") for kind in kinds]),
        groups=_labelled_groups(tracer, lowered.lowering, lowered.plan.input),
    )


def _labelled_groups(tracer: Tracer, lowering: TracedLowering, plan: op.Plan) -> frozenset[int]:
    """Returns the sets of rows of the groups that a plan ends in. Those with an empty label do not count."""
    while not isinstance(plan, op.Aggregate):
        if len(op.inputs_of(plan)) != 1:
            return frozenset()
        (plan,) = op.inputs_of(plan)
    if not (plan.keys and plan in lowering.relations):
        return frozenset()
    step = tracer.step(lowering, plan)
    has_labels = [is_present(step.relation, Column(name=key.name)) for key in plan.keys]
    is_group = np.logical_and.reduce([step.relation.rows.mask, *has_labels])
    return frozenset(step.rows.spread(len(is_group)).sets[is_group].tolist())
