"""Tells the routine constants of a trail's columns from the author's numbers (docs/specification/trails.md).

A constant is *routine* if it treats all rows alike, or looks only at the value that it changes:

    pay / 12                                  routine: the same arithmetic on every row
    pay.fillna(0).clip(0, 90_000)             routine: a fill, and caps of its own values
    pay.where(sex == "M", 50_000)             not: a test of another column puts it in place of data
    pay.mask(sex == "F").fillna(50_000)       not: it fills gaps that such a test has made

Each formula is judged whole, from the sources on, since routine steps can add up to the last example.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, replace
from math import inf
from typing import Final

from zkp_nb.formats.plan.column_walk import returned_arguments
from zkp_nb.verification.flow.influence import missing_value_test
from zkp_nb.verification.flow.lookups import columns_behind, is_code
from zkp_nb.verification.flow.row_sets import is_keyed
from zkp_nb.verification.flow.symbols import NOTHING, Kind, Symbol, value_parts, walk

_ROW: Final = ""
"""Stands for the position of a row, or for the table that it came from. No column has this name."""

_EMPTY_GROUP: Final = "\0"
"""Stands among the gaps for a group that a filter has emptied, whose count or sum may be filled with 0."""

_LOGIC: Final = ("and", "or", "not", "=", "!=", "<", "<=", ">", ">=", "in", "not_distinct")
_PASSING: Final = (Kind.ROUNDED, Kind.RIGHT, Kind.GROUP_KEY, Kind.PICKED, "checked")
_CANCELLING: Final = ("-", "/", "%", "floor_div", "floor_mod")
_CAPS: Final = {"<": "greatest", "<=": "greatest", ">": "least", ">=": "least"}

Names = frozenset[str]


@dataclass(frozen=True)
class _Origin:
    """What a value is made of.

    Attributes:
        columns: the names of the source columns whose values decide it, wherever it is not filled in.
        presence: those of which only the presence does.
        gaps: those whose tests have made some of its values missing.
        is_amount: values of the data pass into it. Otherwise the data only choose among constants, if anything.
        has_constants: a constant other than a flag's 0 and 1 enters it.
        is_authors: a constant that is not routine enters it.
        low, high: its caps.
    """

    columns: Names = frozenset()
    presence: Names = frozenset()
    gaps: Names = frozenset()
    is_amount: bool = False
    has_constants: bool = False
    is_authors: bool = False
    low: float = -inf
    high: float = inf

    @property
    def read(self) -> Names:
        """All columns that decide it."""
        return self.columns | self.presence


_CONSTANT: Final = _Origin(has_constants=True)


class RoutineJudge:
    """Judges formulas over the same sources, whose common parts it reads once.

    Args:
        source_columns: the names of the sources' columns, for which a calculated column could pass.
        hidden: the values that a retired circuit calculates with constants that no formula shows.
    """

    def __init__(self, source_columns: Collection[str], hidden: Collection[Symbol]) -> None:
        self._source_columns, self._hidden = source_columns, hidden
        self._origins: dict[Symbol, _Origin] = {}
        self._shapes: dict[Symbol, int] = {}
        self._numbers: dict[tuple[object, ...], int] = {}

    def is_routine(self, name: str, value: Symbol) -> bool:
        """Returns whether all constants in a column are routine."""
        for symbol in walk([value], lambda part: () if part in self._origins else _operands(part)):
            if symbol not in self._origins:
                self._shapes[symbol] = self._shape_of(symbol)
                self._origins[symbol] = self._origin_of(symbol)
        origin = self._origins[value]
        if origin.is_authors or (origin.has_constants and not origin.read):
            return False
        return name not in self._source_columns or origin.columns == {name}

    def _shape_of(self, symbol: Symbol) -> int:
        """Returns a number that the same formula also has on other rows, and on another source."""
        key = (symbol.kind, symbol.name, *(self._shapes[part] for part in _operands(symbol)))
        return self._numbers.setdefault(key, len(self._numbers))

    def _origin_of(self, symbol: Symbol) -> _Origin:
        operands = [self._origins[part] for part in _operands(symbol)]
        match symbol.kind:
            case _ if symbol in self._hidden:
                return _Origin(is_authors=True)
            case Kind.LITERAL:
                is_flag = symbol == NOTHING or symbol.settings == "bool" or _number_of(symbol) in (0, 1)
                return _Origin(has_constants=not is_flag)
            case Kind.COLUMN | Kind.UNPROVEN:
                return _Origin(frozenset([symbol.name]), is_amount=True)
            case kind if kind in _PASSING and operands:
                return operands[0]
            case Kind.JOINED:
                return _joined(symbol, operands[0])
            case Kind.STACKED:
                return self._stacked(symbol.args)
            case Kind.STATISTIC | Kind.TOTAL if operands[0].read:
                return replace(operands[0], low=-inf, high=inf)
            case Kind.COMPUTED | Kind.STEP | Kind.LIST:
                return _computed(operands)
            case Kind():  # A number or a count of rows, or whether a row has a partner.
                return replace(_merged(operands), columns=frozenset([_ROW]), is_amount=True)
            case "is_null":
                return _Origin(
                    presence=operands[0].read | operands[0].gaps, is_authors=operands[0].is_authors
                )
            case "coalesce":
                return _filled(operands[0], operands[1:])
            case "case" | "map":
                return self._chosen(symbol)
        return self._called(symbol, operands)

    def _called(self, call: Symbol, operands: Sequence[_Origin]) -> _Origin:
        merged = _merged(operands)
        if call.kind in _LOGIC:
            return replace(merged, is_amount=False, has_constants=False)
        if _ignores_data(call):
            return replace(_CONSTANT, gaps=merged.gaps, is_authors=merged.is_authors)
        amounts = _merged(operand for operand in operands if operand.is_amount)
        codes = (operand for operand in operands if operand.has_constants and not operand.is_amount)
        if amounts.is_amount and any(not code.read <= amounts.columns for code in codes):
            return replace(merged, is_authors=True)
        if call.kind in ("least", "greatest") and len(operands) == 2:
            for cap, capped in zip(call.args, reversed(operands), strict=True):
                if (number := _number_of(cap)) is not None:
                    return _capped(capped, call.kind, number)
        return merged

    def _chosen(self, call: Symbol) -> _Origin:
        """A `case` or a `map`."""
        if call.kind == "case" and (capped := self._as_caps(call.args)):
            return capped
        results = returned_arguments(call.kind, call.args)
        tests = call.args[:-1:2] if call.kind == "case" else call.args[:1] * (len(results) - 1)
        present = [self._origins[result] for result in results if result != NOTHING]
        if call.kind == "case" and (filled := _filled_value(call.args)):
            return _filled(self._origins[filled], present)
        deciding = _merged(self._origins[test] for test in tests)
        origin = _merged(present)
        if len(present) < len(results):
            pairs = zip([*tests, None], results, strict=True)
            keeps_gaps = all(test and test.kind == "is_null" for test, result in pairs if result == NOTHING)
            blanks_values = not keeps_gaps and not deciding.presence <= deciding.columns
            origin = replace(origin, gaps=origin.gaps | deciding.read | ({_ROW} if blanks_values else set()))
        if not origin.is_amount:
            return _merged([origin, replace(deciding, gaps=frozenset())])
        if len(present) == 1:
            return origin
        has_constants = origin.has_constants or any(not result.is_amount for result in present)
        is_own = all(
            deciding.read <= result.columns and deciding.presence <= deciding.columns
            for result in present
            if result.is_amount
        ) and all(code.read <= origin.columns & deciding.read for code in present if not code.is_amount)
        return replace(
            origin,
            columns=origin.columns | deciding.read,
            has_constants=has_constants,
            is_authors=origin.is_authors or (has_constants and not is_own),
        )

    def _as_caps(self, args: Sequence[Symbol]) -> _Origin | None:
        """Returns the origin of a `case` that only puts lower and upper limits on a value."""
        origin = self._origins[args[-1]]
        for test, cap in zip(args[:-1:2], args[1:-1:2], strict=True):
            number = _number_of(cap)
            if number is None or test.kind not in _CAPS or test.args != (args[-1], cap):
                return None
            origin = _capped(origin, _CAPS[test.kind], number)
        return origin

    def _stacked(self, branches: Sequence[Symbol]) -> _Origin:
        present = [branch for branch in branches if branch != NOTHING]
        origins = [self._origins[branch] for branch in present]
        origin = _merged(origins)
        if len(present) < len(branches):
            origin = replace(origin, gaps=origin.gaps | {_ROW})
        if len({self._shapes[branch] for branch in present}) <= 1:
            return origin
        if not origin.is_amount:  # Such as a label for each part.
            return replace(origin, columns=origin.columns | {_ROW})
        has_constants = origin.has_constants or any(not part.is_amount for part in origins)
        return replace(origin, has_constants=has_constants, is_authors=origin.is_authors or has_constants)


def _operands(symbol: Symbol) -> Sequence[Symbol]:
    """Returns the symbols whose values can pass into one, or choose among its constants."""
    if symbol.kind == "checked":
        return symbol.args[-1:]
    if symbol.kind == Kind.STEP:
        return [part for part in symbol.args if part.kind == Kind.LIST and part.name]
    if isinstance(symbol.kind, Kind) and symbol.kind not in (
        *_PASSING, Kind.JOINED, Kind.STACKED, Kind.STATISTIC, Kind.TOTAL, Kind.COMPUTED, Kind.LIST,
    ):  # fmt: skip
        return ()
    return [part for part in value_parts(symbol) if part.kind != Kind.ROWS]


def _merged(origins: Iterable[_Origin]) -> _Origin:
    parts = [*origins]
    return _Origin(
        columns=frozenset().union(*(part.columns for part in parts)),
        presence=frozenset().union(*(part.presence for part in parts)),
        gaps=frozenset().union(*(part.gaps for part in parts)),
        is_amount=any(part.is_amount for part in parts),
        has_constants=any(part.has_constants for part in parts),
        is_authors=any(part.is_authors for part in parts),
    )


def _computed(operands: Sequence[_Origin]) -> _Origin:
    """A step that is not followed may put any of its operands in the place of any other."""
    origin = _merged(operands)
    has_constant_column = any(operand.has_constants and not operand.read for operand in operands)
    return replace(
        origin,
        columns=origin.columns or frozenset([_ROW]),
        is_amount=True,
        is_authors=origin.is_authors or has_constant_column,
    )


def _joined(lookup: Symbol, value: _Origin) -> _Origin:
    link = lookup.args[1]
    keys = frozenset(column.name for column in columns_behind(link.args[0]))
    if not value.is_amount or is_code(lookup):
        return replace(value, columns=(value.columns | keys) - {_ROW} or frozenset([_ROW]), is_amount=False)
    if link.rows is None:
        return value
    grouped = link.rows.unit.rows if link.rows.unit.kind == Kind.GROUPS else None
    tests = [*link.rows.conditions, *(grouped.conditions if grouped else ())]
    if (grouped or is_keyed(link)) and all(map(missing_value_test, tests)):
        return value
    return replace(value, gaps=value.gaps | {_EMPTY_GROUP if grouped else _ROW})


def _filled(value: _Origin, fills: Sequence[_Origin]) -> _Origin:
    fill = _merged(fills)
    if not value.is_amount:
        return replace(_merged([value, fill]), gaps=fill.gaps)
    is_typed = fill.has_constants or not fill.is_amount
    gaps = value.gaps if fill.has_constants else value.gaps - {_EMPTY_GROUP}
    replaces_data = is_typed and bool(gaps) and not gaps | fill.read <= value.columns
    return replace(
        value,
        gaps=value.gaps | fill.gaps,
        has_constants=value.has_constants or is_typed,
        is_authors=value.is_authors or fill.is_authors or replaces_data,
    )


def _filled_value(args: Sequence[Symbol]) -> Symbol | None:
    """Returns the value that a `case` changes only where it is missing, if there is one."""
    tests, default = args[:-1:2], args[-1]
    if len(tests) == 1 and missing_value_test(tests[0]) == args[1]:
        return args[1]
    is_missing = Symbol("is_null", (default,))
    for test in tests:
        if is_missing not in walk([test], _conjuncts):
            return None
    return default


def _conjuncts(test: Symbol) -> Sequence[Symbol]:
    return test.args if test.kind == "and" else ()


def _capped(origin: _Origin, function: str, number: float) -> _Origin:
    low = max(origin.low, number) if function == "greatest" else origin.low
    high = min(origin.high, number) if function == "least" else origin.high
    if low >= high:
        return replace(_CONSTANT, is_authors=origin.is_authors)
    return replace(origin, has_constants=True, low=low, high=high)


def _ignores_data(call: Symbol) -> bool:
    """Returns whether a call plainly has one result for all data, as `pay * 0` and `pay - pay` do."""
    numbers = [*map(_number_of, call.args)]
    if call.kind == "*":
        return 0 in numbers
    if call.kind == "pow":
        return numbers[0] == 1 or numbers[1] == 0
    return call.kind in _CANCELLING and call.args[0] == call.args[1]


def _number_of(symbol: Symbol) -> float | None:
    return float(symbol.name) if symbol.kind == Kind.LITERAL and symbol.settings == "number" else None
