"""Claims of those who ask how good a model is, and whether a difference is more than chance."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence

from zkp_nb.statements.claim import Claim, call, column_names
from zkp_nb.statements.claims.auditing import known_values
from zkp_nb.statements.expressions import formula as trees
from zkp_nb.statements.expressions import parser as reading
from zkp_nb.statements.expressions.formula import Predicate
from zkp_nb.statements.models import contingency, residuals, roc
from zkp_nb.statements.models import regression as regressions
from zkp_nb.statements.models import t_test as samples

__all__ = [
    "auc",
    "chi_squared",
    "confusion",
    "prediction_errors",
    "regression",
    "t_test",
]


def confusion(label: str, predicted: str, *, known: Mapping[str, Iterable[object]] | None = None) -> Claim:
    """How often each label was predicted as what; accuracy, and precision, recall and F1 of each class.

    Args:
        label: the column of what is true.
        predicted: the column of predictions.
        known: the values of columns of text, where the frame is not at hand.
    """
    named = known_values(known)
    return Claim(
        call("confusion", label, predicted),
        lambda subject: contingency.state_contingency(
            contingency.Confusion, subject, label, predicted, named
        ),
    )


def prediction_errors(actual: str, predicted: str, *, absolute: bool = False) -> Claim:
    """How far predictions of a number are off: mean error, root mean squared error and R2.

    Args:
        actual: the column of what is true.
        predicted: the column of predictions, an exact number: floats are committed rounded, with `scales`.
        absolute: the mean absolute error, too; its proof takes several times as long.
    """
    return Claim(
        call("prediction_errors", actual, predicted, absolute=absolute),
        lambda subject: residuals.state_errors(subject, actual, predicted, absolute=absolute),
    )


def regression(target: str, on: str | Sequence[str]) -> Claim:
    """The least squares regression of a column on others and a constant, with standard errors and R2.

    Args:
        target: the column that is explained.
        on: the columns that explain it, up to 40 of numbers or flags.
    """
    names = column_names(on)
    return Claim(
        call("regression", target, on=on),
        lambda subject: regressions.state_regression(subject, target, names),
    )


def auc(outcome: str | Predicate, score: str) -> Claim:
    """The area under the ROC curve: how often a score is greater where the outcome is there than where it is not.

    Args:
        outcome: a column of flags, or of 0 and 1; or a predicate, written as for `filter`.
        score: the column of scores, floats as they are.
    """
    read = reading.read_predicate(outcome) if isinstance(outcome, str) else outcome
    text = outcome if isinstance(outcome, str) else trees.predicate_text(outcome)
    return Claim(call("auc", text, score), lambda subject: roc.state_auc(subject, read, score))


def t_test(column: str, by: str, *, known: Mapping[str, Iterable[object]] | None = None) -> Claim:
    """Welch's t-test, whether the means of a column in two groups differ by more than chance.

    Args:
        column: whose means are compared.
        by: a column of two values, which makes the groups.
        known: the values of a key column of text, where the frame is not at hand.
    """
    named = known_values(known)
    return Claim(
        call("t_test", column, by=by), lambda subject: samples.state_t_test(subject, column, by, named)
    )


def chi_squared(first: str, second: str, *, known: Mapping[str, Iterable[object]] | None = None) -> Claim:
    """Pearson's chi-squared test, whether two columns of few values are independent.

    Args:
        first, second: the columns.
        known: the values of columns of text, where the frame is not at hand.
    """
    named = known_values(known)
    return Claim(
        call("chi_squared", first, second),
        lambda subject: contingency.state_contingency(contingency.ChiSquared, subject, first, second, named),
    )
