"""Lets a script read the user's files, and sends all that it writes to a scratch folder.

It patches its process for good, so only a worker may install it. What it cannot redirect, `guard` refuses.
"""

from __future__ import annotations

import _sqlite3
import builtins
import errno
import glob
import inspect
import io
import os
import re
import shutil
import sqlite3
import sys
import tempfile
import threading
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from functools import wraps
from importlib.machinery import SOURCE_SUFFIXES, FileFinder, SourceFileLoader
from itertools import islice, takewhile
from pathlib import Path
from typing import Final, NamedTuple, TypeAlias

from zkp_nb.stories.methods.running.folder_entries import FolderEntries, FolderEntry
from zkp_nb.util.effects import WRITING_FLAGS, is_file_name, sqlite_file
from zkp_nb.util.stamps import Stamps

_JOURNALS: Final = ("-wal", "-shm", "-journal", ".wal")
"""Beside a database of SQLite or DuckDB, these files hold its latest changes."""

_PATTERN: Final = re.compile(r"[*?[]")
_MAX_LINKS: Final = 2_000
"""A larger folder would take too long to link in every run."""

_MAX_FOLDER_LENGTH: Final = 160
"""Of the working folder in the mirror. Windows limits a path to 260 characters, and files need the rest."""

_SHORT_NAME: Final = ".z~"
"""Stands in the mirror for each name at the start of a longer folder. The depth stays, so `..` still works."""

_EARLY_BINDERS: Final = ("bz2", "glob", "pathlib", "pathlib._local", "tarfile", "tempfile")
"""These keep functions such as `os.scandir` under names of their own, from before they were patched."""

_thread: Final = threading.local()

Function: TypeAlias = Callable[..., object]
AnyPath: TypeAlias = str | os.PathLike[str]


class Changes(NamedTuple):
    """What a script has done to the file system, by the paths that it sees, and its working folder."""

    removed: Sequence[str]
    folders: Sequence[str]
    files: Mapping[Path, bytes]
    working_folder: str


@contextmanager
def bypassed(*, is_bypassed: bool = True) -> Iterator[None]:
    """Inside it, this thread sees the real file system."""
    before, _thread.is_bypassed = getattr(_thread, "is_bypassed", False), is_bypassed
    try:
        yield
    finally:
        _thread.is_bypassed = before


