"""Where a story goes: to the site that its author names, and nowhere else."""

from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.parties.conftest import party
from tests.signing.conftest import without_page
from tests.sites.conftest import files_of, written
from zkp_nb.errors import LedgerError, MethodError
from zkp_nb.parties.publication.editions import EditionRequest
from zkp_nb.parties.publication.preparing import prepare
from zkp_nb.parties.publication.publishing import publish
from zkp_nb.parties.sites.choice import Site, SiteRequest, chosen_site

SITE = Path("host/news")


def test_the_choice_is_remembered_for_one_notebook(story):
    project = Path("author project").absolute()
    assert chosen_site(SiteRequest(), Path("pay.ipynb"), project).folder == SITE.resolve()
    assert chosen_site(SiteRequest(), Path("other.ipynb"), project) is None
    assert chosen_site(SiteRequest(is_declined=True), Path("pay.ipynb"), project) is None
    assert chosen_site(SiteRequest(SITE), Path("other.ipynb"), project).address == story.address
    with pytest.raises(MethodError, match="--url"):
        chosen_site(SiteRequest(Path("new")), Path("pay.ipynb"), project)


def test_a_folder_that_is_private_or_anothers_is_refused_before_any_proof(story):
    before = files_of(Path("host"))
    with party("author"):
        publication = prepare(Path("pay.ipynb"))
        assert "That address is permanent" in " ".join(publication.lines())

        def publish_to(folder, address="https://example.org"):
            return publish(publication.in_site(Site(Path(folder).absolute(), address, publication.project)))

        with pytest.raises(MethodError, match="becomes public"):
            publish_to(".")
        with pytest.raises(MethodError, match="becomes public"):
            publish_to("author")
        with pytest.raises(LedgerError, match="address is permanent"):
            publish_to(SITE)
        Path("shop/register").mkdir(parents=True)
        Path("shop/register/index.html").write_text("Sign up")
        with pytest.raises(LedgerError, match="holds other files"):
            publish_to("shop")
    assert files_of(Path("host")) == before


@pytest.mark.slow("methods")
def test_without_a_site_an_edition_says_what_it_replaces(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with party("author"), without_page():
        first = zkp.publish_notebook(written(40), setup="draft")
        second = zkp.publish_notebook(
            written(50), setup="draft", edition="The limit is 50", accept_warnings=True
        )
        for_site = prepare(Path("pay.ipynb"), site=SiteRequest(Path("site"), "https://example.org"))
        with pytest.raises(MethodError, match="only a file"):
            publish(for_site, edition=EditionRequest("Moved"))
        with pytest.raises(MethodError, match="in no register"):
            zkp.withdraw_story("pay.result", "Wrong")
    (replaced,) = second.method.replaces
    assert (replaced.reference, replaced.reason) == (first.method.reference, "The limit is 50")
    assert "This is edition 2" in zkp.check_result(second.result, second.id).summary
