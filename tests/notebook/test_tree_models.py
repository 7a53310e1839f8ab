"""Predictions of tree ensembles in tracked code, with real proofs."""

from __future__ import annotations

import zkp_nb as zkp
from zkp_nb.notebook import session

CELLS = (
    "import numpy as np, pandas as pd, xgboost as xgb\n"
    "from sklearn.ensemble import RandomForestClassifier\n"
    "draw = np.random.default_rng(0)",
    "%zkp_track on",
    "rows = pd.DataFrame({'a': draw.normal(size=30), 'b': np.arange(30) / 10, 'y': [0, 1, 1] * 10})",
    "forest = RandomForestClassifier(5, random_state=0).fit(rows[['a', 'b']], rows.y)\n"
    "boosted = xgb.XGBClassifier(n_estimators=3, n_jobs=1).fit(rows[['a', 'b']], rows.y)",
    "scored = rows.assign(guess=forest.predict(rows[['a', 'b']]), p=boosted.predict_proba(rows[['a', 'b']])[:, 1])",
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
