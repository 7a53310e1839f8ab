"""Detects whether a frame has changed since it was last hashed, if possible without reading its data.

pandas 3 copies shared data before writing (Copy-on-Write), as polars always has. So while a shallow copy is
held, a frame has not been modified if its labels are the same and its columns and index are at the same
addresses. Writes that bypass this (`series.array[0] = 1`, or a numpy array that backs a frame without a copy)
are detected by their traces; when in doubt, the frame is hashed again.

Where addresses tell nothing, as for a Series, a small frame is compared with a snapshot instead.

This only saves time between cells. Before a receipt is handed out for a frame, the frame is always hashed.
"""

from __future__ import annotations

import re
import sys
import weakref
from collections.abc import Collection
from typing import Any, Final

import numpy as np
from numpy.lib.array_utils import byte_bounds

from zkp_nb.notebook.tracking.pickled_frames import snapshot_of
from zkp_nb.table.exports import is_of
from zkp_nb.util.modules import imported

_PAST_COPY_ON_WRITE: Final = re.compile(
    r"\.(?:array|setflags|writeable|_mgr|_values|_data|data_ptr)\b|\bctypes\b"
    r"|(?:\.values|\.to_numpy\(.*\))\[.*\]\s*[-+*/%&|^]*=(?!=)"
)

_STORAGE: Final = ("_ndarray", "_data", "_mask", "_pa_array", "_left", "_right")
"""Where the extension arrays of pandas keep their values."""

_MUTABLE: Final = (list, dict, tuple, bytearray, memoryview, np.ndarray)
"""Cell types that are mutable, or can contain mutable values."""

_MAX_ELEMENTS: Final = 200

Span = tuple[int, int]
"""A half-open range of memory addresses."""


def writes_past(code: str) -> bool:
    """Whether code may write to a frame's memory and bypass Copy-on-Write."""
    return bool(_PAST_COPY_ON_WRITE.search(code))


class Held:
    """A frame at the time it was hashed, with the resulting `digest`, or the `trouble` that prevented one.

    Args:
        by_address: false if some code may bypass Copy-on-Write.

    Attributes:
        copy: shares the frame's memory, and keeps its content of that time; None without Copy-on-Write.
    """

    def __init__(self, frame: Any, digest: bytes | None, trouble: str, *, by_address: bool = True) -> None:
        self.digest = digest
        self.trouble = trouble
        self._frame = weakref.ref(frame)
        self._memory = _memory(frame) if by_address else None
        if isinstance(self._memory, _Same):
            arrays = (each for each in self._memory.objects if isinstance(each, np.ndarray))
            if any(map(_has_mutable_cells, arrays)):
                self._memory = None
        # While this shallow copy is alive, Copy-on-Write moves any modified column to new memory.
        self.copy = None if self._memory is None else _shallow(frame)
        self._snapshot = snapshot_of(frame) if self._memory is None else None

    def same(self, frame: object, exposed: Collection[Span] = ()) -> bool:
        """Whether this is the same frame object, and its content is certainly unchanged.

        Args:
            exposed: memory that other variables can write to.
        """
        if self._frame() is not frame:
            return False
        if self._memory is None:
            return self._snapshot is not None and self._snapshot == snapshot_of(frame)
        if self._memory != _memory(frame):
            return False
        spans = _spans(frame, self._memory) if exposed else ()
        return not any(start < last and first < end for start, end in spans for first, last in exposed)


def exposed_arrays(variables: dict[str, Any]) -> set[Span]:
    """The memory of the writable arrays that variables hold, directly or in a small list or dictionary."""
    values = list(variables.values())
    for each in values[:]:
        if type(each) in (list, tuple, dict) and len(each) <= _MAX_ELEMENTS:
            values += each.values() if isinstance(each, dict) else each
    arrays = (part for each in values for part in _storage(each))
    return {
        byte_bounds(each) for each in arrays if issubclass(type(each), np.ndarray) and each.flags.writeable
    }


def _storage(array: Any) -> list[Any]:
    """An array and, for a pandas extension array, the arrays that store its values."""
    pandas = imported("pandas")
    if pandas is None or not issubclass(type(array), pandas.api.extensions.ExtensionArray):
        return [array]
    return [array, *(getattr(array, name) for name in _STORAGE if hasattr(array, name))]


class _Same:
    """Compares objects by identity. It keeps them alive, so that their ids are not reused."""

    def __init__(self, objects: list[Any], labels: list[Any]) -> None:
        self.objects = objects
        self._labels = labels

    def __eq__(self, other: object) -> bool:
        return (
            isinstance(other, _Same)
            and len(self.objects) == len(other.objects)
            and all(mine is theirs for mine, theirs in zip(self.objects, other.objects, strict=True))
            and self._labels == other._labels
        )

    __hash__ = None  # type: ignore[assignment]


def _memory(frame: Any) -> Any:
    """A token that compares equal as long as the frame is not modified; None if there is none."""
    if _is(frame, "datasets"):
        return True  # immutable
    try:
        if _is(frame, "pandas"):
            blocks = frame._mgr.blocks
            places = [block.mgr_locs.as_array.tolist() for block in blocks]
            index = frame.index
            arrays = [block.values for block in blocks]
            if index.nlevels > 1:
                arrays += [*index.codes, *(level._values for level in index.levels)]
            elif not is_of(index, "pandas", "RangeIndex"):
                arrays.append(index._values)
            # Compare by repr: 1, 1.0 and True are equal, but are different column names.
            labels = [*map(repr, (*frame.columns, *index.names)), len(index), *places]
            return _Same([index, *(part for each in arrays for part in _storage(each))], labels)
        if _is(frame, "polars"):
            table = frame.to_arrow(compat_level=sys.modules["polars"].CompatLevel.newest())
            return [
                table.column_names,
                [[_buffers(chunk) for chunk in each.chunks] for each in table.columns],
            ]
    except AttributeError, ValueError, TypeError:
        return None
    return None


def _buffers(chunk: Any) -> list[Any]:
    spans = [None if each is None else (each.address, each.address + each.size) for each in chunk.buffers()]
    return [str(chunk.type), len(chunk), chunk.offset, spans]


def _shallow(frame: Any) -> Any:
    if _is(frame, "datasets"):
        return None
    return frame.copy(deep=False) if _is(frame, "pandas") else frame.clone()


def _has_mutable_cells(array: Any) -> bool:
    """Whether cells are Python objects that can be edited in place, such as lists."""
    if array.dtype != object:
        return False
    return any(issubclass(each, _MUTABLE) for each in set(map(type, array.ravel())))


def _spans(frame: Any, memory: Any) -> list[Span]:
    """The memory ranges of a frame's cells, given its token from `_memory`."""
    if _is(frame, "pandas"):
        return [byte_bounds(each) for each in memory.objects if isinstance(each, np.ndarray)]
    if _is(frame, "polars"):
        return [span for column in memory[1] for chunk in column for span in chunk[-1] if span]
    return []


def _is(frame: object, library: str) -> bool:
    return is_of(frame, library, "DataFrame", "Dataset")
