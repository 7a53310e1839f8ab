"""Entries that were put together from honest proofs, and provers that lie about partial results."""

from __future__ import annotations

import random

import numpy as np
import pyarrow as pa
import pytest

import zkp_nb as zkp
from tests.circuits.partitions.claims_helpers import result_of
from tests.circuits.partitions.conftest import in_partitions
from tests.circuits.partitions.forgeries_helpers import UNSATISFIED, check, plus, unchecked
from tests.circuits.statements.plans.building import select
from zkp_nb.circuits.conjunctions import Conjunction
from zkp_nb.circuits.partitions.statement import Outline
from zkp_nb.circuits.plans import column_types
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.programs.usage import Property
from zkp_nb.circuits.statement import Statement, parse
from zkp_nb.errors import LedgerError, ProofRejected, StatementError, StatementFalse
from zkp_nb.formats.cells.encoding import FIELD_MODULUS
from zkp_nb.formats.plan.expressions import Literal, call
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.proving.project.partitions import proofs, work
from zkp_nb.proving.project.partitions.totals import Extreme, Totals, merge_partials
from zkp_nb.srs import MAX_SMALL_ROWS
from zkp_nb.table import ColumnType


@pytest.fixture(scope="module")
def receipts(shared):
    project, sales = shared
    return [project.prove(sales, [zkp.sum(name)]) for name in ("units", "shop")]


@pytest.mark.quick
@pytest.mark.parametrize(
    "order", [(), (0, 1, 3), (0, 1, 2), (0, 1, 1, 3), (1, 0, 2, 3), (0, 1, 2, 3, 3)], ids=str
)
def test_each_partition_occurs_once_and_in_its_place(receipts, order):
    parts = receipts[0].file.entry.parts
    assert check(receipts[0], parts=parts) == receipts[0].sentence
    with pytest.raises(StatementError, match="not those of its claim"):
        check(receipts[0], parts=tuple(parts[at] for at in order))


@pytest.mark.parametrize("verifier", ["native", "reference"])
def test_the_proof_of_one_partition_is_not_that_of_another(receipts, verifier):
    first, second, *others = receipts[0].file.entry.parts
    with pytest.raises(ProofRejected):
        check(
            receipts[0], verifier, parts=(first.model_copy(update={"proofs": second.proofs}), second, *others)
        )


def test_a_part_of_another_claim_is_refused(receipts):
    ours, theirs = (each.file.entry.parts for each in receipts)
    with pytest.raises(StatementError, match="not those of its claim"):
        check(receipts[0], parts=(ours[0], theirs[1], *ours[2:]))


@pytest.mark.parametrize("claim", [zkp.sum("shop"), zkp.between("shop", -32768, 32767)], ids=str)
def test_a_large_partition_without_a_window_needs_its_type_proof(shared, claim):
    """The type decides the bounds, so no constraint of the second claim reads the column."""
    project, rows = shared[0], MAX_SMALL_ROWS + 1
    table = pa.table({"shop": np.arange(rows + 1, dtype=np.int16)})
    receipt = project.prove(project.commit(in_partitions(table, rows), "large"), [claim])
    first, *others = receipt.file.entry.parts
    with pytest.raises(ProofRejected, match="lacks a type proof"):
        check(receipt, parts=(first.model_copy(update={"type_proofs": ()}), *others))


@pytest.mark.parametrize("claim", [zkp.sum("shop"), zkp.between("shop", -32768, 32767)], ids=str)
def test_a_small_partition_proves_its_types_itself(shared, claim):
    project, sales = shared
    receipt = project.prove(sales, [claim])
    for part, partition in zip(receipt.file.entry.parts, sales.record.partitions, strict=False):
        records = receipt.file.records() | {each.id: each for each in (partition, *part.records)}
        usage = parse(part.statement).type_usage(records, part.layouts)
        assert usage.proven.of(partition.id, "shop") == Property.IN_RANGE
        assert not part.type_proofs


@pytest.mark.parametrize("fields", [{"version": 1}, {"max_proof": 2048}], ids=str)
def test_all_parts_have_one_version_and_one_proof_limit(receipts, fields):
    first, second, *others = receipts[0].file.entry.parts
    other = second.model_copy(
        update={"statement": parse(second.statement).model_copy(update=fields).document()}
    )
    with pytest.raises(StatementError, match="not those of its claim"):
        check(receipts[0], parts=(first, other, *others))


@pytest.mark.parametrize("version", [1, 2])
@pytest.mark.parametrize("sql", ["SELECT count(*) AS n FROM sales", "SELECT units FROM sales"])
def test_a_plan_has_no_parts_of_an_earlier_version(shared, sql, version):
    project, sales = shared
    with project.dry_run() as dry:
        receipt = dry.prove(result_of(sql), [zkp.query(sql)], parents=sales)
    first, *others = receipt.file.entry.parts
    earlier = parse(first.statement).model_copy(update={"version": version}).document()
    with pytest.raises(StatementError, match="earlier version"):
        check(receipt, parts=(first.model_copy(update={"statement": earlier}), *others))


