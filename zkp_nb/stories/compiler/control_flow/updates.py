"""Recognises the update of a scalar in a loop over the data as an aggregate."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import replace
from functools import cache
from typing import Final, TypeAlias

from zkp_nb.formats.plan.expressions import NULL, TRUE, Call, Column, Expr, Literal, Opaque, call
from zkp_nb.frontends.pandas import arithmetic
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.reductions import Over, reduced
from zkp_nb.frontends.relations import correlation
from zkp_nb.frontends.relations.rows import FALSE, as_condition, shared
from zkp_nb.frontends.symbolic import literal
from zkp_nb.stories.compiler.control_flow.cases import case_of, first_branch, guard_where, inline, on_path
from zkp_nb.stories.compiler.control_flow.guards import Test, both, negate, simplify, tests_in
from zkp_nb.stories.compiler.objects.records import bind
from zkp_nb.stories.compiler.objects.values import Loop
from zkp_nb.stories.compiler.session import current

ZERO: Final = literal(0)

PREVIOUS: Final = "previous"
"""The stem of the parameters for carried values."""

Fold: TypeAlias = Callable[[Over, Col], Col]
"""The value after some iterations, given the one before them."""


class NoSuchForm(Exception):
    """An update is no known aggregate, or reads another value whose aggregate is not known yet."""


class Update:
    """What one iteration makes of a value.

    Args:
        previous: the parameter for its value before the iteration.
    """

    def __init__(self, loop: Loop, previous: Col, updated: Expr) -> None:
        assert isinstance(previous.expr, Column)
        self._loop, self._like, self._previous = loop, previous, previous.expr
        self._unsolved = {name for name, value in loop.values.items() if isinstance(value, Opaque)}
        # `counts[key] += 1` reads every counter, though on each path only the one that it writes.
        others = {name for name in loop.values if name.startswith(PREVIOUS)} - {previous.expr.name}
        self._updated = on_path(updated, True, others)
        if previous.kind == "bool" and not previous.nullable:
            was_true, is_true = current().guard_of(previous), guard_where(self._updated)
            is_cleared, is_set = negate(simplify(is_true, was_true)), simplify(is_true, negate(was_true))
            if both(is_cleared, is_set) is False:
                self._updated = case_of(is_set, TRUE, case_of(is_cleared, FALSE, previous.expr))

    def fold(self) -> Fold:
        """That of a sum, an extreme or the last assignment. Raises `NoSuchForm`."""
        for form in (self._sum, self._extreme):
            with suppress(NoSuchForm):
                return form()
        return self._last()

    def is_written(self, over: Over) -> Col:
        """Whether any of some iterations changes the value. Call it once `previous` has its values."""
        marks = self._by_case(self._updated, NULL, lambda _: literal(1))
        return arithmetic.compare(
            ">", reduced("count", over, bind(self._loop, Col(marks, "int"))), c.constant(0)
        )

    def _reads(self, expr: Expr) -> bool:
        return bool(correlation.parameters_in({self._previous.name}, [expr]))

    def _per_row(self, expr: Expr, like: Col) -> Col:
        if correlation.parameters_in(self._unsolved, [expr]):
            raise NoSuchForm
        return bind(self._loop, replace(like, expr=expr))

    def _by_case(self, expr: Expr, unchanged: Expr, term: Callable[[Expr], Expr]) -> Expr:
        """The same `case`, with a term for each branch that changes the value."""
        if not self._reads(expr):
            return term(expr)
        if branch := first_branch(expr):
            return shared(
                call("case", branch[0], *(self._by_case(side, unchanged, term) for side in branch[1:]))
            )
        match inline(expr):
            case Call(function="checked", args=(condition, value)):
                return call("checked", condition, self._by_case(value, unchanged, term))
        return unchanged if expr == self._previous else term(expr)

    def _sum(self) -> Fold:
        @cache
        def increment(expr: Expr) -> Expr:
            match inline(expr):
                case Call(function="+", args=(left, right)) if self._reads(right) and not self._reads(left):
                    return increment(call("+", right, left))
                case Call(function="+" | "-" as sign, args=(left, right)):
                    earlier = self._by_case(left, ZERO, increment)
                    return right if (earlier, sign) == (ZERO, "+") else call(sign, earlier, right)
            raise NoSuchForm

        if self._like.kind not in ("int", "float"):
            raise NoSuchForm
        terms = self._per_row(self._by_case(self._updated, ZERO, increment), self._like)

        def fold(over: Over, initial: Col) -> Col:
            total = reduced("sum", over, terms, skipna=False)
            return total if initial.expr == ZERO else arithmetic.add(initial, total)

        return fold

    def _own_tests(self, expr: Expr) -> Iterator[Test]:
        if self._reads(expr) and (branch := first_branch(expr)):
            yield from (test for test in tests_in(guard_where(branch[0])) if self._reads(test.col.expr))
            for side in branch[1:]:
                yield from self._own_tests(side)

    def _extreme(self) -> Fold:
        test = next(self._own_tests(self._updated), None)
        match test and as_condition(inline(test.col.expr)):
            case Call(function="<" | "<=" | ">" | ">=" as sign, args=args) if test and self._previous in args:
                is_flipped = args[0] == self._previous
                value, is_max = args[is_flipped], (">" in sign) != is_flipped
            case _:
                raise NoSuchForm

        def candidate(expr: Expr) -> Expr:
            if expr != value:
                raise NoSuchForm
            return expr

        wins, loses = (
            on_path(self._updated, test.decide(it, not it), [self._previous.name]) for it in (True, False)
        )
        if loses != self._previous:
            raise NoSuchForm
        candidates = self._per_row(self._by_case(wins, NULL, candidate), replace(self._like, nullable=True))

        def fold(over: Over, initial: Col) -> Col:
            best = reduced("max" if is_max else "min", over, candidates)
            return c.case([(arithmetic.compare(">" if is_max else "<", best, initial), best)], initial)

        return fold

    def _last(self) -> Fold:
        assigned: dict[Expr, Expr] = {}
        written = self._by_case(self._updated, NULL, lambda expr: assigned.setdefault(expr, expr))
        values = self._per_row(written, replace(self._like, nullable=True))
        # `last` would skip a null that was assigned.
        nulls = self._by_case(
            self._updated, NULL, lambda expr: c.number(c.is_null(replace(self._like, expr=expr))).expr
        )
        were_null = self._per_row(nulls, Col(NULL, "int"))

        def fold(over: Over, initial: Col) -> Col:
            match [*assigned]:
                case []:
                    return initial
                case [Literal() as constant]:
                    last = replace(self._like, expr=constant)
                case _:
                    last = reduced("last", over, values)
                    if self._like.nullable:
                        is_value = arithmetic.compare("=", reduced("last", over, were_null), c.constant(0))
                        last = c.case([(is_value, last)], c.constant(None))
            return c.case(
                [(arithmetic.compare(">", reduced("count", over, were_null), c.constant(0)), last)], initial
            )

        return fold
