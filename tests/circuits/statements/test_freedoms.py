"""What each kind of the catalogue declares as left to the prover, against what its circuit accepts."""

from __future__ import annotations

from collections.abc import Iterator
from fractions import Fraction
from itertools import combinations_with_replacement, product
from pathlib import Path
from statistics import mean, median, variance

import numpy as np
import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb.circuits.exactness import Chain
from zkp_nb.circuits.expressions.rounding import can_tie
from zkp_nb.circuits.freedom import Bound, Cause
from zkp_nb.circuits.statement import Statement, kinds
from zkp_nb.proving import claims
from zkp_nb.views.graph import graph_of

from .forging import forged
from .frames import Case, committed

DETERMINED = """cast choice clip concat cut derive drop-nulls extreme-in-groups fill-along fill-nulls filter flagged
    in-groups inner-join key-flagged labelled-concat left-join magnitude many-to-many-join melt one-hot outer-join
    parsed pivot rank replace right-join rows-without running-extreme running-sum same-rows sample semi-join shift
    side-by-side slice time-floor time-part unstack"""
"""Kinds whose circuits accept one multiset of rows, given the cells and the row order of the inputs."""

PEOPLE = pd.DataFrame({"id": range(8), "label": [0, 1] * 4, "score": [10, 90, 20, 80, 30, 70, 40, 60]})
TRADES = pd.DataFrame({"at": [5, 9]})
QUOTES = pd.DataFrame({"at": [1, 1], "bid": [100, 200]})


@pytest.fixture
def project(tmp_path: Path) -> Iterator[zkp.Project]:
    opened = zkp.Project(tmp_path / "project")
    yield opened
    opened.close()


def step(claim, source, output, *others, **declared) -> Case:
    return Case(claim, committed(output, "out", [committed(source, "in")], **declared), *others)


def causes(case: Case) -> list[Cause]:
    return [freedom.cause for freedom in Chain((), case.records, {}).freedoms(case.statement)]


def output_of(case: Case):
    return case.subjects[case.statement.outputs[0]]


def assert_both_accepted(first: Case, second: Case) -> None:
    """The same claim about the same input holds for outputs with different rows."""
    assert first.statement.inputs == second.statement.inputs
    assert first.statement.document()["parameters"] == second.statement.document()["parameters"]
    rows = [
        sorted(zip(*(column.data[0].tolist() for column in output_of(case).table.columns), strict=True))
        for case in (first, second)
    ]
    assert rows[0] != rows[1]
    assert first.holds()
    assert second.holds()


def test_every_kind_with_outputs_declares_its_freedom_or_is_known_to_have_none() -> None:
    defaults = (Statement.freedoms, Statement.bounds)
    silent = {
        kind for kind, cls in kinds().items() if cls.row_order and (cls.freedoms, cls.bounds) == defaults
    }
    assert silent == {*DETERMINED.split()}


@pytest.mark.parametrize(
    "claim",
    [claims.split, claims.folds, lambda rest: claims.stratified_split("label", rest, tolerance=0)],
)
def test_the_prover_picks_the_parts_of_a_split(claim) -> None:
    def split(rows: list[int]) -> Case:
        rest = committed(PEOPLE.drop(rows), "rest")
        return step(claim(rest), PEOPLE, PEOPLE.loc[rows], rest)

    first, second = split([0, 1, 2, 3]), split([4, 5, 6, 7])
    assert_both_accepted(first, second)
    assert causes(first) == [Cause.SPLIT]


def test_a_seed_and_its_complement_split_exactly(project: zkp.Project) -> None:
    project.commit(PEOPLE, "people")
    test = PEOPLE.iloc[zkp.sample_rows(8, 3, "beacon")]
    train = PEOPLE.drop(test.index)
    receipts = [project.prove(test, [zkp.sample("beacon")], name="test", parents=PEOPLE)]
    claim = zkp.rows_without(project.commit(test))
    receipts.append(project.prove(train, [claim], name="train", parents=PEOPLE))
    assert all(receipt.exact for receipt in receipts)
    assert zkp.trace(receipts).came_from("train", "people").exact


@pytest.mark.parametrize(
    ("claim", "first", "second", "cause"),
    [
        (claims.rows_of(), PEOPLE[:2], PEOPLE[2:4], Cause.ROWS),
        (claims.append(), pd.concat([PEOPLE, PEOPLE[:1]]), pd.concat([PEOPLE, PEOPLE[1:2]]), Cause.ROWS),
        (claims.drop_duplicates("label"), PEOPLE[:2], PEOPLE[2:4], Cause.TIES),
        (
            claims.codes("label", into="code"),
            PEOPLE.assign(code=PEOPLE.label),
            PEOPLE.assign(code=1 - PEOPLE.label),
            Cause.TIES,
        ),
        (
            claims.grouped("label", n="size"),
            pd.DataFrame({"label": [0, 1, 2], "n": [4, 4, 0]}),
            pd.DataFrame({"label": [0, 1, 3], "n": [4, 4, 0]}),
            Cause.ROWS,
        ),
    ],
)
def test_two_outputs_of_one_input(claim, first, second, cause) -> None:
    cases = [step(claim, PEOPLE, output) for output in (first, second)]
    assert_both_accepted(*cases)
    assert causes(cases[0]) == [cause]


