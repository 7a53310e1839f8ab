"""Keeps the newest history that a reader has verified, so that an outage cannot hide a known correction."""

from __future__ import annotations

import sys
from contextlib import suppress
from pathlib import Path
from typing import Final

from zkp_nb.errors import ZkpError
from zkp_nb.formats.documents import utc_now
from zkp_nb.formats.history import MAX_HISTORY_BYTES, History, is_later
from zkp_nb.formats.methods.document import Method
from zkp_nb.util.files import beginning, data_folder, write_private
from zkp_nb.verification.register.rules import verified_state

_IS_BROWSER: Final = sys.platform == "emscripten"


def remembered_path(method: Method) -> Path:
    """The file is not in `histories/`, where a check could replace the evidence of a party that files."""
    return data_folder() / "checked-histories" / f"{method.reference}.json"


def remembered_history(method: Method) -> History | None:
    """The stored history, verified again. None if it is missing, unreadable or invalid."""
    if _IS_BROWSER:
        return None
    try:
        history = History.parse(beginning(remembered_path(method), MAX_HISTORY_BYTES, "The history"))
        verified_state(history, method)
    except OSError, ZkpError:
        return None
    return history


def remember_history(method: Method, history: History) -> None:
    """Stores a verified history if it is newer than the stored one, and the folder can be written."""
    if _IS_BROWSER or is_later(history.time, utc_now()):
        return
    remembered = remembered_history(method)
    if remembered is None or is_newer(history, remembered):
        with suppress(OSError):
            write_private(remembered_path(method), history.canonical())


def is_newer(history: History, other: History) -> bool:
    """Whether it continues the other, or repeats it later. A later date never makes up for a missing entry."""
    return history.extends(other) and (len(history.entries) > len(other.entries) or history.time > other.time)
