"""A chart that follows the advice on a refused one is what its library draws."""

from contextlib import closing

import nbformat
import pytest

from tests.stories.methods.charts.search import PRELUDE, compare_cells
from tests.stories.methods.shown.notebooks import FIRST_CELL
from zkp_nb.stories.methods.marks.marking import mark_notebook
from zkp_nb.stories.methods.running.runs import Worker

SUMS = "t = df.groupby('team', as_index=False)[['pay', 'grade']].sum()\n"
BARS = SUMS + "bars = alt.Chart(t).mark_bar().encode(x='pay', y='team')\n"
REWRITES = {
    "in a loop": ("df.pay.hist(by=df.sex)", "for _, rows in df.groupby('sex'):\n    rows.pay.hist()"),
    "a list": (
        "sns.countplot(df, x='sex', order=reversed('FM'))",
        "sns.countplot(df, x='sex', order=list(reversed('FM')))",
    ),
    "each part": (BARS + "bars + bars.encode(x='grade')", BARS + "display(bars)"),
    "`sort=None`": (
        BARS + "bars.encode(y=alt.Y('team', sort=alt.SortField('grade')))",
        BARS + "bars.properties(data=t.sort_values('grade')).encode(y=alt.Y('team', sort=None))",
    ),
}
SORTED = (
    BARS + "bars.encode(y=alt.Y('team', sort=alt.EncodingSortField('pay', op='sum', order='descending')))"
)


@pytest.mark.slow("methods")
def test_the_suggested_charts_are_confirmed(tmp_path, tmp_path_factory):
    refused, mended = zip(*REWRITES.values(), strict=True)
    with closing(Worker(tmp_path_factory.mktemp("scratch"))) as worker:
        outcomes = compare_cells(tmp_path, worker, [*mended, SORTED])
    assert set(outcomes) == {("equal", "")}
    cells = map(nbformat.v4.new_code_cell, [FIRST_CELL, PRELUDE, *refused])
    nbformat.write(nbformat.v4.new_notebook(cells=[*cells]), tmp_path / "job.ipynb")
    for advice, mark in zip(REWRITES, mark_notebook(tmp_path / "job.ipynb").marks, strict=True):
        assert advice in mark.detail
