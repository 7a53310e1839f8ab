"""What test_tree_forgeries.py shares with other tests."""

from __future__ import annotations

import pandas as pd

from tests.circuits.statements.plans.building import P, T, ordered, select
from zkp_nb.circuits.plans.trees import layout
from zkp_nb.circuits.plans.trees.layout import LEAF, MISSING
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column

FOREST = op.Forest(rounds=2, exponent=0, labels="int")
NO, YES = 3, 7
"""The labels, for a negative and a positive score."""

# Each node has a feature, a threshold, a child and a value. A positive feature gives 2000 - 1000.
NODES = {
    10: (0, 0, 12, -5000),  # the root of the first tree
    11: (LEAF, 0, 0, -1000),  # the second tree
    12: (LEAF, 0, 0, -2000),
    13: (0, MISSING, 14, -5000),
    14: (LEAF, 0, 14, 2000),
    15: (LEAF, 0, 0, -2000),
    16: (0, 0, 16, 0),  # a cycle that no root reaches
    17: (0, MISSING, 16, 0),
    18: (0, MISSING, 18, 0),
}


def plan_of(forest=FOREST, model="model"):
    outputs = (op.Prediction(name="y"),)
    predict = op.Predict(input=T, model=model, forest=forest, features=(Column(name="a"),), outputs=outputs)
    return select(ordered(predict, P), Column(name="y"))


def frames(nodes=(), a=1 / 3):
    head = [(LEAF, number, 0, 0) for number in (*layout.header(FOREST, 1), NO, YES)]
    rows = [*head, *(NODES | dict(nodes)).values()]
    model = pd.DataFrame(rows, columns=["feature", "threshold", "child", "value_0"])
    return {"t": pd.DataFrame({"a": [a]}), "model": model}
