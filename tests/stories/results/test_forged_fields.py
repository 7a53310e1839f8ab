"""Each field of a result is changed, before or after proving. The reader refuses it, or sees the same figures."""

import shutil
from functools import reduce
from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.stories.results.conftest import PAYROLL, SCRIPT, members_of, party, repack
from tests.stories.results.forging import edits_of, shares_circuit, views_of, with_changed
from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.formats.bundles import MANIFEST, Manifest
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.formats.records import DatasetRecord, ProofEntry
from zkp_nb.proving.planner.fitting import Planned
from zkp_nb.proving.project import committing, recorder
from zkp_nb.stories.methods.proving import circuits
from zkp_nb.stories.methods.proving import outputs as proving

RECEIPT = "files/total.csv.zkp"

MAKERS = {
    DatasetRecord: (committing, "DatasetRecord"),
    PlanStatement: (Planned, "statement"),
    ProofEntry: (recorder, "proof_entry"),
}
"""Where a prover makes each document that it then proves and logs."""

FREE_FIELDS = {
    DatasetRecord: {"name", "created", "labels", "source", "reading"},
    PlanStatement: {"max_proof", "hides_magnitudes", "scans"},
    ProofEntry: {"prover", "unordered"},
}
"""Changing these leaves a valid proof, so the tests do reach the views."""

CHANGED_ELSEWHERE = {"columns", "statement"}
"""`test_forged_layouts` changes the columns with their cells, and a statement is changed field by field."""


class Proven(Exception):
    """Takes a receipt from the prover before it checks its own result."""


@pytest.fixture(scope="module")
def shared_job(finished_job, tmp_path_factory):
    """The files of `job`, for a script with a second output of the same shape."""
    folder = tmp_path_factory.mktemp("fields")
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(folder)
        patch.setenv("ZKP_NB_CACHE", str(finished_job.cache))
        patch.setattr(circuits, "MIN_OUTPUTS", 2)
        Path("total.py").write_text(SCRIPT + SCRIPT.replace("sum", "max").replace("total", "upper"))
        shutil.copy(finished_job.folder / "payroll.csv", folder)
        shutil.copytree(finished_job.folder / "union", "union")
        with party("custodian"):
            key = zkp.create_key("payroll@example.org")
        with party("union"):
            setup = finished_job.folder / "total.agreement"
            agreement = zkp.agree("total.py", by="Union", custodians=key, setup=setup, check=False)
        with party("custodian"):
            handover = zkp.make_handover(PAYROLL, agreement, on_findings="publish")
        with party("analyst"):
            zkp.prove_result(handover)
    return folder


@pytest.fixture(params=[False, True], ids=["alone", "shared"])
def is_shared(request):
    return request.param


@pytest.fixture
def honest(job, is_shared, request, monkeypatch):
    if is_shared:
        monkeypatch.chdir(shutil.copytree(request.getfixturevalue("shared_job"), "shared"))
        monkeypatch.setattr(circuits, "MIN_OUTPUTS", 2)
    assert shares_circuit(ReceiptFile.parse(members_of("total.result")[RECEIPT])) == is_shared
    with party("union"):
        yield views_of(zkp.check_result("total.result", "total.agreement"))


def free_fields(is_shared):
    """A shared circuit fixes two more."""
    fixed = {"max_proof", "scans"} if is_shared else set()
    return {model: fields - fixed for model, fields in FREE_FIELDS.items()}


def prove_with_changed(fields_by_model):
    """The result of a prover who changes these fields. Its own log runs the verifier, and may raise `ZkpError`."""

    def changing(make, fields):
        def make_changed(*args, **options):
            document = make(*args, **options)
            is_witness = isinstance(document, DatasetRecord) and document.made_for_a_proof
            return document if is_witness else reduce(with_changed, fields, document)

        return make_changed

    def take(_, receipt):
        raise Proven(receipt.file.to_bytes())

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(proving._Writer, "add", take)
        patch.setattr(proving.FinishedReceipts, "keep", lambda *_: None)
        for model, fields in fields_by_model.items():
            patch.setattr(*MAKERS[model], changing(getattr(*MAKERS[model]), fields))
        with pytest.raises(Proven) as proven:
            zkp.prove_result("payroll.handover", out="forged")
    return with_member(RECEIPT, *proven.value.args)


def is_accepted(result, honest, change):
    """Fails if a confirmed result looks different."""
    try:
        checked = zkp.check_result(result, "total.agreement")
    except zkp.ZkpError:
        return False
    if checked.failures:  # A reservation alone would stop no reader who allows it.
        return False
    assert views_of(checked) == honest, change
    return True


