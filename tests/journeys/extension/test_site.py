"""Two stories on a static host, through corrections, a lost laptop and a withdrawal."""

import re
import shutil
import socket
import subprocess
import sys
from contextlib import chdir
from pathlib import Path

import httpx
import nbformat
import pytest
from playwright.sync_api import expect

from tests.journeys.extension.conftest import PYTHON, SHOTS, started_jupyter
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
)
from tests.stories.methods.marks.authoring import run_notebook
from tests.stories.results.conftest import party
from tests.views.page.reader import PATIENCE, is_valid_draft
from zkp_nb import cli

EXPLORED = "# zkp: explore\nstaff.groupby('sex').age.agg(['count', 'sum'])"


@pytest.fixture(scope="module")
def jupyter(tmp_path_factory):
    base = tmp_path_factory.mktemp("author")
    with chdir(base), party("laptop"), started_jupyter(PYTHON, base) as started:
        yield started


@pytest.fixture
def address(tmp_path):
    """That of the folder host/news, which `python -m http.server` serves."""
    (tmp_path / "host").mkdir()
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    command = [sys.executable, "-m", "http.server", "--bind", "127.0.0.1", str(port)]
    with subprocess.Popen(command, cwd=tmp_path / "host", stderr=subprocess.DEVNULL) as server:
        with httpx.Client(transport=httpx.HTTPTransport(retries=8), trust_env=False) as client:
            client.get(f"http://127.0.0.1:{port}/")
        yield f"http://127.0.0.1:{port}/news"
        server.terminate()


@pytest.fixture
def reader(browser, address):
    with browser.new_page(viewport={"width": 900, "height": 900}) as tab:
        tab.set_default_timeout(PATIENCE)
        tab.requested = []
        tab.on("request", lambda request: tab.requested.append(request.url))
        yield tab
    assert [url for url in tab.requested if not url.startswith((address, "blob:"))] == []


def shoot(tab, name):
    if SHOTS:
        tab.screenshot(path=Path(SHOTS) / f"site-{name}.png", full_page=True)


def visit(reader, link):
    """Returns what is in view. A browser may keep a page for a while, so this reader loads it again."""
    reader.goto("about:blank")
    reader.goto(link)
    reader.reload()
    return reader.inner_text("body")


def confirm(reader):
    assert is_valid_draft(reader), reader.inner_text("main")
    expect(reader.locator("#differs")).to_have_count(0)
    return reader.inner_text("main")


def publish(page, fields):
    dialog = open_dialog(page)
    for label, text in fields.items():
        dialog.get_by_label(label).fill(text)
    shoot(page, f"dialog-{len(fields)}")
    accept_and_publish(dialog)
    link_in(dialog)
    link = re.search(r"this link: (\S+)", dialog.inner_text())[1]
    shoot(page, "dialog-done")
    dialog.get_by_role("button", name="Close").click()
    return link


def publish_with(*words):
    assert cli.run(["publish", *words]) == 0


def older(age):
    return f"Over the age limit: {sum(STAFF.age >= age)}"


