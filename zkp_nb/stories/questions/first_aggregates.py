"""The *first aggregates* of a question are those over source rows. All that it shows follows from them.

A formula of aggregates can hide a small one: the review takes `1e6 * total + one_persons_pay` for a figure of many. So
each first aggregate is reviewed and recorded as if it were shown.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import NULL, Column, Expr, all_of, call, columns_of
from zkp_nb.proving.evaluation.plans import Tables, evaluate_plan
from zkp_nb.stories.questions.conditions import ONE, split_measured
from zkp_nb.stories.questions.terms import Terms, has_position

_COUNT: Final = op.Measure(name="rows of a group", function="count")
_ADDING: Final = ("sum", "avg", "var_samp", "var_pop")
_PICKING: Final = ("first", "last", "lag", "row_number")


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


def causes_beyond_counts(aggregate: op.Aggregate) -> Iterator[str]:
    """Yields each reason why a first aggregate tells more than counts, as the predicate of a sentence."""
    if measure := uncovered_measure(aggregate):
        yield f"has {measure}, which does not follow from counts"
    if reads_other_rows(aggregate):
        yield "takes values from the rows of other cells, through a window"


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


def reads_other_rows(aggregate: op.Aggregate) -> bool:
    """Whether a window gives its rows the values of other rows. A cell's sum is then not that of its own people."""
    windows = (operator for operator in op.operators_of(aggregate) if isinstance(operator, op.Window))
    return any(measure.arg and columns_of(measure.arg) for window in windows for measure in window.measures)


def orders_by_appearance(plan: op.Plan, terms: Terms, tables: Tables) -> bool:
    """Whether the order of the rows in their file decides anything. `value_counts` uses it only to break ties.

    A tie that a plan leaves open counts too, since the evaluation may break it by that order.
    """
    for operator in op.operators_of(plan):
        if terms.reads_rows(operator):
            continue
        for order in _deciding_orders(operator, terms):
            is_place = [has_position(terms.term(operator, key)) for key in order]
            keys = order[: is_place.index(True)] if any(is_place) else order
            columns = (op.Named(name=str(number), expr=key) for number, key in enumerate([ONE, *keys]))
            groups = op.Project(input=op.inputs_of(operator)[0], columns=tuple(columns))
            rows = evaluate_plan(groups, tables).rows
            if len(set(rows)) < len(rows):
                return True
    return False


def _deciding_orders(operator: op.Plan, terms: Terms) -> Iterator[list[Expr]]:
    """Yields the keys of each order whose ties can change what a step on groups gives."""
    orders: list[tuple[list[Expr], bool]] = []
    if isinstance(operator, op.Sort):
        orders.append(([key.expr for key in operator.keys], bool(operator.limit or operator.offset)))
    elif isinstance(operator, op.Window | op.Aggregate):
        groups = (
            operator.partition if isinstance(operator, op.Window) else [key.expr for key in operator.keys]
        )
        for measure in operator.measures:
            picks_rows = measure.function in _PICKING or measure.frame != (None, None)
            orders.append(([*groups, *(key.expr for key in measure.order)], picks_rows))
    for keys, picks_rows in orders:
        if picks_rows or any(has_position(terms.term(operator, key)) for key in keys):
            yield keys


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
