"""The drawing code in a real browser: keyboard, what is told, what a screen reader is told, nothing fetched."""

from __future__ import annotations

import json
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Literal

import pytest
from playwright.sync_api import expect

from zkp_nb.views import graphwidget
from zkp_nb.views.graph import Graph, Node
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
    for label in ("Find a frame", "List the frames", "Zoom out", "Zoom in", "Fit the whole graph"):
        page.keyboard.press("Tab")
        assert page.evaluate("document.activeElement.ariaLabel") == label
    page.keyboard.press("Tab")
    assert page.evaluate("document.activeElement.dataset.id") == "a"
    page.keyboard.press("ArrowRight")
    first = page.evaluate("document.activeElement.dataset.id")
    page.keyboard.press("End")
    page.keyboard.press("Home")
    page.keyboard.press("End")
    assert page.evaluate("document.activeElement.dataset.id") == "c"
    assert first in ("b", "c")
    assert page.locator('.zkp-node[tabindex="0"]').count() == 1
    page.locator('[data-id="b"]').focus()
    page.keyboard.press("Enter")
    assert page.locator('[data-id="b"]').get_attribute("aria-pressed") == "true"
    page.keyboard.press("Tab")
    page.keyboard.press("Enter")
    assert page.evaluate("saved") == [3]


def test_a_click_tells_columns_sentence_and_facts_as_text(page: Page) -> None:
    page.locator('[data-id="b"]').click()
    panel = page.locator(".zkp-graph-panel")
    assert "<b>dear</b> ✓ proven, untrusted setup, 20 rows" in panel.inner_text()
    assert "Rows with x > 1." in panel.inner_text()
    assert "A fact." in panel.inner_text()
    assert panel.locator("b").count() == 0
    page.locator('[data-id="a"]').click()
    assert "integer, 64 bits" in panel.inner_text()


def test_a_change_is_announced_and_keeps_the_place(page: Page) -> None:
    page.locator('[data-id="c"]').focus()
    page.keyboard.press("Enter")
    page.evaluate("(newer) => shown.update(newer)", graph_json(_graph("proven")))
    assert page.locator("[role=status]").inner_text() == "sums: ✓ proven."
    assert page.evaluate("document.activeElement.dataset.id") == "c"
    assert "✓ proven" in page.locator(".zkp-graph-panel").inner_text()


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


def test_a_graph_too_wide_opens_at_its_newest_frame_and_can_be_seen_whole(page: Page) -> None:
    page.evaluate(
        "graph => { shown.remove(); shown = showGraph(document.getElementById('here'), graph); }",
        graph_json(_wide()),
    )
    first, newest = page.locator('[data-id="0"] .zkp-box'), page.locator('[data-id="40"] .zkp-box')
    expect(newest).to_be_in_viewport(ratio=0.99)
    expect(first).not_to_be_in_viewport()
    page.get_by_role("button", name="Fit the whole graph").focus()
    page.keyboard.press("Enter")
    expect(first).to_be_in_viewport(ratio=0.99)
    expect(newest).to_be_in_viewport(ratio=0.99)
    page.keyboard.press("Enter")
    expect(newest).to_be_in_viewport(ratio=0.99)
    expect(first).not_to_be_in_viewport()


def test_a_graph_a_little_too_wide_is_shown_whole_until_it_grows(page: Page) -> None:
    page.evaluate(
        "graph => { shown.remove(); shown = showGraph(document.getElementById('here'), graph); }",
        graph_json(_wide(5)),
    )
    first, last = page.locator('[data-id="0"] .zkp-box'), page.locator('[data-id="5"] .zkp-box')
    for each in (first, last):
        expect(each).to_be_in_viewport(ratio=0.99)
    page.evaluate("graph => shown.update(graph)", graph_json(_wide()))
    expect(page.locator('[data-id="40"] .zkp-box')).to_be_in_viewport(ratio=0.99)
    expect(first).not_to_be_in_viewport()


def test_search_goes_to_a_frame_and_zoom_changes_its_size(page: Page) -> None:
    page.evaluate("graph => shown.update(graph)", graph_json(_wide()))
    search, wanted = page.get_by_label("Find a frame"), page.locator('[data-id="17"] .zkp-box')
    search.fill("frame_1")
    expect(page.locator(".zkp-match")).to_have_count(11)
    search.fill("FRAME_17")
    search.press("Enter")
    expect(wanted).to_be_in_viewport(ratio=0.99)
    expect(page.locator(".zkp-graph-panel")).to_contain_text("Every step from its sources is proven.")
    width = "box => box.getBoundingClientRect().width"
    before = wanted.evaluate(width)
    page.get_by_role("button", name="Zoom in").click()
    assert wanted.evaluate(width) == pytest.approx(1.4 * before, rel=0.02)
    expect(wanted).to_be_in_viewport(ratio=0.99)


def test_many_versions_open_folded(page: Page) -> None:
    source, *later = _wide().nodes
    versions = (replace(node, name=f"df, version {node.id}") for node in later)
    page.evaluate("graph => shown.update(graph)", graph_json(Graph((source, *versions))))
    expect(page.locator(".zkp-node")).to_have_count(2)
    page.get_by_role("button", name="Fold versions and steps").click()
    expect(page.locator(".zkp-node")).to_have_count(41)


def test_choosing_a_frame_dims_what_is_not_its_lineage(page: Page) -> None:
    page.locator('[data-id="b"]').click()
    expect(page.locator(".zkp-node.zkp-dimmed")).to_have_attribute("data-id", "c")
    page.keyboard.press("Escape")
    expect(page.locator(".zkp-dimmed")).to_have_count(0)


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
    assert page.get_by_role("button", name="orders, 60 rows, committed").count() == 1
    assert page.get_by_role("button", name="20 rows, proven, untrusted setup").count() == 1
    assert page.get_by_role("region", name="About the chosen frame").count() == 1
