"""What a script gets from the readers of tables, and from workbooks and databases that it opens."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from functools import partial
from inspect import signature
from io import BytesIO, StringIO, TextIOWrapper
from pathlib import Path
from pkgutil import resolve_name
from typing import Final, Self

from zkp_nb.errors import TableError
from zkp_nb.formats.methods.table_calls import READERS
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.python.libraries import front_end, stand_in
from zkp_nb.frontends.symbolic import Source, Unknown
from zkp_nb.stories.compiler.control_flow import flow
from zkp_nb.stories.compiler.control_flow.iteration import require_fresh
from zkp_nb.stories.compiler.conventions.saved_rows import MAX_COLUMNS
from zkp_nb.stories.compiler.file_access.files import OpenFile, path_of, unknown_path
from zkp_nb.stories.compiler.file_access.public_advice import advice_for_constant
from zkp_nb.stories.compiler.file_access.reading_back import read_back
from zkp_nb.stories.compiler.libraries.library_calls import LibraryError, in_library
from zkp_nb.stories.compiler.libraries.unknown_code import derive
from zkp_nb.stories.compiler.objects.values import Value, is_constant, parts_of, unknowns_in
from zkp_nb.stories.compiler.session import current
from zkp_nb.table.exports import is_of
from zkp_nb.table.index import index_columns
from zkp_nb.table.recorded.libraries import sheet_names
from zkp_nb.table.recorded.options import table_options
from zkp_nb.table.sources.patterns import is_pattern
from zkp_nb.util.files import path_from

_NOT_LOCAL: Final = (
    "A source must be a local file, or a table of a database that is opened with `sqlite3.connect` and only read.",
    "Save the table as a file, and read that.",
)
_NO_TABLE: Final = (
    "No table can be taken from this pickle.",
    f"Read a frame of at most {MAX_COLUMNS} columns into a variable, or save it as Parquet.",
)


class _Handle:
    """An open file that has several tables."""

    def __init__(self, file: Value, engine: Value = None) -> None:
        self.file, self.engine = file, engine

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Nothing is really open."""

    def __getattr__(self, name: str) -> Value:
        if name.startswith("_"):
            raise AttributeError(name)
        # It may change the tables.
        self.file = current().unknown(
            f"`{name}` of a database or workbook is not supported.", "Only read its tables."
        )
        return self.file


class _Workbook(_Handle):
    """`pandas.ExcelFile`. If the script asks for the names of its sheets, the real one must have the same."""

    known_sheets: Value = None

    @property
    def sheet_names(self) -> Value:
        self.known_sheets = _sheet_names(self.file, self.engine)
        return self.known_sheets

    def parse(self, *args: Value, **options: Value) -> Value:
        return read_table("pandas.read_excel", self, *args, **options)


class _ArrowTable:
    """A table of pyarrow, which can only be turned into a frame."""

    def __init__(self, read: Callable[[], Value]) -> None:
        self._read = read

    def to_pandas(self, **options: Value) -> Value:
        return self.__getattr__(min(options)) if options else self._read()

    def __getattr__(self, name: str) -> Value:
        if name.startswith("_"):
            raise AttributeError(name)
        return current().unknown(
            f"`{name}` of pyarrow is not supported.", "Call `to_pandas()`, and use pandas."
        )


def _connect(database: Value, *args: Value, **options: Value) -> Value:
    is_plain = not args and options.keys() <= {"timeout", "check_same_thread"}
    return (
        _Handle(database) if is_plain else current().unknown(_NOT_LOCAL[0], "Give `connect` only the path.")
    )


FUNCTIONS: Final[dict[str, Callable[..., Value]]] = {
    "pandas.ExcelFile": lambda path_or_buffer, engine=None: _Workbook(path_or_buffer, engine),
    "sqlite3.connect": _connect,
}
"""Take the place of these members of modules."""


