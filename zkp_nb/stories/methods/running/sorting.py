"""Makes pandas keep tied rows in their order, as a method does. An unstable sort may give that order too."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from functools import wraps
from typing import Any
from unittest.mock import patch

import pandas as pd


@contextmanager
def stable_sorts(on_tie: Callable[[], None] | None = None) -> Iterator[None]:
    """Every sort inside it is stable.

    Args:
        on_tie: is called the first time that this changes a result.
    """

    def stabilize(sort: Callable[..., pd.DataFrame | pd.Series]) -> Callable[..., object]:
        @wraps(sort)
        def stable(frame: pd.DataFrame | pd.Series, *args: object, **options: object) -> object:
            nonlocal on_tie
            if options.get("kind") in ("stable", "mergesort"):
                return sort(frame, *args, **options)
            copying = {name: value for name, value in options.items() if name != "inplace"}
            unstable: Any = sort(frame, *args, **copying) if on_tie else None
            result = sort(frame, *args, **options | {"kind": "stable"})
            if on_tie and not (frame if options.get("inplace") else result).equals(unstable):
                on_tie()
                on_tie = None
            return result

        return stable

    with ExitStack() as patches:
        for type_ in (pd.DataFrame, pd.Series):
            for name in ("sort_values", "sort_index"):
                patches.enter_context(patch.object(type_, name, stabilize(getattr(type_, name))))
        yield
