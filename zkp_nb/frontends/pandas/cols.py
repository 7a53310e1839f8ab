"""A column as an expression, with what pandas needs to know of its type."""

from __future__ import annotations

import re
import typing
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import date, timedelta
from functools import partial
from typing import Any, Final, TypeAlias

import numpy as np
import pandas as pd
from dateutil.relativedelta import relativedelta

from zkp_nb.formats.plan.conditions import without_checks
from zkp_nb.formats.plan.expressions import (
    NULL,
    TRUE,
    Call,
    Column,
    Expr,
    Literal,
    Opaque,
    Unsupported,
    call,
    walk,
)
from zkp_nb.formats.plan.functions import FUNCTIONS, UNKNOWN
from zkp_nb.frontends.categories import is_placeholder
from zkp_nb.frontends.relations.deferred import Computed, definitions_in, underlying_names
from zkp_nb.frontends.relations.rows import FALSE, Rows, as_condition, shared
from zkp_nb.frontends.symbolic import CONTEXT, Symbolic, Unknown, literal, opaque_expr
from zkp_nb.util.reason_kinds import unsupported_call
from zkp_nb.util.reasons import Reason, as_reason

Kind: TypeAlias = typing.Literal[
    "int", "float", "bool", "string", "time", "duration", "null", "object", "seconds", "months", "period", "bins",
    "mixed",
]  # fmt: skip
"""The type of a column's values; `object` if it is not known.

For the last five, the expression is not what is committed: `seconds` stands for a duration, `months` for an offset,
`period` for its start, `bins` for their numbers, and `mixed` for numbers among strings, as strings.
"""

Error: TypeAlias = type[Exception] | None
"""See `Context.require`."""

_DTYPE_KINDS: Final[dict[str, Kind]] = {
    "i": "int", "u": "int", "f": "float", "b": "bool", "M": "time", "m": "duration", "U": "string",
}  # fmt: skip
_LITERAL_KINDS: Final[dict[str, Kind]] = {
    "number": "float", "string": "string", "bool": "bool", "date": "time", "timestamp": "time", "null": "null",
}  # fmt: skip
NUMERIC: Final = ("int", "float", "bool")
TEXT: Final = ("string", "object", "mixed")
CALENDAR: Final = "calendar"
"""The `unit` of a number of days that keeps the time of day, even if the clocks change."""
TAGGED: Final = "tagged"
"""The `unit` of objects that are committed as mixed values. Unlike the kind `mixed`, they tell 3 from "3"."""
MIXED_PLACES: Final = 13
MAX_TABULATED: Final = 32
"""Values of a column for which a function without a circuit is stated as a table of its results."""


@dataclass(frozen=True, eq=False)
class Col:
    """The values of one column, or one scalar.

    Attributes:
        masked: its comparisons with null are null, as in the nullable dtypes, and not false.
        values: all values that it can have, if they are few; with `exact` each of them occurs.
        first: one of its values, for formats that pandas infers.
        dtype: the real one, if it is known.
        unit: of a period or an offset, or the zone of a time.
        is_python: a scalar of it is a number of Python and not of numpy, so dividing it by zero raises.
            None if it may be either.
        null_is_none: as a scalar or in a list, its null is None and not NaN.
        null_is_nan: in a method, its null is known not to be None, even if it holds objects.
        whole_if: an `int` is a float on other data unless these scalars are true, since readers infer that type.
            Likewise a `bool` is an object.
        int_if: an `int` is whole, but has become a float unless these scalars are true.
        number_kind: that of the numbers in a `mixed` column.
        domain: the rows and the expression whose values are its categories, if the code does not list them,
            and the categories that it added.
        is_unrounded: a `float` may have endless digits, as a quotient or a root does.
        is_unsorted: as a level of an index, it has an order of its own, which `unstack` gives to the columns.
        parts: the types of what a compound cell holds.
        bin_names: in a method, the name of each of the `bins`, as a scalar.
        is_date: a `time` is printed without its time of day.
        narrow_type: in a method, the numpy type of an `int` that is not int64; see `overflow`.
        may_be_huge: in a method, an `int` comes from a product, so the size of the sources does not bound it.
        has_inferred_type: in a method, a `float` was parsed, so it is an `int` if all its strings spell integers.
        is_recoded: it is `mixed` because numbers replaced strings, which is meant to leave none.
        row_labels: for an index that is not committed, the rows of its table and the real index; see `row_labels`.
    """

    expr: Expr
    kind: Kind = "float"
    nullable: bool = True
    masked: bool = False
    categories: tuple[Any, ...] | None = None
    values: Callable[[], Sequence[Any] | None] = lambda: None
    exact: bool = False
    first: Callable[[], Any] = lambda: None
    dtype: Any = None
    unit: str = ""
    is_python: bool | None = False
    null_is_none: bool = False
    null_is_nan: bool = False
    is_recoded: bool = False
    is_unrounded: bool = False
    is_unsorted: bool = False
    parts: tuple[Col, ...] = ()
    bin_names: tuple[Col, ...] = ()
    is_date: bool = False
    has_inferred_type: bool = False
    narrow_type: str = ""
    may_be_huge: bool = False
    whole_if: tuple[Expr, ...] = ()
    int_if: tuple[Expr, ...] = ()
    number_kind: Kind = "float"
    domain: tuple[Rows, Expr, tuple[object, ...]] | None = None
    row_labels: tuple[Rows, pd.Index] | None = None

    def moved(self, expr: Expr, *, nullable: bool = False) -> Col:
        """Some of the same values in other rows."""
        return replace(self, expr=expr, nullable=self.nullable or nullable, exact=False, is_python=False)


