"""A handover leaves results out, and neither party can do so unseen."""

import shutil
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.stories.methods.shown.notebooks import staff, write_notebook
from tests.stories.results.conftest import members_of, party
from zkp_nb.cli import run
from zkp_nb.errors import MethodError
from zkp_nb.formats.bundles import MANIFEST, write_bundle
from zkp_nb.formats.handovers import LeftOut
from zkp_nb.formats.methods.left_out import left_out_by, narrowed
from zkp_nb.formats.methods.output_rules import guarded_output, method_overlaps
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.integrations.ci import junit_xml

CELLS = [
    "assert (df.pay > 0).all()\ndf.groupby('name').pay.sum()",
    "df.groupby('sex').pay.sum()",
    "df.pay.max()",
    "pd.read_csv('fines.csv').amount.sum()",
    "df.age.astype(int).sum()",
]
REAL = staff(42, seed=3).assign(age=lambda table: table.age.where(table.index != 5))
FINES = pd.DataFrame({"amount": range(100, 130)})
TABLES = {"staff": REAL, "fines": FINES}
LEFT_OUT = {"cell_2": "single-people", "cell_5": "choice", "cell_6": "condition"}


@pytest.fixture(scope="module")
def finished(finished_job, tmp_path_factory):
    folder = shutil.copytree(finished_job.folder, tmp_path_factory.mktemp("left out") / "job")
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(folder)
        patch.setenv("ZKP_NB_CACHE", str(finished_job.cache))
        write_notebook(folder, CELLS)
        FINES.to_csv("fines.csv", index=False)
        with party("union"):
            agreement = zkp.agree(
                "job.ipynb", by="Union", custodians=finished_job.key, setup="total.agreement", check=False
            )
        with party("custodian"):
            handover = zkp.make_handover(TABLES, agreement, leave_out="cell_5", on_findings="publish")
        with party("analyst"):
            result = zkp.prove_result(handover)
    return SimpleNamespace(
        folder=folder, id=agreement.id, method=agreement.method, handover=handover, result=result
    )


@pytest.fixture
def job(finished, finished_job, tmp_path, monkeypatch):
    monkeypatch.chdir(shutil.copytree(finished.folder, tmp_path / "job"))
    monkeypatch.setenv("ZKP_NB_CACHE", str(finished_job.cache))
    with party("custodian"):
        yield finished


def status_of(job, members):
    write_bundle(
        Path("forged.result"), "result", {name: data for name, data in members.items() if name != MANIFEST}
    )
    return zkp.check_result("forged.result", job.id).status


def test_the_reader_sees_each_gap_and_no_name(job, capsys):
    assert job.handover.preview.left_out == LEFT_OUT
    assert any("data row 6" in note for note in job.handover.notes)
    checked = zkp.check_result("job.result", job.id)
    assert (checked.status, checked.left_out) == ("confirmed", LEFT_OUT)
    assert checked.method.outputs.keys() == job.method.outputs.keys()
    assert (
        run(["check", "job.result", "--method", job.id, "--report", "r.html", "--notebook", "r.ipynb"]) == 0
    )
    for text in (
        capsys.readouterr().out,
        Path("r.html").read_text("utf-8"),
        Path("r.ipynb").read_text("utf-8"),
    ):
        assert "It covers 2 of the 5 agreed results" in text
        assert "The custodian chose not to publish this result" in text
    assert zkp.check_result("r.html", job.id).left_out == LEFT_OUT
    public = b"".join(members_of("job.result").values()) + str(job.handover.preview).encode()
    assert not any(name.encode() in public for name in REAL.name)


def test_an_analyst_cannot_drop_or_add_anything(job):
    members = members_of("job.result")
    assert status_of(job, members) == "confirmed"
    for part in "cell_4", "source-":
        assert status_of(job, {name: data for name, data in members.items() if part not in name}) == "failed"
    path = next(file.path for file in job.method.files if file.tables[0].output == "cell_5")
    assert status_of(job, members | {f"files/{path}": b"amount\n1\n"}) == "failed"
    receipt = members["files/source-1.zkp"]
    assert ReceiptFile.parse(receipt).version == 9
    assert (
        status_of(job, members | {"files/source-1.zkp": receipt.replace(b'"choice"', b'"condition"')})
        == "failed"
    )


