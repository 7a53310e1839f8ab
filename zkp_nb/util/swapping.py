"""Changes many files of a folder at once, so that an interruption leaves all of the old ones or all of the new.

The new folder is built elsewhere, from hard links to the files that stay. Linux then exchanges the two in one step.
On other systems, and on file systems such as NFS, that takes two renames, and the next update undoes the first if
the second did not follow.
"""

from __future__ import annotations

import ctypes
import errno
import os
import shutil
import sys
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Final

from zkp_nb.util.files import write_atomically

_WORK: Final = ".zkp-update"
_AT_FDCWD: Final = -100
_RENAME_EXCHANGE: Final = 2


def current_folder(folder: Path) -> Path:
    """The folder itself, or the place where an interrupted update has left it."""
    if _spare(folder).is_dir():
        return _spare(folder)
    aside = _aside(folder)
    return aside if aside.is_dir() and not folder.exists() else folder


def change_files(folder: Path, changes: Mapping[str, bytes | None], private_folder: Path) -> None:
    """Writes and deletes files in a folder. All other files stay as they are.

    Args:
        changes: the content of each file by its relative path, or None to delete it.
        private_folder: where the work is done if that is on the same disk, so that no host serves a leftover.

    Raises:
        OSError: nothing was changed.
    """
    folder = folder.resolve()
    folder.parent.mkdir(parents=True, exist_ok=True)
    _recover(folder)
    for leftover in (_aside(folder), folder.with_name(_WORK)):
        shutil.rmtree(leftover, ignore_errors=True)
    is_new = not folder.exists()
    # Made in its place, a new folder gets the group and the access rules that its parent passes on.
    folder.mkdir(exist_ok=True)
    try:
        private_folder.mkdir(parents=True, exist_ok=True)
        _rebuild(folder, changes, private_folder / _WORK)
    except OSError as error:
        if error.errno not in (errno.EXDEV, errno.EACCES, errno.EROFS):
            raise
        _rebuild(folder, changes, folder.with_name(_WORK))
    finally:
        if is_new:
            with suppress(OSError):  # It is empty only after a failure.
                folder.rmdir()


def _recover(folder: Path) -> None:
    """Puts the folder back from where an interrupted update has left it."""
    current = current_folder(folder)
    if current != folder:
        if folder.exists():
            shutil.rmtree(folder)
        current.rename(folder)


def _rebuild(folder: Path, changes: Mapping[str, bytes | None], work: Path) -> None:
    shutil.rmtree(work, ignore_errors=True)
    work.mkdir()
    try:
        if work.stat().st_dev != folder.parent.stat().st_dev:
            raise OSError(errno.EXDEV, os.strerror(errno.EXDEV))
        (work / ".gitignore").write_text("*\n")
        new = work / folder.name
        _copy_folder(folder, new)
        for name, content in changes.items():
            _change(new / name, content)
        try:
            _put_in_place(new, folder)
        except OSError as error:
            if error.errno != errno.EXDEV or work.parent != folder.parent:
                raise
            # overlayfs cannot rename a folder of a lower layer, as in a container's image, but it can delete one.
            new.rename(_spare(folder))
            _recover(folder)
    finally:
        shutil.rmtree(work, ignore_errors=True)


def _copy_folder(folder: Path, copy: Path) -> None:
    """Copies a folder with the groups of its parts, by which a web server may read them."""
    shutil.copytree(folder, copy, symlinks=True, copy_function=_link_or_copy)
    for path in (folder, *folder.rglob("*")):
        copied = copy / path.relative_to(folder)
        group = path.lstat().st_gid
        if not path.is_symlink() and copied.stat().st_gid != group:
            with suppress(OSError):  # Only a member of the group may give it a file.
                shutil.chown(copied, group=group)
                shutil.copymode(path, copied)


def _link_or_copy(source: str, target: str) -> None:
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
    if not _exchange(new, folder):
        aside = _aside(folder)
        try:
            folder.rename(aside)
            new.rename(folder)
        finally:
            if current_folder(folder) == aside:
                aside.rename(folder)
        with suppress(OSError):  # It may hold withdrawn figures, so it leaves the site before it is deleted.
            aside.rename(new)
        shutil.rmtree(aside, ignore_errors=True)


def _exchange(first: Path, second: Path) -> bool:
    """Swaps two folders in one step, and returns whether the system could."""
    if sys.platform == "linux":
        with suppress(AttributeError):  # An old C library lacks the function.
            rename = ctypes.CDLL(None).renameat2
            return bool(rename(_AT_FDCWD, bytes(first), _AT_FDCWD, bytes(second), _RENAME_EXCHANGE) == 0)
    return False


def _aside(folder: Path) -> Path:
    return folder.with_name(f".{folder.name}.before-update")


def _spare(folder: Path) -> Path:
    """A complete new version, which counts from the moment that it has this name."""
    return folder.with_name(f".{folder.name}.after-update")
