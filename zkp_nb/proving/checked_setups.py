"""Remembers which setup files were checked and installed, by their SHA-256.

The mark is an empty file beside the installed points. Whoever could forge it could also replace those points.
"""

from __future__ import annotations

import hashlib
from contextlib import suppress
from pathlib import Path

from zkp_nb.srs import known_key, setups_folder


def file_digest(file: Path) -> str:
    """The SHA-256 of a file, in hex."""
    with file.open("rb") as stream:
        return hashlib.file_digest(stream, "sha256").hexdigest()


def installed_from(digest: str, lanes: int) -> str | None:
    """The id of the setup that a file was installed as, if the points for its lanes are still undamaged."""
    from zkp_nb import _core

    for mark in setups_folder().glob(f"*/checked-{digest}"):
        srs_id = mark.parent.name
        with suppress(_core.CoreError):
            if known_key(srs_id) and _core.Srs.installed(mark.parent).is_intact(lanes):
                return srs_id
    return None


def remember_installed(digest: str, srs_id: str) -> None:
    """Marks a file as checked. In a read-only cache, it is checked again the next time."""
    with suppress(OSError):
        (setups_folder() / srs_id / f"checked-{digest}").touch()
