"""A story's own page, and the verifier page with a story, as a reader uses them."""

import re
from pathlib import Path
from types import SimpleNamespace

import pytest
from playwright.sync_api import expect

import zkp_nb as zkp
from tests.signing.conftest import STATEMENT
from tests.signing.site import serving_site
from tests.stories.methods.marks.authoring import READ, run_notebook
from tests.stories.results.conftest import party
from tests.stories.sites.conftest import hosting
from tests.views.page.reader import PATIENCE, check, is_valid_draft, verdicts
from zkp_nb.stories.publication.request import read_request
from zkp_nb.stories.publication.requesting import write_request

SENTENCE = "Markdown(f'# Pay\\n\\n**Older** staff _earn_ **{{staff[staff.age >= {}].pay.sum():,}}** in all.')"
REASON = "The age limit was wrong"


def published(age, edition=None, **options):
    """The fourth cell is left out."""
    cells = [
        f"{READ}\nfrom IPython.display import Markdown",
        "staff.groupby('sex').size()",
        SENTENCE.format(age),
    ]
    notebook = run_notebook(Path.cwd(), [*cells, "staff.age.mean()"])
    request = read_request({"without": "cell_4", "edition": edition, **options})
    publication = request.prepare(notebook, None, can_ask=False)
    return publication, request.publish(publication, None)


@pytest.fixture(scope="module")
def story(tmp_path_factory):
    """Its second edition is a correction, and its third only adds a signature."""
    desk = tmp_path_factory.mktemp("desk")
    with (
        hosting(desk / "host") as host,
        serving_site(desk / "signer") as signer,
        pytest.MonkeyPatch.context() as patched,
    ):
        patched.chdir(desk)
        patched.setenv("ZKP_NB_CACHE", str(desk / "cache"))
        with party("editor"):
            signer.key = zkp.create_key("editor@example.org")
        with party("author"):
            _, first = published(40, site="host/news", url=f"{host}/news", setup="draft", by="Valley Post")
            publication, second = published(50, REASON, setup="draft")
            with party("reader"):
                correction = zkp.check_result(second.result, second.id)
            request = write_request(publication)
            with party("editor"):
                reply = zkp.sign_request(request, STATEMENT, domain=signer.domain)
                zkp.write_signer_list(signer.root)
            zkp.adopt_signatures(reply)
            _, signed = published(50, "An editor has signed the data")
        patched.undo()
        yield SimpleNamespace(
            link=first.link, correction=correction, page=desk / signed.page, id=signed.id, signer=signer
        )


@pytest.fixture(scope="module")
def linked(browser, story):
    """The story at its link, to which the reader has added the place of its second result."""
    with browser.new_page(viewport={"width": 900, "height": 400}, ignore_https_errors=True) as tab:
        tab.set_default_timeout(PATIENCE)
        tab.goto(f"{story.link}#result-2")
        tab.locator("#check-now").wait_for()
        tab.first_text = tab.inner_text("main")
        tab.first_scroll = tab.evaluate("scrollY")
        tab.verdicts = verdicts(tab)
        yield tab


def test_a_link_to_a_result_leads_there_and_keeps_its_id(linked):
    assert linked.first_scroll > 0
    assert linked.verdicts == ["confirmed"]
    expect(linked.locator("#differs")).to_have_count(0)


def test_a_correction_stands_above_the_figures_before_and_after_the_check(linked):
    notice = "Edition 3. The author has changed this story, and says: An editor has signed the data"
    for text in (linked.first_text, linked.inner_text("main")):
        assert text.index(notice) < text.index("Result 1")


def test_an_edition_that_only_adds_a_signature_has_no_new_data(linked):
    assert "edition 3: same steps, newly signed data" in linked.inner_text("#verdict .zkp-banner")


def test_what_changed_has_no_markdown(story):
    (moved,) = (sentence for sentence in story.correction.changes.sentences() if "moved" in sentence)
    assert "`Older staff earn` from" in moved


def test_a_result_that_was_left_out_is_not_called_unproven(linked):
    text = linked.text_content("#verdict .zkp-story")
    assert "– Left out The author chose not to publish this result." in text
    assert "not proven" not in text.lower()


def test_the_field_for_the_signer_takes_a_domain_and_the_warning_stays(browser, story, tmp_path):
    edited = tmp_path / "edited.html"
    edited.write_text(story.page.read_text("utf-8").replace("</strong> staff", "</strong> women", 1), "utf-8")
    story.signer.requests.clear()
    with browser.new_page(ignore_https_errors=True) as tab:
        tab.set_default_timeout(PATIENCE)
        tab.goto(edited.as_uri())
        assert is_valid_draft(tab)
        expect(tab.locator("#differs")).to_be_visible()
        tab.get_by_role("button", name="Enter the signer's key or domain").click()
        tab.keyboard.insert_text(story.signer.domain)
        assert is_valid_draft(tab)
        assert story.signer.requests == []
        tab.screenshot(path=tmp_path / "domain.png")

        tab.keyboard.press("Enter")
        assert verdicts(tab) == ["confirmed"]
        assert STATEMENT in tab.inner_text("#verdict")
        expect(tab.locator("#differs")).to_contain_text("differs from the result")

        tab.fill("#signer", story.signer.key)
        assert verdicts(tab) == ["confirmed"]
        expect(tab.locator("#differs")).to_contain_text("differs from the result")


def test_the_verifier_page_checks_the_result_in_a_storys_page_with_a_saved_list(page, story, tmp_path):
    expect(page.get_by_label(re.compile("Key or web domain"))).to_be_visible()
    assert check(page, story.page, method_id=story.id, signer=story.signer.domain) == ["unconfirmed"]
    assert "The verdict is on the result inside pay.result.html" in page.inner_text("#verdict")
    expect(page.locator("#differs")).to_have_count(0)
    address = f"https://{story.signer.domain}/.well-known/zkp-signers.json"
    expect(page.get_by_role("link", name=f"the list of {story.signer.domain}")).to_have_attribute(
        "href", address
    )
    page.screenshot(path=tmp_path / "list.png")
    page.set_input_files("#signer-list", story.signer.root / ".well-known/zkp-signers.json")
    expect(page.locator("#verdict")).to_contain_text(STATEMENT, timeout=PATIENCE)
    assert f"{story.signer.domain} signed the data" in page.inner_text("#verdict .zkp-banner")


def test_the_verifier_page_says_that_a_storys_page_was_edited(page, story, tmp_path):
    assert check(page, story.page) == ["unconfirmed"]
    expect(page.locator("#differs")).to_have_count(0)
    edited = tmp_path / "edited.html"
    edited.write_text(story.page.read_text("utf-8").replace("</strong> staff", "</strong> women", 1), "utf-8")
    assert check(page, edited, method_id=story.id, signer=story.signer.key) == ["confirmed"]
    expect(page.locator("#differs")).to_contain_text("shows another story than the result inside it")
    page.screenshot(path=tmp_path / "edited.png")
