"""What the compiler takes from the dummy data is required of the real data, and nothing else is."""

import re
import sys

import pandas as pd
import pytest

from tests.stories.compiler.conftest import DUMMY
from tests.stories.compiler.dummy_facts_helpers import POLARS, hand_over
from zkp_nb.errors import MethodError
from zkp_nb.formats.plan import character_sets
from zkp_nb.frontends.python.script import Script
from zkp_nb.proving.evaluation.plans import bind_frames
from zkp_nb.stories.methods.evaluation.comparison import compare_table
from zkp_nb.stories.methods.making.scripts import make_method


@pytest.mark.slow("methods", one_in=12)
@pytest.mark.parametrize(
    "code",
    [
        "out = len(df.dropna())",
        "out = len(df[df.pay > 3].drop(columns='sex').rename(columns={'pay': 'p'}).drop_duplicates())",
        "out = df.filter(like='pay').sum()",
        "out = len(df[['pay']].merge(df))",
        "out = df.iloc[:, 2].sum()",
        "out = pd.read_csv('staff.csv', index_col=1).index.nunique()",
        "out = df.loc[:, 'pay':].sum()",
        "df.columns = [*'abcd']; out = df.c.sum()",
        "out = df.pay.sum() + ('bonus' in df)",
        "out = df.pay.sum() * df.shape[1]",
        "rows, width = df.shape; out = rows * width",
        "out = df.groupby('sex').mean(numeric_only=True)",
        "out = df.groupby('sex').apply(lambda group: len(group.dropna()))",
        "out = sum(row[3] for row in df.itertuples())",
        "out = sum(pay for _, _, _, pay, _ in df.itertuples())",
        "out = df.apply(lambda row: row.get('bonus', 0) + row.pay, axis=1).sum()",
        "df.loc[df.pay > 30, 'high'] = 1; out = df.high.sum()",
        "frames = {'all': df}; out = len(frames['all'].pipe(lambda table: table.dropna()))",
        "out = len(pd.read_csv('staff.csv', usecols=lambda name: name != 'sex').dropna())",
        "import duckdb; out = duckdb.sql('select count(*) n from (select distinct * from df)').df()",
        "out = df[df.pay > 30]",
        POLARS + "out = frame.drop_nulls().height",
        POLARS + "out = frame.group_by('sex').agg(cs.starts_with('p').sum()).to_pandas()",
    ],
)
def test_a_script_that_sees_the_header_requires_it(job, code):
    method = job.make(code).method
    hand_over(method, DUMMY)
    with pytest.raises(MethodError, match="further column 'bonus'"):
        hand_over(method, DUMMY.assign(bonus=1))
    with pytest.raises(MethodError, match="in another order"):
        hand_over(method, DUMMY.iloc[:, ::-1])


@pytest.mark.slow("methods", one_in=4)
@pytest.mark.parametrize(
    "code",
    [
        "print(df.head()); out = df[df.pay > 3].groupby('sex')['pay'].mean()",
        "out = len(df[['sex', 'team', 'pay', 'hours']].dropna())",
        "out = df.dropna(subset=['pay']).sort_values('pay').drop_duplicates('team').shape[0]",
        "df['rate'] = df.pay / df.hours; df.loc[df.rate > 9, 'rate'] = 9; out = df.rate.mean()",
        "out = df.groupby('sex').agg(total=('pay', 'sum')).reset_index()",
        "out = df.groupby('sex').apply(lambda group: pd.Series({'top': group.pay.max()}))",
        "out = pd.DataFrame([{'sex': sex, 'n': len(group)} for sex, group in df.groupby('sex')])",
        "out = 0\nfor _, row in df.iterrows():\n    out += row['pay']",
        "out = df.merge(df.groupby('team').pay.max().rename('top').reset_index(), on='team').top.sum()",
        "out = df.pay.sum() if df.pay.dtype != 'object' and pd.api.types.is_numeric_dtype(df.pay) else 0",
        "out = (df.hours.astype(int).astype(str) == '2').sum()",
        "import statsmodels.formula.api as smf; out = smf.ols('pay ~ hours', data=df).fit().params",
        POLARS + "out = frame.drop('team').group_by('sex').agg(pl.col('pay').sum()).to_pandas()",
    ],
)
def test_a_script_that_names_its_columns_takes_any_header_and_number_type(job, code):
    method = job.make(code).method
    assert method.version == 2 or "merge" in code
    assert hand_over(method, DUMMY.assign(bonus=1, pay=2.5, hours=1.5).iloc[:, ::-1])


