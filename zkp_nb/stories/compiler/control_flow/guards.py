"""Path conditions, as binary decision diagrams over tests of the data.

Equal conditions are one object, so the sides of a branch add up to the path before it, and a repeated test is decided.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field
from functools import reduce
from typing import Final, TypeAlias

from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col

MAX_NODES: Final = 20_000
"""Of one test. A diagram can double with each further test."""


class TooManyPaths(BaseException):
    """Ends a run. Neither the script nor a stand-in may catch it."""


@dataclass(eq=False)
class Test:
    """A truth value of the data that is never null.

    Attributes:
        order: earlier tests are nearer to the root.
        is_failure: it stands for an exception in code that is not compiled.
    """

    order: int
    col: Col
    is_unknown: bool = False
    is_failure: bool = False
    nodes: dict[tuple[Guard, Guard], Decision] = field(default_factory=dict, repr=False)
    results: dict[tuple[Guard, ...], Guard] = field(default_factory=dict, repr=False)

    def decide(self, then: Guard = True, otherwise: Guard = False) -> Guard:
        """The guard that branches on this test. Its sides have only later tests."""
        if then is otherwise:
            return then
        if len(self.nodes) > MAX_NODES:
            raise TooManyPaths
        return self.nodes.setdefault((then, otherwise), Decision(self, then, otherwise))


@dataclass(eq=False, repr=False)
class Decision:
    """An inner node."""

    test: Test
    then: Guard
    otherwise: Guard
    col: Col | None = None


Guard: TypeAlias = Decision | bool


def select(condition: Guard, then: Guard, otherwise: Guard) -> Guard:
    """`then if condition else otherwise`."""
    if isinstance(condition, bool) or then is otherwise:
        return then if condition else otherwise
    key = condition, then, otherwise
    test = _first_test(key)
    if key not in test.results:
        sides = (select(*(_given(guard, test, answer) for guard in key)) for answer in (True, False))
        test.results[key] = test.decide(*sides)
    return test.results[key]


def both(left: Guard, right: Guard) -> Guard:
    """The conjunction."""
    return select(left, right, False)


def any_of(guards: Iterable[Guard]) -> Guard:
    """The disjunction."""
    none: Guard = False
    return reduce(lambda left, right: select(left, True, right), guards, none)


def negate(guard: Guard) -> Guard:
    """The negation."""
    return select(guard, False, True)


def simplify(guard: Guard, known: Guard) -> Guard:
    """A smaller guard that equals this one where `known` holds: Coudert and Madre's `restrict`."""
    if isinstance(guard, bool) or isinstance(known, bool):
        return guard
    key = guard, known
    test = _first_test(key)
    if key not in test.results:
        sides = [[_given(part, test, answer) for part in key] for answer in (True, False)]
        if guard.test is not test:
            sides = [[guard, any_of(side[1] for side in sides)]]
        results = [simplify(*side) for side in sides if side[1] is not False]
        test.results[key] = test.decide(results[0], results[-1])
    return test.results[key]


def tests_in(guard: Guard) -> Iterator[Test]:
    """The tests that it depends on, perhaps repeatedly."""
    pending, seen = [guard], set[Guard]()
    while pending:
        if isinstance(node := pending.pop(), Decision) and node not in seen:
            seen.add(node)
            pending += node.then, node.otherwise
            yield node.test


def without(guard: Guard, is_dropped: Callable[[Test], bool]) -> Guard:
    """Whether it holds for some outcome of the dropped tests."""
    for test in {*filter(is_dropped, tests_in(guard))}:
        guard = any_of(simplify(guard, test.decide(answer, not answer)) for answer in (True, False))
    return guard


def without_failures(guard: Guard) -> Guard:
    """The guard, given that code which is not compiled raises no exception."""
    for test in {test for test in tests_in(guard) if test.is_failure}:
        guard = simplify(guard, test.decide(False, True))
    return guard


def column_of(guard: Guard) -> Col:
    """The guard as an expression."""
    if isinstance(guard, bool):
        return c.constant(guard)
    if guard.col is None:
        test, then, otherwise = guard.test.col, guard.then, guard.otherwise
        if isinstance(then, bool) and not (then and otherwise is False):
            test, then, otherwise = c.negated(test), otherwise, then
        if otherwise is False:
            col = c.logic("and", [test, column_of(then)])
        elif otherwise is True:
            col = c.logic("or", [c.negated(test), column_of(then)])
        else:
            col = c.case([(test, column_of(then))], column_of(otherwise))
        guard.col = c.once(col)
    return guard.col


def _first_test(guards: Iterable[Guard]) -> Test:
    return min((guard.test for guard in guards if isinstance(guard, Decision)), key=lambda test: test.order)


def _given(guard: Guard, test: Test, answer: bool) -> Guard:
    if isinstance(guard, Decision) and guard.test is test:
        return guard.then if answer else guard.otherwise
    return guard
