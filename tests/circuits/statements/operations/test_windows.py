"""The operations that set a column from other rows agree with pandas, and are exact."""

from decimal import Decimal

import numpy as np
import pandas as pd
import pytest

import zkp_nb as zkp
from tests.circuits.statements.forging import forged
from tests.circuits.statements.frames import Case, committed
from zkp_nb.circuits.exactness import Chain
from zkp_nb.circuits.freedom import Cause
from zkp_nb.errors import StatementError, StatementFalse

TIMES = pd.to_datetime([3, 86_400, 5, 5, 0, 77, 5], unit="s")
TABLE = pd.DataFrame(
    {
        "key": ["a", "b", "a", None, "a", "b", "a"],
        "half": [1, 1, 1, 2, 2, 1, 1],
        "row": [5, -3, 5, 2**40, 1, 0, 5],
        "window": pd.array([None, 4, 9, None, None, 4, -2], "Int64"),
        "price": [1.25, 2.5, 0.75, 0.5, 4, 2.5, 1.25],
        "float": [np.pi, None, -1 / 3, np.inf, np.pi, 1e-300, None],
        "flag": [True, False, False, True, True, False, True],
        "time": TIMES,
        "zoned": TIMES.tz_localize("Europe/Kyiv"),
        "duration": TIMES - TIMES[0],
        "hashed": [None, "x", "", None, "y", None, None],
        "packed": ["p", None, None, "q" * 35, None, "", "p"],
    }
)
ORDERED = ["row", "window", "price", "float", "zoned"]
GROUPINGS = [(), ("key",), ("key", "half")]


def stated(claim, table, values, **declared):
    widths = {"packed": 40} if "packed" in table else {}
    parent = committed(table, "in", widths=widths)
    if "packed" in table and values.name == "packed":
        widths = widths | {"new": 40}
    return Case(claim, committed(table.assign(new=values), "out", [parent], widths=widths, **declared))


def freedoms(case):
    return Chain([], case.records, {}).freedoms(case.statement)


def assert_proven(claim, column, by, function):
    """The claim holds for what pandas computes, exactly, and for no other order of those values."""
    table = TABLE[[*by, column]]
    values = function((table.groupby(list(by)) if by else table)[column])
    case = stated(claim, table, values)
    assert case.statement.is_plan
    assert case.holds()
    assert (freedoms(case), case.statement.bounds(case.records)) == ((), {})
    assert case.statement.order_sources(case.records) == [*case.statement.inputs]
    with pytest.raises(StatementFalse):
        stated(claim, table, values.iloc[np.roll(range(len(values)), 1)].set_axis(values.index))
    return case


@pytest.mark.slow("circuits", one_in=9)
@pytest.mark.parametrize(("by", "periods"), [((), 2), ((), -1), (("key",), 1), (("key", "half"), -1)])
@pytest.mark.parametrize("column", [*ORDERED, "hashed", "packed"])
def test_lags(column, by, periods):
    claim = zkp.lag(column, periods, within=by, into="new")
    assert_proven(claim, column, by, lambda values: values.shift(periods))


@pytest.mark.parametrize(("by", "periods"), [((), -1), (("key",), 1)])
@pytest.mark.parametrize("column", ["row", "window", "price", "time", "zoned", "duration"])
def test_differences(column, by, periods):
    claim = zkp.difference(column, periods, within=by, into="new")
    assert_proven(claim, column, by, lambda values: values.diff(periods))


@pytest.mark.parametrize("by", GROUPINGS[:2])
@pytest.mark.parametrize("fill", ["ffill", "bfill"])
@pytest.mark.parametrize("column", ["window", "float", "hashed", "packed"])
def test_fills(column, fill, by):
    claim = getattr(zkp, fill)(column, within=by, into="new")
    assert_proven(claim, column, by, lambda values: getattr(values, fill)())


@pytest.mark.parametrize("by", GROUPINGS[:2])
@pytest.mark.parametrize("column", ["row", "price", "flag", "duration"])
def test_running_sums(column, by):
    assert_proven(zkp.running_sum(column, within=by, into="new"), column, by, lambda values: values.cumsum())


