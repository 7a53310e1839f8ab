"""The values of an output, as its receipt will hold them."""

from __future__ import annotations

from pathlib import Path

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import TableError, ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.files import with_default_files
from zkp_nb.formats.published import MAX_BYTES, MAX_CELLS, Rows
from zkp_nb.formats.records import DatasetRecord, canonical_json
from zkp_nb.proving.bound_table import uncommitted
from zkp_nb.proving.evaluation.plans import Result
from zkp_nb.table import Table, from_frame
from zkp_nb.table.cell_texts import row_texts
from zkp_nb.verification.output_files.grid import Published
from zkp_nb.verification.published import PublishedTable
from zkp_nb.verification.table_files import check_rows, is_plain_csv, rows_in_file


def published_rows(table: Table, name: str) -> Rows:
    """The canonical text of every value.

    Raises:
        TableError: the table is too large, or has a column without a text form.
    """
    if (cells := table.n_rows * len(table.columns)) > MAX_CELLS:
        raise _too_large(name, f"It has {cells:,} cells, and a receipt holds {MAX_CELLS:,}.")
    rows = row_texts(table)
    if (size := len(canonical_json([*map(list, rows)]))) > MAX_BYTES:
        raise _too_large(name, f"Its values take {size:,} bytes, and a receipt holds {MAX_BYTES:,}.")
    return rows


def published_values(result: Result, name: str) -> tuple[DatasetRecord, Rows]:
    """An evaluated output as a receipt would hold it. Raises as `published_rows`."""
    table = from_frame(result.table)
    rows = published_rows(table, name)
    return uncommitted(table, name).record, rows


def published_tables(method: Method, values: Published) -> dict[str, PublishedTable]:
    """Some outputs as tables, with the labels that the method's files give them."""
    files = with_default_files(method.files, method.outputs)
    labels = {table.output: len(table.index) for file in files for table in file.tables}
    return {
        name: PublishedTable._from_rows(record, rows, labels.get(name, 0))
        for name, (record, rows) in values.items()
    }


def check_published_file(file: Path, record: DatasetRecord, rows: Rows) -> None:
    """The receipt must not disclose columns or digits that the owner left out of the file."""
    try:
        if is_plain_csv(file):
            check_rows(file, record, rows)
        elif rows_in_file(file, record) != rows:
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
