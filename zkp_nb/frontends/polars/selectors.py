"""Stands for the module `polars.selectors`. polars itself resolves each selector, on a frame without rows."""

from __future__ import annotations

import operator
from collections.abc import Callable
from typing import Any, Final

import polars.selectors as cs

from zkp_nb.frontends.polars.expressions import Expr, selection


class Selector(Expr):
    """Between selectors, operators combine sets of columns."""

    def __init__(self, real: Any) -> None:
        super().__init__(selection(real).evaluate)
        self.real = real

    def __invert__(self) -> Selector:
        return Selector(~self.real)

    def as_expr(self) -> Expr:
        return Expr(self.evaluate)


def _set_operation(name: str) -> Callable[[Selector, Any], Any]:
    def operation(self: Selector, other: Any) -> Any:
        if isinstance(other, Selector):
            return Selector(getattr(operator, name)(self.real, other.real))
        return getattr(Expr, name)(self, other)

    return operation


for _name in ("__or__", "__and__", "__sub__", "__xor__"):
    setattr(Selector, _name, _set_operation(_name))

__all__: Final = [name for name in cs.__all__ if name not in ("Selector", "is_selector")]


def expand_selector(target: Any, selector: Selector) -> tuple[str, ...]:
    """The names of the columns that it picks."""
    return tuple(target.names(selector))


def __getattr__(name: str) -> Callable[..., Selector]:
    if name not in __all__:
        raise AttributeError(name)

    def selector(*args: Any, **options: Any) -> Selector:
        return Selector(
            getattr(cs, name)(*(it.real if isinstance(it, Selector) else it for it in args), **options)
        )

    return selector