@pytest.mark.slow("methods", one_in=2)
@pytest.mark.parametrize(
    ("left_out", "failure"),
    [
        (LEFT_OUT | {"cell_3": "choice"}, "The method has the output `cell_3`"),
        ({"cell_2": "choice", "cell_6": "choice"}, "The method does not have `cell_5`"),
    ],
)
def test_proofs_for_another_list_fail_the_audit(job, monkeypatch, left_out, failure):
    monkeypatch.setattr(
        "zkp_nb.stories.result.handed_over_part", lambda _, method: narrowed(method, left_out)
    )
    with party("analyst"), pytest.raises(MethodError, match=failure):
        zkp.prove_result(job.handover)


@pytest.mark.parametrize("result", ["cell_3", "cell_99"])
def test_a_custodian_cannot_leave_out_a_result_from_another_table(job, result):
    statement = job.handover.statements[1].model_copy(
        update={"left_out": (LeftOut(result=result, reason="choice"),)}
    )
    with pytest.raises(MethodError, match="no shown result from that table"):
        left_out_by(job.method, {"fines": statement})


@pytest.mark.slow("methods")
def test_another_list_is_a_correction(job):
    assert zkp.make_handover(TABLES, "job.agreement").statements == job.handover.statements
    choices = {"accept": "single-people:cell_2", "leave_out": "cell_5"}
    with pytest.raises(MethodError, match="--correction"):
        zkp.make_handover(TABLES, "job.agreement", on_findings="publish", **choices)
    corrected = zkp.make_handover(
        TABLES, "job.agreement", correction="All consented", on_findings="publish", **choices
    )
    assert corrected.statements[0].corrects == job.handover.statements[0].id
    assert [item.result for item in corrected.statements[0].left_out] == ["cell_5", "cell_6"]


@pytest.mark.parametrize(
    ("pay", "leave_out", "message"),
    [
        (-1, (), "do not meet a condition"),
        (1, "cell_9", "Choose among"),
    ],
)
def test_what_cannot_be_left_out_is_refused(job, pay, leave_out, message):
    tables = TABLES | {"staff": REAL.assign(pay=pay)}
    with pytest.raises(MethodError, match=message):
        zkp.make_handover(tables, "job.agreement", correction="New", leave_out=leave_out)


@pytest.mark.slow("methods")
def test_a_handover_without_any_result_goes_on_and_confirms_no_figure(job, capsys):
    agreement = agree_on(job, "df.groupby('name').pay.sum()")
    handover = zkp.make_handover(REAL, agreement, on_findings="publish")
    assert "No result remains, so readers get no figure." in handover.notes
    with party("analyst"):
        assert run(["prove", str(handover.path)]) == 0
    options = ["--method", agreement.id, "--report", "r.html", "--notebook", "r.ipynb"]
    assert run(["check", "job.result", *options]) == 1
    assert not Path("r.ipynb").exists()
    checked = zkp.check_result("job.result", agreement.id)
    assert (checked.ok, checked.status, checked.verdict) == (False, "unconfirmed", "no-figures")
    assert not checked.failures
    assert b'failures="1"' in junit_xml(checked)
    for text in ("".join(capsys.readouterr()), Path("r.html").read_text("utf-8")):
        assert "It covers 0 of the 1 agreed results" in text
        assert "No figures" in text
        assert "✓ Confirmed" not in text
        assert "Confirmed." not in text
        assert "author vouches" not in text
        assert not any(name in text for name in REAL.name)
    assert zkp.check_result("r.html", agreement.id).left_out == {"cell_2": "single-people"}
    # The receipts of the sources alone do not pass where results remain.
    members = members_of(job.folder / "job.result")
    assert status_of(job, {name: data for name, data in members.items() if "cell_" not in name}) == "failed"


def test_the_analyst_is_told_the_open_findings_of_the_review(job):
    assert job.result.disclosed.warnings == (
        "`cell_4` has a minimum or maximum that is the value of one person.",
        "Such figures can identify individuals.",
    )


