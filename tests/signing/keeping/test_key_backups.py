"""`zkp key backup` and `zkp key restore`."""

import io
import os
import shutil
import stat
import subprocess
import sys
from contextlib import closing
from pathlib import Path
from zipfile import ZIP_DEFLATED, ZipFile

import pandas as pd
import pyrage
import pytest
from click.testing import CliRunner

import zkp_nb as zkp
from tests.signing.conftest import check, publish
from tests.signing.keeping.conftest import back_up, files_below, restore
from tests.stories.results.conftest import party
from zkp_nb import srs
from zkp_nb.cli import cli
from zkp_nb.ledger.keys import required_signer
from zkp_nb.proving.project.publications import read_publications
from zkp_nb.proving.vault import Vault
from zkp_nb.signing.backup.reminders import backup_advice
from zkp_nb.signing.records import own_setups_folder, own_signatures
from zkp_nb.stories.publication.preparing import prepare

PASSPHRASE = "four made up words"
MANIFEST = '{"kind":"backup","version":1}'


def add_dataset(project, dataset_id="new"):
    with closing(Vault.open(Path(project, "vault.sqlite"))) as vault:
        vault.put_opening(dataset_id, bytes(32), b"digest", "table")


@pytest.mark.slow("methods")
def test_an_author_goes_on_under_another_home_and_path(story, tmp_path, monkeypatch):
    monkeypatch.setenv("ZKP_NB_PASSPHRASE", PASSPHRASE)
    said = CliRunner().invoke(cli, ["key", "backup", "../desk.age"]).output
    assert "  - staff.csv\n" in said
    content = (tmp_path / "desk.age").read_bytes()
    assert b"PRIVATE+KEY" not in content
    with ZipFile(io.BytesIO(pyrage.passphrase.decrypt(content, PASSPHRASE))) as archive:
        assert archive.read("keys/signing.key") == Path("author/signing.key").read_bytes()

    (tmp_path / "laptop").mkdir()
    monkeypatch.chdir(tmp_path / "laptop")
    with party("new"):
        said = CliRunner().invoke(cli, ["key", "restore", "../desk.age"]).output
        assert story.author in said
        for name in "staff.csv", "pay.ipynb":
            shutil.copy(tmp_path / "story" / name, name)
        (record,) = read_publications(Path("new project"))
        assert record.notebook == str(Path("pay.ipynb").absolute())
        published = publish(prepare(Path("pay.ipynb")))
    assert published.method.sources["staff"].dataset == story.statement.dataset
    assert check(published, story.editor).verdict == "confirmed"
    for path in files_below("new", "new project"):
        assert path.name == ".gitignore" or stat.S_IMODE(path.stat().st_mode) == 0o600, path


def test_a_signer_keeps_their_setup_and_signatures(story):
    with party("editor"):
        shutil.rmtree("editor project", ignore_errors=True)
        assert "There is no project here" in repr(back_up())
        signatures = own_signatures(story.editor)
    with party("new"):
        assert restore().project is None
        assert own_signatures(story.editor) == signatures != []
        assert list(own_setups_folder().glob("*.bases"))


def test_it_holds_any_file_of_the_project_and_what_an_open_database_has_logged(story):
    Path("author project/sites.json").write_text("{}")
    Path("author/notes.csv").write_text("not ours")
    with closing(Vault.open("author project/vault.sqlite")) as vault:
        vault.put_opening("open", bytes(32), b"digest", "table")
        back_up()
    with party("new"):
        restore()
    with closing(Vault.open("new project/vault.sqlite")) as vault:
        assert vault.opening("open") == bytes(32)
    assert Path("new project/sites.json").read_text() == "{}"
    assert not Path("new/notes.csv").exists()


def test_the_advice_ends_with_the_first_backup(story):
    assert backup_advice(Path("author project")).endswith("zkp key backup backup.age")
    assert "--project" in backup_advice(Path("project before the reply"))
    back_up()
    with party("new"):
        restore()
    assert backup_advice(Path("author project")) == backup_advice(Path("new project")) == ""


