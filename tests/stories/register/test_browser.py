"""A reader with only Chromium and an agreement id."""

import pytest

from tests.stories.methods.shown.notebooks import staff
from tests.stories.register.conftest import REASON, TOKEN
from tests.stories.register.public_pages_helpers import WRITTEN, file_result_of
from tests.stories.results.conftest import repack
from tests.views.page.reader import PATIENCE, check, verdicts

pytestmark = pytest.mark.slow("page")


@pytest.fixture
def page(browser, server):
    """A tab that must contact only the register, and log no error such as a violation of its policy."""
    requests = []
    errors = []
    with browser.new_page(http_credentials={"username": "reader", "password": TOKEN}) as tab:
        tab.set_default_timeout(PATIENCE)
        tab.on("request", lambda request: requests.append(request.url))
        tab.on("pageerror", lambda error: errors.append(str(error)))
        tab.on("console", lambda message: errors.append(message.text))
        yield tab
    assert [url for url in requests if not url.startswith((server.url, "blob:"))] == []
    assert errors == []


def test_from_the_first_page_to_a_verdict(job, server, page, tmp_path):
    page.goto(server.url)
    page.get_by_role("link", name="Acme Ltd").click()
    page.get_by_role("link", name="Check this result in your browser").click()
    assert verdicts(page) == ["unconfirmed"]
    page.keyboard.insert_text(job.id)
    assert verdicts(page) == ["confirmed"]
    assert page.text_content(".zkp-banner summary") == "✓ Confirmed. · corrected data"
    page.click(".zkp-banner summary")
    assert "The data are a correction" in page.inner_text(".zkp-banner")

    # This file carries a history from before the correction.
    assert check(page, tmp_path / "job/first.result", method_id=job.id) == ["unconfirmed"]
    assert "the custodian corrected the data" in page.inner_text(".zkp-banner")
    assert REASON in page.inner_text(".zkp-banner")

    doctored = repack(tmp_path / "job/second.result", {"files/total.csv": b"sex,pay\nF,1\nM,1\n"})
    assert check(page, doctored, method_id=job.id) == ["failed"]


def test_a_saved_copy_works_offline(job, server, browser, tmp_path):
    saved = tmp_path / "saved.html"
    saved.write_bytes(server.anyone.get("/register/check").content)
    with browser.new_page(offline=True) as tab:
        tab.set_default_timeout(PATIENCE)
        tab.goto(saved.as_uri())
        assert check(tab, tmp_path / "job/second.result", method_id=job.id) == ["confirmed"]


def test_a_link_carries_the_id_in_a_private_register(job, server, page, request):
    server.client.put("/api/v1/register", json={"public": False})
    request.addfinalizer(lambda: server.client.put("/api/v1/register", json={"public": True}))
    page.goto(f"{server.url}/namespaces/default")
    page.get_by_role("searchbox").fill(job.id)
    page.keyboard.press("Enter")
    page.get_by_role("link", name="Check this result in your browser").click()
    assert verdicts(page) == ["confirmed"]
    assert page.inner_text(".zkp-banner").startswith("✓ Confirmed.")
    assert "as reliable as the link's sender" in page.text_content(".zkp-banner")


def test_the_check_shows_the_public_no_unaccepted_figure(job, server, browser):
    real = staff(42, seed=3)
    method = file_result_of(job, server, WRITTEN, real).method
    # Without any credentials, the browser would wait at its prompt.
    with browser.new_page(http_credentials={"username": "anyone", "password": "wrong"}) as tab:
        tab.set_default_timeout(PATIENCE)
        tab.goto(f"{server.url}/register/check#result={method.reference}/latest.result")
        assert "needs a token" in tab.inner_text(".zkp-banner")
