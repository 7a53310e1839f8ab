"""Saves the values of a plain run that the compiler asks for, to become prepared data (`compiler.prepared`)."""

from __future__ import annotations

import pickle
import sys
from collections import Counter
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Final

import numpy as np
import pandas as pd
from pyarrow import parquet

from zkp_nb.stories.compiler.conventions.cut_points import CutPoint, RowsRequest
from zkp_nb.stories.compiler.conventions.saved_rows import holds_rows, saved_rows
from zkp_nb.util.lazy_polars import pl

_MAX_BYTES: Final = 2 * 1024**3
"""Of all saved values. The survey also lists the values that follow from a cut, so the earliest matter most."""


class RowSaver:
    """Follows the statements of one run.

    Attributes:
        saved: the file of each value that holds rows.
    """

    def __init__(self, request: RowsRequest) -> None:
        self.saved: dict[CutPoint, Path] = {}
        self.follow(request)
        self._turns = Counter[int]()
        self._earlier: dict[str, object] = {}
        self._line = 0
        self._bytes = 0

    def follow(self, request: RowsRequest) -> None:
        """Takes another request for the rest of the run. The saved files have been put into its folder."""
        self._request = request
        self.sites = {point.site for point in request.points if not point.variable}
        self.saved.update({point: request.folder / path.name for point, path in self.saved.items()})

    def start_statement(self, line: int) -> None:
        """Copies the tables that a top-level statement starts from."""
        self._line = line
        values = {name: _variables().get(name) for name in self._request.named.get(line, ())}
        self._earlier = {name: _copy_of(value) for name, value in values.items() if holds_rows(value)}

    def finish_statement(self, *, has_failed: bool) -> None:
        """Saves the variables after that statement. After an error, they may be out of date."""
        for point in self._request.points:
            is_here = point.variable and not point.is_committed and point.site == self._line
            if is_here and (point in self._request.given or not has_failed):
                self._save_variable(point)
        self._earlier = {}

    def commit(self, line: int, variable: str) -> None:
        """Saves the variable of a `%zkp_commit`."""
        point = CutPoint(line, variable=variable, is_committed=True)
        if point in self._request.points:
            self._earlier = {}
            self._save_variable(point)

    def cut(self, value: object, site: int) -> object:
        """Saves the value of an expression, and returns it."""
        point = CutPoint(site, self._turns[site])
        self._turns[site] += 1
        if point in self._request.points:
            self._save(point, value)
        return value

    def _save_variable(self, point: CutPoint) -> None:
        if path := self._request.given.get(point):
            self._earlier = {}
            try:
                _variables()[point.variable] = _read_given(path)
            except Exception:  # noqa: BLE001 - a pickle can run any code of the notebook
                return
        self._save(point, _variables().get(point.variable))

    def _save(self, point: CutPoint, value: object) -> None:
        if self._bytes > _MAX_BYTES and not point.is_committed:
            return
        path = self._request.folder / f"{len(self.saved)}.pickle"
        # A value of any library may get here. If it cannot be saved, the results that need it stay unconfirmed.
        with suppress(Exception):
            rows = saved_rows(value, self._earlier, is_any_width=point.is_committed)
            if (
                rows
                and point.variable
                and rows.base == point.variable
                and len(rows.unchanged) == len(rows.columns)
            ):
                # Most statements only read a table, and a copy for each of them would fill the disk.
                rows = replace(rows, columns=[None] * len(rows.columns))
            if rows:
                rows.write(path)
                self._bytes += path.stat().st_size
                self.saved[point] = path


def _variables() -> dict[str, object]:
    return vars(sys.modules["__main__"])


def _copy_of(table: object) -> object:
    if isinstance(table, pd.DataFrame | pd.Series):
        return table.copy(deep=False)
    if isinstance(table, np.ndarray):
        return table.copy()
    assert isinstance(table, pl.DataFrame | pl.Series)
    return table.clone()


def _read_given(path: Path) -> object:
    """Reads a value that the author's kernel has written."""
    if path.suffix != ".parquet":
        return pickle.loads(path.read_bytes())
    table = parquet.read_table(path)
    return table.to_pandas() if table.schema.pandas_metadata else pl.from_arrow(table)
