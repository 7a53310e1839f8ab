"""The values that a script has during compilation, besides constants and the stand-ins of libraries."""

from __future__ import annotations

from argparse import Namespace
from collections import ChainMap, deque
from collections.abc import Callable, Iterable, Iterator, MappingView, Sequence
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from types import FunctionType, MethodType, ModuleType, SimpleNamespace
from typing import Any, Final, NoReturn, TypeAlias

import numpy as np

from zkp_nb.formats.plan.expressions import Column, Expr, Unsupported
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.relations.rows import Rows
from zkp_nb.frontends.symbolic import Symbolic, Unknown
from zkp_nb.stories.compiler.control_flow.guards import Guard

Value: TypeAlias = Any
"""Any object of the script."""

Thunk: TypeAlias = Callable[[], Value]

HOOKS: Final = "__zkp__"
"""The built-in name through which rewritten code calls the compiler."""

SCRIPT_CLASS: Final = "__zkp_class__"
"""An attribute of the classes that the script defines."""

ABSENT: Final[Value] = object()
"""Stands for an unbound variable, and for an item that a list or dictionary lacks."""


class Foreign(Unknown):
    """What code that is not compiled gives.

    Attributes:
        only_reads: calling it leaves its arguments as they are.
        is_display: it belongs to plotting or logging, which is taken not to raise.
        aliases: objects that it may be, or be a part of.
        real: its value on this machine, if it comes from the environment. That may only name files.
        dotted_name: its full name, if it is a member of a library that only shows things.
        is_text: it counts as a display only because it is a text. What a function makes of it may be data again.
        is_selection: it is taken for a mask or several labels, for which `loc` adds no row.
        pickle: the file that `read_pickle` has read it from, unless it has changed since. Only a plain run opens that.
    """

    is_selection = False
    is_text = False
    pickle: Path | None = None

    def __init__(
        self, reason: str, *, only_reads: bool = True, is_display: bool = False, aliases: Sequence[Value] = (),
        real: Value = ABSENT, name: str = "", dotted_name: str = "",
    ) -> None:  # fmt: skip
        super().__init__(reason)
        self.only_reads, self.is_display, self.aliases = only_reads, is_display, aliases
        self.real, self.name = real, name
        self.dotted_name = dotted_name

    def __getattr__(self, name: str) -> NoReturn:  # type: ignore[override]
        raise AttributeError(name) if name.startswith("__") else Unsupported(self.reason)

    def __eq__(self, other: object) -> NoReturn:
        raise Unsupported(self.reason)

    __hash__ = object.__hash__


class Choice(Symbolic):
    """One of several values that no single expression can hold. An operation runs once for each.

    Attributes:
        options: their guards exclude each other.
    """

    def __init__(self, options: Sequence[tuple[Guard, Value]]) -> None:
        self.options = options

    def __eq__(self, other: object) -> NoReturn:
        raise Unsupported("A value that depends on a branch is used where a constant is needed.")

    __hash__ = object.__hash__


@dataclass(eq=False)
class Loop:
    """The iterations of a loop over the data. Its body runs once, on parameters.

    Attributes:
        values: of each parameter, over `rows`.
        key: parameters that together differ in any two iterations, if that is known.
        labels: those parameters as the scalars of its item.
        owned: by their ids, the objects that exist once for each iteration, each with the loop that made it.
    """

    rows: Rows
    values: ChainMap[str, Expr] = field(default_factory=ChainMap)
    key: tuple[Column, ...] = ()
    owned: dict[int, tuple[Value, Loop]] = field(default_factory=dict)
    labels: tuple[Col, ...] = ()

    def over(self, rows: Rows) -> Loop:
        """The loop over some of the same iterations, in any order."""
        return Loop(rows, self.values.new_child(), self.key, self.owned, self.labels)

    def own(self, objects: Iterable[Value]) -> None:
        """Notes objects that each iteration makes."""
        self.owned |= {id(part): (part, self) for part in objects}


@dataclass(eq=False)
class Many:
    """In a list: the entries that each iteration of a loop added. As a key of a dictionary: the same for its pairs.

    Attributes:
        running: while a loop runs over the same iterations, the entries of the current one.
    """

    loop: Loop
    entries: list[Value]
    running: Sequence[Value] = ()


@dataclass(eq=False)
class Gap:
    """In a list or set, or as a key of a dictionary: any number of unknown entries."""

    unknown: Unknown


