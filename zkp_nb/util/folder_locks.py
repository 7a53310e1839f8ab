"""A lock on a folder that holds across projects and users, and leaves no file that a host could serve."""

from __future__ import annotations

import errno
import hashlib
import os
import sys
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Final

from zkp_nb.util.files import data_folder
from zkp_nb.util.locks import file_lock

_PATIENCE_SECONDS: Final = 300
_PAUSE_SECONDS: Final = 0.01


def path_key(folder: Path) -> str:
    """Returns a short name for an absolute path."""
    return hashlib.sha256(os.fsencode(os.path.normcase(folder))).hexdigest()[:16]


if sys.platform == "win32":

    @contextmanager
    def folder_lock(folder: Path) -> Iterator[None]:
        """Waits for the user's other writers. Windows cannot lock a folder, so a file stands for it."""
        with file_lock(data_folder() / "folders" / path_key(folder)):
            yield

else:
    import fcntl

    @contextmanager
    def folder_lock(folder: Path) -> Iterator[None]:
        """Waits until no other process or thread on this machine holds the lock of an existing folder.

        Raises:
            OSError: somebody has held it for five minutes.
        """
        with ExitStack() as stack:
            with suppress(PermissionError):  # A user may be allowed to enter a folder, and not to list it.
                descriptor = os.open(folder, os.O_RDONLY)
                stack.callback(os.close, descriptor)
                _acquire(descriptor)
                # Closing is not enough, since a forked child shares the lock.
                stack.callback(fcntl.flock, descriptor, fcntl.LOCK_UN)
            yield

    def _acquire(descriptor: int) -> None:
        deadline = time.monotonic() + _PATIENCE_SECONDS
        while time.monotonic() < deadline:
            with suppress(BlockingIOError):
                fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
                return
            time.sleep(_PAUSE_SECONDS)
        raise OSError(errno.EBUSY, "Another program keeps the folder locked")
