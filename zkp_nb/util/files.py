"""The locations of a user's files, and atomic writes."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import BinaryIO, Final

import platformdirs

from zkp_nb.errors import ReceiptError

_NO_NAME: Final = "That is no name of a file."

_OTHER_FORMATS: Final = frozenset(
    re.findall(
        r"\S+",
        """.pdf .ps .rtf .doc .docx .odt .ppt .pptx .odp .tex .md .html .htm .xml .yaml .yml .toml
        .png .jpg .jpeg .gif .svg .webp .tif .tiff .zip .gz .bz2 .xz .zst .tar .7z .py .ipynb
        .csv .tsv .xls .xlsx .xlsm .ods .parquet .pq .feather .arrow .ipc .orc .pkl .pickle .db .sqlite""",
    )
)
"""Suffixes that promise another format. Such a file would not open, and may be the user's data."""


def data_folder() -> Path:
    """What a user wants to keep beside their projects: `$ZKP_NB_DATA`, else the data folder of this system."""
    return Path(os.environ.get("ZKP_NB_DATA") or platformdirs.user_data_path("zkp-nb"))


def write_atomically(path: Path, content: str | bytes | Iterable[bytes], *, private: bool = False) -> None:
    """Replaces a file so that readers see all of the old content or all of the new, even after a power cut.

    Args:
        private: only its owner may read it.

    Raises:
        OSError: it cannot be written.
    """
    data = content.encode() if isinstance(content, str) else content
    with open_atomically(path, private=private) as file:
        file.writelines([data] if isinstance(data, bytes) else data)


@contextmanager
def open_atomically(path: Path, *, private: bool = False) -> Iterator[BinaryIO]:
    """Yields a new file, which can also be read. It replaces `path` as in `write_atomically` unless the block fails."""
    # A random name, since containers on one volume have equal process ids.
    partial = path.with_name(f".{os.urandom(8).hex()}.tmp")
    mode = 0o600 if private else 0o666
    try:
        with open(partial, "x+b", opener=lambda name, flags: os.open(name, flags, mode)) as file:
            yield file
            file.flush()
            os.fsync(file.fileno())
        partial.replace(path)
    finally:
        with suppress(OSError):
            partial.unlink()
    with suppress(OSError):  # Windows and some network file systems cannot sync a folder
        folder = os.open(path.parent, os.O_RDONLY)
        try:
            os.fsync(folder)
        finally:
            os.close(folder)


def write_private(path: Path, content: str | bytes | Iterable[bytes]) -> None:
    """Atomically writes a file that only its owner can read, and creates its folder if needed."""
    path.parent.mkdir(parents=True, exist_ok=True)
    write_atomically(path, content, private=True)


def save(path: str | os.PathLike[str], suffix: str, data: bytes, what: str, *, private: bool = False) -> Path:
    """Atomically writes a file that the user named.

    Args:
        suffix: added to a name without one.
        what: how an error calls it, "The receipt".
        private: nobody but its owner may read it.

    Raises:
        ReceiptError: it cannot be written, or the name ends like that of another format.
    """
    try:
        target = Path(path)
        if not target.suffix:
            target = target.with_suffix(suffix)
        given = target.suffix.lower()
        if suffix and given in _OTHER_FORMATS and not suffix.startswith(given):  # .htm is as good as .html
            page = ", or in .html for a page that a browser can show and print" if suffix == ".zkp" else ""
            raise ReceiptError(
                f"{what} cannot be saved as a {given} file.", todo=f"Use a name that ends in {suffix}{page}."
            )
        write_atomically(target, data, private=private)
    except (OSError, TypeError, ValueError) as error:
        why = f"{error.strerror}." if isinstance(error, OSError) else _NO_NAME
        raise ReceiptError(
            f"{what} cannot be written to {path}.", why=why, todo="Choose another place."
        ) from None
    return target


def is_apple_double(path: Path) -> bool:
    """Whether it is a `._NAME` file, in which macOS keeps the attributes of another."""
    return path.name.startswith("._") and path.is_file() and beginning(path, 3, "The file") == b"\0\5\x16\7"


def beginning(path: str | os.PathLike[str], most: int, what: str) -> bytes:
    """What a file begins with, one byte more than it may have: somebody else sent it, and it may be of any length.

    Args:
        what: how an error calls it, "The receipt".

    Raises:
        ReceiptError: it cannot be read.
    """
    try:
        with Path(path).open("rb") as file:
            return file.read(most + 1)
    except (OSError, TypeError, ValueError) as error:
        why = f"{error.strerror}." if isinstance(error, OSError) else _NO_NAME
        raise ReceiptError(f"{what} {str(path)!r} cannot be read.", why=why, todo="Check the path.") from None


def path_from(folder: Path, path: Path) -> str:
    """The path of a file from a folder. On Windows, one on another drive has only its absolute path."""
    try:
        return os.path.relpath(path, folder)
    except ValueError:
        return os.path.abspath(path)
