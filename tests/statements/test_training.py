"""The statement `trained`, for an honest prover and for one that lies."""

from __future__ import annotations

from dataclasses import replace

import numpy as np
import pandas as pd
import pytest

from tests.statements.frames import committed
from tests.statements.plans.test_float_forgeries import Liar
from zkp_nb.circuits.models.objectives import Objective
from zkp_nb.circuits.models.training import TOLERANCES
from zkp_nb.circuits.operations.building import selected
from zkp_nb.circuits.plans.lowering import Lowering
from zkp_nb.circuits.statement import parse
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.formats.plan.expressions import Literal, Opaque
from zkp_nb.formats.plan.operators import Scan
from zkp_nb.proving.statements.models.training import state_training
from zkp_nb.proving.statements.plans.statement import evaluated

DRAW = np.random.default_rng(0)
ROWS = pd.DataFrame({"x": DRAW.integers(0, 50, 16), "y": DRAW.integers(0, 50, 16)})
TRAIN = committed(ROWS.head(12), "train")
OBJECTIVE = Objective(
    rows=selected(Scan(table="train"), "xy"),
    targets=1,
    loss="squares",
    penalty=Literal(type="number", value="0"),
    intercept=True,
)


def fitted(rows):
    slope, intercept = np.polyfit(rows.x, rows.y, 1)
    model = committed(pd.DataFrame({"coef_0": [slope], "intercept_0": [intercept]}), "model")
    return replace(model, commit=committed)


def test_the_least_tolerance_is_stated_and_none_above_the_cap_is_read():
    statement = state_training(OBJECTIVE, {"train": TRAIN}, fitted(ROWS.head(12)))
    document = statement.document()
    assert (statement.tolerance, parse(document).plan) == ("0.000001", statement.plan)
    for change in ({"tolerance": "1"}, {"plan": {"op": "scan", "table": "model"}}):
        with pytest.raises(StatementError):
            parse(document | {"parameters": document["parameters"] | change})


def test_the_plan_grows_linearly_with_the_classes():
    def size(classes):
        rows = selected(Scan(table="train"), map(str, range(classes + 1)))
        softmax = Objective(**dict(OBJECTIVE) | {"rows": rows, "targets": classes, "loss": "logistic"})
        return len(softmax.plan("0.1").model_dump_json())

    assert size(128) < 2.2 * size(64)


def test_no_feature_can_be_left_unproven():
    model, free = fitted(ROWS.head(12)), {"x": Opaque()}
    objective = Objective(**dict(OBJECTIVE) | {"rows": selected(Scan(table="train"), "xy", free)})
    with pytest.raises(StatementError, match="unproven"):
        state_training(objective, {"train": TRAIN}, model)


def test_a_fit_to_further_rows_is_refused():
    with pytest.raises(StatementFalse, match="standard errors"):
        state_training(OBJECTIVE, {"train": TRAIN}, fitted(ROWS))


def test_no_forged_witness_passes_a_fit_to_further_rows():
    plan, model = OBJECTIVE.plan(TOLERANCES[-1]), fitted(ROWS.head(12))
    honest, _ = evaluated(plan, {"train": TRAIN, "model": model}, model)

    def forged(model, lie=None):
        liar = Liar([TRAIN, model], honest.choices, honest=honest, lie=lie)
        Lowering(liar, plan, {"train": TRAIN.source, "model": model.source}, model.source).run()
        return liar

    assert not forged(model).is_caught()
    leaked = fitted(ROWS)
    plain = forged(leaked)
    assert plain.is_caught()
    for column in range(len(plain.wires)):
        assert forged(leaked, (column, 0, lambda cell: 1 - cell)).is_caught(), column
