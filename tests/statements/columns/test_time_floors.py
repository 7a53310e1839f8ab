"""Times cut off at the start of a unit."""

from __future__ import annotations

import pandas as pd
import polars as pl
import pytest

from tests.legacy import claims
from zkp_nb.errors import StatementError, StatementFalse

from ..forging import claimed, forged
from ..frames import Case, committed

TIMES = ["2026-12-20 04:05:59.25", "1969-12-31 23:59:59", None, "1970-01-01", "2262-01-01 12:00"]
WHEN = pd.DataFrame({"when": pd.to_datetime(pd.Series(TIMES), format="ISO8601"), "n": range(5)})
LENGTHS = {"day": "D", "hour": "h", "minute": "min", "second": "s"}


def start_of(unit: str, frame: pd.DataFrame = WHEN) -> Case:
    child = frame.assign(start=frame.when.dt.floor(LENGTHS[unit]))
    return Case(
        claims.time_floor("when", unit, into="start"), committed(child, "out", [committed(frame, "in")])
    )


@pytest.mark.usefixtures("wide_limbs")
@pytest.mark.parametrize("unit", LENGTHS)
@pytest.mark.parametrize("stored", ["ns", "us", "s"])
def test_starts_of_timestamps(unit: str, stored: str) -> None:
    case = start_of(unit, WHEN.assign(when=WHEN.when.astype(f"datetime64[{stored}]")))
    assert case.holds()
    assert max(case.sizes) <= 1024
    (output,) = (case.subjects[each] for each in case.statement.outputs)
    length = int(pd.Timedelta(1, LENGTHS[unit]).total_seconds()) * 10**6
    for row in (0, 1, 4):
        right = int(output.table.column("start").data[0][row])
        for other in (right + 1, right - 1, right + length, right - length, 0 if row else 1):
            assert forged(case, (output, "start", "value", row, other))
    assert forged(case, (output, "start", "null", 2, False))
    assert forged(case, (output, "start", "null", 0, True))
    # Cut off at another unit it is something else.
    assert claimed(case, unit="hour" if unit == "day" else "day")


def test_days_may_be_dates() -> None:
    frame = pl.from_pandas(WHEN)
    child = committed(frame.with_columns(day=pl.col("when").dt.date()), "out", [committed(frame, "in")])
    case = Case(claims.time_floor("when", "day", into="day"), child)
    assert case.holds()
    assert (
        case.sentence
        == "`out` has the rows of `in` in the same order, with day = the start of the day of when."
    )
    (output,) = (case.subjects[each] for each in case.statement.outputs)
    for row, day in enumerate(output.table.column("day").data[0].tolist()):
        assert forged(case, (output, "day", "value", row, day + 1)), row
        assert forged(case, (output, "day", "value", row, day - 1)), row
    with pytest.raises(StatementError, match="which holds no hours"):
        claims.time_floor("when", "hour", into="day").state(child)


@pytest.mark.usefixtures("wide_limbs")
@pytest.mark.parametrize("stored", ["ns", "us", "s"])
def test_weeks_begin_on_monday(stored: str) -> None:
    frame = WHEN.assign(when=WHEN.when.astype(f"datetime64[{stored}]"))
    starts = frame.when.dt.to_period("W").dt.start_time.astype(frame.when.dtype)
    assert starts.dropna().dt.day_name().unique().tolist() == ["Monday"]
    child = committed(frame.assign(week=starts), "out", [committed(frame, "in")])
    case = Case(claims.time_floor("when", "week", into="week"), child)
    assert case.holds()
    assert case.sentence.endswith("with week = the start of the week (a Monday) of when.")
    (output,) = (case.subjects[each] for each in case.statement.outputs)
    day = 86_400 * 10**6
    for row in (0, 1, 3, 4):
        right = int(output.table.column("week").data[0][row])
        # Other days, other weeks, and the Thursday from which times are counted.
        for other in (
            right + 1,
            right + day,
            right - day,
            right + 3 * day,
            right + 7 * day,
            right - 7 * day,
            0,
        ):
            assert forged(case, (output, "week", "value", row, other))
    assert forged(case, (output, "week", "null", 2, False))
    assert claimed(case, unit="day")


def test_dates_have_weeks_too() -> None:
    days = pl.DataFrame({"day": pl.from_pandas(WHEN.when).dt.date()})
    weeks = days.with_columns(week=pl.col("day").dt.truncate("1w"))
    case = Case(
        claims.time_floor("day", "week", into="week"), committed(weeks, "out", [committed(days, "in")])
    )
    assert case.holds()
    (output,) = (case.subjects[each] for each in case.statement.outputs)
    right = output.table.column("week").data[0].tolist()
    for row, other in [(0, right[0] + 1), (1, right[1] - 7), (3, 0), (3, right[3] + 7)]:
        assert forged(case, (output, "week", "value", row, other))
    # Of a time, the start of its week may be a date as well.
    times = pl.from_pandas(WHEN[["when"]])
    dated = times.with_columns(week=pl.col("when").dt.truncate("1w").dt.date())
    case = Case(
        claims.time_floor("when", "week", into="week"), committed(dated, "out", [committed(times, "in")])
    )
    assert case.holds()
    (output,) = (case.subjects[each] for each in case.statement.outputs)
    assert forged(case, (output, "week", "value", 0, right[0] + 1))
    assert forged(case, (output, "week", "value", 0, right[0] + 7))


def test_what_is_no_start_is_refused() -> None:
    parent = committed(WHEN, "in")
    later = committed(WHEN.assign(day=WHEN.when.dt.ceil("D")), "out", [parent])
    with pytest.raises(StatementFalse):
        claims.time_floor("when", "day", into="day").state(later)
    with pytest.raises(StatementError):
        claims.time_floor("n", "day", into="day").state(later)
