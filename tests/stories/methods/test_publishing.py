"""A receipt holds its output's values, and an audit accounts for the files beside it."""

import base64
import json
import subprocess
import sys
from datetime import date
from decimal import Decimal
from pathlib import Path

import pandas as pd
import polars as pl
import pytest

import zkp_nb as zkp
from tests.stories.methods.conftest import staff_table
from tests.stories.methods.publishing_helpers import (
    JOB,
    owner,  # noqa: F401
    sent,  # noqa: F401
)
from tests.stories.methods.running import LENIENT, zkp_in
from zkp_nb.cli import run
from zkp_nb.errors import TableError
from zkp_nb.formats.published import MAX_CELLS, PublishedValues
from zkp_nb.integrations import ci
from zkp_nb.ledger.keys import create_key
from zkp_nb.notebook import session
from zkp_nb.stories.in_notebook.publishing.code import WholeCode
from zkp_nb.stories.in_notebook.publishing.tables import WrittenTable
from zkp_nb.stories.methods.evaluation.published import published_rows
from zkp_nb.verification.published import check_values
from zkp_nb.verification.table_files import check_rows
from zkp_nb.verification.verdict import read_receipt

# ruff: noqa: F811

TOTALS = "sex,pay\nF,40\nM,60\n"
CSV, RECEIPT = Path("sent/totals.csv"), Path("sent/totals.csv.zkp")


def failures(method=None, path="sent"):
    """What keeps the audit from succeeding, which includes each table file that is not checked."""
    audit = zkp.audit(path, LENIENT, method=method)
    unchecked = (finding for finding in audit.findings if finding.reservation in audit.reservations)
    return " ".join(finding.detail for finding in (*audit.failures, *unchecked))


@pytest.mark.slow("methods")
def test_the_values_come_first_with_their_labels_first(sent, capsys):
    table = zkp.verify(RECEIPT, verifier="both").published
    assert (table.columns, table.rows) == (("sex", "pay"), (("F", "40"), ("M", "60")))
    assert zkp.Receipt.of(read_receipt(RECEIPT)).disclosed.published == (table,)
    assert not failures("job.method")
    for command in ("verify", "audit"):
        run([command, str(RECEIPT)])
        assert capsys.readouterr().out.splitlines()[2].strip() == "| F   |  40 |"
        run([command, "--json", str(RECEIPT)])
        assert '"60"' in capsys.readouterr().out
    summary = json.loads(Path("run.json").read_text())
    assert [source["table"] for source in summary["inputs"]] == ["staff"]
    assert "SELECT" not in str(summary["outputs"])


def test_the_file_of_a_source_that_is_published_unchanged_is_audited(notebook):
    notebook.run("import pandas as pd\nstaff = pd.DataFrame({'pay': [10, 20]})")
    notebook.run("%zkp_commit staff")
    notebook.run("staff.zkp.publish('sent/staff.csv')")
    assert "staff.csv holds `staff`" in str(zkp.audit("sent", LENIENT))
    Path("sent/staff.csv").write_text("pay\n10\n21\n")
    assert "does not hold `staff`" in failures()


def test_verify_checks_the_file_beside_a_receipt(sent, capsys):
    CSV.write_text(TOTALS.replace("40", "41"))
    assert run(["verify", str(RECEIPT)]) == 1
    assert f"{CSV} does not hold" in capsys.readouterr().err
    assert run(["verify", str(CSV)]) == 1
    assert f"zkp verify {RECEIPT}" in capsys.readouterr().err
    CSV.unlink()
    assert run(["verify", str(RECEIPT)]) == 0
    assert "NOT checked" not in capsys.readouterr().out


@pytest.mark.parametrize("verifier", ["native", "reference"])
def test_forged_values_are_refused(sent, verifier):
    file = read_receipt(RECEIPT)
    women, men = file.published.rows
    rows = [(first, men) for first in [("41", "F"), ("4e1", "F"), (None, "F"), ("40", "F\0"), ("40",)]]
    changes = [{"rows": forged} for forged in [*rows, (men, women), (women,), (women, men, men)]]
    changes += [{"seed": "0" * 64}, {"labels": 3}, dict(read_receipt("sent/top.parquet.zkp").published)]
    for change in changes[:: 1 if verifier == "native" else 5]:
        forged = file.with_values(file.published.model_copy(update=change))
        verdict = zkp.verify(forged.to_bytes(), verifier=verifier)
        assert (verdict.ok, verdict.checks[-1].name, verdict.published) == (False, "published", None)


@pytest.mark.parametrize(
    "text",
    [
        TOTALS.replace("40", "41"),
        TOTALS.replace("40", "40.4"),
        TOTALS.replace("40", "4_0"),
        TOTALS.replace("40", "40,99"),
        TOTALS.replace("pay", "bonus"),
        TOTALS + "X,1\n",
        TOTALS + "# F is 60\n",
        "# F is 60\n" + TOTALS,
        "sex,pay\nM,60\nF,40\n",
        "gap,pay,sex\n0,40,F\n1,60,M\n",
        "pay\n40\n60\n",
        "",
    ],
)
def test_an_edited_file_fails(sent, text):
    CSV.write_text(text)
    assert "does not hold `totals`" in failures(path=RECEIPT)


