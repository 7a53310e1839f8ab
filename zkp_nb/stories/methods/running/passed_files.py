"""Finds the files that native code reads, from the paths and queries that the script passes to any function.

duckdb.sql(f"FROM '{folder}/pay-*.csv'")     # Python sees no `open`, but it sees this argument.
"""

from __future__ import annotations

import os
import re
from collections import Counter
from typing import Final

from zkp_nb.stories.methods.running.overlay import Overlay, bypassed

_QUOTED: Final = re.compile(r"""(?=['"]([^'"\n]{1,1000})['"])""")
_WILDCARD: Final = re.compile(r"[*?[]")
_MAX_PATH: Final = 1_000
_MAX_QUERY: Final = 100_000

_MAX_MISSES: Final = 100
"""An argument that so often in a row names no file is a value of the data. Looking on would slow its loop down."""


class PassedFiles:
    """Adds the files that arguments name to those that an overlay has seen."""

    def __init__(self, overlay: Overlay) -> None:
        self._overlay = overlay
        self._misses = Counter[str]()

    def note(self, value: object, site: str) -> object:
        """Looks at the argument at a site of the code, and returns it."""
        if self._misses[site] < _MAX_MISSES:
            with bypassed():
                existing = [name for name in _names_in(value) if self._see(name)]
            self._misses[site] = 0 if existing else self._misses[site] + 1
        return value

    def _see(self, name: str) -> bool:
        """Notes the file, folder or pattern with this name, and returns whether it exists."""
        if not any(map(str.isalnum, name)) or "\0" in name:
            return False
        path = self._overlay.original(os.path.expanduser(name))
        self._overlay.see(path)
        if os.path.isdir(path):
            self._overlay.see_folder(path, is_recursive=True)
        if os.path.exists(path):
            return True
        wildcard = _WILDCARD.search(path)
        # A formula or a regular expression has wildcards too, but no suffix.
        if not (wildcard and re.search(r"\.\w+$|/\*+$", path)):
            return False
        folder = os.path.dirname(path[: wildcard.start()])
        self._overlay.see_folder(folder, is_recursive=os.sep in path[wildcard.start() :] or "**" in path)
        return False


def _names_in(value: object) -> list[str]:
    """The strings in an argument that may be paths."""
    if isinstance(value, dict):
        value = list(value.values())
    items = value if isinstance(value, list | tuple) else [value]
    names = []
    for item in items:
        if not isinstance(item, str | bytes | os.PathLike):
            continue
        text = os.fsdecode(item)
        if len(text) <= _MAX_PATH and "\n" not in text:
            names.append(text)
        if len(text) <= _MAX_QUERY:
            names += _QUOTED.findall(text)
        if len(names) > _MAX_MISSES and not any(map(os.path.exists, names[-_MAX_MISSES:])):
            break
    return names