def read_table(reader: str, /, *args: Value, **options: Value) -> Value:
    """A call such as `pandas.read_csv`."""
    try:
        names = [*signature(resolve_name(reader)).parameters]
    except ImportError as error:
        return current().unknown(f"`{error.name}` is not installed.", "Install it with pip.")
    options = {**dict(zip(names, args, strict=False)), **options}
    file = options.pop(names[0], None)
    if reader in ("pandas.read_sql", "pandas.read_sql_query") and isinstance(options.get("con"), _Handle):
        reader, options["sql"], file = "pandas.read_sql", file, options.pop("con").file
    elif any(word in reader for word in ("sql", "database", "clipboard", "html")):
        return current().unknown(*_NOT_LOCAL)
    if isinstance(file, _Workbook):
        file, options = file.file, {"engine": file.engine, "all_sheets": file.known_sheets, **options}
    read = partial(flow.distribute, partial(_read, reader), file, options)
    if reader.startswith("pyreadstat"):
        return read(), current().unknown(
            "The value comes from a file's metadata.",
            "Use `apply_value_formats=True`, or write it in the script.",
        )
    return (
        _ArrowTable(read) if reader.startswith("pyarrow") and not reader.endswith("read_feather") else read()
    )


def concatenate_listing(args: Sequence[Value], options: Mapping[str, Value]) -> Value:
    """The single source that `concat` gives for the unchanged frames of all files of a listing; otherwise None."""
    files, usual = current().files, {"axis": 0, "sort": False, "how": "vertical"}
    others = {name: value for name, value in options.items() if name != "ignore_index"}
    if len(args) != 1 or not isinstance(args[0], list | tuple) or not is_constant(options):
        return None
    if not (args[0] and all(map(_is_untouched, args[0])) and others.items() <= usual.items()):
        return None

    def concatenate() -> Value:
        source = files.pattern_source([files.untouched[id(frame)][2] for frame in args[0]])
        if source is None:
            return None
        is_numbered = options.get("ignore_index") or is_of(source.header, "polars", "DataFrame")
        return _watched(source, stand_in(source if is_numbered else replace(source, numbered=False)))

    return in_library("`concat`", concatenate)


def _watched(source: Source, frame: Value) -> Value:
    current().headers.add_source(source.table, frame)
    return frame


def _fields_of(frame: Value) -> dict[str, object]:
    return {name: [*value] if isinstance(value, list) else value for name, value in vars(frame).items()}


def _is_untouched(frame: Value) -> bool:
    if id(frame) not in current().files.untouched:
        return False
    before, now = (
        {name: [*map(id, value)] if isinstance(value, list) else id(value) for name, value in fields.items()}
        for fields in (current().files.untouched[id(frame)][1], vars(frame))
    )
    return before == now


def _sheet_names(file: Value, engine: Value) -> Value:
    path = path_of(file)
    return in_library("This workbook", partial(sheet_names, path, engine)) if path else unknown_path(file)


def _read(reader: str, file: Value, options: dict[str, Value]) -> Value:
    session, path = current(), path_of(file)
    if (
        path
        and session.script.is_public(path)
        and path not in session.disk.changed_files | session.disk.written.keys()
    ):
        return _read_public(reader, path, file, options)
    if isinstance(file, StringIO | BytesIO) and READERS.fullmatch(reader) and is_constant(options):
        require_fresh(file)
        return in_library(f"`{reader}`", partial(_constant_table, reader, file, options))
    if isinstance(file, str) and "://" in file:
        return session.unknown(*_NOT_LOCAL)
    if path is None:
        if advice := advice_for_constant(file):
            return session.unknown("The data decide which file is read.", advice, code="needs-public-file")
        if isinstance(file, Unknown) and session.script.mode.allows_unproven:
            return derive([file], parses_text=True)
        return unknown_path(file)
    if isinstance(file, OpenFile) and file.encoding:
        options = {"encoding": file.encoding, **options}
    infers_gzip = path.suffix == ".gz" and reader != "pandas.read_fwf"
    if isinstance(file, OpenFile) and file.is_gzip and not infers_gzip:
        options = {**options, "compression": "gzip"}
    if path in session.disk.written:
        return flow.distribute(
            partial(read_back, reader, options, session.disk.layouts[path]),
            flow.present(session.disk.written[path], FileNotFoundError),
        )
    if not path.exists() and not (is_pattern(path) and reader.startswith("polars")):
        session.disk.tested_files.setdefault(path, session.location())
        if (handler := flow.handler_of(FileNotFoundError)) and not issubclass(Exception, handler.catches):
            raise FileNotFoundError(path.name)
        name = path_from(session.script.folder, path)
        return session.unknown(
            f"{name} does not exist.", "Put dummy data with the same columns there.", code="missing-file"
        )
    session.files.opened.add(path)
    is_own_pickle = reader == "pandas.read_pickle" and session.cutter and is_constant(options)
    if is_own_pickle and path not in session.disk.changed_files:
        table = session.unknown(*_NO_TABLE)
        table.pickle = path
        return table
    sheets = options.get("sheet_name", 0) if reader == "pandas.read_excel" else 0
    if sheets is None:
        options = {**options, "all_sheets": (sheets := _sheet_names(path, options.get("engine")))}
    if isinstance(sheets, list) and is_constant(sheets):
        return {sheet: _read(reader, path, {**options, "sheet_name": sheet}) for sheet in sheets}
    return in_library(f"`{reader}`", partial(_stand_in_for, reader, path, {**options}))


