"""Captures the tables in a method's workbooks, JSON, LaTeX and Markdown files, and in its variables."""

from __future__ import annotations

import builtins
import io
import json
import os
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager, suppress
from functools import reduce, wraps
from operator import getitem
from pathlib import Path
from typing import IO, Any
from unittest.mock import patch
from weakref import WeakSet

import pandas as pd

from zkp_nb.formats.methods.files import FileTable, OutputFile
from zkp_nb.formats.methods.table_calls import TABLE_FORMATS
from zkp_nb.stories.compiler.conventions.variables import model_table
from zkp_nb.stories.compiler.conventions.write_options import FILE_ARGUMENTS
from zkp_nb.stories.methods.running.written import frame_as_written
from zkp_nb.table.recorded.libraries import Frame
from zkp_nb.util.lazy_polars import pl


class Reports:
    """Such a file may be written in several steps, so its tables are known only at the end of a run.

    Args:
        path_of: the path under which a file is noted.
    """

    def __init__(self, files: Sequence[OutputFile], path_of: Callable[[object], Path | None]) -> None:
        self.files = report_files(files)
        self._path_of = path_of
        self._sheets: dict[Path, dict[object, Frame]] = {}
        self._texts: dict[str, Frame] = {}
        self._open_files = WeakSet[IO[Any]]()

    @contextmanager
    def installed(self) -> Iterator[None]:
        """Notes the files that are opened for writing."""
        function = io.open

        @wraps(function)
        def open_file(file: Any, mode: str = "r", *args: Any, **options: Any) -> IO[Any]:
            opened = function(file, mode, *args, **options)
            if "r" not in mode and (path := self._path_of(file)):
                self._sheets[path] = {}
                self._open_files.add(opened)
            return opened

        with ExitStack() as patches:
            for owner in (builtins, io) if self.files else ():
                patches.enter_context(patch.object(owner, "open", open_file))
            yield

    def write(self, writer: str, arguments: dict[str, object], call: Callable[[], object]) -> object:
        """Makes a call such as `to_excel`."""
        result = call()
        file = next((arguments[name] for name in FILE_ARGUMENTS if name in arguments), None)
        if isinstance(file, pd.ExcelWriter):
            file = vars(file)["_handles"].handle
        frame = frame_as_written(writer, Path(), arguments)
        if isinstance(result, str):
            self._texts[result.strip()] = frame
        elif path := self._path_of(file):
            sheet = arguments.get("sheet_name") or arguments.get("worksheet") or "Sheet1"
            self._sheets.setdefault(path, {})[sheet if writer.endswith("excel") else None] = frame
        return result

    def rename(self, before: Path, after: Path) -> None:
        """Follows a file or a folder."""
        for path in [path for path in self._sheets if path.is_relative_to(before)]:
            self._sheets[after / path.relative_to(before)] = self._sheets.pop(path)

    def tables(self) -> Iterator[tuple[Path, Frame]]:
        """By `OutputFile.table_paths`. A table is missing if its file does not have the recorded shape."""
        for opened in self._open_files:
            with suppress(ValueError, OSError):
                opened.flush()
        for path, sheets in self._sheets.items():
            for file in (file for file in self.files if file.name == path.name):
                # The method's version of the file may replace it, which must not lose a sheet.
                for table in file.tables if sheets.keys() <= {it.sheet for it in file.tables} else ():
                    with suppress(OSError, ValueError, LookupError, TypeError, AttributeError):
                        frame = sheets[table.sheet] if sheets else self._frame_in_text(path, table)
                        yield file.table_paths(path)[table.output], frame

    def _frame_in_text(self, path: Path, table: FileTable) -> Frame:
        try:
            text = path.read_text(table.options.encoding)
        except UnicodeError:
            text = path.read_text("locale")
        if not table.places:
            return self._texts[text.strip()]
        return frame_as_written("to_csv", path, {"self": _frame_in_document(json.loads(text), table)})


def report_files(files: Sequence[OutputFile]) -> list[OutputFile]:
    """The files that `Reports` captures."""
    return [file for file in files if file.format not in (*TABLE_FORMATS, "text")]


def write_variables(files: Sequence[OutputFile], variables: Mapping[str, object], folder: Path) -> None:
    """Writes the variables that are outputs, as if the script had."""
    for file in files:
        if (name := file.tables[0].variable) and name in variables:
            frame, path = _frame_of_variable(name, variables[name]), folder / file.path
            os.makedirs(path.parent, exist_ok=True)
            if isinstance(frame, pl.DataFrame):
                frame.write_csv(path)
            else:
                frame.to_csv(path, index=bool(file.tables[0].index))


def _frame_of_variable(name: str, value: object) -> Frame:
    match value:
        case pd.DataFrame() | pl.DataFrame():
            return value
        case pl.LazyFrame():
            return value.collect()
        case pl.Series():
            return value.to_frame()
        case pd.Series():
            return value.to_frame(name)
    return pd.DataFrame(model_table(value) if hasattr(value, "conf_int") else {name: [value]})


def _frame_in_document(document: Any, table: FileTable) -> pd.DataFrame:
    values = {
        ".".join(map(str, place)) or "value": reduce(getitem, place, document) for place in table.places
    }
    if (orient := table.options.orient) == "columns":
        return pd.DataFrame([values])
    (items,), index = values.values(), None
    if table.index:
        keys = [json.loads(key) if "key" in table.numbers else None if key == "NaN" else key for key in items]
        items, index = [*items.values()], pd.Index(keys, name="key")
    return pd.DataFrame({"value": items} if orient in ("series", "list") else items, index=index)
