"""Advice for a misspelt name."""

from __future__ import annotations

from collections.abc import Iterable
from difflib import get_close_matches
from typing import Final

_MAX_LISTED: Final = 30


def did_you_mean(name: object, known: Iterable[str]) -> str:
    """A question that names the closest known name, ignoring case; "" if none is close.

    >>> did_you_mean("Incom", ["age", "income"])
    "Did you mean 'income'?"
    """
    folded = {each.casefold(): each for each in known}
    near = get_close_matches(str(name).casefold(), folded, n=1)
    return f"Did you mean {folded[near[0]]!r}?" if near else ""


def column_advice(name: object, columns: Iterable[str], lead: str = "Its columns are") -> str:
    """What to say about a column that a table lacks: the closest one, and the first few of all."""
    names = list(columns)
    more = f" and {len(names) - _MAX_LISTED:,} more" if len(names) > _MAX_LISTED else ""
    return f"{did_you_mean(name, names)} {lead} {', '.join(map(repr, names[:_MAX_LISTED]))}{more}.".lstrip()
