"""Keeps the tracking thread from changing what the user's code can observe.

Two kinds of process-wide state change under any code that calls libraries. An import puts a half-initialized module in
`sys.modules`, where libraries such as scikit-learn look for it. And pandas replaces the warning filters in many
functions, with `warnings.catch_warnings`, which is not thread-safe. numpy's error state and the decimal context belong
to a thread already.
"""

from __future__ import annotations

import pkgutil
import sys
import threading
import time
import warnings
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from functools import cache
from importlib import import_module
from importlib.machinery import ModuleSpec
from traceback import walk_stack
from types import ModuleType
from typing import Any, Final

_PACKAGES: Final = (
    "zkp_nb.frontends",
    "zkp_nb.formats.plan",
    "zkp_nb.proving.planner",
    "zkp_nb.proving.project",
    "zkp_nb.verification.results",
    "zkp_nb.circuits",
    "zkp_nb.legacy",  # for the entries of a project that an earlier release wrote
    "zkp_nb.formats.cells",
    "zkp_nb.proving.claims",
    "zkp_nb.proving.inference",
    "zkp_nb.proving.statements",
    "zkp_nb.verification.disclosure",
    "zkp_nb.table",
)
_MODULES: Final = ("zkp_nb.verification.verifiers.native", "encodings.utf_8_sig")
"""What the thread needs and is imported lazily; tests/notebook/test_isolation.py names any module that is missing."""


class _ImportDeferred(BaseException):
    """Unwinds the thread's work. It is not an `Exception`, which code around an import often catches."""


class Isolation:
    """Runs work in one background thread, which imports nothing while the user's code runs.

    The user's thread imports the known modules beforehand. Any other import aborts the work, which starts again when
    the module is loaded or the user's code has paused. Waiting inside the import would deadlock, as it holds locks.
    """

    def __init__(self) -> None:
        self._changed = threading.Condition()
        self._user_runs = True
        self._thread: int | None = None
        self._wanted: list[str] = []
        self._is_searching = False

    def prepare(self) -> None:
        """Imports what the background thread needs. Call it in the user's thread, before handing over work."""
        _preload()
        _isolate_warnings()
        if self not in sys.meta_path:
            sys.meta_path.insert(0, self)
        for name in [*self._wanted]:
            with suppress(Exception):  # the thread's own import will report it
                import_module(name)
            with self._changed:
                self._wanted = [other for other in self._wanted if other != name]
                self._changed.notify_all()

    def close(self) -> None:
        """Removes the import hook, after the thread has ended."""
        with suppress(ValueError):
            sys.meta_path.remove(self)

    def run(self, work: Callable[[], None]) -> None:
        """Does repeatable work in the calling thread, which is the background thread from now on."""
        self._thread, _local.is_background = threading.get_ident(), True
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
            self._user_runs = False
            self._changed.notify_all()

    def resume(self) -> None:
        """Notes that the user's code is about to run, and waits for an import that is in progress."""
        while True:
            with self._changed:
                if self._user_runs or not self._is_importing():
                    self._user_runs = True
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
        if threading.get_ident() != self._thread or not _is_background() or self._is_searching:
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

    def _is_importing(self) -> bool:
        top = sys._current_frames().get(self._thread or 0)
        stack = () if top is None else walk_stack(top)
        return any(frame.f_code.co_filename == "<frozen importlib._bootstrap>" for frame, _ in stack)


@cache
def _preload() -> None:
    packages = (pkgutil.walk_packages(import_module(name).__path__, f"{name}.") for name in _PACKAGES)
    for name in (*(module.name for package in packages for module in package), *_MODULES):
        with suppress(ImportError):  # of an optional library, or private to another version of one
            import_module(name)


_local: Final = threading.local()


def _is_background() -> bool:
    return getattr(_local, "is_background", False)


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
