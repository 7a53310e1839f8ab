"""Reads numbers, times, truth values and durations in texts. Each function gives null for a text that is none.

The texts alone decide their spelling, and never what would agree with the other table. Otherwise an author whose
program took 1.200 for 1.2, or March for the third day, would get a match.
"""

from __future__ import annotations

from contextlib import suppress
from dataclasses import replace
from datetime import datetime
from typing import Any, Final

import numpy as np
import numpy.typing as npt
import pyarrow as pa
import pyarrow.compute as pc

from zkp_nb.table.readers import numbers
from zkp_nb.table.readers.fields import DATE_FORMATS, Fields, iso_times, typed_columns
from zkp_nb.table.readers.options import DataFile, Reading

ISO_8601: Final = "ISO8601"
NO_ZONE: Final = 2**31
"""The offset from UTC of a time without a zone."""

_CLOCKS: Final = (
    "", " %H:%M", " %H:%M:%S", " %H:%M:%S.%f", " %I:%M %p", " %I:%M:%S %p", ", %H:%M", ", %H:%M:%S",
)  # fmt: skip
_ISO_START: Final = r"^\d{4}(?:-\d\d|\d{4}(?:T|$)|$)"
"""Also a month, a year, or a day such as 20240113."""

_OFFSET: Final = r":\d\d(?:[.,]\d+)? ?(?P<offset>Z|UTC|[-+]\d\d(?::?\d\d)?)\s*$"
_SAMPLE: Final = 50
_DECIMAL_LENGTH: Final = 19
"""Numbers of at most this many characters always fit one decimal type."""


def parse_numbers(texts: Any, name: str, rows: Any, file: DataFile) -> Any:
    """Returns the numbers, under the decimal separator with which most texts are one.

    Args:
        rows: the row of each text, for a message.

    Raises:
        TableError: the separators are ambiguous.
    """
    plain = numbers.with_ascii_signs(texts)
    fits = [
        pc.match_substring_regex(plain, numbers.number_pattern(mark, file))
        for mark in file.known_decimal or ".,"
    ]
    plain = _only(plain, max(fits, key=lambda is_number: is_number.true_count))
    # A float would drop the last digits of a long id.
    is_exact = numbers.all_match(
        plain, rf"^(?:\d{{1,{numbers.MAX_DIGITS}}}|[^a-zA-Z]{{1,{_DECIMAL_LENGTH}}})$"
    )
    reading = Reading(replace(file, types={name: "decimal" if is_exact else "float"}))
    return typed_columns(reading, [Fields(name, plain, rows)], "")[0]


def parse_times(texts: Any) -> dict[str, Any]:
    """Returns the times under each format that reads the most texts. A time with an offset is given in UTC."""
    import pandas as pd

    if (times := iso_times(texts)) is not None:
        return {ISO_8601: times}

    def parse(chosen: Any, time_format: str) -> Any:
        parsed = pd.to_datetime(chosen.to_pandas(), format=time_format, errors="coerce", utc=True)
        return pa.array(parsed).cast(pa.timestamp(parsed.dt.unit)).cast(pa.timestamp("us"), safe=False)

    is_iso = pc.and_not(
        pc.match_substring_regex(texts, _ISO_START), pc.match_substring_regex(texts, r"[.,]\d{6}0*[1-9]")
    )
    in_iso = parse(_only(texts, is_iso), ISO_8601)
    others = texts.filter(in_iso.is_null()).drop_null()
    sample = others.take(np.arange(0, len(others), max(len(others) // _SAMPLE, 1))).to_pylist()
    readings = {ISO_8601: in_iso}
    for day in DATE_FORMATS:
        if formats := [day + clock for clock in _CLOCKS if any(_fits(text, day + clock) for text in sample)]:
            readings[formats[-1]] = pc.coalesce(
                in_iso, *(parse(texts, time_format) for time_format in formats)
            )
    fewest_unread = min(times.null_count for times in readings.values())
    return {name: times for name, times in readings.items() if times.null_count == fewest_unread}


def _fits(text: str, time_format: str) -> bool:
    with suppress(ValueError):
        return bool(datetime.strptime(text, time_format))
    return False


def written_offsets(texts: Any) -> npt.NDArray[np.int64]:
    """Returns the offset from UTC, in seconds, with which each time is written."""
    offsets = pc.struct_field(pc.extract_regex(texts, _OFFSET), "offset").fill_null("").dictionary_encode()
    seconds = np.array([_offset_seconds(text) for text in offsets.dictionary.to_pylist()], np.int64)
    found: npt.NDArray[np.int64] = seconds[offsets.indices.to_numpy()]
    return found


def _offset_seconds(text: str) -> int:
    if not text.startswith(("+", "-")):
        return 0 if text else NO_ZONE
    seconds = 3_600 * int(text[1:3]) + 60 * int(text[3:].lstrip(":") or 0)
    return -seconds if text[0] == "-" else seconds


def parse_bools(texts: Any) -> Any:
    """Returns the truth values: true and false, in any case."""
    words = pc.utf8_lower(texts)
    return pc.equal(_only(words, pc.is_in(words, pa.array(["true", "false"], words.type))), pa.scalar("true"))


def parse_durations(texts: Any) -> Any:
    """Returns the durations, which are written as pandas does, in ISO 8601, or as a time of day."""
    import pandas as pd

    # pandas takes a bare number for nanoseconds, and needs the seconds of a time of day.
    worded = _only(texts, pc.match_substring_regex(texts, r"[:A-Za-z]"))
    complete = pc.replace_substring_regex(worded, r"^(\d+:\d\d)$", r"\1:00")
    return pa.array(pd.to_timedelta(complete.to_pandas(), errors="coerce"))


def _only(texts: Any, is_kept: Any) -> Any:
    """Returns the texts with null in place of the others."""
    return texts.filter(pc.if_else(is_kept, True, None), null_selection_behavior="emit_null")
