"""The steps print the figures, the verdict and the next step. The rest needs --details."""

import json
import re
from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.stories.results.conftest import party, repack
from tests.stories.results.step_output_helpers import MAX_LINES, beside_figures, beside_method
from zkp_nb.cli import run
from zkp_nb.proving.project import PROVER
from zkp_nb.verification.auditing.conclusions import risks

UK = "file=staff.csv sex=Sex men=M women=F pay_status=Leave full_pay=No hourly_pay=Rate bonus=Bonus"


@pytest.fixture
def printed(capsys):
    def output_of(command, exit_code=0):
        capsys.readouterr()
        actual_code = run(command.split())
        text = "".join(capsys.readouterr())
        assert actual_code == exit_code, text
        return text

    return output_of


@pytest.fixture
def agree(job, printed):
    def output_of(arguments, exit_code=0):
        options = f"--by Union --custodian {job.key} --setup total.agreement --no-check --out new --force"
        with party("union"):
            return printed(f"agree {arguments} {options}", exit_code)

    return output_of


def test_a_short_check_keeps_every_limit_of_trust(job, printed):
    command = f"check total.result --method {job.agreement.id}"
    short = printed(command)
    for words in "4100", "4 rows", "custodian's word", "only they could forge", "no ledger", "Confirmed.":
        assert words in short
    assert short.splitlines()[-1].startswith("Next: ")
    assert "✓ lineage" not in short

    full = printed(f"{command} --details")
    assert "✓ lineage" in full
    assert "From proving `total`: pay in `payroll` is not negative" in full
    assert f"were made with {PROVER}." in full
    fields = json.loads(printed(f"{command} --json"))
    assert (fields["status"], fields["made_with"]) == ("confirmed", [PROVER])


def test_a_short_check_says_all_that_did_not_pass(job, printed):
    unconfirmed = printed("check total.result", 1)
    assert "? `total` (not confirmed)" in unconfirmed
    assert "Next: Get the agreement id" in unconfirmed

    repack("total.result", {"files/total.csv": "sex,pay\nF,1\nM,1\n"})
    failed = printed(f"check total.result --method {job.agreement.id}", 1)
    assert "✓" not in failed + unconfirmed
    for finding in zkp.check_result("total.result", job.agreement.id).failures:
        assert str(finding) in failed
    assert "Next: do not use these figures" in failed


def test_prove_names_unread_columns_and_warns_even_if_quiet(job, printed):
    short = printed("prove payroll.handover")
    assert re.search("`payroll` has 4 rows.*`name`", short)
    assert "Rough facts about `pay`" in short
    assert "`total` has 2 rows" not in short
    assert "can identify individuals" in printed("prove payroll.handover -q")

    full = printed("prove payroll.handover --details")
    assert all(line.removeprefix("`total`: ") in full for line in job.result.disclosed.properties)
    assert "your code" not in full


def test_a_report_is_titled_and_has_no_needless_warning(job):
    report = zkp.report("total.result", "report.html", method=job.agreement.id)
    assert "<h1>Report on total: 2026</h1>" in report.path.read_text("utf-8")
    assert [risk.topic for risk in risks(report.audit) if risk.is_open] == ["Ledger"]
    unconfirmed = zkp.check_result("total.result")
    assert {"Setup", "Method", "Sender"} <= {risk.topic for risk in risks(unconfirmed) if risk.is_open}


@pytest.mark.slow("methods")
def test_agree_warns_of_missing_terms_and_keeps_conventions_for_details(agree):
    short = agree("total.agreement")
    assert re.search("Warning: .* no organisation, .* --organisation TEXT --force", short)
    full = agree("total.agreement --organisation Acme --details")
    assert "Warning" not in full
    for convention in "Statistics skip missing values", "Arithmetic on integers":
        assert convention in full
        assert convention not in short


def test_agree_lists_a_withheld_result_once(agree):
    Path("shown.py").write_text(
        "import pandas as pd\nstaff = pd.read_csv('payroll.csv')\nprint(staff)\nprint(len(staff))\n"
    )
    assert agree("shown.py").count("Withheld") == 1
    assert agree("new.agreement").count("Withheld") == 1


def test_the_first_mistakes_name_their_fix(agree, printed):
    assert "--custodian is empty" in printed("agree total.py --by Union --force --custodian=", 1)
    Path("payroll.csv").unlink()
    refusal = agree("total.py", 1)
    assert "payroll.csv does not exist" in refusal
    assert "Change the script" not in refusal


def test_proving_a_data_file_points_to_its_handover(printed, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("staff.csv").write_text("pay\n1\n2\n")
    assert "handover" not in printed("prove staff.csv")
    Path("other.handover").touch()
    Path("staff.handover").touch()
    assert "run: zkp prove staff.handover" in printed("prove staff.csv")


@pytest.mark.slow("methods")
def test_the_steps_of_the_uk_method_print_few_lines(agree, printed):
    rows = (f"{'FM'[row % 2]},No,{12 + row * 37 % 1900 / 100:.2f},{500 * (row % 3)}\n" for row in range(260))
    Path("staff.csv").write_text("Payroll\n\nSex,Leave,Rate,Bonus\nf,no,15,0\n" + "".join(rows))
    agreed = agree(f"uk-gender-pay-gap {UK} --organisation Acme --period 2026")
    assert len(beside_method(agreed)) <= MAX_LINES
    assert len(agreed.split()) < 600
    handed_over = printed("handover staff.csv --method new.agreement --on-findings publish")
    assert len(beside_method(handed_over)) <= MAX_LINES
    assert re.search("Note: staff.csv: Skipped .*'Sex'.*'Leave'", handed_over)
    for command in (
        "prove staff.handover --out uk",
        f"check uk.result --method {agreed.split()[-1]} --report report.html",
    ):
        assert len(beside_figures(printed(command))) <= MAX_LINES, command
    assert re.search(
        "<h1>Report on UK gender pay gap .*: Acme, 2026<", Path("report.html").read_text("utf-8")
    )
