"""Stands for the functions of `scipy` that transform a column, fit a line or test a hypothesis."""

from __future__ import annotations

from typing import Any

from zkp_nb.frontends.numpy import api
from zkp_nb.frontends.numpy.polynomials import linregress
from zkp_nb.frontends.numpy.significance import (
    chi2_contingency,
    pearsonr,
    spearmanr,
    ttest_1samp,
    ttest_ind,
    ttest_rel,
)
from zkp_nb.frontends.pandas import arithmetic
from zkp_nb.frontends.python.libraries import Library

__all__ = [
    "boxcox1p", "chi2_contingency", "expit", "linregress", "logit", "pearsonr", "spearmanr", "special", "stats",
    "ttest_1samp", "ttest_ind", "ttest_rel", "zscore",
]  # fmt: skip

special = stats = Library("scipy")


def zscore(values: Any, ddof: int = 0, nan_policy: str = "propagate") -> Any:
    """The distance from the mean, in standard deviations."""
    options = {"axis": 0, "skipna": nan_policy == "omit"}
    return (values - values.mean(**options)) / values.std(ddof=ddof, **options)


def expit(values: Any) -> Any:
    """The logistic function."""
    return values.each(lambda col: arithmetic.real("sigmoid", col))


def logit(values: Any) -> Any:
    """Its inverse."""
    return api.log(values / (1 - values))


def boxcox1p(values: Any, power: float) -> Any:
    """The Box-Cox transform of one more than each value."""
    return ((1 + values) ** power - 1) / power if power else api.log1p(values)
