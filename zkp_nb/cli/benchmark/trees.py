"""The predictions of 100 full trees of depth 10, on ten columns of floats."""

from __future__ import annotations

from typing import Final

import numpy as np
import pandas as pd

from zkp_nb.circuits.statement import Statement
from zkp_nb.cli.benchmark.tables import SEED
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column
from zkp_nb.frontends.trees.ensemble import Ensemble, Input, Tree
from zkp_nb.frontends.trees.table import ensemble_table
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.claim import Claim, resolved
from zkp_nb.proving.statements.plans.statement import state_plan

_TREES: Final = 100
_DEPTH: Final = 10
_FEATURES: Final = 10


def predictions(rows: int) -> tuple[pd.DataFrame, pd.DataFrame, Claim]:
    """The features, their predictions, and the claim about those, whose other frame is the model."""
    draw, nodes = np.random.default_rng(SEED), np.arange(2 ** (_DEPTH + 1) - 1)
    left = np.where(nodes < len(nodes) // 2, 2 * nodes + 1, -1)
    trees = [
        Tree(
            draw.integers(0, _FEATURES, len(nodes)), draw.normal(size=len(nodes)), left, left + 1, nodes % 2 == 0,
            draw.random((len(nodes), 1)),
        )
        for _ in range(_TREES)
    ]  # fmt: skip
    features, scores = draw.normal(size=(rows, _FEATURES)), np.zeros(rows)
    for tree in trees:
        node = np.zeros(rows, np.int64)
        for _ in range(_DEPTH):
            node = left[node] + (features[np.arange(rows), tree.feature[node]] > tree.threshold[node])
        scores += tree.values[node, 0]
    frame = pd.DataFrame(features).add_prefix("x")
    model = ensemble_table(Ensemble([*map(Input, range(_FEATURES))], [trees]))
    predict = op.Predict(
        input=op.Scan(table="rows", position="row"), model="model", forest=model.forest,
        features=tuple(Column(name=name) for name in frame.columns), outputs=(op.Prediction(name="score", score=0),),
    )  # fmt: skip
    ordered = op.Sort(input=predict, keys=(op.SortKey(expr=Column(name="row")),))
    plan = op.Project(input=ordered, columns=(op.Named(name="score", expr=Column(name="score")),))

    def state(subject: BoundTable) -> Statement:
        return state_plan(
            plan, {"rows": subject.parents[0], "model": resolved(subject, model.frame)}, subject
        )

    return frame, pd.DataFrame({"score": scores}), Claim("predict", state, others=(model.frame,))
