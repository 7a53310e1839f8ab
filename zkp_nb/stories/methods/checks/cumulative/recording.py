"""Makes the footprint of traced outputs."""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Final, NamedTuple

import numpy as np

from zkp_nb.circuits.plans.integers import Places
from zkp_nb.formats.cells.vectors import Mask
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.left_out import outputs_by_result
from zkp_nb.formats.plan import operators as op
from zkp_nb.proving.evaluation.plans import LoweredPlan, Tables
from zkp_nb.stories.methods.checks.cumulative.footprint import (
    NO_AMOUNTS,
    TESTS,
    Amounts,
    Figure,
    Footprint,
    SourceRows,
)
from zkp_nb.stories.methods.checks.cumulative.row_keys import TableRows, classes_of
from zkp_nb.stories.methods.checks.review.figures import Figures
from zkp_nb.stories.methods.checks.review.groups import Groups
from zkp_nb.stories.methods.checks.review.influence import Summands, Total
from zkp_nb.stories.methods.checks.review.origins import COLUMN_BITS, CONSTANT, COUNT, is_statistic
from zkp_nb.stories.methods.checks.review.people import People
from zkp_nb.stories.methods.checks.review.reviewing import Reviewer
from zkp_nb.stories.methods.checks.review.steps import Tracer
from zkp_nb.stories.methods.checks.review.witness import TracedLowering, key_codes, magnitudes

COUNTS: Final = "count"

_VALUES: Final = "values of "
_FITS: Final = "regression"
_ALL_COLUMNS: Final = (1 << COLUMN_BITS) - 1


class _Pending(NamedTuple):
    """A figure whose rows are not yet in classes. Without weights, it takes each row once."""

    result: str
    families: tuple[str, ...]
    rows: Places
    weights: Places | None = None
    amounts: int = NO_AMOUNTS


class Recorder:
    """Collects the figures of a method. Each tracer that it is given must be of these people."""

    def __init__(self, method: Method, tables: Tables, people: Mapping[str, People]) -> None:
        self._method = method
        self._tables = tables
        self._people = people
        self._row_count = sum(len(own.numbers) for own in people.values())
        self._amounts: list[Amounts] = []
        self._figures: list[_Pending] = []

    def add_sources(self, tracer: Tracer, family: str = COUNTS) -> None:
        """Adds the number of rows in each source. It counts as known even if padding hides it."""
        for source in self._people:
            self.add_rows(tracer.sets.rows_in(tracer.all_rows(source)), tracer, family)

    def add_rows(self, rows: Places, tracer: Tracer, family: str = COUNTS, result: str = "") -> None:
        """Adds a number of rows. Without a result, it gets no finding."""
        self._add(tracer, _Pending(result, (family,), rows))

    def add_output(self, result: str, figures: Figures, tracer: Tracer, cells: Mask | None = None) -> None:
        """Adds the statistics of an output, or those in some of its cells."""
        is_wanted = is_statistic(figures.origins) & (figures.people > 0) & (True if cells is None else cells)
        pairs = zip(
            figures.origins.sets[is_wanted].tolist(), figures.origins.topics[is_wanted].tolist(), strict=True
        )
        bits = dict(self._column_bits(tracer))
        totals: dict[Summands, Sequence[tuple[Places, Amounts]]] = {}
        for number, topic in dict.fromkeys(pairs):
            figure = _Pending(result, (), tracer.sets.rows_in(number))
            if isinstance(total := tracer.sets.notes.get(number), Total):
                if total.summands not in totals:
                    totals[total.summands] = _by_group(total.summands)
                figure = self._with_amounts(figure, *totals[total.summands][total.group])
            families = _families(topic, bits, is_total=figure.amounts != NO_AMOUNTS)
            self._add(tracer, figure._replace(families=families))

    def add_trials(self, result: str, figures: Figures, tracer: Tracer, lowered: LoweredPlan | None) -> None:
        """Adds the rows over which an output sums a column of 0 and 1. The tracer keeps only the rows that add 1."""
        assert lowered
        assert isinstance(lowered.lowering, TracedLowering)
        shown = {tracer.sets.without_note(number) for number in np.unique(figures.origins.sets).tolist()}
        bits = dict(self._column_bits(tracer))
        for groups, measure in _sums_of_flags(lowered.plan, lowered.lowering, tracer):
            counted = groups.measure(measure).sets.tolist()
            rates = groups.measure(measure.model_copy(update={"function": "avg"})).spread(len(counted))
            for ones, rows, topic in zip(counted, rates.sets.tolist(), rates.topics.tolist(), strict=True):
                if tracer.sets.without_note(ones) in shown and topic > COUNT:
                    families = _families(topic, bits, is_total=False)
                    self._add(tracer, _Pending(result, families, tracer.sets.rows_in(rows)))

    def footprint(self) -> Footprint:
        """The footprint of all that was added."""
        random = np.random.default_rng(int.from_bytes(os.urandom(16)))
        signatures = np.zeros(self._row_count, np.uint64)
        for figure in {(id(own.rows), id(own.weights)): own for own in self._figures}.values():
            factor = random.integers(2**64, size=1, dtype=np.uint64)
            signatures[figure.rows] += (
                factor if figure.weights is None else factor * figure.weights.astype(np.uint64)
            )
        classes, representatives = classes_of(signatures)
        is_representative = np.zeros(self._row_count, np.bool_)
        is_representative[representatives] = True
        figures = []
        for result, families, rows, weights, amounts in self._figures:
            picked = np.flatnonzero(is_representative[rows])
            counts = np.ones(len(picked), np.int64) if weights is None else weights[picked]
            figures.append(Figure(result, families, classes[rows[picked]], counts, amounts))
        sources = {
            name: SourceRows(
                TableRows.of(self._tables[name].table, own.numbers, own.column), own.column, own.sentence
            )
            for name, own in self._people.items()
        }
        return Footprint(sources, classes, self._amounts, figures)

    def _add(self, tracer: Tracer, figure: _Pending) -> None:
        if not (len(figure.rows) and figure.families):
            return
        originals = tracer.sets.originals
        if originals is not None and figure.weights is None:
            # Two readings of one file have the same rows.
            rows = tracer.sets.distinct(originals[figure.rows])
            self._figures.append(figure._replace(rows=rows, amounts=NO_AMOUNTS))
        self._figures.append(figure)

    def _column_bits(self, tracer: Tracer) -> Iterator[tuple[str, int]]:
        """Yields the bit of each column in the topics of figures."""
        for table, source in self._method.sources.items():
            for column in source.columns:
                origins = tracer.source_column(table, column, self._tables[table].table.n_rows)
                if origins is not CONSTANT:
                    yield column, int(origins.topics[0]) & _ALL_COLUMNS

    def _with_amounts(self, figure: _Pending, rows: Places, amounts: Amounts) -> _Pending:
        """A sum with all rows that have a value, even those that add 0, and with what each adds."""
        if not len(rows) or rows.min() < 0 or rows.max() >= self._row_count:
            return figure  # Its summands are themselves figures.
        weights = None
        if not (rows[1:] > rows[:-1]).all():
            rows, places, weights = np.unique(rows, return_inverse=True, return_counts=True)
            amounts = (np.bincount(places, amounts) / weights).astype(np.float32)
        elif np.array_equal(rows, figure.rows):
            rows = figure.rows  # Many figures share that array.
        return figure._replace(rows=rows, weights=weights, amounts=self._store(rows, amounts))

    def _store(self, rows: Places, amounts: Amounts) -> int:
        """Returns the place of an array that has these amounts in these rows."""
        for number, stored in enumerate(self._amounts):
            known = stored[rows]
            if ((known == amounts) | np.isnan(known)).all():
                stored[rows] = amounts
                return number
        self._amounts.append(np.full(self._row_count, np.nan, np.float32))
        self._amounts[-1][rows] = amounts
        return len(self._amounts) - 1


