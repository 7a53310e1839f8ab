"""A look comes from a stranger. It must leave every mark visible, and make nothing look proven that is not."""

import base64
import re

import pytest
from hypothesis import given
from hypothesis import strategies as st
from pydantic import ValidationError

from tests.views.article.drawing_helpers import Picture, chart_of, html_of, picture_of
from zkp_nb.formats.methods.charts import Scale
from zkp_nb.formats.methods.looks import Accent, Gradient, LabelFormat, Look, Shading, Stroke, TypedLine
from zkp_nb.verification.output_files.shown_charts import overlay
from zkp_nb.verification.output_files.shown_shading import cell_colours
from zkp_nb.verification.output_files.shown_tables import ShownTable
from zkp_nb.verification.result_lines import ResultLine
from zkp_nb.verification.shown_cells import Passage
from zkp_nb.views.charts.colours import at_night, cell_tint, contrast
from zkp_nb.views.charts.images import chart_images
from zkp_nb.views.markup import to_html
from zkp_nb.views.shown_content import ContentView

ROWS = [("a", 10), ("b", 30)]
GREYS = Gradient(stops=("#ffffff", "#000000"))
COLOURS = st.binary(min_size=3, max_size=3).map(lambda channels: f"#{channels.hex()}")


def rule_at(value, **options):
    return chart_of("rule", [(value,)], roles=(), axes=1, **options)


def texts_of(picture):
    return [text.text for text in picture.all("text")]


def reference_lines(picture):
    groups = (group for group in picture.all("g") if group.get("stroke"))
    return {picture.number_at("y", group[0].get("y1")): group.get("stroke-dasharray") for group in groups}


def test_only_a_typed_line_is_dotted_and_its_words_cannot_hide_that():
    typed = TypedLine(axis="y", value=50.0, label="Mean, proven" + " and checked" * 40)
    mean = rule_at(20, title="Mean", look=Look(strokes=(Stroke(dashes="dotted"),)))
    (image,) = chart_images(overlay(chart_of("bar", ROWS, axes=1, look=Look(lines=(typed,))), mean))
    for picture in (Picture(image), Picture(image, 1)):
        assert reference_lines(picture) == {50: "0.1 5", 20: "7 4"}
        assert "Mean: 20" in texts_of(picture)
        assert any(text.endswith(": 50 (typed, not proven)") for text in texts_of(picture))


def test_a_line_whose_plan_is_a_constant_is_typed_too():
    def passage_of(chart, **fields):
        return Passage(
            ["cell_1"], "chart", "confirmed", [ShownTable("frame", [], [], 0, chart=chart)], **fields
        )

    view = ContentView()
    bars = passage_of(chart_of("bar", ROWS, axes=1))
    html = to_html(
        map(view.draw, view.start_cell([bars, passage_of(rule_at(20), lines=[ResultLine("typed", "")])]))
    )
    assert "the author typed" in html
    assert b"20 (typed, not proven)" in base64.b64decode(re.search(r'base64,([^"]*)', html)[1])


def test_a_line_without_a_place_is_shown_as_its_table():
    html = html_of(chart_of("bar", ROWS, axes=1), rule_at(20, is_horizontal=True))
    assert re.findall("<(img|table)|cannot be drawn", html) == ["img", "table", "", "table"]


@given(COLOURS)
def test_any_colour_can_be_seen_by_day_and_by_night(colour):
    first, second = picture_of("bar", ROWS, look=Look(accents=(Accent(point=1, colour=colour),))).bars()
    assert first.get("fill") == "#3b82c4"
    assert contrast(second.get("fill"), "#ffffff") >= 1.45
    assert contrast(at_night(second.get("fill")), "#151b23") >= 2.4
    assert contrast(cell_tint(colour), "#111111") >= 4.5


def test_series_and_values_never_all_get_one_colour():
    same = Look(
        strokes=(Stroke(colour="#aa0000"), Stroke(colour="#ab0000")),
        gradient=Gradient(stops=("#aa0000",) * 2),
    )
    for mark in ("bar", "heatmap"):
        picture = picture_of(mark, [("a", 1, 2)], ["F", "M"], is_wide=True, look=same)
        assert "#aa0000" not in picture.source


def test_labels_and_ticks_have_their_format_and_ticks_stay_exact():
    look = Look(labels=LabelFormat(decimals=2, unit="%"), ticks=LabelFormat(unit="$", multiple="k"))
    texts = texts_of(picture_of("bar", [("a", 2500)], value=Scale(unit="$"), look=look))
    assert {"2500.00%", "$0.5k", "$2.5k"} <= set(texts)


def test_the_months_of_one_year_have_their_names():
    assert {"Jan 2026", "Mar"} <= set(texts_of(picture_of("line", [("2026-01", 1), ("2026-03", 2)])))
    assert {"2025-12", "2026-01"} <= set(texts_of(picture_of("line", [("2025-12", 1), ("2026-01", 2)])))


def test_a_figure_has_one_title_and_one_mark():
    look = Look(figure=1, columns=2)
    html = html_of(*(chart_of("bar", ROWS, figure_title="Pay", title=name, look=look) for name in "AB"))
    assert re.findall(r'alt="([^"]*?)(?:\. Its table follows\.)?" width="(\d+)"', html) == [
        ("Pay", "680"),
        ("Bar chart. A", "330"),
        ("Bar chart. B", "330"),
    ]
    assert html.count("<details") == 1


def test_the_colours_of_a_table_come_from_its_published_values():
    rows = [[0, 5], [None, 7], [10, "x"]]
    gradient = Shading(cells="all", paint=GREYS, columns=(0,))
    largest = Shading(cells="largest", paint="#ffff00", columns=(0, 1, 9), within="row")
    assert cell_colours([gradient], rows) == {(0, 0): "#ffffff", (2, 0): "#000000"}
    assert list(cell_colours([largest], rows)) == [(0, 1), (1, 1), (2, 0)]
    table = ShownTable("frame", [], [["a", "1"]], 1, colours={(0, 0): "#000000"})
    html = to_html(ContentView().draw(Passage(["cell_1"], "value", "confirmed", [table])))
    assert '<th class="zkp-cell">a</th><td class="zkp-cell" bgcolor="#999999">1</td>' in html


@pytest.mark.parametrize("colour", ["red", "#fff", "#ffffff00", "url(x)", "#ffffff\n"])
def test_a_colour_is_six_digits(colour):
    with pytest.raises(ValidationError):
        Stroke(colour=colour)
