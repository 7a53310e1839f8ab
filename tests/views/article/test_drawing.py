"""Reads charts as a person does: each mark against the labels of its axes."""

import base64
import math
import re

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.views.article.drawing_helpers import Picture, chart_of, edges, html_of, picture_of
from zkp_nb.formats.methods.charts import Scale
from zkp_nb.verification.output_files.grid import Time
from zkp_nb.verification.output_files.shown_tables import ShownTable
from zkp_nb.verification.shown_cells import Passage
from zkp_nb.verification.shown_text import remark_of
from zkp_nb.views import shown_content
from zkp_nb.views.charts.images import chart_images
from zkp_nb.views.charts.shared_scales import SharedScales
from zkp_nb.views.markup import element, to_html


@pytest.mark.parametrize("layout", [0, 1], ids=["wide", "narrow"])
@pytest.mark.parametrize("direction", ["x", "y"])
@pytest.mark.parametrize(("stacking", "second"), [("grouped", [0, 5]), ("stacked", [3, 8])])
def test_bars(stacking, second, direction, layout):
    rows = [("b", 3, 5), ("a", -2, 7), ("c", None, 1)]
    options = {"is_wide": True, "stacking": stacking, "is_horizontal": direction == "x"}
    picture = picture_of("bar", rows, ["F", "M"], layout=layout, **options)
    across = "y" if direction == "x" else "x"
    read = {}
    for bar in picture.bars():
        category = picture.label_at(across, sum(edges(bar, across)) / 2)
        read[category + picture.legend()[bar.get("fill")]] = picture.extent(bar, direction)
    assert read == {"bF": [0, 3], "bM": second, "aF": [-2, 0], "aM": [0, 7], "cM": [0, 1]}
    assert sorted("abc", key=picture.labels(across).get) == ["b", "a", "c"]


def test_a_histogram_keeps_its_empty_bin():
    picture = picture_of("histogram", [(0, 5, 4), (10, 15, 2)], roles=("position", "end"), is_continuous=True)
    read = [picture.extent(bar, "x") + picture.extent(bar, "y") for bar in picture.bars()]
    assert read == [[0, 5, 0, 4], [5, 10, 0, 0], [10, 15, 0, 2]]


def test_a_stepped_line_breaks_at_a_missing_value():
    picture = picture_of("line", [(1, 5), (2, 7), (3, None), (9, 6)], is_continuous=True, steps="post")
    lines = ([pair.split(",") for pair in line.get("points").split()] for line in picture.all("polyline"))
    read = [{(picture.number_at("x", x), picture.number_at("y", y)) for x, y in line} for line in lines]
    assert read == [{(1, 5), (2, 5), (2, 7)}, {(9, 6)}]


def test_points_on_a_time_axis_and_a_log_scale():
    rows = [(Time("2019-01-01"), 10), (Time("2020-06-01"), 0), (Time("2024-01-01"), 10_000)]
    picture = picture_of("point", rows, is_continuous=True, value=Scale(is_log=True))
    dots = picture.all("circle")
    assert [picture.number_at("x", dot.get("cx")) for dot in dots] == [2019, 2024]
    assert [picture.number_at("y", dot.get("cy"), math.log10) for dot in dots] == [1, 4]


def test_a_box():
    picture = picture_of("box", [("a", 3, 4, 7, 1, 12)], [*"vwxyz"])
    assert picture.extent(*picture.bars(), "y") == [3, 7]
    level = (
        line
        for line in picture.all("line")
        if line.get("class") == "ink" and line.get("y1") == line.get("y2")
    )
    assert sorted(picture.number_at("y", line.get("y1")) for line in level) == [1, 4, 12]


def test_a_pie():
    picture = picture_of("pie", [("a", 1), ("b", 3)])
    first, _ = picture.all("path")
    x, y = map(float, first.get("d").rstrip("Z").split()[-2:])
    assert (picture.legend()[first.get("fill")], math.degrees(math.atan2(x, -y))) == ("a", 90)
    assert [*picture.labels("y")] == ["25.0%", "75.0%"]


def test_a_heat_map():
    picture = picture_of("heatmap", [("a", 10, 20), ("b", None, 40)], ["F", "M"], is_wide=True)
    values = (text for text in picture.all("text") if "value" in text.get("class", ""))
    read = {text.text: [picture.label_at(side, float(text.get(side))) for side in "yx"] for text in values}
    assert read == {"10": ["a", "F"], "20": ["a", "M"], "40": ["b", "M"]}


def test_panels_share_their_scale():
    chart = chart_of("bar", [("F", "a", 2), ("M", "a", 90)], roles=("panel", "position"))
    women, men = map(Picture, chart_images(chart))
    assert women.labels("y") == men.labels("y")
    assert women.extent(*women.bars(), "y") == [0, 2]


def test_long_titles_and_labels_stay_whole_on_a_phone():
    words = "Which of these resources did you use?"
    scales = {"position": Scale(title=words), "series": Scale(title=f"{words} {words}")}
    rows = [(f"{words} {number}", 1, 2) for number in range(4)]
    picture = picture_of("bar", rows, ["F", "M"], layout=1, is_wide=True, is_horizontal=True, **scales)
    assert " ".join(text.text for text in picture.all("text")).count(words) == 7


