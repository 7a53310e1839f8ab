"""Which columns of the sources, and which other rows, can have influenced a value or the choice of rows."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence, Set
from typing import Final, NamedTuple

from zkp_nb.circuits.statement import Records
from zkp_nb.formats.plan.generators import class_ranges
from zkp_nb.verification.flow.lookups import lookups_in
from zkp_nb.verification.flow.row_sets import (
    is_keyed,
    own_sources,
    places_tested,
    places_where,
    shuffle_of,
)
from zkp_nb.verification.flow.symbols import ONE, Kind, Rows, Symbol, value_parts, walk

_ORDERS: Final = (Kind.POSITION, Kind.CHOSEN, Kind.TIE, "shuffled")


def missing_value_test(condition: Symbol) -> Symbol | None:
    """Returns the value whose nulls a condition drops, if it does nothing else."""
    match condition:
        case Symbol("not", (Symbol("is_null", (value,)),)):
            return value
    return None


def duplicate_keys(condition: Symbol) -> Sequence[Symbol]:
    """Returns the keys of which a condition keeps only the first row, if that is what it does."""
    match condition:
        case Symbol("=", (Symbol(Kind.STATISTIC, (_, keys, _), "row_number"), first)) if first == ONE:
            return keys.args
    return ()


class Strata(NamedTuple):
    """The classes of a stratified shuffle, and the order of the rows within each."""

    classes: Symbol
    order: Sequence[Symbol]
    rows: Rows


def strata_of(place: Symbol) -> Strata | None:
    """Returns the strata of a shuffle, if it has the form that scikit-learn's stratified splits are proven in."""
    match place:
        case Symbol(
            "shuffled",
            (
                Symbol(Kind.NUMBER, (classes, *order), _, Rows() as rows),
                *_,
                Symbol(Kind.STATISTIC, (_, Symbol(_, ()), Symbol(_, (rank_key,))), "rank") as rank,
            ),
        ) if rank.rows == rows and rank_key == Symbol(
            Kind.NULLS_FIRST, (Symbol(Kind.DESCENDING, (classes,)),)
        ):
            return Strata(classes, order, rows)
    return None


def _takes_whole_parts(place: Symbol, conditions: Iterable[Symbol]) -> bool:
    """Whether these keep whole parts or folds of a stratified shuffle. Other places may hold just one class."""
    shuffle = shuffle_of(place)
    kept = (1 << shuffle.rows) - 1
    for condition in conditions:
        kept &= places_where(condition, shuffle.rows)
    folds = [len(range(fold, shuffle.rows, shuffle.folds)) for fold in range(shuffle.folds)]
    masks = (
        ((1 << len(part)) - 1) << part.start for part in class_ranges(folds or [shuffle.test, shuffle.train])
    )
    return all(kept & mask in (0, mask) for mask in masks)


