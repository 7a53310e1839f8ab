"""`resample`, `asfreq`, `reindex` and `date_range` give the rows that pandas gives."""

import numpy as np
import pandas as pd
import pytest

from tests.frontends.following import Followed
from zkp_nb.errors import StatementError

TIMES = ["2019-11-30 00:00", "2019-12-15 00:00", "2019-12-31 18:30", "2020-02-29 00:00", "2020-03-02 07:00"]
HOURS = pd.to_timedelta([1, 4, 5, 17, 30, 31], "h")
VALUES = {"n": [4, -3, 9, 4, 7, 0], "x": [1.5, np.nan, -2.25, 8.0, np.nan, 0.5], "k": list("ababba")}
FRAMES = {
    # Not sorted, with a tie and a missing time.
    "months": pd.DataFrame({"d": pd.to_datetime([TIMES[2], *TIMES]), **VALUES}),
    "gaps": pd.DataFrame({"d": pd.to_datetime([None, *TIMES]), **VALUES}),
    "hours": pd.DataFrame(VALUES, index=pd.Index(pd.Timestamp("2021-03-27 02:00") + HOURS, name="d")),
    "days": pd.DataFrame(VALUES, index=pd.date_range("2021-01-28", periods=6, freq="B", name="d")),
}

CASES = """
months.resample("10YS", on="d").n.sum()
months.resample("2ME", on="d").x.mean()
months.resample("2MS", on="d", closed="right", label="right").n.sum()
months.resample("QE-JAN", on="d").n.max()
months.resample("YS-MAR", on="d").size()
months.resample("BME", on="d").n.sum()
months.resample("SMS", on="d").n.sum()
months.resample("SME", on="d").n.sum()
months.resample("3W-TUE", on="d").x.count()
months.resample("W", on="d", closed="left", label="left").n.sum()
months.resample("10D", on="d").n.sum()
months.resample("B", on="d").n.sum()
months.groupby(["k", pd.Grouper(key="d", freq="2MS")]).n.sum()
gaps.resample("2MS", on="d").n.sum()
hours.resample("5h").agg({"n": "sum", "x": "last"})
hours.resample("7h", origin="start", closed="right").n.sum()
hours.resample("7h", origin="epoch", offset="30min", label="right").n.sum()
hours.resample("7h", origin="end").n.sum()
hours.resample("7h", origin="end_day").n.sum()
hours.tz_localize("UTC").tz_convert("Europe/Paris").resample("5h").n.sum()
hours.resample("4h").ffill()
hours.resample("4h", closed="right").ffill()
hours.resample("4h", label="right").bfill()
hours.resample("2h").nearest()
hours.n.set_axis(hours.index.min() + pd.to_timedelta(hours.n * 130, "ms")).resample("700ms").sum()
days.resample("D").asfreq()
days.x.resample("D").asfreq(fill_value=0)
days.resample("12h").ffill(limit=2)
days.resample("12h").bfill(limit=1)
days.x.resample("D").interpolate()
days.resample("W").ffill()
days.resample("D").n.sum().head(4)
days.resample("6h").n.sum().max() - days.n
days.asfreq("D")
days.asfreq("18h", method="ffill")
days.asfreq("2B").x
days[["n", "x"]].asfreq("D", fill_value=0)
days.reindex(pd.date_range("2021-01-01", "2021-02-28"))
days.reindex(pd.date_range("2021-01-01", periods=30, freq="B"), method="nearest", tolerance="2D")
days.reindex(pd.date_range("2020-01-01", periods=30, freq="MS"))
days.reindex(pd.date_range(days.index.min(), days.index.max()))
days.reindex(pd.date_range(days.index.min(), periods=3, freq="W-FRI"))
days.reindex_like(hours, method="ffill")
days.iloc[::-1].reindex(pd.date_range("2021-01-27", periods=9), method="ffill")
months.x.reindex(range(-2, 30), fill_value=7)
months.x.reindex([5, 1, 1, 9])
hours.n.resample("2h").interpolate()
hours.resample("3h").n.transform("sum")
hours.groupby("k").resample("5h").n.sum()
days.groupby("k").resample("D").n.sum()
days.groupby("k").n.resample("D").ffill(limit=1)
months.groupby("k").resample("2MS", on="d")[["n", "x"]].mean()
days.n.tz_localize("Europe/Paris").resample("2D").sum()
hours.n.tz_localize("UTC").tz_convert("Europe/Paris").asfreq("3h")
days.head(1).resample("D").asfreq()
days.n.resample("2D").apply(lambda s: s.max() - s.min())
days.n.resample("h").ffill().resample("2D").mean()
days.n.reindex(pd.bdate_range("2021-01-01", "2021-03-01"), fill_value=0)
""".strip().splitlines()


def followed(code):
    return Followed(code, {name: frame for name, frame in FRAMES.items() if name in code})


@pytest.mark.slow("workflows", one_in=24)
@pytest.mark.parametrize("code", CASES)
def test_every_column_fits(code):
    assert followed(code).fit().unproven == {}


@pytest.mark.parametrize("rows", [slice(1, None), slice(-1), [0, 1, 3, 4, 5, 6, 7]])
def test_a_result_that_lacks_an_interval_does_not_fit(rows):
    upsampled = followed('days.resample("D").asfreq()')
    with pytest.raises(StatementError):
        upsampled.fit(upsampled.real.iloc[rows])
