"""Exact decimal results, as the text that a statement holds."""

from __future__ import annotations

import re
from decimal import Decimal
from typing import Annotated, Final

from pydantic import Field

from zkp_nb.errors import StatementError

_DECIMAL: Final = re.compile(r"-?[0-9]{1,200}(\.[0-9]{1,100})?", re.ASCII)

RESULT_LIMIT: Final = 2**252
"""Two numbers below it, of either sign, are less than r apart: a sum modulo r is one of them at most."""

Digits = Annotated[str, Field(pattern=r"^-?[0-9]{1,200}(\.[0-9]{1,100})?( s)?$")]
"""An exact decimal number, or a number of seconds, as text. Bounded: `1e999999999` takes forever to read."""


def decimal_text(number: int, scale: int) -> str:
    """number / 10^scale with exactly that many digits after the point."""
    return (
        f"{Decimal((int(number < 0), tuple(map(int, str(abs(number)))), -scale)):f}" if scale else str(number)
    )


def decimal_number(text: str, scale: int) -> int:
    """The inverse of `decimal_text`.

    Raises:
        StatementError: the text is not such a number, or is too large for a proof to distinguish from others.
    """
    if _DECIMAL.fullmatch(text):
        number = int(text.replace(".", ""))
        if abs(number) >= RESULT_LIMIT:
            raise StatementError("A result of the statement is larger than any that is proven.")
        if decimal_text(number, scale) == text:
            return number
    raise StatementError("A result of the statement is not written with the digits that its type has.")
