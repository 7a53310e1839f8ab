"""How many decimals of a shown number are published."""

from __future__ import annotations

import re

from zkp_nb.formats.methods.notebook import TablePart


def decimals_of(spec: str) -> int | None:
    """The decimals that a format shows, such as 3 for `.1%`. None if it shows all."""
    fixed = re.search(r"(?:\.([0-9]+))?([f%])$", spec)
    if not fixed:
        return None
    return int(fixed[1] or 6) + (2 if fixed[2] == "%" else 0)


def column_decimals(part: TablePart, name: str) -> int | None:
    """The decimals that a column of a table shows."""
    chosen = part.formats.get(name, part.float_format)
    return decimals_of(chosen.spec) if chosen else part.decimals
