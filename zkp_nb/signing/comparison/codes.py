"""Codes for the cells of two columns of one family: numbers, times, hashes, or mixed values."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from contextlib import suppress
from datetime import datetime
from decimal import Context, Decimal
from typing import Any, Final, NamedTuple, TypeAlias

import numpy as np
import numpy.typing as npt
import pyarrow as pa
import pyarrow.compute as pc

from zkp_nb.formats.cells.columns import Part
from zkp_nb.formats.cells.encoding import Cells, float_values, to_ints
from zkp_nb.formats.cells.types import UNITS
from zkp_nb.signing.comparison.matching import Codes, codes_of
from zkp_nb.signing.comparison.spellings import NO_ZONE
from zkp_nb.signing.values import Mask, ValueColumn
from zkp_nb.table.readers.numbers import FLOAT_DIGITS

Integers: TypeAlias = npt.NDArray[np.int64]
Floats: TypeAlias = npt.NDArray[np.float64]

_SHORT: Final = 10**FLOAT_DIGITS
_LAST_DIGIT: Final = 10.0 ** (1 - FLOAT_DIGITS)
"""The most that the 15th digit of a number is worth, as a share of it."""

_EXACT: Final = Context(prec=2_000)
_PLAIN_NUMBER: Final = re.compile(
    r"-?(?:(?:0|[1-9]\d{0,400})(?:\.\d{1,400})?(?:[eE][-+]?\d{1,3})?|inf)", re.ASCII
)


def hash_codes(signed: ValueColumn, own: ValueColumn) -> Codes:
    """Returns the codes of two columns of texts, bytes or lists."""
    return _codes_of_both(_hash_codes, signed.cells.parts[:2], own.cells.parts[:2])


def _codes_of_both(encode: Callable[..., Codes], signed: Sequence[Part], own: Sequence[Part]) -> Codes:
    """Returns the codes of the cells of both columns. Most are equal row by row, and are then encoded only once."""
    if all(map(Part.equals, signed, own)):
        return np.tile(encode(*(part.cells for part in signed)), 2)
    return encode(
        *(np.concatenate([ours.cells, theirs.cells]) for ours, theirs in zip(signed, own, strict=True))
    )


def _hash_codes(heads: Cells, tail_bytes: Cells) -> Codes:
    codes, tails = codes_of(heads), tail_bytes.view(np.uint64)
    # Someone can find two texts whose hashes begin alike.
    first_rows = np.searchsorted(np.maximum.accumulate(codes), codes)
    return codes if np.array_equal(tails, tails[first_rows]) else codes_of(heads, *tails.T)


def number_codes(signed: ValueColumn, own: ValueColumn) -> tuple[Codes, Codes]:
    """Returns codes in which floats that agree to 15 digits are equal, and then the exact codes."""
    if signed.cells.type == own.cells.type and signed.kind != "float64" and not signed.cells.type.wide:
        codes = _codes_of_both(codes_of, signed.cells.parts[:1], own.cells.parts[:1])
        return codes, codes
    signed_floats, signed_long = floats_of(signed)
    own_floats, own_long = floats_of(own)
    floats = np.concatenate([signed_floats, own_floats])
    long_numbers = signed_long | {signed.cells.rows + row: number for row, number in own_long.items()}
    numbering: dict[Decimal, int] = {}
    further_digits = np.zeros(len(floats), np.int64)
    further_digits[[*long_numbers]] = [
        numbering.setdefault(number, len(numbering) + 1) for number in long_numbers.values()
    ]
    exact = codes_of(floats, further_digits)
    if "float64" not in (signed.kind, own.kind):
        return exact, exact
    # A long whole number is an id, and all its digits count.
    may_round = np.abs(floats) < (np.inf if signed.kind == own.kind else _SHORT)
    floats[may_round] = _without_last_digits(floats[may_round], further_digits[may_round] > 0)
    return codes_of(floats, np.where(may_round, 0, further_digits)), exact


def floats_of(column: ValueColumn) -> tuple[Floats, dict[int, Decimal]]:
    """Returns the nearest float of each number, and by row the numbers that their float does not spell."""
    cells, scale = column.cells.data[0], column.cells.type.scale or 0
    if column.kind == "float64":
        return np.where(column.is_null, 0.0, float_values(cells)), {}
    floats = np.full(len(cells), np.inf)
    is_long = np.ones(len(cells), np.bool_)
    if cells.ndim == 1 and scale <= FLOAT_DIGITS:
        is_long = np.abs(cells.astype(np.float64)) >= _SHORT
        floats = cells / 10.0**scale
    long_numbers = {}
    for row, cell in zip(np.flatnonzero(is_long).tolist(), to_ints(cells[is_long]), strict=True):
        number = Decimal(cell).scaleb(-scale, _EXACT)
        floats[row] = float(number)
        if Decimal(repr(float(number))) != number:
            long_numbers[row] = number
    return floats, long_numbers


def _without_last_digits(floats: Floats, is_rounded: Mask) -> Floats:
    """Replaces each run of neighbours that agree to 15 digits by its first number."""
    distinct, places = np.unique(floats, return_inverse=True)
    lower = np.flatnonzero(_are_close(distinct[:-1], distinct[1:]))
    # Every program reads and writes a short number exactly, so 49999.9999999999 is never taken for 50000.
    is_long = np.isin(distinct, floats[is_rounded])
    candidates = np.union1d(lower, lower + 1)
    digits: Any = pc.replace_substring_regex(pa.array(distinct[candidates]).cast(pa.string()), r"e.*|\D", "")
    is_long[candidates] |= pc.binary_length(pc.utf8_trim(digits, "0")).to_numpy() > FLOAT_DIGITS
    starts = np.arange(len(distinct))
    starts[lower[is_long[lower] | is_long[lower + 1]] + 1] = 0
    first = distinct[np.maximum.accumulate(starts)]
    rounded: Floats = np.where(_are_close(first, distinct), first, distinct)[places]
    return rounded


def _are_close(lower: Floats, upper: Floats) -> Mask:
    size = np.maximum(np.abs(lower), np.abs(upper))
    # pandas reads 17 digits of a CSV field, and counts the zeros of 0.000123 among them.
    parser_error = np.minimum(2e-16, 1e-12 * size)
    with np.errstate(over="ignore"):
        return upper - lower <= np.maximum(_LAST_DIGIT * size, parser_error)


class Moments(NamedTuple):
    """Times or durations.

    Attributes:
        seconds: since 1970, in UTC if the time has a zone.
        offsets: the seconds by which its clock is ahead of UTC, or `NO_ZONE`.
    """

    seconds: Integers
    nanoseconds: Integers
    offsets: Integers


def moments_of(column: ValueColumn) -> Moments:
    """Returns the moments of a column of dates, timestamps or durations."""
    cells, type_ = column.cells.data[0], column.cells.type
    offsets = np.full(len(cells), NO_ZONE, np.int64)
    if type_.unit is None:
        return Moments(cells * 86_400, np.zeros_like(cells), offsets)
    seconds, rest = np.divmod(cells, UNITS[type_.unit])
    if type_.zone:
        instants: Any = pa.array(seconds).cast(pa.timestamp("s", type_.zone))
        offsets = pc.local_timestamp(instants).cast(pa.int64()).to_numpy() - seconds
    return Moments(seconds, rest * (UNITS["ns"] // UNITS[type_.unit]), offsets)


def moment_codes(signed: Moments, own: Moments) -> tuple[Codes, Codes]:
    """Returns codes in which the zone does not count, and then the exact codes."""
    seconds, nanoseconds, offsets = map(np.concatenate, zip(signed, own, strict=True))
    if (signed.offsets == NO_ZONE).all() != (own.offsets == NO_ZONE).all():
        # Without a zone, a time is what the clock shows.
        seconds = seconds + np.where(offsets == NO_ZONE, 0, offsets)
    codes = codes_of(seconds, nanoseconds)
    return codes, codes_of(codes, offsets)


def mixed_codes(signed: ValueColumn, own: ValueColumn) -> Codes:
    """Returns the codes of two columns of which one mixes kinds of values, and so consists of Python objects."""
    keys = [*_mixed_keys(signed, is_spelled=False), *_mixed_keys(own, is_spelled=True)]
    return codes_of(pa.array(keys, pa.large_string()).fill_null("").dictionary_encode().indices.to_numpy())


def _mixed_keys(column: ValueColumn, *, is_spelled: bool) -> list[str | None]:
    """Returns one spelling of each value. That of a string begins with an apostrophe.

    Args:
        is_spelled: a text may stand for another kind of value, unless its file says that it is text.
    """
    rows = np.arange(column.cells.rows)
    if column.kind == "mixed":
        is_text = [isinstance(value, str) for value in column.objects(rows)]
    elif column.stored_as_text is not None:
        is_text = column.stored_as_text.tolist()
    else:
        is_text = [column.kind == "text" and not is_spelled] * len(rows)
    keys: list[str | None] = []
    for text, is_string in zip(column.texts(), is_text, strict=True):
        if text is None:
            keys.append(None)
        else:
            keys.append(f"'{text}" if is_string else _value_key(text))
    return keys


def _value_key(text: str) -> str:
    """A code such as 007 is no number, and a date is its midnight."""
    if _PLAIN_NUMBER.fullmatch(text):
        return format(Decimal(text).normalize(_EXACT), "f")
    if text.lower() in ("true", "false"):
        return text.lower()
    with suppress(ValueError, OverflowError):
        if re.match(r"\d{4}-\d\d-\d\d(?!.*\.\d{7})", text):
            return str(datetime.fromisoformat(text))
    return text if re.fullmatch(r"\d\d:\d\d:\d\d(\.\d+)?", text) else f"'{text}"
