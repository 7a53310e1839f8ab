"""The tables that are reviewed in place of what a question does with its aggregates.

A formula of aggregates can hide a small one: the review takes `1e6 * total + one_persons_pay` for a figure of many. But
an answer follows from its *first aggregates*, those over source rows. So each of these is reviewed as if it were shown.

A count also tells about those whom it leaves out. If `age >= 44 AND is_ill` and `age >= 45 AND is_ill` count the same
rows, whoever is 44 is not ill. So for each column that is tested, a further probe counts the rows that it is tested on.
A join tests whether a row has a partner, so each of its tables gets such a probe too.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import without_checks
from zkp_nb.formats.plan.expressions import (
    Call,
    Column,
    Expr,
    Literal,
    all_of,
    call,
    columns_of,
    substitute,
    walk,
)
from zkp_nb.parties.questions.conditions import ONE, required_parts, split_measured
from zkp_nb.parties.questions.ranges import tests_of_summands
from zkp_nb.parties.questions.terms import Terms, has_position, table_and_column

_COUNT: Final = op.Measure(name="rows of a probe", function="count")
_HAS_PARTNER: Final = "(partner in a join)"
_TWO: Final = Literal(type="number", value="2")
_PARTNERS: Final = {"sum": "avg", "avg": "sum"}


class Probe(NamedTuple):
    """A grouped table.

    Attributes:
        is_step: it is a first aggregate as the question has it.
        tested: the column that is tested on the rows that it counts, or `_HAS_PARTNER`; "" for any other probe.
        finds_exceptions: it has a row only if a sum has the same value from all rows but one or two.
    """

    plan: op.Project
    is_step: bool = False
    tested: str = ""
    finds_exceptions: bool = False


def probes_of(plan: op.Plan, terms: Terms) -> list[Probe]:
    """The probes of an output whose categories are filled in."""
    probes: list[Probe] = []
    for operator in op.operators_of(without_checks(plan)):
        if isinstance(operator, op.Aggregate) and terms.reads_rows(operator):
            measures = [own for own in operator.measures if not _is_position(operator, own, terms)]
            # One person can dominate a variance too, which the review notices only in a mean.
            measures += [
                own.model_copy(update={"name": f"mean for {own.name}", "function": "avg"})
                for own in measures
                if own.function in ("var_samp", "var_pop")
            ]
            probes.append(Probe(_table(operator.input, operator.keys, measures), is_step=True))
            # A sum of 0 and 1 is a count, and its mean is a rate. Either tells the other.
            partners = [
                own.model_copy(update={"function": _PARTNERS[own.function]})
                for own in measures
                if own.function in _PARTNERS
            ]
            # A sum and its mean tell how many values there are.
            partners += [
                op.Measure(name=f"count for {own.name}", function="count", arg=own.arg) for own in partners
            ]
            if partners:
                probes.append(Probe(_table(operator.input, operator.keys, partners)))
            probes += _tested_rows(operator, measures, terms)
            for measure in measures:
                if any(map(_tested_columns, tests_of_summands(operator, measure, terms))):
                    probes.append(Probe(_exceptions(operator, measure), finds_exceptions=True))
    return list(dict.fromkeys(probes))


def _is_position(aggregate: op.Aggregate, measure: op.Measure, terms: Terms) -> bool:
    return measure.function == "min" and bool(
        measure.arg and has_position(terms.term(aggregate, measure.arg))
    )


def _table(rows: op.Plan, keys: Sequence[op.Named], measures: Sequence[op.Measure]) -> op.Project:
    """Its columns are numbered, since the review skips some names."""
    aggregate = op.Aggregate(input=rows, keys=tuple(keys), measures=tuple(measures or [_COUNT]))
    names = op.output_names(aggregate, (), {})
    columns = (
        op.Named(name=f"{number}. {name}", expr=Column(name=name)) for number, name in enumerate(names, 1)
    )
    return op.Project(input=aggregate, columns=tuple(columns))


def _exceptions(aggregate: op.Aggregate, measure: op.Measure) -> op.Project:
    """Has a row if, in some group, only one or two summands differ from the most common one."""
    conditions, value = split_measured(measure)
    rows = op.Filter(
        input=aggregate.input, predicate=all_of([*conditions, call("not", call("is_null", value))])
    )
    keys = [op.Named(name=f"key {number}", expr=key.expr) for number, key in enumerate(aggregate.keys)]
    by_value = op.Aggregate(input=rows, keys=(*keys, op.Named(name="value", expr=value)), measures=(_COUNT,))
    count = Column(name=_COUNT.name)
    groups = op.Aggregate(
        input=by_value,
        keys=tuple(op.Named(name=key.name, expr=Column(name=key.name)) for key in keys),
        measures=(
            op.Measure(name="all", function="sum", arg=count),
            op.Measure(name="alike", function="max", arg=count),
        ),
    )
    others = call("-", Column(name="all"), Column(name="alike"))
    telling = op.Filter(input=groups, predicate=call("in", others, ONE, _TWO))
    return op.Project(input=telling, columns=(op.Named(name="others", expr=others),))


def _tested_rows(aggregate: op.Aggregate, measures: Sequence[op.Measure], terms: Terms) -> Iterator[Probe]:
    choices = [split_measured(measure)[0] for measure in measures] or [[]]
    for conditions in dict.fromkeys(map(tuple, choices)):
        rows = (
            op.Filter(input=aggregate.input, predicate=all_of(conditions)) if conditions else aggregate.input
        )
        filters = [operator for operator in op.operators_of(rows) if isinstance(operator, op.Filter)]
        tests = (terms.term(own, part) for own in filters for part in required_parts(own.predicate))
        for column in sorted({column for test in tests for column in _tested_columns(test)}):
            wider = _without_tests_of(column, rows, terms)
            yield Probe(_table(wider, aggregate.keys, ()), tested=table_and_column(column)[1])
        keys = [terms.term(aggregate, key.expr) for key in aggregate.keys]
        yield from _rows_before_joins(rows, keys, terms)


def _rows_before_joins(rows: op.Plan, keys: Sequence[Expr], terms: Terms) -> Iterator[Probe]:
    """Counts each joined table alone, under the tests and the keys that read only that table."""
    steps = list(_row_steps(rows, terms))
    joins = (step for step in steps if isinstance(step, op.Join))
    if all(terms.relation(join.left).is_grouped or terms.relation(join.right).is_grouped for join in joins):
        return
    filters = (step for step in steps if isinstance(step, op.Filter))
    tests = [terms.term(step, part) for step in filters for part in required_parts(step.predicate)]
    for table in dict.fromkeys(step.table for step in steps if isinstance(step, op.Scan)):
        own_tests = list(_expressions_on(table, tests))
        own_keys = [
            op.Named(name=f"key {number}", expr=key)
            for number, key in enumerate(_expressions_on(table, keys))
        ]
        chosen: op.Plan = op.Scan(table=table)
        if own_tests:
            chosen = op.Filter(input=chosen, predicate=all_of(own_tests))
        if own_tests or own_keys:
            yield Probe(_table(chosen, own_keys, ()), tested=_HAS_PARTNER)


def _row_steps(rows: op.Plan, terms: Terms) -> Iterator[op.Plan]:
    """Yields the operators whose rows reach a plan without being grouped."""
    if not terms.relation(rows).is_grouped:
        yield rows
        for source in op.inputs_of(rows):
            yield from _row_steps(source, terms)


def _expressions_on(table: str, candidates: Sequence[Expr]) -> Iterator[Expr]:
    """Yields the terms that one row of a table decides, as expressions on its columns."""
    for term in candidates:
        origins = {name: table_and_column(name) for name in columns_of(term)}
        functions = {part.function for part in walk(term) if isinstance(part, Call)}
        if {own for own, _ in origins.values()} == {table} and functions.isdisjoint(("window", "union")):
            yield substitute(
                term, {Column(name=name): Column(name=column) for name, (_, column) in origins.items()}
            )


def _tested_columns(test: Expr) -> set[str]:
    """That a value is present tells little, and pandas tests it of every key."""
    match test:
        case Call(function="not", args=(Call(function="is_null", args=(Column(),)),)) | Literal():
            return set()
    return {name for name in columns_of(test) if table_and_column(name)[0]}


def _without_tests_of(column: str, rows: op.Plan, terms: Terms) -> op.Plan:
    def widen(operator: op.Plan, inputs: Sequence[op.Plan]) -> op.Plan:
        if not isinstance(operator, op.Filter):
            return op.with_inputs(operator, inputs)
        parts = required_parts(operator.predicate)
        kept = [part for part in parts if column not in _tested_columns(terms.term(operator, part))]
        return op.Filter(input=inputs[0], predicate=all_of(kept)) if kept else inputs[0]

    return op.fold(rows, widen)[rows]