class DataCategories(tuple[Any, ...]):
    """The categories of a committed column. Unlike those that the code lists, they are values of the data."""


def categories(col: Col) -> tuple[Any, ...]:
    """The categories of a column, for use as constants."""
    CONTEXT.get().computed |= isinstance(col.categories, DataCategories)
    return col.categories or ()


def is_general() -> bool:
    """See `Context.is_general`."""
    return CONTEXT.get().is_general


def require(condition: Col, value: Col, error: Error = None) -> Col:
    """As `Context.require`. A condition that is null fails."""
    if not is_general() or condition.expr == TRUE:
        return value
    holds = definite(replace(condition, masked=False)).expr
    return replace(value, expr=CONTEXT.get().require(holds, value.expr, error))


def require_present(col: Col, error: Error = None) -> Col:
    """A column that may have no null."""
    if not (is_general() and col.nullable):
        return col
    return present(require(not_null(replace(col, expr=without_checks(col.expr))), col, error))


def require_truth_value(col: Col) -> Col:
    """A column that Python or numpy is about to test. A missing flag is true as NaN, and false as None."""
    is_plain_flag = col.kind == "bool" and not (col.masked or col.null_is_none)
    return require_present(col) if is_plain_flag else col


def require_parsed(strings: Col, parsed: Col, error: Error = ValueError) -> Col:
    """The result of a parser, which gives null for a string that it cannot read."""
    return require(logic("or", [is_null(strings), not_null(replace(parsed, nullable=True))]), parsed, error)


def require_integers(col: Col) -> Col:
    """A column that is about to be printed. With one null or fraction, pandas prints all integers as floats."""
    if col.kind != "int" or col.masked or col.categories is not None:
        return col
    col = require(logic("and", (Col(test, "bool", False) for test in col.whole_if)), col)
    return col if col.int_if else require_present(col)


def may_be_float(col: Col) -> bool:
    """Whether it has floats, on these data or on others."""
    return col.kind == "float" or (col.kind == "int" and bool(col.whole_if))


def may_be_fraction(col: Col) -> bool:
    """Whether a value can lie between two integers."""
    if isinstance(col.expr, Literal):
        return col.expr.type == "number" and "." in col.expr.value
    return may_be_float(col)


def common_python_type(cols: Iterable[Col]) -> bool | None:
    """The `is_python` of a scalar that may be any of these."""
    answers = {col.is_python for col in cols}
    return answers.pop() if len(answers) == 1 else None


def common_narrow_type(operands: Iterable[Col]) -> str:
    """The `narrow_type` of a result. Flags and the numbers of Python take the type of the other operands."""
    types = [
        col.narrow_type
        for col in operands
        if col.narrow_type
        or not (col.kind in ("bool", "null") or col.is_python or isinstance(col.expr, Literal))
    ]
    if not (types and all(types)):
        return ""
    common = np.result_type(*types).name
    return "" if common in ("int64", "float64") else common


