"""What test_floats.py shares with other tests."""

from __future__ import annotations

import sys

import numpy as np
import pandas as pd
import pytest

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.checking import holds
from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.floats.leeway import leeway_of
from zkp_nb.circuits.plans.lowering import Lowering
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Literal, call
from zkp_nb.proving.bound_table import records_of
from zkp_nb.proving.statements.plans.statement import evaluated

X, Y = Column(name="x"), Column(name="y")
SCAN = op.Scan(table="t")
NAN, INF = np.nan, np.inf


def f(name, *args):
    return call(
        name, *(Literal(type="number", value=str(it)) if isinstance(it, int | float) else it for it in args)
    )


def project(input=SCAN, **columns):
    return op.Project(
        input=input, columns=tuple(op.Named(name=name, expr=it) for name, it in columns.items())
    )


def check(plan, frame, result):
    """What a true claim leaves open. Its witness satisfies the circuit that the verifier derives."""
    table, output = committed(pd.DataFrame(frame), "t"), committed(pd.DataFrame(result), "result")
    circuit, _ = evaluated(plan, {"t": table}, output)
    assert [each for each in circuit.constraints if not holds(circuit, each)] == []
    builder, derived = (
        Builder(records_of(table, output)),
        Circuit(circuit.width, circuit.choices, version=circuit.version),
    )
    leeway_of(derived).floating = leeway_of(circuit).floating
    leeway_of(derived).allows_compact = leeway_of(circuit).is_compact
    with pytest.MonkeyPatch.context() as patch:
        for name, module in [*sys.modules.items()]:  # Verifiers run without numpy.
            if name.startswith("zkp_nb.circuits.plans.") and hasattr(module, "np"):
                patch.setattr(module, "np", None)
        Lowering(derived, plan, {"t": builder.table(table.dataset_id)}, output.source).run()
    assert derived.constraints == circuit.constraints
    assert leeway_of(derived).terms() == leeway_of(circuit).terms()
    return leeway_of(circuit)
