"""A translation for any data gives what pandas gives on other data than the dummy, or has no result on them."""

from __future__ import annotations

from pathlib import Path

import numpy as np
import pandas as pd
import pytest

from tests.frontends.general import General
from tests.frontends.pandas_cases import FRAMES
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.symbolic import Context
from zkp_nb.proving.evaluation.plans import ConditionFailed, evaluate

nan = np.nan
DUMMY = {
    "t": pd.DataFrame(
        {
            "k": [*"abcd"],
            "g": [*"xyxy"],
            "n": [4, 9, 2, 7],
            "m": [1, 2, 4, 5],
            "s": ["1", "2", "3", "4"],
            "day": ["2024-03-04", "2024-03-12", "2024-03-20", "2024-03-27"],
        }
    )
}
REAL = {
    "t": pd.DataFrame(
        {
            "k": ["b", "b", None, "c", "Total", "e", "c"],
            "g": [*"xxyxyyy"],
            "n": [2.5, -0.02, 3.75, 0, 2.5, nan, 2.5],
            "m": [0, 0, 2, 0, nan, 0, 8],
            "s": ["1", "-2", "x", None, "1", "7", "7"],
            "day": ["2024-03-04", "2024-03-27", None, "2024-03-05", "2024-04-20", "2024-03-04", "2024-03-06"],
        }
    )
}

EQUAL = """
t.assign(a=t.n.round(), b=np.floor(t.n), c=t.n.fillna(0).astype(int), d=t.n // 2)
t.groupby("g").n.sum().round()
(t.n / t.m * 100).replace([np.inf, -np.inf], np.nan)
(t.n / t.m).replace({np.inf: 1, -np.inf: -1})
t.assign(a=np.where(t.m > 0, t.n / t.m, 0), b=t.m / t.m, c=np.isinf(t.n / t.m), d=np.isfinite(t.n / t.m))
t["r"] = t.n / t.m; t.loc[t.m == 0, "r"] = 0
t.apply(lambda row: row.n / row.m if row.m else 0, axis=1)
t.n.map("{:.1f}".format)
t.s.str.zfill(3)
t.apply(lambda row: max(row.n, row.m), axis=1)
t.dropna(subset="day").assign(day=lambda d: pd.to_datetime(d.day)).resample("W", on="day").n.count()
pd.cut(t.n, [0, 3, 5, 10], labels=["low", "mid", "high"]).value_counts(sort=False)
t["k"] = t.k.astype("category"); t[t.m > 0].groupby(["k", "g"], observed=False).size()
pd.Series({"a": t.groupby("k").n.mean().get("e", 0), "b": np.percentile(t.n, 50)})
t.groupby("k", dropna=False).n.sum() + t[t.m > 0].groupby("k", dropna=False).m.sum()
s = t.groupby("k")[["n", "m"]].sum(); s.loc["Total", "n"] = 1; s.loc["Total", "m"] = 2; s
t.g.replace({"x": 10, "y": 2}).sort_values()
t.loc[t.groupby("g").n.idxmax()]
"""

CONSTANT_FRAMES = """
t.merge(pd.DataFrame({"g": ["x", "z"], "rate": [0.5, 2]}), how="left")
t.g.map(pd.Series([1, 2], index=["x", "y"]))
s = pd.DataFrame({"what": ["sum", "max"]}); s["n"] = [t.n.sum(), t.n.max()]; s.loc[2] = ["min", t.n.min()]; s
s = pd.DataFrame(); s["one"] = 1; s["what"] = ["sum", "max"]; s["n"] = [t.n.sum(), t.n.max()]; s
s = pd.DataFrame(index=["a", "b"], columns=["n"]); s.loc["b", "n"] = t.n.sum(); s.at["c", "m"] = len(t); s
s = pd.DataFrame(0.0, index=["x", "z"], columns=["n"]); s["m"] = t.groupby("g").m.sum(); s
s = pd.DataFrame(index=["y", "x"]); s["m"] = t.groupby("g").m.sum(); s
s = pd.DataFrame(columns=["a", "b"]); s.loc[len(s)] = ["n", t.n.sum()]; s.loc[len(s)] = ["m", 1]; s
s = pd.Series(dtype=float); s["a"] = t.n.sum(); s["b"] = 0; s.iloc[1] = len(t); s
pd.concat([pd.DataFrame(columns=["n", "other"]), t[["g", "n"]]])
pd.concat([t[["g", "n"]], pd.DataFrame([{"g": "none", "n": 0}])], ignore_index=True)
pd.DataFrame(columns=["g"]).merge(t.groupby("g", as_index=False).n.sum(), how="outer")
"""

