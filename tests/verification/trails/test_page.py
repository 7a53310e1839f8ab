"""A reader checks a trail in the verifier page."""

from pathlib import Path

import pandas as pd
import pytest

from tests.verification.trails.conftest import READ, kernel
from tests.views.page.conftest import page as page
from tests.views.page.conftest import page_file as page_file
from tests.views.page.reader import check, open_page, verdicts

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


def banner(page):
    return page.inner_text("#verdict")


def test_a_csv_file_with_a_row_too_many_fails(signed, page):
    trail, table, opening = (Path(f"older.{suffix}").absolute() for suffix in ("html", "csv", "opening"))
    table.write_text(table.read_text() + "north,50,30000.0\n")
    assert check(page, trail, table, opening, signer=signed.editor) == ["failed"]


def test_a_reader_accepts_one_column_in_the_form(signed, page):
    tagged = (
        "import zlib\ntagged = staff.assign(tag=staff.age.map(lambda age: zlib.adler32(b'%d' % age) % 89))"
    )
    with kernel("%zkp_track on", READ, tagged, "zkp.deliver('out', X=tagged[['age', 'tag']], y=tagged.pay)"):
        pass
    assert check(page, Path("out").absolute(), signer=signed.editor) == ["unconfirmed"]
    assert "enter --allow column=tag under step 2" in banner(page)
    page.screenshot(path="column.png", full_page=True)
    page.fill("#allow", "--allow chosen-rows")
    assert verdicts(page) == ["unconfirmed"]
    page.fill("#allow", "--allow column=tag")
    assert verdicts(page) == ["confirmed"]


def test_a_delivery_as_a_folder(delivered, page):
    folder = Path("out").absolute()
    assert check(page, folder, signer=delivered.editor) == ["confirmed"]
    assert "The 4 files hold those frames." in banner(page)
    page.screenshot(path="delivery.png", full_page=True)

    page.fill("#authors", delivered.editor)
    assert verdicts(page) == ["failed"]

    labels = folder / "y_train.parquet"
    pd.read_parquet(labels).sort_values("pay").to_parquet(labels, index=False)
    assert check(page, folder, signer=delivered.editor) == ["failed"]
    assert "y_train.parquet is not shown to be" in banner(page)


def test_the_files_of_a_delivery_in_any_order(delivered, page):
    folder = Path("out").absolute()
    assert check(page, *folder.glob("*.parquet"), signer=delivered.editor) == [None]
    page.set_input_files("#files", folder / "trail.html")
    assert verdicts(page) == [None]
    assert "The delivery also has X_train.opening" in banner(page)
    page.set_input_files("#files", list(folder.glob("*.opening")))
    assert verdicts(page) == ["confirmed"]
    page.set_input_files("#files", folder / "trail.html")
    assert verdicts(page) == ["confirmed"]
    assert "The 4 files hold those frames." in banner(page)


def test_the_trails_own_page_checks_it_on_request(delivered, browser):
    folder = Path("out").absolute()
    with open_page(browser, folder / "trail.html", on_request=True) as page:
        shown = page.inner_text("main")
        assert "Not yet checked. The author says" in shown
        for words in ("sender's copy", "zkp check FOLDER --signer", "zkp page"):
            assert words in page.inner_text("#waiting")
        page.screenshot(path="own-before.png", full_page=True)

        assert verdicts(page) == ["unconfirmed"]
        page.fill("#signer", delivered.editor)
        page.set_input_files("#files", [*folder.glob("*.parquet"), *folder.glob("*.opening")])
        assert verdicts(page) == ["confirmed"]
        assert "The 4 files hold those frames." in banner(page)
        assert "sender's copy" in banner(page)
        assert "not all checked" not in banner(page)
        assert page.locator("#index a[data-receipt]").count() > 0
        page.screenshot(path="own-after.png", full_page=True)

        page.set_input_files("#folder", Path("clean").absolute())
        assert verdicts(page) == ["confirmed"]
        assert "X_train" not in page.inner_text("main")
