"""The content of a small pandas frame as bytes, which are only ever compared.

Hashing a frame releases the GIL several times for each column, and then waits for it while a proof runs in the
background. Pickling takes whole blocks, and seldom releases it. Equal pickles mean equal content, but not the reverse.
"""

from __future__ import annotations

import inspect
import pickle
from typing import Any, Final

from zkp_nb.table.exports import is_of

_MAX_OBJECTS: Final = 1 << 20
"""Python objects are pickled one by one, and other cells as whole blocks."""

_MAX_BYTES: Final = 16 << 20

_KNOWN_PACKAGES: Final = frozenset(
    {"builtins", "datetime", "dateutil", "decimal", "numpy", "pandas", "pyarrow", "pytz", "zoneinfo"}
)
"""Pickling an object of another package could run the user's code, or leave out some of its state."""


def snapshot_of(frame: Any) -> bytearray | None:
    """The values, types and labels of a pandas frame or Series; None if it is large or holds unknown objects."""
    if not is_of(frame, "pandas", "DataFrame", "Series"):
        return None
    buffer = _BoundedBuffer()
    try:
        arrays = [block.values for block in frame._mgr.blocks]
        objects = sum(array.size for array in arrays if array.dtype.kind == "O")
        if objects > _MAX_OBJECTS or sum(array.nbytes for array in arrays) > _MAX_BYTES:
            return None
        name = frame.name if frame.ndim == 1 else None
        # A RangeIndex caches its values in a writable array, which its pickle lacks.
        labels = [axis._values for axis in frame.axes if is_of(axis, "pandas", "RangeIndex")]
        _KnownTypesPickler(buffer, protocol=5).dump((frame._mgr, name, labels))
    except Exception:  # noqa: BLE001 - without a snapshot, the frame is hashed
        return None
    return buffer.content


class _KnownTypesPickler(pickle.Pickler):
    def reducer_override(self, obj: object) -> Any:
        package = type(obj).__module__.partition(".")[0]
        if package in _KNOWN_PACKAGES or inspect.isclass(obj) or inspect.isroutine(obj):
            return NotImplemented
        raise pickle.PicklingError


class _BoundedBuffer:
    def __init__(self) -> None:
        self.content = bytearray()

    def write(self, data: bytes | pickle.PickleBuffer) -> None:
        raw = pickle.PickleBuffer(data).raw()
        if len(self.content) + len(raw) > _MAX_BYTES:
            raise pickle.PicklingError
        self.content += raw
