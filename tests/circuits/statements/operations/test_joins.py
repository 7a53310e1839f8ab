"""The operations that match rows by their keys."""

from decimal import Decimal
from functools import partial

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.circuits.statements.forging import forged
from tests.circuits.statements.frames import Case, committed
from zkp_nb.circuits.statement import parse
from zkp_nb.errors import StatementError, StatementFalse

KEYS = {
    "int": pd.array([1, 2, 3, 4, None], "Int64"),
    "decimal": [0.5, -1.25, 3.0, 4.5, None],
    "float": [1 / 3, -1e300, float("inf"), 2 / 7, None],
    "time": pd.to_datetime(["2020-01-01", "1960-01-02", "2020-01-03", "2030-01-01", None]),
    "hashed": ["a", "", "c", "dd", None],
    "packed": ["a", "", "c", "dd", None],
}
LEFT_KEYS, RIGHT_KEYS = [0, 1, 4, 0, 2], [0, 3, 0, 4, 2]
FOUND = pd.Series([True, False, False, True, True])


def frames(kind="int"):
    keys = pd.Series(KEYS[kind])
    left = pd.DataFrame({"k": keys[LEFT_KEYS].reset_index(drop=True), "row": [5, 6, 7, 5, 9]})
    right = pd.DataFrame({"k": keys[RIGHT_KEYS].reset_index(drop=True), "y": [1 / 3, 2.0, None, 4.0, 5.0]})
    return left, right


def stated(claim, child, kind="int", right=None):
    declared = {"widths": {"k": 8}} if kind == "packed" else {}
    left, other = frames(kind)
    parent = committed(left, "left", **declared)
    other = committed(other if right is None else right, "right", **declared)
    return Case(claim(other), committed(child, "out", [parent, other], **declared), other)


def assert_exact(case):
    assert case.statement.is_plan
    assert case.holds()
    assert not [*case.statement.freedoms(case.records, {})]
    assert not case.statement.bounds(case.records)


def pairs(how, kind="int"):
    left, right = frames(kind)
    return left.merge(right.dropna(subset="k"), on="k", how=how)


@pytest.mark.parametrize("kind", KEYS)
@pytest.mark.parametrize("anti", [False, True])
def test_a_semi_join(kind, anti):
    claim = zkp.anti_join if anti else zkp.semi_join
    case = stated(lambda right: claim(right, "k"), frames(kind)[0][anti != FOUND][::-1], kind)
    assert_exact(case)
    how = "does not occur" if anti else "occurs"
    assert case.sentence == f"`out` is exactly the rows of `left` whose k {how} in `right`, in any order."


def test_a_semi_join_may_drop_its_key():
    case = stated(lambda right: zkp.semi_join(right, "k"), frames()[0].loc[FOUND, ["row"]])
    assert_exact(case)
    assert "reduced to" in case.sentence


@pytest.mark.parametrize("rows", [[0, 3], [0, 3, 1], [0, 4, 4], [0, 3, 2]])
def test_other_rows_are_no_semi_join(rows):
    with pytest.raises(StatementFalse):
        stated(lambda right: zkp.semi_join(right, "k"), frames()[0].iloc[rows])


def test_keys_of_different_types_are_refused():
    with pytest.raises(StatementError, match="different types"):
        stated(lambda right: zkp.anti_join(right, "k"), frames()[0], right=frames("float")[1])


@pytest.mark.parametrize("kind", KEYS)
def test_flags_keep_the_order_of_rows(kind):
    case = stated(
        lambda right: zkp.flag_known("known", right, "k"), frames(kind)[0].assign(known=FOUND), kind
    )
    assert_exact(case)
    assert case.statement.order_sources(case.records) == [case.statement.inputs[0]]
    assert not case.statement.order_sensitive_inputs(case.records)


@pytest.mark.parametrize("anti", [False, True])
@pytest.mark.parametrize("into", ["known", "k"])
def test_flags_may_be_numbers_or_unknown(anti, into):
    flags = (anti != FOUND).astype("Int64")
    for column, note in (
        (flags, "a null occurs nowhere."),
        (flags.mask(flags.index == 2), "null where a key is."),
    ):
        child = frames()[0].assign(**{into: column})
        case = stated(lambda right: zkp.flag_known(into, right, "k", anti=anti), child)
        assert_exact(case)
        assert case.sentence.endswith(note)


