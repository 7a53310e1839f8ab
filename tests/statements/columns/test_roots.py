"""Square roots, rounded."""

from __future__ import annotations

from math import isqrt

import numpy as np
import pandas as pd
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.legacy import claims
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.formats.cells.encoding import to_ints

from ..forging import claimed, forged
from ..frames import Case, committed
from ..model import R

AREAS = pd.DataFrame({"area": [0, 2, 0.25, None, 10_000, 0.01, 0.3], "name": list("abcdefg")})


def case_of(frame: pd.DataFrame, digits: int = 2) -> Case:
    child = committed(
        frame.assign(side=np.sqrt(frame.area).round(digits)),
        "out",
        [committed(frame, "in")],
        scales={"side": digits},
    )
    return Case(claims.root("area", into="side", digits=digits), child)


@pytest.mark.usefixtures("wide_limbs")
def test_roots_of_numbers_with_nulls() -> None:
    case = case_of(AREAS)
    assert case.holds()
    assert max(case.sizes) <= 1024
    assert case.sentence == (
        "`out` has the rows of `in` in the same order, with side = the square root of area rounded to the nearest "
        "multiple of 0.01 (ties either way)."
    )


def test_other_roots_are_refused() -> None:
    for digits in (0, 2):
        case = case_of(AREAS, digits)
        assert case.holds()
        (output,) = (case.subjects[each] for each in case.statement.outputs)
        for row, cell in enumerate(to_ints(output.table.column("side").data[0])):
            for other in {cell + 1, cell - 1, -cell, cell + 2**40} - {cell}:
                # Of 0.25 both 0 and 1 are the nearest whole number.
                if (digits, row, other) != (0, 2, 1):
                    assert forged(case, (output, "side", "value", row, other)), (digits, row, other)
        assert forged(case, (output, "side", "null", 3, False))
        assert forged(case, (output, "side", "null", 1, True))
    whole = case_of(pd.DataFrame({"area": [9, 16]}), 0)
    (output,) = (whole.subjects[each] for each in whole.statement.outputs)
    assert forged(whole, (output, "side", "value", 0, R - 3)), "its square is 9, too"
    assert claimed(case_of(AREAS), digits=3)


def test_whole_numbers_beyond_their_type_have_no_other_root() -> None:
    case = case_of(pd.DataFrame({"area": [9, 16]}), 0)
    source, output = (case.subjects[each] for each in (*case.statement.inputs, *case.statement.outputs))

    def refused(area: int, side: int) -> bool:
        areas = [(each, "area", "value", 0, area) for each in (source, output)]
        return bool(forged(case, *areas, (output, "side", "value", 0, side)))

    assert not refused(2**64, 2**32)
    half = (R + 1) // 2
    for area, side in ((2**64, 2**32 + 1), (2**64, 0), (-9, 3), (-9, 0), (-1, 0), (2, 3 * half), (0, half)):
        assert refused(area, side), (area, side)


@settings(max_examples=40, deadline=None)
@given(st.lists(st.integers(0, 2**50), min_size=1, max_size=8), st.integers(0, 3))
def test_roots_to_some_digits(numbers: list[int], digits: int) -> None:
    parent = committed(pd.DataFrame({"area": numbers}), "in")
    cells = [(isqrt(4 * each * 100**digits) + 1) // 2 for each in numbers]
    frame = pd.DataFrame({"area": numbers, "side": [each / 10**digits for each in cells]})
    child = committed(frame, "out", [parent], scales={"side": digits})
    assert Case(claims.root("area", into="side", digits=digits), child).holds()


def test_what_is_no_root_is_refused() -> None:
    parent = committed(AREAS, "in")
    claim = claims.root("area", into="side", digits=2)
    sides = np.sqrt(AREAS.area).round(2)
    with pytest.raises(StatementFalse, match="1 value of column 'side' of `out` does not follow"):
        claim.state(committed(AREAS.assign(side=sides.where(AREAS.name != "b", 1.42)), "out", [parent]))
    with pytest.raises(StatementError, match="is text, and cannot be scaled"):
        claims.root("name", into="side", digits=2).state(committed(AREAS.assign(side=sides), "out", [parent]))
    losses = AREAS.assign(area=-AREAS.area)
    with pytest.raises(StatementError, match="negative numbers, which have no root"):
        claim.state(committed(losses.assign(side=AREAS.area), "out", [committed(losses, "losses")]))
