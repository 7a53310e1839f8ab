"""The operations that compute columns: their semantics, their hints, and what a dishonest prover cannot state."""

from contextlib import closing
from datetime import date, datetime, timedelta

import numpy as np
import pandas as pd
import pytest

import zkp_nb as zkp
from tests.circuits.statements.frames import Case, committed
from zkp_nb import col
from zkp_nb.circuits.exactness import Chain
from zkp_nb.circuits.operations import columns as operations
from zkp_nb.circuits.plans.fixed_point import rowwise_plan
from zkp_nb.circuits.statement import parse
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.formats.plan.expressions import Column
from zkp_nb.proving.statements.plans.statement import evaluated
from zkp_nb.table import from_frame

TIMES = pd.to_datetime(["2024-01-01 10:00", "2024-03-05 00:00", None, "2023-12-31 23:59", "2025-06-01 12:30"])
T = pd.DataFrame(
    {
        "n": pd.array([-3, 0, None, 7, 12], "Int64"),
        "price": [1.25, -0.5, 3.0, None, 10.75],
        "x": [1 / 3, -2 / 7, None, 1e-70 / 3, 22 / 7],
        "s": ["a", None, "b", "c", "a"],
        "raw": [b"a", b"\x00\xff", None, b"", b"a"],
        "mixed": ["a", 1, 2.5, "b", None],
        "at": TIMES,
        "zoned": TIMES.tz_localize("UTC"),
        "wait": pd.to_timedelta([-90, 30, None, 0, 3600], "s"),
        "day": [date(2024, 1, day) for day in range(1, 6)],
        "paid": [True, False, True, True, False],
    }
)
NOON, MINUTE, THIRD = datetime(2024, 1, 1, 12), timedelta(minutes=1), 1 / 3


def ints(*values):
    return pd.array(values, "Int64")


# The claim, given the module of claims, and the columns that it sets.
STEPS = {
    "formula": (lambda c: c.derive(y="n * price - 2.5"), {"y": [-6.25, -2.5, None, None, 126.5]}),
    "times": (lambda c: c.derive(y=col("at") + col("wait") + MINUTE), {"y": T["at"] + T.wait + MINUTE}),
    "seconds": (lambda c: c.derive(y=(col("at") - NOON).seconds()), {"y": (T["at"] - NOON).dt.total_seconds()}),
    "negation": (lambda c: c.flag("y", "not (n > 0)"), {"y": [True, True, True, False, False]}),
    "unequal": (lambda c: c.flag("y", "s != 'a'"), {"y": [0, 0, 1, 1, 0]}),
    "bytes": (lambda c: c.flag("y", col("raw") == b"a"), {"y": [True, False, False, False, True]}),
    "mixed": (lambda c: c.flag("y", col("mixed").isin(["a", "b"])), {"y": [True, False, False, True, False]}),
    "tiny float": (lambda c: c.flag("y", col("x") < 1e-70), {"y": [False, True, False, True, False]}),
    "duration": (lambda c: c.flag("y", col("wait") >= MINUTE), {"y": [False, False, False, False, True]}),
    "first case": (
        lambda c: c.choose("y", ("n > 5", "high"), ("n >= 0", "low")),
        {"y": [None, "low", None, "high", "high"]},
    ),
    "constant": (lambda c: c.choose("y", otherwise=3), {"y": [3] * 5}),
    "absolute": (lambda c: c.absolute("price"), {"price": T.price.abs()}),
    "absolute duration": (lambda c: c.absolute("wait"), {"wait": T.wait.abs()}),
    "clip": (lambda c: c.clip("n", 0.5, 10), {"n": [0.5, 0.5, None, 7, 10]}),
    "clip floats": (lambda c: c.clip("x", 0.1), {"x": T.x.clip(0.1)}),
    "clip times": (lambda c: c.clip("at", high=NOON), {"at": T["at"].clip(upper=NOON)}),
    "swap": (lambda c: c.replace("s", {"a": "b", "b": "a", "c": None}), {"s": ["b", None, "a", None, "b"]}),
    "lookup": (
        lambda c: c.replace("n", {key: f"#{key}" for key in range(8)}, others="null"),
        {"n": [None, "#0", None, "#7", None]},
    ),
    **{
        f"fill {name}": (lambda c, fill={name: value}: c.fill_nulls(fill), {name: T[name].fillna(value)})
        for name, value in {"n": 0, "x": THIRD, "s": "?", "raw": b"?", "mixed": "?", "at": NOON}.items()
    },
    "cut": (lambda c: c.cut("n", [-5, 0, 12], ["low", "high"], into="y"), {"y": ["low", "low", None, "high", "high"]}),
    "cut floats": (
        lambda c: c.cut("x", [-np.inf, 0, 0.1, THIRD, 1, None], range(5), into="y"),
        {"y": ints(2, 0, None, 1, 4)},
    ),
}  # fmt: skip

