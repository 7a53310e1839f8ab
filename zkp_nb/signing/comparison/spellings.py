"""Reads the numbers and dates in the text cells of a signer's file.

A column's spelling is decided by its own file, and never by what would agree with the request. Otherwise an author
whose program took 1.200 for 1.2, or March for the third day, would get a match. A cell that does not fit the spelling
stays a string, so that it shows as one difference.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from typing import Final

import pyarrow as pa
import pyarrow.compute as pc

from zkp_nb.errors import TableError
from zkp_nb.signing.comparison.keys import number_key, time_key
from zkp_nb.table.readers import numbers
from zkp_nb.table.readers.fields import DATE_FORMATS, Fields, typed_columns
from zkp_nb.table.readers.options import DataFile, Reading

_CLOCKS: Final = (
    "", " %H:%M", " %H:%M:%S", " %H:%M:%S.%f", " %I:%M %p", " %I:%M:%S %p", ", %H:%M", ", %H:%M:%S",
)  # fmt: skip
_SAMPLE: Final = 50
_DECIMAL_LENGTH: Final = 19
"""Numbers of at most this many characters always fit one decimal type."""


def number_keys(
    file: DataFile, columns: Mapping[str, Mapping[str, int]], delimiter: str
) -> dict[str, dict[str, str]]:
    """Returns the key of each text that is a number, by column. The columns settle each other's separators.

    Args:
        columns: the distinct texts of each, with the first row of each text.

    Raises:
        TableError: the separators are ambiguous.
    """
    fields = []
    types = {}
    for name, rows in columns.items():
        texts = _numbers_among(list(rows), file)
        fields.append(Fields(name, pa.array(texts, pa.large_string()), [rows[text] for text in texts]))
        types[name] = "decimal" if all(map(_fits_decimal, texts)) else "float"
    fields = [column for column in fields if len(column.text)]
    typed = typed_columns(Reading(replace(file, types=types)), fields, delimiter)
    keys: dict[str, dict[str, str]] = {name: {} for name in columns}
    for column, values in zip(fields, typed, strict=True):
        for text, value in zip(column.text.to_pylist(), values.to_pylist(), strict=True):
            # A float would drop the last digits of a long id.
            is_whole = text.strip().isascii() and text.strip().isdecimal()
            if key := number_key(text.strip() if is_whole else str(value)):
                keys[column.name][text] = key
    return keys


def _numbers_among(texts: Sequence[str], file: DataFile) -> list[str]:
    """Returns those that are numbers, with the decimal separator under which most are."""
    written = pa.array(texts, pa.large_string())
    plain = numbers.with_ascii_signs(pc.utf8_trim_whitespace(written))
    best: list[str] = []
    for mark in file.known_decimal or ".,":
        is_number = pc.match_substring_regex(plain, numbers.number_pattern(mark, file))
        fitting = [text for text in written.filter(is_number).to_pylist() if text]
        if len(fitting) > len(best):
            best = fitting
    return best


def _fits_decimal(text: str) -> bool:
    return len(text) <= _DECIMAL_LENGTH and not any(map(str.isalpha, text))


def time_keys(file: DataFile, name: str, texts: Sequence[str]) -> dict[str, str]:
    """Returns the key of each of a column's distinct texts that is a date or a time.

    Raises:
        TableError: two formats fit equally well, and give other dates.
    """
    keys = {text: key for text in texts if (key := time_key(text.strip()))}
    others = [text for text in texts if text not in keys]
    sample = others[:: max(len(others) // _SAMPLE, 1)]
    readings = {}
    for day in DATE_FORMATS if others else ():
        if clocks := [clock for clock in _CLOCKS if _parse_times(sample, [day + clock])]:
            readings[day + clocks[-1]] = _parse_times(others, [day + clock for clock in clocks])
    most = max(map(len, readings.values()), default=0)
    best = {format_: times for format_, times in readings.items() if len(times) == most}
    chosen = next(iter(best.values()), {})
    if any(times != chosen for times in best.values()):
        options = (file.type_option(name, f"timestamp:{format_}") for format_ in best)
        raise TableError(
            f"The dates in column {name!r} of {file.name!r} are ambiguous.",
            why="Their first number may be the day or the month.",
            todo=f"Add {' or '.join(options)}.",
        )
    return keys | chosen


def _parse_times(texts: Sequence[str], formats: Sequence[str]) -> dict[str, str]:
    keys = {}
    for text in texts:
        for format_ in formats:
            try:
                moment = datetime.strptime(text.strip(), format_)
            except ValueError:
                continue
            if key := time_key(moment.isoformat()):
                keys[text] = key
            break
    return keys
