"""Progress reporting for long operations: one protocol, and a progress bar.

An operation reports `(stage, done, total)` at most a few times a second. A bar appears only after half a
second, and only where it can be seen: in a notebook as HTML, which needs no widget and leaves nothing in the
saved file, or in a terminal as a line that is cleared at the end. An exception from the callback stops the
operation: Ctrl-C, or the notebook's interrupt button, arrives here as `KeyboardInterrupt`.
"""

from __future__ import annotations

import os
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar, copy_context
from functools import cache, wraps
from html import escape
from threading import RLock, current_thread, main_thread
from typing import Any, Final, ParamSpec, Protocol, TypeVar

from zkp_nb.util.modules import imported

_Parameters = ParamSpec("_Parameters")
_Result = TypeVar("_Result")

DELAY_S: Final = 0.5
"""Work shorter than this shows no bar."""

REDRAW_S: Final = 0.1
"""A bar is drawn anew at most this often."""

_TEXT_BAR: Final = "{desc} {bar:30} {percentage:3.0f}%, {remaining} left"
_HTML_START: Final = (
    '<div style="font:13px var(--jp-ui-font-family, system-ui, sans-serif)">'
    '<progress aria-label="{desc}" style="width:16em"'
)
_HTML_BAR: Final = (
    _HTML_START
    + ' max="100" value="{percentage:.1f}"></progress> {desc} {percentage:.0f}%, {remaining} left</div>'
)
_ENDLESS_HTML_BAR: Final = _HTML_START + "></progress> {desc}</div>"


class Progress(Protocol):
    """The progress callback of a long operation; `done` rises to `total` within a stage. Raising in it stops the work.

    A `total` of 0 means that the amount is unknown, for example while waiting.
    """

    def __call__(self, stage: str, done: int, total: int) -> None: ...


def stage(progress: Progress | None, name: str) -> Callable[[int, int], None] | None:
    """The `(done, total)` callback of one stage, for code that knows nothing of stages."""
    if progress is None:
        return None
    return lambda done, total: progress(name, done, total)


def report_stage(progress: Progress | None, name: str) -> None:
    """Reports that a stage of unknown length begins."""
    if progress:
        progress(name, 0, 0)


class PageProgress:
    """A `Progress` that sends updates to a page, no more often than the page can draw them."""

    def __init__(self, send: Callable[[dict[str, object]], None]) -> None:
        self._send = send
        self._stage = ""
        self._reported_at = 0.0

    def __call__(self, stage: str, done: int, total: int) -> None:
        if stage != self._stage or time.monotonic() > self._reported_at + REDRAW_S:
            self._stage = stage
            self._reported_at = time.monotonic()
            self._send({"progress": [stage, done, total]})


def is_quiet(asked: bool = False) -> bool:
    """Whether no bar is wanted: asked for by the caller, or by ZKP_NB_QUIET (any value but empty and 0)."""
    return asked or os.environ.get("ZKP_NB_QUIET", "") not in ("", "0")


@contextmanager
def progress_bar(quiet: bool = False) -> Iterator[Progress | None]:
    """A `Progress` for the work in the `with` block, or None where nobody would see a bar."""
    in_notebook = _is_in_notebook()
    in_terminal = sys.stderr is not None and sys.stderr.isatty()
    is_seen = (in_notebook or in_terminal) and not is_quiet(quiet)
    watch = _Watch(_NotebookOutput() if in_notebook else None) if is_seen else None
    try:
        with reporting_to(watch):
            yield watch
    finally:
        clear_bar(watch)


_current: Final[ContextVar[Progress | None]] = ContextVar("progress")


@contextmanager
def reporting_to(progress: Progress | None) -> Iterator[None]:
    """Makes a callback the `current_progress` of the work in the `with` block."""
    token = _current.set(progress)
    try:
        yield
    finally:
        _current.reset(token)


@contextmanager
def current_progress() -> Iterator[Progress | None]:
    """Yields the progress of the surrounding work, for code that is not given it. Without any, a bar of its own."""
    if _current in copy_context() or current_thread() is not main_thread():
        yield _current.get(None)
        return
    with progress_bar() as progress:
        yield progress


def with_progress_bar(function: Callable[_Parameters, _Result]) -> Callable[_Parameters, _Result]:
    """Makes a bar the default of a function's keyword `progress`."""

    @wraps(function)
    def call(*args: _Parameters.args, **keywords: _Parameters.kwargs) -> _Result:
        with progress_bar(quiet="progress" in keywords) as bar:
            progress: Any = keywords.setdefault("progress", bar)
            with reporting_to(progress):
                return function(*args, **keywords)

    return call


def clear_bar(progress: Progress | None) -> None:
    """Takes our own bar off the screen, as before a question. It comes back when the work goes on."""
    if isinstance(progress, _Watch):
        progress.close()


def _is_in_notebook() -> bool:
    ipython = imported("IPython")
    return ipython is not None and getattr(ipython.get_ipython(), "kernel", None) is not None


class _Watch:
    """Shows a bar for the current stage, once the work has taken `DELAY_S`."""

    def __init__(self, output: _NotebookOutput | None) -> None:
        self._output = output
        self._started = time.monotonic()
        self._bar: Any = None
        self._shown = ("", 0)

    def __call__(self, stage: str, done: int, total: int) -> None:
        if time.monotonic() - self._started < DELAY_S:
            return
        if self._bar is None or (stage, total) != self._shown:
            self.close()
            self._bar, self._shown = self._open(stage, done, total), (stage, total)
        self._bar.update(done - self._bar.n)

    def _open(self, stage: str, done: int, total: int) -> Any:
        options: dict[str, object] = {
            "desc": stage,
            "bar_format": _TEXT_BAR if total else "{desc}, {elapsed}",
        }
        if self._output:
            html = _HTML_BAR if total else _ENDLESS_HTML_BAR
            options = {"desc": escape(stage), "bar_format": html, "file": self._output, "position": 0}
        return _bar_class()(
            total=total or None, initial=done, leave=False, mininterval=REDRAW_S, miniters=0, **options
        )

    def close(self) -> None:
        if self._bar is not None:
            self._bar.close()
            self._bar = None


@cache
def _bar_class() -> Any:
    """tqdm without its monitor thread and its lock between processes, which would outlast the work."""
    from tqdm import tqdm  # The verifier and the page in the browser lack it.

    return type("Bar", (tqdm,), {"monitor_interval": 0, "_lock": RLock()})


class _NotebookOutput:
    """A file that shows its last line as one HTML output of the cell. tqdm's own widget would be saved.

    It is sent only as `text/html`, because a plain-text version would stay in the saved notebook.
    """

    def __init__(self) -> None:
        self._handle: Any = None
        self._html = ""

    def write(self, line: str) -> None:
        from IPython.display import display

        if line.strip() != self._html:
            self._html = line.strip()
            self._handle = self._handle or display({"text/html": ""}, raw=True, display_id=True)  # type: ignore[no-untyped-call]
            self._handle.update({"text/html": self._html}, raw=True)
