"""Applies each test, key and sum of a first aggregate to all source rows, also to those that it filters out."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Container, Iterable, Iterator, Sequence
from typing import Final, NamedTuple

import numpy as np

from zkp_nb.circuits.plans.integers import Places
from zkp_nb.formats.cells.vectors import Mask
from zkp_nb.formats.documents import sha256_hex
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import (
    NULL,
    Call,
    Column,
    Expr,
    Literal,
    call,
    columns_of,
    content_text,
    walk,
)
from zkp_nb.proving.evaluation.plans import LoweredPlan, Tables, read_plans, unwrap
from zkp_nb.stories.methods.checks.cumulative.row_keys import Keys, classes_of, mix
from zkp_nb.stories.methods.checks.cumulative.splits import FOREIGN, PARTNER, Columns, Split, Sum, Tests
from zkp_nb.stories.methods.checks.review.influence import Floats
from zkp_nb.stories.methods.checks.review.witness import is_present, is_true, key_codes, numbers_of
from zkp_nb.stories.questions.conditions import ONE, ZERO, split_measured
from zkp_nb.stories.questions.terms import Terms, table_and_column
from zkp_nb.stories.questions.unfiltered import Unfiltered, row_number_of, unfiltered

_LOGIC: Final = frozenset({"and", "or", "not"})


class Trial(NamedTuple):
    """The rows on which a column is tested: those that meet some conditions, in groups by some keys."""

    column: str
    conditions: frozenset[Expr]
    keys: frozenset[Expr]


class Splitter:
    """The tests and sums of one aggregate on some `Unfiltered` rows. Call `evaluate` before reading them.

    Args:
        measures: those that follow from counts and sums.
        values: the terms of the article.
    """

    def __init__(
        self, rows: Unfiltered, keys: Iterable[Expr], measures: Sequence[op.Measure], values: Container[Expr]
    ) -> None:
        self._rows = rows
        self._keys = [rows.term(key) for key in keys]
        self._choices: dict[tuple[Expr, ...], None] = {(): None}
        self._summands: dict[Expr, None] = {}
        self._tests: dict[Expr, None] = {}
        for term in (*rows.conditions, *self._keys):
            self._add_tests(term, *_comparisons_in(term, values))
        if not measures:
            self._summands[ONE] = None
        for measure in measures:
            self._add_measure(measure.model_copy(update={"arg": rows.term(measure.arg or ONE)}), values)
        self._codes: dict[Expr, Places] = {}
        self._is_true: dict[Expr, Mask] = {}
        self._numbers: dict[Expr, Floats] = {}

    @property
    def sources(self) -> tuple[str, ...]:
        """The tables whose rows can be in its figures."""
        return tuple(table for table in op.tables_of(self._rows.plan) if table not in self._rows.excluding)

    def combined_columns(self) -> list[str]:
        """Returns the columns of a test, key or summed value that reads several, or none if each reads one.

        The findings judge such a formula as a whole. But whoever knows each `pay` can choose a bound on `pay + bonus`
        that only one person's bonus decides.
        """
        for term in (*self._tests, *self._summands):
            names = [name for name in sorted(columns_of(term)) if not name.endswith(PARTNER)]
            if len(names) > 1:
                return [table_and_column(name)[1] for name in names]
        return []

    def evaluate(self, tables: Tables) -> None:
        """Raises `ZkpError` if a test has no value on some row."""
        coded = [*self._tests, *(Column(name=name) for name in sorted(_compared_columns(self._tests)))]
        conditions = [*self._rows.conditions, *(part for choice in self._choices for part in choice)]
        numeric = [*self._summands, *map(row_number_of, self.sources)]
        exprs = list(dict.fromkeys([*coded, *conditions, *numeric]))
        columns = tuple(op.Named(name=str(number), expr=expr) for number, expr in enumerate(exprs))

        def read(lowered: LoweredPlan) -> None:
            relation = lowered.relation
            is_live = relation.rows.mask
            resolved = dict(zip(exprs, (column.expr for column in lowered.plan.columns), strict=True))
            for expr in coded:
                self._codes[expr] = key_codes((relation, [resolved[expr]]))[0][is_live]
            for expr in conditions:
                self._is_true[expr] = is_true(relation, resolved[expr])[is_live]
            for expr in numeric:
                has_value = is_present(relation, resolved[expr])
                self._numbers[expr] = np.where(has_value, numbers_of(relation, resolved[expr]), np.nan)[
                    is_live
                ]

        unwrap(read_plans({"": op.Project(input=self._rows.plan, columns=columns)}, tables, read)[""])

    def split(self, source: str, row_count: int) -> Split:
        """How it tells the rows of a source apart. A row that a join repeats has all that its copies have."""
        copies = _Copies(self._numbers[row_number_of(source)], row_count)
        by_columns: dict[Columns, list[Expr]] = defaultdict(list)
        for test in self._tests:
            by_columns[_columns_from(source, test)].append(test)
        tests = {}
        for columns, terms in by_columns.items():
            compared = (Column(name=name) for name in _compared_columns(terms))
            tests[columns] = Tests(
                copies.classes(self._joint_keys(terms)), copies.classes(self._joint_keys(compared))
            )
        if (copies.counts > 1).any():
            foreign = (test for test in self._tests if FOREIGN in "".join(_columns_from(source, test)))
            outcomes = np.where(copies.counts > 1, copies.classes(self._joint_keys(foreign)) + 1, 0)
            tests[(FOREIGN + PARTNER,)] = Tests(outcomes, np.zeros_like(outcomes))
        sums = {}
        for summand in self._summands:
            amounts = self._numbers[summand]
            has_value = copies.total(~np.isnan(amounts)) > 0
            totals = np.where(has_value, copies.total(np.nan_to_num(amounts)), np.nan)
            sums[sha256_hex(content_text(summand).encode())] = Sum(_columns_from(source, summand), totals)
        return Split(source, tests, sums)

    def trials(self, source: str) -> Iterator[Trial]:
        """Yields the trial of each tested column. A count of `ill` is a sum over its trial, like the share of `ill`."""
        for choice in self._choices:
            conditions = (*self._rows.conditions, *choice)
            names = _compared_columns((*conditions, *self._keys))
            if len(op.tables_of(self._rows.plan)) > 1:
                names.add(PARTNER)
            for name in sorted(names):
                column = PARTNER if name.endswith(PARTNER) else table_and_column(name)[1]
                kept = {term for term in (*conditions, *self._keys) if _is_kept(term, name, source)}
                yield Trial(
                    column, frozenset(kept.intersection(conditions)), frozenset(kept.intersection(self._keys))
                )

    def rows_of(self, trial: Trial, source: str) -> Iterator[Places]:
        """Yields the rows of a source in each group of a trial."""
        numbers = self._numbers[row_number_of(source)]
        is_chosen = self._meets(trial.conditions) & ~np.isnan(numbers)
        groups = classes_of(self._joint_keys(trial.keys)[is_chosen])[0]
        ordered = numbers[is_chosen].astype(np.int64)[np.argsort(groups, kind="stable")]
        yield from map(np.unique, np.split(ordered, np.bincount(groups).cumsum()[:-1]))

    def _add_tests(self, *terms: Expr) -> None:
        self._tests |= dict.fromkeys(term for term in terms if columns_of(term))

    def _add_measure(self, measure: op.Measure, values: Container[Expr]) -> None:
        assert measure.arg
        conditions, value = split_measured(measure)
        self._choices[tuple(conditions)] = None
        if ZERO in walk(measure.arg) or not columns_of(value):
            self._summands[ONE] = None  # It may count the rows that lack a value.
        is_flag = len(conditions) == 1 and len(columns_of(*conditions)) == 1 and not columns_of(value)
        if is_flag and conditions[0] in values:
            # One of the article's values, such as `searched = 'Y'`, which is added up and not tested.
            self._summands[call("case", conditions[0], ONE, ZERO)] = None
            if not _is_null_unless_chosen(measure.arg):
                self._summands[_presence_of(measure.arg)] = None
            return
        for condition in conditions:
            self._add_tests(condition, *_comparisons_in(condition, values))
        if len(columns_of(value)) > 1:
            self._add_tests(*_comparisons_in(value, values))
        if columns_of(value):
            self._summands[_presence_of(value) if measure.function == "count" else value] = None

    def _meets(self, conditions: Iterable[Expr]) -> Mask:
        meets = np.ones(self._size(), np.bool_)
        for condition in conditions:
            meets &= self._is_true[condition]
        return meets

    def _joint_keys(self, terms: Iterable[Expr]) -> Keys:
        """Keys that are equal where each of the terms is. A key without columns is the same in all rows."""
        keys = np.ones(self._size(), np.uint64)
        for term in filter(columns_of, terms):
            keys = mix(keys) + self._codes[term].astype(np.uint64)
        return mix(keys)

    def _size(self) -> int:
        return len(self._numbers[row_number_of(self.sources[0])])


def evaluated_splitters(
    aggregate: op.Aggregate, terms: Terms, values: Container[Expr], tables: Tables
) -> list[Splitter]:
    """Returns a splitter for each of the tables that an aggregate's input stacks.

    Raises:
        ZkpError: its rows cannot be split.
    """
    keys = [key.expr for key in aggregate.keys]
    measures = [
        measure if measure.function in ("sum", "avg") else measure.model_copy(update={"function": "count"})
        for measure in aggregate.measures
    ]
    splitters = [Splitter(rows, keys, measures, values) for rows in unfiltered(aggregate.input, terms)]
    for splitter in splitters:
        splitter.evaluate(tables)
    return splitters


class _Copies:
    """The joined rows that each row of a source has, given the source row of each joined row, or NaN."""

    def __init__(self, numbers: Floats, row_count: int) -> None:
        self._is_copy = ~np.isnan(numbers)
        self._rows = numbers[self._is_copy].astype(np.int64)
        self.counts = np.bincount(self._rows, minlength=row_count)

    def total(self, amounts: Floats | Mask) -> Floats:
        return np.asarray(np.bincount(self._rows, amounts[self._is_copy], len(self.counts)), np.float64)

    def classes(self, keys: Keys) -> Places:
        totals = np.zeros(len(self.counts), np.uint64)
        np.add.at(totals, self._rows, keys[self._is_copy])
        return classes_of(totals)[0]


def _comparisons_in(term: Expr, values: Container[Expr]) -> Iterator[Expr]:
    """Yields each test within a term, and what makes the cells of an asker's test single values."""
    for part in walk(term):
        if not isinstance(part, Call):
            continue
        if part.function in _LOGIC or part.function == "case":
            operands = part.args[:-1:2] if part.function == "case" else part.args
            yield from (operand for operand in operands if len(columns_of(operand)) == 1)
        elif part.definition.result == "bool":
            yield part
            if part.function != "is_null":
                yield from _finer_tests(part, values)


