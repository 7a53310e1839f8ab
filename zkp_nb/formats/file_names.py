"""The names of files and folders that every system takes."""

from __future__ import annotations

import re
import unicodedata
from typing import Final

_PATH_PART: Final = re.compile(r'(?![.~ ]|(?i:con|prn|aux|nul|com\d|lpt\d)(\.|$))[^\\:*?"<>|]+')


def is_plain_name(name: str) -> bool:
    """Whether every system takes it for a visible file or folder."""
    return "/" not in name and bool(_PATH_PART.fullmatch(name))


def normal_name(name: str) -> str:
    """Returns a name with its letters composed. macOS may store `ü` as `u` and a combining mark."""
    return unicodedata.normalize("NFC", name)
