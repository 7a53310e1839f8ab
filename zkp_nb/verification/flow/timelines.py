"""Tells values of earlier rows from those of later rows.

A *timeline* is the order in which a window reads rows, if a key is proven to make it strict. A *reach* is how many
rows ahead a value reads in it:

    cost                                0 to 0
    cost.shift(-1)                      1 to 1
    cost.shift(1).rolling(3).mean()     -3 to -1
"""

from __future__ import annotations

from collections.abc import Collection, Sequence, Set
from dataclasses import dataclass
from math import inf
from typing import Final, NamedTuple

from zkp_nb.circuits.plans.circuit import Repetition
from zkp_nb.verification.flow.joins import carriers_of
from zkp_nb.verification.flow.relations import Relations
from zkp_nb.verification.flow.row_sets import are_disjoint, places_tested, places_where
from zkp_nb.verification.flow.symbols import Kind, Rows, Symbol, value_parts, walk, window_of

_DIRECTIONS: Final = (Kind.DESCENDING, Kind.NULLS_FIRST)


class Reach(NamedTuple):
    """The first and the last row that a value reads, counted from its own.

    Attributes:
        windows: those by which it reads other rows.
    """

    first: float = 0
    last: float = 0
    windows: frozenset[Symbol] = frozenset()

    @property
    def sides(self) -> Reach:
        """What remains true if the rows are counted after another filter, or in other groups."""
        return self._replace(
            first=min(self.first, 1) if self.first >= 0 else -inf,
            last=max(self.last, -1) if self.last <= 0 else inf,
        )


ANYWHERE: Final = Reach(-inf, inf)


def order_of(window: Symbol) -> tuple[Symbol, ...]:
    """Returns the keys by which a `STATISTIC` or a `NUMBER` takes its rows."""
    keys = window.args if window.kind == Kind.NUMBER else window.args[2].args
    if window.kind != Kind.NUMBER and window_of(window).span:
        keys = keys[:-1]
    return tuple(key for key in keys if key.kind != Kind.TIE)


def _groups_of(window: Symbol) -> tuple[Symbol, ...]:
    return () if window.kind == Kind.NUMBER else window.args[1].args


def window_reach(window: Symbol) -> Reach:
    """Returns the rows whose values a symbol reads, without regard to what those values read."""
    if window.kind not in (Kind.STATISTIC, Kind.NUMBER) or not order_of(window):
        return ANYWHERE
    if window.kind == Kind.NUMBER or window.name == "row_number":
        return Reach(-inf, 0, frozenset({window}))
    settings = window_of(window)
    if window.name == "lag":
        return Reach(-settings.offset, -settings.offset, frozenset({window}))
    before, after = settings.frame
    return Reach(-inf if before is None else -before, inf if after is None else after, frozenset({window}))


def reach_of(value: Symbol, columns: Set[Symbol], influenced: Set[Symbol]) -> Reach:
    """Returns the rows in which a value reads some columns of its own source.

    Args:
        influenced: all of its parts that these columns can influence, and the value itself.
    """
    reaches: dict[Symbol, Reach] = {}
    for part in walk([value], value_parts):
        if part not in influenced:
            continue
        operands = [reaches[operand] for operand in value_parts(part) if operand in reaches]
        chooses_rows = any(other in influenced for other in part.parts[len(value_parts(part)) :])
        if part in columns:
            reaches[part] = Reach()
        elif chooses_rows or not operands:
            reaches[part] = ANYWHERE
        elif part.kind == Kind.STATISTIC:
            reaches[part] = _followed_by(operands[0], window_reach(part))
        elif part.kind in (Kind.TOTAL, Kind.STACKED):
            reaches[part] = Reach() if {*operands} == {Reach()} else ANYWHERE
        elif part.kind == Kind.ROUNDED or not isinstance(part.kind, Kind):
            reaches[part] = _hull(operands)
        else:  # A row may share a joined value with the row before.
            reaches[part] = ANYWHERE
    return reaches[value]


def _count_alike(windows: Collection[Symbol]) -> bool:
    return len({(window.rows, _groups_of(window)) for window in windows}) <= 1


def _followed_by(inner: Reach, outer: Reach) -> Reach:
    windows = inner.windows | outer.windows
    if not _count_alike(windows):
        inner, outer = inner.sides, outer.sides
    return Reach(inner.first + outer.first, inner.last + outer.last, windows)


