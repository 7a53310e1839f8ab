"""No name and no single person's pay is published without a finding. The search for them uses only pandas.

The median of ten or more people counts as their statistic, even if it equals the pay of one of them.
"""

import re
from itertools import combinations

import numpy as np
import pandas as pd
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

import zkp_nb as zkp
from tests.stories.methods.shown.notebooks import make
from tests.stories.register.conftest import member_of, running_node, signing_unaccepted
from zkp_nb.formats.methods.left_out import narrowed
from zkp_nb.stories.custody.decision import Decision, optional_results
from zkp_nb.stories.methods.checks.review import review_method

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
    "df.groupby('sex').pay.median()",
    "df.groupby('title').pay.median()",
    "df.groupby('who').pay.median()",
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


def generate_payroll(seed, count, chiefs, months):
    random = np.random.default_rng(seed)
    rows = [
        (f"Name{person}x", "FM"[person % 2], "chief" if person < chiefs else "clerk", month)
        for person in range(count)
        # Every fifth person joins during the year.
        for month in range(random.integers(months) if person % 5 == 4 else 0, months)
    ]
    table = pd.DataFrame(rows, columns=["who", "sex", "title", "month"])
    table["pay"] = random.integers(10**9, 3 * 10**9, len(table))
    return table.iloc[random.permutation(len(table))].reset_index(drop=True)


def personal_values(payroll, cells):
    numbers = {cell for cell in cells if isinstance(cell, int | float) and cell > 10**6}
    derived = [*numbers, *(abs(first - second) for first, second in combinations(numbers, 2))]
    groups = [group for key in ("sex", "title") for _, group in payroll.groupby(key)]
    medians = {group.pay.median() for group in groups if group.who.nunique() >= 10}
    pay = payroll.groupby("who").pay
    own = {*payroll.pay, *pay.sum(), *pay.mean(), *pay.median()} - medians
    return {*map(round, derived)} & {*map(round, own)}


def numbers_in(text):
    return [*map(float, re.findall(r"\b\d{7,13}(?:\.\d+)?\b", re.sub(r",(?=\d{3}\b)", "", text)))]


PAYROLLS = st.builds(
    generate_payroll,
    seed=st.integers(0, 2**32),
    count=st.integers(24, 60),
    chiefs=st.sampled_from([1, 2, 3, 12]),
    months=st.sampled_from([1, 3, 12]),
)


@settings(max_examples=36)
@given(payroll=PAYROLLS)
def test_nothing_personal_is_published_without_a_finding(method, payroll):
    review = review_method(method, {"staff": payroll})
    decision = Decision(method, review.findings, optional_results(method, ["staff"], ()))

    def cells_without(results):
        outputs = narrowed(method, dict.fromkeys(results, "choice")).outputs
        return {cell for name in outputs for row in review.results[name].rows for cell in row}

    assert cells_without(()) >= {*payroll.who}
    assert cells_without(decision.left_out).isdisjoint(payroll.who)
    assert personal_values(payroll, cells_without(decision.left_out))
    # These are the results that a register's public page shows.
    flagged = [finding.result for finding in decision.findings]
    assert not personal_values(payroll, cells_without(flagged))
    assert "cell_2" not in flagged


@pytest.mark.slow("methods")
def test_nothing_personal_reaches_an_open_register(method, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("ZKP_NB_CACHE", str(tmp_path / "cache"))
    with running_node(tmp_path / "node") as server, member_of(server, "all parties"):
        server.client.put("/api/v1/register", json={"public": True}).raise_for_status()
        key = zkp.create_key("payroll@example.org")
        terms = {"organisation": "Acme", "period": "2026", "ledger": server.url, "rows": 500}
        agreement = zkp.agree(method.with_custodians({"staff": (key,)}), by="Union", custodians=key, **terms)
        page = agreement.method.page
        for seed, (chiefs, months) in enumerate([(1, 1), (3, 12), (12, 3)]):
            payroll = generate_payroll(seed, 30, chiefs, months)
            with signing_unaccepted():
                handover = zkp.make_handover(
                    payroll, agreement, correction="Another payroll" if seed else None
                )
            checked = zkp.check_result(zkp.prove_result(handover), agreement.id, online=True)
            assert checked.status == "confirmed"

            flagged = {finding.result: "choice" for finding in handover.preview.findings}
            unflagged = narrowed(method, flagged).outputs
            tables = {table.name: str(table.values) for table in checked.trace.published.values()}
            assert personal_values(payroll, numbers_in(str(tables)))
            assert not personal_values(payroll, numbers_in(" ".join(tables[name] for name in unflagged)))

            private = server.client.get(page).text
            public = "".join(server.anyone.get(url).text for url in ("/register/", page, f"{page}/history"))
            assert personal_values(payroll, numbers_in(private))
            assert not personal_values(payroll, numbers_in(public))
            assert payroll.pay[payroll.sex == "F"].sum() in numbers_in(public)
            assert (
                server.anyone.get(f"{page}/latest.result", headers={"Zkp-For-Page": "1"}).status_code == 401
            )
            everything = f"{tables} {checked.to_json()} {private} {public}"
            assert not any(name in everything for name in payroll.who)
