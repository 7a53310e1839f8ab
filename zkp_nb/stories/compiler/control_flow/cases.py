"""Reads the `case` expressions that merging has made back as guards, to see what they are on some paths."""

from __future__ import annotations

from collections.abc import Collection
from functools import cache

from zkp_nb.formats.plan.expressions import TRUE, Call, Column, Expr, call
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.relations import correlation, deferred
from zkp_nb.frontends.relations.rows import FALSE, as_condition, shared
from zkp_nb.stories.compiler.control_flow.guards import (
    Guard,
    any_of,
    both,
    column_of,
    negate,
    select,
    simplify,
)
from zkp_nb.stories.compiler.session import current


def inline(expr: Expr) -> Expr:
    """The definition of a column that only names an expression."""
    definition = deferred.definitions_in([expr]).get(expr.name) if isinstance(expr, Column) else None
    return inline(definition.expr) if isinstance(definition, deferred.Computed) else expr


def guard_where(expr: Expr, outcome: bool = True) -> Guard:
    """Where a truth value is true, or where it is false. Null is neither."""
    session = current()
    if expr in (TRUE, FALSE) or session.is_test(expr):
        return select(session.guard_of(Col(expr, "bool", False)), outcome, not outcome)
    match inline(expr):
        case Call(function="not", args=(inner,)):
            return guard_where(inner, not outcome)
        case Call(function="and" | "or" as function, args=args):
            guards = [guard_where(arg, outcome) for arg in args]
            return any_of(guards) if (function == "or") == outcome else negate(any_of(map(negate, guards)))
        case Call(function="case", args=(test, then, otherwise)):
            return select(guard_where(test), guard_where(then, outcome), guard_where(otherwise, outcome))
    return session.guard_of(Col(expr if outcome else call("not", expr), "bool"))


def case_of(guard: Guard, then: Expr, otherwise: Expr) -> Expr:
    """`then if guard else otherwise`."""
    if isinstance(guard, bool) or then == otherwise:
        return then if guard else otherwise
    return shared(call("case", as_condition(column_of(guard).expr), then, otherwise))


def first_branch(expr: Expr) -> tuple[Expr, Expr, Expr] | None:
    """Of a `case`: its first test, and its values with and without that."""
    match inline(expr):
        case Call(function="case", args=(test, then, *rest)):
            return test, then, call("case", *rest) if len(rest) > 1 else rest[0]
    return None


def on_path(expr: Expr, path: Guard, parameters: Collection[str]) -> Expr:
    """The expression without the branches that a path rules out, in the parts that read some parameters."""

    @cache
    def prune(part: Expr, known: Guard) -> Expr:
        if not correlation.parameters_in(parameters, [part]):
            return part
        if branch := first_branch(part):
            test, then, otherwise = branch
            guard = simplify(guard_where(test), known)
            if isinstance(guard, bool):
                return prune(then if guard else otherwise, known)
            return case_of(
                guard, prune(then, both(known, guard)), prune(otherwise, both(known, negate(guard)))
            )
        whole = inline(part)
        return (
            call(whole.function, *(prune(arg, known) for arg in whole.args))
            if isinstance(whole, Call)
            else part
        )

    return prune(expr, path)
