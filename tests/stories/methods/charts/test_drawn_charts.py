"""What a reader gets for a plotting call."""

from contextlib import closing

import numpy as np
import pytest

from tests.stories.methods.charts.drawn_charts_helpers import MAIN_KINDS, OTHER_FORMS
from tests.stories.methods.charts.search import compare_cells
from tests.stories.methods.shown.notebooks import make, published_for, staff
from zkp_nb.formats.methods.document import Method
from zkp_nb.stories.methods.running.runs import Worker
from zkp_nb.verification.output_files.shown import showings_of
from zkp_nb.verification.output_files.shown_charts import overlay

IMPORTS = """import altair as alt, plotly.express as px, seaborn as sns
from matplotlib import pyplot as plt
counts = df.desk.value_counts()"""
REAL = staff(211, seed=2)[::-1].reset_index(drop=True)
UNUSUAL_LABELS = [
    "df.pivot_table('pay', 'day', 'sex').plot.bar(stacked=True)",
    "df.groupby('day').pay.sum().plot()",
    "df[['pay', 'bonus']].plot.hist(histtype='step', range=(20, 80))",
    "plt.hist([df.pay, df.hours], histtype='step', range=(20, 80))",
    "s = df.promoted.value_counts()\nplt.barh(s.index, s.values, align='edge')",
    "s = df.promoted.value_counts()\nplt.plot(s.index, s.values)",
    "sns.barplot(df, x='promoted', y='bonus', hue='sex')",
    "sns.lineplot(df, x='day', y='pay')",
    "px.bar(df.sort_values('site', na_position='first'), 'site', 'bonus', color='team')",
    "px.histogram(df, 'team', color='sex', facet_col='sex')",
    "px.box(df, y='pay', color='sex')",
    "plt.imshow(pd.crosstab(df.team, df.sex))",
]
REFUSED = {
    "plt.hist([df.age, df.pay], histtype='step', stacked=True)": "histtype",
    "plt.yscale('log')\nsns.countplot(df, x='sex')": "logarithms",
    "df.pay.plot.box(orientation='horizontal')": "`orientation`",
    "sns.lineplot(df, x='age', y='pay', size='sex')": "`size`",
    "def mean(pay):\n    return pay.max()\nsns.barplot(df, x='desk', y='pay', estimator=mean)": "`estimator`",
    "plt.xscale('log')\nsns.histplot(df, x='pay', bins=4)": "logarithms",
    "sns.countplot(df, x='age', order=['30', '31'])": "another type",
    "sns.barplot(df.sort_values('desk'), x='desk', y=df.pay * 2)": "different rows",
    "plt.bar(counts.index, counts, bottom=counts)": "`bottom`",
    "counts.plot.bar().patches[0].set_height(1)": "set_height",
    "counts.plot.bar()\nif df.pay.mean() > 5:\n    plt.title('High')": "branch",
    "px.bar(counts).update_layout(barnorm='percent')": "`barnorm`",
    "alt.Chart(df).mark_bar().encode(x='desk', y='count()').transform_filter('datum.age > 30')": "transform_filter",
    "alt.Chart(df).mark_bar().encode(x='desk', y='mean(pay)', tooltip='sex')": "`tooltip`",
    "plt.rcParams['hist.bins'] = 3\nplt.hist(df.pay)": "`bins`",
}


def showings(folder, *cells, **options):
    method = Method.from_bytes(make(folder, IMPORTS, *cells, **options).method.to_bytes(), "job.method")
    return [*showings_of([*method.notebook.results()], method.files, published_for(method, REAL))]


def charts(folder, *cells, **options):
    return [showing.blocks[-1].chart for showing in showings(folder, *cells, **options)]


@pytest.mark.slow("methods")
@pytest.mark.parametrize("cells", [MAIN_KINDS, OTHER_FORMS, UNUSUAL_LABELS], ids=["main", "other", "labels"])
def test_charts_are_what_their_libraries_draw(tmp_path, tmp_path_factory, cells):
    with closing(Worker(tmp_path_factory.mktemp("scratch"))) as worker:
        outcomes = dict(zip(cells, compare_cells(tmp_path, worker, cells), strict=True))
    assert not {cell: outcome for cell, outcome in outcomes.items() if outcome != ("equal", "")}


def test_unknown_arguments_and_settings_are_refused_by_name(tmp_path):
    results = make(tmp_path, IMPORTS, *REFUSED, "len(df)").method.notebook.results()
    for result, cause in zip((it for it in results if it.kind == "chart"), REFUSED.values(), strict=True):
        assert result.status == "unconfirmed", cause
        assert cause in result.reason


def test_each_chart_gets_the_words_of_its_own_axes(tmp_path):
    code = """figure, axes = plt.subplots(1, 2)
counts.plot.barh(ax=axes[0])
sns.countplot(df, x='desk', hue='sex')
axes.flat[0].set(title='Left', xlabel='People', xscale='log')
plt.title('Right')
plt.legend(['Men', 'Women'], title='Sex')
figure.suptitle('Desks')"""
    left, right = charts(tmp_path, code, "plt.title('Another figure')")
    assert (left.description.title, right.description.title) == ("Left", "Right")
    assert left.description.figure_title == right.description.figure_title == "Desks"
    assert (left.description.value.title, left.description.value.is_log) == ("People", True)
    assert left.categories == [*REAL.desk.value_counts().index]
    assert right.categories == [*REAL.desk.unique()]
    assert right.description.series.title == "Sex"
    assert right.series == ["Men (F)", "Women (M)"]  # The author's mistake stays visible.
    assert overlay(left, right) is None


