"""What test_string_plans.py shares with other tests."""

from __future__ import annotations

from tests.circuits.statements.frames import committed
from zkp_nb.proving.statements.plans.statement import evaluated


def circuit_of(plan, inputs, result):
    return evaluated(
        plan, {name: committed(each, name) for name, each in inputs.items()}, committed(result, "out")
    )[0]