@dataclass(frozen=True)
class DataKey:
    """A key of a dictionary that is computed from the data."""

    exprs: tuple[Expr, ...]
    value: Value = field(compare=False)


class Items(list[Value]):
    """What is left of a generator. It is computed at once, so that a branch can be undone."""


@dataclass(frozen=True, eq=False)
class Bound:
    """A method of a stand-in."""

    owner: Value
    name: str
    function: Value

    def __call__(self, *args: Value, **options: Value) -> Value:
        return self.function(*args, **options)


def options_of(value: Value) -> Sequence[tuple[Guard, Value]]:
    """The values that it may be."""
    if not isinstance(value, Choice):
        return [(True, value)]
    return value.options


def is_open_entry(entry: Value) -> bool:
    """Whether an entry of a container stands for anything but exactly one known position."""
    return any(
        option is ABSENT or isinstance(option, Many | Gap | DataKey) for _, option in options_of(entry)
    )


def has_repeats(entries: Iterable[Value]) -> bool:
    """Whether an entry of a list may stand for several items."""
    return any(isinstance(option, Many | Gap) for entry in entries for _, option in options_of(entry))


def is_open(value: Value) -> bool:
    """Whether it is a container whose length or keys depend on the data."""
    if isinstance(value, dict):
        return any(map(is_open_entry, (*value, *value.values())))
    return isinstance(value, list | tuple | set | deque) and any(map(is_open_entry, value))


def is_script_function(value: Value) -> bool:
    """Whether the script defined it with `def` or `lambda`."""
    return isinstance(value, FunctionType) and HOOKS in getattr(value, "__builtins__", ())


def is_instance(value: Value) -> bool:
    """Whether it is an object whose attributes are the script's own state."""
    return isinstance(value, Namespace | SimpleNamespace) or hasattr(type(value), SCRIPT_CLASS)


def attributes_of(instance: Value) -> dict[str, Value]:
    """What an object stores, also in slots."""
    slots = (name for cls in type(instance).__mro__ for name in vars(cls).get("__slots__", ()))
    stored = {name: getattr(instance, name) for name in slots if name[:2] != "__" and hasattr(instance, name)}
    return {**getattr(instance, "__dict__", {}), **stored}


def members_of(value: Value) -> Iterable[Value]:
    """The values that a container or object holds directly."""
    if isinstance(value, dict):
        return (*value, *value.values())
    if isinstance(value, list | tuple | set | frozenset | deque | MappingView):
        return value  # type: ignore[return-value]
    match value:
        case Choice():
            return [option for _, option in value.options]
        case Many():
            return value.entries
        case Gap():
            return [value.unknown]
        case DataKey():
            return [value.value]
        case BaseException():
            return value.args
        case slice():
            return value.start, value.stop, value.step
        case np.ndarray() if value.dtype == object:
            return value.flat
    return attributes_of(value).values() if is_instance(value) else ()


def parts_of(value: Value) -> Iterator[Value]:
    """The value and all that it holds, depth first."""
    pending, seen = [value], dict[int, Value]()
    while pending:
        if id(part := pending.pop()) not in seen:
            seen[id(part)] = part
            yield part
            if type(part) not in (str, int, float):
                pending += reversed([*members_of(part)])


def is_constant(value: Value) -> bool:
    """Whether nothing in it depends on the data."""
    return not any(isinstance(part, Symbolic | Many | Col) for part in parts_of(value))


def unknowns_in(value: Value) -> list[Unknown]:
    """The unknown values in it."""
    return [part for part in parts_of(value) if isinstance(part, Unknown)]


def special_method(value: Value, name: str) -> Value:
    """A method such as `__len__`, if the script has defined it for the value's class. Otherwise None."""
    return getattr(value, name) if is_script_function(getattr(type(value), name, None)) else None


def defining_module(value: Value) -> str:
    """The module with the code of a function or object, whatever `wraps` says."""
    if isinstance(value, partial | MethodType):
        return defining_module(value.func if isinstance(value, partial) else value.__func__)
    if isinstance(value, FunctionType | ModuleType):
        return str(getattr(value, "__globals__", vars(value)).get("__name__"))
    if isinstance(value, Bound):
        return ""
    return str((value if isinstance(value, type) else type(value)).__module__)


def is_stand_in(value: Value) -> bool:
    """Whether it stands for an object, a function or a class of a library."""
    return isinstance(value, Symbolic) or defining_module(value).startswith("zkp_nb.frontends.")
