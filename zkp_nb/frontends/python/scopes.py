"""Variables, and the user's functions and classes, as the interpreter holds them."""

from __future__ import annotations

import ast
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from functools import partial
from types import FunctionType
from typing import Any

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.symbolic import Symbolic


@dataclass
class Scope:
    """The variables of a module, a call or a comprehension.

    Attributes:
        real: for a module of the user's, its real global variables.
    """

    outer: Scope | None = None
    values: dict[str, Any] = field(default_factory=dict)
    declared_global: set[str] = field(default_factory=set)
    real: Mapping[str, Any] | None = None

    @property
    def top(self) -> Scope:
        """The scope of the module."""
        return self.outer.top if self.outer else self

    def holder(self, name: str) -> Scope:
        """The scope in which a name is looked up."""
        return self if name in self.values or self.outer is None else self.outer.holder(name)

    def replace(self, old: Any, new: Any) -> None:
        """Gives every visible variable that holds an object another one."""
        self.values |= {name: new for name, value in self.values.items() if value is old}
        if self.outer:
            self.outer.replace(old, new)

    def set(self, name: str, value: Any) -> None:
        """Assigns a variable."""
        (self.top if name in self.declared_global else self).values[name] = value


@dataclass(eq=False)
class Function:
    """A function or lambda of the user's. Calling it interprets its body.

    Attributes:
        defaults: by the names of the parameters.
        run: interprets the body in a scope, and gives what it returns.
    """

    name: str
    parameters: ast.arguments
    defaults: dict[str, Any]
    closure: Scope
    run: Callable[[Scope], Any]

    @property
    def __name__(self) -> str:
        return self.name

    def __call__(self, /, *args: Any, **options: Any) -> Any:
        spec = self.parameters
        positional = [each.arg for each in (*spec.posonlyargs, *spec.args)]
        names = [*positional, *(each.arg for each in spec.kwonlyargs)]
        given = dict(zip(positional, args, strict=False))
        values = self.defaults | given | {name: options.pop(name) for name in names if name in options}
        rest = args[len(positional) :]
        if values.keys() != {*names} or (rest and not spec.vararg) or (options and not spec.kwarg):
            raise Unsupported(f"The arguments do not fit `{self.name}`.")
        if spec.vararg:
            values[spec.vararg.arg] = rest
        if spec.kwarg:
            values[spec.kwarg.arg] = options
        return self.run(Scope(self.closure, values))


class Instance(Symbolic):
    """An object of a class of the user's."""

    def __init__(self, members: dict[str, Any]) -> None:
        self._members = members

    def __getattr__(self, name: str) -> Any:
        found = self._members[name] if name in self._members else super().__getattr__(name)
        return partial(found, self) if isinstance(found, Function | FunctionType) else found

    def __call__(self, *args: Any, **options: Any) -> Any:
        return self.__getattr__("__call__")(*args, **options)

    def defines(self, name: str) -> bool:
        """Whether the user's code has given it this attribute, which may then be read even if it is private."""
        return name != "_members" and (name in vars(self) or name in self._members)

    def copied(self) -> Instance:
        """Another object with the same attributes."""
        found = Instance(self._members)
        vars(found).update(vars(self))
        return found


class Class(Symbolic):
    """A class of the user's, with the members of its own body and of its bases among the user's."""

    def __init__(self, members: dict[str, Any]) -> None:
        self._members = members

    def __getattr__(self, name: str) -> Any:
        return self._members[name] if name in self._members else super().__getattr__(name)

    def __call__(self, *args: Any, **options: Any) -> Instance:
        made = Instance(self._members)
        if "__init__" in self._members:
            self._members["__init__"](made, *args, **options)
        else:  # a dataclass
            vars(made).update(zip(self._members["__fields__"], args, strict=False), **options)
        return made
