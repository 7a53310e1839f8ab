"""Lets branches and loops treat the stand-ins of polars as those of pandas."""

from __future__ import annotations

from dataclasses import replace
from typing import Final

from zkp_nb.frontends.polars.series import Series
from zkp_nb.frontends.polars.table import Table
from zkp_nb.stories.compiler.objects.values import Bound, Value

_PACKAGE: Final = Table.__module__.rpartition(".")[0]


def is_polars(value: Value) -> bool:
    """Whether it is a stand-in of polars, or one of its functions or methods."""
    value = value.owner if isinstance(value, Bound) else value
    binding = getattr(value, "__dict__", {}).get("binding")
    return type(value).__module__.startswith(_PACKAGE) or getattr(binding, "owners", "") == "polars:"


def as_pandas(value: Value) -> Value:
    """A frame or series of polars as a frame of pandas; anything else unchanged."""
    return Table.as_pandas(value) if isinstance(value, Table) else value


def like(original: Value, frame: Value) -> Value:
    """Undoes `as_pandas` for a frame that was computed from the original."""
    if not isinstance(original, Table):
        return frame
    types = {(name, col.kind): col.dtype for name, col in original.cols.items()}
    pairs = zip(frame.columns, frame.cols, strict=True)
    return original.made(
        frame.rows, {name: replace(col, dtype=types.get((name, col.kind))) for name, col in pairs}
    )


def as_iterable(value: Value) -> Value:
    """A series of polars as a list; anything else unchanged."""
    return value.to_list() if isinstance(value, Series) else value


def as_written(value: Value) -> Value:
    """As `as_pandas`, with the values that a file gets."""
    return Table.to_pandas(value) if isinstance(value, Table) else value
