"""Counts the values that the literals of a formula can single out (docs/specification/trails.md).

Enough literals can spell out a label for each row, whatever function reads them:

    pid.isin([3, 17, 22])                     three values of `pid`
    pid.map({3: 1, 17: 0})                    two, since what a key is mapped to singles out nothing
    code.str.contains("P03|P1[79]")           four: two branches, and two letters of a class
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from typing import Final, NamedTuple

from zkp_nb.formats.plan.column_walk import returned_arguments
from zkp_nb.verification.flow.symbols import Kind, Symbol, value_parts, walk
from zkp_nb.verification.trails.deciding_parts import deciding_parts

SHORT_LIST: Final = 12
"""So many values of one column are never a typed list. It is enough for the months of a year."""

_LONGEST_CODE_TABLE: Final = 256
_ROWS_FOR_A_CODE: Final = 20
_COLUMNS_AT_THE_LIMIT: Final = 4
_FLOAT_DIGITS: Final = 17

_EQUALITIES: Final = ("=", "!=", "in", "not_distinct", "map")
_TESTS: Final = (*_EQUALITIES, "<", "<=", ">", ">=")
_PATTERNS: Final = ("regexp_matches", "regexp_full_match", "regexp_extract", "regexp_replace")
_TEXT_TESTS: Final = ("like", "ilike", "starts_with", "ends_with", "contains", "replace")
_OF_TEXT: Final = (*_PATTERNS, *_TEXT_TESTS, "substring", "split_part")
_DIVISIONS: Final = ("/", "%", "floor_div", "floor_mod")
_OWN_VALUES: Final = (Kind.COLUMN, Kind.POSITION, Kind.NUMBER, Kind.CHOSEN, Kind.UNPROVEN)
_MEASURES: Final = (Kind.STATISTIC, Kind.TOTAL, Kind.COMPUTED)
_CLASS: Final = re.compile(r"\[(?:\\.|[^]\\])*+\]")


class _Count(NamedTuple):
    """How many values a constant can single out, and whether those are of the columns that it meets."""

    values: int
    is_tested: bool


class _Entry(NamedTuple):
    """A test or a constant that singles out some `values` of a column, or only calculates if `column` is None."""

    column: Symbol | None
    key: tuple[Symbol, ...]
    values: int


def list_limit(rows: int) -> int:
    """Returns how many values of a column the literals may single out, in a source of so many rows."""
    return min(max(rows // _ROWS_FOR_A_CODE, SHORT_LIST), _LONGEST_CODE_TABLE)


class TypedLists:
    """Counts for formulas over the same sources, whose common parts it reads once.

    Args:
        limits: the `list_limit` of each source, by its id. Without them, every limit is `SHORT_LIST`.
    """

    def __init__(self, limits: Mapping[str, int] | None = None) -> None:
        self._limits = limits or {}
        self._widest = max(self._limits.values(), default=SHORT_LIST)
        self._entries: dict[Symbol, frozenset[_Entry]] = {}
        self._columns: dict[Symbol, frozenset[Symbol]] = {}

    def is_listed(self, symbol: Symbol) -> bool:
        """Returns whether a value, some rows or an order single out too many values of a column, or of all."""
        for part in walk([symbol], lambda part: () if part in self._entries else _counted_parts(part)):
            if part not in self._entries:
                self._add(part)
        by_column = Counter[Symbol]()
        by_constant: dict[Symbol, int] = {}
        for column, key, values in self._entries[symbol]:
            by_constant[key[-1]] = max(by_constant.get(key[-1], 0), values)
            if column:
                by_column[column] += values
        if sum(by_constant.values()) > _COLUMNS_AT_THE_LIMIT * self._widest:
            return True
        return any(values > self._limit_of(column) for column, values in by_column.items())

    def _limit_of(self, column: Symbol) -> int:
        return self._limits.get(column.rows.unit.table, self._widest) if column.rows else self._widest

    def _add(self, symbol: Symbol) -> None:
        operands = (self._columns.get(part, frozenset()) for part in value_parts(symbol))
        columns = frozenset[Symbol]().union(*operands)
        is_data = symbol.kind in _OWN_VALUES or (symbol.kind in _MEASURES and not columns)
        self._columns[symbol] = frozenset([symbol]) if is_data else columns
        inherited = (self._entries[part] for part in _counted_parts(symbol))
        self._entries[symbol] = frozenset(self._own_entries(symbol)).union(*inherited)

    def _own_entries(self, call: Symbol) -> Iterator[_Entry]:
        if isinstance(call.kind, Kind) or call.kind in ("shuffled", "case", "coalesce", "checked"):
            return
        operands = (call.args[0], *call.args[1:-1:2]) if call.kind == "map" else call.args
        # Keyed by columns, so that `id + 1 = 7` and `id + 2 = 9` count together.
        columns = frozenset[Symbol]().union(*(self._columns[operand] for operand in operands))
        if call.kind in _EQUALITIES:
            for other in operands[1:]:
                values = max(self._singled_out(side, call.kind, 1).values for side in (operands[0], other))
                yield from (_Entry(column, (operands[0], other), max(values, 1)) for column in columns)
            return
        for place, operand in enumerate(operands):
            values, is_tested = self._singled_out(operand, call.kind, place)
            if values:
                yield from (
                    _Entry(column, (operand,), values) for column in (columns if is_tested else [None])
                )

    def _singled_out(self, operand: Symbol, function: str, place: int) -> _Count:
        literals = () if self._columns[operand] else _literals_of(operand)
        counts = [_count_of(literal, function, place) for literal in literals]
        return _Count(sum(count.values for count in counts), any(count.is_tested for count in counts))


def _counted_parts(symbol: Symbol) -> Sequence[Symbol]:
    """A condition of `checked` only limits the data for which there is a proof."""
    return symbol.args[-1:] if symbol.kind == "checked" else deciding_parts(symbol)


def _literals_of(constant: Symbol) -> list[Symbol]:
    """Returns the literals of a value that no data enter, such as a column of a typed table."""

    def options(symbol: Symbol) -> Sequence[Symbol]:
        return returned_arguments(symbol.kind, symbol.args) or value_parts(symbol)

    return [symbol for symbol in walk([constant], options) if symbol.kind == Kind.LITERAL and symbol.name]


def _count_of(literal: Symbol, function: str, place: int) -> _Count:
    """Returns the count of a literal as the argument at this place."""
    text = literal.name
    if literal.settings == "number":
        digits = len(re.sub(r"[eE].*|\D", "", text).strip("0"))
        if function in _DIVISIONS and place == 0:  # Its remainders can be any bits.
            return _Count(max(3 * digits - 3, 1), True)
        return _Count(1 + 3 * max(digits - _FLOAT_DIGITS, 0), function in _TESTS or digits > _FLOAT_DIGITS)
    if function in _OF_TEXT and place == 0:  # The data choose a part of it.
        return _Count(len(text), True)
    if function in _PATTERNS and place == 1:
        return _Count(_branches_of(text), True)
    return _Count(1, function in _TESTS or (function in _TEXT_TESTS and place == 1))


def _branches_of(pattern: str) -> int:
    """Counts the alternatives of a regular expression, and the letters and digits that its classes list."""
    members = "".join(re.sub(r"\\x\{\w+\}|\\.|.-.", "", listed) for listed in _CLASS.findall(pattern))
    outside = re.sub(r"\\.|\(\?", "", _CLASS.sub("", pattern))
    return 1 + outside.count("|") + outside.count(")?") + sum(map(str.isalnum, members))
