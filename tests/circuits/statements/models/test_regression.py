"""Linear regressions from exact sums."""

from __future__ import annotations

from contextlib import suppress
from typing import Any

import numpy as np
import pandas as pd
import pytest

from zkp_nb.circuits.models.regression import Regression
from zkp_nb.circuits.statement import parse
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.proving import claims
from zkp_nb.proving.bound_table import BoundTable

from ..forging import claimed
from ..frames import Case, committed, edited

FRAME = pd.DataFrame(
    {
        "income": [1000, 1200.5, 900, 2000, None, 1700, 1500],
        "age": [20, 30, None, 50, 60, 41, 39],
        "hours": [38.5, 40, 20, None, 40, 35, 40],
        "member": [True, False, True, True, False, False, True],
        "twice": [2.5, 3.5, 1, 5.5, 6.5, 4.6, 4.4],
        "one": [1] * 7,
        "state": list("abcdefg"),
    }
)


def regression(on: list[str], frame: pd.DataFrame = FRAME, target: str = "income") -> Case:
    return Case(claims.regression(target, on), committed(frame, "t"))


def test_a_line() -> None:
    frame = pd.DataFrame({"x": [1, 2, 3, 4], "y": [1.5, 3.5, 5.5, 8.5]})
    case = regression(["x"], frame, "y")
    assert case.sentence == (
        "The least squares regression of y in `t` has the coefficients -1 (standard error about 0.474342) for the "
        "constant and 2.3 (standard error about 0.173205) for x, and an R2 of about 0.988785 (4 rows)."
    )
    assert case.sizes == [480]
    assert case.holds()


@pytest.mark.parametrize("on", [["age"], ["age", "member"], ["hours", "age"]])
def test_rows_with_gaps_are_left_out(on: list[str]) -> None:
    case = regression(on)
    assert isinstance(case.statement, Regression)
    rows = FRAME[["income", *on]].dropna().astype(float)
    assert case.statement.count == len(rows)
    x, y = np.column_stack([np.ones(len(rows)), rows[on]]), rows.income.to_numpy()
    wanted, (rest,), *_ = np.linalg.lstsq(x, y)
    errors = np.diag(np.linalg.inv(x.T @ x)) * rest / (len(rows) - len(on) - 1)
    found = case.statement.solution
    assert [*map(float, found.coefficients)] == pytest.approx(wanted)
    assert [*map(float, found.variances)] == pytest.approx(errors)
    assert float(found.explained) == pytest.approx(1 - rest / ((y - y.mean()) ** 2).sum())
    assert case.sizes == [672]
    assert case.holds()


def test_forty_columns_take_one_proof() -> None:
    draw = np.random.default_rng(3)
    frame = pd.DataFrame({f"x{at}": draw.integers(-(2**40), 2**40, 60) for at in range(41)})
    case = regression([f"x{at}" for at in range(40)], frame, "x40")
    assert case.sizes == [480]
    assert case.holds()
    assert "for x18 and 21 more, and an R2" in case.sentence


def test_other_sums_are_refused() -> None:
    """By a proof, or before one is looked at where no numbers have them."""
    case = regression(["member", "age"])
    by_proof = 0
    for field in ("sums", "products"):
        honest = getattr(case.statement, field)
        for at, total in enumerate(honest):
            whole, point, rest = total.partition(".")
            false = (*honest[:at], f"{int(whole) + 1}{point}{rest}", *honest[at + 1 :])
            with suppress(StatementError):
                assert claimed(case, **{field: false})
                by_proof += 1
    assert by_proof > 4


def test_rows_left_out_by_choice_are_refused() -> None:
    case = regression(["age"])
    found: list[list[str]] = []
    for row, value in ((0, 0), (2, 1)):

        def changed(aux: dict[str, Any], row: int = row, value: int = value) -> None:
            aux["complete"][row] = value

        found.append(case.cheated(changed))
    assert all(any(each.startswith("constraint") for each in refused) for refused in found)
    # Nor does it help to say what is true of the other rows.
    fewer = regression(["age"], FRAME.drop(index=0))
    assert claimed(case, **{name: getattr(fewer.statement, name) for name in ("count", "sums", "products")})


@pytest.mark.parametrize("there", [False, True])
def test_companions_that_cancel_each_other(there: bool) -> None:
    """1 and -1 add up to no null, and a row is complete only where both are 0."""
    subject = committed(FRAME)
    case = Case(claims.regression("income", ["age", "hours"]), subject)
    tables = dict(case.tables)
    for name, value in (("age", 1), ("hours", -1)):
        held = BoundTable(subject.dataset_id, subject.record, tables[subject.dataset_id])
        tables[subject.dataset_id] = edited(held, name, "null", 0, value)
    ((complete, *others),) = case.witness()
    complete[0] = there
    assert [each for each in case.violations([[complete, *others]], tables) if each.startswith("constraint")]


def test_what_has_no_regression() -> None:
    subject = committed(FRAME)
    for on, said in (
        (["one"], "'one' is constant or follows"),
        (["age", "twice"], "has no sum|follows from those before"),
        (["state"], "has no sum"),
        (["income"], "a column is named twice"),
    ):
        with pytest.raises(StatementError, match=said):
            claims.regression("income", on).state(subject)
    with pytest.raises(StatementError, match="nothing to explain"):
        claims.regression("one", "member").state(subject)
    with pytest.raises(
        StatementFalse, match="In 4 rows of `table` all of 'age', 'hours', 'member' and 'income'"
    ):
        claims.regression("income", ["age", "hours", "member"]).state(subject)


def test_equations_that_take_long_to_solve_are_refused() -> None:
    """A receipt may hold many of them."""
    draw = np.random.default_rng(3)
    frame = pd.DataFrame({f"x{at}": draw.integers(-(2**62), 2**62, 60) for at in range(41)})
    with pytest.raises(StatementError, match="too large for a regression on 40 columns"):
        claims.regression("x40", [f"x{at}" for at in range(40)]).state(committed(frame))
    assert regression([f"x{at}" for at in range(20)], frame, "x40").sizes == [480]


def test_sums_that_no_numbers_have() -> None:
    subject = committed(FRAME)
    document = claims.regression("income", ["member", "age"]).state(subject).document()
    for field, at, value in (
        ("products", 0, "-1"),
        ("products", 5, "0.00"),
        ("sums", 0, "9999"),
        ("products", 2, "9.0"),
    ):
        results = document["results"]
        totals = [*results[field]]
        totals[at] = value
        with pytest.raises(StatementError, match="No numbers have"):
            parse(document | {"results": {**results, field: totals}}).programs(
                {subject.dataset_id: subject.record}
            )


def test_a_regression_has_all_of_its_sums() -> None:
    document = regression(["age"]).statement.document()
    document["results"]["products"].pop()
    with pytest.raises(StatementError, match="one sum for each column"):
        parse(document)
