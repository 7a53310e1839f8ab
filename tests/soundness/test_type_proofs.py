"""The type invariant, with real proofs: what a type proof accepts, and that no receipt gets around one."""

import json
from decimal import Decimal
from pathlib import Path

import numpy as np
import pandas as pd
import pytest

import zkp_nb as zkp
from tests.soundness.type_proofs_helpers import HALF, committed, vector
from zkp_nb.circuits.expressions.formula import Compare
from zkp_nb.circuits.facts.distribution import Share
from zkp_nb.circuits.facts.sums import Average, Means
from zkp_nb.circuits.facts.types import ColumnTypes
from zkp_nb.circuits.programs.usage import FLOAT_CODES
from zkp_nb.errors import ProofRejected, StatementError, StatementFalse
from zkp_nb.formats.cells.encoding import FIELD_MODULUS, float_codes
from zkp_nb.formats.records import MAX_LEAF_BYTES, TypeProof
from zkp_nb.proving import LocalProver
from zkp_nb.proving.project import Project
from zkp_nb.proving.types import TypeProver
from zkp_nb.table import ColumnType
from zkp_nb.verification.verdict import verify_entry

pytestmark = pytest.mark.slow("circuits", one_in=4)

FORGED = Path(__file__).parents[1] / "compatibility" / "forged"
(NEGATIVE_INFINITY, LAST_NEGATIVE), (ZERO, INFINITY) = FLOAT_CODES

TYPES = {
    "bool": ColumnType("bool"),
    "uint8": ColumnType.integer(8, signed=False),
    "int16": ColumnType.integer(16),
    "int64": ColumnType.integer(),
    "uint64": ColumnType.integer(signed=False),
    "date": ColumnType("date"),
    "int128": ColumnType.decimal(2, 128),
    "uint128": ColumnType.decimal(2, 128, signed=False),
}


def type_receipt(project, *column):
    statement = ColumnTypes(inputs=(committed(project, *column),), columns=("x",), null_flags=())
    return project._recorder.prove(statement, None)


@pytest.mark.parametrize("name", TYPES)
def test_a_type_proof_accepts_the_ends_of_a_type_and_nothing_beyond(project, name):
    low, high = TYPES[name].interval()
    receipt = type_receipt(project, TYPES[name], [low, high, 0, 1], [0, 0, 1, 0])
    assert receipt.verify(verifier="both")
    assert all(len(proof) <= 1024 for proof in receipt.proofs)
    for cell in (low - 1, high + 1, HALF):
        with pytest.raises(StatementFalse):
            type_receipt(project, TYPES[name], [0, cell])


def test_a_type_proof_accepts_every_float_but_nan_and_negative_zero(project):
    edges = np.array([-np.inf, -1e300, -2.0, -1.5, -5e-324, 0.0, 5e-324, 1.5, 2.0, 1e300, np.inf])
    codes = float_codes(edges).tolist()
    assert (codes[0], codes[4], codes[5], codes[-1]) == (NEGATIVE_INFINITY, LAST_NEGATIVE, ZERO, INFINITY)
    seams = [start + 2**62 + step for start in (NEGATIVE_INFINITY, ZERO) for step in (-1, 0)]
    cells = [*codes, *seams, 0]
    nulls = [0] * (len(cells) - 1) + [1]
    assert type_receipt(project, ColumnType("float64"), cells, nulls).verify(verifier="both")
    for cell in (0, NEGATIVE_INFINITY - 1, LAST_NEGATIVE + 1, INFINITY + 1):
        with pytest.raises(StatementFalse):
            type_receipt(project, ColumnType("float64"), [ZERO, cell])


@pytest.mark.parametrize(
    ("type_", "cell", "forged"),
    [
        (TYPES["uint128"], 2**128, {"high/0": 2**64, "range/0/limb/3": 2**16}),
        (TYPES["uint128"], HALF * 2**64 % FIELD_MODULUS + 2**63, {"high/0": HALF}),
        (ColumnType("float64"), INFINITY + 1, {"upper/0": 2}),
        (ColumnType("float64"), LAST_NEGATIVE + 1, {"sign/0": HALF}),
    ],
)
def test_a_forged_witness_does_not_bring_a_cell_into_its_type(project, monkeypatch, type_, cell, forged):
    honest = ColumnTypes.witness

    def witness(self, records, tables, layouts):
        for program, aux in zip(
            self.programs(records, layouts), honest(self, records, tables, layouts), strict=True
        ):
            labels = [each.label for each in program.aux]
            assert forged.keys() <= set(labels)
            yield [
                vector([forged[at]]) if at in forged else cells for at, cells in zip(labels, aux, strict=True)
            ]

    monkeypatch.setattr(ColumnTypes, "witness", witness)
    with pytest.raises(StatementFalse):
        type_receipt(project, type_, [cell])


