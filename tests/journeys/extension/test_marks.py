"""Marks and publishing in JupyterLab, as the first tutorial describes them."""

import os
import re
import shutil
from pathlib import Path

from playwright.sync_api import expect

import zkp_nb as zkp
from tests.journeys.extension.graph_panel_helpers import at_work, opened, run_all, written  # noqa: F401
from tests.journeys.extension.story_helpers import accept_and_publish
from zkp_nb.proving.project.publications import draft_setups_folder

TUTORIAL = Path(__file__).parents[3] / "notebooks" / "14-marks.ipynb"
PATIENCE = 120_000
CAN = "✓ Can be confirmed"
CANNOT = "✗ Cannot be confirmed"
PREPARED = "◐ From prepared data"
WITHHELD = "– Withheld"


def expect_marks(page, *labels):
    marks = page.locator(".jp-NotebookPanel:not(.zkp-marks-updating) .zkp-marks strong")
    expect(marks).to_have_text([*labels], timeout=PATIENCE)


def command(page, name, cell):
    page.evaluate("cell => { jupyterapp.shell.currentWidget.content.activeCellIndex = cell; }", cell)
    page.evaluate("name => jupyterapp.commands.execute(name)", name)


def test_from_an_ordinary_notebook_to_the_verdict(page, jupyter, at_work, shot, dark):  # noqa: F811
    for file in (TUTORIAL, TUTORIAL.with_name("staff.csv")):
        shutil.copy(file, at_work)
    page.set_viewport_size({"width": 1100, "height": 1500})
    opened(page, jupyter, at_work / TUTORIAL.name)
    page.evaluate("jupyterapp.shell.collapseLeft()")
    run_all(page)
    assert page.locator(".zkp-marks").count() == 0
    page.get_by_text("Marks", exact=True).first.click()
    expect_marks(page, WITHHELD, CAN, CANNOT, CAN)
    expect(page.locator(".zkp-marks [data-state=unconfirmed]")).to_contain_text("fixed number of decimals")
    shot("marks-light")
    dark()
    shot("marks-dark")

    page.get_by_role("button", name="Go to line 3").click()
    expect(page.locator(".cm-content", has_text="Women earn")).to_be_focused()
    page.keyboard.press("Shift+End")
    page.keyboard.insert_text('print(f"Women earn {gap:.1f}% less than men.")')
    page.keyboard.press("Control+Enter")
    expect_marks(page, WITHHELD, CAN, CAN, CAN)
    sentence = page.locator(".jp-OutputArea-output", has_text="Women earn").inner_text().strip()

    page.get_by_text("Publish…", exact=True).first.click()
    dialog = page.locator("dialog.zkp-publish")
    expect(dialog).to_contain_text("3 can be confirmed, 1 withheld", timeout=PATIENCE)
    expect(dialog.get_by_label("Trusted setup")).to_have_value("draft")
    assert not [*at_work.glob("*.result*")]
    shot("publish-dark")
    accept_and_publish(dialog)
    link = dialog.get_by_role("link", name="Open as a reader")
    link.or_(dialog.locator(".zkp-publish-error")).wait_for()
    assert link.count(), dialog.inner_text()
    shot("published-dark")
    with page.context.expect_page() as opening:
        link.click()
    verdict = opening.value.locator("body")
    expect(verdict).to_contain_text("Nobody independent has confirmed the data", timeout=PATIENCE)
    expect(verdict).to_contain_text("pass the check, but the author could have forged them", timeout=PATIENCE)
    expect(verdict).to_contain_text(sentence)
    expect(verdict).not_to_contain_text("Not confirmed")
    expect(verdict).not_to_contain_text("E1001")


def readers_text(page, jupyter, notebook, shot):
    """Runs a tutorial, publishes it, and returns the text of the reader's page."""
    opened(page, jupyter, notebook)
    run_all(page)
    page.get_by_text("Publish…", exact=True).first.click()
    dialog = page.locator("dialog.zkp-publish")
    expect(dialog).to_contain_text("The file also holds", timeout=PATIENCE)
    expect(dialog).not_to_contain_text("cell 1, line 1")
    shot(f"preview-{notebook.stem}")
    accept_and_publish(dialog)
    link = dialog.get_by_role("link", name="Open as a reader")
    link.or_(dialog.locator(".zkp-publish-error")).wait_for(timeout=PATIENCE)
    assert link.count(), dialog.inner_text()
    with page.context.expect_page() as opening:
        link.click()
    body = opening.value.locator("body")
    expect(body).to_contain_text("pass the check, but the author could have forged them", timeout=PATIENCE)
    text = body.text_content()
    opening.value.close()
    return text


def test_two_publications_show_one_dataset_and_the_prepared_steps(page, jupyter, at_work, shot):  # noqa: F811
    with_model = TUTORIAL.with_name("12-prepared-data.ipynb")
    for file in (with_model, TUTORIAL, TUTORIAL.with_name("staff.csv")):
        shutil.copy(file, at_work)
    page.set_viewport_size({"width": 1100, "height": 1500})
    first = readers_text(page, jupyter, at_work / with_model.name, shot)
    second = readers_text(page, jupyter, at_work / TUTORIAL.name, shot)
    assert first.count("◐ From prepared data; proof on the author's word") == 2
    assert "winsorize(" in first
    assert "model.predict(" in first
    (dataset_id,) = set(re.findall(r"dataset id is ([0-9a-f]{64})", second))
    assert f"dataset id is {dataset_id}" in first
    assert "From prepared data" not in second.partition("Confirm your notebook")[2].partition("Publish")[0]


