"""What is proven of a frame without code: one hint keeps its kind, and several compose into one plan."""

from __future__ import annotations

import re

import pandas as pd
import pytest

from zkp_nb.proving import claims

A = pd.DataFrame(
    {
        "k": [1, 2, 3, 4, 4, 2],
        "v": [1.5, None, 2.5, 3.0, 3.0, 9.0],
        "n": [10, 20, 30, 40, 50, 60],
        "s": ["a", "b", "c", None, None, "a"],
        "paid": [True, False, False, True, True, False],
    }
)
BIG = claims.filter("n > 20")
TWICE = claims.derive("t", "n * 2")
FILLED = claims.fill_nulls(v=0)
DEAR = A[A.n > 20].assign(t=lambda d: d.n * 2)
R = pd.DataFrame({"k": [1, 2, 3, 9], "w": [10, 20, 30, 90]})
SEVERAL = pd.DataFrame(
    {"id": range(40), "shop": ["east", "west"] * 20, "paid": ["card"] * 25 + ["cash"] * 15}
)


def kind(project, frame, hints=(), parents=(A,)):
    with project.dry_run() as dry:
        receipt = dry.prove(frame, name="out", parents=[*parents], hints=hints)
    assert not receipt.file.steps
    assert receipt.exact == (receipt.status == "proven")
    return receipt.file.entry.statement["kind"]


