"""Comparisons of columns with each other, and of arithmetic, agree with pandas and cannot be denied."""

from __future__ import annotations

import operator
from typing import Any

import numpy as np
import pandas as pd
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from zkp_nb.circuits.arguments import col
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.proving import claims

from ..frames import Case, committed, edited

LARGEST, LEAST = 2**63 - 1, -(2**63)
FLIGHTS = pd.DataFrame(
    {
        "planned": [500, 600, LARGEST, LEAST, 10, 10],
        "flown": pd.array([510, 600, LEAST, LARGEST, None, 9], "Int64"),
        "price": [1.5, 2.25, 3.0, 4.0, 0.5, 1.0],
        "fee": [1.4375, 2.25, 3.5, 1.0, 0.5, 0.0625],
        "ratio": [0.1, 1 / 3, -2.5, float("inf"), 1e300, 0.0],
        "share": [0.1, 0.3, 2.5, 0.0, 2e300, -1.0],
        "origin": ["JFK", "EWR", None, "LGA", "JFK", "EWR"],
        "seat": ["JFK", "LGA", None, "LGA", None, "EWR"],
        "left": pd.to_datetime(["2024-01-01", "2024-06-30", "2024-07-01", None, "2024-01-01", "2024-01-02"]),
        "landed": pd.to_datetime(["2024-01-02", "2024-06-30", "2024-06-01", None, None, "2024-01-01"]),
    }
)
RELATIONS = [
    "flown > planned",
    "flown >= planned",
    "planned < flown",
    "planned <= flown",
    "planned == flown",
    "price > fee",
    "price == fee",
    "ratio >= share",
    "ratio < share",
    "origin == seat",
    "landed >= left",
    "landed < left",
    "price - fee >= 0.0625",
    "seconds(landed - left) >= 0",
    "price * 2 < fee + 3",
    "price * fee > 2",
    "2 * price == 3",
    "price > fee and flown > planned",
    "not (landed >= left)",
    "price > 1 or origin == seat",
]


@pytest.mark.parametrize("text", RELATIONS)
def test_a_relation_is_what_pandas_selects(text: str) -> None:
    parent = committed(FLIGHTS)
    wanted = FLIGHTS.query(text.replace("seconds(landed - left) >= 0", "landed >= left"))
    case = Case(claims.filter(text), committed(wanted, "child", [parent]))
    assert case.holds()
    assert max(case.sizes) <= 1024
    assert text.removeprefix("not (").removesuffix(")") in case.sentence


@pytest.mark.parametrize("text", ["planned != flown", "origin != seat", "price != fee + 1"])
def test_nulls_satisfy_no_inequality(text: str) -> None:
    left, right = text.split(" != ")
    there = FLIGHTS[[left, right.split()[0]]].notna().all(axis=1)
    wanted = FLIGHTS[there & FLIGHTS.eval(text).fillna(False).astype(bool)]
    case = Case(claims.filter(text), committed(wanted, "child", [committed(FLIGHTS)]))
    assert case.holds()


def test_python_expressions() -> None:
    parent = committed(FLIGHTS)
    case = Case(
        claims.filter((col("price") - col("fee") > 0) & (col("origin") == col("seat"))),
        committed(FLIGHTS.iloc[[0, 3, 5]], "child", [parent]),
    )
    assert "price - fee > 0 and origin == seat" in case.sentence
    assert case.holds()


@pytest.mark.usefixtures("wide_limbs")
@pytest.mark.parametrize(
    ("declared", "text", "size"),
    [
        ({"widths": {"x": 32, "y": 32}}, "x > y", 768),
        ({}, "x > y", 896),
        ({}, "x == y", 640),
        ({}, "x + y > 3", 896),
    ],
)
def test_sizes(declared: dict[str, Any], text: str, size: int) -> None:
    frame = pd.DataFrame({"x": [0, 1, 2, 3], "y": [3, 1, 1, 2], "z": "a"})
    case = Case(claims.filter(text), committed(frame.query(text), "child", [committed(frame, **declared)]))
    assert case.sizes == [size]
    assert case.holds()


def test_columns_that_cancel_each_other() -> None:
    parent = committed(FLIGHTS[["flown"]])
    there = committed(FLIGHTS[["flown"]].dropna(), "child", [parent])
    assert Case(claims.filter("flown >= flown"), there).holds()
    with pytest.raises(StatementFalse):
        claims.filter("flown != flown").state(there)


SIGNS = {
    "<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge, "==": operator.eq, "!=": operator.ne,
}  # fmt: skip


