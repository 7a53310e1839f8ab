"""A running file or function, and the names that its variables get in the synthesized notebook."""

from __future__ import annotations

import ast
from argparse import Namespace
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field
from itertools import chain, count
from types import FrameType, FunctionType, ModuleType
from typing import Any, Final

from zkp_nb.notebook.scripts.cell_synthesis import Results, place
from zkp_nb.notebook.scripts.files import Target
from zkp_nb.notebook.scripts.source import Function, Source, Sources, received, stored

_WITHOUT_ATTRIBUTES: Final = frozenset({bool, int, float, str, list, tuple, dict, FunctionType, ModuleType})


@dataclass
class Loop:
    """A `for` statement that is running.

    Attributes:
        items: the expression that it loops over, and `kept` the variables that only this expression has.
    """

    items: ast.expr
    kept: dict[str, Any]
    iteration: int = 0


@dataclass(eq=False)
class Run:
    """A file or a function that runs.

    Attributes:
        lines: the statement on each of its lines.
        site: the call that started it; None if a library called it.
        own: names of its variables in the notebook, where they differ.
        statement: the statement that is running.
        failed: whether that raised.
        results: the return values of the calls in that statement.
        kept: variables of the functions that it called, which their return values refer to.
        returned: its return expression.
        is_entry: code that is not tracked has started it.
        previous: the statement before the running one.
        targets: the files that the running statement may write in native code.
        touches_frames: one of its statements may have used a frame, or written a table.
    """

    frame: FrameType
    source: Source
    sources: Sources
    lines: Mapping[int, ast.stmt]
    site: ast.Call | None = None
    own: Mapping[str, str] = field(default_factory=dict)
    statement: ast.stmt | None = None
    failed: bool = False
    results: Results = field(default_factory=dict)
    kept: dict[str, Any] = field(default_factory=dict)
    returned: ast.expr | None = None
    is_entry: bool = False
    previous: ast.stmt | None = None
    loops: dict[ast.stmt, Loop] = field(default_factory=dict)
    targets: list[Target] = field(default_factory=list)
    touches_frames: bool = False

    @property
    def values(self) -> dict[str, Any]:
        """Its variables, and as `self.sales` the attributes of objects whose classes the script defines."""
        found = {
            name: value for name, value in dict(self.frame.f_locals).items() if not name.startswith("__")
        }
        for name, value in [*found.items()]:
            if self._has_attributes(value):
                found |= {
                    f"{name}.{attribute}": each
                    for attribute, each in [*object.__getattribute__(value, "__dict__").items()]
                }
        return found

    def _has_attributes(self, value: object) -> bool:
        # Only types are asked, since a proxy may run code for any attribute.
        kind = type(value)
        if kind in _WITHOUT_ATTRIBUTES or issubclass(kind, type | ModuleType) or not kind.__dictoffset__:
            return False
        return issubclass(kind, Namespace) or self.sources.define(value)

    @property
    def names(self) -> dict[str, str]:
        """Names of its variables in the notebook, and of such attributes: `Report_sales`."""
        return self._names_of(self.values)

    def _names_of(self, values: Mapping[str, Any]) -> dict[str, str]:
        found = dict(self.own)
        for name in (name for name in values if "." in name):
            variable, _, attribute = name.partition(".")
            kind = type(values[variable]).__name__
            found[name] = f"{kind.lstrip('_')}_{attribute.lstrip('_')}"
        return found

    @property
    def variables(self) -> dict[str, Any]:
        """Its own and the kept variables, by their names in the notebook."""
        values = self.values
        names = self._names_of(values)
        kept = {name: value for loop in self.loops.values() for name, value in loop.kept.items()} | self.kept
        return kept | {names.get(name, name): value for name, value in values.items()}

    def called(self, name: str) -> str:
        """The name of a variable in the notebook."""
        return self.own.get(name, name)

    def gave(self, call: ast.Call, result: ast.expr | None) -> None:
        """Records the return value of a call in the running statement; None if it is unknown."""
        before = self.results.get(place(call), [])
        self.results[place(call)] = None if result is None or before is None else [*before, result]


def shared_names(
    function: Function, call: ast.Call, arguments: Mapping[str, ast.expr], above: Run
) -> dict[str, str]:
    """Names in the notebook that a function's variables share with those of the code that calls it.

    A returned variable takes the name of the variable that receives it. A parameter takes the name of its argument,
    unless the function reassigns it.
    """
    names = {name: above.called(it) for name, it in received(function, call, above.statement).items()}
    kept = stored(function)
    for name, argument in arguments.items():
        if isinstance(argument, ast.Name) and name not in kept and name not in names:
            called = above.called(argument.id)
            if called not in names.values():
                names[name] = called
    return names


def own_names(
    function: str, variables: Iterable[str], taken: Collection[str], shared: Mapping[str, str]
) -> dict[str, str]:
    """Notebook names for all of a function's variables. Each keeps its own name unless that is taken."""
    names = dict(shared)
    for name in variables:
        if name not in names:
            plain, prefix = name.lstrip("_") or name, function.lstrip("_")
            others = (f"{prefix}_{plain}{number or ''}" for number in count())
            used = {*taken, *names.values()}
            names[name] = next(each for each in chain([plain], others) if each not in used)
    return names
