"""A method with many outputs has one receipt for all of them."""

import shutil
from base64 import b64decode
from copy import deepcopy
from pathlib import Path
from zipfile import ZipFile

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.stories.results.conftest import members_of, party
from zkp_nb.cli import run
from zkp_nb.errors import ProofRejected, ProvingInterrupted
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.proving.statements.plans import shared
from zkp_nb.server.node import verify_with_catalogue
from zkp_nb.stories.methods.proving import circuits, shared_proofs
from zkp_nb.verification.entries import verify_entry
from zkp_nb.views.receiptview import receipt_view

SCRIPT = """\
import pandas as pd
payroll = pd.read_csv("payroll.csv")
for limit in range(6):
    payroll[payroll["pay"] > limit].groupby("sex")["pay"].sum().to_csv(f"above_{limit}.csv")
with pd.ExcelWriter("book.xlsx") as book:
    payroll[payroll["pay"] > 0].groupby("sex")["pay"].sum().to_excel(book, sheet_name="same")
    payroll[payroll["pay"] > 100].groupby("sex")["pay"].sum().to_excel(book, sheet_name="empty")
"""
PAYROLL = pd.DataFrame({"sex": [*"FM" * 2100, "X"], "pay": [row % 7 for row in range(4200)] + [1]})
RECEIPT = "files/above_0.csv.zkp"


@pytest.fixture(scope="module")
def finished(finished_job, tmp_path_factory):
    folder = shutil.copytree(finished_job.folder, tmp_path_factory.mktemp("shared") / "job")
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(folder)
        patch.setenv("ZKP_NB_CACHE", str(finished_job.cache))
        Path("many.py").write_text(SCRIPT)
        with party("union"):
            agreement = zkp.agree(
                "many.py", by="Union", custodians=finished_job.key, setup="total.agreement", check=False
            )
        with party("custodian"):
            handover = zkp.make_handover(
                PAYROLL, agreement, project="many project", out="many", on_findings="publish"
            )
        with party("analyst"):
            result = zkp.prove_result(handover)
        with ZipFile(result) as archive:
            archive.extractall()
    return folder, result


@pytest.fixture
def result(finished, finished_job, tmp_path, monkeypatch):
    folder, result = finished
    monkeypatch.chdir(shutil.copytree(folder, tmp_path / "job"))
    monkeypatch.setenv("ZKP_NB_CACHE", str(finished_job.cache))
    with party("union"):
        yield result


@pytest.mark.slow("methods")
def test_one_receipt_confirms_all_outputs(result, capsys):
    assert [name for name in members_of(result) if name.endswith(".zkp")] == [RECEIPT]
    for limit in range(6):
        expected = PAYROLL[PAYROLL["pay"] > limit].groupby("sex")["pay"].sum()
        assert Path(f"files/above_{limit}.csv").read_text().split() == expected.to_csv().split()
    assert len(result.disclosed.published) == 8
    assert any("`above_0` has a figure about one person" in warning for warning in result.disclosed.warnings)
    assert run(["check", "many.result", "--method", "many.agreement", "--report", "report.html"]) == 0
    assert zkp.check_result("report.html", "many.agreement").status == "confirmed"
    run(["verify", RECEIPT])
    assert "publishes `above_5`" in capsys.readouterr().out


def test_both_verifiers_refuse_an_edited_value(result):
    file = ReceiptFile.parse(Path(RECEIPT).read_bytes())
    assert file.entry.statement["parameters"]["shares_circuit"]
    assert len(zkp.verify(file, verifier="reference").published_tables) == 8
    *others, same, empty = file.published_outputs
    (_, sex), *rows = same.rows
    forged = file.with_output_values([*others, same.model_copy(update={"rows": (("1", sex), *rows)}), empty])
    for verifier in ("native", "reference"):
        verdict = zkp.verify(forged.to_bytes(), verifier=verifier)
        assert (verdict.ok, verdict.checks[-1].name, verdict.published_tables) == (False, "published", ())


def test_the_values_must_be_exactly_those_of_the_outputs(result):
    file = ReceiptFile.parse(Path(RECEIPT).read_bytes())
    values = file.published_outputs
    single = ReceiptFile.parse(members_of("total.result")["files/total.csv.zkp"])
    for forged, reason in [
        (file.with_output_values(()), "holds only with its published values"),
        (file.with_output_values(values[:-1]), "exactly the tables"),
        (file.with_output_values([*values, values[0]]), "exactly the tables"),
        (file.with_output_values([values[0], values[2], values[1], *values[3:]]), "not those of `above_1`"),
        (file.with_values(values[0]), "exactly the tables"),
        (file.with_output_values(()).with_values(values[0]), "exactly one table"),
        (single.with_values(None).with_output_values([single.published]), "exactly the tables"),
    ]:
        verdict = zkp.verify(forged.to_bytes())
        assert not verdict.valid
        assert reason in str(verdict)
    with pytest.raises(ProofRejected, match="a server does not receive"):
        verify_with_catalogue(file.entry, file.records(), b"", file.ledger_id)


