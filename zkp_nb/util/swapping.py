"""Changes many files of a folder at once, so that an interruption leaves all of the old ones or all of the new.

The new folder is built elsewhere, from hard links to the files that stay. Linux then exchanges the two in one step.
On other systems, and on file systems such as NFS, that takes two renames, and the next update undoes the first if
the second did not follow.

Some folders cannot be renamed: a mount point, one in a read-only parent, or one in a lower layer of overlayfs. Their
new version is built inside them, and its files are moved out one by one. The next update finishes that if need be.
"""

from __future__ import annotations

import ctypes
import errno
import json
import os
import shutil
import stat
import sys
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from contextvars import ContextVar
from pathlib import Path
from typing import Final

from zkp_nb.util.files import write_atomically
from zkp_nb.util.folder_locks import folder_lock, path_key

_WORK: Final = ".zkp-update"
_CANNOT_RENAME: Final = (errno.EXDEV, errno.EACCES, errno.EPERM, errno.EROFS, errno.EBUSY)
_AT_FDCWD: Final = -100
_RENAME_EXCHANGE: Final = 2

_reserved: Final[ContextVar[frozenset[Path]]] = ContextVar("reserved", default=frozenset())


def current_folder(folder: Path) -> Path:
    """The folder itself, or the place where an interrupted update has left it."""
    if _spare(folder).is_dir():
        return _spare(folder)
    aside = _aside(folder)
    return aside if aside.is_dir() and not (folder.exists() and any(folder.iterdir())) else folder


@contextmanager
def reserving(folder: Path) -> Iterator[None]:
    """Keeps other writers from a folder, so that `change_files` in the block changes what the block has read.

    Raises:
        OSError: its parent cannot be created, or an interrupted update cannot be finished.
    """
    folder = folder.resolve()
    if folder in _reserved.get():
        yield
        return
    folder.parent.mkdir(parents=True, exist_ok=True)
    with ExitStack() as stack:
        # An update replaces the folder with its lock, and two containers may mount it in different parents.
        stack.enter_context(folder_lock(folder.parent))
        _undo_first_rename(folder)
        if folder.is_dir():
            stack.enter_context(folder_lock(folder))
            _finish_in_place(folder)
        stack.callback(_reserved.reset, _reserved.set(_reserved.get() | {folder}))
        yield


def change_files(folder: Path, changes: Mapping[str, bytes | None], private_folder: Path) -> None:
    """Writes and deletes files in a folder. All other files stay as they are.

    Args:
        changes: the content of each file by its relative path, or None to delete it.
        private_folder: where the work is done if that is on the same disk, so that no host serves a leftover.

    Raises:
        OSError: nothing was changed.
    """
    folder = folder.resolve()
    with reserving(folder):
        is_new = not folder.exists()
        # Made in its place, a new folder gets the group and the access rules that its parent passes on.
        folder.mkdir(exist_ok=True)
        try:
            _change_by_any_means(folder, changes, private_folder)
        finally:
            if is_new:
                with suppress(OSError):  # It is empty only after a failure.
                    folder.rmdir()


def _change_by_any_means(folder: Path, changes: Mapping[str, bytes | None], private_folder: Path) -> None:
    if not os.access(folder, os.W_OK):  # Its parent might still allow it to be replaced.
        raise OSError(errno.EACCES, "The folder is read-only")
    prefix = f"{_WORK}-{path_key(folder)}-"
    places = (private_folder, folder.parent)
    for place in places:
        for leftover in place.glob(f"{prefix}*"):
            _delete(leftover)
    for place in places:
        try:
            # The name is new, so a leftover that only another user can delete is not in the way.
            _replace(folder, changes, place / (prefix + os.urandom(8).hex()))
        except OSError as error:
            if error.errno not in _CANNOT_RENAME:
                raise
        else:
            return
    _change_in_place(folder, changes)


def _replace(folder: Path, changes: Mapping[str, bytes | None], work: Path) -> None:
    work.mkdir(parents=True)
    try:
        if work.stat().st_dev != folder.stat().st_dev:
            raise OSError(errno.EXDEV, os.strerror(errno.EXDEV))
        before = _stamps(folder)
        new = _build(folder, changes, work)
        _put_in_place(new, folder)
        # Another program, such as an editor, may have saved a file since the copy. `new` now has the old folder.
        for name, stamp in _stamps(new).items():
            if stamp != before.get(name) and name not in changes:
                with suppress(OSError):
                    (folder / name).parent.mkdir(parents=True, exist_ok=True)
                    (new / name).replace(folder / name)
    finally:
        _delete(work)


def _stamps(folder: Path) -> dict[str, tuple[int, int]]:
    """Returns the inode and the time of each file, by its relative path."""
    stamps = {}
    for parent, _, names in folder.walk():
        for name in names:
            with suppress(FileNotFoundError):
                status = (parent / name).lstat()
                stamps[(parent / name).relative_to(folder).as_posix()] = status.st_ino, status.st_mtime_ns
    return stamps


