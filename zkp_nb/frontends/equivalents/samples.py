"""Summaries and rank tests of `scipy.stats`."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from zkp_nb.frontends.equivalents.calls import Data, raise_if
from zkp_nb.frontends.equivalents.distributions import chi2_sf, p_value
from zkp_nb.frontends.equivalents.registry import replaces
from zkp_nb.frontends.equivalents.tools import check_option, divide, np, numbers, scalar, stack, totals_by
from zkp_nb.frontends.numpy.significance import Outcome

_statistic: Final = replaces("scipy.stats")

_MAX_EXACT: Final = 8
"""Up to this size of a sample without ties, scipy enumerates the distribution of U."""


def as_samples(given: Sequence[Data], nan_policy: str) -> tuple[list[Data], Data]:
    """The samples as series, and whether a missing value or an empty sample makes the result NaN."""
    check_option("nan_policy", nan_policy, "propagate", "omit", "raise")
    samples, is_undefined = [numbers(values)[0] for values in given], scalar(False)
    for sample in samples:
        is_undefined |= sample.count() == 0
        if nan_policy == "raise":
            raise_if(sample.isna().any())
        elif nan_policy == "propagate":
            is_undefined |= sample.isna().any()
    return samples, is_undefined


@_statistic
def sem(a: Data, *, ddof: int = 1, nan_policy: str = "propagate") -> Data:
    (sample,), is_undefined = as_samples([a], nan_policy)
    return sample.sem(ddof=ddof).mask(is_undefined | (sample.count() < 2))


@_statistic
def iqr(x: Data, *, nan_policy: str = "propagate") -> Data:
    (sample,), is_undefined = as_samples([x], nan_policy)
    return (sample.quantile(0.75) - sample.quantile(0.25)).mask(is_undefined)


def _rank_sums(given: Sequence[Data], nan_policy: str) -> tuple[list[Data], list[Data], Data]:
    """Each sample's size, the excess of its rank sum over the expected one, and the term that corrects for ties."""
    samples, is_undefined = as_samples(given, nan_policy)
    pooled = stack(sample.to_frame("value").assign(sample=at) for at, sample in enumerate(samples))
    members = {f"sample {at + 1}": pooled["sample"] == at for at in range(len(samples))}
    table = totals_by(pooled["value"], tied=1, **members)
    tied = table["tied"]
    centered = 2 * tied.cumsum() - tied - tied.sum()
    excesses = [((table[name] * centered).sum() / 2).mask(is_undefined) for name in members]
    return [table[name].sum() for name in members], excesses, (tied**3 - tied).sum()


@_statistic
def mannwhitneyu(
    x: Data, y: Data, use_continuity: bool = True, alternative: str = "two-sided", *, method: str = "auto",
    nan_policy: str = "propagate",
) -> Outcome:  # fmt: skip
    check_option("method", method, "auto", "asymptotic")
    check_option("alternative", alternative, "two-sided", "less", "greater")
    (m, n), (excess, _), ties = _rank_sums([x, y], nan_policy)
    size = m + n
    variance = divide(m * n * (size**3 - size - ties), 12 * size * (size - 1))
    raise_if(excess.notna() & (variance == 0), None)
    if method == "auto":
        raise_if(excess.notna() & (np.minimum(m, n) <= _MAX_EXACT) & (ties == 0), None)
    distance = {"two-sided": abs(excess), "less": -excess, "greater": excess}[
        alternative
    ] - use_continuity / 2
    if alternative == "two-sided":
        pvalue = p_value(divide(distance.clip(lower=0), np.sqrt(variance)), alternative)
    else:
        pvalue = p_value(divide(distance, np.sqrt(variance)), "greater")
    return Outcome(2, statistic=excess + m * n / 2, pvalue=pvalue)


@_statistic
def ranksums(x: Data, y: Data, alternative: str = "two-sided", *, nan_policy: str = "propagate") -> Outcome:
    (m, n), (excess, _), _ = _rank_sums([x, y], nan_policy)
    statistic = divide(excess, np.sqrt(m * n * (m + n + 1) / 12))
    return Outcome(2, statistic=statistic, pvalue=p_value(statistic, alternative))


@_statistic
def kruskal(*samples: Data, nan_policy: str = "propagate") -> Outcome:
    raise_if(len(samples) < 2)
    sizes, excesses, ties = _rank_sums(samples, nan_policy)
    size, between = (
        sum(sizes),
        sum(divide(excess**2, count) for excess, count in zip(excesses, sizes, strict=True)),
    )
    raise_if(excesses[0].notna() & (size**3 - size == ties), None)
    statistic = divide(12 * (size - 1) * between, size**3 - size - ties)
    return Outcome(2, statistic=statistic, pvalue=chi2_sf(statistic, len(samples) - 1))