def test_an_edited_parquet_file_fails(sent):
    (pd.read_parquet("sent/top.parquet") + 1).to_parquet("sent/top.parquet")
    assert "does not hold `top`" in failures()


@pytest.mark.parametrize("method", [None, "job.method"])
def test_renamed_files_and_stripped_values_fail(sent, method):
    CSV.rename("sent/top.csv")
    moved = RECEIPT.rename("sent/top.csv.zkp")
    assert "proof of another table" in failures(method)
    moved.write_bytes(read_receipt(moved).with_values(None).to_bytes())
    assert "holds no values" in failures(method)


def test_a_stray_table_fails_under_a_method_and_is_named_otherwise(sent):
    Path("sent/final.CSV").write_text(TOTALS)
    assert "final.CSV" in failures("job.method")
    audit = zkp.audit("sent", LENIENT)
    assert audit.summary.endswith("Some files were NOT checked.")
    assert "### Not checked" in ci.markdown(audit)
    assert b'<skipped message="NOT checked' in ci.junit_xml(audit)
    assert zkp.audit("sent", {"allow": LENIENT["allow"] | {"unchecked_files": True}}, method="job.method")


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    "name",
    [
        "totals.html", "Totals (2).pdf", "t\u043etals.png", "tota1s.final.txt", "tot\u200bals", ".totals.html",
        "totals.toml", "totals/index.html", ".ipynb_checkpoints/totals.csv",
    ],
)  # fmt: skip
def test_content_that_is_named_after_an_output_fails(sent, name):
    Path("sent", name).parent.mkdir(exist_ok=True)
    for file in (name, "totals.py", "subtotals.html"):
        Path("sent", file).write_text("F: 41")
    assert failures("job.method").startswith(f"NOT checked: {Path('sent', name)}. That is named after")


def test_a_run_warns_of_a_chart_with_the_name_of_an_output(owner):
    assert "Rename or leave out top.png" in (owner / "run.json").read_text()


def test_a_copy_in_another_format_could_display_other_numbers(sent):
    pd.read_csv(CSV)[["pay", "sex"]].to_excel("sent/totals.xlsx", index=False)
    assert "could hold or display more" in failures("job.method")


def test_a_folder_has_every_file_and_receipts_have_every_value(sent):
    receipts = [*Path("sent").glob("*.zkp")]
    CSV.unlink()
    assert "totals.csv. The method writes that, but it is missing" in failures("job.method")
    assert not failures("job.method", receipts)
    RECEIPT.write_bytes(read_receipt(RECEIPT).with_values(None).to_bytes())
    assert "No receipt holds the values of `totals`" in failures("job.method", receipts)


@pytest.mark.slow("methods")
def test_files_are_checked_without_data_libraries(sent):
    pd.read_parquet("sent/top.parquet").to_parquet("sent/top.pq")
    code = f"""import sys
sys.modules.update(dict.fromkeys(["numpy", "pandas", "pyarrow", "polars", "zkp_nb._core"]))
import zkp_nb
print(*(finding.detail for finding in zkp_nb.audit("sent", {LENIENT}).findings))"""
    printed = subprocess.check_output([sys.executable, "-c", code], text=True)
    assert "totals.csv holds `totals`" in printed
    assert "top.parquet holds `top`" in printed
    assert "top.pq. Reading it needs the full" in printed


def test_signatures_and_reports_keep_the_values(sent, monkeypatch):
    monkeypatch.setenv("ZKP_NB_SIGNING_KEY", "analyst.key")
    create_key("analyst")
    assert not run(["sign", str(RECEIPT)])
    run(["audit", str(RECEIPT), "--report", "report.html"])
    assert read_receipt("report.html").signatures
    assert zkp.verify("report.html").published


@pytest.mark.slow("methods")
def test_a_plain_run_keeps_what_its_script_published(sent):
    Path("job.py").write_text("import zkp_nb\n" + JOB.replace("totals.to_csv", "totals.zkp.publish"))
    zkp_in(Path.cwd(), "run", "job.py")
    assert zkp.verify(RECEIPT).published
    assert not zkp.verify("sent/top.parquet.zkp").published


def test_a_receipt_that_is_renewed_for_a_stamp_keeps_the_values(analyst):
    receipt, project = analyst.publish("out = staff.head(3)"), session.project()
    renewed = project.endorser.refresh(receipt.file, project.receipt(receipt.index).file)
    assert zkp.verify(renewed.to_bytes()).published == receipt.published