def test_calls_on_the_same_axes_give_one_chart():
    html = html_of(*(chart_of("line", [("a", 1)], axes=axes, omitted=("error bars",)) for axes in (1, 1, 2)))
    assert re.findall("<(img|table)", html) == ["img", "table", "table", "img", "table"]
    assert "Not drawn: error bands or bars." in html


def test_a_chart_that_is_not_drawn_leaves_its_table_and_the_reason(monkeypatch):
    assert re.search("cannot be drawn.*<table", html_of(chart_of("pie", [("a", 0), ("b", 0)])))
    monkeypatch.setattr(shown_content, "_MAX_DRAWING", 300)
    assert re.search("<img.*too much to draw.*<table", html_of(*[chart_of("bar", [("a", 1)])] * 2))


@settings(max_examples=300, deadline=None)
@given(
    mark=st.sampled_from(["bar", "line", "area", "point", "pie", "heatmap"]),
    rows=st.lists(st.tuples(st.text(st.characters()), st.none() | st.floats()), max_size=5),
    is_log=st.booleans(),
    is_horizontal=st.booleans(),
)
def test_any_table_gives_a_valid_image_or_none(mark, rows, is_log, is_horizontal):
    if mark == "pie":  # A negative slice never reaches the drawing.
        rows = [(label, value and abs(value)) for label, value in rows]
    images = chart_images(chart_of(mark, rows, value=Scale(is_log=is_log), is_horizontal=is_horizontal))
    if rows and all(value is not None and 1e-9 < value < 1e18 for _, value in rows):
        assert images
    for image in images:
        for node in Picture(image).root.iter():
            assert not re.search("nan|inf", "".join(node.attrib.values()))


def test_a_legend_spells_out_a_heading_of_several_levels():
    chart = chart_of("bar", [("a", 1, 2)], ["('pay', 'F')", "('pay', 'M')"], is_wide=True)
    assert {"pay, F", "pay, M"} <= {text.text for text in Picture(chart_images(chart)[0]).all("text")}


@pytest.mark.parametrize(
    ("unit", "value", "label"), [("share", 0.5, "50%"), ("%", 50, "50%"), ("$", -5000, "-$5,000")]
)
def test_ticks_and_values_have_their_unit(unit, value, label):
    picture = picture_of("bar", [("a", value)], value=Scale(unit=unit))
    assert pytest.approx(picture.labels("y")[label], abs=0.2) in edges(picture.bars()[0], "y")
    assert [text.text for text in picture.all("text")].count(label) == 2


def test_limits_widen_an_axis_and_cut_nothing_off():
    for reach, last_tick in ((0, 100), "100"), ((20, 30), "50"):
        ticks = [*picture_of("bar", [("a", 50)], value=Scale(reach=reach)).labels("y")]
        assert (ticks[0], ticks[-1]) == ("0", last_tick)


def test_subplots_of_one_group_have_the_same_ticks():
    charts = [
        chart_of("bar", [("a", value)], value=Scale(group=group))
        for value, group in ((9, 1), (9, 0), (50, 1))
    ]
    low, alone, high = (Picture(*chart_images(SharedScales(charts).applied_to(chart))) for chart in charts)
    assert low.labels("y") == high.labels("y") != alone.labels("y")
    assert low.extent(low.bars()[0], "y") == [0, 9]
    assert base64.b64encode(low.source.encode()).decode() in html_of(*charts)


def test_results_that_are_left_out_alike_share_a_line():
    passages = [
        Passage([name], "text", "unconfirmed", reason=reason)
        for name, reason in zip("abc", "XXY", strict=True)
    ]
    joined, withheld = shown_content.ContentView().start_cell([*passages, Passage(["d"], "text", "withheld")])
    assert (joined.names, joined.reason, withheld.names) == ([*"abc"], "X Y", ["d"])
    assert remark_of(joined).startswith("These 3 results")


def test_bars_stay_visible_beside_a_far_outlier():
    bars = picture_of("bar", [(1, 3), (2, 5), (8400, 1)], is_continuous=True).bars()
    assert [float(bar.get("width")) for bar in bars] == [1, 1, 1]


def drawn_html(chart):
    table = ShownTable("frame", [["n"]], [["1"]], 0, chart=chart)
    passage = Passage(["cell_1"], "chart", "confirmed", [table])
    return to_html(element("div", shown_content.ContentView().draw(passage)))


def test_a_blank_is_never_drawn_as_zero():
    rows = [["a", 40], ["b", 30], ["c", None]]
    assert chart_images(chart_of("pie", rows[:2]))
    assert not chart_images(chart_of("pie", rows))
    assert "need not be 0" in drawn_html(chart_of("bar", rows))
    assert "need not be 0" not in drawn_html(chart_of("bar", rows[:2]))


@pytest.mark.parametrize("name", ["Men".ljust(500), "Men" + "_" * 497, "Men (M) " + "a " * 240])
@pytest.mark.parametrize("is_horizontal", [False, True])
def test_no_name_pushes_its_proven_label_out(name, is_horizontal):
    rows = [["Not employed", 1], ["Employed", 2]]
    chart = chart_of("bar", rows, position=Scale(names=(name, name)), is_horizontal=is_horizontal)
    (image,) = chart_images(chart)
    for layout in (0, 1):
        words = " ".join(text.text for text in Picture(image, layout).all("text"))
        assert "(Not employed)" in words
