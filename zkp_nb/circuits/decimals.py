"""Exact decimal results, as the text that a statement holds."""

from __future__ import annotations

import re
from decimal import Decimal
from fractions import Fraction
from itertools import count
from typing import Annotated, Final

from pydantic import Field

from zkp_nb.errors import StatementError

_DECIMAL: Final = re.compile(r"-?[0-9]{1,200}(\.[0-9]{1,100})?", re.ASCII)

RESULT_LIMIT: Final = 2**252
"""Two integers of smaller magnitude differ by less than r, so at most one of them equals a given sum modulo r."""

ROUNDING_REACH: Final = {1: Fraction(1), 2: Fraction(51, 100), 3: Fraction(51, 100), 4: Fraction(51, 100)}
"""By version, how many units a rounded column may be from the result. Floating point moves the halves a little."""

Digits = Annotated[str, Field(pattern=r"^-?[0-9]{1,200}(\.[0-9]{1,100})?( s)?$")]
"""An exact decimal number, or a number of seconds, as a string. No exponent: `1e999999999` is too slow to parse."""


def decimal_text(number: int, scale: int) -> str:
    """number / 10^scale with exactly that many digits after the point."""
    return (
        f"{Decimal((int(number < 0), tuple(map(int, str(abs(number)))), -scale)):f}" if scale else str(number)
    )


def reach_text(reach: Fraction, scale: int) -> str:
    """A value of `ROUNDING_REACH`, in units of the last of that many decimal places."""
    places = next(places for places in count() if 10**places % reach.denominator == 0)
    return decimal_text(int(reach * 10**places), scale + places)


def parse_scaled_int(text: str, scale: int) -> int:
    """The inverse of `decimal_text`.

    Raises:
        StatementError: the text is not such a number, or is too large for a proof to distinguish from others.
    """
    if _DECIMAL.fullmatch(text):
        number = int(text.replace(".", ""))
        if abs(number) >= RESULT_LIMIT:
            raise StatementError("A result of the statement is too large to be proven.")
        if decimal_text(number, scale) == text:
            return number
    raise StatementError("A result of the statement is not written with the digits that its type has.")
