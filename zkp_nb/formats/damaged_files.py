"""Names what has happened to a file on its way, where that can be seen without understanding it."""

from __future__ import annotations

import os
from contextlib import suppress
from pathlib import Path
from typing import Final

from zkp_nb.util.reasons import Reason

_LFS_POINTER: Final = b"version https://git-lfs.github.com/spec/"
_PARQUET: Final = b"PAR1"
_HTML: Final = b"<!doctype html>"
_HTML_END: Final = b"</html>"
_TAIL_BYTES: Final = 4096
_GET_AGAIN: Final = "Download or copy it again, or ask for it again."


def damage_of(path: Path) -> Reason | None:
    """Returns that a file is a pointer of Git LFS, is empty or is cut short; None if it is none of these."""
    if not path.is_file():  # Reading a pipe would consume it.
        return None
    with suppress(OSError), path.open("rb") as file:
        start = file.read(len(_LFS_POINTER))
        file.seek(max(0, file.seek(0, os.SEEK_END) - _TAIL_BYTES))
        end = file.read(_TAIL_BYTES)
        if start == _LFS_POINTER:
            return Reason(
                f"`{path.name}` is a pointer of Git LFS, and not the file itself.",
                "Install Git LFS, and run `git lfs pull` in the repository.",
            )
        if not start:
            return Reason(f"`{path.name}` is empty.", _GET_AGAIN)
        is_cut_table = start.startswith(_PARQUET) and not end.endswith(_PARQUET)
        if is_cut_table or (start.startswith(_HTML) and _HTML_END not in end):
            return Reason(f"`{path.name}` is cut short.", _GET_AGAIN)
    return None
