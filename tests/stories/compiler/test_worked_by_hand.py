"""Calls on constants, and idioms of analyses that use no library for their statistics."""

import gzip
from pathlib import Path

import pytest

from tests.stories.compiler.conftest import DUMMY, HEAD
from zkp_nb.errors import MethodError
from zkp_nb.frontends.python.script import Script
from zkp_nb.stories.methods.making.scripts import make_method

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


DOUBTFUL_SHAPES = {
    "df.groupby('team').pay.apply(lambda pay: None if len(pay) > 99 else pay * 2).size": "only some groups",
    "df.groupby('team').pay.apply(lambda pay: pay * 2 if len(pay) < 99 else None).sum()": "only some groups",
    "len(df) + isinstance(df.set_index('hours').index, pd.RangeIndex)": "RangeIndex",
    "df.pay.max() if isinstance(df.set_index('hours').index, pd.RangeIndex) else len(df)": "RangeIndex",
}


def shown_statuses(job, code):
    """Of the results that a script prints, and the report."""
    Path("job.py").write_text(HEAD + code)
    DUMMY.to_csv("staff.csv", index=False)
    made = make_method(Script("job.py", job.folder), check=False)
    return [result.status for result in made.method.notebook.results()], "\n".join(made.report)


@pytest.mark.slow("methods")
@pytest.mark.parametrize(("value", "cause"), DOUBTFUL_SHAPES.items())
def test_a_written_table_notes_a_shape_that_the_data_decide(job, value, cause):
    assert any(cause in line for line in job.make(f"out = {value}").report)
    job.assert_same(f"out = {value}")


@pytest.mark.slow("methods")
@pytest.mark.parametrize(("value", "cause"), DOUBTFUL_SHAPES.items())
def test_a_shown_result_of_doubtful_shape_is_left_out_unless_it_is_the_only_one(job, value, cause):
    statuses, report = shown_statuses(job, f"print({value})\nprint(df.pay.sum())")
    assert statuses == ["unconfirmed", "confirmed"]
    assert cause in report
    statuses, report = shown_statuses(job, f"print({value})")
    assert statuses == ["confirmed"]
    assert cause in report


def test_an_assumed_shape_can_be_one_value_for_each_group(job):
    job.assert_same("out = df.groupby('team').pay.apply(lambda pay: pay.max() if len(pay) < 99 else pay)")


@pytest.mark.slow("methods")
def test_an_assumed_shape_is_not_that_of_a_branch_that_raises(job):
    job.assert_same("""
        def doubled(pay):
            if pay.min() < 0:
                raise ValueError
            return pay * 2 if len(pay) < 99 else None
        out = df.groupby('team').pay.apply(doubled).sum()
    """)


def test_a_doubtful_test_that_guards_the_whole_script_does_not_stop_it(job):
    code = "assert not isinstance(df.set_index('hours').index, pd.RangeIndex)\nout = df.pay.sum()"
    job.assert_same(code)


def test_fixed_widths_are_read_through_gzip(job):
    Path("more.txt.gz").write_bytes(gzip.compress(b" 1 20\n 2  3\n"))
    code = "import gzip\nout = pd.read_fwf(gzip.open('more.txt.gz', 'rt'), widths=[2, 3], names=['a', 'b']).b.sum()"
    assert job.make(code).dummies["more"].table.n_rows == 2


UNKNOWN_SERIES = "pd.DataFrame(df.copy().to_records()).pay"
UNKNOWN_DICT = "s = df.pay * 1; box = df.sample(2).to_dict(); box['a'] = s"


@pytest.mark.slow("methods", one_in=5)
@pytest.mark.parametrize(
    ("change", "value", "is_in_doubt"),
    [
        ("g = df.groupby('sex'); df.loc[df.pay > 30, 'sex'] = 'X'", "g.pay.sum()", False),
        ("g = df.groupby('sex'); df.replace({'sex': {'F': 'X'}}, inplace=True)", "g.size()", False),
        ("g = df.groupby('sex').pay; df['pay'] *= 2", "g.sum()", False),
        ("g = df.groupby('sex'); df['sex'] = 'X'; df.loc[df.pay > 30, 'pay'] = 0", "g.pay.sum()", False),
        ("df.loc[df.pay > 30, 'sex'] = 'F'; g = df.groupby('sex')", "g.pay.sum()", False),
        (f"{UNKNOWN_DICT}; box['a'] *= 2", "s.sum()", True),
        (f"{UNKNOWN_DICT}; box['a'].iloc[0] = 0", "s.sum()", True),
        (f"{UNKNOWN_DICT}; box['pay'][0] = box['a'].sum()", "s.sum()", False),
        (
            "s = df.pay * 1; box = df.sex.value_counts().to_dict(); box['a'] = s; box['a'] *= 2",
            "s.sum()",
            True,
        ),
        (f"df.loc[{UNKNOWN_SERIES}.apply('sum'), 'x'] = 1", "len(df)", True),
        (f"df.loc[{UNKNOWN_SERIES}.sum().astype(int), 'x'] = 1", "len(df)", True),
        (f"df.loc[{UNKNOWN_SERIES}.apply(lambda pay: pay > 30), 'x'] = 1", "len(df)", False),
        (f"df.loc[{UNKNOWN_SERIES}.astype(bool), 'x'] = 1", "len(df)", False),
    ],
)
def test_only_an_uncertain_change_costs_a_result(job, change, value, is_in_doubt):
    statuses, _ = shown_statuses(job, f"print(df.hours.sum())\n{change}\nprint({value})")
    assert statuses == ["confirmed", "unconfirmed" if is_in_doubt else "confirmed"]
    report = job.make(f"{change}\nout = {value}").report
    assert any("job.py:" in line and ". The method " in line for line in report) == is_in_doubt


@pytest.mark.slow("methods")
@pytest.mark.parametrize(
    ("use", "is_noted"),
    [
        ("unstack().iloc[:, 0]", True),
        ("unstack(fill_value=0).cumsum(axis=1)", True),
        ("unstack()", False),
        ("unstack()[['F', 'M']].iloc[:, 0]", False),
        ("reset_index().pivot(index='team', columns='sex', values='pay').iloc[:, 0]", False),
    ],
)
def test_the_order_of_unstacked_columns_is_noted_where_it_may_matter(job, use, is_noted):
    made = job.make(f"out = df.groupby(['team', 'sex']).pay.sum().{use}")
    assert any("`unstack` makes" in line for line in made.report) == is_noted
