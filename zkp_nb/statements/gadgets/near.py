"""Comparisons that also prove their column's type (specification, statements: near columns).

A comparison range-checks the distance between each cell and the threshold. If that range is a quarter of the type, and
the threshold lies in the type's middle half, every cell that passes is in the type. The column then needs no type
proof, which would cost about half as much as a filter.
"""

from __future__ import annotations

from collections.abc import Collection
from typing import Final

from zkp_nb.errors import StatementError
from zkp_nb.statements.expressions.resolved import AtLeast, Tree, Within, atoms, interval
from zkp_nb.statements.expressions.values import data_of
from zkp_nb.statements.programs.sources import SourceColumn

FEWEST_ROWS: Final = 1 << 16
"""A shorter table keeps its type proofs: they are cheap, and verifiers of earlier formats read its receipts."""

_NARROWEST: Final = 30
"""Bits of the distance. Whether the cells are near is public, which would say too much about a narrower type."""


def thresholds_of(tree: Tree) -> dict[SourceColumn, set[int]]:
    """The constants that each column is compared with by order."""
    found: dict[SourceColumn, set[int]] = {}
    for atom in atoms(tree):
        if isinstance(atom, AtLeast):
            found.setdefault(atom.column, set()).add(atom.threshold)
        elif isinstance(atom, Within):
            found.setdefault(atom.column, set()).update((atom.first, atom.last))
    return found


def near_width(column: SourceColumn, thresholds: Collection[int]) -> int:
    """The width w such that `[c - 2^w, c + 2^w)` lies in the column's type for each threshold c.

    Raises:
        StatementError: there is no threshold, one is outside the type's middle half, or the type is not eligible.
    """
    if (width := _width(column, thresholds)) is None:
        raise StatementError(f"The comparisons of column {column.name!r} cannot prove its type.")
    return width


def near_columns(tree: Tree) -> tuple[str, ...]:
    """The columns whose comparisons a prover lets prove their types; needs the data."""
    found = thresholds_of(tree).items()
    return tuple(column.name for column, thresholds in found if _is_near(column, thresholds))


def _width(column: SourceColumn, thresholds: Collection[int]) -> int | None:
    # The codes of floats have a gap, at -0.0.
    if not thresholds or column.type.kind == "float64":
        return None
    low, high = interval(column)
    width = (high - low).bit_length() - 2
    if width < _NARROWEST or min(thresholds) - 2**width < low or max(thresholds) + 2**width - 1 > high:
        return None
    return width


def _is_near(column: SourceColumn, thresholds: Collection[int]) -> bool:
    width = _width(column, thresholds)
    if width is None or column.source.extent.rows < FEWEST_ROWS:
        return False
    data = data_of(column)
    cells = data.data[0] if data.null is None else data.data[0][~data.null]
    least, beyond = max(thresholds) - (1 << width), min(thresholds) + (1 << width)
    return not len(cells) or (least <= int(cells.min()) and int(cells.max()) < beyond)
