"""Each party can upgrade between any two steps of a job that began in format version 7."""

import json
import shutil
from contextlib import closing
from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.compatibility import fixtures
from tests.compatibility.stored_plans_helpers import assert_whole
from tests.stories.methods.running import zkp_in
from tests.stories.results.conftest import members_of, party, repack
from zkp_nb.verification.verdict import read_receipt

FOLDER = Path(__file__).with_name("v7")
FILES = fixtures.archived(FOLDER / "receipts.tar.xz")
PINNED = json.loads((FOLDER / "manifest.json").read_text())
EXPECTED = json.loads(FILES["parties/expected.json"])
OUTPUTS = {"pivot": "files/pay.xlsx", "rule": "files/teams.csv"}
TRUSTING = {"allow": {"untrusted_setup": True}}


@pytest.fixture
def files(released_setup, tmp_path, monkeypatch):
    """The working directory has the parties' files, and the user is none of them."""
    monkeypatch.setenv("ZKP_NB_CACHE", str(released_setup))
    monkeypatch.chdir(fixtures.unpack(FILES, tmp_path) / "parties")
    with party("stranger"):
        yield tmp_path


@pytest.mark.parametrize("name", PINNED)
def test_a_released_receipt_verifies(name):
    assert read_receipt(FILES[name]).version == 7
    fixtures.assert_verifies_as_pinned(FILES[name], PINNED[name])


@pytest.mark.quick
@pytest.mark.parametrize("job", OUTPUTS)
def test_an_agreement_id_confirms_its_result_and_no_other_file(files, job):
    result, output = Path(f"{job}.result"), OUTPUTS[job]
    assert zkp.check_result(result, EXPECTED[job]).status == "confirmed"
    repack(result, {output: members_of(result)[output] + b"7"})
    assert "file" in {finding.rule for finding in zkp.check_result(result, EXPECTED[job]).failures}


def test_an_agreement_confirms_a_result_only_to_its_contributor(files):
    assert zkp.check_result("pivot.result", "pivot.agreement").status == "unconfirmed"
    with party("union"):
        assert zkp.check_result("pivot.result", "pivot.agreement").status == "confirmed"


@pytest.mark.parametrize("job", OUTPUTS)
def test_a_handover_is_proven_again_with_the_same_file(files, job):
    result = zkp.prove_result(f"{job}.handover", out="again")
    assert zkp.check_result(result, EXPECTED[job]).status == "confirmed"
    assert members_of(result.path)[OUTPUTS[job]] == members_of(f"{job}.result")[OUTPUTS[job]]


def test_a_custodian_hands_the_same_table_over_for_an_agreement(files):
    with party("custodian"):
        handover = zkp.make_handover("staff.csv", "pivot.agreement", out="again", on_findings="publish")
        slip = zkp.make_slips(handover.files[0], by="id", only=[12]).files["12"]
    checked = zkp.check_slip(slip, custodian=EXPECTED["custodian"], receipts="pivot.result")
    assert (checked.values["team"], checked.results) == ("é", ("pay",))


@pytest.mark.quick
@pytest.mark.parametrize(("job", "pay"), [("pivot", "149.25"), ("rule", "149,25")])
def test_a_slip_shows_its_row_as_the_method_reads_it(files, job, pay):
    path = Path(job, "7.slip")
    assert json.loads(path.read_bytes())["slip"] == 2
    slip = zkp.check_slip(path, custodian=EXPECTED["custodian"], receipts=f"{job}.result", verifier="both")
    assert [*map(str, slip.values.values())] == ["7", "a", "M", pay]
    assert (slip.handover.organisation, slip.handover.period) == ("Müller AG", "2026")


def test_a_project_opens_whole_and_proves_with_its_stored_handover(files):
    study = files / "study"
    sent, method = study / "sent", zkp.Method.read(study / "study.method")
    assert len(method.approvals) == 1
    assert not zkp.audit(sent, TRUSTING, method=method).failures
    shutil.rmtree(sent)
    sent.mkdir()
    with party(study / "analyst"):
        with closing(zkp.Project(study / ".zkp")) as project:
            assert_whole(project, json.loads(FILES["study/expected.json"]))
        # With the script, since the project knows the table's file only by its former path.
        zkp_in(study, "run", "--method", "study.method", "study.py")
    audit = zkp.audit(sent, TRUSTING, method=method)
    assert not audit.failures
    assert [statement.period for statement in audit.handovers.values()] == ["2026"]
    assert (sent / "wards.csv").read_bytes() == FILES["study/sent/wards.csv"]
