"""Finds cells for which an output has no proof, such as a string with a letter that a function does not cover.

The error of the circuit names no row. So the rows of a source are halved for as long as the same error remains,
and a column is to blame if its cell alone carries that error into a row that is fine.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from itertools import islice
from typing import Final

import numpy as np

from zkp_nb.errors import StatementError, ZkpError
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan.conditions import without_checks
from zkp_nb.proving.evaluation.plans import bind_frames, evaluate_plan, instantiate
from zkp_nb.signing.files.raw import Positions
from zkp_nb.stories.custody.inspection import SourceCells, Violation
from zkp_nb.table import Table

_MAX_ROWS: Final = 5
"""That are listed. Each can cost two evaluations of the whole output."""

_PROBES: Final = 8


def unprovable_rows(
    template: Template, frames: Mapping[str, object], error: StatementError
) -> list[Violation]:
    """The error with the first cells that cause it; empty if no single row does. The frames must have no padding."""
    tables = {name: bound.table for name, bound in bind_frames(frames).items()}
    for source in template.sources if {*template.sources} <= tables.keys() else ():
        if cells := _Search(without_checks(template), tables, source, error).cells():
            limit = f"Only the first {_MAX_ROWS} rows are listed." if len(cells) == _MAX_ROWS else ""
            return [Violation(" ".join(filter(None, [error.what, error.why, limit])), cells)]
    return []


@dataclass
class _Search:
    template: Template
    tables: Mapping[str, Table]
    source: str
    error: StatementError

    def cells(self) -> list[SourceCells]:
        table = self.tables[self.source]
        probes = range(0, table.n_rows, 1 + table.n_rows // _PROBES)
        good = next((row for row in probes if not self._fails(table.take([row]))), None)
        if good is None:
            return []
        rows = [*islice(self._bad_rows(np.arange(table.n_rows)), _MAX_ROWS)]
        return [SourceCells(self.source, self._bad_columns(row, good), np.array([row])) for row in rows]

    def _bad_rows(self, rows: Positions) -> Iterator[int]:
        """Yields the rows that fail alone, among some that fail together."""
        if len(rows) == 1:
            yield int(rows[0])
            return
        for half in np.array_split(rows, 2):
            if self._fails(self.tables[self.source].take(half)):
                has_bad_row = False
                for row in self._bad_rows(half):
                    has_bad_row = True
                    yield row
                if not has_bad_row:
                    return  # The error is about the rows together, as a limit on their number is.

    def _bad_columns(self, bad: int, good: int) -> tuple[str, ...]:
        table = self.tables[self.source]

        def with_bad_cell(name: str) -> Table:
            cells = (
                column.take(np.array([bad if column.name == name else good])) for column in table.columns
            )
            return Table(1, tuple(cells))

        return tuple(name for name in table.names if self._fails(with_bad_cell(name)))

    def _fails(self, rows: Table) -> bool:
        tables = bind_frames({**self.tables, self.source: rows})
        try:
            evaluate_plan(instantiate(self.template, tables), tables, runs_deferred=True)
        except ZkpError as error:
            return error.what == self.error.what
        return False
