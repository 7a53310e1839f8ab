"""Counts the rows at the steps of an author's method, as exactly as privacy allows.

A count is exact unless it would describe fewer than ten people, alone or together with other published numbers. It is
then proven to lie in an interval that ends at a number which the reader can work out anyway.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Final, NamedTuple

import numpy as np

from zkp_nb.circuits.plans.integers import Places
from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.methods.explanation.paths import is_detailed
from zkp_nb.formats.methods.row_counts import Bounds, Precision
from zkp_nb.formats.plan import operators as op
from zkp_nb.proving.evaluation.plans import Result, unwrap
from zkp_nb.srs import MAX_SMALL_ROWS
from zkp_nb.stories.methods.assembly.row_counts import plans_to_count, with_row_counts
from zkp_nb.stories.methods.checks.review.figures import FEW_PEOPLE, Figures
from zkp_nb.stories.methods.checks.review.known_sizes import KnownSizes
from zkp_nb.stories.methods.checks.review.origins import is_statistic
from zkp_nb.stories.methods.checks.review.reviewing import Reviewer
from zkp_nb.stories.methods.checks.review.row_sets import EMPTY
from zkp_nb.stories.methods.evaluation.outputs import Evaluated, Evaluation
from zkp_nb.verification.row_flow import RowFlow

_FEW: Final = 10
_BLANK_WIDTH: Final = 100
"""The author's threshold for a blank is not known, and this is more than any usual one."""

_MAX_KNOWN_CELLS: Final = 160
"""Beyond so many published counts, only their totals are compared."""


@dataclass(frozen=True)
class RowCounts:
    """The counts that publishing adds to a method.

    Attributes:
        counted: each counted plan. It is empty if no step needs a count, or if none can have one.
        result: the values of the counts' output.
        is_too_large: the counts would need a larger proof or setup than the results.
        exact_rows: the source rows behind each count that is exact.
    """

    counted: Mapping[op.Plan, Precision] = field(default_factory=dict, repr=False)
    result: Result | None = field(default=None, repr=False)
    is_too_large: bool = False
    exact_rows: Sequence[Places] = field(default=(), repr=False, compare=False)

    def added_to(self, method: Method) -> Method:
        """The method with these counts."""
        return with_row_counts(method, self.counted) if self.counted else method

    def flow_of(self, evaluation: Evaluation) -> RowFlow:
        """The flow that readers get, if the evaluated method is published with these counts."""
        method = self.added_to(evaluation.method).model_copy(update={"author_vouches": True})
        records = {name: table.record for name, table in evaluation.tables.items()}
        if self.result is None:
            return RowFlow(method, records)
        return RowFlow(
            method, records, dict(zip(self.result.columns, map(str, self.result.cells[0]), strict=True))
        )


class _Count(NamedTuple):
    """The number of rows at a step, and the source rows about people that lie behind them."""

    number: int
    rows: Places


def count_rows(evaluation: Evaluation, reviewer: Reviewer) -> RowCounts:
    """The counts for an author's evaluated method, given the reviewer of its results."""
    flow = RowCounts().flow_of(evaluation)
    plans = plans_to_count(flow)
    if not plans:
        return RowCounts()
    with suppress(ZkpError, t.NoWording):
        return _count_steps(evaluation, reviewer, flow, plans)
    # Not every join can be proven as a semi join too.
    steps = {rows for path in flow.paths.values() for rows in path.steps}
    stated = {rows: plan for rows, plan in plans.items() if rows in steps}
    if 0 < len(stated) < len(plans):
        with suppress(ZkpError, t.NoWording):
            return _count_steps(evaluation, reviewer, flow, stated)
    return RowCounts(is_too_large=True)


def _count_steps(
    evaluation: Evaluation, reviewer: Reviewer, flow: RowFlow, plans: Mapping[t.Rows, op.Plan]
) -> RowCounts:
    evaluated = _evaluate_counts(evaluation, dict.fromkeys(plans.values(), Precision()))
    figures = reviewer.trace(evaluated)
    sizes = [table.table.n_rows for table in evaluation.tables.values()]
    sizes += (own.result.most_rows for own in reviewer.evaluated.values())
    # A join that a later filter narrows is larger when it is counted.
    if figures is None or evaluated.result.most_rows > max(MAX_SMALL_ROWS, *sizes):
        return RowCounts(is_too_large=True)
    sets = reviewer.tracer.sets
    counts = {}
    for step, cell, origin in zip(plans, evaluated.result.cells[0], figures.origins.sets[0], strict=True):
        assert isinstance(cell, int)
        counts[step] = _Count(cell, sets.rows_in(sets.in_originals(int(origin))))

    with t.limited_work():
        bounds = _Discloser(reviewer, flow, counts).choose_bounds()
    counted = {plans[step]: Precision.of(own) for step, own in bounds.items()}
    if not counted:
        return RowCounts()
    exact_rows = [counts[step].rows for step, own in bounds.items() if own.is_exact]
    return RowCounts(counted, _evaluate_counts(evaluation, counted).result, exact_rows=exact_rows)


def _evaluate_counts(evaluation: Evaluation, counted: Mapping[op.Plan, Precision]) -> Evaluated:
    method = with_row_counts(evaluation.method, counted)
    return unwrap(evaluation.for_method(method).evaluated([method.row_counts])[method.row_counts])


