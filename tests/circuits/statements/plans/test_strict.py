"""Strict plans: results against `Fraction`, ties, and provers that move a cell or lie in their witness."""

from __future__ import annotations

import math
import statistics
from contextlib import nullcontext
from decimal import Decimal
from fractions import Fraction

import pandas as pd
import pytest

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans import checking
from tests.circuits.statements.plans import forger as forging
from tests.circuits.statements.plans.forgeries_helpers import K, T, X, Y, grouped, number, select
from tests.circuits.statements.plans.strict_helpers import check_only_honest_witness_passes
from zkp_nb.circuits.plans.constraints import Nonnegative
from zkp_nb.circuits.plans.floats.leeway import leeway_of
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, call
from zkp_nb.proving.bound_table import records_of
from zkp_nb.proving.evaluation.plans import evaluate_plan
from zkp_nb.proving.statements.plans.settings import strict_plans, withholding_choices
from zkp_nb.proving.statements.plans.statement import evaluated
from zkp_nb.proving.statements.plans.strict_types import with_strict_types
from zkp_nb.table import ColumnType, from_frame
from zkp_nb.verification.disclosure.choices import residual_leaks

M, RATIO, FLOAT = Column(name="m"), call("/", X, Y), ColumnType("float64")
FRAME = pd.DataFrame({"k": [1, 1, 2, 2, 3, 3], "x": [1, 2, 2, 4, 0, 7], "y": [3, 3, 6, 6, 5, 7]})
RATIOS = [*map(Fraction, FRAME["x"].tolist(), FRAME["y"].tolist())]
MEANS = grouped(T, "avg", RATIO)
"""Exactly 1/2 in each group, with different approximations."""
WITH_INFINITY = call("case", call("=", X, number(0)), number("inf"), call("/", Y, X))
INVERSES = [1 / ratio if ratio else math.inf for ratio in RATIOS]


def each_row(function, *args, of=T):
    return select(of, m=call(function, *args))


def overall(function, arg, of=T, **options):
    return select(grouped(of, function, arg, (), **options), m=M)


def power(base, exponent):
    return call("pow", base, number(exponent))


WITH_MEDIAN = op.Window(
    input=T, measures=(op.Measure(name="m", function="quantile", arg=RATIO, fraction="0.5"),)
)
EXACT = {
    "quotient": (each_row("neg", RATIO), [-ratio for ratio in RATIOS]),
    "constant divisor": (each_row("/", X, number(100)), [Fraction(x, 100) for x in FRAME["x"]]),
    "half to even": (
        each_row("round_even", call("*", RATIO, number("0.75")), number(1)),
        [0.2, 0.5, 0.2, 0.5, 0, 0.8],
    ),
    "median": (overall("quantile", RATIO, fraction="0.5"), [statistics.median(RATIOS)]),
    "equal to the median": (
        each_row("=", call("*", RATIO, number("1.5")), M, of=WITH_MEDIAN),
        [1, 1, 0, 0, 0, 0],
    ),
    "distinct": (overall("count", RATIO, distinct=True), [4]),
    "group key": (select(op.Aggregate(input=T, keys=(op.Named(name="m", expr=RATIO),)), m=M), {*RATIOS}),
    "wide product": (
        each_row("-", power(RATIO, 4), power(RATIO, 3)),
        [ratio**4 - ratio**3 for ratio in RATIOS],
    ),
    "negative power": (select(T, m=power(RATIO, -1)), INVERSES),
    "remainder": (
        each_row(
            "floor_mod",
            number(1),
            call("+", RATIO, RATIO),
            of=op.Filter(input=T, predicate=call(">", X, number(0))),
        ),
        [1 % (2 * ratio) for ratio in RATIOS if ratio],
    ),
    "sign": (each_row("sign", call("-", RATIO, call("/", number(1), number(3)))), [0, 1, 0, 1, -1, 1]),
    "infinity": (each_row("-", RATIO, WITH_INFINITY), [a - b for a, b in zip(RATIOS, INVERSES, strict=True)]),
    "divided by infinity": (each_row("/", number(1), WITH_INFINITY), RATIOS),
    "rounded infinity": (
        each_row("round_even", call("*", WITH_INFINITY, number("0.1")), number(1)),
        [0.3, 0.2, 0.3, 0.2, math.inf, 0.1],
    ),
    "mean of numbers that could be infinite": (
        each_row("-", M, M, of=overall("avg", call("case", call("<", X, number(0)), number("inf"), X))),
        [0],
    ),
    "compared infinity": (each_row(">=", WITH_INFINITY, number(3)), [1, 0, 1, 0, 1, 0]),
    "greatest with infinity": (overall("max", WITH_INFINITY), [math.inf]),
    "distinct with infinity": (overall("count", WITH_INFINITY, distinct=True), [4]),
    "union with infinity": (
        select(op.Union(inputs=(select(T, m=RATIO), select(T, m=WITH_INFINITY))), m=M),
        RATIOS + INVERSES,
    ),
}
TIED = {
    "to even": (each_row("round_even", call("+", M, K), number(0), of=MEANS), [2, 2, 4], -18),
    "away from zero": (each_row("round", call("neg", M), number(0), of=MEANS), [-1] * 3, -18),
    "floor": (each_row("floor", call("*", M, number(2)), of=MEANS), [1] * 3, -18),
    "comparison": (each_row("<", M, number("0.5"), of=MEANS), [0] * 3, -18),
    "key": (overall("count", M, of=MEANS, distinct=True), [1], -18),
    "logarithms as keys": (overall("count", call("ln", Y), distinct=True), [4], -9),
}


