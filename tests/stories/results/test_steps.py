"""Agree, hand over, prove and check, with one file from each party."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pandas as pd
import polars as pl
import pytest

import zkp_nb as zkp
from tests.audit_boundary_helpers import files_imported_by, inside_package
from tests.stories.results.conftest import DUMMY, PAYROLL, SCRIPT, members_of, party, repack
from zkp_nb import srs
from zkp_nb.cli import run
from zkp_nb.verification.openings import Opening


@pytest.mark.quick
def test_the_agreement_or_its_id_confirms_the_result(job):
    with party("union"):
        assert zkp.check_result(job.result, job.agreement).status == "confirmed"
    with party("employee"):
        audit = zkp.check_result(job.result.path.read_bytes(), f" {job.agreement.id.upper()}\n")
    assert audit.status == "confirmed"
    assert "as 'Union': only they could forge" in str(audit)
    assert [receipt.name for receipt in audit.trace.receipts] == ["total.csv.zkp"]
    assert [statement.period for statement in audit.handovers.values()] == ["2026"]
    assert job.result.tables["total"].rows == (("F", "4100"), ("M", "4900"))
    assert job.stages
    assert srs.chosen() is None


@pytest.mark.quick
def test_the_check_needs_no_data_library(job):
    code = "from zkp_nb.cli import run\nassert run(sys.argv[1:]) == 0"
    files = files_imported_by(
        code, "check", job.result.path, "--method", job.agreement.id, "--report", "r.html"
    )
    assert not any(inside_package(file).startswith(("proving/", "table/", "stories/")) for file in files)
    assert job.agreement.id not in Path("r.html").read_text("utf-8")


@pytest.mark.slow("methods")
def test_proving_needs_no_notebook_session(job):
    blocked = ["duckdb", "zkp_nb.notebook.session", "zkp_nb.notebook.scripts", "zkp_nb.notebook.tracking"]
    code = f"import sys; sys.modules |= dict.fromkeys({blocked}); "
    code += "from zkp_nb.cli import run; sys.exit(run(sys.argv[1:]))"
    subprocess.run([sys.executable, "-c", code, "prove", job.handover.path, "--out", "again"], check=True)
    assert zkp.check_result("again.result", job.agreement.id).ok


@pytest.mark.quick
def test_a_pandas_job_needs_no_other_data_libraries(job):
    code = """import sys
from zkp_nb.cli import run
assert run("handover payroll.csv --method total.agreement --correction other -q --on-findings publish".split()) == 0
assert run("prove payroll.handover -q".split()) == 0
assert run([*"agree --by Union --no-check --out new --custodian".split(), sys.argv[1], "total.py"]) == 0
sys.exit(" ".join({"polars", "duckdb", "sqlglot"} & {*sys.modules}) or 0)"""
    done = subprocess.run([sys.executable, "-c", code, job.key], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr


@pytest.mark.quick
def test_nothing_in_a_file_confirms_its_setup(job, capsys):
    """To a reader who did not contribute, this could be an analyst's setup under the name of the union."""
    for method in (job.agreement, job.agreement.method.id, None):
        audit = zkp.check_result(job.result, method)
        assert (audit.ok, audit.status) == (False, "unconfirmed")
        assert "the setup" in audit.summary
        print(audit, audit.to_json())
    assert run(["method", "show", "total.agreement"]) == 0
    assert job.agreement.id not in capsys.readouterr().out
    for file in (job.agreement, job.handover, job.result):
        assert job.agreement.id.encode() not in file.path.read_bytes()
    with party("union"):
        assert zkp.check_result(job.result).status == "unconfirmed"
        with pytest.raises(zkp.ZkpError, match="confirms nothing"):
            zkp.check_result(job.result, job.result)


