"""Recognises the filters that have lean circuits (specification: lean circuits)."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from zkp_nb.circuits.plans.first_rows import is_first_of_key
from zkp_nb.circuits.plans.floats.decisions import as_key
from zkp_nb.circuits.plans.ordering import Order
from zkp_nb.circuits.plans.permutations import has_place_in, part_of
from zkp_nb.circuits.plans.relation import Relation
from zkp_nb.circuits.plans.terms import ONE, ZERO
from zkp_nb.circuits.plans.values import Value, key_of
from zkp_nb.formats.plan.expressions import Call, Column, Expr, Literal, call, columns_of
from zkp_nb.formats.plan.operators import Measure, Window


def first_row_test(measure: Measure) -> Expr:
    """Returns the condition that a row number is 1."""
    return call("=", Column(name=measure.name), Literal(type="number", value="1"))


def tested_row_number(window: Window, conditions: Sequence[Expr], needed: Collection[str]) -> Measure | None:
    """Returns the one measure of a window, if it is a row number that is read only by its `first_row_test`."""
    if not window.partition or [measure.function for measure in window.measures] != ["row_number"]:
        return None
    (measure,) = window.measures
    others = [condition for condition in conditions if condition != first_row_test(measure)]
    is_read_elsewhere = measure.name in needed or measure.name in columns_of(*others)
    return None if is_read_elsewhere or len(others) == len(conditions) else measure


def first_rows(relation: Relation, partition: Sequence[Expr], measure: Measure) -> Relation | None:
    """Returns the rows with the row number 1, or None unless they are numbered by position, forward or backward."""
    rows, order = relation.rows, Order.by_all_keys(relation, measure.order)
    from_end = order.reversed().is_physical_order(rows)
    if order.blurs or not (from_end or order.is_physical_order(rows)):
        return None
    key = key_of([as_key(rows, relation.value(expr)) for expr in partition], nulls=True)
    return relation.where(is_first_of_key(rows, key, from_end=from_end))


def shuffled_part(relation: Relation, place: Expr, conditions: Sequence[Expr]) -> Relation | None:
    """Returns the rows that meet all conditions, or None unless those are bounds on the places of a permutation."""
    rows = relation.rows
    start, end = 0, rows.count
    for condition in conditions:
        match condition:
            case Call(function="<" | ">=", args=(bounded, Literal() as literal)) if bounded == place:
                bound = relation.value(literal)
            case _:
                return None
        if not _is_integer(bound) or bound.number.constant is None:
            return None
        if condition.function == "<":
            end = min(end, bound.number.constant)
        else:
            start = max(start, bound.number.constant)
    if rows.live != ONE or not 0 < end - start < rows.count:
        return None
    value = relation.value(place)
    if not (_is_integer(value) and part_of(rows, value.number)):
        return None
    return relation.where(has_place_in(rows, value.number, start, end))


def _is_integer(value: Value) -> bool:
    return value.kind == "number" and value.unit == 1 and (value.divisor, value.null) == (ONE, ZERO)