def _finer_tests(test: Call, values: Container[Expr]) -> Iterator[Expr]:
    """Yields the terms that take apart what a test lumps together. Only the author's may keep two values in a cell.

    With a list or a bound of their choice, an asker could put the director beside people whose pay they know, or close
    in on one person's value. Split by every value, the cells do not depend on the asker's constants.
    """
    operands = [arg for arg in test.args if columns_of(arg)]
    if test in values:
        if test.function == "in" and len(operands) == 1:
            yield call("case", test, operands[0], NULL)
        return
    for operand in operands:
        if operand in values:
            yield operand
        else:
            yield from (Column(name=name) for name in sorted(columns_of(operand)))


def _compared_columns(terms: Collection[Expr]) -> set[str]:
    """The columns whose values are tested. That a value is present tells little, and pandas tests it of every key."""
    names = set[str]()
    for term in terms:
        match term:
            case Call(function="not", args=(Call(function="is_null", args=(Column(name=name),)),)):
                pass
            case Call(function="is_null", args=(Column(name=name),)):
                pass
            case _:
                names |= columns_of(term)
                continue
        if name.endswith(PARTNER):
            names.add(name)
    return names


def _is_kept(term: Expr, tested: str, source: str) -> bool:
    """Whether the trial of a column has a condition or a key. That of a join has those on the source alone."""
    if tested.endswith(PARTNER):
        return FOREIGN not in "".join(_columns_from(source, term))
    return tested not in columns_of(term)


def _columns_from(source: str, term: Expr) -> Columns:
    """The columns of a term. Those of the source lack its name, which another edition may change."""
    return tuple(sorted(name.removeprefix(source + FOREIGN) for name in columns_of(term)))


def _is_null_unless_chosen(flag: Expr) -> bool:
    """Whether the number of its values is the number of rows that pass its test."""
    match flag:
        case Call(function="case", args=(_, Literal(), otherwise)):
            return otherwise == NULL
    return False


def _presence_of(value: Expr) -> Expr:
    return call("case", call("is_null", value), NULL, ONE)