def _with_number_type(result: Col, operands: Sequence[Col]) -> Col:
    integers = [col for col in operands if col.kind == result.kind == "int"]
    # `without_overflow` marks the script's products. The others belong to formulas that libraries compute in floats.
    is_product = isinstance(result.expr, Call) and result.expr.function == "*"
    return replace(
        result,
        may_be_huge=not is_product and any(col.may_be_huge for col in integers),
        is_python=all(col.is_python is not False for col in operands) and common_python_type(operands),
        narrow_type=common_narrow_type(operands) if result.kind == "int" else "",
        is_unrounded=result.kind == "float" and any(col.is_unrounded for col in operands),
        whole_if=(*dict.fromkeys(test for col in integers for test in col.whole_if),),
        int_if=(*dict.fromkeys(test for col in integers for test in col.int_if),),
    )


def in_one_row(cols: Sequence[Col]) -> list[Col]:
    """The cells of a row. Its one dtype makes floats of integers that have only numbers beside them."""
    if not is_general() or {col.kind for col in cols} != {"int", "float"} or any(map(holds_objects, cols)):
        return [*cols]
    return [replace(col, int_if=(FALSE,), kind="float" if col.whole_if else col.kind) for col in cols]


def opaque(reason: str, kind: Kind = "object") -> Col:
    """Values that cannot be proven."""
    return Col(opaque_expr(reason), kind)


def is_known(col: Col) -> bool:
    """Whether no part of its expression is opaque."""
    return not any(isinstance(each, Opaque) for each in walk(col.expr))


def unknown_type_reason(col: Col) -> str:
    """Why a method cannot tell its dtype, as for the result of an unsupported function. Empty if it can."""
    if not is_general() or col.kind != "object" or col.dtype is not None or col.parts:
        return ""
    definitions = (part.expr for part in definitions_in([col.expr]).values() if isinstance(part, Computed))
    return next((part.reason for part in walk(col.expr, *definitions) if isinstance(part, Opaque)), "")


def guarded(function: Callable[..., Col], *args: Any, **options: Any) -> Col:
    """The result of a function on columns, or an opaque column: one unknown column must not void its frame."""
    try:
        return function(*args, **options)
    except Unsupported as error:
        return opaque(as_reason(error.what).with_rewrite(error.todo) if is_general() else error.what)
    except TypeError, ValueError, KeyError, AttributeError, IndexError:
        name = getattr(function, "__name__", "<").strip("_")
        return opaque(unsupported_call("An operation" if "<" in name else f"`{name}`"))


def kind_of(dtype: Any) -> Kind:
    """The kind of the committed values of a dtype."""
    dtype = getattr(getattr(dtype, "categories", None), "dtype", dtype)
    if isinstance(dtype, pd.StringDtype | pd.PeriodDtype | pd.IntervalDtype):
        return "string"
    return _DTYPE_KINDS.get(dtype.kind, "object")


def dtype_of(col: Col) -> Any:
    """The dtype that pandas most likely gives it."""
    if col.dtype is not None:
        return col.dtype
    if col.categories is not None or col.kind == "bins":
        return pd.CategoricalDtype(list(col.categories) if col.categories else None)
    if col.is_date:
        return np.dtype(object)
    named = {
        "seconds": "m8[ns]",
        "int": "int64",
        "float": "float64",
        "bool": "bool",
        "time": "M8[ns]",
        "duration": "m8[ns]",
    }
    return pd.Series([""]).dtype if col.kind == "string" else np.dtype(named.get(col.kind, object))


def holds_objects(col: Col) -> bool:
    """Whether its dtype is `object`, in which pandas leaves even numbers out of `describe` and `numeric_only`."""
    return col.kind == "object" or (isinstance(col.dtype, np.dtype) and col.dtype.kind == "O")


def holds_strings(col: Col) -> bool:
    """Whether its values are strings. Before pandas 3, their dtype is `object`."""
    return col.kind == "string" or (col.kind == "object" and isinstance(col.first(), str))


