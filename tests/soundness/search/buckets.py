"""The targets for the kind `exchange-checksum`: the live rows of a bucket have its hashes, and a checksum is that of
the plan's rows. And that for the kind `partitioned`: the checksums cancel.
"""

from __future__ import annotations

from collections import Counter
from fractions import Fraction

import numpy as np
import pandas as pd

from tests.circuits.statements.frames import committed
from zkp_nb.circuits.operations.formulas import constant
from zkp_nb.circuits.partitions.buckets import Bucket, ExchangeChecksum
from zkp_nb.circuits.partitions.checksums import Challenges
from zkp_nb.circuits.partitions.exchanges import Exchange
from zkp_nb.circuits.partitions.statement import Partitioned, Proof
from zkp_nb.circuits.plans.circuit import USUAL, WIDTHS, Circuit
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.size_classes import SizedTask
from zkp_nb.circuits.statement import Statement
from zkp_nb.formats.cells.encoding import to_signed
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, call
from zkp_nb.proving import claims
from zkp_nb.proving.statements.witness_tables import witness_tables_of
from zkp_nb.table import ColumnType

from .system import Cells, R
from .target import Target, read


def _is_in_bucket(value: Fraction) -> bool:
    """The second of three, as docs/specification/partitions.md defines it."""
    hashed = 40_499 * value.numerator * pow(value.denominator, -1, 65_521) % 65_521
    return 65_521 // 3 <= hashed < 2 * 65_521 // 3


class _WithoutChecksum(ExchangeChecksum):
    """Every change of a key would break the checksum, and so hide a missing bound. `ChecksumTarget` has that task."""

    def tasks(self, builder):
        return super().tasks(builder)[:-1]


class _PartTarget(Target):
    def _prove(self, kind: type[ExchangeChecksum], frame: pd.DataFrame, **fields) -> None:
        table = committed(frame, "t", widths={"k": "int16"})
        checksums = committed(pd.DataFrame({"w0": [0]}), "checksums")
        part = kind(
            inputs=(table.dataset_id,),
            witnesses=(checksums.dataset_id,),
            version=USUAL,
            seed="ab" * 32,
            row=0,
            types=(ColumnType.integer().to_json(),),
            factors=(1,),
            copied=(),
            **fields,
        )
        circuit = Circuit(WIDTHS[0], tables={table.dataset_id: table.table}, version=USUAL)
        part.lower(circuit, Builder({table.dataset_id: table.record}))
        witnesses = [checksums, *(committed(own, "witness") for own in witness_tables_of(circuit))]
        chosen = {"choices": tuple(circuit.choices), "witnesses": tuple(own.dataset_id for own in witnesses)}
        self.statement = part.model_copy(update=chosen)
        self._hold({subject.dataset_id: subject for subject in (table, *witnesses)})


def _only(expr) -> tuple[op.Named]:
    return (op.Named(name="k", expr=expr),)


_KEY = Column(name="k")
_LIVE_ROWS = Exchange(
    "bucket", op.Project(input=op.Scan(table="t"), columns=_only(_KEY)), (0,), (True,)
).rows()


class BucketTarget(_PartTarget):
    """A bucket with a repeated key and padding, and with a live null if that may lie anywhere."""

    def __init__(self, *, nulls: bool) -> None:
        keys = [key for key in range(-6, 7) if _is_in_bucket(Fraction(key))]
        present, free = [*keys, keys[0]], [] if nulls else [None]
        frame = pd.DataFrame({"k": pd.array([*present, *free, None, 3])})
        frame["live"] = np.arange(len(frame)) < len(present) + len(free)
        bucket = Bucket(number=1, count=3, keys=(0,), nulls=(nulls,))
        self._prove(_WithoutChecksum, frame, plan=_LIVE_ROWS, bucket=bucket)

    def why_false(self, statement: Statement, cells: Cells) -> str:
        if self.ill_typed(cells):
            return "A key or a flag is not of its type."
        (name,) = statement.inputs
        key, live = self.subjects[name].table.columns
        for row in range(self.records[name].n_rows):
            cell, null = read(cells, name, 0, key, row)
            is_bound = read(cells, name, 1, live, row)[0] and (statement.bucket.nulls[0] or not null)
            if is_bound and not _is_in_bucket(Fraction(to_signed(cell), 10 ** (key.type.scale or 0))):
                return f"Row {row} belongs in another bucket."
        return ""


