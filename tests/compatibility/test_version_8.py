"""Each party, and the register, can upgrade between any two steps of a job that began in format version 8."""

import json
from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.compatibility import fixtures
from tests.compatibility.stored_jobs import files as files
from tests.compatibility.stored_jobs import later_clock as later_clock
from tests.compatibility.stored_jobs import server as server
from tests.stories.register.conftest import member_of
from tests.stories.results.conftest import PAYROLL, members_of, party, repack
from zkp_nb.cli import run
from zkp_nb.verification.verdict import read_receipt

FOLDER = Path(__file__).with_name("v8")
FILES = fixtures.archived(FOLDER / "receipts.tar.xz")
PINNED = json.loads((FOLDER / "manifest.json").read_text())
EXPECTED = json.loads(FILES["expected.json"])


def state_of(result):
    return zkp.check_result(result, EXPECTED["total"], online=True).standing.state


@pytest.mark.parametrize("name", PINNED)
def test_a_released_receipt_verifies(name):
    fixtures.assert_verifies_as_pinned(FILES[name], PINNED[name])


def test_the_receipts_have_all_that_the_version_adds():
    shared = read_receipt(FILES["notebook.zkp"])
    split = read_receipt(FILES["wide.zkp"])
    corrected = read_receipt(FILES["second.zkp"])
    assert shared.version == split.version == corrected.version == 8
    assert len(shared.published_outputs) == 8
    assert {finding.kind for finding in shared.handovers[0].accepted} == {"totals-row", "similar-labels"}
    assert split.entry.statement["parameters"]["splits_balances"]
    assert corrected.handovers[0].reason == "Prämien were missing"
    assert corrected.handovers[0].corrects


def test_the_bundles_have_all_that_their_version_adds(files):
    added = {
        "total.agreement": "setup.bases",
        "third.handover": "setup.bases",
        "third.result": "history.json",
    }
    for bundle, member in added.items():
        members = members_of(bundle)
        assert json.loads(members["bundle.json"])["version"] == 2
        assert member in members
    method = zkp.Method.read("notebook.agreement")
    assert method.nonce
    assert [(file.path, file.text) for file in method.public_files] == [("desks.csv", "desk\ncity\nsport\n")]


@pytest.mark.quick(cases=["notebook-report.md"])
@pytest.mark.parametrize(("job", "output"), [("notebook", "report.md"), ("wide", "revenue.csv")])
def test_an_agreement_id_confirms_its_result_and_no_other_file(files, job, output):
    result = f"{job}.result"
    assert zkp.check_result(result, EXPECTED[job]).status == "confirmed"
    member = f"files/{output}"
    repack(result, {member: members_of(result)[member] + b"7"})
    assert "file" in {finding.rule for finding in zkp.check_result(result, EXPECTED[job]).failures}


def test_a_report_of_a_notebook_is_confirmed_only_with_its_figures(files):
    report = Path("notebook.html")
    assert zkp.check_result(report, EXPECTED["notebook"]).status == "confirmed"
    # Without the checksum, only the comparison with the receipt can reveal the change.
    html = report.read_bytes().rpartition(b"<!-- zkp-nb sha256")[0]
    report.write_bytes(html.replace(b">110,698.29<", b">110,698.30<"))
    (failure,) = zkp.check_result(report, EXPECTED["notebook"]).failures
    assert "other figures" in failure.detail


def test_an_encrypted_handover_is_proven_again_with_the_same_files(files):
    with party("analyst"):
        result = zkp.prove_result("notebook.handover", out="again")
    with party("union"):
        assert zkp.check_result(result, "notebook.agreement").status == "confirmed"
    for name in ("files/report.md", "files/sizes.csv"):
        assert members_of(result.path)[name] == members_of("notebook.result")[name]


def test_a_slip_shows_its_row_and_the_accepted_findings(files):
    slip = zkp.check_slip("slips/Total.slip", custodian=EXPECTED["custodian"], receipts="notebook.result")
    assert slip.values["pay"] == 1_162_332
    assert len(slip.results) == 8
    assert len(slip.handover.accepted) == 2


def test_a_custodian_remembers_what_was_handed_over(files):
    sales = Path("sales.csv")
    with party("custodian"):
        zkp.make_handover(sales, "wide.agreement", out="same", on_findings="publish")
        sales.write_text(sales.read_text().replace("4", "5"))
        with pytest.raises(zkp.ZkpError, match="correction"):
            zkp.make_handover(sales, "wide.agreement", out="other")


@pytest.mark.quick(cases=["third.result"])
@pytest.mark.parametrize("name", ["third.result", "third.html"])
def test_a_carried_history_confirms_its_result(files, name):
    audit = zkp.check_result(name, EXPECTED["total"], online=False)
    assert (audit.status, audit.standing.state) == ("confirmed", "current")


def test_a_register_starts_with_its_records(server):
    states = [state_of(f"{name}.result") for name in ("first", "second", "third")]
    assert states == ["corrected", "withdrawn", "current"]
    page = f"/register/{zkp.Method.read('total.agreement').reference}"
    assert "Müller AG" in server.anyone.get("/register/").text
    assert "The wrong year" in server.anyone.get(page).text
    method = zkp.Method.from_bytes(server.anyone.get(f"{page}/method").content, "total.method")
    assert method.agreement_id == EXPECTED["total"]
    assert state_of(server.anyone.get(f"{page}/7.result").content) == "current"
    (history,) = Path("custodian/histories").glob("*.json")
    with member_of(server, "auditor"):
        assert run(["log", "--audit", "first.result", "--audit", str(history)]) == 0


def test_a_register_takes_a_further_correction(server):
    with member_of(server, "custodian"):
        handover = zkp.make_handover(
            PAYROLL.assign(pay=5555), "total.agreement", correction="Back pay", on_findings="publish"
        )
    with member_of(server, "analyst"):
        result = zkp.prove_result(handover)
    assert (state_of("third.result"), state_of(result)) == ("corrected", "current")