def test_an_edited_file_fails_although_no_receipt_is_named_after_it(result):
    shutil.copyfile("files/above_2.csv", "files/above_3.csv")
    for audit in (
        zkp.check_result("files", "many.agreement"),
        zkp.check_result(RECEIPT, "many.agreement"),
        zkp.audit("files"),
    ):
        (failure,) = (finding for finding in audit.failures if finding.rule == "file")
        assert "does not hold `above_3`" in failure.detail


@pytest.mark.slow("methods")
@pytest.mark.parametrize(("limit", "value", "receipts"), [("MAX_CLAIMS", 7, 2), ("_MAX_CELLS", 110_000, 4)])
def test_outputs_beyond_a_batch_get_further_receipts(result, monkeypatch, limit, value, receipts):
    monkeypatch.setattr(shared, "MAX_CELLS", 0)  # Each plan then has a circuit of its own.
    monkeypatch.setattr(circuits if limit == "MAX_CLAIMS" else shared_proofs, limit, value)
    audit = zkp.check_result(zkp.prove_result("many.handover", out="again"), "many.agreement")
    assert (audit.status, len(audit.trace.receipts)) == ("confirmed", receipts)


def test_both_verifiers_refuse_the_proofs_for_other_plans(result):
    file = ReceiptFile.parse(Path(RECEIPT).read_bytes())
    statement = deepcopy(file.entry.statement)
    _, second, third, *_ = (claim["parameters"] for claim in statement["parameters"]["claims"])
    second["plan"], third["plan"] = third["plan"], second["plan"]
    forged = file.entry.model_copy(update={"statement": statement})
    for verifier in ("native", "reference"):
        with pytest.raises(ProofRejected):
            verify_entry(
                forged, file.records(), b64decode(file.verification_key), file.ledger_id, verifier=verifier
            )


@pytest.mark.slow("methods")
def test_an_interrupted_run_is_resumed(result, monkeypatch):
    monkeypatch.setattr(circuits, "MAX_CLAIMS", 5)

    def interrupt(stage, *_):
        if "results 6 to 8 of 8" in stage:
            raise KeyboardInterrupt

    with pytest.raises((KeyboardInterrupt, ProvingInterrupted)):
        zkp.prove_result("many.handover", out="again", progress=interrupt)
    (kept,) = (path.read_bytes() for path in Path("again.result.partial").iterdir())
    Path("again.result.partial/damaged.finished").write_bytes(kept[:-9])
    Path("again.result.partial/other.finished").write_bytes(members_of("total.result")["files/total.csv.zkp"])
    said = []
    stages = []
    resumed = zkp.prove_result(
        "many.handover", out="again", announce=said.append, progress=lambda *report: stages.append(report)
    )
    assert {("Computing the results", done, 8) for done in range(2, 9)} <= {*stages}  # Two are equal.
    assert said[0] == "Resuming with the proofs of 5 of 8 results."
    assert members_of(resumed)[RECEIPT].strip() == kept.strip()
    assert zkp.check_result(resumed, "many.agreement").status == "confirmed"
    assert resumed.disclosed.warnings == result.disclosed.warnings
    assert not Path("again.result.partial").exists()


def test_outputs_under_a_rule_share_a_circuit_that_discloses_nothing(job, monkeypatch):
    monkeypatch.setattr(circuits, "MIN_OUTPUTS", 2)
    payroll = pd.DataFrame({"sex": [*"FM" * 20, "X"], "pay": range(100, 141)})
    payroll.to_csv("payroll.csv", index=False)
    Path("ruled.py").write_text(
        "import pandas as pd\n"
        "table = pd.read_csv('payroll.csv').groupby('sex')['pay'].agg(['count', 'sum'])\n"
        "for name in ('count', 'sum'):\n"
        "    table[table['count'] > 9][name].to_csv(f'{name}.csv')\n"
    )
    agreement = zkp.agree(
        "ruled.py", by="Union", custodians=job.key, setup="total.agreement", rule="acro", check=False
    )
    result = zkp.prove_result(
        zkp.make_handover(payroll, agreement, project="ruled project", out="ruled", on_findings="publish")
    )
    audit = zkp.check_result(result, agreement.id)
    assert (audit.status, len(audit.trace.receipts)) == ("confirmed", 1)
    assert members_of(result)["files/sum.csv"].split() == [b"sex,sum", b"F,2380", b"M,2400"]
    assert not result.disclosed.properties


def test_the_card_of_a_shared_receipt_has_every_table(result):
    summary = str(receipt_view(Path(RECEIPT).read_bytes(), "here")["summary"])
    assert summary.count("Published values of") == len(result.tables)


@pytest.mark.slow("methods")
def test_a_few_shown_results_have_a_receipt_each(result, finished_job):
    Path("few.py").write_text(
        'import pandas as pd\npayroll = pd.read_csv("payroll.csv")\n'
        'print(payroll["pay"].sum())\nprint(payroll["pay"].count())\n'
    )
    agreement = zkp.agree(
        "few.py", by="Union", custodians=finished_job.key, setup="total.agreement", check=False
    )
    with party("custodian"):
        handover = zkp.make_handover(
            PAYROLL, agreement, project="few project", out="few", on_findings="publish"
        )
    with party("analyst"):
        few = zkp.prove_result(handover)
    assert sum(name.endswith(".zkp") for name in members_of(few)) == 2
