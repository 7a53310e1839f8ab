"""Code that turns values into labels, positions or sets gives the table that pandas gives."""

import pytest

from tests.frontends.following import Followed
from tests.frontends.pandas_cases import FRAMES

CASES = """
pd.get_dummies(t.n > 3)
pd.get_dummies(t.x.isna(), prefix="lacks", drop_first=True)
pd.get_dummies(t.assign(big=t.x > 2)[["id", "big"]], columns=["big"], dtype=int)
pd.get_dummies(t.n % 3)
pd.get_dummies(t.d.dt.to_period("M"), prefix="in")
pd.get_dummies(pd.cut(t.x, [-5, 0, 1, 20]), drop_first=True)
pd.get_dummies(pd.cut(t.x, [-5, 0, 1, 20]), prefix="x", dummy_na=True)
pd.crosstab(t.g, t.k)
pd.crosstab(t.k, t.n > 3)
t.n.argsort(kind="stable")
w.q.argsort()
t[t.f].id.argsort()
t.iloc[t.n.argsort(kind="stable")[::-1]]
t.iloc[np.argsort(t.x.to_numpy(), kind="stable")]
t.iloc[np.argsort(-t.id.values)[:3]]
w.take(w[["p", "q"]].sum(axis="columns").argsort()[-2:])
t.assign(y=t.id.values.argsort().argsort())
t[t.n.isin(set(t.id) - {4, 7})]
t[t.n.isin({4, 0, 9} - set(t.id))]
t[t.n.isin(set(t.id).union(u.n, [0]))]
t[t.n.isin(set(t.id) ^ {4, 0})]
t[t.n.isin(set(t.id) & set())]
u.assign(a=set(t.g).issubset(u.n), b=set(t.g) >= {1, 3}, c=set(t.g).isdisjoint(u.m), d=set(t.g) == {2, 1})
u.assign(a=len(set(t.id) - set(u.n)), b=set(t.g) < set(t.g), c={1} < set(t.g))
codes = {k: at for at, k in enumerate(np.unique(t.n))}; t.assign(y=t.n.map(lambda k: codes[k]))
codes = {k: at for at, k in enumerate(sorted(set(t.n), reverse=True))}; t.assign(y=t.n.map(codes))
codes = {k: at for at, k in enumerate(t.k.dropna().unique(), 1)}; t.assign(y=t.k.map(codes))
codes = {k: at for at, k in enumerate(t.n.unique()[::-1])}; t.assign(y=t.n.map(codes))
w[["p", "q"]].T
t[["n", "x"]].head(3).T
t.sort_values("id")[["n", "x"]].tail(3).T
t.groupby(["g", "f"])[["n", "x"]].max().T
w[["p", "q"]].T.T
w[["p", "q"]].T.sort_index(axis=1)
pd.crosstab(t.k, t.n % 3)
t.x.argsort(kind="stable")
t.g.argsort()
t.iloc[t.g.values.argsort()[-3:]]
codes = {k: at for at, k in enumerate(t.k.astype("category").cat.categories)}; t.assign(y=t.k.map(codes))
codes = dict(zip(t.n.unique(), range(t.n.nunique()))); t.assign(y=t.n.map(codes))
codes = {k: at for at, k in enumerate(t.g.value_counts().index)}; t.assign(y=t.g.map(codes))
""".strip().splitlines()


@pytest.mark.slow("workflows", one_in=8)
@pytest.mark.parametrize("code", CASES)
def test_every_column_fits(code):
    assert Followed(code, FRAMES).fit().unproven == {}