def test_dropping_no_duplicate_is_exact() -> None:
    assert causes(step(claims.drop_duplicates("id"), PEOPLE, PEOPLE[::-1])) == []


def as_of(quotes: pd.DataFrame) -> Case:
    right = committed(quotes, "quotes")
    return step(claims.asof_join(right, "at"), TRADES, pd.merge_asof(TRADES, quotes, on="at"), right)


def test_an_as_of_join_takes_any_of_the_tied_rows() -> None:
    last, first = as_of(QUOTES), as_of(QUOTES[::-1])
    assert [output_of(case).table.column("bid").data[0][0] for case in (last, first)] == [200, 100]
    assert last.holds()
    # The output and the witness tables of the reversed quotes also hold for the original ones.
    quotes = first.subjects[first.statement.inputs[1]]
    assert forged(first, (quotes, "bid", "value", 0, 100), (quotes, "bid", "value", 1, 200)) == []
    assert causes(last) == [Cause.TIES]


def test_unique_times_make_an_as_of_join_exact(project: zkp.Project) -> None:
    quotes = QUOTES.assign(at=[1, 7])
    right = project.commit(quotes, "quotes")
    project.commit(TRADES, "trades")
    joined = pd.merge_asof(TRADES, quotes, on="at")
    receipt = project.prove(joined, [zkp.asof_join(right, "at")], name="joined", parents=TRADES)

    def is_exact(*facts) -> bool:
        return zkp.trace([receipt, *facts]).came_from("joined").exact

    assert "not proven to be unique in at" in receipt.weaknesses[0]
    assert not is_exact()
    assert not is_exact(project.prove(quotes, [zkp.unique("at", "bid")]))
    assert not is_exact(project.prove(TRADES, [zkp.unique("at")]))
    assert is_exact(project.prove(quotes, [zkp.unique("at")]))


def test_a_running_count_makes_lags_by_place_exact(project: zkp.Project) -> None:
    source, counted_within = PEOPLE.assign(score=5), ["label"]
    project.commit(source, "people")
    frame = source.assign(n=source.groupby(counted_within).cumcount())
    receipts = [project.prove(frame, [zkp.running_count(counted_within, into="n")], name="n", parents=source)]
    for name in ("once", "twice"):
        before, frame = frame, frame.assign(**{name: frame.score.astype("Int64").where(frame.n > 0)})
        claim = zkp.place_lag("score", 1, within="label", place="n", into=name)
        receipts.append(project.prove(frame, [claim], name=name, parents=before))
    assert zkp.trace(receipts).came_from("twice", "people").exact


@pytest.mark.parametrize(("method", "is_exact"), [("first", False), ("min", True)])
def test_ranks_that_break_ties_read_the_row_order(project: zkp.Project, method, is_exact) -> None:
    project.commit(PEOPLE, "people")
    ranks = []
    for name, rows in (("kept", PEOPLE[1:]), ("reversed", PEOPLE[:0:-1])):
        receipts = [project.prove(rows, [zkp.filter("id > 0")], name=name, parents=PEOPLE)]
        ranked = rows.assign(place=rows.label.rank(method=method).astype(int))
        claim = zkp.rank("label", into="place", method=method)
        receipts.append(project.prove(ranked, [claim], name=f"{name} ranks", parents=rows))
        assert receipts[-1].exact is is_exact
        assert zkp.trace(receipts).came_from(f"{name} ranks", "people").exact is is_exact
        ranks.append(ranked.place.to_dict())
    assert (ranks[0] == ranks[1]) is is_exact


PAIR = pd.DataFrame({"k": [1, 1], "x": [0, 1], "two": [2, 2], "quarter": [0.25, 0.25]})
ROUNDINGS = {
    "scaled": (claims.scaled("x", divide=2, into="y"), lambda y: PAIR.assign(y=[0, y])),
    "quotient": (claims.quotient("x", "two", into="y", digits=0), lambda y: PAIR.assign(y=[0, y])),
    "root": (claims.root("quarter", into="y", digits=0), lambda y: PAIR.assign(y=y)),
    "transform": (claims.with_totals("k", y=("x", "mean")), lambda y: PAIR.assign(y=y)),
    **{
        str(function): (claims.grouped("k", y=("x", function)), lambda y: pd.DataFrame({"k": [1], "y": [y]}))
        for function in ("mean", "median", "var")
    },
}


