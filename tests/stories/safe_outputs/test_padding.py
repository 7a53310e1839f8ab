"""A padded table means its marked rows, to an honest prover and to a forger."""

from dataclasses import replace

import numpy as np
import pytest

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans import forger
from tests.circuits.statements.plans.forger import Forger, table
from zkp_nb.circuits.facts.opening import Opened, Opening
from zkp_nb.circuits.plans.constraints import Balance, Zero
from zkp_nb.errors import LedgerError, StatementError, TableError
from zkp_nb.formats.cells import columns
from zkp_nb.formats.datasets import PRESENT, DatasetRecord
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column
from zkp_nb.proving import claims
from zkp_nb.proving.bound_table import records_of
from zkp_nb.table import ColumnType, Table
from zkp_nb.table.padding import bucket_of, pad, unpad

TOTALS = op.Aggregate(
    input=op.Scan(table="t"),
    measures=(
        op.Measure(name="n", function="count"),
        op.Measure(name="x", function="sum", arg=Column(name="x")),
    ),
)


def bind(cells, name):
    bound = committed(cells, name)
    if PRESENT not in cells.names:
        return bound
    record = DatasetRecord(
        **{field: getattr(bound.record, field) for field in DatasetRecord.model_fields} | {"version": 6}
    )
    return replace(bound, dataset_id=record.id, record=record)


def marked(marker):
    """A dishonest owner's table, with values in its padding."""
    column = columns.Column.of(PRESENT, ColumnType("bool"), [np.array(marker)], None)
    return Table(4, (*table(x=[1, 2, 4, 8]).columns, column))


@pytest.fixture
def violated(monkeypatch):
    monkeypatch.setattr(forger, "committed", bind)

    def run(marker, count, total, lies=()):
        return Forger(TOTALS, {"t": marked(marker)}, table(n=[count], x=[total]), lies, version=3).violated()

    return run


def test_only_the_marked_rows_count(violated):
    assert violated([1, 1, 0, 0], 2, 3) == []
    assert violated([1, 1, 1, 1], 4, 15) == []
    for count, total in ((4, 3), (2, 15), (3, 7), (1, 1)):
        assert violated([1, 1, 0, 0], count, total)


@pytest.mark.parametrize(("marker", "total"), [([1, 0, 1, 0], 5), ([0, 1, 1, 0], 6)])
def test_no_witness_allows_a_gap(violated, marker, total):
    for count in range(-1, 6):
        assert violated(marker, 2, total, {"require_prefix 0": [count]}) == [Balance]


def test_a_row_cannot_count_twice(violated):
    assert Zero in violated([2, 1, 0, 0], 3, 4)


def test_other_statements_refuse_padding():
    subject = bind(pad(table(x=[1, 2]), 4), "t")
    with pytest.raises(StatementError, match="is padded"):
        claims.mean("x").state(subject).programs(records_of(subject))
    for names, values in ((("x",), (None,)), (("x", PRESENT), (None, False))):
        opening = Opening(inputs=(subject.dataset_id,), columns=names, rows=(Opened(row=3, values=values),))
        with pytest.raises(StatementError, match="is padded"):
            opening.programs(records_of(subject))


def test_the_marker_must_be_boolean_and_last():
    for cells in (table(**{"x": [1, 2], PRESENT: [1, 0]}), table(**{PRESENT: [True, False], "x": [1, 2]})):
        with pytest.raises(LedgerError, match="A padded dataset"):
            bind(cells, "t")


def test_padding_is_reversible():
    cells = table(x=[1, None], name=["a", "b"])
    assert unpad(pad(cells, 8)).digest == cells.digest
    with pytest.raises(TableError, match="Rename"):
        pad(pad(cells, 8), 8)


def test_buckets():
    assert [bucket_of(rows, 1000) for rows in (0, 256, 257, 512, 513)] == [256, 256, 512, 512, 1000]
