"""Copies, at the end of a cell, what its jobs need of the session. The tracking thread reads no other variable.

A snapshot has the code of all cells so far, and the variables that the statements behind the new frames name. Frames,
arrays, containers, the user's objects and modules, and models are copied. Any other value is only asked for its type.

The copies of pending jobs have a limit of memory. Beyond it, a frame or an array is *borrowed*: the job copies it when
its turn comes, and uses the copy only if it still has the digest that it had at the end of the cell.
"""

from __future__ import annotations

import ast
import copy
import weakref
import zlib
from collections.abc import Callable, Collection, Hashable, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from types import ModuleType, SimpleNamespace
from typing import Any, Final, TypeAlias

import numpy as np

from zkp_nb.frontends.python.aliases import history_of
from zkp_nb.frontends.python.own_modules import OwnFunction, as_own_code, attributes_in, functions_called
from zkp_nb.frontends.python.slicing import Statement, loaded_by, needed
from zkp_nb.notebook.sql.calls import with_tables
from zkp_nb.notebook.state import SessionState
from zkp_nb.notebook.tracking.change_detection import Held
from zkp_nb.notebook.tracking.versions import copy_of
from zkp_nb.table import Table, from_frame
from zkp_nb.table.exports import is_of
from zkp_nb.table.frames import is_matrix

MAX_PENDING_BYTES: Final = 2 * 2**30
"""The most memory that the copies of all pending jobs take. A job that is alone may always copy its own frame."""

_TABLES_UP_TO: Final = 8
"""Jobs also keep their tables until this fraction of that memory is taken."""

_MAX_ITEMS: Final = 1_000
"""The interpreter reads no item of a larger container."""

_MAX_DEPTH: Final = 8
"""Of containers inside each other. Each estimator counts anew, so a pipeline may be nested at any depth."""

_MODEL_PACKAGES: Final = ("sklearn.", "xgboost.", "lightgbm.")
_RECORD_MODULES: Final = ("__main__", "argparse", "types")
_PLAIN: Final = frozenset({bool, int, float, str, bytes, type(None)})

SharedCopies: TypeAlias = weakref.WeakValueDictionary[Hashable, Any]
"""The deep copies of frames that pending jobs hold, so that an unchanged frame is copied once."""


class Borrowed:
    """A frame or an array that was not copied, with the digest of its content at the end of the cell."""

    def __init__(self, value: object, digest: bytes | None = None) -> None:
        self._value = weakref.ref(value)
        self._digest = digest or _digest_of(value)

    def copy(self) -> Any:
        """Returns a copy with that content; None if the value has changed or is gone."""
        value = self._value()
        # A cell may be writing to it, and then anything can fail. Only the digest of the copy counts.
        with suppress(Exception):
            if value is not None and _digest_of(made := _deep_copy(value)) == self._digest:
                return made
        return None


@dataclass(frozen=True, eq=False)
class Snapshot:
    """The session at the end of a cell.

    Attributes:
        borrowed: the variables that `state` lacks because they were borrowed.
        dropped: the names of the variables that could be neither copied nor borrowed.
    """

    state: SessionState
    borrowed: Mapping[str, Borrowed] = field(default_factory=dict)
    dropped: Sequence[str] = ()

    def restore(self) -> tuple[SessionState, list[str]]:
        """Returns the state with the borrowed variables that are unchanged, and the names of all that it lacks."""
        copies = {name: borrowed.copy() for name, borrowed in self.borrowed.items()}
        unchanged = {name: value for name, value in copies.items() if value is not None}
        state = replace(self.state, variables={**self.state.variables, **unchanged})
        return state, [*self.dropped, *(name for name in copies if name not in unchanged)]


class _NoRoom(Exception):
    """A copy would exceed the limit of memory."""


