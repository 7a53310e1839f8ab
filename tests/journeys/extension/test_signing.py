"""An author asks, an editor compares and signs, the author publishes, and a reader confirms the editor."""

import re
import shutil
import subprocess
from contextlib import chdir

import nbformat
import pandas as pd
import pytest
from playwright.sync_api import expect

import zkp_nb as zkp
from tests.journeys.extension.conftest import PYTHON, TOKEN, started_jupyter
from tests.journeys.extension.graph_panel_helpers import opened, written
from tests.journeys.extension.story_helpers import link_in, open_dialog, open_file, shoot
from tests.signing.conftest import STATEMENT
from tests.signing.site import serving_site
from tests.stories.methods.marks.authoring import READ, staff_table
from tests.stories.results.conftest import party
from tests.stories.sites.conftest import hosting
from tests.views.page.reader import PATIENCE, verdicts
from zkp_nb.views.page.result_page import write_result_page

STAFF = staff_table().assign(name=lambda staff: staff.name.mask(staff.index == 3, '="North"'))
CELLS = (
    f"{READ}\nfrom IPython.display import Markdown",
    "Markdown(f'The paper employs **{len(staff[staff.age > 40])}** people over 40.')",
    "staff.groupby('sex').pay.sum()",
)
WINDOW = {"width": 1280, "height": 1100}
PHONE = {"width": 375, "height": 667}


@pytest.fixture(scope="module")
def jupyter(tmp_path_factory):
    base = tmp_path_factory.mktemp("author")
    with pytest.MonkeyPatch.context() as patch:
        patch.delenv("ZKP_NB_SIGNING_KEY", raising=False)
        patch.setenv("ZKP_NB_DATA", str(base / "keys"))
        with started_jupyter(PYTHON, base) as started:
            yield started


@pytest.fixture
def editors_jupyter(tmp_path):
    with chdir(tmp_path), party("editor"), started_jupyter(PYTHON, tmp_path) as started:
        yield started


def open_request(tab, jupyter):
    tab.set_default_timeout(PATIENCE)
    tab.goto(f"{jupyter.url}/lab/tree/inbox?token={TOKEN}&reset")
    tab.locator(".jp-DirListing-itemText", has_text="pay.request").dblclick()
    viewer = tab.locator(".zkp-question")
    expect(viewer.get_by_label("What did you do?")).to_be_focused(timeout=PATIENCE)
    expect(viewer).to_contain_text("staff has 80 rows and 6 columns.")
    expect(viewer).to_contain_text("No comparison of staff with a file of yours was made.")
    return viewer


def compare(viewer, file):
    with viewer.page.expect_file_chooser() as chooser:
        viewer.get_by_role("button", name="Compare staff with your own file").click()
    chooser.value.set_files(file)


def find_the_change(browser, jupyter, workbook):
    with browser.new_page(viewport=WINDOW) as tab:
        viewer = open_request(tab, jupyter)
        compare(viewer, workbook)
        expect(viewer).to_contain_text("Add --sheet Staff or --sheet Former", timeout=PATIENCE)
        shoot(tab, "request-option")
        viewer.get_by_label("Add those that a message asks for").fill("--sheet Staff")
        viewer.get_by_role("button", name="Compare again").click()
        pay = STAFF.pay[7]
        expect(viewer).to_contain_text(
            f"pay is {pay} for you, and {pay + 1} in the request", timeout=PATIENCE
        )
        expect(viewer.get_by_role("button", name="Sign without a match")).to_be_visible()
        shoot(tab, "request-differs")


def sign_in_lab(browser, jupyter, workbook, domain):
    with browser.new_page(viewport=WINDOW, color_scheme="dark") as tab:
        viewer = open_request(tab, jupyter)
        tab.keyboard.insert_text(STATEMENT)
        tab.keyboard.press("Tab")
        tab.keyboard.insert_text(domain)
        compare(viewer, workbook)
        expect(viewer).to_contain_text("All 80 rows match", timeout=PATIENCE)
        viewer.get_by_role("button", name="Save the values of staff").click()
        expect(viewer).to_contain_text("Wrote staff.values.xlsx", timeout=PATIENCE)
        shoot(tab, "request")
        viewer.get_by_role("button", name="Sign", exact=True).dblclick(delay=60)
        expect(viewer).to_contain_text("It is signed", timeout=PATIENCE)
        shoot(tab, "signed")


