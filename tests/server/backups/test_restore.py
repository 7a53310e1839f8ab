"""Restores from S3, of pgBackRest's backups and of those that the scripts of release 0.1.0 made."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import time
from datetime import UTC, datetime, timedelta
from pathlib import Path
from types import SimpleNamespace

import jinja2
import psycopg
import pytest
import yaml

from tests.server.backups.conftest import SIGNERS, running, version
from tests.server.backups.restore_helpers import pgbackrest, replaced, resumes
from zkp_nb.cli import run
from zkp_nb.errors import LedgerError, LedgerInconsistent
from zkp_nb.server.backups import programs
from zkp_nb.server.backups.config import BackupError
from zkp_nb.server.backups.replay import Target
from zkp_nb.server.backups.restore import restore

OLD = Path(__file__).with_name("release_0_1_0")
SECRET = "a row that nobody else may see"


def old_scripts(folder, bucket):
    remote = jinja2.Template((OLD / "rclone.conf.j2").read_text()).render(
        s3_endpoint=bucket.endpoint, s3_bucket=f"{bucket.name}/old",
        s3_access_key=bucket.access_key, s3_secret_key=bucket.secret_key,
    )  # fmt: skip
    (folder / "rclone.conf").write_text(remote)
    parameters = yaml.safe_load(jinja2.Template((OLD / "archive.yml.j2").read_text()).render(etc=folder))
    parameters["archive_command"] = (
        f"export RCLONE_CA_CERT={bucket.authority}; {parameters['archive_command']}"
    )
    path = f"/usr/lib/postgresql/{version()}/bin:{Path(programs.find('rclone')).parent}:{os.environ['PATH']}"
    variables = {
        "PATH": path, "RCLONE_CONFIG": str(folder / "rclone.conf"), "RCLONE_CA_CERT": str(bucket.authority),
        "PGHOST": str(folder), "PGUSER": "postgres",
    }  # fmt: skip
    script = [OLD / "zkp-backup", "30"]
    return parameters, SimpleNamespace(take=lambda _: subprocess.run(script, env=variables, check=True))


@pytest.fixture(scope="module", params=["pgbackrest", "old"])
def lost(request, folder, bucket):
    """A crashed server. Each log has 2 entries at `then`, 4 in the archive and 5 on the server's disk."""
    old, folder = request.param == "old", folder / request.param
    folder.mkdir()
    parameters, plan = old_scripts(folder, bucket) if old else pgbackrest(folder)
    with running(folder / "data", parameters) as database:
        database.append("before the backup")
        database.ask(f"CREATE UNLOGGED TABLE upload AS SELECT '{SECRET}' AS data")
        plan.take("full")
        time.sleep(1)  # backups are dated to the second
        database.append("before that time")
        then = datetime.now(UTC)
        database.archive()
        database.append("after that time")
        middle = database.archive()
        archived = database.append("archived last")
        last = database.archive()
        signed = database.append("never archived")
    objects = folder.parent / "s3/objects/ledger" / request.param
    return SimpleNamespace(
        location="s3://ledger/old" if old else "s3://ledger", then=then, archived=archived, signed=signed,
        folder=folder, objects=objects,
        segments={"middle": next(objects.rglob(f"{middle}*")), "last": next(objects.rglob(f"{last}*"))},
    )  # fmt: skip


@pytest.fixture
def into(folder, request):
    return folder / f"r{abs(hash(request.node.name)) % 10**9}" / "data"


def restores(lost, into, *more):
    return run(["backups", "restore", f"--restore-from={lost.location}", f"--into={into}", *more]) == 0


def test_a_restored_database_signs_only_once_it_is_known_to_be_complete(lost, into, capsys):
    assert restores(lost, into)
    said = capsys.readouterr().out
    assert all(f"{each.name}: 4 entries, consistent" in said for each in SIGNERS.values())
    with running(into) as database:
        assert database.ask("SELECT count(*) FROM upload") == 0
        with pytest.raises(LedgerError, match="restored from a backup"):
            database.append("fork")
        with pytest.raises(psycopg.Error, match="signs nothing"):
            database.ask("CREATE SCHEMA ns_later")
        with pytest.raises(LedgerInconsistent, match="has 4 entries, but 5 were signed"):
            resumes(database, marks=lost.signed)
        with pytest.raises(BackupError, match=f"Nothing shows that {SIGNERS['ns_team'].name}"):
            resumes(database, lost.archived[:1])
        assert resumes(database, lost.archived)
        database.append("goes on")
        database.ask("CREATE SCHEMA ns_later")
        assert not resumes(database)
    assert not restores(lost, into)
    assert "is not empty" in capsys.readouterr().err


