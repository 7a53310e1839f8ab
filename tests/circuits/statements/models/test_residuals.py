"""How far predictions of a number are off."""

from __future__ import annotations

from typing import Any

import numpy as np
import pandas as pd
import pytest

from zkp_nb.circuits.models.residuals import PredictionErrors
from zkp_nb.circuits.statement import parse
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.proving import claims

from ..forging import claimed, forged
from ..frames import Case, committed

FRAME = pd.DataFrame(
    {
        "price": [10.5, 20, 30, None, 7],
        "guess": [11, 19.25, 33.125, 5, None],
        "sold": [True, False, True, True, False],
        "chance": [0.9, 0.25, 0.5, 1, 0],
        "two": [2] * 5,
        "state": list("abcde"),
    }
)


def errors(*names: str, absolute: bool = True) -> Case:
    return Case(claims.prediction_errors(*names, absolute=absolute), committed(FRAME, "t"))


def test_errors_over_the_rows_that_have_both() -> None:
    case = errors("price", "guess")
    assert case.sentence == (
        "As a prediction of price in `t`, guess has a mean error of about 0.958333, a root mean squared error of "
        "about 1.87778, a mean absolute error of about 1.45833 and an R2 of about 0.944374 "
        "(3 rows; errors are guess less price)."
    )
    assert case.holds()
    without = errors("price", "guess", absolute=False)
    assert "absolute" not in without.sentence
    assert without.sizes == [640]
    assert without.holds()


def test_measures_are_those_of_scikit_learn() -> None:
    metrics = pytest.importorskip("sklearn.metrics")
    draw = np.random.default_rng(7)
    y = draw.integers(-(2**62), 2**62, 300)
    frame = pd.DataFrame({"y": y, "p": y + draw.integers(-(2**61), 2**61, 300)})
    case = Case(claims.prediction_errors("y", "p", absolute=True), committed(frame))
    assert isinstance(case.statement, PredictionErrors)
    found = {
        "squared error of": metrics.root_mean_squared_error(frame.y.astype(float), frame.p.astype(float)),
        "absolute error of": metrics.mean_absolute_error(frame.y.astype(float), frame.p.astype(float)),
        "R2 of": metrics.r2_score(frame.y, frame.p),
    }
    for name, wanted in found.items():
        shown = case.sentence.partition(f"{name} about ")[2].partition(" ")[0].strip(",")
        assert float(shown.replace(",", "")) == pytest.approx(wanted, rel=1e-5)
    assert case.holds()


def test_chances_of_a_flag() -> None:
    case = errors("sold", "chance")
    assert "a root mean squared error of about 0.253969" in case.sentence
    assert case.holds()


def test_a_constant_has_no_r2() -> None:
    case = errors("two", "chance", absolute=False)
    assert "and no R2, as `two` is constant (5 rows" in case.sentence
    assert case.holds()


@pytest.mark.parametrize("total", ["4.374", "4.376", "-4.375", "2.875"])
def test_another_absolute_error_is_refused(total: str) -> None:
    assert claimed(errors("price", "guess"), absolute=total)


def test_another_sum_is_refused() -> None:
    case = errors("price", "guess", absolute=False)
    (pair,) = case.statement.pairs  # type: ignore[attr-defined]
    assert claimed(case, pairs=(pair.model_copy(update={"sum_xy": f"{float(pair.sum_xy) + 1:.4f}"}),))


def test_no_error_is_less_than_nothing() -> None:
    """Signs of the prover's own choice could make an absolute error as small as the mean error."""
    case = errors("price", "guess")
    assert isinstance(case.statement, PredictionErrors)
    part = next(at for at, each in enumerate(case.programs) if any(aux.label == "below" for aux in each.aux))

    def flipped(aux: dict[str, Any]) -> None:
        aux["below"][0] = 1 - aux["below"][0]

    assert case.cheated(flipped, part)
    # Where the sum is that of these numbers, 4.375 less twice 0.5, the range alone refuses them.
    case.statement = case.statement.model_copy(update={"absolute": "3.375"})
    assert case.cheated(flipped, part) == [f"sum {len(case.programs[part].sums) - 1}"]


def test_cells_behind_nulls_and_signs_that_are_no_bits() -> None:
    subject = committed(FRAME)
    case = Case(claims.prediction_errors("price", "guess", absolute=True), subject)
    assert forged(case, (subject, "price", "value", 3, 100))
    assert forged(case, (subject, "guess", "null", 4, 2))


def test_what_has_no_errors() -> None:
    subject = committed(FRAME)
    with pytest.raises(StatementError, match="has no sum"):
        claims.prediction_errors("price", "state").state(subject)
    with pytest.raises(StatementError, match="not exact decimals") as caught:
        claims.prediction_errors("x", "y").state(committed(pd.DataFrame({"x": [1, 2], "y": [1 / 3, 2 / 3]})))
    assert "scales" in caught.value.todo
    with pytest.raises(StatementFalse, match="In 0 rows"):
        claims.prediction_errors("a", "b").state(committed(pd.DataFrame({"a": [1, None], "b": [None, 2]})))
    far = pd.DataFrame({"a": [-(2**63), 1], "b": [2**63 - 1, 1], "c": [0.01, 0.02]})
    assert Case(claims.prediction_errors("a", "b", absolute=True), committed(far)).holds()
    with pytest.raises(StatementError, match="too far from"):
        claims.prediction_errors("a", "c", absolute=True).state(committed(far))


def test_errors_are_those_of_two_columns() -> None:
    subject = committed(FRAME)
    document = claims.correlation("price", "guess", "chance").state(subject).document()
    document["kind"] = "prediction-errors"
    document["results"]["absolute"] = None
    with pytest.raises(StatementError):
        parse(document)