def test_the_types_of_the_totals_cannot_add_a_conversion(shared):
    """A key of nulls fits any type. As a float it would make the constant beside it a float."""
    project, sales = shared
    sql = "SELECT coalesce(c, 0.1) AS c FROM (SELECT DISTINCT NULL AS c FROM sales)"
    with project.dry_run() as dry:
        receipt = dry.prove(result_of(sql), [zkp.query(sql)], parents=sales)
    statement, records = parse(receipt.file.entry.statement), dict(receipt.file.records())
    (proof,), (claim,) = statement.claims, statement.parts
    key, *others = records[proof.totals].columns
    key = key.model_copy(update={"type": ColumnType("float64").to_json()})
    records[proof.totals] = records[proof.totals].model_copy(update={"columns": (key, *others)})
    first, *_, rest = (parse(part.statement) for part in receipt.file.entry.parts)
    checksums = Outline(claim, records).checksum_parts(proof, first.factors, first.copied)
    parts = [part.model_copy(update={"version": claim.version}) for part in checksums]
    with pytest.raises(StatementError, match="what a constant of the plan means"):
        statement.check_parts([*parts, rest], records)


MIXED = call("number_of", call("to_mixed", Literal(type="number", value="1")))


@pytest.mark.parametrize("field", ["shortcuts", "shares", "plan"])
def test_a_claim_has_nothing_that_only_a_circuit_of_its_own_would_check(shared, field):
    project, sales = shared
    sql = "SELECT units FROM sales"
    receipt = project.prove(result_of(sql), [zkp.query(sql)], parents=sales)
    statement = parse(receipt.file.entry.statement)
    (proof,), (claim,) = statement.claims, statement.parts
    outline = Outline(claim, receipt.file.records())
    outline._check_plan(claim, proof, iter(()))
    changes = {"shortcuts": (0,), "shares": ((0, "ceil 0.5"),), "plan": select(claim.plan, units=MIXED)}
    with pytest.raises(StatementError, match="cannot have shortcuts, shares or mixed values"):
        outline._check_plan(claim.model_copy(update={field: changes[field]}), proof, iter(()))


def test_parts_need_their_format_version(shared):
    project, sales = shared
    sql = "SELECT units FROM sales"
    receipt = project.prove(result_of(sql), [zkp.query(sql)], parents=sales)
    assert not any(part.records for part in receipt.file.entry.parts)
    with pytest.raises(ProofRejected, match="format version"):
        check(receipt, version=4)


@pytest.mark.quick
def test_another_result_is_refused(receipts):
    statement = parse(receipts[0].file.entry.statement).document()
    statement["parameters"]["claims"][0]["claim"]["results"]["columns"][0]["sum"] = "1"
    with pytest.raises(StatementError, match="not those of its claim"):
        check(receipts[0], statement=statement)


def test_nothing_but_a_whole_proof_speaks_of_partitions(receipts):
    entry = receipts[0].file.entry
    whole, part = parse(entry.statement), entry.parts[0]
    both = Conjunction(inputs=whole.inputs, witnesses=whole.witnesses, claims=(entry.statement,) * 2)
    for statement in (both.document(), part.statement):
        with pytest.raises(StatementError, match="not valid in this place"):
            check(receipts[0], statement=statement, parts=())
    with pytest.raises(StatementError, match="is partitioned"):
        check(receipts[0], statement=whole.parts[0].document(), parts=(), version=1)


def test_a_record_has_exactly_its_partitions(shared):
    record = shared[1].record
    first, second, third = record.partitions
    other = second.model_copy(update={"columns": second.columns[::-1]})
    for partitions in ((first, second), (first, other, third), (record,), ()):
        with pytest.raises(LedgerError, match="partitions"):
            DatasetRecord.model_validate_json(
                record.model_copy(update={"partitions": partitions}).canonical()
            )


@pytest.fixture
def lying(monkeypatch):
    """Makes the prover change its totals, and skip its own checks, so that only the constraints are in its way."""
    monkeypatch.setattr(Rows, "require_zero", unchecked(Rows.require_zero))
    monkeypatch.setattr(Rows, "require_nonnegative", unchecked(Rows.require_nonnegative))
    return lambda lie: monkeypatch.setattr(proofs, "merge_partials", lie)


@pytest.mark.parametrize(
    "lie",
    [
        lambda partials: merge_partials([plus(partials[0], 1), *partials[1:]]),
        lambda partials: merge_partials([plus(partials[0], 1), plus(partials[1], -1), partials[2]]),
        lambda partials: (plus(merge_partials(partials)[0], 1), partials),
    ],
    ids=["a wrong partial", "wrong partials with the right sum", "a wrong total"],
)
def test_a_wrong_sum_has_no_proof(shared, lying, lie):
    project, sales = shared
    lying(lie)
    with pytest.raises(StatementFalse, match=UNSATISFIED):
        project.prove(sales, [zkp.sum("bonus")])


