"""The operations that round, and the plan functions `quantize_div` and `quantize_sqrt` behind them."""

from contextlib import closing
from decimal import Decimal
from fractions import Fraction
from itertools import product
from math import ceil, floor

import numpy as np
import pandas as pd
import pytest

import zkp_nb as zkp
from tests.circuits.statements.forging import forged
from tests.circuits.statements.frames import Case, committed
from tests.circuits.statements.plans.forger import Forger, table
from tests.compatibility.plan_cases import T, select, sort, where
from zkp_nb.circuits.exactness import Chain
from zkp_nb.circuits.freedom import Bound, Cause
from zkp_nb.circuits.statement import parse
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.formats.cells.encoding import FIELD_MODULUS
from zkp_nb.proving.claim import Claim, of_a_parent
from zkp_nb.proving.statements.plans.statement import evaluated, state_plan

ROWS = sort(T, "p")
NUMBERS = pd.DataFrame(
    {
        "n": pd.array([-25, 0, None, 15, 2**40 + 1], "Int64"),
        "price": [0.25, 0.0, 6.25, None, 1234.56],
        "hours": pd.array([2, 7, 3, None, 1], "Int64"),
    }
)


def child_of(parent, child, **declared):
    return committed(child, "out", [committed(parent, "t")], **declared)


def case_of(plan, parent, child):
    claim = Claim("plan", of_a_parent(lambda source, output: state_plan(plan, {"t": source}, output)))
    return Case(claim, child_of(parent, child))


def causes(case):
    return [freedom.cause for freedom in Chain((), case.records, {}).freedoms(case.statement)]


def is_accepted(text, result, lies=(), **columns):
    """Whether the constraints hold for one row, without any check by the prover."""
    inputs = {"t": table(**{name: [cell] for name, cell in columns.items()})}
    signed_windows = [1] * (len(columns) + 1)
    return not Forger(select(ROWS, out=text), inputs, table(out=[result]), lies, signed_windows, 2).violated()


@pytest.mark.parametrize("rule", ["nearest", "half_up", "down", "up"])
def test_only_the_rounded_quotient_satisfies_the_constraints(rule):
    for a, b in [(-3, 2), (5, 2), (7, 3), (-8, 3), (6, 3), (0, 1)]:
        exact, half = Fraction(a, b), Fraction(1, 2)
        allowed = {
            "nearest": {floor(exact + half), ceil(exact - half)},
            "half_up": {floor(exact + half)},
            "down": {floor(exact)},
            "up": {ceil(exact)},
        }
        near = range(floor(exact) - 1, ceil(exact) + 2)
        found = {q for q in near if is_accepted(f"(quantize_div a b 0 '{rule}')", q, a=a, b=b)}
        assert found == allowed[rule], (a, b)


@pytest.mark.parametrize(("a", "b", "result"), [(0, 0, 0), (0, 0, 5), (4, -2, -2), (1, 0, None)])
def test_a_divisor_that_is_not_positive_has_no_result(a, b, result):
    assert not is_accepted("(quantize_div a b 0 'nearest')", result, a=a, b=b)


@pytest.mark.parametrize(
    ("quarters", "nearest", "half_up"),
    [(-1, [], []), (0, [0], [0]), (1, [0, 1], [1]), (8, [1], [1]), (9, [1, 2], [2]), (10, [2], [2])],
)
def test_only_the_rounded_root_satisfies_the_constraints_whatever_the_witness(quarters, nearest, half_up):
    for rule, allowed in (("nearest", nearest), ("half_up", half_up)):
        text = f"(quantize_sqrt (* a 0.25) 0 '{rule}')"
        tried = product(range(-2, 4), (0, 1))
        assert {
            root for root, bit in tried if is_accepted(text, root, {"_require_root 0": [bit]}, a=quarters)
        } == {*allowed}


def test_the_flag_of_a_zero_root_is_a_bit():
    assert not is_accepted("(quantize_sqrt a 0 'half_up')", 0, {"_require_root 0": [2]}, a=-1)


def test_a_result_is_a_multiple_of_the_unit():
    text = "(quantize_div a 1 -1 'nearest')"
    assert is_accepted(text, 10, a=12)
    assert not is_accepted(text, 12, a=12)
    assert not is_accepted(text, 12, {"divide 0": [12 * pow(10, -1, FIELD_MODULUS)]}, a=12)


CLAIMS = {
    "rounded": (lambda z: z.rounded("price", digits=1), {"price": [0.2, 0, 6.3, None, 1234.6]}),
    "tens": (lambda z: z.rounded("n", digits=-1), {"n": [-20, 0, None, 20, 2**40 + 4]}),
    "up": (lambda z: z.rounded("price", digits=1, rule="up"), {"price": [0.3, 0, 6.3, None, 1234.6]}),
    "no ties": (
        lambda z: z.scaled("hours", add=-3, divide=7, digits=2),
        {"hours": [-0.14, 0.57, 0, None, -0.29]},
    ),
    "fewer digits": (lambda z: z.scaled("hours", multiply=-2, digits=3), {"hours": [-4, -14, -6, None, -2]}),
    "remainder": (lambda z: z.remainder("n", 7, into="z"), {"z": [3, 0, None, 1, 3]}),
    "decimal remainder": (lambda z: z.remainder("price", 0.1, into="z"), {"z": [0.05, 0, 0.05, None, 0.06]}),
    "quotient": (
        lambda z: z.quotient("price", "hours", into="z", multiply=-1, digits=2),
        {"z": [-0.13, 0, -2.08, None, -1234.56]},
    ),
    "root": (lambda z: z.root("price", into="z", digits=0), {"z": [1, 0, 2, None, 35]}),
    "root without ties": (lambda z: z.root("hours", digits=2), {"hours": [1.41, 2.65, 1.73, None, 1]}),
}


