"""The claim that a column holds the predictions of a model.

Its proof discloses the model, which may be confidential or reveal training rows. So the user must name the model once.
After that it is public, and its later predictions are proven without a claim.
"""

from __future__ import annotations

from collections.abc import Sequence
from copy import deepcopy
from dataclasses import replace
from typing import TYPE_CHECKING, Final, Literal

from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import StatementError
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.claim import Claim, of_a_parent
from zkp_nb.proving.inference.origin import strongest
from zkp_nb.proving.statements.conjunctions import conjunction

if TYPE_CHECKING:
    from zkp_nb.formats.plan.expressions import Expr

Method = Literal["predict", "predict_proba", "decision_function"]

_TRIED: Final = 4
"""How many of the latest models, and of the new columns, `predictions` pairs."""


def predicted(column: str, model: object, *, method: Method = "predict") -> Claim:
    """Claims that a column holds the predictions of a scikit-learn model. The receipt discloses the model.

    Later steps that use the same model disclose it too, until the project is reopened. The claim is refused if
    scikit-learn's predictions differ from the proven ones.

    All trees together may have 40 leaves, and an ensemble must be a regression or have two classes. Train with
    `min_samples_leaf=10`, which protects the training rows. Linear models record no counts and are not checked, so the
    weight of a rare category can reveal something about its few rows. `GridSearchCV` and `ColumnTransformer` are
    accepted, but only scalers may precede a linear model with more than two classes.

    Args:
        column: the predictions. Floats are proven within a tolerance, and decimals as rounded to their digits.
        model: a decision tree, a small forest or boosting model, or a linear model, optionally in a pipeline after
            scalers, an imputer or a one-hot encoder. Each leaf must have been fitted to at least ten rows.
        method: "predict"; or, for a binary classifier, "decision_function" or (trees only) "predict_proba", of which
            the column is `[:, 1]`.

    Examples:
        >>> from sklearn.tree import DecisionTreeClassifier
        >>> df = pd.DataFrame({"age": range(20, 40)})
        >>> model = DecisionTreeClassifier().fit(df, [0] * 10 + [1] * 10)
        >>> out = df.assign(risk=model.predict(df))
        >>> out.zkp.prove(zkp.predicted("risk", model), parents=df).status
        'proven'
    """
    # Imported on first use: building the classes of plans takes time.
    from zkp_nb.frontends.sklearn.fitted import ModelUnclear, parts_of
    from zkp_nb.frontends.sklearn.predictions import prediction
    from zkp_nb.proving.claims.prediction_check import check_predictions
    from zkp_nb.proving.statements.predictions import state_prediction

    if any(feature.column == column for feature in parts_of(model)[1]):
        raise ModelUnclear(f"The model predicts {column!r} from the column itself.")
    expr = prediction(model, method)
    fitted = deepcopy(model)  # The caller may fit it again before the claim is proven.

    def state(subject: BoundTable) -> Statement:
        *before, parent = _without_column(subject, column)
        statement = state_prediction(parent, subject, column, expr)
        check_predictions(subject, column, fitted, method)
        return conjunction([*before, statement])

    text = f"predicted({column!r}, <{type(model).__name__}>, method={method!r})"
    return Claim(text, state, changes=(column,), publishes=expr.model_dump_json(), model=expr)


def predictions(claims: Sequence[Claim], subject: BoundTable) -> list[Claim]:
    """Hints that a new column of a table holds what the model of a recent claim predicts."""
    models = [claim.model for claim in claims if claim.model][-_TRIED:]
    old = {name for parent in subject.parents for name in parent.table.names}
    columns = [name for name in subject.table.names if name not in old][-_TRIED:]
    return [_hint(column, model) for column in columns for model in models]


def _hint(column: str, expr: Expr) -> Claim:
    from zkp_nb.proving.statements.predictions import state_prediction

    state = of_a_parent(lambda parent, child: state_prediction(parent, child, column, expr))
    return Claim(f"predicted({column!r})", state, changes=(column,), sets=lambda: {column: expr})


def _without_column(subject: BoundTable, column: str) -> tuple[*tuple[Statement, ...], BoundTable]:
    """The table without its predictions, preceded by the statement that derives it if it is not a parent.

    Raises:
        StatementError: no statement derives it.
    """
    parents = tuple(parent for parent in subject.parents if parent.dataset_id != subject.dataset_id)
    for parent in parents:
        if _other_digests(parent, column) == _other_digests(subject, column):
            return (parent,)
    table = subject.table.select([name for name in subject.table.names if name != column])
    if parents and subject.commit is not None:
        before = subject.commit(table, f"{subject.name}, without {column}")
        if origin := strongest(replace(before, parents=parents, commit=subject.commit)):
            return origin, before
    raise StatementError(
        f"No committed frame is `{subject.name}` before it got the column {column!r}.",
        todo=f"Commit it without that column first: df.drop(columns={column!r}).zkp.commit().",
    )


def _other_digests(subject: BoundTable, column: str) -> dict[str, bytes]:
    digests = zip(subject.table.names, subject.table.column_digests, strict=True)
    return {name: digest for name, digest in digests if name != column}
