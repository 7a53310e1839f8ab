"""What a reader gives for a file that the script has written."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import replace
from functools import partial
from typing import Final

from pandas._libs.parsers import STR_NA_VALUES  # type: ignore[import-not-found]

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas import arithmetic, conditions, conversions, times
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.table import listed
from zkp_nb.frontends.symbolic import Unknown
from zkp_nb.stories.compiler.control_flow import heap
from zkp_nb.stories.compiler.file_access.layouts import Layout
from zkp_nb.stories.compiler.libraries.library_calls import in_library
from zkp_nb.stories.compiler.objects.values import Value, is_constant

_REWRITE: Final = "Go on with the frame itself, or use Parquet."
_NOT_TEXT: Final = r"(?i)\s*([-+]?([0-9.]*(e[-+]?[0-9]+)?|inf|infinity|nan)|true|false)\s*"
"""Matches at least the strings that pandas may read as numbers or flags."""


def read_back(reader: str, options: Mapping[str, Value], layout: Layout, table: Value) -> Value:
    """The table with the labels and the types that the reader would give it."""
    if isinstance(table, Unknown):
        return table
    if not options and re.search("parquet|feather|ipc", reader):
        if not reader.startswith("polars"):
            return heap.read(table).copy()
        from zkp_nb.frontends.polars.api import converted  # It imports polars.

        return converted(table)
    return in_library(f"`{reader}`", partial(_from_csv, reader, options, layout, table))


def _from_csv(reader: str, options: Mapping[str, Value], layout: Layout, table: DataFrame) -> Value:
    dialect = layout.options.model_dump(exclude_defaults=True, exclude={"lineterminator"})
    given = {"sep": ",", "encoding": "utf-8", **options}
    index, dates, _ = (given.pop(name, False) for name in ("index_col", "parse_dates", "low_memory"))
    if (
        (reader, layout.format, layout.library) != ("pandas.read_csv", "csv", "pandas")
        or layout.ignored
        or not is_constant(options)
        or given != {"sep": layout.options.sep, "encoding": layout.options.encoding}
        or dialect.keys() - given.keys()
        or dates is True
        or table.columns.nlevels > 1
    ):
        raise Unsupported(
            "The script reads back a file that it wrote, in a format that may change its values.",
            todo=_REWRITE,
        )
    fields = [*table.levels * layout.has_index, *zip(table.columns, table.cols, strict=True)]
    labels = [
        f"Unnamed: {place}" if name in (None, "") else str(name) for place, (name, _) in enumerate(fields)
    ]
    if len({*labels}) < len(labels):
        raise Unsupported("The script reads back a file whose columns have the same name.", todo=_REWRITE)

    def labels_of(keys: Value) -> list[str]:
        return (
            []
            if keys is False
            else [labels[key if isinstance(key, int) else labels.index(key)] for key in listed(keys)]
        )

    cols = [
        c.guarded(times.to_datetime, col)
        if label in labels_of(dates) and col.kind in ("string", "time")
        else c.guarded(_as_parsed, table, col, is_date=label in labels_of(dates))
        for label, (_, col) in zip(labels, fields, strict=True)
    ]
    frame = DataFrame(table.rows, None, labels, cols)
    if not (keys := labels_of(index)):
        return frame
    return frame.set_index(keys).rename_axis([None if key.startswith("Unnamed: ") else key for key in keys])


def _as_parsed(table: DataFrame, col: Col, *, is_date: bool) -> Col:
    if is_date or col.kind not in (*c.NUMERIC, "string", "mixed", "time", "period") or col.dtype == "float32":
        raise Unsupported(f"A column of this type cannot be read back from a CSV file. {_REWRITE}")
    col = c.number(col) if col.is_recoded else col
    if col.kind in c.NUMERIC:
        col = replace(col, masked=False, dtype=None, categories=None, domain=None)
        return c.require_present(col) if col.kind == "bool" else col
    text = c.once(replace(conversions.cast(col, "string"), masked=False, dtype=None))
    text = c.once(c.case([(arithmetic.is_in(text, STR_NA_VALUES), c.constant(None))], text))
    is_text = c.negated(c.computed("regexp_full_match", "bool", text, _NOT_TEXT))
    return conditions.require_count(table, is_text, ">", 0, text)
