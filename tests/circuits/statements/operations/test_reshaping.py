"""The operations `pivot` and `with-totals` agree with pandas."""

import numpy as np
import pandas as pd
import pytest

import zkp_nb as zkp
from tests.circuits.statements.forging import forged
from tests.circuits.statements.frames import Case, committed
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


@pytest.mark.slow("circuits", one_in=9)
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


GROUPS = pd.DataFrame(
    {
        "key": ["a", "a", "b", "b", "b", None, "c", "c"],
        "n": [1, 2, 3, 4, 9, 6, -7, 2**40],
        "price": [1.25, 2.5, None, 4, 5.01, 0, 1, 1.05],
        "flag": [True, False] * 4,
        "time": pd.to_datetime([0, 2, 9, 4, 5, 1, 8, 8], unit="s"),
        "duration": pd.to_timedelta([0, 3, 9, None, 5, 1, 8, 8], unit="s"),
        "float": [np.pi, -1 / 3, 2 / 7, 1e300] * 2,
    }
)


@pytest.mark.slow("circuits", one_in=9)
@pytest.mark.parametrize(
    ("column", "function", "digits"),
    [
        *((column, "sum", None) for column in ("n", "flag", "duration")),
        *((column, "max", None) for column in ("n", "time", "float")),
        *((column, "median", None) for column in ("n", "time")),
        *(("price", function, 2) for function in ("sum", "mean", "median", "var", 0.9)),
        ("price", "count", None),
        ("flag", "mean", 3),
    ],
)
def test_totals_beside_rows(column, function, digits):
    table = GROUPS[["key", column]]
    total = table.groupby("key")[column].transform(*(["quantile", 0.9] if function == 0.9 else [function]))
    if digits:
        total = total.round(digits)
    new = stated(zkp.with_totals("key", total=(column, function)), table.assign(total=total), table)
    assert new.statement.is_plan
    assert new.holds()
    output = new.subjects[new.statement.outputs[0]]
    assert forged(new, (output, "total", "value", 2, int(output.table.column("total").data[0][2]) + 2))
    assert forged(new, (output, "total", "null", 5, False))
    with pytest.raises(StatementFalse):
        stated(
            zkp.with_totals("key", total=(column, function)),
            table.assign(total=total.iloc[[2, 2, 0, 0, 0, 5, 6, 7]].array)[::-1],
            table,
        )


@pytest.mark.parametrize("mean", [1, 2])
def test_a_tie_of_a_mean_goes_either_way(mean):
    table = pd.DataFrame({"key": 1, "x": [1, 2]})
    claim = zkp.with_totals("key", mean=("x", "mean"), rows="size")
    assert stated(claim, table.assign(mean=mean, rows=2), table).holds()
    with pytest.raises(StatementFalse):
        stated(claim, table.assign(mean=3 * mean - 3, rows=2), table)


def test_a_sum_without_values_is_zero():
    table = pd.DataFrame({"key": [1, 2], "x": [None, 5]})
    assert stated(zkp.with_totals("key", x=("x", "sum")), table.fillna(0), table).holds()
    with pytest.raises(StatementError, match="named twice"):
        stated(zkp.with_totals("key", key=("x", "sum")), table, table)
