"""The operations that select rows."""

import numpy as np
import pandas as pd
import pytest

import zkp_nb as zkp
from tests.circuits.statements.forging import forged
from tests.circuits.statements.frames import Case, committed
from zkp_nb.circuits.freedom import Cause
from zkp_nb.circuits.statement import parse
from zkp_nb.errors import StatementError, StatementFalse

TABLE = pd.DataFrame(
    {
        "row": pd.array([1, 2, 2, None, 1, None], "Int64"),
        "number": [1 / 3, 0.5, 0.5, None, 2 / 7, None],
        "name": ["a", "b", "b", None, "", None],
        "when": pd.to_datetime(["2020-01-01", "1960-01-02", "1960-01-02", None, "2020-01-01", None]),
    }
)


def step(claim, child, parent=TABLE, **declared):
    return Case(claim, committed(child, "out", [committed(parent, "table", **declared)], **declared))


def causes(case):
    return [freedom.cause for freedom in case.statement.freedoms(case.records, {})]


@pytest.mark.parametrize(("start", "end"), [(0, 2), (1, 5), (3, 6), (4, 5), (0, 6)])
def test_a_slice_needs_no_witness_table(start, end):
    case = step(zkp.slice(start, end), TABLE[start:end])
    assert case.holds()
    assert not case.statement.witnesses
    assert case.statement.order_sources(case.records) is not None


@pytest.mark.parametrize("values", [(3, 2), (1, 2), (3, 4), (2, 2)])
def test_a_slice_in_another_order_or_place_has_no_proof(values):
    table = pd.DataFrame({"x": range(6)})
    case = step(zkp.slice(2, 4), table[2:4], table)
    output = case.subjects[case.statement.outputs[0]]
    assert forged(case, *((output, "x", "value", row, value) for row, value in enumerate(values)))


@pytest.mark.parametrize("declared", [{}, {"widths": {"name": 8}}])
def test_duplicates_of_whole_rows(declared):
    case = step(zkp.drop_duplicates(), TABLE.drop_duplicates()[::-1], **declared)
    assert case.sentence == "`out` has exactly the different rows of `table`, in any order; each once."
    assert case.holds()
    assert causes(case) == []


def test_duplicates_of_a_wide_table():
    wide = pd.DataFrame(np.arange(120).reshape(3, 40)).add_prefix("c")
    assert step(zkp.drop_duplicates(), wide, pd.concat([wide, wide])).holds()


@pytest.mark.parametrize("keep", ["first", "last"])
@pytest.mark.parametrize(
    ("subset", "expected"), [("row", [Cause.TIES]), ("when", [Cause.TIES]), ("name", [])]
)
def test_any_row_of_a_key_may_be_kept(subset, expected, keep):
    case = step(zkp.drop_duplicates(subset), TABLE.drop_duplicates(subset, keep=keep))
    assert case.holds()
    assert causes(case) == expected
    assert [*case.statement.unique_keys(lambda _: ())] == [(subset,)]


@pytest.mark.parametrize(
    ("subset", "child"),
    [
        ((), TABLE),
        ((), TABLE.iloc[[0, 1, 2, 3]]),
        (("row",), TABLE.iloc[[0, 4, 3]]),
        (("row",), TABLE.iloc[[0, 1, 3]].assign(name=["", "b", None])),
    ],
)
def test_other_rows_are_false(subset, child):
    with pytest.raises(StatementFalse):
        step(zkp.drop_duplicates(*subset), child)


@pytest.mark.parametrize(("subset", "rows"), [((), [0, 1]), (("k",), [0]), (("k",), [1])])
def test_rounded_columns_of_duplicates_are_exact(subset, rows):
    table = pd.DataFrame({"k": [1, 1, 1], "x": [1 / 3, 1 / 7, 1 / 3]})
    case = step(zkp.drop_duplicates(*subset), table.iloc[rows], table, scales={"x": 2})
    assert case.holds()
    assert not case.statement.bounds(case.records)


def test_duplicates_keep_all_columns():
    with pytest.raises(StatementError, match="does not have all columns"):
        step(zkp.drop_duplicates("row"), TABLE[["row"]].drop_duplicates())


def test_a_key_that_is_not_proven_is_refused():
    case = step(zkp.drop_duplicates(), TABLE.drop_duplicates())
    document = case.statement.document()
    document["parameters"]["key"] = ["row"]
    with pytest.raises(StatementError, match="not the key"):
        parse(document).programs(case.records)


@pytest.mark.parametrize(("name", "keys"), [("k", []), ("x", [("k",)])])
def test_a_key_that_is_rounded_is_not_known_to_be_unique(name, keys):
    table = pd.DataFrame({"k": [1 / 3, 1 / 3 + 1e-12], "x": [1 / 7, 2 / 7]})
    parent = committed(table, "table", scales={"k": 12, "x": 12})
    output = committed(table, "out", [parent], aligned=False, scales={"k": 12, "x": 12, name: 10})
    assert len({*output.table.column(name).data[0].tolist()}) == 1 + len(keys)
    case = Case(zkp.drop_duplicates("k"), output)
    assert case.holds()
    assert [*case.statement.unique_keys(lambda _: ())] == keys
