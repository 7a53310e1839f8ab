"""Rules of grouping, merging, reshaping and indexing that tidy dummy data do not show."""

import pytest

from tests.stories.compiler.conftest import DUMMY
from zkp_nb.errors import MethodError
from zkp_nb.proving.evaluation.plans import bind_frames
from zkp_nb.stories.methods.evaluation.comparison import compare_table

TIDY = DUMMY.assign(team=[*"abc"] * 4, day=["2024-01-05 00:00", "2024-02-07 00:00"] * 6)
UNTIDY = TIDY.assign(
    team=["a", "a", "b", "b", None, "c"] * 2,
    hours=[None, 4, 0, 0, 5, None] * 2,
    day=["2024-01-05 00:00", "2024-01-05 09:30", "2024-03-31 06:30", None] * 3,
)
DAYS = "df['day'] = pd.to_datetime(df.day); "
CATEGORIES = "df['team'] = df.team.astype('category'); known = df[df.hours >= 0]; "
POLARS = "import polars as pl; df = pl.read_csv('staff.csv'); top = df.sort('pay').select('pay'); "


@pytest.mark.slow("methods", one_in=12)
@pytest.mark.parametrize(
    "code",
    [
        "out = df.groupby(['sex', 'team']).ngroup().max()",
        "out = df.groupby('team', sort=False).ngroup().max()",
        "out = len(df.groupby('team')[['pay']].get_group('a').dropna())",
        "out = df.groupby('sex', group_keys=False).pay.apply(lambda pay: pay[pay > 0]).head(3).sum()",
        "out = df.groupby('sex', group_keys=False).pay.apply(lambda pay: pay[pay > 30]).head(3).sum()",
        CATEGORIES + "out = df.groupby('hours').team.value_counts(normalize=True).mean()",
        CATEGORIES
        + "out = known.merge(pd.read_csv('staff.csv')[['team']], on='team').team.value_counts().min()",
        CATEGORIES + "out = pd.concat([known, known.assign(team='All')]).team.value_counts().min()",
        CATEGORIES + "out = pd.concat([known, known]).team.value_counts().min()",
        CATEGORIES + "out = pd.get_dummies(known.team).mean().mean()",
        "out = df.groupby(['team', 'sex']).hours.mean().unstack(fill_value=0)['F'].count()",
        "out = df.pivot_table('pay', 'team', 'sex', lambda pay: len(pay) + 1, fill_value=0)['F'].sum()",
        "out = pd.crosstab(df.team, df.sex, df.hours, aggfunc='sum', normalize='index')['M'].mean()",
        "out = df.pay.iloc[-13::3].sum()",
        "out = df.team.value_counts(dropna=False).filter(like='b').sum()",
        "out = df.groupby('team').pay.sum().filter(regex='^[ac]').sum()",
        "out = df.pay.loc[df.index[1:] - 1].sum()",
        DAYS + "out = df.groupby('day').pay.sum().drop('2024-01-05').sum()",
        DAYS + "out = len(df.set_index('day').tz_localize('Europe/London').between_time('22:00', '06:00'))",
        POLARS + "out = df.join(top, on='pay', maintain_order='right').head(3)['pay'].sum()",
        """
        from sklearn.preprocessing import OrdinalEncoder
        encoder = OrdinalEncoder(handle_unknown='use_encoded_value', unknown_value=-1)
        encoder.fit(df[df.sex == 'M'][['team', 'hours']])
        codes = encoder.transform(df[['team', 'hours']])
        out = (codes[:, 0] == -1).sum() + (codes[:, 1] == -1).sum()
        """,
    ],
)
def test_an_untidy_table_gives_what_the_library_gives(job, code):
    template = job.make(code, TIDY).method.outputs["out"]
    assert not compare_table(template, bind_frames({"staff": UNTIDY}), job.run(UNTIDY))


def test_assigning_to_a_slice_of_labels_requires_that_they_ascend(job):
    code = "hours = df.set_index(df.pay.cumsum()).hours.copy(); hours.loc[100:] = 0; out = hours.sum()"
    job.assert_condition(code, DUMMY.assign(pay=-DUMMY.pay))


def test_an_outer_join_in_the_order_of_the_other_side_is_refused(job):
    with pytest.raises(MethodError, match="sort the result"):
        job.make(POLARS + "out = df.join(top, on='pay', how='left', maintain_order='right')['pay'].sum()")


def test_a_filter_that_matches_the_text_of_a_missing_label_requires_labels(job):
    job.assert_condition("out = df.team.value_counts(dropna=False).filter(like='a').sum()", UNTIDY)


def test_merge_asof_requires_keys_without_nulls(job):
    code = "df = df.sort_values(['hours', 'pay']); out = pd.merge_asof(df, df, on='hours').pay_y.sum()"
    job.assert_condition(code, UNTIDY)
