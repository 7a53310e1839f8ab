"""An author's charts and tables keep their look, which never tells more than their proven tables."""

import nbformat
import pytest

from tests.stories.methods.shown.notebooks import FIRST_CELL, make, staff
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.looks import LabelFormat, TypedLine
from zkp_nb.stories.methods.marks.marking import mark_notebook
from zkp_nb.stories.methods.running.drawings.number_formats import labels_of

TABLES = """import matplotlib.pyplot as plt
pay = df.groupby('desk').pay.mean()
ages = df.groupby('desk').age.mean()
t = df.groupby('desk', as_index=False)[['pay', 'age']].mean()"""
BY_AGE = "['red' if age == ages.max() else 'grey' for age in ages]"
RED, GREY, TEAL = "#ff0000", "#808080", "#008080"

KEPT = {
    "story": """ax = pay.plot.barh(color=['grey', 'grey', 'red'])
ax.bar_label(ax.containers[0], fmt='${:,.0f}')
ax.axvline(df.pay.mean(), ls='--', label=f'All desks ({df.pay.mean():.0f})')
ax.axvline(70000, color='teal', label='Target')
print(len(df))""",
    "largest": "plt.bar(pay.index, pay, color=['red' if value == pay.max() else 'grey' for value in pay]);",
    "subplots": """fig, axes = plt.subplots(1, 2)
ages.plot.bar(ax=axes[1])
pay.plot.bar(ax=axes[0])
axes[1].axhline(df.age.mean())
for place, value in enumerate(pay):
    axes[0].text(place, value, f'{value / 1000:.1f}k')""",
    "loop": """for desk, group in df.groupby('desk'):
    group.groupby('sex').pay.mean().plot.bar(color='teal')
    plt.axhline(group.pay.mean())
    plt.show()""",
    "styler": """(t.style.background_gradient(subset=['pay']).highlight_max(subset='age')
.map(lambda value: 'color: red' if value < 30 else '', subset=['age']))""",
}
# In each, the ages decide a colour of a chart that shows only the pay.
FROM_OTHER_DATA = {
    "list": f"pay.plot.bar(color={BY_AGE});",
    "colour map": "pay.plot.bar(color=plt.cm.Reds(ages / 40));",
    "branch": "pay.plot.bar(color=plt.cm.Reds(0.9) if ages.max() > 30 else plt.cm.Reds(0.1));",
    "under a blank": "pay.where(ages < ages.max()).plot.bar(color=np.where(pay > pay.mean(), 'red', 'grey'));",
    "limit": "plt.imshow(t[['pay']], cmap='Reds', vmin=ages.max());",
    "unknown code": """import operator
ax = pay.plot.bar(color='teal')
ax.patches[0].set_color('teal')
list(map(operator.methodcaller('set_color', 'red'), ax.patches[: int(ages.max() > 20)]));""",
    "chosen bar": "pay.plot.bar(color='teal').patches[ages.argmax()].set_color('red');",
    "each bar": """for bar, age in zip(pay.plot.bar(color='teal').patches, ages):
    if age > 20:
        bar.set_color('red')""",
}
LOST = {
    "one person": "pay.plot.bar().axhline(df.pay.max(), label='Top');",
    "one row": "pay.plot.bar().axhline(df.pay.iloc[0]);",
    "typed in a branch": "ax = pay.plot.bar()\nif ages.max() > 30:\n    ax.axhline(5)",
    "text": "pay.plot.bar().text(0, 0, f'{ages.max():.1f}');",
    "no chart": "pay.plot.bar(bottom=5).axhline(df.pay.median());",
    "hiding": "t.style.map(lambda value: 'color: #fefefe' if value < 30 else '', subset=['age'])",
    "threshold": "t.style.map(lambda value: 'color: red' if 1 / value < ages.min() else '', subset=['pay'])",
    "bars": "t.style.bar()",
}


