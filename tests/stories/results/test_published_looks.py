"""A reader's check of an article with a line at the mean, a typed line, subplots and a Styler."""

import base64
import re
from contextlib import chdir

import pytest

import zkp_nb as zkp
from tests.stories.methods.marks.authoring import READ, run_notebook, staff_table
from tests.stories.results.conftest import party
from zkp_nb.stories.publication.preparing import prepare
from zkp_nb.stories.publication.publishing import publish

CELLS = [
    READ + "\nimport matplotlib.pyplot as plt\npay = staff.groupby('sex').pay.mean()",
    """fig, (left, right) = plt.subplots(1, 2)
fig.suptitle('Pay and age')
pay.plot.bar(ax=left, color=['#bbbbbb', '#c0392b'])
staff.groupby('sex').age.mean().plot.bar(ax=right)
left.axhline(staff.pay.mean(), label='Everyone')
right.axhline(50, label='Target')
plt.close()""",
    "pay.to_frame().style.highlight_max()",
]


@pytest.mark.slow("methods")
def test_a_reader_gets_the_look_with_a_proven_line(tmp_path):
    publication = prepare(run_notebook(tmp_path, CELLS))
    with chdir(tmp_path), party("author"):
        published = publish(publication)
        agreement_id = published.method.agreement_id
        report = zkp.report(published.result, method=agreement_id).path
        checked = zkp.check_result(report, agreement_id)
        html = report.read_text("utf-8")
    assert not checked.failures
    mean = staff_table().pay.mean()
    assert float(checked.to_json()["outputs"]["line_2"]["values"][0][0]) == pytest.approx(mean)
    images = re.findall(r'class="zkp-chart" src="[^,]*,([^"]*)', html)
    title, left, right = (base64.b64decode(image).decode() for image in images)
    assert "Pay and age" in title
    assert "Pay and age" not in left + right
    assert f">Everyone: {mean:,.0f}<" in left
    assert 'fill="#c0392b"' in left
    assert ">Target: 50 (typed, not proven)<" in right
    assert html.count('class="zkp-cell" bgcolor=') == 1
    assert re.findall(r"Result (\d+)\. ", html) == ["1", "2"]
