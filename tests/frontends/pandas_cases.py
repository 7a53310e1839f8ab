"""Code over the frames `t`, `u` and `w`, one case on each line."""

from __future__ import annotations

import numpy as np
import pandas as pd

nan = np.nan
FRAMES = {
    "t": pd.DataFrame(
        {
            "id": [7, 3, 11, 5, 2, 13, 1, 8, 4, 10],
            "k": ["a", "b", "a", None, "c", "b", "a", "c", "b", "a"],
            "g": [1, 2, 2, 1, 1, 1, 1, 2, 2, 2],
            "n": [4, -3, 9, 0, 7, 4, -8, 15, 1, 6],
            "x": [1.5, nan, -2.25, 8.0, 3.5, nan, 0.5, 12.75, 4.0, 6.5],
            "f": [True, False, True, True, False, False, True, False, True, True],
            "s": [" Ann Lee", "bo-7", "Cy, Mr. X", "12", None, "3.5", "ab ab", "Zed", "x_1 ", "$1,200"],
            "d": pd.to_datetime(["2021-01-30 08:15"] * 10) + pd.to_timedelta(np.arange(10) * 173, "h"),
        }
    ),
    "u": pd.DataFrame({"k": ["b", "a", "z", None], "m": [10, 20, 30, 40], "n": [1, 2, 3, 4]}),
    "w": pd.DataFrame(
        {
            "p": [1.0, 4.0, nan, 2.5],
            "q": [3, 1, 8, 6],
            "day": ["2020-03-01", "2020-04-15", "2021-12-31", "2019-02-28"],
        },
        index=pd.Index(["c", "a", "b", "e"], name="k"),
    ),
}

