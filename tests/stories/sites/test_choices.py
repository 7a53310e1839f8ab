"""Where a story goes: to the site that its author names, and nowhere else."""

import shutil
from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.signing.conftest import without_page
from tests.stories.methods.marks.authoring import READ, run_notebook
from tests.stories.results.conftest import party
from tests.stories.sites.conftest import STAFF, files_of, written
from zkp_nb.errors import LedgerError, MethodError
from zkp_nb.formats.methods.gaps import ABOUT_PEOPLE, LISTS_ROWS
from zkp_nb.stories.methods.marks.marking import mark_notebook
from zkp_nb.stories.publication.dialog import Dialog, Session
from zkp_nb.stories.publication.editions import EditionRequest, own_publications
from zkp_nb.stories.publication.preparing import prepare
from zkp_nb.stories.publication.publishing import publish
from zkp_nb.stories.sites.choice import Site, SiteRequest, chosen_site
from zkp_nb.util.connection import Connection

SITE = Path("host/news")


@pytest.mark.slow("methods")
def test_only_a_renamed_notebook_takes_over_a_story(story):
    project = Path("author project").absolute()

    def is_known(name):
        with party("author"):
            publications = list(own_publications(Path(name), project))
        assert bool(publications) == bool(chosen_site(SiteRequest(), Path(name), project))
        return bool(publications)

    text = Path("pay.ipynb").read_text()
    try:
        Path("final.ipynb").write_text(text.replace(">= 50", ">= 55"))
        assert not is_known("final.ipynb")  # It is a copy.
        run_notebook(Path.cwd(), [READ, "staff.groupby('sex').size()"]).rename("unrelated.ipynb")
        assert is_known("final.ipynb")
        assert not is_known("unrelated.ipynb")
    finally:
        Path("pay.ipynb").write_text(text)


@pytest.mark.slow("methods")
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


def test_a_withheld_aggregate_has_its_reason_and_a_raw_file_counts_as_data(tmp_path):
    (tmp_path / "docs").mkdir()
    STAFF.to_csv(tmp_path / "docs/raw.csv")
    cells = [READ, "staff.groupby('name').pay.sum()", "pd.read_csv('docs/raw.csv').head()", "len(staff)"]
    marked = mark_notebook(run_notebook(tmp_path, cells))
    assert [result.reason for result in marked.method.notebook.results()] == [ABOUT_PEOPLE, LISTS_ROWS, ""]
    with pytest.raises(MethodError, match=r"raw\.csv"):
        Site(tmp_path / "docs", "https://example.org", tmp_path).check_holds_none(marked.data_files)


@pytest.mark.slow("methods")
def test_the_dialog_offers_an_edition_in_a_site_that_has_moved(story):
    shutil.move(SITE, "moved")
    before = files_of(Path("moved"))
    updates = []
    with party("author"):
        dialog = Dialog()
        session = Session(Connection(), Path("author project").absolute(), lambda _: {}, updates.append)
        notebook = Path("pay.ipynb").absolute()
        review = {"notebook": str(notebook), "content": notebook.read_text(), "without": [], "frames": {}}
        dialog.act("review", review, session)
        assert not any(update.get("earlier") for update in updates)
        choices = {"author": "", "setup": "draft", "folder": "moved", "url": story.address}
        dialog.act("publish", choices, session)
        assert "Nothing is published yet" in str(updates[-1]["review"]["card"])
        assert {"earlier": "Who earns most", "isFiled": True, "withdrawable": "Who earns most"} in updates
        assert files_of(Path("moved")) == before
        with without_page():
            dialog.act("publish", choices | {"reason": "Again"}, session)
    assert "It is edition 3" in str(updates[-1]["outcome"])