@pytest.mark.parametrize("keys", ["", "shop"])
def test_a_wrong_sum_of_products_has_no_proof(shared, lying, keys):
    """No column stores the products. The partials are wrong, and their sum is right."""
    project, sales = shared
    sql = f"SELECT SUM(units * units) AS s FROM sales {keys and 'GROUP BY shop'}"
    lying(lambda partials: merge_partials([plus(partials[0], 1), plus(partials[1], -1), partials[2]]))
    with pytest.raises(StatementFalse, match=UNSATISFIED):
        project.prove(result_of(sql), [zkp.query(sql)], parents=sales)


def test_a_window_that_misses_a_cell_has_no_proof(shared, monkeypatch):
    """The first bonus is negative. The sum is right, so only the window is in the way."""
    project, sales = shared
    monkeypatch.setattr(work._Circuit, "window_range", lambda circuit, column, cells: (0, 0))
    monkeypatch.setattr(column_types, "range_check", unchecked(column_types.range_check))
    with pytest.raises(StatementFalse, match=UNSATISFIED):
        project.prove(sales, [zkp.sum("bonus")])


@pytest.mark.parametrize(
    ("shops", "sizes"),
    [([1, 2, 3, 4, 5], [8, 7, 7, 3, 0]), ([1, 2, 3, 4, 4], [8, 7, 7, 2, 1])],
    ids=["empty", "split"],
)
def test_an_invented_group_has_no_proof(shared, lying, shops, sizes):
    """Both have the right checksum."""
    project, sales = shared
    zeros = np.zeros(5, np.int64)
    lying(lambda partials: (Totals([np.array(shops), zeros, zeros], [np.array(sizes)]), partials))
    claim = zkp.query("SELECT shop, COUNT(*) AS n FROM sales GROUP BY shop")
    with pytest.raises(StatementFalse, match=UNSATISFIED):
        project.prove(pa.table({"shop": shops, "n": sizes}), [claim], parents=sales)


@pytest.mark.parametrize("value", [0, 2], ids=["never attained", "exceeded"])
def test_a_wrong_minimum_has_no_proof(shared, lying, value):
    project, sales = shared
    hits = {0: [0, 0, 0], 2: [3, 4, 0]}[value]

    def lie(partials):
        claimed = [
            each._replace(
                measures=[
                    each.measures[0],
                    Extreme(True, np.array([value]), np.array([own]), each.measures[0]),
                ]
            )
            for each, own in zip(partials, hits, strict=True)
        ]
        return merge_partials(claimed)

    lying(lie)
    with pytest.raises(StatementFalse, match=UNSATISFIED):
        project.prove(sales, [zkp.minimum("shop")])


def test_no_witness_reaches_a_denominator_outside_the_live_rows(shared):
    """A witness is chosen after the challenges. With it a denominator could be 0, and its helper anything."""
    project, sales = shared
    sql = "SELECT units * shop AS product FROM sales WHERE shop = 4"
    receipt = project.prove(pa.table({"product": [20, -32, 116]}), [zkp.query(sql)], parents=sales)
    part = receipt.file.entry.parts[2]
    records = receipt.file.records() | {each.id: each for each in (*sales.record.partitions, *part.records)}
    (below,) = (
        denominator
        for helper in parse(part.statement).programs(records, part.layouts)[-1].helpers
        for _, denominator in helper.fractions
        if denominator.committed_columns
    )

    def value(expr, cells):
        if expr.args:
            a, b = (value(each, cells) for each in expr.args)
            return {"+": a + b, "-": a - b, "*": a * b}[expr.kind] % FIELD_MODULUS
        return expr.value if expr.kind == "c" else cells[expr]

    def is_fixed_by(zero):
        draws = ({**{it: random.getrandbits(200) for it in below.leaves}, zero: 0} for _ in range(2))
        return len({value(below, each) for each in draws}) == 1

    assert sorted(each.kind for each in below.leaves if is_fixed_by(each)) == ["op", "op", "pub"]


def test_factors_are_fixed_before_the_challenges(shared):
    """Otherwise lattice reduction finds factors under which two different rows have one key."""
    project, sales = shared
    receipt = project.prove(pa.table({"units": [5, -8, 29]}), [zkp.filter("shop == 4")], parents=sales)
    parts = [each.model_copy(deep=True) for each in receipt.file.entry.parts]
    for each in parts:
        each.statement["parameters"] |= {"factors": [3], "copied": []}
    with pytest.raises(StatementError, match="not those of its claim"):
        check(receipt, parts=tuple(parts))


def test_a_checksum_of_witnesses_shares_no_program_with_their_lookups(shared):
    project, sales = shared
    sql = "SELECT units * shop AS product FROM sales WHERE shop = 4"
    receipt = project.prove(pa.table({"product": [20, -32, 116]}), [zkp.query(sql)], parents=sales)
    first, *others = receipt.file.entry.parts
    records = receipt.file.records() | {each.id: each for each in (*sales.record.partitions, *first.records)}
    packed = Statement.layouts(parse(first.statement), records)
    assert len(packed) < len(first.layouts)
    joined = first.model_copy(update={"layouts": packed, "proofs": first.proofs[: len(packed)]})
    with pytest.raises(StatementError, match="a program of its own"):
        check(receipt, parts=(joined, *others))