@pytest.mark.parametrize(
    "change",
    [
        lambda out: out.assign(known=~FOUND),
        lambda out: out.assign(known=FOUND * 2),
        lambda out: out.assign(known=FOUND.astype("boolean").mask(out.index == 1)),
        lambda out: out.assign(row=5),
        lambda out: out[::-1],
        lambda out: out[:4],
    ],
)
def test_other_flags_are_false(change):
    with pytest.raises(StatementFalse):
        stated(lambda right: zkp.flag_known("known", right, "k"), change(frames()[0].assign(known=FOUND)))


@pytest.mark.parametrize(
    ("columns", "message"),
    [({"known": "a"}, "not true or false"), ({"known": FOUND, "more": 1}, "columns of `left`")],
)
def test_flags_need_their_type_and_no_other_new_column(columns, message):
    with pytest.raises(StatementError, match=message):
        stated(lambda right: zkp.flag_known("known", right, "k"), frames()[0].assign(**columns))


@pytest.mark.parametrize("kind", KEYS)
@pytest.mark.parametrize("how", ["inner", "left"])
def test_a_many_to_many_join(how, kind):
    claim = zkp.left_join if how == "left" else zkp.inner_join
    case = stated(lambda right: claim(right, "k"), pairs(how, kind), kind)
    assert case.statement.kind == "many-to-many-join"
    assert_exact(case)


@pytest.mark.parametrize("how", ["inner", "left"])
def test_rounded_columns_are_joined_exactly(how):
    left, right = committed(frames()[0], "left"), committed(frames()[1], "right", scales={"y": 2})
    out = committed(pairs(how), "out", [left, right], scales={"y": 2})
    assert out.source.column("y").type.rounded
    case = Case((zkp.left_join if how == "left" else zkp.inner_join)(right, "k"), out, right)
    assert_exact(case)
    assert forged(case, (out, "y", "value", 0, 34))


def test_a_joined_decimal_has_no_tolerance():
    left, right = frames()
    right = right.assign(y=Decimal("1.000000000000001"))
    child = left.merge(right.dropna(subset="k"), on="k")
    claim = partial(zkp.inner_join, on="k")
    assert_exact(stated(claim, child, right=right))
    with pytest.raises(StatementFalse):
        stated(claim, child.assign(y=Decimal("1.000000000000002")), right=right)


def test_columns_of_the_same_name_are_told_apart():
    left, right = frames()
    right = right.dropna(subset="k").assign(row=[1, 2, 3, 4])
    for out, name in ((left.merge(right, on="k"), "row_x"), (right.merge(left, on="k"), "row_y")):
        case = stated(lambda other: zkp.inner_join(other, "k"), out, right=right)
        assert_exact(case)
        assert f"`left` ({name} = `row`)" in case.sentence


@pytest.mark.parametrize(
    "child", [pairs("left"), pairs("inner").iloc[[0, 0, 0, 3, 4]], pairs("inner").assign(row=5)]
)
def test_other_pairs_are_false(child):
    with pytest.raises(StatementFalse):
        stated(lambda right: zkp.inner_join(right, "k"), child)


@pytest.mark.parametrize(
    ("claim", "child", "change"),
    [
        (zkp.semi_join, frames()[0][FOUND], {"anti": True}),
        (zkp.semi_join, frames()[0][FOUND], {"on": ["row"]}),
        (zkp.semi_join, frames()[0][FOUND], {"on": ["k", "row"]}),
        (zkp.semi_join, frames()[0].loc[FOUND, ["k"]], {"columns": None}),
        (zkp.inner_join, pairs("inner"), {"keeps_left": True}),
        (zkp.inner_join, pairs("inner"), {"reduced": True}),
        (zkp.inner_join, pairs("inner"), {"right": [{"name": "y", "column": "missing"}]}),
    ],
)
def test_other_parameters_are_refused(claim, child, change):
    case = stated(lambda right: claim(right, "k"), child)
    document = case.statement.document()
    document["parameters"] |= change
    with pytest.raises(StatementError):
        parse(document).programs(case.records)
