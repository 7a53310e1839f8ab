"""Columns that have one value or another, as predicates choose."""

from __future__ import annotations

from typing import Any

import numpy as np
import pandas as pd
import pytest

from tests.legacy import claims
from zkp_nb.circuits.arguments import col
from zkp_nb.circuits.expressions.formula import Constant, Or
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.legacy.columns.case_when import Choice
from zkp_nb.proving.claim import Claim

from ..frames import Case, committed, edited

SHIFTS = pd.DataFrame(
    {
        "hours": [30, 45, 60, 41, 40],
        "wage": [10.5, 20.0, 15.25, 11.0, 12.0],
        "bonus": pd.array([5, None, 7, None, 9], "Int64"),
        "city": ["Rome", "Oslo", None, "Rome", "Oslo"],
        "home": ["Bonn", "Oslo", "Rome", None, "Kiel"],
        "when": pd.to_datetime(["2024-01-05", "2024-02-05", "2024-01-07", "2024-03-01", "2024-03-09"]),
    }
)
LONG = SHIFTS.hours > 40
NOTHING = SHIFTS.bonus.isna()

CHOICES: dict[str, tuple[Claim, Any, str]] = {
    "columns": (
        claims.choose("pay", ("hours > 40", col("wage")), otherwise=col("hours")),
        np.where(LONG, SHIFTS.wage, SHIFTS.hours),
        "wage where hours > 40, else hours",
    ),
    "arithmetic": (
        claims.choose("pay", ("hours > 40", col("hours") * 2 - 40), otherwise=0),
        np.where(LONG, SHIFTS.hours * 2 - 40, 0),
        "hours * 2 - 40 where hours > 40, else 0",
    ),
    "nulls": (
        claims.choose("pay", ("hours > 40", col("hours"))),
        SHIFTS.hours.where(LONG).astype("Int64"),
        "hours where hours > 40, else null",
    ),
    "nullable columns": (
        claims.choose("pay", ("bonus is null", col("hours")), otherwise=col("bonus")),
        SHIFTS.bonus.fillna(SHIFTS.hours),
        "hours where bonus is null, else bonus",
    ),
    "null columns": (
        claims.choose("pay", ("hours > 40", col("bonus")), otherwise=-1),
        SHIFTS.bonus.where(LONG, -1),
        "bonus where hours > 40, else -1",
    ),
    "texts": (
        claims.choose("pay", ("hours > 40", col("city")), ("city == 'Oslo'", "far"), otherwise=col("home")),
        np.select([LONG, SHIFTS.city == "Oslo"], [SHIFTS.city, "far"], SHIFTS.home),
        "city where hours > 40, else 'far' where city == 'Oslo', else home",
    ),
    "one constant": (claims.choose("pay", otherwise="none"), "none", "'none'"),
    "times": (
        claims.choose("pay", ("hours > 40", "2024-01-01"), otherwise=col("when")),
        SHIFTS.when.mask(LONG, pd.Timestamp("2024-01-01")),
        "'2024-01-01T00:00:00' where hours > 40, else when",
    ),
}


@pytest.mark.parametrize("name", CHOICES)
def test_the_first_case_that_holds_gives_the_value(name: str) -> None:
    claim, values, said = CHOICES[name]
    parent = committed(SHIFTS)
    child = committed(SHIFTS.assign(pay=values), "paid", [parent])
    case = Case(claim, child)
    assert case.sentence == f"`paid` has the rows of `table` in the same order, with pay = {said}."
    assert case.holds()
    assert max(case.sizes) <= 1024
    column = child.table.column("pay")
    for part in column.parts:
        for row in range(len(SHIFTS)):
            old = int(part.cells[row]) if part.cells.ndim == 1 else int.from_bytes(part.cells[row], "little")
            other = edited(child, "pay", part.label, row, 1 - old if part.label == "null" else old + 1)
            assert case.violations(case.witness(), {child.dataset_id: other}), (part.label, row)


def test_a_column_is_changed_in_place() -> None:
    parent = committed(SHIFTS)
    child = committed(SHIFTS.assign(hours=SHIFTS.hours.mask(LONG, 40)), "capped", [parent])
    case = Case(claims.choose("hours", ("hours > 40", 40), otherwise=col("hours")), child)
    assert case.holds()
    moved = edited(child, "wage", "value", 0, 7)
    assert case.violations(case.witness(), {child.dataset_id: moved})


