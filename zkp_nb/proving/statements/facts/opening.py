"""States the values of chosen rows."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, Literal

import numpy as np

from zkp_nb.circuits.expressions.columns import get_columns
from zkp_nb.circuits.expressions.values import cell_literal, column_literal, key_members, not_null_mask
from zkp_nb.circuits.facts.distribution import MAX_LISTED
from zkp_nb.circuits.facts.opening import Opened, Opening
from zkp_nb.circuits.programs.sources import SourceColumn, data_of
from zkp_nb.errors import StatementError
from zkp_nb.formats.cells.encoding import to_ints
from zkp_nb.proving.bound_table import BoundTable, records_of, source_of
from zkp_nb.table import column_of


def state_opening(
    subject: BoundTable, rows: Sequence[int], names: Sequence[str], version: Literal[1, 2] = 1
) -> Opening:
    """States the values of the given rows.

    Args:
        rows: their numbers, from 0; negative ones count from the end.
        names: columns; all where none is named.

    Raises:
        StatementError: there is no such row, or the original strings are not available.
    """
    source = source_of(subject)
    columns = get_columns(source, names or source.names)
    count = source.extent.rows
    if any(isinstance(row, bool) or not isinstance(row, int | np.integer) for row in rows):
        raise StatementError(
            "Rows must be given by their integer positions, from 0.", todo="Write opening([0, 17])."
        )
    beyond = [row for row in rows if not -count <= row < count]
    if beyond:
        raise StatementError(
            f"`{subject.name}` has no row {beyond[0]}.", todo=f"Its rows are 0 to {count - 1}."
        )
    numbers = sorted({int(row) % count for row in rows})
    if not 1 <= len(numbers) <= MAX_LISTED:
        raise StatementError(
            f"One statement can show only 1 to {MAX_LISTED:,} rows.", todo="Show them in steps."
        )
    values = [_values(subject, column, numbers) for column in columns]
    statement = Opening(
        inputs=(subject.dataset_id,),
        columns=tuple(column.name for column in columns),
        version=version,
        rows=tuple(
            Opened(row=row, values=tuple(each[at] for each in values)) for at, row in enumerate(numbers)
        ),
    )
    statement.programs(records_of(subject))
    return statement


def _values(subject: BoundTable, column: SourceColumn, rows: Sequence[int]) -> list[Any]:
    """The column's values in some rows, as statements write them."""
    data, present = data_of(column), not_null_mask(column)[list(rows)].tolist()
    if not column.type.is_hashed:
        cells = to_ints(data.data[0][list(rows)])
        return [
            cell_literal(cell, column) if there else None for cell, there in zip(cells, present, strict=True)
        ]
    texts = _texts(subject.frame, column.name, rows)
    if texts is None:
        raise StatementError(
            f"Column {column.name!r} is {column.type.describe()}, of which a committed table holds only hashes.",
            todo="Prove it on the frame instead of its dataset, or name other columns.",
        )
    found: list[Any] = []
    committed = zip(*(to_ints(vector[list(rows)]) for vector in data.data), strict=True)
    for text, cell, there in zip(texts, committed, present, strict=True):
        document = column_literal(text, column) if there else None
        if document is not None and key_members([column], [document])[0] != cell:
            raise StatementError(
                f"Column {column.name!r} of the frame is not what was committed.", todo="Commit it again."
            )
        found.append(document)
    return found


def _texts(frame: Any, name: str, rows: Sequence[int]) -> list[Any] | None:
    """Values of a frame of pandas or polars, or of an Arrow table; None where it is none of these."""
    try:
        column = column_of(frame, name)
    except TypeError, KeyError, AttributeError:
        return None
    if hasattr(column, "iloc"):
        return list(column.iloc[list(rows)])
    for method, convert in (("gather", "to_list"), ("take", "to_pylist")):
        if hasattr(column, method):
            return list(getattr(getattr(column, method)(list(rows)), convert)())
    return None
