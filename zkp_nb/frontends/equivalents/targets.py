"""The arguments of scikit-learn's metrics, with the checks that it makes."""

from __future__ import annotations

from contextlib import suppress
from typing import Final

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.categories import is_placeholder
from zkp_nb.frontends.equivalents.calls import Data, raise_if
from zkp_nb.frontends.equivalents.tools import columns, divide, np, numbers, stack
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.reshaping import spread_labels
from zkp_nb.frontends.symbolic import CONTEXT
from zkp_nb.util.reasons import Reason

_LIST_THEM: Final = Reason("The data decide which classes there are.", "List them with `labels`.")


def finite(values: Data) -> Data:
    """A series of numbers, which may not be missing or infinite."""
    (values,) = numbers(values)
    raise_if((~np.isfinite(values)).any())
    return values


def class_labels(values: Data) -> Data:
    """A series of classes, which may not be missing or fractions."""
    if values.col.kind in ("int", "float") or values.col.is_recoded:
        (values,) = numbers(values)
        raise_if((~np.isfinite(values) | (values != np.trunc(values))).any())
    else:
        raise_if(values.isna().any(), None)  # The error depends on the dtype.
    return values


def aligned(y_true: Data, y_pred: Data, sample_weight: Data) -> tuple[Data, Data, Data]:
    """The three as series over the same rows, of which there must be some. Absent weights stay None."""
    actual, predicted, weights = columns(y_true, y_pred, sample_weight)
    raise_if(actual.size == 0)
    if weights is not None:
        weights = finite(weights)
        raise_if((weights < 0).any() | (weights == 0).all(), None)
    return actual, predicted, weights


def label_pairs(y_true: Data, y_pred: Data, sample_weight: Data) -> tuple[Data, Data, Data]:
    """As `aligned`, for two series of classes."""
    actual, predicted, weights = aligned(y_true, y_pred, sample_weight)
    actual, predicted = class_labels(actual), class_labels(predicted)
    if actual.col.kind != predicted.col.kind and {actual.col.kind, predicted.col.kind} & {*c.NUMERIC}:
        actual, predicted = numbers(actual, predicted)
    return actual, predicted, weights


def total(values: Data, weights: Data) -> Data:
    """The sum of a series, with weights if there are any."""
    return (values if weights is None else values * weights).sum()


def mean(values: Data, weights: Data) -> Data:
    """Likewise its mean."""
    return values.mean() if weights is None else divide(total(values, weights), weights.sum())


def varies(values: Data) -> Data:
    """Whether a series has two different values. Extremes are cheaper to prove than a distinct count."""
    return values.min() < values.max() if values.col.kind in ("int", "float") else values.nunique() > 1


def check_binary(actual: Data, predicted: Data, pos_label: object) -> None:
    """There may be one class besides the positive one."""
    first, second = actual.where(actual != pos_label), predicted.where(predicted != pos_label)
    raise_if(varies(first.fillna(second)) | (first.notna() & second.notna() & (first != second)).any())


def occurring_classes(actual: Data, predicted: Data) -> list[object]:
    """The classes as constants, for a result that has a cell for each.

    A method requires those of the dummy data. Inside a group or a loop over the data, it requires 0 and 1.
    """
    context, classes = CONTEXT.get(), None
    if context.spreads:
        with suppress(Unsupported):
            both = stack([actual, predicted])
            classes = spread_labels(both.rows, both.col)
    elif (known := {*(actual.col.values() or ()), *(predicted.col.values() or ())} - {None}) - {0, 1}:
        classes, context.computed = sorted(known), True
    if classes and not any(map(is_placeholder, classes)):
        return classes
    if classes or actual.col.kind not in c.NUMERIC:
        raise Unsupported(_LIST_THEM)
    raise_if((~actual.isin([0, 1]) | ~predicted.isin([0, 1])).any(), None)
    raise_if((actual == predicted).all() & ~varies(actual), None)
    kinds = {actual.col.kind, predicted.col.kind}
    return [0.0, 1.0] if "float" in kinds else [0, 1] if "int" in kinds else [False, True]