def test_a_prover_cannot_take_another_case() -> None:
    parent = committed(SHIFTS)
    lie = np.where(LONG, SHIFTS.wage, SHIFTS.hours)
    lie[2] = SHIFTS.hours[2]
    honest = committed(SHIFTS.assign(pay=np.where(LONG, SHIFTS.wage, SHIFTS.hours)), "paid", [parent])
    case = Case(claims.choose("pay", ("hours > 40", col("wage")), otherwise=col("hours")), honest)

    def other_bit(aux: dict[str, list[int]]) -> None:
        aux["bit/0"][2] ^= 1

    case.tables[honest.dataset_id] = committed(SHIFTS.assign(pay=lie), "paid", [parent]).table
    assert case.cheated(lambda aux: None)
    assert case.cheated(other_bit)


def test_other_values_are_false() -> None:
    parent = committed(SHIFTS)
    wrong = committed(SHIFTS.assign(pay=[30, 20, 15.25, 11, 41]), "paid", [parent])
    with pytest.raises(StatementFalse, match="1 value of column 'pay' of `paid` does not follow"):
        claims.choose("pay", ("hours > 40", col("wage")), otherwise=col("hours")).state(wrong)


def test_many_cases_have_their_bits_committed() -> None:
    parent = committed(SHIFTS)
    tests = ["hours > 50", "wage > 15 and bonus is null", "bonus > 6", "hours * wage > 400", "wage < 11"]
    masks = [
        SHIFTS.hours > 50,
        (SHIFTS.wage > 15) & NOTHING,
        SHIFTS.bonus.fillna(0) > 6,
        SHIFTS.hours * SHIFTS.wage > 400,
        SHIFTS.wage < 11,
    ]
    tier = np.select(masks, [1, 2, 3, 4, 5], 6)
    child = committed(SHIFTS.assign(tier=tier), "tiers", [parent])
    case = Case(claims.choose("tier", *((test, at) for at, test in enumerate(tests, 1)), otherwise=6), child)
    assert len(case.statement.witnesses) == 1
    assert max(case.sizes) <= 1024
    assert case.holds()


def test_what_cannot_stand_in_the_column_is_said() -> None:
    parent = committed(SHIFTS)
    child = committed(SHIFTS.assign(pay=SHIFTS.hours), "paid", [parent])
    for value, why in (
        ("much", "int64"),
        (None, "is not nullable"),
        (col("city"), "compared"),
        (2**70, "int64"),
    ):
        with pytest.raises(StatementError, match=why):
            claims.choose("pay", ("hours > 99", value), otherwise=col("hours")).state(child)
    with pytest.raises(StatementError, match="takes a pair"):
        claims.choose("pay", "hours > 99", otherwise=1)  # type: ignore[arg-type]


def test_a_constant_has_one_form() -> None:
    parent = committed(SHIFTS)
    child = committed(SHIFTS.assign(pay=1), "paid", [parent])
    case = Case(claims.choose("pay", ("hours > 99", 0), otherwise=1), child)
    assert isinstance(case.statement, Choice)
    other = case.statement.model_copy(update={"otherwise": Constant(op="constant", value="1")})
    with pytest.raises(StatementError, match="not written as one"):
        other.programs(case.records)


@pytest.mark.parametrize(("test", "value"), [("x > 300", "y"), ("x <= 300", "x"), ("x != 4 or y > 0", "x")])
def test_types_may_decide(test: str, value: str) -> None:
    frame = pd.DataFrame({"x": [1, 2, 3], "y": [5, 6, 7]})
    parent = committed(frame, widths={"x": 8, "y": 8})
    child = committed(frame.assign(v=frame.x), "chosen", [parent])
    other = col("x") if value == "y" else col("y")
    assert Case(claims.choose("v", (test, col(value)), otherwise=other), child).holds()


def test_a_verifier_looks_through_no_more_terms_than_a_prover_writes() -> None:
    """Each task resolves all predicates again, so that a short document could take hours."""
    parent = committed(SHIFTS)
    child = committed(SHIFTS.assign(pay=1), "paid", [parent])
    case = Case(claims.choose("pay", ("hours > 99", 0), otherwise=1), child)
    assert isinstance(case.statement, Choice)
    (chosen,) = case.statement.cases
    many = chosen.model_copy(update={"where": Or(op="or", terms=(chosen.where,) * 150)})
    with pytest.raises(StatementError, match="at most 200 terms"):
        case.statement.model_copy(update={"cases": (many, many)}).programs(case.records)
