"""Temporary folders for confidential data, which do not outlive a process that is stopped or killed."""

from __future__ import annotations

import os
import shutil
import signal
import sys
import tempfile
import threading
import weakref
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from types import FrameType
from typing import Final

from zkp_nb.errors import ReceiptError
from zkp_nb.util.locks import file_lock, is_locked

_PREFIX: Final = "zkp-confidential-"
_CONTENT: Final = "content"
_STOP_SIGNALS: Final = [number for number in signal.Signals if number.name in ("SIGTERM", "SIGHUP")]


@contextmanager
def confidential_folder() -> Iterator[Path]:
    """Yields a private folder, and deletes it afterwards, also after SIGTERM or SIGHUP."""
    with _unwinding_before_exit(), private_folder() as folder:
        yield folder


@contextmanager
def private_folder() -> Iterator[Path]:
    """As `confidential_folder`, but it leaves the signal handlers alone.

    A killed process cannot clean up, so each call first deletes the folders whose process has ended.
    """
    _delete_abandoned_folders()
    folder = Path(tempfile.mkdtemp(prefix=_PREFIX))
    try:
        with file_lock(folder / _CONTENT):
            (folder / _CONTENT).mkdir()
            yield folder / _CONTENT
    finally:
        try:
            shutil.rmtree(folder, ignore_errors=True)
        except KeyboardInterrupt:
            shutil.rmtree(folder, ignore_errors=True)
            raise


def temporary_folder_error(what: str, error: OSError) -> ReceiptError:
    """Returns the error for a temporary folder that cannot be written, as when its disk is full."""
    return ReceiptError(
        what,
        why=f"The temporary folder {tempfile.gettempdir()} cannot be written: {error.strerror}.",
        todo="Make room there, or name another folder in TMPDIR.",
    )


class LastingFolder:
    """A private folder that is deleted when this object is, or when the process ends."""

    def __init__(self) -> None:
        stack = ExitStack()
        self.path = stack.enter_context(private_folder())
        weakref.finalize(self, stack.close)


def _delete_abandoned_folders() -> None:
    for folder in Path(tempfile.gettempdir()).glob(f"{_PREFIX}*"):
        with suppress(OSError):
            if folder.is_symlink() or (sys.platform != "win32" and folder.lstat().st_uid != os.getuid()):
                continue
            # The content is created under the lock, so a folder that is just being set up is left alone.
            if (folder / _CONTENT).exists() and not is_locked(folder / _CONTENT):
                shutil.rmtree(folder)


@contextmanager
def _unwinding_before_exit() -> Iterator[None]:
    """Treats a request to stop like Ctrl-C, and lets it end the process once the block has been left."""
    received: list[int] = []

    def interrupt(number: int, _: FrameType | None) -> None:
        received.append(number)
        if len(received) == 1:  # A second signal must not interrupt the cleanup.
            raise KeyboardInterrupt

    # Only the main thread may set handlers, and those of the user's program stay in place.
    is_main = threading.current_thread() is threading.main_thread()
    handled = [number for number in _STOP_SIGNALS if is_main and signal.getsignal(number) == signal.SIG_DFL]
    for number in handled:
        signal.signal(number, interrupt)
    try:
        yield
    finally:
        for number in handled:
            signal.signal(number, signal.SIG_DFL)
        if received:
            signal.raise_signal(received[0])
