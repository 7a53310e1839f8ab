"""Checks a Parquet file against an opening in the browser, which has no data libraries."""

from __future__ import annotations

from collections.abc import Sequence
from io import BytesIO
from pathlib import Path
from typing import Any, Final, TypeAlias

from zkp_nb.circuits.programs.sources import Source
from zkp_nb.circuits.wording import listed, quoted
from zkp_nb.errors import ProofRejected
from zkp_nb.formats.cells.hidden_names import HIDDEN_NAME
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.formats.records import ColumnRecord, DatasetRecord
from zkp_nb.verification.loading.notes import UNKNOWN_FIELDS, FileMatch
from zkp_nb.verification.loading.pandas_metadata import pandas_view
from zkp_nb.verification.loading.parquet import ParquetLayout, RowGroup, read_layout
from zkp_nb.verification.loading.parquet_values import Decoder, NotReadable, read_chunk
from zkp_nb.verification.loading.schemas import EXTENSION, StoredField, StoredType
from zkp_nb.verification.loading.statistics import GroupCheck, is_all_checked
from zkp_nb.verification.loading.stored_cells import cells_of
from zkp_nb.verification.loading.stored_values import ListedValues
from zkp_nb.verification.loading.typed_files import EXACT_FLOATS, Contents, row_number_names, typed_notes
from zkp_nb.verification.openings import Opening, check_row_count
from zkp_nb.verification.published import check_cells
from zkp_nb.verification.verifiers import Verifier

MAX_CELLS: Final = 2_000_000

decoder: Decoder | None = None
"""The page sets it. Without it, no file is read."""

_OTHER_VALUES: Final = "At least one value differs, or stands in another row."

_ReadChunk: TypeAlias = tuple[list[Any], list[Any]]
"""The values of a chunk, and its dictionary."""


def match_small_parquet(
    file: Path, record: DatasetRecord, opening: Opening, key: bytes, verifier: Verifier
) -> FileMatch:
    """Checks a file as `Opening.match` does.

    Raises:
        NotReadable: it is too large, or has a column that only the full reader knows.
        ProofRejected: it is another table.
    """
    if decoder is None or record.partitions or record.is_padded or not file.is_file():
        raise NotReadable
    Source(record.id, record)  # It validates the record, as in `Opening.match`.
    data = file.read_bytes()
    layout = read_layout(BytesIO(data))
    check_row_count(layout.n_rows, record)
    fields = layout.schema.fields
    if not 0 < record.n_rows * len(fields) <= MAX_CELLS or not all(map(_is_simple, fields)):
        raise NotReadable
    integers = [field.name for field in fields if field.type.kind == "int"]
    row_numbers = row_number_names(integers, len(fields), record)
    names = _table_names(layout, row_numbers)
    sources = _in_recorded_order(names, record)

    groups = [_read_group(data, group, decoder) for group in layout.groups]
    contents, columns = Contents(), {}
    for number, field in enumerate(fields):
        values = _column([chunks[number] for chunks in groups], field, contents)
        if field.name in row_numbers:
            contents.row_numbers[field.name] = values == list(range(record.n_rows))
        else:
            # Parquet has no durations. All else is in the unit that Parquet's own schema gives.
            stored = (
                field.type if field.type.kind == "duration" else layout.groups[0].chunks[number].column.type
            )
            recorded = record.columns[sources.index(field.name)]
            columns[field.name] = _encode_column(values, stored, recorded)
    try:
        cells = [columns[name] for name in sources]
        opening.check_seal(check_cells(cells, record, opening.seed, opening.proof, key, verifier))
    except ProofRejected:
        raise ProofRejected(_OTHER_VALUES) from None
    notes = [] if is_all_checked(layout) else [UNKNOWN_FIELDS]
    return FileMatch.of([*notes, *typed_notes(layout.schema, contents, record, record.n_rows)], names, record)


