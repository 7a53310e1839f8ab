"""Backups with a passphrase are age files, whatever the speed and the memory of the machine."""

import base64
import io
import os
import shutil
import textwrap
from pathlib import Path

import pyrage
import pytest

import zkp_nb as zkp
from tests.stories.results.conftest import party
from zkp_nb import cli
from zkp_nb.signing.author import default_author
from zkp_nb.signing.backup import passphrases
from zkp_nb.signing.encryption import parse_recipients

PASSPHRASE = "four made up wörds"


@pytest.fixture(autouse=True)
def cheap_scrypt(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(passphrases, "_WORK", 8)


def encrypted(content):
    return b"".join(passphrases.encrypt(io.BytesIO(content), PASSPHRASE))


def decrypted(content):
    return b"".join(passphrases.decrypt(io.BytesIO(content), PASSPHRASE))


@pytest.mark.parametrize("size", [0, 1, 2**16, 2**16 + 1, 2**17])
def test_another_implementation_opens_the_file(size):
    content = os.urandom(size)
    assert (
        pyrage.passphrase.decrypt(encrypted(content), PASSPHRASE) == content == decrypted(encrypted(content))
    )


@pytest.mark.slow("methods")
def test_a_file_of_another_implementation_opens():
    content = os.urandom(2**17)
    assert decrypted(pyrage.passphrase.encrypt(content, PASSPHRASE)) == content


def test_a_cut_or_changed_file_is_damaged():
    whole = encrypted(bytes(2**17))
    mac = whole.index(b"--- ") + 4
    other_mac = whole[:mac] + (b"A" if whole[mac : mac + 1] != b"A" else b"B") + whole[mac + 1 :]
    for content in (whole[:60], whole[:-1], whole[: -(2**16) - 16], whole + b"x", other_mac):
        with pytest.raises(passphrases.DamagedFile):
            decrypted(content)


def test_the_text_form_is_restored_without_the_files_of_macos():
    with party("author"):
        assert cli.run(["key", "create", "Zoë Łuk"]) == 0
        assert default_author() == "Zoë Łuk"
        zkp.Project("author project").close()
        Path("author project/._vault.sqlite").write_bytes(bytes(4096))
        key = zkp.write_backup("desk.age", passphrase=PASSPHRASE).key
    lines = textwrap.wrap(base64.b64encode(Path("desk.age").read_bytes()).decode(), 64)
    text = "\r\n".join(
        ["", "-----BEGIN AGE ENCRYPTED FILE-----", *lines, "-----END AGE ENCRYPTED FILE-----", ""]
    )
    Path("text.age").write_bytes(text.encode())
    with party("new"):
        zkp.restore_backup("text.age", passphrase=PASSPHRASE)
        assert key.startswith("Zoe-Luk+")
        assert default_author() == "Zoë Łuk"
    assert Path("new project/vault.sqlite").exists()


def test_a_lack_of_memory_or_room_is_named_early(monkeypatch):
    with party("author"):
        zkp.create_key("author@example.org")
        zkp.write_backup("desk.age", passphrase=PASSPHRASE)
        with monkeypatch.context() as patch:
            patch.setattr(passphrases, "available_memory", lambda: 1000)
            with pytest.raises(zkp.ZkpError, match="free memory"):
                zkp.restore_backup("desk.age", passphrase=PASSPHRASE)
        full = shutil.disk_usage(".")._replace(free=0)
        monkeypatch.setattr(shutil, "disk_usage", lambda _: full)
        with pytest.raises(zkp.ZkpError, match="lacks room"):
            zkp.write_backup("other.age", passphrase=PASSPHRASE)


@pytest.mark.parametrize("key", ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5", "age1pq1qqqqqqqq"])
def test_a_key_of_another_kind_is_not_called_mistyped(key):
    with pytest.raises(zkp.ZkpError, match="SSH, post-quantum or plugin key"):
        parse_recipients(key)