def test_missing_data_files_are_listed(backup):
    Path("staff.csv").unlink()
    Path("elsewhere").mkdir()
    # Its first place counts too, since a project may move alone.
    for path in Path("author project").glob("publications/*/first-folder"):
        path.write_text(str(Path("elsewhere/project").absolute()))
    back_up(replace=True)
    with party("new"):
        assert restore().missing_files == (Path("staff.csv").absolute(),)


def test_newer_work_stays_and_a_lost_file_comes_back(backup):
    Path("author project/sites.json").write_text("older")
    back_up(replace=True)
    Path("author project/sites.json").write_text("newer")
    add_dataset("author project")
    before = files_below("author", "author project")
    (footprint,) = Path("author project").glob("publications/*/footprint.npz")
    footprint.unlink()
    assert restore().written == (footprint.absolute(),)
    assert files_below("author", "author project") == before
    assert "Nothing was changed" in repr(restore())


@pytest.mark.parametrize(
    ("prepare_machine", "message"),
    [
        (lambda: zkp.create_key("author@example.org"), "another signing key"),
        (lambda: add_dataset("new project"), "is another one"),
        (lambda: shutil.copytree("editor", "new project"), "holds other files"),
    ],
    ids=["key", "project", "folder"],
)
def test_a_conflict_is_found_before_anything_is_written(backup, prepare_machine, message):
    with party("new"):
        prepare_machine()
        before = files_below(".")
        with pytest.raises(zkp.ZkpError, match=message):
            restore()
    assert files_below(".") == before


def test_the_advice_for_a_second_signing_key_works(backup, story, monkeypatch):
    with party("colleague"), monkeypatch.context() as patch:
        own_key = zkp.encryption_key()
        zkp.create_key("colleague@example.org")
        patch.setenv("ZKP_NB_SIGNING_KEY", "authors.key")
        zkp.restore_backup(backup)
        assert str(required_signer().key) == story.author
        assert zkp.encryption_key() == own_key
        assert zkp.adopt_signatures("pay.signed")  # It is encrypted to the author.
        assert not zkp.restore_backup(backup).written


@pytest.mark.slow("methods")
def test_a_ledger_that_has_grown_since_the_backup_is_named(story):
    table = pd.DataFrame({"age": [17, 40, 65]})
    with closing(zkp.Project("author project")):
        back_up()
    with closing(zkp.Project("author project")) as project:
        project.commit(table, "loans")
    zkp.Project("author project").close()
    shutil.rmtree("author project")
    assert "ledger.sqlite away" in repr(restore())
    Path("author project/ledger.sqlite").unlink()
    zkp.Project("author project").close()


@pytest.mark.slow("methods")
def test_the_development_setup_comes_back_or_is_named(story, monkeypatch):
    monkeypatch.setenv("ZKP_NB_CACHE", "first")
    srs_id = srs.srs_id_of(srs.current_srs().verification_key)
    back_up()
    monkeypatch.setenv("ZKP_NB_CACHE", "second")
    srs.current_srs()
    assert "another development setup" in repr(restore())
    monkeypatch.setenv("ZKP_NB_CACHE", "third")
    assert "Warning" not in repr(restore())
    assert srs.srs_id_of(srs.current_srs().verification_key) == srs_id


@pytest.mark.slow("workflows")
def test_a_restore_that_is_killed_loses_nothing_and_can_be_repeated(backup, tmp_path):
    seed = int.from_bytes(os.urandom(4)) if os.environ.get("ZKP_NB_DEEP") else 1
    command = [sys.executable, Path(__file__).with_name("killed_restores.py"), str(seed), "60"]
    environment = os.environ | {"TMPDIR": str(tmp_path)}
    calls = subprocess.run(
        command, env=environment, capture_output=True, text=True, check=True
    ).stdout.split()
    assert len(calls) >= 50

    def state_of(name):
        files = files_below(name, f"{name} project")
        return {str(path).removeprefix(name): content for path, content in files.items()}

    whole = state_of("whole")
    sizes = set()
    for call in calls:
        name = f"killed/{call}"
        state = {path: content for path, content in state_of(name).items() if ".gitignore" not in path}
        sizes.add(len(state))
        assert state.items() <= whole.items(), (seed, call)
        if " project/vault.sqlite" in state:
            assert all(path in state or path.endswith((".gitignore", "backed-up")) for path in whole), (
                seed,
                call,
            )
        with party(name):
            restore()
        finished = state_of(name)
        assert finished.keys() == whole.keys(), (seed, call)
        assert all(finished[path] == whole[path] for path in whole if path != "/.gitignore"), (seed, call)
    assert len(sizes) > 8, "The kills did not spread over the restore."


