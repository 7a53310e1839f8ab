"""Values some places before within a key, and what a cheating prover would like them to be."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np
import pandas as pd
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.legacy import claims
from zkp_nb.errors import StatementError, StatementFalse

from ..forging import claimed, forged
from ..frames import Case, committed
from ..model import check

SALES = pd.DataFrame(
    {
        "shop": ["a", "b", "a", "a", None, "b", "a", "b", "a", None],
        "price": [1.5, 2, None, 4, 5, 6, 7, 8, 9, 10],
        "city": [*"qwertyuiop"],
    }
)


def case_of(frame: pd.DataFrame, periods: int, column: str = "price", by: str | list[str] = "shop") -> Case:
    unkeyed = frame[[by] if isinstance(by, str) else by].isna().any(axis=1)
    places = frame.groupby(by).cumcount().astype("Int64").mask(unkeyed)
    parent = frame.assign(nth=places)
    child = parent.assign(before=frame.groupby(by)[column].shift(periods))
    claim = claims.place_lag(column, periods, within=by, place="nth", into="before")
    return Case(claim, committed(child, "out", [committed(parent, "in")]))


@pytest.mark.usefixtures("wide_limbs")
@pytest.mark.parametrize("column", ["price", "city"])
def test_values_of_several_rows_before(column: str) -> None:
    case = case_of(SALES, 2, column)
    assert case.holds()
    assert max(case.sizes) <= 1024
    assert case.sentence.endswith(
        f"with `before` = {column} of a row of the same shop whose nth is 2 less; null where nth is below 2, or a "
        "key is null."
    )
    (output,) = (case.subjects[each] for each in case.statement.outputs)
    part = "value" if column == "price" else "head"
    for row in (3, 6, 7, 8):
        held = output.table.column("before").data[0]
        assert forged(case, (output, "before", part, row, int(held[row]) + 1))
    # The last value is not that of two rows before, and who has none has none.
    assert forged(case, (output, "before", "null", 8, True))
    assert forged(case, (output, "before", "null", 0, False))
    assert forged(case, (output, "before", "null", 4, False))
    assert claimed(case, periods=1)


@settings(max_examples=40, deadline=None)
@given(
    st.lists(
        st.tuples(st.sampled_from([1, 2, 3]), st.sampled_from([0, 1]), st.integers(-9, 9)),
        min_size=1,
        max_size=14,
    ),
    st.integers(1, 5),
)
def test_random_rows(rows: list[tuple[int, int, int]], periods: int) -> None:
    frame = pd.DataFrame(rows, columns=["k", "l", "x"])
    frame = frame.assign(x=frame.x.astype("Int64"))
    assert case_of(frame, periods, "x", ["k", "l"]).holds()


def test_what_is_no_such_value_is_refused() -> None:
    frame = SALES.assign(nth=SALES.groupby("shop").cumcount())
    shifted = frame.assign(before=SALES.price.shift(2))
    child = committed(shifted, "out", [committed(frame, "in")])
    with pytest.raises(StatementFalse, match="column 'before' of `out`"):
        claims.place_lag("price", 2, within="shop", place="nth", into="before").state(child)
    with pytest.raises(StatementError, match="is not an integer column"):
        claims.place_lag("price", 2, within="shop", place="city", into="before").state(child)
    full = committed(frame.assign(before=1), "out", [committed(frame, "in")])
    with pytest.raises(StatementError, match="is not nullable, but rows with no row"):
        claims.place_lag("price", 2, within="shop", place="nth", into="before").state(full)


@pytest.mark.parametrize(
    ("row", "null", "far"),
    [
        (8, True, 0),  # a row that has one is said to be among the first
        (0, False, 1),  # and one of the first to have one
    ],
)
def test_who_has_a_value_is_not_for_the_prover_to_say(row: int, null: bool, far: int) -> None:
    case = case_of(SALES, 2)
    (output,) = (case.subjects[each] for each in case.statement.outputs)
    tables = dict(case.tables)
    cells = output.table.column("before")
    assert cells.null is not None
    nulls, values = cells.null.copy(), cells.data[0].copy()
    nulls[row], values[row] = null, 0
    changed = type(cells).of("before", cells.type, (values,), nulls)
    columns = tuple(changed if each.name == "before" else each for each in output.table.columns)
    tables[output.dataset_id] = type(output.table)(output.table.n_rows, columns)

    def lied(label: str, column: Sequence[int]) -> Sequence[int]:
        if label != "far":
            return column
        found = np.array(column).tolist()
        found[row] = far
        return found

    witness = case.statement.witness(case.records, tables)
    refused = [
        check(
            program,
            tables,
            [lied(each.label, column) for each, column in zip(program.aux, made, strict=True)],
        )
        for program, made in zip(case.programs, witness, strict=True)
    ]
    assert any(refused)
