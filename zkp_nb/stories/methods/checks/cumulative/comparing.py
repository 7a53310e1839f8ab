"""Compares the footprint of a new publication with those of earlier ones, one family at a time."""

from __future__ import annotations

import os
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final, NamedTuple

import numpy as np

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.plans.integers import Places
from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.formats.cells.vectors import Mask
from zkp_nb.stories.methods.checks.cumulative.footprint import NO_AMOUNTS, Amounts, Figure, Footprint
from zkp_nb.stories.methods.checks.cumulative.isolation import new_isolations
from zkp_nb.stories.methods.checks.cumulative.row_keys import Keys, Population, classes_of
from zkp_nb.stories.methods.checks.review.findings import ReviewFinding
from zkp_nb.stories.methods.checks.review.influence import Floats
from zkp_nb.verification.disclosure.small_groups import FEW_ROWS

_MAX_CELLS: Final = 20_000_000
_MAX_WORK: Final = 10**10
"""The size of a matrix, times its shorter side. That takes a few seconds."""

_UNIT_TOLERANCE: Final = 1e-5
"""Amounts have single precision, and the factor between two units is estimated from them."""


class _TooLarge(Exception):
    """A family has too many figures to be compared."""


class _Placed(NamedTuple):
    """A footprint with its arrays over the rows of a population. Its last class is that of rows which it lacks.

    Attributes:
        classes: an array for each of its sources, since two similar files have rows in common.
    """

    title: str
    classes: Sequence[Places]
    class_count: int
    amounts: Sequence[Amounts]
    figures: Sequence[Figure]


class _Member(NamedTuple):
    """A figure, and the place of its footprint. The new footprint is the last."""

    source: int
    figure: Figure


@dataclass
class _Exposure:
    """How few people a result describes together with other figures, and the publications that have those."""

    people: int = FEW_ROWS
    titles: dict[str, None] = field(default_factory=dict)


def cumulative_findings(
    new: Footprint, earlier: Iterable[tuple[str, Footprint]], *, is_strict: bool
) -> list[ReviewFinding]:
    """A finding for each result that tells about one person when it is combined with other figures.

    Args:
        earlier: footprints, each with the words that name its publication.
        is_strict: for a question. Small groups count too, and so do combinations of the new figures alone.
    """
    people, placed = _place(new, earlier)
    if len(placed) == 1 and not is_strict:
        return []
    families: dict[str, list[_Member]] = defaultdict(list)
    for source, footprint in enumerate(placed):
        for figure in footprint.figures:
            for family in figure.families:
                families[family].append(_Member(source, figure))
    exposures: dict[str, _Exposure] = defaultdict(_Exposure)
    skipped: dict[str, None] = {}
    most = FEW_ROWS - 1 if is_strict else 1
    for members in families.values():
        totals = [member for member in members if member.figure.amounts != NO_AMOUNTS]
        # Sums of the same rows can still differ by one person, as a mean and a capped mean do.
        for chosen, by_amounts in ((members, False), (totals, True)):
            results = [member.figure.result for member in chosen if member.source == len(placed) - 1]
            if not any(results) or (len(results) == len(chosen) and not is_strict):
                continue
            try:
                audit = _Audit(people, placed, chosen, by_amounts=by_amounts)
                for result, count, titles in audit.exposures(most, needs_both=not is_strict):
                    exposures[result].people = min(exposures[result].people, count)
                    exposures[result].titles |= dict.fromkeys(titles)
            except _TooLarge:
                skipped |= dict.fromkeys(results)
    findings = [_difference(result, exposure) for result, exposure in exposures.items() if result]
    findings += (_unreviewed(result) for result in skipped if result and result not in exposures)
    return findings


def _place(new: Footprint, earlier: Iterable[tuple[str, Footprint]]) -> tuple[Places, list[_Placed]]:
    """The person of each row, and the footprints that share rows with the new one, followed by it."""
    population = Population([source.rows for source in new.sources.values()])
    related = []
    for title, footprint in earlier:
        places = [population.place(source.rows) for source in footprint.sources.values()]
        if any((rows >= 0).any() for rows in places):
            related.append((title, footprint, places))
    related.append(("", new, population.places))
    count = len(population.people)
    return population.people, [
        _spread(title, footprint, places, count) for title, footprint, places in related
    ]


