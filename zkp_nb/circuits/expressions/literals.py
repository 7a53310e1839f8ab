"""Constants of statements: conversions between Python values, their form in a document, and cells.

In a document, a number is a JSON number if that is exact, and a decimal string otherwise. For a float column it is
rounded to the nearest float, as in Python, so that 1e23 matches the column's 1e23. Dates and times are ISO 8601
strings, in UTC for columns with a time zone; durations are seconds, `"90.5 s"`; bytes are hexadecimal. Each constant
has one canonical form for each column type, and any other form is rejected.
"""

from __future__ import annotations

import re
from datetime import UTC, date, datetime, timedelta
from decimal import Context, Decimal, InvalidOperation
from fractions import Fraction
from typing import Any, Final

from zkp_nb.circuits.decimals import decimal_text, parse_scaled_int
from zkp_nb.errors import StatementError, TableError
from zkp_nb.formats.cells.scalars import is_numpy, to_python
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.formats.records import SAFE_INTEGER
from zkp_nb.util.arrays import np

Literal = bool | int | float | str

_SECOND_DIGITS: Final = {"s": 0, "ms": 3, "us": 6, "ns": 9}

# No exponents: 1e999999999 would expand to a billion digits.
_PLAIN: Final = re.compile(r"-?[0-9]{1,400}(\.[0-9]{1,80})?")


def literal(value: object, type_: ColumnType) -> Literal:
    """The form of a Python constant in a document, for a column of that type.

    Raises:
        StatementError, TableError: the constant is of another kind than the column.
    """
    value = to_python(value)
    if type_.is_hashed:
        type_.encode_scalar(value)
        return str(value) if isinstance(value, str) else bytes(value).hex()  # type: ignore[call-overload]
    cell, exact = type_.floor_scalar(value)
    match type_.kind:
        case "bool":
            return bool(value)
        case "date" | "timestamp" | "duration" if not exact:
            raise StatementError(
                f"The constant is finer than {type_.describe()} can hold.",
                todo="Round it to the column's unit.",
            )
        case "date" | "timestamp":
            return _iso(type_, cell)
        case "duration":
            return seconds_text(cell, type_)
    if isinstance(value, bool):
        raise StatementError(
            f"The column is {type_.describe()}, and not true or false.",
            todo='Compare it with a number, as in "price > 5".',
        )
    return _float_literal(value) if type_.kind == "float64" else _exact_literal(value)


def value_of(document: object, type_: ColumnType) -> object:
    """The Python constant of a literal.

    Raises:
        StatementError: it is not a literal for a column of that type.
    """
    if type(document) is int and type_.kind == "int" and abs(document) <= SAFE_INTEGER:
        return document  # fast path for long lists of integers
    try:
        value = _read(document, type_)
        written = literal(value, type_)
        if written == document and type(written) is type(document):
            return value
    except ValueError, InvalidOperation, TypeError, OverflowError:
        pass
    except TableError as error:
        raise StatementError(error.what, why=error.why, todo=error.todo) from None
    raise StatementError(f"A constant of the statement is not written as one of {type_.describe()} is.")


_ANY_NUMBER: Final = ColumnType.decimal(38, 128)


def number_literal(value: object) -> Literal:
    """The form in a document of a number that belongs to no column, such as a factor or a divisor.

    Raises:
        StatementError: it is not a finite number, or has no exact decimal form.
    """
    try:
        document = literal(value, _ANY_NUMBER)
    except TableError:
        raise StatementError(
            "A factor, a divisor or a bound is not a finite number.", todo="Pass a finite number."
        ) from None
    exact_number(document)
    return document


def exact_number(document: object) -> Fraction:
    """The inverse of `number_literal`.

    Raises:
        StatementError: the document is not such a literal.
    """
    value = value_of(document, _ANY_NUMBER)
    try:
        return Fraction(repr(value) if isinstance(value, float) else str(value))
    except ValueError:
        raise StatementError("A factor, a divisor or a bound is not a finite number.") from None


def _read(document: object, type_: ColumnType) -> object:
    match type_.kind, document:
        case "bytes", str():
            return bytes.fromhex(document)
        case "date", str():
            return date.fromisoformat(document)
        case "timestamp", str():
            return datetime.fromisoformat(document)
        case "duration", str() if _PLAIN.fullmatch(document.removesuffix(" s")):
            nanos = int(Decimal(document.removesuffix(" s")) * 10**9)
            return np.timedelta64(nanos, "ns") if nanos % 1000 else timedelta(microseconds=nanos // 1000)
        case (("text" | "mixed"), str()):
            return document
        case (("int" | "decimal" | "float64"), str()) if _is_decimal(document):
            return Decimal(document)
        case (("int" | "decimal" | "float64" | "bool"), bool() | int() | float()):
            return document
    raise ValueError


def _is_decimal(number: str) -> bool:
    return number.removeprefix("-") == "inf" or _PLAIN.fullmatch(number) is not None


def _float_literal(value: Any) -> Literal:
    """The literal of the float nearest to a number.

    From 2^53 to 10^21, JSON writes integral floats as integers, so they become strings here. A larger integer keeps its
    digits if it was not given as a float and a float represents it exactly.
    """
    try:
        near = float(Fraction(value))
    except OverflowError:  # infinite, or beyond all floats
        return _exact_literal(value)
    if near.is_integer() and (abs(near) < 1e21 or (near == value and not isinstance(value, float))):
        return _exact_literal(int(near))
    return near


def _exact_literal(value: object) -> Literal:
    if type(value) is int and abs(value) <= SAFE_INTEGER:
        return value
    if isinstance(value, float) and value in (float("inf"), float("-inf")):
        return str(value)
    if isinstance(value, Decimal) and value.is_infinite():
        return str(float(value))
    exact = Fraction(repr(float(value)) if isinstance(value, float) else str(value))
    if exact.denominator == 1:
        return exact.numerator if abs(exact.numerator) <= SAFE_INTEGER else str(exact.numerator)
    near = float(exact)
    if Fraction(repr(near)) == exact:
        return near
    text = str(Context(prec=28).divide(Decimal(exact.numerator), Decimal(exact.denominator)))
    if Fraction(text) != exact:
        raise StatementError(
            "The constant is not a decimal number.", todo="Write it with digits after a point."
        )
    return text


def _iso(type_: ColumnType, cell: int) -> str:
    value = type_.decode(cell)
    if is_numpy(value) and isinstance(value, np.datetime64):
        raise StatementError("The constant is finer than a microsecond, or out of the calendar.")
    if isinstance(value, datetime) and value.tzinfo is not None:
        return value.astimezone(UTC).isoformat()
    return value.isoformat()  # type: ignore[attr-defined,no-any-return]


def number_text(total: int, type_: ColumnType) -> str:
    """Formats a sum of cells with all digits of the column's scale; durations in seconds."""
    return seconds_text(total, type_) if type_.kind == "duration" else decimal_text(total, type_.scale or 0)


def parse_total(text: str, type_: ColumnType) -> int:
    """The inverse of `number_text`.

    Raises:
        StatementError: the text is not such a result.
    """
    if type_.kind == "duration":
        number, blank, unit = text.partition(" ")
        return parse_scaled_int(number if blank + unit == " s" else "", _SECOND_DIGITS[type_.unit or "us"])
    return parse_scaled_int(text, type_.scale or 0)


def seconds_text(cell: int, type_: ColumnType) -> str:
    """Formats a duration cell in seconds: `"90.500000 s"`."""
    return f"{decimal_text(cell, _SECOND_DIGITS[type_.unit or 'us'])} s"
