"""Finds the sources of a method in a custodian's file, and reads them as the method says."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import cached_property
from pathlib import Path
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed, quoted
from zkp_nb.errors import MethodError, TableError
from zkp_nb.formats.methods.document import Method, MethodSource, type_family
from zkp_nb.proving.project.adopted import differing_columns
from zkp_nb.proving.project.signed_files import default_name
from zkp_nb.proving.project.source_fit import check_header, check_schema
from zkp_nb.table import DataFile, Table, from_frame
from zkp_nb.table.files import has_types
from zkp_nb.table.recorded.columns import label_orders, refuse_nan, stated_order, typed_table
from zkp_nb.table.recorded.names import format_suffix, is_file_of
from zkp_nb.table.recorded.stored import StoredReading, chosen_part, given_options
from zkp_nb.table.sources.patterns import is_pattern, matching_files
from zkp_nb.util.addresses import scheme_of
from zkp_nb.verification.standard.recognition import recognise

SIGN_FOR_METHOD: Final = (
    "The custodian must run `zkp handover FILE --method METHOD`, without reading options."
)

_DELIMITED: Final = frozenset({".csv", ".tsv", ".txt"})
_READ_AS: Final = {"string": "text", "number": "decimal", "time": "timestamp", "bool": "bool"}


@dataclass(frozen=True)
class ReadTable:
    """A table to sign, with sentences on what was left out or assumed."""

    reading: StoredReading
    frame: object = field(repr=False)
    notes: list[str]

    @cached_property
    def cells(self) -> Table:
        """The frame in the types of the method."""
        return typed_table(self.frame, self.reading.families)


def read_checked_source(file: DataFile, method: Method, name: str) -> ReadTable:
    """One source of a method. Raises `TableError` or `MethodError` if the file does not fit."""
    table = _read_source(file, method, name)
    if table.reading.library:
        from zkp_nb.table.recorded.failed_cells import refuse_failed_cells  # It imports pandas.

        refuse_failed_cells(table.reading.library, Path(file), table.reading.families)
    return table


def reading_of(file: DataFile, source: MethodSource) -> StoredReading:
    """The method's reader, or ours if the file has another format or options of its own."""
    options = given_options(file)
    if source.reading and source.reading.part == chosen_part(file):
        options = given_options(replace(file, sheet=None, db_table=None))
    if _has_format_of(source, file) and not options:
        return _library_reading(source, file)
    return StoredReading(
        suffix=format_suffix(file.name), options=given_options(file), families=source.columns
    )


def read_tables(
    file: DataFile,
    name: str | None,
    method: Method | None,
    read_source: Callable[[DataFile, Method, str], ReadTable] = read_checked_source,
) -> dict[str, ReadTable]:
    """The tables to sign, by name. Raises `TableError` or `MethodError` if the file does not fit."""
    if method is None:
        return {name or default_name(file): _read_with_own_reader(file, {})}
    names = [name] if name else _sources_in(file, method)
    if not names or names[0] not in method.sources:
        raise MethodError(
            f"The method has no source {fence(name or default_name(file))}.",
            todo=f"Call the table {listed(map(fence, method.sources), 'or')} with --name.",
        )
    return {source: read_source(file, method, source) for source in names}


def check_own_reading(frame: object, file: DataFile, method: Method, name: str) -> None:
    """Refuses a frame of our reader if the method's reader takes other values from the same file."""
    source = method.sources[name]
    if method.version > 1 and (source.reading is None or source.reading.reader.startswith("polars")):
        refuse_nan(frame, source.columns, file.name)
    if not _has_format_of(source, file):
        return
    # A file that is written unlike the dummy has only the custodian's reading.
    with suppress(TableError):
        agreed = _library_reading(source, file).read(file)[0]
        _check_label_orders(agreed, source, file)
        is_comparable = not source.unmet_columns(_kinds(agreed, source.columns))
        if is_comparable:
            check_schema(method, name, agreed, file.name)
        if is_comparable and (columns := differing_columns(from_frame(frame), agreed, source.columns)):
            raise MethodError(
                f"The method reads other values in column {quoted(columns[0])} of {file.name} than the handover.",
                todo=SIGN_FOR_METHOD,
            )


def _check_label_orders(frame: object, source: MethodSource, file: DataFile) -> None:
    actual = label_orders(frame)
    for column, agreed in source.reading.orders.items() if source.reading else ():
        labels = actual.get(column, [])
        ranks = [agreed.index(str(label)) for label in labels if str(label) in agreed]
        if stated_order(ranks if agreed else labels):
            raise MethodError(
                f"The labels of column {quoted(column)} of {file.name} are in another order than the method's.",
                todo="Make the method on dummy data that have all its codes and labels.",
            )


