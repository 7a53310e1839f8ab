"""An analyst makes valid proofs of the agreed plans, but changes how the result would be shown."""

import shutil
from pathlib import Path

import pandas as pd
import pyarrow as pa
import pytest

import zkp_nb as zkp
from tests.parties.conftest import members_of, party, repack
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.methods import committed_outputs
from zkp_nb.parties import result as analyst
from zkp_nb.proving.project.outputs import OutputStep
from zkp_nb.verification.shown_text import CONFIRMED, notebook_lines

SCRIPT = """\
import pandas as pd
staff = pd.read_csv("staff.csv")
print("Pay, hours:", staff.groupby("sex")[["pay", "hours"]].sum().values)
print("Sites:", staff.site.nunique(), "Large:", len(staff) > 20)
staff.groupby("sex").hours.sum().to_csv("hours.csv")
"""
STAFF = pd.DataFrame({"sex": [*"FM"] * 15, "pay": range(100, 130), "hours": [30, 35, 40] * 10, "site": 1})


def shown(checked):
    return [*notebook_lines(checked._shown, CONFIRMED)]


@pytest.fixture(scope="module")
def proven(finished_job, tmp_path_factory):
    folder = shutil.copytree(finished_job.folder, tmp_path_factory.mktemp("layouts") / "job")
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(folder)
        patch.setenv("ZKP_NB_CACHE", str(finished_job.cache))
        Path("staff.py").write_text(SCRIPT)
        STAFF.to_csv("staff.csv", index=False)
        with party("union"):
            terms = {"by": "Union", "custodians": finished_job.key, "setup": "total.agreement"}
            zkp.agree("staff.py", shown=True, check=False, **terms)
        with party("custodian"):
            zkp.make_handover("staff.csv", "staff.agreement")
        with party("analyst"):
            zkp.prove_result("staff.handover")
    return folder


@pytest.fixture
def honest(proven, finished_job, tmp_path, monkeypatch):
    monkeypatch.chdir(shutil.copytree(proven, tmp_path / "job"))
    monkeypatch.setenv("ZKP_NB_CACHE", str(finished_job.cache))
    with party("union"):
        checked = zkp.check_result("staff.result", "staff.agreement")
        assert checked.status == "confirmed"
        # A forger skips the check of their own result.
        monkeypatch.setattr(analyst, "audit", lambda *_: checked)
        yield checked


def prove_again():
    return zkp.check_result(zkp.prove_result("staff.handover", out="forged"), "staff.agreement")


def test_columns_cannot_change_places(honest, monkeypatch):
    instantiate = committed_outputs.instantiate_outputs

    def swapped_plans(templates, tables, columns):
        names = [column.name for column in instantiate(templates, tables, columns)["line_3"].columns]
        return instantiate(templates, tables, columns | {"line_3": names[1::-1] + names[2:]})

    monkeypatch.setattr(committed_outputs, "instantiate_outputs", swapped_plans)
    checked = prove_again()
    assert checked.status == "failed"
    assert "`line_3` does not have the method's headings" in checked.failures[0].detail


def test_no_receipt_chooses_its_labels(honest):
    receipts = {name: data for name, data in members_of("staff.result").items() if name.endswith(".zkp")}
    tried = 0
    for name, data in receipts.items():
        file = ReceiptFile.parse(data)
        tables = [*file.values_by_table().values()]
        for place, values in enumerate(tables):
            changed = [*tables]
            changed[place] = values.model_copy(update={"labels": values.labels + 1})
            forged = file.with_output_values(changed) if len(tables) > 1 else file.with_values(*changed)
            repack(shutil.copy("staff.result", "forged.result"), {name: forged.to_bytes()})
            checked = zkp.check_result("forged.result", "staff.agreement")
            assert any("number of row labels" in failure.detail for failure in checked.failures)
            tried += 1
    assert tried == 3


def test_other_column_types_show_the_same_notebook(honest, monkeypatch):
    use_result = OutputStep.use_result

    def retyped(column):
        if pa.types.is_boolean(column.type):
            return column.cast(pa.int64())
        if column.to_pylist() == [1]:
            return column.cast(pa.bool_())
        return column.cast(pa.decimal128(22, 2)) if pa.types.is_integer(column.type) else column

    def use_retyped(step, result):
        use_result(step, pa.table([*map(retyped, result.columns)], names=result.column_names))

    monkeypatch.setattr(OutputStep, "use_result", use_retyped)
    checked = prove_again()
    assert checked.trace.published[checked.method_tables["line_4"]].values == (("true", "1"),)
    assert shown(checked) == shown(honest)
    assert "> Sites: «1» Large: «True»" in shown(checked)


def test_only_a_few_foreign_receipts_are_verified(honest):
    receipt = next(data for name, data in members_of("staff.result").items() if name.endswith(".zkp"))
    repack("staff.result", {f"files/copy{number}.csv.zkp": receipt + b" " * number for number in range(60)})
    checked = zkp.check_result("staff.result", "staff.agreement")
    assert "does not write" in checked.failures[-1].detail
    assert len(checked.trace.receipts) <= len(honest.trace.receipts) + 16 + len(honest.method.sources)
