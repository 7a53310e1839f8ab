"""Statistics stay expressions of their table, wherever the code keeps them."""

# ruff: noqa: E501 - one case is one line

import numpy as np
import pandas as pd
import pytest

from tests.circuits.statements.plans.checking import check
from tests.frontends.following import Followed
from tests.frontends.pandas_cases import FRAMES
from zkp_nb.errors import StatementFalse
from zkp_nb.formats.plan.operators import operators_of

RANDOM = np.random.default_rng(0)
WIDE = pd.DataFrame(RANDOM.integers(0, 50, (9, 17))).add_prefix("c")
UNEVEN = pd.DataFrame({
    "price": RANDOM.integers(100, 5000, 120) / 100,
    "worth": RANDOM.integers(15_000, 500_000, 120),
    "income": RANDOM.integers(5_000, 150_000, 120) / 10_000,
})  # fmt: skip


def test_correlations_of_large_and_fine_values():
    found = Followed("t.corr()", {"t": UNEVEN})
    check(found.fit().planned.plan, {"t": UNEVEN}, found.real)
    for cell in ((0, 1), (2, 2)):
        wrong = found.real.copy()
        wrong.iloc[cell] -= 1e-4
        with pytest.raises(StatementFalse):
            found.fit(wrong)


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize(
    "code",
    [
        "t.iloc[:, :4].assign(f=t.c4 > 20, r=t.c5 / 7, gaps=t.c6.where(t.c7 > 9), same=1).corr()",
        "t.iloc[:, :7].cov()",
        "t.iloc[:, :7].corr(method='spearman').round(2)",
        "t.corr()['c3'].drop('c3').abs().nlargest(3)",
    ],
)
def test_a_wide_matrix_has_a_group_for_each_row(code):
    found = Followed(code, {"t": WIDE})
    fit = found.fit()
    assert fit.unproven == {}
    assert any(each.op == "aggregate" and each.keys for each in operators_of(fit.planned.plan))
    with pytest.raises(StatementFalse):
        found.fit(found.real * 1.001)


KEPT = [
    "m = np.zeros(2)\nfor at in range(2):\n m[at] = int(t[t.g == at + 1].x.dropna().median() * 2 + 0.5) / 2\nfor at in range(2):\n t.loc[t.x.isna() & (t.g == at + 1), 'x'] = m[at]",
    "m = np.empty((2, 2))\nfor i in range(2):\n for j in range(2):\n  m[i, j] = t.n[(t.g == i + 1) & (t.f == j)].mean()\nt['y'] = t.n - m[1, 0] + m[0][1] * m.sum()",
    "m = np.full(2, 0)\nm[0] = t.x.mean()\nm[1] += t.x.max()\nt[['x', 'n']] - m",
    "m = np.ones((2, 2))\nm[0] = t[['x', 'n']].mean()\nm[1, :] = t[['x', 'n']].std().values\n(t[['x', 'n']] - m[0]) / m[1]",
    "m = np.zeros(3)\nm[1], m[2] = t.n.min(), t.n.max()\nt.assign(y=t.g.map(lambda g: m[g]), z=m[t.g], top=np.max(m) + np.mean(m))",
    "m = {name: {'low': t[name].quantile(0.25), 'top': t[name].max()} for name in ['x', 'n']}\nu.assign(y=u.n.clip(m['n']['low'], m['x']['top']))",
    "m = {}\nfor g in (1, 2):\n m[g] = t.x[t.g == g].median()\nt['x'] = t.x.fillna(t.g.map(m))",
    "m = t.groupby('g').x.median().to_dict()\nt['y'] = t.apply(lambda row: m[row.g] if pd.isna(row.x) else row.x, axis=1)",
    "m = t[['x', 'n']].median().to_dict()\nt.fillna(m)",
    "m = np.array([t.x.mean(), t.n.mean()])\nt[['x', 'n']] - m",
]


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize("code", KEPT, ids=range(len(KEPT)))
def test_statistics_in_arrays_and_dictionaries(code):
    found = Followed(code, FRAMES)
    found.readings = [reading for reading in found.readings if not reading.computed]
    assert found.fit(partial=True).unproven == {}
