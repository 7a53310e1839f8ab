"""Repositories with several branches. A fenced copy of an earlier release archived its own, and expired others."""

from __future__ import annotations

import shutil
import tempfile
import time
from contextlib import contextmanager
from datetime import UTC, datetime
from pathlib import Path

import pytest

from tests.server.backups.conftest import SCHEMAS, keeping_one_backup, running, stored_files, until
from tests.server.backups.restore_helpers import pgbackrest, replaced, resumes
from zkp_nb.server.backups.config import BackupError
from zkp_nb.server.backups.pgbackrest import Repository
from zkp_nb.server.backups.replay import Target
from zkp_nb.server.backups.restore import restore


class Site:
    """A lost server with three entries in each log, and a backup before the first and the third."""

    def __init__(self, folder):
        self.folder, self.local, self.data = folder, folder / "local", folder / "data"
        self.parameters, self.plan = pgbackrest(folder)
        self.repository = Repository(folder / "pgbackrest.conf.local", self.local)
        self.times, self.warnings = [], []
        with running(self.data, self.parameters) as database:
            self.repository.create()
            for name in ("one", "two", "three"):
                if name != "two":
                    self.repository.take("full")
                    time.sleep(1)  # backups are dated to the second
                database.append(name)
                self.times.append(datetime.now(UTC))
            self.last_segment = database.archive()
            database.append("never archived")
        self.lost_wal = self.data.rename(folder / "lost") / "pg_wal"

    def restore(self, **target):
        shutil.rmtree(self.data, ignore_errors=True)
        restored = restore(self.local, self.data, Target(**target), warn=self.warnings.append)
        [size] = set(restored.sizes.values())
        return size, "short" if restored.missing else "whole"

    @contextmanager
    def running_earlier_release(self):
        command = f"pgbackrest --config={self.repository.config} --stanza=ledger archive-push %p"
        with running(self.data, self.parameters | {"archive_command": command}) as database:
            yield database


@pytest.fixture(scope="module")
def original(folder):
    site = Site(Path(tempfile.mkdtemp(dir=folder)))
    shutil.copytree(site.local, folder / "original", symlinks=True)
    return site


@pytest.fixture
def site(original, folder):
    shutil.rmtree(original.local)
    shutil.copytree(folder / "original", original.local, symlinks=True)
    original.warnings.clear()
    return original


def test_the_branch_of_a_fenced_copy_hides_no_entry(site):
    assert site.restore(time=site.times[0]) == (1, "short")
    with site.running_earlier_release():
        label = site.repository.take("full").label
    copy = site.data.rename(site.folder / "copy")
    assert site.restore() == (3, "whole")
    assert site.restore(time=site.times[1]) == (2, "short")
    with pytest.raises(BackupError, match=f"{label} does not lead to timeline 1"):
        site.restore(backup=label)
    [segment] = site.local.rglob(f"{site.last_segment}-*")
    with replaced(segment, lambda _: b"damaged"), pytest.raises(BackupError, match="add --timeline 2"):
        site.restore()

    copy.rename(site.data)
    with site.running_earlier_release(), keeping_one_backup(site.folder):
        site.repository.take("full")
    with pytest.raises(BackupError, match=r"(?s)but 3 were signed.*accept the loss with --timeline 2"):
        site.restore()
    assert site.restore(timeline=2) == (1, "short")
    with pytest.raises(BackupError, match="no timeline 3"):
        site.restore(timeline=3)


def test_a_copy_archives_its_wal_once_it_is_resumed(site):
    (next(site.local.glob("pgbackrest/archive/ledger/*-1")) / "00000003.history").touch()
    before, plan = stored_files(site.local), site.plan.repositories["local"]
    site.restore()
    with running(site.data, site.parameters) as database:
        assert database.ask("SELECT pg_walfile_name(pg_switch_wal())").startswith("00000004")  # past the gap
        until(lambda: database.ask("SELECT failed_count FROM pg_stat_archiver"))
        plan.catch_up()
        assert plan.due(datetime.now(UTC)) is None
        with pytest.raises(BackupError, match="takes no backup"):
            plan.take("full")
        assert stored_files(site.local) == before
        assert resumes(database, unchecked=True)
        plan.catch_up()
        assert plan.due(datetime.now(UTC)) == "full"
        database.append("four")
        database.archive()
    assert site.restore() == (4, "whole")

    # The lost server had signed another fourth entry.
    with pytest.raises(BackupError, match=r"(?s)not those that were signed.*Timeline 1 has 8 entries"):
        site.restore(more_wal=site.lost_wal)
    assert site.restore(more_wal=site.lost_wal, timeline=4) == (4, "whole")
    assert "given up" in site.warnings[-1]


def test_entries_that_a_replaced_primary_never_published_are_no_fork(site):
    def append(database, name, is_published):
        database.append(name)
        for schema in SCHEMAS:
            database.ask(f"CREATE TABLE {schema}.published AS SELECT {3 + is_published} AS size")
        database.archive()

    site.restore()
    with site.running_earlier_release() as database:
        resumes(database, unchecked=True)
        database.archive()
    standby = shutil.copytree(site.data, site.folder / "standby")
    with site.running_earlier_release() as database:
        append(database, "not replicated", is_published=False)
    shutil.rmtree(site.data)
    (standby.rename(site.data) / "standby.signal").touch()
    with site.running_earlier_release() as database:
        database.ask("SELECT pg_promote()")
        append(database, "acknowledged", is_published=True)
    assert site.restore() == (4, "whole")
    assert not site.warnings