def _read_public(reader: str, path: Path, file: object, options: Mapping[str, Value]) -> Value:
    """pandas gives the real frame; see `constant_tables`."""
    current().files.opened.add(path)
    if not (READERS.fullmatch(reader) and is_constant(options)):
        cause = f"The public file {path.name} cannot be read in this way."
        if advice := advice_for_constant(options):
            return current().unknown(cause, advice, code="needs-public-file")
        return current().unknown(cause, "Use `read_csv` with constant options.")
    is_open_file = isinstance(file, TextIOWrapper | BytesIO)
    if is_open_file:
        require_fresh(file)
    origin = file if is_open_file else path
    if reader.startswith("pandas"):
        return resolve_name(reader)(origin, **options)
    return in_library(f"`{reader}`", partial(_constant_table, reader, origin, options))


def _constant_table(reader: str, text: object, options: Mapping[str, Value]) -> Value:
    """A table in the script's own text is part of the method, and no source."""
    frame = resolve_name(reader)(text, **options)
    if reader.startswith("polars"):
        table = front_end("polars").DataFrame(frame.lazy().collect().to_dict(as_series=False))
        table = table.lazy() if is_of(frame, "polars", "LazyFrame") else table
        current().links.shadows[id(table)] = table, frame
        return table
    labels = index_columns(frame)
    cells = frame.reset_index(drop=not labels)
    table = front_end("pandas").DataFrame(cells.to_dict("list"))
    if categories := {name: type_ for name, type_ in cells.dtypes.items() if type_ == "category"}:
        table = table.astype(categories)
    return table.set_index(labels) if labels else table


def _stand_in_for(reader: str, path: Path, options: dict[str, Value]) -> Value:
    if not is_constant(options):
        cause = "The data decide how this file is read."
        if advice := advice_for_constant(options, path):
            raise Unsupported(current().reason(cause, advice, code="needs-public-file"))
        if unknowns := unknowns_in(options):
            raise Unsupported(current().joint_reason(unknowns))
        raise Unsupported(cause, todo="Write the reader's options in the script.")
    files = current().files
    if "sql" in options:
        options |= table_options(options.pop("sql"))
    if callable(is_used := options.get("usecols")):
        # The function could also accept columns that only the real file has, so the handover must see them all.
        if any(
            type(part) is int for part in parts_of([options.get("index_col"), options.get("parse_dates")])
        ):
            raise Unsupported(
                "A function chooses the columns, and another option refers to one by its number.",
                todo="List the names in `usecols`.",
            )
        del options["usecols"]
    try:
        source = files.source_for(reader, path, options)
    except TableError as error:
        if not (isinstance(error.__context__, UnicodeDecodeError) and flow.handler_of(UnicodeDecodeError)):
            raise
        current().notes.assumptions.append(
            f"{current().location()} tries several encodings for {path.name}. "
            "The method takes the one that reads the dummy file, so the real file must have the same."
        )
        raise LibraryError(UnicodeDecodeError(error.__context__.encoding, b"", 0, 0, path.name)) from None
    if callable(is_used):
        return _watched(source, stand_in(source).column([*filter(is_used, source.header.columns)]))
    frame = _watched(source, stand_in(source))
    if any(type(part) is int for part in parts_of([options.get("index_col")])):
        current().headers.see(frame)  # In another order, another column would label the rows.
    files.untouched[id(frame)] = frame, _fields_of(frame), source.table
    return frame