@pytest.mark.parametrize(("window", "partial"), [(1, False), (3, False), (3, True), (7, False), (9, True)])
def test_rolling_sums(window, partial):
    claim = zkp.rolling_sum("price", window, partial=partial, into="new")
    assert_proven(claim, "price", (), lambda values: values.rolling(window, 1 if partial else window).sum())


@pytest.mark.parametrize(("by", "which"), [((), "max"), (("key",), "min")])
@pytest.mark.parametrize("column", ORDERED)
def test_running_extremes(column, by, which):
    claim = getattr(zkp, f"running_{which}")(column, within=by, into="new")
    assert_proven(claim, column, by, lambda values: getattr(values, f"cum{which}")())


@pytest.mark.slow("circuits", one_in=9)
@pytest.mark.parametrize("method", ["average", "min", "max", "dense", "first"])
@pytest.mark.parametrize(
    ("column", "by", "descending"),
    [("window", (), True), ("float", (), False), ("row", ("key",), False), ("time", ("key", "half"), True)],
)
def test_ranks(column, by, descending, method):
    claim = zkp.rank(column, method=method, descending=descending, within=by, into="new")
    case = assert_proven(
        claim, column, by, lambda values: values.rank(method=method, ascending=not descending)
    )
    assert bool(case.statement.order_sensitive_inputs(case.records)) == (method == "first")


@pytest.mark.parametrize("key", ["key", "float", "zoned", "packed", "window"])
def test_running_counts(key):
    case = assert_proven(zkp.running_count(key, into="new"), "row", (key,), lambda values: values.cumcount())
    assert [*case.statement.unique_keys(lambda _: [{"row"}])] == [{"row"}, (key, "new")]


@pytest.mark.parametrize("column", ["window", "float", "hashed", "packed"])
def test_lags_by_place(column):
    groups = TABLE.groupby("key")
    table = TABLE[["key", column]].assign(place=groups.cumcount())[::-1]
    claim = zkp.place_lag(column, 2, within="key", place="place", into="new")
    case = stated(claim, table, groups[column].shift(2))
    assert case.holds()
    assert freedoms(case) == ()
    assert case.statement.order_sources(case.records) == [*case.statement.inputs]
    with pytest.raises(StatementFalse):
        stated(claim, table, groups[column].shift(1))


@pytest.mark.parametrize(("prices", "causes"), [([10, 20, 30], [Cause.TIES]), ([10, 10, 30], [])])
def test_a_lag_by_a_repeated_place_is_weak_if_the_values_differ(prices, causes):
    table = pd.DataFrame({"shop": 1, "place": [0, 0, 1], "price": prices})
    claim = zkp.place_lag("price", 1, within="shop", place="place", into="new")
    case = stated(claim, table, pd.Series([None, None, 10], dtype="Int64"))
    assert case.holds()
    assert [freedom.cause for freedom in freedoms(case)] == causes


def test_a_column_of_a_rounded_type_is_filled_without_a_tolerance():
    table = pd.DataFrame({"x": [1 / 3, None, 2 / 7]})
    parent = committed(table, "in", scales={"x": 2})
    output = committed(table.ffill(), "out", [parent], scales={"x": 2})
    assert output.table.column("x").type.rounded
    case = Case(zkp.ffill("x"), output)
    assert case.holds()
    assert case.statement.bounds(case.records) == {}
    assert forged(case, (output, "x", "value", 1, 34))


def test_wide_numbers_and_a_replaced_column():
    table = pd.DataFrame({"x": [Decimal(10**24), Decimal(-(10**25)), Decimal(7)]})
    parent = committed(table, "in")
    for claim, values in ((zkp.running_sum("x"), table.x.cumsum()), (zkp.lag("x"), table.x.shift())):
        assert Case(claim, committed(table.assign(x=values), "out", [parent])).holds()


