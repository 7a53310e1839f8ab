"""Rules of pandas, numpy and polars that tidy dummy data do not show: blanks, new labels and summer time."""

import pandas as pd
import pytest

from tests.stories.compiler.conftest import DUMMY
from zkp_nb.errors import MethodError
from zkp_nb.proving.evaluation.plans import ConditionFailed, bind_frames, evaluate
from zkp_nb.stories.methods.evaluation.comparison import compare_table

IMPORTS = "import re; from collections import Counter, defaultdict\n"
TIDY = DUMMY.assign(member=[True, False] * 6)
UNTIDY = DUMMY.assign(
    member=[True, False, None] * 4, hours=[1, 4, 2, 8, 5, None] * 2, team=["a", "ab", "bb", "c"] * 3
)
WINTER = ["2024-01-05 10:00", "2024-02-06 11:00"]
ALL_YEAR = ["2024-03-26 10:00", "2024-06-30 23:30:00.0005", "2024-06-30 23:30", "2024-10-27 23:30"]
TIMES = "t = pd.read_parquet('times.parquet').t\n"
POLARS_TIMES = "import polars as pl; t = pl.read_parquet('times.parquet')['t']\n"


def write_times(texts):
    table = pd.DataFrame({"t": pd.to_datetime(texts, format="ISO8601", utc=True).tz_convert("Europe/London")})
    table.to_parquet("times.parquet")
    return table


@pytest.mark.slow("methods", one_in=4)
@pytest.mark.parametrize(
    "values",
    [
        "df.hours.convert_dtypes() != 4",
        "df.apply(lambda row: row.pay if row.member else 0, axis=1)",
        "df.apply(lambda row: int(row.pay > 30) + (row.hours > 3), axis=1)",
        "df.pay.apply(lambda pay: -(pay > 30))",
        "df.hours.astype(object).apply(lambda hours: hours is None)",
        "df.team.map(Counter(a=2)) + 1",
        "df.team.map(Counter(df.team[df.hours == 1])) + 1",
        "df.pay.astype(float).clip(df.hours * 9, 40) + df.pay.clip(40, 30)",
        "np.isnan(np.clip(df.pay.values, df.hours.values, 40))",
        "df.hours.rank(method='dense', pct=True, na_option='bottom')",
        "df.pay.rolling(3).cov(df.hours).notna()",
        "pd.cut(df.hours, pd.IntervalIndex.from_tuples([(0, 3), (4, 9)])).notna()",
        "df.team.replace({'a': 'b', 'bb': ''}, regex=True).str.len()",
        "df.team.apply(lambda team: team.startswith('b', 1))",
        "df.team.str.match(re.compile('a'))",
        "np.digitize(df.pay, [50, 41, 23])",
        "np.isin(df.hours, [np.nan, 4])",
    ],
)
def test_untidy_cells_give_what_the_library_gives(job, values):
    template = job.make(f"{IMPORTS}out = ({values}).sum()", TIDY).method.outputs["out"]
    assert not compare_table(template, bind_frames({"staff": UNTIDY}), job.run(UNTIDY))


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    "code",
    [
        "out = np.where(df.member, df.pay, 0).sum()",
        "out = np.logical_and(df.member, df.pay > 0).sum()",
        "out = df.pay.mask(df[df.hours > 0].pay > 30, 0).sum()",
        "pay = df.pay.copy(); pay.where(df[df.hours > 0].pay > 30, 0, inplace=True); out = pay.sum()",
        "out = df.pay.clip(11, df.hours.count()).sum()",
        "out = df.team.apply(lambda team: re.search('[ab]', team).group(0)).nunique()",
    ],
)
def test_what_the_plan_does_not_follow_is_a_condition(job, code):
    template = job.make(IMPORTS + code, TIDY).method.outputs["out"]
    with pytest.raises(ConditionFailed):
        evaluate(template, {"staff": UNTIDY})


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    "code",
    [
        TIMES + "out = t.dt.floor('6h').dt.hour.sum()",
        TIMES + "out = pd.to_datetime(t.dt.date).diff().dt.days.sum()",
        TIMES + "out = pd.Series(t.values).dt.hour.sum()",
        TIMES + "out = t.dt.tz_localize(None).astype('datetime64[s]').nunique()",
        TIMES + "out = (t.dt.tz_localize(None).dt.to_period('M') >= '2024-03-06').sum()",
        POLARS_TIMES + "out = t.dt.truncate('1w').dt.day().sum()",
        POLARS_TIMES + "out = t.dt.cast_time_unit('ms').n_unique()",
    ],
)
@pytest.mark.filterwarnings("ignore:Series.values returning an ndarray")
def test_times_follow_their_zone_and_resolution(job, code):
    write_times(WINTER)
    template = job.template(code)
    tables = bind_frames({"times": write_times(ALL_YEAR)})
    assert not compare_table(template, tables, job.run(DUMMY))


@pytest.mark.parametrize(
    ("code", "advice"),
    [
        ("out = df.apply(lambda row: (row.pay > 30) + (row.hours > 3), axis=1).sum()", r"int\("),
        (TIMES + "out = t.dt.to_period('M').isin([pd.Period('2024-03')]).sum()", "astype"),
        (POLARS_TIMES + "out = t.cast(pl.Date).n_unique()", "dt.date"),
    ],
)
def test_a_refusal_names_the_supported_spelling(job, code, advice):
    write_times(WINTER)
    with pytest.raises(MethodError, match=advice):
        job.make(code)


def test_a_dictionary_of_figures_keeps_its_default(job):
    job.assert_same(
        IMPORTS + "top = defaultdict(int); top['a'] = df.pay.max(); out = df.team.map(top).mean()"
    )
