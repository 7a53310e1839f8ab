"""Checks a row-wise change against the data before it is stated."""

from __future__ import annotations

from collections.abc import Mapping

import numpy as np

from zkp_nb.circuits.programs.compare import Mask, hash_rows
from zkp_nb.circuits.wording import count_of
from zkp_nb.errors import StatementFalse
from zkp_nb.proving.bound_table import BoundTable, source_of


def check_follows(parent: BoundTable, child: BoundTable, wrong: Mapping[str, Mask]) -> None:
    """An honest prover's check of a row-wise change; columns without a mask must be carried over unchanged.

    Args:
        wrong: for each calculated column of the child, a mask of the rows that violate its rule.

    Raises:
        StatementFalse: a column of the child does not follow from the parent.
    """
    source, output = source_of(parent), source_of(child)
    for name in (*wrong, *(each for each in output.names if each not in wrong)):
        mask = wrong.get(name)
        if mask is None:
            before, after = hash_rows([[source.column(name)], [output.column(name)]])
            mask = before != after
        rows = int(np.count_nonzero(mask))
        if rows:
            raise StatementFalse(
                f"{count_of(rows, 'value')} of column {name!r} of `{child.name}` {'does' if rows == 1 else 'do'} "
                f"not follow from `{parent.name}` by this rule.",
                why="Rows are compared in their order, value by value.",
            )