def holds_dates(col: Col) -> bool:
    """Whether it is a column of Python's dates or times."""
    return col.kind == "object" and isinstance(col.first(), date)


def shown_dtype(col: Col) -> Any:
    """The dtype for the user's code, which could take constants from its categories."""
    if reason := unknown_type_reason(col):
        raise Unsupported(reason)
    categories(col)
    note_type_use(col, is_asked=True)
    return dtype_of(as_asked(col))


def as_asked(col: Col) -> Col:
    """The column, for code that may treat text unlike numbers; see `TypeUses.texts`."""
    is_read_text = col.kind == "string" and col.null_is_nan and col.categories is col.domain is None
    if is_general() and is_read_text:
        types = CONTEXT.get().types
        names = {*underlying_names(col.expr)}
        types.texts.update(names)
        if names & types.emptied.names:
            # All null, but the plan still shows which column it stands for.
            return case([(is_null(col), computed("length", "float", col, nullable=True))], constant(None))
    return col


def note_type_use(col: Col, *, is_asked: bool = False, is_exact: bool = False) -> None:
    """Notes that the code looks at the type of a column; see `TypeUses`."""
    if not is_general():
        return
    types = CONTEXT.get().types
    names = {*underlying_names(col.expr)}
    types.families |= names
    if is_asked and col.kind in NUMERIC:
        types.asked |= names
    if is_exact and (may_be_float(col) or isinstance(col.expr, Column)) and col.kind in NUMERIC:
        types.exact |= names


def plain(value: Any) -> Any:
    """A constant as it is committed: intervals and periods are strings."""
    return str(value) if isinstance(value, pd.Interval | pd.Period) else value


def constant(value: Any) -> Col:
    """A constant, or a scalar stand-in, as a column."""
    if isinstance(value, Col):
        return value
    if isinstance(value, Unknown):
        return opaque(value.reason)
    if isinstance(value, Symbolic):
        col: Col = value.as_scalar()
        return col
    if isinstance(value, timedelta | np.timedelta64 | pd.offsets.Tick | pd.offsets.Day):
        length = value.nanos / 1e9 if hasattr(value, "nanos") else pd.Timedelta(value).total_seconds()
        is_calendar_step = isinstance(value, pd.offsets.Day)
        return Col(literal(length), "seconds", False, unit=CALENDAR if is_calendar_step else "")
    if type(value) in (pd.offsets.MonthEnd, pd.offsets.MonthBegin):
        return Col(literal(value.n), "months", False, unit=type(value).__name__)
    if type(value) is pd.offsets.Week and value == pd.offsets.Week(value.n):
        return replace(constant(timedelta(weeks=value.n)), unit=CALENDAR)
    if isinstance(value, relativedelta):
        if value == relativedelta(days=value.days):
            return constant(timedelta(days=value.days))
        if value == relativedelta(months=(months := 12 * value.years + value.months)):
            return constant(pd.DateOffset(months=months))
    if type(value) is pd.DateOffset:
        parts: dict[str, Any] = value.kwds
        if parts.keys() <= {"years", "months"} and parts:
            return Col(
                literal(value.n * (12 * parts.get("years", 0) + parts.get("months", 0))), "months", False
            )
        return replace(constant(value.n * timedelta(**parts)), unit=CALENDAR)
    value = plain(value)
    expr = literal(value)
    assert isinstance(expr, Literal)
    is_integer = expr.type == "number" and isinstance(value, int | np.integer)
    kind: Kind = "int" if is_integer else _LITERAL_KINDS[expr.type]
    listed = [] if expr == NULL else [value]
    return Col(
        expr,
        kind,
        expr == NULL,
        values=lambda: listed,
        exact=True,
        is_python=not isinstance(value, np.generic),
    )


def value_of(col: Col) -> Any:
    """The Python value of a constant column."""
    if not isinstance(col.expr, Literal):
        raise Unsupported("An argument must be a constant.")
    return next(iter(col.values() or [None]))