def article_footprint(
    method: Method, tables: Tables, reviewer: Reviewer, counted: Iterable[Places]
) -> Footprint:
    """The footprint of a reviewed method, given the rows of each step whose exact count it shows."""
    recorder = Recorder(method, tables, reviewer.people)
    recorder.add_sources(reviewer.tracer)
    for rows in counted:
        recorder.add_rows(rows, reviewer.tracer)
    for result, outputs in outputs_by_result(method).items():
        for output in outputs:
            if figures := reviewer.figures_of(output):
                recorder.add_output(result, figures, reviewer.tracer)
                recorder.add_trials(result, figures, reviewer.tracer, reviewer.evaluated[output].lowered)
    return recorder.footprint()


def _sums_of_flags(
    plan: op.Plan, lowering: TracedLowering, tracer: Tracer
) -> Iterator[tuple[Groups, op.Measure]]:
    """Yields each sum of 0 and 1 that an evaluated plan computes, with its groups."""
    for operator in op.operators_of(plan):
        if not (isinstance(operator, op.Aggregate) and operator in lowering.relations):
            continue
        for measure in operator.measures:
            if measure.function != "sum" or measure.name not in lowering.relations[operator].columns:
                continue
            assert measure.arg
            rows = tracer.step(lowering, operator.input)
            if np.isin(magnitudes(rows.relation, measure.arg), (0, 1)).all():
                (codes,) = key_codes((rows.relation, [key.expr for key in operator.keys]))
                yield Groups(rows, codes), measure


def _by_group(summands: Summands) -> list[tuple[Places, Amounts]]:
    """The rows and the amounts of each group. Single precision hides rounding errors."""
    groups = summands.groups + 1
    # numpy sorts short integers in linear time.
    order = np.argsort(groups.astype(np.min_scalar_type(groups.max())), kind="stable")
    with np.errstate(over="ignore"):
        amounts = summands.read_amounts().astype(np.float32)
    parts = np.split(order, np.bincount(groups).cumsum()[:-1])[1:]
    return [(summands.cells[part], amounts[part]) for part in parts]


def _families(topic: int, bits: Mapping[str, int], *, is_total: bool) -> tuple[str, ...]:
    if topic == COUNT:
        return (COUNTS,)
    if topic < 0:
        return (_FITS,)
    columns = [column for column, bit in bits.items() if topic & bit]
    # The mean of a column of 0 and 1 has no amounts, and says how many rows pass a test of that column.
    tests = [TESTS + columns[0]] if len(columns) == 1 and not is_total else []
    return (*(_VALUES + column for column in columns), *tests)