class Overlay:
    """A mirror of the file system that holds only what the script wrote.

    The process works in the mirror, so that even native code writes there if its path is relative.

    Args:
        scratch: a folder that is not mirrored, and holds the mirror.
        is_confined: the operating system refuses to write outside `scratch`. The mirror can then safely hold links to
            the user's files, so that native code also finds those by a relative path.

    Attributes:
        seen: after `watch`, the user's files that the script has looked at.
    """

    def __init__(self, scratch: Path, *, is_confined: bool) -> None:
        self.seen: Stamps | None = None
        self._is_watched: Callable[[str], bool] = bool
        self._scratch = scratch
        self._is_confined = is_confined
        self._root = Path(tempfile.mkdtemp(dir=scratch))
        self._written: set[Path] = set()
        self._removed: set[Path] = set()
        self._shortened: Path | None = None
        self._replaced: dict[int, Function] = {}

    def reset(self, folder: Path) -> Path:
        """Forgets what was written and seen, and enters a folder. Returns the new mirror."""
        self.seen = None
        with bypassed():
            old, self._root = self._root, Path(tempfile.mkdtemp(dir=self._scratch))
            self._written.clear()
            self._removed.clear()
            self._shorten(folder)
            self._change_folder(folder)
            if self._root in Path.cwd().parents:
                self._add_subfolders()
            shutil.rmtree(old, ignore_errors=True)
        return self._root

    def watch(self, is_watched: Callable[[str], bool]) -> None:
        """Notes in `seen` each path that passes a test, until the next `reset`."""
        self.seen = Stamps()
        self._is_watched = is_watched

    def changes(self, max_bytes: int) -> Changes | None:
        """All that `restore` needs. None if the script has written more than so many bytes."""
        with bypassed():
            paths = {path for path in self._written if self._root not in path.parents}
            folders = []
            for folder, _, names in os.walk(self._root):
                paths.update(Path(folder, name) for name in names)
                if self._is_removed(Path(folder)) or not os.path.isdir(self.original(folder)):
                    folders.append(self.original(folder))
            files = [path for path in paths if not path.is_symlink() and path.is_file()]
            if sum(path.stat().st_size for path in files) > max_bytes:
                return None
            contents = {Path(self.original(path)): path.read_bytes() for path in files}
            return Changes(list(map(self.original, self._removed)), folders, contents, self.original("."))

    def restore(self, changes: Changes, mirror: Path) -> None:
        """Makes the changes again, in a mirror that another process has got from `reset`."""
        with bypassed():
            self._root = mirror
            self._written.clear()
            self._removed.clear()
            os.chdir(mirror)  # The earlier mirror is gone.
            for path in changes.removed:
                self._remove(path)
            for folder in changes.folders:
                self._add_folder(self.mirror(folder))
            for file, content in changes.files.items():
                Path(self.writable(file)).write_bytes(content)
            self._change_folder(changes.working_folder)

    def original(self, path: AnyPath) -> str:
        """The absolute path that a path has outside the mirror."""
        absolute = Path(os.path.abspath(path))
        if self._root not in absolute.parents:
            return str(absolute)
        anchor, *parts = absolute.relative_to(self._root).parts
        if self._shortened:
            short_names = list(takewhile(_SHORT_NAME.__eq__, parts))
            parts[: len(short_names)] = self._shortened.parts[1 : len(short_names) + 1]
        return str(Path(bytes.fromhex(anchor).decode(), *parts))

    def mirror(self, path: AnyPath) -> Path:
        """Where a file is written."""
        original = Path(self.original(path))
        if original.is_relative_to(self._scratch):
            return original
        parts = list(original.parts[1:])
        if self._shortened and self._shortened.anchor.lower() == original.anchor.lower():
            count = len(Path(os.path.commonpath([original, self._shortened])).parts) - 1
            parts[:count] = [_SHORT_NAME] * count
        return self._root.joinpath(original.anchor.encode().hex(), *parts)

    def install(self) -> None:
        """Patches the functions that take paths."""
        sys.dont_write_bytecode = True
        sys.path_hooks.insert(0, self._module_finder)
        for owner in (builtins, io):
            self._replace(owner, "open", self._open)
        replacements: dict[str, Callable[..., object]] = {
            "chdir": self._change_folder, "mkdir": self._make_folder, "scandir": self._scan_folder,
            "listdir": self._list_folder,
            "getcwd": lambda: self.original("."), "rename": self._rename, "replace": self._rename,
            "remove": self._remove, "unlink": self._remove, "rmdir": self._remove_folder, "open": self._open_descriptor,
        }  # fmt: skip
        for name, replacement in replacements.items():
            self._replace(os, name, replacement)
        self._replace(shutil, "rmtree", lambda path, *_, **__: self._remove(path))
        self.redirect(os, "l?stat|access|readlink|(list|get)xattr", 0, self.readable)
        self.redirect(os.path, "exists|lexists|isfile|isdir|islink", 0, self.readable)
        self.redirect(os, "chmod|utime|truncate|setxattr", 0, self._existing_copy)
        for module in (sqlite3, sqlite3.dbapi2, _sqlite3):
            self.redirect(module, "connect", 0, self._database_copy)
        if windows := getattr(shutil, "_winapi", None):
            self.redirect(windows, "CopyFile2", 0, self.readable)
            self.redirect(windows, "CopyFile2", 1, self.writable)
        for module in filter(None, map(sys.modules.get, _EARLY_BINDERS)):
            self._rebind(module)

    def redirect(self, owner: object, names: str, position: int, locate: Callable[[AnyPath], str]) -> None:
        """Patches the functions whose names match, and which take a path at this position."""

        def wrap(function: Function) -> Function:
            keywords = ["database"]  # That of the native functions, which have no signature.
            default_mode = None
            with suppress(ValueError):
                parameters = inspect.signature(function).parameters
                keywords = list(parameters)[position : position + 1]
                default_mode = getattr(parameters.get("mode"), "default", None)

            def move(path: object, mode: object) -> object:
                if self._is_bypassed or not isinstance(path, str | os.PathLike):
                    return path
                with bypassed():
                    is_reading = isinstance(mode, str) and mode == "r"  # It saves copying the file.
                    return self.readable(path) if is_reading else locate(path)

            @wraps(function)
            def wrapper(*args: object, **kwargs: object) -> object:
                mode = kwargs.get("mode", default_mode)
                if default_mode and len(args) > position + 1:
                    mode = args[position + 1]
                return function(
                    *(
                        move(value, mode) if number == position else value
                        for number, value in enumerate(args)
                    ),
                    **{
                        name: move(value, mode) if name in keywords else value
                        for name, value in kwargs.items()
                    },
                )

            return wrapper

        for name in filter(re.compile(names).fullmatch, dir(owner)):
            self._patch(owner, name, wrap(getattr(owner, name)))

    def readable(self, path: AnyPath) -> str:
        """The script's own version of a file if it has one, and otherwise the user's."""
        name = os.fsdecode(path)
        if not is_file_name(name):
            return name
        mirror = self.mirror(os.path.expanduser(name))
        original = self.original(mirror)
        self.see(original)
        if self._is_removed(mirror):
            return str(mirror)
        is_there = mirror.is_file() or (mirror.is_dir() and not os.path.exists(original))
        return str(mirror) if is_there and self.is_in_scratch(mirror) else original

    def writable(self, path: AnyPath) -> str:
        """The script's own version of a file, which starts as a copy of the user's."""
        name = os.fsdecode(path)
        if not is_file_name(name):
            return name
        mirror = self.mirror(os.path.expanduser(name))
        current = self.readable(name)
        if os.path.isdir(current):
            self._add_folder(mirror)
            return str(mirror)
        self._add_folder(mirror.parent)
        self._written.add(mirror)
        if current != str(mirror):
            for suffix in ("", *_JOURNALS):
                self.see(current + suffix)
                self._copy_in(current + suffix, Path(f"{mirror}{suffix}"))
        return str(mirror)

    def readable_tree(self, path: AnyPath) -> str:
        """As `readable`, for native code, which lists a folder or a pattern such as `parts/*.csv` by itself."""
        name = os.fsdecode(path)
        if not is_file_name(name):
            return name
        mirror = self.mirror(os.path.expanduser(name))
        folder = mirror
        while _PATTERN.search(self.original(folder)) and not os.path.exists(self.readable(folder)):
            folder = folder.parent
        self.see_folder(self.original(folder), is_recursive=mirror.parent != folder or "**" in name)
        has_changes = any(changed.is_relative_to(folder) for changed in self._written | self._removed)
        if not has_changes:
            return self.readable(name)
        matches = [str(mirror)]
        if folder != mirror:
            with bypassed(is_bypassed=False):
                matches = glob.glob(self.original(mirror), recursive=True)
        for match in matches:
            self.writable_tree(match)
        return str(mirror)

    def writable_tree(self, path: AnyPath) -> str:
        """As `writable`, but a folder comes with all its files."""
        if os.path.isdir(self.readable(path)):
            self._written.add(self.mirror(path))
            for entry in self._scan_folder(path):
                self.writable_tree(entry)
        return self.writable(path)

    def is_in_scratch(self, path: AnyPath) -> bool:
        """Whether a path, with its links followed, leads to nothing of the user's."""
        with bypassed():
            return Path(os.path.realpath(path)).is_relative_to(self._scratch)

    def admit_change(self, path: str, *, is_opening: bool) -> None:
        """Prepares the mirror for a change, or raises `PermissionError`."""
        is_redirected = self._is_bypassed
        if is_redirected and not is_opening:  # Only opening would follow a link out of the mirror.
            return
        with bypassed():
            if not is_redirected and self._root in Path(os.path.abspath(path)).parents:
                self.writable(path)
            if not self.is_in_scratch(path):
                raise PermissionError(
                    errno.EACCES, "Code that is being checked cannot change this file", path
                )

    @property
    def _is_bypassed(self) -> bool:
        return getattr(_thread, "is_bypassed", False)

    def _replace(self, owner: object, name: str, replacement: Function) -> None:
        function = getattr(owner, name)

        @wraps(function)
        def wrapper(*args: object, **kwargs: object) -> object:
            # A descriptor is already open, and a path relative to one cannot be located.
            kwargs = {key: value for key, value in kwargs.items() if value is not None or "dir_fd" not in key}
            has_descriptor = any(key.endswith("dir_fd") for key in kwargs)
            if has_descriptor and not (self._is_bypassed or self._is_confined):
                raise PermissionError("Code that is being checked cannot use `dir_fd`")
            if self._is_bypassed or has_descriptor or (args and isinstance(args[0], int)):
                return function(*args, **kwargs)
            with bypassed():
                return replacement(*args, **kwargs)

        self._patch(owner, name, wrapper)

    def _patch(self, owner: object, name: str, wrapper: Function) -> None:
        self._replaced[id(getattr(owner, name))] = wrapper
        setattr(owner, name, wrapper)

    def _rebind(self, owner: object) -> None:
        """Gives a module and its classes the patched functions in the place of the original ones."""
        is_class = isinstance(owner, type)
        for name, member in list(vars(owner).items()):
            function = member.__func__ if isinstance(member, staticmethod) else member
            if wrapper := self._replaced.get(id(function)):
                setattr(owner, name, staticmethod(wrapper) if is_class else wrapper)
            elif isinstance(member, type) and member.__module__ == getattr(owner, "__name__", None):
                self._rebind(member)

    def _shorten(self, folder: Path) -> None:
        """Chooses the shortest start of a folder whose short names make its mirror fit."""
        self._shortened = None
        folder = Path(self.original(folder))
        for start in (*reversed(folder.parents), folder):
            if len(str(self.mirror(folder))) <= _MAX_FOLDER_LENGTH:
                return
            self._shortened = start

    def see(self, original: str) -> None:
        """Notes a file in `seen`."""
        if self.seen and self._is_watched(original) and not Path(original).is_relative_to(self._scratch):
            self.seen.add(original)

    def see_folder(self, original: str, *, is_recursive: bool) -> None:
        """Notes the entries of a folder in `seen`."""
        if self.seen and self._is_watched(original) and not Path(original).is_relative_to(self._scratch):
            self.seen.add_folder(original, is_recursive=is_recursive)

    def _copy_in(self, original: str, mirror: Path) -> None:
        if mirror.is_symlink():
            mirror.unlink()
        if os.path.isfile(original) and not mirror.exists() and not self._is_removed(mirror):
            shutil.copyfile(original, mirror)

    def _existing_copy(self, path: AnyPath) -> str:
        os.stat(self.readable(path))  # `confinement` lets these calls succeed even for a missing file.
        return self.writable(path)

    def _database_copy(self, database: AnyPath) -> str:
        """SQLite may write even to read, as when it recovers a journal."""
        name = os.fsdecode(database)
        path = sqlite_file(name)
        if not is_file_name(path):
            return name
        if path == name:
            return self.writable(path)
        options = name.partition("?")[2]
        return f"{Path(self.writable(path)).as_uri()}?{options}"

    def _add_folder(self, mirror: Path) -> None:
        """Makes a folder of the mirror and those above it, in the place of any links."""
        if self._root not in mirror.parents:
            mirror.mkdir(parents=True, exist_ok=True)
            return
        self._add_folder(mirror.parent)
        if mirror.is_symlink():
            mirror.unlink()
        if mirror.is_dir():
            return
        mirror.mkdir()
        if self._is_confined and not self._is_removed(mirror):
            with suppress(OSError), os.scandir(self.original(mirror)) as listing:
                entries = list(islice(listing, _MAX_LINKS + 1))
                # With only some of the links, a pattern would silently miss files.
                for entry in entries if len(entries) <= _MAX_LINKS else ():
                    os.symlink(entry.path, mirror / entry.name)

    def _is_removed(self, mirror: Path) -> bool:
        return any(map(mirror.is_relative_to, self._removed))

    def _open(self, file: AnyPath, mode: str = "r", *args: object, **kwargs: object) -> object:
        function: Function = open
        if callable(opener := kwargs.get("opener")):  # It may open another file than it is given.
            kwargs["opener"] = bypassed(is_bypassed=False)(opener)
        return function(
            self.writable(file) if {*mode} & {*"wax+"} else self.readable(file), mode, *args, **kwargs
        )

    def _open_descriptor(self, path: AnyPath, flags: int, mode: int = 0o777) -> int:
        return os.open(self.writable(path) if flags & WRITING_FLAGS else self.readable(path), flags, mode)

    def _change_folder(self, path: AnyPath) -> None:
        os.stat(self.readable(path))
        mirror = self.mirror(path)
        self._add_folder(mirror)
        os.chdir(mirror)

    def _add_subfolders(self) -> None:
        """Lets native code add a file to a folder such as `output`, which a link would lead out of the mirror."""
        for entry in list(os.scandir()):
            if entry.is_symlink() and os.path.isdir(entry) and not entry.name.startswith("."):
                self._add_folder(Path.cwd() / entry.name)

    def _make_folder(self, path: AnyPath, mode: int = 0o777) -> None:
        os.mkdir(self.writable(path), mode)

    def _list_folder(self, path: AnyPath | None = None) -> list[str]:
        return [entry.name for entry in self._scan_folder(path)]

    def _scan_folder(self, path: AnyPath | None = None) -> FolderEntries:
        folder = "." if path is None else os.fsdecode(path)
        mirror = self.mirror(folder)
        self.see_folder(self.original(mirror), is_recursive=False)
        entries = {
            entry.name: entry
            for entry in os.scandir(self.readable(folder))
            if not (self._removed and self._is_removed(self.mirror(mirror / entry.name)))
        }
        if mirror.is_dir() and self.is_in_scratch(mirror):
            for entry in os.scandir(mirror):
                is_users = entry.name in entries and (entry.is_symlink() or entry.is_dir())
                if not is_users and entry.name != _SHORT_NAME:
                    entries[entry.name] = entry
        return FolderEntries(FolderEntry(entry, folder) for entry in entries.values())

    def _remove_folder(self, path: AnyPath) -> None:
        if self._list_folder(path):
            raise OSError(errno.ENOTEMPTY, os.strerror(errno.ENOTEMPTY), os.fspath(path))
        self._remove(path)

    def _remove(self, path: AnyPath) -> None:
        """A missing file is no error, since the run may have skipped the chart or the program that makes it."""
        mirror = self.mirror(os.fsdecode(path))
        self._add_folder(mirror.parent)
        if self._root in mirror.parents:
            self._removed.add(mirror)
        if mirror.is_dir() and not mirror.is_symlink():
            shutil.rmtree(mirror, ignore_errors=True)
        else:
            mirror.unlink(missing_ok=True)

    def _rename(self, src: AnyPath, dst: AnyPath) -> None:
        source, target = self.writable_tree(src), self.writable(dst)
        try:
            os.replace(source, target)
        except OSError as error:
            if error.errno != errno.EXDEV:  # The first version of Landlock moves nothing between folders.
                raise
            shutil.move(source, target)
        if source != target:
            self._remove(src)

    def _module_finder(self, entry: str) -> FileFinder:
        """Imports do not go through `os`, so they would look for a relative folder in the mirror."""
        if os.path.isabs(entry) and self._root not in Path(entry).parents:
            raise ImportError(entry)
        return FileFinder(self.original(entry), (SourceFileLoader, SOURCE_SUFFIXES))
