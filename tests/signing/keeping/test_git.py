"""`git add .` takes no secret of ours, and the preview names the data that it would take."""

import os
import subprocess
from dataclasses import replace
from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.stories.results.conftest import PAYROLL, party
from tests.verification.trails.conftest import kernel
from zkp_nb.stories.publication.preparing import prepare
from zkp_nb.stories.publication.preview import write_preview
from zkp_nb.stories.publication.requesting import write_request
from zkp_nb.util.git import keep_from_git, would_commit


@pytest.fixture(autouse=True)
def own_settings(tmp_path, monkeypatch):
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", os.devnull)
    monkeypatch.chdir(tmp_path)


def git(*arguments):
    return subprocess.run(["git", *arguments], capture_output=True, text=True, check=True).stdout


def staged():
    git("add", ".")
    return set(git("ls-files", "-z").split("\0")) - {""}


@pytest.mark.parametrize("exists", [False, True])
def test_keys_in_a_data_folder(exists):
    if exists:
        Path("author").mkdir()
        Path("author/mine.txt").touch()
    with party("author"):
        zkp.create_key("author@example.org")
        zkp.encryption_key()
    git("init")  # also afterwards
    names = {Path(name).name for name in staged()}
    assert not names & {"signing.key", "encryption.key"}
    assert ("mine.txt" in names) == exists


@pytest.mark.parametrize("name", ["signing.key", "[a]*.key", "#key ", "!key", "ключ"])
def test_the_users_rules_stay_and_only_that_file_is_added(name):
    git("init")
    Path(".gitignore").write_text("*.log")
    for _ in range(2):
        keep_from_git(Path(name))
    for file in name, "a.log", "a.key":
        Path(file).touch()
    assert staged() == {".gitignore", "a.key"}
    assert len(Path(".gitignore").read_bytes().splitlines()) == 2


def test_nothing_is_written_without_need():
    git("init")
    Path(".git/info/exclude").write_text("*.handover\n")
    keep_from_git(Path("pay.handover"))
    assert not Path(".gitignore").exists()


def test_a_later_repository_takes_no_request_reply_or_opening():
    with party("author"):
        request = zkp.request_signature(PAYROLL, tables="pay")
        with kernel("pay = pd.DataFrame({'pay': range(24)})", "%zkp_commit pay") as notebook:
            notebook.run("zkp.deliver('out', pay=pay)")
    with party("editor"):
        reply = zkp.sign_request(request, "Seen", name="editor")
    keep_from_git(Path("out/pay.opening"))
    assert all(map(os.path.exists, (request, reply, "out/pay.opening")))
    git("init")
    assert not [name for name in staged() if name.endswith((".request", ".signed", ".opening", ".key"))]
    assert not Path("out/.gitignore").exists()


def test_a_readable_handover_and_its_opening(job):
    git("init")
    PAYROLL.to_csv("payroll.csv", index=False)
    zkp.make_handover(
        "payroll.csv", "total.agreement", out="plain", correction="Now from a file", on_findings="publish"
    )
    zkp.make_handover(
        "payroll.csv", "total.agreement", out="closed", to=zkp.encryption_key(), on_findings="publish"
    )
    (opening,) = Path().glob("*.opening")
    names = staged()
    assert "closed.handover" in names
    assert not names & {"plain.handover", opening.name}


def test_a_request_and_the_note_on_a_source(story):
    git("init")
    publication = prepare(Path("pay.ipynb"), is_attended=False)
    (note,) = publication.git_notes
    assert "`staff.csv`" in note
    assert note in publication.lines()
    assert "git add" in write_preview(publication, Path("preview.html")).read_text("utf-8")
    assert not publication.warnings
    Path(".gitignore").write_text("*.csv\n")
    assert not replace(publication).git_notes
    write_request(publication, out=Path("new"))
    assert "new.request" not in staged()


@pytest.mark.parametrize("source", ["data/[a].csv", "data/*.csv", "data", "link.csv"])
def test_which_sources_git_would_commit(source):
    Path("data").mkdir()
    Path("data/[a].csv").touch()
    Path("link.csv").symlink_to("data/[a].csv")
    assert not would_commit(Path(source))
    git("init")
    assert would_commit(Path(source))
    Path(".gitignore").write_text("data\n")
    assert not would_commit(Path(source))
    git("add", "--force", "data")
    assert would_commit(Path(source))
