"""The page in a real browser, opened from a disk as whoever gets it does."""

from __future__ import annotations

import base64
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING

import pandas as pd
import pytest
from playwright.sync_api import expect

import zkp_nb as zkp
from tests.methods.conftest import Analyst, staff_table
from tests.notebook.conftest import notebook as notebook
from tests.statements.plans import large
from zkp_nb.notebook.page.writing import write_page

if TYPE_CHECKING:
    from playwright.sync_api import Browser, Page

PATIENCE = 240_000
"""Milliseconds for Python to start in a browser on a machine that does other things, too."""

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


@pytest.fixture(scope="module")
def page(browser: Browser, page_file: Path) -> Iterator[Page]:
    """The page when it is ready; it asks nobody for anything."""
    opened = browser.new_page()
    asked: list[str] = []
    wrong: list[str] = []
    opened.on("request", lambda request: asked.append(request.url))
    opened.on("pageerror", lambda error: wrong.append(str(error)))
    opened.on("console", lambda said: wrong.append(said.text))
    opened.goto(page_file.as_uri(), timeout=PATIENCE)
    opened.locator("body[data-ready=true]").wait_for(state="attached", timeout=PATIENCE)
    yield opened
    assert [each for each in asked if not each.startswith(("file:", "blob:"))] == []
    assert wrong == []
    opened.close()


def _drop(page: Page, *files: Path) -> None:
    page.set_input_files("#files", files)


def test_receipts_are_checked_and_linked(page: Page, receipts: Path) -> None:
    _drop(page, *(receipts / f"{name}.zkp" for name in ("loans", "adults", "mean", "forged")))
    said = {
        "loans": ("committed", "loans is committed: 40 rows, 2 columns."),
        "adults": ("proven", "adults is exactly the rows of loans with age >= 18, in any order."),
        "mean": ("proven", "Mean of income in adults"),
        "forged": ("refused", ""),
    }
    for name, (status, sentence) in said.items():
        section = page.locator("section", has=page.get_by_role("heading", name=f"{name}.zkp"))
        expect(section.locator(f".zkp-{status}")).to_be_visible(timeout=PATIENCE)
        expect(section.locator(".zkp-line")).to_contain_text(sentence)
    expect(page.locator("section", has_text="mean.zkp").locator(".zkp-tile").first).to_contain_text("1,024.5")
    adults = page.locator("section", has_text="adults.zkp")
    expect(adults.get_by_text("its maker could forge")).to_be_visible()

    together = page.locator("#together")
    expect(together.get_by_text("adults came from loans")).to_be_visible(timeout=PATIENCE)
    together.locator(".zkp-node", has_text="adults").click()
    expect(together.get_by_role("region")).to_contain_text("with age >= 18")


def test_published_values_are_shown_as_text(browser: Browser, page_file: Path, notebook) -> None:
    staff = staff_table(40, ["<b>F", "M"])
    receipt = Analyst(notebook).publish("out = staff.groupby('sex').pay.agg(['count'])", staff=staff)
    with browser.new_page() as opened:
        opened.goto(receipt.save("out.html").resolve().as_uri(), timeout=PATIENCE)
        cells = opened.locator("table").first.locator("th, td")
        expect(cells).to_have_text(["sex", "count", "<b>F", "20", "M", "20"], timeout=PATIENCE)
        expect(opened.get_by_text("No custodian's signature")).to_be_visible()


def test_large_plans_and_their_conditions_are_checked(page: Page, tmp_path: Path) -> None:
    project = zkp.Project(tmp_path / "p")
    plans = {"wide": large.wide(100, least=-77), "deep": large.deep(200), "nested": large.nested(200)}
    files = [large.prove(project, plan).save(tmp_path / f"{name}.zkp") for name, plan in plans.items()]
    project.close()
    (tmp_path / "edited.zkp").write_bytes(files[0].read_bytes().replace(b'"-77"', b'"77"'))
    _drop(page, *files, tmp_path / "edited.zkp")
    for name, status in (dict.fromkeys(plans, "proven") | {"edited": "refused"}).items():
        section = page.locator("section", has=page.get_by_role("heading", name=f"{name}.zkp"))
        expect(section.locator(f".zkp-{status}")).to_be_visible(timeout=PATIENCE)