def test_marks_follow_moves_deletions_and_restarts(page, jupyter, at_work, shot):  # noqa: F811
    cells = (
        "%load_ext zkp_nb\n%zkp_marks\nimport pandas as pd\nstaff = pd.DataFrame({'pay': range(60)})",
        "dataset = %zkp_commit staff",
        "staff = staff[staff.pay >= 20]",
        "print('<img src=x>', len(staff))",
    )
    opened(page, jupyter, written(at_work / "job.ipynb", cells))
    run_all(page)
    expect_marks(page, PREPARED)
    command(page, "notebook:move-cell-up", 3)
    expect_marks(page, "≠ Different")
    expect(page.locator(".jp-Cell").nth(2).locator(".zkp-marks")).to_contain_text("gives <img src=x> 60")
    shot("different-light")
    command(page, "notebook:move-cell-down", 2)
    expect_marks(page, PREPARED)
    command(page, "notebook:delete-cell", 2)
    expect_marks(page, "≠ Different")
    page.evaluate("jupyterapp.shell.currentWidget.sessionContext.restartKernel()")
    run_all(page)
    expect_marks(page, PREPARED)
    page.get_by_text("Marks", exact=True).first.click()
    expect(page.locator(".zkp-marks")).to_have_count(0)


def test_the_kernel_runs_cells_while_it_publishes_and_it_can_be_cancelled(page, jupyter, at_work, shot, dark):  # noqa: F811
    shutil.copy(TUTORIAL.with_name("staff.csv"), at_work)
    cells = ("import pandas as pd\nstaff = pd.read_csv('staff.csv')\nlen(staff)", "import os")
    opened(page, jupyter, written(at_work / "job.ipynb", cells))
    run_all(page)
    page.get_by_text("Publish…", exact=True).first.click()
    dialog = page.locator("dialog.zkp-publish")
    expect(dialog).to_contain_text("1 can be confirmed", timeout=PATIENCE)
    # Publishing waits to read this file, so it cannot end before it is cancelled.
    pipe = draft_setups_folder(at_work / ".zkp") / "endless.bases"
    pipe.parent.mkdir(parents=True)
    os.mkfifo(pipe)
    accept_and_publish(dialog)
    expect(dialog).to_contain_text("Building the circuit", timeout=PATIENCE)
    command(page, "notebook:run-cell", 1)
    expect(page.locator(".jp-InputPrompt").nth(1)).to_have_text("[3]:", timeout=PATIENCE)
    shot("publishing-light")
    dialog.get_by_role("button", name="Cancel").click()
    expect(dialog).to_contain_text("It was cancelled.", timeout=PATIENCE)
    assert not [*at_work.glob("*.result*")]

    shutil.rmtree(at_work / ".zkp")
    accept_and_publish(dialog)
    expect(dialog.get_by_role("button", name="Cancel")).to_be_visible()
    page.locator(".cm-content").nth(1).click()
    expect(dialog.get_by_role("link", name="Open as a reader")).to_be_visible(timeout=PATIENCE)
    expect(page.locator(".cm-content").nth(1)).to_be_focused()
    dark()
    shot("published-docked-dark")


def test_the_magic_opens_the_dialog_which_writes_a_proposal(page, jupyter, at_work, shot, dark):  # noqa: F811
    shutil.copy(TUTORIAL.with_name("staff.csv"), at_work)
    cells = (
        "%load_ext zkp_nb\nimport pandas as pd\nstaff = pd.read_csv('staff.csv')\nlen(staff)",
        "staff[staff.age == 30].pay.mean()",
        "%zkp_publish",
    )
    opened(page, jupyter, written(at_work / "job.ipynb", cells))
    run_all(page)
    dialog = page.locator("dialog.zkp-publish")
    expect(dialog).to_contain_text("2 can be confirmed", timeout=PATIENCE)
    shot("publish-light")
    dark()
    shot("publish-dark")
    dialog.get_by_role("button", name="Leave out results with warnings").click()
    expect(dialog).to_contain_text("1 can be confirmed", timeout=PATIENCE)
    dialog.get_by_label("Publish cell_2").press("Space")
    expect(dialog).to_contain_text("2 can be confirmed", timeout=PATIENCE)
    expect(dialog.get_by_label("Publish cell_2")).to_be_focused()
    dialog.get_by_label("Publish cell_2").click()
    expect(dialog).to_contain_text("1 can be confirmed", timeout=PATIENCE)
    dialog.get_by_role("button", name="Write a proposal instead").click()
    expect(dialog).to_contain_text("Wrote the proposal job.method", timeout=PATIENCE)
    assert [*zkp.Method.read(at_work / "job.method").outputs] == ["cell_1"]
    page.keyboard.press("Escape")
    expect(dialog).to_have_count(0)
