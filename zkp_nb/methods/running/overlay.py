"""Lets a script read the user's files, and sends all that it writes to a scratch folder.

It guards against accidents, not against malice. It patches its process for good, so only a worker may install it.
"""

from __future__ import annotations

import builtins
import errno
import inspect
import io
import os
import re
import shutil
import sqlite3
import sys
import tempfile
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from functools import wraps
from importlib.machinery import SOURCE_SUFFIXES, FileFinder, SourceFileLoader
from pathlib import Path
from typing import Final, Self, TypeAlias

import pandas as pd
import polars as pl
from pyarrow import csv, feather, parquet

_WRITING: Final = os.O_WRONLY | os.O_RDWR | os.O_CREAT | os.O_TRUNC
_CHANGES: Final = ("os.remove", "os.rmdir", "os.rename", "os.truncate", "os.link", "os.symlink")
_NO_FILE: Final = re.compile(r"\w\w+://|:memory:|/dev/(null|std|fd|tty|u?random)|nul$|$")

Function: TypeAlias = Callable[..., object]
AnyPath: TypeAlias = str | os.PathLike[str]


class Overlay:
    """A mirror of the file system that holds only what the script wrote.

    The process works in the mirror, so that even native code writes there if its path is relative.
    """

    def __init__(self, scratch: Path) -> None:
        self._scratch, self._runs = scratch, 0
        self._root = scratch / "0"
        self._removed: set[Path] = set()
        self._thread = threading.local()

    def reset(self, folder: Path) -> None:
        """Forgets what was written, and enters a folder."""
        with self._bypassed():
            self._runs += 1
            old, self._root = self._root, self._scratch / str(self._runs)
            self._removed.clear()
            self._change_folder(folder)
            shutil.rmtree(old, ignore_errors=True)

    def original(self, path: AnyPath) -> str:
        """The absolute path that a path has outside the mirror."""
        absolute = Path(os.path.abspath(path))
        if self._root not in absolute.parents:
            return str(absolute)
        anchor, *parts = absolute.relative_to(self._root).parts
        return str(Path(bytes.fromhex(anchor).decode(), *parts))

    def mirror(self, path: AnyPath) -> Path:
        """Where a file is written."""
        original = Path(self.original(path))
        if original.is_relative_to(self._scratch):
            return original
        return self._root.joinpath(original.anchor.encode().hex(), *original.parts[1:])

    def install(self) -> None:
        """Patches the functions that take paths."""
        tempfile.tempdir = tempfile.mkdtemp(dir=self._scratch)
        sys.dont_write_bytecode = True
        sys.path_hooks.insert(0, self._module_finder)
        sys.addaudithook(self._refuse_change)
        for owner in (builtins, io):
            self._replace(owner, "open", self._open)
        replacements: dict[str, Callable[..., object]] = {
            "chdir": self._change_folder, "mkdir": self._make_folder, "scandir": self._scan_folder,
            "listdir": lambda path=".": [entry.name for entry in self._scan_folder(path)],
            "getcwd": lambda: self.original("."), "rename": self._rename, "replace": self._rename,
            "remove": self._remove, "unlink": self._remove, "rmdir": self._remove, "open": self._open_descriptor,
        }  # fmt: skip
        for name, replacement in replacements.items():
            self._replace(os, name, replacement)
        self._replace(shutil, "rmtree", lambda path, *_, **__: self._remove(path))
        vars(tempfile)["_rmtree"] = shutil.rmtree  # Debian's `tempfile` has imported it by name.
        self.redirect(os, "l?stat|access|readlink|(list|get)xattr", 0, self.readable)
        self.redirect(os.path, "exists|lexists|isfile|isdir", 0, self.readable)
        self.redirect(os, "chmod|utime|truncate|setxattr", 0, self.writable)
        self.redirect(sqlite3, "connect", 0, self.writable)
        # These open their files in native code.
        self.redirect(pd, "read_(parquet|feather|orc|hdf|spss)", 0, self.readable)
        self.redirect(pd.DataFrame, "to_(parquet|feather|orc|hdf)", 1, self.writable)
        self.redirect(parquet.ParquetWriter, "__init__", 1, self.writable)
        for library in (pl, csv, feather, parquet):
            self.redirect(library, r"(read|scan)_(?!database)\w+", 0, self.readable)
        for writer in (pl.DataFrame, pl.LazyFrame, csv, feather, parquet):
            self.redirect(writer, r"(write|sink)_(?!database|clipboard)\w+", 1, self.writable)

    def redirect(self, owner: object, names: str, position: int, locate: Callable[[AnyPath], str]) -> None:
        """Patches the functions whose names match, and which take a path at this position."""

        def wrap(function: Function) -> Function:
            keywords = ["database"]  # That of the native functions, which have no signature.
            with suppress(ValueError):
                keywords = [*inspect.signature(function).parameters][position : position + 1]

            def move(path: object) -> object:
                if self._is_bypassed or not isinstance(path, str | os.PathLike):
                    return path
                with self._bypassed():
                    return locate(path)

            @wraps(function)
            def wrapper(*args: object, **kwargs: object) -> object:
                return function(
                    *(move(value) if number == position else value for number, value in enumerate(args)),
                    **{name: move(value) if name in keywords else value for name, value in kwargs.items()},
                )

            return wrapper

        for name in filter(re.compile(names).fullmatch, dir(owner)):
            setattr(owner, name, wrap(getattr(owner, name)))

    def readable(self, path: AnyPath) -> str:
        """The script's own version of a file if it has one, and otherwise the user's."""
        if _NO_FILE.match(os.fspath(path)):
            return os.fspath(path)
        mirror = self.mirror(os.path.expanduser(path))
        original = self.original(mirror)
        is_own = mirror.is_file() or (mirror.is_dir() and not os.path.exists(original))
        return str(mirror) if is_own or self._is_removed(mirror) else original

    def writable(self, path: AnyPath) -> str:
        """The script's own version of a file, which starts as a copy of the user's."""
        if _NO_FILE.match(os.fspath(path)):
            return os.fspath(path)
        mirror, current = self.mirror(os.path.expanduser(path)), self.readable(path)
        mirror.parent.mkdir(parents=True, exist_ok=True)
        if not mirror.exists() and os.path.isfile(current):
            shutil.copyfile(current, mirror)
        return str(mirror)

    @property
    def _is_bypassed(self) -> bool:
        return getattr(self._thread, "is_bypassed", False)

    @contextmanager
    def _bypassed(self, *, is_bypassed: bool = True) -> Iterator[None]:
        before, self._thread.is_bypassed = self._is_bypassed, is_bypassed
        try:
            yield
        finally:
            self._thread.is_bypassed = before

    def _replace(self, owner: object, name: str, replacement: Function) -> None:
        function = getattr(owner, name)

        @wraps(function)
        def wrapper(*args: object, **kwargs: object) -> object:
            if self._is_bypassed or (args and not isinstance(args[0], str | os.PathLike)):
                return function(*args, **kwargs)
            with self._bypassed():
                return replacement(*args, **kwargs)

        setattr(owner, name, wrapper)

    def _is_removed(self, mirror: Path) -> bool:
        return any(map(mirror.is_relative_to, self._removed))

    def _open(self, file: AnyPath, mode: str = "r", *args: object, **kwargs: object) -> object:
        function: Function = open
        if callable(opener := kwargs.get("opener")):  # It may open another file than it is given.
            kwargs["opener"] = self._bypassed(is_bypassed=False)(opener)
        return function(
            self.writable(file) if {*mode} & {*"wax+"} else self.readable(file), mode, *args, **kwargs
        )

    def _open_descriptor(self, path: AnyPath, flags: int, mode: int = 0o777) -> int:
        return os.open(self.writable(path) if flags & _WRITING else self.readable(path), flags, mode)

    def _change_folder(self, path: AnyPath) -> None:
        os.stat(self.readable(path))
        self.mirror(path).mkdir(parents=True, exist_ok=True)
        os.chdir(self.mirror(path))

    def _make_folder(self, path: AnyPath, mode: int = 0o777) -> None:
        existed = os.path.exists(self.readable(path))
        self.mirror(path).mkdir(mode, parents=True, exist_ok=True)
        if existed:
            raise FileExistsError(errno.EEXIST, os.strerror(errno.EEXIST), os.fspath(path))

    def _scan_folder(self, path: AnyPath = ".") -> _Entries:
        mirror = self.mirror(path)
        entries = {
            entry.name: entry
            for entry in os.scandir(self.readable(path))
            if not self._is_removed(mirror / entry.name)
        }
        if mirror.is_dir():
            entries |= {entry.name: entry for entry in os.scandir(mirror)}
        return _Entries(iter(entries.values()))

    def _remove(self, path: AnyPath) -> None:
        mirror = self.mirror(path)
        self._removed.add(mirror)
        if mirror.is_dir():
            shutil.rmtree(mirror, ignore_errors=True)
        else:
            mirror.unlink(missing_ok=True)

    def _rename(self, src: AnyPath, dst: AnyPath) -> None:
        os.replace(self.writable(src), self.writable(dst))
        self._removed.add(self.mirror(src))

    def _module_finder(self, entry: str) -> FileFinder:
        """Imports do not go through `os`, so they would look for a relative folder in the mirror."""
        if os.path.isabs(entry) and self._root not in Path(entry).parents:
            raise ImportError(entry)
        return FileFinder(self.original(entry), (SourceFileLoader, SOURCE_SUFFIXES))

    def _refuse_change(self, event: str, args: tuple[object, ...]) -> None:
        """Stops code that got hold of a function before it was patched."""
        is_write = event == "open" and isinstance(args[2], int) and args[2] & _WRITING
        if not (is_write or event in _CHANGES):
            return
        for path in args[: 1 if is_write else 2]:
            if isinstance(path, str | bytes | os.PathLike) and not _NO_FILE.match(name := os.fsdecode(path)):
                with self._bypassed():
                    is_inside = Path(name).resolve().is_relative_to(self._scratch)
                if not is_inside:
                    raise PermissionError(
                        errno.EACCES, "A script that is being checked cannot change this file", name
                    )


class _Entries:
    """What `os.scandir` returns."""

    def __init__(self, entries: Iterator[os.DirEntry[str]]) -> None:
        self._entries = entries

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> os.DirEntry[str]:
        return next(self._entries)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self._entries = iter(())