def test_whoever_knows_the_log_is_told_of_others(page: Page, receipts: Path) -> None:
    _drop(page, receipts / "loans.zkp", receipts / "adults.zkp")  # a single one has no folded details
    section = page.locator("section", has=page.get_by_role("heading", name="adults.zkp"))
    _ask_whom(page)
    key = page.get_by_label("Each receipt stands in a log.")
    key.fill((receipts / "key.txt").read_text())
    key.press("Enter")
    known = section.get_by_text(", a log you know.")
    expect(known).to_be_attached(timeout=PATIENCE)
    section.get_by_text("Details").click()
    expect(known).to_be_visible()
    other = zkp.Project(receipts / "other")
    key.fill(other.ledger.key)
    key.press("Enter")
    expect(section.locator(".zkp-refused")).to_be_visible(timeout=PATIENCE)
    other.close()


def test_a_report_is_taken_apart(page: Page, tmp_path: Path) -> None:
    project = zkp.Project(tmp_path / "p")
    claim = zkp.query("SELECT COUNT(*) AS n FROM loans WHERE age > 18")
    count = project.prove(pd.DataFrame({"n": [29]}), [claim], parents=project.commit(LOANS, "loans"))
    project.close()
    released = Path(__file__).parents[1] / "compatibility" / "v1" / "receipts"
    given = [released / "confusion.zkp", count.save(tmp_path / "count.zkp")]
    _ask_whom(page)
    page.get_by_label("Each receipt stands in a log.").fill("")
    _drop(page, zkp.report(given, tmp_path / "report.html").path)
    expect(page.locator("section", has_text="confusion.zkp")).to_contain_text("84.25%", timeout=PATIENCE)
    query = page.locator("section", has_text="count.zkp").locator(".zkp-sentence")
    expect(query).to_contain_text("SELECT", timeout=PATIENCE)


def test_a_table_is_no_receipt(page: Page, tmp_path: Path) -> None:
    table = tmp_path / "table.parquet"
    table.write_bytes(bytes(2**24))
    _drop(page, table)
    section = page.locator("section", has=page.get_by_role("heading", name="table.parquet"))
    expect(section.locator(".zkp-refused")).to_be_visible(timeout=PATIENCE)
    expect(section.locator(".zkp-line")).to_contain_text("The receipt is longer than")


def _ask_whom(page: Page) -> None:
    """Opens the part about whom one knows; another test may have done so, as the page is theirs, too."""
    page.locator("details", has_text="Whom do you know?").evaluate("part => part.open = true")


def test_a_contribution_has_an_id(page: Page) -> None:
    _ask_whom(page)
    contribution = page.get_by_label("Proofs rest on a setup")
    contribution.fill("5b1c")
    contribution.press("Enter")
    page.locator("#contribution:invalid").wait_for(timeout=PATIENCE)
    assert "It has 64 hexadecimal digits" in contribution.evaluate("input => input.validationMessage")


def test_receipts_in_the_page_are_checked_when_it_is_opened(
    browser: Browser, receipts: Path, tmp_path: Path
) -> None:
    named = [(each, (receipts / each).read_bytes()) for each in ("loans.zkp", "adults.zkp", "forged.zkp")]
    written, _ = write_page(tmp_path / "report.html", named)
    opened = browser.new_page()
    opened.goto(written.as_uri(), timeout=PATIENCE)
    for name, status in (("loans", "committed"), ("adults", "proven"), ("forged", "refused")):
        section = opened.locator("section", has=opened.get_by_role("heading", name=f"{name}.zkp"))
        expect(section.locator(f".zkp-{status}")).to_be_visible(timeout=PATIENCE)
    expect(opened.get_by_text("adults came from loans")).to_be_visible(timeout=PATIENCE)
    with opened.expect_download() as saved:
        opened.get_by_role("link", name="Save adults.zkp").click()
    assert saved.value.path().read_bytes() == (receipts / "adults.zkp").read_bytes()
    opened.close()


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
