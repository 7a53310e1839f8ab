"""Counts the rows that hold a value. Strings are committed as hashes, so a value is looked up by its cell."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from decimal import Decimal
from typing import Any, Final

import numpy as np
import numpy.typing as npt

from zkp_nb.circuits.expressions.literals import value_of
from zkp_nb.circuits.expressions.values import equal_to
from zkp_nb.errors import StatementError, TableError
from zkp_nb.formats.cells import vectors
from zkp_nb.formats.cells.columns import CodedPart, Column
from zkp_nb.formats.cells.encoding import float_values
from zkp_nb.formats.cells.vectors import Mask
from zkp_nb.table.rounding import as_floats

_TOKEN: Final = re.compile(r"[^\W_]+")
_MAX_TOKENS: Final = 40
"""Of a longer string, only the pieces that start or end with it are looked at, and single tokens."""

_NUMBERS: Final = ("int", "decimal", "float64")
_UNREADABLE: Final = (StatementError, TableError, ValueError, TypeError, ArithmeticError)


def holding(column: Column, value: object) -> Mask:
    """The rows that hold a value, given as a statement or a name writes it."""
    found = np.zeros(column.rows, np.bool_)
    with suppress(*_UNREADABLE):
        read = _read(column, value)
        if column.floats is not None:  # code sees the floats, and a statement their rounded form
            found = float_values(column.floats) == float(read)
        cell = column.type.encode_scalar(read)
        found |= _with_cells(column, cell if isinstance(cell, tuple) else (cell,))
    return found if column.null is None else found & ~column.null


def _with_cells(column: Column, cells: Sequence[int]) -> Mask:
    """Returns the rows whose parts have these cells. A dictionary-encoded column is searched in its dictionary."""
    parts = [part for part in column.parts if part.label != "null"]
    coded = [part for part in parts if isinstance(part, CodedPart)]
    is_coded = len(coded) == len(parts)
    searched = [part.values for part in coded] if is_coded else [part.cells for part in parts]
    first, *others = zip(searched, cells, strict=True)
    is_equal = equal_to(*first)
    for vector, cell in others:
        places = np.flatnonzero(is_equal)
        is_equal[places] = equal_to(vector[places], cell)
    return is_equal.take(coded[0].codes) if is_coded else is_equal


def rows_with(column: Column, value: object) -> int:
    """The number of rows that hold a value."""
    return int(np.count_nonzero(holding(column, value)))


def _read(column: Column, value: object) -> Any:
    if isinstance(value, str) and column.type.kind in _NUMBERS:
        if len(value) > 100 or "e" in value.lower():  # an exponent may stand for a huge number
            return float(value)
        return Decimal(value)
    if isinstance(value, str) and column.type.kind == "bool":
        return {"true": True, "false": False}.get(value.lower(), value)
    try:
        return value_of(value, column.type)
    except StatementError:
        return value


def _ordered(column: Column) -> npt.NDArray[Any]:
    """The cells that are not null, if they are in the order of their values; else none."""
    cells = column.data[0]
    if column.type.is_hashed or cells.ndim != 1:
        return np.zeros(0, np.int64)
    return cells if column.null is None else cells[~column.null]


def _present(column: Column) -> Mask:
    return np.ones(column.rows, np.bool_) if column.null is None else ~column.null


def rows_beside(column: Column, value: object) -> list[Mask]:
    """The rows at or below a value that the column holds, and those at or above it. Without an order, no rows."""
    at = holding(column, value)
    if not len(_ordered(column)) or not at.any():
        return [np.zeros_like(at)]
    cells = column.data[0]
    return [
        (cells <= cells[at.argmax()]) & _present(column),
        (cells >= cells[at.argmax()]) & _present(column),
    ]


def rows_at_extremes(column: Column) -> list[Mask]:
    """The rows that hold the minimum, and those that hold the maximum. The list is empty if there is no order."""
    cells = _ordered(column)
    ends = (cells.min(), cells.max()) if len(cells) else ()
    return [(column.data[0] == end) & _present(column) for end in ends]


def is_numeric(column: Column) -> bool:
    """Whether a column holds integers, decimals or floats."""
    return column.type.kind in _NUMBERS


def rows_near(column: Column, number: str) -> int:
    """The rows whose magnitude, rounded or truncated to the digits of a number, is that number."""
    if column.type.wide:
        return 0
    values = np.abs(float_values(as_floats(column)))
    values = values if column.null is None else values[~column.null]
    shown = Decimal(number)
    step = float(Decimal(1).scaleb(int(shown.as_tuple().exponent)))
    return int(np.count_nonzero((values >= float(shown) - step / 2) & (values < float(shown) + step)))


def is_statistic(column: Column, value: object, *, median: bool) -> bool:
    """Whether a number is, but for its sign, the mean, sum, count, variance or standard deviation of a column."""
    if column.type.kind not in _NUMBERS or column.type.wide:
        return False
    values = float_values(as_floats(column))
    values = values if column.null is None else values[~column.null]
    if len(values) < 3:
        return False  # the mean of so few is as good as a cell
    with suppress(*_UNREADABLE), np.errstate(all="ignore"):
        variances = [values.var(), values.var(ddof=1)]
        known = [values.mean(), values.sum(), len(values), *variances, *np.sqrt(variances)]
        known += [np.median(values)] if median else []
        return bool(np.isclose(np.abs(known), abs(float(_read(column, value))), rtol=1e-12, atol=0).any())
    return False


def pieces(text: str) -> Iterator[tuple[int, int]]:
    """Start and end of each part of a string that may be a value: `dx_rare-disease` has `rare-disease`."""
    tokens = [each.span() for each in _TOKEN.finditer(text)]
    # A value may begin or end with a sign or a bracket of its own: `-5`, `<18`, `Ltd.`
    after_separator = [each.end() for each in re.finditer(r"[_'\"=]", text)][:_MAX_TOKENS]
    before_separator = [each.start() for each in re.finditer(r"[_'\"]", text)][:_MAX_TOKENS]
    starts = sorted({0, *after_separator, *(start for start, _ in tokens)})
    ends = sorted({len(text), *before_separator, *(end for _, end in tokens)})
    if len(tokens) > _MAX_TOKENS:
        yield from {*((0, end) for end in ends), *((start, len(text)) for start in starts), *tokens}
    else:
        yield from ((start, end) for start in starts for end in ends if start < end)


def tokens(text: str) -> list[tuple[int, int]]:
    """Start and end of each run of letters and digits."""
    return [each.span() for each in _TOKEN.finditer(text)]


class Strings:
    """Counts many strings in one column at once, by the first part of their hashes."""

    def __init__(self, column: Column) -> None:
        self._type = column.type
        part = column.parts[0]
        present = slice(None) if column.null is None else ~column.null
        if isinstance(part, CodedPart):
            order = np.argsort(part.values)
            self._heads = part.values[order]
            self._counts = vectors.bincount(part.codes[present], len(order))[order]
        else:
            self._heads = np.sort(part.cells[present])
            self._counts = np.broadcast_to(1, len(self._heads))

    def rows_with(self, text: str) -> int:
        """The number of rows that hold a string."""
        try:
            head, *_ = self._type.encode_scalar(text)  # type: ignore[misc]
        except _UNREADABLE:
            return 0
        cell = self._heads.dtype.type(head)
        return int(
            self._counts[self._heads.searchsorted(cell) : self._heads.searchsorted(cell, "right")].sum()
        )