class Article:
    def __init__(self, folder, cells):
        staff(240).to_csv(folder / "staff.csv", index=False)
        sources = [FIRST_CELL, TABLES, *cells.values()]
        notebook = nbformat.v4.new_notebook(cells=list(map(nbformat.v4.new_code_cell, sources)))
        nbformat.write(notebook, folder / "job.ipynb")
        self.marked = mark_notebook(folder / "job.ipynb")
        self.numbers = {name: number for number, name in enumerate(cells, 3)}

    def results(self, name):
        return self.marked.method.notebook.cells[self.numbers[name] - 1].results

    def charts(self, name):
        return [it.parts[-1].chart for it in self.results(name) if it.kind == "chart" and it.outputs]

    def told(self, name):
        return " ".join(it for it in self.marked.cautions if it.startswith(f"Cell {self.numbers[name]}:"))

    def colours(self, name, chart=0):
        look = self.charts(name)[chart].look
        return look and (
            [stroke.colour for stroke in look.strokes],
            {it.point: it.colour for it in look.accents},
        )


@pytest.fixture(scope="module")
def article(tmp_path_factory):
    return Article(tmp_path_factory.mktemp("looks"), KEPT | FROM_OTHER_DATA | LOST)


@pytest.mark.slow("methods")
def test_a_chart_keeps_its_colours_formats_and_lines(article):
    bars, mean = article.charts("story")
    assert article.colours("story") == ([GREY], {2: RED})
    assert bars.look.labels == LabelFormat(unit="$", is_grouped=True)
    assert bars.look.lines == (TypedLine(axis="x", value=70000.0, label="Target", colour=TEAL),)
    assert (mean.mark, mean.title, mean.axes, mean.is_horizontal) == ("rule", "All desks", bars.axes, True)
    assert [result.name for result in article.results("story")] == ["cell_3", "line_3", "cell_3_2"]
    largest = int(staff(240).groupby("desk").pay.mean().argmax())
    assert article.colours("largest") == ([GREY], {largest: RED})


def test_subplots_come_in_the_order_of_their_figure(article):
    left, right, line = article.charts("subplots")
    assert [result.name for result in article.results("subplots")] == ["cell_5_2", "cell_5", "line_5"]
    assert (left.look.figure, left.look.columns) == (right.look.figure, 2)
    assert left.look.labels == LabelFormat(decimals=1, multiple="k")
    assert line.axes == right.axes


def test_each_chart_of_a_loop_has_its_line(article):
    bars, line = article.results("loop")
    assert (line.loops, line.parts[-1].chart.mark) == (bars.loops, "rule")
    assert article.colours("loop") == ([TEAL], {})


def test_a_styler_becomes_rules(article):
    gradient, largest, young = article.results("styler")[0].parts[0].shadings
    assert (gradient.columns, gradient.paint.reach, largest.cells, largest.columns) == (
        (1,),
        (),
        "largest",
        (2,),
    )
    assert (young.cells, young.low, young.high, young.paint) == ("inside", None, 30, RED)


@pytest.mark.parametrize("name", KEPT)
def test_the_author_is_not_told_of_what_is_kept(article, name):
    assert article.told(name) == ""
    assert not any(chart.omitted for chart in article.charts(name))


@pytest.mark.parametrize("name", FROM_OTHER_DATA)
def test_a_colour_from_other_data_is_not_published(article, name):
    assert article.colours(name) in (None, ([TEAL], {}))
    assert "may tell more than its table" in article.told(name)


@pytest.mark.parametrize("name", ["one person", "one row", "typed in a branch", "text"])
def test_a_line_or_a_text_that_tells_too_much_costs_only_itself(article, name):
    (chart,) = article.charts(name)
    assert len(article.results(name)) == 1
    assert (chart.omitted, chart.look.lines, chart.look.labels) == (("annotations",), (), None)
    assert "not drawn" in article.told(name)
    assert not article.marked.review.findings


def test_a_line_is_not_published_without_its_chart(article):
    assert [result.status for result in article.results("no chart")] == ["unconfirmed"]
    assert not [
        name for name in article.marked.method.outputs if name.endswith(str(article.numbers["no chart"]))
    ]


def test_a_style_that_is_no_rule_is_not_kept(article):
    assert [article.results(name)[0].status for name in ("hiding", "threshold")] == ["unconfirmed"] * 2
    assert article.results("bars")[0].status == "confirmed"
    assert "without `style.bar`" in article.told("bars")


