"""`require.no_legacy` refuses exactly the receipts whose verdict runs code of `zkp_nb.legacy`."""

from __future__ import annotations

import json
import subprocess
import sys
from contextlib import closing
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.circuits.partitions.conftest import in_partitions
from tests.compatibility import fixtures
from tests.soundness.chains_helpers import proven
from zkp_nb.circuits.kinds import MODULE_OF, OPERATION_MODULE_OF
from zkp_nb.circuits.statement import parse
from zkp_nb.legacy.columns.derive import Derive, Derived
from zkp_nb.verification.entries import legacy_steps
from zkp_nb.verification.verdict import read_receipt

STORED = Path(__file__).parents[2] / "compatibility"
ALLOW = {"untrusted_setup": True, "assumed_types": True, "weak": True, "asserted": True}
POLICY = {"allow": ALLOW, "require": {"no_legacy": True}}
TABLE = pd.DataFrame({"id": range(10), "age": range(20, 30)})

WITHOUT_LEGACY = """
import json, sys
sys.modules["zkp_nb.legacy"] = None  # importing it now fails
import zkp_nb
audit = zkp_nb.audit(sys.argv[2:], json.loads(sys.argv[1]))
assert audit.ok, audit
assert "No receipt needs legacy code." in str(audit)
"""


def assert_pass_without_legacy(receipts):
    command = [sys.executable, "-c", WITHOUT_LEGACY, json.dumps(POLICY), *map(str, receipts)]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr


@pytest.mark.parametrize(
    ("receipt", "reason"),
    [
        ("v1/receipts/slice.zkp", "retired circuit of the kind slice"),
        ("v1/receipts/mean.zkp", "format version 1 and no type proofs"),
        ("plans/groups.zkp", "retired circuit of the kind plan"),
        ("partitions/facts.zkp", "retired circuit of the kind rows-checksum"),
        ("partitions/join.zkp", "retired circuit of the kind rows-checksum"),
    ],
)
def test_a_released_receipt_is_refused_only_on_request(receipt, reason):
    assert zkp.audit(STORED / receipt, {"allow": ALLOW})
    audit = zkp.audit(STORED / receipt, POLICY)
    (finding,) = audit.failures
    assert finding.rule == "legacy"
    assert Path(receipt).name in finding.detail
    assert reason in finding.detail
    assert "prove these steps again" in finding.detail
    assert finding.steps


def test_one_retired_claim_of_a_conjunction_is_named(tmp_path):
    with closing(zkp.Project(tmp_path / "project")) as project:
        table = project.commit(TABLE, "table")
        part = project.commit(TABLE[["age"]], "part")
        columns = (Derived(name="age", formula=zkp.col("age").formula),)
        retired = Derive(inputs=(table.id,), outputs=(part.id,), columns=columns)
        receipt = proven(project, retired, zkp.sum("age").state(project._tables.bound_table(part.id)))
    assert [part.kind for part in parse(receipt.file.entry.statement).parts] == ["derive", "sum"]
    (finding,) = zkp.audit(receipt, POLICY).failures
    (step,) = finding.steps
    assert step.startswith("`part` has the rows of `table`")


@pytest.mark.slow("workflows")
def test_new_receipts_need_no_legacy_code(tmp_path):
    with closing(zkp.Project(tmp_path / "project")) as project:
        table = project.commit(TABLE, "table")
        sales = project.commit(in_partitions(fixtures.sales(), 3), "sales")
        totals = pd.DataFrame({"shop": [1, 2, 3], "n": [2, 2, 1]})
        query = zkp.query("SELECT shop, COUNT(*) AS n FROM sales GROUP BY shop", sales=sales)
        receipts = [
            project.prove(TABLE[2:6], [zkp.slice(2, 6), zkp.sum("age")], name="part", parents=table),
            project.prove(TABLE[7:], [zkp.filter("age >= 27")], name="older", parents=table),
            project.prove(totals, [query], name="totals"),
        ]
        paths = [receipt.save(tmp_path / f"{number}.zkp") for number, receipt in enumerate(receipts)]
    assert receipts[-1].file.entry.parts
    assert_pass_without_legacy(paths)


def test_released_receipts_that_pass_need_no_legacy_code():
    paths = [*STORED.glob("v1/receipts/*.zkp"), *STORED.glob("v2/**/*.zkp"), *STORED.glob("plans/*.zkp")]
    passing = [path for path in paths if not any(legacy_steps(read_receipt(path)))]
    assert STORED / "plans" / "near-filter.zkp" in passing
    assert_pass_without_legacy(passing)


def test_every_circuit_in_legacy_is_of_a_retired_kind():
    in_legacy = {kind for kind, module in MODULE_OF.items() if module.startswith("zkp_nb.legacy.")}
    assert "slice" in in_legacy
    assert in_legacy <= OPERATION_MODULE_OF.keys()
