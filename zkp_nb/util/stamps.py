"""Tells whether files have changed, without reading them."""

from __future__ import annotations

import os
import stat
import time
from collections.abc import Hashable, Iterator
from dataclasses import dataclass, field
from itertools import islice
from typing import Final

_TICK_NS: Final = 20_000_000
_COARSE_TICK_NS: Final = 2_000_000_000
"""A second write within one tick of the file system's clock leaves the times as they are."""

_MAX_ENTRIES: Final = 20_000


def stamp_of(path: str | os.PathLike[str], since: int | None = None) -> Hashable:
    """A value that changes with a file. If a change could go unseen, it equals no other stamp.

    Args:
        since: the `time.time_ns()` before the file was read, if it has been read already.
    """
    try:
        status = os.stat(path)
    except OSError, ValueError:
        return None
    if not stat.S_ISREG(status.st_mode):
        return stat.S_IFMT(status.st_mode)
    now = time.time_ns()
    tick = _TICK_NS if status.st_mtime_ns % 10**7 else _COARSE_TICK_NS
    if any((since or now) - tick < changed <= now for changed in (status.st_mtime_ns, status.st_ctime_ns)):
        return os.urandom(16)
    return status.st_ino, status.st_size, status.st_mtime_ns, status.st_ctime_ns


@dataclass
class Stamps:
    """The state of some files and folders when each was first added."""

    _files: dict[str, Hashable] = field(default_factory=dict)
    _folders: dict[tuple[str, bool], Hashable] = field(default_factory=dict)

    def add(self, path: str, since: int | None = None) -> None:
        """Notes a file, or that it is missing. `since` is as in `stamp_of`."""
        if path not in self._files:
            self._files[path] = stamp_of(path, since)

    def add_folder(self, path: str, *, is_recursive: bool = False) -> None:
        """Notes the entries of a folder, other than notebooks and hidden files, which Jupyter keeps saving."""
        if (path, is_recursive) not in self._folders:
            self._folders[path, is_recursive] = _stamp_of_folder(path, is_recursive)

    def update(self, later: Stamps | None) -> None:
        """Adds the files of other stamps. None stands for unknown files, which are never current."""
        later = later or Stamps({"": os.urandom(16)})
        self._files = later._files | self._files
        self._folders = later._folders | self._folders

    def are_current(self) -> bool:
        """Whether nothing has changed."""
        return all(stamp_of(path) == stamp for path, stamp in self._files.items()) and all(
            _stamp_of_folder(*folder) == stamp for folder, stamp in self._folders.items()
        )


def _stamp_of_folder(folder: str, is_recursive: bool) -> Hashable:
    paths = list(islice(_entries_of(folder, is_recursive), _MAX_ENTRIES + 1))
    if len(paths) > _MAX_ENTRIES:
        return os.urandom(16)
    return frozenset((path, stamp_of(path)) for path in paths)


def _entries_of(folder: str, is_recursive: bool) -> Iterator[str]:
    try:
        names = os.listdir(folder)
    except OSError, ValueError:
        return
    for name in names:
        if not (name.startswith(".") or name.endswith(".ipynb")):
            path = os.path.join(folder, name)
            yield path
            if is_recursive and os.path.isdir(path):
                yield from _entries_of(path, is_recursive)
