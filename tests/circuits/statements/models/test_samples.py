"""Tests of hypotheses, and their p-values."""

from __future__ import annotations

from decimal import localcontext
from fractions import Fraction
from typing import Any

import numpy as np
import pandas as pd
import pytest

from zkp_nb.circuits.models.contingency import ChiSquared
from zkp_nb.circuits.models.pvalues import chi_squared_p_value, p_text, t_p_value
from zkp_nb.circuits.models.t_test import Sample, TTest
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.proving import claims

from ..forging import claimed, forged
from ..frames import Case, committed

FRAME = pd.DataFrame(
    {
        "income": [10.5, 20, 12.25, None, 30, 14, 25, 11],
        "sex": ["f", "m", "f", "f", "m", "f", "m", None],
        "adult": [True, False, True, True, False, True, True, False],
        "one": [1] * 8,
        "id": range(8),
    }
)
SEX: dict[str, Any] = {"known": {"sex": ["f", "m"]}}


def t_test() -> Case:
    return Case(claims.t_test("income", by="sex", **SEX), committed(FRAME, "t"))


def test_two_means_are_compared() -> None:
    case = t_test()
    assert case.sentence == (
        "By sex in `t`, the mean of income is 12.25 for f (3 values) and 25 for m (3 values), a difference of -12.75; "
        "Welch's t is about -4.16877 with about 2.48276 degrees of freedom, two-sided p about 0.0360167."
    )
    assert case.sizes == [672]
    assert case.holds()


def test_values_are_those_of_scipy() -> None:
    stats = pytest.importorskip("scipy.stats")
    draw = np.random.default_rng(11)
    frame = pd.DataFrame({"k": draw.integers(0, 2, 70), "x": draw.integers(-(2**62), 2**62, 70)})
    case = Case(claims.t_test("x", by="k"), committed(frame))
    assert isinstance(case.statement, TTest)
    found = stats.ttest_ind(*(part.x.astype(float) for _, part in frame.groupby("k")), equal_var=False)
    assert float(case.statement.squared) == pytest.approx(found.statistic**2)
    assert float(case.statement.freedom) == pytest.approx(found.df)
    assert float(case.statement.chance) == pytest.approx(found.pvalue)
    assert case.holds()


def test_another_sample_is_refused() -> None:
    case = t_test()
    assert isinstance(case.statement, TTest)
    first, second = case.statement.groups
    for lie in ({"count": 4}, {"sum": "36.76"}, {"squares": "456.3750"}, {"key": ("x",)}):
        assert lie != {name: getattr(first, name) for name in lie}
        assert claimed(case, groups=(Sample.model_validate(dict(first) | lie), second))
    assert claimed(
        case,
        groups=(second.model_copy(update={"key": first.key}), first.model_copy(update={"key": second.key})),
    )
    with pytest.raises(StatementError, match="names a group twice"):
        claimed(case, groups=(first, first))
    with pytest.raises(StatementError, match="No numbers have"):
        claimed(case, groups=(first.model_copy(update={"squares": "1.0000"}), second))


def test_no_group_is_passed_over() -> None:
    """Nor are values that add up to nothing."""
    frame = pd.DataFrame({"k": [1, 1, 2, 2, 3, 3], "x": [5, 7, 1, 2, 0, 0]})
    two = committed(frame[frame.k < 3], "two")
    statement = claims.t_test("x", by="k").state(two)
    table = committed(frame, "all")
    case = Case(claims.group_by("k", "x"), table)
    case.statement = statement.model_copy(update={"inputs": (table.dataset_id,)})
    assert case.violations(case.witness())


def test_cells_behind_nulls_are_refused_or_do_not_count() -> None:
    subject = committed(FRAME)
    case = Case(claims.t_test("income", by="sex", **SEX), subject)
    assert forged(case, (subject, "income", "null", 3, 2))
    assert forged(case, (subject, "income", "null", 3, False))
    assert forged(case, (subject, "sex", "null", 7, False))
    assert not forged(case, (subject, "income", "value", 3, 100))


def test_what_has_no_t_test() -> None:
    subject = committed(FRAME)
    for column, by, said in (
        ("income", "id", "makes 7 groups of the values of 'income'"),
        ("income", "one", "makes 1 group of"),
    ):
        with pytest.raises(StatementFalse, match=said):
            claims.t_test(column, by=by).state(subject)
    with pytest.raises(StatementFalse, match="one of a single value"):
        claims.t_test("income", by="adult").state(committed(FRAME.head(4)))
    with pytest.raises(StatementError, match="constant in both groups"):
        claims.t_test("one", by="adult").state(subject)
    with pytest.raises(StatementError, match="has no sum"):
        claims.t_test("sex", by="adult").state(subject)


def test_independence_of_two_columns() -> None:
    frame = pd.DataFrame({"a": [0, 0, 1, 1, 2, 2, None], "b": [True, True, False, True, False, False, True]})
    case = Case(claims.chi_squared("a", "b"), committed(frame, "t"))
    assert case.sentence == (
        "Pearson's chi-squared of a and b in `t` is 4 with 2 degrees of freedom (6 rows), without a correction for "
        "continuity; p about 0.135335. The rows by a and b are 0, True (2); 1, False (1); 1, True (1); 2, False (2); "
        "null, True (1)."
    )
    assert case.sizes == [480]
    assert case.holds()
    assert isinstance(case.statement, ChiSquared)
    first, second, *others = case.statement.pairs
    assert claimed(
        case, pairs=(first.model_copy(update={"rows": 1}), second.model_copy(update={"rows": 2}), *others)
    )
    with pytest.raises(StatementError, match="fewer than two distinct values"):
        claims.chi_squared("one", "adult").state(committed(FRAME))


def test_p_values_are_those_of_scipy() -> None:
    stats = pytest.importorskip("scipy.stats")
    for freedom in (1, 2, 3, 10, 99, 1000):
        for times in (0.01, 0.5, 1, 1.1, 2, 5, 200):
            _near(
                chi_squared_p_value(Fraction(freedom * times), freedom),
                stats.chi2.sf(freedom * times, freedom),
            )
    for free in (1, 1.5, 2, 3.75, 50.5, 1e4, 1e7):
        for t in (0, 1e-6, 0.5, 1, 1.5, 3, 4.5, 30, 1e4):
            _near(t_p_value(Fraction(t) ** 2, Fraction(free)), 2 * stats.t.sf(t, free))


def _near(found: Any, wanted: float) -> None:
    if wanted > 1e-6:
        assert float(found) == pytest.approx(wanted, rel=1e-9)
    else:
        assert p_text(found) == "below 0.000001"


def test_a_p_value_does_not_depend_on_settings() -> None:
    wanted = t_p_value(Fraction(7, 3), Fraction(31, 7)), chi_squared_p_value(Fraction(22, 7), 3)
    with localcontext() as context:
        context.prec = 5
        assert (t_p_value(Fraction(7, 3), Fraction(31, 7)), chi_squared_p_value(Fraction(22, 7), 3)) == wanted
