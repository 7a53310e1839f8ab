"""Which worker holds which lanes of a grid, and which rows those are."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final, TypeAlias

import numpy as np
import numpy.typing as npt

from zkp_nb.circuits.programs.program import Extent

Lanes: TypeAlias = tuple[int, ...]
"""Numbers of lanes, ascending."""

STRIPE: Final = 8
"""Consecutive lanes that go to one worker. Dealing them out in turn balances the first lanes, which hold the rows of
smaller tables too, against the last."""


def placed(workers: Sequence[str], holders: Sequence[str | None]) -> dict[str, Lanes]:
    """The lanes of each worker that gets any.

    Args:
        holders: for each lane, the worker that has its rows already. It keeps the lane unless it has its share.
    """
    share = -(-len(holders) // (len(workers) * STRIPE)) * STRIPE
    lanes: dict[str, list[int]] = {worker: [] for worker in workers}
    free = []
    for lane, holder in enumerate(holders):
        if holder in lanes and len(lanes[holder]) < share:
            lanes[holder].append(lane)
        else:
            free.append(lane)
    while free:
        fewest = min(lanes.values(), key=len)
        count = min(STRIPE, share - len(fewest))
        fewest += free[:count]
        del free[:count]
    return {worker: tuple(sorted(own)) for worker, own in lanes.items() if own}


def holders_in(placement: Mapping[str, Lanes]) -> list[str]:
    """The worker of each lane."""
    workers = {lane: worker for worker, lanes in placement.items() for lane in lanes}
    return [workers[lane] for lane in range(len(workers))]


def lanes_with_rows(lanes: Lanes, extent: Extent) -> Lanes:
    """Those of the lanes in which a column has rows."""
    return tuple(lane for lane in lanes if lane * extent.data < extent.rows)


def rows_in(lanes: Lanes, extent: Extent, start: int = 0, stop: int | None = None) -> npt.NDArray[np.int64]:
    """The rows of a column that lie in these lanes, counted from `start` and below `stop`."""
    stop = extent.rows if stop is None else stop
    firsts = np.array(lanes, np.int64) * extent.data
    firsts = firsts[(firsts < stop) & (firsts + extent.data > start)]
    rows = (firsts[:, None] + np.arange(extent.data)).ravel()
    return rows[(rows >= start) & (rows < stop)] - start
