"""`zkp.track()`: tracks a block or a function of plain Python. `zkp run` tracks its script in the same way."""

from __future__ import annotations

import functools
import inspect
import sys
import threading
import warnings
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from contextvars import ContextVar
from types import FrameType, TracebackType
from typing import Any, Final, cast

from zkp_nb.errors import ZkpError
from zkp_nb.notebook import session
from zkp_nb.notebook.scripts import monitoring
from zkp_nb.notebook.scripts.files import FileCall
from zkp_nb.notebook.scripts.tracer import Follower
from zkp_nb.notebook.shell import ScriptShell, as_notebook, current_shell
from zkp_nb.notebook.tracking.finished_steps import remember_steps
from zkp_nb.notebook.tracking.tracker import Tracker, TrackingStatus, tracker
from zkp_nb.notebook.tracking.versions import Version
from zkp_nb.proving.project.folders import release_folder
from zkp_nb.util.modules import imported

_task: Final = ContextVar[object]("tracked task", default=None)
_lock: Final = threading.Lock()
_open_blocks = 0


@contextmanager
def tracking_script(
    on_file: Callable[[FileCall, object], None], *, logs_steps: bool = True
) -> Iterator[tuple[Tracker, Follower]]:
    """Makes this thread a script of its own, whose code is followed inside `Follower.following`.

    Leaving the block drops the steps that are still pending.

    Args:
        on_file: see `Follower`.
        logs_steps: see `Tracker.start`.
    """
    shell = ScriptShell()
    with _keeping_folder(), as_notebook(shell):
        tracking = tracker(shell)
        tracking.start(logs_steps=logs_steps)
        outer_task = _task.get()
        _task.set(_running_task())
        try:
            yield tracking, Follower(shell, on_file)
        finally:
            _task.set(outer_task)
            tracking.stop()
            shell.user_ns = {}


@contextmanager
def _keeping_folder() -> Iterator[None]:
    """Lets the project's folder follow the working directory again once the last block of a program has ended."""
    global _open_blocks
    with _lock:
        _open_blocks += 1
    try:
        yield
    finally:
        with _lock:
            _open_blocks -= 1
            if not _open_blocks and current_shell() is None:
                release_folder()


def _running_task() -> object:
    if asyncio := imported("asyncio"):
        with suppress(RuntimeError):
            return asyncio.current_task()
    return None


class Tracking:
    """A tracked block, or the decorator for a tracked function; see `track`."""

    def __init__(self) -> None:
        self._blocks: list[ExitStack] = []
        self._status: Callable[[], TrackingStatus] = lambda: TrackingStatus(False, {}, ())

    def status(self) -> TrackingStatus:
        """Returns how many steps are proven, with a cause and a remedy for each that is not exact.

        Examples:
            >>> zkp.track().status()
            Tracking is off: no frame seen yet.
        """
        return self._status()

    def __enter__(self) -> Tracking:
        self._blocks.append(self._begin(_frame_of_block(sys._getframe(1))))
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._blocks.pop().__exit__(kind, error, trace)

    def __call__[Function: Callable[..., Any]](self, function: Function) -> Function:
        """Returns the function, with each of its calls tracked."""

        def begin(caller: FrameType) -> ExitStack:
            return Tracking()._begin(None, inspect.unwrap(function), caller)

        def tracked(*args: Any, **keywords: Any) -> Any:
            with begin(sys._getframe(1)):
                return function(*args, **keywords)

        async def tracked_coroutine(*args: Any, **keywords: Any) -> Any:
            with begin(sys._getframe(1)):
                return await function(*args, **keywords)

        def tracked_generator(*args: Any, **keywords: Any) -> Any:
            with begin(sys._getframe(1)):
                return (yield from function(*args, **keywords))

        if not callable(function):
            raise ZkpError("zkp.track() decorates a function.", todo="Write @zkp.track() above its def.")
        if inspect.iscoroutinefunction(function):
            return cast(Function, functools.wraps(function)(tracked_coroutine))
        wrapper = tracked_generator if inspect.isgeneratorfunction(function) else tracked
        return cast(Function, functools.wraps(function)(wrapper))

    def _begin(
        self, block: FrameType | None, function: object = None, caller: FrameType | None = None
    ) -> ExitStack:
        """Starts to track a running block, or a function that its caller is about to call."""
        with ExitStack() as stack:
            follower = monitoring.current_listener()
            if isinstance(follower, Follower) and _task.get() is _running_task():
                self._status = cast(Tracker, session.current_tracker()).status
            else:
                follower = stack.enter_context(self._as_script())
            if block is not None:
                stack.enter_context(follower.in_block(block))
            else:
                follower.expect(function, caller)
            return stack.pop_all()

    @contextmanager
    def _as_script(self) -> Iterator[Follower]:
        saved: list[Version] = []

        def on_file(call: FileCall, frame: object) -> None:
            if (
                frame is not None
                and call.written is not None
                and isinstance(version := tracking.version_of(frame), Version)
            ):
                saved.append(version)

        with tracking_script(on_file) as (tracking, follower):
            self._status = tracking.status
            try:
                with follower.following():
                    yield follower
            except KeyboardInterrupt:
                raise
            except BaseException:
                self._finish(tracking, follower, saved)
                raise
            self._finish(tracking, follower, saved)

    def _finish(self, tracking: Tracker, follower: Follower, saved: list[Version]) -> None:
        """Waits for the proofs. A step that is not logged only warns, since the user's code has done its work."""
        troubles = [follower.trouble]
        try:
            tracking.wait(needed=saved)
            tracking.require_logged()
        except ZkpError as error:
            troubles.append(f"{error.what} {error.why}".strip())
        remember_steps(tracking.versions())
        status = tracking.status()
        self._status = lambda: TrackingStatus(False, status.counts, status.troubles, status.weak)
        for trouble in filter(None, troubles):
            warnings.warn(
                f"zkp.track(): {trouble}", RuntimeWarning, skip_file_prefixes=_PLUMBING, stacklevel=2
            )


_PLUMBING: Final = (__file__.removesuffix(".py"), inspect.getfile(ExitStack).removesuffix(".py"))


def _frame_of_block(frame: FrameType) -> FrameType:
    """Returns the frame of the `with` statement, which may have reached us through `contextlib`."""
    while (caller := frame.f_back) is not None:
        is_context_manager = frame.f_code.co_flags & inspect.CO_GENERATOR and _is_contextlib(caller)
        if not (_is_contextlib(frame) or is_context_manager):
            break
        frame = caller
    return frame


def _is_contextlib(frame: FrameType) -> bool:
    return frame.f_globals.get("__name__") == "contextlib"


def track() -> Tracking:
    """Proves the steps of the code in a `with` block or a decorated function, and of your modules that it calls.

    It does for plain Python what `%zkp_track on` does for a notebook, and changes no result. The steps are proven in
    the background, and the end of the block waits for them. `prove()` and `zkp.deliver` work inside it and after it.
    Frames that come from outside are its sources. Each thread needs a block of its own.

    Examples:
        >>> loans = pd.DataFrame({"age": range(10, 70)})
        >>> with zkp.track():
        ...     adults = loans[loans.age >= 18]
        >>> adults.zkp.prove().exact
        True
    """
    return Tracking()
