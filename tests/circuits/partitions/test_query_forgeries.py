"""Provers that lie about quantiles, gathered rows, ties, quotients and earlier stages."""

from __future__ import annotations

import numpy as np
import pyarrow as pa
import pytest

from tests.circuits.partitions.claims_helpers import result_of
from tests.circuits.partitions.forgeries_helpers import UNSATISFIED, check, plus, unchecked
from tests.circuits.partitions.query_shapes_helpers import SHAPES, TIED_LIMIT, TIED_WINDOW, prove
from zkp_nb.circuits.partitions import parts
from zkp_nb.circuits.partitions.columns import PartitionLowering
from zkp_nb.circuits.partitions.statement import Outline, Partitioned
from zkp_nb.circuits.plans import numbering
from zkp_nb.circuits.plans.floats import gadgets
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.ties import Ties
from zkp_nb.circuits.statement import parse
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.proving.project.partitions import proofs, totals
from zkp_nb.proving.project.partitions.buckets import Spill

pytestmark = pytest.mark.slow("circuits")

TIED_COUNT = f"SELECT count(units) AS n, max(units) < 99 AS small FROM ({TIED_WINDOW})"
"""It has one result however the ties are broken, so a liar needs no guess."""


def stated(shared, sql):
    """A receipt without proofs."""
    with shared[0].dry_run() as dry:
        return prove((dry, shared[1]), sql)


@pytest.mark.parametrize(
    ("value", "shift"), [(11, 0), (13, 0), (13, 1)], ids=["below", "above", "false counts"]
)
def test_a_neighbour_of_the_median_has_no_proof(shared, monkeypatch, value, shift):
    count_ranks = totals._extreme_at_value

    def shifted(values, best):
        extreme = count_ranks(values, best)
        return extreme._replace(beyond=extreme.beyond + extreme.hits * (-shift if values.is_least else shift))

    monkeypatch.setattr(totals, "values_at_rank", lambda *_: np.array([100 * value], object))
    monkeypatch.setattr(totals, "_extreme_at_value", shifted)
    monkeypatch.setattr(parts, "range_check", unchecked(parts.range_check))
    with pytest.raises(StatementFalse, match=UNSATISFIED):
        prove(shared, "SELECT median(price) AS m FROM sales", pa.table({"m": [value]}))


def test_a_first_row_cannot_be_left_out(shared, monkeypatch):
    write, sql = Spill.write, "SELECT units FROM sales ORDER BY units LIMIT 2"

    def without_least(spill, circuit, columns):
        (units,) = columns
        return write(
            spill, circuit, [type(units)(*units[:2], *(cells[units.number != -9] for cells in units[2:]))]
        )

    monkeypatch.setattr(Spill, "write", without_least)
    with pytest.raises(StatementFalse, match=UNSATISFIED):
        prove(shared, sql, result_of(f"{sql} OFFSET 1"))


@pytest.mark.parametrize(
    ("shape", "result"),
    [
        ("above", "SELECT units FROM sales WHERE units > (SELECT avg(units) + 4 FROM sales)"),
        ("left", "SELECT id, units FROM shops JOIN sales ON id = shop + 1"),
    ],
    ids=["a higher average", "invented partners"],
)
def test_wrong_totals_of_an_earlier_stage_have_no_proof(shared, monkeypatch, shape, result):
    monkeypatch.setattr(
        proofs, "merge_partials", lambda partials: (plus(totals.merge_partials(partials)[0], 100), partials)
    )
    with pytest.raises(StatementFalse, match=UNSATISFIED):
        prove(shared, SHAPES[shape], result_of(result))


@pytest.mark.parametrize("error", [-1, 1])
def test_a_quotient_has_only_one_rounding(shared, monkeypatch, error):
    integer, ranged = gadgets.int_witness, gadgets.range_check

    def unchecked_remainder(rows, term, bits):
        return (unchecked(ranged) if bits < 64 else ranged)(rows, term, bits)

    def wrong(rows, bits, cells):
        return integer(rows, bits, lambda: cells() + error * rows.circuit.is_part)

    monkeypatch.setattr(gadgets, "int_witness", wrong)
    monkeypatch.setattr(gadgets, "range_check", unchecked_remainder)
    with pytest.raises(StatementFalse, match=UNSATISFIED):
        prove(shared, SHAPES["quotient"])


@pytest.mark.parametrize("ties", [Ties.NONE, Ties.EQUAL])
def test_ties_in_a_bucket_cannot_be_denied(shared, monkeypatch, ties):
    monkeypatch.setattr(numbering, "ties_between", lambda *_: ties)
    monkeypatch.setattr(Rows, "require_zero", unchecked(Rows.require_zero))
    with pytest.raises(StatementFalse, match=UNSATISFIED):
        prove(shared, TIED_COUNT)


def test_the_verifier_refuses_open_ties_in_a_bucket(shared, monkeypatch):
    with monkeypatch.context() as patch:
        patch.setattr(numbering, "ties_between", lambda *_: Ties.OPEN)
        patch.setattr(PartitionLowering, "_check_determined", lambda _: None)
        file = stated(shared, TIED_COUNT).file
    part, records = file.entry.parts[0], file.records()
    buckets = (bucket for record in records.values() for bucket in record.partitions)
    with pytest.raises(StatementError, match="breaks the ties"):
        parse(part.statement).programs(
            records | {own.id: own for own in (*buckets, *part.records)}, part.layouts
        )


def test_a_claim_cannot_deny_the_ties_of_its_limit(shared, monkeypatch):
    with monkeypatch.context() as patch:
        patch.setattr(Outline, "settled_ties", lambda *_: (0,))
        receipt = stated(shared, TIED_LIMIT)
    with pytest.raises(StatementError, match="not those of its claim"):
        check(receipt)


@pytest.mark.parametrize("shape", ["top", "left", "union"])
def test_every_part_is_needed(shared, shape):
    file = stated(shared, SHAPES[shape]).file
    statement, own = parse(file.entry.statement), [parse(part.statement) for part in file.entry.parts]
    statement.check_parts(own, file.records())
    for at in range(len(own)):
        with pytest.raises(StatementError, match="not those of its claim"):
            statement.check_parts(own[:at] + own[at + 1 :], file.records())


def test_every_stage_is_needed_and_bound_by_later_challenges(shared):
    receipt = stated(shared, SHAPES["above"])
    statement, records = parse(receipt.file.entry.statement), receipt.file.records()
    (proof,), (claim,) = statement.claims, statement.parts
    for earlier in ((), proof.earlier * 2):
        with pytest.raises(StatementError, match="not those of its claim"):
            check(
                receipt, statement=Partitioned.of([proof.model_copy(update={"earlier": earlier})]).document()
            )
    record = records[proof.earlier[0].totals]
    other = type(record)(
        **{**{name: getattr(record, name) for name in type(record).model_fields}, "name": "other"}
    )
    assert len({Outline(claim, records).next_stage(own).seed(None, [1]) for own in (record, other)}) == 2


@pytest.mark.parametrize("shape", ["top", "latest", "median", "above", "left", "union"])
def test_released_versions_have_none_of_these_rules(shared, shape):
    file = stated(shared, SHAPES[shape]).file
    (claim,) = parse(file.entry.statement).parts
    with pytest.raises(StatementError, match="cannot apply"):
        Outline(claim.model_copy(update={"version": 2}), file.records())
