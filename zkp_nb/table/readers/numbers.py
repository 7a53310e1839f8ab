"""Numbers in text: which separators a column uses, and the Arrow type that keeps every digit."""

from __future__ import annotations

from decimal import Decimal
from typing import Any, Final

import pyarrow as pa
import pyarrow.compute as pc

from zkp_nb.table.readers.options import DataFile

MAX_DIGITS: Final = 38
FLOAT_DIGITS: Final = 15
"""Every decimal with this many digits round-trips through a float."""

_MONEY_SCALE: Final = 8
_PROBE: Final = 64
_LOOKALIKES: Final = {"\u2212": "-", "[\xa0\u202f\u2009]": " ", "\u2019": "'"}


def all_match(text: Any, pattern: str) -> bool:
    """Whether every value that is not null matches. The first few are tried first: most columns fail at once."""
    return all(
        pc.all(pc.match_substring_regex(part, pattern), min_count=0).as_py() for part in (text[:_PROBE], text)
    )


def any_match(text: Any, pattern: str) -> bool:
    """Whether some value matches."""
    return any(pc.any(pc.match_substring_regex(part, pattern)).as_py() for part in (text[:_PROBE], text))


def are_digits(text: Any) -> bool:
    """Whether every value that is not null consists of ASCII digits. It is much faster than a pattern."""
    return bool(pc.all(pc.ascii_is_decimal(text), min_count=0).as_py())


def with_ascii_signs(text: Any) -> Any:
    """Typographic minus signs, spaces and apostrophes replaced by those of ASCII."""
    if not pc.all(pc.string_is_ascii(text), min_count=0).as_py():
        for pattern, plain in _LOOKALIKES.items():
            text = pc.replace_substring_regex(text, pattern, plain)
    return text


def decimal_separators(text: Any, file: DataFile) -> str:
    """The decimal separators under which every value is a number: none, `.`, `,`, or both."""
    marks = file.known_decimal or ".,"
    if are_digits(text):
        return marks
    return "".join(mark for mark in marks if all_match(text, number_pattern(mark, file)))


def number_pattern(mark: str, file: DataFile) -> str:
    """Returns the regular expression of a number with this decimal separator."""
    groups = ".,' ".replace(mark, "") if file.thousands is None else file.thousands
    whole = [r"\d+", *(rf"[1-9]\d{{0,2}}(?:[{each}]\d{{3}})+" for each in groups)]
    if "," in groups:
        whole.append(r"[1-9]\d?(?:,\d\d)+,\d{3}")  # lakhs and crores
    digits = rf"(?:(?:{'|'.join(whole)})(?:[{mark}]\d*)?|[{mark}]\d+)"
    return rf"^[+-]?(?:{digits}(?:[eE][+-]?\d+)?|(?i:inf|infinity))$"


def without_separators(text: Any, mark: str) -> Any:
    """Numbers as programs write them: no plus sign, no grouping, a decimal point."""
    noise = r"^\+|[.,' ]".replace(mark, "")
    if any_match(text, noise):
        text = pc.replace_substring_regex(text, noise, "")
    return text if mark == "." else pc.replace_substring(text, mark, ".")


def to_numbers(plain: Any, kind: str | None) -> tuple[Any, bool]:
    """Plain numbers in the type that keeps them, and whether it keeps every digit. None if no type does.

    Args:
        kind: `decimal` or `float64` if the column is expected to be that.
    """
    if all_match(plain, r"^-?\d+$"):
        found = _cast(plain, pa.int64())
        found = _cast(plain, pa.decimal128(MAX_DIGITS, 0)) if found is None else found
        return found, True
    floats = plain.cast(pa.float64())
    beyond = pc.or_(pc.is_inf(floats), pc.equal(floats, pa.scalar(0.0)))
    if any_match(plain.filter(beyond), r"^[^eE]*[1-9]"):  # such as the code 12E345
        return None, True
    long = pc.greater(pc.binary_length(plain), pa.scalar(FLOAT_DIGITS))
    if not pc.any(long).as_py() and kind != "decimal":
        return floats, True
    # Most floats are printed in their shortest spelling, which Arrow can check; the others are checked one by one.
    written, shortest = plain.filter(long), floats.filter(long).cast(pa.string())
    others = written.filter(pc.not_equal(_significant(written), _significant(shortest)))
    is_kept = all(_spells_a_float(each.as_py()) for each in others)
    scales: Any = pc.min_max(_scales(plain)).as_py()
    is_money = scales["min"] == scales["max"] <= _MONEY_SCALE and kind != "float64"
    if (not is_kept or is_money or kind == "decimal") and (exact := to_decimals(plain)) is not None:
        return exact, True
    return floats, is_kept


def to_decimals(plain: Any) -> Any:
    """Plain numbers as exact decimals; None if they need more than 38 digits."""
    if any_match(plain, r"(?i)inf|e[+-]?\d{4}"):
        return None
    scale = max(pc.max(_scales(plain)).as_py() or 0, 0)
    return _cast(plain, pa.decimal128(MAX_DIGITS, scale)) if scale <= MAX_DIGITS else None


def _cast(plain: Any, type_: pa.DataType) -> Any:
    if pa.types.is_decimal(type_):
        # Arrow does not report every overflow of a decimal.
        largest = pc.max(pc.abs(plain.cast(pa.float64()))).as_py() or 0
        if largest > 10.0 ** (MAX_DIGITS - type_.scale):
            return None
    try:
        return plain.cast(type_)
    except pa.ArrowInvalid:
        return None


def _spells_a_float(text: str) -> bool:
    """Whether a number is a float printed to that many digits, as 0.10000000000000001 is 0.1."""
    number = Decimal(text)
    digits = len(bytes(number.as_tuple().digits).rstrip(b"\0"))
    return Decimal(f"{float(text):.{digits - 1}e}") == number


def _significant(plain: Any) -> Any:
    digits = pc.replace_substring_regex(plain, r"[eE].*|\D", "")
    return pc.utf8_trim(digits, "0").cast(pa.large_string())


def _scales(plain: Any) -> Any:
    """Digits after the point, once the exponent is applied."""
    parts = pc.extract_regex(
        plain, r"^[^.eE]*\.?(?P<fraction>\d*)(?:[eE]\+?(?P<exponent>-?\d{1,9}))?"
    ).drop_null()
    exponent = pc.replace_substring_regex(parts.field("exponent"), "^$", "0").cast(pa.int64())
    return pc.subtract(pc.binary_length(parts.field("fraction")), exponent)
