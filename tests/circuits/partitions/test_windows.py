"""The parts of a partitioned proof use version 2 of the lowering, with windows that suit all partitions."""

from __future__ import annotations

from contextlib import closing

import pyarrow as pa
import pytest

import zkp_nb as zkp
from tests.circuits.partitions.claims_helpers import result_of
from tests.circuits.partitions.conftest import in_partitions
from zkp_nb.circuits.statement import parse
from zkp_nb.errors import ReceiptError
from zkp_nb.ledger import sizes
from zkp_nb.proving.project import Project

pytestmark = pytest.mark.slow("circuits")


@pytest.fixture
def project(tmp_path):
    with closing(Project(tmp_path / "project")) as opened:
        yield opened


def summed(project, values, rows):
    receipt = project.prove(project.commit(in_partitions(pa.table({"x": values}), rows), "t"), [zkp.sum("x")])
    assert zkp.verify(receipt.to_bytes(), verifier="both").ok
    return receipt, [parse(part.statement) for part in receipt.file.entry.parts]


def test_one_window_holds_all_partitions(project):
    """Alone, the first would take a signed window, the second a wider unsigned one, and the third the least."""
    receipt, (*parts, _) = summed(project, [-1, 0, 2**43, 1, 2, 3], 2)
    assert [(part.version, part.choices) for part in parts] == [(3, parts[0].choices)] * 3
    assert receipt.disclosed.properties == (
        "`t`: x in `t` has a value beyond the widest range that the proof tries",
    )
    assert not any(part.type_proofs for part in receipt.file.entry.parts)


def test_the_window_of_each_partition_size_is_listed(project):
    receipt, _ = summed(project, [1] * 301, 300)
    assert [line.rpartition("at most ")[2] for line in receipt.disclosed.properties] == ["2,048", "4,200,000"]


def test_the_partitions_of_a_result_choose_alike(project):
    source = project.commit(in_partitions(pa.table({"x": [-5, 0, 2**30, 1]}), 2), "t")
    result = in_partitions(pa.table({"y": [-4, 1, 2**30 + 1, 2]}), 2)
    receipt = project.prove(result, [zkp.query("SELECT x + 1 AS y FROM t")], parents=source)
    assert receipt.verify().exact
    assert {parse(part.statement).choices for part in receipt.file.entry.parts} == {(3,)}


def test_windows_can_be_turned_off(project, monkeypatch):
    monkeypatch.setenv("ZKP_NB_WINDOWS", "off")
    (small, ours), (_, theirs) = (summed(project, [1, 2, last], 2) for last in (3, -(2**40)))
    assert [part.choices for part in ours] == [part.choices for part in theirs]
    assert not small.disclosed.properties


@pytest.mark.parametrize("most", [None, 1024])
def test_a_part_has_one_proof_unless_proofs_are_capped(project, folder, monkeypatch, most):
    monkeypatch.setenv("ZKP_NB_MAX_PROOF_BYTES", str(most or ""))
    sql = "SELECT shop, SUM(units * bonus) AS s FROM sales WHERE units > 3 AND bonus < 15 GROUP BY shop"
    sales = project.commit(in_partitions(folder, 20), "sales")
    receipt = project.prove(result_of(sql), [zkp.query(sql)], parents=sales)
    assert receipt.verify().exact
    proofs = [part.proof_bytes() for part in receipt.file.entry.parts]
    if most:
        assert max(len(proof) for own in proofs for proof in own) <= most
    else:
        assert [*map(len, proofs)] == [1] * 4


def test_only_one_partition_has_letters_beyond_ascii(project):
    source = project.commit(in_partitions(pa.table({"x": [1, 2, 3, 1]}), 2), "t")
    names = project.commit(pa.table({"id": [1, 2, 3], "s": ["Ab", "c", "É"]}), "names", widths={"s": 8})
    sql = "SELECT count(*) AS n FROM t LEFT JOIN names ON x = id WHERE lower(s) = 'ab'"
    receipt = project.prove(pa.table({"n": [2]}), [zkp.query(sql)], parents=[source, names])
    assert receipt.verify().ok
    assert len({parse(part.statement).choices for part in receipt.file.entry.parts[:2]}) == 1


def test_an_entry_too_large_for_a_receipt_is_not_logged(project, monkeypatch):
    receipt, _ = summed(project, [1, 2, 3], 2)
    other = project.commit(in_partitions(pa.table({"x": [*range(12)]}), 2), "u")
    monkeypatch.setattr(sizes, "MAX_RECEIPT_BYTES", len(receipt.to_bytes()) + 12_000)
    with pytest.raises(ReceiptError, match="would take about"):
        project.prove(other, [zkp.sum("x")])
    assert not project.ledger.find(other.record.id, ("inputs",))
