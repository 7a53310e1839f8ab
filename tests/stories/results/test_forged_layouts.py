"""An analyst makes valid proofs of the agreed plans, but changes how the result would be shown."""

import shutil
from dataclasses import fields
from pathlib import Path

import pandas as pd
import pyarrow as pa
import pytest

import zkp_nb as zkp
from tests.stories.results.conftest import members_of, party, repack
from tests.stories.results.forging import shares_circuit, views_of
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.formats.methods.files import FileTable, OutputFile
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan.positions import top_sort
from zkp_nb.formats.plan.tie_breaks import without_tie_breaks
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.proving.project import outputs
from zkp_nb.proving.project.outputs import OutputStep
from zkp_nb.stories import result as analyst
from zkp_nb.stories.methods.proving import circuits, committed_outputs

SCRIPT = """\
import pandas as pd
staff = pd.read_csv("staff.csv", parse_dates=["day"])
print("Pay, hours:", staff.groupby("sex")[["pay", "hours"]].sum().values)
print("Sites:", staff.site.nunique(), "Large:", len(staff) > 20)
staff.groupby("hours").site.count().sort_values().to_csv("ranked.csv")
staff.groupby("hours", as_index=False).size().sort_values("size")[["hours"]].to_csv("ranks.csv", index=False)
pd.crosstab(staff.sex, staff.site).plot.bar()
days = staff.assign(start=staff.day.dt.tz_localize("Europe/Paris")).groupby("sex")[["day", "start"]].min()
days.to_csv("days.csv")
staff.groupby("sex").hours.sum().to_csv("hours.csv")
"""
STAFF = pd.DataFrame(
    {"sex": [*"FM"] * 15, "pay": range(100, 130), "hours": [30, 35, 40] * 10, "site": 1, "day": "2026-03-01"}
)


def with_open_choices(method):
    """The method without the tie-breaks that the compiler adds, and with `hours` unsorted and in a second file."""
    plans = {name: without_tie_breaks(method.outputs[name].plan) for name in ("ranked", "ranks")}
    hours = method.outputs["hours"].plan
    plans["hours"] = hours.model_copy(update={"input": top_sort(hours).input})
    second = OutputFile(path="plain/hours.csv", format="csv", tables=(FileTable(output="hours"),))
    templates = {**method.outputs, **{name: Template(plan=plan) for name, plan in plans.items()}}
    return method._with_fields(outputs=templates, files=(*method.files, second))


@pytest.fixture(scope="module")
def proven(finished_job, tmp_path_factory):
    folder = shutil.copytree(finished_job.folder, tmp_path_factory.mktemp("layouts") / "job")
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(folder)
        patch.setenv("ZKP_NB_CACHE", str(finished_job.cache))
        Path("staff.py").write_text(SCRIPT)
        STAFF.to_csv("staff.csv", index=False)
        with party("union"):
            method = zkp.make_method("staff.py", custodians=finished_job.key, shown=True, check=False)
            terms = {"by": "Union", "custodians": finished_job.key, "setup": "total.agreement"}
            zkp.agree(with_open_choices(method), out="staff", **terms)
        with party("custodian"):
            zkp.make_handover("staff.csv", "staff.agreement", on_findings="publish")
        with party("analyst"):
            zkp.prove_result("staff.handover", out="staff")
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


def prove_again(monkeypatch, change, is_shared):
    """The check of a result whose prover changes each table, given with its name, before committing it."""
    monkeypatch.setattr(circuits, "MIN_OUTPUTS", 2 if is_shared else 100)
    use_result = OutputStep.use_result
    monkeypatch.setattr(
        OutputStep, "use_result", lambda step, table: use_result(step, change(step._name, table))
    )
    checked = zkp.check_result(zkp.prove_result("staff.handover", out="forged"), "staff.agreement")
    assert all(receipt.verdict.ok for receipt in checked.trace.receipts)
    assert {shares_circuit(receipt.file) for receipt in checked.trace.receipts} == {is_shared}
    return checked


def check_with(members):
    return zkp.check_result(repack(shutil.copy("staff.result", "forged.result"), members), "staff.agreement")


