"""Proves a table whose file no method describes."""

from __future__ import annotations

import re
from typing import Final

from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.published import Rows
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.progress import Progress
from zkp_nb.stories.in_notebook.publishing.tables import WrittenTable
from zkp_nb.stories.methods.evaluation.output_files import write_output_file
from zkp_nb.stories.methods.evaluation.published import check_published_file
from zkp_nb.stories.methods.proving.publishing import PublishedFile
from zkp_nb.table.cell_texts import row_texts
from zkp_nb.table.frames import as_frame
from zkp_nb.table.index import index_columns
from zkp_nb.verification.output_files.content import file_bytes, plain_file

_BINARY: Final = re.compile(r"\.(parquet|arrow|feather|[ct]sv\.(gz|bz2|xz|zst|zip))$", re.IGNORECASE)
"""A method accepts only fixed bytes for these, since their metadata can change what a reader sees."""


def prove_file(
    table: WrittenTable, method: Method | None, progress: Progress | None, *, is_public: bool = True
) -> PublishedFile:
    """Proves a table. It then rewrites the file from the values, if it must hide others or is published in binary.

    Args:
        is_public: the receipt holds the values. Raises as `WrittenTable.publish` then, and otherwise as `prove`.
    """
    if not (table.hides_values(method) or (is_public and not method and _BINARY.search(table.file.name))):
        return PublishedFile([(table.publish if is_public else table.prove)(method, progress)], "")
    name, labels = table.file.name, len(index_columns(as_frame(table.frame)))
    values: dict[str, tuple[DatasetRecord, Rows]] = {}
    notes = []

    def collect(record: DatasetRecord, rows: Rows) -> None:
        # The new file must not show columns or digits that the script left out.
        check_published_file(table.file, record, rows)
        file_bytes(
            plain_file(name, record, labels), {record.name: (record, rows)}
        )  # Refuses before the proof.
        values[record.name] = record, rows

    if is_public:
        receipt = table.publish(method, progress, collect, labels)
    else:
        receipt = table.prove(method, progress, lambda record, cells: collect(record, row_texts(cells)))
    for record, _ in values.values():
        if write_output_file(table.file, plain_file(name, record, labels), values):
            notes.append(f"{name} was rewritten in the plain layout, so that it holds only its values.")
    return PublishedFile([receipt], " ".join(notes))
