"""Lanes are divided evenly, and rows stay where they are if they can."""

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st

from zkp_nb.circuits.programs.program import Extent
from zkp_nb.proving.distributed.placement import STRIPE, holders_in, placed, rows_in

pytestmark = pytest.mark.slow("server")


@given(st.integers(1, 5), st.lists(st.sampled_from([None, "0", "1", "gone"]), min_size=1, max_size=300))
def test_every_lane_has_one_worker_and_none_has_much_more_than_its_share(count, holders):
    placement = placed([str(each) for each in range(count)], holders)
    assert sorted(lane for lanes in placement.values() for lane in lanes) == [*range(len(holders))]
    assert all([*lanes] == sorted(lanes) for lanes in placement.values())
    assert max(map(len, placement.values())) <= len(holders) / count + STRIPE
    assert placed([str(each) for each in range(count)], holders_in(placement)) == placement


def test_balanced_partitions_stay():
    holders = ["b"] * 50 + ["a"] * 51
    assert placed(["a", "b"], holders) == {"b": (*range(50),), "a": (*range(50, 101),)}


@given(st.sets(st.integers(0, 12)), st.integers(0, 60), st.integers(0, 60), st.integers(0, 60))
def test_rows_are_those_of_the_lanes(lanes, a, b, c):
    start, stop, rows = sorted((a, b, c))
    expected = [row - start for row in range(start, stop) if row // 5 in lanes]
    assert np.array_equal(rows_in((*sorted(lanes),), Extent(8, rows), start, stop), expected)
