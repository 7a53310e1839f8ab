"""Predictions of linear models, and scores. Coefficients are a committed table; see `training`."""

from __future__ import annotations

from collections.abc import Callable
from functools import reduce
from typing import Any, Final

import numpy as np

from zkp_nb.formats.plan.expressions import Literal, call, columns_of, sum_of, walk
from zkp_nb.frontends.equivalents.calls import run
from zkp_nb.frontends.equivalents.classification import accuracy_score
from zkp_nb.frontends.equivalents.scores import r2_score
from zkp_nb.frontends.numpy.arrays import Array, as_array, matrix_of
from zkp_nb.frontends.pandas import arithmetic as a
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col, constant
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.reductions import across
from zkp_nb.frontends.pandas.scalars import Row, Scalar
from zkp_nb.frontends.sklearn.base import Estimator, features, holding, why_not_fitted
from zkp_nb.frontends.sklearn.fitted import ModelUnclear, classes_of, parts_of, unwrap
from zkp_nb.frontends.sklearn.parameters import Parameters
from zkp_nb.frontends.sklearn.predictions import prediction
from zkp_nb.frontends.sklearn.training import note_objective
from zkp_nb.frontends.sklearn.trees import tree_output
from zkp_nb.frontends.symbolic import CONTEXT, Result, Source

_NOT_LINEAR: Final = (
    "It is what a model predicts, and a proof would disclose the model."
    ' To prove it all the same: df.zkp.prove(zkp.predicted("column", model)).'
)


def array_of(frame: DataFrame, cols: list[Col]) -> Any:
    """Columns over the rows of a frame, as a vector or a matrix."""
    found = holding(frame, enumerate(cols))
    return as_array(found, Array) if len(cols) == 1 else matrix_of(found)


def default_score(y_true: Any, y_pred: Any) -> Any:
    """What `score` gives: R2 for the floats of a regression, and accuracy for labels."""
    return run(r2_score if features(y_pred).cols[0].kind == "float" else accuracy_score, y_true, y_pred)


def published_output(model: Estimator, method: str, frame: DataFrame) -> Any:
    """What a method gives, with the model as constants, if the user has disclosed that; otherwise None."""
    context, real = CONTEXT.get(), model.real()
    if not context.published:
        return None
    try:
        expr = prediction(real, method)
    except ModelUnclear:
        return None
    cols = dict(zip(frame.columns, frame.cols, strict=True))
    if expr.model_dump_json() not in context.published or not columns_of(expr) <= cols.keys():
        return None
    context.disclosed.update(part for part in walk(expr) if isinstance(part, Literal))
    classes = classes_of(parts_of(real)[0]) if method == "predict" else None
    inputs = {name: c.once(cols[name]).expr for name in sorted(columns_of(expr))}
    output = Col(prediction(real, method, inputs), constant(classes[0]).kind if classes else "float")
    return array_of(
        frame, [a.subtract(constant(1), output), output] if method == "predict_proba" else [output]
    )


def whole_output(model: Estimator, method: str, frame: DataFrame) -> Any:
    """What a method gives, if the model is published or is one table of trees; otherwise None."""
    if (published := published_output(model, method, frame)) is not None:
        return published
    cols = tree_output(model, method, frame)
    return None if cols is None else array_of(frame, cols)


class Model(Estimator):
    """Any other estimator. Unless it is a tree ensemble, its predictions are opaque until the user publishes it."""

    harmless = None

    def _predicted(self, method: str, frame: DataFrame, count: int = 1) -> Any:
        found = whole_output(self, method, frame)
        return (
            array_of(frame, [c.opaque(self._why_opaque(method), "float")] * count) if found is None else found
        )

    def _why_opaque(self, method: str) -> str:
        if (real := self.real()) is None:
            return why_not_fitted(
                "It is what a model predicts. Keep a fitted linear model or tree ensemble in a variable."
            )
        try:
            prediction(real, method)
        except ModelUnclear:
            return f"It is what a `{type(unwrap(real)).__name__}` predicts, which is not supported."
        return _NOT_LINEAR

    def predict(self, X: Any) -> Any:
        return self._predicted("predict", features(X))

    def decision_function(self, X: Any) -> Any:
        return self._predicted("decision_function", features(X))

    def predict_proba(self, X: Any) -> Any:
        return self._predicted("predict_proba", features(X), len(classes_of(self.real()) or "01"))

    def score(self, X: Any, y: Any) -> Any:
        return default_score(y, self.predict(X))

    def fit_predict(self, X: Any, y: Any = None) -> Any:
        return self.fit(X, y).predict(X)


