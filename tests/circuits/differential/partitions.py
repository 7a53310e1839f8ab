"""Claims a result over partitions with the real splitting, exchanges and checksums, but without files or proofs."""

from __future__ import annotations

from contextlib import closing
from functools import cache
from pathlib import Path
from tempfile import gettempdir
from types import SimpleNamespace
from unittest.mock import patch

import numpy as np

from tests.circuits.differential.single_table import check_witness, weaknesses
from zkp_nb.circuits.partitions.checksums import Challenges
from zkp_nb.circuits.partitions.statement import Outline
from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.circuits.statement import parse
from zkp_nb.formats.cells.encoding import FIELD_MODULUS
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.local import LocalProver
from zkp_nb.proving.project.committing import commit_table
from zkp_nb.proving.project.dry_run import DryProver
from zkp_nb.proving.project.partitions import work
from zkp_nb.proving.project.partitions.proofs import PartitionedProof
from zkp_nb.proving.statements.partitions.checksums import checksum
from zkp_nb.table import to_ints


@cache
def dry_prover():
    return DryProver(LocalProver())


class MemoryStore(dict):
    """Holds committed tables by id, in place of a project's ledger and vault, whose writes would take most of a run."""

    def commit(self, table, name):
        held = commit_table(table, name, dry_prover())
        self[held.record.id] = held
        return held.record

    def commit_halves(self, table, name):
        halves = np.array_split(np.arange(table.n_rows), min(table.n_rows, 2))
        return DatasetRecord.of_partitions(name, [self.commit(table.take(rows), name) for rows in halves])

    def bound_table(self, dataset):
        return BoundTable(dataset, self[dataset].record, self[dataset].table)

    def _forget(self, *_):
        return None

    log_with_step = note = put_note = _forget


class PartitionProver:
    def __init__(self, plan, tables, partitioned, checks_witness):
        self.plan, self.store, self.checks_witness = plan, MemoryStore(), checks_witness
        self.inputs = {
            name: (self.store.commit_halves if name in partitioned else self.store.commit)(table, name)
            for name, table in tables.items()
        }

    def claim(self, table):
        """The weaknesses of the claim that the table is the result. Raises a `StatementError` if it has no proof."""
        output, workspace = self.store.commit(table, "result"), SimpleNamespace(tables=self.store)
        records = {record.id: record for record in (output, *self.inputs.values())}
        proof = PartitionedProof(workspace, self.store, dry_prover(), records, {}, None, Path(gettempdir()))
        # Laying constraints out in proofs is slow, and does not change them.
        with closing(proof), patch.object(PlanStatement, "layouts", lambda *_: ()):
            proof.add_plan(self.plan, self.inputs, output)
            (prepared,) = proof._prepared
            claim, rest = parse(prepared.proof.claim), (prepared.rest or ())[:1]
            Outline(claim, proof.records).check(
                prepared.proof, iter([*(own[0] for own in prepared.parts), *rest])
            )
            for part, large, choices in prepared.parts:
                tables = work._load_tables(
                    [*map(proof._table, dict.fromkeys((*part.inputs, *part.witnesses)))]
                )
                circuit = _part_circuit(part, tables, large, choices)
                if self.checks_witness:
                    check_witness(circuit)
        return weaknesses(claim, proof.records)

    def witness_result(self, schema):
        """None: the witness holds checksums, and not the rows."""


def _part_circuit(part, tables, large, choices):
    """A part is measured without windows and proven with them. Both must give the committed checksum."""
    circuit, (balance, _) = work._lower_at_min_width(choices, tables, large, part.lower)
    del circuit.constraints[balance]
    (side,) = balance.left
    values = circuit.space(side.rows).values
    live = np.flatnonzero(values(side.weight))
    key, amounts = ([values(term)[live] for term in terms] for terms in (side.key, side.amounts))
    expected = to_ints(tables[-1].table.columns[0].data[0])[part.row] % FIELD_MODULUS
    assert checksum(len(live), key, amounts, Challenges.of(part.seed)) == expected, (
        "a part has another checksum"
    )
    return circuit
