"""The operation `pivot` agrees with pandas, and proves that every value has its column."""

import numpy as np
import pandas as pd
import pytest

import zkp_nb as zkp
from tests.statements.forging import forged
from tests.statements.frames import Case, committed
from zkp_nb.circuits.exactness import Chain
from zkp_nb.errors import StatementError, StatementFalse

TABLE = pd.DataFrame(
    {
        "shop": [1, 1, 2, 2, 1, 3, None, 4],
        "others": ["a", "a", "b", "c", "a", "b", "a", "a"],
        "month": ["jan", "feb", "jan", "jan", None, "feb", "mar", None],
        "day": pd.to_datetime([0, 1, 0, 0, 1, 1, 0, 1], unit="D"),
        "float": [np.pi, -1 / 3] * 4,
        "price": [1.5, 2.25, None, 4, 5, 0, 1, 1],
        "n": range(8),
        "flag": [True, False] * 4,
    }
)


def pivoted(by="shop", across="month", values="n", function="sum"):
    wide = TABLE.pivot_table(values or "n", by, across, "count" if function == "size" else function, 0)
    names = {value: f"c{number}" for number, value in enumerate(wide.columns)}
    claim = zkp.pivot(by, across, values, function=function, columns=names)
    return claim, wide.rename(columns=names).reset_index()


def stated(claim, wide, table=TABLE, **declared):
    return Case(claim, committed(wide, "out", [committed(table, "in", **declared)]))


@pytest.mark.parametrize(
    "arguments",
    [
        {},
        {"values": "price"},
        {"values": "flag"},
        {"values": "price", "function": "count"},
        {"values": "others", "function": "count"},
        {"values": None, "function": "size"},
        {"by": ["others", "shop"]},
        {"by": "float"},
        *({"across": across} for across in ("day", "float", "flag", "price")),
    ],
    ids=str,
)
def test_pivot_tables(arguments):
    claim, wide = pivoted(**arguments)
    case = stated(claim, wide[::-1])
    assert case.statement.is_plan
    assert case.holds()
    assert Chain([], case.records, {}).freedoms(case.statement) == ()
    assert case.statement.bounds(case.records) == {}
    for false in (wide.assign(c1=wide.c1 + 1), wide[1:], pd.concat([wide, wide[:1]])):
        with pytest.raises(StatementFalse, match="`out` is not that pivot table of `in`"):
            stated(claim, false)


def test_packed_strings():
    assert stated(*pivoted(by="others"), widths={"others": 8, "month": 8}).holds()


def test_twelve_columns_that_are_named_as_their_values():
    table = pd.DataFrame({"k": np.arange(30) % 5, "month": np.arange(30) % 12, "x": range(30)})
    wide = table.pivot_table("x", "k", "month", "sum", 0).rename(columns=str).reset_index()
    assert stated(zkp.pivot("k", "month", "x"), wide, table).holds()


def test_a_value_without_a_column_has_no_proof():
    table = pd.DataFrame({"k": [1, 1], "m": [1, 2], "x": [5, 0]})
    claim, wide = zkp.pivot("k", "m", "x"), pd.DataFrame({"k": [1], "1": [5]})
    with pytest.raises(StatementFalse, match="a column for every value of 'm'"):
        stated(claim, wide, table)
    with pytest.raises(StatementError, match="with nulls"):
        stated(claim, wide.assign(**{"1": pd.array([None], "Int64")}), table)
    case = stated(claim, wide, table.assign(m=1))
    assert forged(case, (case.subjects[case.statement.inputs[0]], "m", "value", 1, 2))


def test_what_cannot_be_claimed():
    claim, wide = pivoted()
    with pytest.raises(StatementError, match="each column of its output"):
        stated(claim, wide.assign(more=1))
    with pytest.raises(StatementError, match="named twice"):
        stated(zkp.pivot("shop", "n"), wide.set_axis(["shop", "1", "1.0"], axis=1))
    with pytest.raises(StatementError, match="number of rows takes none"):
        zkp.pivot("shop", "month", function="sum")
