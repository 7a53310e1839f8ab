"""A story whose table an editor has signed, with the folders of both."""

import shutil
from contextlib import contextmanager
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import patch

import pytest

import zkp_nb as zkp
from tests.signing.site import serving_site
from tests.stories.methods.marks.authoring import READ, run_notebook
from tests.stories.results.conftest import party
from zkp_nb.stories.publication import destinations, publishing
from zkp_nb.stories.publication.preparing import prepare
from zkp_nb.stories.publication.requesting import write_request

STATEMENT = "Compared with the <b>payroll</b> export of 3 May"
CELLS = [READ, "print(staff.groupby('sex').pay.sum())"]


@contextmanager
def without_page():
    """Writing a page takes seconds, and most tests open none."""
    with patch.object(destinations, "write_result_page", return_value=None):
        yield


def publish(publication, name="pay", **options):
    with without_page():
        options.setdefault("setup", publication.usual_setup())
        return publishing.publish(publication, out=Path(name), **options)


def check(published, *signers, **options):
    with party("reader"):
        return zkp.check_result(published.result, published.id, signers=signers, **options)


def failures_of(audit):
    assert audit.status == "failed"
    return " ".join(finding.detail for finding in audit.failures)


def have_signed(publication, signer="editor", **options):
    """Takes all three steps, and returns the reply."""
    request = write_request(publication, out=Path("new"), **options)
    with party(signer):
        reply = zkp.sign_request(request, STATEMENT)
    zkp.adopt_signatures(reply)
    return reply


@pytest.fixture(scope="session")
def signed_story(tmp_path_factory):
    folder = tmp_path_factory.mktemp("signed")
    cache = tmp_path_factory.mktemp("setups")
    with pytest.MonkeyPatch.context() as patched:
        patched.chdir(folder)
        patched.setenv("ZKP_NB_CACHE", str(cache))
        with party("editor"):
            editor = zkp.create_key("editor@example.org")
        with party("author"):
            author = zkp.create_key("author@example.org")
            publication = prepare(run_notebook(folder, CELLS))
            write_request(publication, organisation="Acme", period="2026")
            with party("editor"):
                reply = zkp.sign_request("pay.request", STATEMENT)
            shutil.copytree("author project", "project before the reply")
            zkp.adopt_signatures(reply)
            published = publish(publication)
    return SimpleNamespace(
        folder=folder,
        cache=cache,
        editor=editor,
        author=author,
        publication=publication,
        statement=reply.statements["staff"],
        published=published,
    )


@pytest.fixture
def story(signed_story, tmp_path, monkeypatch):
    """A copy of all its files in the working directory, where the user is the author."""
    folder = shutil.copytree(signed_story.folder, tmp_path / "story")
    monkeypatch.chdir(folder)
    monkeypatch.setenv("ZKP_NB_CACHE", str(signed_story.cache))
    with party("author"):
        yield signed_story


@pytest.fixture
def site(tmp_path, monkeypatch):
    """An empty site that the reader's program trusts."""
    with serving_site(tmp_path / "site") as served:
        monkeypatch.setenv("SSL_CERT_FILE", str(served.authority))
        yield served
