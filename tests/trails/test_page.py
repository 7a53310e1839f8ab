"""A reader checks a trail in the verifier page."""

from pathlib import Path

import pandas as pd
import pytest

from tests.page.conftest import page as page
from tests.page.conftest import page_file as page_file
from tests.page.reader import check, verdicts

pytestmark = pytest.mark.slow("page")


def test_the_page_asks_for_the_signer_and_then_confirms_the_trail_and_its_file(signed, page):
    trail, table, opening = (Path(f"older.{suffix}").absolute() for suffix in ("html", "csv", "opening"))
    assert check(page, trail) == ["unconfirmed"]
    shown = page.inner_text("main")
    assert "Draft. older" in shown
    assert "agree" not in shown
    page.screenshot(path="draft.png", full_page=True)

    page.fill("#signer", signed.editor)
    assert verdicts(page) == ["confirmed"]
    page.set_input_files("#files", [table, opening])
    assert verdicts(page) == ["confirmed"]
    assert "older.csv is that frame." in page.inner_text("#verdict .zkp-banner")
    page.screenshot(path="confirmed.png", full_page=True)

    frame = pd.read_csv(table)
    frame.assign(pay=frame.pay + 1).to_csv(table, index=False)
    assert check(page, trail, table, opening, signer=signed.editor) == ["failed"]
    assert check(page, trail, signer=signed.author) == ["failed"]
