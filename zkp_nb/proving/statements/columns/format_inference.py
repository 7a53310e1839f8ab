"""Infers the formats of strings from a sample of them and their parsed values.

A parsing rule is public, so its bounds are wider than the values: whole years, or all numbers with as many
digits.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from datetime import date, datetime
from decimal import Decimal
from fractions import Fraction
from itertools import product
from typing import Final, TypeAlias

from zkp_nb.circuits.expressions.formats import DateFormat, NumberFormat, read_format
from zkp_nb.errors import StatementError
from zkp_nb.proving.statements.expressions.values import COMMON

Value: TypeAlias = Fraction | date
"""What a text means; a date may be a time."""

_FORMATS: Final = 8
_FEW: Final = 1_000
"""Numbers of as many digits are all allowed where they are no more."""

_NUMBER: Final = re.compile(r"-?[0-9]([0-9,.'_ ]*[0-9])?")
_TOKEN: Final = re.compile(r"[0-9]+|[A-Za-z]+|[^0-9A-Za-z]+")
_SAID: Final = re.compile(r"\{[^}]*\}|%[-^]?[A-Za-z]")
_TELLING: Final = re.compile(r"[1-9]|[^\W\d_]{2}")
"""What may be a name, or a number of something else."""

_DIRECTIVES: Final = (
    "%Y", "%m", "%d", "%H", "%-m", "%-d", "%y", "%B", "%b", "%^b", "%Y%m%d", "%Y%m", "%d%m%Y", "%y%m%d",
)  # fmt: skip


def formats_of(meanings: Mapping[str, Value], rows: Callable[[str], int]) -> tuple[str, ...]:
    """Few formats that write all of these texts.

    Args:
        rows: how many hold a text. Words and numbers that stand in a format are told to everybody, and so few rows have
            none of their own.

    Raises:
        StatementError: there are none.
    """
    ways = dict.fromkeys(
        each
        for text, value in meanings.items()
        for each in (_of_date(text, value) if isinstance(value, date) else _of_number(text, value))
    )
    writes = {way: {text for text, value in meanings.items() if _written(way, value) == text} for way in ways}
    for way in [way for way in writes if _TELLING.search(_SAID.sub("", way))]:
        if sum(map(rows, writes[way])) < COMMON:
            del writes[way]
    found, rest = list[str](), {*meanings}
    while rest and writes and len(found) < _FORMATS:
        found.append(max(writes, key=lambda each: len(writes[each] & rest)))
        rest -= writes.pop(found[-1])
    if rest:
        raise StatementError(
            "Some texts are written in no format that is known here, or with minutes or seconds, or in one that few "
            "rows have.",
            todo="Read the column before it is committed, as read_csv does with parse_dates.",
        )
    return tuple(found)


def _of_number(text: str, value: Fraction) -> Iterator[str]:
    """Formats that write a number just so."""
    for token in _NUMBER.finditer(text):
        written = token[0]
        digits = len(written) - 1 - max(written.rfind(each) for each in ",.")
        ends = [f"{each}{digits}f" for each in ",." if each in written]
        groups = [each for each in ",.'_ " if each in written]
        ways = ["", *ends, *groups, *(group + end for group in groups for end in ends), f"0{len(written)}"]
        for way in ways:
            each = f"{text[: token.start()]}{{{':' * bool(way)}{way}}}{text[token.end() :]}"
            if _written(each, value) == text:
                yield each


def _of_date(text: str, value: date) -> Iterator[str]:
    """Formats that write a day, or an hour, just so."""
    ways = []
    for token in _TOKEN.findall(text):
        says = [
            each for each in _DIRECTIVES if DateFormat(each, *[True] * 3).example(*_hour(value))[0] == token
        ]
        # Minutes and seconds are no part of a format, but may all be 0.
        literal = not says if not token.isdigit() else int(token) == 0
        ways.append([token] * literal + says)
    for parts in product(*ways):
        if _written(each := "".join(parts), value) == text:
            yield each


def _written(format_: str, value: Value) -> str:
    """How a format writes a value; nothing where it is none."""
    with suppress(StatementError):
        read = read_format(format_)
        if isinstance(value, date):
            return read.example(*_hour(value))[0] if isinstance(read, DateFormat) else ""
        return read.example(value)[0] if isinstance(read, NumberFormat) else ""
    return ""


def _hour(value: date) -> tuple[date, int]:
    return (value.date(), value.hour) if isinstance(value, datetime) else (value, 0)


def bounds_of(low: Value, high: Value, digits: int) -> tuple[date, date] | tuple[Decimal, Decimal]:
    """Bounds around values of so many digits after the point that tell little of them."""
    if isinstance(low, date) and isinstance(high, date):
        return date(low.year, 1, 1), date(high.year, 12, 31)
    assert isinstance(low, Fraction)
    assert isinstance(high, Fraction)
    least, most = int(low * 10**digits), int(high * 10**digits)
    below, above = (10 ** len(str(max(0, abs(end) - 1))) for end in (least, most))
    apart = 10 ** len(str(most - least))
    # All numbers of as many digits; those up to the same first digit; or those around, by how far values are apart.
    ways = [
        (-below if least < 0 else 0, above if most > 0 else 0),
        (
            least // (below // 10) * (below // 10) if least < 0 else 0,
            -(-most // (above // 10)) * (above // 10),
        ),
        (least // apart * apart, -(-most // apart) * apart),
    ]
    taken = ways[0] if ways[0][1] - ways[0][0] <= _FEW else min(ways, key=lambda each: each[1] - each[0])
    return Decimal(taken[0]).scaleb(-digits), Decimal(taken[1]).scaleb(-digits)
