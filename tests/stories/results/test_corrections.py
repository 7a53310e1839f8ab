"""Corrections, ids and signers under an agreement without a ledger."""

import shutil
from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.stories.results.conftest import PAYROLL, party
from zkp_nb.cli import run
from zkp_nb.formats.handovers import HandoverStatement

RAISED = PAYROLL.assign(pay=PAYROLL.pay + 1)


def test_a_second_table_must_be_called_a_correction(job):
    sent = job.handover.path.read_bytes()
    (signed_file,) = Path("custodian project").rglob("payroll.parquet")
    signed = signed_file.read_bytes()
    for project in None, "another project":
        with pytest.raises(zkp.ZkpError, match="different table was already handed over"):
            zkp.make_handover(RAISED, job.agreement, project=project)
    assert (job.handover.path.read_bytes(), signed_file.read_bytes()) == (sent, signed)
    with pytest.raises(zkp.ZkpError, match="reason is empty"):
        zkp.make_handover(RAISED, job.agreement, correction=" ")
    RAISED.to_csv("payroll.csv", index=False)
    assert (
        run(
            [
                "handover",
                "payroll.csv",
                "--method",
                "total.agreement",
                "--correction",
                "A late rise",
                "--on-findings",
                "publish",
            ]
        )
        == 0
    )
    audit = zkp.check_result(zkp.prove_result("payroll.handover"), job.agreement.id)
    assert audit.summary.startswith("Confirmed. The data are a correction: `A late rise`.")
    assert [statement.corrects for statement in audit.handovers.values()] == [job.handover.statements[0].id]
    assert "may have signed other tables" in str(audit)
    # Signing it again elsewhere does not shed the reason.
    again = zkp.make_handover("payroll.csv", job.agreement, project="another project", on_findings="publish")
    assert again.statements[0].reason == "A late rise"


def test_the_custodian_is_warned_that_two_results_can_be_compared(job):
    warning = "can reveal those people's values"
    assert warning not in " ".join(job.handover.notes)
    with pytest.raises(zkp.ZkpError, match=warning):
        zkp.make_handover(RAISED, job.agreement)
    assert warning in str(zkp.make_handover(RAISED, job.agreement, correction="A rise", dry_run=True))
    with pytest.raises(zkp.ZkpError, match=warning):
        zkp.make_handover(RAISED, job.agreement, correction="A rise", accept="small-group")


def test_the_same_table_or_other_terms_need_no_correction(job):
    assert (
        zkp.make_handover(PAYROLL, job.agreement, on_findings="publish").statements == job.handover.statements
    )
    assert (
        not zkp.make_handover(RAISED, job.agreement, organisation="Branch", on_findings="publish")
        .statements[0]
        .reason
    )


def test_a_handover_that_only_the_project_remembers_counts(job):
    shutil.rmtree("custodian/handovers")
    with pytest.raises(zkp.ZkpError, match="already handed over"):
        zkp.make_handover(RAISED, job.agreement)


def test_a_new_agreement_has_a_new_id(job):
    with party("union"):
        terms = {"by": "Union", "custodians": job.key, "period": "2026", "setup": job.agreement}
        again = zkp.agree("total.py", out="again", check=False, **terms)
    assert again.method.setup == job.agreement.method.setup
    assert zkp.check_result(job.result, again.id).status == "failed"


def test_a_mistyped_id_does_not_blame_the_result(job):
    def mistyped(text):
        return text[:9] + ("b" if text[9] == "a" else "a") + text[10:]

    right = job.agreement.id
    for wrong in mistyped(right), right[:-3], right[:-1], right[:-1] + "0", mistyped(job.agreement.method.id):
        with pytest.raises(zkp.ZkpError, match="typing error"):
            zkp.check_result(job.result, wrong)


def test_the_approver_supplies_the_keys_and_the_verdict_names_the_one_that_signed(job):
    with party("analyst"):
        own = zkp.create_key("payroll@example.org")
    proposal = job.agreement.method.with_custodians({"payroll": (job.key, own)})
    options = {"by": "Union", "setup": job.agreement, "out": "approved"}
    with party("union"):
        with pytest.raises(zkp.ZkpError, match=own.split("+")[1]):
            zkp.agree(proposal, custodians=job.key, **options)
        agreement = zkp.agree(proposal, custodians=[own, job.key], **options)
    with party("analyst"):
        verdict = str(
            zkp.check_result(
                zkp.prove_result(zkp.make_handover(RAISED, agreement, on_findings="publish")), agreement.id
            )
        )
    assert own.split("+")[1] in verdict
    assert job.key.split("+")[1] not in verdict


def test_accepting_a_finding_in_a_table_of_an_earlier_release_is_no_correction(job, monkeypatch):
    Path("payroll.csv").write_text("name,sex,pay\nAda,F,31\nBo,M,29\nTotal,,60\n")
    options = {"organisation": "Other Ltd", "accept": "totals-row"}
    sign = HandoverStatement.sign
    # Such a release stated no findings, and kept its statements only in the project.
    with monkeypatch.context() as patch:
        patch.setattr(HandoverStatement, "sign", lambda *arguments: sign(*arguments[:-3]))
        (earlier,) = zkp.make_handover(
            "payroll.csv", job.agreement, on_findings="publish", **options
        ).statements
    shutil.rmtree("custodian/handovers")
    (statement,) = zkp.make_handover(
        "payroll.csv", job.agreement, on_findings="publish", **options
    ).statements
    assert (statement.dataset, statement.reason) == (earlier.dataset, "")
    assert (len(earlier.accepted), len(statement.accepted)) == (0, 1)