@settings(max_examples=60, deadline=None)
@given(
    st.lists(st.tuples(*[st.one_of(st.none(), st.integers(-3, 3))] * 3), min_size=1, max_size=7),
    st.sampled_from(["a", "a - b", "a + 2 * b", "a * b", "3"]),
    st.sampled_from(list(SIGNS)),
    st.sampled_from(["c", "b + c", "b * c - 1", "a"]),
)
def test_random_relations_agree_with_python(
    rows: list[tuple[int | None, ...]], left: str, sign: str, right: str
) -> None:
    def satisfies(row: tuple[int | None, ...]) -> bool:
        values = dict(zip("abc", row, strict=True))
        if any(values[name] is None for name in "abc" if name in left + right):
            return False
        return bool(SIGNS[sign](*(eval(side, {}, values) for side in (left, right))))  # noqa: S307

    keep = list(map(satisfies, rows))
    if not any(keep):
        return
    frame = pd.DataFrame(rows, columns=list("abc"), dtype="Int64")
    parent = committed(frame, widths=dict.fromkeys("abc", 16))
    case = Case(claims.filter(f"{left} {sign} {right}"), committed(frame[keep], "child", [parent]))
    assert case.holds()
    assert max(case.sizes) <= 1024


# -- cheating ---------------------------------------------------------------------------------------


@pytest.mark.parametrize("row", range(6))
@pytest.mark.parametrize("text", ["flown > planned", "price * fee > 2"])
def test_flipped_bits_are_refused(text: str, row: int) -> None:
    parent = committed(FLIGHTS)
    case = Case(claims.filter(text), committed(FLIGHTS.query(text), "child", [parent]))

    def cheat(aux: dict[str, list[int]]) -> None:
        aux["bit/0"][row] ^= 1

    assert case.cheated(cheat)


@pytest.mark.parametrize("text", ["origin == seat", "price == fee"])
@pytest.mark.parametrize("inverse", [0, 1])
def test_equality_cannot_be_denied(text: str, inverse: int) -> None:
    frame = FLIGHTS[["origin", "seat", "price", "fee"]]
    parent, equal = committed(frame), frame.query(text)
    child = committed(equal, "child", [parent])
    case = Case(claims.filter(text), child)
    fewer = committed(equal.iloc[1:], "child", [parent])
    case.records[child.dataset_id] = fewer.record
    case.tables[child.dataset_id] = fewer.table

    def cheat(aux: dict[str, list[int]]) -> None:
        (label,) = (each for each in aux if each.startswith("inverse"))
        aux[label][equal.index[0]] = inverse

    assert case.cheated(cheat)


def test_texts_of_the_same_head_and_other_tails_are_not_equal() -> None:
    frame = FLIGHTS[["origin", "seat"]]
    parent = committed(frame)
    case = Case(claims.filter("origin == seat"), committed(frame.iloc[[0, 3, 5]], "child", [parent]))
    other = edited(parent, "seat", "tail", 0, np.arange(32, dtype=np.uint8) % 23)
    found = case.violations(case.witness(), {parent.dataset_id: other})
    assert [each for each in found if each.startswith("constraint")]


def test_selected_nulls_are_refused() -> None:
    frame = FLIGHTS[["planned", "flown"]]
    parent = committed(frame)
    child = committed(frame.query("planned > flown"), "child", [parent])
    case = Case(claims.filter("planned > flown"), child)
    more = committed(frame.iloc[[2, 4, 5]], "child", [parent])
    case.records[child.dataset_id] = more.record
    case.tables[child.dataset_id] = more.table

    def cheat(aux: dict[str, list[int]]) -> None:
        aux["bit/0"][4] = 1

    assert case.cheated(cheat)


# -- what cannot be asked ---------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("text", "words"),
    [
        ("origin < seat", "too wide to compare"),
        ("origin == planned", "Cells of different types cannot be compared"),
        ("price > landed", "Cells of different types cannot be compared"),
        ("landed - left > 1", "'1' cannot be compared with 'landed - left'"),
        ("seconds(landed) > 1", "mixes times, durations and numbers"),
        ("landed + left > 1", "mixes times, durations and numbers"),
        ("3 > 2", "names no column"),
        ("price > cost", "has no column 'cost'"),
        ("planned - flown - 1 > 0", "exceeds 64 bits"),
        ("planned * flown * planned * flown > 0", "too large for a proof"),
    ],
)
def test_relations_that_cannot_be_asked(text: str, words: str) -> None:
    with pytest.raises(StatementError) as caught:
        claims.filter(text).state(committed(FLIGHTS.head(1), "child", [committed(FLIGHTS)]))
    assert words in f"{caught.value.what} {caught.value.why}"


def test_floats_are_rounded_before_they_are_compared_with_whole_numbers() -> None:
    people = committed(pd.DataFrame({"age": [20, 31], "x": [1 / 3, 2 / 7]}))
    with pytest.raises(StatementError, match="Commit it rounded"):
        claims.share("age > x").state(people)


def test_long_products_are_refused_at_once() -> None:
    parent = committed(FLIGHTS.assign(x=1), widths={"x": 8})
    with pytest.raises(StatementError):
        claims.filter("*".join(["x"] * 400) + " > 0").state(committed(FLIGHTS.assign(x=1), "child", [parent]))


def test_sums_of_wide_columns_are_compared_where_the_data_are_smaller() -> None:
    frame = pd.DataFrame({"x": [1, 2**62, -5], "y": [1, 2**60, 2**61]})
    case = Case(claims.filter("x + y + 1 > 3"), committed(frame.iloc[1:], "child", [committed(frame)]))
    assert case.holds()