def test_a_result_may_have_the_same_column_names_as_the_dummy(job):
    DUMMY[["sex", "pay"]].to_csv("staff.csv", index=False)
    code = "import pandas as pd; df = pd.read_csv('staff.csv'); df.groupby('sex', as_index=False).pay.sum()"
    (job.folder / "job.py").write_text(code + ".to_csv('out.csv')")
    assert hand_over(make_method(Script("job.py", job.folder), check=False).method, DUMMY)
    assert (
        make_method(Script("job.py", job.folder, variables=("df",)), check=False)
        .method.sources["staff"]
        .header
    )


@pytest.mark.parametrize(
    ("query", "is_seen"),
    [
        ("SELECT sex, count(*) AS n FROM (SELECT * FROM staff WHERE pay > 3) GROUP BY sex ORDER BY n", False),
        ("SELECT count(*) AS n FROM (SELECT DISTINCT * FROM staff)", True),
        ("SELECT sum(c) AS n FROM staff AS t(a, b, c, d)", True),
    ],
)
def test_a_query_requires_the_header_that_it_sees(job, query, is_seen):
    DUMMY.to_csv("staff.csv", index=False)
    (job.folder / "job.sql").write_text(query)
    method = make_method(Script("job.sql", job.folder, ("staff.csv",)), check=False).method
    assert bool(method.sources["staff"].header) == is_seen


@pytest.mark.slow("methods", one_in=4)
@pytest.mark.parametrize("dummy_type", [int, float])
@pytest.mark.parametrize(
    "code",
    [
        "out = (df.hours.astype(str) == '2').sum()",
        "out = f'{df.groupby(df.sex).hours.max().min() + 1}'",
        "out = len(df) if df.hours.dtype == 'int64' else df.pay.sum()",
        "out = len(df) if 'int' in str(df.hours.dtype) else df.pay.sum()",
        "out = len(df) if pd.api.types.is_float_dtype(df.hours) else df.pay.sum()",
        "out = df.select_dtypes('int').sum()",
        "out = df.hours.map(lambda hours: isinstance(hours, int)).sum()",
        POLARS + "out = frame.height if frame['hours'].dtype == pl.Int64 else frame['pay'].sum()",
    ],
)
def test_a_script_that_tells_integers_from_floats_requires_the_type(job, code, dummy_type):
    dummy = DUMMY.astype({"hours": dummy_type})
    method = job.make(code, dummy).method
    hand_over(method, dummy)
    assert "must be read as" in str(method)
    with pytest.raises(MethodError, match=r"hours.* is read as"):
        hand_over(method, DUMMY.astype({"hours": float if dummy_type is int else int}))


def test_a_typed_file_may_have_narrower_integers_only_without_arithmetic(job):
    DUMMY.to_parquet("staff.parquet")
    method = job.make(
        "df = pd.read_parquet('staff.parquet'); out = (df.hours * 60).sum() + df.pay.mean()"
    ).method
    hand_over(method, DUMMY.astype({"pay": "int8", "hours": float}), "staff.parquet")
    for types in ({"hours": "int8"}, {"pay": "float32"}, {"pay": "Int64"}):
        with pytest.raises(MethodError, match="is read as"):
            hand_over(method, DUMMY.astype(types), "staff.parquet")


def test_times_in_nanoseconds_can_be_subtracted(job):
    method = job.make("out = (df.pay - df.hours + 1).sum()").method
    assert hand_over(method, DUMMY.assign(pay=17 * 10**17 + 9, hours=17 * 10**17))


@pytest.mark.slow("methods")
@pytest.mark.parametrize(
    ("code", "fitting", "overflowing"),
    [
        ("out = (df.pay * 2).max()", 2**62 - 1, 2**62),
        ("out = (df.pay - df.hours).groupby(df.sex).sum()", 2**62 + 5, 1),
        ("out = len(df[df.pay + df.hours > 9])", 2**62 - 1, 2**62),
        ("out = (pd.concat([df, df]).pay * 2).max()", 2**62 - 1, 2**62),
    ],
)
def test_large_integers_are_refused_only_if_they_do_overflow(job, code, fitting, overflowing):
    method = job.make(code).method
    assert hand_over(method, DUMMY.assign(pay=fitting, hours=2**62))
    with pytest.raises(MethodError, match="too large"):
        hand_over(method, DUMMY.assign(pay=overflowing, hours=2**62))


def test_integers_whose_sum_overflows_are_refused(job):
    method = job.make("out = df.pay.sum() + df.hours.nunique()").method
    hand_over(method, DUMMY.assign(hours=2**62))
    with pytest.raises(MethodError, match="too large"):
        hand_over(method, DUMMY.assign(pay=2**60))