def test_the_first_link_tells_the_truth_at_each_stage(
    page, jupyter, address, reader, tmp_path, monkeypatch, capsys
):
    site = tmp_path / "host/news"
    STAFF.to_csv(jupyter.folder / "staff.csv", index=False)
    path = written(jupyter.folder / "pay.ipynb", (CELLS[0], "staff.head()", *CELLS[1:]))
    notebook = nbformat.read(path, 4)
    notebook.cells.insert(0, nbformat.v4.new_markdown_cell("# Who earns what\nPay at the paper, by sex."))
    nbformat.write(notebook, path)
    opened(page, jupyter, path)
    fields = {"Your public name": "Valley Post", "Site folder": str(site), "Its permanent address": address}
    link = publish(page, fields)

    text = visit(reader, link)
    assert older(40) in text
    assert "These figures come with proofs, but the author could have forged them." in text
    assert not re.search("Withheld|✓|cell[ _][0-9]", text)
    assert not [url for url in reader.requested if url.endswith((".bin", ".result"))]
    shoot(reader, "unchecked")
    text = confirm(reader)
    assert "The proofs pass the check, but the author could have forged them." in text
    assert not re.search("Draft|come with proofs", text)
    shoot(reader, "checked")

    monkeypatch.delenv("ZKP_NB_PROJECT")
    with chdir(jupyter.folder):
        Path("ages").mkdir()
        second = run_notebook(Path("ages").absolute(), [CELLS[0], EXPLORED])
        publish_with(str(second), "--setup", "draft", "--title", "How old we are", "--site", str(site))
    reader.goto(f"{address}/")
    expect(reader.get_by_role("listitem")).to_have_count(2)
    shoot(reader, "list")
    reader.get_by_role("link", name="How old we are").click()
    reader.locator("[data-explore] .filter input").first.evaluate("box => box.click()")
    expect(reader).to_have_url(re.compile("#id=agreed-.*off.sex=F"))
    confirm(reader)
    expect(reader.locator("#verdict [data-explore] tfoot")).to_contain_text(
        f"{STAFF.age[STAFF.sex == 'M'].sum():,}"
    )

    with chdir(tmp_path), party("critic"):
        Path("women.py").write_text(QUESTION)
        asking = ["agree", "women.py", "--about", link, "--name", "How many are women?"]
        assert cli.run([*asking, "--out", str(jupyter.folder / "women.question")]) == 0
    open_file(page, "women.question")
    question = page.locator(".zkp-question")
    question.get_by_role("button", name="Publish despite the warnings").click(timeout=PATIENCE)
    link_in(question)
    visit(reader, link)
    reader.get_by_role("link", name="How many are women?").click()
    reader.wait_for_url(lambda url: url != link)
    assert f"Older women: {sum((STAFF.age >= 40) & (STAFF.sex == 'F'))}" in confirm(reader)

    open_file(page, "pay.ipynb")
    edit = "source => jupyterapp.shell.currentWidget.content.widgets[4].model.sharedModel.setSource(source)"
    page.evaluate(edit, OLDER.format(50))
    assert publish(page, {"What changed": "The age limit is 50"}) == link
    text = visit(reader, link)
    assert older(50) in text
    assert "The age limit is 50" in text
    assert "edition 2: changed steps, same data" in confirm(reader)
    shoot(reader, "corrected")

    # The laptop is lost. A new one gets the backup, the notebook, the data, and the site from its host.
    monkeypatch.setenv("ZKP_NB_PASSPHRASE", "four made up words")
    with chdir(jupyter.folder):
        assert cli.run(["key", "backup", str(tmp_path / "desk.age")]) == 0
    shutil.copytree(site, tmp_path / "old copy")

    def new_laptop(name):
        desk = tmp_path / name / "desk"
        desk.mkdir(parents=True)
        monkeypatch.chdir(desk)
        monkeypatch.setenv("ZKP_NB_DATA", str(tmp_path / name / "home"))
        assert cli.run(["key", "restore", str(tmp_path / "desk.age")]) == 0
        run_notebook(desk, [*CELLS[:2], OLDER.format(30)])

    new_laptop("second")
    edition = "--edition", "The limit is 30", "--earlier-figures", "keep"  # Its cells have other numbers.
    publish_with("pay.ipynb", "--setup", "draft", "--site", str(site), *edition, "--yes")
    assert "cannot be compared" not in capsys.readouterr().out
    assert older(30) in visit(reader, link)
    assert "edition 3: changed steps, same data" in confirm(reader)

    publish_with("pay.ipynb", "--withdraw", "The payroll was incomplete")
    text = visit(reader, link)
    shoot(reader, "withdrawn")
    assert "The payroll was incomplete" in text
    assert "Over the age limit" not in text

    # The backup is older than the withdrawal, and publishing from it does not undo that.
    new_laptop("third")
    publish_with("pay.ipynb", "--setup", "draft", "--site", str(site), "--yes")
    assert "cannot be compared with 1 earlier publication" in capsys.readouterr().out
    assert "The payroll was incomplete" in visit(reader, link)
    with chdir(tmp_path), party("reader"):
        assert cli.run(["check", link]) == 1
        assert "The payroll was incomplete" in capsys.readouterr().err
        shutil.rmtree(site)
        shutil.copytree("old copy", site)
        assert cli.run(["check", link]) == 1
        assert "stale copy" in "".join(capsys.readouterr())
