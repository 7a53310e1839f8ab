"""Which rows of the sources a joined table may repeat, and by which joins it has their values."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Final, NamedTuple

from zkp_nb.circuits.plans.circuit import Repetition
from zkp_nb.verification.flow.operators import join_keys
from zkp_nb.verification.flow.relations import Relations
from zkp_nb.verification.flow.row_sets import made_of, may_repeat, own_sources
from zkp_nb.verification.flow.symbols import SINGLE, Kind, Rows, Symbol, formula_text, value_parts, walk

_MAX_ROUTES: Final = 300
"""Limits the work that a sender can cause."""


def carriers_of(rows: Rows, relations: Relations) -> set[Symbol] | None:
    """Returns sources among which one has a row of its own for each of these rows; None if that is not shown.

    A lookup repeats only rows of the table that is looked up, so the other table carries the result. If the proof
    does not tell which side was looked up, both are returned.
    """
    if may_repeat(rows):
        return None
    carriers = own_sources(rows)
    for link in (link for inner in made_of(rows) for link in inner.links):
        repetition = relations.repetition(link)
        if repetition is Repetition.BOTH_SIDES or link.rows is None:
            return None
        if repetition is Repetition.ONE_SIDE:
            carriers |= own_sources(link.rows)
    return carriers


class Route(NamedTuple):
    """A way by which rows have values of a source.

    Attributes:
        links: the joins from a row to its partner in the source; none for its own values.
        branches: the rows that take it, as the number of their branch in each union.
    """

    source: Symbol
    links: tuple[Symbol, ...] = ()
    branches: frozenset[tuple[Symbol, int]] = frozenset()

    @property
    def is_grouped(self) -> bool:
        """Whether it leads to a group of rows."""
        return any(link.rows and link.rows.unit.kind == Kind.GROUPS for link in self.links)

    @property
    def keys(self) -> tuple[str, ...]:
        """The condition of each link, in words that name no table."""
        return tuple(map(_keys_text, self.links))

    def shares_rows_with(self, other: Route) -> bool:
        """Returns whether a row may take both."""
        numbers = dict(self.branches)
        return all(numbers.get(union, number) == number for union, number in other.branches)


def routes_of(values: Iterable[Symbol], relations: Relations) -> set[Route] | None:
    """Returns the ways by which some values come from the sources; None if there are too many to compare."""
    values = [*values]
    routes: dict[Symbol, set[Route]] = {}
    for value in walk(values, value_parts):
        routes[value] = _routes_into(value, routes, relations)
        if len(routes[value]) > _MAX_ROUTES:
            return None
    all_routes = {route for value in values for route in routes[value]}
    return all_routes if len(all_routes) <= _MAX_ROUTES else None


def _routes_into(value: Symbol, routes: Mapping[Symbol, set[Route]], relations: Relations) -> set[Route]:
    match value:
        case Symbol(Kind.COLUMN, rows=Rows() as rows):
            return {Route(rows.unit)}
        case Symbol(Kind.STATISTIC) if value.name != "lag":
            return set()
        case Symbol(Kind.JOINED, (looked_up, link)):
            if relations.repetition(link) is Repetition.RIGHT:
                # With at most one partner, the joins before it do not matter.
                link = Symbol(Kind.LINK, link.args[:1], SINGLE, link.rows)
            return {Route(route.source, (link, *route.links)) for route in routes[looked_up]}
        case Symbol(Kind.STACKED, rows=Rows() as rows):
            return {
                route._replace(branches=route.branches | {(rows.unit, number)})
                for number, branch in enumerate(value.args)
                for route in routes[branch]
            }
    return {route for part in value_parts(value) for route in routes[part]}


def _keys_text(link: Symbol) -> str:
    equalities = []
    for pair in join_keys(link.args[0]):
        sides = dict.fromkeys(formula_text(key) or "…" for key in pair) if pair else ["…"]
        equalities.append(" = ".join(sides))
    return ", ".join(sorted(equalities))
