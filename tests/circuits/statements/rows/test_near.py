"""Filters whose comparisons prove the types of their columns."""

from __future__ import annotations

import datetime as dt

import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb.circuits.type_safety import unproven_types
from zkp_nb.errors import ProofRejected, StatementError
from zkp_nb.formats.cells.encoding import FIELD_MODULUS
from zkp_nb.proving import claims
from zkp_nb.proving.statements.gadgets import near
from zkp_nb.verification.verdict import verify_entry

from .. import model
from ..forging import claimed
from ..frames import Case, committed, edited

FAR = 2**48
EDGE = FAR // 2
DAY = dt.date(2020, 1, 1)


@pytest.fixture(autouse=True)
def _short_tables_too(monkeypatch):
    monkeypatch.setattr(near, "FEWEST_ROWS", 1)


def filtered(values, predicate, keep, **declared):
    """The case of a filter that keeps these rows, and its parent."""
    frame = pd.DataFrame({"x": values, "y": range(len(values)), "z": range(len(values))})
    parent = committed(frame, "parent", **declared)
    child = committed(frame.iloc[keep], "child", [parent], **declared)
    return Case(claims.filter(predicate), child), parent


@pytest.mark.parametrize(
    ("values", "predicate", "keep", "columns"),
    [
        ([-EDGE, 4, 5, EDGE - 1], "x >= 5", [2, 3], ("x",)),
        ([-EDGE, 5, 9, EDGE - 1], "x >= 5 and x < 9", [1], ("x",)),
        ([1, 5, 9, 20], "x < 5 or x >= 9 and x < 15", [0, 2], ("x",)),
        (pd.array([None, 4, 5], "Int64"), "x < 5", [1], ("x",)),
        ([DAY, DAY + dt.timedelta(9)], "x > '2020-01-02'", [1], ("x",)),
        ([-EDGE, EDGE - 1], f"x >= {EDGE - 1}", [1], ("x",)),
        (pd.to_datetime(["1700-01-01", "2200-01-01"]), "x > '2020-01-02'", [1], ("x",)),
        ([1, 5, 9, 20], "x >= 5 and y < 3 and z >= 2", [2], ("x", "y", "z")),
    ],
)
def test_near_columns_need_no_type_proof(values, predicate, keep, columns):
    case, _ = filtered(values, predicate, keep)
    assert case.statement.near == columns
    assert not unproven_types(case.statement, case.records)
    assert case.holds()


@pytest.mark.parametrize(
    ("values", "predicate", "declared"),
    [
        ([-EDGE - 1, 5], "x >= 5", {}),
        ([4, EDGE], "x >= 5", {}),
        ([FAR, FAR + 1], f"x >= {FAR + 1}", {}),
        ([1 / 3, 17 / 3], "x >= 5", {}),
        ([4, 5], "x >= 5", {"widths": {"x": 32}}),
        ([4, 5], "x >= 5", {"widths": {"x": "uint64"}}),
    ],
)
def test_other_columns_keep_their_type_proofs(values, predicate, declared):
    case, _ = filtered(values, predicate, [1], **declared)
    assert "near" not in case.statement.document()["parameters"]
    assert [use.column for use in unproven_types(case.statement, case.records)] == ["x"]


@pytest.mark.parametrize(("values", "keep"), [([4 - FAR, 5], [1]), ([4, 5 + FAR], [1])])
def test_a_far_cell_has_no_proof(values, keep):
    case, _ = filtered(values, "x >= 5", keep)
    assert claimed(case, near=("x",))


@pytest.mark.parametrize(
    ("values", "predicate", "name"),
    [([FAR, FAR + 1], f"x >= {FAR + 1}", "x"), ([1 / 3, 17 / 3], "x >= 5", "x"), ([4, 5], "x >= 5", "y")],
)
def test_a_statement_cannot_list_a_column_whose_type_would_not_follow(values, predicate, name):
    case, _ = filtered(values, predicate, [1])
    with pytest.raises(StatementError, match="cannot prove its type"):
        claimed(case, near=(name,))


@pytest.mark.parametrize("predicate", ["x >= 5", "x >= 5 and x < 9"])
@pytest.mark.parametrize("distance", [FAR, 2**63, pow(2, -1, FIELD_MODULUS)])
def test_forged_limbs_do_not_bring_a_cell_into_range(predicate, distance):
    """A dropped row at that distance below the threshold, with limbs that add up to it."""
    case, parent = filtered([4, 5], predicate, [1])
    case.tables[parent.dataset_id] = edited(parent, "x", "value", 0, (4 - distance) % FIELD_MODULUS)
    assert violations_with_limbs(case, parent, distance)
    case.tables[parent.dataset_id] = edited(parent, "x", "value", 0, (4 - (FAR - 1)) % FIELD_MODULUS)
    assert not violations_with_limbs(case, parent, FAR - 1)


def violations_with_limbs(case, parent, distance):
    (program,) = case.programs
    (honest,) = case.statement.witness(case.records, {**case.tables, parent.dataset_id: parent.table})
    aux = {each.label: model._ints(cells) for each, cells in zip(program.aux, honest, strict=True)}
    counts = aux["range/multiplicity"]
    bits = len(counts).bit_length() - 1
    labels = [label for label in aux if label.startswith("range/0/limb/")]
    limbs = [(distance >> bits * at) % len(counts) for at in range(len(labels))]
    limbs.append(distance >> bits * len(labels))
    for label, limb in zip(labels, limbs[1:], strict=True):
        aux[label][0] = limb
    for limb in (*limbs, *([limbs[-1] << -48 % bits] if 48 % bits else [])):
        counts[0] -= 1
        counts[limb % len(counts)] += 1
    return model.check(program, case.tables, [*aux.values()])


def test_separate_type_proofs_can_be_chosen_and_are_not_proven_again(project, monkeypatch):
    frame = pd.DataFrame({"age": [17, 40, 65]})

    def prove():
        return project.prove(frame[frame.age >= 18], [zkp.filter("age >= 18")], parents=frame)

    monkeypatch.setenv("ZKP_NB_TYPE_PROOFS", "apart")
    with pytest.raises(StatementError, match="auto or separate"):
        prove()
    monkeypatch.setenv("ZKP_NB_TYPE_PROOFS", "separate")
    first = prove()
    assert (first.file.version, len(first.file.entry.type_proofs)) == (2, 1)
    monkeypatch.delenv("ZKP_NB_TYPE_PROOFS")
    assert prove().index == first.index


def test_the_receipt_has_version_4_and_no_type_proof(project):
    frame = pd.DataFrame({"age": [17, 40, 65]})
    receipt = project.prove(frame[frame.age >= 18], [zkp.filter("age >= 18")], parents=frame)
    file = receipt.file
    assert (file.version, file.entry.version, file.entry.type_proofs) == (4, 4, ())
    verdict = zkp.verify(receipt.to_bytes(), verifier="both")
    assert verdict.ok
    assert not verdict.assumptions
    assert [each.sentence for each in receipt.disclosed.results] == [
        "No cell of age in `data` is beyond ±2^47."
    ]
    older = file.entry.model_copy(update={"version": 1})
    with pytest.raises(ProofRejected, match="format version"):
        verify_entry(older, file.records(), project._prover.verification_key(), project.ledger_id)
