"""Keeps a background thread from changing what the user's code can observe.

Two kinds of process-wide state change under any code that calls libraries. An import puts a half-initialized module in
`sys.modules`, where libraries such as scikit-learn look for it, so the kernel's thread imports all that is needed
(preloading.py). And pandas replaces the warning filters in many functions, with `warnings.catch_warnings`, which is not
thread-safe, so the class of the `warnings` module is replaced with a subclass that ignores a background thread.
numpy's error state and the decimal context belong to a thread already.

Between cells, the garbage collector runs less often and threads switch sooner; a cell runs with the user's settings.
Random number generators, library options, the working directory and signal handlers are not touched.
"""

from __future__ import annotations

import math
import sys
import threading
import warnings
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import cache
from types import ModuleType
from typing import Any, Final

from zkp_nb.util.collector import leave_collector_alone, relax_collector, restore_collector

_SWITCH_INTERVAL: Final = 0.0002
"""Seconds for which a thread waits for the GIL between cells. A kernel's threads take it dozens of times to receive a
cell and answer it, and by default each would wait 5 ms for the busy background thread."""


class Isolation:
    """Tunes the interpreter for the tracking thread while no code of the user's runs."""

    def __init__(self) -> None:
        self._lock = threading.RLock()
        self._user_runs = True
        self._user_interval: float | None = None

    @contextmanager
    def collecting_rarely(self) -> Iterator[None]:
        """Relaxes the garbage collector until the user's code runs. Circuits consist of very many small objects."""
        with self._lock:
            if not self._user_runs:
                relax_collector()
        try:
            yield
        finally:
            restore_collector()

    def _shorten_switch_interval(self) -> None:
        if self._user_interval is None and sys.getswitchinterval() > _SWITCH_INTERVAL:
            self._user_interval = sys.getswitchinterval()
            sys.setswitchinterval(_SWITCH_INTERVAL)

    def _restore_switch_interval(self) -> None:
        # A callback of the user's may have set another one meanwhile.
        if self._user_interval and math.isclose(sys.getswitchinterval(), _SWITCH_INTERVAL):
            sys.setswitchinterval(self._user_interval + 0.5e-6)  # Python rounds down to microseconds.
        self._user_interval = None

    def pause(self) -> None:
        """Notes that the user's code does not run."""
        with self._lock:
            self._user_runs = False
            self._shorten_switch_interval()

    def resume(self) -> None:
        """Notes that the user's code is about to run, and restores their settings."""
        with self._lock:
            self._user_runs = True
            restore_collector()
            self._restore_switch_interval()

    @contextmanager
    def paused(self) -> Iterator[None]:
        """Tunes the interpreter while the user's thread waits for the tracking thread."""
        was_running = self._user_runs
        self.pause()
        try:
            yield
        finally:
            if was_running:
                self.resume()


_local: Final = threading.local()


def become_background() -> None:
    """Marks the calling thread as one that works while the user's code runs."""
    _local.is_background = True
    leave_collector_alone()


def _is_background() -> bool:
    return hasattr(_local, "is_background")


class _Warnings(ModuleType):
    """The `warnings` module, in which a background thread ignores all warnings and can change nothing."""

    @property
    def filters(self) -> Any:
        return [("ignore", None, Warning, None, 0)] if _is_background() else vars(self)["filters"]

    def __setattr__(self, name: str, value: object) -> None:
        if not _is_background():
            vars(self)[name] = value


@cache
def isolate_background() -> None:
    """Prepares the process for background threads. Call it in the user's thread, before one starts."""
    _isolate_warnings()


def _isolate_warnings() -> None:
    """Lets background threads ignore all warnings."""

    def unless_background(function: Callable[..., None]) -> Callable[..., None]:
        return lambda *args, **keywords: None if _is_background() else function(*args, **keywords)

    # Every function that edits the filters goes through these, whichever way it was imported.
    for name in ("_add_filter", "_filters_mutated_lock_held"):
        setattr(warnings, name, unless_background(getattr(warnings, name)))
    warnings.__class__ = _Warnings
