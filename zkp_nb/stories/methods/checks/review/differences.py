"""Finds pairs of figures that measure the same columns, and that differ only by one person or a few."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping
from functools import cache
from itertools import product
from typing import NamedTuple

import numpy as np

from zkp_nb.circuits.plans.integers import Places
from zkp_nb.stories.methods.checks.review.figures import Figures
from zkp_nb.stories.methods.checks.review.influence import Total
from zkp_nb.stories.methods.checks.review.origins import COLUMN_BITS, COUNT, is_statistic
from zkp_nb.stories.methods.checks.review.row_sets import RowSets, differ_by_one_person


class Subtraction(NamedTuple):
    """Two figures of one topic, by the numbers of their sets of rows."""

    topic: int
    sets: frozenset[int]


def close_pairs(
    outputs: Mapping[str, Figures],
    sets: RowSets,
    threshold: int,
    *,
    compares_counts: bool,
    across_readings: bool = False,
) -> set[frozenset[str]]:
    """The pairs of outputs that have such figures, and the single outputs that have both."""
    return set(
        close_figures(
            outputs, sets, threshold, compares_counts=compares_counts, across_readings=across_readings
        )
    )


def close_figures(
    outputs: Mapping[str, Figures],
    sets: RowSets,
    threshold: int,
    *,
    compares_counts: bool,
    across_readings: bool = False,
) -> dict[frozenset[str], set[Subtraction]]:
    """As `close_pairs`, with the figures of each pair.

    A figure of fewer people than the threshold is skipped, since it is a finding by itself.

    Args:
        across_readings: two readings of one file count as the same rows.
    """
    identify: Callable[[int], int] = cache(sets.in_originals) if across_readings else sets.without_note
    holders: dict[tuple[int, int], set[str]] = defaultdict(set)
    for name, figures in outputs.items():
        for topic, number in _statistics(figures, sets, threshold):
            if compares_counts or topic != COUNT:
                holders[topic, identify(number)].add(name)
    by_size: dict[tuple[int, int], list[int]] = defaultdict(list)
    sizes = sets.count_people(np.array([number for _, number in holders], np.int64))
    for (topic, number), people in zip(holders, sizes.tolist(), strict=True):
        by_size[topic, people].append(number)

    pairs: dict[frozenset[str], set[Subtraction]] = {}
    for (topic, people), numbers in by_size.items():
        near = [*numbers, *by_size.get((topic, people + 1), ())]
        if people < threshold or len(near) < 2:
            continue
        fingerprints = sets.fingerprints(near)
        for number, fingerprint in zip(numbers, fingerprints, strict=False):
            for other in np.flatnonzero(differ_by_one_person(fingerprint, fingerprints)).tolist():
                subtraction = Subtraction(topic, frozenset([number, near[other]]))
                for pair in map(frozenset, product(holders[topic, number], holders[topic, near[other]])):
                    pairs.setdefault(pair, set()).add(subtraction)
    return pairs


def small_remainders(
    outputs: Mapping[str, Figures], sets: RowSets, threshold: int
) -> dict[frozenset[str], set[Subtraction]]:
    """As `close_figures`, for a figure whose rows are those of another and of a small group.

    The mean of all staff and the means of all desks but one give the mean of that desk. Counts are left to
    `Inferences`, and a group whose own figure is shown has its finding already.
    """
    identify = cache(sets.in_originals)
    holders: dict[int, dict[int, set[str]]] = defaultdict(lambda: defaultdict(set))
    shown: dict[int, list[int]] = defaultdict(list)
    for name, figures in outputs.items():
        for topic, number in _statistics(figures, sets, threshold):
            if topic != COUNT:
                holders[topic][identify(number)].add(name)
        is_small = figures.small_cells(threshold)
        origins = figures.origins
        for topic, number in zip(
            origins.topics[is_small].tolist(), origins.sets[is_small].tolist(), strict=True
        ):
            shown[topic].append(identify(number))

    pairs: dict[frozenset[str], set[Subtraction]] = {}
    for topic, names in holders.items():
        shown_rows = np.concatenate([np.zeros(0, np.int64), *map(sets.rows_in, shown[topic])])
        for whole, part, rest in _nested_sets(np.array([*names], np.int64), sets, threshold):
            if 1 < sets.count_people_in(rest) < threshold and not np.isin(rest, shown_rows).all():
                for pair in map(frozenset, product(names[whole], names[part])):
                    pairs.setdefault(pair, set()).add(Subtraction(topic, frozenset([whole, part])))
    return pairs


def _nested_sets(numbers: Places, sets: RowSets, threshold: int) -> Iterator[tuple[int, int, Places]]:
    """Yields each large set that holds another and has few more people, with that one and the rest of its rows."""
    numbers = numbers[sets.count_people(numbers) >= threshold]
    sizes = sets.count_people(numbers)
    first_rows = sets.first_rows(numbers)
    for whole, size in zip(numbers.tolist(), sizes.tolist(), strict=True):
        rows = sets.rows_in(whole)
        is_near = (sizes <= size) & (sizes > size - threshold) & (numbers != whole)
        if not is_near.any():
            continue
        for part in numbers[is_near][np.isin(first_rows[is_near], rows)].tolist():
            part_rows = sets.rows_in(part)
            rest = rows[~np.isin(rows, part_rows)]
            if len(rest) == len(rows) - len(part_rows):
                yield whole, part, rest


def close_totals(outputs: Mapping[str, Figures], sets: RowSets, threshold: int) -> set[frozenset[str]]:
    """The same for sums and means of the same rows, to which only one person adds different amounts."""
    pairs: set[frozenset[str]] = set()
    for holders in _totals_of_same_rows(outputs, sets, threshold):
        names = list(holders.values())
        fingerprints = np.array([total.fingerprint for total in holders])
        for own, fingerprint in zip(names, fingerprints, strict=True):
            for other in np.flatnonzero(differ_by_one_person(fingerprint, fingerprints)).tolist():
                pairs.update(map(frozenset, product(own, names[other])))
    return pairs


def shifted_totals(outputs: Mapping[str, Figures], sets: RowSets, threshold: int) -> set[tuple[str, str]]:
    """Each output with a total that a rare extreme shifts or scales, paired with each that has the plain total."""
    pairs: set[tuple[str, str]] = set()
    for holders in _totals_of_same_rows(outputs, sets, threshold):
        derived = [total for total in holders if total.has_extreme]
        for total, plain in product(derived, holders):
            if not plain.has_extreme and total.is_rescaled(plain):
                pairs.update(product(holders[total], holders[plain]))
    return pairs


def _totals_of_same_rows(
    outputs: Mapping[str, Figures], sets: RowSets, threshold: int
) -> list[dict[Total, set[str]]]:
    """For each column and set of rows that has several totals, the outputs that have each.

    The total of pay and severance is one of both columns, so it is compared with the total of pay alone.
    """
    identify = cache(sets.in_originals)
    holders: dict[tuple[int, int], dict[Total, set[str]]] = defaultdict(lambda: defaultdict(set))
    for name, figures in outputs.items():
        is_large = is_statistic(figures.origins) & (figures.people >= threshold)
        topics = figures.origins.topics[is_large].tolist()
        for topic, number in zip(topics, figures.origins.sets[is_large].tolist(), strict=True):
            if isinstance(total := sets.notes.get(number), Total):
                columns = [1 << bit for bit in range(COLUMN_BITS) if topic >> bit & 1]
                for column in columns or [COUNT]:
                    holders[column, identify(sets.without_note(number))][total].add(name)
    return [totals for totals in holders.values() if len(totals) > 1]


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
