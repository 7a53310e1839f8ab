"""Decides whom the rows of prepared sources are about, and finds figures that only repeat such rows.

A prepared table often lacks the column that identifies a person, as a column of predictions does. Its rows then get
the people of the rows that they came from: through the join that attaches them, through the row labels that a split
keeps, or by position. The last two count only if the columns that both tables have agree.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Final, NamedTuple

import numpy as np
import pandas as pd

from zkp_nb.circuits.plans.integers import Places
from zkp_nb.errors import StatementError, ZkpError
from zkp_nb.formats.cells.vectors import Mask
from zkp_nb.formats.plan.operators import Plan, operators_of, tables_of
from zkp_nb.stories.methods.checks.review.figures import Figures, trace_figures
from zkp_nb.stories.methods.checks.review.origins import Role
from zkp_nb.stories.methods.checks.review.people import People, find_people
from zkp_nb.stories.methods.checks.review.row_sets import EMPTY, RowSets
from zkp_nb.stories.methods.checks.review.steps import Tracer
from zkp_nb.stories.methods.checks.review.witness import TracedLowering
from zkp_nb.stories.methods.evaluation.outputs import Evaluation
from zkp_nb.table import Table

_INHERITED: Final = "Assumed: prepared rows are about the people of the rows that they came from."


class Lineage(NamedTuple):
    """Where the rows of a prepared source came from.

    Attributes:
        ancestors: the tables that its step depends on, other than prepared columns.
        parent, parent_rows: one of them, and the row of it that each prepared row came from, if that is known.
    """

    ancestors: Sequence[str]
    adds_columns: bool
    parent: str = ""
    parent_rows: Places | None = None


class PreparedPeople(NamedTuple):
    """The people of each source of a method, and the prepared sources in which one person may have unseen rows."""

    people: dict[str, People]
    unknown: set[str]


class _JoinSide(NamedTuple):
    """What one input contributes to the live rows of a join.

    Attributes:
        tables: the sources that the input reads.
        places: its row in each row of the join, or -1 for none.
        sets: the source rows behind each of those rows.
    """

    tables: Collection[str]
    places: Places
    sets: Places


def people_with_prepared(
    evaluation: Evaluation,
    unread: Mapping[str, Table],
    lineages: Mapping[str, Lineage],
    person: Iterable[str],
) -> PreparedPeople:
    """The people of a traced evaluation.

    Args:
        unread: the tables that only unproven steps read.
        lineages: of all prepared tables, in the order of the notebook.
    """
    sources = {name: bound.table for name, bound in evaluation.tables.items()}
    people = find_people({**sources, **unread}, person)
    unsettled = [name for name in lineages if not people[name].column]
    unknown: set[str] = set()
    for name in list(unsettled):
        lineage = lineages[name]
        numbers = _inherited_numbers(people[name], lineage, people, unknown)
        if name in sources and (numbers is None or lineage.adds_columns):
            hidden = [other for other in unsettled if other in sources]
            joined = _joined_numbers(evaluation, _restricted(people, sources), people, name, hidden)
            numbers = numbers if joined is None else joined
        unsettled.remove(name)
        if numbers is not None:
            people[name] = replace(people[name], numbers=numbers, sentence=_INHERITED)
        elif any(other in unknown or _has_repeats(people[other].numbers) for other in lineage.ancestors):
            unknown.add(name)
    files = [name for name in sources if name not in lineages and not people[name].original]
    for name, lineage in lineages.items():
        people[name] = _with_original(people[name], lineage, people, files)
    return PreparedPeople(_restricted(people, sources), unknown)


def repeats_prepared_rows(
    evaluation: Evaluation, prepared: Collection[str], outputs: Iterable[str]
) -> Iterator[str]:
    """Yields the outputs with a column whose figures mostly come from one prepared row each."""
    people = {}
    start = 0
    for name, bound in evaluation.tables.items():
        count = bound.table.n_rows
        people[name] = People("", np.arange(start, start + count), frozenset(), frozenset(), "")
        start += count
    tables = np.repeat(np.arange(len(people)), [len(own.numbers) for own in people.values()])
    is_prepared = np.array([name in prepared for name in people])
    tracer = Tracer(people, counts_candidates=True)
    for name, evaluated in evaluation.evaluated(outputs).items():
        if isinstance(evaluated, ZkpError):
            continue
        assert evaluated.lowered
        try:
            figures = trace_figures(tracer, evaluated.lowered, evaluated.result)
        except StatementError, RecursionError:
            continue  # The review reports that it cannot be traced.
        if _repeats_rows(figures, tracer.sets, tables, is_prepared):
            yield name


def _repeats_rows(figures: Figures, sets: RowSets, tables: Places, is_prepared: Mask) -> bool:
    """A label may come from one prepared row, as from a lookup table, if a figure beside it aggregates.

    Args:
        tables: the number of the source of each row.
        is_prepared: for each source.
    """

    def is_one_prepared_row(number: int) -> bool:
        # A row of a prepared column comes with the rows that it is joined to, one from each table.
        counts = np.bincount(tables[sets.rows_in(number)], minlength=len(is_prepared))
        return bool(counts.max() == 1 and counts[is_prepared].any())

    cells = figures.origins.sets
    is_filled = cells != EMPTY
    is_single = is_filled.copy()
    is_single[is_filled] = [*map(is_one_prepared_row, cells[is_filled].tolist())]
    is_repeating = 2 * is_single.sum(axis=0) > is_filled.sum(axis=0)
    is_label = ((figures.origins.roles == Role.LABEL) | ~is_filled).all(axis=0)
    return bool((is_repeating & ~is_label).any() or (is_repeating.any() and is_label.all()))


def _has_repeats(numbers: Places) -> bool:
    """Whether a number other than -1 occurs twice."""
    present = np.sort(numbers[numbers >= 0])
    return bool((present[1:] == present[:-1]).any())


def _inherited_numbers(
    own: People, lineage: Lineage, people: Mapping[str, People], unknown: Collection[str]
) -> Places | None:
    about_people = [name for name in lineage.ancestors if (people[name].numbers >= 0).any()]
    if lineage.ancestors and not about_people:
        return np.full(len(own.numbers), -1)
    if lineage.parent in about_people and lineage.parent not in unknown:
        return people[lineage.parent].numbers[lineage.parent_rows]
    return None


def _with_original(
    own: People, lineage: Lineage, people: Mapping[str, People], files: Sequence[str]
) -> People:
    """Ties prepared rows to the rows of a file, so that the figures of both are compared for differences.

    Args:
        files: the sources that are not prepared.
    """
    if lineage.parent in files:
        return replace(own, original=lineage.parent, original_rows=lineage.parent_rows)
    parent = people.get(lineage.parent)
    if parent and parent.original in files:
        rows = lineage.parent_rows
        if parent.original_rows is not None:
            rows = parent.original_rows[rows]
        return replace(own, original=parent.original, original_rows=rows)
    for file in files:
        persons = pd.Index(people[file].numbers)
        if file in lineage.ancestors and persons.is_unique and not _has_repeats(own.numbers):
            return replace(own, original=file, original_rows=persons.get_indexer(pd.Index(own.numbers)))
    return own


def _restricted(people: Mapping[str, People], names: Collection[str]) -> dict[str, People]:
    """The people of some tables, with numbers below the count of their rows, as a `Tracer` needs them."""
    numbers = np.concatenate([[-1], *(people[name].numbers for name in names)])
    distinct = np.sort(pd.unique(numbers))
    return {
        name: replace(people[name], numbers=np.searchsorted(distinct, people[name].numbers) - 1)
        for name in names
    }


def _joined_numbers(
    evaluation: Evaluation,
    traced: Mapping[str, People],
    people: Mapping[str, People],
    source: str,
    unsettled: Collection[str],
) -> Places | None:
    """The people of a source's rows, from the joins that pair each of them with one other row."""
    # Rows that are not settled take no part, so that a partner is never counted as two people.
    hidden = {
        name: replace(traced[name], numbers=np.full(len(traced[name].numbers), -1))
        for name in unsettled
        if name != source
    }
    own = replace(traced[source], numbers=np.arange(len(traced[source].numbers)))
    tracer = Tracer({**traced, **hidden, source: own})
    starts = np.cumsum([0, *(len(other.numbers) for other in traced.values())])
    start = int(starts[list(traced).index(source)])
    original = np.concatenate([people[name].numbers for name in traced])
    numbers = people[source].numbers.copy()
    is_joined = False
    for sides in _join_sides(evaluation, tracer):
        for side in sides:
            rows = side.sets - start
            is_own = (side.sets != EMPTY) & (rows >= 0) & (rows < len(numbers))
            own_rows = rows[is_own]
            if not is_own.any() or _has_repeats(own_rows):
                continue
            others = [other for other in sides if other is not side]
            partners = np.max([other.sets for other in others], axis=0)[is_own]
            is_one = tracer.sets.count_people(partners) == 1
            # The partner of a row that stands for a group, or for no person, makes it about nobody.
            is_paired = _has_own_partner(others, is_own, unsettled)
            numbers[own_rows[is_paired]] = -1
            numbers[own_rows[is_one]] = original[tracer.sets.first_rows(partners[is_one])]
            is_joined |= bool(is_paired.any() or is_one.any())
    return numbers if is_joined else None


