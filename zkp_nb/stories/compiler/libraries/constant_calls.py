"""Computes a library's function that has no stand-in, if all its arguments are constants.

    limit = scipy.stats.chi2.ppf(0.99, 1)        # 6.63..., as if the script had that number
    scipy.stats.binom(10, 0.5).sf(7)             # through an object, which stays wrapped

Only libraries without side effects are run.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from copy import deepcopy
from pkgutil import resolve_name
from types import ModuleType
from typing import Final

import numpy as np

from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.scalars import Scalar
from zkp_nb.stories.compiler.control_flow import flow
from zkp_nb.stories.compiler.control_flow.merging import is_scalar
from zkp_nb.stories.compiler.objects.values import ABSENT, Foreign, Thunk, Value, is_constant, parts_of
from zkp_nb.stories.compiler.session import current

_COMPUTING: Final = re.compile(
    r"(scipy\.(stats|special|linalg|spatial|integrate|interpolate)|statsmodels\.(api\.)?stats"
    r"|urllib\.parse|html|base64|cmath|colorsys)(\..*)?"
)
_IMPURE: Final = re.compile(
    r"(?i)rvs|rand|sampl(e|ing)(?!size)|boot|permutation|monte_?carlo|qmc|simul|goodness_of_fit|dunnett"
    r"|multivariate|plot|(^|\.)(set|_|test$|main$)"
)
_CHANGES_OBJECT: Final = re.compile(r"(set|add|insert)_\w+|extend|update")
_GIVES_TEXT: Final = re.compile(r"urllib\.parse\.(un)?quote(_plus)?|html\.(un)?escape")


class Computable(Foreign):
    """A member of such a library. It is unknown unless it is called with constants."""

    def __init__(self, unknown: Foreign, path: str, resolve: Thunk) -> None:
        super().__init__(unknown.reason, only_reads=True, name=path.rpartition(".")[2])
        self.path = path
        self.resolve = resolve


def library_member(unknown: Foreign, path: str) -> Foreign:
    """What stands for a dotted name that has no stand-in."""
    if _COMPUTING.fullmatch(path) and not _IMPURE.search(path):
        return Computable(unknown, path, lambda: resolve_name(path))
    return unknown


def computed_attribute(owner: Computable, name: str) -> Value:
    """`owner.name`, or `ABSENT` if it cannot be computed."""
    if not _IMPURE.search(name):
        with suppress(AttributeError, ImportError):
            return _wrap(getattr(owner.resolve(), name), owner, f"{owner.path}.{name}")
    return ABSENT


def computed_call(function: Value, args: Sequence[Value], options: Mapping[str, Value]) -> Value:
    """The result of a call, or `ABSENT` if it cannot be computed."""
    given = [args, options]
    path, _ = current().libraries.names.get(id(function), ("", None))
    if _COMPUTING.fullmatch(path) and is_constant(given):  # Its stand-in takes only the data.
        function = library_member(Foreign(path), path)
    if not isinstance(function, Computable):
        return ABSENT
    if not is_constant(given):
        if _GIVES_TEXT.fullmatch(function.path) and args and isinstance(args[0], Scalar):
            flow.may_raise(function)
            return Scalar(c.present(c.opaque(function.reason, "string")))  # It can still be counted.
        return ABSENT
    # A function of the script may use the data, and an iterator would be used up.
    if any(callable(part) or isinstance(part, Iterator) for part in parts_of(given)):
        return ABSENT
    with suppress(Exception):
        first = function.resolve()(*deepcopy(args), **deepcopy(options))  # It may write into an argument.
        second = function.resolve()(*args, **options)
        # An option can make a function draw random numbers.
        if _fingerprint(first) == _fingerprint(second):
            result = _wrap(second, function, function.path)
            return ABSENT if path and isinstance(result, Computable) else result
    return ABSENT


def _fingerprint(value: Value) -> str:
    return re.sub(r" at 0x\w+", "", repr(value))


def _wrap(value: Value, origin: Foreign, path: str) -> Value:
    """Plain data are constants. Any other object could draw random numbers, or change."""
    if all(
        is_scalar(part) or isinstance(part, tuple | list | dict | bytes | np.ndarray)
        for part in parts_of(value)
    ):
        return value
    if not isinstance(value, ModuleType) and any(map(_CHANGES_OBJECT.fullmatch, dir(value))):
        return ABSENT
    is_immutable = path.startswith(("scipy.", "statsmodels.")) or callable(value)
    return Computable(origin, path, lambda: value) if is_immutable else ABSENT
