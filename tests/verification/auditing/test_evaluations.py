"""An exported log shows the evaluations that the receipts leave out."""

import pandas as pd
import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

import zkp_nb as zkp
from tests.verification.auditing.evaluations_helpers import VKEY, cosign
from tests.verification.auditing.services import answering, witness_vkey
from zkp_nb.cli import run

pytestmark = pytest.mark.slow("workflows")

FRAME = pd.DataFrame({"ill": [0, 1, 1], "good": [0, 1, 1], "bad": [1, 0, 1]})


def test_the_best_of_two_cannot_be_sent_alone(project, tmp_path):
    source, path = project.commit(FRAME, "test"), tmp_path / "ledger.zkplog"
    bad, good = (project.prove(FRAME, [zkp.confusion("ill", guess)]) for guess in ("bad", "good"))
    with answering(cosign) as url:
        assert (
            run(["export", "log", "--witness", url, "--out", str(path), "--project", str(project.folder)])
            == 0
        )

    def refusal(*receipts, witness=VKEY, **keys):
        policy = {
            "allow": {"untrusted_setup": True},
            "trust": {"logs": project.ledger.key, "witnesses": witness},
            "require": {"witnesses": 0},
            "tables": {"test": {"id": source.id}},
            "evaluations": {"table": "test", "log": path} | keys,
        }
        return " ".join(finding.detail for finding in zkp.audit(receipts, policy).failures)

    assert refusal(good, bad) == refusal(good, max_omitted=1) == ""
    assert "2 evaluations on `test`. The receipts leave out 1" in refusal(good)
    assert "Too few" in refusal(good, bad, until="2999-01-01")
    stranger = Ed25519PrivateKey.generate().public_key().public_bytes_raw()
    assert "Too few" in refusal(good, bad, witness=witness_vkey("witness.example", stranger))
    assert "not in the exported log" in refusal(project.prove(FRAME, [zkp.sum("ill")]))

    lines = path.read_bytes().splitlines()
    lines[bad.index + 1] = lines[good.index + 1]
    path.write_bytes(b"\n".join(lines))
    assert "not those of its checkpoint" in refusal(good)
    path.write_bytes(b"")
    assert "cannot be read" in refusal(good)
