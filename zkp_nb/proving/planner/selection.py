"""Physical operators: claims of the catalogue that prove a plan of a simple shape with one small proof."""

from __future__ import annotations

import operator
from collections.abc import Callable
from functools import reduce
from typing import Any, Final

from zkp_nb.circuits.expressions.formula import Col, Predicate, col
from zkp_nb.errors import StatementError
from zkp_nb.formats.plan.expressions import Call, Column, Expr, Literal, Opaque, Unsupported, walk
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
from zkp_nb.proving import claims
from zkp_nb.proving.claim import Claim

_OPERATORS: Final[dict[str, Callable[..., Any]]] = {
    "=": operator.eq, "!=": operator.ne, "<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge,
    "+": operator.add, "-": operator.sub, "*": operator.mul,
}  # fmt: skip


def selected(plan: Plan, columns: tuple[Named, ...] = ()) -> list[Claim]:
    """The claim `filter`, if the plan only filters a table. It is a hint: it treats nulls in its own way.

    Args:
        columns: what is taken of the plan's rows, if not its own columns.
    """
    predicates: list[Expr] = []
    while all(each.expr == Column(name=each.name) or isinstance(each.expr, Opaque) for each in columns):
        match plan:
            case Project():
                columns, plan = plan.columns, plan.input
            case Filter():
                predicates, plan = [plan.predicate, *predicates], plan.input
            case Scan() if predicates:
                try:
                    return [claims.filter(reduce(operator.and_, map(_predicate, predicates)))]
                except (StatementError, TypeError):
                    return []
            case _:
                break
    return []


def is_composite(plan: Plan) -> bool:
    """Whether it aggregates a join or a filter, or joins a filter to another table. The catalogue needs several
    statements for that, and the data alone do not show them.
    """
    while isinstance(plan, (Project, Filter, Sort)):
        plan = plan.input
    below = [*operators_of(plan)]
    is_join = len(tables_of(plan)) > 1 and any(isinstance(operator_, Join) for operator_ in below)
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
            raise Unsupported("The catalogue has no such predicate.")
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
    raise Unsupported("The catalogue has no such formula.")
