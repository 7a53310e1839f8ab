"""The graph in the side panel: the first tutorial, live; reload, restart, keyboard, dark, Notebook."""

from __future__ import annotations

import shutil
from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING

import pytest

from tests.journeys.extension.conftest import Jupyter, chosen_in_palette
from tests.journeys.extension.graph_panel_helpers import (
    at_work,  # noqa: F401
    done,
    opened,
    ready,
    run_all,
    run_cell,
    show_panel,
    written,
)

# ruff: noqa: F811

if TYPE_CHECKING:
    from playwright.sync_api import Page

Shot = Callable[[str], None]

TUTORIAL = Path(__file__).parents[3] / "notebooks" / "16-claims-and-receipts.ipynb"

WATCH = """() => {
    window.seen = [];
    new MutationObserver(() => {
        const now = document.querySelectorAll('.zkp-side .zkp-node').length;
        if (now !== window.seen.at(-1)) window.seen.push(now);
    }).observe(document.body, { childList: true, subtree: true });
}"""


def names(page: Page) -> list[str]:
    return sorted(page.locator(".zkp-side .zkp-node text.zkp-name").all_text_contents())


def test_the_first_tutorial_live_then_reloaded_then_restarted(
    page: Page, jupyter: Jupyter, at_work: Path, shot: Shot, dark: Callable[[], None]
) -> None:
    shutil.copy(TUTORIAL, at_work)
    shutil.copy(TUTORIAL.with_name("nycflights13.py"), at_work)
    opened(page, jupyter, at_work / TUTORIAL.name)
    show_panel(page)
    page.get_by_text("Run “%load_ext zkp_nb”").wait_for()
    page.evaluate(WATCH)
    run_all(page)
    done(page, 15)
    made = ["january", "late", "levels", "test", "train"]
    page.get_by_role("button", name="zkp: 3 steps, of which 1 is weak and 1 is asserted").wait_for()
    assert names(page) == made
    # It grew while the cells ran, frame by frame.
    seen = page.evaluate("window.seen")
    grown = [each for each in seen if each > 0]
    assert grown == sorted(grown)
    assert len(grown) >= 3
    shot("tutorial-end")
    page.locator(".jp-WindowedPanel-outer").first.evaluate("each => each.scrollTo(0, 900)")
    page.locator(".zkp-output .zkp-badge:visible").first.wait_for()
    shot("tutorial-receipts")
    dark()
    shot("tutorial-dark")

    page.evaluate("jupyterapp.commands.execute('docmanager:save')")
    page.reload()
    page.get_by_role("button", name="zkp: 3 steps, of which 1 is weak and 1 is asserted").wait_for()
    show_panel(page)
    page.locator(".zkp-side .zkp-node").first.wait_for()
    assert names(page) == made

    page.evaluate("void jupyterapp.commands.execute('kernelmenu:restart')")
    page.get_by_role("button", name="Confirm Kernel Restart").click()
    # The log remembers: the graph is back before any cell has run, and the session has no project yet.
    page.get_by_role("button", name="zkp: 3 steps").wait_for(state="hidden")
    page.locator(".zkp-side .zkp-node").first.wait_for()
    assert names(page) == made
    page.get_by_text("| Idle").wait_for()
    page.locator(".jp-Cell.jp-CodeCell").first.click()
    page.evaluate("jupyterapp.commands.execute('notebook:run-cell')")
    page.get_by_role("button", name="zkp: 3 steps, of which 1 is weak and 1 is asserted").wait_for()
    assert names(page) == made


TRACKED = (
    "import pandas as pd\n%load_ext zkp_nb\n%zkp_track on",
    'a = pd.DataFrame({"x": range(2000), "y": [each % 7 for each in range(2000)]})',
    "b = a[a.y > 3]",
    "c = b.sort_values('x', ascending=False)",
    "d = c.assign(z=c.x * 2)",
    "%zkp_track wait",
)


def tracked(folder: Path) -> Path:
    return written(folder / "tracked.ipynb", TRACKED)


