"""What code says about texts that are read as numbers or dates: `pd.to_datetime(d.day)`, `d.price.str[1:].astype(int)`.

The different texts of the column are looked at, and what the code makes of them: so its formats are known.
"""

from __future__ import annotations

import ast
from collections.abc import Mapping
from datetime import date
from decimal import Decimal
from fractions import Fraction
from typing import Any, Final, Literal

from zkp_nb.errors import StatementError
from zkp_nb.notebook.code.constants import Constants
from zkp_nb.notebook.code.hint import Hint, Steps
from zkp_nb.notebook.code.spelling import UnclearError, Writer
from zkp_nb.notebook.code.texttests import evaluated, texts_of
from zkp_nb.statements.columns.format_inference import Value, bounds_of, formats_of
from zkp_nb.statements.columns.parsing import bound, worth_telling
from zkp_nb.table import ColumnType
from zkp_nb.table.arrow import some_of

Kind = Literal["number", "date", "time"]

_OF_TEXTS: Final[Mapping[str, Kind]] = {
    "to_date": "date", "to_datetime": "time", "strptime": "time", "to_integer": "number", "to_decimal": "number",
}  # fmt: skip
"""Methods of polars."""

_PIECES: Final = ("year", "month", "day")
_WORDS: Final = ("format", "dayfirst", "yearfirst")
_FIRST: Final = 1_000
"""Rows that show whether a column is one of texts."""

_MOST: Final = 100_000
"""Different texts that are read."""


def read_parsed(name: str, value: ast.expr, writer: Writer, constants: Constants) -> Steps:
    """What makes a column that says what texts mean.

    Raises:
        UnclearError: the code reads no texts, or in no format that statements know.
    """
    import pandas as pd

    inner, kind, words = _conversion(value, constants)
    column = texts_of(inner) or inner
    text = writer.column_named(column)
    try:
        if not any(isinstance(each, str) for each in writer.total(column, "head", _FIRST)):
            raise UnclearError
        counted = writer.total(column, "value_counts")
        every = counted.iter_rows() if hasattr(counted, "iter_rows") else counted.items()
        counts = {text: rows for text, rows in every if text is not None}
        if len(counts) > _MOST:
            raise UnclearError
        found = _values(evaluated(inner, column, [*counts], constants.plain), kind, words)
        meanings = dict(zip(counts, found, strict=True))
        if part := _part_of_dates(meanings) if kind == "number" else None:
            dates = _values(pd.Series([*counts], dtype="str"), "time", {})
            rule = _rule(dict(zip(counts, dates, strict=True)), counts, "time")
            return Hint("parsed", text, name, rule), Hint("clock", name, name, (part,))
        rule = _rule(meanings, counts, kind)
    except UnclearError:
        raise
    except StatementError:
        if inner is not column:
            raise UnclearError from None
        return (Hint("parsed", text, name),)  # which says why not
    except Exception:  # noqa: BLE001 - whatever pandas complains of, nothing is known
        raise UnclearError from None
    return (Hint("parsed", text, name, rule),)


def _conversion(value: ast.expr, constants: Constants) -> tuple[ast.expr, Kind, dict[str, Any]]:
    """What is read, as what, and how."""
    match value:
        case ast.Call(func=ast.Attribute(value=ast.Name(), attr="to_datetime"), args=[inner, *_]):
            return inner, "time", constants.words(value)
        case ast.Call(func=ast.Attribute(value=ast.Name(), attr="to_numeric"), args=[inner, *_]):
            return inner, "number", {}
        case ast.Call(
            func=ast.Attribute(value=ast.Attribute(value=inner, attr="str"), attr=method), args=given
        ) if method in _OF_TEXTS:
            written = [each.value for each in given if isinstance(each, ast.Constant)]
            kind = "date" if any(ast.unparse(each).endswith("Date") for each in given) else _OF_TEXTS[method]
            return inner, kind, constants.words(value) | dict(zip(["format"], written, strict=False))
        case ast.Call(func=ast.Attribute(value=inner, attr="astype" | "cast"), args=[into, *_]):
            said = ast.unparse(into).lower()
            if any(each in said for each in ("int", "float", "decimal")):
                return inner, "number", {}
            if "datetime" in said:
                return inner, "time", {}
        case ast.Call(
            func=ast.Attribute(value=inner, attr="map" | "apply"), args=[ast.Name(id="int" | "float")]
        ):
            return inner, "number", {}
    raise UnclearError


def _values(texts: Any, kind: Kind, words: Mapping[str, Any]) -> list[Value | None]:
    import pandas as pd

    if kind == "number":
        numbers = pd.to_numeric(texts, errors="coerce")
        return [None if pd.isna(each) else Fraction(str(each)) for each in numbers.tolist()]
    given = {word: words[word] for word in _WORDS if word in words}
    times = pd.to_datetime(texts, errors="coerce", **given)
    return [None if pd.isna(each) else each.to_pydatetime() for each in times]


def _rule(meanings: Mapping[str, Value | None], counts: Mapping[str, int], kind: Kind) -> tuple[Any, ...]:
    """Formats, bounds, texts that mean null, and the type of the column."""
    there = {text: value for text, value in meanings.items() if value is not None}
    missing = sorted(text for text, value in meanings.items() if value is None)
    if not all(worth_telling(text, counts[text]) for text in missing):
        raise UnclearError
    formats = formats_of({text: there[text] for text in some_of(there)}, counts.__getitem__)
    digits = max(_digits(each) for each in there.values())
    low, high = map(bound, bounds_of(min(there.values()), max(there.values()), digits))
    types = {"date": ColumnType("date"), "time": ColumnType("timestamp", unit="us")}
    number = ColumnType.decimal(digits) if digits else ColumnType.integer()
    return formats, low, high, tuple(missing), types.get(kind, number)


def _part_of_dates(meanings: Mapping[str, Value | None]) -> str | None:
    """The part of a date that a piece of each text is, `d.day.str[:4]`."""
    import pandas as pd

    if any(text.isdecimal() for text in meanings):
        return None
    try:
        dates = pd.to_datetime([*meanings], format="ISO8601")
    except ValueError:
        return None
    return next((part for part in _PIECES if getattr(dates, part).tolist() == [*meanings.values()]), None)


def _digits(value: Value) -> int:
    """After the point."""
    if isinstance(value, date):
        return 0
    return max(0, -int((Decimal(value.numerator) / value.denominator).normalize().as_tuple().exponent))