@pytest.mark.parametrize(
    "claim",
    [
        zkp.lag("x", 3, into="new"),
        zkp.ffill("x", into="new"),
        zkp.rank("x", into="new"),
        zkp.running_max("x", into="new"),
        zkp.running_count("x", into="new"),
    ],
    ids=repr,
)
def test_a_single_null(claim):
    table = pd.DataFrame({"x": [None]}, dtype="Int64")
    assert stated(claim, table, table.x).holds()


def test_every_cell_is_constrained():
    table = TABLE[["key", "row"]]
    case = stated(zkp.rank("row", within="key", into="new"), table, table.groupby("key").row.rank())
    output = case.subjects[case.statement.outputs[0]]
    for edit in (
        ("new", "value", 0, 20),
        ("new", "null", 3, False),
        ("row", "value", 3, 0),
        ("key", "tail", 1, 1),
    ):
        assert forged(case, (output, *edit))


def test_a_false_claim_names_the_column():
    with pytest.raises(StatementFalse, match="Column 'new' of `out` has other values"):
        stated(zkp.lag("row", into="new"), TABLE, TABLE.row.shift() + 1)


def test_sentences():
    table = TABLE[["key", "row"]].rename(columns={"row": "x"})
    assert stated(zkp.difference("x", into="new"), table, table.x.diff()).sentence == (
        "`out` has the rows of `in` in the same order, with new = x minus x of 1 row before."
    )
    claim = zkp.rank("x", within="key", method="dense", into="new")
    assert stated(claim, table, table.groupby("key").x.rank("dense")).sentence.endswith(
        "equal values have one rank, and the next value has the next. Null where x or a key is."
    )


@pytest.mark.parametrize(
    ("claim", "message"),
    [
        (zkp.lag("row", 0, into="new"), "shift by 0 rows"),
        (zkp.lag("row", 2**25, into="new"), "at most 16,777,216 in either direction"),
        (zkp.lag("row", 2, within="key", into="new"), "only a shift by one row"),
        (zkp.lag("other", into="new"), "`in` has no column 'other'"),
        (zkp.lag("row", into="other"), "`out` has no column 'other'"),
        (zkp.lag("row"), "does not have the columns of `in`"),
        (zkp.rolling_sum("row", 0, into="new"), "`window` must be a whole number of rows from 1"),
        (zkp.running_sum("window", into="new"), "has nulls, or can have them"),
        (zkp.running_sum("hashed", into="new"), "has no sum"),
        (zkp.difference("flag", into="new"), "is bool"),
        (zkp.difference("float", into="new"), "has no exact sum"),
        (zkp.running_count("new", into="new"), "cannot be one of the group keys"),
        (zkp.running_count(["key", "key"], into="new"), "named twice"),
        (zkp.place_lag("row", 1, within="key", place="price", into="new"), "is not an integer column"),
    ],
    ids=repr,
)
def test_what_cannot_be_claimed(claim, message):
    with pytest.raises(StatementError, match=message):
        stated(claim, TABLE, TABLE.half)


@pytest.mark.parametrize("claim", [zkp.ffill("zoned"), zkp.running_max("zoned")], ids=repr)
def test_times_keep_their_zone(claim):
    table = TABLE[["zoned"]].sort_values("zoned")
    moved = table.assign(zoned=table.zoned.dt.tz_convert("Asia/Tokyo"))
    with pytest.raises(StatementError, match="Cells of different types"):
        Case(claim, committed(moved, "out", [committed(table, "in")], aligned=False))


def test_a_running_count_within_a_tolerance_is_not_known_to_be_unique():
    table = pd.DataFrame({"key": [1, 1, 1]})
    claim = zkp.running_count("key", into="new")
    exact, near = (stated(claim, table, pd.Series([0, 1, last])) for last in (2, np.nextafter(2, 3)))
    assert near.holds()
    assert [*exact.statement.unique_keys(lambda _: ())] == [("key", "new")]
    assert [*near.statement.unique_keys(lambda _: ())] == []
