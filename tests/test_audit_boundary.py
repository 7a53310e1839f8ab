"""Verifying imports little code, none of it the prover's, and works without the data libraries."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.audit_boundary_helpers import files_imported_by, inside_package
from tests.compatibility.fixtures import archived
from zkp_nb.views.page.runtime import own_files

STORED = Path(__file__).parent / "compatibility"
FOLDERS = [STORED / name for name in ("v1/receipts", "v2", "plans", "strings", "partitions", "endorsed")]

AUDITED = {
    *("formats", "circuits", "verification", "legacy", "storage", "util", "errors.py", "srs.py"),
    *("__init__.py", "_registration.py"),
}
"""All that a verdict may rest on, beside the native core."""

CHECK = """
import zkp_nb
for result in sys.argv[1:]:
    audit = zkp_nb.check_result(result, online=False)
    assert audit.status != "failed" and audit.to_json()["outputs"] and audit.summary
"""


def packages_of(files):
    return {inside_package(file).partition("/")[0] for file in files}


def test_plan_receipts_import_only_the_audited_packages():
    code = "import zkp_nb\nassert all(zkp_nb.verify(file).valid for file in sys.argv[1:])"
    # All but the one that is a filter, and holds no plan.
    plans = [file for file in (STORED / "plans").glob("*.zkp") if file.stem != "near-filter"]
    files = files_imported_by(code, *plans)
    assert "circuits/plans/lowering.py" in map(inside_package, files)
    assert packages_of(files) <= AUDITED


def test_checking_a_result_imports_only_the_audited_packages(tmp_path):
    stored = archived(STORED / "publications/0.3.0/receipts.tar.xz")
    results = [tmp_path / f"{name}.result" for name in ("second", "answer")]
    for result in results:
        result.write_bytes(stored[result.name])
    files = files_imported_by(CHECK, *results)
    assert "verification/signed_datasets.py" in map(inside_package, files)
    assert packages_of(files) <= AUDITED


@pytest.mark.parametrize(
    ("receipt", "module"),
    [
        ("v1/receipts/slice.zkp", "legacy/rows/slicing.py"),
        ("v1/receipts/mean.zkp", "legacy/assumed_types.py"),
        ("partitions/facts.zkp", "legacy/plans/version_1.py"),
    ],
)
def test_a_released_receipt_loads_the_legacy_code_that_it_needs(receipt, module):
    files = files_imported_by("import zkp_nb\nassert zkp_nb.verify(sys.argv[1]).valid", STORED / receipt)
    assert module in {inside_package(file) for file in files}


def test_every_kind_of_statement_imports():
    files = files_imported_by("from zkp_nb.circuits.statement import kinds\nassert len(kinds()) > 80")
    assert not any(inside_package(file).startswith("proving/") for file in files)


@pytest.mark.slow("workflows")
@pytest.mark.parametrize(
    ("arguments", "code"),
    [
        (("verify", "--allow=asserted", "--allow=draft", "--allow=assumed-types", "--json", *FOLDERS), 0),
        (("trace", "--allow=draft", STORED / "plans"), 0),
        # The audit fails, because the stored receipts use a development setup. It still writes its report.
        (("audit", STORED / "plans", STORED / "v2", STORED / "partitions", "--report", "report.html"), 1),
        (("policy", "init", STORED / "plans", STORED / "v2", STORED / "partitions"), 0),
    ],
    ids=["verify", "trace", "audit", "policy"],
)
def test_commands_need_no_data_library(arguments, code, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    files = files_imported_by(f"from zkp_nb.cli import run\nassert run(sys.argv[1:]) == {code}", *arguments)
    assert not any(inside_package(file).startswith(("proving/", "table/")) for file in files)
    assert Path("report.html").exists() == ("--report" in arguments)


PAGE = """
from pathlib import Path
from types import SimpleNamespace
from zkp_nb.views.page import inside

inside.preload()
receipts = [(Path(name).name, SimpleNamespace(to_bytes=Path(name).read_bytes)) for name in sys.argv[1:]]
for receipt in receipts:
    inside.check([receipt], [], "{}")
    ((name, view),) = json.loads(inside.proofs())["receipts"]
    assert view["ok"], name
inside.check(receipts[-5:], [], "{}")
assert json.loads(inside.proofs())["graph"]
"""


@pytest.mark.slow("workflows")
def test_the_page_holds_every_module_that_it_imports():
    files = files_imported_by(PAGE, *(file for folder in FOLDERS for file in sorted(folder.glob("*.zkp"))))
    assert {f"page/zkp_nb/{inside_package(file)}" for file in files} <= own_files().keys()
