"""Canonical tables: typed columns of cells, and the digest by which a session recognizes its data."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import Any, ClassVar

import numpy as np
import numpy.typing as npt

from zkp_nb.errors import TableError
from zkp_nb.formats.cells.columns import Column
from zkp_nb.formats.cells.types import MAX_SCALE, ColumnType
from zkp_nb.table.digests import column_digests, table_digest
from zkp_nb.table.natural import cast
from zkp_nb.table.rounding import fitting
from zkp_nb.util.suggestions import column_advice


@dataclass(frozen=True, eq=False)
class Table:
    """A snapshot of a frame: it shares no memory that a later edit of the frame could change.

    Attributes:
        n_rows: may be 0; such a table can be committed, but no circuit reads it.
        columns: at least one, with distinct names.
    """

    is_remote: ClassVar[bool] = False
    """Whether the cells are on Dask workers, so that reading them fetches them."""

    n_rows: int
    columns: tuple[Column, ...]

    @property
    def names(self) -> tuple[str, ...]:
        """The names of the columns in their order."""
        return tuple(column.name for column in self.columns)

    @cached_property
    def _nbytes(self) -> int:
        return sum(part.nbytes for column in self.columns for part in column.parts)

    def column(self, name: str) -> Column:
        """The column of that name.

        Raises:
            TableError: there is none.
        """
        if isinstance(name, str) and name in self._by_name:
            return self._by_name[name]
        raise TableError(
            f"There is no column {name!r}.", todo=column_advice(name, self.names, "The columns are")
        )

    @cached_property
    def _by_name(self) -> dict[str, Column]:
        return {column.name: column for column in reversed(self.columns)}

    @cached_property
    def column_digests(self) -> tuple[bytes, ...]:
        """For each column 32 bytes that stand for its values, whatever its name and its declared type.

        SHA-256 over the natural form (natural.py): equal values have equal digests.
        """
        return column_digests(self.columns)

    @cached_property
    def digest(self) -> bytes:
        """32 bytes that stand for the data: number of rows, names, values, both orders.

        SHA-256 over the digests of the columns, so it depends neither on the library and physical layout that
        the data came in nor on declared scales, widths and nullability. It is no commitment: without
        blinding, data that can be guessed can be confirmed by it, so it stays with the owner.
        """
        return table_digest(self.n_rows, self.names, self.column_digests)

    def schema_json(self) -> list[dict[str, Any]]:
        """The columns' names, types and nullability, in order."""
        return [column.schema_json() for column in self.columns]

    def types(self) -> dict[str, ColumnType]:
        """The type of each column by name, fit for `from_frame(..., types=...)`."""
        return {column.name: column.type for column in self.columns}

    def select(self, names: Iterable[str]) -> Table:
        """The named columns in that order, sharing their cells.

        Raises:
            TableError: a column is missing or named twice, or none is named.
        """
        wanted = list(names)
        if not wanted or len(set(wanted)) != len(wanted):
            raise TableError("The selection names no column, or names a column twice.")
        return Table(self.n_rows, tuple(self.column(name) for name in wanted))

    def take(self, rows: npt.ArrayLike) -> Table:
        """The rows at these positions (integers, shape (m,), m >= 1; or a boolean mask), with the same types.

        Raises:
            TableError: no rows, or a position that does not exist.
        """
        index = np.asarray(rows)
        if index.dtype == bool and len(index) == self.n_rows:
            index = np.flatnonzero(index)
        positions = index.dtype.kind in "iu" and index.ndim == 1 and index.size > 0
        if not positions or int(index.min()) < 0 or int(index.max()) >= self.n_rows:
            raise TableError(
                "The row selection is empty, out of range, or neither positions from 0 nor a mask of all rows.",
                todo="Check the positions, or the filter that they come from.",
            )
        return Table(int(index.size), tuple(each.take(index) for each in self.columns))

    def aligned(self, types: Mapping[str, ColumnType]) -> Table:
        """The same data in the types of another table, wherever a column of the same name can take them
        exactly.

        What a frame shows of its types depends on its rows (the prices left by a filter may all be whole
        numbers); a child is aligned to its parent before their cells are compared. Columns that cannot are
        left as they are.
        """
        columns = []
        for column in self.columns:
            try:
                columns.append(cast(column, types.get(column.name, column.type)))
            except TableError:
                columns.append(column)
        if all(new is old for new, old in zip(columns, self.columns, strict=True)):
            return self  # with the digests that it has
        return Table(self.n_rows, tuple(columns))

    def rounded(
        self, names: Collection[str], most: int = MAX_SCALE, types: Mapping[str, ColumnType] | None = None
    ) -> Table:
        """The table with these float columns rounded to a few digits.

        Args:
            most: the maximum number of decimal places.
            types: explicit types for some of the columns.

        Raises:
            TableError: one holds infinities, or numbers that are too large or too small.
        """
        known = types or {}
        columns = (
            cast(each, known.get(each.name) or fitting(each, most)) if each.name in names else each
            for each in self.columns
        )
        return Table(self.n_rows, tuple(columns))