@pytest.mark.parametrize("kind", ["int64", "text"])
@pytest.mark.parametrize(("cells", "nulls"), [([1, 9], [0, 1]), ([1, 0], [0, 2]), ([0, 0], [-1, 1])])
def test_a_type_proof_refuses_a_value_behind_a_null_and_other_flags(project, kind, cells, nulls):
    with pytest.raises(StatementFalse):
        type_receipt(project, TYPES.get(kind, ColumnType("text")), cells, nulls)


@pytest.mark.parametrize("verifier", ["native", "reference"])
@pytest.mark.parametrize(
    ("name", "why"),
    [
        ("share_of_fraction_cells", "fractions"),
        ("mean_outside_type", "no values of the declared types"),
        ("sum_wraps_around", "may be false"),
    ],
)
def test_forged_receipts_of_version_1_are_refused(name, why, verifier):
    verdict = zkp.verify(FORGED / f"{name}.zkp", verifier=verifier)
    assert not verdict.valid
    assert why in verdict.failure
    assert not zkp.trace([FORGED / f"{name}.zkp"], allow=["draft", "assumed-types"]).ok


@pytest.mark.parametrize("verifier", ["native", "reference"])
def test_a_receipt_of_version_1_lists_what_it_assumes(verifier):
    verdict = zkp.verify(FORGED / "value_behind_null.zkp", verifier=verifier)
    assert (verdict.valid, verdict.ok) == (True, False)
    assert verdict.assumptions == ("Column pay in `staff` holds int64 values, and its nulls hide no value.",)
    assert "assumes column types" in str(verdict)


def test_the_forgeries_cannot_be_made_again(project):
    behind_null = committed(project, TYPES["int64"], [50, 50, 9900, 0], [0, 0, 1, 1])
    negative = committed(project, TYPES["uint8"], [40, 50, -3090])
    fractions = committed(project, TYPES["int64"], [5 * HALF, 1])
    for statement in (
        Means(inputs=(behind_null,), columns=(Average(column="x", sum="10000", count=2),)),
        Means(inputs=(negative,), columns=(Average(column="x", sum="-3000", count=3),)),
        Share(inputs=(fractions,), predicate=Compare(op="==", column="x", value=2.5), count=0, rows=2),
    ):
        project._gate.clear_claims([statement])
        with pytest.raises(StatementFalse):
            project._recorder.prove(statement, None)


PAY = pd.DataFrame({"pay": [50, 50, None, None], "age": [20, 30, 40, 50], "name": list("abcd")})


def covered(receipt):
    parameters = (each.statement["parameters"] for each in receipt.file.entry.type_proofs)
    return [name for each in parameters for name in (*each["columns"], *each["null_flags"])]


def test_a_new_receipt_assumes_nothing_and_keeps_type_proofs_apart(project):
    receipt = project.prove(PAY[["pay", "age"]], [zkp.mean("pay")])
    verdict = zkp.verify(receipt.to_bytes(), verifier="both")
    assert (verdict.ok, verdict.assumptions) == (True, ())
    assert (len(receipt.proofs), len(receipt.file.type_proofs)) == (1, 1)
    assert json.loads(receipt.to_bytes())["version"] == 2
    assert project.ledger.size == 2, "the table and the statement"


