"""The features of ordinary models equal those of pandas, polars and scikit-learn on generated data."""

# ruff: noqa: E501 - one case is one line

import numpy as np
import pandas as pd
import polars as pl
import pytest

from tests.frontends.following import Followed
from zkp_nb.errors import StatementError

IMPORTS = """import polars as pl
from datetime import timedelta
from sklearn.compose import make_column_transformer
from sklearn.model_selection import KFold, StratifiedKFold
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler, TargetEncoder
"""


def frames(seed):
    """Times with ties and long pauses, and values with gaps. Only `day` has no ties."""
    draw, rows = np.random.default_rng(seed), 40
    table = pd.DataFrame(
        {
            "at": pd.Timestamp("1969-12-31")
            + pd.to_timedelta(np.cumsum(draw.choice([0, 30, 60, 90, 400], rows)), "min"),
            "day": pd.Timestamp("2026-01-01") + pd.to_timedelta(np.cumsum(draw.integers(1, 4, rows)), "D"),
            "k": draw.choice([*"abc"], rows),
            "n": draw.integers(-20, 60, rows),
            "x": np.where(draw.random(rows) < 0.25, np.nan, draw.normal(0, 30, rows)),
            "y": draw.permutation(np.arange(rows) % 2),
            "rare": [None, "z", *draw.choice([*"uvw"], rows - 2)],
        }
    )
    return {"t": table, "p": pl.from_pandas(table)}


CASES = """
t.assign(s=np.sin(2 * np.pi * t["at"].dt.hour / 24), c=np.cos(2 * np.pi * t["at"].dt.hour / 24))
t.assign(s=np.sin(t.x), c=np.cos(np.radians(t.n * 1000)), m=t.n.map(math.sin))
p.with_columns(s=(pl.col("n") * math.pi / 6).sin(), c=pl.col("x").cos())
t.assign(m=t.rolling("3h", on="at").n.mean(), s=t.rolling("3h", on="at").x.sum(), c=t.rolling("3h", on="at")["x"].count())
t.assign(**{closed: t.rolling("90min", on="at", closed=closed).n.sum() for closed in ("left", "both", "neither")})
t.assign(**{closed: t.rolling("2h", on="at", closed=closed).x.max() for closed in ("right", "left", "both", "neither")})
t.assign(low=t.rolling("7D", on="day").n.min(), s=t.rolling("7D", on="day", min_periods=3).x.std())
t.assign(m=t.rolling(pd.Timedelta(hours=5), on="at").x.median(), q=t.rolling(timedelta(days=9), on="day").n.quantile(0.25))
t[["n", "at", "x"]].rolling("3h", on="at").sum()
t.rolling("3h", on="at")[["n"]].sum()
t.set_index("at")[["n", "x"]].rolling("4h", closed="left").mean().reset_index()
t.groupby("k").rolling("6h", on="at").n.mean().reset_index()
t.groupby("k")[["at", "n"]].rolling("6h", on="at").max().reset_index()
t.set_index("at").groupby("k").x.rolling("6h", closed="left").min().reset_index()
d = t.set_index("day"); d.assign(m=d.groupby("k").n.transform(lambda s: s.shift().rolling("10D").mean())).reset_index()
s = t.sort_values(["k", "day"]); s.assign(m=s.groupby("k").rolling("8D", on="day").n.sum().to_numpy()).reset_index(drop=True)
t.assign(**{closed: t.n.rolling(3, closed=closed, min_periods=1).sum() for closed in ("left", "both", "neither")})
p.with_columns(m=pl.col("x").rolling_mean_by("day", "1w"), s=pl.col("n").rolling_sum_by("day", "4d", closed="left").over("k"))
p.with_columns(m=pl.col("x").rolling_max_by("at", "1h30m"), s=pl.col("x").rolling_sum_by("at", timedelta(hours=2), closed="both"))
p.reverse().with_columns(m=pl.col("n").rolling_mean_by("at", "3h", min_samples=2), s=pl.col("x").rolling_std_by("at", "9h", closed="none"))
t.assign(a=t.n.ewm(span=5).mean(), b=t.x.ewm(com=0.5).mean(), c=t.x.ewm(halflife=4, min_periods=3).mean())
t.assign(a=t.n.ewm(alpha=0.1, adjust=False).mean(), b=t.x.shift().ewm(span=9, adjust=False).mean(), c=t.n.ewm(alpha=1).mean())
t.assign(a=t.x.ewm(span=4, ignore_na=True).mean(), b=t.x.ewm(span=4, ignore_na=True, adjust=False).mean(), c=(t.n / 7).ewm(alpha=1e-5).mean())
t.assign(a=t.groupby("k").x.transform(lambda s: s.shift().ewm(span=3).mean()))
t.groupby("k")[["n", "x"]].ewm(2).mean().reset_index()
p.with_columns(a=pl.col("n").ewm_mean(span=5).over("k"), b=pl.col("x").ewm_mean(half_life=2, adjust=False), c=pl.col("x").ewm_mean(com=3, ignore_nulls=True, min_samples=4))
t.assign(a=pd.col("n") * 12, b=1 - pd.col("a") / pd.col("a").max(), c=np.log1p(pd.col("n").abs()), d=pd.col("k").str.upper().str[0])
late = pd.col("at").dt.hour >= 12; t.loc[late & ~(pd.col("n") < pd.col("x")), ["n", "k"]].reset_index(drop=True)
t[pd.col("k").isin(["a", "b"])].assign(a=pd.col("x").fillna(pd.col("n")).clip(upper=9), b=pd.col("n").where(pd.col("y") == 1, 0)).reset_index(drop=True)
t.assign(a=pd.col("n").case_when([(pd.col("n") < 0, 0), (pd.col("y") == 1, pd.col("n") * 2)]), b=pd.col("n").groupby(pd.col("k")).shift())
TargetEncoder(cv=StratifiedKFold(3, shuffle=True, random_state=1)).set_output(transform="pandas").fit_transform(t[["k", "rare"]], t.y)
TargetEncoder(smooth=5, target_type="continuous", cv=KFold(4, shuffle=True, random_state=1)).set_output(transform="pandas").fit_transform(t[["rare"]], t.n)
e = TargetEncoder(cv=KFold(3)).set_output(transform="pandas"); e.fit_transform(t[["k"]], t.x.fillna(0.5))
e = TargetEncoder(cv=StratifiedKFold(2)).set_output(transform="pandas"); e.fit_transform(t[["y"]], t.k)
e = TargetEncoder().set_output(transform="pandas").fit(t[["k", "rare"]][9:], t.y.map({0: "no", 1: "yes"})[9:]); e.transform(t[["k", "rare"]])
e = make_column_transformer((make_pipeline(TargetEncoder(cv=KFold(3)), StandardScaler()), ["k"]), ("passthrough", ["n"])).set_output(transform="pandas"); e.fit_transform(t, t.y)
"""


@pytest.mark.slow("differential", one_in=36)
@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize("code", CASES.strip().split("\n"))
def test_the_plan_gives_the_real_values(code, seed):
    assert not Followed(IMPORTS + code, frames(seed)).fit(partial=True).unproven


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize(
    "values",
    ["np.sin(t.n)", "t.n.ewm(span=5).mean()", 't.rolling("3h", on="at").n.mean()'],
)
def test_a_value_that_is_off_by_a_millionth_does_not_fit(values):
    followed = Followed(f"t[['n']].assign(a={values})", frames(0))
    followed.fit()
    forged = followed.real.copy()
    forged.loc[7, "a"] *= 1 + 1e-6
    with pytest.raises(StatementError):
        followed.fit(forged)
