"""Keeps what a job needs of the delivery that its cell has read, since a later cell may move or replace the folder."""

from __future__ import annotations

import shutil
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final
from weakref import WeakValueDictionary

from zkp_nb.errors import ZkpError
from zkp_nb.formats.embedded import MAX_HTML_BYTES
from zkp_nb.formats.trails import DATA_SUFFIX, SETUP_FILE, TRAIL_FILE
from zkp_nb.proving.setup_headers import HEADER_BYTES
from zkp_nb.proving.setup_size import size_of_bases
from zkp_nb.table.exports import is_of
from zkp_nb.util.files import beginning
from zkp_nb.util.modules import imported
from zkp_nb.util.scratch import LastingFolder
from zkp_nb.verification.openings import SUFFIX as OPENING_SUFFIX

_copies: Final = WeakValueDictionary[object, LastingFolder]()
"""By the state of the copied files, so that the frames of one delivery share its trail and its setup."""


@dataclass(frozen=True)
class HeldDelivery:
    """A delivered file's trail, opening and setup, or just the opening of a table that a teammate has saved.

    Attributes:
        file: the path that the file has beside them.
        copy: their private folder, which lives as long as this object; None if they could not be copied.
    """

    file: Path
    copy: LastingFolder | None = None


def hold_delivery(file: Path) -> HeldDelivery | None:
    """Copies the files that vouch for a delivered file. Returns None for any other file."""
    trail, setup = file.parent / TRAIL_FILE, file.parent / SETUP_FILE
    if file.suffix != DATA_SUFFIX or not trail.is_file():
        return None
    # If they cannot be copied, or have sizes that no delivery has, the job says what is wrong with the originals.
    with suppress(OSError, ZkpError):
        shared = [path for path in (trail, setup) if path.is_file()]
        openings = [path for path in [file.with_suffix(OPENING_SUFFIX)] if path.is_file()]
        if all(map(_has_likely_size, (*shared, *openings))):
            state = tuple((path, path.stat().st_size, path.stat().st_mtime_ns) for path in shared)
            if (folder := _copies.get(state)) is None:
                folder = LastingFolder()
                _copy(shared, folder)
                _copies[state] = folder
            _copy(openings, folder)
            return HeldDelivery(folder.path / file.name, folder)
    return HeldDelivery(file)


def hold_opening(file: Path) -> HeldDelivery | None:
    """Copies the opening beside a file. Returns None if there is none."""
    opening = Path(f"{file}{OPENING_SUFFIX}")
    with suppress(OSError):
        if opening.is_file() and _has_likely_size(opening):
            folder = LastingFolder()
            _copy([opening], folder)
            return HeldDelivery(folder.path / file.name, folder)
    return None


def whole_file(file: Path, part: Any) -> Any:
    """Reads all of a Parquet file of which a frame has some columns. Returns None if it has all, or other rows."""
    library = "pandas" if is_of(part, "pandas", "DataFrame") else "polars"
    with suppress(Exception):  # The frame is then checked as if it were the whole file.
        whole = imported(library).read_parquet(file)  # type: ignore[union-attr]
        if [*whole.columns] != [*part.columns] and whole[[*part.columns]].equals(part):
            return whole
    return None


def _has_likely_size(path: Path) -> bool:
    if path.name == SETUP_FILE:
        return path.stat().st_size == size_of_bases(beginning(path, HEADER_BYTES, "The setup"))
    return path.stat().st_size <= MAX_HTML_BYTES


def _copy(files: list[Path], folder: LastingFolder) -> None:
    """Each file appears whole, since an earlier job may be reading the folder."""
    for file in files:
        shutil.copyfile(file, folder.path / "next")
        (folder.path / "next").replace(folder.path / file.name)
