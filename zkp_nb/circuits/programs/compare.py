"""Checks whether claims about rows hold, by comparing 64-bit keyed hashes of the rows.

An honest prover runs these checks before it starts. They prove nothing. The key is random for each process,
so data cannot be crafted to collide.
"""

from __future__ import annotations

import secrets
import weakref
from collections import deque
from collections.abc import Sequence
from typing import Final, NamedTuple

from zkp_nb.circuits.programs.sources import SourceColumn, common_units
from zkp_nb.formats.cells import vectors
from zkp_nb.formats.cells.encoding import Cells
from zkp_nb.formats.cells.vectors import Mask, Words, chosen, surplus

__all__ = ["Mask", "chosen", "hash_rows", "surplus"]

_KEY: Final = secrets.randbits(64)

_FEWEST: Final = 1 << 16
"""The hashes of shorter tables are not kept."""


class _Hashed(NamedTuple):
    """The row hashes of some read-only vectors, each with its factor."""

    inputs: Sequence[tuple[weakref.ref[Cells] | None, int]]
    hashes: Words

    def is_of(self, inputs: Sequence[tuple[Cells | None, int]]) -> bool:
        return len(inputs) == len(self.inputs) and all(
            factor == own and (known is None if cells is None else known is not None and known() is cells)
            for (cells, factor), (known, own) in zip(inputs, self.inputs, strict=True)
        )


_recent: Final[deque[_Hashed]] = deque(maxlen=2)
"""The search tries several statements on the same parent and child, and a witness compares them once more."""


def hash_rows(tables: Sequence[Sequence[SourceColumn]]) -> list[Words]:
    """One hash for each row of each table; tables are compared column by column, null companions included.

    Raises:
        StatementError: two columns cannot be compared.
    """
    absorbed: list[list[tuple[Cells | None, int]]] = [[] for _ in tables]
    for columns in zip(*tables, strict=True):
        units = common_units(columns)
        data = [_parts(column) for column in columns]
        hashed = columns[0].type.is_hashed
        wide = not hashed and any(cells.ndim == 2 for parts, _ in data for cells in parts)
        for at, (parts, null) in enumerate(data):
            for cells in parts:
                if wide and (cells.ndim == 1 or units[at] != 1):
                    cells = vectors.scaled(cells, units[at])
                absorbed[at].append((cells, units[at] % 2**64))
            absorbed[at].append((null, int(null is not None)))
    return [
        _hashes(columns[0].source.extent.rows, each) for columns, each in zip(tables, absorbed, strict=True)
    ]


def _hashes(rows: int, inputs: Sequence[tuple[Cells | None, int]]) -> Words:
    if rows < _FEWEST:
        return vectors.hash_rows(_KEY, rows, inputs)
    found = next((each for each in _recent.copy() if each.is_of(inputs)), None)
    if found is None:
        weak = [(None if cells is None else weakref.ref(cells), factor) for cells, factor in inputs]
        _recent.append(found := _Hashed(weak, vectors.hash_rows(_KEY, rows, inputs)))
    return found.hashes.copy()


def _parts(column: SourceColumn) -> tuple[tuple[Cells, ...], Cells | None]:
    assert column.source.table is not None
    data = column.source.table.columns[column.number]
    return data.data, data.null
