"""What readers get from an author who also holds the data."""

import re
from pathlib import Path

import nbformat
import pytest

import zkp_nb as zkp
from tests.stories.results.conftest import finished_job as finished_job
from zkp_nb import cli
from zkp_nb.views.frontpage import verdict_banner
from zkp_nb.views.markup import element, to_html
from zkp_nb.views.page import first_view
from zkp_nb.views.page.result_page import write_result_page

VOUCHES = "The author vouches for the data"


def views_of(result, server, capsys):
    """The terminal's text, and the HTML of the notebook, the report and the register."""
    capsys.readouterr()
    options = ["--method", result.id, "--notebook", "out.ipynb", "--report", "out.html", "--allow", "draft"]
    assert cli.run(["check", str(result.path), *options]) == 0
    header, _, chart = nbformat.read("out.ipynb", 4).cells
    notebook = header.source + chart.outputs[0].data["text/html"]
    return (
        capsys.readouterr().out,
        notebook,
        Path("out.html").read_text("utf-8"),
        server.anyone.get(result.method.page).text,
    )


@pytest.mark.slow("methods")
def test_every_banner_says_that_the_author_vouches(published, server, capsys):
    terminal, *pages = views_of(published, server, capsys)
    assert f"Confirmed. {VOUCHES}" in terminal
    assert "could run text in `total` as a formula" in terminal
    for html in pages:
        assert re.search(f'zkp-banner-vouched"[^>]*><details[^>]*><summary[^>]*><b>◐ [^<]*{VOUCHES}', html)
        assert 'class="zkp-is-confirmed"' not in html
    assert zkp.check_result("out.html", published.id).status == "confirmed"


@pytest.mark.slow("methods")
def test_an_independent_custodian_is_named_in_a_green_banner(finished_job):
    audit = zkp.check_result(finished_job.folder / "total.result", finished_job.agreement.id)
    html = to_html(verdict_banner(audit))
    assert re.search("zkp-banner-confirmed.*the word of <code>payroll@example.org", html)
    assert VOUCHES not in html + audit.summary


@pytest.mark.slow("methods")
def test_with_the_authors_own_setup_it_is_a_draft(published, server, capsys):
    *own_views, register = views_of(published.publish("draft", author_vouches=True), server, capsys)
    for text in (*own_views, register):
        assert "Draft. The proofs are valid, but the author could have forged them." in text
        assert not re.search("✓ (Confirmed|Proven)", text)
    for text in own_views:
        words = re.sub("<style>.*?</style>|<[^>]*>", "", text)
        assert re.findall("(?i).{,40}(?:custodian|handover|handed over|agreement).{,40}", words) == []


@pytest.mark.slow("page")
def test_a_page_confirms_nothing_before_its_check(published, finished_job):
    html = write_result_page(Path("page.html"), published.path, published.id).read_text("utf-8")
    assert re.findall("<mark[^>]*>([^<]*)", html) == ["… Not yet checked"]
    with pytest.raises(zkp.ZkpError, match="not of the agreement"):
        write_result_page(Path("other.html"), published.path, finished_job.agreement.id)


@pytest.mark.slow("page")
def test_the_served_page_is_compressed_and_can_be_kept(server):
    page = server.anyone.get("/register/check")
    assert page.num_bytes_downloaded < 0.8 * len(page.content)
    plain = server.anyone.get("/register/check", headers={"Accept-Encoding": "gzip;q=0"})
    assert plain.num_bytes_downloaded == len(page.content)
    assert (
        server.anyone.get("/register/check", headers={"If-None-Match": page.headers["ETag"]}).status_code
        == 304
    )


@pytest.mark.slow("page")
def test_a_browser_gets_the_story_without_the_verifier(published, server):
    address = f"/register/check?result={published.method.reference}/latest.result"
    page = server.anyone.get(address)
    assert page.num_bytes_downloaded < 100_000
    assert "<h1>Pay by sex</h1>" in page.text
    assert re.findall("<mark[^>]*>([^<]*)", page.text) == ["… Not yet checked"]
    for part in re.findall('data-address="([^"]*)"', page.text):
        assert "immutable" in server.anyone.get(f"/register/{part}").headers["Cache-Control"]
    assert server.anyone.get("/register/check/0.part").status_code == 404

    server.client.put("/api/v1/register", json={"public": False})
    try:
        assert "Pay by sex" not in server.anyone.get(address).text
    finally:
        server.client.put("/api/v1/register", json={"public": True})


@pytest.mark.slow("methods")
def test_a_first_view_leaves_out_the_pictures_that_exceed_its_room(published, monkeypatch):
    pictures = [element("img", src="p" * size, alt="map", class_="zkp-own-picture") for size in (60, 60, 30)]
    monkeypatch.setattr(first_view, "story_view", lambda _: element("div", pictures))
    view = first_view.first_view(zkp.check_result(published.path), picture_bytes=100)
    assert [len(source) for source in re.findall('src="(p*)"', view.html)] == [60, 30]
    assert view.html.count('alt="map"') == 3
