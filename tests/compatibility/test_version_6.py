"""What format version 6 added keeps its meaning, its programs and its verdict."""

import json
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.compatibility import fixtures
from tests.stories.methods.running import LENIENT, zkp_in
from zkp_nb.circuits.kinds import MODULE_OF, OPERATION_MODULE_OF

FOLDER = Path(__file__).with_name("v6")
FILES = fixtures.archived(FOLDER / "receipts.tar.xz")
PINNED = json.loads((FOLDER / "manifest.json").read_text())
CUSTODIAN = FILES["custody/custodian.txt"].decode()
TRUSTING = {"allow": {"untrusted_setup": True}}


@pytest.fixture
def files(released_setup, tmp_path, monkeypatch):
    monkeypatch.setenv("ZKP_NB_CACHE", str(released_setup))
    monkeypatch.setenv("ZKP_NB_DATA", str(tmp_path / "custody/data"))
    return fixtures.unpack(FILES, tmp_path)


def audit_failures(receipts, policy, **options):
    return " ".join(finding.detail for finding in zkp.audit(receipts, policy, **options).failures)


@pytest.mark.parametrize("name", PINNED)
def test_a_released_receipt_verifies(name):
    fixtures.assert_verifies_as_pinned(FILES[name], PINNED[name])


def test_every_kind_with_a_plan_has_a_receipt():
    assert {name for name in FILES if name.endswith(".zkp")} == {*PINNED}
    kinds = {kind for pin in PINNED.values() for kind in pin["kinds"]}
    assert {*OPERATION_MODULE_OF.keys() & MODULE_OF.keys(), "plan", "partitioned", "trained"} - kinds == set()


@pytest.mark.quick
def test_a_published_folder_meets_its_method_and_its_output_rule(files):
    sent, method = files / "custody/sent", files / "custody/job.method"
    policy = TRUSTING | {"output_rule": {"preset": "opensafely", "dominance": 90}}
    assert len(zkp.Method.read(method).approvals) == 1
    assert audit_failures(sent, policy, method=method) == ""
    (sent / "teams.csv").write_bytes(FILES["custody/sent/teams.csv"].replace(b"1266", b"1267"))
    assert "teams.csv" in audit_failures(sent, policy, method=method)


def test_published_values_match_their_files(files):
    assert audit_failures(files / "analysis/published", LENIENT) == ""


@pytest.mark.quick
def test_a_slip_shows_its_row_of_the_source(files):
    slip = zkp.check_slip(
        FILES["custody/slips/7.slip"], custodian=CUSTODIAN, receipts=files / "custody/sent", verifier="both"
    )
    assert slip.values == {"id": 7, "team": "a", "pay": 107}


@pytest.mark.quick
def test_an_opening_of_a_padded_table_tells_its_table_from_another(files):
    receipt, opening = files / "custody/staff.signed.zkp", files / "custody/staff.signed.opening"
    staff = pd.read_csv(files / "custody/staff.csv")
    assert zkp.verify(receipt, table=staff, opening=opening).failure == ""
    refused = zkp.verify(receipt, table=staff[:-1], opening=opening)
    assert [check.name for check in refused.checks if not check.ok] == ["table"]


def test_a_project_proves_on_its_adopted_table_with_the_signature(files):
    script = "import pandas as pd\nstaff = pd.read_csv('staff.csv')\n"
    script += "staff.groupby('team')[['pay']].max().to_csv('top.csv')"
    (files / "custody/top.py").write_text(script)
    zkp_in(files / "custody", "run", "--outputs-only", "top.py")
    policy = TRUSTING | {"tables": {"staff": {"signed_by": [CUSTODIAN]}}}
    assert audit_failures(files / "custody/top.csv.zkp", policy) == ""


def test_an_exported_log_shows_an_omitted_evaluation(files):
    good, bad, log = (files / "evaluations" / name for name in ("good.zkp", "bad.zkp", "ledger.zkplog"))
    policy = TRUSTING | json.loads(FILES["evaluations/policy.json"])
    policy |= {"require": {"witnesses": 0}, "evaluations": {"table": "test", "log": log}}
    assert audit_failures([good, bad], policy) == ""
    assert "leave out 1" in audit_failures([good], policy)
