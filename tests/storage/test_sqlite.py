"""SQLite files on network file systems. The mount table is simulated; files, locks and processes are real."""

from __future__ import annotations

import shutil
import sqlite3
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path
from types import SimpleNamespace

import psutil
import pytest

from zkp_nb.errors import VaultError
from zkp_nb.ledger import KnownLogs, Ledger
from zkp_nb.proving.vault import Vault
from zkp_nb.storage.sqlite import JOURNAL_VARIABLE
from zkp_nb.util.filesystems import is_local

Mount = Callable[..., None]
DATASET, SEED, DIGEST = "ab" * 32, b"0123456789abcdef" * 2, bytes(32)


@pytest.fixture
def mount(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Mount:
    """Adds a line to a mount table whose root is a local disk."""
    table = []

    def add(folder: Path, fstype: str, opts: str = "rw") -> None:
        table.append(SimpleNamespace(mountpoint=str(folder.resolve()), fstype=fstype, opts=opts))

    add(Path(tmp_path.anchor), "ext4")
    monkeypatch.setattr(psutil, "disk_partitions", lambda all: table if all else table[:1])
    monkeypatch.delenv(JOURNAL_VARIABLE, raising=False)
    return add


def has_wal(path: Path) -> bool:
    """By the header (sqlite.org/fileformat.html). The file must be closed: reading it drops this process's locks."""
    return path.read_bytes()[18] == 2


def test_the_visible_mount_decides(mount: Mount, tmp_path: Path) -> None:
    home = tmp_path / "home"
    mount(home, "autofs")
    mount(home, "nfs4")
    mount(home / "scratch", "nfs4")
    mount(home / "scratch", "tmpfs")
    mount(tmp_path / "z", "NTFS", "rw,remote")
    (tmp_path / "link").symlink_to(home)
    expected = {"home/a": False, "link/a": False, "z/a": False, "home/scratch/a": True, "homely/a": True}
    assert {name: is_local(tmp_path / name) for name in expected} == expected


@pytest.mark.parametrize("kind", [Vault, Ledger, KnownLogs])
@pytest.mark.parametrize("fstype", ["xfs", "nfs", "cifs", "lustre", "fuse.sshfs", "9p", "unheard-of"])
def test_only_local_files_get_a_wal(mount: Mount, tmp_path: Path, kind: type, fstype: str) -> None:
    mount(tmp_path, fstype)
    kind.open(tmp_path / "file.sqlite").close()
    assert has_wal(tmp_path / "file.sqlite") == (fstype == "xfs")


def test_a_wal_left_on_a_network_file_system_is_recovered(mount: Mount, tmp_path: Path) -> None:
    local, home = tmp_path / "local", tmp_path / "home"
    with closing(Vault.open(local / "vault.sqlite")) as vault:
        vault.put_opening(DATASET, SEED, DIGEST, "loans")
        shutil.copytree(local, home)  # as a killed kernel leaves it
    path = home / "vault.sqlite"
    assert SEED not in path.read_bytes()
    assert SEED in (home / "vault.sqlite-wal").read_bytes()
    mount(home, "nfs4")

    def read(_: int) -> bytes | None:
        with closing(Vault.open(path)) as vault:
            return vault.opening(DATASET)

    with ThreadPoolExecutor(4) as pool:
        assert list(pool.map(read, range(4))) == [SEED] * 4
    assert not has_wal(path)
    assert SEED in path.read_bytes()
    with closing(Vault.open(path)) as vault:
        vault.forget(DATASET)
    assert not any(SEED in each.read_bytes() for each in home.iterdir())


def test_a_wal_in_use_is_not_taken_away(mount: Mount, tmp_path: Path) -> None:
    path = tmp_path / "vault.sqlite"
    with closing(Vault.open(path)) as first:
        first.put_opening(DATASET, SEED, DIGEST, "loans")
        mount(tmp_path, "nfs4")
        with pytest.raises(VaultError, match=r"holds it locked.*close it"):
            Vault.open(path, busy_timeout=0.05)
        assert first.opening(DATASET) == SEED
    with closing(Vault.open(path)) as second:
        assert second.opening(DATASET) == SEED


def test_the_exporting_machine_keeps_the_rollback_journal(
    mount: Mount, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    path = tmp_path / "vault.sqlite"
    for fstype, chosen, wal in [
        ("nfs4", "", False),
        ("xfs", "", False),
        ("xfs", "wal", True),
        ("xfs", "rollback", False),
    ]:
        mount(tmp_path, fstype)
        monkeypatch.setenv(JOURNAL_VARIABLE, chosen)
        Vault.open(path).close()
        assert has_wal(path) == wal
    monkeypatch.setenv(JOURNAL_VARIABLE, "off")
    with pytest.raises(VaultError, match="Set it to wal or rollback"):
        Vault.open(path)


def test_the_file_of_another_program_is_left_alone(mount: Mount, tmp_path: Path) -> None:
    path = tmp_path / "other.sqlite"
    with closing(sqlite3.connect(path)) as other:
        other.executescript("PRAGMA journal_mode = WAL; CREATE TABLE t (x)")
    before = path.read_bytes()
    mount(tmp_path, "nfs4")
    with pytest.raises(VaultError, match="is not a vault"):
        Vault.open(path)
    assert path.read_bytes() == before
