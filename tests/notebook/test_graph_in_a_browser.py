"""The drawing code in a real browser: keyboard, what is told, what a screen reader is told, nothing fetched."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Literal

import pytest
from playwright.sync_api import expect

from tests.notebook.versions_helpers import history, step
from zkp_nb.views import graphwidget
from zkp_nb.views.graph import Graph, Node
from zkp_nb.views.graph_nodes import ColumnOrigin, StepFacts
from zkp_nb.views.graphview import graph_html, graph_json
from zkp_nb.views.picture import graph_svg

if TYPE_CHECKING:
    from playwright.sync_api import Browser, Page

pytestmark = pytest.mark.slow("page")

STATIC = Path(graphwidget.__file__).parent / "static"


def _graph(last: str = "pending") -> Graph:
    return Graph(
        (
            Node("a", "orders", 60, (("id", "integer, 64 bits"),), "committed", "Nothing is said."),
            Node(
                "b",
                "<b>dear</b>",
                20,
                (),
                "proven",
                "Rows with x > 1.",
                ("a",),
                ("A fact.",),
                3,
                True,
                "filter",
            ),
            Node("c", "sums", None, (), last, "Being looked at.", ("a",)),
        )
    )


@pytest.fixture
def page(browser: Browser) -> Iterator[Page]:
    opened = browser.new_page()
    asked: list[str] = []
    opened.on("request", lambda request: asked.append(request.url))
    opened.set_content(
        f"<style>{graphwidget.GraphWidget._css}</style><div id=here></div>"
        f"<script type=module>{(STATIC / 'graph.js').read_text()}\n"
        f"Object.assign(window, {{ saved: [], render, showGraph }}); window.shown = showGraph("
        f"document.getElementById('here'), {json.dumps(graph_json(_graph()))}, "
        f"{{ saveReceipt: (entry) => saved.push(entry) }});</script>"
    )
    opened.wait_for_selector(".zkp-node[role=button]")
    yield opened
    assert [url for url in asked if not url.startswith("data:")] == []
    opened.close()


def test_the_keyboard_alone_goes_everywhere(page: Page) -> None:
    page.keyboard.press("Tab")
    assert page.evaluate("document.activeElement.ariaLabel") == "Find a frame, step or column"
    page.keyboard.press("Tab")
    assert page.evaluate("document.activeElement.dataset.id") == "a"
    for key, reached in (
        ("ArrowRight", "b"),
        ("ArrowDown", "c"),
        ("ArrowLeft", "a"),
        ("End", "c"),
        ("ArrowUp", "b"),
    ):
        page.keyboard.press(key)
        assert page.evaluate("document.activeElement.dataset.id") == reached
    assert page.locator('.zkp-node[tabindex="0"]').count() == 1
    page.locator('[data-id="b"]').focus()
    page.keyboard.press("Enter")
    assert page.locator('[data-id="b"]').get_attribute("aria-pressed") == "true"
    for key in ("Tab", "Tab", "Enter"):
        page.keyboard.press(key)
    assert page.evaluate("saved") == [3]
    page.keyboard.press("Escape")
    assert page.evaluate("document.activeElement.dataset.id") == "b"


def test_a_click_tells_columns_sentence_and_facts_as_text(page: Page) -> None:
    page.locator('[data-id="b"]').click()
    panel = page.locator(".zkp-graph-panel")
    assert "<b>dear</b> 20 rows, proven" in panel.inner_text()
    assert "Rows with x > 1." in panel.inner_text()
    assert "A fact." in panel.inner_text()
    assert panel.locator("b").count() == 0
    page.locator('[data-id="a"]').click()
    panel.get_by_role("button", name="id", exact=True).click()
    assert "integer, 64 bits" in panel.inner_text()


def test_a_change_is_announced_and_keeps_the_place(page: Page) -> None:
    page.locator('[data-id="c"]').focus()
    page.keyboard.press("Enter")
    page.evaluate("(newer) => shown.update(newer)", graph_json(_graph("proven")))
    assert page.locator("[role=status]").inner_text() == "sums: proven."
    assert page.evaluate("document.activeElement.dataset.id") == "c"
    assert "sums proven" in page.locator(".zkp-graph-panel").inner_text()


def test_a_change_leaves_the_focus_on_the_button(page: Page) -> None:
    page.locator('[data-id="b"]').click()
    page.get_by_role("button", name="Save receipt").focus()
    newer = graph_json(_graph("proven"))
    page.evaluate("(newer) => shown.update(newer)", newer)
    assert page.evaluate("document.activeElement.textContent") == "Save receipt of entry 3"
    newer["nodes"][1]["text"].append(["p", {}, ["Another fact."]])
    page.evaluate("(newer) => shown.update(newer)", newer)
    assert "Another fact." in page.locator(".zkp-graph-panel").inner_text()
    assert page.evaluate("document.activeElement.textContent") == "Save receipt of entry 3"


def test_a_kernel_that_has_ended_is_told_of(page: Page) -> None:
    page.evaluate(
        """(graph) => {
            const el = document.body.appendChild(document.createElement("div"));
            el.id = "widget";
            const send = () => { throw new Error("Cannot send"); }; // as JupyterLab does after a restart
            render({ el, model: { get: () => graph, send, on: () => {}, off: () => {} } });
        }""",
        graph_json(_graph()),
    )
    page.locator('#widget [data-id="b"]').click()
    page.locator("#widget").get_by_role("button", name="Save receipt").click()
    page.get_by_text("Run this cell again, then save the receipt.").wait_for()


def _wide(number: int = 40) -> Graph:
    """A frame and so many that came from it, one from another."""
    frames = [Node("0", "frame_0", 9, (), "committed", "Nothing is said.")]
    for each in range(1, number + 1):
        frames.append(Node(str(each), f"frame_{each}", 9, (), "proven", "Rows.", (str(each - 1),), (), each))
    return Graph(tuple(frames))


TOO_SMALL_OR_OVERLAPPING = """() => {
    const texts = [...document.querySelectorAll(".zkp-graph text")].filter((text) => text.textContent.trim());
    const boxes = texts.map((text) => text.getBoundingClientRect());
    const overlap = (a, b) => a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
    const size = (text) => parseFloat(getComputedStyle(text).fontSize) * text.getScreenCTM().a;
    const faulty = (text, at) => size(text) < 11 || boxes.some((box, other) => other < at && overlap(box, boxes[at]));
    return texts.filter(faulty).map((text) => text.textContent);
}"""


@pytest.mark.parametrize("width", [390, 700, 1100])
def test_a_long_graph_opens_with_its_source_and_its_result_in_view(page: Page, width: int) -> None:
    page.set_viewport_size({"width": 1366, "height": 768})
    page.evaluate("width => { here.style.width = `${width}px`; }", width)
    nodes = [
        replace(node, name=f"{'WIDE_名前_' * (int(node.id) % 5)}{node.name}") for node in _wide(300).nodes
    ]
    page.evaluate("graph => shown.update(graph)", graph_json(Graph(tuple(nodes))))
    for end in ("0", "300"):
        expect(page.locator(f'[data-id="{end}"] .zkp-band')).to_be_in_viewport(ratio=0.99)
    assert page.locator(".zkp-graph-box").evaluate("box => box.scrollWidth <= box.clientWidth")
    assert page.evaluate(TOO_SMALL_OR_OVERLAPPING) == []
    page.get_by_role("button", name="Every step", exact=True).click()
    expect(page.locator(".zkp-node")).to_have_count(301)
    page.get_by_label("Find a frame").fill("frame_250")
    expect(page.locator('.zkp-match[data-id="250"]')).to_be_in_viewport()
    expect(page.locator('.zkp-dimmed[data-id="251"]')).to_be_in_viewport()


def test_search_goes_to_a_frame_even_if_it_is_folded(page: Page) -> None:
    page.evaluate("graph => shown.update(graph)", graph_json(_wide()))
    search = page.get_by_label("Find a frame")
    search.fill("frame_1")
    expect(page.get_by_text("11 found")).to_be_visible()
    search.fill("FRAME_7")
    search.press("Enter")
    expect(page.locator('[aria-pressed="true"]')).to_have_attribute("data-holds", re.compile(r"\b7\b"))
    expect(page.locator(".zkp-graph-title")).to_contain_text("frame_7")
    expect(page.locator(".zkp-graph-panel")).to_contain_text("Every step from its sources is exact.")


def test_a_column_lights_its_way_with_its_formulas(page: Page) -> None:
    pay, name, year = (("pay", "int"), ("name", "text"), ("<i>year</i>", "int"))
    copy = ColumnOrigin(((0, 0),))
    computed = StepFacts((), ("raw",), (ColumnOrigin(((0, 0),), (), "Added `year = pay * 12`."),), ((0, 1),))
    nodes = (
        Node("raw", "raw", 9, (pay, name), "committed", ""),
        Node("years", "years", 9, (year,), "proven", "", ("raw",), _step=computed),
        Node(
            "names",
            "names",
            9,
            (name,),
            "proven",
            "",
            ("raw",),
            _step=StepFacts((), ("raw",), (ColumnOrigin(((0, 1),)),)),
        ),
        Node(
            "later", "later", 9, (year,), "proven", "", ("years",), _step=StepFacts((), ("years",), (copy,))
        ),
    )
    page.evaluate("graph => shown.update(graph)", graph_json(Graph(nodes)))
    panel = page.locator(".zkp-graph-panel")
    panel.get_by_role("button", name="<i>year</i>").press("Enter")
    expect(page.locator(".zkp-node.zkp-dimmed")).to_have_attribute("data-id", "names")
    expect(page.locator('[data-id="raw"] .zkp-followed')).to_have_text("pay")
    told = " ".join(panel.inner_text().split())
    for part in (
        "Computed from pay of raw",
        "year = pay * 12",
        "on its way read name of raw",
        "its values later",
    ):
        assert part in told
    assert panel.evaluate("panel => panel.contains(document.activeElement)")
    page.keyboard.press("Escape")
    expect(page.locator('[data-id="raw"] .zkp-effect')).to_have_text("2 columns")


def test_choosing_a_frame_dims_what_is_not_its_lineage(page: Page) -> None:
    page.locator('[data-id="b"]').click()
    expect(page.locator(".zkp-node.zkp-dimmed")).to_have_attribute("data-id", "c")
    page.keyboard.press("Escape")
    expect(page.locator(".zkp-dimmed")).to_have_count(0)


@pytest.mark.parametrize("width", [390, 1100])
def test_the_versions_of_a_table_open_and_close(page: Page, width: int) -> None:
    page.evaluate("width => { here.style.width = `${width}px`; }", width)
    graph = graph_json(Graph((*history(3), step("few", "v2"))))
    page.evaluate("graph => shown.update(graph)", graph)
    newest, versions = page.locator('[data-id="v3"]'), page.locator("[aria-expanded]")
    expect(page.get_by_role("button", name="history, 3 versions", expanded=False)).to_have_count(1)
    assert page.evaluate(TOO_SMALL_OR_OVERLAPPING) == []

    newest.get_by_text("3 versions", exact=True).click()
    expect(
        page.get_by_role("button", name=re.compile("history, version . of 3"), expanded=True)
    ).to_have_count(3)
    expect(page.locator("[role=status]")).to_have_text("history: 3 versions shown.")
    assert page.evaluate(TOO_SMALL_OR_OVERLAPPING) == []
    page.evaluate("graph => shown.update(graph)", graph)
    expect(versions).to_have_count(3)

    page.locator('[data-id="v1"]').press("-")
    expect(versions).to_have_count(1)
    expect(newest).to_be_focused()
    page.keyboard.press("ArrowRight")
    expect(page.locator('[data-id="few"]')).to_be_focused()
    for key in "ArrowLeft", "+":
        page.keyboard.press(key)
    expect(versions).to_have_count(3)

    newest.press("Enter")
    button = page.get_by_role("button", name="A row for each version", pressed=True)
    button.press("Enter")
    expect(versions).to_have_count(1)
    expect(page.get_by_role("button", name="A row for each version", pressed=False)).to_be_focused()


def test_a_closed_row_marks_what_depends_on_any_version_and_a_day_only_its_own(page: Page) -> None:
    page.evaluate("graph => shown.update(graph)", graph_json(Graph((*history(3), step("few", "v2")))))
    dimmed = page.locator('.zkp-dimmed[data-id="few"]')
    page.locator('[data-id="day3"]').click()
    expect(dimmed).to_have_count(1)
    page.locator('[data-id="v3"]').press("Enter")
    expect(dimmed).to_have_count(0)
    page.get_by_role("button", name="2: 20 rows").click()
    expect(page.locator(".zkp-graph-title")).to_contain_text("history 20 rows")


def test_on_paper_the_saved_picture_is_whole_and_the_table_open(page: Page) -> None:
    page.evaluate("html => { document.body.innerHTML = html; }", graph_html(_wide(), graph_svg(_wide())))
    row, picture = page.get_by_role("rowheader", name="frame_7"), page.locator("img")
    expect(row).to_have_count(0)
    page.emulate_media(media="print")
    expect(row).to_have_count(1)
    expect(picture).to_be_in_viewport(ratio=0.99)


def test_the_saved_picture_has_the_colours_of_the_page_not_those_of_the_system(page: Page) -> None:
    html = graph_html(_graph(), graph_svg(_graph()))

    def picture(system: Literal["light", "dark"], light: str) -> bytes:
        page.emulate_media(color_scheme=system)
        page.evaluate("light => { document.body.dataset.jpThemeLight = light; }", light)
        page.evaluate("html => { document.body.innerHTML = html; }", html)
        return page.locator("img").screenshot()

    assert picture("dark", "true") == picture("light", "true")
    assert picture("dark", "false") == picture("light", "false")
    assert picture("dark", "true") != picture("dark", "false")


def test_names_roles_and_states_reach_the_accessibility_tree(page: Page) -> None:
    assert page.get_by_role("button", name="orders, 60 rows, source").count() == 1
    assert (
        page.get_by_role(
            "button", name="20 rows, proven. filter, \N{MINUS SIGN}40 rows. From orders."
        ).count()
        == 1
    )
    assert page.get_by_role("region", name="About the chosen frame").count() == 1
