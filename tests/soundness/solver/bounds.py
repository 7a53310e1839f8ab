"""Intervals of cells that follow from the conditions alone. The compiler's own intervals are not used."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from tests.soundness.search.system import R

from .conditions import Condition, Polynomial, monomials, variables_of

Bounds = Mapping[int, tuple[int, int]]
"""For some variables, the least and the greatest representative."""

FIELD = -(R // 2), R // 2


def interval_of(polynomial: Polynomial, bounds: Bounds) -> tuple[int, int] | None:
    """Its values over the integers, or None if they may leave `FIELD`."""
    low = high = 0
    for factor, variables in monomials(polynomial):
        ends = [factor]
        for variable in variables:
            ends = [end * own for end in ends for own in bounds.get(variable, FIELD)]
        low, high = low + min(ends), high + max(ends)
    return (low, high) if FIELD[0] <= low and high <= FIELD[1] else None


def propagate(conditions: Sequence[Condition], known: Bounds) -> Bounds:
    """If `±x + rest` lies in [0, size) and `rest` is bounded far below the prime, then `x` is bounded too."""
    for value, size in conditions:
        unbounded = variables_of(value) - known.keys()
        if len(unbounded) != 1:
            continue
        (variable,) = unbounded
        symbol = value.ring.gens[variable]
        sign = value.diff(symbol)
        # x = ±(t - rest) for some t in [0, size). In this polynomial the symbol stands for t.
        solved = sign * (symbol - (value - sign * symbol))
        if sign in (1, -1) and (interval := interval_of(solved, {**known, variable: (0, size - 1)})):
            return propagate(conditions, {**known, variable: interval})
    return known
