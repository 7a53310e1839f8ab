"""Least-squares polynomials. They have a closed form, so their coefficients are aggregates like any other."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial, reduce
from typing import Any, Final

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.numpy.arrays import as_array
from zkp_nb.frontends.numpy.significance import paired, pearsonr
from zkp_nb.frontends.pandas import arithmetic as a
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.scalars import Row
from zkp_nb.frontends.relations.deferred import Computed, define

_MAX_DEGREE: Final = 5


def _named(col: Col) -> Col:
    """The same values under a name. A recurrence would otherwise copy them exponentially often."""
    return col.moved(define("term", Computed(col.expr)))


def polyfit(x: Any, y: Any, deg: int) -> Row:
    """The coefficients, the highest power first, from the polynomials that are orthogonal on the rows."""
    if not 0 <= deg <= _MAX_DEGREE:
        raise Unsupported(f"`polyfit` is supported up to the degree {_MAX_DEGREE}.")
    x, y = map(as_array, paired(x, y))
    fit: list[Any] = [y.mean()]
    # An orthogonal polynomial has values, and coefficients from the lowest power on, without the last, which is 1.
    values, coefficients = x - x.mean(), [-x.mean()]
    previous_values, previous, previous_norm = 1, list[Any](), 1
    for degree in range(1, deg + 1):
        values = values.each(_named)
        norm = (values * values).mean()
        weight = ((values * y).mean() / norm).each(_named)
        fit = [*(total + weight * it for total, it in zip(fit, coefficients, strict=True)), weight]
        if degree < deg:
            shift, ratio = ((x * values * values).mean() / norm).each(_named), norm / previous_norm
            raised, lowered = [0, *coefficients], [*previous, 1, 0]
            following = [
                (high - shift * own - ratio * low).each(_named)
                for high, own, low in zip(raised, [*coefficients, 1], lowered, strict=True)
            ]
            values, previous_values = (x - shift) * values - ratio * previous_values, values
            coefficients, previous, previous_norm = following, coefficients, norm
    return Row(range(deg + 1), (scalar.col for scalar in reversed(fit))).values


def polyval(coefficients: Sequence[Any], x: Any) -> Any:
    """The polynomial at each value."""
    return as_array(reduce(lambda total, coefficient: x * total + coefficient, coefficients))


def poly1d(coefficients: Sequence[Any]) -> Any:
    """The polynomial as a function."""
    return partial(polyval, coefficients)


def linregress(x: Any, y: Any) -> Row:
    """The least-squares line and its statistics."""
    x, y = map(as_array, paired(x, y))
    slope, intercept = polyfit(x, y, 1)
    of_x, of_y = x.var(ddof=0), y.var(ddof=0)
    root = partial(a.real, "sqrt")
    results = {
        "slope": slope,
        "intercept": intercept,
        "rvalue": slope * (of_x / of_y).each(root),
        "pvalue": pearsonr(x, y)[1],
        "stderr": ((of_y / of_x - slope * slope) / (x.count() - 1 - 1)).each(root),
    }
    return Row(results, (scalar.col for scalar in results.values()))
