"""The parameters that a stand-in implements, read from its code."""

from __future__ import annotations

import dis
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field
from functools import cache, partial
from inspect import Parameter, getattr_static, signature
from types import CodeType, FunctionType, MethodType
from typing import Final, TypeAlias

Function: TypeAlias = Callable[..., object]

_TARGET: Final = "function"
"""A stand-in that forwards its arguments has their receiver in a closure variable or bound argument of this name."""

_USER_NAMES: Final = ("named", "constraints")


@dataclass
class Parameters:
    """Those of a stand-in and of the functions to which it forwards.

    Attributes:
        defaults: by name, in their order.
        unread: accepted, but without effect.
        is_open: it takes any keyword, and refuses unknown ones itself.
        takes_names: it takes any keyword as the name of a column or table, so it must get no option of the real one.
        is_variadic: its first parameter takes any number of values, such as the tables of a split.
    """

    defaults: dict[str, object] = field(default_factory=dict)
    unread: set[str] = field(default_factory=set)
    is_open: bool = True
    takes_names: bool = False
    is_variadic: bool = False

    @property
    def required(self) -> list[str]:
        """The names of the parameters without a default, in their order."""
        return [name for name, default in self.defaults.items() if default is Parameter.empty]


def parameters_of(functions: Iterable[Function]) -> Parameters:
    """The parameters of functions of which each passes its remaining keywords on to the next."""
    own = Parameters()
    for function, bound_count in (link for outer in functions for link in _chain(outer)):
        read, own.is_open = read_variables(function.__code__), False
        own.is_variadic = False
        for place, (name, parameter) in enumerate(
            signature(function, follow_wrapped=False).parameters.items()
        ):
            is_bound = place < bound_count and parameter.kind is Parameter.POSITIONAL_OR_KEYWORD
            if parameter.kind is Parameter.VAR_KEYWORD:
                own.is_open, own.takes_names = name in read, name in _USER_NAMES
            elif parameter.kind is Parameter.VAR_POSITIONAL:
                own.is_variadic = name in read and not own.defaults
            elif parameter.kind in (Parameter.POSITIONAL_OR_KEYWORD, Parameter.KEYWORD_ONLY) and not is_bound:
                own.defaults.setdefault(name, parameter.default)
                own.unread |= {name} - read
        if not own.is_open:
            break
    return own


def is_stand_in(value: object) -> bool:
    """Whether it is a function of a front end. Its `__module__` may be that of the real one."""
    while isinstance(value, partial | MethodType):
        value = value.func if isinstance(value, partial) else value.__func__
    module = value.__globals__.get("__name__") if isinstance(value, FunctionType) else None
    return str(module).startswith("zkp_nb.frontends.")


def _chain(function: object) -> Iterator[tuple[FunctionType, int]]:
    """A function and those to which it forwards, each with the number of its arguments that are bound already."""
    bound: tuple[object, ...] = ()
    if isinstance(function, type):
        bound, function = (None,), getattr_static(function, "__init__")
    while isinstance(function, partial | MethodType):
        if isinstance(function, partial):
            bound, function = (*function.args, *bound), function.func
        else:
            bound, function = (function.__self__, *bound), function.__func__
    if isinstance(function, FunctionType):
        yield function, len(bound)
        code = function.__code__
        if _TARGET in code.co_freevars and function.__closure__:
            yield from _chain(function.__closure__[code.co_freevars.index(_TARGET)].cell_contents)
        else:
            yield from _chain(dict(zip(code.co_varnames, bound, strict=False)).get(_TARGET))


@cache
def read_variables(code: CodeType) -> frozenset[str]:
    """The local variables that a function uses."""
    loads = (step.argval for step in dis.get_instructions(code) if "LOAD_FAST" in step.opname)
    # Since Python 3.13, one instruction may load two variables.
    return frozenset(code.co_cellvars).union(*(it if isinstance(it, tuple) else [it] for it in loads))