@pytest.mark.parametrize(("claim", "output"), ROUNDINGS.values(), ids=ROUNDINGS)
def test_a_half_may_be_rounded_either_way(claim, output) -> None:
    down, up = (step(claim, PAIR, output(y)) for y in (0, 1))
    assert_both_accepted(down, up)
    assert down.statement.bounds(down.records) == {"y": Bound(0.5)}
    assert causes(down) == [Cause.TOLERANCE]
    assert forged(up, (output_of(up), "y", "value", -1, 2))


def test_an_interpolated_quantile_may_be_rounded_either_way() -> None:
    source, claim = pd.DataFrame({"k": [1, 1], "x": [0, 2]}), claims.grouped("k", y=("x", 0.25))
    down, up = (step(claim, source, pd.DataFrame({"k": [1], "y": [y]})) for y in (0, 1))
    assert_both_accepted(down, up)
    assert down.statement.bounds(down.records) == {"y": Bound(0.5)}


THREE = pd.DataFrame({"k": [1, 1, 1], "x": [0, 1, 3]})


@pytest.mark.parametrize(
    ("claim", "output"),
    [
        (claims.scaled("x", divide=2, rule="down", into="y"), THREE.assign(y=[0, 0, 1])),
        (claims.scaled("x", divide=2, rule="up", into="y"), THREE.assign(y=[0, 1, 2])),
        (claims.remainder("x", 2, into="y"), THREE.assign(y=[0, 1, 1])),
        (claims.scaled("x", divide=3, digits=1, into="y"), THREE.assign(y=[0, 0.3, 1])),
        (claims.root("x", into="y", digits=1), THREE.assign(y=[0, 1, 1.7])),
        (claims.grouped("k", y=("x", "mean")), pd.DataFrame({"k": [1], "y": [1.3]})),
        (claims.grouped("k", y=("x", "var")), pd.DataFrame({"k": [1], "y": [2.3]})),
    ],
)
def test_a_rounding_without_ties_is_exact(claim, output) -> None:
    case = step(claim, THREE, output)
    assert case.holds()
    assert (case.statement.bounds(case.records), causes(case)) == ({}, [])
    cells = output_of(case).table.column("y").data[0].tolist()
    for (row, cell), off in product(enumerate(cells), (-1, 1)):
        assert forged(case, (output_of(case), "y", "value", row, cell + off))


@pytest.mark.parametrize(("digits", "found"), [(8, [Cause.TOLERANCE]), (9, [])])
def test_a_fine_rounding_is_exact(digits, found) -> None:
    claim = claims.quotient("x", "two", into="y", digits=digits)
    case = step(claim, PAIR, PAIR.assign(y=[0, 0.5]))
    assert case.statement.bounds(case.records) == {"y": Bound(float(f"5e-{digits + 1}"))}
    assert causes(case) == found


def test_can_tie_agrees_with_a_search() -> None:
    fractions = {Fraction(top, bottom) for top in range(-6, 7) for bottom in range(1, 9)}
    for factor, offset in product(fractions, repeat=2):
        is_found = any((factor * x + offset).denominator == 2 for x in range(factor.denominator))
        assert can_tie(factor, offset) is is_found


@pytest.mark.parametrize("rows", [2, 3, 4, 6])
@pytest.mark.parametrize(("function", "of"), [("mean", mean), ("var", variance), ("median", median)])
def test_an_aggregate_has_a_bound_if_some_group_can_tie(rows, function, of) -> None:
    source = pd.DataFrame({"k": 1, "x": [0] * (rows - 1) + [1]})
    output = pd.DataFrame({"k": [1], "y": [np.round(float(of(source.x.tolist())), 1)]})
    case = step(claims.grouped("k", y=("x", function)), source, output, scales={"y": 1})
    groups = (
        group
        for size in range(2, rows + 1)
        for group in combinations_with_replacement(map(Fraction, range(4)), size)
    )
    is_found = any((10 * of(group)).denominator == 2 for group in groups)
    assert bool(case.statement.bounds(case.records)) is is_found


def test_a_split_counts_before_an_earlier_selection(project: zkp.Project) -> None:
    project.commit(PEOPLE, "people")
    first = project.prove(PEOPLE[:3], [zkp.rows_of()], name="test", parents=PEOPLE)
    split = project.prove(PEOPLE[3:], [zkp.split(project.commit(PEOPLE[:3]))], name="train", parents=PEOPLE)
    assert "are split into" in zkp.trace([first, split]).came_from("test", "people").sentence
    assert all("are split into" in node.sentence for node in graph_of(project).nodes[1:])
