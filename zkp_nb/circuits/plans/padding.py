"""The rows of a padded table that a scan yields (docs/specification/padding.md)."""

from __future__ import annotations

from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import ZERO, Term
from zkp_nb.util.arrays import np


def present_rows(rows: Rows, marker: Term) -> Rows:
    """The marked rows. They are proven to come first, so they have the positions that they have without padding.

    Args:
        marker: a committed boolean column, whose type the plan proves like that of any other.
    """
    present, index, unit = rows.where(marker), rows.space.index, Rows(rows.circuit.space(1))

    def require_prefix() -> None:
        count = unit.space.wire(0, rows.count, lambda: np.array([present.mask.sum()]))
        # Each marked row is row 0 or follows a marked row.
        rows.circuit.balance(
            [present.side([index]), unit.side([count])], [present.side([index + 1]), unit.side([ZERO])]
        )

    rows.once(("padding", marker), require_prefix)
    return present
