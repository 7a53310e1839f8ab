"""The dialog keeps what the author has entered, finds their story again, and speaks of its own controls."""

import re
from contextlib import chdir

import pytest
from playwright.sync_api import expect

from tests.journeys.extension.conftest import PYTHON, started_jupyter
from tests.journeys.extension.graph_panel_helpers import opened, written
from tests.journeys.extension.story_helpers import CELLS, STAFF, link_in, open_dialog
from tests.stories.results.conftest import party
from tests.views.page.reader import PATIENCE

ADDRESS = "https://example.org/news"


@pytest.fixture(scope="module")
def jupyter(tmp_path_factory):
    base = tmp_path_factory.mktemp("author")
    with chdir(base), party("laptop"), started_jupyter(PYTHON, base) as started:
        STAFF.to_csv(started.folder / "staff.csv", index=False)
        yield started


def button(dialog, name):
    return dialog.get_by_role("button", name=name, exact=True)


def publish(dialog):
    """Returns what the author is told."""
    button(dialog, "Publish").click()
    link_in(dialog)
    told = dialog.inner_text()
    button(dialog, "Close").click()
    return told


def link_of(told):
    return re.search(r"this link: (\S+)", told)[1]


def test_a_switch_keeps_the_name_and_the_setup_and_an_error_names_a_field(page, jupyter):
    opened(page, jupyter, written(jupyter.folder / "choices.ipynb", CELLS))
    dialog = open_dialog(page)
    name, setup = dialog.get_by_label("Your public name"), dialog.get_by_label("Trusted setup")
    name.fill("Valley Post")
    setup.select_option("draft fresh")
    dialog.get_by_label("Publish cell_3").uncheck()
    expect(dialog).to_contain_text("– Left out", timeout=PATIENCE)
    button(dialog, "Ask a signer…").click()
    button(dialog, "Back").click()
    expect(name).to_have_value("Valley Post")
    expect(setup).to_have_value("draft fresh")

    dialog.get_by_label("Site folder").fill("new site")
    button(dialog, "Publish").click()
    error = dialog.locator(".zkp-publish-error")
    expect(error).to_contain_text("under “Its permanent address”", timeout=PATIENCE)
    expect(error).not_to_contain_text("--")


def test_a_mark_does_not_promise_the_tick_for_a_draft(page, jupyter):
    opened(page, jupyter, written(jupyter.folder / "marks.ipynb", ("%load_ext zkp_nb\n%zkp_marks", *CELLS)))
    button(open_dialog(page), "Close").click()
    mark = page.locator("li[data-state=confirmable]", has_text="✓ Confirmed").first
    expect(mark).to_contain_text("If you publish a draft, it has no tick.", timeout=PATIENCE)


def test_a_story_outlasts_a_new_name_and_a_copy_and_is_known_as_withdrawn(page, jupyter, shot):
    opened(page, jupyter, written(jupyter.folder / "pay.ipynb", CELLS))
    dialog = open_dialog(page)
    dialog.get_by_label("Site folder").fill("site")
    dialog.get_by_label("Its permanent address").fill(ADDRESS)
    told = publish(dialog)
    assert "--withdraw" not in told

    page.evaluate("jupyterapp.shell.currentWidget.context.rename('final.ipynb')")
    dialog = open_dialog(page)
    expect(dialog.get_by_label("Site folder")).to_have_value("site")
    dialog.get_by_label("What changed").fill("A clearer title")
    assert link_of(publish(dialog)) == link_of(told)

    dialog = open_dialog(page)
    dialog.get_by_label("Site folder").fill("")
    dialog.get_by_label("Publish as").select_option("A separate publication")
    assert "this link" not in publish(dialog)

    dialog = open_dialog(page)
    button(dialog, "Withdraw…").click()
    page.keyboard.insert_text("The payroll was incomplete")
    button(dialog, "Withdraw").click()
    expect(dialog).to_contain_text("is withdrawn", timeout=PATIENCE)
    button(dialog, "Close").click()

    dialog = open_dialog(page)
    expect(dialog).to_contain_text("You have withdrawn")
    expect(button(dialog, "Withdraw…")).to_have_count(0)
    shot("dialog-withdrawn")


def test_the_first_click_publishes_no_small_group(page, jupyter, shot):
    STAFF.assign(desk=["legal"] * 3 + ["news"] * (len(STAFF) - 3)).to_csv(
        jupyter.folder / "desks.csv", index=False
    )
    cells = (CELLS[0].replace("staff.csv", "desks.csv"), "staff.groupby('desk').pay.mean().round()")
    opened(page, jupyter, written(jupyter.folder / "small.ipynb", cells))
    dialog = open_dialog(page)
    button(dialog, "Publish").click()
    expect(dialog.locator(".zkp-publish-error")).to_contain_text("Nothing was published")
    consent = dialog.get_by_label(re.compile("Publish in spite of this: .* about 3 people"))
    expect(consent).to_be_in_viewport()
    expect(consent).to_be_focused()
    shot("dialog-finding")
    assert not [*jupyter.folder.glob("small.result*")]

    consent.check()
    publish(dialog)
    assert (jupyter.folder / "small.result").exists()
