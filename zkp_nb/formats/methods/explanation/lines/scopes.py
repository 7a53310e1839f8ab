"""The rows and groups that a plain statistic takes, and the parts of a plain formula."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Sequence
from typing import NamedTuple

from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.methods.explanation.rewrites import operands_of


class Listing(NamedTuple):
    """Only the groups with these values of a key are shown."""

    key: t.Value
    values: tuple[t.Value, ...]


class Ranking(NamedTuple):
    """Only the first groups in an order are shown."""

    order: t.OrderKey
    limit: int


class Scope(NamedTuple):
    """The rows of a table that pass some tests, in groups if there are keys.

    Attributes:
        table: None for a single row that reads no table.
        choices: what selects among the groups, in order. A value is a test of their figures.
        joined: for groups that come from a join of groupings, the tests of each grouping.
        shortenings: the filters that only shorten a long table for display.
    """

    table: t.Rows | None
    tests: tuple[t.Value, ...] = ()
    keys: tuple[t.Value, ...] = ()
    choices: tuple[t.Value | Listing | Ranking, ...] = ()
    joined: frozenset[frozenset[t.Value]] = frozenset()
    shortenings: tuple[t.Filtered, ...] = ()

    def with_tests(self, tests: Iterable[t.Value]) -> Scope:
        """The scope with further tests. A test loses its exception for a missing value that no row has any more."""
        known = dict.fromkeys(self.tests)
        for test in tests:
            known[_without_exception(test, known)] = None
        return self._replace(tests=tuple(known))


def _without_exception(test: t.Value, known: Collection[t.Value]) -> t.Value:
    match test:
        case t.Apply("or", (main, t.Apply("is_null") as exception)) if t.Apply("not", (exception,)) in known:
            return main
    return test


def conjuncts(test: t.Value) -> tuple[t.Value, ...]:
    """The tests that must all hold; none for true."""
    return () if test is t.TRUE else operands_of("and", test)


def operands_in(value: t.Value, ends: Collection[t.Value] = ()) -> list[t.Value]:
    """What a formula is computed from: its constants, columns and statistics, and those of `ends` that it has."""
    pending = [value]
    seen = {value}
    operands = []
    for part in pending:
        t.charge(1 + len(part.children))
        if isinstance(part, t.Apply) and part not in ends:
            pending += (arg for arg in dict.fromkeys(part.args) if arg not in seen)
            seen.update(part.args)
        else:
            operands.append(part)
    return operands


def statistics_in(value: t.Value, keys: Collection[t.Value] = ()) -> list[t.Statistic]:
    """The outermost statistics in a formula, other than those inside a key."""
    return [part for part in operands_in(value, keys) if isinstance(part, t.Statistic) and part not in keys]


def depends_only_on(value: t.Value, keys: Collection[t.Value]) -> bool:
    """Whether a value follows from these keys."""
    return all(part in keys or isinstance(part, t.Constant) for part in operands_in(value, keys))


def with_operands(value: t.Value, change: Callable[[t.Value], t.Value | None]) -> t.Value:
    """A formula with some parts replaced, the largest first. `change` gives None for those that stay."""
    t.charge(1 + len(value.children))
    if changed := change(value):
        return changed
    if isinstance(value, t.Apply):
        return t.Apply(value.function, tuple(with_operands(arg, change) for arg in value.args))
    return value


def are_distinct(terms: Sequence[t.Term]) -> bool:
    """Whether no term occurs twice."""
    return len(set(terms)) == len(terms)


def sources_of(table: t.Rows | None) -> list[t.Source]:
    """The sources of a plain table."""
    if isinstance(table, t.Joined):
        return [source for side in table.parent.sides for source in sources_of(side)]
    parts = table.parts if isinstance(table, t.Stack) else [table]
    return [part for part in parts if isinstance(part, t.Source)]


def scope_of(measure: t.Statistic) -> Scope:
    """The rows that a plain statistic takes."""
    if isinstance(measure.rows, t.Groups) and isinstance(measure.rows.members, t.Filtered):
        members = measure.rows.members
        return Scope(members.parent, conjuncts(members.test), measure.partition)
    return Scope(measure.rows, conjuncts(measure.where), measure.partition)


def main_table(table: t.Rows | None) -> t.Rows | None:
    """The source or the stack to which any other sources are joined."""
    return main_table(table.parent.sides[0]) if isinstance(table, t.Joined) else table
