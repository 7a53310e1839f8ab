"""What test_partition_fact_search.py shares with other tests."""

from __future__ import annotations

from fractions import Fraction
from math import floor

import numpy as np
import pandas as pd
import pytest

from tests.circuits.statements.frames import committed
from tests.soundness.search.system import R
from tests.soundness.search.target import Target, read
from zkp_nb.circuits.operations.formulas import constant
from zkp_nb.circuits.partitions.checksums import Challenges
from zkp_nb.circuits.partitions.parts import RowsChecksum, TotalsChecksum
from zkp_nb.circuits.partitions.splitting import SIZE
from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.floats import units
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.formats.cells.encoding import float_values, ints_to_field_bytes, to_signed
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, call
from zkp_nb.proving.statements.witness_tables import witness_tables_of
from zkp_nb.table import Column as Cells
from zkp_nb.table import ColumnType, Table

SEED = "11" * 32
CHALLENGES = Challenges.of(SEED)
LIMITS = ((4, 4), (-3, 9))


def checksum(rows, total):
    return (rows + CHALLENGES.delta * total) * pow(CHALLENGES.gamma, -1, R) % R


class PartTarget(Target):
    """A part without keys. The judge computes its one row of totals in exact arithmetic."""

    def __init__(self, frame, kind, totals, **fields):
        self._table = table = committed(frame, "table")
        cell = Cells.of("w0", ColumnType.decimal(0, 128), [ints_to_field_bytes([checksum(*totals)])], None)
        self._checksums = checksums = committed(Table(1, (cell,)), "checksums")
        part = kind(
            inputs=(table.dataset_id,),
            witnesses=(checksums.dataset_id,),
            seed=SEED,
            row=0,
            version=2,
            **fields,
        )
        circuit = Circuit(64, tables={table.dataset_id: table.table}, version=2)
        part.lower(circuit, Builder({table.dataset_id: table.record}))
        own = [committed(each, "witness") for each in witness_tables_of(circuit)]
        witnesses = (checksums.dataset_id, *(each.dataset_id for each in own))
        self.statement = part.model_copy(update={"choices": tuple(circuit.choices), "witnesses": witnesses})
        self._hold({each.dataset_id: each for each in (table, checksums, *own)})

    @property
    def visible(self):
        return [self._table.dataset_id, self._checksums.dataset_id]

    def why_false(self, statement, cells):
        dataset = self._table.dataset_id
        if any(place[0] == dataset for place in self.ill_typed(cells)):
            return "A column is not of its type."
        rows = range(self.records[dataset].n_rows)
        columns = [[read(cells, *place, row) for row in rows] for place in self.columns([dataset])]
        if isinstance(statement, TotalsChecksum):
            totals = [to_signed(cell) for ((cell, _),) in columns]
            if not all(low <= total <= high for total, (low, high) in zip(totals, LIMITS, strict=True)):
                return f"The totals {totals} are beyond their limits."
        else:
            floats = float_values(np.array([cell for cell, null in columns[0] if not null], np.uint64))
            if not np.isfinite(floats).all():
                return "A float is infinite."
            totals = [len(rows), sum(floor(Fraction(it) * 100 + Fraction(1, 2)) for it in floats.tolist())]
        is_right = cells[self._checksums.dataset_id, 0, "value"][0] == checksum(*totals)
        return "" if is_right else f"The checksum is not that of {totals}."


def rounding_target(first=833):
    rounded = call("float_units", Column(name="x"), constant(2), constant(3))
    total = SIZE.model_copy(update={"name": "total", "function": "sum", "arg": rounded})
    return PartTarget(
        pd.DataFrame({"x": [25 / 3, -60 / 7, 0.0, np.nan]}),
        RowsChecksum,
        (4, first - 857),
        plan=op.Aggregate(input=op.Scan(table="table"), measures=(SIZE, total)),
        types=(ColumnType.integer().to_json(),) * 2,
        factors=(1, 1),
        copied=(),
    )


def limits_target(rows=4, total=9):
    frame = pd.DataFrame({"rows": [rows], "total": [total]})
    return PartTarget(
        frame, TotalsChecksum, (rows, total), keys=0, extremes=(False, False), listed=None, limits=LIMITS
    )


@pytest.fixture(autouse=True)
def few_exponents(compiled_anew, monkeypatch):
    """Those of 0 and of the floats from 4 to 16. The search is too slow for all."""
    table = units._slopes(2, 3)
    monkeypatch.setattr(units, "_slopes", lambda *_: [*table[:2], table[len(table) // 2], *table[-2:]])
