"""The method file: reading, signing and dating it."""

from datetime import UTC, datetime, timedelta

import pytest

import zkp_nb as zkp
from tests.stories.methods.running import LENIENT
from tests.verification.auditing.conftest import authority  # noqa: F401
from zkp_nb.cli import run
from zkp_nb.errors import MethodError
from zkp_nb.ledger.keys import create_key

CODE = "out = staff[staff.pay > 2500].groupby('sex')[['pay']].sum()"


def test_edits_and_damage_are_refused(analyst):
    method = analyst.method(CODE)
    path = method.save("agreed")
    text = path.read_text()
    for changed, message in {
        text.replace("pay > 2500", "pay > 0"): "was edited",
        text.replace('"2500"', '"2501"'): "was edited",
        text.replace("2500", "2501"): "was edited",
        text.replace('"kind"', '"steps": {}, "kind"'): "not a method file",
        text.replace(f'"version": {method.version}', '"version": 99'): "Upgrade",
        text.replace('"table":"staff"', '"table":"other"'): "not the tables",
        text[:-20]: "damaged",
        "[" * 100_000: "not a method file",
    }.items():
        path.write_text(changed)
        with pytest.raises(MethodError, match=message):
            zkp.Method.read(path)
    path.write_bytes(text.replace("\n", "\r\n").encode("utf-16"))
    assert zkp.Method.read(path).id == method.id


@pytest.mark.slow("methods")
def test_a_policy_requires_signatures_and_a_date(analyst, authority, monkeypatch):  # noqa: F811
    method, receipt = analyst.method(CODE), analyst.publish(CODE)
    path = str(method.save("agreed"))
    monkeypatch.setenv("ZKP_NB_SIGNING_KEY", "reader.key")
    key = create_key("reader")

    def failures(days=1, **rule):
        deadline = datetime.now(UTC) + timedelta(days)
        rule = {"file": path, "id": method.id, "signed_by": key, "timestamped_before": deadline} | rule
        policy = LENIENT | {"method": rule, "trust": {"timestamp_authorities": str(authority.root)}}
        return len(zkp.audit(receipt, policy).failures)

    assert failures() == 2
    assert run(["method", "sign", path]) == run(["method", "stamp", path, "--timestamp", authority.url]) == 0
    assert (failures(), failures(days=-1), failures(id="other")) == (0, 1, 1)

    signed = zkp.Method.read(path)
    signed.model_copy(update={"name": "other"}).save(path)
    with pytest.raises(MethodError, match="not for this method"):
        zkp.Method.read(path)
    signed.model_copy(update={"name": "other", "approvals": ()}).save(path)
    assert failures(id=None) == 2