def _has_own_partner(others: Iterable[_JoinSide], is_own: Mask, unsettled: Collection[str]) -> Mask:
    """Which of some rows of a join are paired one to one with a settled row.

    A partner that several rows share, as in a lookup, does not tell whom they are about. Nor does an unsettled one.
    """
    is_paired = np.zeros(is_own.sum(), np.bool_)
    for other in others:
        places = other.places[is_own]
        if set(other.tables).issubset(unsettled) or _has_repeats(places):
            continue
        is_paired |= places >= 0
    return is_paired


def _join_sides(evaluation: Evaluation, tracer: Tracer) -> Iterator[list[_JoinSide]]:
    """Yields the inputs of each join."""
    evaluated = evaluation.evaluated(evaluation.method.outputs).values()
    steps: dict[object, set[Plan]] = {}
    for own in evaluated:
        if not isinstance(own, ZkpError) and own.lowered:
            steps.setdefault(own.lowered.lowering, set()).update(operators_of(own.lowered.plan))
    for lowering, used in steps.items():
        assert isinstance(lowering, TracedLowering)
        for plan, inputs in lowering.joined.items():
            relation = lowering.relations.get(plan)
            # A lowering may also have the joins of results that were left out, or edited since.
            if relation is None or plan not in used:
                continue
            rows = relation.rows
            try:
                sides = []
                for source, numbers in inputs:
                    places = np.where(rows.values(numbers.present), rows.values(numbers.number), -1)[
                        rows.mask
                    ]
                    sets = tracer.step(lowering, source).rows.take(places).spread(len(places)).sets
                    sides.append(_JoinSide(tables_of(source), places, sets))
            except StatementError, RecursionError, KeyError:
                continue
            yield sides