def test_a_terminal_asks_before_it_signs(job, monkeypatch, capsys):
    REAL.to_csv("staff.csv", index=False)
    command = [
        "handover",
        "staff.csv",
        "fines.csv",
        "--method",
        "job.agreement",
        "--correction",
        "New",
        "--ask",
    ]
    answers = ["", "s", "l"]

    def answer(_):
        if answers[0] != "s":
            assert capsys.readouterr().out.splitlines()[-1].startswith("! `cell_4` has a minimum or maximum")
        assert not Path("staff.signed.zkp").exists()
        return answers.pop(0)

    monkeypatch.setattr("builtins.input", answer)
    assert run(command) == 1
    assert run(command) == 0
    assert "It leaves out `cell_4` by choice" in capsys.readouterr().out


def agree_on(job, *cells, **options):
    write_notebook(Path(), cells, staff(140))
    keys = job.method.sources["staff"].signed_by
    with party("union"):
        return zkp.agree(
            "job.ipynb",
            by="Union",
            custodians=keys,
            setup="total.agreement",
            check=False,
            out="new",
            **options,
        )


@pytest.mark.slow("methods")
def test_the_remaining_results_prove_the_rule_together(job):
    total = "{}.groupby('sex').pay.sum()".format
    agreement = agree_on(
        job, "df.groupby('desk').age.sum()", total("df"), total("df[df.age > 30]"), rule="acro,blank"
    )
    assert len(agreement.method.outputs) == 3
    remaining = narrowed(agreement.method, {"cell_2": "choice"})
    assert guarded_output(agreement.method) == "cell_2"
    assert method_overlaps(remaining, {name: {} for name in remaining.outputs})
    real = staff(140, seed=4)
    checked = zkp.check_result(
        zkp.prove_result(zkp.make_handover(real, agreement, leave_out="cell_2", on_findings="publish")),
        agreement.id,
    )
    assert (checked.status, checked.left_out) == ("confirmed", {"cell_2": "choice"})
    assert "No difference of exact row counts" in str(checked)
    nothing = zkp.make_handover(
        real, agreement, correction="None", leave_out=[*agreement.method.outputs], on_findings="publish"
    )
    assert zkp.check_result(zkp.prove_result(nothing), agreement.id).verdict == "no-figures"


@pytest.mark.slow("methods")
def test_a_text_file_marks_its_gap(job):
    code = "with open('report.txt', 'w') as file:\n    print(df.pay.max(), file=file)\n    print(len(df), file=file)"
    agreement = agree_on(job, code, shown=True)
    result = zkp.prove_result(zkp.make_handover(REAL, agreement, leave_out="cell_2", on_findings="publish"))
    assert zkp.check_result(result, agreement.id).status == "confirmed"
    assert members_of(result)["files/report.txt"] == b"[The custodian left out cell_2.]\n42\n"


@pytest.mark.slow("methods")
@pytest.mark.parametrize("others", [["df.pay.sum()"], []])
def test_a_run_without_an_agreement_leaves_out_the_same(tmp_path, monkeypatch, others):
    monkeypatch.chdir(tmp_path)
    write_notebook(tmp_path, ["df.pay.max()", *others])
    with party("custodian"):
        key = zkp.create_key("payroll@example.org")
        assert run(["method", "make", "--custodian", key, "--no-check", "job.ipynb"]) == 0
        assert (
            run(
                [
                    "handover",
                    "staff.csv",
                    "--method",
                    "job.method",
                    "--leave-out",
                    "cell_2",
                    "--on-findings",
                    "publish",
                ]
            )
            == 0
        )
    with party("analyst"):
        assert run(["adopt", "staff.csv"]) == 0
        command = ["run", "--method", "job.method", "--out", "proven"]
        subprocess.run([sys.executable, "-m", "zkp_nb", *command], check=True)
    checked = zkp.audit("proven", {"allow": {"untrusted_setup": True}}, method="job.method")
    assert (checked.ok, checked.left_out) == (bool(others), {"cell_2": "choice"})
    assert (checked.verdict == "no-figures") == (not others)
