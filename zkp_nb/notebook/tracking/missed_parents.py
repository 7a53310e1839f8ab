"""Looks for the frames that a new frame may have come from, although its code names none.

Such a frame is no source. Its step is asserted from these suspects, with the reason why it could not be followed.
Without any suspect, it is asserted to be of unknown origin.
"""

from __future__ import annotations

import ast
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import partial
from itertools import islice
from types import ModuleType
from typing import Any, Final, NamedTuple

import pyarrow as pa
import pyarrow.compute as pc

from zkp_nb.circuits.naming import fence
from zkp_nb.frontends.python.aliases import history_of
from zkp_nb.frontends.python.own_modules import as_own_code
from zkp_nb.frontends.python.slicing import Statement, analyzed_statements, loaded_by
from zkp_nb.notebook.code.lineage import globals_read
from zkp_nb.notebook.state import SessionState
from zkp_nb.notebook.tracking.versions import Version, is_followed
from zkp_nb.table.frames import as_frame, column_of
from zkp_nb.util.graphs import reachable
from zkp_nb.util.reasons import Reason

_LOOKUPS: Final = frozenset({"Out", "_oh", "eval", "exec", "get_ipython", "globals", "locals", "vars"})
"""Names through which code reaches variables that it does not name."""

_MAX_ITEMS: Final = 200
_MAX_DEPTH: Final = 3
_LEAST_VALUES: Final = 3
"""Fewer distinct values than this are shared by chance."""

_IN_A_CELL: Final = "Make it in a cell, from a variable that holds the earlier frame."
_IF_ORIGINAL: Final = "If it is original data, call `.zkp.commit()` on it."
_UNASSIGNED: Final = "No code of a cell assigns it, so a callback, a thread or a magic has made it."
_LOOKED_UP: Final = Reason("Its code finds variables at run time, as `globals()` and `eval` do.", _IN_A_CELL)


class Suspicion(NamedTuple):
    """Why a frame may be no source, and the versions that it probably came from, if any are known."""

    cause: Reason
    parents: frozenset[Version] = frozenset()


class Suspects:
    """Examines the new frames of one scan.

    Args:
        sources_of: the versions that a variable stands for.
        version_of: that of a frame object which tracking has hashed.
    """

    def __init__(
        self,
        state: SessionState,
        sources_of: Callable[[str], frozenset[Version]],
        version_of: Callable[[object], Version | None],
    ) -> None:
        self._state, self._sources_of, self._version_of = state, sources_of, version_of

    def examine(self, name: str, frame: object, code: str) -> Suspicion | None:
        """Returns the doubt about a frame that some code has made; None if it is a source. The code may be empty."""
        variables = self._state.variables
        if not code:
            if parents := self._read_by_callbacks(name) or self._with_its_values(name, frame):
                return Suspicion(Reason(_UNASSIGNED, _IN_A_CELL), parents)
            return Suspicion(Reason(_UNASSIGNED, f"{_IF_ORIGINAL} Otherwise make it in a cell."))
        named = set[str]().union(*(loaded_by(statement.node) for statement in analyzed_statements(code)))
        named = reachable(named, partial(globals_read, variables)) - {name}
        for other in sorted(named):
            if is_followed(variables.get(other)) and self._version_of(variables[other]) is None:
                cause = f"It was made from {fence(other)}, which cannot be committed."
                return Suspicion(Reason(cause, f"Read that table with types that can. {_IF_ORIGINAL}"))
            if parents := self._held_by(other):
                return Suspicion(
                    Reason(f"It came out of {fence(other)}, which holds frames.", _IN_A_CELL), parents
                )
        if named & _LOOKUPS and (parents := self._with_its_values(name, frame)):
            return Suspicion(_LOOKED_UP, parents)
        if named & _LOOKUPS and self._has_other_frames(name):
            return Suspicion(_LOOKED_UP.with_rewrite(f"{_IF_ORIGINAL} Otherwise name the earlier frame."))
        return None

    def _has_other_frames(self, name: str) -> bool:
        return any(self._sources_of(other) for other in self._state.variables if other != name)

    def _statements(self) -> Iterator[Statement]:
        return (statement for _, statement in history_of(tuple(self._state.cells)))

    def _sources_read_by(self, statements: Sequence[Statement], *, but: str) -> frozenset[Version]:
        names = set[str]().union(*(loaded_by(statement.node) for statement in statements)) - {but}
        return frozenset[Version]().union(*map(self._sources_of, names))

    def _read_by_callbacks(self, name: str) -> frozenset[Version]:
        """The versions that the functions read which declare a variable as global."""

        def assigns(statement: Statement) -> bool:
            return any(
                isinstance(node, ast.Global) and name in node.names for node in ast.walk(statement.node)
            )

        return self._sources_read_by([*filter(assigns, self._statements())], but=name)

    def _held_by(self, name: str) -> frozenset[Version]:
        """The versions that an object, a container or a module of the user's was given, if it holds any frame."""
        value = self._state.variables.get(name)
        frames = [] if is_followed(value) else [*frames_in(value)]
        if not frames:
            return frozenset()
        given = self._sources_read_by([it for it in self._statements() if name in it.may_change], but=name)
        # What a library's loader returns holds frames too, but it was given none.
        if not (given or as_own_code(value)):
            return frozenset()
        return frozenset(filter(None, map(self._version_of, frames))) or given

    def _with_its_values(self, name: str, frame: object) -> frozenset[Version]:
        """The version of the latest frame that has all values of this one, in the most varied column of both."""
        for other_name, other in reversed([*self._state.variables.items()]):
            if (
                other_name != name
                and other is not frame
                and is_followed(other)
                and self._sources_of(other_name)
            ):
                # Columns of odd or different types have no values in common.
                with suppress(
                    pa.ArrowException, KeyError, TypeError, ValueError, OverflowError, AttributeError
                ):
                    if _has_values_of(other, frame):
                        return self._sources_of(other_name)
        return frozenset()


def frames_in(value: object, depth: int = _MAX_DEPTH) -> Iterator[object]:
    """Yields the frames that a container, an object or a module of the user's holds. None of their code is run."""
    if is_followed(value):
        yield value
        return
    members: Any = ()
    if own_code := as_own_code(value):
        members = own_code.globals
    elif issubclass(type(value), dict | list | tuple):
        members = value
    elif not issubclass(type(value), ModuleType | type):
        with suppress(AttributeError):
            members = object.__getattribute__(value, "__dict__")
    if isinstance(members, Mapping):
        members = (item for key, item in members.items() if key != "__builtins__")
    for member in [*islice(members, _MAX_ITEMS)] if depth else ():
        if as_own_code(member) is None:
            yield from frames_in(member, depth - 1)


def _has_values_of(parent: Any, frame: Any) -> bool:
    names = {*map(str, as_frame(frame).columns)} & {*map(str, parent.columns)}
    distinct = {name: pc.unique(pa.table({name: column_of(frame, name)})[name]) for name in sorted(names)}
    name = max(distinct, key=lambda name: len(distinct[name]))
    known = pa.table({name: column_of(parent, name)})[name].combine_chunks()
    return len(distinct[name]) >= _LEAST_VALUES and bool(pc.all(pc.is_in(distinct[name], known)).as_py())