def _hull(reaches: Sequence[Reach]) -> Reach:
    windows = frozenset[Symbol]().union(*(reach.windows for reach in reaches))
    return Reach(min(reach.first for reach in reaches), max(reach.last for reach in reaches), windows)


def bare_key(key: Symbol) -> Symbol:
    """Returns the value of a sort key, without its direction."""
    while key.kind in _DIRECTIONS:
        key = key.args[0]
    return key


def is_descending(key: Symbol) -> bool:
    """Returns whether a sort key puts the largest value first."""
    return Kind.DESCENDING in (key.kind, *(arg.kind for arg in key.args if key.kind == Kind.NULLS_FIRST))


@dataclass(frozen=True)
class Timeline:
    """The order in which some windows read their rows.

    Attributes:
        groups: the keys within which all of them stay.
    """

    order: tuple[Symbol, ...]
    groups: frozenset[Symbol]
    rows: frozenset[Rows]

    @classmethod
    def of(cls, windows: Collection[Symbol]) -> Timeline | None:
        """Returns the order of some windows, or None unless they have the same."""
        orders = {order_of(window) for window in windows}
        if len(orders) != 1:
            return None
        groups = frozenset.intersection(*(frozenset(_groups_of(window)) for window in windows))
        return cls(orders.pop(), groups, frozenset(window.rows for window in windows if window.rows))

    @property
    def keys(self) -> tuple[Symbol, ...]:
        """Its sort keys, up to the position in a source that decides any ties."""
        return _up_to_position(self.order)

    def is_strict(self, relations: Relations) -> bool:
        """Returns whether no two rows agree in its keys, and none is a copy of another."""
        keys = {*map(bare_key, self.keys), *self.groups}
        return all(carriers_of(rows, relations) and _are_unique(keys, rows, relations) for rows in self.rows)

    def precedes(self, early: Rows, late: Rows, relations: Relations) -> bool:
        """Returns whether, within each group, all rows of `early` are shown to come before all of `late`."""
        if early.links != late.links or {rows.unit for rows in (late, *self.rows)} != {early.unit}:
            return False
        return self._precedes_by_number(early, late, relations) or self._precedes_by_key(early, late)

    def _precedes_by_number(self, early: Rows, late: Rows, relations: Relations) -> bool:
        count = max(relations.records[table].n_rows for table in relations.tables)
        for number in filter(None, map(places_tested, early.conditions)):
            order = order_of(number) if number.kind == Kind.NUMBER else (number,)
            if _up_to_position(order) == self.keys:
                first, second = (_places_of(rows, number, count) for rows in (early, late))
                if first.bit_length() < (second & -second).bit_length():
                    return True
        return False

    def _precedes_by_key(self, early: Rows, late: Rows) -> bool:
        """Missing keys come last, so only the early rows need a bound."""
        key = next((key for key in self.order if bare_key(key) not in self.groups), None)
        if key is None or key.kind == Kind.NULLS_FIRST:
            return False
        comparisons = (">", ">=") if is_descending(key) else ("<", "<=")
        bounds = (
            test
            for test in early.conditions
            if test.kind in comparisons and test.args[0] == bare_key(key) and test.args[1].literal
        )
        return any(are_disjoint(Rows(early.unit, early.links, frozenset({test})), late) for test in bounds)


def _up_to_position(order: tuple[Symbol, ...]) -> tuple[Symbol, ...]:
    kinds = [bare_key(key).kind for key in order]
    return order[: kinds.index(Kind.POSITION) + 1] if Kind.POSITION in kinds else order


def _are_unique(keys: Set[Symbol], rows: Rows, relations: Relations) -> bool:
    unit, parts = rows.unit, walk(keys, value_parts)
    if any(part.kind in ("shuffled", Kind.NUMBER, Kind.CHOSEN, Kind.PICKED, Kind.UNPROVEN) for part in parts):
        return False  # That is no order of the data.
    if Symbol(Kind.POSITION, rows=Rows(unit)) in keys:
        return all(relations.repetition(link) is Repetition.RIGHT for link in rows.links)
    is_grouping = unit.kind == Kind.GROUPS and not rows.links
    if is_grouping and all(Symbol(Kind.GROUP_KEY, (key, unit)) in keys for key in unit.args):
        return True
    return relations.is_unique(keys, rows)


def _places_of(rows: Rows, number: Symbol, count: int) -> int:
    """The values of a row number that these rows may have, as the bits of a mask."""
    places = (1 << count) - 1
    for condition in rows.conditions:
        if places_tested(condition) == number:
            places &= places_where(condition, count)
    return places
