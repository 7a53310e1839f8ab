"""A program that calculates some cells of an .xlsx file. It reads its request as JSON, and prints their values.

It has its own process, because the engine can take very long or crash on a workbook that is otherwise readable.
"""

from __future__ import annotations

import json
import sys
from collections.abc import Iterator, Sequence
from typing import Final

_UNSUPPORTED: Final = ("#NAME?", "#ERROR!", "#N/IMPL", "#N/IMPL!", "#REF!", "#CIRC!")
"""A spreadsheet program may still have a result, as for a link to another workbook."""


def calculate(workbook: str, sheet: str, cells: Sequence[Sequence[int]]) -> Iterator[str | float | None]:
    """Yields the value of each cell, or None if it is unknown. Rows and columns count from 0."""
    import ironcalc

    model = ironcalc.load_from_xlsx(workbook)
    model.evaluate()
    number = [entry["name"] for entry in model.get_worksheets_properties()].index(sheet)
    for row, column in cells:
        value = model.get_cell_value(number, row + 1, column + 1)
        yield None if value in _UNSUPPORTED else value


if __name__ == "__main__":
    # The engine may print remarks of its own first.
    print(f"\n{json.dumps([*calculate(*json.load(sys.stdin))])}")
