"""Sorts the entries of a delivery's folder, after git, a ZIP file or another operating system has handled it."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping
from pathlib import Path
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import ReceiptError
from zkp_nb.formats.file_names import normal_name
from zkp_nb.formats.trails import DATA_SUFFIX, SETUP_FILE, TABLE_SUFFIXES, TRAIL_FILE, TrailManifest
from zkp_nb.util.files import is_apple_double
from zkp_nb.verification.openings import SUFFIX as OPENING_SUFFIX

_SYSTEM_FILE: Final = re.compile(
    r"\.ds_store|\.directory|desktop\.ini|(eh)?thumbs\.db|icon\r|\.git(attributes|ignore|keep)?|\.lfsconfig"
    r"|.+zone\.identifier",  # Windows marks a download so, and WSL shows the mark as a file.
    re.IGNORECASE,
)
_SYSTEM_FOLDERS: Final = frozenset({
    ".git", ".cache", "__MACOSX", ".AppleDouble", ".fseventsd", ".Spotlight-V100", ".TemporaryItems", ".Trashes",
    "$RECYCLE.BIN", "System Volume Information",
})  # fmt: skip
"""The client of Hugging Face keeps its notes on a download in `.cache`."""

_DOCUMENT: Final = re.compile(
    r".+\.(md|pdf)|(readme|licen[cs]e|copying|notice)(\.txt|\.rst)?|citation\.cff", re.IGNORECASE
)
"""The name of a covering note, which no library loads as a table."""

_VIEWED: Final = frozenset({".md", ".pdf", ".txt", ".html", OPENING_SUFFIX, ""})
"""The suffixes of the files of which Jupyter keeps a copy when they are opened."""


def files_of(manifest: TrailManifest) -> list[str]:
    """Returns the names of all files that `deliver` may have made for a delivery. Attachments are not among them."""
    own = (file.name + suffix for file in manifest.files for suffix in (DATA_SUFFIX, OPENING_SUFFIX))
    return [TRAIL_FILE, SETUP_FILE, *map(normal_name, own)]


def entries_of(folder: Path) -> dict[str, Path]:
    """Returns the files and folders in a folder, by their normal names.

    Raises:
        ReceiptError: it cannot be listed, or two of its entries would be one on another system.
    """
    try:
        paths = sorted(folder.iterdir())
    except OSError as error:
        raise ReceiptError(f"The folder {folder} cannot be read.", why=f"{error.strerror}.") from None
    seen = set()
    for path in paths:
        folded = normal_name(path.name).casefold()
        if folded in seen:
            raise ReceiptError(
                f"The folder has two entries with the name {fence(normal_name(path.name))}.",
                why="They differ only in case or in the encoding of an accent, so a program may load either.",
                todo="Keep only one of them.",
            )
        seen.add(folded)
    return {normal_name(path.name): path for path in paths}


def other_files(entries: Mapping[str, Path], own: Collection[str]) -> list[Path]:
    """Returns the entries beside a delivery's own, apart from those that systems leave behind."""
    return [path for name, path in entries.items() if not _is_expected(name, path, own)]


def _is_expected(name: str, path: Path, own: Collection[str]) -> bool:
    """A folder under a harmless name could hold data, which a library finds if it is given the whole delivery."""
    if not path.is_dir():
        return name in own or bool(_SYSTEM_FILE.fullmatch(name)) or is_apple_double(path)
    if name == ".ipynb_checkpoints":
        return all(copy.is_file() and copy.suffix.lower() in _VIEWED for copy in path.glob("*"))
    if name in _SYSTEM_FOLDERS:
        return not any(_may_hold_tables(inner) for inner in path.rglob("*"))
    return name in own and path.suffix == DATA_SUFFIX  # Its shards are compared with the frame.


def _may_hold_tables(path: Path) -> bool:
    if path.is_dir():
        return path.is_symlink()
    return path.suffix.lower() in TABLE_SUFFIXES and not is_apple_double(path)


def is_document(path: Path) -> bool:
    """Whether it is a covering note, such as a README or a licence."""
    return path.is_file() and bool(_DOCUMENT.fullmatch(path.name))
