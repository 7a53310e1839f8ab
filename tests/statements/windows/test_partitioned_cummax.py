"""The greatest and least values so far of the rows with the same key."""

from __future__ import annotations

from typing import Any

import pandas as pd
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.legacy import claims
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.proving.bound_table import BoundTable

from ..forging import forged
from ..frames import Case, committed

PRICES = pd.DataFrame({"shop": ["a", "b", "a", "a", "c", "b", "a"], "price": [5, 7, 1, 9, -4, 8, 2]})
PARENT = committed(PRICES, "in")
OF_A = (0, 2, 3, 6)
"""Rows of shop `a`."""


def peaks(which: str = "max") -> Case:
    column = PRICES.groupby("shop").price.transform(f"cum{which}")
    claim = getattr(claims, f"running_{which}")("price", within="shop", into="peak")
    return Case(claim, committed(PRICES.assign(peak=column), "out", [PARENT]))


def tables_of(case: Case) -> tuple[BoundTable, BoundTable, BoundTable]:
    """The output, the keys, and what stands before each row."""
    output, keys, before = (*case.statement.outputs, *case.statement.witnesses)
    return case.subjects[output], case.subjects[keys], case.subjects[before]


@pytest.mark.usefixtures("wide_limbs")
@pytest.mark.parametrize(("which", "said"), [("max", "greatest"), ("min", "least")])
def test_extremes_so_far(which: str, said: str) -> None:
    case = peaks(which)
    assert case.sentence == (
        f"`out` has the rows of `in` in the same order, with peak = the {said} price up to this row, among rows of the "
        "same shop; null where a key is."
    )
    assert max(case.sizes) <= 1024
    assert case.holds()


@pytest.mark.parametrize("which", ["max", "min"])
def test_numbers_beyond_63_bits_keep_their_order(which: str) -> None:
    prices = PRICES.assign(price=pd.Series([2**63 + 9, 7, 1, 2**64 - 1, 0, 2**63, 2], dtype="uint64"))
    made = prices.assign(peak=prices.groupby("shop").price.transform(f"cum{which}"))
    claim = getattr(claims, f"running_{which}")("price", within="shop", into="peak")
    assert Case(claim, committed(made, "out", [committed(prices, "in")])).holds()


@pytest.mark.parametrize("row", range(7))
@pytest.mark.parametrize("value", [0, 77])
def test_another_value_is_refused(row: int, value: int) -> None:
    case = peaks()
    output, _, before = tables_of(case)
    assert forged(case, (output, "peak", "value", row, value))
    # What stands before the next row of the key, row 2, may be another one as well.
    assert forged(case, (output, "peak", "value", row, value), (before, "before", "value", 2, value))


def test_the_first_row_has_its_own_value() -> None:
    case = peaks()
    output, _, before = tables_of(case)
    # All rows of `a` would have 99.
    edits = [
        (table, column, "value", row, 99)
        for table, column in ((output, "peak"), (before, "before"))
        for row in OF_A
    ]
    assert forged(case, *edits)
    # The prover says that somebody names the first one, so that it need not have its own.
    (program,) = [at for at, each in enumerate(case.programs) if "named" in {aux.label for aux in each.aux}]
    assert case.cheated(lambda aux: aux["named"].__setitem__(OF_A[0], 1), program)


def test_a_value_below_all_of_its_type_is_not_raised() -> None:
    case = peaks()
    source = case.subjects[case.statement.inputs[0]]
    low = -(2**63)
    edits: list[Any] = [
        (source, "price", "value", 4, low - 5),
        (tables_of(case)[0], "price", "value", 4, low - 5),
    ]
    assert forged(case, *edits, (tables_of(case)[0], "peak", "value", 4, low))


def test_what_is_not_claimed() -> None:
    claim = claims.running_max("price", within="shop", into="peak")
    with pytest.raises(StatementFalse, match="1 value of column 'peak'"):
        claim.state(committed(PRICES.assign(peak=[5, 7, 5, 9, -4, 8, 2]), "out", [PARENT]))
    gaps = PRICES.assign(price=PRICES.price.where(PRICES.price != 1))
    with pytest.raises(StatementError, match="Column 'price' of `in` has nulls"):
        claim.state(committed(gaps.assign(peak=1), "out", [committed(gaps, "in")]))


@settings(max_examples=25, deadline=None)
@given(
    st.lists(st.tuples(st.sampled_from([None, 1, 2, 3]), st.integers(-9, 9)), min_size=1, max_size=9).filter(
        lambda rows: any(key is not None for key, _ in rows)
    )
)
def test_random_groups(rows: list[tuple[int | None, int]]) -> None:
    frame = pd.DataFrame(rows, columns=["k", "x"]).astype({"k": "Int64"})
    parent = committed(frame)
    for which in ("max", "min"):
        column = getattr(frame.groupby("k").x, f"cum{which}")().astype("Int64")
        claim = getattr(claims, f"running_{which}")("x", within="k", into="new")
        child = committed(frame.assign(new=column), "child", [parent], nullable=["new"])
        assert Case(claim, child).holds()
