"""Statistics and tests of `scipy.stats` that follow from the moments of samples."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from zkp_nb.frontends.equivalents.calls import Data, raise_if
from zkp_nb.frontends.equivalents.distributions import chi2_sf, f_sf
from zkp_nb.frontends.equivalents.registry import replaces
from zkp_nb.frontends.equivalents.samples import as_samples
from zkp_nb.frontends.equivalents.tools import check_option, divide, np
from zkp_nb.frontends.numpy.significance import Outcome, pearsonr

_statistic: Final = replaces("scipy.stats")


def _standard_moment(values: Data, order: int, nan_policy: str) -> Data:
    (sample,), is_undefined = as_samples([values], nan_policy)
    moment = ((sample - sample.mean()) ** order).mean()
    return divide(moment, sample.std(ddof=0) ** order).mask(is_undefined)


@_statistic
def skew(a: Data, *, nan_policy: str = "propagate") -> Data:
    return _standard_moment(a, 3, nan_policy)


@_statistic
def kurtosis(a: Data, *, fisher: bool = True, nan_policy: str = "propagate") -> Data:
    return _standard_moment(a, 4, nan_policy) - (3 if fisher else 0)


@_statistic
def pointbiserialr(x: Data, y: Data) -> Outcome:
    return pearsonr(x, y)


@_statistic
def chisquare(f_obs: Data) -> Outcome:
    (counts,), is_undefined = as_samples([f_obs], "propagate")
    statistic = divide(counts.count() * counts.var(ddof=0), counts.mean()).mask(is_undefined)
    return Outcome(2, statistic=statistic, pvalue=chi2_sf(statistic, counts.count() - 1))


def _analysis_of_variance(samples: Sequence[Data], is_undefined: Data) -> Outcome:
    raise_if(len(samples) < 2)
    size = sum(sample.count() for sample in samples)
    mean = divide(sum(sample.sum() for sample in samples), size)
    between = sum(sample.count() * (sample.mean() - mean) ** 2 for sample in samples)
    within = sum(sample.count() * sample.var(ddof=0) for sample in samples)
    raise_if(~is_undefined & (within == 0), None)
    freedom = size - len(samples)
    statistic = divide(between * freedom, within * (len(samples) - 1)).mask(is_undefined)
    return Outcome(2, statistic=statistic, pvalue=f_sf(statistic, len(samples) - 1, freedom))


@_statistic
def f_oneway(*samples: Data, nan_policy: str = "propagate") -> Outcome:
    return _analysis_of_variance(*as_samples(samples, nan_policy))


@_statistic
def levene(*samples: Data, center: str = "median", nan_policy: str = "propagate") -> Outcome:
    check_option("center", center, "median", "mean")
    groups, is_undefined = as_samples(samples, nan_policy)
    return _analysis_of_variance([abs(group - group.agg(center)) for group in groups], is_undefined)


def f_oneway_of_groups(groups: Data) -> Outcome:
    """`f_oneway` of any number of samples, given a frame with the `size`, `total` and `squares` of each."""
    count = groups["size"].count()
    size = groups["size"].sum()
    raise_if(count < 2, TypeError)
    excess = groups["total"] * size - groups["total"].sum() * groups["size"]
    between = divide(excess**2, groups["size"] * size**2).sum(skipna=False)
    within = divide(groups["squares"] * groups["size"] - groups["total"] ** 2, groups["size"]).sum()
    raise_if(within <= 0, None)
    statistic = np.exp(np.log(between) - np.log(within) + np.log(divide(size - count, count - 1)))
    return Outcome(2, statistic=statistic, pvalue=f_sf(statistic, count - 1, size - count))
