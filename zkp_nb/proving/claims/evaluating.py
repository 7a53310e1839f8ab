"""Claims about model metrics and statistical tests."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence

from zkp_nb.circuits.expressions.formula import Predicate, predicate_text
from zkp_nb.circuits.models import contingency
from zkp_nb.proving.claim import Claim, call, column_names
from zkp_nb.proving.claims.auditing import known_values
from zkp_nb.proving.statements.expressions.parser import read_predicate
from zkp_nb.proving.statements.models.contingency import state_contingency
from zkp_nb.proving.statements.models.regression import state_regression
from zkp_nb.proving.statements.models.residuals import state_errors
from zkp_nb.proving.statements.models.roc import state_auc
from zkp_nb.proving.statements.models.t_test import state_t_test

__all__ = [
    "auc",
    "chi_squared",
    "confusion",
    "prediction_errors",
    "regression",
    "t_test",
]


def confusion(label: str, predicted: str, *, known: Mapping[str, Iterable[object]] | None = None) -> Claim:
    """Claims a confusion matrix, with the accuracy and each class's precision, recall and F1.

    Args:
        label: the column of true labels.
        predicted: the column of predicted labels.
        known: the possible values of string columns. Needed if the frame is not in memory, since a committed table
            holds only hashes of strings.

    Examples:
        >>> df = pd.DataFrame({"label": [0, 0, 1, 1], "guess": [0, 1, 1, 1]})
        >>> print(df.zkp.prove(zkp.confusion("label", "guess")))
        In `df`, guess is label in 3 of the 4 rows: accuracy 75 %; 0: precision 100 %, recall 50 % and F1 about
        66.67 %; 1: precision about 66.67 %, recall 100 % and F1 80 %. The rows by label and guess are 0, 0 (1); 0,
        1 (1); 1, 1 (2). [proven]
    """
    named = known_values(known)
    return Claim(
        call("confusion", label, predicted),
        lambda subject: state_contingency(contingency.Confusion, subject, label, predicted, named),
    )


def prediction_errors(actual: str, predicted: str, *, absolute: bool = False) -> Claim:
    """Claims the mean error, root mean squared error and R2 of numeric predictions.

    Args:
        actual: the column of true values.
        predicted: the column of predictions.
        absolute: also claim the mean absolute error, which takes several times as long to prove.

    Examples:
        >>> df = pd.DataFrame({"price": [10, 20, 30], "guess": [12, 18, 33]})
        >>> print(df.zkp.prove(zkp.prediction_errors("price", "guess")))
        As a prediction of price in `df`, guess has a mean error of 1, a root mean squared error of about 2.38048
        and an R2 of 0.915 (3 rows; errors are guess less price). [proven]
    """
    return Claim(
        call("prediction_errors", actual, predicted, absolute=absolute),
        lambda subject: state_errors(subject, actual, predicted, absolute=absolute),
    )


def regression(target: str, on: str | Sequence[str]) -> Claim:
    """Claims an ordinary least squares fit with an intercept: coefficients, standard errors and R2.

    Args:
        target: the dependent column.
        on: up to 40 numeric or Boolean explanatory columns.

    Examples:
        >>> df = pd.DataFrame({"x": [1, 2, 3, 4], "y": [3, 5, 8, 9]})
        >>> print(df.zkp.prove(zkp.regression("y", on="x")))
        The least squares regression of y in `df` has the coefficients 1 (standard error about 0.724569) for the
        constant and 2.1 (standard error about 0.264575) for x, and an R2 of about 0.969231 (4 rows). [proven]
    """
    names = column_names(on)
    return Claim(
        call("regression", target, on=on),
        lambda subject: state_regression(subject, target, names),
    )


def auc(outcome: str | Predicate, score: str) -> Claim:
    """Claims the area under the ROC curve of a score.

    Args:
        outcome: a Boolean or 0/1 column, or a predicate written as in `filter`.
        score: the column of scores. Floats need no rounding.

    Examples:
        >>> df = pd.DataFrame({"sick": [False, False, True, True], "score": [0.1, 0.4, 0.35, 0.8]})
        >>> print(df.zkp.prove(zkp.auc("sick", "score")))
        The area under the ROC curve (AUC) of score in `df` is 0.75 for sick == True, which 2 of the 4 rows with a
        score have; equal scores count half. [proven]
    """
    read = read_predicate(outcome) if isinstance(outcome, str) else outcome
    text = outcome if isinstance(outcome, str) else predicate_text(outcome)
    return Claim(call("auc", text, score), lambda subject: state_auc(subject, read, score))


def t_test(column: str, by: str, *, known: Mapping[str, Iterable[object]] | None = None) -> Claim:
    """Claims Welch's t-test for the difference between the means of two groups.

    Args:
        column: the numeric column to compare.
        by: a column with two distinct values, which define the groups.
        known: the possible values of string columns. Needed if the frame is not in memory, since a committed table
            holds only hashes of strings.

    Examples:
        >>> df = pd.DataFrame({"arm": ["a", "a", "b", "b"], "days": [4, 6, 9, 13]})
        >>> print(df.zkp.prove(zkp.t_test("days", by="arm")))
        By arm in `df`, the mean of days is 5 for a (2 values) and 11 for b (2 values), a difference of -6; Welch's
        t is about -2.68328 with about 1.47059 degrees of freedom, two-sided p about 0.157963. [proven]
    """
    named = known_values(known)
    return Claim(call("t_test", column, by=by), lambda subject: state_t_test(subject, column, by, named))


def chi_squared(first: str, second: str, *, known: Mapping[str, Iterable[object]] | None = None) -> Claim:
    """Claims Pearson's chi-squared test for the independence of two categorical columns.

    Args:
        first, second: columns with few distinct values.
        known: the possible values of string columns. Needed if the frame is not in memory, since a committed table
            holds only hashes of strings.

    Examples:
        >>> df = pd.DataFrame({"arm": [0, 0, 0, 1, 1, 1], "cured": [0, 0, 1, 0, 1, 1]})
        >>> print(df.zkp.prove(zkp.chi_squared("arm", "cured")))
        Pearson's chi-squared of arm and cured in `df` is about 0.666667 with 1 degree of freedom (6 rows), without
        a correction for continuity; p about 0.414216. The rows by arm and cured are 0, 0 (2); 0, 1 (1); 1, 0 (1);
        1, 1 (2). [proven]
    """
    named = known_values(known)
    return Claim(
        call("chi_squared", first, second),
        lambda subject: state_contingency(contingency.ChiSquared, subject, first, second, named),
    )
