"""Compares the plan of some code with the single operations that the search finds in the data.

Code with a plan is proven by that plan. The search matters only where the plan cannot be public or does not fit.
"""

from __future__ import annotations

import operator
from collections.abc import Callable
from functools import reduce
from typing import Any, Final

from zkp_nb.circuits.expressions.formula import Col, Predicate, col
from zkp_nb.errors import StatementError
from zkp_nb.formats.plan.expressions import Call, Column, Expr, Literal, Opaque, Unsupported, columns_of, walk
from zkp_nb.formats.plan.operators import (
    Aggregate,
    Filter,
    Join,
    Named,
    Plan,
    Project,
    Scan,
    Sort,
    operators_of,
    tables_of,
)
from zkp_nb.frontends.symbolic import Result
from zkp_nb.proving import claims
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.planner.rewriting import sorted_lists

_OPERATORS: Final[dict[str, Callable[..., Any]]] = {
    "=": operator.eq, "!=": operator.ne, "<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge,
    "+": operator.add, "-": operator.sub, "*": operator.mul,
}  # fmt: skip


def filter_of(reading: Result | Plan, is_written: Callable[[str], bool]) -> Claim | None:
    """The claim `filter`, if the reading only filters a table. It is a hint: it treats nulls in its own way.

    Args:
        is_written: as in `sorted_lists`.
    """
    columns: tuple[Named, ...] = ()
    if isinstance(reading, Result):
        if _is_sorted(reading):
            return None
        columns, reading = reading.columns, reading.plan
    filters: list[Filter] = []
    while all(
        isinstance(column.expr, Opaque) or column.expr == Column(name=column.name) for column in columns
    ):
        match reading:
            case Project():
                columns, reading = reading.columns, reading.input
            case Filter():
                filters, reading = [reading, *filters], reading.input
            case Scan() if filters:
                terms = (sorted_lists(step.predicate, is_written) for step in filters)
                try:
                    return claims.filter(reduce(operator.and_, map(_predicate, terms)))
                except StatementError, TypeError:
                    break
            case _:
                break
    return None


def _is_sorted(result: Result) -> bool:
    """Whether the code defines a row order other than that of an input or of the keys of groups."""
    operators = [*operators_of(result.plan)]
    natural = {scan.position for scan in operators if isinstance(scan, Scan)}
    natural |= {key.name for step in operators if isinstance(step, Aggregate) for key in step.keys}
    return any(key.descending or not columns_of(key.expr) <= natural for key in result.order)


def is_composite(reading: Result | Plan) -> bool:
    """Whether it aggregates a join or a filter, or joins a filter to another table. No one operator does that."""
    plan = reading.plan if isinstance(reading, Result) else reading
    while isinstance(plan, (Project, Filter, Sort)):
        plan = plan.input
    below = [*operators_of(plan)]
    is_join = len(tables_of(plan)) > 1 and any(isinstance(step, Join) for step in below)
    is_filtered = any(map(_selects_by_constant, below))
    return (is_join or is_filtered) if isinstance(plan, Aggregate) else (is_join and is_filtered)


def _selects_by_constant(plan: Plan) -> bool:
    """Whether it filters a table as the user asked. Front ends add filters too, of null keys and of row numbers."""
    return (
        isinstance(plan, Filter)
        and all(isinstance(below, (Scan, Project, Filter)) for below in operators_of(plan))
        and any(
            isinstance(part, Literal) and part.type not in ("bool", "null") for part in walk(plan.predicate)
        )
    )


def _predicate(expr: Expr) -> Predicate:
    found: Predicate
    match expr:
        case Call(function="and" | "or" as name, args=args):
            found = reduce(operator.and_ if name == "and" else operator.or_, map(_predicate, args))
        case Call(function="not", args=(term,)):
            found = ~_predicate(term)
        case Call(function="coalesce", args=(term, Literal(value="false"))):
            found = _predicate(term)
        case Call(function="coalesce", args=(Call(function="!=") as term, Literal(value="true"))):
            found = _predicate(term)  # the search also tries it with nulls as unequal
        case Call(function="is_null", args=(Column(name=name),)):
            found = col(name).is_null()
        case Call(function="in", args=(Column(name=name), *values)) if all(
            isinstance(it, Literal) for it in values
        ):
            found = col(name).isin(map(_operand, values))
        case Call(function="=" | "!=" | "<" | "<=" | ">" | ">="):
            found = _operand(expr)
        case Column(name=name):
            found = _OPERATORS["="](col(name), True)
        case _:
            raise Unsupported("`filter` has no such predicate.")
    return found


def _operand(expr: Expr) -> Any:
    match expr:
        case Column(name=name):
            return col(name)
        case Literal(type=type_) if type_ != "null":
            return expr.as_python()
        case Call(function=name, args=(left, right)) if name in _OPERATORS:
            sides = _operand(left), _operand(right)
            if any(isinstance(each, Col) for each in sides):
                return _OPERATORS[name](*sides)
    raise Unsupported("`filter` has no such formula.")
