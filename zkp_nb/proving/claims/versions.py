"""The claim on what changed between two versions of a table."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

import numpy as np
import numpy.typing as npt

from zkp_nb.circuits.expressions.columns import get_columns
from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.programs.compare import hash_rows
from zkp_nb.circuits.programs.sources import data_of
from zkp_nb.circuits.statement import Statement
from zkp_nb.circuits.wording import count_of, listed, quoted
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.formats.cells import vectors
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.claim import Claim, Compared, Keys, column_names, resolved
from zkp_nb.table.repacking import as_hashed

if TYPE_CHECKING:
    from zkp_nb.circuits.operations.changes import Changes

type Hashes = npt.NDArray[np.uint64]


def changes(old: object, on: Keys) -> Claim:
    """Claims how many rows the frame has added, removed and changed since an earlier version, and in which columns.

    It shows no row. Missing values equal each other. A new column changes no row. If a column of `old` is dropped,
    has another type or is rounded, every row that both have counts as changed.

    Args:
        old: the earlier frame or dataset.
        on: the key, which must be unique and present in both.

    Examples:
        >>> old = pd.DataFrame({"id": [1, 2, 3], "pay": [10, 20, 30]})
        >>> new = pd.DataFrame({"id": [1, 2, 4, 5], "pay": [10, 25, 40, 50]})
        >>> results = new.zkp.prove(zkp.changes(old, on="id")).results
        >>> results["added"], results["removed"], results["changed"]
        (2, 1, 1)
    """
    keys = column_names(on)

    def state(subject: BoundTable) -> Statement:
        # Imported on first use: plans are slow to load.
        from zkp_nb.proving.statements.operations import state_operation

        earlier = resolved(subject, old)
        return state_operation(count_changes(subject, earlier, keys), [subject, earlier], subject)

    return Claim(f"changes(<frame>, {on!r})", state, allows_empty=True, compared=Compared(old, keys, keys))


def count_changes(new: BoundTable, old: BoundTable, on: Sequence[str]) -> Changes:
    """Returns the changes between two tables.

    Raises:
        StatementFalse: a key is missing or repeated.
        StatementError: the tables cannot be compared.
    """
    from zkp_nb.circuits.operations.changes import Changes, ColumnChanges, split_columns

    if new.record.is_padded or old.record.is_padded:
        raise StatementError(
            "Changes cannot be counted between tables that hide their row counts.",
            todo="Commit them in a project that does not set outputs_only.",
        )
    compared, uncompared = split_columns(new.source, old.source, on)
    new_keys, old_keys = _hashes(new, old, on)
    _check_keys(new, on, new_keys)
    _check_keys(old, on, old_keys)
    _, new_rows, old_rows = np.intersect1d(new_keys, old_keys, assume_unique=True, return_indices=True)
    is_changed = np.full(len(new_rows), bool(uncompared))
    by_column = []
    for name in compared:
        new_values, old_values = _hashes(new, old, [name])
        differs = new_values[new_rows] != old_values[old_rows]
        is_changed |= differs
        by_column.append(ColumnChanges(column=name, changed=int(differs.sum())))
    return Changes(
        on=tuple(on),
        uncompared=uncompared,
        added=len(new_keys) - len(new_rows),
        removed=len(old_keys) - len(old_rows),
        changed=int(is_changed.sum()),
        by_column=tuple(by_column),
    )


def _hashes(new: BoundTable, old: BoundTable, names: Sequence[str]) -> list[Hashes]:
    """Returns one hash for each row of each table, of these columns."""
    by_column = []
    for name in names:
        columns = [table.source.column(name) for table in (new, old)]
        if columns[0].type.words:  # Packed texts of two widths have different cells.
            by_column.append([as_hashed(data_of(column)).parts[0].cells for column in columns])
        else:
            by_column.append(hash_rows([[column] for column in columns]))
    sides = zip(*by_column, strict=True)
    return [vectors.hash_rows(0, len(side[0]), [(cells, 1) for cells in side]) for side in sides]


def _check_keys(table: BoundTable, on: Sequence[str], keys: Hashes) -> None:
    key = listed(map(quoted, on))
    for column in map(data_of, get_columns(table.source, on)):
        if column.null is not None and (missing := int(np.count_nonzero(column.null))):
            raise StatementFalse(
                f"The key {quoted(column.name)} is missing in {count_of(missing, 'row')} of {fence(table.name)}.",
                todo="Drop those rows, or choose another key.",
            )
    if repeats := vectors.count_duplicates(keys):
        raise StatementFalse(
            f"The key {key} is not unique in {fence(table.name)}: it has {count_of(repeats, 'duplicate')}.",
            todo="Drop the duplicates, or add a column to the key.",
        )