def test_keyboard_alone(page: Page, jupyter: Jupyter, at_work: Path, shot: Shot) -> None:
    opened(page, jupyter, tracked(at_work))
    run_all(page)
    done(page, 6)
    page.get_by_role("button", name="zkp: 3 steps, all exact").wait_for()
    chosen_in_palette(page, "Show Provenance Graph")
    page.wait_for_function("document.activeElement.dataset.id !== undefined")
    page.keyboard.press("Home")
    page.keyboard.press("ArrowDown")
    page.keyboard.press("Enter")
    told = page.get_by_role("region", name="About the chosen frame")
    assert "y > 3 in cell 3" in told.inner_text()
    assert page.evaluate("document.activeElement.getAttribute('aria-pressed')") == "true"
    shot("panel-chosen")
    for _ in ("Overview", "its code", "its cell", "its receipt"):
        page.keyboard.press("Tab")
    assert page.evaluate("document.activeElement.textContent").startswith("Save receipt of entry")
    with page.expect_download() as waiting:
        page.keyboard.press("Enter")
    from zkp_nb import verify

    assert verify(Path(waiting.value.path()).read_bytes()).status == "proven"
    page.keyboard.press("Shift+Tab")
    page.keyboard.press("Enter")
    page.wait_for_function(
        "document.activeElement.closest('.jp-Cell')?.textContent.includes('b = a[a.y > 3]')"
    )


def test_the_status_item_opens_the_panel_and_follows_the_notebook_in_front(
    page: Page, jupyter: Jupyter, at_work: Path
) -> None:
    opened(page, jupyter, tracked(at_work))
    run_all(page)
    done(page, 6)
    item = page.get_by_role("button", name="zkp: 3 steps, all exact")
    item.click()
    page.locator(".zkp-side .zkp-node").nth(3).wait_for()
    assert names(page) == ["a", "b", "c", "d"]
    other = written(at_work / "other.ipynb", ())
    page.evaluate(
        "path => jupyterapp.commands.execute('docmanager:open', { path })",
        str(other.relative_to(jupyter.folder)),
    )
    page.locator(".zkp-side h2", has_text="other.ipynb").wait_for()
    item.wait_for(state="hidden")
    page.get_by_role("tab", name="tracked.ipynb").click()
    item.wait_for()
    page.locator(".zkp-side .zkp-node").nth(3).wait_for()


def test_the_card_the_status_bar_the_graph_and_the_reports_count_alike(
    page: Page, jupyter: Jupyter, at_work: Path
) -> None:
    cells = (
        *TRACKED[:3],
        "c = b.assign(code=b.x.map(lambda x: hash(str(x)) % 97))",
        "d = c[c.code > 10]",
        "d.zkp.prove()",
        "d.zkp.save_trail('trail.html')\n%zkp_report d --out report.html",
    )
    count = "3 steps, of which 1 is weak"
    opened(page, jupyter, written(at_work / "weak.ipynb", cells))
    run_all(page)
    done(page, 7)
    page.locator(".zkp-card-trail", has_text="in 3 steps").first.wait_for(state="attached")
    page.get_by_role("button", name="→ cell 4").click()
    page.wait_for_function("jupyterapp.shell.currentWidget.content.activeCellIndex === 3")
    page.get_by_role("button", name=f"zkp: {count}", exact=True).click()
    page.locator(".zkp-side .zkp-legend", has_text=count).wait_for()
    assert f"by {count}." in (at_work / "trail.html").read_text("utf-8")
    report = (at_work / "report.html").read_text("utf-8")
    assert f"· {count} ·" in report
    assert f"<strong>{count} </strong>" in report


def test_the_card_the_status_bar_and_the_graph_follow_corrections(page, jupyter, at_work, shot, dark):
    cells = (*TRACKED[:3], "c = b.sample(50)", "c.zkp.prove()")
    opened(page, jupyter, written(at_work / "Untitled.ipynb", cells))
    show_panel(page)
    run_all(page)
    card = page.locator(".zkp-output")
    card.get_by_text("partly proven").first.wait_for()
    page.get_by_role("button", name="zkp: 2 steps, of which 1 is weak").wait_for()
    assert card.locator(".zkp-badge:visible").count() == 1
    shot("corrections-weak")
    card.get_by_role("button", name="Go to the cell").click()
    page.wait_for_function("jupyterapp.shell.currentWidget.content.activeCellIndex === 3")

    run_cell(page, 3, "c = b.sample(50, random_state=1)")
    run_cell(page, 2, "b = a[a.y > 1]")
    run_cell(page, 4)
    card.get_by_text("Run again from cell 6").wait_for()
    page.get_by_role("button", name="zkp: 3 steps, all exact; 1 out of date").wait_for()
    page.locator(".zkp-side .zkp-outdated").wait_for()
    dark()
    shot("corrections-outdated")

    folder = at_work.relative_to(jupyter.folder)
    page.evaluate("jupyterapp.shell.currentWidget.context.rename('clean.ipynb')")
    page.wait_for_function(f"jupyterapp.shell.currentWidget.context.path === '{folder}/clean.ipynb'")
    run_cell(page, 3)
    page.get_by_role("button", name="zkp: 2 steps, all exact", exact=True).wait_for()
    page.locator(".zkp-side .zkp-legend", has_text="2 steps, all exact").wait_for()
    assert names(page) == ["a", "b", "c"]
    page.get_by_role("button", name="Whole project").click()
    page.locator(".zkp-side .zkp-node").nth(5).wait_for()