class _Discloser:
    """Decides on one step after another, since each exact count adds to what a reader knows."""

    def __init__(self, reviewer: Reviewer, flow: RowFlow, counts: Mapping[t.Rows, _Count]) -> None:
        self._sets = reviewer.tracer.sets
        self._flow = flow
        self._counts = counts
        self._known = KnownSizes(self._sets)
        self._sources = [
            self._sets.rows_in(self._sets.in_originals(reviewer.tracer.all_rows(name)))
            for name in flow.method.sources
        ]
        for rows in self._sources:
            self._known.add(rows)
        self._other_numbers: list[_Count] = []
        outputs = {name: own for name in flow.method.outputs if (own := reviewer.figures_of(name))}
        self._learn(list(outputs.values()))
        self._private_totals = list(self._totals_of_blanks(outputs))

    def choose_bounds(self) -> dict[t.Rows, Bounds]:
        """The bounds of each step that may have some, in the order of the steps."""
        chosen = {step: self._bounds_of(count) for step, count in self._counts.items() if is_detailed(step)}
        telling = set(self._telling_groups())
        for step, count in self._counts.items():
            if not (is_detailed(step) or step in telling):
                chosen[step] = Bounds(count.number, count.number)
        return {step: bounds for step in self._counts if (bounds := chosen.get(step))}

    def _learn(self, outputs: list[Figures]) -> None:
        """Takes in the published whole numbers. Most are the size of their own rows, but a sum of flags is not."""
        cells = []
        for figures in outputs:
            by_column: dict[int, list[Places]] = {}
            for column, count in self._whole_numbers(figures):
                if count.number == len(count.rows):
                    by_column.setdefault(column, []).append(count.rows)
                else:
                    self._other_numbers.append(count)
            own = [rows for parts in by_column.values() for rows in parts]
            for parts in filter(None, (*by_column.values(), own)):
                total = np.concatenate(parts)
                if len(self._known) < _MAX_KNOWN_CELLS and np.bincount(total).max() == 1:
                    self._known.add(total)
            cells += own
        for rows in cells[:_MAX_KNOWN_CELLS]:
            self._known.add(rows)

    def _whole_numbers(self, figures: Figures) -> Iterator[tuple[int, _Count]]:
        is_figure = is_statistic(figures.origins) & (figures.origins.sets != EMPTY)
        for row, column in np.argwhere(is_figure).tolist():
            cell = figures.result.rows[row][column]
            if isinstance(cell, int | float) and float(cell).is_integer():
                origin = self._sets.in_originals(int(figures.origins.sets[row, column]))
                yield column, _Count(int(cell), self._sets.rows_in(origin))

    def _bounds_of(self, count: _Count) -> Bounds | None:
        if not len(count.rows):
            return Bounds(count.number, count.number)
        nearest = self._known.nearest(count.rows)
        if 0 < nearest.people < _FEW:
            return _interval(count.number, nearest.size)
        if 0 < nearest.distance < FEW_PEOPLE:
            return None
        if 0 < abs(count.number - len(count.rows)) < _FEW:  # A join has repeated a few rows.
            return _interval(count.number, len(count.rows))
        # Beside "499 said yes", a count of 500 would tell about everyone.
        for other in self._other_numbers if nearest.distance else ():
            if 0 <= count.number - other.number < _FEW and np.array_equal(count.rows, other.rows):
                return _interval(count.number, other.number)
        if nearest.distance and self._known.would_give(count.rows, self._private_totals, FEW_PEOPLE):
            return _rounded(count.number, _BLANK_WIDTH)
        # The number of repeated rows is the size of a set that is not traced.
        if count.number > len(count.rows) and count.number % len(count.rows):
            return _rounded(count.number, _FEW)
        self._known.add(count.rows)
        return Bounds(count.number, count.number)

    def _telling_groups(self) -> Iterator[t.Rows]:
        """Yields the steps whose numbers of groups stay private. An interval would not hide a dropped group."""
        detailed = [count for step, count in self._counts.items() if is_detailed(step)]
        detailed += (_Count(len(rows), rows) for rows in self._sources)
        for step, count in self._counts.items():
            if is_detailed(step):
                continue
            # Groups of one row each have nearly the number of the rows.
            is_like_rows = any(
                abs(count.number - other.number) < _FEW for other in detailed if len(other.rows)
            )
            if self._is_few(count.rows) or (is_like_rows and count.number >= _FEW):
                yield step
            if isinstance(step, t.Subset) and (parent := self._flow.sizes.counted_input(step)):
                dropped = self._people_dropped_by(step)
                if dropped is None or 0 < dropped < _FEW:
                    yield from (parent, step)

    def _people_dropped_by(self, step: t.Rows) -> int | None:
        parent = self._flow.sizes.counted_input(step)
        if parent is None or not self._counts.keys() >= {parent, step}:
            return None
        dropped = np.setxor1d(self._counts[parent].rows, self._counts[step].rows, assume_unique=True)
        return self._sets.count_people_in(dropped)

    def _totals_of_blanks(self, outputs: Mapping[str, Figures]) -> Iterator[Places]:
        """Yields the rows behind each output that blanks cells or drops small groups, unless their number is known."""
        for name, path in self._flow.paths.items():
            has_blanks = name in outputs and outputs[name].suppressed_cells().any()
            filters = (step for step in path.steps if isinstance(step, t.Filtered) and not is_detailed(step))
            if has_blanks or any(0 < (self._people_dropped_by(step) or 0) < _BLANK_WIDTH for step in filters):
                totals = (self._counts[base].rows for base in path.bases if base in self._counts)
                yield from (rows for rows in totals if self._known.nearest(rows).distance)

    def _is_few(self, rows: Places) -> bool:
        return 0 < self._sets.count_people_in(rows) < _FEW


def _interval(count: int, known: int) -> Bounds:
    """The interval from a known number towards a count. Its length is a power of ten."""
    length = 10 ** len(str(abs(count - known)))
    return Bounds(known - length + 1, known) if count < known else Bounds(known, known + length - 1)


def _rounded(count: int, length: int) -> Bounds:
    low = count - count % length
    return Bounds(low, low + length - 1)
