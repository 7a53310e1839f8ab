"""Calls on constants, and idioms of analyses that use no library for their statistics."""

import gzip
from pathlib import Path

import pytest

from tests.methods.compiler.conftest import DUMMY
from zkp_nb.errors import MethodError

SCIPY = "from scipy import stats\n"


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    "code",
    [
        SCIPY + "out = len(df) * round(stats.chi2.ppf(0.99, 1), 3)",
        SCIPY + "out = len(df) * round(stats.binom(10, 0.5).sf(7) + stats.binomtest(3, 9).pvalue, 3)",
        SCIPY + "out = len(df) * round(stats.ttest_ind([1, 2, 3], [2, 3, 5]).pvalue, 3)",
        "from urllib.parse import quote\nout = df.apply(lambda row: quote(row.sex) + '/', axis=1).count()",
        "t = df.groupby('sex')[['pay', 'hours']].sum()\nout = t - np.outer(t.sum(axis=1), t.sum())",
        "out = len(df) + isinstance(df.groupby('sex'), pd.core.groupby.DataFrameGroupBy)"
        " + 2 * isinstance(df.groupby('sex').pay, pd.core.groupby.DataFrameGroupBy)",
        "out = len(df) + isinstance(df.groupby(['sex', 'team']).size().index, pd.MultiIndex)"
        " + 2 * isinstance(df.index, pd.MultiIndex) + 4 * isinstance(df.index, pd.Index)",
        "out = (df.merge(df[df.sex == 'F'][['team']], how='left', indicator=True)._merge == 'both').sum()",
        "out = df[['team', 'sex']].apply(lambda column: column.value_counts()).T.stack().dropna()",
        "days = pd.to_datetime(df.pay, unit='D')\n"
        "out = days.apply(lambda day: pd.Period(day, 'M') + 1 > pd.Period('1970-03', 'M')).sum()",
    ],
)
def test_the_method_agrees_with_python(job, code):
    job.assert_same(code)


@pytest.mark.parametrize(
    "value",
    ["stats.bernoulli.rvs(0.999)", "stats.bernoulli(0.999).rvs()", "stats.binom(10, 0.5).sf(len(df))"],
)
def test_draws_and_calls_on_the_data_are_not_constants(job, value):
    with pytest.raises(MethodError, match="not supported"):
        job.make(f"{SCIPY}out = len(df) + {value}")


def test_a_check_in_an_applied_function_keeps_the_shape_of_its_result(job):
    code = """
def shares(hours):
    if hours.min() < 0:
        raise ValueError
    return hours / hours.sum()
out = df.groupby('team').hours.apply(shares).count()
"""
    job.assert_same(code)
    job.assert_condition(code, DUMMY.assign(hours=-1))


@pytest.mark.parametrize(
    "code",
    [
        "out = df.groupby('team').pay.apply(lambda pay: None if len(pay) < 2 else pay * 2).size",
        "out = df.groupby('team').pay.apply(lambda pay: pay * 2 if len(pay) > 1 else None).size",
        "out = len(df) + isinstance(df.index, pd.RangeIndex)",
    ],
)
def test_a_shape_that_the_data_decide_is_not_guessed(job, code):
    with pytest.raises(MethodError, match=r"only some groups|RangeIndex"):
        job.make(code)


def test_fixed_widths_are_read_through_gzip(job):
    Path("more.txt.gz").write_bytes(gzip.compress(b" 1 20\n 2  3\n"))
    code = "import gzip\nout = pd.read_fwf(gzip.open('more.txt.gz', 'rt'), widths=[2, 3], names=['a', 'b']).b.sum()"
    assert job.make(code).dummies["more"].table.n_rows == 2
