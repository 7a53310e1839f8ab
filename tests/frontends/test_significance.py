"""The tests of `scipy.stats` fit scipy's own results."""

import numpy as np
import pandas as pd
import pytest

from tests.frontends.following import Followed
from zkp_nb.errors import StatementError

pytestmark = pytest.mark.slow("circuits", one_in=5)

RANDOM = np.random.default_rng(5)
SURVEY = pd.DataFrame({
    "x": RANDOM.normal(size=40).round(1),
    "y": RANDOM.normal(size=40),
    "pay": RANDOM.lognormal(10, 0.6, 40).round(2),
    "gaps": [np.nan, *RANDOM.normal(size=39).round(2)],
    "treated": np.arange(40) % 2,
    "passed": np.arange(40) % 8 % 5 % 2,
    "half": np.arange(40) // 20,
    "site": [None, "d", *RANDOM.choice(list("abc"), 38)],
})  # fmt: skip


def follow(call, fields="r.statistic, r.pvalue"):
    setup = "from scipy import stats\na, b = t[t.treated == 1], t[t.treated == 0]"
    return Followed(f"{setup}\nr = stats.{call}\npd.DataFrame([[{fields}]])", {"t": SURVEY})


@pytest.mark.slow("circuits", one_in=15)
@pytest.mark.parametrize(
    "call",
    [
        "ttest_ind(a.pay, b.pay)",
        "ttest_ind(a.y.values, t.x.values, alternative='less')",
        "ttest_ind(a.pay, t.pay, equal_var=False, alternative='greater')",
        "ttest_ind(a.y + 50, b.y, equal_var=False)",
        "ttest_ind(a.gaps, b.gaps)",
        "ttest_ind(a.gaps, b.gaps, nan_policy='omit')",
        "ttest_ind(a.treated, b.treated)",
        "ttest_rel(a.x, b.y)",
        "ttest_rel(t.x, t.gaps)",
        "ttest_1samp(t.x, 0.25)",
        "pearsonr(t.pay, t.y)",
        "pearsonr(t.x, t.gaps)",
        "pearsonr(a.x, a.treated)",
        "pearsonr(t.x.head(2), t.pay.head(2))",
        "spearmanr(t.x, t.y, alternative='less')",
        "spearmanr(t.x, t.x)",
        "spearmanr(t.x, t.gaps)",
        "spearmanr(t.x, t.gaps, nan_policy='omit')",
        "chi2_contingency(pd.crosstab(t.treated, t.passed))",
        "chi2_contingency(pd.crosstab(t.treated, t.treated > 0))",
        "chi2_contingency(pd.crosstab(t.treated, t.half))",
        "chi2_contingency(pd.crosstab(a.treated, a.half))",
        "chi2_contingency(pd.crosstab(t.treated, t.passed).values, correction=False)",
        "chi2_contingency(pd.crosstab(t.treated, t.site))",
        "chi2_contingency(pd.crosstab(t.treated, t.site)[['a', 'b']])",
        "chi2_contingency(t.groupby('site')[['treated', 'passed']].sum() + 1)",
    ],
)
def test_the_statistic_and_the_p_value(call):
    assert not follow(call).fit().unproven


@pytest.mark.parametrize(
    ("call", "fields"),
    [
        ("ttest_ind(a.x, b.y, equal_var=False)", "r.df, *r"),
        ("chi2_contingency(pd.crosstab(t.site, t.passed))", "r.dof, r.expected_freq[1, 0]"),
        ("linregress(t.x, t.y)", "r.pvalue"),
    ],
)
def test_other_fields(call, fields):
    assert not follow(call, fields).fit().unproven


def test_a_changed_p_value_does_not_fit():
    followed = follow("ttest_ind(a.x, b.x)", "r.pvalue")
    with pytest.raises(StatementError):
        followed.fit(followed.real - 1e-7)
