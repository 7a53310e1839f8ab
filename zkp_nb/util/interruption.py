"""Stops a background thread's computation, on request or at a limit of processor time.

A watchdog raises an exception in the thread, as Ctrl-C does in the main one, so no loop needs a check of its own. It
does so only inside `interruptible` functions, whose results can be dropped. A call into native code ends first.
"""

from __future__ import annotations

import ctypes
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial, wraps
from typing import Final, ParamSpec, TypeVar

_Parameters = ParamSpec("_Parameters")
_Result = TypeVar("_Result")

_POLL_S: Final = 0.1

_local: Final = threading.local()


class Cancelled(BaseException):
    """The work is no longer wanted. It is no `Exception`, which a search would take for one failed candidate."""


class OutOfTime(BaseException):
    """The work has used up its time. See `Cancelled` for the base class."""


class Watchdog:
    """Watches the thread that creates it.

    Attributes:
        spent: processor seconds in `interruptible` functions so far, by sampling.
    """

    def __init__(self, cancelled: threading.Event, seconds: float) -> None:
        self._cancelled, self._seconds = cancelled, seconds
        self._thread, self._clocks = threading.get_ident(), _thread_clocks()
        self._lock = threading.Lock()
        self._is_interruptible = False
        self.spent = 0.0

    @contextmanager
    def watching(self) -> Iterator[None]:
        """Inside, `interruptible` functions may raise `Cancelled` or `OutOfTime`."""
        finished = threading.Event()
        poller = threading.Thread(target=self._poll, args=[finished], name="zkp-watchdog", daemon=True)
        poller.start()
        _local.watchdog = self
        try:
            with _hiding_lost_interruptions():
                yield
        finally:
            _local.watchdog = None
            finished.set()
            poller.join()

    def call(self, work: Callable[[], _Result], is_interruptible: bool) -> _Result:
        """Does work that may, or may not, be interrupted."""
        outer = self._is_interruptible
        try:
            self._switch(is_interruptible)
            return work()
        finally:
            try:
                self._switch(outer)
            finally:
                self._is_interruptible = outer  # The exception may arrive just before the switch.

    def _switch(self, is_interruptible: bool) -> None:
        with self._lock:
            was_interruptible, self._is_interruptible = self._is_interruptible, is_interruptible
        # A library may have swallowed the exception, or replaced it with its own.
        if (was_interruptible or is_interruptible) and (reason := self._reason()):
            raise reason

    def _reason(self) -> type[BaseException] | None:
        return Cancelled if self._cancelled.is_set() else OutOfTime if self.spent >= self._seconds else None

    def _poll(self, finished: threading.Event) -> None:
        now = [clock() for clock in self._clocks]
        while not finished.wait(_POLL_S):
            before, now = now, [clock() for clock in self._clocks]
            with self._lock:
                if self._is_interruptible:
                    self.spent += min(end - start for start, end in zip(before, now, strict=True))
                    if reason := self._reason():
                        _raise_in(self._thread, reason)


def interruptible(function: Callable[_Parameters, _Result]) -> Callable[_Parameters, _Result]:
    """Marks a computation that a watchdog may end at any point."""
    return _mark(function, True)


def uninterruptible(function: Callable[_Parameters, _Result]) -> Callable[_Parameters, _Result]:
    """Marks a write that must finish, even if an `interruptible` function calls it."""
    return _mark(function, False)


def _mark(function: Callable[_Parameters, _Result], is_interruptible: bool) -> Callable[_Parameters, _Result]:
    @wraps(function)
    def call(*args: _Parameters.args, **keywords: _Parameters.kwargs) -> _Result:
        watchdog: Watchdog | None = getattr(_local, "watchdog", None)
        work = partial(function, *args, **keywords)
        return watchdog.call(work, is_interruptible) if watchdog else work()

    return call


def is_cancelled() -> bool:
    """Whether this thread's work is no longer wanted. Code that waits for a server should then give up."""
    watchdog: Watchdog | None = getattr(_local, "watchdog", None)
    return watchdog is not None and watchdog._cancelled.is_set()


@contextmanager
def impatiently() -> Iterator[None]:
    """Inside, this thread tries each address of a server only once, and briefly. It suits what is only displayed."""
    before, _local.is_impatient = is_impatient(), True
    try:
        yield
    finally:
        _local.is_impatient = before


def is_impatient() -> bool:
    """Whether this thread is inside `impatiently`."""
    return getattr(_local, "is_impatient", False)


@contextmanager
def _hiding_lost_interruptions() -> Iterator[None]:
    """Python prints and drops an exception that arrives in a finaliser. The watchdog raises its own again anyway."""
    outer_hook = sys.unraisablehook

    def report(unraisable: sys.UnraisableHookArgs) -> None:
        if not issubclass(unraisable.exc_type, Cancelled | OutOfTime):
            outer_hook(unraisable)

    sys.unraisablehook = report
    try:
        yield
    finally:
        if sys.unraisablehook is report:  # A cell may have set a hook of its own meanwhile.
            sys.unraisablehook = outer_hook


def _thread_clocks() -> list[Callable[[], float]]:
    """Upper bounds on this thread's processor time that another thread can read. On Linux it is exact."""
    clocks = [time.monotonic, time.process_time]
    if sys.platform == "linux":
        clocks = [partial(time.clock_gettime, time.pthread_getcpuclockid(threading.get_ident()))]
    return clocks


def _raise_in(thread: int, error: type[BaseException]) -> None:
    ctypes.pythonapi.PyThreadState_SetAsyncExc(ctypes.c_ulong(thread), ctypes.py_object(error))