def _sources_in(file: DataFile, method: Method) -> list[str]:
    """Those with the file's path, or else with its name, or else those of the only file that has its columns."""
    readings = {name: source.reading for name, source in method.sources.items() if source.reading}
    names = [name for name in readings if is_file_of(readings[name], Path(file))]
    names = [name for name in names if readings[name].is_pattern == is_pattern(Path(file))] or names
    if not names and default_name(file) in method.sources:
        return [default_name(file)]
    if not names:
        for name in readings:
            with suppress(TableError, MethodError):
                _read_source(file, method, name)
                names.append(name)
    if len({readings[name].file for name in names}) > 1:
        return []
    chosen = [name for name in names if readings[name].part == chosen_part(file)]
    # Our reader would give every source the same table.
    return chosen or ([] if len(names) > 1 and given_options(file) else names)


def _has_format_of(source: MethodSource, file: DataFile) -> bool:
    is_local = not scheme_of(file) and file.table is None
    return bool(
        source.reading and is_local and format_suffix(source.reading.file) == format_suffix(file.name)
    )


def _library_reading(source: MethodSource, file: DataFile) -> StoredReading:
    return StoredReading(suffix=format_suffix(file.name), library=source.reading, families=source.columns)


def _read_source(file: DataFile, method: Method, name: str) -> ReadTable:
    source = method.sources[name]
    agreed = source.reading
    if agreed and agreed.is_pattern and not is_pattern(Path(file)) and is_file_of(agreed, Path(file)):
        raise MethodError(
            f"The source {fence(name)} consists of all files that match a pattern.",
            todo=f'Give the pattern in quotes, after its folder: "{agreed.file}".',
        )
    reading = reading_of(file, source)
    if reading.library:
        table = ReadTable(reading, *reading.read(file))
        refuse_nan(table.frame, source.columns, file.name)
        _check_label_orders(table.frame, source, file)
        if is_pattern(path := Path(file)):
            table.notes.append(f"It consists of {listed(matching_files(path))}.")
    elif agreed and agreed.changing_options:
        raise MethodError(
            f"The method says how {fence(name)} is read.",
            why=f"{agreed.sentence()}.",
            todo="Give a local file of that format, and no reading options.",
        )
    else:
        table = _read_with_own_reader(file, source.columns)
        check_own_reading(table.frame, file, method, name)
    kinds = _kinds(table.frame, source.columns)
    # A missing column comes first, since the cells at fault are listed only once all columns are there.
    for column, family in sorted(source.unmet_columns(kinds), key=lambda unmet: unmet[0] in kinds):
        fault = f"has as {type_family(kinds[column])}" if column in kinds else "lacks"
        raise MethodError(
            f"The method needs a column {quoted(column)} of the type {family}, which {file.name} {fault}.",
            why=f"{agreed.sentence()}." if agreed and table.reading.library else "",
            todo="Correct the file, or agree on settings that fit it: its columns, sheet, separator and decimal mark."
            if recognise(method)
            else "Correct the file, or make the method again with a script and dummy data that fit it. "
            "The script's reader can state a separator, missing values and types.",
        )
    if table.reading.library or not agreed:
        check_schema(method, name, table.frame, file.name)
    else:
        check_header(source, table.frame, file.name)
    return table


def _read_with_own_reader(file: DataFile, families: Mapping[str, str]) -> ReadTable:
    def read_with(types: Mapping[str, str]) -> ReadTable:
        options = given_options(replace(file, types={**types, **file.types}))
        reading = StoredReading(suffix=format_suffix(file.name), options=options, families=families)
        return ReadTable(reading, *reading.read(file))

    table = read_with({})
    if has_types(file):
        return table
    is_delimited = not _DELIMITED.isdisjoint(Path(file.name.lower()).suffixes)
    types = {}
    for column, kind in _kinds(table.frame, families).items():
        family = type_family(kind)
        # Unless told otherwise, pandas and polars read the dates of a CSV file as strings.
        wanted = families.get(column, "string" if family == "time" and is_delimited else family)
        if wanted != family and wanted in _READ_AS:
            types[column] = _READ_AS[wanted]
    return read_with(types) if types else table


def _kinds(frame: object, families: Mapping[str, str]) -> dict[str, str]:
    return {column.name: column.type.kind for column in typed_table(frame, families).columns}
