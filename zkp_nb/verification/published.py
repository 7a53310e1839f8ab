"""The values that a receipt publishes, and their check against the table's commitment."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass
from typing import Any, Final

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import ProofRejected, ReceiptError
from zkp_nb.formats.cells.spelling import format_cell, parse_cells
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.formats.published import MAX_BYTES, MAX_CELLS, PublishedValues, Rows
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.formats.records import ColumnRecord, DatasetRecord, canonical_json
from zkp_nb.util.text import printable
from zkp_nb.verification.verifiers import OpenedTable, Verifier, check_table

_SHOWN_ROWS: Final = 50
_MAX_PADDING: Final = 60


@dataclass(frozen=True)
class PublishedTable:
    """A table whose values a receipt holds.

    Attributes:
        id, name: of its record.
        columns: their names, the label columns first.
        values: the exact text of each cell, row by row; None for null.
        labels: how many of the first columns label the rows.
        numeric: for each column, whether it holds numbers.
    """

    id: str
    name: str
    columns: tuple[str, ...]
    values: tuple[tuple[str | None, ...], ...]
    labels: int
    numeric: tuple[bool, ...]

    @classmethod
    def of(cls, file: ReceiptFile, records: Mapping[str, DatasetRecord]) -> PublishedTable | None:
        """The only table that a receipt publishes, if any. Only its shape is checked, as in `published_record`."""
        return published_tables(file, records)[0] if file.published else None

    @classmethod
    def _from_rows(cls, record: DatasetRecord, rows: Rows, labels: int) -> PublishedTable:
        order = range(-labels, len(record.columns) - labels)
        return cls(
            record.id,
            record.name,
            tuple(record.columns[at].name for at in order),
            tuple(tuple(row[at] for at in order) for row in rows),
            labels,
            tuple(record.columns[at].type.get("kind") in ("int", "decimal", "float64") for at in order),
        )

    @property
    def rows(self) -> tuple[tuple[str, ...], ...]:
        """The values for display: null is empty, and control characters are escaped."""
        return tuple(tuple(printable(text or "") for text in row) for row in self.values)

    def lines(self) -> Iterator[str]:
        """Yields the header and the first rows, aligned. The bars keep a cell from posing as other output."""
        shown = [tuple(map(printable, self.columns)), *self.rows[:_SHOWN_ROWS]]
        grid = [[text.replace("|", "\\|") for text in row] for row in shown]
        widths = [min(max(map(len, column)), _MAX_PADDING) for column in zip(*grid, strict=True)]
        for row in grid:
            cells = zip(row, widths, self.numeric, strict=True)
            padded = (text.rjust(width) if numeric else text.ljust(width) for text, width, numeric in cells)
            yield f"| {' | '.join(padded)} |"
        if len(self.values) > _SHOWN_ROWS:
            yield f"… ({len(self.values) - _SHOWN_ROWS:,} more in the JSON output)"

    def to_json(self) -> dict[str, Any]:
        """The fields, as values that `json.dumps` takes."""
        return asdict(self)

    def __str__(self) -> str:
        return "\n".join(self.lines())


def published_tables(file: ReceiptFile, records: Mapping[str, DatasetRecord]) -> tuple[PublishedTable, ...]:
    """All tables that a receipt publishes. Only their shapes are checked, as in `published_record`."""
    return tuple(
        PublishedTable._from_rows(published_record(table, values, records), values.rows, values.labels)
        for table, values in file.values_by_table().items()
    )


def published_record(
    table: str, values: PublishedValues, records: Mapping[str, DatasetRecord]
) -> DatasetRecord:
    """The record of the table that a receipt's values claim to be.

    Raises:
        ReceiptError: the entry has no output of their shape, or they are too large.
    """
    record = records.get(table)
    if record is None or record.partitions or record.made_for_a_proof:
        raise ReceiptError("The receipt holds values, but does not prove exactly one table.")
    width, rows = len(record.columns), values.rows
    if len(rows) != record.n_rows or values.labels > width or any(len(row) != width for row in rows):
        raise ReceiptError(f"The published values do not have the rows and columns of {fence(record.name)}.")
    if len(rows) * width > MAX_CELLS or len(canonical_json([*map(list, rows)])) > MAX_BYTES:
        raise ReceiptError(f"The published values exceed {MAX_CELLS:,} cells or {MAX_BYTES:,} bytes.")
    return record


def check_values(
    values: PublishedValues, record: DatasetRecord, key: bytes, verifier: Verifier
) -> OpenedTable:
    """Checks that values of a record's shape open its commitments, and returns their cells.

    Raises:
        ProofRejected: they do not.
    """
    try:
        columns = []
        for number, column in enumerate(record.columns):
            type_ = ColumnType.from_json(column.type)
            columns.append([_encode_value(column, type_, row[number]) for row in values.rows])
        return check_cells(columns, record, values.seed, values.proof, key, verifier)
    except ProofRejected as error:
        raise ProofRejected(
            f"The published values are not those of {fence(record.name)}.",
            why=f"The check says: {error.what.rstrip('.')}.",
        ) from None


def check_cells(
    columns: Sequence[Sequence[tuple[int, ...]]],
    record: DatasetRecord,
    seed: str,
    proof: str,
    key: bytes,
    verifier: Verifier,
) -> OpenedTable:
    """Checks that cells open a record's commitments. Raises `ProofRejected` if they do not.

    Args:
        columns: for each row of each column, the cell of each part and then the null flag.
        seed, proof: in hexadecimal.
    """
    # Imported on first use: most receipts hold no values.
    from zkp_nb.verification.openings import blinding_label

    vectors, labels, commitments = [], [], []
    for number, (column, cells) in enumerate(zip(record.columns, columns, strict=True)):
        type_ = ColumnType.from_json(column.type)
        for at, part in enumerate((*type_.parts, "null") if column.nullable else type_.parts):
            vectors.append([parts[at] for parts in cells])
            labels.append(blinding_label(number, part))
            commitments.append(bytes.fromhex(column.commitments[part]))
    table = OpenedTable(record.depth, vectors, labels, bytes.fromhex(seed), commitments, record.id.encode())
    check_table(key, table, bytes.fromhex(proof), verifier=verifier)
    return table


def _encode_value(column: ColumnRecord, type_: ColumnType, text: str | None) -> tuple[int, ...]:
    """A value's cells, then its null flag. Only canonical text is accepted, so the cells fix what is shown."""
    if text is None and column.nullable:
        return (*[0] * len(type_.parts), 1)
    cells = None if text is None else parse_cells(type_, text)
    if cells is None or (type_.kind != "text" and format_cell(type_, cells[0]) != text):
        raise ProofRejected(f"A value of {fence(column.name)} is not a canonical {type_.describe()}.")
    return (*cells, 0)
