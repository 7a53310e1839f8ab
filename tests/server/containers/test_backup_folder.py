"""The host's backup folder on Compose, and the passphrase of its backups."""

import io
import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import pytest

from zkp_nb.errors import ZkpError
from zkp_nb.server.deploy.containers import compose, layout, provisioning, recovery
from zkp_nb.server.deploy.containers.__main__ import run
from zkp_nb.server.deploy.containers.backup_folder import carry_over
from zkp_nb.server.deploy.containers.context import Container

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="the containers run on Linux")

ENTRY_POINT = """
import os, pathlib, sys
from zkp_nb.server.deploy.containers.__main__ import Container, run
run(Container(dict(os.environ), pathlib.Path(sys.argv[1])), sys.argv[2:])
"""


def write(folder, files, time):
    for name, text in files.items():
        path = folder / "pgbackrest" / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        os.utime(path, (time, time))


def read(folder):
    top = folder / "pgbackrest"
    return {str(path.relative_to(top)): path.read_text() for path in top.rglob("*") if path.is_file()}


def test_backups_are_carried_over_while_both_places_are_written(tmp_path):
    volume, folder = tmp_path / "volume", tmp_path / "folder"
    write(volume, {"info": "1", "wal/1": "1", "full/data": "1"}, 100)
    (volume / "pgbackrest" / "latest").symlink_to("full")
    write(volume / ".verifying-1", {"scratch": ""}, 100)
    carry_over(volume, folder)
    assert read(folder) == read(volume)
    assert (folder / "pgbackrest" / "latest").readlink() == Path("full")
    assert not (folder / ".verifying-1").exists()

    write(volume, {"info": "2", "wal/2": "2"}, 200)  # by a server that is not replaced yet
    carry_over(volume, folder)
    assert read(folder) == read(volume)

    write(volume, {"info": "3"}, 300)
    write(folder, {"info": "4"}, 400)
    (folder / "pgbackrest" / "wal" / "1").unlink()  # expired
    carry_over(volume, folder)
    assert read(folder) == {"info": "4", "wal/2": "2", "full/data": "1"}


def test_the_backups_of_two_deployments_are_not_mixed(tmp_path, capsys):
    write(tmp_path / "volume", {"info": "new", "wal/1": ""}, 200)
    write(tmp_path / "folder", {"info": "other"}, 100)
    carry_over(tmp_path / "volume", tmp_path / "folder")
    assert read(tmp_path / "folder") == {"info": "other"}
    assert "stay there" in capsys.readouterr().err


@pytest.mark.slow("server", one_in=3)
@pytest.mark.skipif(not shutil.which("setpriv") or os.geteuid() != 0, reason="needs root and setpriv")
@pytest.mark.parametrize(("is_empty", "passphrase"), [(True, ""), (False, ""), (True, "sixteen characters")])
def test_only_an_empty_folder_changes_its_owner_and_an_encrypted_one_gets_no_plain_backups(
    is_empty, passphrase
):
    service = compose.document()["services"]["backup-folder"]
    variables = os.environ | {
        name: passphrase for name in service["environment"].keys() & {"BACKUP_PASSPHRASE"}
    }
    capabilities = ",".join(["-all", *(f"+{name.lower()}" for name in service["cap_add"])])
    with tempfile.TemporaryDirectory() as root:
        Path(root).chmod(0o755)
        folder, volume = (
            Container({}, Path(root)).path(path) for path in (layout.BACKUPS, layout.BACKUP_VOLUME)
        )
        write(volume, {"info": "1"}, 100)
        folder.mkdir()
        if not is_empty:
            (folder / "notes").touch()
        command = ["setpriv", f"--bounding-set={capabilities}", sys.executable, "-c", ENTRY_POINT, root]
        done = subprocess.run([*command, *service["command"]], env=variables, capture_output=True, text=True)
        owners = {path.stat().st_uid for path in (folder, *folder.rglob("*"))}
        if is_empty:
            carried = {} if passphrase else {"info": "1"}
            assert (done.returncode, owners, read(folder)) == (0, {layout.UID}, carried), done.stderr
        else:
            assert (owners, "not writable for uid 1001" in done.stderr) == ({0}, True)


def test_backups_without_a_database_need_a_restore(tmp_path, capsys):
    container = Container({}, tmp_path)
    data = container.path(layout.DATA) / "patroni" / "data"
    data.mkdir(parents=True)
    run(container, ["needs-restore"])
    write(container.path(layout.BACKUPS), {"info": "1"}, 100)
    run(container, ["needs-restore"])
    (data / "PG_VERSION").touch()
    run(container, ["needs-restore"])
    assert capsys.readouterr().out.split() == ["no", "yes", "no"]


def test_the_snapshots_of_a_single_node_do_not_replace_a_database(tmp_path):
    (tmp_path / "20270131T020000Z").mkdir()
    (tmp_path / "20270131T020000Z" / "node.sqlite").touch()
    with pytest.raises(ZkpError, match="single node"):
        recovery.check_backup(Container({}, tmp_path), [f"--restore-from={tmp_path}"])


@pytest.mark.parametrize("passphrase", ["", "sixteen characters"])
def test_the_passphrase_is_exported_with_the_secrets(passphrase, tmp_path, capsys, monkeypatch):
    old, new = Container({"BACKUP_PASSPHRASE": passphrase}, tmp_path / "old"), Container({}, tmp_path / "new")
    provisioning.provide(provisioning.Volumes(old.path(layout.SECRETS)), "compose")
    run(old, ["export-secrets"])
    exported = capsys.readouterr().out
    monkeypatch.setattr(sys, "stdin", io.StringIO(exported))
    run(new, ["import-secrets"])
    assert capsys.readouterr().out == passphrase
    key = provisioning.Volumes(new.path(layout.SECRETS)).read("authority")["log_signing_key"]
    assert key == json.loads(exported)["log_signing_key"]
