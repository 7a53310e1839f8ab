"""What test_forgeries.py shares with other tests."""

from __future__ import annotations

import os
from dataclasses import replace

import pytest

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.forger import Forger
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Literal
from zkp_nb.proving.local import LocalProver
from zkp_nb.proving.protocol import CommittedTable, Task
from zkp_nb.proving.statements.plans import statement as plan_statement
from zkp_nb.proving.statements.plans.statement import state_plan
from zkp_nb.verification.verifiers import Claim

K, X, J, Y, S = (Column(name=name) for name in "kxjys")
T, U = op.Scan(table="t"), op.Scan(table="u")


def number(value):
    return Literal(type="number", value=str(value))


def select(plan, **columns):
    return op.Project(input=plan, columns=tuple(op.Named(name=name, expr=it) for name, it in columns.items()))


def grouped(plan, function, arg=X, keys=(K,), **options):
    named = tuple(op.Named(name=each.name, expr=each) for each in keys)
    measure = op.Measure(name="m", function=function, arg=arg, **options)
    return op.Aggregate(input=plan, keys=named, measures=(measure,))


def check(plan, inputs, true, false, lies, kind, choices=()):
    assert Forger(plan, inputs, true, choices=choices).violated() == []
    assert Forger(plan, inputs, false, lies, choices).violated() == [kind]


def cases(**named):
    return pytest.mark.parametrize(("false", "lies", "kind"), named.values(), ids=list(named))


def proven(plan, forger, monkeypatch):
    """The arguments of `verify_all` for the proofs that the engine makes of a forger's witness."""
    subjects, prover = [*forger.inputs.values(), forger.output], LocalProver()

    def commit(witness, name):
        subjects.append(committed(witness, name))
        return subjects[-1]

    monkeypatch.setattr(plan_statement, "evaluated", lambda *_: (forger, forger.ordered_by))
    statement = state_plan(plan, forger.inputs, replace(forger.output, commit=commit))
    held = {each.dataset_id: CommittedTable(each.record, each.table, os.urandom(32)) for each in subjects}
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