def computed(function: str, kind: Kind, *args: Any, nullable: bool = False) -> Col:
    """A function of columns and constants that is null where one of them is."""
    cols = [constant(each) for each in args]
    nullable = nullable or any(each.nullable for each in cols)
    result = Col(call(function, *(it.expr for it in cols)), kind, nullable, any(it.masked for it in cols))
    result = _with_number_type(result, cols)
    if (declared := FUNCTIONS.get(function, UNKNOWN)).discrete:
        return replace(result, is_unrounded=False)
    return replace(result, is_unrounded=True) if declared.numpy and declared.result == "float64" else result


def once(col: Col) -> Col:
    """The same column, ready to be used several times in one expression."""
    return replace(col, expr=shared(col.expr))


def is_null(col: Col) -> Col:
    """Where it has no value."""
    return Col(call("is_null", col.expr) if col.nullable else FALSE, "bool", False)


def not_null(col: Col) -> Col:
    """Where it has a value."""
    return negated(is_null(col))


def negated(col: Col) -> Col:
    """Logical not."""
    expr = col.expr
    if expr in (TRUE, FALSE):
        return constant(expr == FALSE)
    if isinstance(expr, Call) and expr.function == "not":
        return Col(expr.args[0], "bool", col.nullable, col.masked)
    return computed("not", "bool", col)


def logic(function: str, cols: Iterable[Col]) -> Col:
    """`and` or `or` of any number of conditions."""
    neutral = TRUE if function == "and" else FALSE
    listed = [each for each in cols if each.expr != neutral]
    if len(listed) < 2:
        return listed[0] if listed else constant(function == "and")
    nested = (
        it.expr.args if isinstance(it.expr, Call) and it.expr.function == function else [it.expr]
        for it in listed
    )
    found = computed(function, "bool", *listed)
    return replace(found, expr=call(function, *(each for args in nested for each in args)))


def definite(col: Col, otherwise: bool = False) -> Col:
    """A test that gives `otherwise` for null, as it does for NaN, unless the dtype is a nullable one."""
    if col.masked or not col.nullable:
        return col
    return Col(call("coalesce", col.expr, literal(otherwise)), "bool", False)


def truth(col: Col) -> Col:
    """Python's truth value. NaN is true."""
    if col.kind == "bool":
        return definite(col)
    if col.kind == "object" and not isinstance(col.first(), str):
        return definite(replace(col, kind="bool"))
    return definite(computed("!=", "bool", col, "" if col.kind in TEXT else 0), True)


def number(col: Col) -> Col:
    """It as a number: flags count as 0 and 1."""
    if is_tagged(col):
        return require_parsed(col, parsed_number(col), None)
    if col.kind == "bool":
        nulls = [(negated(col), constant(0))] if col.nullable else []
        return replace(
            case([(col, constant(1)), *nulls], constant(None if nulls else 0)),
            masked=col.masked,
            is_python=col.is_python,
        )
    if col.kind in ("string", "mixed") or (col.kind == "object" and isinstance(col.first(), str)):
        parsed = computed("to_number", "float", col, nullable=True)
        if col.kind != "mixed" or not is_general():
            return parsed
        return replace(require_parsed(col, parsed, None), kind=col.number_kind)
    if col.kind == "duration":
        return computed("seconds", "seconds", col)
    return col


def is_tagged(col: Col) -> bool:
    """Whether its expression gives mixed values; see `TAGGED`."""
    return col.kind == "object" and col.unit == TAGGED


def tagged(col: Col) -> Col:
    """Strings, or a constant number, as mixed values."""
    if is_tagged(col) or (isinstance(col.expr, Literal) and col.kind in ("string", "null")):
        return col
    return Col(call("to_mixed", col.expr), "object", col.nullable, unit=TAGGED)


def strings_in(col: Col) -> Col:
    """The strings of a column. Any number among them becomes null, as it does in the accessor `str`."""
    return computed("string_of", "object", col, nullable=True) if is_tagged(col) else col


def parsed_number(col: Col) -> Col:
    """The number that each value is or spells, or else null."""
    if not is_tagged(col):
        return computed("to_number", "float", col, nullable=True)
    col = once(col)
    return filled(computed("number_of", "float", col, nullable=True), parsed_number(strings_in(col)))


