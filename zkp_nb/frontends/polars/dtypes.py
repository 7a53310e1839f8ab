"""The data types of polars, and casts between them."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import numpy as np

from zkp_nb.formats.plan.expressions import NULL, Unsupported
from zkp_nb.frontends.pandas import arithmetic as a
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas import times
from zkp_nb.frontends.pandas.cols import Col, computed
from zkp_nb.frontends.pandas.overflow import with_type
from zkp_nb.frontends.symbolic import CONTEXT
from zkp_nb.util.lazy_polars import pl
from zkp_nb.util.reasons import Reason


def _default_types() -> dict[str, Any]:
    return {
        "int": pl.Int64,
        "float": pl.Float64,
        "bool": pl.Boolean,
        "string": pl.String,
        "time": pl.Datetime("us"),
        "duration": pl.Duration("us"),
        "seconds": pl.Duration("us"),
    }


def resolved(dtype: Any) -> Any:
    """An instance of a data type, which may be given as its class or as a Python type."""
    return pl.Series(dtype=dtype).dtype


def kind_of(dtype: Any) -> c.Kind:
    """The kind of a `Col` of this type."""
    if dtype.is_numeric():
        return "int" if dtype.is_integer() else "float"
    if dtype in (pl.String, pl.Categorical, pl.Enum):
        return "string"
    if dtype in (pl.Date, pl.Datetime):
        return "time"
    return "bool" if dtype == pl.Boolean else "duration" if dtype == pl.Duration else "object"


def dtype_of(col: Col) -> Any:
    """The type that polars most likely gives a column."""
    if col.narrow_type and col.kind == "int":
        return pl.Series(np.empty(0, col.narrow_type)).dtype
    return (
        col.dtype if isinstance(col.dtype, pl.DataType) else resolved(_default_types().get(col.kind, pl.Null))
    )


def shown_dtype(col: Col) -> Any:
    """The type for the user's code."""
    c.note_type_use(col, is_asked=True)
    return dtype_of(col)


def typed(col: Col, dtype: Any) -> Col:
    """The same values, known to have this type."""
    categories = tuple(dtype.categories) if dtype == pl.Enum else None
    if c.is_general() and kind_of(dtype) == "time":
        col = replace(col, unit=getattr(dtype, "time_zone", None) or "")
    return with_type(
        replace(col, kind=kind_of(dtype), dtype=dtype, categories=categories, masked=True), dtype
    )


def cast(col: Col, dtype: Any, *, strict: bool = True) -> Col:
    """`cast`. An overflow raises or gives null, and then the column does not fit."""
    dtype = resolved(dtype)
    kind, was, given = kind_of(dtype), col.kind, col
    if col.expr == NULL:
        return typed(col, dtype)
    if kind in ("int", "float") and was in ("int", "float", "bool", "string"):
        if was == "string" and kind == "int" and (not strict or c.is_general()):
            digits = computed("regexp_full_match", "bool", col, "[-+]?[0-9]+")
            col = c.case([(digits, c.once(col))], c.constant(None))
        elif was == "string" and c.is_general():  # Unlike a plan, polars allows no blanks around a number.
            has_blank = computed("regexp_matches", "bool", col, r"[\s\v]")
            col = c.case([(has_blank, c.constant(None))], c.once(col))
        col = c.number(col)
        if c.may_be_float(given) and kind == "int":
            col = a.whole("trunc", col)
        elif dtype == pl.Float32:
            col = computed("to_float32", "float", col)
        elif dtype == pl.Decimal:
            col = a.rounded(col, dtype.scale)
    elif kind == "bool" and was in c.NUMERIC:
        col = col if was == "bool" else computed("!=", "bool", col, 0)
    elif kind == "string" and was == "bool":
        col = c.mapped(col, {True: "true", False: "false"})
    elif kind == "string" and was == "time":
        fraction = {"ms": "%3f", "ns": "%6f000"}.get(getattr(dtype_of(col), "time_unit", ""), "%6f")
        col = times.strftime(col, "%F" if dtype_of(col) == pl.Date else f"%F %T.{fraction}")
    elif kind == "string" and dtype_of(col) == pl.Decimal:
        col = computed("format_number", "string", col, dtype_of(col).scale, "")
    elif kind == "string" and was in ("string", "int", "float"):
        col = c.text(require_whole(col))
    elif kind == "time" and was in ("time", "string"):
        col = times.parse_times(col, "raise" if strict else "coerce", parser="polars")
        if dtype == pl.Date and times.has_local_clock(col):
            raise Unsupported(
                Reason("A cast of times in a zone to dates is not supported.", "Use `dt.date()`.")
            )
        if c.is_general() and dtype == pl.Datetime:
            if (dtype.time_zone or "UTC") != (col.unit or "UTC"):
                raise Unsupported(
                    "A cast that changes the time zone is not supported. Keep the column's zone."
                )
            col = times.in_resolution(col, dtype.time_unit)
        col = times.PROPERTIES["date"](col) if dtype == pl.Date and dtype_of(col) != pl.Date else col
    elif kind != was:
        raise Unsupported("This cast is not supported.")
    if c.is_general():
        if strict and was == "string" and kind in c.NUMERIC:
            col = c.require_parsed(given, col, None)
        col = _within_type(replace(col, whole_if=(), masked=True), dtype, strict=strict)
    return typed(col, dtype)


def _within_type(col: Col, dtype: pl.DataType, *, strict: bool) -> Col:
    """A value that the type lacks is an error, or else becomes null."""
    if isinstance(dtype, pl.Enum):
        fits = a.is_in(col, [*dtype.categories, None])
    elif dtype.is_integer() and dtype not in (pl.Int64, pl.Int128):
        limits = np.iinfo(str(dtype).lower())
        if (known := col.values()) is not None and all(limits.min <= value <= limits.max for value in known):
            return col
        within = [computed(">=", "bool", col, limits.min), computed("<=", "bool", col, limits.max)]
        fits = c.filled(c.logic("and", within), c.constant(True))
    else:
        return col
    return (
        c.require(fits, col, pl.exceptions.InvalidOperationError)
        if strict
        else c.case([(fits, col)], c.constant(None))
    )


def require_whole(value: Col, *others: Col) -> Col:
    """A value that is right only if it, or else these other columns, are integers on the real data too."""
    tests = {test: None for col in others or [value] if col.kind == "int" for test in col.whole_if}
    return c.require(c.logic("and", (Col(test, "bool", False) for test in tests)), value)


def in_type_of(col: Col, value: Any) -> Col:
    """A value that polars casts to the type of a column, which cuts a fraction for a column of integers."""
    given = c.constant(value)
    if not (c.is_general() and c.may_be_fraction(given) and col.kind in ("int", "float")):
        return given
    c.note_type_use(col, is_exact=True)
    return replace(a.whole("trunc", given), kind="int") if col.kind == "int" else given


def physical(col: Col) -> Col:
    """`to_physical`. A Categorical numbers its strings as they first occur."""
    if col.kind in c.NUMERIC:
        return col
    known = col.categories or (col.values() if col.kind == "string" and not c.is_general() else None)
    if known is None:
        raise Unsupported("`to_physical` is supported only for numbers and categories.")
    CONTEXT.get().computed |= col.categories is None
    return c.mapped(col, {each: at for at, each in enumerate(it for it in known if it is not None)})
