"""The operator `predict` against the real libraries, and against forged witnesses."""

from __future__ import annotations

import lightgbm
import numpy as np
import pandas as pd
import pytest
import xgboost
from hypothesis import given, settings
from hypothesis import strategies as st
from lightgbm import LGBMClassifier, LGBMRegressor
from sklearn import ensemble, preprocessing
from sklearn.compose import make_column_transformer
from sklearn.impute import SimpleImputer
from sklearn.pipeline import make_pipeline
from sklearn.tree import DecisionTreeClassifier
from xgboost import XGBClassifier, XGBRegressor

from tests.circuits.statements.plans.building import P, T, number, ordered, select
from tests.circuits.statements.plans.checking import check
from tests.circuits.statements.plans.forger import Forger
from zkp_nb.circuits.plans.constraints import Balance, Nonnegative
from zkp_nb.errors import StatementFalse
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, call
from zkp_nb.frontends.trees.table import model_table
from zkp_nb.table import from_frame

pytestmark = pytest.mark.slow("circuits")

XGB = {"n_estimators": 4, "max_depth": 3, "n_jobs": 1, "enable_categorical": True}
LGB = {
    "n_estimators": 4,
    "num_leaves": 6,
    "n_jobs": 1,
    "verbose": -1,
    "min_child_samples": 2,
    "min_data_per_group": 2,
}


def encoding(last):
    numbers = make_pipeline(SimpleImputer(), preprocessing.StandardScaler())
    one_hot = preprocessing.OneHotEncoder(handle_unknown="ignore")
    return make_pipeline(make_column_transformer((numbers, ["a", "b"]), (one_hot, ["c", "d"])), last)


def ordinal(last):
    encoder = preprocessing.OrdinalEncoder(handle_unknown="use_encoded_value", unknown_value=-1)
    return make_pipeline(make_column_transformer((encoder, ["c", "d"]), remainder="passthrough"), last)


class Stopped:
    """Fits a model that stops early, since its validation targets are reversed."""

    def __init__(self, fit):
        self.fit = lambda X, y: fit(X, y, (X, -y))


def xgboost_booster(X, y, validation):
    train, other = (xgboost.DMatrix(*pair, enable_categorical=True) for pair in ((X, y), validation))
    options = {"evals": [(other, "other")], "early_stopping_rounds": 2, "verbose_eval": False}
    return xgboost.train({"max_depth": 3, "nthread": 1}, train, 9, **options)


def xgboost_estimator(X, y, validation):
    return XGBRegressor(**XGB, early_stopping_rounds=2).fit(X, y, eval_set=[validation], verbose=False)


def lightgbm_booster(X, y, validation):
    train, stop = lightgbm.Dataset(X, y), lightgbm.early_stopping(2, verbose=False)
    options = {"valid_sets": [train.create_valid(*validation)], "keep_training_booster": True}
    return lightgbm.train(LGB, train, callbacks=[stop], **options)


# Each model with its columns and its target.
MODELS = {
    "tree": (lambda: DecisionTreeClassifier(random_state=0), "abd", "name"),
    "forest": (lambda: ensemble.RandomForestClassifier(4, random_state=0), "abd", "flag"),
    "extra": (lambda: ensemble.ExtraTreesRegressor(3, random_state=0), "bd", "amount"),
    "boosting": (lambda: ensemble.GradientBoostingClassifier(n_estimators=3, random_state=0), "bd", "name"),
    "histogram": (lambda: ensemble.HistGradientBoostingRegressor(max_iter=3, min_samples_leaf=3), "abcd", "amount"),
    "xgboost": (lambda: XGBRegressor(**XGB), "abcd", "amount"),
    "xgboost-classes": (lambda: XGBClassifier(**XGB, missing=0), "abd", "number"),
    "lightgbm": (lambda: LGBMRegressor(**LGB), "abcd", "amount"),
    "lightgbm-classes": (lambda: LGBMClassifier(**LGB, zero_as_missing=True), "abcd", "name"),
    "pipeline": (lambda: encoding(ensemble.RandomForestRegressor(3, random_state=0)), "abcd", "amount"),
    "ordinal": (lambda: ordinal(DecisionTreeClassifier(random_state=0)), "abcd", "name"),
    "xgboost-booster": (lambda: Stopped(xgboost_booster), "abcd", "amount"),
    "xgboost-stopped": (lambda: Stopped(xgboost_estimator), "abd", "amount"),
    "lightgbm-booster": (lambda: Stopped(lightgbm_booster), "abcd", "amount"),
}  # fmt: skip


