"""The one form of a line: a table, its tests, its groups and its measures.

    staff[staff.age > 40].groupby("grade").bonus.agg(["size", "mean"])

has the table `staff`, the tests `age > 40` and "`grade` is present", the key `grade`, and two measures. The count looks
at all rows that pass the tests, and the mean uses those of them that have a bonus. Both the words of the line and its
number of rows come from this form, so they cannot disagree.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from typing import Final, NamedTuple

from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.methods.explanation.idioms import Presence, required_values
from zkp_nb.formats.methods.explanation.lines.idioms import is_present, value_of
from zkp_nb.formats.methods.explanation.lines.padding import padded_stacks
from zkp_nb.formats.methods.explanation.lines.plain_forms import PlainForms
from zkp_nb.formats.methods.explanation.lines.scopes import (
    Scope,
    depends_only_on,
    operands_in,
    scope_of,
    statistics_in,
)
from zkp_nb.formats.methods.explanation.lines.series import Block, Label
from zkp_nb.formats.methods.explanation.paths import is_detailed
from zkp_nb.formats.methods.explanation.rewrites import operands_of

_ROW_COUNTS: Final = ("count", "any", "none")


class RowSet(NamedTuple):
    """The rows of a plain table that pass some plain tests."""

    table: t.Rows
    tests: frozenset[t.Value]


class Form(NamedTuple):
    """What a complete line is about.

    Attributes:
        table: a source, a stack of sources, or a join of these with further sources.
        tests: every measure takes only rows that pass them.
        keys: in the order of their labels.
        measures: the statistics of rows in its figures.
        implied: the tests that go without saying, because a row that fails one is in no group.
    """

    table: t.Rows
    tests: tuple[t.Value, ...]
    keys: tuple[t.Value, ...]
    measures: tuple[t.Statistic, ...]
    implied: frozenset[t.Value]

    @property
    def scope(self) -> Scope:
        """Its rows and groups."""
        return Scope(self.table, self.tests, self.keys)

    def row_sets(self, forms: PlainForms) -> list[RowSet]:
        """Returns the different sets of rows that its measures use."""
        used = [self._tests_of(measure) for measure in self.measures] or [self.tests]
        return list(dict.fromkeys(_row_set(self.table, tests, forms) for tests in used))

    def _tests_of(self, measure: t.Statistic) -> tuple[t.Value, ...]:
        """A count or a share of rows looks at all rows of the line. Any other measure skips those without a value."""
        is_count = measure.function in (*_ROW_COUNTS, "fraction") and not measure.distinct
        if is_count or measure.arg is None:
            return self.tests
        return (*self.tests, *scope_of(measure).tests, *map(is_present, operands_of("pair", measure.arg)))


def form_of(blocks: Sequence[Block], forms: PlainForms) -> Form:
    """Returns the form of an output. Raises `NoWording` if it has none."""
    figures = [
        measure
        for block in blocks
        for series in block.series
        for measure in statistics_in(series.figure, block.scope.keys)
    ]
    figures = list(dict.fromkeys(figures))
    if any(block.scope.table for block in blocks):
        scope = _scope_of_groups(blocks[0], figures, forms)
    else:
        scope = _shared_scope(figures)
    # Only groups can be chosen.
    if scope.table is None or (not scope.keys and any(block.scope.choices for block in blocks)):
        raise t.NoWording
    measures = tuple(dict.fromkeys(measure for figure in figures for measure in _measures_in(figure)))
    if not all(_stays_within(scope_of(measure), scope) for measure in (*figures, *measures)):
        raise t.NoWording
    implied = frozenset(test for key in scope.keys for test in _tests_of_key(key, scope, forms))
    return Form(scope.table, scope.tests, scope.keys, measures, implied)


def row_set_of(step: t.Rows, complete: Presence) -> RowSet:
    """Returns the rows of a counted step. Raises `NoWording` if they have no plain form."""
    if not is_detailed(step) or padded_stacks(step):
        raise t.NoWording
    forms = PlainForms(t.reachable([step]), complete)
    scope = forms.scope(step)
    assert scope.table
    return _row_set(scope.table, scope.tests, forms)


def key_of(label: Label, keys: Collection[t.Value]) -> t.Value:
    """Returns the one key that a label shows. Raises `NoWording` if it has several or none."""
    read = [part for part in operands_in(label.value, keys) if part in keys]
    if len(read) != 1:
        raise t.NoWording
    return read[0]


def _row_set(table: t.Rows, tests: Iterable[t.Value], forms: PlainForms) -> RowSet:
    """Spells the tests for missing values in one way, so that equal sets compare as equal."""
    spelled: list[t.Value] = []
    for test in tests:
        values = required_values(test)
        if values is None:
            spelled.append(test)
        for value in values or ():
            spelled += forms.presence_tests(_compared_operand(value))
    return RowSet(table, frozenset(spelled))


def _compared_operand(value: t.Value) -> t.Value:
    """A comparison with a constant is missing exactly if its operand is."""
    match value:
        case t.Apply("=", (operand, t.Constant("string" | "number" | "bool"))):
            return operand
    return value


def _shared_scope(figures: Sequence[t.Statistic]) -> Scope:
    """The rows that all figures of an output without groups take."""
    match figures:
        case []:
            raise t.NoWording
        case [t.Statistic(function, rows, None)] if function in _ROW_COUNTS and is_detailed(rows):
            return Scope(rows)  # A single count is about all rows, and its tests say which of them it counts.
    first, *others = map(scope_of, figures)
    shared = (test for test in first.tests if all(test in other.tests for other in others))
    return Scope(first.table, tuple(shared))


def _scope_of_groups(main: Block, figures: Sequence[t.Statistic], forms: PlainForms) -> Scope:
    groups = main.scope
    # A grouping that gives no figure could only hide groups.
    if not groups.joined <= {frozenset(scope_of(figure).tests) for figure in figures}:
        raise t.NoWording
    pivots = list(dict.fromkeys(series.pivot for series in main.series if series.pivot))
    if len(pivots) > 1 or set(pivots) & set(groups.keys) or (pivots and groups.choices):
        raise t.NoWording
    required = [test for pivot in pivots for test in forms.presence_tests(pivot)]
    # The line has the keys in the order of their labels, which may have no headings.
    labelled = [key_of(label, groups.keys) for label in main.labels]
    keys = dict.fromkeys([*labelled, *groups.keys, *pivots])
    return Scope(groups.table, groups.tests, tuple(keys)).with_tests(required)


def _measures_in(statistic: t.Statistic) -> list[t.Statistic]:
    """The statistics in the figures of a statistic's groups, or else that statistic itself."""
    groups = statistic.rows
    if not isinstance(groups, t.Groups):
        return [statistic]
    values = filter(None, [statistic.arg, statistic.where, *(key.value for key in statistic.order)])
    figures = (figure for value in values for figure in statistics_in(value, groups.keys))
    return [measure for figure in figures for measure in _measures_in(figure)] or [statistic]


