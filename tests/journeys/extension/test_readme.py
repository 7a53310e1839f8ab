"""The README, followed to its end in JupyterLab. Signing takes the draft from the card and the graph."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
from pathlib import Path

from playwright.sync_api import expect

from tests.journeys.extension.conftest import PYTHON
from tests.journeys.extension.graph_panel_helpers import at_work as at_work
from tests.journeys.extension.graph_panel_helpers import done, opened, run_all, run_cell, show_panel, written

ROOT = Path(__file__).parents[3]
PATIENCE = 60_000


def blocks(language: str) -> list[str]:
    text = (ROOT / "README.md").read_text("utf-8").partition("## Prove a frame")[2]
    return re.findall(rf"```{language}\n(.*?)\n```", text, re.DOTALL)


def test_the_readme_ends_with_a_signed_card_and_graph(page, jupyter, at_work, shot, dark):
    def in_terminal(commands: str) -> str:
        path = f"{Path(PYTHON).parent}{os.pathsep}{os.environ['PATH']}"
        variables = {name: value for name, value in os.environ.items() if name != "ZKP_NB_PROJECT"}
        return subprocess.check_output(
            ["sh", "-ec", commands], cwd=at_work, env=variables | {"PATH": path}, text=True
        )

    signing, checking = blocks("sh")
    shutil.copy(ROOT / "notebooks" / "staff.csv", at_work)
    opened(page, jupyter, written(at_work / "staff.ipynb", blocks("python")))
    show_panel(page)
    run_all(page)
    done(page, 4)
    card = page.locator(".zkp-output", has_text="counts").first
    panel, status = page.locator(".zkp-side"), page.locator(".zkp-status")
    page.evaluate("jupyterapp.shell.currentWidget.content.scrollToItem(0, 'start')")
    expect(card).to_contain_text("proven, draft", timeout=PATIENCE)
    shot("readme-draft")

    in_terminal(signing)
    for view in (card, panel):
        expect(view).to_contain_text("df is signed now. Run again from cell 1.", timeout=PATIENCE)
    expect(status).to_contain_text("→ cell 1")
    shot("readme-adopted")

    run_cell(page, 0)
    run_cell(page, 1)
    assert "Confirmed" in in_terminal(checking)
    page.evaluate("jupyterapp.shell.currentWidget.content.scrollToItem(0, 'start')")
    for view in (card, panel):
        expect(view).to_contain_text("A reader trusts editor@example.org", timeout=PATIENCE)
    shot("readme-signed")
    for view in (card, panel, status):
        expect(view).not_to_contain_text(re.compile("draft|untrusted|nobody else|out of date"))

    deliver = card.get_by_role("button", name="Deliver…")
    deliver.click()
    card.get_by_role("button", name="Write the folder").wait_for()
    dark()
    shot("readme-signed-dark")
    card.get_by_role("button", name="Write the folder").press("Escape")
    expect(card.locator(".zkp-delivery")).to_have_count(0)
    expect(deliver).to_be_focused()