def _spread(title: str, footprint: Footprint, places: Sequence[Places], count: int) -> _Placed:
    """Spreads a footprint over a population of so many rows, given the place of each row of each source, or -1."""
    absent = int(footprint.classes.max(initial=-1)) + 1
    ends = np.cumsum([len(rows) for rows in places])
    spans = [slice(end - len(rows), end) for rows, end in zip(places, ends, strict=True)]
    layers = []
    has_class = np.zeros((len(places), absent), np.bool_)
    for number, (rows, span) in enumerate(zip(places, spans, strict=True)):
        # The row -1 is one past the population, and is dropped.
        classes = np.full(count + 1, absent)
        classes[rows] = footprint.classes[span]
        layers.append(classes[:-1])
        has_class[number, footprint.classes[span]] = True
    # Two sources can add different amounts for one row, so a figure takes those of the sources that it reads.
    numbers: dict[tuple[int, tuple[int, ...]], int] = {}
    figures = []
    for figure in footprint.figures:
        if figure.amounts == NO_AMOUNTS:
            figures.append(figure)
            continue
        sources = tuple(np.flatnonzero(has_class[:, figure.classes].any(axis=1)).tolist())
        figures.append(figure._replace(amounts=numbers.setdefault((figure.amounts, sources), len(numbers))))
    amounts = np.zeros((len(numbers), count + 1), np.float32)
    for spread, (stored, sources) in zip(amounts, numbers, strict=True):
        for source in sources:
            known = footprint.amounts[stored][spans[source]]
            is_known = ~np.isnan(known)
            spread[places[source][is_known]] = known[is_known]
    return _Placed(title, layers, absent + 1, list(amounts[:, :-1]), figures)


