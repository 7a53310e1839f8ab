"""The objective that a linear model of scikit-learn was fitted to. Like every hint, it is checked against the data."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from math import inf

from zkp_nb.circuits.models.objectives import Objective
from zkp_nb.errors import StatementError
from zkp_nb.formats.plan.expressions import Expr, Unsupported, call
from zkp_nb.formats.plan.operators import Project
from zkp_nb.frontends.numpy.arrays import matrix_of
from zkp_nb.frontends.pandas import arithmetic as a
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.relations.rows import Rows
from zkp_nb.frontends.sklearn.base import Estimator, features
from zkp_nb.frontends.sklearn.fitted import attributes_of, classes_of
from zkp_nb.frontends.sklearn.parameters import Parameters
from zkp_nb.frontends.symbolic import CONTEXT, Source, literal

_UNKNOWN_ROWS = "The rows that it was fitted on are in no committed table."


def note_objective(
    model: Estimator, steps: Sequence[Estimator], parameters: Parameters, source: Source
) -> None:
    """Adds the objective of a model's table to the translation, or the reason why there is none.

    Args:
        steps: the transformers before the model, whose statistics are in the same table.
    """
    found: Objective | str
    try:
        found = _objective(model, steps, parameters)
    except StatementError as error:
        found = error.what
    CONTEXT.get().objectives[source.table] = found


def _objective(model: Estimator, steps: Sequence[Estimator], parameters: Parameters) -> Objective:
    penalty, frame = _penalty(model.real()), model.training
    if frame is None:
        raise Unsupported(_UNKNOWN_ROWS)
    targets = frame.brought(matrix_of(features(model.target))).cols
    if classes := classes_of(model.real()):
        CONTEXT.get().computed |= classes != list(range(len(classes)))
        tested = classes[1:] if len(classes) == 2 else classes
        targets = [a.compare("=", c.once(targets[0]), c.constant(label)) for label in tested]
    columns = {f"feature {at}": col for at, col in enumerate(frame.cols, 1)}
    columns |= {f"target {at}": col for at, col in enumerate(targets, 1)}
    statistics = dict(_statistics(steps, parameters))
    return Objective(
        rows=_projected(frame.rows, {name: c.number(col) for name, col in columns.items()}),
        targets=len(targets),
        loss="logistic" if classes else "squares",
        penalty=penalty,
        intercept=bool(model.learned("fit_intercept")),
        statistics=_projected(frame.rows.group(()), statistics) if statistics else None,
    )


def _projected(rows: Rows, columns: dict[str, Col]) -> Project:
    result = Rows(rows.members).result((name, col.expr) for name, col in columns.items())
    return Project(input=result.plan, columns=result.columns)


def _statistics(steps: Sequence[Estimator], parameters: Parameters) -> Iterator[tuple[str, Col]]:
    for step in steps:
        for attribute, names in parameters.columns(step.real()).items():
            if step.training is None:
                raise Unsupported(_UNKNOWN_ROWS)
            yield from ((name, step.statistic(attribute, at)) for at, name in enumerate(names) if name)


def _penalty(real: object) -> Expr:
    """The factor of half the sum of the squared coefficients, beside the sum of the losses."""
    kind, attributes = type(real).__name__, attributes_of(real)
    if kind not in ("LinearRegression", "Ridge", "LogisticRegression"):
        raise Unsupported("Training is proven only for `LinearRegression`, `Ridge` and `LogisticRegression`.")
    if kind != "LogisticRegression":
        return literal(attributes.get("alpha", 0))
    if attributes["class_weight"] is not None or attributes.get("penalty") == "l1" or attributes["l1_ratio"]:
        raise Unsupported("Training is not proven with class weights or an L1 penalty.")
    if attributes.get("C", "deprecated") == "deprecated":  # scikit-learn 1.10 has `alpha` in its place.
        return literal(attributes["alpha"])
    if attributes["C"] == inf or attributes.get("penalty", "l2") is None:
        return literal(0)
    return call("/", literal(1), literal(attributes["C"]))
