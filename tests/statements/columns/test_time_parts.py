"""Hours, minutes, seconds and days of the week."""

from __future__ import annotations

import itertools
from datetime import datetime
from typing import get_args

import numpy as np
import pandas as pd
import polars as pl
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.legacy import claims
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.legacy.columns.calendar import DatePart, of_days
from zkp_nb.legacy.columns.time_part import TimePart

from ..forging import claimed, forged, witness_of
from ..frames import Case, committed, edited

TIMES = ["2026-12-20 04:05:59.25", "1969-12-31 23:59:59", None, "1970-01-01", "2262-01-01 12:00"]
WHEN = pd.DataFrame({"when": pd.to_datetime(pd.Series(TIMES), format="ISO8601"), "n": range(5)})


IN_PANDAS = {"weekday": "day_of_week", "yearday": "day_of_year"}


def part_of(part: str, frame: pd.DataFrame = WHEN) -> Case:
    found = getattr(frame.when.dt, IN_PANDAS.get(part, part))
    child = frame.assign(p=found.convert_dtypes())
    return Case(claims.time_part("when", part, into="p"), committed(child, "out", [committed(frame, "in")]))


@pytest.mark.parametrize("part", get_args(TimePart))
@pytest.mark.parametrize("unit", ["ns", "us", "s"])
def test_parts_of_timestamps(part: str, unit: str) -> None:
    frame = WHEN.assign(when=WHEN.when.astype(f"datetime64[{unit}]"))
    if part in get_args(DatePart):
        frame.loc[4, "when"] = pd.Timestamp("2096-02-29 12:00")
    case = part_of(part, frame)
    assert max(case.sizes) <= 1024
    assert case.holds()
    if unit != "ns":
        return
    (output,) = (case.subjects[each] for each in case.statement.outputs)
    right = output.table.column("p").data[0]
    for row in (0, 4):
        for value in {right[row] + 1, right[row] - 1, right[row] + 7, 24, 60, -1} - {right[row]}:
            assert forged(case, (output, "p", "value", row, int(value)))
    assert forged(case, (output, "p", "null", 2, False))
    assert forged(case, (output, "p", "null", 0, True))


@pytest.mark.parametrize("part", get_args(DatePart))
def test_each_day_of_the_calendar(part: str) -> None:
    days = pd.Series(pd.date_range("1900-03-01", "2096-02-29", freq="D"))
    found = of_days((days - days[0]).dt.days.to_numpy(np.int64), part)  # type: ignore[arg-type]
    known = days >= "1901" if part == "yearday" else slice(None)
    assert (found == getattr(days.dt, IN_PANDAS.get(part, part)))[known].all()


@pytest.mark.parametrize("part", get_args(DatePart))
def test_other_parts_of_dates_are_refused(part: str) -> None:
    """The day, the year and the month beside it, each with the remainders that follow."""
    frame = pd.DataFrame({"when": pd.to_datetime(["2024-02-29", "2023-12-31", "2024-03-01", "2025-02-28"])})
    case = part_of(part, frame)
    (output,) = (case.subjects[each] for each in case.statement.outputs)
    right = output.table.column("p").data[0]
    number = next(
        at for at, each in enumerate(case.programs) if any(aux.label == "date/year" for aux in each.aux)
    )
    changes = [(0, 0, 0), *itertools.permutations((0, 0, 1)), *itertools.permutations((0, 0, -1))]
    for row, value, by in itertools.product((0, 3), (-1, 1), dict.fromkeys(changes)):
        case.tables[output.dataset_id] = edited(output, "p", "value", row, int(right[row]) + value)

        def cheat(aux: dict[str, list[int]], row: int = row, by: tuple[int, ...] = by) -> None:
            third = "later" if part == "yearday" else "month"
            for name, more in zip(("fours", "year", third), by, strict=True):
                aux[f"date/{name}"][row] += more

        assert case.cheated(cheat, number)


def test_days_of_1900_are_not_counted() -> None:
    frame = pd.DataFrame({"when": pd.to_datetime(["1900-12-31", "1901-01-01"])})
    with pytest.raises(StatementError, match="from January 1901 to February 2096"):
        part_of("yearday", frame)
    assert part_of("yearday", frame.tail(1)).holds()


def test_other_units_are_refused() -> None:
    """An hour more, and less than nothing left of the time; or an hour that is none of the day's."""
    case = part_of("hour")
    (output,) = (case.subjects[each] for each in case.statement.outputs)
    passed = witness_of(case)
    units = passed.table.column("units").data[0]
    for row, more in ((0, 1), (1, -1), (3, 24)):
        hour = int(output.table.column("p").data[0][row]) + more
        edit = (passed, "units", "value", row, int(units[row]) + more)
        assert forged(case, edit, (output, "p", "value", row, hour % 24))
        assert forged(case, edit, (output, "p", "value", row, hour))