def as_libreoffice_shows(workbook, folder):
    profile = f"-env:UserInstallation={(folder / 'office').as_uri()}"
    target = "csv:Text - txt - csv (StarCalc):44,34,76"
    subprocess.run(
        ["soffice", profile, "--headless", "--convert-to", target, "--outdir", folder, workbook], check=True
    )
    return pd.read_csv(folder / f"{workbook.stem}.csv", dtype=str)


def ask(page):
    dialog = open_dialog(page)
    dialog.get_by_label("Your public name").fill("Valley Post")
    dialog.get_by_role("button", name="Ask a signer…").click()
    shoot(page, "ask")
    dialog.get_by_role("button", name="Write the request").click()
    expect(dialog).to_contain_text("Nothing was published", timeout=PATIENCE)
    shoot(page, "asked")
    dialog.get_by_role("button", name="Close").click()


def confirm_with_one_click(browser, link, site):
    with browser.new_page(viewport=PHONE, ignore_https_errors=True) as reader:
        reader.set_default_timeout(PATIENCE)
        reader.goto(link)
        words = reader.inner_text("main").split()
        assert words[:3] == ["Who", "earns", "what"]
        assert len(reader.inner_text("#waiting").split()) <= 30
        assert site.domain in reader.inner_text("#waiting")
        assert reader.get_by_text("Pay at the paper").bounding_box()["y"] < PHONE["height"] - 50
        assert site.requests == []
        shoot(reader, "signer-unchecked")

        assert verdicts(reader) == ["confirmed"]
        banner = reader.locator("#verdict .zkp-banner")
        expect(banner).to_contain_text(f"{site.domain} signed the data behind both results")
        expect(banner).to_contain_text("The calculations are proven.")
        expect(reader.locator(".zkp-signatures q")).to_have_text(STATEMENT)
        assert not re.search("Draft|nobody else vouches|Disregard", reader.inner_text("main"))
        shoot(reader, "signer-confirmed")

        reader.get_by_role("button", name=f"Ask {site.domain}").click()
        assert verdicts(reader) == ["confirmed"]
        assert len(site.requests) == 2


def confirm_a_saved_page(browser, file, site):
    """It checks the proofs by itself, and contacts the signer's site only after a click."""
    with browser.new_page(viewport=PHONE, ignore_https_errors=True, color_scheme="dark") as reader:
        reader.set_default_timeout(PATIENCE)
        reader.goto(file.as_uri())
        banner = reader.locator("#verdict .zkp-banner")
        verdicts(reader)
        expect(banner).to_contain_text(f"These figures are proven if {site.domain} signed the data")
        assert len(site.requests) == 2
        shoot(reader, "signer-unknown")
        reader.get_by_role("button", name=f"Ask {site.domain}").click()
        expect(banner).to_contain_text("signed the data behind both results", timeout=PATIENCE)


def test_a_corrected_request_is_shown_and_a_refusal_makes_no_key(browser, editors_jupyter, tmp_path):
    inbox = editors_jupyter.folder / "inbox"
    inbox.mkdir()

    def send(rows):
        with chdir(tmp_path), party("author"):
            zkp.request_signature(STAFF.head(rows), tables="staff", out=inbox / "pay.request")

    send(80)
    with browser.new_page(viewport=WINDOW) as tab:
        viewer = open_request(tab, editors_jupyter)
        send(70)
        tab.locator(".jp-DirListing-itemText", has_text="pay.request").dblclick()
        expect(viewer).to_contain_text("staff has 70 rows", timeout=PATIENCE)

        def sign(domain, name):
            viewer.get_by_label("What did you do?").fill(STATEMENT)
            viewer.get_by_label("Your web domain").fill(domain)
            viewer.get_by_label("Your public name").fill(name)
            viewer.get_by_role("button", name="Sign", exact=True).click()

        sign("not a domain", "first@example.org")
        expect(viewer.locator(".zkp-publish-error")).to_contain_text("domain", timeout=PATIENCE)
        send(60)
        sign("", "first@example.org")
        expect(viewer).to_contain_text("pay.request was replaced", timeout=PATIENCE)
        expect(viewer).to_contain_text("staff has 60 rows")
        shoot(tab, "request-replaced")
        sign("", "second@example.org")
        expect(viewer).to_contain_text("your public key: second@example.org+", timeout=PATIENCE)


