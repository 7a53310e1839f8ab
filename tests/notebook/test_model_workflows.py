"""Cleaning, a logarithm, scaling, a split, a linear model and its score, on real floats with nothing declared."""

from __future__ import annotations

import pytest

import zkp_nb as zkp
from zkp_nb.notebook import session

pytestmark = pytest.mark.slow("workflows")

IMPORTS = """
import numpy as np, pandas as pd, zkp_nb as zkp
from sklearn.datasets import load_breast_cancer, load_diabetes
from sklearn.linear_model import LinearRegression, LogisticRegression
from sklearn.metrics import accuracy_score, r2_score
from sklearn.model_selection import train_test_split
from sklearn.preprocessing import StandardScaler
"""

DATA = {
    "diabetes": (
        "raw = load_diabetes(as_frame=True).frame",
        "clean = raw[raw.bmi < 0.15].dropna()",
        "logged = clean.assign(bmi=np.log1p(clean.bmi), target=np.log(clean.target))",
        "LinearRegression",
        "r2_score",
    ),
    "breast-cancer": (
        "raw = load_breast_cancer(as_frame=True).frame.filter(regex='^mean|target')",
        "clean = raw[raw['mean concavity'] > 0].dropna()",
        "logged = clean.assign(**{name: np.log(clean[name]) for name in ['mean area', 'mean concavity']})",
        "LogisticRegression",
        "accuracy_score",
    ),
}


@pytest.mark.parametrize("name", DATA)
def test_the_chain_from_raw_data_to_the_score_is_exact(notebook, name):
    pytest.importorskip("sklearn")
    *preparation, model, metric = DATA[name]
    for cell in [
        IMPORTS,
        "%zkp_track on",
        *preparation,
        "features = [name for name in logged.columns if name != 'target']\n"
        "scaled = logged.copy()\n"
        "scaled[features] = StandardScaler().fit_transform(logged[features])",
        "train, test = train_test_split(scaled, test_size=0.25, random_state=0)",
        f"model = {model}().fit(train[features], train.target)\n"
        "scored = test.assign(guess=model.predict(test[features]))",
        f"score = pd.DataFrame({{'score': [{metric}(scored.target, scored.guess)]}})",
        "%zkp_track wait",
    ]:
        notebook.run(cell)
    project = session.project()
    trace = zkp.trace(
        [project.receipt(line.index) for line in project.log(1_000) if line.status != "committed"]
    )
    assert {each.record.name for each in trace.sources} == {"raw"}
    answer = trace.came_from("score", "raw")
    assert answer.ok, answer.sentence
    weak = {table.record.name for table in answer.tables if any(step.weakness for step in table.steps)}
    assert weak == set(), answer.sentence
    assert {"clean", "logged", "scaled", "test", "scored"} <= {each.record.name for each in answer.tables}