@pytest.mark.parametrize("is_shared", [False, True])
def test_valid_proofs_of_other_arrangements(honest, monkeypatch, is_shared):
    instantiate = committed_outputs.instantiate_outputs

    def other_plans(templates, tables, columns):
        names = [column.name for column in templates["line_3"].plan.columns]
        return instantiate(
            templates, tables, columns | {"line_3": names[1::-1] + names[2:], "line_7": ["1.0"]}
        )

    def rearranged(name, table):
        if name == "days":
            return table.set_column(1, "start", table["day"])
        return table[::-1] if name in ("ranked", "ranks", "hours") else table

    monkeypatch.setattr(committed_outputs, "instantiate_outputs", other_plans)
    checked = prove_again(monkeypatch, rearranged, is_shared)
    assert {failure.detail.split("`")[1]: failure.detail.split(". ")[1] for failure in checked.failures} == {
        "line_3": "Its columns are not in the method's order, or not in its spelling",
        "ranked": "Its rows are not in the order of their values",
        "line_7": "Its columns are not in the method's order, or not in its spelling",
        "days": "Its times do not have the method's time zone",
        "hours": "Its rows are not in the order of their values",
    }
    # Its sort key is not published, so an honest order could look the same.
    assert "NOT checked: the order of tied rows in `ranks`," in str(checked)
    assert "NOT checked" not in str(honest)


def test_an_output_in_two_files_has_one_layout(honest):
    members = members_of("staff.result")

    def with_labels(count, *names):
        file = ReceiptFile.parse(members[names[0]])
        forged = file.with_values(file.published.model_copy(update={"labels": count}))
        return check_with(dict.fromkeys(names, forged.to_bytes()))

    assert views_of(with_labels(0, "files/hours.csv.zkp", "files/plain/hours.csv.zkp")) == views_of(honest)
    assert "number of row labels" in with_labels(2, "files/plain/hours.csv.zkp").failures[0].detail
    swapped = {
        "files/hours.csv": members["files/plain/hours.csv"],
        "files/plain/hours.csv": members["files/hours.csv"],
    }
    assert check_with(swapped).status == "failed"


@pytest.mark.parametrize("is_shared", [False, True])
def test_other_column_types_show_the_same_figures(honest, monkeypatch, is_shared):
    def retyped(column):
        if pa.types.is_boolean(column.type):
            return column.cast(pa.int64())
        if column.to_pylist() == [1]:
            return column.cast(pa.bool_())
        if pa.types.is_timestamp(column.type) and not column.type.tz:
            return column.cast(pa.date32())
        return column

    def other_type(type_):
        if type_.kind == "int":
            return ColumnType.decimal(2, 32, signed=False)
        if type_.kind == "timestamp":
            return ColumnType.timestamp("ms", type_.zone)
        return ColumnType.packed(62) if type_.kind == "text" else type_

    def with_other_types(*args):
        table = with_strict_types(*args)
        return table.aligned({name: other_type(type_) for name, type_ in table.types().items()})

    with_strict_types = outputs.with_strict_types
    monkeypatch.setattr(outputs, "with_strict_types", with_other_types)
    checked = prove_again(
        monkeypatch,
        lambda _, table: pa.table([*map(retyped, table.columns)], names=table.column_names),
        is_shared,
    )
    assert checked.trace.published[checked.method_tables["line_4"]].values == (("true", "1.00"),)
    views = views_of(checked)
    assert views == views_of(honest)
    assert "> Sites: «1» Large: «True»" in views["terminal"]
    assert any(passage.blocks[0].chart for passage in checked._shown.passages() if passage.kind == "chart")

    changed = {
        key for pair in zip(types_of(honest), types_of(checked), strict=True) for key, _ in pair[0] ^ pair[1]
    }
    # A strict plan has no proof with a rounded type, or with another zone.
    assert changed == {field.name for field in fields(ColumnType)} - {"rounded", "zone"}

    report = zkp.report("forged.result", "report.html", method="staff.agreement")
    assert [finding.ok for finding in zkp.audit(report.path).findings if finding.rule == "file"] == [True]


def types_of(checked):
    records = (checked.trace.records[checked.method_tables[name]] for name in checked.method.outputs)
    return [column.type.items() for record in records for column in record.columns]


def test_only_a_few_foreign_receipts_are_verified(honest):
    receipt = next(data for name, data in members_of("staff.result").items() if name.endswith(".zkp"))
    repack("staff.result", {f"files/copy{number}.csv.zkp": receipt + b" " * number for number in range(60)})
    checked = zkp.check_result("staff.result", "staff.agreement")
    assert "does not write" in checked.failures[-1].detail
    assert len(checked.trace.receipts) <= len(honest.trace.receipts) + 16 + len(honest.method.sources)