def circuit_of(plan, output, frame=FRAME):
    with strict_plans():
        return evaluated(plan, {"t": committed(frame, "t")}, committed(output, "result"))[0]


def honest_run(plan, withholds=False, frame=FRAME):
    """The sorted cells of the result, and the float fields of its statement."""
    tables = {"t": committed(frame, "t")}
    result = evaluate_plan(plan, tables)
    output = committed(with_strict_types(from_frame(result.table), plan, tables), "result")
    with strict_plans(), withholding_choices() if withholds else nullcontext():
        circuit, _ = evaluated(plan, tables, output)
    assert all(checking.holds(circuit, constraint) for constraint in circuit.constraints)
    if withholds:
        assert not residual_leaks(circuit, records_of(tables["t"], output), {})
    return sorted(float(cell) for (cell,) in result.rows), leeway_of(circuit).terms()


def column(cells, type_=None):
    return from_frame(pd.DataFrame({"m": cells}), types={"m": type_} if type_ else None)


@pytest.mark.parametrize("withholds", [False, True])
@pytest.mark.parametrize(("plan", "expected"), EXACT.values(), ids=[*EXACT])
def test_fractions_are_exact(plan, expected, withholds):
    assert honest_run(plan, withholds) == (sorted(map(float, expected)), None)


@pytest.mark.parametrize("withholds", [False, True])
@pytest.mark.parametrize(("plan", "expected", "margin"), TIED.values(), ids=[*TIED])
def test_approximations_on_a_tie_give_the_exact_result(plan, expected, margin, withholds):
    cells, terms = honest_run(plan, withholds)
    assert (cells, terms.tie_margin, terms.margins, terms.tolerances) == (expected, margin, (), ())


def test_a_fraction_beyond_the_field_still_has_one_float():
    x, y = 10**15 + 37, 10**15 - 11
    frame, plan = pd.DataFrame({"x": [x], "y": [y]}), select(T, m=power(RATIO, 6))
    nearest = float(Fraction(x, y) ** 6)
    assert honest_run(plan, frame=frame) == ([nearest], None)
    with pytest.raises(StatementFalse):
        circuit_of(plan, column([math.nextafter(nearest, 2)], FLOAT), frame)


