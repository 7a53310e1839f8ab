"""Claims about a partitioned table, whose last part is a plan over the totals."""

from __future__ import annotations

from fractions import Fraction
from itertools import combinations

from tests.circuits.statements.frames import committed
from tests.soundness.dishonest.draws import named_rows, table_of
from tests.soundness.dishonest.reference import Evaluator
from zkp_nb.circuits.partitions.splitting import split
from zkp_nb.circuits.partitions.statement import Outline, Partitioned, Proof
from zkp_nb.errors import StatementError
from zkp_nb.formats.plan.operators import names_of
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.proving.bound_table import records_of
from zkp_nb.table import ColumnType

FLATTERING = {"ties": (0, 1), "floats": None, "rounded": (), "total_order": True}
"""Fields of a claim that would give it a better grade than its last part has."""


class OverTotals:
    """The checksums fix the totals (see tests/circuits/partitions/test_forgeries.py), so the prover lies in the rest.

    Attributes:
        plan, table: the rest of the plan, and the true totals.
    """

    def __init__(self, plan, table):
        self._claimed = plan
        partial, self.plan, *_ = split(plan, ["t"], {"t": table.names})
        totals = Evaluator(tuple(range(table.n_rows))).result(partial, named_rows(table))
        keys = len(partial.keys)
        totals = [(*row[:keys], *(Fraction(cell or 0) for cell in row[keys:])) for row in totals]
        names = names_of(partial, {"t": table.names})
        types = {
            name: ColumnType.decimal(2)
            if any(row[at].denominator > 1 for row in totals if row[at])
            else ColumnType.integer()
            for at, name in enumerate(names)
        }
        self.table = committed(table_of(totals, types), "totals")
        self._checksums = committed(table.select(["id"]), "checksums")
        halves = range(2), range(2, table.n_rows)
        parts = [committed(table.take([*rows]), f"t {rows.start}").record for rows in halves]
        record = committed(table, "t").record
        whole = {name: getattr(record, name) for name in DatasetRecord.model_fields}
        whole |= {
            "version": 4,
            "depth": parts[0].depth,
            "columns": tuple(column.model_copy(update={"commitments": {}}) for column in whole["columns"]),
            "partitions": tuple(part.model_copy(update={"columns": whole["columns"]}) for part in parts),
        }
        self._whole = DatasetRecord(**whole)

    def steps(self, rest, result):
        """The claims that the verifier accepts with this last part, each with its records."""
        records = records_of(self.table, self._checksums, result) | {self._whole.id: self._whole}
        honest = rest.model_copy(update={"inputs": (self._whole.id,), "plan": self._claimed})
        changes = [(name, value) for name, value in FLATTERING.items() if getattr(honest, name) != value]
        found = []
        for change in [(), *combinations(changes, 1), changes][: len(changes) + 2 if changes else 1]:
            claim = honest.model_copy(update=dict(change))
            proof = Proof(
                claim=claim.document(),
                checksums=self._checksums.dataset_id,
                sides=(2, 1),
                totals=self.table.dataset_id,
            )
            statement, factors = Partitioned.of([proof]), (1,) * len(self.table.table.columns)
            checksums = Outline(claim, records).checksum_parts(proof, factors, ())
            parts = [part.model_copy(update={"version": claim.version}) for part in checksums]
            try:
                statement.check_parts([*parts, rest], records)
            except StatementError:
                assert change, "the honest claim is refused"
                continue
            found += [(part, records) for part in statement.parts]
        return found
