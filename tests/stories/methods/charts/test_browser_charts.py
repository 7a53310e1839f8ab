"""plotly and Altair aggregate in the browser. The self-check's reading of them agrees with their JavaScript."""

import altair as alt
import plotly.express as px
import pytest
import vl_convert
from plotly.offline import get_plotlyjs

from tests.stories.methods.charts.calls import staff
from zkp_nb.stories.methods.checks.self_check.charts.labels import text_of
from zkp_nb.stories.methods.running.drawings.traces import read_traces
from zkp_nb.stories.methods.running.drawings.vega_lite import read_specification

pytestmark = pytest.mark.slow("methods")

STAFF = staff(50, 3)
DRAW = """async text => {
    const plot = await Plotly.newPlot(document.body.appendChild(document.createElement("div")), JSON.parse(text));
    return plot.calcdata.flatMap(points => {
        const trace = points[0].trace;
        if (trace.type === "pie") return points.map((it, place) => ["", place, it.label, [it.v / points[0].vTotal]]);
        const labels = plot._fullLayout[trace.orientation === "h" ? "yaxis" : "xaxis"]._categories;
        return points.map(it => trace.type === "box"
            ? [trace.name, it.pos, labels[it.pos], [it.q1, it.med, it.q3, it.lf, it.uf]]
            : [trace.name, it.p, labels[it.p], [it.s]]);
    });
}"""


def in_order(points):
    """The series, label and numbers of each visible point, along the axis."""
    return [
        (series, label, [round(value, 6) for value in values])
        for series, _, label, values in sorted(point for point in points if any(point[3]) and point[2])
    ]


def read_points(drawing):
    return in_order(
        (text_of(it.series or ""), it.place, text_of(it.label), it.values) for it in drawing.points
    )


def test_traces_are_read_as_plotly_draws_them(browser):
    figures = [
        *(
            px.histogram(STAFF, "site", "bonus", histfunc=name)
            for name in ("count", "sum", "avg", "min", "max")
        ),
        px.histogram(STAFF, y="team", color="union"),
        px.histogram(STAFF, "team", category_orders={"team": ["c"]}),
        px.box(STAFF, "team", "bonus", color="sex"),
        px.box(STAFF[:6], "pay", "team"),
        px.pie(STAFF, "site", "bonus"),
        px.pie(STAFF.assign(pay=STAFF.pay.where(STAFF.team != "a", -1)), "team", "pay"),
    ]
    page = browser.new_page()
    page.add_script_tag(content=get_plotlyjs())
    drawn = [in_order(page.evaluate(DRAW, figure.to_json())) for figure in figures]
    assert all(drawn)
    assert [read_points(read_traces(figure.data, figure.layout)) for figure in figures] == drawn


def bars_in(node):
    if node.get("ariaRoleDescription") == "bar":
        yield node
    for child in node.get("items", ()):
        yield from bars_in(child)


@pytest.mark.parametrize("sort", ["ascending", "descending", "-y", None, ["South"], "field"], ids=str)
@pytest.mark.parametrize("measure", ["count()", "mean(bonus)", "median(bonus)"])
def test_specifications_are_read_as_vega_draws_them(sort, measure):
    if sort == "field":
        aggregate, field = measure.rstrip(")").split("(")
        sort = alt.EncodingSortField(field or alt.Undefined, aggregate, "descending")
    chart = alt.Chart(STAFF).mark_bar().encode(alt.X("site", sort=sort), alt.Y(measure))
    drawn = []
    for bar in bars_in(vl_convert.vegalite_to_scenegraph(chart.to_dict())["scenegraph"]):
        label, value = (field.rpartition(": ")[2] for field in bar["description"].split("; "))
        drawn.append(("", bar["x"], label.replace("null", "None"), [float(value)]))
    assert len(drawn) == 3
    assert read_points(read_specification(chart.to_dict())) == in_order(drawn)
