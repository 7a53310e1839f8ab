"""The trial and the restore of both container platforms, on real backups and a real etcd."""

import json
import os
import shutil
from base64 import b64encode
from contextlib import contextmanager

import psycopg
import pytest

from tests.server.backups.conftest import new_signer, running
from tests.server.backups.restore_helpers import pgbackrest
from tests.server.containers.manifests_helpers import container_of
from tests.server.services import etcd
from zkp_nb.errors import ZkpError
from zkp_nb.formats.note import Checkpoint
from zkp_nb.server.backups.resume import resume_cluster
from zkp_nb.server.cluster.coordination import Coordination
from zkp_nb.server.deploy.containers import layout, recovery, survivors
from zkp_nb.server.deploy.containers.__main__ import run
from zkp_nb.server.deploy.containers.database import configure, data_folder
from zkp_nb.server.settings import ClusterSection


@contextmanager
def stack(folder, monkeypatch):
    """Yields the container of the first server, a primary with backups, and the ledger's keys in an empty etcd."""
    variables = {"ZKP_PLATFORM": "compose", "ZKP_MEMBER": "postgres-primary", "DB_PASSWORD": "unused"}
    variables |= {"ZKP_LEDGER_CLUSTER_ID": "ours", "PATH": os.environ["PATH"]}
    container = container_of(folder, "compose", "postgres", variables)
    container.path(layout.DATA).mkdir()
    certificates = folder / "secrets/etcd"
    parameters, plan = pgbackrest(folder)
    with running(folder / "data", parameters) as database, etcd(certificates) as endpoint:
        # The names of the containers do not resolve here.
        monkeypatch.setattr(
            recovery,
            "_connect_to_primary",
            lambda _: psycopg.connect(database.address, dbname="zkp_ledger", autocommit=True),
        )
        endpoints = [endpoint.replace("127.0.0.1", "localhost")]
        variables["ZKP_LEDGER_CLUSTER__ETCD_ENDPOINTS"] = json.dumps(endpoints)
        cluster = ClusterSection(
            cluster_id="ours",
            etcd_endpoints=endpoints,
            etcd_authority=certificates / "authority.pem",
            etcd_certificate=certificates / "server.crt",
            etcd_private_key=certificates / "server.key",
        )
        yield container, database, plan, Coordination(cluster)


def test_the_wal_of_a_server_completes_its_backups(home, monkeypatch, capsys):
    with stack(home, monkeypatch) as (container, database, plan, _):
        database.append("before the backup")
        plan.take("full")
        stale = f"--restore-from={shutil.copytree(home / 'local', home / 'stale', symlinks=True)}"
        database.append("not yet archived")
        wal = shutil.copytree(database.data / "pg_wal", home / "pg_wal")
        run(container, ["check-backup", stale, f"--wal-from={wal}"])
        assert "Restorable: 4 entries" in capsys.readouterr().out
        with pytest.raises(ZkpError, match=r"cannot be read.*every file"):
            run(container, ["check-backup", stale, f"--wal-from={home / 'absent'}"])


def crashed_standby(container, database):
    """Gives the container's volume what a standby has after a crash."""
    data = data_folder(configure(container))
    shutil.copytree(database.data, data)
    (data / "standby.signal").touch()
    return data


def survivor_options(container, capsys, entries):
    """Does what deploy.sh does with the answer of a server."""
    capsys.readouterr()
    run(container, ["read-server"])
    label, count, *notes = capsys.readouterr().out.split()
    assert (label, count) == ("Published:", str(entries))
    return [f"--survivor=postgres-primary:{note}" for note in notes]