def test_a_restore_to_an_earlier_time_never_signs_again(lost, into, capsys):
    assert restores(lost, into, "--to-time", lost.then.isoformat())
    assert capsys.readouterr().out.count("has 2 entries, but 4 were signed") == 2
    with running(into) as database, pytest.raises(LedgerInconsistent, match="would fork the log"):
        resumes(database, unchecked=True)


def test_wal_that_was_not_archived_is_taken_from_the_lost_server(lost, into):
    assert restores(lost, into, "--wal-from", str(lost.folder / "data/pg_wal"))
    with running(into) as database:
        assert resumes(database, marks=lost.signed)


@pytest.mark.parametrize("which", ["middle", "last"])
@pytest.mark.parametrize(
    "damage", [lambda kept: kept[: len(kept) // 2], lambda kept: bytes(len(kept))], ids=["cut", "zeros"]
)
def test_a_damaged_wal_file_fails_the_restore(lost, into, capsys, which, damage):
    with replaced(lost.segments[which], damage):
        assert not restores(lost, into)
    assert "WAL" in capsys.readouterr().err
    assert not list(into.parent.iterdir())


def test_a_missing_wal_file_fails_the_restore_and_the_former_data_stays(lost, into, capsys):
    into.mkdir(parents=True)
    (into / "former").touch()
    with replaced(lost.segments["middle"], None):
        assert not restores(lost, into, "--replace")
    assert f"The replay stopped at {lost.segments['middle'].name[:24]}" in capsys.readouterr().err
    assert [each.name for each in into.parent.rglob("*")] == ["data", "former"]


def test_a_wal_file_that_the_server_cannot_deliver_fails_the_restore(lost, into, capsys):
    """It is listed, but each download fails."""
    lost.segments["last"].chmod(0)
    try:
        assert not restores(lost, into)
    finally:
        lost.segments["last"].chmod(0o600)
    assert "could not restore file" in capsys.readouterr().err
    assert not into.exists()


@pytest.mark.parametrize(("days", "said"), [(-1, "There is no backup"), (1, "ends before the time")])
def test_a_time_outside_the_archive_is_refused(lost, into, capsys, days, said):
    assert not restores(lost, into, "--to-time", (lost.then + timedelta(days)).isoformat())
    assert said in capsys.readouterr().err


def test_a_wrong_key_is_not_taken_for_an_empty_bucket(lost, into, capsys, monkeypatch):
    monkeypatch.setenv("S3_SECRET_KEY", "wrong")
    assert not restores(lost, into)
    assert "403" in capsys.readouterr().err


def test_schedules_verification_and_a_local_restore(folder, bucket, monkeypatch):
    folder = folder / "scheduled"
    folder.mkdir()
    monkeypatch.delenv("S3_ENDPOINT")
    monkeypatch.delenv("S3_BUCKET")
    parameters, plan = pgbackrest(folder)
    plan = plan.repositories["local"]
    assert plan.due(datetime.now(UTC)) is None  # the server is down
    with running(folder / "data", parameters) as database:
        database.append("one")
        assert (plan.due(datetime.now(UTC)), plan.verified) == ("full", None)
        assert set(plan.take("full").values()) == {1}
        assert plan.due(plan.verified) is None
        assert plan.due(plan.verified + timedelta(hours=6)) is not None
        assert plan.due(plan.verified + timedelta(days=1)) == "full"
        database.append("two")
        assert set(plan.take("incr").values()) == {2}
        restored = restore(folder / "local", folder / "again", Target())
        assert (restored.backup.kind, set(restored.sizes.values())) == ("incr", {2})

        with monkeypatch.context() as patch:
            patch.setenv("BACKUP_PASSPHRASE", "a passphrase that came too late")
            with pytest.raises(BackupError, match="began unencrypted"):
                pgbackrest(folder)[1].take("full")
            warnings = []
            assert restore(folder / "local", folder / "plain", Target(), warn=warnings.append).sizes
            assert "are not encrypted" in warnings[0]
        pgbackrest(folder)

        verified = plan.verified
        database.ask("UPDATE ns_team.leaves SET leaf = 'changed' WHERE idx = 0")
        with pytest.raises(LedgerInconsistent, match="Entry 0 of the ledger is damaged"):
            plan.take("incr")
        assert plan.verified == verified

    shutil.rmtree(folder / "data")
    with running(folder / "data"), pytest.raises(BackupError, match="backups of another database"):
        plan.take("full")


def test_the_playbook_that_restores_is_well_formed():
    deploy = Path(__file__).parents[3] / "deploy"
    words = ["--syntax-check", "-i", deploy / "inventory.example.yml", deploy / "restore.yml"]
    subprocess.run([sys.executable, "-m", "ansible", "playbook", *words], check=True)
