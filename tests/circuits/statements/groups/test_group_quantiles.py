"""Quantiles of groups: what pandas says, and what a cheating prover would like to say."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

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
        "state": ["CA", "NY", "CA", "TX", "CA", "NY", "NY", "TX", None, "CA", "VT"],
        "income": [100.25, None, 50.5, -3, 7, 20, 21, -8, 5, 8, 4],
    }
)


def case_of(frame: pd.DataFrame, share: float, column: str = "income", by: str = "state") -> Case:
    found = frame.groupby(by)[column].quantile(share).round(9).reset_index(name="top")
    return Case(
        claims.grouped(by, top=(column, share)), committed(found, "tops", [committed(frame, "loans")])
    )


def output_of(case: Case) -> BoundTable:
    return case.subjects[case.statement.outputs[0]]


@pytest.mark.usefixtures("wide_limbs")
@pytest.mark.parametrize("share", [0.9, 0.25, 0.001])
def test_quantiles_of_numbers_with_nulls(share: float) -> None:
    case = case_of(LOANS, share)
    assert case.holds()
    assert max(case.sizes) <= 1024
    assert case.sentence == (
        f"`tops` has one row for each state of `loans` that is not null, with top = {share} quantile of income."
    )
    for row, cell in enumerate(output_of(case).table.column("top").data[0].tolist()):
        for other in (cell + 1, cell - 1, 10 * cell + 7):
            assert forged(case, (output_of(case), "top", "value", row, other)), (row, other)
    (said,) = case.statement.aggregates  # type: ignore[attr-defined]
    assert claimed(case, aggregates=(said.model_copy(update={"share": "0.8"}),))


def test_quantiles_that_are_rounded() -> None:
    tops = LOANS.groupby("state").income.quantile(0.9).round(1).reset_index(name="top")
    case = Case(claims.grouped("state", top=("income", 0.9)), committed(tops, "tops", [committed(LOANS)]))
    assert case.holds()
    assert case.sentence.endswith(
        "0.9 quantile of income rounded to the nearest multiple of 0.1 (ties either way)."
    )
    cell = int(output_of(case).table.column("top").data[0][1])
    assert forged(case, (output_of(case), "top", "value", 1, cell + 1))


@pytest.mark.slow("circuits")
@settings(max_examples=60, deadline=None)
@given(
    st.lists(
        st.tuples(st.sampled_from([None, 1, 2, 3]), st.sampled_from([None, -9, -1, 0, 1, 2, 250])),
        min_size=1,
        max_size=14,
    ),
    st.sampled_from([0.1, 0.25, 0.75, 0.9, 0.95, 0.999]),
)
def test_random_numbers(rows: list[tuple[int | None, int | None]], share: float) -> None:
    rows = [*rows, (1, 7), *((key, 0) for key, _ in rows)]  # no group is without values
    frame = pd.DataFrame({name: pd.array([row[at] for row in rows], "Int64") for at, name in enumerate("kx")})
    assert case_of(frame, share, "x", "k").holds()


def test_several_quantiles_beside_a_median_and_other_totals() -> None:
    ages = LOANS.assign(age=range(len(LOANS))).groupby("state").age
    found = pd.DataFrame(
        {
            "low": ages.quantile(0.1).round(9),
            "mid": ages.median(),
            "n": ages.count(),
            "high": ages.quantile(0.9).round(9),
        }
    )
    totals = {"low": ("age", 0.1), "mid": ("age", "median"), "n": ("age", "count"), "high": ("age", 0.9)}
    parent = committed(LOANS.assign(age=range(len(LOANS))))
    case = Case(claims.grouped("state", **totals), committed(found.reset_index(), "tops", [parent]))
    assert case.holds()
    for name in ("low", "mid", "high"):
        cell = int(output_of(case).table.column(name).data[0][1])
        assert forged(case, (output_of(case), name, "value", 1, cell + 1))


def test_what_is_no_quantile_is_said() -> None:
    child = committed(
        pd.DataFrame({"state": ["CA", "NY", "TX", "VT"], "top": [1, 2, 3, 4]}), "tops", [committed(LOANS)]
    )
    with pytest.raises(
        StatementFalse, match=r"3 values of 'top' in `tops` are not the 0.9 quantile of income"
    ):
        claims.grouped("state", top=("income", 0.9)).state(child)
    for share in (0.1234, 1.5, -0.1, 0.0):
        with pytest.raises(StatementError, match="must lie between 0 and 1, and have three digits at most"):
            claims.grouped("state", top=("income", share)).state(child)


# -- cheating ---------------------------------------------------------------------------------------

TASKS = ("keys", "sides", "halves", "way", "type")


@pytest.fixture
def apart(monkeypatch: pytest.MonkeyPatch) -> None:
    """Each task has a program of its own, which tells what refuses a cheat."""
    monkeypatch.setattr(Pack, "with_task", lambda self, task, alone: None)


def refusing(
    values: Sequence[int],
    top: int,
    group: tuple[int, int, int, int],
    rows: tuple[Sequence[int], Sequence[int]],
    upper: int,
    met: Sequence[int],
    others: Sequence[int] = (),
) -> set[str]:
    """What refuses another 0.75 quantile of one group, with hidden tables and aux columns of the prover's choice.

    Args:
        others: what stands in place of the values.
    """
    case = case_of(pd.DataFrame({"k": 1, "x": values}), 0.75, "x", "k")
    tables = dict(case.tables)
    of_groups, of_rows = case.statement.witnesses
    written = [
        (case.statement.inputs[0], {"x": others}),
        (case.statement.outputs[0], {"top": [top]}),
        (
            of_groups,
            {f"{name}0": [cell] for name, cell in zip(("low", "high", "odd", "rest"), group, strict=True)},
        ),
        (of_rows, {f"{name}0": cells for name, cells in zip(("bound", "lower"), rows, strict=True)}),
    ]
    for dataset, columns in written:
        for name, cells in columns.items():
            for row, cell in enumerate(cells):
                held = replace(case.subjects[dataset], table=tables[dataset])
                tables[dataset] = edited(held, name, "value", row, cell)
    found, own = set(), {"upper": [upper], "met": [*met]}
    witness = case.statement.witness(case.records, tables)
    for task, program, columns in zip(TASKS, case.programs, witness, strict=True):
        made = [own.get(each.label, column) for each, column in zip(program.aux, columns, strict=True)]
        if check(program, tables, made):
            found.add(task)
    return found


# Of five values the quantile is the fourth; of four it lies a quarter of the way from the third to the last one.
FIVE, FOUR = (0, 4, 8, 12, 16), (0, 4, 8, 12)


@pytest.mark.usefixtures("apart")
def test_an_honest_prover_is_believed() -> None:
    assert refusing(FIVE, 12, (12, 12, 1, 0), ([12] * 5, [1, 1, 1, 1, 0]), 1, [0, 0, 0, 1, 0]) == set()
    assert refusing(FOUR, 9, (8, 12, 0, 1), ([8, 8, 8, 12], [1, 1, 1, 0]), 1, [0, 0, 1, 1]) == set()


@pytest.mark.usefixtures("apart")
@pytest.mark.parametrize(
    ("values", "top", "group", "rows", "upper", "met", "refused"),
    [
        # Another rest, or none, which says how many values lie on each side.
        (FOUR, 10, (8, 12, 0, 2), ([8, 8, 8, 12], [1, 1, 1, 0]), 1, [0, 0, 1, 1], {"halves"}),
        (FOUR, 8, (8, 8, 1, 0), ([8, 8, 8, 8], [1, 1, 1, 0]), 1, [0, 0, 1, 0], {"halves"}),
        # A rest of more than the whole way makes room for a cut one value lower.
        (FOUR, 9, (4, 8, 0, 5), ([4, 4, 8, 8], [1, 1, 0, 0]), 2, [0, 1, 1, 0], {"way"}),
        (FOUR, 12, (12, 12, 1, -3), ([12] * 4, [1] * 4), 0, [0, 0, 0, 1], {"way"}),
        # Where there is a rest, the next value counts; and where there is none, the value itself does.
        (FOUR, 8, (8, 8, 1, 1), ([8, 8, 8, 8], [1, 1, 1, 0]), 1, [0, 0, 1, 0], {"way"}),
        (FIVE, 13, (12, 16, 0, 0), ([12, 12, 12, 12, 16], [1, 1, 1, 1, 0]), 1, [0, 0, 0, 1, 1], {"way"}),
        # A value that is not the next one.
        (FOUR, 10, (8, 16, 0, 1), ([8, 8, 8, 16], [1, 1, 1, 0]), 1, [0, 0, 1, 1], {"sides", "halves"}),
    ],
)
def test_no_other_quantile_is_believed(
    values: Sequence[int],
    top: int,
    group: tuple[int, int, int, int],
    rows: tuple[Sequence[int], Sequence[int]],
    upper: int,
    met: Sequence[int],
    refused: set[str],
) -> None:
    assert refusing(values, top, group, rows, upper, met) == refused


@pytest.mark.usefixtures("apart")
def test_a_quarter_of_an_odd_number_is_no_whole_one() -> None:
    quarter = 33 * pow(4, -1, R) % R
    rows = [8, 8, 8, 9], [1, 1, 1, 0]
    assert refusing(FOUR, quarter, (8, 9, 0, 1), rows, 1, [0, 0, 1, 1], (0, 4, 8, 9)) == {"type"}