@pytest.mark.parametrize("is_running", [True, False])
def test_backups_do_not_replace_a_server_that_has_more(home, monkeypatch, capsys, is_running):
    with stack(home, monkeypatch) as (container, database, plan, marks):
        run(container, ["read-server"])
        assert not capsys.readouterr().out.strip()
        database.append("before the backup")
        plan.take("full")
        stale = f"--restore-from={shutil.copytree(home / 'local', home / 'stale', symlinks=True)}"
        newest = database.append("only on the server")
        data = crashed_standby(container, database)
        files = {file: file.stat().st_mtime_ns for file in data.rglob("*")}
        # The names of the containers do not resolve here.
        address = database.address if is_running else f"host={home / 'nowhere'}"
        monkeypatch.setattr(survivors, "own_conninfo", lambda *_: address)
        options = survivor_options(container, capsys, 4)
        for step in ("check-backup", "restore"):
            with pytest.raises(ZkpError, match=r"are on postgres-primary.*has 1 entries, but 2 were signed"):
                run(container, [step, stale, *options])
        assert files == {file: file.stat().st_mtime_ns for file in data.rglob("*")}

        run(container, ["check-backup", stale, "--accept-loss", *options])
        assert "2 entries on timeline 1; lacks signed entries" in capsys.readouterr().out
        assert marks.swap("checkpoint", newest[0], None)
        run(container, ["read-server"])
        assert not capsys.readouterr().out


def test_backups_with_more_replace_a_server(home, monkeypatch, capsys):
    with stack(home, monkeypatch) as (container, database, plan, marks):
        old_receipts = database.append("on the server")
        data = crashed_standby(container, database)
        newest = database.append("only in the backups")
        plan.take("full")
        monkeypatch.setattr(survivors, "own_conninfo", lambda *_: f"host={home / 'nowhere'}")
        options = survivor_options(container, capsys, 2)
        stranger = new_signer()
        foreign = b64encode(stranger.sign(Checkpoint(stranger.name, 9, bytes(32)).text())).decode()
        source = f"--restore-from={home / 'local'}"
        run(container, ["restore", source, *options, f"--survivor=postgres-standby:{foreign}"])
        with running(data) as restored, restored.pool() as pool:
            assert resume_cluster(pool, marks, old_receipts, unchecked=False)
        assert {mark.value for mark in marks.below("checkpoint")} == set(newest)

        for mark in marks.below("checkpoint"):
            marks.delete(mark.key)
        (data / "global/pg_control").write_bytes(b"damaged")
        with pytest.raises(ZkpError, match="cannot be replayed"):
            run(container, ["read-server"])


def test_a_backup_that_lacks_signed_entries_needs_the_operators_word(folder, monkeypatch, capsys):
    with stack(folder, monkeypatch) as (container, database, plan, marks):
        volume = container.path(layout.DATA)
        home_mark, _ = database.append("before the backup")
        plan.take("full")
        stale = f"--restore-from={shutil.copytree(folder / 'local', folder / 'stale', symlinks=True)}"
        _, team_mark = database.append("not yet archived")
        for key, mark in (("checkpoint", home_mark), ("checkpoint/team", team_mark)):
            assert marks.swap(key, mark, None)

        recovery.check_backup(container, ["--list", f"--restore-from={folder / 'local'}"])
        printed = capsys.readouterr().out
        assert "  full  " in printed
        assert "Restorable: 4 entries on timeline 1; has every signed entry." in printed
        for step in (recovery.check_backup, recovery.restore):
            with pytest.raises(ZkpError, match=r"has 1 entries, but 2 were signed.*--accept-loss"):
                step(container, [stale])
        assert not list(volume.rglob("PG_VERSION"))
        history = {"key": "/service/zkp-ledger/history", "value": '[[1, 100, ""], [2, 200, ""]]'}
        assert recovery._ask_etcd(container, recovery.configure(container), "put", **history)
        recovery.restore(container, [stale, "--accept-loss"])
        assert "never signs again" in capsys.readouterr().err
        # Timelines 2 and 3 may be in other volumes.
        assert [path.name for path in volume.glob("patroni/data/pg_wal/*.history")] == ["00000004.history"]
