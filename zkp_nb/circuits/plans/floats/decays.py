"""Exponential means: each row's mean is a weighted mean of its own value and the mean of the previous row.

With the decay `w`, the weight `carried` of the earlier rows, and 1 for the row's own value:

    carried = w * previous(weight)
    mean = (carried * previous(mean) + value) / (carried + 1)
    weight = carried + 1

A row without a value keeps the mean, and its weight is `carried`. Without `adjusts`, that of any other is 1 / (1 - w).
"""

from __future__ import annotations

from fractions import Fraction
from functools import cache
from math import ceil
from typing import Final

from zkp_nb.circuits.plans.floats import reals
from zkp_nb.circuits.plans.floats.gadgets import int_witness, range_check
from zkp_nb.circuits.plans.integers import Integers
from zkp_nb.circuits.plans.numbering import Numbering
from zkp_nb.circuits.plans.terms import ZERO, lift, select
from zkp_nb.circuits.plans.values import Value
from zkp_nb.formats.plan.time_windows import Decay
from zkp_nb.util.arrays import np

_PRECISION: Final = 64
"""Bits of the weights and the means, beyond those that the recurrence can lose."""


def exponential_mean(numbering: Numbering, value: Value, decay: Decay) -> Value:
    """The mean of the values of a partition up to each row; null before the first value."""
    rows, factor = numbering.rows, Fraction(decay.factor)
    most = ceil(1 / (1 - factor))  # No weight is larger.
    spare = most.bit_length()
    bits = _PRECISION + 2 * spare
    one = 1 << bits
    value = reals.require_finite(
        rows, reals.as_real(rows, value, "An exponential mean"), "An exponential mean"
    )
    value = reals.tighten_real(rows, reals.to_fixed(rows, value, bits))
    shift = max(bits - value.number.size.bit_length(), 0)
    present, number = value.present.flat(), value.number.flat() * (1 << shift)
    restart = int(one / (1 - factor))

    @cache
    def cells() -> tuple[Integers, Integers]:
        weights, means, weight, mean = [], [], 0, 0
        top, bottom = factor.as_integer_ratio()
        columns = (numbering.gather(term).tolist() for term in (numbering.continues, present, number))
        for continues, has_value, own in zip(*columns, strict=True):
            carried, mean = (weight * top // bottom, mean) if continues else (0, 0)
            weight = carried
            if has_value:
                mean = (carried * mean + one * own) // (carried + one)
                weight = carried + one if decay.adjusts else restart
            weights.append(carried)
            means.append(mean)
        return numbering.scatter(np.array(weights, object)), numbering.scatter(np.array(means, object))

    carried = range_check(rows, rows.space.wire(0, 0, lambda: cells()[0]), bits + spare)
    weight = select(present, carried + one if decay.adjusts else lift(restart), carried).flat()
    earlier_weight = numbering.continues * numbering.previous(weight)
    lost = earlier_weight * factor.numerator - carried * factor.denominator
    range_check(rows, lost, factor.denominator.bit_length())

    mean = int_witness(rows, bits + 2, lambda: cells()[1])
    earlier_mean = (numbering.continues * numbering.previous(mean)).flat()
    rows.require_zero((1 - present) * (mean - earlier_mean))
    range_check(
        rows.where(present), carried * (earlier_mean - mean) + (number - mean) * one, bits + spare + 1
    )

    # A weight is off by less than 2 most + 1 units, and a value is within 2^(bits + 2) units of the mean before it.
    # Each value has a share of at least 1 / (most + 1), so the errors of earlier rows fade at that rate.
    error_of_a_row = 4 * (2 * most + 1) + (1 << spare + 1)
    unit = value.unit / (1 << shift)
    error = reals.error_of(value) + (most + 1) * error_of_a_row * unit
    null = ZERO if value.null == ZERO else rows.is_zero(numbering.running_sum(present))
    unsigned = reals.approx_of(value).unsigned
    return reals.new_real(
        mean, unit, error, null, unsigned=unsigned, addends=[reals.as_addend(rows, value, rows)]
    )