def test_an_editor_compares_and_a_reader_confirms_with_one_click(
    page, browser, jupyter, editors_jupyter, dark, tmp_path
):
    own = STAFF.iloc[:, ::-1]
    as_text = {"engine": "xlsxwriter", "engine_kwargs": {"options": {"strings_to_formulas": False}}}
    own.to_excel(tmp_path / "payroll.xlsx", index=False, **as_text)
    with pd.ExcelWriter(tmp_path / "two sheets.xlsx", **as_text) as writer:
        own.to_excel(writer, sheet_name="Staff", index=False)
        own.head(3).to_excel(writer, sheet_name="Former", index=False)
    planted = STAFF.copy()
    planted.loc[7, "pay"] += 1
    planted.to_csv(jupyter.folder / "staff.csv", index=False)
    path = written(jupyter.folder / "pay.ipynb", CELLS)
    notebook = nbformat.read(path, 4)
    notebook.cells.insert(0, nbformat.v4.new_markdown_cell("# Who earns what\nPay at the paper, by sex."))
    nbformat.write(notebook, path)
    opened(page, jupyter, path)
    ask(page)

    inbox = editors_jupyter.folder / "inbox"
    inbox.mkdir()
    shutil.copy(jupyter.folder / "pay.request", inbox)
    for module in ("ipykernel_launcher", "types", "pandas"):  # They came with the request, and must not run.
        (inbox / f"{module}.py").write_text(f"open({str(tmp_path / 'author ran')!r}, 'w')")
    find_the_change(browser, editors_jupyter, tmp_path / "two sheets.xlsx")

    STAFF.to_csv(jupyter.folder / "staff.csv", index=False)
    ask(page)
    shutil.copy(jupyter.folder / "pay.request", inbox)
    with serving_site(tmp_path / "site") as site, hosting(tmp_path / "host") as address:
        sign_in_lab(browser, editors_jupyter, tmp_path / "payroll.xlsx", site.domain)
        assert not (tmp_path / "author ran").exists()
        assert as_libreoffice_shows(inbox / "staff.values.xlsx", tmp_path).equals(STAFF.astype(str))
        zkp.write_signer_list(site.root)

        dark()
        shutil.copy(inbox / "pay.signed", jupyter.folder)
        open_file(page, "pay.signed")
        reply = page.locator(".zkp-question")
        use = reply.get_by_role("button", name="Use this signature")
        expect(reply).to_contain_text(STATEMENT, timeout=PATIENCE)
        shoot(page, "reply")
        use.click()
        expect(reply).to_contain_text("The signature is in your project", timeout=PATIENCE)
        open_file(page, "pay.ipynb")
        dialog = open_dialog(page)
        expect(dialog).to_contain_text(STATEMENT)
        dialog.get_by_label("Site folder").fill(str(tmp_path / "host"))
        dialog.get_by_label("Its permanent address").fill(address)
        dialog.get_by_role("button", name="Publish", exact=True).click()
        link_in(dialog)
        link = re.search(r"this link: (\S+)", dialog.inner_text())[1]
        dialog.get_by_role("button", name="Close").click()
        confirm_with_one_click(browser, link, site)
        saved = zkp.check_result(jupyter.folder / "pay.result", online=False).method.agreement_id
        confirm_a_saved_page(
            browser, write_result_page(tmp_path / "pay.html", jupyter.folder / "pay.result", saved), site
        )

    page.set_viewport_size({"width": 1366, "height": 680})
    dialog = open_dialog(page)
    withdraw, close = (
        dialog.get_by_role("button", name=name).bounding_box() for name in ("Withdraw…", "Close")
    )
    shoot(page, "low-dialog")
    assert withdraw["x"] + withdraw["width"] <= close["x"]
    assert dialog.locator(".zkp-publish-body").bounding_box()["height"] > 340
