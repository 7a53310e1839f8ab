"""Tail probabilities of the distributions in `scipy.stats`, and the steps of tests that use them."""

from __future__ import annotations

import math
from functools import partial
from importlib import import_module
from statistics import NormalDist
from typing import Final

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.equivalents.calls import Data, raise_if
from zkp_nb.frontends.equivalents.registry import replaces
from zkp_nb.frontends.equivalents.tools import check_option, divide, np, plan_function, scalar
from zkp_nb.frontends.pandas.cols import mapped

_MAX_NUMERATOR: Final = 16
"""The largest first degrees of freedom of an F distribution, if the data decide them."""

_MAX_CHI2_DEGREES: Final = 60


def critical_value(alpha: float) -> float:
    """The half-width of a two-sided normal interval, in standard errors."""
    return NormalDist().inv_cdf(1 - alpha / 2)


def p_value(
    statistic: Data, alternative: str, sides: tuple[str, str] = ("less", "greater"), df: Data = None
) -> Data:
    """That of a normal statistic, or with `df` of Student's. `sides` are the library's words for one tail."""
    check_option("alternative", alternative, "two-sided", *sides)
    tail = partial(_normal_sf) if df is None else partial(_t_sf, df=df)
    if alternative == "two-sided":
        return 2 * tail(abs(statistic))
    return tail(-statistic if alternative == sides[0] else statistic)


def _positive(parameter: Data) -> Data:
    """scipy gives NaN for any other."""
    if isinstance(parameter, int | float) and parameter > 0:
        return parameter
    return np.where(scalar(parameter) > 0, parameter, np.nan)


def _standardize(x: Data, loc: Data, scale: Data) -> Data:
    return divide(np.asarray(scalar(x)) - np.asarray(scalar(loc)), _positive(scale))


@replaces("scipy.stats.norm", name="sf")
def _normal_sf(x: Data, loc: Data = 0, scale: Data = 1) -> Data:
    return plan_function("normal_sf", _standardize(x, loc, scale))


@replaces("scipy.stats.norm", name="cdf")
def _normal_cdf(x: Data, loc: Data = 0, scale: Data = 1) -> Data:
    return plan_function("normal_sf", -_standardize(x, loc, scale))


def _check_probability(q: object) -> None:
    if not (isinstance(q, float) and 0 < q < 1):
        raise Unsupported("A quantile of a distribution needs a constant probability between 0 and 1.")


@replaces("scipy.stats.norm", name="ppf")
def _normal_ppf(q: float, loc: Data = 0, scale: Data = 1) -> Data:
    _check_probability(q)
    return np.asarray(scalar(loc)) + NormalDist().inv_cdf(q) * _positive(scale)


@replaces("scipy.stats.norm", name="interval")
def _normal_interval(confidence: float, loc: Data = 0, scale: Data = 1) -> tuple[Data, Data]:
    return _normal_ppf((1 - confidence) / 2, loc, scale), _normal_ppf((1 + confidence) / 2, loc, scale)


@replaces("scipy.stats.t", name="sf")
def _t_sf(x: Data, df: Data) -> Data:
    return plan_function("t_sf", np.asarray(scalar(x)), _positive(df))


@replaces("scipy.stats.t", name="cdf")
def _t_cdf(x: Data, df: Data) -> Data:
    return _t_sf(-x, df)


@replaces("scipy.stats.t", name="ppf")
def t_ppf(q: float, df: Data, loc: Data = 0, scale: Data = 1) -> Data:
    _check_probability(q)
    distance = plan_function("t_isf", round(min(q, 1 - q), 15), scalar(_positive(df)))
    return np.asarray(scalar(loc)) + (distance if q > 0.5 else -distance) * _positive(scale)


@replaces("scipy.stats.t", name="interval")
def _t_interval(confidence: float, df: Data, loc: Data = 0, scale: Data = 1) -> tuple[Data, Data]:
    return t_ppf((1 - confidence) / 2, df, loc, scale), t_ppf((1 + confidence) / 2, df, loc, scale)


@replaces("scipy.stats.chi2", name="sf")
def chi2_sf(x: Data, df: Data) -> Data:
    return plan_function("chi2_sf", np.asarray(scalar(x)), _positive(df))


@replaces("scipy.stats.chi2", name="cdf")
def _chi2_cdf(x: Data, df: Data) -> Data:
    return 1 - chi2_sf(x, df)


@replaces("scipy.stats.chi2", name="ppf")
def _chi2_ppf(q: float, df: Data) -> Data:
    """Plans have no inverse of this distribution, so it is looked up by the degrees of freedom."""
    _check_probability(q)
    distribution = import_module("scipy.stats").chi2
    degrees = scalar(df)
    counts = range(1, _MAX_CHI2_DEGREES + 1)
    raise_if((degrees < 1) | (degrees > _MAX_CHI2_DEGREES) | (degrees % 1 != 0), None)
    quantiles = {count: round(float(distribution.ppf(q, count)), 12) for count in counts}
    return degrees.each(mapped, quantiles)


@replaces("scipy.stats.chi2", name="isf")
def _chi2_isf(q: float, df: Data) -> Data:
    _check_probability(q)
    return _chi2_ppf(1 - q, df)


def f_sf(statistic: Data, numerator: Data, denominator: Data) -> Data:
    """The tail of the F distribution, for whole degrees of freedom.

    It is the incomplete beta function I(x; a, b), with b = numerator / 2. Each step from b to b + 1 adds
    x^a (1 - x)^b / (b B(a, b)). The series starts at b = 1, or with Student's distribution at b = 1/2.
    """
    scaled = numerator * statistic
    ratio = divide(scaled, denominator)
    log_x = -np.log1p(ratio)
    log_rest = np.log(ratio) + log_x
    log_power = denominator * log_x / 2
    is_odd = numerator % 2 == 1
    tail = (2 * _t_sf(np.sqrt(scaled), denominator)).where(is_odd, np.exp(log_power))
    odd_factor = _log_gamma_ratio(denominator) + round(math.log(2 / math.sqrt(math.pi)), 15)
    log_factor = odd_factor.where(is_odd, np.log(denominator / 2))
    most = numerator if isinstance(numerator, int) else _MAX_NUMERATOR
    raise_if(numerator > most, None)
    # Sums of logarithms have far tighter error bounds than products.
    for count in range(1, (most + 1) // 2):
        twice_b = 2 * count - numerator % 2
        step = np.exp(log_power + log_factor + twice_b * log_rest / 2)
        tail = tail + step.where(twice_b < numerator, 0)
        log_factor = log_factor + np.log(divide(denominator + twice_b, twice_b + 2))
    return tail


def _log_gamma_ratio(twice_a: Data) -> Data:
    """ln Γ(a + 1/2) - ln Γ(a), within 1e-10: Stirling's series at a + 6, and six steps of the recurrence."""
    shifted = twice_a + 12
    inverse = np.exp(np.log(divide(2, shifted)))
    series = (
        np.log(shifted / 2) / 2 - inverse / 8 + inverse**3 / 192 - inverse**5 / 640 + inverse**7 * 17 / 14336
    )
    return series + sum(np.log(divide(twice_a + step, twice_a + step + 1)) for step in range(0, 12, 2))