# These depend on the types of the columns, which hints do not know.
TYPED_STEPS = {
    "unknown": (lambda c: c.flag("y", "n > 0 or price > 0"), {"y": pd.array([1, 0, None, None, 1], "boolean")}),
    "float constants": (lambda c: c.choose("y", ("n > 0", 0.1), otherwise=THIRD), {"y": [THIRD] * 3 + [0.1] * 2}),
    "to floats": (
        lambda c: c.replace("s", {"a": THIRD, "b": 0.1}, others="null"),
        {"s": [THIRD, None, 0.1, None, THIRD]},
    ),
    "cast": (
        lambda c: c.cast(),
        {
            "paid": T.paid.astype("int64"), "day": pd.to_datetime(T.day), "at": TIMES.tz_localize("UTC"),
            "zoned": TIMES,
        },
    ),
    "other zone": (lambda c: c.cast("zoned"), {"zoned": T.zoned.dt.tz_convert("Asia/Tokyo")}),
}  # fmt: skip


def step(claim, child, parent=T, **declared):
    return Case(
        claim, committed(child, "out", [committed(parent, "in", **declared)], aligned=False, **declared)
    )


def freedoms(case):
    return Chain((), case.records, {}).freedoms(case.statement)


@pytest.mark.slow("circuits", one_in=9)
@pytest.mark.parametrize("name", STEPS | TYPED_STEPS)
def test_an_operation_is_exact(name):
    claim, columns = (STEPS | TYPED_STEPS)[name]
    new = step(claim(zkp), T.assign(**columns))
    assert new.statement.is_plan
    assert new.holds()
    assert not freedoms(new)
    assert not new.statement.bounds(new.records)


@pytest.mark.parametrize("name", [name for name in STEPS | TYPED_STEPS if name != "constant"])
def test_values_in_other_rows_are_false(name):
    claim, columns = (STEPS | TYPED_STEPS)[name]
    child, changed = T.assign(**columns), next(iter(columns))
    child[changed] = child[changed].iloc[[1, 2, 3, 4, 0]].array
    with pytest.raises(StatementFalse, match="`out` do not follow from `in`"):
        step(claim(zkp), child)


@pytest.mark.parametrize("name", STEPS)
def test_a_hint_gives_the_same_columns(name):
    claim, columns = STEPS[name]
    child = committed(T.assign(**columns), "out")
    exprs = {name: Column(name=name) for name in child.table.names} | claim(zkp).sets()
    assert evaluated(rowwise_plan(exprs, T.columns), {"t": committed(T, "in")}, child)[1] == 1


@pytest.mark.parametrize("right", [True, False])
@pytest.mark.parametrize("bins", [1, 3, 4, 5, 7, 12])
def test_bins_agree_with_pandas(bins, right):
    edges, parent = range(0, 2 * bins + 1, 2), pd.DataFrame({"n": range(2 * bins + 1)})
    # The outermost edges belong to their bins.
    labels = pd.cut(parent.n, [-1, *edges[1:-1], 99], labels=False, right=right)
    assert step(zkp.cut("n", edges, range(bins), right=right), parent.assign(n=labels), parent).holds()


def test_a_value_outside_of_all_bins_has_no_null_label():
    with pytest.raises(StatementFalse, match="outside of all bins"):
        step(zkp.cut("n", [0, 7, 12], [1, 2]), T.assign(n=ints(None, 1, None, 1, 2)))


@pytest.mark.parametrize(
    ("claim", "columns"),
    [
        (zkp.flag("y", col("age") >= "18"), {"y": [False, True]}),
        (zkp.choose("y", ("age > limit", 1), otherwise=0), {"y": [0, 1]}),
        (zkp.clip("age", "0"), {}),
        (zkp.cut("age", ["0", "18", "99"], [1, 2], into="y"), {"y": [1, 2]}),
    ],
    ids=repr,
)
def test_strings_are_not_ordered(claim, columns):
    parent = pd.DataFrame({"age": ["100", "9"], "limit": "18"})
    with pytest.raises(StatementError, match="has no order"):
        step(claim, parent.assign(**columns), parent)