class Influence:
    """Follows what values depend on, apart from three uses of a column that favour none of its values.

    Those are dropping rows in which it is missing, dropping rows that are equal in all columns of their source, and
    stratifying a split by it.
    """

    def __init__(self, records: Records) -> None:
        self._records = records

    def on(self, symbols: Iterable[Symbol]) -> set[Symbol]:
        """Returns some symbols, and all that can influence them."""
        return {*walk(symbols, self._parts_of)}

    def on_order(self, order: Iterable[Symbol]) -> set[Symbol]:
        """Returns all that can influence an order."""
        return self.on(self._order_parts(order))

    def columns_reached(self, columns: Mapping[str, Symbol], causes: Set[Symbol]) -> list[str]:
        """Returns the names of the columns that any of the causes can influence."""
        reached = {*causes}
        for symbol in walk(columns.values(), self._parts_of):
            if not reached.isdisjoint(self._parts_of(symbol)):
                reached.add(symbol)
        return [name for name, value in columns.items() if value in reached]

    def _parts_of(self, symbol: Symbol) -> Iterable[Symbol]:
        if symbol.kind == Kind.ROWS and symbol.rows:
            return (symbol.rows.unit, *symbol.rows.links, *self._condition_parts(symbol.rows))
        return symbol.parts

    def _condition_parts(self, rows: Rows) -> Iterator[Symbol]:
        by_place: dict[Symbol, list[Symbol]] = {}
        for condition in rows.conditions:
            place = places_tested(condition)
            if place and place.kind == "shuffled":
                by_place.setdefault(place, []).append(condition)
            elif not self._is_neutral(condition):
                yield condition
            elif duplicate_keys(condition):
                window = condition.args[0]
                yield from window.parts[2:]  # its order and its rows
            else:
                # A joined value is also missing wherever the right side lacks a row.
                yield from (lookup.args[1] for lookup in lookups_in([condition]))
        for place, conditions in by_place.items():
            strata = strata_of(place)
            if strata is None:
                yield from self._order_parts([place])
            elif _takes_whole_parts(place, conditions):
                yield from self._order_parts(strata.order)
                yield strata.rows.symbol
            else:
                yield place

    def _is_neutral(self, condition: Symbol) -> bool:
        if value := missing_value_test(condition):
            while value.kind == Kind.JOINED and is_keyed(value.args[1]):
                value = value.args[0]
            return value.kind == Kind.COLUMN
        keys = {*duplicate_keys(condition)}
        for source in {key.rows for key in keys if key.kind == Kind.COLUMN and key.rows}:
            width = len(self._records[source.unit.table].data_columns)
            if sum(key.kind == Kind.COLUMN and key.rows == source for key in keys) == width:
                return all(key.kind == Kind.COLUMN for key in keys)
        return False

    def _order_parts(self, order: Iterable[Symbol]) -> Iterator[Symbol]:
        """A shuffle of shuffled rows counts the places that the first has given them."""
        waiting = [*order]
        while waiting:
            key = waiting.pop()
            # The places of a fold go through one class after another.
            if (strata := strata_of(key)) and not shuffle_of(key).folds:
                waiting += strata.order
                yield strata.rows.symbol
            elif key.kind == "shuffled" and key.args[0].kind == Kind.NUMBER and len(key.args) < 6:
                waiting += key.args[0].args
                yield from key.args[0].parts[-1:]
            else:
                yield key


class Reading(NamedTuple):
    """A part of a formula that reads other rows than its own."""

    symbol: Symbol
    rows: Rows


def readings_of(values: Iterable[Symbol], rows: Rows) -> list[Reading]:
    """Returns the statistics and the values of other rows that enter some values, or decide which rows there are."""
    values, conditions, own = [*values, rows.unit], rows.sorted_conditions, own_sources(rows)
    in_values = walk(values, _fitted_parts)
    # A flag of `isin` reads the other table. As a condition, it is how a split leaves out the other part.
    flags = (part for part in walk(values, value_parts) if part.kind == Kind.JOINED and part.args[0].literal)
    # Which row is drawn, or is the first of its key, is not fitted.
    tests = (test for test in conditions if not (places_tested(test) or duplicate_keys(test)))
    in_tests = (part for part in walk(tests, _fitted_parts) if part.kind != Kind.NUMBER)
    readings = ((symbol, _rows_read_by(symbol, own)) for symbol in dict.fromkeys([*in_values, *in_tests]))
    of_flags = ((flag, flag.args[1].rows) for flag in flags)
    return [Reading(symbol, read) for symbol, read in (*readings, *of_flags) if read]


def _fitted_parts(symbol: Symbol) -> Sequence[Symbol]:
    if symbol.kind == Kind.ROWS and symbol.rows:
        tests = (test for test in symbol.rows.conditions if not (places_tested(test) or duplicate_keys(test)))
        return (symbol.rows.unit, *symbol.rows.links, *tests)
    return () if symbol.kind in _ORDERS else symbol.parts


def _rows_read_by(symbol: Symbol, own: Set[Symbol]) -> Rows | None:
    match symbol:
        case Symbol(Kind.STATISTIC | Kind.COMPUTED):
            return symbol.rows
        case Symbol(Kind.NUMBER, keys) if any(key.kind not in _ORDERS for key in keys):
            return symbol.rows
        case Symbol(Kind.JOINED, (value, link)) if link.rows and value.kind != Kind.LITERAL:
            # By way of another table, a join on keys can lead to any row of a table's own source.
            is_foreign = own.isdisjoint(own_sources(link.rows))
            is_own_partner = is_foreign and is_keyed(link) and link.rows.unit.kind != Kind.GROUPS
            is_number = value.kind in (*_ORDERS, Kind.NUMBER) and link.rows.unit.kind != Kind.GROUPS
            return None if is_own_partner or is_number else link.rows
    return None
