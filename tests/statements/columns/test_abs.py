"""Numbers without their sign."""

from __future__ import annotations

import pandas as pd
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.legacy import claims
from zkp_nb.errors import StatementError, StatementFalse

from ..forging import forged
from ..frames import Case, committed
from ..model import R

ERRORS = pd.DataFrame({"e": [-1.25, 3, 0, None, -0.5], "name": list("abcde")})


def case_of(frame: pd.DataFrame) -> Case:
    child = committed(frame.assign(size=frame.e.abs()), "out", [committed(frame, "in")])
    return Case(claims.absolute("e", into="size"), child)


@pytest.mark.usefixtures("wide_limbs")
def test_numbers_without_their_sign() -> None:
    case = case_of(ERRORS)
    assert case.holds()
    assert case.sizes == [928]
    assert case.sentence == "`out` has the rows of `in` in the same order, with size = abs(e)."
    (output,) = (case.subjects[each] for each in case.statement.outputs)
    for row, value in ((0, -125), (0, 124), (1, -300), (2, 1), (3, 5), (0, R - 125)):
        assert forged(case, (output, "size", "value", row, value)), (row, value)
    assert forged(case, (output, "size", "null", 3, False))


@settings(max_examples=40, deadline=None)
@given(st.lists(st.integers(-(2**62), 2**62), min_size=1, max_size=8))
def test_whole_numbers(numbers: list[int]) -> None:
    assert case_of(pd.DataFrame({"e": numbers})).holds()


def test_what_is_no_magnitude_is_refused() -> None:
    parent = committed(ERRORS, "in")
    child = committed(ERRORS.assign(size=-ERRORS.e), "out", [parent])
    with pytest.raises(StatementFalse):
        claims.absolute("e", into="size").state(child)
    with pytest.raises(StatementError, match="has no sign"):
        claims.absolute("name", into="size").state(child)