def test_a_backup_replaces_no_file_unasked(backup):
    before = files_below(".")
    for name, options, message in [
        ("desk.age", {}, "--replace"),
        ("staff.csv", {"replace": True}, "is no backup"),
        ("author project/desk.age", {}, "outside the project"),
        ("new.age", {"project": "nowhere"}, "no project in"),
    ]:
        with pytest.raises(zkp.ZkpError, match=message):
            back_up(name, **options)
    with party("new"), pytest.raises(zkp.ZkpError, match="zkp key restore"):
        back_up(replace=True)
    assert files_below(".") == before

    Path("author project/vault.sqlite").write_bytes(b"damaged" * 1000)
    with pytest.raises(zkp.ZkpError, match=r"vault\.sqlite"):
        back_up(replace=True)
    assert Path("desk.age").read_bytes() == before[Path("desk.age")]


def test_a_backup_needs_a_secret_that_outlives_the_machine(story, monkeypatch):
    monkeypatch.setenv("ZKP_NB_PASSPHRASE", "")
    for options, message in [
        ({}, "needs a passphrase"),
        ({"to": ""}, "mistyped"),
        ({"to": zkp.encryption_key()}, "your own key"),
        ({"to": zkp.encryption_key(), "passphrase": PASSPHRASE}, "not both"),
    ]:
        with pytest.raises(zkp.ZkpError, match=message):
            zkp.write_backup("desk.age", **options)
    assert not Path("desk.age").exists()


def archive_with(members, compression=0):
    packed = io.BytesIO()
    with ZipFile(packed, "w", compression) as archive:
        for name, content in ({"backup.json": MANIFEST} | members).items():
            archive.writestr(name, content)
    return packed.getvalue()


def test_a_damaged_or_foreign_file_restores_nothing(backup):
    with party("colleague"):
        recipient = pyrage.x25519.Recipient.from_str(zkp.encryption_key())
    whole = backup.path.read_bytes()
    names = [
        "project/../x",
        "project//x",
        "/x",
        "keys/other",
        "data/signing.key",
        "data/cluster/x",
        "project",
    ]
    archives = [
        b"no archive",
        archive_with({"backup.json": MANIFEST.replace("1", "2")}),
        archive_with({"project/x": "x" * 1000}, ZIP_DEFLATED),
        archive_with({"keys/signing.key": "no key"}),
        *(archive_with({name: "x"}) for name in names),
    ]
    contents = [
        b"",
        b"a,b\n",
        whole[:100],
        whole[:-1],
        whole[:-99] + bytes(99),
        Path("pay.signed").read_bytes(),
    ]
    contents += (pyrage.encrypt(archive, [recipient]) for archive in archives)
    with party("new"):
        for content in contents:
            Path("other.age").write_bytes(content)
            with pytest.raises(zkp.ZkpError):
                restore("other.age")
    assert not files_below("new", "new project")


@pytest.mark.slow("methods")
def test_a_wrong_passphrase_is_named_and_not_quoted(story):
    Path("desk.age").write_bytes(pyrage.passphrase.encrypt(archive_with({}), PASSPHRASE))
    with pytest.raises(zkp.ZkpError, match="needs its passphrase"):
        zkp.restore_backup("desk.age", passphrase="")
    with pytest.raises(zkp.ZkpError, match="does not open") as raised:
        zkp.restore_backup("desk.age", passphrase="mistyped")
    assert "mistyped" not in str(raised.value)
