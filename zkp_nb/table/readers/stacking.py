"""One table from the files or sheets that a pattern names."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import replace

import pyarrow as pa

from zkp_nb.errors import TableError
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.table.arrow import is_text
from zkp_nb.table.readers.columnar import with_declared_types
from zkp_nb.table.readers.merging import merged
from zkp_nb.table.readers.options import DataFile, Reading, name_list
from zkp_nb.util.reason_kinds import join_sentences


def read_stacked(
    reading: Reading, noun: str, parts: Mapping[str, DataFile], read_part: Callable[[Reading], pa.Table]
) -> pa.Table:
    """The rows of all parts, in their order. Columns are matched by name.

    Args:
        noun: `file` or `sheet`.

    Raises:
        TableError: a part cannot be read, or they do not fit together.
    """
    file, expected = reading.file, replace(reading.expected, n_rows=None)
    readings: dict[str, Reading] = {}

    def read(name: str) -> pa.Table:
        readings[name] = Reading(replace(parts[name], source_column=None), expected)
        try:
            return read_part(readings[name])
        except TableError as error:
            place = "" if repr(name) in error.what else f"In {noun} {name!r}: "
            raise TableError(place + error.what, why=error.why, todo=error.todo) from None

    tables = {name: read(name) for name in parts}
    _check_columns(reading, noun, tables)
    reading.notes.append(
        f"Read {len(parts):,} {noun}{'s' * (len(parts) > 1)}, in this order: {name_list(parts)}."
    )
    # As in a single file, a column is text if any of its values is: 01 in January, and so 12 in December.
    texts = {column for table in tables.values() for column in _filled_columns(table, are_text=True)}
    expected = replace(expected, types={**expected.types, **dict.fromkeys(texts, ColumnType("text"))})
    for name in parts:
        if retyped := sorted(texts & _filled_columns(tables[name], are_text=False)):
            tables[name] = read(name)
            readings[name].notes.append(f"Read as text, as in another {noun}: {name_list(retyped)}.")
    reading.omitted += _group_sentences(noun, {name: part.omitted for name, part in readings.items()})
    reading.notes += _group_sentences(noun, {name: part.notes for name, part in readings.items()})
    table = merged(file, [*tables.values()], f"The {noun}s of").replace_schema_metadata()
    if file.source_column is None:
        return table
    if file.source_column in table.column_names:
        raise TableError(
            f"{file.name!r} already has a column {file.source_column!r}.",
            todo=f"Choose another name with {file.option('source_column', 'NAME')}.",
        )
    names = pa.chunked_array([pa.repeat(name, len(part)) for name, part in tables.items()])
    sources = with_declared_types(reading, pa.table([names], names=[file.source_column]))
    return table.append_column(file.source_column, sources.column(0))


def _filled_columns(table: pa.Table, *, are_text: bool) -> set[str]:
    return {
        name
        for name, column in zip(table.column_names, table.columns, strict=True)
        if column.null_count < len(column) and is_text(column.type) == are_text
    }


def _check_columns(reading: Reading, noun: str, tables: Mapping[str, pa.Table]) -> None:
    """Other columns are the sign of a renamed column, or of a summary that the pattern matches by accident."""
    file = reading.file
    owners = {column: name for name, table in tables.items() for column in table.column_names}
    for name, table in tables.items():
        if not (absent := sorted(owners.keys() - table.column_names)):
            continue
        if file.short_rows != "pad":
            raise TableError(
                f"The {noun}s of {file.name!r} have different columns.",
                why=f"{owners[absent[0]]!r} has {absent[0]!r}, and {name!r} does not.",
                todo=f"Narrow the pattern, or add {file.option('short_rows', 'pad')} if absent columns are null.",
            )
        reading.notes.append(f"Absent from {noun} {name!r}, and null there: {name_list(absent)}.")


def _group_sentences(noun: str, sentences: Mapping[str, list[str]]) -> list[str]:
    """Each sentence once, with the parts that it is about."""
    parts: dict[str, list[str]] = {}
    for name, own in sentences.items():
        for sentence in dict.fromkeys(own):
            parts.setdefault(sentence, []).append(name)
    return [
        join_sentences(
            [f"In {f'each {noun}' if len(names) == len(sentences) else name_list(names)}:", sentence]
        )
        for sentence, names in parts.items()
    ]