def _untagged(col: Col) -> Col:
    """Mixed values as the kind `mixed`. A whole number counts as an integer, which readers of workbooks give."""
    if not is_tagged(col):
        return col
    col = once(col)
    printed = computed("format_float", "string", computed("number_of", "float", col, nullable=True))
    digits = computed("regexp_replace", "string", printed, r"\.0$", "")
    spelled = filled(replace(strings_in(col), kind="string"), digits)
    return replace(require_parsed(col, spelled, None), kind="mixed", nullable=col.nullable)


def _can_be_tagged(col: Col) -> bool:
    is_constant = isinstance(col.expr, Literal) and col.kind in ("int", "float", "null")
    return is_constant or is_tagged(col) or holds_strings(col)


def text(col: Col) -> Col:
    """It as Python prints it."""
    col = _untagged(col)
    if col.kind == "mixed" and is_general():
        types = CONTEXT.get().types
        types.exact |= types.labelled.intersection(underlying_names(col.expr))
    if col.kind in TEXT or col.kind == "null":
        return col
    if isinstance(col.expr, Literal):
        return constant(str(value_of(col)))
    if col.kind == "int" and col.int_if:
        is_int = logic("and", (Col(test, "bool", False) for test in col.int_if))
        suffix = case([(is_int, constant(""))], constant(".0"))
        return computed("concat", "string", text(replace(col, int_if=())), suffix)
    if col.kind == "int":
        return replace(computed("to_string", "string", col), values=lambda: _each(str, col.values()))
    if col.kind == "bool":
        return mapped(col, {True: "True", False: "False"})
    if col.kind == "float" and all(map(_is_short, col.values() or ())):
        shown = partial(_each, lambda value: value if value is None else str(float(value)))
        return replace(computed("format_float", "string", col), values=lambda: shown(col.values()))
    return tabulated(col, str, "Turning times, and floats of more than 15 digits, into strings")


def _among_strings(col: Col) -> Col:
    """A value in a `mixed` column. A method rounds endless digits, and requires that enough of them remain."""
    if not (is_general() and col.kind == "float" and col.is_unrounded):
        return text(col)
    col = once(replace(col, masked=False))
    size = computed("abs", "float", col)
    is_tiny = logic("and", [computed(">", "bool", size, 0), computed("<", "bool", size, 1e-4)])
    digits = computed(
        "format_number", "string", computed("round_even", "float", col, MIXED_PLACES), MIXED_PLACES, ""
    )
    return require(
        negated(definite(is_tiny)),
        computed("regexp_replace", "string", digits, f"0{{1,{MIXED_PLACES - 1}}}$", ""),
    )


def _is_short(value: Any) -> bool:
    """Whether `format_float` can print it."""
    return pd.isna(value) or bool(re.fullmatch(r"-?[0-9.]{3,16}", str(float(value))))


def _each(function: Callable[[Any], Any], values: Sequence[Any] | None) -> list[Any] | None:
    return None if values is None else [function(each) for each in values]


def _has_only_integers(col: Col) -> bool:
    """Whether it adds no other number to a `mixed` column. A string of the data may spell any."""
    if col.kind == "string":
        return isinstance(col.expr, Literal) and "." not in col.expr.value
    return (col.number_kind if col.kind == "mixed" else col.kind) in ("int", "null") and not col.whole_if