EXACT = r"""
t[["n", "k"]]
t[t.n > 3]
t[(t.x != 8) & ~(t.k == "a")]
t[~(t.x > 2) | t.f]
t.loc[t.k.isin(["a", None]), "id":"n"]
t.loc[lambda d: d.x.between(1, 8), ["id"]]
t[t.n > 0][t.g == 1]
t.loc[2:5]
t.loc[[4, 1]]
t.iloc[2:7, :3]
t.iloc[::3]
t.loc[::-1]
t[["n", "x"]].describe().loc["min":"50%"]
t.iloc[[5, -1]]
t[: int(len(t) * 0.8)]
t[t.f].iloc[1:-1]
t.sort_values("id").head(3)
t.sort_values(["g", "x"], ascending=[False, True]).tail(4)
t.sort_values("k", key=lambda s: s.str.upper(), kind="stable")
t.nlargest(3, "n")
t.n.nsmallest(5, keep="all")
t.drop(columns=["s", "d"]).drop(t[t.n < 0].index)
t.drop([0, 3])
t.loc[t[t.f].index]
t.filter(regex="^[kn]").add_prefix("a_")
t.select_dtypes("number")
t.query("n > 0 & k in ['a', 'b'] or `x` < 0")
least = 3; t.query("@least <= n < 9 and k.notna()")
t.eval("y = n * 2 + g")
t.dropna()
t.dropna(subset=["x", "k"], how="all")
t.dropna(thresh=8)
t.dropna(axis=1)
t[t.columns[t.isnull().mean() < 0.15]]
t[[each for each in t if pd.api.types.is_numeric_dtype(t[each])]]
t.assign(y=t.n / (t.g - 1))
t.assign(y=(t.n / (t.g - 1)).replace([np.inf, -np.inf], 0))
t.assign(y=t.x.interpolate(), z=t.x.skew(), e=t.n.kurt())
t.assign(y=t.d + pd.offsets.MonthEnd(0), z=t.d + pd.offsets.MonthEnd(1), e=t.d - pd.offsets.MonthBegin(1))
t.assign(y=t.k.apply(lambda v: 1 if type(v) == str else 0), z=t.x.apply(lambda v: 1 if v is not None else 0))
t.assign(y=t[["id", "g"]].astype(str).agg("-".join, axis=1), z=t.apply(lambda r: "{}/{b}".format(r.n, b=r.g), axis=1))
t.dropna().apply(lambda r: re.search(r"(\w) ", r.s).group(1) if re.match(" ?[A-Z][a-z]+ ", r.s) else "-", axis=1)
t.dropna().apply(lambda r: 1 if re.prefixmatch("[A-Z]", r.s) else 0, axis=1)
t.groupby("g").agg({"k": pd.Series.nunique})
pd.DataFrame([t.n, t.g]).T
pd.DataFrame(np.c_[t.n, t.g])
out = pd.DataFrame(columns=["n", "g"]); out["g"] = t.g; out["n"] = t.n; out
t.drop_duplicates(["k", "g"])
t.drop_duplicates("n", keep="last")
t[t.duplicated("k", keep=False)]
t[t.x > t.x.mean()]
t[t.k.isin(u.k)]
t[~t.n.isin(u.n.unique())]
t[t[["x", "k"]].isna().any(axis=1)]
t["y"] = t.n * t.x - 1
t.n = t.n // 4 + t.n % 3
t["n"] += t.f
t.loc[t.n > 3, "x"] = 0
t.loc[t.n > 3, "y"] = t.n * 2
t.loc[t.f, ["n", "g"]] = 0
t.loc[t.k == "a", "x"] = t.loc[t.k == "a", "x"] / 2
t.loc[t.x.isna(), "x"] = t.n[t.x.isna()].values
t.at[2, "n"] = 99
t.iloc[0, 3] = 5
t[["a", "b"]] = t[["n", "g"]] * 2
t["y"] = t[t.f].n.cumsum()
t["y"] = t.sort_values("id").n.shift()
t["y"] = range(1, len(t) + 1)
t["y"] = list("abcdefghij")
t.insert(0, "one", 1); del t["s"]
t.fillna({"x": t.x.median(), "k": "none"}, inplace=True)
t.rename(columns=str.upper, inplace=True)
t.columns = [each + "_" for each in t.columns]
for at in range(12): t.loc[(t.n > at) & (t.n < at + 3), "n"] = t.n + 1
t.assign(a=lambda d: d.n + 1, b=lambda d: d.a**2, c=abs(t.x), e=-t.n)
t.assign(y=t.n / t.n.sum(), z=(t.x - t.x.min()) / (t.x.max() - t.x.min()))
t.assign(y=(t.x - t.x.mean()) / t.x.std())
t.assign(y=np.log1p(t.id), z=np.sqrt(t.x), e=np.maximum(t.x, 2))
t.assign(y=np.where(t.x > 2, "high", np.where(t.f, "flag", "low")))
t.assign(y=np.select([t.n < 0, t.n < 5], [1, t.g], default=-1))
t.assign(y=t.x.where(t.f, 0), z=t.n.mask(t.n < 0), c=t.x.clip(1, 5))
t.assign(y=t.k.map({"a": 1, "b": 2}), z=t.k.replace({"a": "A", None: "-"}))
t.assign(y=t.k.map(u.dropna().set_index("k").m))
t.assign(y=t.g.map(t.groupby("g").n.sum()))
t.replace({"k": {"a": 1, "b": 2, "c": 3}, "n": {0: np.nan}})
t.replace([4, "a"], [40, "A"])
t.loc[t.k == "a", "y"] = "first"; t.loc[t.k == "b", "y"] = "second"
t[["x", "n"]].fillna(t[["x", "n"]].mean())
t.fillna({"k": t.k.mode()[0]})
t[["x", "k"]].fillna(t[["x", "k"]].mode().iloc[0])
t.g.mode()
for at in range(18): t["n"] += t.id[t.id > at - 9].min()
t.assign(y=t.x.fillna(0).astype(int), z=t.f.astype(int), b=t.n.astype(bool), s=t.n.astype(str))
t.assign(y=t.x.round(), z=round(t.x, 1), e=np.floor(t.x))
t.assign(y=t.n.add(t.x, fill_value=0), z=t.x.combine_first(t.n))
t.assign(y=t[["n", "x"]].sum(axis=1), z=t[["n", "x"]].max(axis=1), m=t[["n", "x"]].mean(axis=1))
t.assign(y=t[["n", "g"]].idxmax(axis=1))
t[["id", "g"]].div(t[["id", "g"]].sum(axis=1), axis=0)
t[["id", "g"]] / t[["id", "g"]].max()
t.assign(y=pd.cut(t.x, [0, 3.5, 8]), z=pd.cut(t.n, [-np.inf, 0, 5, np.inf], labels=["low", "mid", "high"]))
t.assign(y=pd.cut(t.n, 3, labels=False), z=pd.qcut(t.id, 4, labels=list("abcd")))
t["band"] = pd.cut(t.n, 3)
t.groupby(pd.cut(t.n, [-9, 0, 5, 20], labels=["low", "mid", "high"]), observed=True).id.sum()
t.assign(k=pd.Categorical(t.k, ["c", "a", "b"], ordered=True)).sort_values(["k", "id"])
t.assign(y=t.k.astype("category").cat.codes, z=pd.factorize(t.k)[0])
t.assign(y=t.n.apply(lambda v: "neg" if v < 0 else "small" if v < 5 and v != 0 else "big"))
t.assign(y=t.x.map(lambda v: 0 if pd.isna(v) else max(v, 2)), z=t.g.map(lambda v: {1: "x", 2: "y"}[v]))
t.assign(y=t.apply(lambda r: r.n * r["g"] if r.k in ("a", "c") else math.floor(r.id / 2), axis=1))
t.apply(lambda r: pd.Series({"a": r.n + 1, "b": r.g}), axis=1)
t[["n", "x"]].apply(lambda s: s - s.min())
t[["n", "g"]].map(lambda v: v * 2)
t.assign(y=[1 if v > 3 else 0 for v in t.n])
t.pipe(lambda d, by: d[d.n > by], by=2)
t.assign(y=t.s.str.strip().str.lower(), z=t.s.str.len(), e=t.s.str[:2], l=t.s.str[-1], h=t.s.str[:-1])
t.assign(y=t.s.str.contains("ab|Z", na=False), z=t.s.str.startswith(("b", "x"), na=True))
t.assign(y=t.s.str.replace("[$,]", "", regex=True), z=t.s.str.extract(r"(\d+)", expand=False))
t.assign(y=t.s.str.split(" ").str[1], z=t.s.str.split().str.len(), e=t.s.str.title())
t.s.str.split("-", n=1, expand=True)
t.dropna().assign(y=lambda d: d.s.apply(lambda v: v.split(",")[0].upper() + "!"))
t.assign(y=t.k + "_" + t.g.astype(str), z=t.id.astype(str).str.zfill(3))
t.assign(y=pd.to_numeric(t.s, errors="coerce"))
t.assign(y=t.d.dt.year, m=t.d.dt.month, w=t.d.dt.dayofweek, h=t.d.dt.hour, e=t.d.dt.day_name())
t.assign(y=t.d.dt.date, w=t.d.dt.isocalendar().week, e=t.d.dt.is_month_end, l=t.d.dt.floor("6h"))
t.assign(y=t.d.dt.to_period("M"), z=t.d.dt.strftime("%d %b %Y"))
t.assign(y=(t.d - t.d.min()).dt.days, z=t.d + pd.Timedelta(days=2), e=t.d - pd.DateOffset(months=1))
t[t.d >= "2021-03-01"]
t.assign(y=t.d.dt.tz_localize("UTC").dt.tz_convert("Europe/Berlin").dt.tz_localize(None))
t.groupby(pd.Grouper(key="d", freq="W-WED")).n.sum()
w.assign(day=pd.to_datetime(w.day))
t.assign(y=pd.to_datetime(pd.DataFrame({"year": t.id + 2000, "month": t.g, "day": 1})))
t.set_index("d").loc["2021-02"]
t.set_index("d").n.resample("MS").sum()
t[t.g == 2][:3].groupby(pd.Grouper(key="d", freq="W")).size()
t[t.id.isin([7, 10])].resample("ME", on="d").agg({"n": "sum", "x": "max"})
pd.cut(t.n, [-20, -10, 0, 20]).value_counts()
t.groupby(t.d.dt.to_period("M")).size()
t.groupby("k").n.sum()
t.groupby(["k", "g"], as_index=False, dropna=False)[["n", "x"]].mean()
t.groupby("g", sort=False).agg(a=("x", "sum"), b=("k", "nunique"), c=("x", "count"), e=("n", "size"))
t.groupby("g").agg({"n": ["min", "max"], "x": "median"})
t.groupby("g").x.agg(["std", "var", "sem", "first", "last"])
t.groupby("g").n.agg(lambda s: s.max() - s[s > 0].min())
t.groupby("g").agg({"k": lambda s: s.mode().iloc[0], "f": "any"})
t.groupby("g").sum(numeric_only=True)
t.groupby("k").size().reset_index(name="rows").sort_values("rows")
t.groupby("g").x.quantile([0.25, 0.5])
t.groupby("g").n.describe()
t.groupby("g").apply(lambda d: (d.n * d.id).sum() / d.id.sum())
t.groupby("g").apply(lambda d: pd.Series({"rows": len(d), "top": d.n.max()}))
t.groupby("g")[["id", "n"]].apply(lambda d: d.nlargest(2, "n"))
t.groupby("k").filter(lambda d: len(d) > 2)
t.sort_values("id").groupby("k").head(2)
t.groupby("g").nth(-1)
t.loc[t.groupby("k").n.idxmax()]
t.assign(y=t.groupby("k").x.transform("mean"), z=t.groupby("g").x.transform(lambda s: s.fillna(s.min())))
t.assign(y=t.groupby("g").n.cumsum(), z=t.groupby("k").cumcount(), e=t.groupby("g").n.diff(), h=t.groupby("g").ngroup())
t.assign(y=t.groupby("g").n.rolling(2).sum().reset_index(level=0, drop=True))
t.assign(y=t.x.cummax(), z=t.x.shift(-1), e=t.id.pct_change(), h=t.x.ffill(), b=t.x.bfill())
t.assign(y=t.n.rank(), z=t.x.rank(ascending=False, method="min"), e=t.n.rank(method="dense", pct=True))
t.assign(y=t.x.rolling(3, min_periods=2).mean(), z=t.n.expanding().sum(), e=t.n.rolling(4, center=True).sum())
t.k.value_counts()
t.k.value_counts(normalize=True, dropna=False).mul(100).round(1).rename_axis("key").reset_index(name="share")
t.value_counts(["k", "g"])
t.groupby("g").k.value_counts(normalize=True)
t[t.k.isin(t.k.value_counts().head(2).index)]
t[t.f].groupby("k").size() / t.groupby("k").size()
t.groupby("k").n.sum() / t.groupby("k").id.count()
t.isna().sum()
t.isna().sum().sort_values(ascending=False).head(1)
missing = t.isna().mean(); missing[missing > 0]
t[["n", "x"]].describe()
t[["n", "x"]].describe().T
t[["n", "x"]].agg(["sum", "max"])
t.x.quantile([0.1, 0.9])
t[["n", "x", "id"]].corr()
pd.DataFrame([["all", len(t), t.n.sum()]], columns=["what", "rows", "total"])
pd.DataFrame({"nulls": t.isna().sum(), "values": t.nunique()})
pd.Series({"a": t.loc[2, "n"], "b": w.q["a"], "c": t.n.iloc[-1], "e": t.x.idxmax()})
pd.DataFrame({"a": t.groupby("k").n.sum(), "b": w.q})
out = pd.DataFrame(); out["one"] = "x"; out = pd.DataFrame(); out["a"] = t.n; out["b"] = t.g.values; out
pd.DataFrame(t[["n", "g"]].values[t.f.values] * 2, columns=["a", "b"])
pd.DataFrame(np.column_stack([t.n, t.g]))
t.assign(y=t[["n", "g"]].to_numpy() @ np.array([2, 3]))
t.merge(u, on="k")
t.merge(u, on="k", how="left", suffixes=("", "_u"))
pd.merge(t, u, how="outer", on="k", indicator=True)
t.merge(u, left_on="g", right_on="n", how="right")
t.merge(t.groupby("g", as_index=False).n.max())
u.merge(u, how="cross")
pd.merge_asof(t.sort_values("id"), u, left_on="id", right_on="m", by="k", direction="forward", tolerance=12)
pd.merge_asof(t.sort_values("n"), u, on="n", direction="nearest", allow_exact_matches=False)
t.set_index("d").between_time("18:00", "04:30")
t.join(w, on="k")
w.join(u.dropna().set_index("k"), how="outer")
t.merge(w, left_on="k", right_index=True)
pd.concat([t.head(2), t])
pd.concat([t, u], ignore_index=True)
pd.concat({"one": u.m, "two": u.n}, names=["part", "row"])
pd.concat([t.n, t[t.f].x, t.g.rename("h")], axis=1)
pd.concat([t[t.f].reset_index(drop=True).id, u], axis=1)
total = t.groupby("k")[["n", "id"]].sum(); total.loc["Total"] = total.sum(); total
t.pivot_table(index="k", columns="g", values="n")
t.pivot_table(index="g", columns="k", values=["n", "x"], aggfunc="sum", fill_value=0)
t.pivot_table(index="k", values="n", aggfunc=["sum", "count"])
t.pivot_table(index="k", columns="g", values="n", aggfunc="sum", margins=True)
t.pivot(index="id", columns="g", values="x")
pd.crosstab(t.k, t.f)
pd.crosstab(t.k, t.g, normalize="index")
t[t.n > 3].groupby(["g", "k"]).size().unstack(fill_value=0)
t.groupby([t.d.dt.month, "g"]).n.sum().unstack(0)
w = t[t.n != 9].groupby(["g", "k"]).size().unstack(); w.columns.name = ""; w["y"] = w.a + w.b; w[["y", "c"]]
t.melt(id_vars="id", value_vars=["n", "x"])
w[["p", "q"]].stack()
w[["p", "q"]].T
pd.get_dummies(t[["k", "n"]], drop_first=True, dtype=int)
t.join(pd.get_dummies(t.g, prefix="g"))
t.set_index(["g", "id"]).swaplevel().sort_index()
t.set_index(["g", "id"]).loc[2]
t.set_index("id", drop=False)
t[t.f].reset_index()
w.reset_index().rename(columns={"k": "key"})
w.rename(index={"a": "A"}).loc[["A", "c"]]
w.q.reindex(["a", "zz", "c"], fill_value=0)
w.index = ["1", "2", "3", "4"]; w.index.name = "n"; w
w.assign(k=w.index.str.upper())
"""

