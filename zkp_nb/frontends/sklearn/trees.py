"""Predictions of tree ensembles, from a hidden table of their nodes."""

from __future__ import annotations

from collections.abc import Sequence
from functools import reduce
from typing import Final

from zkp_nb.frontends.pandas import arithmetic as a
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col, constant
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.reductions import across
from zkp_nb.frontends.relations.deferred import Predicted, define
from zkp_nb.frontends.sklearn.base import Estimator
from zkp_nb.frontends.sklearn.fitted import ModelUnclear
from zkp_nb.frontends.symbolic import CONTEXT
from zkp_nb.frontends.trees.ensemble import Link
from zkp_nb.frontends.trees.table import model_table
from zkp_nb.util.reasons import as_reason

_LABEL_KINDS: Final[dict[str, c.Kind]] = {"int": "int", "bool": "bool", "string": "string"}


def tree_output(model: Estimator, method: str, frame: DataFrame) -> list[Col] | None:
    """The columns that a method returns; None unless one table of trees holds the whole model."""
    if model.trees is None:
        try:
            found = model_table(model.real())
        except ModelUnclear as error:
            return [c.opaque(as_reason(error.what).with_rewrite(error.todo), "float")]
        if found is None or not found.is_whole:
            return None
        model.trees = found, CONTEXT.get().add_source(found.frame, model.table_name())
    table, source = model.trees
    named = dict(zip(frame.columns, frame.cols, strict=True))
    cols: Sequence[Col] | dict[int, Col] = frame.cols
    # The frame may lack the columns that a column transformer drops.
    if table.names and all(table.names[place] in named for place in table.columns):
        cols = {place: named[table.names[place]] for place in table.columns}
    features = tuple(
        (c.text(cols[place]) if at in table.strings else cols[place]).expr
        for at, place in enumerate(table.columns)
    )

    def output(score: int | None) -> Col:
        kind: c.Kind = _LABEL_KINDS[table.forest.labels] if score is None else "float"
        return Col(define("prediction", Predicted(source.table, table.forest, features, score)), kind, False)

    if method == "predict" and table.forest.classes:
        return [output(None)]
    scores = [*map(output, range(table.forest.scores))]
    if method == "decision_function":
        return scores
    linked = _linked(table.link, scores)
    is_binary = method == "predict_proba" and len(linked) == 1 and table.link != "identity"
    return [a.subtract(constant(1), linked[0]), *linked] if is_binary else linked


def _linked(link: Link, scores: list[Col]) -> list[Col]:
    if link == "identity":
        return scores
    if link == "doubled sigmoid":
        return _linked("sigmoid", [a.add(score, score) for score in scores])
    if link != "softmax":
        return [c.once(a.real(link, score)) for score in scores]
    largest = c.once(across("max", (), scores))
    weights = [c.once(a.real("exp", a.subtract(score, largest))) for score in scores]
    total = c.once(reduce(a.add, weights))
    return [a.divide(weight, total) for weight in weights]
