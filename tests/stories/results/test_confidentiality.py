"""Encrypted handovers, what a stopped run leaves behind, and handovers that unpack to too much."""

import bz2
import gzip
import lzma
import os
import signal
import subprocess
import sys
import tempfile
import threading
from pathlib import Path
from zipfile import ZIP_DEFLATED, ZipFile

import numpy as np
import pandas as pd
import pyarrow as pa
import pyrage
import pytest

import zkp_nb as zkp
from tests.stories.results.conftest import PAYROLL, members_of, party, repack
from zkp_nb.cli import run
from zkp_nb.signing.encryption import open_encrypted
from zkp_nb.stories.custody.recipients import earlier_recipients, remember_recipients
from zkp_nb.util.scratch import LastingFolder, confidential_folder
from zkp_nb.verification.loading.sizes import unpacked_size

HOLDS_DATA = """
import select, sys
from zkp_nb.util.scratch import confidential_folder
with confidential_folder() as folder:
    (folder / "payroll.csv").touch()
    print(flush=True)
    # Python would not handle a signal that arrives just before one endless wait.
    while not select.select([sys.stdin], [], [], 0.1)[0]:
        pass
"""


@pytest.fixture
def temporary(tmp_path, monkeypatch):
    folder = tmp_path / "temporary"
    folder.mkdir()
    monkeypatch.setattr(tempfile, "tempdir", str(folder))
    return folder


def test_only_the_analyst_can_prove_an_encrypted_handover(job, temporary):
    with party("analyst"):
        key = zkp.encryption_key()
        assert zkp.encryption_key() == key
    colleague = pyrage.x25519.Identity.generate()
    handover = zkp.make_handover(
        PAYROLL, job.agreement, to=[key, str(colleague.to_public())], on_findings="publish"
    )
    content = handover.path.read_bytes()
    assert b"Lovelace" not in content
    assert b"Lovelace" in pyrage.decrypt(content, [colleague])
    with pytest.raises(zkp.ZkpError, match="there is no key"):
        zkp.prove_result(handover)
    zkp.encryption_key()
    with pytest.raises(zkp.ZkpError, match="not encrypted to the key"):
        zkp.prove_result(handover)
    with pytest.raises(zkp.ZkpError, match=r"is encrypted.*zkp prove"):
        zkp.make_handover(PAYROLL, handover)
    with party("analyst"):
        assert [*zkp.prove_result(handover).tables] == ["total"]
        for damaged in (content[:-100], content[:-1] + bytes([content[-1] ^ 1])):
            handover.path.write_bytes(damaged)
            with pytest.raises(zkp.ZkpError, match="incomplete, or was changed"):
                zkp.prove_result(handover)
    assert list(temporary.iterdir()) == []


def test_a_correction_is_encrypted_to_the_earlier_recipients(job):
    analyst = pyrage.x25519.Identity.generate()
    first = zkp.make_handover(PAYROLL, job.agreement, to=str(analyst.to_public()), on_findings="publish")
    sent = first.path.read_bytes()
    for dry_run in (True, False):
        with pytest.raises(zkp.ZkpError, match=r"Nothing was signed.*--to KEY"):
            zkp.make_handover(PAYROLL, job.agreement, dry_run=dry_run)
    assert first.path.read_bytes() == sent
    first.path.unlink()
    assert not zkp.make_handover(PAYROLL, job.agreement, on_findings="publish").recipients
    (earlier,) = first.statements
    for pay, out in enumerate([None, "renamed"]):
        corrected = zkp.make_handover(
            PAYROLL.assign(pay=pay), job.agreement, correction="A rise", out=out, on_findings="publish"
        )
        assert b"Lovelace" in pyrage.decrypt(corrected.path.read_bytes(), [analyst])
        (statement,) = corrected.statements
        assert (statement.corrects, statement.reason) == (earlier.id, "A rise")
        earlier = statement


def test_tables_with_different_recipients_stay_encrypted(tmp_path):
    for table, keys in {"pay": ["a", "b"], "hours": ["b"], "leave": ["c"]}.items():
        remember_recipients([tmp_path / table], keys)
    assert earlier_recipients([tmp_path / "pay", tmp_path / "hours"]) == ["b"]
    assert earlier_recipients([tmp_path / "hours", tmp_path / "leave"]) == ["b", "c"]


def test_without_recorded_recipients_a_plain_correction_warns(job):
    first = zkp.make_handover(PAYROLL, job.agreement, to=zkp.encryption_key(), on_findings="publish")
    sent = first.path.read_bytes()
    (recipients,) = Path("custodian/handovers").glob("*.recipients")
    recipients.unlink()  # Earlier releases wrote none.
    raised = PAYROLL.assign(pay=PAYROLL.pay + 1)
    with pytest.raises(zkp.ZkpError, match=r"Nothing was signed.*--to KEY"):
        zkp.make_handover(raised, job.agreement, correction="A rise")
    assert first.path.read_bytes() == sent
    renamed = zkp.make_handover(
        raised, job.agreement, correction="A rise", out="renamed", on_findings="publish"
    )
    assert "no record of whether" in renamed.notes[0]


def test_the_analyst_gets_a_review_if_a_handover_has_none(job):
    assert any("fewer than 10 people" in warning for warning in job.result.disclosed.warnings)
    members = members_of(job.handover)
    del members["files/review.txt"]
    with ZipFile("earlier.handover", "w") as archive:
        for name, content in members.items():
            archive.writestr(name, content)
    warnings = zkp.prove_result("earlier.handover").disclosed.warnings
    assert any("fewer than 10 people" in warning for warning in warnings)