LOOPS = [
    "def is_number(v):\n try:\n  float(v)\n  return True\n except ValueError:\n  return False\n"
    "t = t.dropna(subset='s'); t[~t.s.apply(is_number)]",
    "out = pd.DataFrame(columns=['k', 'n'])\nfor k in 'ab': out.loc[len(out)] = [k, t[t.k == k].n.sum()]\nout",
    "t['y'] = [a * b if a > b else 0 for a, b in zip(t.n, t.g)]",
    "pd.DataFrame([{'a': r.n, 'b': r.k} for r in t.itertuples() if r.f])",
    "t['y'] = t.k.map(dict(zip(u.k, u.m)))",
    "t['y'] = t.g.replace(t.groupby('g').n.max().to_dict())",
    "t = t[t.f]; t['y'] = np.arange(1, len(t) + 1); t['z'] = ['x'] * len(t); t['e'] = np.zeros(len(t))",
    "sizes = []\nfor n in t.n:\n if n > 5: sizes.append('big')\n elif n > 0: sizes.append('small')\n"
    " else: sizes.append(None)\nt['y'] = sizes",
    "for at, row in t.iterrows():\n if row.n > 5: t.loc[at, 'n'] = 0\n else: t.at[at, 'y'] = row['g'] + t.n[at]",
    "for at in range(1, len(t)): t.loc[at, 'y'] = t.loc[at, 'n'] - t.n.iloc[at - 1]",
    "pd.concat([t[t.g == g].head(1) for g in t.g.unique()])",
    "pd.DataFrame([(k, len(d), d.n.sum()) for k, d in t.groupby('k')], columns=['k', 'rows', 'n'])",
]

PARTIAL = {
    "t.k.describe()": {"k"},
    "t.assign(y=np.tanh(t.n), z=t.n + 1)": {"y"},
    "t.assign(y=t.x.ewm(span=2).std())": {"y"},
    't[["x", "n"]].assign(x=t.x.cumprod())': {"x"},
    't.assign(y=np.random.default_rng(0).random(10)).groupby("g").agg(a=("y", "sum"), b=("n", "sum"))': {"a"},
    't.groupby("g").n.agg(["prod", "sum"])': {"prod"},
}
"""The columns that stay unproven."""
