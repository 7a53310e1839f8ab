"""A cluster's encrypted backups in a folder and in S3, with one of them broken or damaged."""

from __future__ import annotations

import shutil
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from types import SimpleNamespace

import pytest

from tests.server.backups.conftest import running
from tests.server.backups.restore_helpers import pgbackrest, replaced
from zkp_nb.cli import run
from zkp_nb.server.backups import cluster
from zkp_nb.server.backups.config import BackupError, load, parse_location
from zkp_nb.server.backups.restore import open_archives, verify
from zkp_nb.server.backups.scheduler import Scheduler
from zkp_nb.server.deploy.drill.s3 import frozen

PASSPHRASE = "correct horse # battery = 'staple'"


@pytest.fixture(scope="module")
def site(folder, bucket):
    """A running server with a backup in both repositories."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("BACKUP_PASSPHRASE", PASSPHRASE)
        patch.setenv("ZKP_LEDGER_BACKUP__S3_TIMEOUT_SECONDS", "3")
        parameters, plan = pgbackrest(folder)
        with running(folder / "data", parameters) as database, plan.owning_configuration():
            database.append("first")
            plan.take("full")
            yield SimpleNamespace(database=database, plan=plan, local=folder / "local")


def metric(scheduler, name):
    samples = (sample for family in scheduler.collect() for sample in family.samples)
    return {sample.labels["repository"]: sample.value for sample in samples if sample.name == name}


def labels(location, capsys):
    capsys.readouterr()
    assert run(["backups", "list", str(location)]) == 0
    return [line.split()[2] for line in capsys.readouterr().out.splitlines()]


def has_every_entry(site, location, capsys, *options):
    size = site.database.ask("SELECT count(*) FROM public.leaves")
    assert run(["backups", "check", f"--restore-from={location}", *options]) == 0
    output = capsys.readouterr()
    assert output.out.count(f": {size} entries, consistent") == 2
    return output


def write_segments(site, count=2):
    """Returns only once PostgreSQL may recycle them, so its disk does not fill."""
    for number in range(count):
        site.database.append(f"entry {number} at {datetime.now(UTC):%s%f}")
        site.database.archive()


@contextmanager
def unreadable(folder):
    folder.chmod(0)
    try:
        yield
    finally:
        folder.chmod(0o700)


@pytest.mark.parametrize("broken", ["s3", "local"])
def test_one_repository_goes_on_without_the_other_which_then_catches_up(site, folder, capsys, broken):
    [working] = {"local", "s3"} - {broken}
    locations = {"local": site.local, "s3": "s3://ledger"}
    scheduler, before = (
        Scheduler(site.plan),
        {name: labels(place, capsys) for name, place in locations.items()},
    )
    with frozen(folder / "s3") if broken == "s3" else unreadable(site.local):
        write_segments(site)
        assert metric(scheduler, "zkp_backup_wal_behind") == {broken: 1, working: 0}
        with pytest.raises(BackupError, match=rf"failed in the repository {broken}\."):
            site.plan.take("incr")
        assert len(labels(locations[working], capsys)) == len(before[working]) + 1
        scheduler.look(datetime.now(UTC))
        for name in ("zkp_backup_failed", "zkp_backup_failures_total"):
            assert metric(scheduler, name) == {broken: 1, working: 0}
        write_segments(site, 1)
    scheduler.look(datetime.now(UTC))
    for name in ("zkp_backup_failed", "zkp_backup_wal_behind"):
        assert metric(scheduler, name) == {"local": 0, "s3": 0}
    write_segments(site, 1)
    has_every_entry(site, locations[broken], capsys, f"--backup={before[broken][-1]}")


def test_a_restart_does_not_forget_that_s3_is_behind(site, folder, capsys):
    mark = folder / "pgbackrest.conf.s3.behind"
    mark.touch()
    write_segments(site)
    mark.unlink()  # it is in a container's memory
    write_segments(site, 1)
    assert run(["backups", "check", "--restore-from=s3://ledger"]) == 1
    assert "WAL file is missing" in capsys.readouterr().err
    pgbackrest(folder)[1].repositories["s3"].catch_up()
    has_every_entry(site, "s3://ledger", capsys)


def test_a_restore_falls_back_from_a_damaged_backup_and_a_full_one_is_due(site, capsys):
    local = site.plan.repositories["local"]
    local.take("full")
    write_segments(site, 1)
    *_, older, newest = labels(site.local, capsys)
    with replaced(site.local / f"pgbackrest/backup/ledger/{newest}/bundle/1", lambda kept: bytes(len(kept))):
        files = {file: file.stat().st_mtime_ns for file in site.local.rglob("*")}
        warning = has_every_entry(site, site.local, capsys).err
        assert f"The backup {newest} is damaged" in warning
        assert f"Falling back to the older backup {older}" in warning
        assert files == {file: file.stat().st_mtime_ns for file in site.local.rglob("*")}
        for label, message in ((newest, "is damaged"), ("20200101-000000F", "There is no backup 2020")):
            assert run(["backups", "check", f"--restore-from={site.local}", f"--backup={label}"]) == 1
            assert message in capsys.readouterr().err
        with pytest.raises(BackupError, match="is damaged"):
            local.take("incr")
    assert list(metric(Scheduler(site.plan), "zkp_backup_damaged_time_seconds")) == ["local"]
    assert local.due(datetime.now(UTC) - timedelta(days=1)) == "full"


def test_the_scheduled_drill_finds_wal_that_was_lost_after_a_verified_backup(site):
    site.plan.take("full")
    scheduler, local = Scheduler(site.plan), site.plan.repositories["local"]
    site.database.append("not archived yet")
    assert set(local.drill().values()) == {site.database.ask("SELECT count(*) FROM leaves")}
    passed = local.drill_time
    next_week = passed + timedelta(days=7)
    assert (local.is_drill_due(passed), local.is_drill_due(next_week)) == (False, True)

    site.database.append("in the newest WAL file, which a restore alone would not miss")
    [file] = site.local.rglob(f"{site.database.archive()}-*")
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(type(local), "due", lambda *_: None)  # a new backup would close the gap
        patch.setattr(type(local), "catch_up", lambda _: None)  # and so would a copy from S3
        hidden = file.rename(site.local / "hidden")
        scheduler.look(next_week)
        hidden.rename(file)
        assert metric(scheduler, "zkp_backup_drill_failed") == {"local": 1, "s3": 0}
        assert metric(scheduler, "zkp_backup_drill_time_seconds")["local"] == passed.timestamp()
        scheduler.look(next_week + timedelta(hours=1))
    assert metric(scheduler, "zkp_backup_drill_failed") == {"local": 0, "s3": 0}
    assert local.drill_time > passed


def test_the_passphrase_is_needed_and_stays_private(site, folder, capsys, monkeypatch):
    stored = [file for root in (site.local / "pgbackrest", folder / "s3/objects") for file in root.rglob("*")]
    assert {file.read_bytes()[:8] for file in stored if file.is_file()} == {b"Salted__"}
    holders = [f for f in folder.glob("pgbackrest.conf*") if f.is_file() and PASSPHRASE in f.read_text()]
    assert {file.stat().st_mode & 0o777 for file in holders} == {0o600}
    assert folder / "pgbackrest.conf.archive" not in holders
    for given, message in (("", "is not set"), (PASSPHRASE.upper(), "does not decrypt them")):
        monkeypatch.setenv("BACKUP_PASSPHRASE", given)
        for location in (site.local, "s3://ledger"):
            assert run(["backups", "check", f"--restore-from={location}"]) == 1
            error = capsys.readouterr().err
            assert f"are encrypted, and BACKUP_PASSPHRASE {message}" in error
            assert "horse" not in error.lower()
        pgbackrest(folder)  # as `zkp backups take` with that passphrase does, beside the scheduler
        assert all(PASSPHRASE in file.read_text() for file in holders)


def test_the_decrypted_copy_of_a_trial_restore_is_not_in_the_backup_folder(site, monkeypatch):
    copies = []

    def watched(archive, backup, scratch, *rest):
        copies.append(scratch)
        return verify(archive, backup, scratch, *rest)

    monkeypatch.setattr(cluster, "verify", watched)
    site.plan.repositories["local"].take("full")
    assert [copy.parent for copy in copies] == [site.database.data.parent]
    assert not copies[0].exists()


def test_an_untrusted_certificate_is_not_taken_for_a_wrong_passphrase(site, monkeypatch):
    monkeypatch.delenv("ZKP_LEDGER_BACKUP__S3_AUTHORITY")
    location = parse_location("s3://ledger", load(None))
    with pytest.raises(BackupError, match="certificate"), open_archives(location, print) as archives:
        next(archives)


def test_a_gap_that_cannot_be_closed_makes_a_full_backup_due(site, folder):
    s3, yesterday = site.plan.repositories["s3"], datetime.now(UTC) - timedelta(days=1)
    assert s3.due(yesterday) is None
    (folder / "pgbackrest.conf.s3.behind").touch()
    write_segments(site, 1)
    shutil.rmtree(site.local / "pgbackrest")
    s3.catch_up()
    assert (s3.is_behind, s3.due(yesterday)) == (False, "full")
