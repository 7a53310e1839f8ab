"""The scalar functions of plans, apart from their circuits. docs/extending.md shows how to add one."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import KW_ONLY, dataclass
from enum import IntEnum
from typing import Final, Literal


class Level(IntEnum):
    """How tightly an SQL expression binds."""

    OR = 0
    AND = 1
    NOT = 2
    COMPARISON = 3
    SUM = 4
    PRODUCT = 5
    SIGN = 6
    ATOM = 7


@dataclass(frozen=True)
class Function:
    """A scalar function.

    Attributes:
        arity: its number of arguments; None if that varies.
        result: the type that DuckDB gives its result; None if that follows from the arguments.
        sql: its name in DuckDB. With a fixed arity and `in_queries`, queries may call it by that name.
        template: how it is printed if not as a call. A field may name the `Level` that its argument must have. Each
            argument occurs once, or the text could grow exponentially.
        level: that of the template.
        numpy: the numpy function that computes it in floating point.
        discrete: its result is a truth value or a whole number of steps, which a rounding error can change.
        keeps_null: a null argument gives null. Otherwise `verify --query` refuses arguments that may be null only in
            the plan.
        unifies: DuckDB casts its arguments to one type.
        settings: the arguments that choose what it does, such as a pattern. The disclosure gate may publish them.
    """

    arity: int | None
    result: Literal["bool", "int", "float64", "text", "date", "timestamp"] | None = None
    _: KW_ONLY
    sql: str = ""
    in_queries: bool = True
    template: str = ""
    level: Level = Level.ATOM
    numpy: str = ""
    discrete: bool = False
    keeps_null: bool = False
    unifies: bool = False
    settings: slice | None = None


def _comparison(operator: str, numpy: str) -> Function:
    return Function(
        2, "bool", template=f"{{:SUM}} {operator} {{:SUM}}", level=Level.COMPARISON, numpy=numpy, discrete=True,
        keeps_null=True, unifies=True,
    )  # fmt: skip


_AFTER_FIRST: Final = slice(1, None)

FUNCTIONS: Final[Mapping[str, Function]] = {
    # Logic and choice
    "and": Function(None, "bool"),
    "or": Function(None, "bool"),
    "not": Function(1, "bool", template="NOT {:ATOM}", level=Level.NOT, keeps_null=True),
    "is_null": Function(1, "bool", template="{:SUM} IS NULL", level=Level.COMPARISON),
    "case": Function(None, unifies=True),
    "checked": Function(2, template="CASE WHEN {} THEN {} ELSE error('failed check') END"),
    "map": Function(None, "text"),
    **{name: Function(None, sql=name, unifies=True) for name in ("coalesce", "least", "greatest")},
    # Comparisons
    "=": _comparison("=", "equal"),
    "!=": _comparison("!=", "not_equal"),
    "<": _comparison("<", "less"),
    "<=": _comparison("<=", "less_equal"),
    ">": _comparison(">", "greater"),
    ">=": _comparison(">=", "greater_equal"),
    "in": Function(None, "bool", unifies=True),
    "not_distinct": Function(
        2, "bool", template="{:SUM} IS NOT DISTINCT FROM {:SUM}", level=Level.COMPARISON, unifies=True
    ),
    # Arithmetic
    "+": Function(2, template="{:SUM} + {:PRODUCT}", level=Level.SUM, numpy="add", keeps_null=True),
    "-": Function(2, template="{:SUM} - {:PRODUCT}", level=Level.SUM, numpy="subtract", keeps_null=True),
    "*": Function(2, template="{:PRODUCT} * {:SIGN}", level=Level.PRODUCT, numpy="multiply", keeps_null=True),
    "/": Function(2, "float64", template="{:PRODUCT} / {:SIGN}", level=Level.PRODUCT, numpy="divide", keeps_null=True),
    "%": Function(2, template="{:PRODUCT} % {:SIGN}", level=Level.PRODUCT, numpy="fmod", keeps_null=True),
    "neg": Function(1, template="-{:ATOM}", level=Level.SIGN, numpy="negative", keeps_null=True),
    "abs": Function(1, sql="abs", numpy="abs", keeps_null=True),
    "sign": Function(1, "int", sql="sign", numpy="sign", discrete=True, keeps_null=True),
    **{name: Function(1, sql=name, numpy=name, discrete=True, keeps_null=True) for name in ("floor", "ceil", "trunc")},
    "round": Function(2, sql="round", discrete=True, keeps_null=True, settings=_AFTER_FIRST),
    "round_even": Function(2, sql="round_even", discrete=True, keeps_null=True, settings=_AFTER_FIRST),
    "floor_div": Function(2, "int", sql="fdiv", numpy="floor_divide", discrete=True),
    "floor_mod": Function(2, sql="fmod", numpy="mod"),
    "quantize_div": Function(4, discrete=True, keeps_null=True, settings=slice(2, None)),
    "quantize_sqrt": Function(3, discrete=True, keeps_null=True, settings=_AFTER_FIRST),
    "float_units": Function(3, discrete=True, keeps_null=True, settings=_AFTER_FIRST),
    "crc32": Function(1, "int", template="crc32({})", discrete=True, keeps_null=True),
    # Real functions
    "within_error": Function(2, "float64", keeps_null=True, settings=_AFTER_FIRST),
    "sqrt": Function(1, "float64", sql="sqrt", numpy="sqrt", keeps_null=True),
    "ln": Function(1, "float64", sql="ln", numpy="log", keeps_null=True),
    "log2": Function(1, "float64", sql="log2", numpy="log2", keeps_null=True),
    "log10": Function(1, "float64", sql="log10", numpy="log10", keeps_null=True),
    "log1p": Function(1, "float64", template="ln(1 + {:PRODUCT})", numpy="log1p"),
    "exp": Function(1, "float64", sql="exp", numpy="exp", keeps_null=True),
    "expm1": Function(1, "float64", template="exp({}) - 1", level=Level.SUM, numpy="expm1"),
    **{name: Function(1, "float64", sql=name, in_queries=False, numpy=name) for name in ("sin", "cos")},
    "pow": Function(2, "float64", sql="pow", numpy="power", keeps_null=True),
    "sigmoid": Function(1, "float64", template="1 / (1 + exp(-{:ATOM}))", level=Level.PRODUCT),
    "is_finite": Function(1, "bool", sql="isfinite"),
    "pair": Function(2, template="{}, {}", keeps_null=True),  # Only as the argument of a measure.
    # Only as the argument of a window; see time_windows.py.
    "within_seconds": Function(5, template="within_seconds({}, {}, {}, with_start := {}, with_end := {})"),
    "decayed": Function(3, "float64", template="decayed({}, {}, adjust := {})"),
    # Distributions
    "normal_sf": Function(1, "float64", sql="normal_sf", in_queries=False, keeps_null=True),
    **{
        name: Function(2, "float64", sql=name, in_queries=False, keeps_null=True)
        for name in ("t_sf", "chi2_sf", "t_isf")
    },
    # Conversions
    "to_float32": Function(1, "float64", template="CAST({} AS FLOAT)", keeps_null=True),
    "to_number": Function(1, "float64", template="TRY_CAST({} AS DOUBLE)", keeps_null=True),
    "to_string": Function(1, "text", template="CAST({} AS VARCHAR)"),
    "format_float": Function(1, "text", template="CAST(CAST({} AS DOUBLE) AS VARCHAR)"),
    "format_number": Function(3, "text", template="format_number({}, {}, {})", settings=_AFTER_FIRST),
    "strptime": Function(2, "timestamp", sql="strptime", template="try_strptime({}, {})", settings=_AFTER_FIRST),
    "read_time": Function(3, "timestamp", sql="read_time", in_queries=False, settings=_AFTER_FIRST),
    # Strings
    "like": Function(None, "bool", template="{:SUM} LIKE {:SUM}", level=Level.COMPARISON, settings=_AFTER_FIRST),
    "ilike": Function(None, "bool", template="{:SUM} ILIKE {:SUM}", level=Level.COMPARISON, settings=_AFTER_FIRST),
    **{
        name: Function(2, "bool", sql=name, settings=_AFTER_FIRST)
        for name in ("starts_with", "ends_with", "contains", "regexp_matches", "regexp_full_match")
    },
    "length": Function(1, "int", sql="length"),
    "concat": Function(None, "text"),
    **{name: Function(1, "text", sql=name) for name in ("lower", "upper")},
    "title": Function(1, "text", template="initcap({})"),
    **{name: Function(None, "text", sql=name, settings=_AFTER_FIRST) for name in ("trim", "ltrim", "rtrim")},
    "substring": Function(None, "text", sql="substring", settings=_AFTER_FIRST),
    "replace": Function(3, "text", sql="replace", settings=_AFTER_FIRST),
    "split_part": Function(3, "text", template="string_split({}, {})[{}]", settings=_AFTER_FIRST),
    "regexp_extract": Function(None, "text", template="regexp_extract_all({}, {}, {})[1]", settings=_AFTER_FIRST),
    "regexp_replace": Function(3, "text", template="regexp_replace({}, {}, {}, 'g')", settings=_AFTER_FIRST),
    # Mixed values
    "number_of": Function(1, "float64", template="number_of({})"),
    "string_of": Function(1, "text", template="string_of({})"),
    "to_mixed": Function(1, "text", template="to_mixed({})"),
    # Row numbers
    "shuffled": Function(None, "int", sql="shuffled", in_queries=False, discrete=True),
    # Times
    **{name: Function(1, "int", sql=name, keeps_null=True) for name in ("year", "quarter", "month", "day")},
    **{name: Function(1, "int", sql=name) for name in ("hour", "minute", "second")},
    "day_of_year": Function(1, "int", sql="dayofyear"),
    "weekday": Function(1, "int", template="isodow({}) - 1", level=Level.SUM),
    "date_trunc": Function(2, "timestamp", sql="date_trunc", keeps_null=True, settings=slice(1)),
    "make_date": Function(3, "date", sql="make_date"),
    "timezone": Function(2, sql="timezone", in_queries=False),
    "epoch": Function(1, "float64", sql="epoch"),
    "seconds": Function(1, template="epoch({})"),
    "to_seconds": Function(1, sql="to_seconds", in_queries=False),
    "add_seconds": Function(2, "timestamp", template="{:SUM} + to_seconds({})", level=Level.SUM),
    "add_days": Function(2, template="{:SUM} + INTERVAL ({}) DAY", level=Level.SUM),
    "add_months": Function(2, "timestamp", template="{:SUM} + INTERVAL ({}) MONTH", level=Level.SUM),
    "add_years": Function(2, "timestamp", template="{:SUM} + INTERVAL ({}) YEAR", level=Level.SUM),
}  # fmt: skip

ON_MIXED_VALUES: Final = ("number_of", "string_of", "to_mixed")
"""They need version 11 of a receipt, and version 8 of a method."""

UNKNOWN: Final = Function(None)
"""Stands for a function that a receipt names and this version lacks. Lowering refuses it."""