def test_the_charts_of_a_loop_can_be_told_apart(tmp_path):
    loop = "for sex, rows in df.groupby('sex'):\n    rows.age.hist(bins=3, label=sex)"
    first, second, *layers = showings(
        tmp_path, loop + "\n    plt.title(f'Age of {sex}')\n    plt.show()", loop
    )
    assert [showing.text.split("\n")[0] for showing in (first, second)] == ["Age of F", "Age of M"]
    assert overlay(first.blocks[-1].chart, second.blocks[-1].chart) is None
    assert overlay(*(showing.blocks[-1].chart for showing in layers)).series == ["F", "M"]


@pytest.mark.slow("methods")
def test_a_histogram_has_its_empty_bins(tmp_path):
    edges = [0, 10, 30, 50, 90]
    equal, listed = charts(tmp_path, "df.age.where(df.age < 30, 99).hist()", f"df.age.hist(bins={edges})")
    expected = np.histogram(REAL.age.where(REAL.age < 30, 99)), np.histogram(REAL.age, edges)
    for chart, (counts, edges) in zip((equal, listed), expected, strict=True):
        assert 0 in counts
        assert [point.values[0] for point in chart.points] == [*counts]
        assert [point.position for point in chart.points] == pytest.approx(edges[:-1])


def test_a_plot_publishes_only_the_columns_that_it_draws(tmp_path):
    code = "table = df.groupby('desk', as_index=False)[['age', 'pay']].max()\ntable.plot.bar('desk', 'age')"
    (template,) = make(tmp_path, code).method.outputs.values()
    assert [column.name for column in template.plan.columns] == ["age", "desk"]


def test_an_output_rule_applies_to_charts(tmp_path):
    bars, means = charts(
        tmp_path,
        "sns.countplot(df, x='desk', hue='sex')",
        "sns.barplot(df, x='desk', y='pay')",
        rule="acro",
        dummy=staff(300),
    )
    assert bars.categories == means.categories == ["city", "science", "sport"]


def test_charts_of_rows_are_withheld(tmp_path):
    cells = [
        "sns.scatterplot(df, x='age', y='pay')",
        "plt.bar(range(len(df)), df.pay)",
        "sns.barplot(df.head(), x='name', y='pay')",
        "px.bar(df.nlargest(3, 'pay'), x='name', y='pay')",
        "alt.Chart(df).mark_point().encode(x='age', y='pay')",
        "counts.plot.bar(title=f'Led by {df.name.iloc[0]}')",
    ]
    results = make(tmp_path, IMPORTS, *cells, "len(df)").method.notebook.results()
    assert [result.status for result in results] == ["withheld"] * len(cells) + ["confirmed"]


def test_a_tick_format_gives_a_unit_or_is_said_to_be_missing(tmp_path):
    formatters = {
        "ticker.PercentFormatter(1)": "share",
        "ticker.PercentFormatter()": "%",
        "ticker.PercentFormatter(xmax=50)": None,
        "ticker.PercentFormatter(len(df))": None,
        "ticker.StrMethodFormatter('{x:,.0f}')": "",
        "ticker.FormatStrFormatter('%d €')": "€",
        "ticker.FuncFormatter(lambda x, _: f'${x / 1000:.0f}k')": "$",
        "percent": "share",
        "'{x:.0f} ✓'": None,
        "lambda x, _: f'{100 - x}%'": None,
        "lambda x, _: seen.append(x)": None,
        "lambda x, _: x / 0": None,
    }
    cells = {
        f"counts.plot.bar().yaxis.set_major_formatter({code})": unit for code, unit in formatters.items()
    }
    cells |= {
        "ax = counts.plot.barh()\nt = ['{:,.2f}%'.format(x) for x in ax.get_xticks()]\nax.set_xticklabels(t)": "%",
        "px.histogram(df, 'desk').update_yaxes(tickprefix='£', tickformat=',')": "£",
        "alt.Chart(df).mark_bar().encode(x='sex', y=alt.Y('mean(age)').axis(format='.0%'))": "share",
    }
    start = "from matplotlib import ticker\nseen = []\ndef percent(x, _):\n    return str(int(100 * x)) + '%'"
    drawn = [chart.description for chart in charts(tmp_path, start, *cells, "assert not seen")]
    assert [None if chart.omitted else chart.value.unit for chart in drawn] == [*cells.values()]


def test_subplots_keep_their_shared_axes_and_limits(tmp_path):
    code = """_, axes = plt.subplots(2, 2, sharey='row')
for ax in axes.flat:
    counts.plot.bar(ax=ax)
plt.setp(axes, ylim=(0, 200))"""
    first, second, third, fourth = (chart.description.value for chart in charts(tmp_path, code))
    assert 0 != first.group == second.group != third.group == fourth.group
    assert first.reach == fourth.reach == (0, 200)
