"""The calls in which a running script reads tables, and the sources of a method that they stand for."""

from __future__ import annotations

import re
import sqlite3
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from importlib import import_module
from pathlib import Path
from typing import Final, NamedTuple

import pandas as pd
import pyarrow as pa

from zkp_nb.circuits.wording import quoted
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.document import Method, MethodSource
from zkp_nb.table import from_frame
from zkp_nb.table.exports import is_of
from zkp_nb.table.index import index_columns
from zkp_nb.table.recorded.columns import committable_part, names_in
from zkp_nb.table.recorded.libraries import Frame, concatenate, frame_in, read_source
from zkp_nb.table.recorded.names import is_file_of, source_name, source_names
from zkp_nb.table.recorded.options import option_texts, table_options
from zkp_nb.table.sources.patterns import is_pattern, matching_files

_LIBRARIES: Final = (
    "pandas",
    "polars",
    "pyreadstat",
    "pyarrow.parquet",
    "pyarrow.feather",
    "pyarrow.csv",
    "pandas.io.stata",
    "pandas.io.parsers",
    "pandas.io.excel",
    "pandas.io.json",
)


class ReadCall(NamedTuple):
    """A way to read a file. `options` has the name and the text of each other argument."""

    path: Path
    reader: str
    options: tuple[tuple[str, str], ...] = ()

    def of_sheet(self, sheet: object) -> ReadCall:
        """The call that reads one of its sheets."""
        return self._replace(options=tuple(sorted({**dict(self.options), "sheet_name": repr(sheet)}.items())))


def reader_targets() -> Iterator[tuple[object, re.Pattern[str]]]:
    """Each module or class that has readers, and their names."""
    yield pd.ExcelFile, re.compile("parse")
    for library in _LIBRARIES:
        with suppress(ImportError):
            yield import_module(library), re.compile(r"(read|scan)_(?!database|clipboard|sql_table|file_)\w+")


def describe_call(
    reader: str, arguments: Mapping[str, object], locate: Callable[[object], Path | None]
) -> ReadCall | None:
    """None if it reads no table from a file."""
    options, texts = {**arguments}, dict[str, str]()
    file = options.pop(next(iter(options), ""), None)
    if "con" in options:
        query, file = file, None
        with suppress(MethodError, sqlite3.Error):
            if isinstance(database := options.pop("con"), sqlite3.Connection):
                options |= table_options(query)
                file = database.execute("PRAGMA database_list").fetchone()[2] or None
    for name, value in options.items():
        try:
            texts |= option_texts({name: value})
        except MethodError:
            texts[name] = re.sub(" at 0x[0-9A-Fa-f]+", "", repr(value))
    path = locate(vars(file)["_io"] if isinstance(file, pd.ExcelFile) else file)
    return ReadCall(path, reader, tuple(sorted(texts.items()))) if path else None


def tables_read(call: ReadCall, result: object) -> Iterator[tuple[ReadCall, Frame]]:
    """Copies of the frames in a reader's result."""
    if isinstance(result, dict):
        for sheet, member in result.items():
            yield from tables_read(call.of_sheet(sheet), member)
    elif (frame := frame_in(result)) is not None:
        yield call, _copy(frame)


def replay(call: ReadCall, result: object, replacements: Mapping[ReadCall, Frame]) -> object:
    """A reader's result with other frames."""
    if isinstance(result, dict):
        return {sheet: replay(call.of_sheet(sheet), member, replacements) for sheet, member in result.items()}
    if (frame := _replacement(call, replacements)) is None:
        return result
    if not isinstance(frame, pd.DataFrame):
        return frame.lazy() if is_of(result, "polars", "LazyFrame") else frame
    if isinstance(result, tuple):
        return frame, *result[1:]
    return pa.Table.from_pandas(frame) if isinstance(result, pa.Table) else frame


def merge_patterns(read: Mapping[ReadCall, Frame], method: Method) -> dict[ReadCall, Frame]:
    """The frames, with one in place of all that were read from the files of a source's pattern."""
    merged, groups = {**read}, dict[ReadCall, set[ReadCall]]()
    readings = [source.reading for source in method.sources.values() if source.reading]
    for reading in (reading for reading in readings if reading.is_pattern):
        for call in (call for call in read if is_file_of(reading, call.path)):
            pattern = Path(*call.path.parts[: -len(Path(reading.file).parts)], reading.file)
            groups.setdefault(call._replace(path=pattern), set()).add(call)
            if not any(is_file_of(other, call.path) for other in readings if not other.is_pattern):
                merged.pop(call, None)
    for whole, calls in groups.items():
        merged[whole] = concatenate([read[call] for call in sorted(calls, key=lambda call: str(call.path))])
    return merged


def calls_by_source(read: Mapping[ReadCall, Frame], method: Method) -> dict[str, ReadCall]:
    """Every call, under the name of the source that it reads, or else under that of its file."""
    calls: dict[str, ReadCall] = {}
    for name, source in method.sources.items():
        options = {*source.reading.options.items()} if source.reading else set()
        ranked = [
            (not is_own, len(options ^ {*call.options}), number, call)
            for number, (call, frame) in enumerate(read.items())
            if ((is_own := is_file_of(source.reading, call.path)) or source_name(call.path) == name)
            and source.columns.keys() <= {*names_in(frame), *index_columns(frame)}
            and call not in calls.values()
        ]
        if ranked:
            calls[name] = min(ranked)[-1]
    others = [call for call in read if call not in calls.values()]
    return calls | dict(zip(source_names([(call.path, "") for call in others], calls), others, strict=True))


def rehearse_reading(source: MethodSource, path: Path, frame: Frame) -> None:
    """Raises `MethodError` unless a handover of the file would sign what the script has read from it."""
    if source.reading is None:
        return
    ours, theirs = (
        from_frame(committable_part(own, source.columns))
        for own in (read_source(source.reading, path), frame)
    )
    for name in source.columns:
        if ours.select([name]).digest != theirs.select([name]).digest:
            raise MethodError(
                f"the script reads other values in column {quoted(name)} of {path.name} than the method.",
                why=f"{source.reading.sentence()}.",
                todo="Give the reader the path of an unchanged file, and options such as `skiprows`.",
            )


def _replacement(call: ReadCall, replacements: Mapping[ReadCall, Frame]) -> Frame | None:
    """Each file of a pattern gets its share of the rows."""
    if call in replacements:
        return _copy(replacements[call])
    for other, frame in replacements.items():
        is_alike = other[1:] == call[1:] and is_pattern(other.path)
        if is_alike and call.path in (files := [*matching_files(other.path).values()]):
            start, end = (len(frame) * (files.index(call.path) + step) // len(files) for step in (0, 1))
            share = _copy(frame[start:end])
            return share.reset_index(drop=True) if isinstance(share, pd.DataFrame) else share
    return None


def _copy(frame: Frame) -> Frame:
    return frame.copy(deep=True) if isinstance(frame, pd.DataFrame) else frame.clone()
