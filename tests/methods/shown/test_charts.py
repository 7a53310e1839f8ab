"""The table behind a plot has the numbers that matplotlib really draws."""

import warnings

import matplotlib
import pytest
from matplotlib import pyplot

from tests.methods.shown.notebooks import make, published_for, staff

IMPORTS = "import matplotlib.pyplot as plt, seaborn as sns\ncounts = df.desk.value_counts()\n"
BARS = [
    ("counts.plot.bar()", 0),
    ("df.groupby('desk', as_index=False)[['age', 'pay']].mean().plot(kind='bar', x='desk', y='pay')", 0),
    ("plt.bar(counts.index, counts.values, width=0.5, color=['red'])", 1),
    ("_, axes = plt.subplots()\naxes.bar(['all', 'old'], [len(df), (df.age > 30).sum()])", 1),
    ("sns.countplot(df, x='desk', hue='sex', order=['sport', 'city'])", 0),
    ("sns.countplot(x=df.desk.where(df.age > 24), order=['sport', 'city'], stat='percent')", 0),
    ("sns.histplot(df.desk)", 0),
    ("sns.barplot(data=df, x='desk', y='pay', estimator='median', errorbar=None)", 0),
    ("sns.catplot(data=df, x='age', y='pay', kind='bar', errorbar=None)", 0),
    ("sns.histplot(df, x='pay', kde=True)", 0),
    ("sns.histplot((df.pay // 1000) ** 4)", 0),
    ("sns.histplot((df.age > 37) * 1)", 0),
    ("df.pay.hist()", 0),
    ("plt.hist(df.age, bins=[20, 25, 30, 35])", 0),
    ("sns.histplot(data=df, x='pay', hue='sex', bins=7)", 0),
]


def draw(code, table):
    matplotlib.use("agg")
    with warnings.catch_warnings(action="ignore"):
        exec(IMPORTS + code, {"df": table})  # noqa: S102
    axes = pyplot.gca()
    pyplot.close("all")
    return axes


@pytest.mark.slow("methods", one_in=4)
@pytest.mark.parametrize(("code", "column"), BARS)
def test_the_table_has_the_heights_of_the_bars(tmp_path, code, column):
    real = staff(211, seed=2)
    ((_, rows),) = published_for(make(tmp_path, IMPORTS + code).method, real).values()
    heights = [bar.get_height() for bar in draw(code, real).patches if bar.get_height()]
    assert sorted(float(row[column]) for row in rows) == pytest.approx(sorted(heights))


@pytest.mark.parametrize(
    "code",
    [
        "sns.boxplot(df, x='sex', y='pay')",
        "df.boxplot('pay', by='sex')",
        "df[['pay', 'age']].boxplot(by='age')",
        "df.pay.plot.box()",
    ],
)
def test_the_table_has_the_lines_of_the_boxes(tmp_path, code):
    real = staff(211, seed=2)
    ((_, rows),) = published_for(make(tmp_path, IMPORTS + code).method, real).values()
    drawn = {float(level) for line in draw(code, real).lines for level in line.get_ydata()}
    assert rows
    assert {float(value) for row in rows for value in row[:3]} <= drawn


@pytest.mark.parametrize(
    ("call", "statistic"),
    [
        ("bar(df, x='desk')", "count"),
        ("histogram(df, x='desk', y='pay')", "sum"),
        ("box(df, 'desk', 'pay')", "median"),
    ],
)
def test_plotly_aggregates_the_rows_that_it_is_given(tmp_path, call, statistic):
    real = staff(211, seed=2)
    ((_, rows),) = published_for(
        make(tmp_path, f"import plotly.express as px\npx.{call}").method, real
    ).values()
    assert {desk: float(value) for value, desk in rows} == real.groupby("desk").pay.agg(statistic).to_dict()


def test_a_plot_publishes_only_the_columns_that_it_draws(tmp_path):
    code = "table = df.groupby('desk', as_index=False)[['age', 'pay']].max()\ntable.plot.bar('desk', 'age')"
    (template,) = make(tmp_path, code).method.outputs.values()
    assert [column.name for column in template.plan.columns] == ["age", "desk"]