@pytest.mark.parametrize("withholds", [False, True])
def test_a_bounded_column_has_the_fixed_tolerance_near_zero(withholds):
    plan = each_row("-", M, number("0.5"), of=MEANS)
    cells, terms = honest_run(plan, withholds)
    assert cells == [0, 0, 0]
    assert terms.notes() == ["m to within 1e-9 relative plus 1e-9 absolute"]
    circuit_of(plan, column([1e-70] * 3))
    with pytest.raises(StatementFalse):
        circuit_of(plan, column([0, 0, 2e-9]))


@pytest.mark.parametrize(
    ("function", "output"),
    [
        ("avg", column([2.7], ColumnType.rounded_to(1))),
        ("avg", column([Decimal("2.66666666666666667")])),
        ("sum", column([16.0], ColumnType.rounded_to(1))),
        ("sum", column([math.nextafter(16, 0)])),
    ],
)
def test_no_type_admits_another_number(function, output):
    with pytest.raises(StatementError):
        circuit_of(overall(function, X), output)


class StrictForger(forging.Forger):
    """Has the choices of an honest prover. A lie is a function of the honest cells, by the name of their source."""

    is_strict = property(lambda _: True, lambda *_: None)

    def __init__(self, plan, true, claimed, frame=FRAME, **lies):
        honest, self._changes = circuit_of(plan, true, frame), lies
        super().__init__(plan, {"t": frame}, claimed, (), honest.choices, version=4)

    def allocate(self, rows, type_, cells):
        change = self._changes.get(getattr(cells, "__name__", ""), lambda honest: honest)
        return super().allocate(rows, type_, lambda: change(cells()))


@pytest.mark.parametrize(
    ("x", "y"),
    [
        (1, 3),
        (-1, 3),
        (1, 1),
        (2**54 - 1, 2**54),
        (2**55 - 3, 2**55),
        (2**53 + 1, 2**53),
        (-(2**53) - 3, 2**53),
    ],
)
def test_only_the_nearest_float_satisfies_the_constraints(x, y):
    frame, plan = pd.DataFrame({"x": [x], "y": [y]}), select(T, m=RATIO)
    for cell in (x / y, math.nextafter(x / y, 9), math.nextafter(x / y, -9), 0.0, -x / y):
        forger = StrictForger(plan, column([x / y], FLOAT), column([cell], FLOAT), frame)
        assert bool(forger.violated()) == (cell != x / y)


FORGERIES = {
    "last bit": (overall("avg", X), column([8 / 3]), column([math.nextafter(8 / 3, 3)]), {}),
    "rounded down on a tie": (
        TIED["floor"][0],
        column([1] * 3),
        column([0] * 3),
        {"decide": lambda units: units * 0},
    ),
    "equal keys split": (
        TIED["key"][0],
        column([1]),
        column([2]),
        {"least_of_cluster": lambda keys: keys - [1, 0, 0, 0, 0, 0]},
    ),
    "different keys merged": (
        TIED["logarithms as keys"][0],
        column([4]),
        column([1]),
        {"least_of_cluster": lambda keys: keys * 0 + keys.min()},
    ),
}


@pytest.mark.parametrize(("plan", "true", "false", "lies"), FORGERIES.values(), ids=[*FORGERIES])
def test_a_forged_witness_fails_only_range_checks(plan, true, false, lies):
    assert StrictForger(plan, true, true).violated() == []
    assert {*StrictForger(plan, true, false, **lies).violated()} == {Nonnegative}


@pytest.mark.parametrize("name", ["last bit", "equal keys split"])
def test_both_verifiers_accept_only_the_honest_witness(name, monkeypatch):
    plan, true, false, lies = FORGERIES[name]
    honest, forger = StrictForger(plan, true, true), StrictForger(plan, true, false, **lies)
    check_only_honest_witness_passes(plan, honest, forger, monkeypatch, honest_verifier="both")