@pytest.mark.parametrize(("claim", "columns"), CLAIMS.values(), ids=CLAIMS)
def test_a_rounding_operation_holds_and_is_not_forged(claim, columns):
    child = child_of(NUMBERS, NUMBERS.assign(**{name: pd.array(cells) for name, cells in columns.items()}))
    new = Case(claim(zkp), child)
    assert new.statement.is_plan
    assert new.holds()
    assert new.statement.order_sources(new.records) == list(new.statement.inputs)
    (name,) = columns
    assert forged(new, (child, name, "value", 1, 1))
    assert forged(new, (child, name, "null", 1, True))


def test_a_column_of_a_rounded_type_is_compared_exactly():
    parent = pd.DataFrame({"n": [1, 2]})
    child = child_of(parent, parent.assign(z=parent.n / 3), scales={"z": 2})
    assert child.table.column("z").type.rounded
    case = Case(zkp.scaled("n", divide=3, digits=2, into="z"), child)
    assert case.holds()
    assert (case.statement.bounds(case.records), causes(case)) == ({}, [])
    with pytest.raises(StatementFalse, match="Column 'z' of `out` does not follow"):
        Case(zkp.scaled("n", divide=3, digits=2, into="z", rule="down"), child)


def test_a_remainder_keeps_the_digits_of_a_small_divisor():
    parent, claim = pd.DataFrame({"x": [0.01, 0.02]}), zkp.remainder("x", 3e-05, into="z")
    assert Case(claim, child_of(parent, parent.assign(z=[1e-05, 2e-05]))).holds()
    with pytest.raises(StatementFalse):
        Case(claim, child_of(parent, parent.assign(z=0)))


def test_wide_decimals_are_divided():
    parent = pd.DataFrame({"n": [Decimal(10**24) + Decimal("0.25")]})
    child = child_of(parent, parent.assign(z=[Decimal(10**24 // 3)]))
    assert Case(zkp.scaled("n", divide=3, rule="down", into="z"), child).holds()


@pytest.mark.parametrize(
    ("claim", "result"),
    [(zkp.scaled("x", divide=0.1, rule="down", into="z"), 2), (zkp.remainder("x", 0.1, into="z"), 0.1)],
)
def test_the_result_of_floating_point_is_false(claim, result):
    parent = pd.DataFrame({"x": [0.3]})
    with pytest.raises(StatementFalse):
        Case(claim, child_of(parent, parent.assign(z=result)))


@pytest.mark.parametrize(
    ("claim", "message"),
    [
        (zkp.quotient("n", "n", into="z", digits=0), "divisors that are not above 0"),
        (zkp.root("n", into="z", digits=0), "negative numbers"),
        (zkp.root("float", into="z", digits=0), "floats that are not exact decimals"),
        (zkp.scaled("name", into="z"), "is text, and cannot be scaled"),
        (zkp.quotient("n", "n", into="z", digits=-1), "integer from 0"),
    ],
)
def test_unsuitable_operands_are_refused(claim, message):
    parent = pd.DataFrame({"n": [-1, 1], "float": [np.pi, 1 / 3], "name": ["a", "b"]})
    with pytest.raises(StatementError, match=message):
        Case(claim, child_of(parent, parent.assign(z=1)))


HALVES = "(quantize_div a 2 0 'nearest')"
ODD, HALVED = pd.DataFrame({"a": [1, 3]}), pd.DataFrame({"out": [1, 1]})


def test_a_plan_with_open_ties_has_a_bound():
    case = case_of(select(ROWS, other=HALVES), ODD, HALVED)
    assert case.statement.bounds(case.records) == {"out": Bound(0.5)}
    assert causes(case) == [Cause.TOLERANCE]
    assert "is a possible result" in case.sentence
    document = case.statement.document()
    document["parameters"]["plan"]["columns"][0]["expr"]["args"].pop()
    with pytest.raises(StatementError, match="takes its operands"):
        parse(document)


@pytest.mark.parametrize(
    ("plan", "message"),
    [
        (select(ROWS, out=f"(+ {HALVES} 0)"), "not supported"),
        (select(select(ROWS, half=HALVES), out="half"), "not supported"),
        (select(sort(where(T, f"(> {HALVES} -1)"), "p"), out="1"), "not supported"),
        (select(sort(T, "a"), out=HALVES), "keeps all rows in their order"),
        (select(ROWS, out="(quantize_div a 2 a 'nearest')"), "takes its operands"),
        (select(ROWS, out="(quantize_div 2 (/ 1 a) 0 'nearest')"), "integers or decimals"),
        (select(ROWS, out="(quantize_sqrt a 0 'down')"), "only be rounded to the nearest"),
    ],
)
def test_other_uses_are_refused(plan, message):
    with pytest.raises(StatementError, match=message):
        case_of(plan, ODD, HALVED)


@pytest.mark.parametrize("text", [HALVES, "(quantize_sqrt a 0 'nearest')"])
def test_version_1_is_refused(text):
    with pytest.raises(StatementError, match="needs version 2"):
        evaluated(select(ROWS, out=text), {"t": committed(ODD, "t")}, committed(HALVED, "out"), version=1)


def test_a_receipt_verifies(tmp_path):
    parent = pd.DataFrame({"km": np.arange(300), "hours": np.arange(300) % 8 + 1})
    child = parent.assign(speed=(parent.km / parent.hours).round(1))
    with closing(zkp.Project.open(tmp_path / "project")) as project:
        claim = zkp.quotient("km", "hours", into="speed", digits=1)
        receipt = project.prove(child, [claim], name="speeds", parents=project.commit(parent, "trips"))
        assert zkp.verify(receipt, verifier="both").ok
        assert (receipt.status, receipt.exact) == ("proven", False)
