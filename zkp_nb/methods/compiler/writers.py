"""Writers of tables. They note what a file would hold."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass
from functools import partial
from typing import Final

import pandas as pd

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas import arithmetic
from zkp_nb.frontends.pandas.construction import Transposed
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.scalars import Row
from zkp_nb.frontends.pandas.series import Series
from zkp_nb.frontends.polars.api import converted
from zkp_nb.frontends.symbolic import Symbolic, Unknown
from zkp_nb.methods.compiler import flow, heap, polars_values
from zkp_nb.methods.compiler.files import OpenFile, path_of, unknown_path
from zkp_nb.methods.compiler.library_calls import in_library
from zkp_nb.methods.compiler.session import current
from zkp_nb.methods.compiler.values import Foreign, Value, is_constant

_OUTPUTS: Final = re.compile(r"(to|write|sink)_(csv|parquet|feather|ipc)")
_OTHERS: Final = re.compile(
    r"(to|write)_(excel|json|latex|markdown|html|string|stata|pickle|hdf|sql|xml|clipboard)"
)
_FILE_ARGUMENTS: Final = ("path_or_buf", "path", "file", "buf", "excel_writer", "workbook")


def is_writer(name: str) -> bool:
    """Whether a method of a table with this name writes it."""
    return bool(_OUTPUTS.fullmatch(name) or _OTHERS.fullmatch(name))


def write(table: Value, writer: str, /, *args: Value, **options: Value) -> Value:
    """A call such as `table.to_csv`."""
    options = {**dict(zip(("file", "sep"), args, strict=False)), **options}
    file = next((options.pop(name) for name in _FILE_ARGUMENTS if name in options), None)
    if file is None or (isinstance(file, Foreign) and file.is_display and file.name in ("stdout", "stderr")):
        return Foreign(current().reason("The text of a table cannot be computed."), is_display=True)
    if not _OUTPUTS.fullmatch(writer):
        return current().assumptions.append(
            f"{current().location()} writes with `{writer}`, which gives no output."
        )
    return flow.distribute(partial(_store, options), table, file)


def _store(options: Mapping[str, Value], table: Value, file: Value) -> None:
    session, path = current(), path_of(file)
    mode = file.mode if isinstance(file, OpenFile) else options.get("mode", "w")
    if path is None:
        path, table = (
            session.script.folder / f"the file of line {session.location().line}",
            unknown_path(file),
        )
    elif not isinstance(mode, str) or "a" in mode or (isinstance(file, OpenFile) and path in session.written):
        table = session.unknown(
            "The table is appended to a file.", "Use `concat`, and write the result once."
        )
    session.write_locations[path] = session.location()
    session.written[path] = in_library(
        "Writing this value", partial(_as_written, table, options), is_text=True
    )


def _as_written(table: Value, options: Mapping[str, Value]) -> Value:
    if isinstance(table, Unknown):
        return table
    if not isinstance(table, Symbolic) or not is_constant(options):
        raise Unsupported("The table is not computed from the values of a source.")
    table = (
        table.T.T
        if isinstance(table, Transposed)
        else polars_values.as_written(table, options.get("float_precision"))
    )
    table = table.to_series() if isinstance(table, Row) else heap.read(table).copy()
    frame = table.to_frame() if isinstance(table, Series) else table
    if not isinstance(frame, DataFrame):
        return frame
    if options.get("columns") is not None:
        frame = frame[[*options["columns"]]]
    if pd.api.types.is_list_like(header := options.get("header")):
        frame = frame.set_axis(header, axis=1)
    if not options.get("index", True):
        frame = frame.renumbered()
    elif labels := options.get("index_label"):
        frame = frame.rename_axis(labels)
    if (float_format := options.get("float_format")) is None:
        return frame
    if not (fixed := re.fullmatch(r"%0?\.([0-9]+)f", str(float_format))):
        raise Unsupported(
            "This `float_format` is not supported.", todo="Use `round`, or a format such as `%.2f`."
        )
    return frame.each(lambda col: arithmetic.rounded(col, int(fixed[1])) if col.kind == "float" else col)


def read_back(reader: str, options: Mapping[str, Value], table: Value) -> Value:
    """What a reader gives for a file that the script has written."""
    if isinstance(table, Unknown):
        return table
    if options or not re.search("parquet|feather|ipc", reader):
        return current().unknown(
            "The script reads back a file that it wrote, which may change the types of its values.",
            "Go on with the frame itself, or use Parquet.",
        )
    return converted(table) if reader.startswith("polars") else heap.read(table).copy()


@dataclass(frozen=True)
class Accessor:
    """`table.zkp`. Only `publish` matters to a method."""

    table: Value

    def publish(self, path: Value, **_: Value) -> Foreign:
        """Writes the table."""
        write(self.table, "to_csv", path)
        return self.receipt

    def __getattr__(self, name: str) -> Foreign:
        if name.startswith("__"):
            raise AttributeError(name)
        return Foreign(current().reason("A method cannot use a proof as a value."), is_display=True)