def test_notebook_has_the_panel_too(page: Page, jupyter: Jupyter, at_work: Path, shot: Shot) -> None:
    page.goto(f"{jupyter.url}/notebooks/{tracked(at_work).relative_to(jupyter.folder)}")
    ready(page)
    page.evaluate("jupyterapp.commands.execute('zkp-nb:show-graph')")
    run_all(page)
    done(page, 6)
    page.locator(".zkp-side .zkp-node").nth(3).wait_for()
    assert names(page) == ["a", "b", "c", "d"]
    shot("panel-notebook")


GRAPHED = (*TRACKED, "%zkp_graph")


@pytest.mark.parametrize("app", ["lab/workspaces/k/tree", "notebooks"])
def test_letters_stay_in_the_graph_and_shortcuts_go_on(
    page: Page, jupyter: Jupyter, at_work: Path, app: str
) -> None:
    path = written(at_work / "graphed.ipynb", GRAPHED)
    page.goto(f"{jupyter.url}/{app}/{path.relative_to(jupyter.folder)}")
    ready(page)
    run_all(page)
    done(page, 7)
    page.locator(".jp-OutputArea .zkp-node").first.click()
    for key in "xddb":
        page.keyboard.press(key)
    cells = "jupyterapp.shell.currentWidget.content.widgets.length"
    assert page.evaluate(cells) == len(GRAPHED)
    assert page.evaluate("document.activeElement.dataset.id !== undefined")
    page.locator(".jp-OutputArea").get_by_role("button", name="Go to its cell").click()
    page.wait_for_function("jupyterapp.shell.currentWidget.content.activeCellIndex === 1")
    page.evaluate("jupyterapp.shell.currentWidget.content.activeCell.model.sharedModel.setSource('1')")
    page.keyboard.press("Control+S")
    page.wait_for_function("!jupyterapp.shell.currentWidget.context.model.dirty")


def test_a_saved_graph_is_live_as_long_as_its_kernel_and_a_picture_from_then_on(
    page: Page, jupyter: Jupyter, at_work: Path
) -> None:
    opened(page, jupyter, written(at_work / "graphed.ipynb", GRAPHED))
    run_all(page)
    done(page, 7)
    live, picture = (
        page.locator(f".jp-OutputArea {each}") for each in (".zkp-node", "img[alt^='Where the']")
    )
    live.first.wait_for()
    page.evaluate("jupyterapp.commands.execute('docmanager:save')")
    page.reload()
    live.first.wait_for()
    page.evaluate("jupyterapp.shell.currentWidget.sessionContext.shutdown()")
    page.reload()
    picture.wait_for()
    assert live.count() == 0


def test_many_frames_stay_readable(page, jupyter, at_work, shot, dark):
    filters = "\n".join(f"over_{n} = sales[sales.units > {n}]" for n in range(33))
    cells = (
        TRACKED[0],
        "sales = pd.DataFrame({'units': range(50)})",
        "hashed = sales.map(lambda units: hash(str(units)) % 999)",
        filters,
        "%zkp_track wait",
    )
    opened(page, jupyter, written(at_work / "many.ipynb", cells))
    run_all(page)
    done(page, 5)
    chosen_in_palette(page, "Show Provenance Graph")
    page.wait_for_function("document.activeElement.closest('.zkp-graph-box')")
    assert len(names(page)) == 35
    details = page.get_by_role("region", name="About the chosen frame")
    for key in ("End", "ArrowUp", "Enter"):
        page.keyboard.press(key)
    assert "units > 31" in details.inner_text()
    shot("list-light")
    page.keyboard.type("/hashed\n")
    assert details.locator(".zkp-graph-title").inner_text().startswith("hashed")
    dark()
    shot("list-dark")


def test_a_branching_graph_fits_the_default_width(page, jupyter, at_work, shot):
    branches = "\n".join(f"part_{rest} = a[a.y == {rest}]" for rest in range(3))
    opened(page, jupyter, written(at_work / "wide.ipynb", (*TRACKED[:2], branches, "%zkp_track wait")))
    run_all(page)
    done(page, 4)
    show_panel(page)
    page.locator(".zkp-side svg .zkp-node").nth(3).wait_for()
    shot("panel-wide")
    assert page.locator(".zkp-side .zkp-graph-box").evaluate("box => box.scrollWidth <= box.clientWidth")