_ROWS = (2, 2, 5, None)


class _OfKnownRows(ExchangeChecksum):
    """Subtracts the fractions of `_ROWS`, as the other side of the exchange does, so that its cell is 0.

    The search balances each denominator on its own. So does a forger, whose tables precede the challenges.
    """

    def tasks(self, builder):
        *others, last = super().tasks(builder)
        alpha, gamma, _ = Challenges.of(self.seed)

        def checksum(builder):
            last(builder)
            once = 0 - builder.mask(builder.table(self.witnesses[0]).extent)
            folded = (alpha**2 if key is None else key for key in _ROWS)
            builder.family().fractions += [(once, builder.constant((gamma + key) % R)) for key in folded]

        return [*others, SizedTask(last.rows, checksum)]


class ChecksumTarget(_PartTarget):
    """The checksum of a bucket, whose key is an input column, or of filtered rows, whose key reads a witness."""

    def __init__(self, *, is_bucket: bool) -> None:
        self._is_bucket = is_bucket
        frame = pd.DataFrame({"k": pd.array([2, 2 if is_bucket else -2, 5, None, 7, None])})
        frame["live"] = np.arange(len(frame)) < len(_ROWS)
        if is_bucket:
            bucket = Bucket(number=0, count=1, keys=(0,), nulls=(True,))
            self._prove(_OfKnownRows, frame, plan=_LIVE_ROWS, bucket=bucket)
        else:
            kept = call("or", call("is_null", _KEY), call("<", _KEY, constant(7)))
            rows = op.Filter(input=op.Scan(table="t"), predicate=kept)
            plan = op.Project(input=rows, columns=_only(call("abs", _KEY)))
            self._prove(_OfKnownRows, frame[:-1], plan=plan, bucket=None)

    def why_false(self, statement: Statement, cells: Cells) -> str:
        (name,) = statement.inputs
        if any(self._is_bucket or column == 0 for _, column, _ in self.ill_typed(cells)):
            return "A column that is read is not of its type."
        key, live = self.subjects[name].table.columns
        found = []
        for row in range(self.records[name].n_rows):
            cell, null = read(cells, name, 0, key, row)
            value = None if null else Fraction(to_signed(cell), 10 ** (key.type.scale or 0))
            if self._is_bucket:
                found += [value] * read(cells, name, 1, live, row)[0]
            elif value is None or value < 7:
                found.append(value and abs(value))
        return "" if Counter(found) == Counter(_ROWS) else f"The rows are {found}."


class BalanceTarget(Target):
    """The checksums of two partitions add up to that of the result. The last row is padding."""

    def __init__(self) -> None:
        table = committed(pd.DataFrame({"k": [1, 2]}), "t")
        checksums = committed(pd.DataFrame({"w0": [3, 4, 7, 0]}), "checksums")
        claim = claims.sum("k").state(table).document()
        self.statement = Partitioned.of(
            [Proof(claim=claim, checksums=checksums.dataset_id, sides=(2, 1), totals=None)]
        )
        self._hold({subject.dataset_id: subject for subject in (table, checksums)})

    @property
    def visible(self) -> list[str]:
        return list(self.statement.witnesses)

    def why_false(self, statement: Statement, cells: Cells) -> str:
        first, second, result, *_ = cells[statement.witnesses[0], 0, "value"]
        return "The checksums do not cancel." if (first + second - result) % R else ""
