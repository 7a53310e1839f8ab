"""Columns that say whether a predicate holds."""

from __future__ import annotations

import pandas as pd
import pytest

from tests.legacy import claims
from zkp_nb.circuits.arguments import col
from zkp_nb.errors import StatementError, StatementFalse

from ..frames import Case, committed, edited

TRIPS = pd.DataFrame(
    {
        "planned": [5, 6, 7, 8, 9],
        "landed": pd.array([6, 6, None, 9, 1], "Int64"),
        "state": ["CA", "NY", "CA", None, "NY"],
    }
)
TESTS = {
    "landed > planned": [True, False, False, True, False],
    "landed == planned": [False, True, False, False, False],
    "landed is null or planned >= 8": [False, False, True, True, True],
    "planned > 5 and state == 'CA'": [False, False, True, False, False],
    "planned >= 0": [True] * 5,
}


@pytest.mark.parametrize("text", TESTS)
@pytest.mark.parametrize("kind", ["bool", "int64"])
def test_flags_say_what_holds(text: str, kind: str) -> None:
    parent = committed(TRIPS)
    child = committed(TRIPS.assign(flag=pd.Series(TESTS[text], dtype=kind)), "flagged", [parent])
    case = Case(claims.flag("flag", text), child)
    assert case.sentence == (
        f"`flagged` has the rows of `table` in the same order, with flag = whether {text}."
    )
    assert case.holds()
    assert max(case.sizes) <= 1024
    for row in range(5):
        other = edited(child, "flag", "value", row, int(not TESTS[text][row]))
        assert case.violations(case.witness(), {child.dataset_id: other})


def test_flags_may_be_null_where_a_column_is() -> None:
    parent = committed(TRIPS)
    child = committed(TRIPS.assign(late=TRIPS.landed > TRIPS.planned), "flagged", [parent])
    case = Case(claims.flag("late", col("landed") > col("planned")), child)
    assert case.sentence.endswith("late = whether landed > planned, null where one of these is.")
    assert case.holds()
    for part, row in (("null", 2), ("null", 0), ("value", 2)):
        other = edited(child, "late", part, row, int(part == "value" or row == 0))
        assert case.violations(case.witness(), {child.dataset_id: other})


@pytest.mark.parametrize("text", ["x > 300", "x > 300 or y > 3", "x in [300, 400] or y > 3"])
def test_flags_are_null_where_types_decide(text: str) -> None:
    frame = pd.DataFrame({"x": [None, 1, 2, 3], "y": [5, 1, None, 3]}, dtype="Int64")
    parent = committed(frame, widths={"x": 8})
    named = [name for name in "xy" if name in text]
    honest = frame.assign(flag=pd.array([False] * 4, "boolean")).copy()
    honest.loc[frame[named].isna().any(axis=1), "flag"] = None
    assert Case(claims.flag("flag", text), committed(honest, "child", [parent])).holds()
    lie = honest.assign(flag=pd.array([True, False, None, False], "boolean"))
    with pytest.raises(StatementFalse):
        claims.flag("flag", text).state(committed(lie, "child", [parent]))


def test_other_flags_are_false() -> None:
    parent = committed(TRIPS)
    child = committed(TRIPS.assign(late=[True, False, True, True, False]), "flagged", [parent])
    with pytest.raises(StatementFalse, match="1 value of column 'late'"):
        claims.flag("late", "landed > planned").state(child)
    with pytest.raises(StatementError, match="text, and not true or false"):
        claims.flag("state", "landed > planned").state(child)
    moved = TRIPS.assign(late=TESTS["landed > planned"], planned=[4, 6, 7, 8, 9])
    with pytest.raises(StatementFalse, match="column 'planned'"):
        claims.flag("late", "landed > planned").state(committed(moved, "moved", [parent]))


def test_a_predicate_too_large_for_one_proof_has_its_bits_committed() -> None:
    parent = committed(TRIPS)
    text = (
        "landed > planned or planned * planned > 60 and landed != 3 or state == 'NY' and planned < landed + 1"
    )
    there = TRIPS.landed.notna()
    flags = (TRIPS.landed > TRIPS.planned).fillna(False) | (TRIPS.planned**2 > 60) & there
    flags |= (TRIPS.state == "NY") & (TRIPS.planned < TRIPS.landed + 1).fillna(False)
    case = Case(
        claims.flag("flag", text), committed(TRIPS.assign(flag=flags.astype(bool)), "flagged", [parent])
    )
    assert len(case.statement.witnesses) == 1
    assert max(case.sizes) <= 1024
    assert case.holds()
