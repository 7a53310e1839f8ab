"""The origins of the labels and the measures of groups."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import cached_property, partial
from typing import TYPE_CHECKING, Final

import numpy as np
import numpy.typing as npt

from zkp_nb.circuits.plans.integers import Places, ranks
from zkp_nb.circuits.plans.ordering import Order
from zkp_nb.formats.cells.vectors import Mask
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Call, Expr
from zkp_nb.stories.methods.checks.review.influence import Note, RareTime, Summands, Total, Unanimous
from zkp_nb.stories.methods.checks.review.origins import (
    COUNT,
    FROM_DATES,
    FROM_EXTREME,
    FROM_LIFE_DATES,
    Origins,
    Role,
)
from zkp_nb.stories.methods.checks.review.row_sets import EMPTY
from zkp_nb.stories.methods.checks.review.witness import is_present, key_codes, magnitudes, numbers_of
from zkp_nb.verification.disclosure.small_groups import FEW_ROWS

if TYPE_CHECKING:
    from zkp_nb.stories.methods.checks.review.steps import Step

DOMINANCE: Final = 0.9
"""The share of two people from which a sum describes them, as in ACRO's default (n, k) rule."""


class Groups:
    """The rows of a step in groups. Each result has a cell for every group.

    Args:
        codes: the group of each row, or -1.
    """

    def __init__(self, step: Step, codes: Places) -> None:
        self._step = step
        self._relation = step.relation
        self._sets = step.sets
        self.codes = codes
        self.count = int(codes.max(initial=0)) + 1

    @cached_property
    def rows(self) -> Origins:
        """Everyone in each group."""
        return self.count_of(self.codes >= 0)

    def count_of(self, mask: Mask) -> Origins:
        """The number of some of each group's rows."""
        return Origins.of(self._unite(self._step.rows, mask).sets, Role.STATISTIC)

    def label(self, expr: Expr, mask: Mask) -> Origins:
        """A value that some rows of each group share."""
        united = self._unite(self._origins(expr), mask)
        return united.with_role(Role.LABEL, united.roles == Role.OWN)

    def value_in(self, expr: Expr, is_chosen: Mask) -> Origins:
        """The value in a chosen row of each group. It describes everyone in the group who has it."""
        (values,) = key_codes((self._relation, [expr]))
        chosen = np.full(self.count, -1)
        chosen[self.codes[is_chosen]] = values[is_chosen]
        return self.label(expr, values == chosen[self.codes])

    def measure(self, measure: op.Measure) -> Origins:
        """An aggregate of whole groups."""
        arg = measure.arg
        if arg is None:
            return self.rows
        if measure.function in op.PAIRED and isinstance(arg, Call):
            first, second = arg.args
            return self._statistic(
                first, is_present(self._relation, first) & is_present(self._relation, second)
            )
        has_value = is_present(self._relation, arg)
        match measure.function:
            case "count":
                return Origins.of(self._unite(self._origins(arg), has_value).sets, Role.STATISTIC)
            case "sum" | "avg":
                return self._total(arg, has_value, is_mean=measure.function == "avg")
            case "first" | "last":
                is_chosen = self._is_at_end(measure.order, has_value, is_last=measure.function == "last")
                return self.value_in(arg, is_chosen)
            case "min" | "max" if self._relation.value(arg).kind != "bool":
                extreme = self._extreme(arg, has_value, is_greatest=measure.function == "max")
                return self._without_date_ranges(extreme, arg, has_value)
            case "quantile":
                return self._quantile(arg, has_value, float(measure.fraction))
        return self._statistic(arg, has_value)

    def earlier_rows(self, order: Sequence[op.SortKey], offset: int) -> Places:
        """For each row, the one that lies `offset` rows before it in its group, or -1."""
        ordered = np.lexsort((self._ranks(order), self.codes))
        places = np.arange(len(ordered)) - offset
        earlier = np.empty_like(ordered)
        earlier[ordered] = np.where(
            (places >= 0) & (places < len(ordered)), ordered[places % len(ordered)], -1
        )
        return np.where(self.codes[earlier] == self.codes, earlier, -1)

    def _origins(self, expr: Expr) -> Origins:
        """A constant, or a value of a lookup table, describes the people of the row that it is in."""
        origins = self._step.origins(expr)
        has_people = (origins.sets != EMPTY) | (self.codes < 0)
        return origins.where(has_people, Origins.of(self._step.rows.sets, Role.OWN))

    def _unite(self, origins: Origins, mask: Mask) -> Origins:
        sets = origins.spread(len(mask)).sets
        is_used = mask & (self.codes >= 0) & (sets != EMPTY)
        codes = self.codes[is_used]

        def reduce(function: np.ufunc, array: Places) -> Places:
            if len(array) == 1:
                return array
            reduced = np.zeros(self.count, np.int64)
            function.at(reduced, codes, array[is_used])
            return reduced

        united = self._sets.unite_by_group(sets[is_used], codes, self.count)
        return Origins(united, reduce(np.maximum, origins.roles), reduce(np.bitwise_or, origins.topics))

    def _sizes(self, mask: Mask) -> Places:
        return np.bincount(self.codes[mask], minlength=self.count)

    def _statistic(self, expr: Expr, mask: Mask) -> Origins:
        """A pivot takes the sum or the mean of one figure, which then keeps its role."""
        united = self._unite(self._origins(expr), mask).without_extremes()
        return united.with_role(Role.STATISTIC, (self._sizes(mask) > 1) | (united.roles >= Role.OWN))

    def _total(self, expr: Expr, has_value: Mask, *, is_mean: bool) -> Origins:
        amounts = magnitudes(self._relation, expr)
        total = self._statistic(expr, has_value if is_mean else amounts > 0)
        if not is_mean and ((amounts == 0) | (amounts == 1)).all():
            total = replace(total, topics=np.array([COUNT]))
        cells = self._origins(expr).spread(len(amounts))
        is_dominated = self._is_dominated(cells.sets, amounts)
        total = total.with_role(Role.DOMINATED, is_dominated & (total.roles == Role.STATISTIC))
        # The total of one cell is that cell, and keeps its note.
        is_combined = (self._sizes(has_value) > 1) & (self._sets.count_people(total.sets) > 1)
        notes: dict[int, Note] = {}
        if not ((amounts == 0) | (amounts == 1)).all():
            notes |= self._total_notes(expr, cells, has_value, is_combined)
        is_unanimous = is_combined & self._is_unanimous(expr, cells.sets, amounts, has_value)
        notes |= dict.fromkeys(np.flatnonzero(is_unanimous).tolist(), Unanimous(is_rate=is_mean))
        return self._with_notes(total, notes)

    def _total_notes(self, expr: Expr, cells: Origins, has_value: Mask, is_wanted: Mask) -> dict[int, Note]:
        summands = Summands(
            self._sets,
            cells.sets,
            np.where(has_value, self.codes, -1),
            partial(numbers_of, self._relation, expr),
        )
        has_extreme = self._sizes(has_value & (cells.topics & FROM_EXTREME != 0)) > 0
        # If a summand is itself a figure of many people, a change to it describes none of them.
        has_figures = self._sizes(has_value & (self._sets.count_people(cells.sets) > 1)) > 0
        groups = np.flatnonzero(is_wanted & ~has_figures).tolist()
        return {group: Total(summands, group, bool(has_extreme[group])) for group in groups}

    def _is_unanimous(
        self, expr: Expr, sets: Places, amounts: npt.NDArray[np.float64], has_value: Mask
    ) -> Mask:
        """The groups in which at most one person differs from the others, if the rows have 0 and one other value."""
        is_yes = has_value & (amounts > 0)
        is_no = has_value & (amounts == 0)
        has_two_values = is_yes.any() and is_no.any() and (amounts[is_yes] == amounts.max()).all()
        # That a column is complete tells nothing about anyone.
        if not has_two_values or self._step.tests_for_nulls(expr):
            return np.zeros(self.count, np.bool_)
        return self._has_one_person_at_most(sets, is_yes) | self._has_one_person_at_most(sets, is_no)

    def _has_one_person_at_most(self, sets: Places, mask: Mask) -> Mask:
        mask = mask & (sets != EMPTY)
        groups = self.codes[mask]
        people = self._sets.person_in(sets[mask])
        someone = np.zeros(self.count, np.int64)
        someone[groups] = people
        is_another = (people != someone[groups]) | (self._sets.count_people(sets[mask]) > 1)
        return np.asarray(np.bincount(groups[is_another], minlength=self.count) == 0)

    def _with_notes(self, origins: Origins, notes: Mapping[int, Note]) -> Origins:
        sets = origins.sets.copy()
        for group, note in notes.items():
            sets[group] = self._sets.with_note(int(sets[group]), note)
        return replace(origins, sets=sets)

    def _without_date_ranges(self, extreme: Origins, expr: Expr, has_value: Mask) -> Origins:
        """The first and the last date of a large group label the period that it covers, and describe nobody.

        A time of day may still be one person's, so it gets a note.
        """
        kind = self._relation.value(expr).kind
        if kind not in ("time", "text") or self._sets.counts_candidates:
            return extreme
        is_date = (kind == "time") | (extreme.topics & FROM_DATES != 0)
        is_range = is_date & (extreme.topics & FROM_LIFE_DATES == 0) & (extreme.roles == Role.EXTREME)
        if not is_range.any():
            return extreme
        whole = self._unite(self._origins(expr), has_value)
        is_range = is_range & (self._sets.count_people(whole.sets) >= FEW_ROWS)
        is_rare = is_range & (self._sets.count_people(extreme.sets) < FEW_ROWS)
        whole = self._with_notes(whole, dict.fromkeys(np.flatnonzero(is_rare).tolist(), RareTime()))
        return replace(whole, roles=np.array([Role.LABEL])).where(is_range, extreme)

    def _is_dominated(self, sets: Places, amounts: npt.NDArray[np.float64]) -> Mask:
        is_used = amounts > 0
        totals = np.bincount(self.codes[is_used], amounts[is_used], self.count)
        is_used &= self._sets.count_people(sets) == 1
        groups = self.codes[is_used]
        people = self._sets.person_in(sets[is_used])
        shares = amounts[is_used]
        # Only the groups in which someone has a large share are sorted.
        is_large = np.bincount(people, shares)[people] >= DOMINANCE / 2 * totals[groups]
        is_candidate = np.isin(groups, groups[is_large])
        groups = groups[is_candidate]
        pairs = ranks([groups, people[is_candidate]], len(groups))
        by_person = np.bincount(pairs, shares[is_candidate])
        groups = groups[np.unique(pairs, return_index=True)[1]]
        order = np.lexsort((-by_person, groups))
        top_two = order[np.arange(len(groups)) - np.searchsorted(groups, groups) < 2]
        largest = np.bincount(groups[top_two], by_person[top_two], self.count)
        return np.asarray((totals > 0) & (largest >= DOMINANCE * totals))

    def _extreme(self, expr: Expr, has_value: Mask, *, is_greatest: bool) -> Origins:
        if self._sets.counts_candidates:
            return self._statistic(expr, has_value)
        has_choice = self._sizes(has_value) > 1
        holds = has_value
        if has_choice.any():
            holds = self._is_at_end([op.SortKey(expr=expr)], has_value, is_last=is_greatest)
        united = self._unite(self._origins(expr), holds)
        people = self._sets.count_people(united.sets)
        is_extreme = (united.roles == Role.OWN) | ((united.roles < Role.OWN) & has_choice & (people == 1))
        is_rare = is_extreme & (people > 0) & (people < FEW_ROWS)
        return replace(united, topics=united.topics | is_rare * FROM_EXTREME).with_role(
            Role.EXTREME, is_extreme
        )

    def _quantile(self, expr: Expr, has_value: Mask, fraction: float) -> Origins:
        """A far quantile of a short column is interpolated from its extreme."""
        statistic = self._statistic(expr, has_value)
        tail = min(fraction, 1 - fraction)
        people = self._sets.count_people(statistic.sets)
        is_extreme = (people > 0) & (tail * (people - 1) < 1)
        if tail >= 0.25 or not is_extreme.any():
            return statistic
        return self._extreme(expr, has_value, is_greatest=fraction > 0.5).where(is_extreme, statistic)

    def _is_at_end(self, order: Sequence[op.SortKey], mask: Mask, *, is_last: bool) -> Mask:
        places = self._ranks(order) * (1 if is_last else -1)
        ends = np.full(self.count, -len(places))
        np.maximum.at(ends, self.codes[mask], places[mask])
        return np.asarray(mask & (places == ends[self.codes]))

    def _ranks(self, order: Sequence[op.SortKey]) -> Places:
        return Order.by_keys(self._relation, order).ranks(self._relation.rows)