def test_armor_after_a_blank_line_is_opened_with_a_file_of_mixed_keys(job, temporary, monkeypatch):
    identity = pyrage.x25519.Identity.generate()
    armored = pyrage.encrypt(job.handover.path.read_bytes(), [identity.to_public()], armored=True)
    Path("mailed.handover").write_bytes(b"\r\n" + armored + b"\n")
    monkeypatch.setenv("ZKP_NB_ENCRYPTION_KEY", "keys.txt")
    Path("keys.txt").write_text("AGE-SECRET-KEY-PQ-1QQQ\n")
    with pytest.raises(zkp.ZkpError, match="needs an X25519 key"):
        zkp.encryption_key()
    Path("keys.txt").write_text(f"AGE-SECRET-KEY-PQ-1QQQ\n{identity}\n")
    with open_encrypted("mailed.handover", "handover", temporary) as bundle:
        assert zkp.Method.in_bundle(bundle).id == job.agreement.method.id


def test_a_damaged_setup_names_the_agreement(job, temporary):
    repack(job.agreement.path, {"setup.bases": members_of(job.agreement.path)["setup.bases"][:-7]})
    with pytest.raises(zkp.ZkpError, match=r"total\.agreement is damaged") as refusal:
        zkp.make_handover(PAYROLL, job.agreement)
    assert str(temporary) not in str(refusal.value)


def test_a_wrong_key_never_gives_an_unencrypted_handover(job, capsys):
    private = str(pyrage.x25519.Identity.generate())
    command = [
        "handover",
        "payroll.csv",
        "--method",
        str(job.agreement.path),
        "--out",
        "new",
        "--on-findings",
        "publish",
    ]
    for key in ("", job.key, zkp.encryption_key()[:-1], private):
        assert run([*command, "--to", key]) == 1
        message = capsys.readouterr().err
        assert "zkp key encryption" in message
        assert private not in message
    assert run(["handover", "payroll.csv", "--to", zkp.encryption_key()]) == 2
    assert not Path("new.handover").exists()


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_a_key_file_of_age_keygen_is_read(encoding, tmp_path, monkeypatch):
    identity = pyrage.x25519.Identity.generate()
    path = tmp_path / "key.txt"
    monkeypatch.setenv("ZKP_NB_ENCRYPTION_KEY", str(path))
    path.write_bytes(f"# public key: {identity.to_public()}\r\n{identity}\r\n".encode(encoding))
    assert zkp.encryption_key() == str(identity.to_public())
    path.write_bytes(path.read_bytes()[:-20])
    with pytest.raises(zkp.ZkpError, match="damaged"):
        zkp.encryption_key()


@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no such signals")
@pytest.mark.parametrize("name", ["SIGTERM", "SIGKILL"])
def test_no_data_outlive_a_stopped_process(name, temporary):
    with subprocess.Popen(
        [sys.executable, "-c", HOLDS_DATA],
        env=os.environ | {"TMPDIR": str(temporary)},
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
    ) as process:
        process.stdout.readline()
        with confidential_folder() as own, confidential_folder():
            assert own.exists()
            assert list(temporary.rglob("payroll.csv"))
        process.send_signal(signal.Signals[name])
        assert process.wait(60) == -signal.Signals[name]
    assert bool(list(temporary.iterdir())) == (name == "SIGKILL")
    with confidential_folder():
        assert not list(temporary.rglob("payroll.csv"))


@pytest.mark.parametrize("compress", [bytes, gzip.compress])
def test_a_table_far_larger_than_its_record_is_not_parsed(compress, job, monkeypatch):
    with ZipFile("large.handover", "w", ZIP_DEFLATED) as archive:
        for name, content in members_of(job.handover).items():
            archive.writestr(name, compress(bytes(30 << 20)) if name.endswith(".parquet") else content)
    with pytest.raises(zkp.ZkpError, match="far larger than what the custodian signed"):
        zkp.prove_result("large.handover")
    monkeypatch.setenv("ZKP_NB_HANDOVER_MARGIN_MB", "40")
    with pytest.raises(zkp.ZkpError, match="cannot be read"):
        zkp.prove_result("large.handover")


def test_each_compression_is_measured(tmp_path):
    content = bytes(800_000)
    path = tmp_path / "table"
    for compress in (gzip.compress, bz2.compress, lzma.compress, pa.Codec("zstd").compress, pa.compress):
        path.write_bytes(compress(content))
        assert unpacked_size(path, 10**6) == len(content)
    with ZipFile(path, "w", ZIP_DEFLATED) as archive:
        archive.writestr("sheet1.xml", content)
    assert unpacked_size(path, 10**6) == len(content)
    pd.DataFrame({"pay": np.zeros(100_000)}).to_parquet(path)
    assert unpacked_size(path, 10**6) >= len(content)


def test_a_lasting_folder_can_be_collected_in_another_thread(monkeypatch):
    errors = []
    monkeypatch.setattr(sys, "unraisablehook", lambda raised: errors.append(raised.exc_value))
    holder = [LastingFolder()]
    path = holder[0].path
    thread = threading.Thread(target=holder.clear)
    thread.start()
    thread.join()
    assert errors == []
    assert not path.parent.exists()
