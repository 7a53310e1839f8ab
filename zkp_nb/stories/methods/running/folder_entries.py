"""The results of `os.scandir` for a folder of the overlay, which joins the user's files with those of a run."""

from __future__ import annotations

import os
from collections.abc import Iterator
from typing import Self


class FolderEntry:
    """An `os.DirEntry` whose path starts with the folder as the script named it."""

    def __init__(self, entry: os.DirEntry[str], folder: str) -> None:
        self._entry = entry
        self.name = entry.name
        self.path = os.path.join(folder, entry.name)

    def __fspath__(self) -> str:
        return self.path

    def __getattr__(self, name: str) -> object:
        return getattr(self._entry, name)


class FolderEntries:
    """What `os.scandir` returns."""

    def __init__(self, entries: Iterator[FolderEntry]) -> None:
        self._entries = entries

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> FolderEntry:
        return next(self._entries)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self._entries = iter(())
