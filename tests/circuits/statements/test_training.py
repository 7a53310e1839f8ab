"""The statement `trained`, for an honest prover and for one that lies."""

from __future__ import annotations

from dataclasses import replace

import numpy as np
import pandas as pd
import pytest

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.float_forgeries_helpers import Liar
from tests.circuits.statements.training_helpers import OBJECTIVE
from zkp_nb.circuits.freedom import Cause
from zkp_nb.circuits.models.objectives import Objective
from zkp_nb.circuits.models.training import TOLERANCES
from zkp_nb.circuits.operations.building import projection
from zkp_nb.circuits.plans.lowering import Lowering
from zkp_nb.circuits.statement import parse
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.formats.plan.expressions import Column, Literal, Opaque, call
from zkp_nb.formats.plan.operators import Scan
from zkp_nb.proving.bound_table import records_of
from zkp_nb.proving.statements.models.training import state_training
from zkp_nb.proving.statements.plans.statement import evaluated

pytestmark = pytest.mark.quick

DRAW = np.random.default_rng(0)
ROWS = pd.DataFrame({"x": DRAW.integers(0, 50, 16), "y": DRAW.integers(0, 50, 16)})
TRAIN = committed(ROWS.head(12), "train")


def fitted(rows):
    slope, intercept = np.polyfit(rows.x, rows.y, 1)
    model = committed(pd.DataFrame({"coef_0": [slope], "intercept_0": [intercept]}), "model")
    return replace(model, commit=committed)


def test_the_least_tolerance_is_stated_and_none_above_the_cap_is_read():
    statement = state_training(OBJECTIVE, {"train": TRAIN}, fitted(ROWS.head(12)))
    document = statement.document()
    assert (statement.tolerance, parse(document).plan) == ("0.000001", statement.plan)
    for change in (
        {"tolerance": "1"},
        {"slack": "3"},
        {"version": 2},
        {"plan": {"op": "scan", "table": "model"}},
    ):
        with pytest.raises(StatementError):
            parse(document | {"parameters": document["parameters"] | change})


def test_the_plan_grows_linearly_with_the_classes():
    def size(classes):
        rows = projection(Scan(table="train"), map(str, range(classes + 1)))
        softmax = Objective(**dict(OBJECTIVE) | {"rows": rows, "targets": classes, "loss": "logistic"})
        return len(softmax.plan("0.1").model_dump_json())

    assert size(128) < 2.2 * size(64)


def test_no_feature_can_be_left_unproven():
    model, free = fitted(ROWS.head(12)), {"x": Opaque()}
    objective = Objective(**dict(OBJECTIVE) | {"rows": projection(Scan(table="train"), "xy", free)})
    with pytest.raises(StatementError, match="unproven"):
        state_training(objective, {"train": TRAIN}, model)


def test_a_fit_to_further_rows_is_refused():
    with pytest.raises(StatementFalse, match="standard errors"):
        state_training(OBJECTIVE, {"train": TRAIN}, fitted(ROWS))


def assert_unforgeable(plan, train, model, misfit):
    honest, _ = evaluated(plan, {"train": train, "model": model}, model)

    def forged(model, lie=None):
        liar = Liar([train, model], honest.choices, honest.width, honest=honest, lie=lie)
        Lowering(liar, plan, {"train": train.source, "model": model.source}, model.source).run()
        return liar

    assert not forged(model).is_caught()
    plain = forged(misfit)
    assert plain.is_caught()
    for column in range(len(plain.wires)):
        assert forged(misfit, (column, 0, lambda cell: 1 - cell)).is_caught(), column


def test_no_forged_witness_passes_a_fit_to_further_rows():
    assert_unforgeable(OBJECTIVE.plan(TOLERANCES[-1]), TRAIN, fitted(ROWS.head(12)), fitted(ROWS))


def model_of(objective, *cells):
    return replace(committed(pd.DataFrame([cells], columns=objective.columns), "model"), commit=committed)


def causes(statement, *tables):
    return [freedom.cause for freedom in statement.freedoms(records_of(*tables), {})]


def test_a_rare_flag_does_not_widen_the_slack():
    zero, one = (Literal(type="number", value=digit) for digit in "01")
    flag = {"x": call("case", call("=", Column(name="x"), one), one, zero)}
    objective = Objective(**dict(OBJECTIVE) | {"rows": projection(Scan(table="train"), "xy", flag)})
    train = committed(pd.DataFrame({"x": [1] + [0] * 40, "y": [8] + [2, 4] * 20}), "train")
    model, misfit = model_of(objective, 5.1, 3.001), model_of(objective, 5.9, 3.001)
    tight, loose = (state_training(objective, {"train": train}, table) for table in (model, misfit))
    assert (tight.slack, causes(tight, train, model)) == ("0.2", [])
    assert (loose.tolerance, loose.slack, causes(loose, train, misfit)) == ("0.2", "1", [Cause.SLACK])
    assert "within 1 standard error of zero" in loose.sentence({})
    assert_unforgeable(objective.plan("0.2", "0.5"), train, model, misfit)
    for version in (2, 3):
        silent = loose.model_copy(update={"slack": None, "version": version})
        assert Cause.SLACK in causes(silent, train, misfit)
        assert "rare 0/1 features and large residuals widen" in silent.sentence({})


def test_the_provers_own_residuals_do_not_widen_the_slack():
    # Opposite coefficients of two nearly equal features inflate the residuals, and hide a wrong intercept.
    rows = pd.DataFrame({"x": [-1000, -1000, 1000, 1000], "z": [-999, -1001, 1001, 999], "y": [1, -1, -1, 1]})
    objective = Objective(**dict(OBJECTIVE) | {"rows": projection(Scan(table="train"), "xzy")})
    train, misfit = committed(rows, "train"), model_of(objective, -1000.0, 1000.0, 4.0)
    statement = state_training(objective, {"train": train}, misfit)
    assert (statement.tolerance, statement.slack) == ("0.01", "10")
    with pytest.raises(StatementFalse):
        evaluated(objective.plan("0.01", "5"), {"train": train, "model": misfit}, misfit)
