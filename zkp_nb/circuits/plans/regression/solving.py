"""The prover's solution of a regression. The circuit checks it, so no verdict rests on this module."""

from __future__ import annotations

from collections.abc import Sequence
from decimal import Decimal, localcontext
from fractions import Fraction
from typing import Final, NamedTuple

from zkp_nb.circuits.plans.integers import Integers, distinct_rows
from zkp_nb.circuits.plans.regression.cross_products import cross_products
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import ONE, Term
from zkp_nb.circuits.plans.values import Value
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.formats.plan.operators import Family
from zkp_nb.util.arrays import np

_COLLINEAR: Final = Decimal("1e-20")
"""A feature is collinear if the earlier ones explain all but this share of its sum of squares."""

_MAX_STEPS: Final = 200
_FLAT: Final = 1e-13
"""The curvature, relative to the greatest, at which the likelihood counts as having no maximum."""


class RankDeficient(Unsupported):
    """The features are collinear."""


class Solution(NamedTuple):
    """For features in whole units: the coefficients, and the diagonal of the inverse Hessian."""

    coefficients: Sequence[Fraction] | Integers
    variances: Sequence[Fraction]


def solve(
    rows: Rows, family: Family, features: Sequence[Value], target: Value, weight: Term = ONE,
    offset: Value | None = None,
) -> Solution:  # fmt: skip
    """Minimizes the loss on orthonormal features, where it is well conditioned."""
    columns = [rows.values(value.number) for value in (*features, target)]
    moments = cross_products(columns[:-1], columns, rows.values(weight))
    basis = inverse_cholesky_factor(moments[:, :-1])
    if family == "linear":
        return Solution(basis @ (basis.T @ moments[:, -1]) * target.unit, (basis * basis).sum(axis=1))
    *live_features, outcomes = (column[rows.mask] for column in columns)
    # The product below takes Python's integers, and categorical features have few distinct rows.
    firsts, places = distinct_rows(live_features, len(outcomes))
    design = np.array([feature[firsts] for feature in live_features], object).T
    scale = 1 << 256
    whole = np.array([[round(cell * scale) for cell in row] for row in basis], object)
    orthonormal = (design @ whole / scale).astype(float)[places]
    offsets = (
        rows.values(offset.number).astype(float) * float(offset.unit) if offset else np.zeros(rows.count)
    )
    optimum, hessian = _float_optimum_and_hessian(
        family, orthonormal, outcomes.astype(float) * float(target.unit), offsets[rows.mask]
    )
    root = basis.astype(float) @ np.linalg.inv(np.linalg.cholesky(hessian)).T
    return Solution(basis @ [*map(Fraction, optimum)], [*map(Fraction, (root * root).sum(axis=1))])


def whitening_matrix(rows: Rows, features: Sequence[Value], variance: Value) -> Integers:
    """The upper triangular matrix of fractions that makes the features orthonormal under these weights."""
    columns = [rows.values(feature.number) for feature in features]
    units = np.array([feature.unit for feature in features], object)
    moments = cross_products(columns, columns, rows.values(variance.number))
    return inverse_cholesky_factor(moments * np.outer(units, units) * variance.unit)


def inverse_cholesky_factor(moments: Integers) -> Integers:
    """Gram-Schmidt in 80 digits, since the moments square the condition number."""
    with localcontext(prec=80):
        gram = np.array([[Decimal(cell.numerator) / cell.denominator for cell in row] for row in moments])
        basis = np.identity(len(gram), object)
        for term, own in enumerate(gram):
            column = basis[:, term] - basis[:, :term] @ (own @ basis[:, :term])
            if (square := own @ column) <= own[term] * _COLLINEAR:
                raise RankDeficient(
                    f"The regression is rank deficient: term {term + 1} is zero or collinear with earlier terms.",
                    why="The data do not determine the coefficients.",
                    todo="Drop that term, or one level of a full set of dummies.",
                )
            basis[:, term] = column / square.sqrt()
    return np.array([[*map(Fraction, row)] for row in basis], object)


def _float_optimum_and_hessian(
    family: Family, design: Integers, outcomes: Integers, offsets: Integers
) -> tuple[Integers, Integers]:
    """The maximum of the likelihood, and the Hessian there."""
    point, is_close = -design.T @ offsets, False
    for _ in range(_MAX_STEPS):
        linear = design @ point + offsets
        mean = np.exp(linear if family == "poisson" else -np.logaddexp(0, -linear))
        variance = mean if family == "poisson" else mean * (1 - mean)
        hessian = (design.T * variance) @ design
        if np.linalg.eigvalsh(hessian)[0] <= _FLAT * max(variance.max(), 1):
            break
        step = np.linalg.solve(hessian, design.T @ (outcomes - mean))
        if is_close:
            return point + step, hessian
        # The curvature changes by at most e^change, so this damping always lowers the loss.
        change = np.abs(design @ step).max()
        point, is_close = point + step * (np.log1p(change) / change if change else 1), change < 1e-8
    raise Unsupported(
        "The regression has complete or quasi-complete separation, so its likelihood has no maximum.",
        why="Some terms predict the outcome of some rows perfectly.",
        todo="Drop those terms or rows, or merge rare categories.",
    )
