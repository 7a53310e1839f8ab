"""Keeps a correction as encrypted as the handover that it replaces.

An age file does not tell its recipients, so they are stored beside the record of each signed source. They are no field
of that record, which earlier releases could then not read.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import Final

from zkp_nb.formats.bundles import BundleError
from zkp_nb.util.files import write_private

_SUFFIX: Final = ".recipients"
_ADD_KEY: Final = "Add --to KEY with the analyst's key (to= in Python)."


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
    """The keys that could open every encrypted one of these handovers. If there is none, all their keys."""
    lists = [*filter(None, map(_stored_keys, records))]
    all_keys = [*dict.fromkeys(key for keys in lists for key in keys)]
    return [key for key in all_keys if all(key in keys for keys in lists)] or all_keys


def plain_correction_warnings(records: Iterable[Path]) -> Iterator[str]:
    """Yields a warning if nothing tells whether the earlier handover was encrypted."""
    if not all(record.with_suffix(_SUFFIX).exists() for record in records):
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
