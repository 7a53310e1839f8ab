"""Turns the update of a scalar in a loop over the data into an aggregate."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import Final

from zkp_nb.formats.plan.expressions import NULL, TRUE, Call, Column, Expr, Literal, Unsupported, call
from zkp_nb.frontends.pandas import arithmetic
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.reductions import Over, reduced
from zkp_nb.frontends.relations import correlation, deferred
from zkp_nb.frontends.relations.rows import FALSE, as_condition
from zkp_nb.frontends.symbolic import literal
from zkp_nb.methods.compiler.records import bind
from zkp_nb.methods.compiler.values import Loop

_ZERO: Final = literal(0)


class _NoSuchForm(Exception):
    pass


def inline(expr: Expr) -> Expr:
    """The definition of a column that only names an expression."""
    definition = deferred.definitions_in([expr]).get(expr.name) if isinstance(expr, Column) else None
    return inline(definition.expr) if isinstance(definition, deferred.Computed) else expr


class Update:
    """What one iteration makes of a value.

    Args:
        previous: the parameter for its value before the iteration.
    """

    def __init__(self, loop: Loop, previous: Col, updated: Col) -> None:
        assert isinstance(previous.expr, Column)
        self._loop, self._previous, self._updated = loop, previous.expr, updated

    def final_value(self, over: Over, initial: Col) -> Col | None:
        """The value after the iterations in `over`, for a sum, an extreme or the last assignment. Otherwise None."""
        for form in (self._sum, self._minimum, self._maximum, self._last):
            try:
                return form(over, initial)
            except (_NoSuchForm, Unsupported):
                continue
        return None

    def _reads(self, *exprs: Expr) -> bool:
        return bool(correlation.parameters_in({self._previous.name}, exprs))

    def _per_row(self, expr: Expr, *, nullable: bool) -> Col:
        return bind(self._loop, replace(self._updated, expr=expr, nullable=nullable))

    def _by_case(self, expr: Expr, unchanged: Expr, term: Callable[[Expr], Expr]) -> Expr:
        """The same `case`, with a term for each branch that changes the value."""
        match inline(expr):
            case Column() as column if column == self._previous:
                return unchanged
            case Call(function="case", args=args) if not self._reads(*args[:-1:2]):
                values = [self._by_case(value, unchanged, term) for value in (*args[1::2], args[-1])]
                return call(
                    "case",
                    *(it for pair in zip(args[:-1:2], values, strict=False) for it in pair),
                    values[-1],
                )
            case Call(function="and" | "or" as function, args=args) if sum(map(self._reads, args)) == 1:
                *others, own = sorted(args, key=self._reads)
                test = call(function, *others) if len(others) > 1 else others[0]
                sides = (TRUE, own) if function == "or" else (own, FALSE)
                return self._by_case(call("case", test, *sides), unchanged, term)
        return term(inline(expr))

    def _sum(self, over: Over, initial: Col) -> Col:
        def increment(expr: Expr) -> Expr:
            match expr:
                case Call(function="+", args=(left, right)) if self._reads(right) and not self._reads(left):
                    return increment(call("+", right, left))
                case Call(function="+" | "-" as sign, args=(left, right)) if not self._reads(right):
                    earlier = self._by_case(left, _ZERO, increment)
                    return right if (earlier, sign) == (_ZERO, "+") else call(sign, earlier, right)
            raise _NoSuchForm

        if self._updated.kind not in ("int", "float"):
            raise _NoSuchForm
        terms = self._per_row(
            self._by_case(self._updated.expr, _ZERO, increment), nullable=self._updated.nullable
        )
        total = reduced("sum", over, terms, skipna=False)
        return total if initial.expr == _ZERO else arithmetic.add(initial, total)

    def _minimum(self, over: Over, initial: Col) -> Col:
        return self._extreme("<", ">", over, initial)

    def _maximum(self, over: Over, initial: Col) -> Col:
        return self._extreme(">", "<", over, initial)

    def _extreme(self, beats: str, is_beaten_by: str, over: Over, initial: Col) -> Col:
        previous = self._previous

        def candidate(expr: Expr) -> Expr:
            match expr:
                case Call(function="case", args=(test, value, kept)) if kept == previous and not self._reads(
                    value
                ):
                    forms = [(beats, value, previous), (is_beaten_by, previous, value)]
                    if as_condition(inline(test)) in [
                        call(it + end, *args) for it, *args in forms for end in ("", "=")
                    ]:
                        return value
            raise _NoSuchForm

        candidates = self._per_row(self._by_case(self._updated.expr, NULL, candidate), nullable=True)
        best = reduced("max" if beats == ">" else "min", over, candidates)
        return c.case([(arithmetic.compare(beats, best, initial), best)], initial)

    def _last(self, over: Over, initial: Col) -> Col:
        assigned: set[Expr] = set()

        def value(expr: Expr) -> Expr:
            if self._reads(expr):
                raise _NoSuchForm
            assigned.add(expr)
            return expr

        values = self._per_row(self._by_case(self._updated.expr, NULL, value), nullable=True)
        if self._updated.nullable:  # `last` would skip a null that was assigned.
            raise _NoSuchForm
        match [*assigned]:
            case [Literal() as constant]:
                is_set = reduced("any", over, c.not_null(values))
                return c.case([(is_set, replace(self._updated, expr=constant))], initial)
        return c.filled(reduced("last", over, values), initial)