def test_approving_a_proposal_takes_its_setup_from_its_author(job):
    with party("council"):
        approved = zkp.agree(job.agreement, by="Council", custodians=job.key, out="approved")
        assert approved.method.setup.contributors == ("Council",)
        assert "replaces the one made by 'Union'" in approved.notes[-1]
        assert zkp.check_result(job.result, approved.id).status == "failed"
        repack(job.result, {"method.method": approved.method.to_bytes()})
        assert "not the setup that the method names" in str(zkp.check_result(job.result, approved.id))
    assert run(["method", "sign", "approved.agreement"]) == 0
    with party("council"):
        again = zkp.agree(approved, by="Council", custodians=job.key)
    assert (again.id, len(again.method.approvals)) == (approved.id, 1)
    with pytest.raises(zkp.ZkpError, match="not the one that the method names"):
        zkp.make_handover(
            PAYROLL, repack(approved, {"setup.bases": members_of(job.agreement)["setup.bases"]})
        )


@pytest.mark.quick
def test_only_the_handover_holds_secrets(job):
    handover, result = members_of(job.handover), b"".join(members_of(job.result).values())
    assert b"CONFIDENTIAL" in handover["CONFIDENTIAL.txt"]
    assert os.name == "nt" or job.handover.path.stat().st_mode & 0o077 == 0
    assert {*members_of(job.result)} == {
        "bundle.json",
        "method.method",
        "files/total.csv",
        "files/total.csv.zkp",
    }
    assert Opening.read(handover["files/0/payroll.signed.opening"]).seed.encode() not in result
    assert b"Lovelace" not in result
    with pytest.raises(zkp.ZkpError, match="CONFIDENTIAL"):
        zkp.check_result(job.handover, job.agreement)


@pytest.mark.quick
def test_edited_files_fail(job):
    repack(job.result, {"files/total.csv": b"sex,pay\nF,4900\nM,4900\n"})
    assert zkp.check_result(job.result, job.agreement.id).status == "failed"
    repack(job.handover, {"files/0/payroll.parquet": PAYROLL.assign(pay=1).to_parquet()})
    with pytest.raises(zkp.ZkpError, match="cannot be imported"):
        zkp.prove_result(job.handover)


def test_a_report_or_a_folder_is_checked_by_the_id(job, tmp_path):
    with party("union"):
        report = zkp.report(job.result, method=job.agreement).path
    text = report.read_text("utf-8")
    assert "<b>2026</b> · Data handed over on" in text
    assert "you took part" not in text
    shutil.unpack_archive(job.result.path, tmp_path / "sent", "zip")
    (tmp_path / "sent/bundle.json").unlink()
    for sent in (job.result.path, report, tmp_path / "sent"):
        assert run(["audit", str(sent), "--method", job.agreement.id]) == 0
        assert zkp.check_result(sent, "-".join(["aaaaaa"] * 5)).status == "failed"
        with party("union"):
            assert zkp.check_result(sent).summary == "Valid, but you have not confirmed the method."
    with party("union"):
        assert zkp.check_result(tmp_path / "sent/files").failures
    with pytest.raises(zkp.ZkpError, match="an id is not enough"):
        zkp.check_result(tmp_path / "sent/files", job.agreement.id)


@pytest.mark.quick
def test_a_slip_belongs_to_the_result(job):
    slip = zkp.make_slips(job.handover.files[0], by="name", only=["Bo"]).files["Bo"]
    checked = zkp.check_slip(slip, custodian=job.key, receipts=job.result)
    assert (checked.results, checked.handover.period) == (("total",), "2026")


@pytest.mark.slow("methods")
def test_two_custodians_with_a_pattern_a_file_and_a_frame(job):
    reading = "pd.concat([pd.read_csv(file) for file in sorted(glob.glob('pay-*.csv'))])\n"
    reading += "payroll = pd.concat([payroll, pd.read_csv('payroll.csv'), pd.read_csv('temps.csv')])"
    Path("all.py").write_text("import glob\n" + SCRIPT.replace('pd.read_csv("payroll.csv")', reading))
    for name in ("pay-1.csv", "pay-2.csv", "temps.csv"):
        Path(name).write_text(DUMMY)
    with party("agency"):
        keys = [f"temps={zkp.create_key('agency')}", f"pay={job.key}", f"payroll={job.key}"]
        with pytest.raises(zkp.ZkpError, match="does not name your key"):
            zkp.make_handover("payroll.csv", job.agreement)
    with party("union"):
        agreement = zkp.agree("all.py", by="Union", custodians=keys, setup=job.agreement, check=False)
    with pytest.raises(zkp.ZkpError, match="another custodian"):
        zkp.make_handover("temps.csv", agreement)
    assert (
        run(["handover", "pay-*.csv", "payroll.csv", "--method", "all.agreement", "--on-findings", "publish"])
        == 0
    )
    with party("agency"):
        temps = zkp.make_handover(
            {"temps": pl.DataFrame({"sex": ["F"], "pay": [10]})}, agreement, on_findings="publish"
        )
    with party("analyst"):
        with pytest.raises(zkp.ZkpError, match="exactly one table for `temps`"):
            zkp.prove_result("pay.handover")
        with pytest.raises(zkp.ZkpError, match="different agreements"):
            zkp.prove_result(temps, job.handover)
        assert run(["prove", "pay.handover", "temps.handover"]) == 0
    (table,) = zkp.check_result("all.result", agreement.id).trace.published.values()
    assert table.rows == (("F", "13"), ("M", "6"))


