"""Dates, times, durations and zones: pandas' result is accepted, and forged witnesses are not."""

from __future__ import annotations

import pandas as pd
import pytest

from tests.circuits.statements.plans import checking
from tests.circuits.statements.plans.building import (
    P,
    T,
    X,
    number,
    ordered,
    select,
    string,
)
from tests.circuits.statements.plans.forger import table
from tests.circuits.statements.plans.forgeries_helpers import cases, check
from zkp_nb.circuits.plans import dates, integers
from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.constraints import Balance, Nonnegative, Zero
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import lift
from zkp_nb.errors import StatementFalse
from zkp_nb.formats.plan.expressions import Literal, Unsupported, call
from zkp_nb.table import from_frame


def times(*texts):
    return pd.Series(pd.to_datetime([*texts], format="ISO8601")).dt.as_unit("us")


NAIVE = times("1900-02-28 23:59:59.5", "1969-12-31 01:02:03", "2000-02-29", None, "2024-12-31 12:00")
UTC = times("2021-03-28 00:59:59", "2021-03-28 01:00", "2021-10-31 00:30", "2021-10-31 01:30", None)
PARIS = UTC.dt.tz_localize("UTC").dt.tz_convert("Europe/Paris")
INSTANT = Literal(type="timestamp", value="2021-03-28T03:00:00+02:00")
Y2K = Literal(type="date", value="2000-01-01")
SINCE = call("-", X, Y2K)


def parts(*names):
    return [call(name, X) for name in names]


def in_place(expr):
    return select(ordered(T, P), m=expr)


CASES = {
    "day_of_year": (NAIVE, call("day_of_year", X), NAIVE.dt.day_of_year),
    "second": (NAIVE, call("second", X), NAIVE.dt.second),
    "make_date": (NAIVE, call("make_date", *parts("year", "month", "day")), NAIVE.dt.normalize()),
    "add_years": (NAIVE, call("add_years", X, number(-1)), NAIVE - pd.DateOffset(years=1)),
    "duration": (NAIVE, SINCE, NAIVE - pd.Timestamp(2000, 1, 1)),
    "seconds": (NAIVE, call("seconds", SINCE), (NAIVE - pd.Timestamp(2000, 1, 1)).dt.total_seconds()),
    "there_and_back": (NAIVE, call("+", Y2K, call("/", call("*", SINCE, number(2)), number(2))), NAIVE),
    "local_hour": (PARIS, call("hour", X), PARIS.dt.hour),
    "local_midnight": (PARIS, call("date_trunc", string("day"), X), PARIS.dt.normalize()),
    "repeated_hour": (
        PARIS, call("date_trunc", string("hour"), X), UTC.dt.floor("h").dt.tz_localize("UTC")
    ),
    "other_zone": (
        PARIS,
        call("timezone", string("Asia/Kathmandu"), X),
        PARIS.dt.tz_convert("Asia/Kathmandu").dt.tz_localize(None),
    ),
    "fixed_offset": (UTC, call("timezone", string("-05:30"), X), UTC.dt.tz_localize("-05:30")),
    "instant": (PARIS, call(">=", X, INSTANT), pd.array([False, True, True, True, None])),
}  # fmt: skip


@pytest.mark.parametrize(("column", "expr", "expected"), CASES.values(), ids=list(CASES))
def test_the_result_of_pandas(column, expr, expected):
    checking.check(in_place(expr), {"t": pd.DataFrame({"x": column})}, pd.DataFrame({"m": expected}))


@pytest.mark.parametrize(
    ("column", "expr", "error", "reason"),
    [
        (NAIVE, call("make_date", number(2023), *parts("month", "day")), StatementFalse, "does not exist"),
        (NAIVE, call("+", X, X), Unsupported, "not supported for time values and time values"),
        (NAIVE, call("date_trunc", string("eon"), X), Unsupported, "truncated to a year"),
        (NAIVE, call("timezone", string("Europe/Paris"), X), Unsupported, "from 1970"),
        (UTC, call("timezone", string("Europe/Nowhere"), X), Unsupported, "not known"),
    ],
)
def test_refusals(column, expr, error, reason):
    with pytest.raises(error, match=reason):
        checking.check(in_place(expr), {"t": pd.DataFrame({"x": column})}, pd.DataFrame({"m": column}))


def one(column):
    return {"t": from_frame(pd.DataFrame({"x": column}))}


# 2001-01-01 is the first day of year 1 of cycle 5. The columns are copied in the order year, start, leap, day.
@cases(
    other_year_with_its_start=(
        [2002],
        {"copy_terms 0": [2], "copy_terms 1": [731], "use_counts 0": {1: 0, 2: 1}},
        Zero,
    ),
    other_year_with_the_same_start=([2002], {"copy_terms 0": [2]}, Balance),
    day_367=(
        [2000],
        {
            "copy_terms 0": [0],
            "copy_terms 1": [0],
            "copy_terms 2": [1],
            "copy_terms 3": [367],
            "use_counts 0": [1, 0],
        },
        Balance,
    ),
    other_cycle=([2401], {"__init__ 0": [6]}, Zero),
)
def test_year(false, lies, kind):
    inputs = one([pd.Timestamp(2001, 1, 1).date()])
    check(in_place(call("year", X)), inputs, table(m=[2001]), table(m=false), lies, kind)


WINTER_TIME = {
    "copy_terms 0": [0],
    "copy_terms 1": [196_819_200],
    "copy_terms 2": [3600],
    "use_counts 0": [1, 0],
}


@cases(
    of_another_period=([3600], WINTER_TIME, Nonnegative),
    of_no_period=([3600], {"copy_terms 2": [3600]}, Balance),
)
def test_offset_of_a_zone(false, lies, kind):
    inputs = one(times("1976-07-01").dt.tz_localize("UTC"))
    offset = call("-", call("epoch", call("timezone", string("Europe/Paris"), X)), call("epoch", X))
    check(in_place(offset), inputs, table(m=[7200]), table(m=false), lies, kind, [2500])


@pytest.mark.parametrize(
    ("start", "months"), [("1993-10-01", 3), ("2024-01-31", 1), ("1900-03-31", -1), ("1969-12-31", 362)]
)
def test_a_verifier_moves_a_constant_date_without_numpy(start, months, monkeypatch):
    for module in (dates, integers):
        monkeypatch.setattr(module, "np", None)
    day = (pd.Timestamp(start) - pd.Timestamp(0)).days
    found = dates.add_months(Rows(Circuit(64, ()).space(1)), lift(day), lift(months))
    assert found.constant == (pd.Timestamp(start) + pd.DateOffset(months=months) - pd.Timestamp(0)).days
