"""Makes the garbage collector run less often, during work that builds many small objects and keeps them.

Its thresholds belong to the whole process, so the user's are put back afterwards.
"""

from __future__ import annotations

import gc
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Final

_ALLOCATIONS: Final = 100_000
"""Between two runs of the collector, while it is relaxed."""

_lock: Final = threading.RLock()
_local: Final = threading.local()
_user_thresholds: tuple[int, int, int] | None = None


def relax_collector() -> bool:
    """Makes the collector run rarely. Returns False if it does so already, or never runs."""
    global _user_thresholds
    with _lock:
        if not 0 < gc.get_threshold()[0] < _ALLOCATIONS:
            return False
        _user_thresholds = gc.get_threshold()
        gc.set_threshold(_ALLOCATIONS)
        return True


def restore_collector() -> None:
    """Puts the user's thresholds back, unless their code has set others meanwhile."""
    global _user_thresholds
    with _lock:
        if _user_thresholds and gc.get_threshold()[0] == _ALLOCATIONS:
            gc.set_threshold(*_user_thresholds)
        _user_thresholds = None


def leave_collector_alone() -> None:
    """Turns `collecting_rarely` off for this thread, because it works while the user's code runs."""
    _local.is_background = True


@contextmanager
def collecting_rarely() -> Iterator[None]:
    """Inside, the collector runs rarely. It can be nested, and can decorate a function."""
    has_relaxed = not hasattr(_local, "is_background") and relax_collector()
    try:
        yield
    finally:
        if has_relaxed:
            restore_collector()