def test_an_agreement_with_a_rule_pads_its_source_and_proves_the_rule(job):
    counts = (
        'n = payroll.groupby("sex").size().reset_index(name="n")\nn[n.n > 10].to_csv("n.csv", index=False)'
    )
    Path("n.py").write_text(SCRIPT.partition("payroll.groupby")[0] + counts)
    pd.DataFrame({"sex": [*"FM"] * 20 + ["X"]}).to_csv("payroll.csv", index=False)
    with party("union"):
        agreement = zkp.agree(
            "n.py", by="Union", custodians=job.key, rule="threshold=10", setup=job.agreement, check=False
        )
    audit = zkp.check_result(
        zkp.prove_result(zkp.make_handover("payroll.csv", agreement, on_findings="publish")), agreement.id
    )
    assert audit.status == "confirmed"
    assert "output" in {finding.rule for finding in audit.findings}
    assert "at most 256 rows" in str(audit)


@pytest.mark.slow("methods")
def test_padding_counts_towards_the_size_of_the_setup(job):
    twice = (
        "payroll = pd.concat([payroll, payroll.assign(pay=1)]).sort_values('pay').head(3)\npayroll.groupby"
    )
    Path("twice.py").write_text(SCRIPT.replace("payroll.groupby", twice))
    with party("union"):
        agreement = zkp.agree("twice.py", by="Union", custodians=job.key, setup=job.agreement, check=False)
    with pytest.raises(zkp.ZkpError, match="zkp agree --rows"):
        zkp.make_handover(pd.DataFrame({"sex": "F", "pay": range(8200)}), agreement, outputs_only=True)


@pytest.mark.quick
@pytest.mark.parametrize(
    ("command", "message"),
    [
        ("agree total.py --by Union", "exists already"),
        ("agree total.py --by Union --force", "needs a custodian"),
        ("agree total.agreement --by Union --name other", "finished method"),
        ("prove total.agreement", "is no handover"),
        ("prove payroll.handover --dry-run", "the method decides"),
        ("check total.result --method agreed-abcdef", "whole id"),
        ("check missing.result", "Check the path"),
        ("ceremony contribute total.agreement --name Bo", "zkp agree"),
    ],
)
def test_a_mistake_is_explained(job, capsys, command, message):
    assert run(command.split()) != 0
    assert message in capsys.readouterr().err


@pytest.mark.quick
def test_a_result_holds_nothing_unchecked(job):
    honest = job.result.path.read_bytes()

    def changed(members):
        job.result.path.write_bytes(honest)
        return repack(job.result.path, members).read_bytes()

    size = honest.index(b"files/total.csv") - 8  # in the local header, which a streaming reader follows
    for reason, data in (
        ("does not write", changed({"files/summary.html": "F 9999"})),
        ("another method", changed({"method.method": "F 9999"})),
        ("repacked", changed({"files/total.csv": "sex,pay\nF,9999\n"}) + honest),
        ("repacked", honest + b"F 9999"),
        ("repacked", honest[:size] + b"\1" + honest[size + 1 :]),
    ):
        checked = zkp.check_result(data, job.agreement)
        assert checked.status == "failed"
        assert reason in checked.failures[-1].detail