def harmonised(cols: Sequence[Col]) -> tuple[list[Col], Col]:
    """Columns that are to become one, in one type; and that column, without its expression."""
    if any(map(is_tagged, cols)):
        if all(map(_can_be_tagged, cols)):
            return [*map(tagged, cols)], Col(NULL, "object", any(col.nullable for col in cols), unit=TAGGED)
        cols = [*map(_untagged, cols)]
    if any(col.kind in NUMERIC for col in cols):  # Before pandas 3, strings are objects.
        cols = [replace(col, kind="string") if holds_strings(col) else col for col in cols]
    kinds: set[Kind] = {col.kind for col in cols if not isinstance(col.expr, Opaque) and col.kind != "null"}
    kind: Kind
    number_kind: Kind = "int" if all(map(_has_only_integers, cols)) else "float"
    if len(kinds) > 1 and kinds & {*NUMERIC} and kinds & {"string", "mixed"}:
        cols, kind = [guarded(_among_strings, each) for each in cols], "mixed"
    elif len(kinds) > 1 and kinds <= {*NUMERIC}:
        cols, kind = [number(each) for each in cols], "float" if "float" in kinds else "int"
    elif kinds == {"time", "string"}:
        cols, kind = [as_time(each) for each in cols], "time"
    else:
        known: list[Kind] = sorted(kinds - {"object"})
        kind = "mixed" if "mixed" in kinds else known[0] if known else "object"

    def values() -> list[Any] | None:
        parts = [each.values() for each in cols]
        return None if None in parts else list(dict.fromkeys(it for part in parts for it in part or ()))

    variable = [each for each in cols if not isinstance(each.expr, Literal)] or cols
    categories = variable[0].categories if len({each.categories for each in variable}) == 1 else None
    nullable, masked = any(it.nullable for it in cols), any(it.masked for it in cols)
    shape = Col(
        NULL,
        kind,
        nullable,
        masked,
        categories,
        values,
        first=variable[0].first,
        domain=variable[0].domain if len(variable) == 1 else None,
        unit=variable[0].unit,
    )
    return list(cols), _with_number_type(
        replace(
            shape,
            is_recoded=variable[0].is_recoded,
            null_is_nan=kind == "string" and all(col.null_is_nan for col in cols),
            has_inferred_type=kind == "float" and variable[0].has_inferred_type,
            number_kind=number_kind,
        ),
        cols,
    )


def as_time(col: Col, zone: str = "") -> Col:
    """A constant string as the time that it names; any other column unchanged."""
    if col.kind != "string" or not isinstance(col.expr, Literal):
        return col
    return constant(pd.Timestamp(value_of(col), tz=zone or None))


def _given(condition: Col, value: Col) -> Col:
    """A value in the rows where a condition holds, without its own test of that."""
    expr = value.expr
    repeats = (
        isinstance(expr, Call) and expr.function == "case" and expr.args[0] == as_condition(condition.expr)
    )
    return replace(value, expr=expr.args[1]) if isinstance(expr, Call) and repeats else value


def case(branches: Sequence[tuple[Col, Col]], otherwise: Col) -> Col:
    """The value of the first branch whose condition is true."""
    branches = [each for each in branches if each[0].expr != FALSE]
    for at, (condition, value) in enumerate(branches):
        if condition.expr == TRUE:
            return case(branches[:at], value)
    if not branches:
        return otherwise
    (*values, last), found = harmonised([*(_given(*each) for each in branches), otherwise])
    args = [
        it
        for (test, _), value in zip(branches, values, strict=True)
        for it in (as_condition(test.expr), value.expr)
    ]
    return replace(found, expr=call("case", *args, last.expr))


def where_present(col: Col, value: Col) -> Col:
    """A value in the rows where the column has one, and null in the others."""
    return case([(not_null(col), value)], constant(None))


def shifted(col: Col, lag: Callable[[Expr], Expr], fill_value: Any) -> Col:
    """The values of other rows, which `lag` reads, and `fill_value` where there is no such row."""
    found, fill = col.moved(lag(col.expr), nullable=True), constant(fill_value)
    if fill_value is None or not col.nullable:
        return filled(found, fill)
    return case([(is_null(Col(lag(constant(1).expr))), fill)], found)


def filled(col: Col, value: Col) -> Col:
    """The column with a value in place of its nulls."""
    if not col.nullable or value.expr == NULL:
        return col
    both, found = harmonised([col, value])
    return replace(found, expr=call("coalesce", *(it.expr for it in both)), nullable=value.nullable)


def comparable(col: Col, value: Any) -> bool:
    """Whether a constant could equal a value of the column."""
    if is_placeholder(value):
        return True
    if col.kind == "period" and isinstance(value, str) and is_general():
        raise Unsupported(
            Reason(
                "Looking up periods is not supported.", "Convert them with `astype(str)`, and list strings."
            )
        )
    kind = "string" if col.kind == "object" and isinstance(col.first(), str) else col.kind
    if kind in TEXT:
        return kind == "object" or isinstance(value, str) or kind == "mixed"
    if kind == "time":
        return isinstance(value, date | np.datetime64) or (isinstance(value, str) and _spells_time(value))
    return not isinstance(value, str | date)


