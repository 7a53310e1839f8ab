"""Readers of tables. Of a dummy file, the script gets the names and types of the columns."""

from __future__ import annotations

import inspect
import os
from collections.abc import Mapping
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from pkgutil import resolve_name
from typing import Final

import pandas as pd
import polars as pl
from pandas._libs.parsers import STR_NA_VALUES  # type: ignore[import-not-found]

from zkp_nb.formats.methods.document import type_family
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Literal, Unsupported
from zkp_nb.frontends.python.libraries import stand_in
from zkp_nb.frontends.relations.rows import Rows
from zkp_nb.frontends.symbolic import Source
from zkp_nb.methods.checking.evaluation import bind_frames
from zkp_nb.methods.compilation import SourceFile
from zkp_nb.methods.compiler import flow
from zkp_nb.methods.compiler.files import OpenFile, path_of, unknown_path
from zkp_nb.methods.compiler.library_calls import in_library
from zkp_nb.methods.compiler.session import current
from zkp_nb.methods.compiler.values import Value, is_constant, unknowns_in
from zkp_nb.methods.compiler.writers import read_back
from zkp_nb.methods.running.written import Frame
from zkp_nb.methods.script import source_name
from zkp_nb.proving.planner.sources import Layout, general_source
from zkp_nb.proving.statements.plans.distinct import distinct_values
from zkp_nb.table import from_frame

_CHANGE_VALUES: Final = frozenset(
    """na_values null_values converters true_values false_values nrows n_rows skipfooter comment comment_prefix
    filters chunksize iterator date_parser ignore_errors row_index_name""".split()  # noqa: SIM905
)


@dataclass(frozen=True, eq=False)
class _Dummy:
    file: SourceFile
    frame: Frame
    source: Source


class DummyFiles:
    """The tables that a script has read, by their names as sources. All runs of a compilation share them."""

    def __init__(self) -> None:
        self._tables: dict[str, _Dummy] = {}
        self._values: dict[op.Project, list[Literal]] = {}

    @property
    def files(self) -> dict[str, SourceFile]:
        """How each was read."""
        return {name: dummy.file for name, dummy in self._tables.items()}

    @property
    def schemas(self) -> op.Schemas:
        """The names of their columns."""
        return {name: dummy.source.names for name, dummy in self._tables.items()}

    def any_rows(self) -> Rows:
        """Those of the first source. A plan needs a table even to make rows of constants."""
        for dummy in self._tables.values():
            return Rows.scan(dummy.source)
        raise Unsupported("The values come from no table.", todo="Read a source first.")

    def distinct_values(self, plan: op.Project) -> list[Literal]:
        """The values of a plan's only column on the dummy data."""
        if plan not in self._values:
            frames = {name: self._tables[name].frame for name in op.tables_of(plan)}
            self._values[plan] = distinct_values(plan, bind_frames(frames))
        return self._values[plan]

    def source_for(self, reader: str, path: Path, options: Mapping[str, Value]) -> Source:
        """Reads a file. Each way to read it is a source of its own."""
        same_file = [dummy for dummy in self._tables.values() if dummy.file.path == path]
        for dummy in same_file:
            if (dummy.file.reader, repr(dummy.file.options)) == (reader, repr(options)):
                return dummy.source
        frame = _read_frame(reader, path, options)
        name = source_name(path, self._tables)
        source = general_source(name, from_frame(frame), Layout.of(frame))
        columns = {column: type_family(kind) for column, kind in source.kinds.items()}
        self._tables[name] = _Dummy(SourceFile(path, reader, options, columns), frame, source)
        return source


def _read_frame(reader: str, path: Path, options: Mapping[str, Value]) -> Frame:
    try:
        frame = resolve_name(reader)(path, **options)
        frame = frame.collect() if isinstance(frame, pl.LazyFrame) else frame
    except Exception as error:  # noqa: BLE001 - each reader has errors of its own
        raise Unsupported(
            f"{path.name} cannot be read ({type(error).__name__}).",
            todo="Run the script in plain Python to see why.",
        ) from None
    if not isinstance(frame, pd.DataFrame | pl.DataFrame):
        raise Unsupported(
            f"`{reader}` gives no single table here.", todo="Read each table with a call of its own."
        )
    return frame


def read_table(reader: str, /, *args: Value, **options: Value) -> Value:
    """A call such as `pandas.read_csv`."""
    names = [*inspect.signature(resolve_name(reader)).parameters]
    options = {**dict(zip(names, args, strict=False)), **options}
    return flow.distribute(partial(_read, reader), options.pop(names[0], None), options)


def _read(reader: str, file: Value, options: dict[str, Value]) -> Value:
    session, path = current(), path_of(file)
    if any(word in reader for word in ("sql", "database", "clipboard", "html")) or (
        isinstance(file, str) and "://" in file
    ):
        return session.unknown("A source must be a local file.", "Save the table as a file, and read that.")
    if path is None:
        return unknown_path(file)
    if isinstance(file, OpenFile) and file.encoding:
        options = {"encoding": file.encoding, **options}
    if path in session.written:
        return flow.distribute(
            partial(read_back, reader, options), flow.present(session.written[path], FileNotFoundError)
        )
    if not path.exists() and "*" not in path.name:
        session.tested_files.setdefault(path, session.location())
        if (handler := flow.handler_of(FileNotFoundError)) and not issubclass(Exception, handler.catches):
            raise FileNotFoundError(path.name)
        name = os.path.relpath(path, session.script.folder)
        return session.unknown(f"{name} does not exist.", "Put dummy data with the same columns there.")
    return in_library(f"`{reader}`", partial(_stand_in_for, reader, path, options))


def _is_default(name: str, options: Mapping[str, Value]) -> bool:
    value = options[name]
    if (
        name == "na_values"
        and isinstance(value, str | list | tuple | set)
        and options.get("keep_default_na", True)
    ):
        return bool(STR_NA_VALUES.issuperset([value] if isinstance(value, str) else value))
    return value is None


def _stand_in_for(reader: str, path: Path, options: Mapping[str, Value]) -> Value:
    if not is_constant(options):
        unknowns = unknowns_in(options)
        raise Unsupported(
            current().joint_reason(unknowns) if unknowns else "The data decide how this file is read."
        )
    if changing := sorted(name for name in options.keys() & _CHANGE_VALUES if not _is_default(name, options)):
        raise Unsupported(
            f"`{changing[0]}` changes the values that are read, which a method cannot state.",
            todo="Read the file without it, and then use `replace`, `head` or a filter.",
        )
    return stand_in(current().files.source_for(reader, path, options))
