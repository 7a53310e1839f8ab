"""Lists what a question does beyond filtering, grouping and aggregating the article's columns and formulas.

The privacy review counts the people behind a figure, and a formula can defeat that: the last digits of
`(1000 * age + pay * (age == 44)).sum()` are one person's pay. So on source rows, only these are allowed by default:

- a *value*: a column or a formula of the article;
- a *test*: comparisons of one value with `constants` that suit any row, in any combination, which includes bins;
- filters that require some tests, and groups by values or tests;
- counts, sums, means, variances and quartiles of a value, over the rows that pass some tests;
- the article's own joins, unions, windows and conditions.

Above the first aggregates, nearly anything is allowed, because those are reviewed as if they were shown.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.template import CATEGORY
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import has_one_row, is_guard, without_checks
from zkp_nb.formats.plan.expressions import TRUE, Call, Column, Expr, Literal, call, columns_of
from zkp_nb.formats.plan.sharing import tree_size
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.stories.questions.conditions import FALSE, ONE, ZERO, required_parts, split_measured
from zkp_nb.stories.questions.constants import AnyRow
from zkp_nb.stories.questions.joins import Joins, optional_sides
from zkp_nb.stories.questions.ranges import splits_into_ranges, tests_of_summands
from zkp_nb.stories.questions.terms import (
    MAX_PRINTED,
    POSITION,
    Terms,
    Vocabulary,
    grouping_plans,
    has_position,
    table_and_column,
    term_text,
)
from zkp_nb.util.reasons import Reason, as_reason

WARNING: Final = (
    "Each of these can hide one person's value in a figure, and the privacy review may not notice. "
    "Allow it only if you understand it, or trust the asker."
)

_TESTS: Final = frozenset({
    "and", "or", "not", "is_null", "coalesce", "case", "=", "!=", "<", "<=", ">", ">=", "in", "not_distinct",
    "like", "ilike", "starts_with", "ends_with", "contains",
})  # fmt: skip
_MEASURES: Final = frozenset({"count", "sum", "avg", "var_samp", "var_pop"})
_QUARTILES: Final = frozenset({"0.25", "0.5", "0.75"})
_MEASURE_NAMES: Final = {
    "min": "least value", "max": "greatest value", "first": "first value", "last": "last value",
    "corr": "correlation", "covar_samp": "covariance",
}  # fmt: skip
_SHOWS_POSITIONS: Final = "It computes with the places of rows in the file."


def needed_consents(question: Method, article: Method, records: Mapping[str, DatasetRecord]) -> list[str]:
    """A sentence for each item that the author must allow. The question must be within the `limits`.

    Args:
        records: of its sources.

    Raises:
        MethodError: an item is too long to be shown.
    """
    schemas = {name: [column.name for column in record.data_columns] for name, record in records.items()}
    rules = _Rules(Terms(schemas), Vocabulary(article), AnyRow(records))
    plans = [plan for template in question.outputs.values() for plan in grouping_plans(template)]
    operators = dict.fromkeys(operator for plan in plans for operator in op.operators_of(plan))
    try:
        items = [item for operator in operators for item in rules.of_operator(operator)]
        items += (item for plan in plans for item in rules.of_output(plan))
    except RecursionError:
        raise _long_formula() from None
    return list(dict.fromkeys(items))


def concerns_only_the_proof(item: str) -> bool:
    """Whether an item of `needed_consents` is harmless as long as nothing is proven or sent to the asker."""
    return as_reason(item).code == "unfit-test"


class _Rules:
    """Each method yields the items in one part of a plan."""

    def __init__(self, terms: Terms, vocabulary: Vocabulary, any_row: AnyRow) -> None:
        self._terms = terms
        self._vocabulary = vocabulary
        self._any_row = any_row

    def of_output(self, plan: op.Plan) -> Iterator[str]:
        relation = self._terms.relation(plan)
        if not relation.is_grouped:
            yield "It shows rows, and not aggregates."
        if POSITION in relation.terms.values():
            yield _SHOWS_POSITIONS

    def of_operator(self, operator: op.Plan) -> Iterator[str]:
        if isinstance(operator, op.Predict):
            yield f"It applies the model {fence(operator.model)}."
        elif self._terms.reads_rows(operator):
            yield from self._of_checks(operator)
            yield from self._on_rows(operator)
        else:
            yield from self._on_groups(operator)

    def _on_rows(self, operator: op.Plan) -> Iterator[str]:
        match operator:
            case op.Filter():
                for part in required_parts(without_checks(operator.predicate)):
                    yield from self._of_test(self._terms.term(operator, part))
            case op.Project():
                for column in operator.columns:
                    if not isinstance(column.expr, Column | Literal):
                        yield from self._of_value(self._terms.term(operator, column.expr))
            case op.Aggregate():
                yield from self._of_aggregate(operator)
            case op.Window():
                yield from self._of_window(operator)
            case op.Join() | op.Union():
                yield from self._of_combination(operator)
            case op.Sort(limit=None, offset=0):
                yield from self._of_order(operator, operator.keys)
            case op.Sort():
                yield self._step_item("takes the first or last rows", operator)
            case _:
                yield self._step_item("fits a regression", operator)

    def _on_groups(self, operator: op.Plan) -> Iterator[str]:
        if isinstance(operator, op.Join) and not Joins(operator, self._terms.schemas).is_keyed(operator):
            yield "It pairs groups by something other than their labels, which can take long."
        # The first row of each group may decide their order, as in `value_counts`, and nothing else.
        passed: list[Expr] = []
        match operator:
            case op.Sort():
                passed = [key.expr for key in operator.keys]
            case op.Window():
                passed = [key.expr for measure in operator.measures for key in measure.order]
            case op.Project():
                passed = [column.expr for column in operator.columns]
        others = op.expressions_of(operator)
        for expr in passed:
            if isinstance(expr, Column):
                others.remove(expr)
        terms = [self._terms.term(operator, expr) for expr in others]
        terms += (condition for condition, _ in self._terms.checks(operator))
        if any(map(has_position, terms)):
            yield _SHOWS_POSITIONS

    def _of_aggregate(self, operator: op.Aggregate) -> Iterator[str]:
        for key in operator.keys:
            yield from self._of_test(self._terms.term(operator, key.expr))
        for measure in operator.measures:
            yield from self._of_measure(operator, measure)
            for test in tests_of_summands(operator, measure, self._terms):
                if not splits_into_ranges(test, self._vocabulary):
                    value = self._terms.term(operator, split_measured(measure)[1])
                    yield f"It picks the values of {_shown(value)} that it adds up: {_shown(test)}."

    def _of_order(self, operator: op.Plan, keys: Iterable[op.SortKey]) -> Iterator[str]:
        """An order that changes no figure can still fail on one person's row."""
        for key in keys:
            if (term := self._terms.term(operator, key.expr)) != POSITION:
                yield from self._of_test(term)

    def _of_window(self, operator: op.Window) -> Iterator[str]:
        terms = self._terms.relation(operator).terms
        for measure in operator.measures:
            if terms[measure.name] != POSITION and terms[measure.name] not in self._vocabulary:
                yield self._step_item(f"computes {fence(measure.function)} across rows", operator)

    def _of_combination(self, operator: op.Join | op.Union) -> Iterator[str]:
        inputs = op.inputs_of(operator)
        is_plain = isinstance(operator, op.Join) and operator.how == "inner" and operator.on == TRUE
        if is_plain and any(map(is_guard, inputs)):
            return
        tables = [table for source in inputs for table in op.tables_of(source)]
        has_groups = any(self._terms.relation(source).is_grouped for source in inputs)
        # Terms cannot tell two copies of a table apart.
        has_copies = len(set(tables)) < len(tables)
        if has_groups:
            kind = "an aggregate" if any(map(has_one_row, inputs)) else "the aggregates of groups"
            yield self._step_item(f"combines rows with {kind}", operator)
        elif has_copies or self._terms.step_of(operator) not in self._vocabulary.steps:
            verb = "joins" if isinstance(operator, op.Join) else "stacks"
            yield self._step_item(f"{verb} {listed(map(fence, tables))} in a way of its own", operator)
        elif (
            isinstance(operator, op.Join)
            and self._terms.partners_of(operator) not in self._vocabulary.partners
        ):
            # Such a filter drops no row of the result, so the review would not see whom it picks.
            chosen = listed(fence(table) for side in optional_sides(operator) for table in op.tables_of(side))
            yield self._step_item(
                f"gives the {operator.how} join other rows of {chosen} than the article does", operator
            )

    def _of_measure(self, operator: op.Aggregate, measure: op.Measure) -> Iterator[str]:
        term = self._terms.term(operator, measure.arg or ONE)
        if measure.function == "min" and term in (POSITION, call("-", POSITION, ONE)):
            yield from self._of_order(operator, measure.order)
            return
        is_quartile = measure.function == "quantile" and measure.fraction in _QUARTILES
        is_repeated = measure.distinct and measure.function != "count"
        is_usual = measure.function in _MEASURES or is_quartile
        if not is_usual or is_repeated or measure.order:
            name = _MEASURE_NAMES.get(measure.function) or fence(
                f"{measure.function} {measure.fraction}".strip()
            )
            yield from self._of_columns(term)
            yield f"It takes the {name} of {'the distinct values of ' * is_repeated}{_shown(term)}."
        elif term not in self._vocabulary:
            conditions, value = split_measured(measure)
            for condition in conditions:
                yield from self._of_test(self._terms.term(operator, condition))
            if not isinstance(value, Literal):
                yield from self._of_value(self._terms.term(operator, value))

    def _of_checks(self, operator: op.Plan) -> Iterator[str]:
        """Whether there is an answer at all tells whether its conditions hold."""
        for condition, value in self._terms.checks(operator):
            if (condition, value) in self._vocabulary.checks:
                continue
            if condition in _division_checks(value):
                yield from self._of_value(value)
            else:
                yield _condition_item(condition)
        # In a branch of a CASE, the article's own condition can be about one person.
        divisions = {own for _, value in self._terms.checks(operator) for own in _division_checks(value)}
        for condition, predicate in self._terms.branch_checks(operator):
            if condition not in divisions and (condition, predicate) not in self._vocabulary.branch_checks:
                yield _condition_item(predicate)

    def _of_value(self, term: Expr) -> Iterator[str]:
        yield from self._of_columns(term)
        if not self._is_value(term):
            yield f"It computes a formula that the article does not have: {_shown(term)}."

    def _of_test(self, term: Expr) -> Iterator[str]:
        yield from self._of_columns(term)
        if self._is_value(term):
            return
        tested = self._tested_values(term)
        for value in tested:
            yield from self._of_value(value)
        if len(tested) > 1:
            yield f"It tests several columns in one condition: {_shown(term)}."
        elif all(map(self._is_value, tested)) and not self._any_row.can_prove(term):
            cause = (
                f"Its proof could tell single values, since only some would fit this test: {_shown(term)}."
            )
            yield Reason(cause, code="unfit-test")

    def _tested_values(self, term: Expr) -> list[Expr]:
        """What is left of a term without its comparisons, logic and constants."""
        values: list[Expr] = []
        pending = [term]
        seen = set[Expr]()
        while pending:
            part = pending.pop()
            if part in seen or isinstance(part, Literal):
                continue
            seen.add(part)
            if not isinstance(part, Call):
                values.append(part)
            elif part.function in _TESTS and not self._is_whole_value(part):
                pending += part.args
            elif part.function != CATEGORY:
                values.append(part)
        return values

    def _is_whole_value(self, part: Call) -> bool:
        """Whether it is a test of the article that is not to be taken apart, since it has several columns."""
        return part in self._vocabulary and len(columns_of(part)) != 1

    def _is_value(self, term: Expr) -> bool:
        """A column that the article does not use counts too, since it is an item of its own."""
        is_source_column = isinstance(term, Column) and bool(table_and_column(term.name)[0])
        return is_source_column or term in self._vocabulary

    def _of_columns(self, term: Expr) -> Iterator[str]:
        pending = [term]
        seen = set[Expr]()
        while pending:
            part = pending.pop()
            if part in seen or part in self._vocabulary:
                continue
            seen.add(part)
            if isinstance(part, Call):
                pending += part.args
            elif isinstance(part, Column):
                table, column = table_and_column(part.name)
                if table:
                    yield f"It uses the column {fence(column)} of {fence(table)}, which the article does not use."

    def _step_item(self, action: str, operator: op.Plan) -> str:
        terms = [self._terms.term(operator, expr) for expr in op.expressions_of(operator) if expr != TRUE]
        return f"It {action}, with {listed(map(_shown, dict.fromkeys(terms)))}." if terms else f"It {action}."


def _condition_item(condition: Expr) -> str:
    return f"It proves that this holds for each row: {_shown(condition)}."


def _division_checks(value: Expr) -> list[Expr]:
    """The conditions under which pandas and polars divide as a plan does."""
    match value:
        case Call(function="/", args=(dividend, divisor)):
            is_zero = call("=", dividend, ZERO)
            return [
                call("coalesce", call("or", call("!=", divisor, ZERO), is_zero), TRUE),
                call("not", call("coalesce", call("and", call("=", divisor, ZERO), is_zero), FALSE)),
            ]
    return []


def _shown(term: Expr) -> str:
    """Consent to a shortened formula would be worthless."""
    if tree_size(term) > MAX_PRINTED:
        raise _long_formula()
    return fence(term_text(term))


def _long_formula() -> MethodError:
    return MethodError(
        f"The question has a formula of its own with more than {MAX_PRINTED} parts.",
        todo="Its asker must write a shorter one.",
    )