class Copier:
    """Makes the copies of one scan.

    Args:
        pending: the sizes of the copies that earlier jobs hold, as in `Job.sizes`.
        held: what is known of a frame that this scan has hashed.

    Attributes:
        sizes: the same for the copies that it has handed out.
    """

    def __init__(
        self, pending: Mapping[int, int], held: Callable[[object], Held | None], shared: SharedCopies
    ) -> None:
        self._pending, self._held, self._shared = pending, held, shared
        self._total = sum(pending.values())
        self._copies: dict[int, Any] = {}
        self._attributes: Collection[str] = ()
        self.sizes: dict[int, int] = {}

    def frame_of_job(self, frame: Any, digest: bytes) -> Any:
        """Returns a deep copy of a job's frame, or else a `Borrowed` one."""
        try:
            made = self._copy_data(frame, is_exempt=not self._total)
        except _NoRoom:
            return Borrowed(frame, None if is_matrix(frame) or not len(frame) else digest)
        if self._held(frame):  # A variable holds it, so no other object gets its `id` during this scan.
            self._copies[id(frame)] = made
        return made

    def table_of_job(self, table: Table | None) -> Table | None:
        """Returns a job's table if there is ample room. It only saves time, so the frames of later jobs come first."""
        if table is None or self._total + table._nbytes > MAX_PENDING_BYTES // _TABLES_UP_TO:
            return None
        self._count(table, table._nbytes)
        return table

    def _count(self, copy: object, size: int) -> None:
        if id(copy) not in self._pending and id(copy) not in self.sizes:
            self._total += size
        self.sizes[id(copy)] = size

    def snapshot(self, state: SessionState, names: Collection[str]) -> Snapshot:
        """Returns the snapshot for the steps of the last cell, and for those that lead to some variables."""
        statements = _statements_behind(state.cells, names)
        nodes: list[ast.AST] = [statement.node for statement in statements]
        named = {*names}.union(*(statement.reads | statement.writes for statement in statements))
        values = {name: state.variables[name] for name in named if name in state.variables}
        if any(map(as_own_code, values.values())):
            nodes += [function.node for function in functions_called(nodes, values)]
            self._attributes = {name for node in nodes for name in attributes_in(node)}
        copies, borrowed, dropped = {}, {}, []
        for name, value in sorted(values.items()):
            try:
                copies[name] = self._copy(value, _MAX_DEPTH)
            except Exception:  # noqa: BLE001 - no room, or an odd object, which must not cost the other variables
                if (loan := self._borrow(value)) is None:
                    dropped.append(name)
                else:
                    borrowed[name] = loan
        return Snapshot(replace(state, variables=copies), borrowed, dropped)

    def _borrow(self, value: Any) -> Borrowed | None:
        with suppress(Exception):  # It has no digest.
            if _is_data(value):
                held = self._held(value)
                return Borrowed(value, held.digest if held and len(value) else None)
        return None

    def _copy(self, value: Any, depth: int) -> Any:
        if type(value) in _PLAIN:
            return value
        # Two names of one object get one copy, since a model is recognized in its pipeline by identity.
        if id(value) not in self._copies:
            self._copies[id(value)] = (
                self._copy_data_lazily(value) if _is_data(value) else self._copy_object(value, depth)
            )
        return self._copies[id(value)]

    def _copy_data_lazily(self, value: Any) -> Any:
        held = self._held(value)
        if held is None or held.copy is None:
            return self._copy_data(value)
        # A lazy copy costs nothing now, but keeps the old content alive after an edit.
        size = self._pending.get(id(held.copy))
        if size is None:
            size = _size_of(value)
            if self._total + size > MAX_PENDING_BYTES:
                raise _NoRoom
        self._count(held.copy, size)
        return held.copy

    def _copy_data(self, value: Any, *, is_exempt: bool = False) -> Any:
        key, size = self._key_of(value), _size_of(value)
        made = None if key is None else self._shared.get(key)
        if made is None:
            if self._total + size > MAX_PENDING_BYTES and not is_exempt:
                raise _NoRoom
            made = _deep_copy(value)
            if key is not None:
                self._shared[key] = made
        self._count(made, size)
        return made

    def _key_of(self, value: Any) -> Hashable | None:
        """What a pandas frame without Copy-on-Write has in common with its earlier copy, if it is unchanged."""
        held = self._held(value)
        if (
            held is None
            or held.copy is not None
            or not held.digest
            or not is_of(value, "pandas", "DataFrame")
        ):
            return None
        return id(value), held.digest, id(value.index), id(value.columns), tuple(value.dtypes)

    def _copy_object(self, value: Any, depth: int) -> Any:
        kind = type(value)
        if not depth:
            return None
        if issubclass(kind, dict):
            items = [*dict.items(value)]
            return (
                {key: self._copy(item, depth - 1) for key, item in items}
                if len(items) <= _MAX_ITEMS
                else dict(items)
            )
        for container in (list, tuple, set):
            if issubclass(kind, container):
                is_small = len(value) <= _MAX_ITEMS
                return container([self._copy(item, depth - 1) for item in value] if is_small else value)
        if own_code := as_own_code(value):
            return self._copy_code(
                value, own_code.globals, own_code if isinstance(own_code, OwnFunction) else None
            )
        if (
            kind.__module__.startswith(_MODEL_PACKAGES)
            and hasattr(kind, "predict")
            and not hasattr(kind, "fit")
        ):
            # The booster of an estimator is replaced by the next fit. One in a variable can be trained further.
            return copy.copy(value) if depth == _MAX_DEPTH else value
        if kind.__module__.startswith(_MODEL_PACKAGES) and hasattr(kind, "get_params"):
            return self._fill(object.__new__(kind), value, vars(value))
        if kind.__module__ in _RECORD_MODULES and not callable(value):
            # An object of the user's own class could run their code, for example when it is freed.
            return self._fill(SimpleNamespace(), value, _stored_attributes(value), depth)
        return value

    def _copy_code(self, value: object, members: Mapping[str, Any], function: OwnFunction | None) -> object:
        """Copies a function or a module of the user's, with those of its globals that the code names."""
        if function is None:
            names = {*self._attributes, "__name__", "__file__", "__path__"}
            return self._fill(
                ModuleType(""), value, {name: members[name] for name in names if name in members}
            )
        copies: dict[str, Any] = {}
        self._copies[id(value)] = made = OwnFunction(function.node, copies)
        copies |= {
            name: self._copy(members[name], _MAX_DEPTH)
            for name in loaded_by(function.node)
            if name in members
        }
        return made

    def _fill(
        self, twin: object, value: object, attributes: Mapping[str, Any], depth: int = _MAX_DEPTH
    ) -> object:
        self._copies[id(value)] = twin  # An attribute may lead back to it.
        try:
            vars(twin).update({name: self._copy(item, depth - 1) for name, item in [*attributes.items()]})
        except _NoRoom:
            del self._copies[id(value)]
            raise
        return twin


