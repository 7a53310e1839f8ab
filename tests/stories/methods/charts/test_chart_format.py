"""A description comes from a stranger, and a table from the analyst."""

import pytest
from pydantic import ValidationError

from tests.stories.methods.shown.notebooks import make
from zkp_nb.errors import MethodError, TableError
from zkp_nb.formats.methods.charts import Chart
from zkp_nb.formats.methods.document import Method
from zkp_nb.verification.output_files.shown_charts import shown_chart

BARS = Chart(mark="bar", roles=("position",))
BINS = Chart(mark="histogram", roles=("position", "end"), is_continuous=True)


@pytest.mark.parametrize(
    "fields",
    [
        {"mark": "image"},
        {"url": "data.json"},
        {"title": "x" * 501},
        {"mark": "histogram"},
        {"edges": (2.0, 1.0)},
        {"edges": (float("nan"),)},
        {"is_continuous": True},
    ],
)
def test_a_description_is_closed(fields):
    with pytest.raises((ValidationError, MethodError)):
        Chart(**{"mark": "bar", **fields})


@pytest.mark.parametrize(
    ("chart", "rows"),
    [
        (BARS, [("a", "b", 1)]),
        (BARS, [("a", "text")]),
        (BINS, [("a", "b", 1)]),
        (BINS, [(1, 1, 1)]),
        (BINS, [(0, 1, 1), (0, 1, 2)]),
        (BINS, [(0, 1e-300, 1), (1e300, 2e300, 1)]),
    ],
)
def test_a_table_that_does_not_fit_is_not_drawn(chart, rows):
    with pytest.raises(TableError):
        shown_chart(chart, ["count"], rows)


def test_only_a_method_with_a_chart_has_version_4(tmp_path):
    assert make(tmp_path, "df.desk.value_counts()").method.version == 3
    method = make(tmp_path, "df.desk.value_counts().plot.bar(title='Desks')").method
    assert "as a bar chart with 'Desks'" in str(method)
    for old, new, cause in ((b'"version": 4', b'"version": 3', "version 4"), (b"Desks", b"Teams", "edited")):
        with pytest.raises(MethodError, match=cause):
            Method.from_bytes(method.to_bytes().replace(old, new), "job.method")
