"""One column divided by another, rounded."""

from __future__ import annotations

from decimal import Decimal

import pandas as pd
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.legacy import claims
from zkp_nb.circuits.statement import parse
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.proving.bound_table import BoundTable

from ..forging import claimed, forged
from ..frames import Case, committed
from ..model import R

TRIPS = pd.DataFrame({"km": [100, 250, -7, 0, 33], "hours": [3, 7, 2, 5, 8], "name": list("abcde")})


def case_of(frame: pd.DataFrame, into: pd.Series[float], digits: int = 1, **words: object) -> Case:
    parent = committed(frame, "in")
    child = committed(frame.assign(speed=into), "out", [parent])
    return Case(claims.quotient("km", "hours", into="speed", digits=digits, **words), child)


def ends(case: Case) -> tuple[BoundTable, BoundTable]:
    """The table that is divided, and the one with the quotients."""
    (source,), (output,) = case.statement.inputs, case.statement.outputs
    return case.subjects[source], case.subjects[output]


def speeds(digits: int = 1) -> Case:
    return case_of(TRIPS, (TRIPS.km / TRIPS.hours).round(digits), digits)


@pytest.mark.usefixtures("wide_limbs")
def test_quotients() -> None:
    case = speeds()
    assert case.holds()
    assert case.sizes == [960]
    assert case.sentence == (
        "`out` has the rows of `in` in the same order, with speed = km / hours rounded to the nearest multiple of 0.1 "
        "(ties either way)."
    )
    assert speeds(0).holds()
    doubled = case_of(TRIPS, (TRIPS.km / TRIPS.hours * 2.5).round(2), 2, multiply=Decimal("2.5"))
    assert doubled.holds()
    assert "speed = km / hours * 2.5 rounded" in doubled.sentence


def test_large_numbers_take_what_their_types_allow() -> None:
    frame = pd.DataFrame({"km": [2**61, 5, 7], "hours": [2**40, 2, 3]})
    case = case_of(frame, pd.Series([2**21, 2.5, 2.3]))
    assert case.holds()
    assert max(case.sizes) <= 1024
    assert len(case.sizes) == 3


def test_nulls_give_nulls() -> None:
    frame = TRIPS.assign(
        km=TRIPS.km.astype("Int64").mask(TRIPS.name == "b"), hours=TRIPS.hours.astype("Int64")
    )
    frame.loc[3, "hours"] = None
    case = case_of(frame, (frame.km / frame.hours).astype("float64").round(1))
    assert case.holds()
    _, output = ends(case)
    assert forged(case, (output, "speed", "null", 1, False))
    assert forged(case, (output, "speed", "null", 0, True))
    assert forged(case, (output, "speed", "value", 1, 7))


@settings(max_examples=60, deadline=None)
@given(
    st.lists(st.tuples(st.integers(-9999, 9999), st.integers(1, 999)), min_size=1, max_size=8),
    st.integers(0, 3),
)
def test_as_pandas_rounds(pairs: list[tuple[int, int]], digits: int) -> None:
    frame = pd.DataFrame(pairs, columns=["km", "hours"])
    assert case_of(frame, (frame.km / frame.hours).round(digits), digits).holds()


def test_other_quotients_are_refused() -> None:
    case = speeds()
    _, output = ends(case)
    cells = output.table.column("speed").data[0]
    for row in range(5):
        for by in (1, -1, 10):
            assert forged(case, (output, "speed", "value", row, int(cells[row]) + by)), (row, by)
    # A quotient modulo r that is no small number.
    assert forged(case, (output, "speed", "value", 1, 2500 * pow(7, -1, R) % R))
    assert claimed(case, digits=2)
    assert claimed(case, multiply=2)
    assert claimed(case, left="hours", right="km")


@pytest.mark.parametrize("far", [1, 2**33])
def test_a_divisor_of_zero_has_no_quotient(far: int) -> None:
    """Nothing divided by nothing would be anything. With a large divisor it is another proof."""
    trips = TRIPS.assign(hours=[far, *TRIPS.hours[1:]])
    case = case_of(trips, (trips.km / trips.hours).round(1))
    assert case.statement.document()["parameters"]["narrow"] == (far == 1)
    for row, hours in ((3, 0), (3, -5), (0, -3)):
        assert forged(case, *((table, "hours", "value", row, hours) for table in ends(case)))
    assert not forged(case, *((table, "hours", "value", 3, 6) for table in ends(case)))


def test_nulls_and_long_constants() -> None:
    frame = pd.DataFrame({"km": [1.123456, None, 3.5], "hours": [30_000, 2, None]})
    case = case_of(frame, (frame.km / frame.hours).round(1))
    assert case.holds()
    assert max(case.sizes) <= 1024
    nothing = pd.DataFrame({"km": [0, 0], "hours": [2, 3]})
    with pytest.raises(StatementError, match=r"too large"):
        case_of(nothing, pd.Series([0.0, 0.0]), 2, multiply=10**60)
    assert case_of(nothing, pd.Series([0.0, 0.0]), 2, multiply=10**17).holds()


def test_a_factor_is_a_number() -> None:
    document = speeds().statement.document()
    for other in ("x. `out` is fine", None, [1], {"a": 1}):
        document["parameters"]["multiply"] = other
        with pytest.raises(StatementError):
            parse(document)


def test_what_cannot_be_said() -> None:
    parent = committed(TRIPS.assign(hours=[3, 7, 0, 5, 8]), "in")
    child = committed(TRIPS.assign(hours=[3, 7, 0, 5, 8], speed=[33.3, 35.7, 1.0, 0.0, 4.1]), "out", [parent])
    with pytest.raises(StatementError, match="divisors that are not above 0"):
        claims.quotient("km", "hours", into="speed", digits=1).state(child)
    with pytest.raises(StatementError, match="is text, and cannot be scaled, divided"):
        claims.quotient("name", "hours", into="speed", digits=1).state(child)
    with pytest.raises(StatementError, match="integer from 0"):
        claims.quotient("km", "hours", into="speed", digits=-1).state(child)
    with pytest.raises(StatementError, match="more digits"):
        claims.quotient("km", "hours", into="speed", digits=0).state(child)
    parent = committed(TRIPS, "in")
    wrong = committed(TRIPS.assign(speed=[33.3, 35.7, -2.5, 0.0, 4.1]), "out", [parent])
    with pytest.raises(StatementFalse, match="1 value of column 'speed'"):
        claims.quotient("km", "hours", into="speed", digits=1).state(wrong)
    fewer = committed(TRIPS.assign(speed=[33.3, 35.7, -3.5, 0.0, 4.1])[1:], "out", [parent])
    with pytest.raises(StatementError, match="has 4 rows and `in` has 5 rows"):
        claims.quotient("km", "hours", into="speed", digits=1).state(fewer)