def test_what_is_said() -> None:
    assert (
        part_of("hour").sentence == "`out` has the rows of `in` in the same order, with p = the hour of when."
    )
    assert part_of("weekday").sentence.endswith("with p = the day of the week (Monday is 0) of when.")
    assert claimed(part_of("weekday"), first=1)
    assert claimed(part_of("minute"), part="second")


def test_days_of_dates_and_of_polars() -> None:
    frame = pl.DataFrame({"when": pl.Series(["2026-12-20", "1969-12-29", None]).str.to_date()})
    child = frame.with_columns(p=pl.col("when").dt.weekday())
    case = Case(
        claims.time_part("when", "weekday", into="p"), committed(child, "out", [committed(frame, "in")])
    )
    assert case.holds()
    assert case.sentence.endswith("(Monday is 1) of when.")
    month = frame.with_columns(p=pl.col("when").dt.month())
    case = Case(
        claims.time_part("when", "month", into="p"), committed(month, "out", [committed(frame, "in")])
    )
    assert case.holds()
    with pytest.raises(StatementError, match="which has no hour"):
        Case(claims.time_part("when", "hour", into="p"), committed(child, "out", [committed(frame, "in")]))


def test_clocks_in_utc_never_change() -> None:
    assert part_of("hour", WHEN.assign(when=WHEN.when.dt.tz_localize("UTC"))).holds()


def test_what_is_not_claimed() -> None:
    parent = committed(WHEN, "in")
    wrong = committed(WHEN.assign(p=WHEN.when.dt.hour.convert_dtypes() + 1), "out", [parent])
    with pytest.raises(StatementFalse, match="4 values of column 'p'"):
        Case(claims.time_part("when", "hour", into="p"), wrong)
    with pytest.raises(StatementError, match="from March 1900 to February 2096"):
        part_of("month")
    there = WHEN.assign(when=WHEN.when.dt.tz_localize("Europe/Kyiv"))
    with pytest.raises(StatementError, match="whose UTC offsets proofs do not support"):
        part_of("hour", there)


@settings(max_examples=20, deadline=None)
@given(st.data(), st.sampled_from(get_args(TimePart)))
def test_random_times_agree_with_polars(data: st.DataObject, part: str) -> None:
    first = datetime(1901, 1, 1) if part == "yearday" else datetime(1900, 3, 1)
    times = st.datetimes(first, datetime(2096, 2, 29))
    assert of_polars(data.draw(st.lists(times, min_size=1, max_size=5)), part).holds()


def test_days_of_the_year_1900_are_not_claimed() -> None:
    assert of_polars([datetime(1901, 1, 1)], "yearday").holds()
    with pytest.raises(StatementError, match="from January 1901 to February 2096"):
        of_polars([datetime(1900, 12, 31)], "yearday")


def of_polars(times: list[datetime], part: str) -> Case:
    """The claim that a column is what polars gives as that part of the times."""
    frame = pl.DataFrame({"when": times})
    child = frame.with_columns(p=getattr(pl.col("when").dt, {"yearday": "ordinal_day"}.get(part, part))())
    return Case(
        claims.time_part("when", part, into="p"),  # type: ignore[arg-type]
        committed(child, "out", [committed(frame, "in")]),
    )


@pytest.mark.parametrize("unit", ["ns", "s", "date"])
def test_months_begin_on_their_first_day(unit: str) -> None:
    times = ["2026-12-20 04:05:59", "1969-12-31 23:59:59", None, "2024-02-29", "2096-02-01"]
    frame = pl.DataFrame({"when": pl.Series(times).str.to_datetime("%Y-%m-%d %H:%M:%S", strict=False)})
    frame = frame.with_columns(
        when=pl.coalesce("when", pl.Series(times).str.to_datetime("%Y-%m-%d", strict=False))
    )
    starts = frame.with_columns(month=pl.col("when").dt.truncate("1mo"))
    if unit == "date":
        starts = starts.with_columns(pl.col("month").dt.date())
    else:
        frame, starts = (
            pl.from_pandas(each.to_pandas().astype(f"datetime64[{unit}]")) if unit == "ns" else each
            for each in (frame, starts)
        )
    case = Case(
        claims.time_floor("when", "month", into="month"), committed(starts, "out", [committed(frame, "in")])
    )
    assert case.sentence.endswith("with month = the start of the month of when.")
    assert max(case.sizes) <= 1024
    assert case.holds()
    (output,) = (case.subjects[each] for each in case.statement.outputs)
    right = output.table.column("month").data[0]
    day = 1 if unit == "date" else int(right[0]) // 20_788  # days up to December 2026
    for row in (0, 1, 3, 4):
        for more in (1, -1, day, -day, 31 * day, -30 * day):
            assert forged(case, (output, "month", "value", row, int(right[row]) + more))
    assert forged(case, (output, "month", "null", 0, True))
