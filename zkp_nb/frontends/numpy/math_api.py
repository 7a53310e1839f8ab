"""Stands for the module `math`."""

from __future__ import annotations

import math
from collections.abc import Callable
from dataclasses import replace
from functools import partial
from typing import Any, Final

from zkp_nb.frontends.numpy.api import or_real
from zkp_nb.frontends.pandas import arithmetic as a
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.values import elementwise


def _whole(name: str, col: Col) -> Col:
    return a.python_integer(partial(a.whole, name), col)


def _real(name: str, col: Col) -> Col:
    """Outside its domain, a function of `math` raises."""
    is_outside = a.compare("<" if name == "sqrt" else "<=", col, c.constant(0))
    return replace(c.require(c.negated(is_outside), a.real(name, col), ValueError), is_python=True)


def _log(col: Col, base: Col | None = None) -> Col:
    return _real("ln", col) if base is None else a.divide(_real("ln", col), _real("ln", base))


_FUNCTIONS: Final[dict[str, Callable[..., Col]]] = {
    **{name: function for name, function in a.UNARY.items() if hasattr(math, name)},
    **{name: partial(_whole, name) for name in ("floor", "ceil", "trunc")},
    **{name: partial(_real, name) for name in ("sqrt", "log2", "log10")},
    "fabs": a.UNARY["abs"],
    "pow": a.power,
    "log": _log,
}
_NAMES: Final[dict[str, Any]] = {
    **{
        name: or_real(getattr(math, name), partial(elementwise, function))
        for name, function in _FUNCTIONS.items()
    },
    **{name: getattr(math, name) for name in ("pi", "e", "tau", "inf", "nan")},
}
__all__ = sorted(_NAMES)


def __getattr__(name: str) -> Any:
    if name not in _NAMES:
        raise AttributeError(name)
    return _NAMES[name]
