"""The notes on a Parquet or Arrow file, from its schema and from what its columns hold."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.formats.cells.zones import zone_rules
from zkp_nb.formats.records import ColumnRecord, DatasetRecord
from zkp_nb.verification.loading.notes import case_note, contradiction, names_text, row_numbers_note
from zkp_nb.verification.loading.pandas_metadata import UNNAMED_LEVEL, PandasView, pandas_view
from zkp_nb.verification.loading.schemas import EXTENSION, StoredField, StoredSchema

EXACT_FLOATS: Final = 2**53
"""Up to this size, a float holds every integer."""

_ENUM_VALUES: Final = b"_PL_ENUM_VALUES2"


@dataclass
class Contents:
    """What a reader saw in the columns of a file, besides the table's values.

    Attributes:
        row_numbers: for each column that holds them, whether they are 0, 1, 2 and so on.
        categories, used_categories: for each categorical column, all that it lists, and those that a row has.
        with_nan: the columns that hold NaN, which is committed as null.
        with_rounded_integers: the columns that hold nulls, and integers that no float holds exactly.
    """

    row_numbers: dict[str, bool] = field(default_factory=dict)
    categories: dict[str, set[object]] = field(default_factory=dict)
    used_categories: dict[str, set[object]] = field(default_factory=dict)
    with_nan: dict[str, None] = field(default_factory=dict)
    with_rounded_integers: dict[str, None] = field(default_factory=dict)


def row_number_names(integer_names: Sequence[str], n_columns: int, record: DatasetRecord) -> list[str]:
    """Returns those of a file's integer columns that are row numbers. fastparquet calls them `index`."""
    recorded = [column.name for column in record.data_columns]
    names = [name for name in integer_names if UNNAMED_LEVEL.fullmatch(name) or name == "index"]
    extra = [name for name in names if name not in recorded]
    return extra if n_columns - len(extra) == len(recorded) else []


def typed_notes(
    schema: StoredSchema, contents: Contents, record: DatasetRecord, n_rows: int
) -> Iterator[str]:
    """Yields the notes on one file. Raises `ProofRejected` if its metadata changes its values.

    Args:
        n_rows: of the whole table, of which the file may be a shard.
    """
    view = pandas_view(schema)
    yield from _index_notes(view, contents, n_rows)
    yield from _zone_notes(schema, view, record)
    yield from _category_notes(schema, contents)
    yield from _type_notes(schema, record)
    if clash := case_note([stored.name for stored in schema.fields]):
        yield clash
    if raw := [stored.name for stored in schema.fields if _loads_raw(stored)]:
        yield f"DuckDB or polars may load the raw values of {names_text(raw)}, without the type that pandas gives them."
    if fine := [column.name for column in record.data_columns if _has_zoned_nanoseconds(column)]:
        yield f"DuckDB drops the nanoseconds of {names_text(fine)}."
    if contents.with_rounded_integers:
        names = names_text(contents.with_rounded_integers)
        yield f'pandas may round the integers of {names}, unless you give it `dtype_backend="pyarrow"`.'
    if contents.with_nan:
        names = names_text(contents.with_nan)
        yield f"Missing values of {names} are NaN, which only pandas takes for missing."
    if view.converts_names:
        yield "pandas loads its column names as other values than strings."
    if view.has_attrs:
        yield "No proof covers the `attrs` that pandas loads with it."


def _type_notes(schema: StoredSchema, record: DatasetRecord) -> Iterator[str]:
    """In the comparison, a date counts as its midnight, and a short float as the number that it prints as."""
    kinds = {column.name: column.type.get("kind") for column in record.data_columns}
    days, short_floats = [], []
    for stored in schema.fields:
        if stored.type.kind == "date" and kinds.get(stored.name) == "timestamp":
            days.append(stored.name)
        if stored.type.kind == "float" and stored.type.bits < 64 and kinds.get(stored.name) != "int":
            short_floats.append(stored.name)
    if days:
        yield f"It stores the timestamps of {names_text(days)} as dates."
    if short_floats:
        yield f"It stores {names_text(short_floats)} as floats of fewer than 64 bits, compared as they print."


def _loads_raw(stored: StoredField) -> bool:
    """Parquet has no durations, so they are stored as integers."""
    return EXTENSION in stored.metadata or any(leaf.type.kind == "duration" for leaf in stored.leaves)


def _has_zoned_nanoseconds(column: ColumnRecord) -> bool:
    return column.type.get("unit") == "ns" and "zone" in column.type


def _index_notes(view: PandasView, contents: Contents, n_rows: int) -> Iterator[str]:
    for name, are_positions in contents.row_numbers.items():
        yield row_numbers_note(f"its column {fence(name)}", are_positions=are_positions)
    for label, numbers in view.ranges:
        if label is not None or len(view.ranges) + len(view.levels) > 1:
            yield f"Only pandas loads {fence(label or 'index')}, as the index. The file does not store it as a column."
        elif (
            numbers != range(n_rows) and not numbers[n_rows:] and numbers[n_rows - 1 :]
        ):  # pandas ignores a misfit.
            yield row_numbers_note("the index that pandas loads", are_positions=False)
    for name, label in view.levels.items():
        if name in contents.row_numbers:
            continue
        if label == name:
            yield f"pandas loads {fence(name)} as the index."
        else:
            yield f"pandas loads a column as the index, and other libraries call it {fence(name)}."


def _zone_notes(schema: StoredSchema, view: PandasView, record: DatasetRecord) -> Iterator[str]:
    recorded = {column.name: column.type.get("zone") for column in record.data_columns}
    stored_zones = [(stored.name, stored.type.zone) for stored in schema.fields if stored.type.zone]
    for name, zone in [*stored_zones, *view.zones]:
        wanted = recorded.get(name)
        if not isinstance(wanted, str):  # A level without a name, or a hidden column.
            wanted = next(
                (other for other in recorded.values() if isinstance(other, str) and other != zone), zone
            )
        if zone_rules(zone) != zone_rules(wanted):
            yield (
                f"The times of {fence(name)} are the table's instants, but load in the zone {fence(zone)}. "
                f"Convert them to {fence(wanted)}."
            )


def _category_notes(schema: StoredSchema, contents: Contents) -> Iterator[str]:
    """A filter leaves all categories in a column, which may name the people who were dropped."""
    with_unused = []
    for stored in schema.fields:
        used = contents.used_categories.get(stored.name, set())
        listed = contents.categories.get(stored.name, set())
        if _ENUM_VALUES in stored.metadata:
            declared = _enum_values(stored)
            if not used <= declared:
                raise contradiction(f"Column {fence(stored.name)} has other values than its type lists.")
            listed = listed | declared
        if listed - used:
            with_unused.append(stored.name)
    if with_unused:
        yield f"It holds more than the table: categories of {names_text(with_unused)} that no row has."


def _enum_values(stored: StoredField) -> set[object]:
    """polars writes each value after its length in bytes and a semicolon."""
    text, position, values = stored.metadata[_ENUM_VALUES], 0, set[object]()
    while position < len(text):
        start = text.find(b";", position) + 1
        length = text[position : start - 1]
        if not (start and length.isdigit() and len(length) < 10):
            raise contradiction(f"The type of column {fence(stored.name)} is damaged.")
        position = start + int(length)
        values.add(text[start:position].decode(errors="replace"))
    return values