class _Audit:
    """The matrix of some figures. An *atom* is a set of rows that none of them tells apart.

    Args:
        by_amounts: an atom has a column for each distinct amount that its rows add to a figure, other than 0.
    """

    def __init__(
        self, people: Places, placed: Sequence[_Placed], members: Sequence[_Member], *, by_amounts: bool
    ) -> None:
        self._people = people
        self._placed = placed
        self._members = members
        self._random = np.random.default_rng(int.from_bytes(os.urandom(16)))
        self._variants = self._find_variants() if by_amounts else {}
        self._atoms, self._representatives = classes_of(self._signatures())

    def exposures(self, most: int, *, needs_both: bool) -> Iterator[tuple[str, int, list[str]]]:
        """Yields each new result that isolates at most so many people, their number, and the earlier titles."""
        groups, sizes = self._small_groups(most)
        if (groups < 0).all():
            return
        members, matrix = self._matrix()
        is_new = np.array([member.source == len(self._placed) - 1 for member in members], np.bool_)
        if not is_new.any():
            return
        used = np.flatnonzero(matrix.any(axis=0))
        matrix = matrix[:, used]
        if matrix.size * min(matrix.shape) > _MAX_WORK:
            raise _TooLarge
        groups = groups[used % len(groups)]
        known = [member for member, own in zip(members, is_new, strict=True) if not own]
        new = members[len(known) :]
        for isolation in new_isolations(matrix[~is_new], matrix[is_new], groups, needs_both=needs_both):
            titles = [self._placed[known[place].source].title for place in np.flatnonzero(isolation.known)]
            for result in dict.fromkeys(new[place].figure.result for place in np.flatnonzero(isolation.new)):
                yield result, int(sizes[isolation.group]), titles

    def _find_variants(self) -> dict[tuple[int, int], Places]:
        """For each array of amounts and each row, the first array that has the same amount there, or -1 for 0."""
        distinct: list[tuple[Amounts, Places]] = []
        variants = {}
        for source, place in dict.fromkeys((own.source, own.figure.amounts) for own in self._members):
            amounts = self._placed[source].amounts[place]
            variant = next((own for other, own in distinct if np.array_equal(other, amounts)), None)
            if variant is None:
                variant = np.full(len(amounts), len(distinct))
                for number, (other, _) in reversed(list(enumerate(distinct))):
                    variant[_are_alike(amounts, other)] = number
                variant[amounts == 0] = -1
                distinct.append((amounts, variant))
            variants[source, place] = variant
        return variants

    def _signatures(self) -> Keys:
        """Random numbers, which are equal for the rows of one atom."""
        by_class: dict[int, Keys] = {}
        for source, figure in self._members:
            if source not in by_class:
                by_class[source] = np.zeros(self._placed[source].class_count, np.uint64)
            by_class[source][figure.classes] += self._factor() * figure.weights.astype(np.uint64)
        signatures = np.zeros(len(self._people), np.uint64)
        for source, own in by_class.items():
            for classes in self._placed[source].classes:
                signatures += own[classes]
        for variant in {id(own): own for own in self._variants.values()}.values():
            signatures += self._factor() * (variant + 1).astype(np.uint64)
        return signatures

    def _factor(self) -> Keys:
        return self._random.integers(2**64, size=1, dtype=np.uint64)

    def _small_groups(self, most: int) -> tuple[Places, Places]:
        """The group of each atom, or -1 if it has more people, and the people in each group.

        All atoms of one single person form one group, since a person can have rows in several.
        """
        persons = self._people + 1
        span = int(persons.max()) + 1
        # An atom with many rows has many people, which saves counting them.
        is_large = np.bincount(self._atoms) > most * np.bincount(persons)[1:].max(initial=1)
        rows = np.flatnonzero(~is_large[self._atoms])
        pairs = np.unique(self._atoms[rows] * span + persons[rows])
        counts = np.where(is_large, most + 1, np.bincount(pairs // span, minlength=len(is_large)))
        owners = persons[self._representatives]
        labels = np.where(counts == 1, owners, span + np.arange(len(counts)))
        _, first_atoms, groups = np.unique(labels, return_index=True, return_inverse=True)
        return np.where((counts <= most) & (owners > 0), groups, -1), counts[first_atoms]

    def _matrix(self) -> tuple[list[_Member], Floats]:
        """The distinct figures, each with the first publication that has it, and their rows of the matrix."""
        atom_count = len(self._representatives)
        variants: Mapping[tuple[int, int], Places] = {
            key: variant[self._representatives] for key, variant in self._variants.items()
        }
        width = atom_count * max((int(variant.max()) + 1 for variant in variants.values()), default=1)
        if len(self._members) * width > 10 * _MAX_CELLS:
            raise _TooLarge
        classes = [
            np.array([layer[self._representatives] for layer in footprint.classes])
            for footprint in self._placed
        ]
        distinct: dict[bytes, _Member] = {}
        for member in self._members:
            source, figure = member
            weights = np.zeros(self._placed[source].class_count)
            weights[figure.classes] = figure.weights
            row = weights[classes[source]].sum(axis=0)
            if variants:
                variant = variants[source, figure.amounts]
                atoms = np.flatnonzero(variant >= 0)
                by_atom = row[atoms]
                row = np.zeros(width)
                row[variant[atoms] * atom_count + atoms] = by_atom
            distinct.setdefault(row.tobytes(), member)
            if len(distinct) * width > _MAX_CELLS:
                raise _TooLarge
        return list(distinct.values()), np.frombuffer(b"".join(distinct)).reshape(len(distinct), width)


def _are_alike(amounts: Amounts, others: Amounts) -> Mask:
    """The rows that add the same to two sums. If most rows do so in another unit, that unit counts."""
    are_equal: Mask = amounts == others
    is_shared = (amounts != 0) & (others != 0) & np.isfinite(amounts) & np.isfinite(others)
    ours = amounts[is_shared].astype(np.float64)
    theirs = others[is_shared].astype(np.float64)
    steps = np.diff(theirs)
    if 2 * are_equal[is_shared].sum() >= len(ours) or not steps.any():
        return are_equal
    factor = np.median(np.diff(ours)[steps != 0] / steps[steps != 0])
    shift = np.median(ours - factor * theirs)
    is_converted = np.isclose(ours, factor * theirs + shift, _UNIT_TOLERANCE, _UNIT_TOLERANCE * abs(shift))
    if factor == 0 or 2 * is_converted.sum() < len(ours):
        return are_equal
    are_alike = np.zeros(len(amounts), np.bool_)
    are_alike[is_shared] = is_converted
    return are_alike


def _difference(result: str, exposure: _Exposure) -> ReviewFinding:
    people = "one person" if exposure.people == 1 else f"{exposure.people} people"
    others = listed(first_few(list(exposure.titles), 3)) if exposure.titles else "this question"
    sentence = f"{fence(result)} tells about {people} when it is combined with the figures of {others}."
    return ReviewFinding("difference", result, sentence)


def _unreviewed(result: str) -> ReviewFinding:
    sentence = f"{fence(result)} could not be compared with all figures about the same rows, since there are too many."
    return ReviewFinding("unreviewed", result, sentence)
