"""Lets one command compute each pure result once, such as a parsed statement, and forgets all of them at its end.

A cache for the whole process would keep the plans of every receipt that a server or a kernel has ever seen.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from functools import wraps
from typing import Any, Final, ParamSpec, TypeAlias, TypeVar, cast

Params = ParamSpec("Params")
Result = TypeVar("Result")

MAX_RESULTS: Final = 512
"""Of one function. The one that was used longest ago is dropped first, which bounds the memory."""

SharedResults: TypeAlias = dict[object, dict[Hashable, Any]]

_RESULTS: Final = ContextVar[SharedResults | None]("shared_work", default=None)
_MISSING: Final = object()


@contextmanager
def sharing_work(kept: SharedResults | None = None) -> Iterator[None]:
    """Inside it, `shared_by` functions reuse their results. It can be nested, and can decorate a function.

    Args:
        kept: holds the results, for a caller that keeps them from one command to the next.
    """
    results = _RESULTS.get() if kept is None else kept
    token = _RESULTS.set({} if results is None else results)
    try:
        yield
    finally:
        _RESULTS.reset(token)


class Identity:
    """A key that stands for one object, which it keeps alive."""

    def __init__(self, value: object) -> None:
        self._value = value

    def __hash__(self) -> int:
        return id(self._value)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Identity) and other._value is self._value


def _key_of_arguments(*args: object, **kwargs: object) -> Hashable:
    return tuple(map(_frozen, args)), _frozen(kwargs)


def _frozen(value: object) -> Hashable:
    if isinstance(value, dict):
        return tuple((key, _frozen(item)) for key, item in value.items())
    if isinstance(value, list):
        return tuple(value)
    if isinstance(value, set):
        return frozenset(value)
    return value if isinstance(value, Hashable) else object()  # which equals no earlier key


def shared_by(
    key_of: Callable[..., Hashable] = _key_of_arguments,
    limit: int | None = None,
) -> Callable[[Callable[Params, Result]], Callable[Params, Result]]:
    """Caches a function inside `sharing_work`. Callers must not change its results. Errors are not cached.

    Args:
        key_of: gets the arguments, and must return all that the result depends on. By default, their values.
        limit: replaces `MAX_RESULTS`, for large results.
    """

    def decorate(function: Callable[Params, Result]) -> Callable[Params, Result]:
        @wraps(function)
        def cached(*args: Params.args, **kwargs: Params.kwargs) -> Result:
            scope = _RESULTS.get()
            if scope is None:
                return function(*args, **kwargs)
            results = scope.setdefault(function, {})
            key = key_of(*args, **kwargs)
            result = results.pop(key, _MISSING)
            if result is _MISSING:
                result = function(*args, **kwargs)
            results[key] = result
            if len(results) > (limit or MAX_RESULTS):
                results.pop(next(iter(results)), None)
            return cast(Result, result)

        return cached

    return decorate
