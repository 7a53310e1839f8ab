"""Cosignatures from the real litewitness, and the rules that need them. The slow job `witness` runs this."""

from __future__ import annotations

import shutil
from datetime import UTC, datetime, timedelta

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.verification.auditing.services import litewitness, witness_vkey
from zkp_nb.cli import run
from zkp_nb.errors import LedgerError
from zkp_nb.formats.endorsements import WitnessKey

pytestmark = pytest.mark.slow("witness")

FRAME = pd.DataFrame({"age": [17, 40, 65]})


@pytest.fixture(scope="module")
def witnesses(tmp_path_factory):
    with (
        litewitness(tmp_path_factory.mktemp("one"), "one.example/witness") as one,
        litewitness(tmp_path_factory.mktemp("two"), "two.example/witness") as two,
    ):
        yield one, two


def failed(receipt, keys, **sections):
    policy = {"allow": {"untrusted_setup": True}, "trust": {"witnesses": keys}} | sections
    return [each.rule for each in zkp.audit(receipt, policy).failures]


def test_a_quorum_cosigns_a_growing_log(project, witnesses, tmp_path, capsys):
    one, two = witnesses
    keys, stamp = [one.vkey, two.vkey], ["stamp", "--project", str(project.folder)]
    project.commit(FRAME, "test")
    assert run([*stamp, "--witness", one.url]) == 1
    assert f"add the key {project.ledger.key}" in capsys.readouterr().err
    for each in witnesses:
        each.add_log(project.ledger.key)
    assert project.stamp(witness=one.url) == 1
    path = project.prove(FRAME, [zkp.sum("age")]).save(tmp_path / "sum")
    project.commit(FRAME.head(2), "late")
    assert failed(path, [one.vkey]) == ["witness"]

    assert run([*stamp, str(path), "--witness", one.url]) == 0  # needs a consistency proof from size 1
    assert failed(path, [one.vkey]) == []
    assert failed(path, keys) == ["witness"]
    assert failed(path, keys, require={"witnesses": 1}) == []
    now = datetime.now(UTC)
    dated = {"test": {"committed_before": now + timedelta(hours=1)}}
    assert failed(path, keys, tables=dated) == ["witness", "timestamp"]

    assert run([*stamp, str(path), "--witness", one.url, "--witness", two.url]) == 0
    assert failed(path, keys, tables=dated) == []
    assert failed(path, keys, tables={"test": {"committed_before": now - timedelta(hours=1)}}) == [
        "timestamp"
    ]
    impostor = witness_vkey("one.example/witness", WitnessKey.parse(two.vkey).key.public)
    assert failed(path, [impostor]) == ["witness"]


def test_a_witness_refuses_a_forked_log(tmp_path, witnesses, become):
    witness = witnesses[0]
    ours = zkp.Project(tmp_path / "ours")
    ours.commit(FRAME, "test")
    ours.close()
    shutil.copytree(tmp_path / "ours", tmp_path / "copy")
    witness.add_log(ours.ledger.key)
    ours = zkp.Project(tmp_path / "ours")
    ours.commit(FRAME.head(2), "honest")
    ours.stamp(witness=witness.url)
    ours.close()

    become("forger")
    copy = zkp.Project(tmp_path / "copy")
    for rows in range(3):  # shorter than what the witness saw, as long, and longer
        with pytest.raises(LedgerError, match="another history"):
            copy.stamp(witness=witness.url)
        copy.commit(FRAME + rows + 1, f"other {rows}")
    copy.close()
