"""Functions and aggregates of floats, against numpy and pandas. Witnesses are checked without making proofs."""

from __future__ import annotations

import re
from contextlib import suppress

import numpy as np
import pandas as pd
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.circuits.statements.plans.floats_helpers import INF, NAN, SCAN, X, Y, check, f, project
from zkp_nb.circuits.plans.floats.tolerances import Imprecise
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Literal, Unsupported

pytestmark = pytest.mark.filterwarnings("ignore::RuntimeWarning")


def number(x):
    """Where numpy divides by 0, a plan gives null."""
    return np.where(np.isinf(x), NAN, x)


FUNCTIONS = {
    "add": (f("+", X, Y), lambda x, y: x + y),
    "subtract": (f("-", X, Y), lambda x, y: x - y),
    "multiply": (f("*", X, Y), lambda x, y: x * y),
    "divide": (f("/", X, Y), lambda x, y: np.where(y == 0, NAN, x / y)),
    "linear": (f("+", f("*", X, 1.19), -2.5), lambda x, y: x * 1.19 - 2.5),
    "neg": (f("neg", X), lambda x, y: -x),
    "abs": (f("abs", X), lambda x, y: np.abs(x)),
    "sign": (f("sign", X), lambda x, y: np.sign(x)),
    "floor": (f("floor", X), lambda x, y: np.floor(x)),
    "ceil": (f("ceil", X), lambda x, y: np.ceil(x)),
    "trunc": (f("trunc", X), lambda x, y: np.trunc(x)),
    "round": (f("round", X, 1), lambda x, y: np.copysign(np.floor(np.abs(x * 10) + 0.5), x) / 10),
    "round_even": (f("round_even", X, 2), lambda x, y: np.round(x, 2)),
    "sqrt": (f("sqrt", X), lambda x, y: np.sqrt(x)),
    "ln": (f("ln", X), lambda x, y: np.log(x)),
    "log2": (f("log2", X), lambda x, y: np.log2(x)),
    "log10": (f("log10", f("*", X, 3)), lambda x, y: np.log10(x * 3)),
    "log1p": (f("log1p", X), lambda x, y: np.log1p(x)),
    "exp": (f("exp", X), lambda x, y: np.exp(x)),
    "expm1": (f("expm1", X), lambda x, y: np.expm1(x)),
    "sigmoid": (f("sigmoid", X), lambda x, y: 1 / (1 + np.exp(-x))),
    "logistic": (
        f("/", 1, f("+", 1, f("exp", f("neg", f("*", X, 9))))),
        lambda x, y: 1 / (1 + np.exp(-x * 9)),
    ),
    "cube": (f("pow", X, 3), lambda x, y: x**3),
    "power": (f("pow", f("abs", X), 1.7), lambda x, y: np.abs(x) ** 1.7),
    "least": (f("least", f("*", X, 2), Y), lambda x, y: np.fmin(x * 2, y)),
    "fill": (f("coalesce", X, f("*", Y, 2)), lambda x, y: np.where(np.isnan(x), y * 2, x)),
    "case": (f("case", f(">", f("*", X, 3), Y), f("-", X, Y), 0), lambda x, y: np.where(x * 3 > y, x - y, 0)),
    "single": (f("*", X, f("to_float32", 0.1)), lambda x, y: x * 0.1),
    "finite": (f("case", f("is_finite", X), X, 0), lambda x, y: np.where(np.isfinite(x), x, 0)),
    "float32": (f("to_float32", X), lambda x, y: x.astype(np.float32)),
}
OF_FINITE = {
    "floor_div": (f("floor_div", X, Y), lambda x, y: number(x // y)),
    "floor_mod": (f("floor_mod", X, Y), lambda x, y: x % y),
    "remainder": (f("%", X, Y), lambda x, y: np.fmod(x, y)),
    "pow": (
        f("pow", f("abs", X), f("abs", Y)),
        lambda x, y: np.where(np.isnan(x + y), NAN, abs(x) ** abs(y)),
    ),
    "chain": (
        f("/", f("-", X, Y), f("sqrt", f("+", f("*", X, X), 1))),
        lambda x, y: (x - y) / np.sqrt(x * x + 1),
    ),
}
_RANDOM = np.random.default_rng(38).normal(0, 3, (2, 12))
DATA = {
    "normal": _RANDOM,
    "positive": np.abs(_RANDOM),
    "decimals": _RANDOM.round(2),
    "mixed": [_RANDOM[0], _RANDOM[1].round(1)],
    "float32": _RANDOM.astype(np.float32),
    "nulls": np.append(_RANDOM[:, :4], [[NAN, 0.0, -0.0, 1.0, 2.5, NAN], [1.5, 0.0, NAN, 0.0, 2.5, NAN]], 1),
    "infinities": np.append(
        _RANDOM[:, :3], [[INF, -INF, INF, 0, 2, NAN, INF], [1, -INF, -INF, INF, -INF, INF, 0]], 1
    ),
}


@pytest.mark.slow("circuits", one_in=12)
@pytest.mark.parametrize("data", DATA)
@pytest.mark.parametrize("name", FUNCTIONS | OF_FINITE)
def test_a_function_gives_what_numpy_does(name, data):
    (expr, function), (x, y) = (FUNCTIONS | OF_FINITE)[name], DATA[data]
    frame, result = {"x": x, "y": y}, np.asarray(function(x, y))
    if data == "infinities" and name in OF_FINITE and name != "chain":
        with pytest.raises(Unsupported, match="infinite"):
            check(project(r=expr), frame, {"r": result})
        return
    leeway = check(project(r=expr), frame, {"r": result})
    largest = float(np.abs(result[np.isfinite(result)]).max())
    assert 10.0 ** leeway.tolerances.get("r", -400) <= largest * (1e-5 if "float32" in (name, data) else 1e-9)
    wrong = result.astype(np.float64)
    wrong[np.isfinite(result).argmax()] += largest * 1e-3
    with pytest.raises(StatementFalse) as caught:
        check(project(r=expr), frame, {"r": wrong})
    assert caught.value.column == "r"


EDGES = [
    0.0,
    -0.0,
    5e-324,
    -5e-324,
    2.2250738585072014e-308,
    1e-310,
    1e300,
    -1e300,
    1.7976931348623157e308,
    1.0,
    NAN,
]
_FLOATS = st.lists(st.sampled_from(EDGES) | st.floats(), min_size=1, max_size=4)


@pytest.mark.slow("circuits", one_in=9)
@pytest.mark.parametrize("name", FUNCTIONS | OF_FINITE)
@settings(max_examples=4, deadline=None)
@given(x=_FLOATS, y=_FLOATS)
def test_on_edge_values_a_result_is_proven_within_its_tolerance_or_refused(name, x, y):
    (expr, function), x, y = (
        (FUNCTIONS | OF_FINITE)[name],
        np.array([*x, 1 / 3]),
        np.resize([np.pi, *y], len(x) + 1),
    )
    result = np.asarray(function(x, y))
    refusals = ()
    if name not in ("neg", "abs", "ln", "log2"):
        # An overflow, or a value that is negligible beside the others, can give another result than real numbers do.
        sizes = np.abs(np.concatenate([x, y, result]))
        is_extreme = ((sizes > 1e12) | ((sizes < 1e-12) & (sizes != 0))).any()
        refusals = (StatementError,) if is_extreme else (Unsupported, Imprecise)
    with suppress(*refusals):
        check(project(r=expr), {"x": x, "y": y}, {"r": result})


@pytest.mark.parametrize("scale", [5e-324, 1e-310, 1e-300, 1e300])
@pytest.mark.parametrize("name", ["add", "divide", "abs", "sqrt", "ln", "log10", "least", "sign"])
def test_any_magnitude_keeps_nine_digits(name, scale):
    (expr, function), (x, y) = FUNCTIONS[name], DATA["positive"] * 1e3 * scale
    result = function(x, y)
    leeway = check(project(r=expr), {"x": x, "y": y}, {"r": result})
    assert leeway.tolerances.get("r", -400) <= np.log10(np.abs(result).max()) - 9


@pytest.mark.parametrize("name", ["log1p", "expm1"])
def test_small_arguments_keep_their_digits(name):
    x = _RANDOM[0] * 1e-15
    assert (
        check(project(r=f(name, X)), {"x": x}, {"r": getattr(np, name)(x)}).terms().bounds()["r"].worst
        <= 1e-22
    )


MEASURES = dict(sum="sum", avg="mean", min="min", max="max", var_samp="var", quantile="median", count="count")


@pytest.mark.parametrize("data", ["normal", "decimals", "float32", "nulls"])
@pytest.mark.parametrize("arg", ["column", "quotient", "logarithm"])
def test_aggregates(arg, data):
    x, y = DATA[data]
    expr, values = {
        "column": (X, x),
        "quotient": (f("/", X, Y), number(x / y)),
        "logarithm": (f("log1p", f("abs", X)), np.log1p(np.abs(x))),
    }[arg]
    frame = pd.DataFrame({"k": np.arange(len(x)) % 2, "x": x, "y": y})
    measures = tuple(
        op.Measure(name=name, function=name, arg=expr, fraction="0.5" * (name == "quantile"))
        for name in MEASURES
    )
    plan = op.Aggregate(input=SCAN, keys=(op.Named(name="k", expr=Column(name="k")),), measures=measures)
    result = pd.Series(values).groupby(frame.k).agg(**MEASURES).reset_index()
    assert not check(plan, frame, result).margins


def z_scores(input=SCAN):
    measures = op.Measure(name="m", function="avg", arg=X), op.Measure(name="v", function="var_pop", arg=X)
    z = f("/", f("-", X, Column(name="m")), f("sqrt", Column(name="v")))
    return project(op.Window(input=input, measures=measures), x=z)


@pytest.mark.parametrize("x", [_RANDOM[0], _RANDOM[0].round(1), _RANDOM[0] + 1e5, _RANDOM[0] * 1e-30])
def test_z_scores_in_any_order(x):
    assert check(z_scores(), {"x": x}, {"x": ((x - x.mean()) / x.std())[::-1]}).terms().notes() == [
        "x to within 1e-9 relative"
    ]


@pytest.mark.parametrize("constant", [0.1, 7, 1e6 / 3])
def test_a_constant_column_is_scaled_to_zeros(constant):
    x, variance = np.full(7, constant), Column(name="v")
    plan = z_scores()
    scaled = f("/", f("-", X, Column(name="m")), f("sqrt", f("case", f("=", variance, 0), 1, variance)))
    for result in (x - x.mean(), x - x):
        assert (
            max(
                check(project(plan.input, x=scaled), {"x": x}, {"x": result}).tolerances.values(), default=-12
            )
            < -6
        )


def test_a_mean_that_cancels_is_proven_beside_its_addends():
    z = (_RANDOM[0] - _RANDOM[0].mean()) / _RANDOM[0].std()
    plan = op.Aggregate(input=SCAN, measures=(op.Measure(name="m", function="avg", arg=X),))
    assert check(plan, {"x": z}, {"m": [z.mean()]}).tolerances["m"] <= -12
    with pytest.raises(StatementFalse):
        check(plan, {"x": z}, {"m": [1e-10]})


def test_an_addend_that_a_filter_drops_does_not_loosen_the_tolerance():
    plan = op.Filter(input=project(d=f("-", X, Y), x=X), predicate=f("<", X, 100))
    frame = {"x": [1e12 / 3, 1 / 3], "y": [0.1, 1 / 700]}
    assert check(plan, frame, {"d": [1 / 3 - 1 / 700], "x": [1 / 3]}).terms().notes() == [
        "d to within 1e-9 relative"
    ]
    with pytest.raises(StatementFalse):
        check(plan, frame, {"d": [0.3319], "x": [1 / 3]})


def test_a_decision_is_left_open_only_where_floating_point_differs():
    x = np.array([3.0, 10.0, 20.0])
    plan = op.Filter(input=SCAN, predicate=f(">", f("*", X, 1.1), 3.3))
    assert check(plan, {"x": x}, {"x": x[1:]}).terms() is None
    assert 3 * 1.1 > 3.3
    assert check(plan, {"x": x}, {"x": x}).margins == {"comparison": -11}
    with pytest.raises(StatementFalse):
        check(plan, {"x": x}, {"x": x[2:]})


@pytest.mark.parametrize("rounded", [lambda x: np.round(x, 2), lambda x: [round(it, 2) for it in x.tolist()]])
def test_rounding_on_a_boundary_follows_numpy_or_python(rounded):
    x = np.array([2.675, 1.005, 0.125, 1.015, 0.285, 4.355, 1.245])
    leeway = check(project(r=f("round_even", X, 2)), {"x": x}, {"r": rounded(x)})
    assert (leeway.margins, leeway.tolerances) == ({"rounding": -12}, {})
    assert check(project(r=f("round_even", X, 2)), {"x": x[2:3]}, {"r": [0.12]}).terms() is None


def test_an_approximation_is_compared_and_rounded_exactly_unless_it_is_on_a_boundary():
    plan = project(a=f("floor", f("log10", X)), b=f(">=", f("sqrt", X), 10))
    for x, open in ([2.0, 50.0, 700.0], set()), ([2.0, 100.0, 1000.0], {"rounding", "comparison"}):
        result = {"a": np.floor(np.log10(x)), "b": np.sqrt(x) >= 10}
        assert {*check(plan, {"x": x}, result).margins} == open


def test_floats_mix_with_decimals_that_were_floats():
    frame = {"x": [0.1, 1 / 3, 0.7], "y": [0.1, 0.3, 0.8]}
    assert check(project(r=f("=", X, Y)), frame, {"r": [True, False, False]}).margins == {"comparison": -13}
    both = op.Union(inputs=(project(r=X), project(r=Y)))
    assert check(both, frame, {"r": frame["x"] + frame["y"]}).terms().notes() == ["r to within 1e-9 relative"]


def test_calculated_floats_as_keys():
    frame = pd.DataFrame({"x": [1, 2, 3, 5], "y": [3, 6, 4, 7]})
    count = (op.Measure(name="n", function="count"),)
    for key, values in (f("/", X, Y), frame.x / frame.y), (f("ln", f("/", X, Y)), np.log(frame.x / frame.y)):
        groups = op.Aggregate(input=SCAN, keys=(op.Named(name="k", expr=key),), measures=count)
        plan = op.Sort(input=groups, keys=(op.SortKey(expr=Column(name="k"), descending=True),))
        result = values.value_counts().sort_index(ascending=False).rename_axis("k").reset_index(name="n")
        # The window of the divisor keeps different quotients apart.
        assert ("key" in check(plan, frame, result).margins) is (key.function == "ln")


def test_infinities_are_values():
    x, y = np.array([1.5, -2.0, 0.0, 1.0]), np.array([0.0, 0.0, 0.0, 3.0])
    inf, minus = (Literal(type="number", value=it) for it in ("inf", "-inf"))
    ratio = f(
        "case", f("!=", Y, 0), f("/", X, Y), f(">", X, 0), inf, f("<", X, 0), minus, Literal(type="null")
    )
    plan = project(
        r=ratio,
        ok=f("coalesce", f("is_finite", ratio), Literal(type="bool", value="false")),
        top=f("=", ratio, inf),
    )
    check(
        plan,
        {"x": x, "y": y},
        {"r": x / y, "ok": np.isfinite(x / y), "top": pd.array([True, False, None, False])},
    )
    total = op.Aggregate(input=SCAN, measures=(op.Measure(name="s", function="sum", arg=ratio),))
    with pytest.raises(Unsupported, match="infinite values"):
        check(total, {"x": x, "y": y}, {"s": [NAN]})


def test_a_range_that_is_too_wide_is_refused():
    x = np.array([1e-200 / 3, 1e200 / 3])
    with pytest.raises(Imprecise, match=re.escape("orders of magnitude")):
        check(project(r=f("*", X, Y)), {"x": x, "y": x[::-1]}, {"r": x * x[::-1]})


@pytest.mark.parametrize("wrong", ["x", "n", "r"])
def test_the_error_names_the_column_that_does_not_fit(wrong):
    x = _RANDOM[0]
    result = {"x": x, "n": np.floor(x), "r": x * 3}
    with pytest.raises(StatementFalse) as caught:
        check(project(x=X, n=f("floor", X), r=f("*", X, 3)), {"x": x}, result | {wrong: result[wrong] + 1})
    assert caught.value.column == wrong