def _change_in_place(folder: Path, changes: Mapping[str, bytes | None]) -> None:
    work = folder / _WORK
    work.mkdir()
    try:
        new = _build(folder, changes, work)
        write_atomically(_changed_names(folder), json.dumps([*changes]))
        new.rename(_spare(folder))
    finally:
        _finish_in_place(folder)


def _finish_in_place(folder: Path) -> None:
    """Brings the changed files of a complete new version out of the folder's work folder, and deletes that."""
    work, spare = folder / _WORK, _spare(folder)
    if work.is_symlink():
        raise OSError(errno.ELOOP, f"{_WORK} is a symbolic link")
    if spare.is_dir():
        for name in json.loads(_changed_names(folder).read_bytes()):
            # The folder may have come from somebody else, with its list.
            if not (folder / name).parent.resolve().is_relative_to(folder):
                raise OSError(errno.EINVAL, f"{_WORK} names a file outside the folder")
            if (spare / name).is_file():
                # The spare stays whole, in case this is interrupted too.
                (work / "next").unlink(missing_ok=True)
                _link_or_copy(spare / name, work / "next")
                (folder / name).parent.mkdir(parents=True, exist_ok=True)
                (work / "next").replace(folder / name)
            else:
                (folder / name).unlink(missing_ok=True)
        spare.rename(work / "done")
    _delete(work)


def _build(folder: Path, changes: Mapping[str, bytes | None], work: Path) -> Path:
    """Makes the new version of a folder in a work folder, and returns its path."""
    (work / ".gitignore").write_text("*\n")
    new = work / "new"
    _copy_folder(folder, new)
    for name, content in changes.items():
        _change(new / name, content)
    return new


def _copy_folder(folder: Path, copy: Path) -> None:
    """Copies a folder with the groups of its parts, by which a web server may read them."""
    without_work = shutil.ignore_patterns(_WORK)
    shutil.copytree(folder, copy, symlinks=True, ignore=without_work, copy_function=_link_or_copy)
    for copied in (copy, *copy.rglob("*")):
        path = folder / copied.relative_to(copy)
        with suppress(OSError):  # Only a member of the group may give it a file.
            group = path.lstat().st_gid
            if not path.is_symlink() and copied.stat().st_gid != group:
                shutil.chown(copied, group=group)
                shutil.copymode(path, copied)


def _link_or_copy(source: str | Path, target: str | Path) -> None:
    try:
        os.link(source, target)
    except OSError:
        shutil.copy2(source, target)


def _change(path: Path, content: bytes | None) -> None:
    """Never writes into an existing file, which the old folder shares."""
    if path.parent.is_symlink():
        raise OSError(errno.ELOOP, f"The folder {path.parent.name} is a symbolic link")
    if content is None:
        path.unlink(missing_ok=True)
    elif not (path.is_file() and path.read_bytes() == content):
        path.parent.mkdir(parents=True, exist_ok=True)
        write_atomically(path, content)


def _put_in_place(new: Path, folder: Path) -> None:
    """Leaves the old folder in the place of the new one."""
    if not _exchange(new, folder):
        aside = _aside(folder)
        folder.rename(aside)
        try:
            new.rename(folder)
        finally:
            if not folder.exists():
                aside.rename(folder)
        with suppress(OSError):  # It may hold withdrawn figures, so it leaves the site before it is deleted.
            aside.rename(new)
        _delete(aside)


def _undo_first_rename(folder: Path) -> None:
    """Puts a folder back that an interrupted update has moved aside, or deletes it if the new one is in place."""
    aside = _aside(folder)
    if aside.is_dir() and current_folder(folder) == aside:
        if folder.exists():
            folder.rmdir()
        aside.rename(folder)
    _delete(aside)


def _exchange(first: Path, second: Path) -> bool:
    """Swaps two folders in one step, and returns whether the system could."""
    if sys.platform == "linux":
        with suppress(AttributeError):  # An old C library lacks the function.
            rename = ctypes.CDLL(None).renameat2
            return bool(rename(_AT_FDCWD, bytes(first), _AT_FDCWD, bytes(second), _RENAME_EXCHANGE) == 0)
    return False


def _delete(work: Path) -> None:
    """Deletes a work folder as far as possible. Its folders may be copies of read-only ones."""
    if work.is_symlink():
        return
    for parent, _, _ in work.walk():
        with suppress(OSError):
            parent.chmod(stat.S_IRWXU)
    shutil.rmtree(work, ignore_errors=True)


def _aside(folder: Path) -> Path:
    return folder.with_name(f".{folder.name}.before-update")


def _spare(folder: Path) -> Path:
    """A complete new version, which counts from the moment that it has this name."""
    return folder / _WORK / "complete"


def _changed_names(folder: Path) -> Path:
    return folder / _WORK / "changed.json"
