"""Paths that a project stores relative to itself, so that it can move together with its notebooks and data."""

from __future__ import annotations

import glob
import os
from pathlib import Path

from zkp_nb.util.files import path_from


def stored_path(project: Path, path: str | Path) -> str:
    """Returns an absolute path as a project stores it: from its own folder, with forward slashes."""
    return Path(path_from(plain_path(project), plain_path(path))).as_posix()


def located_path(project: Path, stored: str, first_folder: str | Path) -> Path:
    """Returns the absolute path for a stored one.

    Args:
        first_folder: where the project was when it stored the path. If it has moved alone, the file is still there.
    """
    if os.path.isabs(stored):  # On Windows, a file on another drive has no other path.
        return Path(stored)
    moved_along = Path(os.path.normpath(plain_path(project) / stored))
    left_behind = Path(os.path.normpath(Path(first_folder) / stored))
    return left_behind if is_found(left_behind) and not is_found(moved_along) else moved_along


def is_found(path: Path) -> bool:
    """Whether a file or a folder exists, or a pattern has a match."""
    return os.path.exists(path) or any(glob.iglob(str(path), recursive=True))


def plain_path(path: str | Path) -> Path:
    """Returns the absolute path without `..`. Links stay, since a folder moves with its links."""
    plain = Path()
    for part in Path(path).absolute().parts:
        plain = Path(os.path.realpath(plain)).parent if part == ".." else plain / part
    return plain