def test_an_opening_must_be_there_and_of_the_output(analyst):
    staff = staff_table()
    receipt = analyst.publish("out = staff.groupby('sex').agg({'pay': ['min', 'max']})", staff=staff)
    file, project = Path("sent/out.csv"), session.project()
    project.receipt(receipt.index).save("sent/out.csv.zkp")
    assert "no opening" in failures()
    project.opening(analyst.notebook.shell.user_ns["out"]).save("sent/out.csv.opening")
    assert not failures()
    analyst.notebook.shell.user_ns["out"].reset_index(drop=True).to_csv(file)
    assert "does not hold" in failures()
    staff.to_csv(file, index=False)
    project.opening(staff).save("sent/out.csv.opening")
    assert "not the output" in failures()


def test_a_comment_above_an_opened_output_and_a_stale_receipt_fail(analyst):
    first = analyst.publish("out = staff.head(3)")
    file, project = Path("sent/out.csv"), session.project()
    project.receipt(first.index).save("sent/out.csv.zkp")
    project.opening(analyst.notebook.shell.user_ns["out"]).save("sent/out.csv.opening")
    file.write_text("# pay is in cents\n" + file.read_text())
    assert "holds more than" in failures()
    analyst.publish("out = staff.head(2)")
    assert not failures()
    first.save("sent/old.zkp")
    assert "stale" in failures()


def test_nothing_is_logged_of_a_table_that_cannot_be_published(analyst):
    with pytest.raises(TableError, match="too large to publish"):
        analyst.publish("out = staff[['pay', 'grade']]", staff=staff_table(MAX_CELLS // 2 + 1))
    assert not [*Path("sent").iterdir()]
    out = analyst.compute("out = staff.groupby('sex')[['pay']].sum()", staff_table())
    out.to_csv("out.csv", index=False)
    with pytest.raises(TableError, match="does not hold exactly"):
        WrittenTable(Path("out.csv"), out, WholeCode(out)).publish(None, None)
    assert not session.log_size()


TYPES = pd.DataFrame(
    {
        "text": ['a,"b"\nç', None, "NA"],
        "long": ["x" * 300, "", "y"],
        "int": pd.array([-1, None, 2**62], "Int64"),
        "float": [1 / 3, float("-inf"), 1e-30],
        "short": [0.1, -2.25, None],
        "decimal": [Decimal("1.50"), Decimal("-0.01"), None],
        "bool": [True, False, True],
        "date": [date(1969, 1, 2), None, date(2030, 1, 1)],
        "time": pd.to_datetime([-1, 10**18, None]),
        "zoned": pd.date_range("2024-03-30", periods=3, tz="Europe/Paris"),
    }
)
FRAMES = {
    "pandas": TYPES.assign(span=pd.to_timedelta([-1, 10**15, None])),
    "polars": pl.from_pandas(TYPES),
    "one column": pl.DataFrame({"a": [1, None]}),
    "no rows": staff_table().head(0),
    "sorted": staff_table().sort_values("pay"),
    "unnamed labels": staff_table().describe(),
    "levels": staff_table().pivot_table(["pay"], ["sex", "team"], "grade"),
    "levels without labels": staff_table().groupby("sex").agg({"pay": ["min", "max"]}).reset_index(),
}


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize("name", FRAMES)
def test_honest_values_and_files_pass(analyst, name):
    frame, project, file = FRAMES[name], session.project(), Path("table.csv")
    dataset = project.commit(frame, "table")
    rows, opening = published_rows(project.workspace.tables[dataset.id].table, name), project.opening(dataset)
    values = PublishedValues(rows=rows, labels=0, seed=opening.seed, proof=opening.proof)
    check_values(values, dataset.record, base64.b64decode(dataset.receipt.file.verification_key), "both")
    if isinstance(frame, pl.DataFrame):
        texts = [frame.write_csv()]
    else:
        has_labels = len(dataset.columns) > frame.shape[1]
        texts = [frame.to_csv(), "\ufeff" + frame.to_csv(index=has_labels, sep=";", lineterminator="\r\n")]
    for text in texts:
        file.write_bytes(text.encode())
        check_rows(file, dataset.record, rows)


@pytest.mark.slow("methods")
@pytest.mark.parametrize(("hours", "meets_conditions"), [(2.5, True), (0, False)])
def test_publishing_proves_the_plan_of_the_method_or_else_one_that_fits(tmp_path, hours, meets_conditions):
    (tmp_path / "sent").mkdir()
    (tmp_path / "job.py").write_text(
        "import pandas as pd\nstaff = pd.read_csv('staff.csv')\n"
        "rates = (staff.pay / staff.hours.round()).to_frame('rate')\nrates.to_csv('sent/rates.csv', index=False)\n"
    )
    (tmp_path / "staff.csv").write_text("pay,hours\n10,5\n20,4\n")
    zkp_in(tmp_path, "method", "make", "--no-check", "job.py")
    (tmp_path / "staff.csv").write_text(f"pay,hours\n10,5\n20,{hours}\n")
    zkp_in(tmp_path, "run", "--publish", "sent", "job.py")
    assert not failures(path=tmp_path / "sent")
    assert bool(failures(tmp_path / "job.method", tmp_path / "sent")) != meets_conditions
