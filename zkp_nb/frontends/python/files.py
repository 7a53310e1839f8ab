"""Which calls read a table from a file."""

from __future__ import annotations

import ast
import re
from typing import Final

_READING: Final = re.compile(r"read_\w+|load_dataset")


def reads_a_file(call: ast.Call) -> bool:
    """Whether its name says so."""
    return bool(_READING.fullmatch(getattr(call.func, "attr", None) or getattr(call.func, "id", "")))
