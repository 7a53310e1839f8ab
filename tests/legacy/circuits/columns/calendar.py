"""The part of `circuits.columns.calendar` that only the provers of retired circuits use."""

from __future__ import annotations

from zkp_nb.errors import StatementError
from zkp_nb.legacy.columns.calendar import FOUR_YEARS, LAST, MARCH_TO_DECEMBER, DatePart, Days, MonthStart


def check(days: Days, part: DatePart | MonthStart) -> None:
    """Refuses days before the first or after the last that have that part."""
    first = MARCH_TO_DECEMBER if part == "yearday" else 0
    if len(days) and not first <= int(days.min()) <= int(days.max()) < FOUR_YEARS * (LAST + 1):
        raise StatementError(
            f"Dates are proven from {'January 1901' if first else 'March 1900'} to February 2096.",
            todo="Leave out rows with other dates before.",
        )
