"""The everyday pandas of exploratory notebooks agrees with pandas."""

import pytest

from tests.methods.compiler.conftest import DUMMY

MEANS = "means = df[['pay', 'hours']].mean()\n"


@pytest.mark.parametrize(
    "code",
    [
        MEANS + "out = means @ df[['hours', 'pay']].max()",
        MEANS + "out = [2, 3] @ means",
        MEANS + "out = df[['pay', 'hours']].melt().groupby('variable').value.sum() @ means",
        "out = df.pay @ df[['pay', 'hours']]",
        "out = df.pay.where(df.pay > 30).dot(df.hours)",
        "out = df.pay.groupby(df.team).apply(lambda pay: {'low': pay.min(), 'high': pay.max()}).unstack()",
        "out = df.team.where(df.hours > 3).map(lambda team: team[:1] + '!', na_action='ignore')",
        "out = df.team.where(df.hours > 3).apply(lambda team: team[0] if isinstance(team, str) else '-')",
    ],
)
def test_the_method_agrees_with_pandas(job, code):
    job.assert_same(code)


@pytest.mark.parametrize(
    "use",
    [
        "team[:2]",
        "team[0]",
        "'a' in team",
        "'x' + team",
        "team < 'b'",
        "re.sub('a', 'x', team)",
    ],
)
def test_a_function_that_needs_a_string_makes_that_a_condition(job, use):
    incomplete = DUMMY.assign(team=DUMMY.team.where(DUMMY.index > 0))
    job.assert_condition(f"import re\nout = df.team.apply(lambda team: {use})", incomplete)


def test_a_range_of_labels_selects_estimates_beside_an_absorbed_factor(job):
    pytest.importorskip("statsmodels")
    job.assert_same("""
        import statsmodels.formula.api as smf
        df['square'] = df.hours**2
        out = smf.ols('pay ~ hours + C(team) + square', df).fit().params['hours':'square'].round(3)
    """)