RAISING = """
t.n.astype(int)
t.n.astype("Int64")
t.s.astype(float)
pd.to_numeric(t.s)
pd.to_datetime("2024-1-" + t.s, format="%Y-%m-%d")
t.n.map(lambda n: round(n))
t.n.map(math.sqrt)
t.k.map(lambda k: k.upper())
t.s.map(lambda s: {"1": 1, "2": 2, "3": 3, "4": 4}[s])
pd.Series([len(t[t.n > 8]) / len(t[t.k == "a"])])
pd.Series([int(t[t.k == "a"].n.mean())])
pd.Series([t.groupby("k").n.sum()["a"]])
pd.Series([t[t.k == "a"].n.iloc[0]])
pd.Series([t[t.k == "a"].n.idxmax()])
pd.Series([max(t[t.k == "a"].n)])
pd.Series([t[t.k == "b"].n.item()])
t.groupby("k").n.sum().loc[["b", "a"]]
t.groupby("k").n.sum().drop("a")
t.groupby(["g", "k"]).n.sum().xs("a", level="k")
t.groupby("k").get_group("a")
t.k.map(t.set_index("k").n)
t.merge(t, on="k", validate="m:1")
t.set_index("k", verify_integrity=True)
t.pivot(index="k", columns="g", values="n")
t.assign(a=[1, 2, 3, 4])
pd.qcut(t.m, 2, labels=False)
"""

ASSUMING = """
t.n / t.m
t.n // t.m
t.m.pct_change()
t.m.dropna().astype(str)
t.s.replace({"1": 1, "2": 2, "3": 3, "4": 4})
s = t.groupby("k").n.sum(); s["Total"] = s.sum(); s
pd.qcut(t.m.clip(upper=t.m.median()), 2, labels=False, duplicates="drop")
t.s.str.split("-", expand=True)
"""


def cases(*texts):
    return pytest.mark.parametrize("code", [line for text in texts for line in text.strip().splitlines()])


@pytest.mark.slow("workflows", one_in=4)
@cases(EQUAL, CONSTANT_FRAMES)
def test_it_gives_what_pandas_gives(code):
    general = General(code, DUMMY)
    assert (general.mismatch(DUMMY), general.mismatch(REAL)) == (None, None)


@pytest.mark.slow("workflows", one_in=24)
@cases(Path(__file__).with_name("idioms.txt").read_text())
def test_idioms_of_reports_hold_with_other_nulls_and_ties(code):
    other = FRAMES["t"].assign(
        n=[4.5, nan, 0, 0, 7.25, 4.5, -0.02, 15, nan, 6],
        x=[nan, 0, nan, 8, nan, 2, 0, nan, 0, 2],
        k=[None, *"bcacb", None, *"cba"],
    )
    general = General(code, FRAMES)
    assert (general.mismatch(FRAMES), general.mismatch({**FRAMES, "t": other})) == (None, None)


@pytest.mark.slow("workflows", one_in=4)
@cases(RAISING)
def test_it_has_no_result_where_pandas_raises(code, monkeypatch):
    errors, require = set(), Context.require

    def record(self, condition, value, error=None):
        errors.add(error)
        return require(self, condition, value, error)

    monkeypatch.setattr(Context, "require", record)
    general = General(code, DUMMY)
    assert general.mismatch(DUMMY) is None
    with pytest.raises(tuple(errors - {None})):
        general.run(REAL)
    with pytest.raises(ConditionFailed):
        evaluate(general.template, REAL)


@cases(ASSUMING)
def test_an_assumption_is_a_condition(code):
    general = General(code, DUMMY)
    assert general.mismatch(DUMMY) is None
    with pytest.raises(ConditionFailed):
        general.mismatch(REAL)


def test_whole_numbers_in_the_dummy_do_not_change_the_plan():
    code = "t.assign(a=t.n.round(), b=np.ceil(t.n.sum()), c=t.n.astype(int), d=t.n.map('{:.1f}'.format))"
    assert General(code, DUMMY).template == General(code, REAL).template


def test_the_size_of_a_group_needs_no_condition():
    code = "t.groupby('g').n.sum() / t.groupby('g').size()"
    assert General(code, DUMMY).template == General(code, DUMMY, may_guess=True).template


@pytest.mark.parametrize(
    ("code", "rewrite"),
    [
        ("t.dropna(axis=1)", "List the columns"),
        ("pd.cut(t.n, [0, t.n.max()])", "with `labels`"),
        ("t.k.str.swapcase()", "with a dictionary"),
    ],
)
def test_what_only_the_data_decide_is_refused(code, rewrite):
    with pytest.raises(Unsupported, match=rewrite):
        General(code, DUMMY)
