"""Frees the witnesses of finished circuits.

A circuit and its terms refer to each other, so only the garbage collector frees them. It counts objects and not their
bytes, and would leave gigabytes of arrays for minutes.
"""

from __future__ import annotations

import ctypes
import gc
import sys
from collections.abc import Iterable
from contextlib import suppress
from typing import Final

_MIN_ROWS: Final = 100_000
"""A collection takes some tenths of a second, which the arrays of smaller tables are not worth."""


def free_dead_arrays(row_counts: Iterable[int]) -> None:
    """Collects garbage if the work is on a large table, and returns the memory to the system."""
    if max(row_counts, default=0) < _MIN_ROWS:
        return
    gc.collect()
    if sys.platform == "linux":
        # The engine maps its own buffers, so it cannot reuse the free parts of the heap. Only glibc has this call.
        with suppress(AttributeError):
            ctypes.CDLL(None).malloc_trim(0)