def test_a_look_needs_version_5(article):
    content = article.marked.method.to_bytes()
    with pytest.raises(MethodError, match="field of version 5"):
        Method.from_bytes(content.replace(b'"version": 5', b'"version": 4'), "job.method")


def test_an_agreement_has_no_looks(tmp_path):
    method = make(tmp_path, TABLES, KEPT["story"], "t.style.highlight_max()").method
    assert method.version == 4
    assert list(method.outputs) == ["cell_3", "cell_3_2", "cell_4"]
    assert next(method.notebook.results()).parts[-1].chart.omitted == ("annotations",)


@pytest.mark.parametrize(
    ("texts", "values", "spelled"),
    [
        (["12.5%", "7.0%"], [0.125, 0.07], "12.5%"),
        (["12.5%", "7.0%"], [12.5, 7], "12.5%"),
        (["−$1,200", "0"], [-1200.4, 0], "-$1,200"),
        (["1.5M", "2.25M"], [1.5e6, 2.25e6], "1.50M"),
        (["1.2k", "-0.3k"], [1234, -310], "1.2k"),
        (["12.5", "n = 7"], [12.5, 7], None),
        (["12.5", "8"], [12.5, 7], None),
    ],
)
def test_a_format_is_found_only_if_every_text_is_a_value(texts, values, spelled):
    labels = labels_of(texts, values)
    assert (labels.format.text(values[0]) if labels.are_values else None) == spelled


IMPORTS = "import altair as alt, plotly.express as px, plotly.graph_objects as go, seaborn as sns\n"
ALTAIR = """alt.Chart(t).mark_bar().encode(x='desk', y='pay',
color=alt.condition({}, alt.value('red'), alt.value('grey')))"""
BARS = "alt.Chart(t).mark_bar(color='teal').encode(x='desk', y='pay')"
OTHER_LIBRARIES = {
    "seaborn": IMPORTS
    + "sns.catplot(df, x='desk', y='pay', col='sex', kind='bar', errorbar=None).refline(y=df.pay.mean());",
    "heat map": "sns.heatmap(pd.crosstab(df.desk, df.sex), annot=True, fmt='.1f', cmap='RdBu', center=20);",
    "plotly": """fig = px.bar(t, x='desk', y='pay', text_auto='$,.0f').update_traces(marker_color='teal')
fig.add_hline(y=df.pay.mean()).add_hline(70000)""",
    "trace": "go.Figure([go.Bar(x=t.desk, y=t.pay, marker_color=np.where(t.desk == 'city', 'red', 'grey'))])",
    "layers": f"""({BARS} + alt.Chart(df).mark_rule().encode(y='mean(pay)')
+ alt.Chart().mark_rule().encode(y=alt.datum(70000)))""",
    "condition": ALTAIR.format("alt.datum.desk == 'city'"),
    "side by side": f"({BARS} | {BARS}).properties(title='Twice')",
    "private trace": "go.Figure([go.Bar(x=t.desk, y=t.pay, marker=dict(color=np.where(t.age > 30, 'red', 'grey')))])",
    "private column": "px.pie(t, names='desk', values='pay', color='age')",
    "private field": ALTAIR.format("alt.datum.age > 30"),
    "private limit": ALTAIR.format("alt.datum.pay > df.pay.median()"),
}


@pytest.mark.slow("methods")
def test_seaborn_plotly_and_altair(tmp_path):
    article = Article(tmp_path, OTHER_LIBRARIES)
    for name in OTHER_LIBRARIES:
        is_private = name.startswith("private")
        assert ("colours" in article.told(name)) if is_private else not article.told(name), name
        assert (article.colours(name) is None) == is_private, name
    for name in ("seaborn", "plotly", "layers"):
        assert [chart.mark for chart in article.charts(name)] == ["bar", "rule"]
    for name in ("plotly", "layers"):
        assert article.colours(name) == ([TEAL], {})
        assert [line.value for line in article.charts(name)[0].look.lines] == [70000]
    assert article.colours("trace") == article.colours("condition") == ([GREY], {0: RED})
    look = article.charts("heat map")[0].look
    assert (look.gradient.centre, look.gradient.reach, look.labels.decimals) == (20, (), 1)
    assert [(it.figure_title, it.look.columns) for it in article.charts("side by side")] == [("Twice", 2)] * 2
