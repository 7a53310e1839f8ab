"""A story's whole life: published, questioned, corrected, updated and withdrawn."""

from contextlib import chdir
from pathlib import Path

import nbformat
import pytest
from playwright.sync_api import expect

from tests.journeys.extension.conftest import PYTHON, started_jupyter
from tests.journeys.extension.graph_panel_helpers import opened, written
from tests.journeys.extension.story_helpers import (
    CELLS,
    OLDER,
    QUESTION,
    STAFF,
    accept_and_publish,
    link_in,
    open_dialog,
    open_file,
    shoot,
)
from tests.stories.register.conftest import member_of, running_node
from tests.stories.results.conftest import party
from tests.views.page.reader import PATIENCE, is_valid_draft
from zkp_nb import cli


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with running_node(tmp_path_factory.mktemp("node")) as running:
        running.client.put("/api/v1/register", json={"public": True}).raise_for_status()
        yield running


@pytest.fixture(scope="module")
def jupyter(server, tmp_path_factory):
    """Its kernels have the author's key and token."""
    base = tmp_path_factory.mktemp("author")
    with chdir(base), member_of(server, "author"), started_jupyter(PYTHON, base) as started:
        yield started


@pytest.fixture
def reader(browser):
    with browser.new_page(viewport={"width": 900, "height": 900}) as tab:
        tab.set_default_timeout(PATIENCE)
        yield tab


def read(reader, link, stage):
    """Returns the page's text once its verdict is in."""
    reader.goto("about:blank")
    reader.goto(link)
    assert is_valid_draft(reader), reader.inner_text("main")
    expect(reader.locator("#differs")).to_have_count(0)
    for summary in reader.get_by_text("What changed in edition").all():
        summary.click()
    shoot(reader, stage)
    return reader.inner_text("main")


def publish(page, label, text):
    dialog = open_dialog(page)
    dialog.get_by_label(label).fill(text)
    shoot(page, f"dialog-{text.split()[0]}")
    accept_and_publish(dialog)
    link = link_in(dialog)
    dialog.get_by_role("button", name="Close").click()
    return link


def test_the_first_link_tells_the_truth_at_each_stage(page, jupyter, server, reader, tmp_path):
    data = jupyter.folder / "staff.csv"
    STAFF.head(60).to_csv(data, index=False)
    path = written(jupyter.folder / "pay.ipynb", CELLS)
    notebook = nbformat.read(path, 4)
    notebook.cells.insert(0, nbformat.v4.new_markdown_cell("# Who earns what\nPay at the paper, by sex."))
    nbformat.write(notebook, path)
    opened(page, jupyter, path)
    link = publish(page, "Your public name", "Valley Post")
    text = read(reader, link, "published")
    assert f"Over the age limit: {sum(STAFF.age[:60] >= 40)}" in text
    assert "edition" not in text

    with chdir(tmp_path), party("critic"):
        Path("pay.result").write_bytes((jupyter.folder / "pay.result").read_bytes())
        Path("women.py").write_text(QUESTION)
        asking = ["agree", "women.py", "--about", "pay.result", "--name", "How many are women?"]
        assert cli.run([*asking, "--out", str(jupyter.folder / "women.question")]) == 0
    open_file(page, "women.question")
    question = page.locator(".zkp-question")
    question.get_by_role("button", name="Publish despite the warnings").click(timeout=PATIENCE)
    link_in(question)
    assert "How many are women?" in read(reader, link, "answered")
    reader.get_by_role("link", name="How many are women?").click()
    older_women = STAFF.head(60).query("age >= 40 and sex == 'F'")
    expect(reader.locator("#preview")).to_contain_text(f"Older women: {len(older_women)}", timeout=PATIENCE)
    assert is_valid_draft(reader)
    expect(reader.locator("#verdict")).to_contain_text(f"Older women: {len(older_women)}")
    shoot(reader, "answer")
    open_file(page, "pay.ipynb")

    edit = "source => jupyterapp.shell.currentWidget.content.widgets[3].model.sharedModel.setSource(source)"
    page.evaluate(edit, OLDER.format(50))
    assert publish(page, "What changed", "The age limit is 50") == link
    text = read(reader, link, "corrected")
    assert "edition 2: changed steps, same data" in text
    assert f"from {sum(STAFF.age[:60] >= 40)} to {sum(STAFF.age[:60] >= 50)}" in text
    assert "The age limit is 50" in text

    STAFF.to_csv(data, index=False)
    assert publish(page, "What changed", "Adds June") == link
    text = read(reader, link, "updated")
    assert "edition 3: same steps, new data" in text
    assert f"Over the age limit: {sum(STAFF.age >= 50)}" in text
    reader.goto(f"{server.url}/register/")
    expect(reader.locator(".zkp-agreements tbody tr")).to_have_count(1)
    shoot(reader, "list")
    reader.get_by_role("link", name="Who earns what").click()
    expect(reader.get_by_role("link", name="Edition 1")).to_be_visible()
    shoot(reader, "register")

    dialog = open_dialog(page)
    dialog.get_by_role("button", name="Withdraw…").click()
    page.keyboard.insert_text("The payroll was incomplete")
    shoot(page, "dialog-withdraw")
    dialog.get_by_role("button", name="Withdraw", exact=True).click()
    expect(dialog).to_contain_text("is withdrawn", timeout=PATIENCE)
    reader.goto("about:blank")
    reader.goto(link)
    expect(reader.locator("#verdict")).to_contain_text(
        "The author withdrew this publication on", timeout=PATIENCE
    )
    shoot(reader, "withdrawn")
    assert "The payroll was incomplete" in reader.inner_text("main")
    assert "Over the age limit" not in reader.inner_text("main")
