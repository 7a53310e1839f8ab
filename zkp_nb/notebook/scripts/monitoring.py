"""Passes the events of `sys.monitoring` to the tracer of the thread in which they happen.

Unlike `sys.settrace`, that interface has room for debuggers and coverage beside us, and each place in the code can be
switched off. So a library's function costs one call of ours, and a long loop runs at full speed after its first
iterations. While no tracer is active, nothing is registered.
"""

from __future__ import annotations

import os
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from types import CodeType, FrameType
from typing import Any, Final, Protocol

from zkp_nb.errors import ZkpError

_EVENTS: Final = sys.monitoring.events
ENDS: Final = _EVENTS.PY_RETURN | _EVENTS.PY_UNWIND
LINES: Final = ENDS | _EVENTS.LINE | _EVENTS.RAISE
INSTRUCTIONS: Final = LINES | _EVENTS.INSTRUCTION

_FREE_IDS: Final = (4, 3)
"""Python reserves the other ids for debuggers, coverage, profilers and optimizers."""


class Listener(Protocol):
    """A tracer. Each method for an event returns False if that place in the code may be switched off."""

    def may_follow(self, code: CodeType) -> bool:
        """Returns whether a function could matter. Any thread may ask."""

    def started(self, frame: FrameType) -> bool:
        """A function or a module has begun."""

    def moved(self, frame: FrameType) -> bool:
        """Watched code is at another line or instruction."""

    def raised(self, frame: FrameType) -> bool:
        """An exception has reached watched code."""

    def ended(self, frame: FrameType, value: Any, *, failed: bool) -> bool:
        """Watched code has returned a value, or has failed."""


_lock = threading.Lock()
_tool: int | None = None
_threads: Final[dict[Listener, int]] = {}
"""The active tracers, each with its thread. Another thread may have a copy of its context."""
_watched: Final[dict[CodeType, int]] = {}
_current: Final = ContextVar[Listener | None]("tracer", default=None)


def current_listener() -> Listener | None:
    """Returns the tracer of this thread, if it has one."""
    listener = _current.get()
    return listener if listener and _threads.get(listener) == threading.get_ident() else None


def is_alone() -> bool:
    """Whether only one tracer is active. What is switched off is off for all threads."""
    return len(_threads) == 1


@contextmanager
def listening(listener: Listener) -> Iterator[None]:
    """Sends this thread's events to a tracer.

    Raises:
        ZkpError: other tools have taken all ids.
    """
    outer = _current.get()
    with _lock:
        if not _threads:
            _register()
        _threads[listener] = threading.get_ident()
        sys.monitoring.restart_events()  # An earlier tracer may have switched off what this one needs.
    _current.set(listener)
    try:
        yield
    finally:
        _current.set(outer)
        with _lock:
            if _threads.pop(listener, None) is not None and not _threads:
                _unregister()


def watch(code: CodeType, events: int, *, again: bool = False) -> None:
    """Asks for some events of a function.

    Args:
        again: also at the places that were switched off.
    """
    if _tool is not None and (again or _watched.get(code) != events):
        with _lock:
            sys.monitoring.set_local_events(_tool, code, 0)
            sys.monitoring.set_local_events(_tool, code, events)
            _watched[code] = events


def _register() -> None:
    global _tool
    _tool = next((tool for tool in _FREE_IDS if sys.monitoring.get_tool(tool) is None), None)
    if _tool is None:
        raise ZkpError(
            "Other tools have taken all of Python's monitoring.", todo="Run it without one of them."
        )
    sys.monitoring.use_tool_id(_tool, "zkp-nb")
    for event, callback in _CALLBACKS.items():
        sys.monitoring.register_callback(_tool, event, callback)
    sys.monitoring.set_events(_tool, _EVENTS.PY_START)


def _unregister() -> None:
    global _tool
    if _tool is not None:
        sys.monitoring.set_events(_tool, 0)
        for code in _watched:
            sys.monitoring.set_local_events(_tool, code, 0)
        sys.monitoring.free_tool_id(_tool)
    _watched.clear()
    _tool = None


def _on_start(code: CodeType, offset: int) -> object:
    if not any(listener.may_follow(code) for listener in [*_threads]):
        return sys.monitoring.DISABLE
    listener = current_listener()
    return None if listener is None or listener.started(sys._getframe(1)) else sys.monitoring.DISABLE


def _on_move(code: CodeType, place: int) -> object:
    listener = current_listener()
    return None if listener is None or listener.moved(sys._getframe(1)) else sys.monitoring.DISABLE


def _on_raise(code: CodeType, offset: int, error: BaseException) -> object:
    listener = current_listener()
    return None if listener is None or listener.raised(sys._getframe(1)) else sys.monitoring.DISABLE


def _on_return(code: CodeType, offset: int, value: object) -> object:
    listener = current_listener()
    is_wanted = listener is None or listener.ended(sys._getframe(1), value, failed=False)
    return None if is_wanted else sys.monitoring.DISABLE


def _on_unwind(code: CodeType, offset: int, error: BaseException) -> object:
    listener = current_listener()
    is_wanted = listener is None or listener.ended(sys._getframe(1), None, failed=True)
    return None if is_wanted else sys.monitoring.DISABLE


_CALLBACKS: Final[dict[int, Callable[..., object]]] = {
    _EVENTS.PY_START: _on_start,
    _EVENTS.LINE: _on_move,
    _EVENTS.INSTRUCTION: _on_move,
    _EVENTS.RAISE: _on_raise,
    _EVENTS.PY_RETURN: _on_return,
    _EVENTS.PY_UNWIND: _on_unwind,
}


def _end_in_child() -> None:
    """A forked process has none of the threads that prove steps."""
    global _lock
    _lock = threading.Lock()
    _threads.clear()
    _unregister()


if sys.platform != "win32":
    os.register_at_fork(after_in_child=_end_in_child)
