"""What test_cards.py shares with other tests."""

import re
from html import unescape

import pytest

from tests.notebook.conftest import notebook as notebook
from tests.verification.trails.conftest import READ, STEPS, staff
from zkp_nb.views.cards import receipt_bundle


def lines_of(html):
    html = re.sub(r"<style.*?</style>", "", html, flags=re.DOTALL)
    return [unescape(re.sub(r"<[^>]+>", "", part)).strip() for part in html.split("</p>")]


def card_of(notebook, frame, *claims):
    return lines_of(receipt_bundle(notebook.run(f"{frame}.zkp.prove({', '.join(claims)})"))["text/html"])


@pytest.fixture
def tracked(notebook):
    staff().to_csv("staff.csv", index=False)
    notebook.shell.execution_count = 1
    for cell in ("import pandas as pd, zkp_nb as zkp\n%zkp_track on", READ, *STEPS):
        notebook.run(cell)
    yield notebook
    notebook.run("%zkp_track off")