def _is_simple(field: StoredField) -> bool:
    type_ = field.type
    is_int96 = any(leaf.type == StoredType("timestamp") for leaf in field.leaves)
    is_unusual = (
        type_.kind in ("nested", "other") or (type_.kind, type_.bits) == ("float", 16) or type_.scale < 0
    )
    return not (is_int96 or is_unusual or EXTENSION in field.metadata)


def _table_names(layout: ParquetLayout, row_numbers: Sequence[str]) -> list[str]:
    """Returns the names of the table's columns. As in a frame, the levels of an index come last."""
    view = pandas_view(layout.schema)
    levels = [name for name in view.levels if name not in row_numbers]
    has_unstored_level = any(label is not None for label, _ in view.ranges) or (view.ranges and view.levels)
    if has_unstored_level or len(view.ranges) > 1 or any(view.levels[name] != name for name in levels):
        raise NotReadable
    others = [field.name for field in layout.schema.fields if field.name not in (*row_numbers, *levels)]
    return [*others, *levels]


def _in_recorded_order(names: Sequence[str], record: DatasetRecord) -> list[str]:
    """Returns the file's name for each column of the record. Hidden columns keep their order."""
    recorded = [column.name for column in record.columns]
    missing = [name for name in recorded if name not in names]
    own = [name for name in names if name not in recorded]
    if (
        len({*names}) != len(names)
        or len(names) != len(recorded)
        or not all(map(HIDDEN_NAME.fullmatch, missing))
    ):
        raise ProofRejected(f"Its columns are not {listed(map(quoted, recorded))}.")
    if any(column.type.get("kind") == "mixed" for column in record.columns):
        raise NotReadable
    own_names = dict(zip(missing, own, strict=True))
    return [own_names.get(name, name) for name in recorded]


def _read_group(data: bytes, group: RowGroup, decode: Decoder) -> list[_ReadChunk]:
    """Reads the chunks of a row group, and checks its statistics."""
    chunks = [read_chunk(data, chunk, decode) for chunk in group.chunks]
    check = GroupCheck(group)
    check.add([ListedValues(values) for values, _ in chunks])
    check.finish()
    return chunks


def _column(chunks: Sequence[_ReadChunk], field: StoredField, contents: Contents) -> list[Any]:
    """Returns the values of a column with None for NaN, and adds to the contents."""
    column: list[Any] = []
    for stored, dictionary in chunks:
        values = stored
        if field.type.kind == "float":
            values = [value if value == value else None for value in stored]
            if values.count(None) > stored.count(None):
                contents.with_nan[field.name] = None
        distinct = {*values} - {None}
        if distinct and field.type.kind == "null":
            raise NotReadable
        if field.is_categorical and field.type.kind == "text":
            contents.categories.setdefault(field.name, set()).update(_texts(dictionary))
            contents.used_categories.setdefault(field.name, set()).update(_texts(distinct))
        column += values
    if (
        field.type.kind == "int"
        and None in column
        and any(abs(value or 0) > EXACT_FLOATS for value in column)
    ):
        contents.with_rounded_integers[field.name] = None
    return column


def _texts(values: Any) -> list[str]:
    return [value.decode(errors="replace") for value in values]


def _encode_column(values: list[Any], stored: StoredType, recorded: ColumnRecord) -> list[tuple[int, ...]]:
    """Returns the cells of each value, and then its null flag. Each distinct value is converted once."""
    type_ = ColumnType.from_json(recorded.type)
    distinct = {*values}
    try:
        encoded = {value: (*cells_of(value, stored, type_), 0) for value in distinct - {None}}
    except ValueError, OverflowError:
        raise ProofRejected(
            f"Column {quoted(recorded.name)} has a value that its type does not hold."
        ) from None
    if None in distinct and not recorded.nullable:
        raise ProofRejected(f"Column {quoted(recorded.name)} has other nulls.")
    encoded[None] = (*[0] * len(type_.parts), 1)
    return [encoded[value] for value in values]
