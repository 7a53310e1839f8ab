"""Tracks which earlier values each variable's value was derived from, across the statements of a notebook.

Built on the per-statement analysis of lineage.py. It is a heuristic: it suggests where to look for a frame's parents,
and which frames are its descendants. The data decide the actual derivation.
"""

from __future__ import annotations

import ast
import re
from bisect import bisect_right
from collections import Counter
from collections.abc import Callable, Collection, Iterable, Sequence
from dataclasses import dataclass
from functools import lru_cache
from typing import Final, NamedTuple, TypeAlias

from zkp_nb.frontends.python.files import statements_of
from zkp_nb.notebook.code.choosing import chosen_from
from zkp_nb.notebook.code.lineage import read_statements
from zkp_nb.proving.project.committed_tables import VariableAt
from zkp_nb.util.graphs import reachable

_Functions: TypeAlias = tuple[tuple[str, tuple[str, ...]], ...]
"""Names of functions, each with the globals that it reads."""


@dataclass(frozen=True, eq=False)
class _Value:
    """A value that a variable got at some moment, and those that it was made from.

    Attributes:
        kind: equal for values that the same code made from the same sources, so rerunning a cell changes nothing.
        chosen: the sources from which the code only selected rows and columns.
    """

    since: VariableAt
    kind: int
    sources: tuple[_Value, ...] = ()
    chosen: tuple[_Value, ...] = ()


class Ancestry:
    """What the variables held while some cells ran.

    Args:
        cells: code of the cells that ran, the oldest first.
        globals_of: names of the global variables that a function of the user's reads.
    """

    def __init__(self, cells: Iterable[str], globals_of: Callable[[str], Collection[str]]) -> None:
        self._values: dict[str, list[_Value]] = {}
        self._kinds: dict[tuple[str | int, ...], int] = {}
        self._elements: dict[tuple[_Value, str], _Value] = {}
        for number, cell in enumerate(cells, 1):
            for assignments in _assignments_in(cell, _functions_behind(cell, globals_of)):
                now = []
                for name, line, code, names, chosen in assignments:
                    at = VariableAt(name, number, line)
                    sources = {it: self._value(at._replace(name=it)) for it in names}
                    kind = self._kind(name, code, *(source.kind for source in sources.values()))
                    kept = tuple(source for it, source in sources.items() if _whole(it) in chosen)
                    now.append(_Value(at, kind, tuple(sources.values()), kept))
                for value in now:
                    self._of(value.since.name).append(value)

    def _of(self, name: str) -> list[_Value]:
        """The values of a variable, oldest first. The first is its value before any cell ran."""
        return self._values.setdefault(name, [_Value(VariableAt(name), self._kind(name))])

    def _kind(self, *made: str | int) -> int:
        return self._kinds.setdefault(made, len(self._kinds))

    def _value(self, variable: VariableAt) -> _Value:
        name = _whole(variable.name)
        values = self._of(name)
        value = values[bisect_right(values, variable._replace(name=name), key=lambda value: value.since) - 1]
        if name == variable.name:
            return value
        element = _Value(value.since, self._kind(variable.name, value.kind), (value,), (value,))
        return self._elements.setdefault((value, variable.name), element)

    def nearest(
        self, variable: VariableAt, among: Collection[VariableAt], *, chosen: bool = False
    ) -> list[VariableAt]:
        """The nearest ancestors of a variable's value that are in `among`, in the order in which the code names them.
        If several variables held the same value, the latest is returned.

        Args:
            chosen: follow only selections of rows and columns.
        """
        known = {self._value(each): each for each in sorted(among)}
        alike = {value.kind: each for value, each in known.items()}
        found: dict[VariableAt, None] = {}
        waiting, seen = [self._value(variable)], set[_Value]()
        while waiting:
            value = waiting.pop()
            if value in seen:
                continue
            held = known.get(value) or alike.get(value.kind)
            if seen and held:
                found[held] = None
            else:
                waiting += reversed(value.chosen if chosen else value.sources)
            seen.add(value)
        return list(found)


class _Assignment(NamedTuple):
    """How one statement makes one variable.

    Attributes:
        sources: the variables that it reads, in the order in which its code names them.
        chosen: those from which it only selects rows and columns.
    """

    name: str
    line: int
    code: str
    sources: Sequence[str]
    chosen: Collection[str]


@lru_cache(maxsize=4096)
def _names_in(cell: str) -> tuple[str, ...]:
    names = (
        node.id
        for statement in statements_of(cell)
        for node in ast.walk(statement)
        if isinstance(node, ast.Name)
    )
    return tuple(dict.fromkeys(names))


def _functions_behind(cell: str, globals_of: Callable[[str], Collection[str]]) -> _Functions:
    """The user's functions that a cell names, or that those use in turn."""
    named = list(filter(globals_of, _names_in(cell)))
    if not named:
        return ()
    return tuple((name, tuple(globals_of(name))) for name in sorted(reachable(named, globals_of)))


@lru_cache(maxsize=4096)  # Each new cell needs the ancestry of all earlier ones.
def _assignments_in(cell: str, functions: _Functions) -> list[list[_Assignment]]:
    """Those of each statement of a cell."""
    globals_by_function = dict(functions)
    statements = []
    for statement, made in read_statements(cell, lambda name: globals_by_function.get(name, ())):
        assignments = []
        for name, making in made.items():
            read = _elements({source for source, _ in making.sources}, making.code)
            places = sorted((making.code.find(source), source) for source in read)
            sources = [source for _, source in places]
            chosen = chosen_from(statement, name)
            assignments.append(_Assignment(name, statement.lineno, making.code, sources, chosen))
        statements.append(assignments)
    return statements


_ELEMENT: Final = re.compile(r"\b(\w+)\[(?:\d+|'[^']*')\]")


def _elements(names: set[str], code: str) -> set[str]:
    """The names, plus subscripts such as `months[3]`, which replace a name that is read only through them."""
    found = [each for each in _ELEMENT.finditer(code) if each[1] in names]
    often = Counter(re.findall(r"\w+", code))
    often.subtract(each[1] for each in found)
    return names - {each[1] for each in found if not often[each[1]]} | {each[0] for each in found}


def _whole(name: str) -> str:
    """The variable of a possibly subscripted name: `months` for `months[3]`."""
    return name.partition("[")[0]
