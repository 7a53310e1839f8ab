"""The values of an output, as its receipt will hold them."""

from __future__ import annotations

from pathlib import Path

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import TableError, ZkpError
from zkp_nb.formats.cells.columns import Column
from zkp_nb.formats.cells.encoding import to_ints
from zkp_nb.formats.cells.packed import unpack_scalar
from zkp_nb.formats.cells.spelling import format_cell
from zkp_nb.formats.published import MAX_BYTES, MAX_CELLS, Rows
from zkp_nb.formats.records import DatasetRecord, canonical_json
from zkp_nb.table import Table
from zkp_nb.verification.openings import cast_to_record
from zkp_nb.verification.table_files import check_rows, is_plain_csv


def published_rows(table: Table, name: str) -> Rows:
    """The canonical text of every value.

    Raises:
        TableError: the table is too large, or has a column without a text form.
    """
    if (cells := table.n_rows * len(table.columns)) > MAX_CELLS:
        raise _too_large(name, f"It has {cells:,} cells, and a receipt holds {MAX_CELLS:,}.")
    rows = tuple(zip(*map(cell_texts, table.columns), strict=True))
    if (size := len(canonical_json([*map(list, rows)]))) > MAX_BYTES:
        raise _too_large(name, f"Its values take {size:,} bytes, and a receipt holds {MAX_BYTES:,}.")
    return rows


def check_published_file(file: Path, record: DatasetRecord, rows: Rows) -> None:
    """The receipt must not disclose columns or digits that the owner left out of the file."""
    try:
        if is_plain_csv(file):
            check_rows(file, record, rows)
        elif published_rows(cast_to_record(file, record), record.name) != rows:
            raise TableError("Its values differ.")
    except ZkpError as error:
        raise TableError(
            f"{file.name} does not hold exactly the frame that would be published.",
            why=error.why or error.what,
            todo="Round and select in the frame, and write it with the default options. "
            "To leave out an index of labels, use reset_index(drop=True).",
        ) from None


def _too_large(name: str, why: str) -> TableError:
    return TableError(
        f"{fence(name)} is too large to publish.",
        why=why,
        todo="Publish a summary, or send the file with the opening that a plain `zkp run` writes.",
    )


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
