"""Checks the number of arguments of a call against the Python function that builds its circuit."""

from __future__ import annotations

from collections.abc import Callable
from functools import lru_cache
from inspect import signature

from zkp_nb.formats.plan.expressions import Unsupported


@lru_cache(maxsize=1024)  # Reading a signature takes longer than lowering most calls.
def check_arity(name: str, function: Callable[..., object], count: int) -> None:
    """Raises `Unsupported` unless the function takes the rows and that many values."""
    try:
        signature(function).bind(*range(1 + count))
    except TypeError:
        raise Unsupported(f"The function {name!r} does not take {count} arguments.") from None
