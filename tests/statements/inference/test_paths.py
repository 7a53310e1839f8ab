"""Origins in several steps: the tables in between, and that nothing is made up."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from itertools import pairwise

import pandas as pd
import pytest

from zkp_nb.proving import claims
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.claim import Claim, one_by_one
from zkp_nb.proving.inference.paths import path
from zkp_nb.proving.project import Project
from zkp_nb.table import Table
from zkp_nb.verification.verdict import verify

from ..frames import committed

A = pd.DataFrame(
    {
        "k": [1, 2, 3, 4, 4, 2],
        "v": [1.5, None, 2.5, 3.0, 3.0, 9.0],
        "n": [10, 20, 30, 40, 50, 60],
        "s": ["a", "b", "c", None, None, "a"],
    }
)
R = pd.DataFrame({"k": [1, 2, 3, 9], "w": [10, 20, 30, 90]})
BIG = claims.filter("n > 20")
TWICE = claims.derive("t", "n * 2")


def then(*steps: Claim) -> Claim:
    return one_by_one("t", steps)


def kinds(frame: pd.DataFrame, *parents: pd.DataFrame, hints: Sequence[Claim] = ()) -> list[str]:
    subjects = [committed(parent, f"p{at}") for at, parent in enumerate(parents)]
    made: list[BoundTable] = []

    def commit(table: Table, name: str) -> BoundTable:
        made.append(committed(table, name))
        return made[-1]

    child = replace(committed(frame, "child", subjects), commit=commit)
    statements = path(child, hints)
    records = {each.dataset_id: each.record for each in (child, *subjects, *made)}
    for before, after in pairwise(statements):
        assert before.outputs[0] in after.inputs
    if statements:
        assert statements[-1].outputs == (child.dataset_id,)
    assert all(statement.programs(records) for statement in statements)
    return [statement.kind for statement in statements]


@pytest.mark.parametrize(
    ("frame", "hints", "expected"),
    [
        (A[A.n > 20], [BIG], ["filter"]),
        (A[A.n > 20].assign(t=lambda d: d.n * 2), [TWICE, BIG], ["filter", "derive"]),
        (A[A.n > 20].assign(t=lambda d: d.n * 2).sort_values("t"), [TWICE, BIG], ["filter", "derive"]),
        (A.sample(3, random_state=1).assign(t=lambda d: d.n * 2), [TWICE], ["rows-of", "derive"]),
        (A.assign(t=A.n * 2).sort_values("n", ascending=False), [TWICE], ["same-rows", "derive"]),
        (A[A.n > 20].groupby("k").n.sum().reset_index(), [BIG], ["filter", "group-table"]),
        (
            A.assign(v=A.v.fillna(0), n=A.n.clip(20, 40)),
            [claims.fill_nulls(v=0), claims.clip("n", 20, 40)],
            ["fill-nulls", "clip"],
        ),
        (
            A.assign(v=A.v.fillna(0), t=A.n * 2)[["t", "v", "k"]],
            [claims.fill_nulls(v=0), TWICE],
            ["fill-nulls", "derive"],
        ),
        (A[A.n > 20].assign(n=lambda d: d.n.clip(0, 45)), [claims.clip("n", 0, 45), BIG], ["filter", "clip"]),
        # The code's order counts: what was calculated may be filtered, or grouped.
        (
            A.assign(n=A.n.clip(30, 45))[lambda d: d.n > 30],
            [claims.filter("n > 30"), claims.clip("n", 30, 45)],
            ["clip", "filter"],
        ),
        (A.assign(t=A.n * 2).groupby("k").t.sum().reset_index(), [TWICE], ["derive", "group-table"]),
        # What the parent was made with stands in the code, too, and is not done twice.
        (
            A[A.n > 20].assign(t=lambda d: d.n * 2),
            [TWICE, BIG, claims.derive("k", "k + 1"), claims.filter("k > 100")],
            ["filter", "derive"],
        ),
        (
            A.assign(t=(A.n / 3).round()).groupby("k").t.sum().reset_index(),
            [claims.scaled("n", divide=3, into="t")],
            ["scaled", "group-table"],
        ),
        (A.assign(t=A.n // 7), [claims.scaled("n", divide=7, rule="down", into="t")], ["scaled"]),
        (A.assign(t=A.n % 7)[["t", "k"]], [claims.remainder("n", 7, into="t")], ["scaled", "derive"]),
        (A.assign(t=A.n.cumsum()), [claims.running_sum("n", into="t")], ["running-sum"]),
        (A.k.value_counts(normalize=True).round(2).reset_index(), [], ["group-table", "scaled"]),
        (A.k.value_counts(normalize=True).round(2).add(0.01).reset_index(), [], []),
        (
            A.s.value_counts(normalize=True).round(2).reset_index(),
            [],
            ["drop-nulls", "group-table", "scaled"],
        ),
        (A.groupby("s").n.max().reset_index(), [], ["group-table"]),
        (
            A[A.n > 20].groupby("s").n.agg(["max", "size"]).reset_index(),
            [BIG],
            ["filter", "group-table"],
        ),
        (
            A[A.n > 20].k.value_counts(normalize=True).round(2).reset_index(),
            [BIG],
            ["filter", "group-table", "scaled"],
        ),
        (A.groupby("s", dropna=False).n.sum().reset_index(), [], []),
        (
            A.assign(r=A.groupby("s").n.rank(method="first")).query("r <= 1"),
            [claims.filter("r <= 1"), claims.rank("n", into="r", method="first", within="s")],
            ["rank", "filter"],
        ),
        # What stands in between is in neither table.
        (
            A.assign(t=A.n.clip(20, 40)),
            [then(claims.derive("t", "n"), claims.clip("t", 20, 40))],
            ["derive", "clip"],
        ),
        (
            A.assign(t=(A.n * 1.25).clip(20, 40).round(0)),
            [then(claims.derive("t", "n * 1.25"), claims.clip("t", 20, 40), claims.rounded("t"))],
            ["derive", "clip", "scaled"],
        ),
        (
            A.assign(t=A.v > 2.5),
            [then(claims.cut("v", [None, 2.5, None], [False, True], into="t"), claims.fill_nulls(t=False))],
            ["cut", "fill-nulls"],
        ),
        (
            A.assign(t=A.s.map({"a": 1}).fillna(0)),
            [
                then(
                    claims.derive("t", "s"),
                    claims.replace("t", {"a": 1}, others="null"),
                    claims.fill_nulls(t=0),
                )
            ],
            ["derive", "replace", "fill-nulls"],
        ),
        (
            A.assign(t=A.n.shift(-2).fillna(0)),
            [then(claims.lag("n", -2, into="t"), claims.fill_nulls(t=0))],
            ["shift", "fill-nulls"],
        ),
        (
            A.assign(t=(A.n.rolling(2).sum() / 4).round(1)),
            [then(claims.rolling_sum("n", 2, into="t"), claims.scaled("t", divide=4, digits=1))],
            ["running-sum", "scaled"],
        ),
        (
            A.assign(t=A.v.fillna(1).cumsum() > 9),
            [
                then(
                    claims.derive("t", "v"),
                    claims.fill_nulls(t=1),
                    claims.running_sum("t"),
                    claims.cut("t", [None, 9, None], [False, True]),
                )
            ],
            ["derive", "fill-nulls", "running-sum", "cut"],
        ),
        # The first step says all: the others change nothing.
        (A.assign(t=A.n * 2), [then(TWICE, claims.rounded("t", digits=1))], ["derive"]),
        (A.assign(t=A.n.clip(20, 45)), [then(claims.derive("t", "n"), claims.clip("t", 20, 40))], []),
        (A.assign(t=A.v > 3), [then(claims.cut("v", [None, 2.5, None], [False, True], into="t"))], []),
        (A.assign(t=A.n * 3), [TWICE], []),
        (A[A.n > 30].assign(t=lambda d: d.n * 3), [TWICE, BIG], []),
        (
            A.assign(v=A.v.fillna(1), n=A.n.clip(20, 40)),
            [claims.fill_nulls(v=0), claims.clip("n", 20, 40)],
            [],
        ),
        (A[A.n > 20].groupby("k").n.sum().reset_index(), [claims.filter("n > 30")], []),
    ],
)
def test_of_one_parent(frame: pd.DataFrame, hints: list[Claim], expected: list[str]) -> None:
    assert kinds(frame, A, hints=hints) == expected


def test_steps_from_a_frame_behind_others() -> None:
    others = [pd.DataFrame({"k": range(at, 9 + at)}) for at in range(5)]
    frame = A[A.n > 20].assign(t=lambda d: d.n * 2)
    assert kinds(frame, *others, A, hints=[TWICE, BIG]) == ["filter", "derive"]


def test_a_filter_before_a_join() -> None:
    assert kinds(A[A.n > 20].merge(R, on="k", how="left"), R, A, hints=[BIG]) == ["filter", "left-join"]


def test_the_steps_are_entries_of_the_log(project: Project) -> None:
    base = project.commit(A, "base")
    frame = A[A.n > 20].assign(t=lambda d: d.n * 2)
    receipt = project.prove(frame, name="dear", parents=[base], hints=[TWICE, BIG])
    assert receipt.status == "proven"
    first, second = (line for line in reversed(project.log()) if line.status == "proven")
    assert first.sentence.startswith("`dear, step 1` is exactly the rows of `base` with n > 20")
    assert second.sentence.startswith("`dear` has the rows of `dear, step 1` in the same order")
    assert all(verify(project.receipt(line.index)) for line in (first, second))
    size = project.ledger.size
    assert project.prove(frame, parents=[base], hints=[TWICE, BIG]).index == receipt.index
    assert project.ledger.size == size


def test_what_only_one_of_two_steps_explains_is_asserted(project: Project) -> None:
    base = project.commit(A, "base")
    frame = A[A.n > 20].assign(t=lambda d: d.n * 2 + d.index)
    size = project.ledger.size
    assert project.prove(frame, parents=[base], hints=[TWICE, BIG]).status == "asserted"
    assert project.ledger.size == size + 2, "no table in between is committed for nothing"
