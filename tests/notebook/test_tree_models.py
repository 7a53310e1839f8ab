"""Predictions of tree ensembles in tracked code, with real proofs."""

from __future__ import annotations

import numpy as np
import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb.notebook import session

pytestmark = pytest.mark.slow("workflows")

CELLS = (
    "import numpy as np, pandas as pd, xgboost as xgb\n"
    "from sklearn.ensemble import RandomForestClassifier\n"
    "draw = np.random.default_rng(0)",
    "%zkp_track on",
    "rows = pd.DataFrame({'a': draw.normal(size=30), 'b': np.arange(30) / 10, 'y': [0, 1, 1] * 10})",
    "forest = RandomForestClassifier(5, random_state=0).fit(rows[['a']].assign(c=rows.a * rows.a), rows.y)\n"
    "boosted = xgb.XGBClassifier(n_estimators=3, n_jobs=1).fit(rows[['a', 'b']], rows.y)",
    "scored = rows.assign(guess=forest.predict(rows[['a']].assign(c=rows.a * rows.a)),"
    " p=boosted.predict_proba(rows[['a', 'b']])[:, 1])",
    "%zkp_track wait",
)


def test_a_tracked_prediction_is_exact_for_both_verifiers(notebook):
    for cell in CELLS:
        notebook.run(cell)
    project = session.project()
    (receipt,) = (project.receipt(line.index) for line in project.log(100) if line.status != "committed")
    assert receipt.status == "proven"
    assert receipt.exact
    assert zkp.verify(receipt, verifier="both").ok
    assert {table.record.name for table in zkp.trace([receipt]).models} == {"forest", "boosted"}


IMPORTS = """
import numpy as np, pandas as pd, xgboost as xgb, lightgbm as lgb
from sklearn.compose import make_column_transformer
from sklearn.ensemble import RandomForestClassifier, RandomForestRegressor
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import OrdinalEncoder
X = rows[['a', 'b']]
quiet = {'n_jobs': 1, 'verbose': -1, 'min_child_samples': 2}
"""
SCORE = "pd.DataFrame({{'score': [model.score({}, rows.{})]}})"

# How each model is fitted, and what is made with it.
USES = {
    "xgboost-booster": (
        "xgb.train({'objective': 'multi:softmax', 'num_class': 3, 'nthread': 1}, xgb.DMatrix(X, label=rows.k), 2)",
        "rows.assign(guess=model.predict(xgb.DMatrix(X)), other=model.inplace_predict(X))",
    ),
    "xgboost-margin": (
        "xgb.XGBClassifier(n_estimators=2, n_jobs=1).fit(X, rows.k > 0)",
        "rows.assign(margin=model.predict(X, output_margin=True))",
    ),
    "lightgbm-booster": (
        "lgb.train({'objective': 'binary', **quiet}, lgb.Dataset(X, rows.k > 0), 9,"
        " valid_sets=[lgb.Dataset(X, rows.k == 0)], callbacks=[lgb.early_stopping(2, verbose=False)])",
        "rows.assign(p=model.predict(X, num_iteration=model.best_iteration))",
    ),
    "lightgbm-probabilities": (
        "lgb.LGBMClassifier(n_estimators=2, **quiet).fit(X, rows.k)",
        "rows.assign(p=model.predict_proba(X)[:, 2])",
    ),
    "most-probable": (
        "RandomForestClassifier(3, random_state=0).fit(X, rows.k)",
        "rows.assign(guess=model.predict_proba(X).argmax(axis=1))",
    ),
    "calculated-features": (
        "xgb.XGBRegressor(n_estimators=2, n_jobs=1)"
        ".fit(X.assign(c=X.a * X.b, d=np.log(rows.k + 2)), X.a * X.b + rows.k)",
        "rows.assign(guess=model.predict(X.assign(c=X.a * X.b, d=np.log(rows.k + 2))))",
    ),
    "r2": ("RandomForestRegressor(2, random_state=0).fit(X, rows.k)", SCORE.format("X", "k")),
    "accuracy": (
        "make_pipeline(make_column_transformer((OrdinalEncoder(), ['s']), remainder='passthrough'),"
        " RandomForestClassifier(2, random_state=0)).fit(rows[['b', 's']], rows.k)",
        SCORE.format("rows[['b', 's']]", "k"),
    ),
}  # fmt: skip


@pytest.mark.parametrize("name", USES)
def test_a_use_of_a_tree_model_is_followed(notebook, name):
    draw, (fitted, made) = np.random.default_rng(0), USES[name]
    a, b = draw.normal(size=30), draw.integers(-3, 4, 30) / 10
    notebook.set(
        rows=pd.DataFrame({"a": a, "b": b, "s": [*"uvw"] * 10, "k": np.digitize(a + 4 * b, [-1, 1])})
    )
    notebook.begin(IMPORTS, "rows").run(f"model = {fitted}\nout = {made}")
    sentence = " ".join(notebook.proven("%zkp_prove out"))
    assert "predicted_" in sentence
    assert "not proven" not in sentence
