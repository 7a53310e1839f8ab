"""Writers of tables. They note what a file would hold."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, replace
from functools import partial

import pandas as pd

from zkp_nb.formats.methods.files import Format
from zkp_nb.formats.methods.table_calls import FORMATS, TABLE_FORMATS, WRITERS
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas import arithmetic
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.construction import Transposed
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.scalars import Row
from zkp_nb.frontends.pandas.series import Series
from zkp_nb.frontends.symbolic import Symbolic, Unknown
from zkp_nb.stories.compiler.control_flow import flow, heap
from zkp_nb.stories.compiler.conventions.write_options import (
    FILE_ARGUMENTS,
    fixed_point,
    json_arguments,
    recorded_options,
)
from zkp_nb.stories.compiler.file_access.files import TableText, path_of, store
from zkp_nb.stories.compiler.file_access.layouts import Layout
from zkp_nb.stories.compiler.libraries.library_calls import in_library
from zkp_nb.stories.compiler.objects import polars_values
from zkp_nb.stories.compiler.objects.values import Choice, Foreign, Value, is_constant
from zkp_nb.stories.compiler.session import current


def is_writer(name: str) -> bool:
    """Whether a method of a table with this name writes it."""
    return name in WRITERS


def write(table: Value, writer: str, /, *args: Value, **options: Value) -> Value:
    """A call such as `table.to_csv`."""
    session, format_ = current(), FORMATS.get(writer.partition("_")[2])
    second = {"excel": "sheet_name", "json": "orient"}.get(format_ or "", "sep")
    options = {**dict(zip(("file", second), args, strict=False)), **options}
    for name, option in options.items():
        if isinstance(option, Choice):
            return flow.for_option(option, lambda own: write(table, writer, **options | {name: own}), table)  # noqa: B023
    file = next((options.pop(name) for name in FILE_ARGUMENTS if name in options), None)
    if file is None and format_ and format_ not in TABLE_FORMATS:
        return TableText([_laid_out(writer, options, table)])
    if file is None or (isinstance(file, Foreign) and file.is_display and file.name in ("stdout", "stderr")):
        text = Foreign(session.reason("The text of a table cannot be computed."), is_display=True)
        text.is_text = True
        return text
    if format_ is None or writer == "sink_ndjson":
        return session.notes.assumptions.append(
            f"{session.location()} writes with `{writer}`, which gives no output."
        )
    return store(file, *_laid_out(writer, options, table), options.get("mode", "w"))


def _laid_out(writer: str, arguments: Mapping[str, Value], table: Value) -> tuple[Layout, Value]:
    format_, is_pandas = FORMATS[writer.partition("_")[2]], writer.startswith("to_")
    layout = Layout(format_, "pandas" if is_pandas else "polars")
    if format_ == "json" and is_constant(arguments):
        arguments = json_arguments(writer, arguments, is_series=isinstance(table, Series | Row))
    frame = in_library("Writing this value", partial(as_written, table, arguments), is_text=True)
    if format_ == "excel":
        sheet = arguments.get("sheet_name", arguments.get("worksheet", "Sheet1"))
        layout = replace(layout, part=(sheet if isinstance(sheet, str) else "Sheet1",))
    if isinstance(frame, Unknown) or format_ in ("parquet", "arrow"):
        return layout, frame
    options, ignored = recorded_options(arguments)
    has_index = is_pandas and bool(arguments.get("index", True))
    layout = replace(layout, options=options, ignored=tuple(ignored), has_index=has_index)
    return replace(layout, is_renumbered=has_index and loses_index(frame)), frame


def loses_index(frame: Value) -> bool:
    """Whether its index is not committed, and may be other than 0, 1, 2, ..."""
    if not isinstance(frame, DataFrame) or [(it.name, it.col.kind) for it in frame.levels] != [(None, "int")]:
        return False
    return frame.levels[0].col.expr != c.guarded(frame.places).expr


def as_written(table: Value, options: Mapping[str, Value]) -> Value:
    """The frame with the columns, the names and the digits that the options of a writer choose."""
    if isinstance(table, Unknown):
        return table
    if not isinstance(table, Symbolic):
        raise Unsupported("The table is not computed from the values of a source.")
    if not is_constant(options):
        raise Unsupported(
            "An option of the writer, or the name of a sheet, is not a constant.",
            todo="Write one table, with the key as a column.",
        )
    table = table.T.T if isinstance(table, Transposed) else polars_values.as_written(table)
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
    try:
        _, digits = fixed_point(options)
    except ValueError:
        raise Unsupported(
            "This `float_format` is not supported.", todo="Use `round`, or a format such as `%.2f`."
        ) from None
    if digits is None:
        return frame
    # A column that is whole only in the dummy data has floats in other data.
    return frame.each(
        lambda col: arithmetic.rounded(col, digits) if col.kind == "float" or col.whole_if else col
    )


@dataclass(frozen=True)
class Accessor:
    """`table.zkp`. Only `publish` matters to a method."""

    table: Value

    def publish(self, path: Value, **_: Value) -> Foreign:
        """Writes the table."""
        format_: Format = "parquet" if str(path_of(path)).lower().endswith(".parquet") else "csv"
        flow.distribute(
            lambda table, file: store(file, Layout(format_), _laid_out("to_csv", {}, table)[1]),
            self.table,
            path,
        )
        return self.receipt

    def __getattr__(self, name: str) -> Foreign:
        if name.startswith("__"):
            raise AttributeError(name)
        return Foreign(current().reason("A method cannot use a proof as a value."), is_display=True)
