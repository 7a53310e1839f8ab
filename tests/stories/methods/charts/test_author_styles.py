"""On an author's own data, the library's chart decides whether an unknown option is only a style."""

from contextlib import closing

import nbformat
import pytest

from tests.stories.methods.charts.drawn_charts_helpers import MAIN_KINDS, OTHER_FORMS
from tests.stories.methods.charts.search import compare_cells
from tests.stories.methods.shown.notebooks import FIRST_CELL, make, staff, statuses
from zkp_nb.stories.methods.marks.marking import mark_notebook
from zkp_nb.stories.methods.running.runs import Worker

IMPORTS = """import altair as alt, matplotlib.pyplot as plt, seaborn as sns
import plotly.express as px, plotly.graph_objects as go
df['high'] = (df.pay > 60_000) * 1
df['decade'] = df.age // 10
counts = df.groupby('desk').size()
wide = pd.crosstab(df.desk, df.sex)
long = df.groupby(['desk', 'sex'], as_index=False)[['pay', 'age']].mean()"""
BARS = "ax = counts.plot.bar()\n"
GROUPS = "ax = wide.plot.bar()\n"
PLOTLY = "fig = px.bar(long, x='desk', y='pay', color='sex')\n"
TRACE = "fig = go.Figure([go.Bar(x=counts.index, y=counts)])\n"
ALTAIR = "alt.Chart(df).mark_bar({}).encode(x='desk', y={})"

STYLES = [
    BARS + "ax.xaxis.label.set_visible(False)",
    "sns.lineplot(df, x='decade', y='pay', hue='high', hue_order=[1, 0], errorbar=None)",
    PLOTLY + "fig.update_layout(barcornerradius=5, xaxis_type='category')",
    ALTAIR.format("strokeOpacity=0.5", "'count()'") + ".configure_mark(cursor='pointer')",
    "sns.lineplot(df, x='decade', y='pay', hue='sex', style='sex', style_order=['M', 'F'], errorbar=None)",
    "sns.barplot(df, x='desk', y='pay', hue='decade', hue_order=[3, 2], errorbar=None)",
    "sns.boxplot(df, x='desk', y='pay', hue='sex', capwidths=0.1)",
    "sns.catplot(df, x='desk', col='sex', kind='count', sharey=False)",
    "sns.heatmap(wide, snap=True)",
    "wide.plot.barh(stacked=True, logx=True, capstyle='round')",
    "wide.reset_index(drop=True).plot.area(gid='areas')",
    "counts.plot.pie(frame=True)",
    "df.age.hist(bins=2, joinstyle='round')",
    "plt.plot(counts.index, counts, marker='o', markevery=2)\nplt.gca().invert_yaxis()",
    "plt.scatter(long.age, long.pay, s=[10, 20, 30, 40, 50, 60])",
    BARS + "for bar in ax.patches:\n    bar.set_x(bar.get_x() + 0.1)\n    bar.set_width(0.3)",
    BARS + "ax.set_xticklabels(['a', 'b', 'c'])\nax.title.set_position((0, 1))",
    GROUPS + "ax.legend(['Women', 'Men']).get_frame().set_boxstyle('square')",
    PLOTLY + "fig.layout.font.size = 9\nfig",
    "px.line(long, x='desk', y='pay', color='sex', line_shape='spline', log_y=True)",
    TRACE + "fig.update_layout(barcornerradius=5)",
    ALTAIR.format(
        "", "'count()', color=alt.condition(alt.datum.desk == 'city', alt.value('red'), alt.value('grey'))"
    ),
    ALTAIR.format("", "alt.Y('count()', axis=alt.Axis(labelColor='red')), color='count()'"),
]

