"""An author asks, an editor signs, the author publishes, and a reader confirms the editor by their domain."""

import shutil
from contextlib import chdir

import pytest
from playwright.sync_api import expect

import zkp_nb as zkp
from tests.extension.conftest import PYTHON, TOKEN, started_jupyter
from tests.extension.test_graph_panel import opened, written
from tests.extension.test_story import link_in, open_dialog, open_file, shoot
from tests.methods.marks.authoring import READ, staff_table
from tests.page.reader import PATIENCE, verdicts
from tests.parties.conftest import party
from tests.signing.conftest import STATEMENT
from tests.signing.site import serving_site

CELLS = (READ, "staff.groupby('sex').pay.sum()", "print('People over 40:', len(staff[staff.age > 40]))")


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


def sign_in_lab(browser, jupyter, domain):
    """It takes a double click, a sentence and a click."""
    with browser.new_page(viewport={"width": 1280, "height": 860}) as tab:
        tab.set_default_timeout(PATIENCE)
        tab.goto(f"{jupyter.url}/lab/tree/inbox?token={TOKEN}")
        tab.locator(".jp-DirListing-itemText", has_text="pay.request").dblclick()
        viewer = tab.locator(".zkp-question")
        expect(viewer.get_by_label("What did you do?")).to_be_focused(timeout=PATIENCE)
        expect(viewer).to_contain_text("staff has 80 rows and 6 columns.")
        tab.keyboard.insert_text(STATEMENT)
        tab.keyboard.press("Tab")
        tab.keyboard.insert_text(domain)
        shoot(tab, "request")
        viewer.get_by_role("button", name="Sign", exact=True).click()
        expect(viewer).to_contain_text("It is signed", timeout=PATIENCE)
        shoot(tab, "signed")


def test_a_reader_confirms_the_signer_by_their_domain(
    page, browser, jupyter, editors_jupyter, dark, tmp_path
):
    staff_table().to_csv(jupyter.folder / "staff.csv", index=False)
    opened(page, jupyter, written(jupyter.folder / "pay.ipynb", CELLS))
    dialog = open_dialog(page)
    dialog.get_by_label("Your public name").fill("Valley Post")
    dialog.get_by_role("button", name="Ask a signer…").click()
    shoot(page, "ask")
    dialog.get_by_role("button", name="Write the request").click()
    expect(dialog).to_contain_text("Nothing was published", timeout=PATIENCE)
    shoot(page, "asked")
    dialog.get_by_role("button", name="Close").click()

    inbox = editors_jupyter.folder / "inbox"
    inbox.mkdir()
    shutil.copy(jupyter.folder / "pay.request", inbox)
    for module in ("ipykernel_launcher", "types", "pandas"):  # They came with the request, and must not run.
        (inbox / f"{module}.py").write_text(f"open({str(tmp_path / 'author ran')!r}, 'w')")
    with serving_site(tmp_path / "site") as site:
        sign_in_lab(browser, editors_jupyter, site.domain)
        assert not (tmp_path / "author ran").exists()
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
        shoot(page, "signed-dialog")
        dialog.get_by_role("button", name="Publish", exact=True).click()
        link_in(dialog)
        shoot(page, "signed-published")

        with browser.new_page(viewport={"width": 900, "height": 700}, ignore_https_errors=True) as reader:
            reader.set_default_timeout(PATIENCE)
            reader.goto((jupyter.folder / "pay.result.html").as_uri())
            banner = reader.locator("#verdict .zkp-banner")
            verdicts(reader)
            expect(banner).to_contain_text("Draft.")
            assert site.requests == []
            shoot(reader, "signer-unknown")
            reader.get_by_role("button", name=f"Ask {site.domain}").click()
            expect(banner).to_contain_text(
                f"{site.domain} signed the data behind both results", timeout=PATIENCE
            )
            expect(banner).not_to_contain_text("Draft")
            expect(reader.locator(".zkp-signatures q")).to_have_text(STATEMENT)
            expect(reader.locator("#verdict")).not_to_contain_text("nobody else vouches")
            shoot(reader, "signer-confirmed")
            reader.emulate_media(color_scheme="dark")
            shoot(reader, "signer-confirmed-dark")
