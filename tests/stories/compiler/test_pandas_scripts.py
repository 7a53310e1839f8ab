"""Common steps of analysis scripts give what pandas gives, on tables other than the dummy one."""

import pytest

from tests.stories.compiler.conftest import DUMMY, staff

pytestmark = pytest.mark.slow("methods", one_in=6)

NAMES = """
import fnmatch, itertools, statistics
from datetime import timedelta
teams, pairs = df.groupby('team'), df.groupby(['team', 'sex']).pay.sum()
days, text = pd.Timestamp('2021-01-01') + pd.to_timedelta(df.pay, 'D'), df.sex + ',' + df.team
"""
SCRIPTS = """
out = df.assign(sex=df.sex.where(df.hours > 2)).groupby('team').sum()
out = teams.sex.agg(lambda sexes: ', '.join(sorted(set(sexes))))
out = '; '.join(f'{team}={size}' for team, size in teams.size().items())
out = pd.Series(fnmatch.filter(text, '[!M]?*[a-c]'))
out = text.apply(lambda value: value.replace(',', ' '))
out = df.assign(tag=text.str.split(',')).explode('tag')
out = text.str.split(',').str.join('-').str.pad(5) + df.sex.str.isupper().astype(str)
df['a'], df['b'] = zip(*df.pay.apply(lambda pay: (pay, 1) if pay > 30 else (0, pay))); out = df
df['both'] = df.apply(lambda row: (row.pay, row.sex), axis=1); out = df[df.hours > 2].both.str[1]
out = teams.pay.apply(lambda pay: (pay.name, pay.max())).apply(pd.Series)
out = df[df.set_index(['team', 'sex']).index.isin(pairs.head(2).index)]
out = pd.DataFrame([(team, sex, pay) for (team, sex), pay in pairs.items()])
out = pairs.set_axis(pairs.index.map('_'.join)).add_prefix('pay ')
out = pairs.to_frame(); out.loc[('All', ''), :] = out.sum()
out = df.apply(lambda row: row.pay / df.pay[df.team == row.team].max(), axis=1)
out = teams.apply(lambda rows: pd.DataFrame({'n': [len(rows)]}))
out = teams.apply(lambda rows: rows.hours.isin(rows.hours.head(1)).sum())
out = teams.apply(lambda rows: rows.sex.map(rows.groupby('sex').pay.max()).sum())
out = teams.apply(lambda rows: len(rows.merge(rows, on='sex')))
out = teams.apply(lambda rows: rows.head(1 if len(rows) > 6 else 2)).pay.sum()
out = teams.pay.agg(lambda pay: df.loc[pay.index, 'hours'].sum())
out = teams.pay.quantile(np.arange(0.1, 0.4, 0.1), interpolation='higher')
out = teams[['pay']].sum().to_dict('index')['a']['pay'] + len(teams.groups)
out = pd.DataFrame(itertools.combinations(df.team.unique(), 2))
out = statistics.median(df.pay) + statistics.stdev(df.hours)
pairs.rename({'F': 'NA'}).to_csv('first.csv'); out = pd.read_csv('first.csv', index_col=0)
out = pd.DataFrame({'value': [len(df), df.pay.mean(), (df.pay * 1000).std(), len(df) / 1, 'text']})
out = df[['pay']].agg(['min', 'max']).round().T.set_axis(['low', 'high'], axis=1)
out = df.pivot_table(index='team', values='pay', aggfunc={'pay': ['min', 'max']})
out = df[pd.Series([True] * len(df)) & (df.hours > 3)]
out = df.iloc[-(len(df) // 4):]
out = df[['hours', 'pay']].max().loc[lambda most: most > 9]
out = df.map(lambda value: value.lower() if isinstance(value, str) else value)
out = len(df) + isinstance(df.pay.sum(), np.integer)
out = pd.DataFrame.from_records([{'name': 'rows', 'n': len(df)}], index='name')
out = pd.qcut(df.hours.clip(3, 6), 8, labels=False, duplicates='drop')
out = pd.cut(df.pay, [0, 50, 200]).apply(lambda band: band.mid).astype(float)
out = teams.size().value_counts().reindex(range(df.hours.max())).rename_axis('size')
out = pairs.loc[:, 'F']
out = pairs.iloc[[-1, 0]]
out = teams.size().get('d') or 99
out = df.pay - df.hours[df.pay == df.pay.max()].squeeze()
out = str(df.pay.describe()['count'])
out = (df.hours > 3).diff().fillna(False).sum()
out = df.groupby((df.hours * 3).replace({3: 'few'})).size()
out = df[['pay', 'hours']].sum(); out.sort_values(inplace=True)
out = df.groupby('sex')[['pay']].max().reindex(['M', 'F']).T.set_axis(['men', 'women'], axis=1)
out = (days.dt.to_period('Q') + 1).dt.month
out = days.apply(lambda day: (day.replace(day=1) + timedelta(weeks=day.month)).date().isoformat())
out = days.values.astype('datetime64[M]').max()
"""


@pytest.mark.slow("methods", one_in=18)
@pytest.mark.filterwarnings("ignore:The inplace keyword")
@pytest.mark.parametrize("code", SCRIPTS.strip().splitlines())
def test_the_method_agrees_with_pandas(job, code):
    job.assert_same(NAMES + code)


@pytest.mark.parametrize(
    ("code", "violating"),
    [
        ("out = df.sex.sum()", staff(13)),
        ("out = df.sex.str.split(',').explode()", DUMMY.assign(sex="F," * 12)),
        ("df.to_csv('first.csv'); out = pd.read_csv('first.csv').team", staff(9, teams="12")),
        ("out = teams.size(); out[df.sex.min().replace('F', 'a')] = 0", staff(9, "M")),
        ("out = pd.Series([1 / df.pay.sum(), 'text'])", staff(9, low=9000)),
        ("out = pd.crosstab(df.team, pd.Categorical(df.sex, [*'MXF'])).iloc[:, 0]", staff(9, "FMX")),
    ],
)
def test_other_data_fail_a_condition(job, code, violating):
    job.assert_condition(NAMES + code, violating)
