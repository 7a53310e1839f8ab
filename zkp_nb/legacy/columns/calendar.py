"""Year, quarter, month, start of the month, day of the month and day of the year, from a day number.

Days are counted from 1 March 1900, so that a leap day is the last one of four years, and months begin after multiples
of 30.6 days, as in Neri and Schneider, Euclidean affine functions and their application to calendar algorithms, 2023.
Of each division the quotient is shown to be whole, and the remainder to lie in its range.
"""

from __future__ import annotations

from typing import Final, TypeGuard, get_args
from typing import Literal as OneOf

from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.sources import Source
from zkp_nb.legacy.witness import no_witness

DatePart = OneOf["year", "quarter", "month", "day", "yearday"]
MonthStart = OneOf["month-start"]
"""The first day of a date's month: itself a date, counted from 1970-01-01."""

FIRST: Final = -25_508
"""1 March 1900, in days since 1970-01-01."""

FOUR_YEARS: Final = 1_461
LAST: Final = 48
"""Of all times of four years: the next one ends with February 2100, which has no leap day."""

MARCH_TO_DECEMBER: Final = 306
"""Days; so many after the first one, the year 1901 begins. Of 1900, which had no leap day, none is counted."""

_DAY_DIGITS: Final = 17
"""Bits of the last day."""

_DIGITS: Final = 9
"""Bits of the largest remainder, the day of a year."""


def of_calendar(part: str) -> TypeGuard[DatePart | MonthStart]:
    """Whether it is a part that only the calendar tells."""
    return part in (*get_args(DatePart), *get_args(MonthStart))


def part_of_days(
    builder: Builder,
    source: Source,
    days: Expr,
    part: DatePart | MonthStart,
    value: Expr,
    present: Expr,
) -> None:
    """On rows that are `present`, the value is that part of the day's date, and the day a whole number."""
    if part == "month-start":
        # As many days after it as the day of the month says.
        part, value = "day", days - (-1 - FIRST) - value
        builder.set_values(value, no_witness)

    def between(expr: Expr, last: int | Expr) -> None:
        builder.nonnegative(source, expr, _DIGITS, present)
        builder.nonnegative(source, last - expr, _DIGITS, present)

    names = ("fours", "year") if part == "yearday" else ("fours", "year", "month")
    fours, year, *months = (builder.aux(source, f"date/{name}", no_witness) for name in names)
    between(fours, LAST)
    builder.require(source, year * (year - 1) * (year - 2) * (year - 3))
    # 1 in the last of four years alone.
    leap = year * (year - 1) * (year - 2) * builder.inverse(builder.constant(6))
    builder.set_values(leap, no_witness)
    of_year = days - FOUR_YEARS * fours - 365 * year
    between(of_year, 364 + leap)

    if part == "yearday":
        later = builder.bit(source, "date/later", no_witness)
        between(of_year - MARCH_TO_DECEMBER * later, MARCH_TO_DECEMBER - 1)
        builder.nonnegative(source, days - MARCH_TO_DECEMBER, _DAY_DIGITS, present)
        # 1 from March on in a year that has a leap day.
        grown = (1 - year) * (2 - year) * (3 - year) * builder.inverse(builder.constant(6))
        builder.require(source, present * (of_year + 60 + grown - later * (365 + grown) - value))
        return
    (month,) = months
    builder.nonnegative(source, month, _DIGITS, present)
    rest = 5 * of_year + 2 - 153 * month
    between(rest, 152)
    if part == "day":
        builder.nonnegative(source, value - 1, _DIGITS, present)
        between(rest - 5 * (value - 1), 4)
        return
    # January and February are of the next year.
    if part == "month":
        later = (month + 3 - value) * builder.inverse(builder.constant(12))
        builder.require(source, present * (later * (later - 1)))
        between(value - 1, 11)
        return
    later = builder.bit(source, "date/later", no_witness)
    of_calendar = month + 3 - 12 * later
    between(of_calendar - 1, 11)
    if part == "year":
        builder.require(source, present * (value - 1900 - 4 * fours - year - later))
    else:
        builder.nonnegative(source, value, _DIGITS, present)
        between(of_calendar + 2 - 3 * value, 2)
