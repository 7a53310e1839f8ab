"""Merges the branches of a row function where they meet again, so that its plan grows with its tests.

    total = 0
    if row.age > 40:        # two paths, after which `total` is `case(age > 40, 2, 0)`
        total += 2
    if row.is_ill:          # two paths again, and not four
        total += 1

A *region* is a statement or an expression that may branch. Each path through it starts from the same state, and ends
in an *outcome*: a result, and the new contents of the variables and objects. Outcomes of one shape become one. If
several shapes remain, as when only some paths return, the code around the region branches between those.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from typing import Any, Final

from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.chosen_values import Chosen, ChosenItems, family_of
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.scalars import Row, Scalar
from zkp_nb.frontends.pandas.table import Table
from zkp_nb.frontends.pandas.values import merged, tests_of
from zkp_nb.frontends.python import branches
from zkp_nb.frontends.python.scopes import Instance, Scope
from zkp_nb.frontends.symbolic import Unknown

_DEPTH: Final = 2
"""How far below a variable a change is seen. A deeper one gives a plan that does not fit the data."""

_MUTABLE: Final = (list, dict, set, Row, Table, Instance, ChosenItems)


@dataclass
class _Outcome:
    """The end of one path.

    Attributes:
        test: what tells its rows from those of the later paths.
        variables, contents: those of each scope and each object of the `_State`.
    """

    test: Col
    result: Any
    variables: list[dict[str, Any]]
    contents: list[Any]


class _State:
    """The variables that a region sees, and the objects in them that it could change."""

    def __init__(self, scope: Scope) -> None:
        self.scopes = [scope]
        while outer := self.scopes[-1].outer:
            self.scopes.append(outer)
        self._objects: dict[int, Any] = {}
        for visible in self.scopes:
            self._collect(visible.values.values(), _DEPTH)
        self.objects = [*self._objects.values()]

    def _collect(self, values: Iterable[Any], depth: int) -> None:
        for value in values:
            if isinstance(value, _MUTABLE) and id(value) not in self._objects:
                self._objects[id(value)] = value
                if depth > 1 and isinstance(value, list | dict | Instance):
                    contents = _contents_of(value)
                    self._collect(contents.values() if isinstance(contents, dict) else contents, depth - 1)

    def is_new(self, value: object) -> bool:
        """Whether the region has made the object, so that a copy may take its place."""
        return id(value) not in self._objects

    def read(self) -> tuple[list[dict[str, Any]], list[Any]]:
        """Copies of the variables and of the contents of the objects."""
        return [scope.values.copy() for scope in self.scopes], [*map(_contents_of, self.objects)]

    def write(self, variables: Sequence[dict[str, Any]], contents: Sequence[Any]) -> None:
        """Undoes `read`."""
        for scope, values in zip(self.scopes, variables, strict=True):
            _fill(scope.values, values)
        for target, content in zip(self.objects, contents, strict=True):
            _fill(target, content)


def rejoined(region: Callable[[], Any], scope: Scope) -> Any:
    """Runs a region along all of its paths, and returns their merged result. The variables get merged values too."""
    state = _State(scope)
    start = state.read()

    def path() -> tuple[Any, list[dict[str, Any]], list[Any]]:
        try:
            return region(), *state.read()
        finally:
            state.write(*start)

    paths = branches.paths(path, rejoins=True)
    if len(paths) == 1:
        result, variables, contents = paths[0][1]
        state.write(variables, contents)
        return result
    outcomes = [_Outcome(test, *end) for test, (_, end) in zip(tests_of(paths), paths, strict=True)]
    merger = _Merger(state)
    group = _taken_group(outcomes, merger)
    return merger.apply(group)


def _taken_group(outcomes: Sequence[_Outcome], merger: _Merger) -> list[_Outcome]:
    """The outcomes of one shape. If there are several shapes, the enclosing region branches here."""
    groups: list[list[_Outcome]] = []
    for outcome in outcomes:
        for group in groups:
            if all(merger.are_alike(member, outcome) for member in group):
                group.append(outcome)
                break
        else:
            groups.append([outcome])
    tests = [outcome.test for outcome in outcomes]
    for group in groups[:-1]:
        flags = [c.constant(any(outcome is member for member in group)) for outcome in outcomes]
        if Scalar(c.once(merged(tests, flags))):
            return group
    return groups[-1]


class _Merger:
    """Compares and merges the outcomes of one region."""

    def __init__(self, state: _State) -> None:
        self._state = state
        self._tests: list[Col] = []

    def are_alike(self, one: _Outcome, other: _Outcome) -> bool:
        """Whether two outcomes can become one."""
        for ours, theirs in zip(one.variables, other.variables, strict=True):
            if not all(self._values_alike(ours[name], theirs[name]) for name in ours.keys() & theirs.keys()):
                return False
        contents = map(self._contents_alike, self._state.objects, one.contents, other.contents)
        return self._values_alike(one.result, other.result) and all(contents)

    def _values_alike(self, one: Any, other: Any) -> bool:
        if one is other or isinstance(one, Unknown) or isinstance(other, Unknown):
            return True
        if families := {family_of(one), family_of(other)} - {None}:
            is_pair = family_of(one) is not None and family_of(other) is not None
            return is_pair and len(families - {"missing"}) <= 1
        if type(one) is not type(other) or not (self._state.is_new(one) and self._state.is_new(other)):
            return False
        if type(one) is tuple:
            return len(one) == len(other) and all(map(self._values_alike, one, other))
        is_copyable = type(one) in (list, dict, Row, ChosenItems)
        return is_copyable and self._contents_alike(one, _contents_of(one), _contents_of(other))

    def _contents_alike(self, target: Any, one: Any, other: Any) -> bool:
        if isinstance(target, Row | Table):
            return _have_same_shape(one, other)
        if isinstance(target, ChosenItems):
            return True
        if isinstance(target, set):
            return bool(one == other)
        if isinstance(target, list):
            if len(one) != len(other):
                return self._may_vary_in_length(target)
            return all(map(self._values_alike, one, other))
        return [*one] == [*other] and all(map(self._values_alike, one.values(), other.values()))

    def _may_vary_in_length(self, items: list[Any]) -> bool:
        """Whether `ChosenItems` can take the place of a list, since only the function's own variables hold it."""
        is_local = any(items is value for value in self._state.scopes[0].values.values())
        return type(items) is list and (is_local or self._state.is_new(items))

    def apply(self, group: Sequence[_Outcome]) -> Any:
        """Gives the state the merged values of some outcomes that are alike, and returns their merged result."""
        self._tests = [outcome.test for outcome in group]
        variables = [
            self._variables(versions)
            for versions in zip(*(outcome.variables for outcome in group), strict=True)
        ]
        contents = []
        replaced = []
        for place, target in enumerate(self._state.objects):
            content = self._contents(target, [outcome.contents[place] for outcome in group])
            if isinstance(content, ChosenItems):
                replaced.append((target, content))
                content = group[0].contents[place]
            contents.append(content)
        result = self._value([outcome.result for outcome in group])
        self._state.write(variables, contents)
        for target, items in replaced:
            self._state.scopes[0].replace(target, items)
            result = items if result is target else result
        return result

    def _variables(self, versions: Sequence[dict[str, Any]]) -> dict[str, Any]:
        # No row reads a variable on a path that has not assigned it, or the cell would have failed.
        assigned = {name: value for version in versions for name, value in version.items()}
        return {
            name: self._value([version.get(name, value) for version in versions])
            for name, value in assigned.items()
        }

    def _value(self, values: Sequence[Any]) -> Any:
        first = values[0]
        if all(value is first for value in values):
            return first
        for value in values:
            if isinstance(value, Unknown):
                return value
        if family_of(first):
            return Chosen.among(self._tests, values)
        if isinstance(first, tuple):
            return tuple(map(self._value, zip(*values, strict=True)))
        contents = self._contents(first, [*map(_contents_of, values)])
        if isinstance(first, Row | ChosenItems):
            made = object.__new__(type(first))
            _fill(made, contents)
            return made
        return contents

    def _contents(self, target: Any, versions: Sequence[Any]) -> Any:
        first = versions[0]
        if isinstance(target, Row | Table):
            if all(version["cols"] is first["cols"] for version in versions):
                return first
            cols = zip(*(version["cols"] for version in versions), strict=True)
            return first | {"cols": [*map(self._col, cols)]}
        if isinstance(target, ChosenItems):
            return vars(ChosenItems.among(self._tests, [version["entries"] for version in versions]))
        if isinstance(target, set):
            return first
        if not isinstance(target, list):
            return {key: self._value([version[key] for version in versions]) for key in first}
        if all(len(version) == len(first) for version in versions):
            return [*map(self._value, zip(*versions, strict=True))]
        return ChosenItems.among(self._tests, [ChosenItems.of(version).entries for version in versions])

    def _col(self, versions: Sequence[Col]) -> Col:
        if all(col is versions[0] for col in versions):
            return versions[0]
        return c.once(c.guarded(merged, self._tests, versions))


def _have_same_shape(one: dict[str, Any], other: dict[str, Any]) -> bool:
    """Whether the attributes of two rows or tables differ only in their cells."""
    is_same_drop = one.get("dropped_in_turn") is other.get("dropped_in_turn")
    has_same_labels = one["columns"] is other["columns"] or one["columns"].equals(other["columns"])
    return is_same_drop and has_same_labels and one.get("rows") == other.get("rows")


def _contents_of(value: Any) -> Any:
    return value.copy() if isinstance(value, list | dict | set) else vars(value).copy()


def _fill(target: Any, contents: Any) -> None:
    if isinstance(target, list):
        target[:] = contents
        return
    store = target if isinstance(target, dict | set) else vars(target)
    store.clear()
    store |= contents