@pytest.mark.parametrize(
    ("frame", "hints", "expected"),
    [
        (A[A.n > 20], [BIG], "filter"),
        (A.assign(t=A.n * 2), [TWICE, claims.rounded("t", digits=1)], "derive"),
        (A.assign(t=A.n // 7), [claims.scaled("n", divide=7, rule="down", into="t")], "scaled"),
        (A.assign(t=A.n.cumsum()), [claims.running_sum("n", into="t")], "running-sum"),
        (A.groupby("s").n.sum().reset_index(), [], "group-table"),
    ],
)
def test_one_operation_keeps_its_kind(project, frame, hints, expected):
    assert kind(project, frame, hints) == expected


@pytest.mark.slow("circuits", one_in=9)
@pytest.mark.parametrize(
    ("frame", "hints"),
    [
        (DEAR, [TWICE, BIG]),
        (DEAR, [BIG, TWICE]),
        (DEAR.sort_values("t", ascending=False), [TWICE, BIG]),
        (DEAR, [TWICE, BIG, claims.derive("k", "k + 1"), claims.filter("k > 100")]),
        (A.assign(t=A.n * 2).sort_values("n", ascending=False), [TWICE]),
        (A.assign(t=A.n % 7)[["t", "k"]], [claims.remainder("n", 7, into="t")]),
        (A.assign(v=A.v.fillna(0), n=A.n.clip(20, 40)), [FILLED, claims.clip("n", 20, 40)]),
        (A.assign(v=A.v.fillna(0), t=A.n * 2)[["t", "v", "k"]], [FILLED, TWICE]),
        (A[A.n > 20].assign(n=lambda d: d.n.clip(0, 45)), [claims.clip("n", 0, 45), BIG]),
        (
            A.assign(n=A.n.clip(30, 45))[lambda d: d.n > 30],
            [claims.filter("n > 30"), claims.clip("n", 30, 45)],
        ),
        (A[A.s != "a"].assign(t=lambda d: d.n * 2), [claims.filter("s != 'a'"), TWICE]),
        (A[(A.n > 20) & (A.k < 4)], [BIG, claims.filter("k < 4")]),
        (
            A.assign(t=(A.n * 1.25).clip(20, 40).round(0)),
            [claims.derive("t", "n * 1.25"), claims.clip("t", 20, 40), claims.rounded("t")],
        ),
        (
            A.assign(t=A.s.map({"a": 1}).fillna(0)),
            [claims.derive("t", "s"), claims.replace("t", {"a": 1}, others="null"), claims.fill_nulls(t=0)],
        ),
        (A[A.n > 20].groupby("k").n.sum().reset_index(), [BIG]),
        (A[A.n > 20].groupby("s").n.agg(["max", "size"]).reset_index(), [BIG]),
        (
            A[A.n > 10].groupby("k").agg(mean_n=("n", "mean"), total=("v", "sum"), rows=("n", "size")),
            [claims.filter("n > 10")],
        ),
        (A.assign(t=A.n * 2).groupby("k").t.sum().reset_index(), [TWICE]),
        (
            A.assign(t=(A.n / 3).round()).groupby("k").t.sum().reset_index(),
            [claims.scaled("n", divide=3, into="t")],
        ),
        (
            A[A.n > 20].groupby("k").n.quantile(0.25).reset_index(),
            [BIG, claims.grouped("k", n=("n", 0.25))],
        ),
        (
            A.assign(r=A.groupby("s").n.rank(method="first")).query("r <= 1"),
            [claims.filter("r <= 1"), claims.rank("n", into="r", method="first", within="s")],
        ),
        (A[A.n > 20].assign(t=lambda d: d.n.cumsum()), [BIG, claims.running_sum("n", into="t")]),
        (A.assign(t=A.n.shift(-2).fillna(0)), [claims.lag("n", -2, into="t"), claims.fill_nulls(t=0)]),
        (
            A.assign(t=(A.n.rolling(2).sum() / 4).round(1)),
            [claims.rolling_sum("n", 2, into="t"), claims.scaled("t", divide=4, digits=1)],
        ),
        (
            A.assign(t=A.v.fillna(1).cumsum() > 9),
            [
                claims.derive("t", "v"),
                claims.fill_nulls(t=1),
                claims.running_sum("t"),
                claims.cut("t", [None, 9, None], [False, True]),
            ],
        ),
        (A.astype({"paid": int})[["s", "paid"]], [claims.cast("paid")]),
        (A.astype({"paid": int})[["s", "paid"]], []),
        (
            A[A.n > 20].assign(t=lambda d: d.groupby("k").n.transform("sum")),
            [BIG, claims.with_totals("k", t=("n", "sum"))],
        ),
    ],
)
def test_hints_compose_into_one_plan(project, frame, hints):
    assert kind(project, frame, hints) == "plan"


@pytest.mark.slow("circuits", one_in=9)
@pytest.mark.parametrize(
    ("frame", "hints"),
    [
        (A.assign(t=A.n * 3), [TWICE]),
        (A.assign(t=A.n.clip(20, 45)), [claims.derive("t", "n"), claims.clip("t", 20, 40)]),
        (A.assign(t=A.v > 3), [claims.cut("v", [None, 2.5, None], [False, True], into="t")]),
        (A[A.n > 30].assign(t=lambda d: d.n * 3), [TWICE, BIG]),
        (A.assign(v=A.v.fillna(1), n=A.n.clip(20, 40)), [FILLED, claims.clip("n", 20, 40)]),
        (A[A.n > 20].groupby("k").n.sum().reset_index(), [claims.filter("n > 30")]),
        (A[A.n > 20].assign(t=lambda d: d.n.cumsum() + 1), [BIG, claims.running_sum("n", into="t")]),
        (A.assign(paid=1 - A.paid)[["s", "paid"]], []),
        (A.groupby("s", dropna=False).n.sum().reset_index(), []),
    ],
)
def test_wrong_hints_prove_nothing(project, frame, hints):
    assert kind(project, frame, hints) == "asserted"


def test_the_parent_is_found_behind_others(project):
    others = [pd.DataFrame({"k": range(at, 9 + at)}) for at in range(5)]
    assert kind(project, DEAR, [TWICE, BIG], [*others, A]) == "plan"


@pytest.mark.slow("circuits", one_in=6)
@pytest.mark.parametrize(
    ("frame", "hints", "expected"),
    [
        (A[A.n > 20].merge(R, on="k", how="left"), [BIG], "plan"),
        (A[A.n > 20].merge(R, on="k"), [BIG], "plan"),
        (A[A.n > 20].merge(R, on="k", how="outer"), [BIG], "plan"),
        (A.merge(R[R.w > 10], on="k", how="left"), [claims.filter("w > 10")], "plan"),
        (DEAR.merge(R, on="k", how="left"), [BIG, TWICE, claims.left_join(R, "k")], "plan"),
        (A[A.n > 20].merge(R, on="k", how="left"), [claims.filter("n > 30")], "asserted"),
    ],
)
def test_hints_before_a_join(project, frame, hints, expected):
    assert kind(project, frame, hints, [R, A]) == expected


def test_a_filter_before_a_group_by_is_one_entry_of_the_log(project):
    base = project.commit(A, "base")
    receipt = project.prove(A[A.n > 20].groupby("k").n.sum().reset_index(), parents=[base], hints=[BIG])
    assert receipt.verify().exact
    assert "n > 20" in receipt.sentence
    assert [line.status for line in project.log()].count("proven") == 1


def test_a_total_that_is_named_like_a_cell_stays_hidden(project):
    people = A.assign(s=["Okafor", *A.s[1:]])
    totals = people[people.n > 20].groupby("k").agg(Okafor=("n", "sum"))
    receipt = project.prove(totals, name="out", parents=[people], hints=[BIG])
    assert receipt.verify().exact
    assert b"Okafor" not in receipt.to_bytes()


def test_a_join_that_drops_columns_needs_no_hint(project):
    weights = pd.DataFrame({"k": [1, 2, 3, 4], "w": [11, 22, 33, 44]})
    assert kind(project, A.merge(weights, on="k")[["k", "n", "w"]], parents=[A, weights]) == "left-join"


def test_flags_of_several_columns_need_no_hint(project):
    assert kind(project, pd.get_dummies(SEVERAL), parents=[SEVERAL]) == "plan"


@pytest.mark.parametrize("widths", [{}, {"shop": 0}], ids=["packed", "hashed"])
def test_flags_of_private_values_need_no_hint(project, widths):
    shops = SEVERAL.assign(shop=["Okafor", None, "Moreau", *SEVERAL.shop[3:]])
    parent = project.commit(shops, "shops", widths=widths)
    receipt = project.prove(pd.get_dummies(shops, columns=["shop"]), name="out", parents=parent)
    assert receipt.verify().exact
    assert receipt.file.entry.statement["inputs"] == [parent.id]
    assert not re.search(b"Okafor|Moreau", receipt.to_bytes())


def test_composed_hints_are_one_entry_of_the_log(project):
    base = project.commit(A, "base")
    receipt = project.prove(DEAR, name="dear", parents=[base], hints=[TWICE, BIG])
    assert receipt.verify().exact
    assert all(part in receipt.sentence for part in ("n > 20", "n * 2"))
    assert [line.status for line in project.log()].count("proven") == 1
    size = project.ledger.size
    assert project.prove(DEAR, parents=[base], hints=[TWICE, BIG]).index == receipt.index
    assert project.ledger.size == size


@pytest.mark.slow("circuits")
def test_what_only_one_of_two_hints_explains_is_asserted(project):
    base = project.commit(A, "base")
    size = project.ledger.size
    frame = DEAR.assign(t=DEAR.t + DEAR.index)
    assert project.prove(frame, parents=[base], hints=[TWICE, BIG]).status == "asserted"
    assert project.ledger.size == size + 2, "no witness table is logged"


def test_means_are_rounded_for_the_claim_about_them(project):
    thirds = pd.DataFrame({"k": [1, 1, 1, 2, 2, 2], "n": [1, 2, 4, 3, 3, 5]})
    means = thirds.groupby("k", as_index=False).agg(m=("n", "mean"))
    claim = claims.grouped("k", m=("n", "mean"))
    assert project.prove(means, [claim], parents=thirds).status == "proven"
