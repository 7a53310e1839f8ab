"""Which columns of the sources, and which other rows, can have influenced a value or the choice of rows."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence, Set
from functools import cache
from typing import Final, NamedTuple

from zkp_nb.circuits.statement import Records
from zkp_nb.formats.plan.generators import class_ranges
from zkp_nb.verification.flow.row_sets import (
    are_disjoint,
    branches_of,
    is_keyed,
    own_sources,
    places_tested,
    places_where,
    shuffle_of,
)
from zkp_nb.verification.flow.symbols import (
    ONE,
    Kind,
    Rows,
    Symbol,
    is_present,
    reached_by,
    value_parts,
    walk,
    window_of,
)

_ORDERS: Final = (Kind.POSITION, Kind.CHOSEN, Kind.TIE, "shuffled")
_KEEPING_GAPS: Final = ("lag", "count", "sum", "avg", "min", "max", "first", "last", "var_samp", "quantile")
"""The measures that are missing only where the values that they read are."""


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

    Args:
        rows: those of the table that is examined.
        with_gaps: the columns that may be missing in these rows. A label that is 1 or empty is given away by its gaps,
            so dropping them counts, except among other rows.
    """

    def __init__(self, records: Records, rows: Rows, with_gaps: Set[Symbol] = frozenset()) -> None:
        self._records, self._rows, self._with_gaps = records, rows, with_gaps
        self._parts: dict[Symbol, Sequence[Symbol]] = {}

    def on(self, symbols: Iterable[Symbol]) -> set[Symbol]:
        """Returns some symbols, and all that can influence them."""
        return {*walk(symbols, self._parts_of)}

    def on_order(self, order: Iterable[Symbol]) -> set[Symbol]:
        """Returns all that can influence an order."""
        return self.on(self._order_parts(order))

    def reached(self, values: Iterable[Symbol], causes: Set[Symbol]) -> set[Symbol]:
        """Returns those of some values and their parts that any of the causes can influence."""
        return reached_by(values, causes.__contains__, self._parts_of)

    def _parts_of(self, symbol: Symbol) -> Sequence[Symbol]:
        if symbol.kind != Kind.ROWS or symbol.rows is None:
            return symbol.parts
        if symbol not in self._parts:
            self._parts[symbol] = (symbol.rows.unit, *symbol.rows.links, *self._condition_parts(symbol.rows))
        return self._parts[symbol]

    def _condition_parts(self, rows: Rows) -> Iterator[Symbol]:
        by_place: dict[Symbol, list[Symbol]] = {}
        for condition in rows.conditions:
            place = places_tested(condition)
            if place and place.kind == "shuffled":
                by_place.setdefault(place, []).append(condition)
            elif value := missing_value_test(condition):
                yield from self._gap_parts(value, rows)
            elif self._drops_equal_rows(condition):
                window = condition.args[0]
                yield from window.parts[2:]  # its order and its rows
            else:
                yield condition
        for place, conditions in by_place.items():
            strata = strata_of(place)
            if strata is None:
                yield from self._order_parts([place])
            elif _takes_whole_parts(place, conditions):
                yield from self._order_parts(strata.order)
                yield strata.rows.symbol
            else:
                yield place

    def _gap_parts(self, value: Symbol, rows: Rows) -> Iterator[Symbol]:
        """Yields what decides in which of some rows a value is missing, apart from the gaps of columns."""
        for part in walk([value], _gap_operands):
            if part.kind == Kind.COLUMN:
                is_own = part == value and rows.unit == self._rows.unit
                if part in self._with_gaps and not (is_own and are_disjoint(rows, self._rows)):
                    yield part
            elif part.kind == "case":
                yield from (test for test in part.args[:-1:2] if not _counted_window(test))
            elif _gap_operands(part):
                # A value of another row is also missing wherever there is no such row.
                yield from part.parts[len(value_parts(part)) :]
            else:
                yield part

    def _drops_equal_rows(self, condition: Symbol) -> bool:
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


def _gap_operands(value: Symbol) -> Sequence[Symbol]:
    """Returns the operands of which only the gaps decide where a value is missing."""
    if value.kind == "case":
        # A rolling statistic is missing where its window has too few values.
        counts = filter(None, map(_counted_window, value.args[:-1:2]))
        return (*value.args[1::2], value.args[-1], *counts)
    is_measure = value.kind == Kind.STATISTIC and value.name in _KEEPING_GAPS
    return (
        value_parts(value)
        if is_measure or value.kind in ("+", "-", "coalesce", Kind.JOINED, Kind.ROUNDED)
        else ()
    )


def _counted_window(test: Symbol) -> Symbol | None:
    """Returns the count that a test compares with a constant, if it does nothing else."""
    match test:
        case Symbol(
            ">=" | ">" | "<" | "=", (Symbol(Kind.STATISTIC, name="count") as count, Symbol(Kind.LITERAL))
        ):
            return None if window_of(count).distinct else count
    return None


def columns_with_gaps(value: Symbol, rows: Rows) -> frozenset[Symbol]:
    """Returns the columns of sources that may be missing where a value of these rows reads them."""

    @cache
    def gaps_in(part: Symbol, among: Rows) -> frozenset[Symbol]:
        if is_present(part) in among.conditions and _is_copy(part):
            return frozenset()
        operands: Iterable[tuple[Symbol, Rows | None]] = ((operand, among) for operand in value_parts(part))
        match part:
            case Symbol(Kind.COLUMN):
                return frozenset({part} if part.is_nullable else ())
            case Symbol(Kind.JOINED, (looked_up, link)):
                is_matched = Symbol(Kind.MATCHED, (link,)) in among.conditions
                operands = [(looked_up, link.rows if is_matched else None)]
            case Symbol(Kind.STATISTIC | Kind.TOTAL, (measured, *_)):
                operands = [(measured, part.rows)]
            case Symbol(Kind.STACKED, rows=Rows() as union):
                operands = zip(part.args, branches_of(union), strict=True)
        return frozenset[Symbol]().union(
            *(gaps_in(operand, read or Rows(among.unit)) for operand, read in operands)
        )

    return gaps_in(value, rows)


def _is_copy(value: Symbol) -> bool:
    kinds = (Kind.COLUMN, Kind.JOINED, Kind.STACKED, Kind.ROUNDED)
    parts = walk([value], value_parts)
    return all(part.kind in kinds or (part.kind, part.name) == (Kind.STATISTIC, "lag") for part in parts)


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