class _Rows(list[Any]):
    """A matrix of scalars."""

    def ravel(self) -> Any:
        cells = [cell for row in self for cell in row.cols]
        return _as_learned(cells, (len(cells),))

    flatten = ravel


def _as_learned(cells: list[Col], shape: tuple[int, ...]) -> Any:
    """Scalars as a number, a vector or a matrix."""
    if len(shape) == 2:
        return _Rows(_as_learned(cells[at * shape[1] :], shape[1:]) for at in range(shape[0]))
    return Row(range(shape[0]), cells[: shape[0]]).values if shape else Scalar(cells[0])


class Regressor(Model):
    """A linear regression."""

    def _margins(self, frame: DataFrame) -> list[Col]:
        """The verifier knows a linear model by this form; see `formats.plan.models`."""
        cols, coefficients = [c.once(c.number(each)) for each in frame.cols], self.committed("coef_")
        margins = []
        for at, intercept in enumerate(self.committed("intercept_")):
            terms = [
                call("*", col.expr, weight.expr)
                for col, weight in zip(cols, coefficients[at * len(cols) :], strict=False)
            ]
            total = call("+", sum_of(terms), intercept.expr)
            margins.append(c.once(Col(total, nullable=any(col.nullable for col in cols))))
        return margins

    def note_training(self, parameters: Parameters, source: Source) -> None:
        note_objective(self, (), parameters, source)

    def as_result(self) -> Result:
        return Scalar(self.committed("coef_")[0]).as_result()

    @property
    def coef_(self) -> Any:
        return _as_learned(self.committed("coef_"), np.shape(self.learned("coef_")))

    @property
    def intercept_(self) -> Any:
        return _as_learned(self.committed("intercept_"), np.shape(self.learned("intercept_")))

    def _output_of(self, X: Any, finish: Callable[[list[Col]], list[Col]]) -> Any:
        frame = features(X)
        return array_of(frame, finish(self._margins(frame)))

    def predict(self, X: Any) -> Any:
        found = self._output_of(X, list)
        return matrix_of(found) if np.ndim(self.learned("coef_")) > 1 else found


def best_class(classes: list[Any], scores: Any) -> Any:
    """The class of the first largest score in each row. A single score picks the second class if it is positive."""
    frame = features(scores)
    margins = frame.cols
    if len(margins) == 1:
        is_second = a.compare(">", margins[0], constant(0))
        return array_of(frame, [c.case([(is_second, constant(classes[1]))], constant(classes[0]))])
    # Each is compared with the later ones alone: the winner would be in a near tie with the overall maximum.
    rival, branches = margins[-1], list[tuple[Col, Col]]()
    for label, margin in zip(classes[-2::-1], margins[-2::-1], strict=True):
        branches.insert(0, (a.compare(">=", margin, rival), constant(label)))
        rival = c.once(across("max", (), [margin, rival]))
    return array_of(frame, [c.case(branches, constant(classes[-1]))])


class Classifier(Regressor):
    """A linear classifier."""

    def decision_function(self, X: Any) -> Any:
        return self._output_of(X, list)

    def predict(self, X: Any) -> Any:
        self.learned("coef_")  # raises if the real estimator is not known
        classes = classes_of(self.real()) or []
        CONTEXT.get().computed |= classes != list(range(len(classes)))
        return best_class(classes, self.decision_function(X))

    def predict_proba(self, X: Any) -> Any:
        def probabilities(margins: list[Col]) -> list[Col]:
            if len(margins) == 1:
                positive = c.once(a.real("sigmoid", margins[0]))
                return [a.subtract(constant(1), positive), positive]
            largest = c.once(across("max", (), margins))
            weights = [c.once(a.real("exp", a.subtract(each, largest))) for each in margins]
            total = c.once(reduce(a.add, weights))
            return [a.divide(each, total) for each in weights]

        return self._output_of(X, probabilities)

    def score(self, X: Any, y: Any) -> Any:
        return run(accuracy_score, y, self.predict(X))


LINEAR: Final[dict[str, type[Model]]] = {
    **dict.fromkeys(
        (
            "LinearRegression", "Ridge", "RidgeCV", "Lasso", "LassoCV", "LassoLars", "Lars", "ElasticNet",
            "ElasticNetCV", "BayesianRidge", "ARDRegression", "HuberRegressor", "QuantileRegressor", "SGDRegressor",
            "TheilSenRegressor", "LinearSVR",
        ),
        Regressor,
    ),
    **dict.fromkeys(
        (
            "LogisticRegression", "LogisticRegressionCV", "RidgeClassifier", "RidgeClassifierCV", "SGDClassifier",
            "Perceptron", "LinearSVC", "LinearDiscriminantAnalysis",
        ),
        Classifier,
    ),
}  # fmt: skip
