"""What test_training.py shares with other tests."""

from __future__ import annotations

from zkp_nb.circuits.models.objectives import Objective
from zkp_nb.circuits.operations.building import projection
from zkp_nb.formats.plan.expressions import Literal
from zkp_nb.formats.plan.operators import Scan

OBJECTIVE = Objective(
    rows=projection(Scan(table="train"), "xy"),
    targets=1,
    loss="squares",
    penalty=Literal(type="number", value="0"),
    intercept=True,
)