def _stays_within(own: Scope, line: Scope) -> bool:
    """Whether a measure takes only rows of the line. Within a group that is shown, a test of its keys holds anyway."""
    lacking = (test for test in line.tests if test not in own.tests)
    return own.table is line.table and all(depends_only_on(test, own.keys) for test in lacking)


def _tests_of_key(key: t.Value, line: Scope, forms: PlainForms) -> list[t.Value]:
    """The tests that the rows in a key's groups pass.

    A plan puts every row in some bin, also one beyond the edges. So bins are true to their name only after these tests.
    """
    match key:
        case t.Apply("listed_bins", (operand, first, *_, last)):
            limits = [_limit_in(line, operand, ">=", first), _limit_in(line, operand, "<=", last)]
            return [is_present(key), is_present(operand), *limits]
        case t.Apply("equal_bins", (operand, _, t.Statistic() as lowest)):
            span = scope_of(lowest)
            covers_line = span.table is line.table and not span.keys and set(span.tests) <= set(line.tests)
            if not (covers_line and set(forms.presence_tests(operand)) <= set(line.tests)):
                raise t.NoWording
            return [is_present(key), is_present(operand)]
    return [is_present(key)]


def _limit_in(line: Scope, operand: t.Value, comparison: str, edge: t.Value) -> t.Value:
    """The test of a line that compares a value with an edge. Raises `NoWording` if there is none."""
    for test in line.tests:
        match test:
            case t.Apply(function, (own, t.Constant("number") as limit)):
                if function == comparison and own is operand and value_of(limit) == value_of(edge):
                    return test
    raise t.NoWording