def with_member(name, content):
    return repack(shutil.copy("total.result", "forged.result"), {name: content})


@pytest.mark.filterwarnings("ignore:Pydantic serializer warnings")  # Some edits are malformed.
def test_each_field_of_a_finished_result(honest):
    members = members_of("total.result")
    edits = [(path, RECEIPT, file.to_bytes()) for path, file in edits_of(ReceiptFile.parse(members[RECEIPT]))]
    manifests = edits_of(Manifest.model_validate_json(members[MANIFEST]))
    edits += [(f"manifest.{path}", MANIFEST, manifest.canonical()) for path, manifest in manifests]
    edits += [(name, name, content + b"7") for name, content in members.items()]
    accepted = {
        path for path, name, content in edits if is_accepted(with_member(name, content), honest, path)
    }
    assert accepted == {"created", "datasets", "stamps", "manifest.tables"}


def test_a_prover_changes_all_free_fields(honest, is_shared):
    forged = prove_with_changed(free_fields(is_shared))
    assert b"total, version 2" in members_of(forged)[RECEIPT]
    assert is_accepted(forged, honest, "all")
    report = zkp.report(forged, "report.html", method="total.agreement")
    assert zkp.check_result([report.path], "total.agreement").status == "confirmed"


@pytest.mark.parametrize("model", MAKERS, ids=lambda model: model.__name__)
def test_each_field_that_a_prover_fills(model, honest, is_shared):
    accepted = set()
    for field in sorted(model.model_fields.keys() - CHANGED_ELSEWHERE):
        try:
            forged = prove_with_changed({model: [field]})
        except zkp.ZkpError:
            continue
        if is_accepted(forged, honest, field):
            accepted.add(field)
    assert accepted >= free_fields(is_shared)[model]


@pytest.mark.parametrize(
    "content", ["sex;pay\nF;4100\nM;4900\n", "pay,sex\n4100,F\n4900,M\n", "sex,pay\nF,4.1e3\nM,4900\n"]
)
def test_a_file_cannot_hold_the_same_values_in_another_form(honest, content):
    checked = zkp.check_result(with_member("files/total.csv", content), "total.agreement")
    assert [failure.rule for failure in checked.failures] == ["file"]


@pytest.mark.parametrize("is_shared", [True])
class TestOutputsOfOneCircuit:
    def test_their_order_and_grouping_do_not_show(self, honest, monkeypatch):
        commit = proving.commit_outputs
        monkeypatch.setattr(
            proving,
            "commit_outputs",
            lambda *args, **options: dict(reversed(commit(*args, **options).items())),
        )
        forged = prove_with_changed({})
        tables = zkp.verify(members_of(forged)[RECEIPT]).published_tables
        assert [table.name for table in tables] == ["upper", "total"]
        assert is_accepted(forged, honest, "reversed")
        monkeypatch.setattr(circuits, "MIN_OUTPUTS", 3)
        assert is_accepted(zkp.prove_result("payroll.handover", out="apart"), honest, "apart")

    def test_they_cannot_swap_their_names(self, honest, monkeypatch):
        def swapped(**fields):
            name = {"total": "upper", "upper": "total"}.get(fields["name"].partition(",")[0], fields["name"])
            return DatasetRecord(**fields | {"name": name})

        monkeypatch.setattr(committing, "DatasetRecord", swapped)
        members = members_of("total.result")
        files = {"files/total.csv": members["files/upper.csv"], "files/upper.csv": members["files/total.csv"]}
        checked = zkp.check_result(repack(prove_with_changed({}), files), "total.agreement")
        assert all(receipt.verdict.ok for receipt in checked.trace.receipts)
        assert ["first step that differs" in failure.detail for failure in checked.failures] == [True, True]

    def test_they_cannot_swap_values_columns_or_labels(self, honest):
        file = ReceiptFile.parse(members_of("total.result")[RECEIPT])
        total, upper = file.published_outputs
        (women, first), (men, second) = upper.rows
        changes = [
            {"rows": total.rows},
            {"rows": (total.rows[0], upper.rows[1])},
            {"rows": ((first, women), (second, men))},
            {"rows": ((men, first), (women, second))},
            {"seed": total.seed, "proof": total.proof},
            dict(total),
        ]
        for change in changes:
            forged = file.with_output_values([total, upper.model_copy(update=change)])
            assert not zkp.verify(forged.to_bytes()).valid, change
            assert not is_accepted(with_member(RECEIPT, forged.to_bytes()), honest, change)
