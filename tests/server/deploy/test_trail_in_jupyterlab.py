"""A frame's whole way: signed, tracked with a cluster's proofs through an outage and a restart, saved and confirmed."""

import re
import signal
from contextlib import contextmanager

import pytest
from playwright.sync_api import expect

import zkp_nb as zkp
from tests.journeys.extension.conftest import dark as dark
from tests.journeys.extension.conftest import page as page
from tests.journeys.extension.conftest import shot as shot
from tests.journeys.extension.graph_panel_helpers import opened, ready, written
from tests.journeys.extension.story_helpers import open_file, shoot
from tests.server.deploy.trail_in_jupyterlab_helpers import (
    CUSTOMERS,
    jupyter,  # noqa: F401
)
from tests.stories.results.conftest import party
from tests.views.page.conftest import page_file as page_file
from tests.views.page.reader import PATIENCE, check, open_page
from zkp_nb.server.deploy.local.service import signal_all

# ruff: noqa: F811

STATEMENT = "Compared with the billing export"
STEPS = {
    "pandas": [
        "df = customers.dropna()",
        "df = df[df.age >= 18]",
        "df = df.rename(columns={'spend': 'yearly'})",
        "df = df.assign(contacts=df.calls + df.calls)",
        "df[df.number == 7042]",
        "df = df.drop(columns='calls')",
        "df = df[df.plan != 'team']",
        "df = df.sort_values('number', ascending=False)",
        "df = df.drop(columns='number')",
        "df = df[df.contacts < 22]",
    ],
    "polars": [
        "df = customers.drop_nulls()",
        "df = df.filter(lib.col('age') >= 18)",
        "df = df.rename({'spend': 'yearly'})",
        "df = df.with_columns(contacts=lib.col('calls') + lib.col('calls'))",
        "df.filter(lib.col('number') == 7042)",
        "df = df.drop('calls')",
        "df = df.filter(lib.col('plan') != 'team')",
        "df = df.sort('number', descending=True)",
        "df = df.drop('number')",
        "df = df.filter(lib.col('contacts') < 22)",
    ],
}
SPLIT = (
    "from sklearn.model_selection import train_test_split\ntrain, test = train_test_split(df, random_state=0)"
)


@contextmanager
def suspended(cluster):
    nodes = [process for node in cluster.every("zkp-ledger") for process in node.processes()]
    signal_all(nodes, signal.SIGSTOP)
    try:
        yield
    finally:
        signal_all(nodes, signal.SIGCONT)


def run(page, *indices):
    for index in indices:
        page.evaluate("index => { jupyterapp.shell.currentWidget.content.activeCellIndex = index; }", index)
        assert page.evaluate("jupyterapp.commands.execute('notebook:run-cell')")


def have_signed(page, folder):
    page.get_by_role("button", name="Request a signature").first.click()
    page.get_by_text("Nothing was published").wait_for()
    shoot(page, "trail-request")
    with party("editor"):
        editor = zkp.create_key("editor@example.org")
        zkp.sign_request(folder / "customers.request", STATEMENT, out=folder / "customers.signed")
    open_file(page, "customers.signed")
    page.get_by_role("button", name="Use this signature").click()
    page.get_by_text("The signature is in your project").wait_for()
    page.evaluate("jupyterapp.shell.currentWidget.close()")
    open_file(page, "churn.ipynb")
    return editor


@pytest.mark.parametrize("library", STEPS)
def test_a_reader_confirms_the_trail_of_a_training_set(
    library, cluster, jupyter, page, browser, page_file, shot, dark, tmp_path
):
    page.set_default_timeout(PATIENCE)
    CUSTOMERS.to_csv(jupyter.folder / "customers.csv", index=False)
    start = f"%load_ext zkp_nb\nimport {library} as lib\n%zkp_track on"
    read = "customers = lib.read_csv('customers.csv')\n%zkp_commit customers"
    cells = [start, read, *STEPS[library], SPLIT, "train.zkp.prove()"]
    opened(page, jupyter, written(jupyter.folder / "churn.ipynb", cells))
    run(page, 0, 1)
    expect(page.locator(".jp-CodeCell").first).to_contain_text("which sees their rows")
    editor = have_signed(page, jupyter.folder)

    status = page.locator(".zkp-status button").first
    run(page, 1, 2, 3, 4)
    expect(status).to_have_text(re.compile("^zkp: 3 steps, all exact ·"), timeout=PATIENCE)
    with suspended(cluster):
        run(page, *range(5, 12))
        waiting = re.compile(r"^zkp: 3 steps, all exact; \d pending · no answer from")
        expect(status).to_have_text(waiting, timeout=PATIENCE)
        shot(f"trail-{library}-server-away")
    expect(status).to_have_text(re.compile("^zkp: 9 steps, all exact ·"), timeout=PATIENCE)

    page.evaluate("jupyterapp.shell.currentWidget.sessionContext.restartKernel()")
    ready(page)
    assert page.evaluate("jupyterapp.commands.execute('notebook:run-all-cells')")
    card = page.locator(".jp-CodeCell").last.locator(".zkp-output")
    source = "customers.csv, signed by editor@example.org,"
    expect(card).to_contain_text(f"from {source} in 10 exact steps", timeout=PATIENCE)
    card.scroll_into_view_if_needed()
    shot(f"trail-{library}-card")

    card.get_by_role("button", name="Save trail").first.press("Enter")
    confirm = card.get_by_role("button", name="Save train.html")
    expect(confirm).to_be_focused(timeout=PATIENCE)
    expect(card).to_contain_text("18")
    dark()
    confirm.scroll_into_view_if_needed()
    shot(f"trail-{library}-preview")
    with page.expect_download() as download:
        confirm.press("Enter")
    download.value.save_as(trail := tmp_path / "train.html")

    with open_page(browser, page_file) as reader:
        assert check(reader, trail) == ["unconfirmed"]
        assert check(reader, trail, signer=editor) == ["confirmed"]
        expect(reader.locator("#verdict")).to_contain_text(STATEMENT)
        shoot(reader, f"trail-{library}-confirmed")

    with cluster.connect() as database:
        logged = b"".join(bytes(leaf) for (leaf,) in database.execute("SELECT leaf FROM leaves"))
    assert b"customers" in logged
    assert not re.search(rb"customers\.csv|train_test_split|\b7042\b", logged)
