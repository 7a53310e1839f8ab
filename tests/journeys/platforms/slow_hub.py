"""As under JupyterHub: the kernel has zkp_nb, and the server does not. `ZKP_NB_HUB` names the server's Python."""

import json
import os
import shutil
import sys
from pathlib import Path

import nbformat
import pytest
from playwright.sync_api import expect

from tests.journeys.extension.conftest import dark, page, shot, started_jupyter  # noqa: F401
from tests.journeys.extension.graph_panel_helpers import at_work, done, opened, run_all  # noqa: F401

pytestmark = pytest.mark.slow("hub")

STAFF = Path(__file__).parents[3] / "notebooks" / "staff.csv"
PATIENCE = 180_000
CELLS = (
    "%load_ext zkp_nb\nimport pandas as pd\nstaff = pd.read_csv('staff.csv')\nstaff.head(2)",
    "print(f'We have {len(staff)} people.')",
    "staff[staff.age == 30].pay.mean()",
    "%zkp_marks",
    "%zkp_publish",
)


@pytest.fixture(scope="module")
def jupyter(tmp_path_factory):
    base = tmp_path_factory.mktemp("hub")
    kernel = base / "data/kernels/own/kernel.json"
    kernel.parent.mkdir(parents=True)
    command = [sys.executable, "-m", "ipykernel_launcher", "-f", "{connection_file}"]
    kernel.write_text(json.dumps({"argv": command, "display_name": "Own", "language": "python"}))
    with started_jupyter(os.environ["ZKP_NB_HUB"], base) as server:
        assert not server.has_extension()
        yield server


def test_marks_publishing_and_the_result(page, jupyter, at_work, shot, dark):  # noqa: F811
    shutil.copy(STAFF, at_work)
    notebook = nbformat.v4.new_notebook(cells=[nbformat.v4.new_code_cell(cell) for cell in CELLS])
    notebook.metadata.kernelspec = {"name": "own", "display_name": "Own"}
    nbformat.write(notebook, at_work / "pay.ipynb")
    page.set_viewport_size({"width": 1100, "height": 1700})
    opened(page, jupyter, at_work / "pay.ipynb")
    page.evaluate("jupyterapp.shell.collapseLeft()")
    run_all(page)
    done(page, len(CELLS))
    marks, dialog = (page.locator(".jp-Cell").nth(number).locator(".jp-OutputArea") for number in (3, 4))
    expect(marks).to_contain_text("lacks the zkp_nb extension", timeout=PATIENCE)
    page.evaluate("jupyterapp.commands.execute('docmanager:save')")
    expect(marks).to_contain_text("2 can be confirmed, 1 withheld.", timeout=PATIENCE)
    shot("hub-marks")

    dialog.get_by_role("button", name="Review").click()
    expect(dialog).to_contain_text("2 can be confirmed", timeout=PATIENCE)
    expect(dialog).to_contain_text("The file also holds")
    dark()
    dialog.get_by_role("button", name="Review again").scroll_into_view_if_needed()
    shot("hub-review")
    dialog.get_by_label("Publish cell_3").click()
    expect(dialog).to_contain_text("1 can be confirmed", timeout=PATIENCE)
    assert not [*at_work.glob("*.result*")]
    dialog.get_by_label("Your public name").fill("Data desk")
    dialog.get_by_role("button", name="Publish", exact=True).click()
    link = dialog.get_by_role("link", name="Download the page for readers")
    link.or_(dialog.get_by_role("alert")).wait_for(timeout=PATIENCE)
    assert link.count(), dialog.inner_text()
    shot("hub-published")

    with page.expect_download() as download:
        link.click()
    download.value.save_as(at_work / "downloaded.html")
    reader = page.context.new_page()
    reader.goto((at_work / "downloaded.html").as_uri())
    verdict = reader.locator("body")
    expect(verdict).to_contain_text("pass the check, but the author could have forged them", timeout=PATIENCE)
    expect(verdict).to_contain_text(
        page.locator(".jp-OutputArea").nth(1).inner_text().strip(), timeout=PATIENCE
    )
    expect(verdict).to_contain_text("Data desk")
    expect(verdict).not_to_contain_text("Not confirmed")
