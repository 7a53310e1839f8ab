"""Edits of what the compiler can see of the dummy data or take for granted: header, types, labels and alphabet."""

from __future__ import annotations

import math
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from random import Random
from typing import Final

from zkp_nb.stories.methods.checks.self_check.cases import Edit
from zkp_nb.stories.methods.checks.self_check.columns import Domain
from zkp_nb.stories.methods.checks.self_check.value_edits import putting
from zkp_nb.stories.methods.checks.self_check.variants import Variant
from zkp_nb.stories.methods.evaluation.frames import column_names

USUAL_SPELLINGS: Final = ("0{}", "+{}", " {} ")
FRACTIONAL_SPELLINGS: Final = ("{}.0", "{}.", ".{}")
RARE_SPELLINGS: Final = ("{}e1", "{},000", "{}_0", "{}\N{ARABIC-INDIC DIGIT THREE}")

_DIGITS: Final = re.compile("[0-9]+")
_NARROW_TYPE: Final = re.compile(r"(?i)\b(u?)int(8|16|32)\b")
_SPANS_VALUES: Final = re.compile(r"hist|(dist?|pair|joint)plot|range\(|bincount|repeat")
"""Code that may take time and memory in proportion to its largest value, as for the bins of a histogram."""


def adding_columns(fragments: Sequence[str]) -> Edit:
    """Adds a column of distinct numbers, and one of text, both with nulls.

    Args:
        fragments: the script's strings. It may select columns by one, so a column with such a name is added too.
    """

    def edit(table: Variant, _: Domain, random: Random) -> Variant:
        names = column_names(table.dummy)
        rows = range(len(table.rows))
        added: dict[str, Sequence[object]] = {
            "further_number": [None if row % 3 == 1 else row + random.randrange(4) / 4 for row in rows],
            "further_text": [None if row % 4 == 2 else random.choice("ab") for row in rows],
        }
        parts = [part for text in fragments if (part := text.strip("^$.*")) and part not in names]
        similar = [name for name in names if any(part in name for part in parts if len(part) > 1)]
        for name in similar[:3]:
            added[f"{name}_{name}"] = table.cells(name)[::-1]
        for name, cells in added.items():
            if name not in names:
                table = table.with_cells(name, cells)
        return table

    return edit


def reorder_columns(table: Variant, _: Domain, random: Random) -> Variant:
    """Moves every column, and reverses the order of most pairs."""
    order = [*reversed(range(table.dummy.shape[1]))]
    if len(order) % 2:
        middle = len(order) // 2
        order.insert(middle + random.choice((-1, 1)), order.pop(middle))
    return replace(table, order=order)


def repeat_labels(table: Variant, column: Domain, random: Random) -> Variant:
    """Gives some rows the label of the row before. These are the same rows in each level of an index."""
    cells = table.cells(column.name)
    for row in range(1, len(cells), 3):
        cells[row] = cells[row - 1]
    return table.with_cells(column.name, cells)


def make_whole(table: Variant, column: Domain, _: Random) -> Variant:
    """Makes a column of floats one that is read as integers."""
    cells = [
        math.ceil(cell) if isinstance(cell, int | float) and abs(cell) < 2**53 else 1
        for cell in table.cells(column.name)
    ]
    if not all(map(column.admits, {*cells})):
        return table
    return table.with_cells(column.name, cells).with_type(column.name, int)


def add_accents(table: Variant, column: Domain, random: Random) -> Variant:
    """Adds labels that differ only in a letter outside ASCII."""
    known = str(random.choice(column.values))
    return putting(*(known[:1] + letter + known[2:] for letter in "öÉ"))(table, column, random)


def add_alphabets(table: Variant, column: Domain, random: Random) -> Variant:
    """Adds other scripts, digits and spaces, and letters whose upper or lower case has another length."""
    known = str(random.choice(column.values))
    labels = ("Київ", "東京", "İß", "\N{ARABIC-INDIC DIGIT THREE}", f"{known}\N{NO-BREAK SPACE}")
    return putting(*labels)(table, column, random)


def texts_with_numbers(column: Domain) -> list[str]:
    """The strings of a column that have a digit."""
    return [cell for cell in column.values if isinstance(cell, str) and _DIGITS.search(cell)]


def respelling(spellings: Sequence[str]) -> Edit:
    """Writes the first number in some strings in other ways."""

    def edit(table: Variant, column: Domain, random: Random) -> Variant:
        known = texts_with_numbers(column)
        texts = [_DIGITS.sub(spelling.format(r"\g<0>"), random.choice(known), 1) for spelling in spellings]
        return putting(*texts)(table, column, random)

    return edit


def put_year_ends(table: Variant, column: Domain, random: Random) -> Variant:
    """Adds the days with the least and the greatest week, month and day, which libraries hold in narrow integers."""
    return putting(*column.year_ends())(table, column, random)


class IntegerEdges:
    """The values at which the integer types of one script wrap around."""

    def __init__(self, code: Iterable[str]) -> None:
        text = "\n".join(code)
        self._named = [_limits(bool(sign), int(bits)) for sign, bits in _NARROW_TYPE.findall(text)]
        if "downcast" in text or "shrink_dtype" in text:
            self._named.append(_limits(False, 8))
        self._largest = 2**8 if _SPANS_VALUES.search(text) else math.inf

    def put_narrow(self, table: Variant, column: Domain, random: Random) -> Variant:
        """Adds the limits of the types that the script names, and of the column's own if it has at most 16 bits."""
        return putting(*self._narrow_limits(column))(table, column, random)

    def put_beyond_narrow(self, table: Variant, column: Domain, random: Random) -> Variant:
        """Adds the first values that do not fit those types."""
        cells = (limit + 1 if limit > 0 else limit - 1 for limit in self._narrow_limits(column))
        return putting(*cells)(table, column, random)

    def has_narrow(self, column: Domain) -> bool:
        """Whether `put_narrow` has a value for a column."""
        return any(self._narrow_limits(column))

    def has_wide(self, column: Domain) -> bool:
        """Whether `put_largest` suits a column."""
        return column.limits is not None and 2**16 < column.limits[1] < self._largest

    def _narrow_limits(self, column: Domain) -> Iterator[int]:
        own = [column.limits] if column.limits and column.limits[1] < 2**16 else []
        for limits in dict.fromkeys([*own, *self._named]):
            if limits[1] < self._largest:
                yield from limits


def put_large_factor(table: Variant, column: Domain, random: Random) -> Variant:
    """Gives one cell the least value whose square overflows the column's integer type."""
    assert column.limits
    return _put_once(table, column, random, math.isqrt(column.limits[1]) + 1)


def put_largest(table: Variant, column: Domain, random: Random) -> Variant:
    """Gives one cell the largest value of the column's integer type."""
    assert column.limits
    return _put_once(table, column, random, column.limits[1])


def _put_once(table: Variant, column: Domain, random: Random, cell: int) -> Variant:
    cells = table.cells(column.name)
    cells[random.randrange(len(cells))] = cell
    return table.with_cells(column.name, cells)


def _limits(is_unsigned: bool, bits: int) -> tuple[int, int]:
    return (0, 2**bits - 1) if is_unsigned else (-(2 ** (bits - 1)), 2 ** (bits - 1) - 1)
