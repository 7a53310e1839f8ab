"""Finds the pivots whose categories an output depends on, with few runs of the script.

A probe runs the script with placeholders for the labels of some pivots. An output whose plan stays the same ignores
all of them. The probes are chosen by the bits of the pivots' numbers: of 32 pivots, the five probes that leave out
number 9 together hold the other 31. So ten runs serve all outputs that depend on one pivot each.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Set


def relevant_pivots(
    count: int, ignored_among: Callable[[frozenset[int]], Set[int]], suspects: Set[int] | None = None
) -> list[int]:
    """The numbers of the pivots that an output may depend on.

    Args:
        ignored_among: runs a probe of some pivots, and returns those that it shows the output to ignore.
        suspects: the only pivots to test, each of which may be ignored. By default all, of which one is not.
    """
    candidates = set(range(count) if suspects is None else suspects)
    halves = list(_halves(count))
    for probe in halves if len(candidates) > len(halves) else ():
        if probe & candidates:
            candidates -= ignored_among(probe)
    if len(candidates) > 1 or suspects is not None:
        for number in sorted(candidates):
            candidates -= ignored_among(frozenset([number]))
    return sorted(candidates)


def _halves(count: int) -> Iterator[frozenset[int]]:
    """Yields two probes for each bit, unless one probe for each pivot takes no more runs."""
    bits = (count - 1).bit_length()
    if 2 * bits < count:
        for bit in range(bits):
            for value in (0, 1):
                yield frozenset(number for number in range(count) if (number >> bit) & 1 == value)