def sample(seed, rows, step):
    """Training values are even multiples of a step, so test values lie on them and on their midpoints."""
    draw = np.random.default_rng(seed)
    a, b, d = (draw.integers(-6, 7, rows) // step * step for _ in range(3))
    c = pd.Categorical(draw.choice(["u", "vv", "w", "z", None], rows), ["u", "vv", "w", "z"])
    frame = pd.DataFrame({"a": np.where(draw.random(rows) < 0.2, np.nan, a / 10), "b": b / 3, "c": c, "d": d})
    amount = a + b * d / 3 + 5 * (c.codes % 2) + draw.normal(0, 1, rows)
    level = np.digitize(amount, [-1, 4])
    return frame.assign(
        amount=amount, number=level, flag=amount > 1, name=np.array(["lo", "mid", "hi"])[level]
    )


def planned(model, columns):
    """`columns` has a name or an expression for each column that the model was fitted to."""
    table, columns = model_table(model), [Column(name=it) if isinstance(it, str) else it for it in columns]
    predict = op.Predict(
        input=T, model="model", forest=table.forest, features=tuple(columns[at] for at in table.columns),
        outputs=(op.Prediction(name="y", score=None if table.forest.classes else 0),),
    )  # fmt: skip
    return select(ordered(predict, P), Column(name="y")), table


@pytest.mark.parametrize("name", MODELS)
@settings(max_examples=2, deadline=None)
@given(seed=st.integers(0, 2**32), nudge=st.sampled_from([0, 2**-52, 2**-25, 2**-24, 2**-23]))
def test_predictions_are_those_of_the_library(name, seed, nudge):
    """`nudge` moves values off the thresholds, by about the last bit of a float64 or a float32."""
    make, columns, target = MODELS[name]
    train, test = sample(seed, 80, 2), sample(seed + 1, 40, 1)
    factors = 1 + nudge * (np.arange(40) % 3 - 1)
    test = test.assign(a=test.a * factors, b=test.b * factors)[[*columns]]
    model = make().fit(train[[*columns]], train[target])
    plan, table = planned(model, columns)
    predict = model.inplace_predict if isinstance(model, xgboost.Booster) else model.predict
    frames, predicted = {"t": test, "model": table.frame}, predict(test)
    check(plan, frames, pd.DataFrame({"y": predicted}))
    predicted[0] = predicted[predicted != predicted[0]][0]
    with pytest.raises(StatementFalse):
        check(plan, frames, pd.DataFrame({"y": predicted}))


def test_calculated_features_can_be_zero_long_or_tiny():
    rows, (a, d) = sample(0, 40, 1).fillna({"a": np.pi}), (Column(name=name) for name in "ad")
    features = {
        call("/", d, number("7")): rows.d / 7,
        call("*", call("*", a, a), call("/", d, number("10"))): rows.a * rows.a * (rows.d / 10),
        call("ln", call("+", d, number("8"))): np.log(rows.d + 8),
        call("*", d, number(f"{1e-30:.30f}")): rows.d * 1e-30,
    }
    for feature, values in features.items():
        model = XGBRegressor(**XGB).fit(values.to_frame(), np.sign(rows.d))
        plan, table = planned(model, [feature])
        check(plan, {"t": rows, "model": table.frame}, pd.DataFrame({"y": model.predict(values.to_frame())}))


def test_features_beyond_one_batch_are_read():
    rows = pd.DataFrame(np.random.default_rng(0).integers(0, 9, (20, 34)) / 4).add_prefix("x")
    model = DecisionTreeClassifier(random_state=0).fit(rows, (rows.x33 > 1) + 2 * (rows.x31 > 1))
    assert {31, 33} <= {*model.tree_.feature}
    plan, table = planned(model, rows.columns)
    check(plan, {"t": rows, "model": table.frame}, pd.DataFrame({"y": model.predict(rows)}))


def test_no_cell_of_a_path_can_be_forged():
    rows = pd.DataFrame({"a": [0.5, 1.5, 2.5, 3.5, -1.5]})
    plan, table = planned(DecisionTreeClassifier().fit(rows, [0, 1, 0, 1, 1]), "a")
    frames, result = {"t": rows, "model": table.frame}, pd.DataFrame({"y": [0, 1, 0, 1, 1]})
    choices = check(plan, frames, result).choices

    def forger(lies=()):
        inputs = {name: from_frame(frame) for name, frame in frames.items()}
        return Forger(plan, inputs, from_frame(result), lies, choices, version=2)

    honest = forger()
    assert honest.violated() == []
    for name, wire in honest.columns_by_name.items():
        if wire.rows in (5, 100):  # the cells and walks, and the steps and nodes
            forged = forger()
            forged._cells[wire] = honest.cells(wire).astype(object) + (np.arange(wire.rows) == 0)
            assert forged.violated(with_output=False), name
    compared = next(it for it in honest.constraints if isinstance(it, Nonnegative) and it.rows == 100)
    (right,) = (wire for wire, factor in compared.term.linear[0] if factor == -(2**64))
    turned = forger()
    turned._cells[right] = honest.cells(right) ^ (np.arange(100) == 0)
    assert {*turned.violated(with_output=False)} == {Nonnegative, Balance}
