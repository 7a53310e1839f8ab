"""Unpacks a delivery that was sent as a ZIP file, so that it is checked as its folder is."""

from __future__ import annotations

import shutil
import stat
import tempfile
import zlib
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Final
from zipfile import ZIP_DEFLATED, ZIP_STORED, BadZipFile, ZipFile, ZipInfo

from zkp_nb.errors import ReceiptError
from zkp_nb.formats.bundles import MANIFEST
from zkp_nb.formats.file_names import normal_name
from zkp_nb.formats.trails import TRAIL_FILE

_MAX_MEMBERS: Final = 25_000
_MARGIN_BYTES: Final = 2**26
_ORDINARY_RATIO: Final = 32
_UTF8_NAME: Final = 0x800
_ATTRIBUTES_OF_MACOS: Final = "__MACOSX"
_UNREADABLE: Final = (BadZipFile, ValueError, OverflowError, EOFError, NotImplementedError, zlib.error)
_UNPACK: Final = "If you trust its sender, unpack it yourself, and check the folder."


def is_zipped_delivery(path: Path) -> bool:
    """Whether a path is a ZIP file with a trail in it. One that is cut short counts by its suffix."""
    if not path.is_file():
        return False
    try:
        with ZipFile(path) as archive:
            is_result = MANIFEST in archive.namelist()
            return not is_result and any(_parts(member)[-1] == TRAIL_FILE for member in archive.infolist())
    except (OSError, *_UNREADABLE):
        return path.suffix.lower() == ".zip"


@contextmanager
def unpacked(path: Path) -> Iterator[Path]:
    """Yields a temporary copy of the folder in a zipped delivery, and any other path as it is.

    Raises:
        ReceiptError: the archive is damaged or too large, another program could unpack other files from it, or the
            temporary folder has no room.
    """
    if not is_zipped_delivery(path):
        yield path
        return
    with tempfile.TemporaryDirectory() as scratch:
        try:
            with ZipFile(path) as archive:
                _unpack(archive, _members(archive, path), Path(scratch))
        except OSError as error:
            raise ReceiptError(
                f"{path} cannot be unpacked in {tempfile.gettempdir()}.",
                why=f"{error.strerror}.",
                todo="Make room there, or unpack it yourself and check the folder.",
            ) from None
        except _UNREADABLE:
            raise ReceiptError(
                f"{path} is cut short, or is a damaged ZIP file.",
                todo="Download it again, or ask for it again.",
            ) from None
        yield Path(scratch)


def _members(archive: ZipFile, path: Path) -> dict[tuple[str, ...], ZipInfo]:
    """Returns the files by their paths within the delivery's folder."""
    files = [member for member in archive.infolist() if _parts(member)[-1]]
    files = [member for member in files if _parts(member)[0] != _ATTRIBUTES_OF_MACOS]
    # zipfile never reads more of a member than its stated size.
    limit = _MARGIN_BYTES + _ORDINARY_RATIO * path.stat().st_size
    if len(files) > _MAX_MEMBERS or sum(member.file_size for member in files) > limit:
        raise ReceiptError(f"{path} unpacks to far more than a delivery of its size.", todo=_UNPACK)
    if not all(map(_is_plain_file, files)):
        raise ReceiptError(f"{path} has a link, a password or an unusual compression.", todo=_UNPACK)
    names = [*map(_parts, files)]
    if any(part in ("", ".", "..") for name in names for part in name):
        raise ReceiptError(f"{path} names a file outside its folder.", todo="Ask for it again.")
    if len({normal_name("/".join(name)).casefold() for name in names}) < len(names):
        raise ReceiptError(
            f"{path} has two entries with one name, so a program may unpack either.", todo="Ask for it again."
        )
    folder = min((name[:-1] for name in names if name[-1] == TRAIL_FILE), key=len, default=())
    if any(name[: len(folder)] != folder for name in names):
        raise ReceiptError(
            f"{path} holds more than one delivery's folder.",
            todo="Unpack it, and check each delivery by itself.",
        )
    return {name[len(folder) :]: member for name, member in zip(names, files, strict=True)}


def _parts(member: ZipInfo) -> tuple[str, ...]:
    """Returns the parts of a member's path. The last one of a folder is empty."""
    name = member.filename
    if not member.flag_bits & _UTF8_NAME:
        with suppress(UnicodeError):  # macOS writes UTF-8 without saying so.
            name = name.encode("cp437").decode()
    # Some programs of Windows write backslashes, and there a colon names a drive.
    return tuple(name.replace("\\", "/").replace(":", "_").removeprefix("./").split("/"))


def _is_plain_file(member: ZipInfo) -> bool:
    is_regular = stat.S_IFMT(member.external_attr >> 16) in (0, stat.S_IFREG)
    return is_regular and member.compress_type in (ZIP_STORED, ZIP_DEFLATED) and not member.flag_bits & 1


def _unpack(archive: ZipFile, members: dict[tuple[str, ...], ZipInfo], folder: Path) -> None:
    for parts, member in members.items():
        target = folder.joinpath(*parts)
        target.parent.mkdir(parents=True, exist_ok=True)
        with archive.open(member) as source, target.open("xb") as file:
            shutil.copyfileobj(source, file)
