"""Finds pairs of figures that measure the same columns, and whose rows differ only in those of one person."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping
from itertools import product

import numpy as np

from zkp_nb.methods.checks.review.figures import Figures
from zkp_nb.methods.checks.review.origins import COUNT, is_statistic
from zkp_nb.methods.checks.review.row_sets import RowSets, differ_by_one_person


def close_pairs(
    outputs: Mapping[str, Figures], sets: RowSets, threshold: int, *, compares_counts: bool
) -> set[frozenset[str]]:
    """The pairs of outputs that have such figures, and the single outputs that have both.

    A figure of fewer people than the threshold is skipped, since it is a finding by itself.
    """
    holders: dict[tuple[int, int], set[str]] = defaultdict(set)
    for name, figures in outputs.items():
        for topic, number in _statistics(figures, sets, threshold):
            if compares_counts or topic != COUNT:
                holders[topic, number].add(name)
    by_size: dict[tuple[int, int], list[int]] = defaultdict(list)
    sizes = sets.count_people(np.array([number for _, number in holders], np.int64))
    for (topic, number), people in zip(holders, sizes.tolist(), strict=True):
        by_size[topic, people].append(number)

    pairs: set[frozenset[str]] = set()
    for (topic, people), numbers in by_size.items():
        near = [*numbers, *by_size.get((topic, people + 1), ())]
        if people < threshold or len(near) < 2:
            continue
        fingerprints = sets.fingerprints(near)
        for number, fingerprint in zip(numbers, fingerprints, strict=False):
            for other in np.flatnonzero(differ_by_one_person(fingerprint, fingerprints)).tolist():
                pairs.update(map(frozenset, product(holders[topic, number], holders[topic, near[other]])))
    return pairs


def _statistics(figures: Figures, sets: RowSets, threshold: int) -> Iterator[tuple[int, int]]:
    """Yields the topic and the rows of each figure, and of the totals that a reader can add up from them."""
    origins = figures.origins
    is_figure = is_statistic(origins) & (figures.people > 0)
    for topic in np.unique(origins.topics[is_figure]).tolist():
        has_topic = is_figure & (origins.topics == topic)
        numbers = origins.sets[has_topic]
        is_large = figures.people[has_topic] >= threshold
        yield from ((topic, number) for number in numbers[is_large].tolist())
        rows, columns = np.nonzero(has_topic)
        for lines in (rows, columns, np.zeros_like(rows)):
            totals = sets.unite_by_group(numbers, lines, int(lines.max()) + 1)
            yield from ((topic, number) for number in totals.tolist())
