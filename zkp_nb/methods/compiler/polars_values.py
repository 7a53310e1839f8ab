"""Lets branches and loops treat the stand-ins of polars as those of pandas."""

from __future__ import annotations

from zkp_nb.frontends.polars.series import Series
from zkp_nb.frontends.polars.table import Table
from zkp_nb.methods.compiler.values import Value


def as_pandas(value: Value) -> Value:
    """A frame or series of polars as a frame of pandas; anything else unchanged."""
    return Table.as_pandas(value) if isinstance(value, Table) else value


def like(original: Value, frame: Value) -> Value:
    """Undoes `as_pandas` for a frame that was computed from the original."""
    if not isinstance(original, Table):
        return frame
    return original.made(frame.rows, zip(frame.columns, frame.cols, strict=True))


def as_iterable(value: Value) -> Value:
    """A series of polars as one of pandas; anything else unchanged."""
    return as_pandas(value)[value.name] if isinstance(value, Series) else value