def _statements_behind(cells: Sequence[str], names: Iterable[str]) -> list[Statement]:
    history = history_of(tuple(with_tables(cells)))
    statements = [statement for _, statement in history]
    last = [statement for moment, statement in history if moment.cell == len(cells)]
    wanted = {*names}.union(*(statement.reads | statement.writes for statement in last))
    return [*last, *(statements[place] for place in needed(statements, wanted, {}))]


def _stored_attributes(value: object) -> dict[str, Any]:
    """The attributes of an object and the constants of its class. No property is run."""
    attributes: dict[str, Any] = {}
    for owner in (*reversed(type(value).__mro__), value):
        with suppress(AttributeError):
            attributes |= object.__getattribute__(owner, "__dict__") if owner is value else vars(owner)
    return {
        name: item for name, item in attributes.items() if not name.startswith("__") and not callable(item)
    }


def _is_data(value: object) -> bool:
    is_frame = is_of(value, "pandas", "DataFrame", "Series") or is_of(value, "polars", "DataFrame", "Series")
    return is_frame or issubclass(type(value), np.ndarray) or is_matrix(value)


def _deep_copy(value: Any) -> Any:
    return value.copy() if isinstance(value, np.ndarray) or is_matrix(value) else copy_of(value)


def _size_of(value: Any) -> int:
    """About how many bytes a copy keeps alive."""
    if is_of(value, "polars", "DataFrame", "Series"):
        return int(value.estimated_size())
    if isinstance(value, np.ndarray):
        return value.nbytes
    if is_of(value, "pandas", "DataFrame", "Series"):
        arrays = [block.values for block in value._mgr.blocks]
        if any(array.dtype == object or hasattr(array, "memory_usage") for array in arrays):
            return int(np.sum(value.memory_usage(deep=True)))
        # `memory_usage` makes a Series of each column, which every cell would wait for.
        return int(sum(array.nbytes for array in arrays) + value.index.memory_usage(deep=True))
    return 8 * int(getattr(value, "size", 0))


def _digest_of(value: Any) -> bytes:
    if isinstance(value, np.ndarray) and value.dtype != object:
        return repr(
            (value.shape, value.dtype, zlib.crc32(np.ascontiguousarray(value).view(np.uint8).data))
        ).encode()
    return from_frame(value).digest