def test_packed_strings():
    claim = zkp.replace("s", {"a": "long"})
    case = step(claim, T.replace({"s": {"a": "long"}}), widths={"s": 8})
    assert case.tables[case.statement.outputs[0]].column("s").type.words
    assert case.holds()


@pytest.mark.parametrize(
    ("claim", "columns"),
    [
        (zkp.derive(y="x * 3 + price"), {"y": T.x * 3 + T.price}),
        (zkp.fill_nulls(price=THIRD), {"price": T.price.fillna(THIRD)}),
    ],
    ids=repr,
)
def test_calculated_floats_have_a_tolerance(claim, columns):
    case = step(claim, T.assign(**columns))
    assert case.holds()
    assert case.statement.bounds(case.records).keys() == columns.keys()
    assert "to within" in case.sentence


def test_decimals_have_no_tolerance():
    parent = pd.DataFrame({"price": [123456789012.25, None]})
    with pytest.raises(StatementFalse):
        step(zkp.fill_nulls(price=0.75), parent.fillna(0.76), parent)


def test_a_copy_of_a_rounded_column_is_exact():
    table = from_frame(T[["n", "x"]]).rounded({"x"}, 3, {})
    assert table.column("x").type.rounded
    case = step(zkp.select(), table.select(["x"]), table)
    assert case.holds()
    assert not freedoms(case)
    assert case.sentence == "`out` has the rows of `in` in the same order, with the columns x."


def test_a_copy_is_not_approximated():
    with pytest.raises(StatementError, match="cannot be compared"):
        step(zkp.select(), T[["price"]] * (1 + 2**-52))


def test_a_selection_needs_no_witness_and_no_types():
    case = step(zkp.derive(name="s"), T[["s", "x", "n"]].rename(columns={"s": "name"}))
    assert not case.statement.witnesses
    assert [program.aux for program in case.programs] == [()]


@pytest.mark.parametrize(
    ("name", "change", "message"),
    [
        ("formula", {"columns": [{"name": "n", "formula": {"op": "column", "name": "n"}}]}, "other columns"),
        ("clip", {"columns": [{"column": "n", "low": 10, "high": 0.5}]}, "wrong order"),
        ("clip", {"columns": [{"column": "n", "low": 0.5, "high": high} for high in (3, 10)]}, "twice"),
        ("swap", {"pairs": [{"old": "a", "new": new} for new in "bc"]}, "twice"),
        ("cut", {"edges": [-5, 20, 12]}, "ascending"),
        ("cut", {"edges": [-5, None, 12]}, "lack a bound"),
        ("cut", {"labels": ["low"]}, "one label per bin"),
        ("cast", {"types": [["int", "bool"]] * 4}, "other types"),
        ("fill n", {"filled": [{"column": "n", "value": None}]}, "is null"),
        ("negation", {"unknown": True}, "not that of its operation"),
    ],
)
def test_parameters_that_would_make_the_sentence_false_are_refused(name, change, message):
    claim, columns = (STEPS | TYPED_STEPS)[name]
    case = step(claim(zkp), T.assign(**columns))
    document = case.statement.document()
    document["parameters"] |= change
    with pytest.raises(StatementError, match=message):
        parse(document).programs(case.records)


@pytest.mark.parametrize(
    "output", [T.drop(columns="s"), T.assign(more=1), T.head(4)], ids=["fewer", "more", "short"]
)
def test_the_output_has_the_other_columns_and_all_rows(output):
    with pytest.raises(StatementError, match=r"does not have the columns|row by row"):
        operations.Abs(column="n", into="n").plan([committed(T).source], committed(output).source)


def test_a_receipt_verifies(tmp_path):
    claim, columns = STEPS["cut"]
    with closing(zkp.Project.open(tmp_path / "project")) as project:
        table = project.commit(T[["n", "s"]], "table")
        receipt = project.prove(T[["n", "s"]].assign(**columns), [claim(zkp)], name="binned", parents=table)
        assert zkp.verify(receipt, verifier="both").ok
        assert receipt.status == "proven"
