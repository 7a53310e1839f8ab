"""What the review found in one result, in words."""

from __future__ import annotations

import sys
from collections.abc import Callable, Collection, Hashable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from itertools import islice
from typing import Final, Literal, TypeAlias

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, first_few, listed
from zkp_nb.formats.cells.vectors import Mask
from zkp_nb.stories.methods.checks.review.figures import Figures
from zkp_nb.stories.methods.checks.review.inferences import Inference

Kind: TypeAlias = Literal[
    "single-people", "small-group", "extreme", "difference", "correction", "unreviewed", "condition"
]

ACCEPTABLE: Final = ("single-people", "small-group", "extreme", "difference", "correction", "unreviewed")
"""A result whose condition fails has no figures to accept."""

_MAX_PLACES: Final = 50


@dataclass(frozen=True)
class ReviewFinding:
    """A way in which a result could tell something about a person, or the reason why it has no figures.

    Attributes:
        result: the name of a shown result, such as `cell_4`, or of a written table; "" if it concerns them all.
        sentence: it holds no value or label of the data.
        places: the first of the figures, with their labels.
        others: for a difference, the results that have the other figure.
        _is_advisory: it is less certain than others, so it is listed last and never costs a story its last result.
        _subject: the numbers of the people whom it is about, or for an extreme its columns. Empty if unknown.
        _fewest_people: behind one of its figures.
        _subtractions: for a difference, each pair of figures, by what they measure and by their rows.
    """

    kind: Kind
    result: str
    sentence: str
    places: tuple[str, ...] = field(default=(), repr=False)
    others: tuple[str, ...] = field(default=(), repr=False)
    _is_advisory: bool = field(default=False, repr=False)
    _subject: frozenset[int] = field(default=frozenset(), repr=False, compare=False)
    _fewest_people: int = field(default=sys.maxsize, repr=False, compare=False)
    _subtractions: frozenset[Hashable] = field(default=frozenset(), repr=False, compare=False)

    @property
    def name(self) -> str:
        """The value of `accept` for it."""
        return f"{self.kind}:{self.result}" if self.result else self.kind

    def is_accepted_by(self, names: Collection[str]) -> bool:
        """Whether some values of `accept` cover it. A kind alone covers all results."""
        return self.kind in ACCEPTABLE and (self.kind in names or self.name in names)

    def __str__(self) -> str:
        return self.sentence


def listing_finding(
    result: str, tables: Sequence[Figures], *, is_suspect: bool, lists_groups: bool
) -> ReviewFinding | None:
    """The finding on a result that lists single people. It has no places, since those would name them.

    Args:
        lists_groups: its sources have a row for each place or class, so only names make it a list of people.
    """
    if any(table.has_names() for table in tables):
        return ReviewFinding(
            "single-people", result, f"{fence(result)} shows names or other identifiers of people."
        )
    if not lists_groups and any(table.lists_people(is_suspect=is_suspect) for table in tables):
        return ReviewFinding("single-people", result, f"{fence(result)} shows the values of individuals.")
    return None


def figure_findings(
    result: str, tables: Sequence[Figures], threshold: int, empty_cells: Iterable[str]
) -> Iterator[ReviewFinding]:
    """Yields the findings on small groups and extremes, given the places of the empty cells of cross tables."""

    def find(test: Callable[[Figures, int], Mask]) -> tuple[list[int], tuple[str, ...]]:
        masks = [(table, test(table, threshold)) for table in tables]
        people = [count for table, mask in masks for count in table.people[mask].tolist()]
        places = (place for table, mask in masks for place in table.places(mask))
        return people, tuple(islice(places, _MAX_PLACES))

    people, places = find(Figures.small_cells)
    if people:
        figures = f"a figure about {_people_text(people[0])}"
        if len(people) > 1:
            figures = (
                f"{len(people):,} figures about fewer than {threshold} people, "
                f"the smallest about {_people_text(min(people))}"
            )
        yield ReviewFinding("small-group", result, f"{fence(result)} has {figures}.", places)
    elif places := tuple(islice(empty_cells, _MAX_PLACES)):
        sentence = (
            f"{fence(result)} has a cell with nobody in it, which tells something about everyone in its row."
        )
        yield ReviewFinding("small-group", result, sentence, places)

    holders, places = find(Figures.extremes)
    dominated, dominated_places = find(Figures.dominated_cells)
    clauses = []
    if holders:
        clauses.append(f"a minimum or maximum that is the value of {_people_text(min(holders))}")
    elif any(table.edges(threshold).any() for table in tables):
        clauses.append("bins or labels from which someone's minimum or maximum follows")
    if dominated:
        clauses.append(f"{count_of(len(dominated), 'figure')} that one or two people dominate")
    if clauses:
        yield ReviewFinding(
            "extreme", result, f"{fence(result)} has {listed(clauses)}.", places + dominated_places
        )


def inference_finding(result: str, inferences: Sequence[tuple[Figures, Inference]]) -> ReviewFinding:
    """The finding on the small groups that follow from the tables of a result."""
    clauses = dict.fromkeys(inference.clause for _, inference in inferences)
    places = (place for table, inference in inferences for place in table.places(inference.cells))
    sentence = f"{fence(result)} has {'; and '.join(clauses)}."
    return ReviewFinding(
        "small-group", result, sentence, tuple(islice(places, _MAX_PLACES)), _is_advisory=True
    )


def difference_finding(result: str, others: Sequence[str], *, is_advisory: bool = False) -> ReviewFinding:
    """The finding on the later of two results whose figures differ by one person."""
    names = [fence(name) for name in others if name != result]
    other = f"one in {listed(first_few(names, 3), 'or')}" if names else "another of its own"
    sentence = (
        f"{fence(result)} has a figure that differs from {other} by one person, whom subtraction reveals."
    )
    return ReviewFinding("difference", result, sentence, others=tuple(others), _is_advisory=is_advisory)


def remainder_finding(result: str, others: Sequence[str], threshold: int) -> ReviewFinding:
    """The finding on the later of two results from whose figures that of a small group follows."""
    names = [fence(name) for name in others if name != result]
    other = f"those in {listed(first_few(names, 3), 'or')}" if names else "others of its own"
    sentence = (
        f"{fence(result)} has a figure that differs from {other} by fewer than {threshold} people, "
        "whose own figure subtraction reveals."
    )
    return ReviewFinding("difference", result, sentence, others=tuple(others))


def unreviewed_finding(result: str, missing: Sequence[str], *, is_suspect: bool) -> ReviewFinding:
    """The finding on a result whose people cannot be counted, perhaps for lack of these sources."""
    cause = (
        f"cannot be reviewed without {listed(map(fence, missing))}" if missing else "could not be reviewed"
    )
    if is_suspect:
        sentence = f"{fence(result)} listed individuals in the dummy data, and {cause}."
        return ReviewFinding("single-people", result, sentence)
    return ReviewFinding("unreviewed", result, f"{fence(result)} {cause}.")


def _people_text(count: int) -> str:
    return "one person" if count == 1 else f"{count:,} people"