# By a part of the mark: a chart that an unknown option or call changes.
CHANGES = [
    ("differs", "df.age.hist(bins=2, cumulative=True)"),
    ("'symlog'", BARS + "ax.set_yscale('symlog')"),
    ("invisible", GROUPS + "ax.containers[0][0].update({'color': 'none'})"),
    ("calls the label 'city' 'sport'", BARS + "ax.update({'xticklabels': ['sport', 'science', 'city']})"),
    ("calls the label 'F' 'M'", GROUPS + "ax.get_legend().get_texts()[0].set_text('M')"),
    ("other texts", BARS + "ax.update({'yticks': [0, 100], 'yticklabels': ['0', '900']})"),
    ("hidden", GROUPS + "ax.patches[0].set_visible(False)"),
    ("invisible", BARS + "ax.set_visible(False)"),
    ("invisible", BARS + "ax.patches[0].update({'alpha': 0})"),
    ("changed after", BARS + "ax.patches[0].set_height(3)"),
    ("changed after", BARS + "ax.patches[0].set_y(3)"),
    ("the other way", BARS + "ax.yaxis.set_inverted(True)"),
    ("not placed by its axes", BARS + "ax.patches[0].set_transform(ax.transAxes)"),
    ("each column in a call", "wide.plot.line(secondary_y='F')"),
    ("start at zero", "counts.plot.bar(bottom=5)"),
    ("start at zero", "plt.stackplot(wide.index, wide.F, wide.M, baseline='sym')"),
    ("'log'", "sns.countplot(df, x='desk', log_scale=True)"),
    ("`weights`", "sns.barplot(df, x='desk', y='pay', weights='age', errorbar=None)"),
    ("`style`", "sns.lineplot(df, x='decade', y='pay', style='sex', errorbar=None)"),
    ("further variable", "sns.scatterplot(long, x='age', y='pay', style='sex')"),
    ("A band between", "plt.fill_between(counts.index, counts - 1, counts + 1)"),
    ("may change", BARS + "ax.fill_betweenx(counts, counts)"),
    ("changes its numbers", PLOTLY + "fig.update_layout(barnorm='percent')"),
    ("stacks its series", PLOTLY + "fig.update_layout(barmode='overlay')"),
    ("'log'", PLOTLY + "fig.layout.yaxis.type = 'log'\nfig"),
    ("renames", PLOTLY + "fig.update_xaxes(labelalias={'city': 'sport'})"),
    ("invisible", PLOTLY + "fig.data = fig.data[:1]\nfig"),
    ("more series", "px.scatter(long, x='age', y='pay', symbol='sex')"),
    ("changes its numbers", "px.box(df, x='sex', y='pay', points=False)"),
    ("changed after", TRACE + "fig.update_traces(y=[1, 2, 3])"),
    ("changes its numbers", TRACE + "fig.update_traces(visible='legendonly')"),
    ("'sqrt'", ALTAIR.format("", "alt.Y('count()', scale=alt.Scale(type='sqrt'))")),
    ("`opacity`", ALTAIR.format("", "'count()', opacity='sex'")),
    ("invisible", ALTAIR.format("", "'count()'") + ".configure_mark(opacity=0)"),
    ("changes its numbers", "alt.Chart(df).mark_boxplot(extent='min-max').encode(x='sex', y='pay')"),
]


def chart_marks(folder, cells):
    staff(240).to_csv(folder / "staff.csv", index=False)
    sources = [FIRST_CELL, IMPORTS, *cells]
    notebook = nbformat.v4.new_notebook(cells=list(map(nbformat.v4.new_code_cell, sources)))
    nbformat.write(notebook, folder / "job.ipynb")
    marks = [mark for mark in mark_notebook(folder / "job.ipynb").marks if mark.kind == "chart"]
    assert [mark.cell - 3 for mark in marks] == list(range(len(cells)))
    return marks


def wrong_marks(folder, styles, changes):
    marks = chart_marks(folder, [*styles, *(cell for _, cell in changes)])
    pairs = zip(styles, marks, strict=False)
    wrong = [f"{cell}: {mark.detail}" for cell, mark in pairs if mark.state != "confirmable"]
    for (words, cell), mark in zip(changes, marks[len(styles) :], strict=True):
        if mark.state == "confirmable" or words not in mark.detail:
            wrong.append(f"{cell}: {mark.state} {mark.detail}")
    return "\n".join(wrong)


@pytest.mark.slow("methods")
def test_a_style_keeps_its_chart_and_a_change_loses_it(tmp_path):
    wrong = wrong_marks(tmp_path, STYLES[:4], CHANGES[:4])
    assert not wrong, wrong


@pytest.mark.slow("methods")
def test_further_styles_and_changes(tmp_path):
    wrong = wrong_marks(tmp_path, STYLES[4:], CHANGES[4:])
    assert not wrong, wrong


@pytest.mark.slow("methods")
def test_each_known_form_of_chart_would_survive_a_style(tmp_path, tmp_path_factory):
    cells = [*MAIN_KINDS, *OTHER_FORMS]
    with closing(Worker(tmp_path_factory.mktemp("scratch"))) as worker:
        outcomes = compare_cells(tmp_path, worker, cells, checks_styles=True)
    lost = [
        f"{cell}: {cause}" for cell, (state, cause) in zip(cells, outcomes, strict=True) if state != "equal"
    ]
    assert not lost, "\n".join(lost)


def test_an_agreement_refuses_an_unknown_style(tmp_path):
    method = make(tmp_path, IMPORTS, *STYLES[:4], "len(df)").method
    charts = [result for result in method.notebook.results() if result.kind == "chart"]
    assert [chart.status for chart in charts] == ["unconfirmed"] * 4
    assert statuses(method)["cell_7"] == "confirmed"
