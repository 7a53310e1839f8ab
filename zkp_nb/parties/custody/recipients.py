"""Keeps a correction as encrypted as the handover that it replaces.

An age file does not tell its recipients, so they are stored beside the record of each signed source. They are no field
of that record, which earlier releases could then not read.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import Final

from zkp_nb.formats.bundles import BundleError, is_encrypted
from zkp_nb.util.files import write_private

_SUFFIX: Final = ".recipients"
_ADD_KEY: Final = "Add --to KEY with the analyst's key (to= in Python)."
_WRITING_SECONDS: Final = 600


def remember_recipients(records: Iterable[Path], keys: Sequence[str]) -> None:
    """Stores the keys, or that there were none. A readable copy of an encrypted handover changes nothing."""
    for record in records:
        path = record.with_suffix(_SUFFIX)
        try:
            if keys or not path.exists():
                write_private(path, "\n".join(keys))
        except OSError as error:
            raise BundleError(f"{path} cannot be written.", why=f"{error.strerror}.") from None


def earlier_recipients(records: Iterable[Path]) -> list[str]:
    """The keys that could open every encrypted one of these handovers. Raises `BundleError` if there is no such key."""
    lists = [*filter(None, map(_stored_keys, records))]
    if not lists:
        return []
    common = [key for key in lists[0] if all(key in keys for keys in lists)]
    if not common:
        raise BundleError(
            "The earlier handovers of your tables were encrypted to different keys. Nothing was signed.",
            todo=_ADD_KEY,
        )
    return common


def check_plain_correction(records: Iterable[Path], folder: Path) -> Iterator[str]:
    """Yields a warning if nothing tells whether the earlier handover was encrypted.

    Raises:
        BundleError: its recipients were not stored, but its file is in the folder and is encrypted.
    """
    unknown = [record for record in records if not record.with_suffix(_SUFFIX).exists()]
    files = [_file_written_with(record, folder) for record in unknown]
    for file in files:
        if file and is_encrypted(file):
            raise BundleError(
                f"{file} is encrypted to a key that was not recorded, but its correction is not. Nothing was signed.",
                todo=f"{_ADD_KEY} For a correction without encryption, move {file} away first.",
            )
    if None in files:
        yield (
            "This correction is not encrypted, and there is no record of whether the earlier handover was. "
            "If it was, repeat this with --to KEY (to= in Python) before you send the file."
        )


def _stored_keys(record: Path) -> list[str]:
    path = record.with_suffix(_SUFFIX)
    try:
        return path.read_text("ascii", "replace").split()
    except FileNotFoundError:
        return []
    except OSError as error:
        raise BundleError(f"{path} cannot be read.", why=f"{error.strerror}.", todo=_ADD_KEY) from None


def _file_written_with(record: Path, folder: Path) -> Path | None:
    """A handover's file is written right after its record."""
    if not record.exists():
        return None
    signed = record.stat().st_mtime
    delays = {file: file.stat().st_mtime - signed for file in folder.glob("*.handover") if file.is_file()}
    candidates = [file for file, delay in delays.items() if 0 <= delay <= _WRITING_SECONDS]
    return min(candidates, key=delays.__getitem__, default=None)
