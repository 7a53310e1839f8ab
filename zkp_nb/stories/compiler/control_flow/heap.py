"""Snapshots of the objects that a script can change, so that a branch can be undone and its effects compared."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Iterator
from contextlib import suppress
from functools import partial
from operator import is_
from types import BuiltinMethodType, CellType, FunctionType, MethodType
from typing import Final, NamedTuple

import numpy as np

from zkp_nb.frontends.pandas.scalars import Scalar
from zkp_nb.frontends.symbolic import Symbolic, Unknown
from zkp_nb.stories.compiler.objects.values import (
    ABSENT,
    SCRIPT_CLASS,
    Bound,
    Choice,
    Foreign,
    Many,
    Value,
    attributes_of,
    is_instance,
    is_script_function,
    members_of,
)

_IMMUTABLE: Final = frozenset({str, int, float, bool, bytes, type(None), Scalar})
_WORK_OF_OBJECT: Final = 20


class StandInState(NamedTuple):
    """The contents of a stand-in, whose class can change too."""

    cls: type
    fields: dict[str, Value]

    def copy(self) -> Value:
        """A new stand-in in this state."""
        stand_in: Value = object.__new__(self.cls)
        object.__setattr__(stand_in, "__dict__", dict(self.fields))
        return stand_in


def read(target: Value) -> Value:
    """A copy of an object's contents: a dictionary, a list, a set or a `StandInState`. None if it has none to copy."""
    match target:
        case Symbolic():
            return StandInState(type(target), dict(vars(target)))
        case CellType():
            with suppress(ValueError):
                return {"": target.cell_contents}
            return {}
        case dict():
            return dict(dict.items(target))
        case list() | deque():
            return list(target)
        case set():
            return set(target)
        case np.ndarray():
            return dict(enumerate(target.ravel().tolist()))
        case type():
            own = vars(target).items() if hasattr(target, SCRIPT_CLASS) else ()
            return {name: value for name, value in own if not name.startswith("__")}
    return attributes_of(target) if is_instance(target) or is_script_function(target) else None


def write(target: Value, contents: Value) -> None:
    """Gives an object the contents that `read` returned.

    Raises:
        TypeError: an array of numbers cannot hold them.
    """
    match target:
        case Symbolic():
            object.__setattr__(target, "__class__", contents.cls)
            object.__setattr__(target, "__dict__", dict(contents.fields))
        case CellType() if contents:
            target.cell_contents = contents[""]
        case CellType():
            del target.cell_contents
        case dict():
            target.clear()
            for key, value in contents.items():
                target[key] = value
        case list() | deque() | set():
            target.clear()
            (target.update if isinstance(target, set) else target.extend)(contents)
        case np.ndarray():
            for place, value in contents.items():
                target.flat[place] = value
        case _:
            base: Value = type if isinstance(target, type) else object
            for name in read(target).keys() - contents.keys():
                base.__delattr__(target, name)
            for name, value in contents.items():
                base.__setattr__(target, name, value)


def is_same(left: Value, right: Value) -> bool:
    """Whether two values are one object, or equal numbers or strings."""
    if left is right:
        return True
    return type(left) is type(right) and type(left) in (int, float, str) and repr(left) == repr(right)


def has_same_contents(left: Value, right: Value) -> bool:
    """Whether two results of `read` hold the same values."""
    if isinstance(left, StandInState):
        return left.cls is right.cls and has_same_contents(left.fields, right.fields)
    if isinstance(left, dict):
        return len(left) == len(right) and all(
            is_same(value, right.get(key, ABSENT)) for key, value in left.items()
        )
    if isinstance(left, list):
        return len(left) == len(right) and all(map(is_same, left, right))
    return bool(left == right)


class Snapshot:
    """The contents of everything that can be reached from some objects.

    Attributes:
        objects: by its id, each object with what `read` gave.
        work: how long it took, in units of a look at one item of a list.
    """

    def __init__(self, roots: Iterable[Value]) -> None:
        self.objects: dict[int, tuple[Value, Value]] = {}
        pending = [*roots]
        self.work = 0
        while pending:
            target = pending.pop()
            if type(target) not in _IMMUTABLE and id(target) not in self.objects:
                contents = read(target)
                self.objects[id(target)] = target, contents
                count = len(pending)
                pending += _references(target, contents)
                self.work += _WORK_OF_OBJECT + len(pending) - count

    @property
    def targets(self) -> list[Value]:
        """The objects."""
        return [target for target, _ in self.objects.values()]

    def changes(self) -> Iterator[tuple[Value, Value]]:
        """The objects that have changed since, with their former contents."""
        for target, contents in self.objects.values():
            if contents is None or _is_untouched(target, contents):
                continue
            is_reordered = isinstance(target, dict) and [*contents] != [*dict.keys(target)]
            if is_reordered or not has_same_contents(contents, read(target)):
                yield target, contents

    def restore(self) -> None:
        """Undoes all changes."""
        for target, contents in self.changes():
            write(target, contents)


def _is_untouched(target: Value, contents: Value) -> bool:
    """A quick test that copies nothing. Most objects pass it, and each branch tests all objects several times."""
    if type(contents) is StandInState:
        return type(target) is contents.cls and _is_untouched(vars(target), contents.fields)
    if type(target) not in (dict, list) or len(target) != len(contents):
        return False
    if type(target) is dict and not all(map(is_, target.values(), contents.values())):
        return False
    return all(map(is_, target, contents))


def _references(target: Value, contents: Value) -> Iterable[Value]:
    match target:
        case Foreign():
            return target.aliases
        case Many():
            return *target.entries, *target.running
        case Choice() | Unknown():
            return members_of(target)
        case Symbolic():
            return [field for field in contents.fields.values() if isinstance(field, Symbolic | dict)]
        case FunctionType() if contents is not None:
            return [
                *(target.__closure__ or ()),
                target.__defaults__,
                target.__kwdefaults__,
                *contents.values(),
            ]
        case MethodType():
            return target.__self__, target.__func__
        case BuiltinMethodType():
            return [target.__self__]
        case Bound():
            return [target.owner]
        case partial():
            return target.func, target.args, target.keywords
        case dict() if "__builtins__" in contents:
            return [value for name, value in contents.items() if name != "__builtins__"]
    if isinstance(contents, dict) and not isinstance(target, dict | np.ndarray):
        bases = target.__bases__ if isinstance(target, type) else [type(target)]
        return [*contents.values(), *bases, *(target if isinstance(target, tuple) else ())]
    return members_of(target)
