"""The target for the kind `exchange-checksum`: every live row of a bucket has one of its hashes."""

from __future__ import annotations

from fractions import Fraction

import numpy as np
import pandas as pd

from tests.statements.frames import committed
from zkp_nb.circuits.partitions.buckets import Bucket, ExchangeChecksum
from zkp_nb.circuits.partitions.exchanges import Exchange
from zkp_nb.circuits.plans.circuit import LATEST, WIDTHS, Circuit
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.statement import Statement
from zkp_nb.formats.cells.encoding import signed
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column
from zkp_nb.proving.statements.witness_tables import witness_tables_of

from .system import Cells
from .target import Target, read


def _is_in_bucket(value: Fraction) -> bool:
    """The second of three, as docs/specification/partitions.md defines it."""
    hashed = 40_499 * value.numerator * pow(value.denominator, -1, 65_521) % 65_521
    return 65_521 // 3 <= hashed < 2 * 65_521 // 3


class _WithoutChecksum(ExchangeChecksum):
    """The search takes fractions for multisets, which a checksum is not. tests/partitions attacks that task."""

    def tasks(self, builder):
        return super().tasks(builder)[:-1]


class BucketTarget(Target):
    """A bucket with a repeated key and padding, and with a live null if that may lie anywhere."""

    def __init__(self, *, nulls: bool) -> None:
        keys = [key for key in range(-6, 7) if _is_in_bucket(Fraction(key))]
        present, free = [*keys, keys[0]], [] if nulls else [None]
        frame = pd.DataFrame({"k": pd.array([*present, *free, None, 3])})
        frame["live"] = np.arange(len(frame)) < len(present) + len(free)
        table = committed(frame, "bucket", widths={"k": "int16"})
        checksums = committed(pd.DataFrame({"w0": [0]}), "checksums")
        source = op.Project(input=op.Scan(table="t"), columns=(op.Named(name="k", expr=Column(name="k")),))
        part = _WithoutChecksum(
            inputs=(table.dataset_id,),
            witnesses=(checksums.dataset_id,),
            version=LATEST,
            seed="ab" * 32,
            row=0,
            plan=Exchange("bucket", source, (0,), (nulls,)).rows(),
            types=(table.record.columns[0].type,),
            factors=(1,),
            copied=(),
            bucket=Bucket(number=1, count=3, keys=(0,), nulls=(nulls,)),
        )
        circuit = Circuit(WIDTHS[0], tables={table.dataset_id: table.table}, version=LATEST)
        part.lower(circuit, Builder({table.dataset_id: table.record}))
        witnesses = [checksums, *(committed(own, "witness") for own in witness_tables_of(circuit))]
        chosen = {"choices": tuple(circuit.choices), "witnesses": tuple(own.dataset_id for own in witnesses)}
        self.statement = part.model_copy(update=chosen)
        self._hold({subject.dataset_id: subject for subject in (table, *witnesses)})

    def why_false(self, statement: Statement, cells: Cells) -> str:
        if self.ill_typed(cells):
            return "A key or a flag is not of its type."
        (name,) = statement.inputs
        key, live = self.subjects[name].table.columns
        for row in range(self.records[name].n_rows):
            cell, null = read(cells, name, 0, key, row)
            is_bound = read(cells, name, 1, live, row)[0] and (statement.bucket.nulls[0] or not null)
            if is_bound and not _is_in_bucket(Fraction(signed(cell), 10 ** (key.type.scale or 0))):
                return f"Row {row} belongs in another bucket."
        return ""
