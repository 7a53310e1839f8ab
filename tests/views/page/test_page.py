"""The page in a real browser, opened from a disk as whoever gets it does."""

from __future__ import annotations

import base64
import shutil
from pathlib import Path
from typing import TYPE_CHECKING

import pandas as pd
import pytest
from playwright.sync_api import expect

import zkp_nb as zkp
from tests.circuits.statements.plans import large
from tests.notebook.conftest import notebook as notebook
from tests.stories.methods.conftest import Analyst, staff_table
from tests.views.page.reader import check, open_page, verdicts
from zkp_nb.views.page.writing import write_page

if TYPE_CHECKING:
    from playwright.sync_api import Browser, Page

LOANS = pd.DataFrame({"age": range(8, 48), "income": range(1000, 1040)})


@pytest.fixture(scope="module")
def receipts(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("receipts")
    project = zkp.Project(tmp_path_factory.mktemp("project") / "p")
    adults = LOANS[LOANS.age >= 18].reset_index(drop=True)
    project.commit(LOANS, "loans").receipt.save(folder / "loans.zkp")
    project.prove(adults, [zkp.filter("age >= 18")], name="adults", parents=LOANS).save(folder / "adults.zkp")
    mean = project.prove(adults, [zkp.mean("income")])
    mean.save(folder / "mean.zkp")
    (folder / "forged.zkp").write_bytes(mean.to_bytes().replace(b'"30735"', b'"90735"'))
    (folder / "key.txt").write_text(project.ledger.key)
    project.close()
    return folder


def _proof(page, name):
    page.locator("#proofs").evaluate("part => part.open = true")
    page.locator("#receipts section").first.wait_for()
    return page.locator("#receipts section", has=page.get_by_role("heading", name=f"{name}.zkp"))


@pytest.mark.standard
def test_receipts_are_checked_and_linked(page: Page, receipts: Path) -> None:
    assert check(page, *receipts.glob("*.zkp")) == ["failed"]
    said = {
        "loans": ("committed", "loans is committed: 40 rows, 2 columns."),
        "adults": ("proven", "adults is exactly the rows of loans with age >= 18, in any order."),
        "mean": ("proven", "Mean of income in adults"),
        "forged": ("refused", ""),
    }
    for name, (status, sentence) in said.items():
        section = _proof(page, name)
        expect(section.locator(f".zkp-{status}")).to_be_visible()
        expect(section.locator(".zkp-line")).to_contain_text(sentence)
    expect(_proof(page, "mean").locator(".zkp-tile").first).to_contain_text("1,024.5")
    adults = _proof(page, "adults")
    expect(adults.get_by_text("its maker could forge")).to_be_visible()

    together = page.locator("#together")
    expect(together.get_by_text("adults came from loans")).to_be_visible()
    together.locator(".zkp-node", has_text="adults").click()
    expect(together.get_by_role("region")).to_contain_text("with age >= 18")


def test_embedded_values_are_checked_and_shown_as_text(browser: Browser, page_file: Path, notebook) -> None:
    staff = staff_table(40, ["<b>F", "M"])
    receipt = Analyst(notebook).publish("out = staff.groupby('sex').pay.agg(['count'])", staff=staff)
    with open_page(browser, receipt.save("out.html")) as opened:
        assert verdicts(opened) == ["unconfirmed"]
        cells = opened.locator("table").first.locator("th, td")
        expect(cells).to_have_text(["sex", "count", "<b>F", "20", "M", "20"])
        expect(opened.get_by_text("No custodian's signature").first).to_be_visible()
        with opened.expect_download() as saved:
            opened.get_by_role("link", name="Save out.zkp").click()
        assert saved.value.path().read_bytes() == receipt.to_bytes()


def test_large_plans_and_their_conditions_are_checked(page: Page, tmp_path: Path) -> None:
    project = zkp.Project(tmp_path / "p")
    plans = {"wide": large.wide(100, least=-77), "deep": large.deep(200), "nested": large.nested(200)}
    files = [large.prove(project, plan).save(tmp_path / f"{name}.zkp") for name, plan in plans.items()]
    project.close()
    (tmp_path / "edited.zkp").write_bytes(files[0].read_bytes().replace(b'"-77"', b'"77"'))
    check(page, *files, tmp_path / "edited.zkp")
    for name, status in (dict.fromkeys(plans, "proven") | {"edited": "refused"}).items():
        section = _proof(page, name)
        expect(section.locator(f".zkp-{status}")).to_be_visible()


def test_whoever_knows_the_log_is_told_of_others(page: Page, receipts: Path) -> None:
    assert check(page, receipts / "loans.zkp", log=(receipts / "key.txt").read_text()) == ["unconfirmed"]
    other = zkp.Project(receipts / "other")
    assert check(page, receipts / "loans.zkp", log=other.ledger.key) == ["failed"]
    other.close()


def test_a_report_is_taken_apart(page: Page, tmp_path: Path) -> None:
    project = zkp.Project(tmp_path / "p")
    claim = zkp.query("SELECT COUNT(*) AS n FROM loans WHERE age > 18")
    count = project.prove(pd.DataFrame({"n": [29]}), [claim], parents=project.commit(LOANS, "loans"))
    project.close()
    released = Path(__file__).parents[2] / "compatibility" / "v1" / "receipts"
    given = [released / "confusion.zkp", count.save(tmp_path / "count.zkp")]
    check(page, zkp.report(given, tmp_path / "report.html").path)
    expect(_proof(page, "confusion")).to_contain_text("84.25%")
    expect(_proof(page, "count").locator(".zkp-sentence")).to_contain_text("SELECT")


def test_mistakes_get_advice_and_no_verdict(page: Page, receipts: Path, tmp_path: Path) -> None:
    table, receipt = tmp_path / "<img src=x>.parquet", receipts / "loans.zkp"
    table.write_bytes(bytes(2**24))
    for file, inputs, advice in (
        (table, {}, "No proof came with <img src=x>.parquet"),
        (receipt, {"contribution": "5b1c"}, "It has 64 hexadecimal digits"),
        (receipt, {"method_id": "gzjvor"}, "not the id of a method"),
    ):
        assert check(page, file, **inputs) == [None]
        expect(page.get_by_role("status").first).to_contain_text(advice)
        expect(page.locator("img")).to_have_count(0)


def test_the_keyboard_chooses_and_removes_files(page: Page, receipts: Path) -> None:
    # Playwright starts to intercept the dialog some time after the first listener, and a key press can come sooner.
    page.on("filechooser", lambda _: None)
    assert check(page, receipts / "forged.zkp") == ["failed"]
    page.get_by_role("button", name="Choose a folder").press("Tab")
    page.keyboard.press("Enter")
    assert verdicts(page) == []
    with page.expect_file_chooser() as chooser:
        page.keyboard.press("Enter")
    chooser.value.set_files(receipts / "loans.zkp")
    assert verdicts(page) == ["unconfirmed"]


def test_a_dropped_folder_replaces_the_result(page: Page, receipts: Path, tmp_path: Path) -> None:
    (tmp_path / "sent/below").mkdir(parents=True)
    shutil.copy(receipts / "loans.zkp", tmp_path / "sent/below")
    check(page, receipts / "forged.zkp")
    session = page.context.new_cdp_session(page)
    data = {"items": [], "files": [str(tmp_path / "sent")], "dragOperationsMask": 1}
    for kind in ("dragEnter", "dragOver", "drop"):
        session.send("Input.dispatchDragEvent", {"type": kind, "x": 20, "y": 20, "data": data})
    expect(page.locator("#received .chosen span")).to_have_text(["sent/"], timeout=30_000)
    assert verdicts(page) == ["unconfirmed"]


def test_a_receipt_is_saved_as_a_page(page_file: Path, receipts: Path, tmp_path: Path) -> None:
    project = zkp.Project(tmp_path / "p")
    receipt = project.commit(LOANS, "loans").receipt
    project.close()
    html = receipt.save(tmp_path / "loans.html").read_text("utf-8")
    assert f'data-receipt="loans.zkp">{base64.b64encode(receipt.to_bytes()).decode()}<' in html
    assert len(html) > page_file.stat().st_size


def test_it_is_the_same_file_for_everybody(page_file: Path, tmp_path: Path) -> None:
    again, _ = write_page(tmp_path / "again")
    assert again.name == "again.html"
    assert again.read_bytes() == page_file.read_bytes()
