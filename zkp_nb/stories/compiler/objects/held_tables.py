"""Remembers the tables in containers whose contents are unknown.

    tables[unknown] = df
    tables["a"]["pay"] = 0      # may change `df`

Whatever is taken from such a container inherits its problems, so these tell which tables a value may be.
"""

from __future__ import annotations

from typing import NamedTuple

from zkp_nb.frontends.pandas.table import Table
from zkp_nb.frontends.symbolic import Unknown
from zkp_nb.stories.compiler.compilation import Problem
from zkp_nb.stories.compiler.doubts import HELD_TABLE
from zkp_nb.stories.compiler.objects.values import Foreign, is_constant, parts_of, unknowns_in
from zkp_nb.stories.compiler.session import current


class Holding(NamedTuple):
    """Tables that were put into a container, with the problems that make it unknown."""

    container: object
    problems: frozenset[Problem]
    tables: list[Table]


class StoredSeries(NamedTuple):
    """After `container[key] = series`. A frame would copy it, so only a change through that key is in doubt."""

    container: object
    key: object
    series: Table


def link_stored_series(item: Foreign, container: object, key: object) -> None:
    """Lets a change of `container[key]` reach the series that were stored there."""
    series = [
        stored.series
        for stored in current().links.stored_series
        if stored.container is container and _is_same_key(stored.key, key)
    ]
    if series:
        # It has a problem of its own, which other items of the container do not inherit.
        link = current().unknown("This item may be a series that has another name too.", HELD_TABLE.rewrite)
        hold(link, link, series)
        item.aliases = [*item.aliases, link]


def _is_same_key(first: object, second: object) -> bool:
    return first is second or (is_constant([first, second]) and repr(first) == repr(second))


def hold(container: object, unknown: Unknown, contents: object, *, may_be_frame: bool = False) -> None:
    """Notes what a container holds. One that `may_be_frame` is taken to copy a series, as a new column."""
    tables = [part for part in parts_of(contents) if isinstance(part, Table)]
    tables = [table for table in tables if table.dimensions == 2 or not may_be_frame]
    tables += (table for inner in unknowns_in(contents) for table in tables_behind(inner))
    if tables:
        current().links.holdings.append(Holding(container, _problems_of(unknown), tables))


def is_container(value: object) -> bool:
    """Whether tables were put into this very object."""
    return any(holding.container is value for holding in current().links.holdings)


def tables_behind(unknown: Unknown) -> list[Table]:
    """The tables that it may be or hold, unless they have become unknown."""
    holdings = (holding for holding in current().links.holdings if holding.problems <= _problems_of(unknown))
    tables = {id(table): table for holding in holdings for table in holding.tables}
    return [table for table in tables.values() if isinstance(table, Table)]


def _problems_of(unknown: Unknown) -> frozenset[Problem]:
    session = current()
    return frozenset(session.causes[session.reason(unknown.reason)])
