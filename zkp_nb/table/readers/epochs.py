"""Dates of Stata, SPSS and SAS: numbers whose display format gives their unit and epoch.

pyreadstat's own conversion leaves many formats as numbers, such as Stata's months, and wraps durations at 24 hours.
"""

from __future__ import annotations

import re
from typing import Any, Final, NamedTuple, cast

import numpy as np
import numpy.typing as npt
import pyarrow as pa

from zkp_nb.table.readers.stored import Array

_SECOND: Final = 10**6
_DAY: Final = 86_400 * _SECOND


class TimeScale(NamedTuple):
    """What a number counts.

    Attributes:
        kind: `date`, `timestamp`, `duration` or `period`.
        unit: in microseconds; for a period, how many of them a year has.
    """

    kind: str
    unit: int
    epoch: str = "1960-01-01"


_WIDTH: Final = r"\d*\.?\d*"
_FORMATS: Final = {
    "Stata": {
        "%-?t?d.*": TimeScale("date", _DAY),
        "%-?tc.*": TimeScale("timestamp", 1000),
        "%-?tw.*": TimeScale("period", 52),
        "%-?tm.*": TimeScale("period", 12),
        "%-?tq.*": TimeScale("period", 4),
        "%-?th.*": TimeScale("period", 2),
        "%-?ty.*": TimeScale("period", 1, "0000-01-01"),
    },
    "SPSS": {
        "[AEJS]?DATE|QYR|MOYR|WKYR": TimeScale("date", _SECOND, "1582-10-14"),
        "DATETIME|YMDHMS": TimeScale("timestamp", _SECOND, "1582-10-14"),
        "[DM]?TIME": TimeScale("duration", _SECOND),
    },
    "SAS": {
        "DATE|DAY|DOWNAME|JULDAY|JULIAN|MONNAME|MONTH|MONYY|QTRR?|WEEKDAY|WEEK[UVW]|(WEEK|WORD)DAT[EX]|YEAR|YYMON"
        "|(DDMMYY|MMDDYY|YYMMDD|MMYY|YYMM|YYQR?)[BCDNPS]?|(B|E|IS)8601DA|NLDATE[A-Z]*|MINGUO|NENGO": TimeScale(
            "date", _DAY
        ),
        "DATETIME|(DATE|MDY)AMPM|DT(DATE|MONYY|WKDATX|YEAR|YYQC)|(B|E|IS)8601D[NTXZ]|NLDATM[A-Z]*": TimeScale(
            "timestamp", _SECOND
        ),
        "TIME|TIMEAMPM|TOD|HHMM|HOUR|MMSS|(B|E|IS)8601TM": TimeScale("duration", _SECOND),
    },
}


def time_scale(program: str, display_format: str) -> TimeScale | None:
    """None if it is not a known format of times."""
    name = display_format if program == "Stata" else display_format.upper()
    scales = (
        scale for pattern, scale in _FORMATS[program].items() if re.fullmatch(f"({pattern}){_WIDTH}", name)
    )
    return next(scales, None)


def to_times(numbers: npt.NDArray[np.float64], scale: TimeScale) -> Array | None:
    """NaN is null, and a period is its first day. None if a number is no time of the years 1 to 9999."""
    is_null, epoch = np.isnan(numbers), np.datetime64(scale.epoch, "us")
    numbers = np.where(is_null, 0, numbers)
    limit = 10_000 * scale.unit if scale.kind == "period" else 10_000 * 366 * _DAY / scale.unit
    if (np.abs(numbers) > limit).any():
        return None
    # Apart, since a float cannot hold the microseconds of several centuries.
    whole, fraction = np.floor(numbers).astype(np.int64), numbers % 1
    if scale.kind == "period":
        if fraction.any():
            return None
        years, periods = np.divmod(whole, scale.unit)
        length = np.timedelta64(7, "D") if scale.unit == 52 else np.timedelta64(12 // scale.unit, "M")
        times = (epoch.astype("M8[Y]") + years.astype("m8[Y]") + periods * length).astype("M8[us]")
    else:
        elapsed = (whole * scale.unit + np.rint(fraction * scale.unit).astype(np.int64)).astype("m8[us]")
        if scale.kind == "duration":
            return cast("pa.Array[Any]", pa.array(elapsed, mask=is_null))
        times = epoch + elapsed
    days = times.astype("M8[D]")
    if ((days < np.datetime64("0001-01-01")) | (days > np.datetime64("9999-12-31")))[~is_null].any():
        return None
    # A date format may hide a time of day.
    is_date = scale.kind != "timestamp" and (days == times).all()
    return cast("pa.Array[Any]", pa.array(days if is_date else times, mask=is_null))
