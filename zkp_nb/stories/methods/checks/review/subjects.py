"""Says whom or what a finding is about, so that `warnings` can join those with one subject."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import replace

import numpy as np

from zkp_nb.proving.evaluation.plans import Tables
from zkp_nb.stories.methods.checks.review.differences import Subtraction
from zkp_nb.stories.methods.checks.review.figures import Figures
from zkp_nb.stories.methods.checks.review.findings import ReviewFinding
from zkp_nb.stories.methods.checks.review.origins import COLUMN_BITS, COUNT
from zkp_nb.stories.methods.checks.review.row_sets import RowSets
from zkp_nb.stories.methods.checks.review.steps import Tracer


def with_subject(
    finding: ReviewFinding, tables: Sequence[Figures], sets: RowSets, threshold: int
) -> ReviewFinding:
    """Returns a finding on the small groups or the extremes of some tables, with its people or its columns."""
    subject: set[int] = set()
    sizes: list[int] = []
    for table in tables:
        if finding.kind == "small-group":
            cells = table.small_cells(threshold)
            for number in np.unique(table.origins.sets[cells]).tolist():
                subject |= sets.people_among(sets.rows_in(number))
        else:
            cells = table.extremes(threshold) | table.edges(threshold) | table.dominated_cells(threshold)
            topics = int(np.bitwise_or.reduce(table.origins.topics[cells], initial=0))
            subject.update(bit for bit in range(COLUMN_BITS) if topics >> bit & 1)
        sizes += table.people[cells].tolist()
    return replace(finding, _subject=frozenset(subject), _fewest_people=min(sizes, default=threshold))


def counts_empty_cells(subtraction: Subtraction, tracer: Tracer, tables: Tables) -> bool:
    """Whether both figures only count the rows of a source, or the values of one of its columns, as `info()` does.

    Their difference tells that some cell is empty, and nothing about whose it is.
    """
    if subtraction.topic != COUNT:
        return False
    counted = [tracer.sets.rows_in(number) for number in subtraction.sets]
    for name, bound in tables.items():
        rows = tracer.sets.rows_in(tracer.all_rows(name))
        nulls = [column.null[: len(rows)] for column in bound.table.columns if column.null is not None]
        candidates = [rows, *(rows[~null] for null in nulls)]
        if all(any(np.array_equal(part, whole) for whole in candidates) for part in counted):
            return True
    return False


def with_subtractions(
    finding: ReviewFinding, subtractions: Collection[Subtraction], sets: RowSets
) -> ReviewFinding:
    """Returns a finding on a difference, with the people whom these subtractions reveal."""
    people: set[int] = set()
    for subtraction in subtractions:
        first, second = map(sets.rows_in, subtraction.sets)
        people |= sets.people_among(np.setxor1d(first, second, assume_unique=True))
    return replace(finding, _subject=frozenset(people), _subtractions=frozenset(subtractions))
