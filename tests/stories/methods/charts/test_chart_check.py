"""The self-check finds a chart that is not what its library draws."""

import lzma
from pathlib import Path

import pytest

from tests.stories.methods.shown.notebooks import make, statuses, write_notebook
from zkp_nb.formats.methods.document import Method
from zkp_nb.frontends.python.script import Script, ShownOptions
from zkp_nb.stories.compiler import compile_script
from zkp_nb.stories.methods.checks.self_check import check_method

IMPORTS = """import altair as alt, matplotlib.pyplot as plt, plotly.express as px, seaborn as sns
counts = df.desk.value_counts()"""

# Whether the method that commit 6dc56db made of each cell is right.
RELEASED_CELLS = {
    "sns.countplot(df, x='desk', hue='sex')": True,
    "plt.fill_between(counts.index, counts)\nplt.plot(counts.index, counts * 2)\nprint(len(df))": True,
    "plt.pie(counts, labels=counts.index)": True,
    "df.pay.hist(bins=3)": True,
    "px.box(df, 'desk', 'pay')": True,
    "sns.barplot(df.sort_values('desk'), x='desk', y=df.pay * 2, errorbar=None)": False,
    "px.histogram(df, 'desk', 'pay', histfunc='avg')": False,
    "px.bar(counts)": False,
}

# A method's cell, and a change of it that the library draws differently.
CHANGES = [
    ("plt.bar(counts.index, counts)", "index", "index[::-1]"),
    ("(counts + 1).plot.bar()", "1", "1.001"),
    ("(counts + 2).plot.bar()", "bar", "barh"),
    ("(counts + 3).plot.bar()", "bar", "line"),
    ("(counts + 4).plot.bar()", ".plot", "[::-1].plot"),
    ("(counts + 5).plot.bar()", ".plot", "[:2].plot"),
    ("(counts + 6).plot.bar(title='Women')", "Women", "Men"),
    ("(counts + 7).plot.bar().patches[0].set_alpha(1)", "alpha", "height"),
    ("(counts + 8).plot.bar().set_xticklabels([*'abc'])", "abc", "bac"),
    ("(counts + 9).plot.pie()", "9", "10"),
    ("pd.crosstab(df.desk, df.sex).plot.bar(stacked=False)", "False", "True"),
    ("sns.countplot(df, x='desk', hue=df.sex)", "df.sex", "df.sex.map({'F': 'M', 'M': 'F'})"),
    ("sns.countplot(df, x='desk', hue='sex', hue_order=[*'FM'])", "FM", "MF"),
    ("(df.pay + 0).hist(bins=3)", "0", "1"),
    ("df.pay.plot.box(whis=1.5)", "1.5", "0.1"),
    ("px.histogram(df, 'desk', 'pay', histfunc='avg')", "avg", "max"),
    ("alt.Chart(df).mark_bar().encode(x='sex', y='mean(pay)')", "mean", "median"),
]


def differing_cells(method, folder, cells):
    write_notebook(folder, [IMPORTS, *cells])
    script = Script("job.ipynb", folder, shown=ShownOptions(is_on=True))
    report = check_method(method, script, compile_script(script))
    return {cells[int(it.output.split("_")[1]) - 3]: str(it) for it in report.differences}


def test_the_wrong_charts_of_a_released_method_are_found(tmp_path):
    stored = lzma.decompress(Path(__file__).with_name("version_3.method.xz").read_bytes())
    method = Method.from_bytes(stored, "version_3.method")
    assert {result.status for result in method.notebook.results()} == {"confirmed"}
    differing = differing_cells(method, tmp_path, [*RELEASED_CELLS])
    assert {*differing} == {cell for cell, is_right in RELEASED_CELLS.items() if not is_right}, differing


@pytest.mark.slow("methods")
def test_a_plot_that_fails_on_the_dummy_data_takes_no_other_result_with_it(tmp_path):
    empty = "counts = df.desk.value_counts()\ncounts[counts > 500].plot.barh();"
    invalid = "for colour in ['no colour']:\n    counts.plot.bar(color=colour)"
    method = make(tmp_path, empty, invalid, "len(df)", check=True).method
    assert [*statuses(method).values()] == ["confirmed", "unconfirmed", "confirmed"]


@pytest.mark.slow("methods")
def test_each_change_of_a_chart_is_found(tmp_path):
    cells = [cell for cell, _, _ in CHANGES]
    method = make(tmp_path, IMPORTS, *cells).method
    assert differing_cells(method, tmp_path, cells) == {}
    changed = [cell.replace(old, new) for cell, old, new in CHANGES]
    assert {*differing_cells(method, tmp_path, changed)} == {*changed}
