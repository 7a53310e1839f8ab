"""Finds small groups that a reader can infer, although no figure of the result rests on few rows."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from functools import cached_property
from typing import Final, NamedTuple

import numpy as np

from zkp_nb.formats.cells.vectors import Mask
from zkp_nb.stories.methods.checks.review.figures import Figures
from zkp_nb.stories.methods.checks.review.influence import ExactFit, RareTime, Unanimous
from zkp_nb.stories.methods.checks.review.origins import COUNT, is_statistic
from zkp_nb.stories.methods.checks.review.row_sets import EMPTY, RowSets

_TIME_OF_DAY: Final = re.compile(r"[T ](?!00:00(?!:(?!00)))[0-9]{1,2}:[0-9]{2}")


class Inference(NamedTuple):
    """What an output has, as the object of a sentence, and in which cells."""

    clause: str
    cells: Mask


class Inferences:
    """What follows from the outputs of one method.

    Args:
        has_rule: an output rule applies, which has its own terms for groups that share a value.
    """

    def __init__(
        self, outputs: Mapping[str, Figures], sets: RowSets, threshold: int, *, has_rule: bool
    ) -> None:
        self._outputs = outputs
        self._sets = sets
        self._threshold = threshold
        self._has_rule = has_rule

    def of_output(self, name: str, counted_sources: Iterable[int]) -> Iterator[Inference]:
        """Yields the inferences from an output, given the rows of each source whose row count is public."""
        figures = self._outputs[name]
        sources = list(counted_sources)
        inferences = [
            Inference(
                "a label that is the value of one person, although its figure is blank",
                figures.telling_labels(),
            ),
            Inference(
                "a blank that follows from the published number of rows",
                self._undone_blanks(figures, sources),
            ),
            Inference(
                "counts that omit one small group, whose size follows from the published number of rows",
                self._counts_beside_dropped_group(figures, sources),
            ),
            Inference(
                f"a regression that gives the mean of fewer than {self._threshold} people, such as a reference level",
                self._exact_fits(figures),
            ),
            Inference(
                "a rate that tells the value of everyone in a group, or of all but one",
                self._unanimous(figures),
            ),
            Inference("a first or last time that is one person's, to the minute", self._rare_times(figures)),
        ]
        return (inference for inference in inferences if inference.cells.any())

    def _exact_fits(self, figures: Figures) -> Mask:
        numbers = [
            number
            for number in np.unique(figures.origins.sets).tolist()
            if isinstance(note := self._sets.notes.get(number), ExactFit) and note.people < self._threshold
        ]
        return np.isin(figures.origins.sets, numbers)

    def _rare_times(self, figures: Figures) -> Mask:
        is_rare = np.zeros_like(figures.is_blank)
        for row, column in np.argwhere(figures.origins.sets >= self._sets.row_count).tolist():
            if isinstance(self._sets.notes.get(int(figures.origins.sets[row, column])), RareTime):
                is_rare[row, column] = bool(_TIME_OF_DAY.search(str(figures.result.cells[row][column])))
        return is_rare

    def _unanimous(self, figures: Figures) -> Mask:
        is_unanimous = np.zeros_like(figures.is_blank)
        if self._has_rule:
            return is_unanimous
        for row, column in np.argwhere(is_statistic(figures.origins)).tolist():
            number = int(figures.origins.sets[row, column])
            if isinstance(note := self._sets.notes.get(number), Unanimous):
                # A count tells nothing until it is divided by the size of its group, or stands beside it.
                is_divided = figures.result.cells[row][column] != len(self._sets.rows_in(number))
                has_size = self._sets.without_note(number) in self._published_counts
                is_unanimous[row, column] = note.is_rate or is_divided or has_size
        return is_unanimous

    @cached_property
    def _published_counts(self) -> Collection[int]:
        counts = (figures.origins.sets[_is_count(figures)] for figures in self._outputs.values())
        return {number for numbers in counts for number in numbers.tolist()}

    def _undone_blanks(self, figures: Figures, counted_sources: Iterable[int]) -> Mask:
        """The suppressed counts that the row count minus the other counts gives, in a column or in the whole table."""
        is_count = _is_count(figures)
        is_suppressed = figures.suppressed_cells()
        is_undone = np.zeros_like(is_count)
        if not (is_count.any() and is_suppressed.any()):
            return is_undone
        has_counts = is_count.any(axis=0)
        parts = [*np.diag(has_counts)[has_counts], has_counts | is_suppressed.all(axis=0)]
        for source in counted_sources:
            for is_in_part in parts:
                blanks = is_suppressed & is_in_part
                if blanks.any() and self._follows(source, figures, is_count & is_in_part, int(blanks.sum())):
                    is_undone |= blanks
        return is_undone

    def _counts_beside_dropped_group(self, figures: Figures, counted_sources: Iterable[int]) -> Mask:
        """The counts of a table that lacks only one small group of a source, as `counts[counts > 7]` may."""
        is_count = _is_count(figures)
        if is_count.any() and not figures.suppressed_cells().any():
            for source in counted_sources:
                rest, people = self._rest_of(source, figures, is_count)
                if rest in figures.groups and 0 < people < self._threshold:
                    return is_count
        return np.zeros_like(is_count)

    def _follows(self, source: int, figures: Figures, counts: Mask, blanks: int) -> bool:
        """Whether the rest of a source is one small blank, or leaves at most one person for each of several."""
        _, people = self._rest_of(source, figures, counts)
        return 0 < people < self._threshold and (blanks == 1 or people <= blanks)

    def _rest_of(self, source: int, figures: Figures, counts: Mask) -> tuple[int, int]:
        """The set of a source's rows that some counts omit, and the number of its people."""
        shown = self._sets.unite(figures.origins.sets[counts])
        rest = self._sets.subtract_pairs(np.array([source]), np.array([shown]))
        return int(rest[0]), int(self._sets.count_people(rest)[0])


def _is_count(figures: Figures) -> Mask:
    origins = figures.origins
    return np.asarray(is_statistic(origins) & (origins.topics == COUNT) & (origins.sets != EMPTY))
