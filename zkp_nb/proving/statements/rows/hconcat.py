"""States that a table is a horizontal concatenation of others."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np

from zkp_nb.circuits.programs.compare import hash_rows
from zkp_nb.circuits.rows.hconcat import SideBySide, Taken
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import StatementFalse
from zkp_nb.proving.bound_table import BoundTable, source_of
from zkp_nb.proving.statements.rows.concat import check_number


def state_side_by_side(parents: Sequence[BoundTable], child: BoundTable) -> SideBySide:
    """States that each column of the child is one of a parent, row by row.

    Raises:
        StatementFalse: one is not.
        StatementError: the tables cannot be compared, a parent gives no column, or there are not 2 to 8 parents.
    """
    check_number(parents)
    sources = [source_of(parent) for parent in parents]
    columns = []
    for column, digest in zip(source_of(child).columns, child.table.column_digests, strict=True):
        same = (
            Taken(input=at, column=name, into=column.name)
            for at, parent in enumerate(parents)
            for name, theirs in zip(parent.table.names, parent.table.column_digests, strict=True)
            if theirs == digest
        )
        found = min(same, key=lambda each: each.column != each.into, default=None)
        # Numbers may have been rounded otherwise before they were committed.
        hashes = [] if found is None else hash_rows([[sources[found.input].column(found.column)], [column]])
        if found is None or not np.array_equal(hashes[0], hashes[1]):
            raise StatementFalse(
                f"Column {column.name!r} of `{child.name}` is no column of "
                f"{listed((f'`{each.name}`' for each in parents), 'or')}, row by row.",
                why="Tables are put side by side in the order that their rows have.",
            )
        columns.append(found)
    return SideBySide(
        inputs=tuple(parent.dataset_id for parent in parents),
        outputs=(child.dataset_id,),
        columns=tuple(columns),
    )
