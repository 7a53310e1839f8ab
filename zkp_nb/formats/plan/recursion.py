"""Keeps recursive functions from repeating their work on the shared parts of a plan."""

from __future__ import annotations

from collections.abc import Callable, Hashable
from contextvars import ContextVar
from functools import wraps
from typing import ParamSpec, TypeVar

Params = ParamSpec("Params")
Result = TypeVar("Result")


def cache_recursion(function: Callable[Params, Result]) -> Callable[Params, Result]:
    """Caches a recursive function until its outermost call returns, so that no plan is kept alive.

    Unhashable arguments other than sets are compared by identity. Neither they nor the results may be changed.
    """
    current = ContextVar[dict[Hashable, tuple[Result, object]] | None](function.__name__, default=None)

    @wraps(function)
    def cached(*args: Params.args, **kwargs: Params.kwargs) -> Result:
        if (results := current.get()) is None:
            token = current.set({})
            try:
                return function(*args, **kwargs)
            finally:
                current.reset(token)
        key = (*map(_key_of, (*args, *kwargs.values())), *kwargs)
        if key not in results:
            results[key] = function(*args, **kwargs), (args, kwargs)  # Their ids must not be reused.
        return results[key][0]

    return cached


def _key_of(argument: object) -> Hashable:
    if isinstance(argument, set):
        return frozenset(argument)
    return argument if isinstance(argument, Hashable) else id(argument)
