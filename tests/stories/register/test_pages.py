"""The register's pages, as a browser without JavaScript gets them."""

import re
from html import unescape

import pytest

from tests.server.conftest import bearer, token
from tests.stories.register.conftest import TOKEN, running_node
from tests.stories.register.events import CUSTODIAN, file_agreement, handover, post_events
from zkp_nb.cli import run
from zkp_nb.formats.register import WithdrawalEvent
from zkp_nb.server.register import list_page


def organisations(response):
    return re.findall(r'<th scope="row"><a href="\w{40}">([^<]*)', response.text)


def test_a_namespace_is_private_until_it_is_opened(tmp_path, monkeypatch):
    monkeypatch.setenv("ZKP_LEDGER_SERVER__DATA_FOLDER", str(tmp_path))
    assert run(["namespaces", "create", "pay"]) == 0
    team = token(roles={"pay": ["reader", "submitter"]})
    with running_node(tmp_path) as server:
        server.client.headers.update(bearer(team))
        reference = file_agreement(server.client).reference
        paths = ["", reference, f"{reference}/history", f"{reference}/method"]

        def statuses(name="pay", **options):
            return {
                server.anyone.get(f"/namespaces/{name}/register/{path}", **options).status_code
                for path in paths
            }

        assert statuses() == statuses("unknown") == statuses(auth=("", TOKEN)) == {401}
        assert statuses(headers=bearer(TOKEN)) == statuses("unknown", headers=bearer(TOKEN)) == {403}
        assert statuses(auth=("", team)) == {200}
        assert server.anyone.get("/api/v1/register", auth=("", team)).status_code == 401
        assert run(["namespaces", "open", "pay"]) == 0
        assert statuses() == statuses(headers=bearer("expired")) == {200}
        assert organisations(server.anyone.get("/namespaces/pay")) == ["Acme"]
        assert server.anyone.get("/").headers["WWW-Authenticate"].startswith("Basic")
        assert server.anyone.get("/namespaces/pay/api/v1/entries").status_code == 401
        assert run(["namespaces", "close", "pay"]) == 0
        assert statuses() == {401}
        assert run(["namespaces", "open", "unknown"]) == 1


def test_the_list_is_sorted_searched_and_paged(server, monkeypatch):
    monkeypatch.setattr(list_page, "PAGE_ROWS", 2)
    for name in "Zenith", "émile", "Ember", "Delta", "Emu":
        file_agreement(server.client, name, "2030")
    page = server.anyone.get("/register/?period=2030&reported=no")
    assert "0 of 5 reported" in page.text
    names = organisations(page)
    while following := re.search(r'href="([^"]*)" rel="next"', page.text):
        page = server.anyone.get(page.url.join(unescape(following[1])))
        names += organisations(page)
    assert names == ["Delta", "Ember", "émile", "Emu", "Zenith"]
    assert organisations(server.anyone.get("/register/?q=EMI&utm_source=mail")) == ["émile"]
    for query in "q=%25", "q='%20OR%201=1--", "period=2030&reported=yes":
        assert "No agreement matches" in server.anyone.get(f"/register/?{query}").text


def test_an_id_finds_its_page_and_no_page_supplies_one(server):
    method = file_agreement(server.client, "Twin")
    rival = file_agreement(server.client, "TWIN")
    page = server.anyone.get("/register/", params={"q": method.agreement_id.upper()})
    assert page.url.path == f"/register/{method.reference}"
    assert rival.reference in page.text
    for path in "", method.reference:
        text = server.anyone.get(f"/register/{path}").text
        assert "agreed-" not in text
        assert method.id not in text
    for wrong in method.agreement_id[:-1] + "0", method.with_new_nonce().agreement_id:
        assert "typing error" in server.anyone.get("/register/", params={"q": wrong}).text


def test_stored_text_stays_text(server):
    markup = '"></title><script>alert(1)</script>'
    method = file_agreement(server.client, markup, markup, (markup,), markup)
    event = handover(method, source=markup)
    withdrawal = WithdrawalEvent.sign(CUSTODIAN, event.statement, markup)
    post_events(server.client, method, event, withdrawal).raise_for_status()
    for path in "", method.reference:
        page = server.anyone.get(f"/register/{path}", params={"q": markup, "period": markup, "id": markup})
        assert "Withdrawn" in page.text
        assert "<script" not in page.text
        assert page.headers["Content-Security-Policy"].startswith("default-src 'none'; style-src 'sha256-")


@pytest.mark.parametrize("path", ["nothing", "0" * 40, "0" * 40 + "/1.result", "?period=%00"])
def test_a_wrong_address_gets_a_page(server, path):
    page = server.anyone.get(f"/register/{path}")
    assert page.status_code == 404
    assert "<h1>There is nothing at this address" in page.text
