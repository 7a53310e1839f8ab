"""Predictions of a model, as changes of a column that can be proven one after the other.

A proof of them tells the model, which may be a secret, or tell of the rows that it was fitted to. So it takes a claim
that names the model. Once that was proven, whoever reads the ledger knows it, and code that uses it is proven, too.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from copy import deepcopy
from dataclasses import replace
from typing import Final

from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import StatementError
from zkp_nb.proving.bound_table import BoundTable, source_of
from zkp_nb.proving.claim import Claim, one_by_one
from zkp_nb.proving.claims.data_dependent import made_of, stated_of
from zkp_nb.proving.claims.estimators import held_by, parts_of
from zkp_nb.proving.claims.model_steps import Method, steps_of
from zkp_nb.proving.inference.columnsteps import digests, with_columns
from zkp_nb.proving.inference.paths import path
from zkp_nb.proving.statements.conjunctions import conjunction
from zkp_nb.table import Table

_TRIED: Final = 4


def predicted(column: str, model: object, *, method: Method = "predict") -> Claim:
    """Claims that a column holds the predictions of a scikit-learn model. The receipt discloses the model.

    Args:
        column: the predictions. Floats are committed rounded, usually to seven digits, or else proven within a
            tolerance. The statement says which.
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
    steps = steps_of(column, model, method)

    def state(subject: BoundTable) -> Statement:
        *before, parent = _without_column(subject, column)
        statement = _stated(parent, subject, column, steps)
        return conjunction([*before, statement])

    def as_plan(subject: BoundTable) -> Statement:
        # Imported on first use: most claims need no plan.
        from zkp_nb.proving.claims.float_columns import of_linear_model, state_columns

        exprs = {column: of_linear_model(copy, method)}
        *before, parent = _without_column(subject, column)
        return conjunction([*before, state_columns(parent, subject, exprs)])

    copy, is_linear = deepcopy(model), "coef_" in held_by(parts_of(model)[0])
    text = f"predicted({column!r}, <{type(model).__name__}>, method={method!r})"
    publishes = "\n".join(map(repr, steps_of("", model, method)))
    return Claim(
        text,
        state,
        changes=(column,),
        publishes=publishes,
        model=(copy, method),
        of_floats=as_plan if is_linear else None,
    )


def predictions(claims: Sequence[Claim], subject: BoundTable) -> list[Claim]:
    """Hints that a new column of a table holds what the model of a recent claim predicts."""
    known = [each.model for each in claims if each.model][-_TRIED:]
    old = {name for each in subject.parents for name in each.table.names}
    columns = [name for name in subject.table.names if name not in old][-_TRIED:]
    return [one_by_one(column, steps_of(column, *each)) for column in columns for each in known]


def _without_column(subject: BoundTable, column: str) -> tuple[*tuple[Statement, ...], BoundTable]:
    """The table without its predictions, preceded by the statements that derive it if it is not a parent.

    Raises:
        StatementError: no statement of the catalogue derives it.
    """
    parents = tuple(each for each in subject.parents if each.dataset_id != subject.dataset_id)
    for each in parents:
        if _rest(each, column) == _rest(subject, column):
            return (each,)
    table = subject.table.select([name for name in subject.table.names if name != column])
    if parents and subject.commit is not None:
        before = subject.commit(table, f"{subject.name}, without {column}")
        found = path(replace(before, parents=parents, commit=subject.commit))
        if found:
            return (*found, before)
    raise StatementError(
        f"No committed frame is `{subject.name}` before it got the column {column!r}.",
        todo=f"Commit it without that column first: df.drop(columns={column!r}).zkp.commit().",
    )


def _rest(subject: BoundTable, column: str) -> dict[str, bytes]:
    """The digests of all other columns."""
    return {name: digest for name, digest in digests(subject.table).items() if name != column}


def _stated(parent: BoundTable, child: BoundTable, column: str, steps: Sequence[Claim]) -> Statement:
    """All steps in one statement, with the tables in between committed; a number may need no rounding at last."""
    *before, last = steps
    if last.rounds and source_of(child).column(column).type.kind == "float64":
        stated_of(last, child, child)  # raises early, before the other steps are tried
    statements = list[Statement]()
    for number, step in enumerate(before, 1):
        if last.rounds and step is before[-1]:
            with suppress(StatementError):
                return conjunction([*statements, stated_of(step, parent, child)])
        assert child.commit is not None
        made = Table(parent.table.n_rows, (made_of(step, parent),))
        after = child.commit(with_columns(parent.table, made, [column]), f"{child.name}, step {number}")
        statements.append(stated_of(step, parent, replace(after, commit=child.commit)))
        parent = after
    return conjunction([*statements, stated_of(last, parent, child)])
