"""Medians of groups: what pandas says, and what a cheating prover would like to say."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace

import numpy as np
import pandas as pd
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from zkp_nb.circuits.programs.packing import Pack
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.proving import claims
from zkp_nb.proving.bound_table import BoundTable

from ..forging import claimed, forged
from ..frames import Case, committed, edited
from ..model import R, check

LOANS = pd.DataFrame(
    {
        "state": ["CA", "NY", "CA", "TX", "CA", "NY", "NY", "TX", None],
        "income": [100.25, None, 50.5, -3, 7, 20, 21, -3, 5],
        "paid": [True, False, True, True, False, False, True, True, True],
    }
)


def case_of(
    frame: pd.DataFrame, column: str = "income", by: str = "state", digits: int | None = None
) -> Case:
    medians = frame.groupby(by)[column].median()
    found = (medians if digits is None else medians.round(digits)).reset_index(name="mid")
    return Case(
        claims.grouped(by, mid=(column, "median")), committed(found, "mids", [committed(frame, "loans")])
    )


def output_of(case: Case) -> BoundTable:
    return case.subjects[case.statement.outputs[0]]


@pytest.mark.usefixtures("wide_limbs")
def test_medians_of_numbers_with_nulls() -> None:
    case = case_of(LOANS)
    assert case.holds()
    assert max(case.sizes) <= 1024
    assert case.sentence == (
        "`mids` has one row for each state of `loans` that is not null, with mid = median of income."
    )
    for row, cell in enumerate(output_of(case).table.column("mid").data[0].tolist()):
        for other in (cell + 1, cell - 1, 10 * cell + 7):
            assert forged(case, (output_of(case), "mid", "value", row, other)), (row, other)


def test_medians_that_are_rounded() -> None:
    case = case_of(LOANS, digits=0)
    assert case.holds()
    assert case.sentence.endswith("median of income rounded to the nearest multiple of 1 (ties either way).")
    cells = output_of(case).table.column("mid").data[0]
    assert cells.tolist() == [50, 20, -3]  # of 50.5, 20.5 and -3
    assert not forged(case, (output_of(case), "mid", "value", 0, 51))
    assert forged(case, (output_of(case), "mid", "value", 0, 52))
    assert forged(case, (output_of(case), "mid", "value", 2, -2))
    (exact,) = (each.model_copy(update={"digits": None}) for each in case.statement.aggregates)  # type: ignore[attr-defined]
    assert claimed(case, aggregates=(exact,))


@pytest.mark.slow("circuits")
@settings(max_examples=60, deadline=None)
@given(
    st.lists(
        st.tuples(st.sampled_from([None, 1, 2, 3]), st.sampled_from([None, -9, -1, 0, 1, 2, 250])),
        min_size=1,
        max_size=12,
    ),
    st.sampled_from([1, 4, 100]),
)
def test_random_numbers(rows: list[tuple[int | None, int | None]], unit: int) -> None:
    # No group is without values.
    rows = [*rows, (1, 7), *((key, 0) for key, _ in rows)]
    frame = pd.DataFrame({name: pd.array([row[at] for row in rows], "Int64") for at, name in enumerate("kx")})
    assert case_of(frame.assign(x=frame.x.astype("Float64") / unit), "x", "k").holds()


def test_the_ends_of_64_bits() -> None:
    ends = [-(2**63), 2**63 - 1, 2**63 - 1, -(2**63), 4]
    parent = committed(pd.DataFrame({"k": [1, 1, 1, 2, 2], "x": ends}))
    found = pd.DataFrame({"k": [1, 2], "mid": [2**63 - 1, 2 - 2**62]})
    case = Case(claims.grouped("k", mid=("x", "median")), committed(found, "mids", [parent]))
    assert case.holds()
    assert case.sentence.endswith("mid = median of x.")


@pytest.mark.parametrize("kind", ["timestamp", "duration"])
def test_medians_of_times(kind: str) -> None:
    hours = pd.to_timedelta([5, 2, -1, 8, 3], unit="h")
    times = hours if kind == "duration" else pd.Timestamp("1970-01-02") - hours
    case = case_of(pd.DataFrame({"k": [1, 1, 2, 2, 2], "x": times}), "x", "k")
    assert output_of(case).table.column("mid").type.kind == kind
    assert case.holds()
    assert case.sentence.endswith("mid = median of x.")
    assert forged(case, (output_of(case), "mid", "value", 0, 7))


def test_several_medians_and_other_totals() -> None:
    frame = LOANS.assign(age=range(9))
    totals = {"a": ("income", "median"), "n": ("age", "count"), "b": ("age", "median"), "top": ("age", "max")}
    found = frame.groupby("state").agg(**totals).reset_index()
    case = Case(claims.grouped("state", **totals), committed(found, "mids", [committed(frame)]))
    assert case.holds()
    for name in ("a", "b"):
        cell = int(output_of(case).table.column(name).data[0][1])
        assert forged(case, (output_of(case), name, "value", 1, cell + 1))


@pytest.mark.parametrize(
    ("column", "found", "error", "words"),
    [
        ("income", [50.5, 20, -3], StatementFalse, "1 value of 'mid' in `mids` is not the median of income"),
        ("income", [50.5, 20.5, None], StatementError, "cannot hold an exact aggregate"),
        ("income", [np.pi, 20.5, -3], StatementError, "cannot hold an exact aggregate"),
        ("paid", [1, 0, 1], StatementError, "true or false, and has no median"),
        ("state", [1, 0, 1], StatementError, "is text, whose cells are too wide"),
        ("none", [1, 0, 1], StatementError, "A group has no values in column 'none', and so no median"),
    ],
)
def test_what_is_no_median_is_said(
    column: str, found: list[float], error: type[StatementError], words: str
) -> None:
    parent = committed(LOANS.assign(none=pd.array([None] * 9, "Int64")))
    child = committed(pd.DataFrame({"state": ["CA", "NY", "TX"], "mid": found}), "mids", [parent])
    with pytest.raises(error, match=words):
        Case(claims.grouped("state", mid=(column, "median")), child)


def test_hidden_tables_are_those_that_medians_need() -> None:
    case = case_of(LOANS)
    groups, rows = (case.subjects[each] for each in case.statement.witnesses)
    shorter = committed(rows.table.take(np.arange(8)), "shorter")
    numbers = committed(pd.DataFrame({"low": [1, 2, 3], "high": [1, 2, 3], "odd": [1, 1, 1]}), "numbers")
    records = {**case.records, **{each.dataset_id: each.record for each in (shorter, numbers)}}
    for words, *hidden in (
        ("does not have the columns", rows, groups),
        ("does not have the columns", numbers, rows),
        ("tables of different size", groups, shorter),
    ):
        named = {"witnesses": tuple(each.dataset_id for each in hidden)}
        with pytest.raises(StatementError, match=words):
            case.statement.model_copy(update=named).programs(records)


# -- cheating ---------------------------------------------------------------------------------------

TASKS = ("keys", "rows", "sides", "halves", "middle", "type")
"""Of a column without nulls `halves` tells the rows, too."""
Cells = Mapping[str, Sequence[int]]


@pytest.fixture
def apart(monkeypatch: pytest.MonkeyPatch) -> None:
    """Each task has a program of its own, which tells what refuses a cheat."""
    monkeypatch.setattr(Pack, "with_task", lambda self, task, alone: None)


def refusing(
    frame: pd.DataFrame,
    mid: Sequence[int],
    groups: Cells,
    rows: Cells,
    upper: list[int],
    met: list[int],
    values: Sequence[int] = (),
) -> set[str]:
    """What refuses other medians, with hidden tables and aux columns of the prover's choice.

    Args:
        values: others than the frame's.
    """
    case = case_of(frame, "x", "k")
    tables = dict(case.tables)
    of_groups, of_rows = case.statement.witnesses
    written = [
        (case.statement.inputs[0], {"x": values}),
        (case.statement.outputs[0], {"mid": mid}),
        (of_groups, {f"{name}0": cells for name, cells in groups.items()}),
        (of_rows, {f"{name}0": cells for name, cells in rows.items()}),
    ]
    for dataset, columns in written:
        for name, cells in columns.items():
            for row, cell in enumerate(cells):
                held = replace(case.subjects[dataset], table=tables[dataset])
                tables[dataset] = edited(held, name, "value", row, cell)
    found, own = set(), {"upper": upper, "met": met}
    witness = case.statement.witness(case.records, tables)
    tasks = [task for task in TASKS if task != "rows" or frame.x.isna().any()]
    for task, program, columns in zip(tasks, case.programs, witness, strict=False):
        made = [own.get(each.label, column) for each, column in zip(program.aux, columns, strict=True)]
        if check(program, tables, made):
            found.add(task)
    return found


def one(*values: int | None) -> pd.DataFrame:
    return pd.DataFrame({"k": 1, "x": pd.array(values, "Int64")})


@pytest.mark.usefixtures("apart")
def test_an_honest_prover_is_believed() -> None:
    groups, rows = {"low": [2], "high": [4], "odd": [0]}, {"bound": [2, 2, 4, 4], "lower": [1, 1, 0, 0]}
    assert refusing(one(1, 2, 4, 9), [3], groups, rows, [2], [0, 1, 1, 0]) == set()
    # Any values do of which the right ones add up to 1.
    ties = {"bound": [2, 2, 4, 4, 2, 4], "lower": [1, 1, 0, 0, 1, 0]}
    assert refusing(one(1, 2, 4, 9, 2, 4), [3], groups, ties, [3], [0, 5, 1, 0, -4, 0]) == set()


@pytest.mark.usefixtures("apart")
def test_a_bound_is_a_value_of_its_own_group() -> None:
    frame = pd.DataFrame({"k": [1, 1, 2, 2], "x": [1, 5, 3, 5]})
    groups = {"low": [3, 3], "high": [5, 5], "odd": [0, 0]}
    rows = {"bound": [3, 5, 3, 5], "lower": [1, 0, 1, 0]}
    assert refusing(frame, [4, 4], groups, rows, [1, 1], [0, 1, 2, 1]) == {"halves"}


@pytest.mark.usefixtures("apart")
def test_half_an_odd_number_is_no_whole_one() -> None:
    groups, rows = {"low": [1], "high": [2], "odd": [0]}, {"bound": [1, 2], "lower": [1, 0]}
    half = 3 * pow(2, -1, R) % R
    assert refusing(one(1, 3), [half], groups, rows, [1], [1, 1], [1, 2]) == {"middle"}
    # Prices may have whole medians, whatever their digits.
    prices = pd.DataFrame({"k": 1, "x": [1.5, 2.5]})
    groups, rows = {"low": [15], "high": [26]}, {"bound": [15, 26], "lower": [1, 0]}
    assert refusing(prices, [41 * pow(20, -1, R) % R], groups, rows, [1], [1, 1], [15, 26]) == {"type"}


@pytest.mark.usefixtures("apart")
@pytest.mark.parametrize(
    ("values", "mid", "groups", "rows", "upper", "met", "refused"),
    [
        # The greatest value is said to be on the lower side: then the bounds change places.
        ((1, 3, 5, 9), 6, (9, 3, 0), ([9, 3, 3, 9], [1, 0, 0, 1]), 2, [0, 1, 0, 1], {"middle"}),
        # A value is beyond its bound.
        ((1, 3, 5, 9), 2, (1, 3, 0), ([1, 3, 1, 3], [1, 0, 1, 0]), 2, [1, 1, 0, 0], {"sides"}),
        # A bound that no value has, or none of that side.
        ((1, 2, 4, 9), 2, (2, 2, 0), ([2, 2, 2, 2], [1, 1, 0, 0]), 2, [0, 1, 1, 0], {"halves"}),
        ((1, 2, 4, 9), 2, (2, 2, 0), ([2, 2, 2, 2], [1, 1, 0, 0]), 2, [0, 2, 0, 0], {"halves"}),
        # Sides of different size: two more above, two more below, none of an odd number that is even.
        ((1, 3, 5, 9), 2, (1, 3, 0), ([1, 3, 3, 3], [1, 0, 0, 0]), 3, [1, 1, 0, 0], {"halves"}),
        ((1, 3, 5, 5), 5, (5, 5, 2), ([5, 5, 5, 5], [1, 1, 1, 0]), 1, [0, 0, 1, -1], {"middle"}),
        ((1, 3, 5, 9), 3, (3, 3, 1), ([3, 3, 3, 3], [1, 1, 0, 0]), 2, [0, 1, 0, 0], {"halves"}),
        # Of an odd number the middle is no middle between two.
        ((1, 3, 5), 4, (3, 5, 1), ([3, 3, 5], [1, 1, 0]), 1, [0, 1, 0], {"middle"}),
        # A row is on no side, or on both by half.
        ((1, 3, 5, 9), 4, (3, 5, 0), ([3, 3, 5, 5], [1, 1, 0, 2]), 2, [0, 1, 1, 0], {"sides", "halves"}),
        # Nulls are no values, and 3 is not between 0 and 5.
        ((None, 1, 5, 9), 3, (1, 5, 0), ([1, 1, 5, 5], [1, 1, 0, 0]), 2, [0, 1, 1, 0], {"halves"}),
    ],
)
def test_no_other_middle_is_believed(
    values: tuple[int | None, ...],
    mid: int,
    groups: tuple[int, int, int],
    rows: tuple[list[int], list[int]],
    upper: int,
    met: list[int],
    refused: set[str],
) -> None:
    hidden = {name: [cell] for name, cell in zip(("low", "high", "odd"), groups, strict=True)}
    beside = dict(zip(("bound", "lower"), rows, strict=True))
    assert refusing(one(*values), [mid], hidden, beside, [upper], met) == refused
