"""No name and no single person's pay is published without a finding. The search for them uses only pandas."""

from itertools import combinations

import numpy as np
import pandas as pd
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.methods.shown.notebooks import make
from zkp_nb.formats.methods.left_out import narrowed
from zkp_nb.methods.review import review_method
from zkp_nb.parties.custody.decision import Decision, optional_results

CELLS = [
    "df.groupby('sex').pay.sum()",
    "df.groupby('who').pay.sum()",
    "df.groupby('who').pay.mean().nlargest(2)",
    "print(df.groupby('who').pay.sum().idxmax())",
    "df.groupby('title').who.max()",
    "df[df.title == 'chief'].who.unique()",
    "df.groupby('title').pay.agg(['sum', 'mean'])",
    "df.pivot_table(index='title', columns='sex', values='pay', aggfunc='sum')",
    "df.pay.agg(['min', 'max', 'mean'])",
    "df.groupby('who').pay.sum().min()",
    "df.pay.value_counts().head(3)",
    "df[df.title != 'chief'].groupby('sex').pay.sum()",
    "df[df.pay < df.pay.max()].pay.sum()",
    "df.pay.sum() - df[df.title != 'chief'].pay.sum()",
    "df.pay.where(df.title == 'chief', 0).sum()",
    "df.groupby('month').pay.sum()",
]


@pytest.fixture(scope="module")
def method(tmp_path_factory):
    """Every group of its dummy data is large, so nothing looks like rows there."""
    columns = {
        "who": [*"ABC"],
        "sex": [*"FM"],
        "title": ["chief", *["clerk"] * 4],
        "month": [1],
        "pay": [1, 2],
    }
    dummy = pd.DataFrame({name: np.resize(values, 120) for name, values in columns.items()})
    method = make(tmp_path_factory.mktemp("notebook"), *CELLS, dummy=dummy, is_reviewed=True).method
    assert {(result.status, result.needs_review) for result in method.notebook.results()} == {
        ("confirmed", False)
    }
    return method


@st.composite
def payrolls(draw):
    random = np.random.default_rng(draw(st.integers(0, 2**32)))
    count = draw(st.integers(24, 60))
    chiefs = draw(st.sampled_from([1, 2, 12]))
    months = draw(st.sampled_from([1, 3, 12]))
    rows = [
        (f"Name{person}x", "FM"[person % 2], "chief" if person < chiefs else "clerk", month)
        for person in range(count)
        # Every fifth person joins during the year.
        for month in range(random.integers(months) if person % 5 == 4 else 0, months)
    ]
    table = pd.DataFrame(rows, columns=["who", "sex", "title", "month"])
    table["pay"] = random.integers(10**9, 3 * 10**9, len(table))
    return table.iloc[random.permutation(len(table))].reset_index(drop=True)


@settings(max_examples=36)
@given(payroll=payrolls())
def test_nothing_personal_is_published_without_a_finding(method, payroll):
    review = review_method(method, {"staff": payroll})
    decision = Decision(method, review.findings, optional_results(method, ["staff"], ()))

    def cells_without(results):
        outputs = narrowed(method, dict.fromkeys(results, "choice")).outputs
        return {cell for name in outputs for row in review.results[name].rows for cell in row}

    def personal_values(cells):
        numbers = [cell for cell in cells if isinstance(cell, int | float) and cell > 10**6]
        derived = [*numbers, *(abs(first - second) for first, second in combinations(numbers, 2))]
        pay = payroll.groupby("who").pay
        return {*map(round, derived)} & {*map(round, [*payroll.pay, *pay.sum(), *pay.mean()])}

    assert cells_without(()) >= {*payroll.who}
    assert cells_without(decision.left_out).isdisjoint(payroll.who)
    assert personal_values(cells_without(decision.left_out))
    # These are the results that a register's public page shows.
    flagged = [finding.result for finding in decision.findings]
    assert not personal_values(cells_without(flagged))
    assert "cell_2" not in flagged