def _spells_time(text: str) -> bool:
    """Whether pandas reads a string as a fixed time. Words such as "today" and markers such as "<5" are none."""
    try:
        pd.Timestamp(text)
    except ValueError:
        return False
    return any(map(str.isdigit, text))


def by_type_of(col: Col, result: Col) -> Col:
    """A result that follows from a column's type alone. A method still reads the column, and so requires that type."""
    if not is_general() or isinstance(col.expr, Literal) or result is col:
        return result
    return replace(result, expr=call("case", call("is_null", col.expr), result.expr, result.expr))


def key_for(col: Col, value: Any) -> Col:
    """A constant in the type of the column that it is compared with."""
    if isinstance(value, Symbolic):
        return constant(value)
    if col.kind == "mixed":
        return constant(str(value))
    if is_tagged(col) and not isinstance(value, str):
        return tagged(constant(value))
    if col.kind in NUMERIC and isinstance(value, bool | np.bool_ | int) and value in (0, 1):
        return constant(bool(value) if col.kind == "bool" else int(value))
    return as_time(constant(value), col.unit) if col.kind == "time" else constant(value)


def mapped(col: Col, mapping: Mapping[Any, Any], otherwise: Col | None = None) -> Col:
    """The values that a dictionary has for the column; `otherwise`, or null, for those that it lacks."""
    otherwise = constant(None) if otherwise is None else otherwise
    missing = []
    pairs = []
    for key, value in mapping.items():
        is_null_key = constant(key).expr == NULL
        mapped_to = constant(value)
        if is_null_key:
            missing.append(mapped_to)
        elif comparable(col, plain(key)):
            pairs.append((plain(key), mapped_to))
    col, found = once(col), by_type_of(col, otherwise) if len(missing) < len(mapping) else otherwise
    if pairs:
        (*values, last), found = harmonised([*(value for _, value in pairs), otherwise])
        args = [
            it
            for (key, _), value in zip(pairs, values, strict=True)
            for it in (key_for(col, key).expr, value.expr)
        ]
        found = replace(found, expr=call("map", col.expr, *args, last.expr))
    return case([(is_null(col), each) for each in missing], found)


def named_bins(col: Col) -> Col:
    """The `bin_names` in place of the numbers of the bins."""
    number = once(Col(col.expr, "int", col.nullable))
    tests = (computed("=", "bool", number, place) for place in range(len(col.bin_names)))
    return case([*zip(tests, col.bin_names, strict=True)], constant(None))


def tabulated(col: Col, function: Callable[[Any], Any], what: str) -> Col:
    """A function of a column with few values, as the table of its results."""
    values = col.values()
    if values is None and is_general():
        raise Unsupported(
            Reason(f"{what or 'The function'} is not supported in a method.", "Use `map` with a dictionary.")
        )
    if values is None or len(values) > MAX_TABULATED:
        raise Unsupported(f"{what} is supported only for a column with at most {MAX_TABULATED} values.")
    table = {each: function(each) for each in values if not pd.isna(each)}
    CONTEXT.get().computed = True
    return replace(mapped(col, table), exact=col.exact)


def codes(col: Col) -> Col:
    """What sorts as the column does: the numbers of its categories, if they are not in ascending order."""
    if col.domain and col.domain[2]:  # Added categories come last.
        return mapped(col, {label: f"\U0010ffff{at:04}" for at, label in enumerate(col.domain[2])}, col)
    if col.categories is None:
        return number(col) if col.is_recoded and col.kind == "mixed" else col
    ordered = len({*map(type, col.categories)}) == 1 and list(col.categories) == sorted(col.categories)
    return col if ordered else mapped(col, {each: at for at, each in enumerate(categories(col))})


def by_rank(extreme: Callable[..., Col], cols: Sequence[Col]) -> Col:
    """The least or greatest value, as a function picks it from columns that have the same categories, or none."""
    cols = [codes(col) if col.is_recoded else col for col in cols]
    ranks = [*map(codes, cols)]
    if ranks[0] is cols[0]:
        return extreme(*cols)
    labels = mapped(extreme(*ranks), dict(enumerate(categories(cols[0]))))
    return replace(labels, categories=cols[0].categories)


def present(col: Col) -> Col:
    """The column, in rows where it is known to have a value."""
    return replace(col, nullable=False)
