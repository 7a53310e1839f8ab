"""The greatest and the least value so far."""

from __future__ import annotations

from typing import Any

import numpy as np
import pandas as pd
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.legacy import claims
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.legacy.windows import cummax
from zkp_nb.table import Column, ColumnType, Table

from ..forging import forged
from ..frames import Case, committed

PRICES = pd.DataFrame({"price": [None, 3.5, 1, 4.25, None, 2, 6], "name": list("abcdefg")})
LOW = -(2**63)


def case_of(frame: pd.DataFrame, *, greatest: bool = True, column: Any = None) -> Case:
    made = frame.price.cummax() if greatest else frame.price.cummin()
    child = committed(frame.assign(far=made if column is None else column), "out", [committed(frame, "in")])
    claim = claims.running_max if greatest else claims.running_min
    return Case(claim("price", into="far"), child)


@pytest.mark.usefixtures("wide_limbs")
@pytest.mark.parametrize("greatest", [True, False])
def test_the_greatest_and_the_least_so_far(greatest: bool) -> None:
    case = case_of(PRICES, greatest=greatest)
    assert case.holds()
    assert max(case.sizes) <= 1024
    word = "greatest" if greatest else "least"
    assert case.sentence == (
        f"`out` has the rows of `in` in the same order, with far = the {word} price of all rows up to this one, null "
        "where price is."
    )
    (output,) = (case.subjects[each] for each in case.statement.outputs)
    for row in range(len(PRICES)):
        assert forged(case, (output, "far", "value", row, 375)), row
        assert forged(case, (output, "far", "null", row, row not in (0, 4))), row


@settings(max_examples=40, deadline=None)
@given(
    st.lists(st.sampled_from([None, -(2**63), -5, 0, 5, 2**63 - 1]), min_size=1, max_size=8), st.booleans()
)
def test_whole_numbers(numbers: list[int | None], greatest: bool) -> None:
    assert case_of(pd.DataFrame({"price": pd.array(numbers, "Int64")}), greatest=greatest).holds()


@pytest.mark.parametrize(
    "values",
    [
        pd.Series([0.5, 3.14159265358979, -2.5]),
        pd.to_datetime(pd.Series(["2024-03-01", None, "1969-01-01"])),
        pd.to_timedelta(pd.Series([3, -5, 4]), unit="h"),
    ],
    ids=["floats", "times", "durations"],
)
def test_all_kinds_of_columns_that_have_an_order(values: Any) -> None:
    for greatest in (True, False):
        assert case_of(pd.DataFrame({"price": values}), greatest=greatest).holds()


def test_what_is_no_extreme_is_refused() -> None:
    for lie in (PRICES.price, PRICES.price.cummin(), PRICES.price.cummax().ffill()):
        with pytest.raises(StatementFalse):
            case_of(PRICES, column=lie)
    with pytest.raises(StatementError, match="too wide to compare"):
        claims.running_max("name", into="price").state(committed(PRICES, "out", [committed(PRICES, "in")]))


# -- cheating ---------------------------------------------------------------------------------------


def refused(patch: pytest.MonkeyPatch, far: list[int], before: list[int]) -> bool:
    """Whether other extremes of 3, 1, 4, 2 are refused, where the prover says what was before each row."""
    case = case_of(pd.DataFrame({"price": [3, 1, 4, 2]}))
    (output,) = (case.subjects[each] for each in case.statement.outputs)
    patch.setattr(cummax, "so_far", lambda column, greatest: np.array(far))
    patch.setattr(cummax, "_before", lambda column, greatest: np.array(before))
    return bool(forged(case, *((output, "far", "value", row, cell) for row, cell in enumerate(far))))


@pytest.mark.parametrize(
    ("far", "before"),
    [
        # A lesser value is taken, or a greater one passed over.
        ([3, 1, 4, 4], [LOW, 3, 1, 4]),
        ([3, 3, 3, 3], [LOW, 3, 3, 3]),
        # Something was there before the first row, or is there that the row before has not.
        ([9, 9, 9, 9], [9, 9, 9, 9]),
        ([3, 7, 7, 7], [LOW, 7, 7, 7]),
    ],
)
def test_no_other_extremes_are_believed(
    monkeypatch: pytest.MonkeyPatch, far: list[int], before: list[int]
) -> None:
    assert refused(monkeypatch, far, before)


def test_an_honest_prover_is_believed(monkeypatch: pytest.MonkeyPatch) -> None:
    assert not refused(monkeypatch, [3, 3, 4, 4], [LOW, 3, 3, 4])


@pytest.mark.parametrize("greatest", [True, False])
def test_cells_beyond_their_type_have_no_other_extreme(
    monkeypatch: pytest.MonkeyPatch, greatest: bool
) -> None:
    """What stands for no value is the end of the type: cells beyond it would never be taken."""
    sign, end = (1, -128) if greatest else (-1, 127)
    cells = np.array([5, 6, 7])
    price = Column.of("price", ColumnType.integer(8), (cells,), None)
    parent = committed(Table(3, (price,)), "in")
    far = Column.of(
        "far", ColumnType.integer(8), (np.maximum.accumulate(cells) if greatest else cells * 0 + 5,), None
    )
    claim = claims.running_max if greatest else claims.running_min
    case = Case(claim("price", into="far"), committed(Table(3, (price, far)), "out", [parent]))
    assert case.holds()
    output = case.subjects[case.statement.outputs[0]]
    monkeypatch.setattr(cummax, "so_far", lambda column, greatest: np.full(3, end))
    monkeypatch.setattr(cummax, "_before", lambda column, greatest: np.full(3, end))
    held = [(output, "far", "value", row, end) for row in range(3)]

    def said_of(beyond: int) -> list[str]:
        """What is refused where all values are so far beyond the end of their type."""
        values = [
            (table, "price", "value", row, end - sign * beyond)
            for table in (parent, output)
            for row in range(3)
        ]
        return forged(case, *values, *held)

    assert not said_of(0)
    assert said_of(1)
    assert said_of(72)
