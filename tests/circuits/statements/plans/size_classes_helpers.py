"""What test_size_classes.py shares with other tests."""

from __future__ import annotations

import os
from dataclasses import replace

from tests.circuits.statements.frames import committed
from zkp_nb.formats.plan import operators as op
from zkp_nb.proving.local import LocalProver
from zkp_nb.proving.protocol import CommittedTable, Task
from zkp_nb.proving.statements.plans.statement import state_plan
from zkp_nb.verification.verifiers import Claim

T, U = op.Scan(table="t"), op.Scan(table="u")
VERIFIERS = ("native", "reference")


def stated(plan, inputs, output):
    """The statement, and the tables that it names."""
    tables = {name: committed(each, name) for name, each in inputs.items()}
    subjects = [*tables.values(), committed(output, "result")]

    def commit(witness, name):
        subjects.append(committed(witness, name))
        return subjects[-1]

    statement = state_plan(plan, tables, replace(subjects[-1], commit=commit))
    return statement, {each.dataset_id: each for each in subjects}


def records_of(subjects):
    return {name: each.record for name, each in subjects.items()}


def proven(*case):
    """The arguments of `verify_all`."""
    (statement, subjects), prover = stated(*case), LocalProver()
    held = {name: CommittedTable(each.record, each.table, os.urandom(32)) for name, each in subjects.items()}
    points = {name: prover.commit(each.table, each.record.depth, each.seed) for name, each in held.items()}
    task = Task(statement, "ledger", held)
    claims = [
        Claim(program, [points[name][at][part] for name, at, part in program.commitments], proof)
        for program, proof in zip(statement.programs(task.records), prover.prove(task), strict=True)
    ]
    return (
        prover.verification_key(),
        b"ledger",
        statement.transcript_bytes(statement.layouts(task.records), task.records),
        claims,
    )
