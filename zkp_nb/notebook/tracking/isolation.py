"""Keeps the tracking thread from changing what the user's code can observe.

Two kinds of process-wide state change under any code that calls libraries. An import puts a half-initialized module in
`sys.modules`, where libraries such as scikit-learn look for it. And pandas replaces the warning filters in many
functions, with `warnings.catch_warnings`, which is not thread-safe. numpy's error state and the decimal context belong
to a thread already.

So the thread imports only between cells, and with Run All its proofs may begin several cells late. To silence only its
own warnings, the class of the `warnings` module is replaced with a subclass. Between cells, the garbage collector
runs less often and threads switch sooner; a cell runs with the user's settings. Random number generators, library
options, the working directory and signal handlers are not touched.
"""

from __future__ import annotations

import math
import sys
import threading
import time
import warnings
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from functools import cache
from importlib.machinery import ModuleSpec
from types import ModuleType
from typing import Any, Final

from zkp_nb.notebook.tracking.preloading import load, next_module
from zkp_nb.util.collector import leave_collector_alone, relax_collector, restore_collector
from zkp_nb.util.interruption import is_importing

_LEAST_PAUSE: Final = 0.02
"""Seconds without user code after which loading begins. A shorter pause is that between two queued cells."""

_SWITCH_INTERVAL: Final = 0.0002
"""Seconds for which a thread waits for the GIL between cells. A kernel's threads take it dozens of times to receive a
cell and answer it, and by default each would wait 5 ms for the busy background thread."""


class _ImportDeferred(BaseException):
    """Unwinds the thread's work. It is not an `Exception`, which code around an import often catches."""


class Isolation:
    """Runs work in one background thread, which imports nothing while the user's code runs.

    The known modules are loaded beforehand, between cells. Any other import aborts the work, which starts again when
    the module is loaded or the user's code has paused. Waiting inside the import would deadlock, as it holds locks.
    """

    def __init__(self) -> None:
        self._changed = threading.Condition()
        self._user_runs = True
        self._thread: int | None = None
        self._wanted: list[str] = []
        self._is_searching = False
        self._paused_at = math.inf
        self._user_interval: float | None = None

    def prepare(self) -> None:
        """Imports what aborted work needs. Call it in the user's thread, before handing over work."""
        _isolate_warnings()
        if self not in sys.meta_path:
            sys.meta_path.insert(0, self)
        for name in [*self._wanted]:
            load(name)
            with self._changed:
                self._wanted = [other for other in self._wanted if other != name]
                self._changed.notify_all()

    def preload(self, seconds: float = math.inf) -> None:
        """Loads known modules in the user's thread, for about that long."""
        deadline = time.monotonic() + seconds
        try:
            while time.monotonic() < deadline and (name := next_module()):
                relax_collector()
                load(name)
        finally:
            restore_collector()

    def preload_next(self) -> bool:
        """Loads a known module in the background thread, if the user's code has paused. False if none is left."""
        if not (name := next_module()):
            return False
        with self._changed:
            if time.monotonic() < self._paused_at + _LEAST_PAUSE:
                self._changed.wait(_LEAST_PAUSE)
            else:
                with self.collecting_rarely():
                    self.run(lambda: load(name))
        return True

    @contextmanager
    def collecting_rarely(self) -> Iterator[None]:
        """Relaxes the garbage collector until the user's code runs. Circuits consist of very many small objects."""
        with self._changed:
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

    def close(self) -> None:
        """Removes the import hook and restores the switch interval, after the thread has ended."""
        self._restore_switch_interval()
        with suppress(ValueError):
            sys.meta_path.remove(self)

    def run(self, work: Callable[[], None]) -> None:
        """Does repeatable work in the calling thread, which is the background thread from now on."""
        self._thread, _local.isolation = threading.get_ident(), self
        leave_collector_alone()
        while True:
            _local.was_aborted = False
            try:
                return work()
            except BaseException:
                if not _local.was_aborted:  # compiled code may turn `_ImportDeferred` into another exception
                    raise
            with self._changed:
                self._changed.wait_for(lambda: not (self._user_runs and self._wanted))

    def pause(self) -> None:
        """Notes that the user's code does not run, so the thread may import."""
        with self._changed:
            self._user_runs, self._paused_at = False, time.monotonic()
            self._shorten_switch_interval()
            self._changed.notify_all()

    def resume(self) -> None:
        """Notes that the user's code is about to run, and waits for an import that is in progress."""
        self._paused_at = math.inf  # before taking the lock, which loading holds
        while True:
            with self._changed:
                if self._user_runs or not is_importing(self._thread or 0):
                    self._user_runs = True
                    restore_collector()
                    self._restore_switch_interval()
                    return
            time.sleep(0.005)

    @contextmanager
    def paused(self) -> Iterator[None]:
        """Lets the thread import while the user's thread waits for it."""
        was_running = self._user_runs
        self.pause()
        try:
            yield
        finally:
            if was_running:
                self.resume()

    def find_spec(
        self, name: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        """The import hook. It finds nothing itself."""
        if getattr(_local, "isolation", None) is not self or self._is_searching:
            return None
        with self._changed:
            # Libraries try optional imports again and again, and one that fails changes nothing.
            if not self._user_runs or not self._exists(name, path):
                return None
            self._wanted.append(name)
        _local.was_aborted = True
        raise _ImportDeferred(name)

    def _exists(self, name: str, path: Sequence[str] | None) -> bool:
        self._is_searching = True
        try:
            return any(
                finder.find_spec(name, path) for finder in sys.meta_path if hasattr(finder, "find_spec")
            )
        finally:
            self._is_searching = False


_local: Final = threading.local()


def _is_background() -> bool:
    return hasattr(_local, "isolation")


class _Warnings(ModuleType):
    """The `warnings` module, in which a background thread ignores all warnings and can change nothing."""

    @property
    def filters(self) -> Any:
        return [("ignore", None, Warning, None, 0)] if _is_background() else vars(self)["filters"]

    def __setattr__(self, name: str, value: object) -> None:
        if not _is_background():
            vars(self)[name] = value


@cache
def _isolate_warnings() -> None:
    def unless_background(function: Callable[..., None]) -> Callable[..., None]:
        return lambda *args, **keywords: None if _is_background() else function(*args, **keywords)

    # Every function that edits the filters goes through these, whichever way it was imported.
    for name in ("_add_filter", "_filters_mutated"):
        if hasattr(warnings, name):
            setattr(warnings, name, unless_background(getattr(warnings, name)))
    warnings.__class__ = _Warnings