@pytest.mark.slow("methods", one_in=12)
@pytest.mark.parametrize(
    ("code", "change"),
    [
        (r"out = df.team.str.extract(r'^(\w+)')[0].nunique()", {"team": "K\xf6ln"}),
        (r"out = df.team.str.contains(r'\d').sum()", {"team": "\u0663"}),
        (r"out = df.team.str.replace(r'\s', '', regex=True).nunique()", {"team": "a\xa0b"}),
        ("out = df.team.str.contains('a$').sum()", {"team": "a\n"}),
        ("out = df.team.str.isalpha().sum()", {"team": "K\xf6ln"}),
        ("out = df.team.str.casefold().nunique()", {"team": "Stra\xdfe"}),
        ("out = df.team.str.contains('i', case=False).sum()", {"team": "\u0131"}),
        (POLARS + r"out = frame['team'].str.contains(r'\ba').sum()", {"team": "\xe4a"}),
        ("df = df.set_index('pay'); out = len(df.drop(df[df.hours < 4].index))", {"pay": 1}),
        ("df = df.set_index('pay'); out = len(df.loc[df[df.hours < 4].index])", {"pay": 1}),
        ("df = df.set_index('pay'); df['x'] = df[df.hours < 4].hours; out = df.x.sum()", {"pay": 1}),
        ("df = df.set_index('pay'); out = (df.hours + df.hours.sort_values()).sum()", {"pay": 1}),
        ("df = df.set_index('pay'); out = len(df.join(df.hours.rename('again')))", {"pay": 1}),
        ("out = len(df.set_index(['pay', 'sex']).hours.to_dict())", {"pay": 1}),
        ("out = (df.pay * df.hours).sum()", {"pay": 2**31, "hours": 2**31}),
        ("out = (df.pay * df.hours).groupby(df.sex).sum()", {"pay": 2**31, "hours": 2**31}),
        ("out = (df.pay * df.hours * 2).max()", {"pay": 2**31, "hours": 2**31}),
        (POLARS + "out = (frame['pay'] * frame['hours']).cum_sum().max()", {"pay": 2**31, "hours": 2**31}),
        ("out = (df.hours.astype('int8') * 10).sum()", {"hours": 13}),
        ("out = (df.hours.astype('uint8').fillna(0) - 1).sum()", {"hours": 0}),
        ("out = (pd.to_numeric(df.hours, downcast='integer') * 10).sum()", {"hours": 13}),
        ("out = (df.pay * 1000 * 1000).mean()", {"pay": 2**50}),
        ("out = (df.pay * df.hours).mean()", {"pay": 2**32, "hours": 2**32}),
        ("out = (pd.to_datetime(df.pay, unit='D').dt.isocalendar().week - 2).sum()", {"pay": 0}),
        (POLARS + "out = (frame['hours'].cast(pl.Int8) * 10).sum()", {"hours": 13}),
        (POLARS + "out = (frame['team'].str.len_chars() - 1).sum()", {"team": ""}),
    ],
)
def test_what_a_plan_assumes_about_values_is_a_condition(job, code, change):
    job.assert_condition(code, DUMMY.assign(**change))


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    "code",
    [
        r"out = df.team.str.contains(r'\d').sum()",
        "out = df.team.str.strip().str.len().sum()",
        "out = df.team.str.split().str.len().sum()",
        "out = df.team.str[:-3].str.len().sum()",
        "df = df.set_index('sex'); low = df.pay < 30; df.loc[low, 'pay'] = df.loc[low, 'hours']; out = df.pay.sum()",
        POLARS + "out = frame.select(pl.col('hours').cast(pl.Int8) * 1000).sum().item()",
    ],
)
def test_other_alphabets_and_repeated_labels_pass_where_they_are_harmless(job, code):
    table = DUMMY.assign(team="\u3000K\xf6ln\u2009\u6771 1\n\u2003")
    template = job.template(code)
    assert not compare_table(template, bind_frames({"staff": pd.DataFrame(table)}), job.run(table))


def test_large_integers_inside_a_statistic_are_no_overflow(job):
    table = DUMMY.assign(pay=DUMMY.pay * 10_000, hours=DUMMY.hours * 10_000)
    template = job.template("from scipy.stats import pearsonr; out = pearsonr(df.pay, df.hours).pvalue")
    assert not compare_table(template, bind_frames({"staff": table}), job.run(table))


def test_the_character_sets_cover_what_python_matches():
    characters = "".join(map(chr, range(sys.maxunicode + 1)))
    digits = "".join(re.findall(r"\d", characters))
    spaces = "".join(re.findall(r"\s", characters))
    assert re.sub(character_sets.OTHER_DIGITS, "", digits) == "0123456789"
    assert re.sub(character_sets.OTHER_SPACES, "", spaces) == "\t\n\f\r "
    assert {*spaces} == {*character_sets.PYTHON_WHITESPACE}
