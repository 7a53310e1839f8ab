"""Tail probabilities of the distributions in `scipy.stats`, and the steps of tests that use them."""

from __future__ import annotations

from functools import partial
from statistics import NormalDist

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.equivalents.calls import Data
from zkp_nb.frontends.equivalents.registry import replaces
from zkp_nb.frontends.equivalents.tools import check_option, divide, np, plan_function, scalar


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


def f_sf(statistic: Data, numerator: int, denominator: Data) -> Data:
    """The tail of the F distribution, whose first degrees of freedom are constant.

    It is the incomplete beta function I(x; a, b), with b = numerator / 2. Each step from b to b + 1 adds
    x^a (1 - x)^b / (b B(a, b)). The series starts at b = 1, or with Student's distribution at b = 1/2.
    """
    a = denominator / 2
    scaled = numerator * statistic
    x = divide(denominator, denominator + scaled)
    if numerator % 2:
        tail = 2 * _t_sf(np.sqrt(scaled), denominator)
        # The step from a to a + 1 has the same beta function, which plans cannot compute otherwise.
        following = 2 * _t_sf(np.sqrt(divide(scaled * (denominator + 2), denominator)), denominator + 2)
        step = (tail - following) * denominator
    else:
        tail = np.exp(a * np.log(x))
        step = tail * a * (1 - x)
    for twice_b in range(2 - numerator % 2, numerator, 2):
        tail = tail + step
        step = divide(step * (1 - x) * (denominator + twice_b), twice_b + 2)
    return tail
