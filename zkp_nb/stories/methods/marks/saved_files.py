"""Compares the table files that a run from the top writes with those that the author's own run left."""

from __future__ import annotations

import math
import re
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Final, TypeAlias

import pandas as pd
from pyarrow import feather, parquet

from zkp_nb.formats.methods.files import Format
from zkp_nb.frontends.python.document import Document
from zkp_nb.stories.compiler.compilation import Compilation

_NUMBER: Final = re.compile(r"-?\d+(?:\.\d+)?(?:[eE][-+]?\d+)?")
_TOLERANCE: Final = 1e-9

_Row: TypeAlias = tuple[str, list[float]]
"""A line without its numbers, and these numbers."""


def is_left_by_run(path: Path, cell: int, document: Document, compilation: Compilation) -> bool:
    """Whether the saved run of a cell wrote this file. One that is older than its data belongs to an earlier run."""
    cells = document.code_cells
    # A cell without a count may only have been cleared.
    has_run = any(other.execution_count or other.saved for number, other in cells.items() if number >= cell)
    sources = (file for file in (*compilation.sources.values(), *compilation._unread) if not file._prepared)
    try:
        newest = max((file.path.stat().st_mtime_ns for file in sources if file.path.is_file()), default=0)
        return has_run and path.stat().st_mtime_ns >= newest
    except OSError:
        return False


def have_same_table(first: Path, second: Path, format_: Format) -> bool | None:
    """Whether two files have the same rows, in any order and up to rounding errors. None if one cannot be read."""
    try:
        if first.read_bytes() == second.read_bytes():
            return True
        ours, theirs = (_sorted_rows(_lines_of(path, format_)) for path in (first, second))
    except Exception:  # noqa: BLE001 - each library has its own errors for a damaged file
        return None
    return len(ours) == len(theirs) and all(map(_are_close, ours, theirs))


def _lines_of(path: Path, format_: Format) -> Iterator[str]:
    if format_ == "excel":
        for sheet in pd.read_excel(path, sheet_name=None, header=None, engine="openpyxl").values():
            yield from sheet.to_csv(index=False).splitlines()
    elif format_ in ("parquet", "arrow"):
        table = parquet.read_table(path) if format_ == "parquet" else feather.read_table(path)
        yield from map(str, table.to_pylist())
    else:
        # This reader of pandas undoes any compression, and no table has this character.
        lines = pd.read_csv(
            path, sep="\x1e", header=None, quoting=3, dtype=str, na_filter=False, encoding="latin-1"
        )
        yield from lines[0]


def _sorted_rows(lines: Iterable[str]) -> list[_Row]:
    """Tied rows may stand in either order, and padding follows the digits of floats."""
    rows = [("".join(_NUMBER.sub("#", line).split()), [*map(float, _NUMBER.findall(line))]) for line in lines]
    return sorted(rows, key=lambda row: (row[0], [float(f"{number:.8g}") for number in row[1]]))


def _are_close(first: _Row, second: _Row) -> bool:
    if first[0] != second[0] or len(first[1]) != len(second[1]):
        return False
    return all(map(_is_same_number, first[1], second[1]))


def _is_same_number(first: float, second: float) -> bool:
    if first.is_integer() and second.is_integer():
        return first == second
    return math.isclose(first, second, rel_tol=_TOLERANCE, abs_tol=1e-12)
