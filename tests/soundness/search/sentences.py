"""The meaning of sentences that allow more than their claim accepts, such as any one of several equal rows."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

Rows = list[dict[str, Any]]


def _place_lag(statement: Any, source: Rows, output: Rows) -> bool:
    """The value of a row of the same key whose place is so much less; of any, if there are several."""
    statement = statement.claimed

    def allowed(row: dict[str, Any]) -> list[Any]:
        key, place = [row[name] for name in statement.by], row[statement.place]
        if None in (*key, place) or place < statement.periods:
            return [None]
        return [
            each[statement.column]
            for each in source
            if [each[name] for name in statement.by] == key
            and each[statement.place] == place - statement.periods
        ] or [None]

    return all(
        after[statement.into] in allowed(before) and after == before | {statement.into: after[statement.into]}
        for before, after in zip(source, output, strict=True)
    )


WEAKER_THAN_CLAIMED: dict[str, Callable[..., bool]] = {"place-lag": _place_lag}
"""By kind: whether a statement holds of the rows of its inputs and outputs."""
