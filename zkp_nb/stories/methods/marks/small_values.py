"""Finds the tables that need more decimals than the display precision, so that a small figure does not become 0.

With a precision of 2, pandas shows the shares 0.8364 and 0.00264 as 8.36e-01 and 2.64e-03. A plan rounds to a fixed
number of decimals, and would publish 0.84 and 0.00. So the notebook is compiled again, with 5 for that column.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator, Sequence
from typing import Final

import pandas as pd

from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.notebook import TablePart
from zkp_nb.frontends.python.script import _FinerColumn
from zkp_nb.stories.compiler.compilation import CompiledResult
from zkp_nb.stories.methods.checks.self_check.shown_frames import displayed_frame
from zkp_nb.stories.methods.running.shown_records import ShownRun

_SIGNIFICANT_DIGITS: Final = 3
_MOST_DECIMALS: Final = 9
"""Further digits are within the tolerance of an approximate figure."""

_NOISE: Final = 0.5 * 10**-_MOST_DECIMALS
_DECIMALS_OF_NOISE: Final = 6
"""A smaller value is often the rounding error of an exact 0, so it only gets the default precision of pandas."""


def finer_columns(
    results: Sequence[CompiledResult], method: Method, run: ShownRun
) -> dict[str, list[_FinerColumn]]:
    """Returns, for each result, the columns that the run has shown in scientific notation because of a small value."""
    return {
        compiled.result.name: list(_finer_columns_of(compiled, method, run))
        for compiled in results
        if compiled.outputs and compiled.result.kind != "chart" and not compiled.replacement
    }


def _finer_columns_of(compiled: CompiledResult, method: Method, run: ShownRun) -> Iterator[_FinerColumn]:
    tables = [part for part in compiled.result.parts if isinstance(part, TablePart)]
    parts = [part for part in tables if part.style not in ("list", "dict")]
    for showing in run.showings.get(compiled.site, ()):
        for part, table in zip(parts, showing.tables, strict=False):
            if part.decimals is None or part.float_format or part.style == "markdown":
                continue
            # The plan of a pivot does not know the names of its columns.
            is_pivot = bool(method.outputs[part.output].categories)
            for name, column in _unformatted_columns(part, table):
                decimals = _decimals_for(column.tolist(), part.decimals)
                if decimals > part.decimals:
                    yield _FinerColumn(
                        compiled.site.statement, None if is_pivot else name, decimals, part.decimals
                    )


def _unformatted_columns(part: TablePart, table: pd.DataFrame) -> Iterator[tuple[str, pd.Series]]:
    """Yields the visible cells of each column that has no format of its own, with all their digits."""
    visible = displayed_frame(part.model_copy(update={"decimals": None}), table, labels=())
    for name, column in visible.items():
        if name not in part.formats:
            yield str(name), column


def _decimals_for(cells: Iterable[object], precision: int) -> int:
    """Returns the decimals that show the first digits of each cell that is below the last digit of the precision."""
    decimals = precision
    for cell in cells:
        if not (isinstance(cell, float) and 0 < abs(cell) < 10**-precision):
            continue
        if abs(cell) < _NOISE:
            needed = _DECIMALS_OF_NOISE
        else:
            first_digit = -math.floor(math.log10(abs(cell)))
            needed = first_digit + min(precision, _SIGNIFICANT_DIGITS - 1)
        decimals = max(decimals, min(needed, _MOST_DECIMALS))
    return decimals
