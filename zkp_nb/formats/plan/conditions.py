"""What the `checked` calls of a plan require, from version 4 on. A method prints the same list that is proven."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Final, NamedTuple, TypeAlias, TypeGuard

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import (
    TRUE,
    AnyNode,
    Call,
    Expr,
    Literal,
    Node,
    Unsupported,
    all_of,
    cached_on_node,
    call,
    distinct_nodes,
    folded_on_nodes,
    rewrite,
)
from zkp_nb.util.shared_work import shared_by

_MAX_TERMS: Final = 200_000
"""Bounds the work of finding the conditions of a forged plan."""

_FALSE: Final = Literal(type="bool", value="false")

_Scopes: TypeAlias = dict[Call, Expr]
"""For each `checked` call in an expression, what is true on the rows that reach it."""


class Condition(NamedTuple):
    """`holds` must be true on each input row of `operator` on which `where` is true. Neither has a check itself."""

    operator: op.Plan
    holds: Expr
    where: Expr

    @property
    def predicate(self) -> Expr:
        """What must be true on all of those input rows."""
        return self.holds if self.where == TRUE else call("case", self.where, self.holds, TRUE)


def is_check(node: object) -> TypeGuard[Call]:
    """Whether it is `checked(condition, value)`."""
    return isinstance(node, Call) and node.function == "checked" and len(node.args) == 2


def without_checks(part: AnyNode, done: dict[Node, Node] | None = None) -> AnyNode:
    """A plan or an expression with the value of each `checked` call in its place. `done` is as for `rewrite`."""
    if not has_checks(part):
        return part
    return rewrite(part, lambda node: node.args[1] if is_check(node) else node, done)


def has_checks(plan: Node) -> bool:
    """Whether it has a condition."""
    return _has_checks(plan)


@folded_on_nodes
def _has_checks(node: Node, children: list[bool]) -> bool:
    return any(children) or is_check(node)


class _Unchecked:
    """The set of all nodes without a condition."""

    def __contains__(self, node: object) -> bool:
        return isinstance(node, Node) and not _has_checks(node)


def is_guard(plan: op.Plan) -> bool:
    """Whether it is exactly one row without columns, so that a product with it only adds its conditions."""
    return isinstance(plan, op.Project) and not plan.columns and has_one_row(plan)


@cached_on_node
def has_one_row(plan: op.Plan) -> bool:
    """Whether its form shows that it has exactly one row on any data."""
    return op.fold(plan, _gives_one_row)[plan]


def _gives_one_row(plan: op.Plan, inputs: Sequence[bool]) -> bool:
    match plan:
        case op.Project() | op.Window():
            return inputs[0]
        case op.Filter(predicate=test) | op.Join(how="inner" | "left", on=test):
            while is_check(test):
                test = test.args[1]
            return test == TRUE and all(inputs)
    return isinstance(plan, op.Aggregate) and not plan.keys


@shared_by()
def conditions_of(*plans: op.Plan) -> list[Condition]:
    """The distinct conditions of some plans, those of inputs and of arguments first.

    Raises:
        Unsupported: there are too many.
    """
    scopes: dict[Node, _Scopes] = {}
    done: dict[Node, Node] = {}
    conditions, terms = list[Condition](), 0

    def merge(args: Sequence[Expr], *, is_case: bool) -> _Scopes:
        nonlocal terms
        paths: dict[Call, list[Expr]] = {}
        for place, arg in enumerate(args):
            for check, where in scopes.get(arg, {}).items():
                tests = [*_tests_before(args, place)] if is_case else []
                paths.setdefault(check, []).append(all_of(test for test in (*tests, where) if test != TRUE))
                if (terms := terms + 1 + len(tests)) > _MAX_TERMS:
                    raise Unsupported("The plan has too many conditions.", todo="Split it into several.")
        return {check: _any_of(options) for check, options in paths.items()}

    for node in distinct_nodes(plans, _Unchecked()):
        if isinstance(node, Call):
            scopes[node] = merge(node.args, is_case=node.function == "case")
            if is_check(node):
                scopes[node][node] = TRUE
        elif isinstance(node, op.Operator):
            conditions += [
                Condition(node, without_checks(check.args[0], done), without_checks(where, done))
                for check, where in merge(op.expressions_of(node), is_case=False).items()
            ]
    return [*dict.fromkeys(conditions)]


def predicates_in(expr: Expr) -> list[Expr]:
    """What the checks in an expression require of each row on which it is evaluated."""
    rows = op.Filter(input=op.Scan(table=""), predicate=expr)
    return [condition.predicate for condition in conditions_of(rows)]


def _tests_before(args: Sequence[Expr], place: int) -> Iterable[Expr]:
    """What is true where a `case` evaluates this argument. A test that is null fails."""
    for test in range(0, place, 2):
        yield args[test] if test == place - 1 else call("not", call("coalesce", args[test], _FALSE))


def _any_of(options: Sequence[Expr]) -> Expr:
    distinct = [*dict.fromkeys(options)]
    return TRUE if TRUE in distinct else call("or", *distinct) if len(distinct) > 1 else distinct[0]