def test_only_columns_that_are_computed_with_or_compared_get_a_type_proof(project):
    project.commit(PAY, "pay", widths={"name": 0})
    assert covered(project.prove(PAY[PAY.age > 25], [zkp.filter("age > 25")])) == ["age"]
    assert covered(project.prove(PAY, [zkp.between("age", 0, 120)])) == [], "it proves the type itself"
    assert covered(project.prove(PAY, [zkp.unique("name")])) == [], "any cells can be a hash"
    assert project.prove(PAY, [zkp.nulls("pay")]).file.entry.type_proofs[0].statement["parameters"] == {
        "columns": [],
        "null_flags": ["pay"],
    }
    assert covered(project.prove(PAY, [zkp.mean("pay")])) == ["pay"], "its flags alone are not enough"
    shuffled = project.prove(PAY[::-1], [zkp.same_rows()])
    assert (covered(shuffled), shuffled.file.version) == ([], 1), "which older releases can read"


def test_a_column_is_proven_once_also_across_sessions(tmp_path):
    first = Project(tmp_path / "project")
    proofs = first.prove(PAY, [zkp.mean("age")]).file.type_proofs
    assert first.prove(PAY, [zkp.variance("age")]).file.type_proofs == proofs
    first.close()
    second = Project(tmp_path / "project")
    assert second.prove(PAY, [zkp.maximum("age")]).file.type_proofs == proofs
    second.close()


def test_a_statement_logged_without_type_proofs_is_proven_again(project, monkeypatch):
    with monkeypatch.context() as patch:
        patch.setattr(TypeProver, "proofs_for", lambda *_: ())
        old = project.prove(PAY, [zkp.mean("age")])
    new = project.prove(PAY, [zkp.mean("age")])
    assert (len(old.verify().assumptions), new.verify().assumptions) == (1, ())
    assert project.prove(PAY, [zkp.mean("age")]).index == new.index


def test_an_entry_with_missing_foreign_or_false_type_proofs_is_refused(project):
    age = project.prove(PAY, [zkp.mean("age")]).file.entry
    pay = project.prove(PAY, [zkp.mean("pay")])
    other = project.prove(PAY.head(3), [zkp.mean("pay")]).file.entry
    entry, (own,) = pay.file.entry, pay.file.entry.type_proofs
    records = pay.file.records()
    for type_proof, error, message in (
        (age.type_proofs[0], ProofRejected, "lacks a type proof"),
        (other.type_proofs[0], StatementError, "a table that its statement does not name"),
        (own.model_copy(update={"proofs": other.type_proofs[0].proofs}), ProofRejected, None),
        (TypeProof(statement=age.statement, proofs=age.proofs, layouts=age.layouts), StatementError, "kind"),
    ):
        forged = entry.model_copy(update={"type_proofs": (type_proof,)})
        for verifier in ("native", "reference"):
            with pytest.raises(error, match=message):
                verify_entry(forged, records, LocalProver().verification_key(), project.ledger_id, verifier)


def test_an_entry_too_large_for_a_leaf_is_kept_beside_the_log(project):
    wide = pd.DataFrame({f"c{at}": [at, 1] for at in range(56)})
    receipt = project.prove(wide, [zkp.sum(*wide.columns)])
    entry = receipt.file.entry
    assert len(entry.canonical()) > MAX_LEAF_BYTES > len(entry.leaf())
    assert project.ledger.entry(receipt.index).entry == entry
    assert project.ledger.check()
    assert zkp.verify(receipt.to_bytes())


def test_products_of_128_bit_columns_are_refused_before_proving(project):
    large = pd.DataFrame({name: [Decimal(10**30), Decimal(1)] for name in "ab"})
    assert project.prove(large, [zkp.sum("a")]).verify().assumptions == ()
    with pytest.raises(StatementError):
        project.prove(large, [zkp.weighted_mean("b", "a")])
    assert project.ledger.size == 2


def test_a_newer_format_or_statement_is_not_called_a_forgery(project):
    newer = zkp.verify(json.dumps({"version": 99, "entry": {}}).encode())
    assert (newer.ok, newer.unsupported) == (False, True)
    assert str(newer).startswith("NOT CHECKED: The receipt has a newer format")
    entry = project.prove(PAY, [zkp.unique("name")]).file.entry
    future = entry.model_copy(update={"statement": entry.statement | {"kind": "future"}})
    index = project.ledger.append(future, verifier=lambda *_: None)
    file = project.ledger.receipt(index, verification_key=LocalProver().verification_key())
    assert zkp.verify(file).unsupported
    assert not zkp.verify(FORGED / "mean_outside_type.zkp").unsupported
