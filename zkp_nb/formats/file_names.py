"""The names of files and folders that every system takes."""

from __future__ import annotations

import re
from typing import Final

_PATH_PART: Final = re.compile(r'(?![.~ ]|(?i:con|prn|aux|nul|com\d|lpt\d)(\.|$))[^\\:*?"<>|]+')


def is_plain_name(name: str) -> bool:
    """Whether every system takes it for a visible file or folder."""
    return "/" not in name and bool(_PATH_PART.fullmatch(name))
