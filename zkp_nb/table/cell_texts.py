"""The canonical text of cells, as a receipt publishes them."""

from __future__ import annotations

from zkp_nb.errors import TableError
from zkp_nb.formats.cells.columns import Column
from zkp_nb.formats.cells.encoding import to_ints
from zkp_nb.formats.cells.packed import unpack_scalar
from zkp_nb.formats.cells.spelling import format_cell
from zkp_nb.formats.published import Rows
from zkp_nb.table import Table


def row_texts(table: Table) -> Rows:
    """Returns the canonical text of every value, row by row. Raises as `cell_texts`."""
    return tuple(zip(*map(cell_texts, table.columns), strict=True))


def cell_texts(column: Column) -> list[str | None]:
    """The canonical text of a column's values. Raises `TableError` if they have none."""
    type_, cannot = column.type, f"Column {column.name!r} cannot be published."
    if type_.is_hashed and type_.kind != "text":
        raise TableError(cannot, why=f"Its type is {type_.kind}.", todo="Leave it out.")
    strings = column.strings_by_head(column.data[0]) if type_.is_hashed and not type_.words else {}

    def text(head: int, *words: int) -> str:
        if not type_.is_hashed:
            return format_cell(type_, head)
        return (unpack_scalar(words) if type_.words else strings[head]).decode()

    rows, null = zip(*map(to_ints, column.data), strict=True), column.null
    try:
        return [None if null is not None and null[at] else text(*cells) for at, cells in enumerate(rows)]
    except OverflowError:
        raise TableError(
            cannot, why="It has a date outside the years 1 to 9999.", todo="Replace that by null."
        ) from None
