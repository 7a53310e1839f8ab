"""The *first aggregates* of a question are those over source rows. All that it shows follows from them.

A formula of aggregates can hide a small one: the review takes `1e6 * total + one_persons_pay` for a figure of many. So
each first aggregate is reviewed and recorded as if it were shown.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import NULL, Column, Expr, all_of, call, columns_of
from zkp_nb.parties.questions.conditions import split_measured
from zkp_nb.parties.questions.terms import Terms, has_position
from zkp_nb.proving.evaluation.plans import Tables, evaluate_plan

_COUNT: Final = op.Measure(name="rows of a group", function="count")
_ADDING: Final = ("sum", "avg", "var_samp", "var_pop")


def first_aggregates(plan: op.Plan, terms: Terms) -> Iterator[op.Aggregate]:
    """Yields those of a plan without checks. They lack the place of each group's first row, which is only an order."""
    for operator in op.operators_of(plan):
        if isinstance(operator, op.Aggregate) and terms.reads_rows(operator):
            measures = (
                measure for measure in operator.measures if not _is_position(operator, measure, terms)
            )
            yield operator.model_copy(update={"measures": tuple(measures)})


def shown_table(aggregate: op.Aggregate) -> op.Project:
    """An aggregate as an output."""
    return _table(aggregate, aggregate.measures)


def implied_table(aggregate: op.Aggregate) -> op.Project:
    """The sum, the mean and the count of each value that it adds up, since one can tell the others.

    They are over the rows that the measure chooses, and not over those that it sets to 0.
    """
    args: dict[Expr | None, None] = {}
    for measure in aggregate.measures:
        if measure.function in _ADDING:
            conditions, value = split_measured(measure)
            is_chosen = conditions and columns_of(value)
            args[call("case", all_of(conditions), value, NULL) if is_chosen else measure.arg] = None
    measures = [
        op.Measure(name=f"{function} {number}", function=function, arg=arg)
        for number, arg in enumerate(args)
        for function in ("sum", "avg", "count")
    ]
    return _table(aggregate, measures or aggregate.measures)


def uncovered_measure(aggregate: op.Aggregate) -> str:
    """Names a measure that does not follow from counts and sums, or returns ""."""
    for measure in aggregate.measures:
        if measure.distinct:
            return "a figure of distinct values"
        if measure.function == "quantile":
            return "a median or another quantile"
        if measure.function in ("var_samp", "var_pop"):
            return "a variance or a standard deviation"
        if measure.function not in ("count", "sum", "avg"):
            return "a figure other than a count, a sum or a mean"
    return ""


def orders_by_appearance(plan: op.Plan, terms: Terms, tables: Tables) -> bool:
    """Whether the order in which groups first appear decides anything. `value_counts` uses it only to break ties."""
    for operator in op.operators_of(plan):
        if terms.reads_rows(operator):
            continue
        orders = []
        if isinstance(operator, op.Sort):
            orders = [[key.expr for key in operator.keys]]
        elif isinstance(operator, op.Window):
            orders = [[*operator.partition, *(key.expr for key in one.order)] for one in operator.measures]
        for order in orders:
            is_place = [has_position(terms.term(operator, expr)) for expr in order]
            if not any(is_place):
                continue
            earlier = order[: is_place.index(True)]
            if not earlier:
                return True
            columns = tuple(op.Named(name=str(number), expr=expr) for number, expr in enumerate(earlier))
            rows = evaluate_plan(op.Project(input=op.inputs_of(operator)[0], columns=columns), tables).rows
            if len(set(rows)) < len(rows):
                return True
    return False


def _is_position(aggregate: op.Aggregate, measure: op.Measure, terms: Terms) -> bool:
    return measure.function == "min" and bool(
        measure.arg and has_position(terms.term(aggregate, measure.arg))
    )


def _table(aggregate: op.Aggregate, measures: Sequence[op.Measure]) -> op.Project:
    """Its columns are numbered, since the review skips some names."""
    table = aggregate.model_copy(update={"measures": tuple(measures or [_COUNT])})
    names = op.output_names(table, (), {})
    columns = (
        op.Named(name=f"{number}. {name}", expr=Column(name=name)) for number, name in enumerate(names, 1)
    )
    return op.Project(input=table, columns=tuple(columns))
