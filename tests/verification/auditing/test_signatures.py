"""Signed entries: keys, automatic and later signing, and signatures that were moved or altered."""

from __future__ import annotations

import json
import os
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb.cli import run
from zkp_nb.errors import LedgerError
from zkp_nb.ledger.keys import create_key, key_path
from zkp_nb.verification.verdict import read_receipt

FRAME = pd.DataFrame({"age": [17, 40, 65]})


def signed_by(receipts, key):
    audit = zkp.audit(receipts, {"allow": {"untrusted_setup": True}, "trust": {"signers": key}})
    assert audit.ok or {finding.rule for finding in audit.failures} == {"signer"}
    return audit.ok


def test_without_a_key_a_receipt_has_the_earlier_format(project):
    document = json.loads(project.commit(FRAME, "loans").receipt.to_bytes())
    assert document["version"] == 1
    assert {"signatures", "stamps"}.isdisjoint(document)
    assert not (project.folder / "endorsements.sqlite").exists()


def test_a_key_is_made_once_and_is_private(capsys):
    assert run(["key", "show"]) == 1
    assert run(["key", "create", "Ada Lovelace"]) == 1
    assert run(["key", "create", "ada@example.org"]) == 0
    public, secret = capsys.readouterr().out, key_path().read_text()
    assert run(["key", "create", "bo@example.org"]) == 1
    assert run(["key", "show"]) == 0
    assert (capsys.readouterr().out, key_path().read_text()) == (public, secret)
    assert os.name != "posix" or key_path().stat().st_mode & 0o077 == 0


@pytest.mark.parametrize("content", ["", "PRIVATE+KEY+a+b+c", None])
def test_a_damaged_or_missing_key_logs_nothing(project, tmp_path, monkeypatch, content):
    monkeypatch.setenv("ZKP_NB_SIGNING_KEY", str(tmp_path / "my.key"))
    if content is not None:
        (tmp_path / "my.key").write_text(content)
    with pytest.raises(LedgerError, match="signing key"):
        project.commit(FRAME, "loans")
    assert project.ledger.size == 0


def test_each_user_signs_only_their_own_entries(project, become):
    become("ada")
    ada = create_key("ada@example.org")
    loans = project.commit(FRAME, "loans")
    become("bo")
    bo = create_key("bo@example.org")
    receipt = project.prove(FRAME, [zkp.sum("age")])
    assert (signed_by(receipt, bo), signed_by(receipt, ada)) == (True, False)
    assert not signed_by(project.receipt(loans.index), bo)
    for key in (ada, bo):
        policy = {"allow": {"untrusted_setup": True}, "tables": {"loans": {"signed_by": key}}}
        audit = zkp.audit(receipt.to_bytes(), policy)
        assert audit.ok if key == ada else audit.status == "failed"


def test_a_reviewer_adds_a_signature(release, tmp_path, capsys):
    path = Path(tmp_path / "model.zkp")
    path.write_bytes((release.receipts / "model.zkp").read_bytes())
    reviewer = create_key("bo@example.org")
    assert not signed_by(path, reviewer)
    assert run(["sign", str(path)]) == 0
    once = path.read_bytes()
    assert run(["sign", str(path)]) == 0
    assert path.read_bytes() == once
    assert signed_by(path, reviewer)
    assert signed_by(path, release.signer)
    assert run(["verify", str(path), "--verifier", "native"]) == 0
    assert "Signed by `ada@example.org` and `bo@example.org`" in capsys.readouterr().out
    policy = {"allow": {"untrusted_setup": True}, "tables": {"test": {"signed_by": reviewer}}}
    assert zkp.audit(path, policy).status == "failed"
    assert run(["sign", str(path), "--tables"]) == 0
    assert zkp.audit(path, policy)


def test_a_signature_holds_for_one_entry_and_one_key(release):
    model, other = (read_receipt(release.receipts / name) for name in ("model.zkp", "leakage.zkp"))
    own, moved = model.signatures[0], other.signatures[0]
    for forged in (
        moved,
        moved.model_copy(update={"index": own.index}),
        own.model_copy(update={"key": create_key("ada@example.org")}),
        own.model_copy(update={"signature": "AAAA"}),
    ):
        verdict = zkp.verify(model.model_copy(update={"signatures": (forged,)}).to_bytes())
        assert verdict.failure.startswith("A signature or stamp in the receipt is invalid.")
