"""What test_story.py shares with other tests."""

from pathlib import Path

from playwright.sync_api import expect

from tests.journeys.extension.conftest import SHOTS
from tests.journeys.extension.graph_panel_helpers import run_all
from tests.stories.methods.marks.authoring import READ, staff_table
from tests.views.page.reader import PATIENCE

STAFF = staff_table()
OLDER = "print('Over the age limit:', len(staff[staff.age >= {}]))"
CELLS = (READ, "staff.groupby('sex').pay.sum()", OLDER.format(40))
QUESTION = f"{READ}\nprint('Older women:', len(staff[(staff.age >= 40) & (staff.sex == 'F')]))"


def shoot(tab, name):
    if SHOTS:
        tab.screenshot(path=Path(SHOTS) / f"story-{name}.png", full_page=True)


def open_dialog(page):
    run_all(page)
    page.get_by_text("Publish…", exact=True).first.click()
    dialog = page.locator("dialog.zkp-publish")
    expect(dialog).to_contain_text("The file also holds", timeout=PATIENCE)
    return dialog


def accept_and_publish(dialog):
    for box in dialog.get_by_label("Publish in spite of this").all():
        box.check()
    dialog.get_by_role("button", name="Publish", exact=True).click()


def link_in(container):
    link = container.get_by_role("link", name="Open as a reader")
    link.or_(container.locator(".zkp-publish-error")).wait_for(timeout=PATIENCE)
    assert link.count(), container.inner_text()
    return link.get_attribute("href")


def open_file(page, name):
    page.evaluate("path => void jupyterapp.commands.execute('docmanager:open', { path })", name)
    page.wait_for_function("name => jupyterapp.shell.currentWidget?.title.label === name", arg=name)
