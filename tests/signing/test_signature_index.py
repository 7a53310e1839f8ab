"""A project reads only the signatures that it is asked for, and their files decide what is signed."""

import os
import sqlite3
from contextlib import closing
from itertools import count
from pathlib import Path
from types import SimpleNamespace

import pytest

import zkp_nb as zkp
from tests.signing.nights import COLLEAGUE, EDITOR, LOOKUP, adopt, digest_of, keep, receive
from tests.stories.results.conftest import party
from zkp_nb.proving.project import signatures
from zkp_nb.proving.project.signed_datasets import SignedDatasets
from zkp_nb.proving.vault import Vault

OTHER_SETUP = "e" * 64


@pytest.fixture
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with party("author"), closing(Vault.open(tmp_path / "vault.sqlite")) as vault:
        yield SimpleNamespace(folder=tmp_path, vault=vault, author=zkp.create_key("author@example.org"))


@pytest.fixture
def files_read(monkeypatch):
    paths, read_bytes = [], Path.read_bytes

    def counted(path):
        if path.parent.name == "signatures":
            paths.append(path)
        return read_bytes(path)

    monkeypatch.setattr(Path, "read_bytes", counted)
    return paths


def opened(project):
    return SignedDatasets(project.folder, project.vault)


def add_night(project, night):
    own, delivered = keep(project.vault, f"own {night}"), keep(project.vault, f"delivered {night}")
    adopt(project.folder, own, project.author)
    receive(project.folder, delivered)
    return own, delivered


def test_a_night_reads_no_more_files_as_the_project_ages(project, files_read):
    counts = []
    for night in range(20):
        own, delivered = add_night(project, night)
        files_read.clear()
        signed = opened(project)
        assert signed.by_id()
        assert signed.signers_of(own.id) == ["editor"]
        assert signed.received(delivered.id).author_name == "colleague"
        assert [dataset.record for dataset in signed.with_values(digest_of(own.name))] == [own]
        assert [statement.dataset for statement in signed.statements_on([own.id, LOOKUP])] == [own.id, LOOKUP]
        assert signed.is_signers(own.srs_id)
        assert signed.has_unpadded(own.srs_id)
        assert signed.has_adopted(str(EDITOR.key))
        assert not signed.is_signers(OTHER_SETUP)
        assert not signed.has_adopted(str(COLLEAGUE.key))
        counts.append(len(files_read))
    assert max(counts) == counts[1] <= 6


def test_a_large_folder_is_not_listed_for_each_question_and_an_adoption_shows_at_once(project, monkeypatch):
    records = [add_night(project, night)[0] for night in range(20)]
    folder = project.folder / "signatures"
    # The clock below is quicker than that of the file system, which could give the next change the same time.
    later = folder.stat().st_mtime_ns // 10**9 * 10**9 + 10**9 + 1_000
    os.utime(folder, ns=(later, later))
    monkeypatch.setattr(signatures, "time", SimpleNamespace(monotonic=count(0, 0.05).__next__))
    listings, scandir = [], os.scandir
    monkeypatch.setattr(os, "scandir", lambda path: listings.append(path) or scandir(path))
    signed = opened(project)
    assert all(record.id in signed.by_id() for record in records)
    assert len(listings) == 2

    (file,) = project.folder.glob(f"signatures/{records[0].id[:24]}*")
    file.write_text(file.read_text().replace("Seen", "Sure"))
    assert records[0].id not in signed.by_id()
    assert add_night(project, 20)[0].id in signed.by_id()


@pytest.mark.parametrize("change", ["deleted", "edited", "for another key", "forgotten"])
def test_the_index_alone_signs_nothing(project, change):
    record = keep(project.vault, "staff")
    adopt(project.folder, record, project.author)
    assert record.id in opened(project).by_id()
    (file,) = project.folder.glob("signatures/*.json")
    before = file.stat()
    if change == "edited":
        file.write_text(file.read_text().replace("Seen", "Sure"))
    elif change == "for another key":
        adopt(project.folder, record, COLLEAGUE.key)
    elif change == "forgotten":
        project.vault.forget(record.id)
    os.utime(file, ns=(before.st_atime_ns, before.st_mtime_ns))
    if change == "deleted":
        file.unlink()

    signed = opened(project)
    assert not signed.by_id()
    assert not signed.with_values(digest_of("staff"))
    assert not signed.statements_on([record.id])
    assert not signed.is_signers(record.srs_id)
    assert not signed.has_adopted(str(EDITOR.key))
    assert signed.is_for_other_key(digest_of("staff")) == (change == "for another key")


@pytest.mark.parametrize("damage", ["DELETE FROM notes", "UPDATE notes SET note = '[1'"])
def test_a_lost_index_is_made_again(project, damage):
    own, delivered = add_night(project, 0)
    assert opened(project).by_id()
    with closing(sqlite3.connect(project.folder / "vault.sqlite")) as database, database:
        assert database.execute(f"{damage} WHERE key GLOB 'signature file *'").rowcount == 2
    assert [*opened(project).by_id()] == [delivered.id, own.id]
