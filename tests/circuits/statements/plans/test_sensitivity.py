"""Propagated bounds hold for every way in which the inputs can be off."""

from __future__ import annotations

import operator
import random
from collections import Counter
from decimal import Context, Decimal
from fractions import Fraction
from math import inf

import pytest

from zkp_nb.circuits.bound_arithmetic import EXACT, compose
from zkp_nb.circuits.freedom import UNLIMITED, Bound
from zkp_nb.circuits.plans.sensitivity import Deviation, deviation_of
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Literal, call
from zkp_nb.frontends.sql import plan_of

BOUNDS = [
    EXACT,
    Bound(0.25),
    Bound(2.0),
    Bound(0, 0.125),
    Bound(0, 0.75),
    Bound(0, 0.25, 0.5),
    Bound(0.5, 0.5),
]
DIGITS = Context(prec=60)
NOISE = Fraction(1, 10**30)
"""Allows for the rounding of irrational results."""


def real(function, value):
    return Fraction(function(DIGITS.divide(Decimal(value.numerator), Decimal(value.denominator))))


def exp(value):
    return real(DIGITS.exp, max(min(value, Fraction(30)), Fraction(-30)))


STRICT = {
    "+": operator.add,
    "-": operator.sub,
    "*": operator.mul,
    "/": lambda a, b: a / b if b else None,
    ">": lambda a, b: Fraction(a > b),
    "neg": operator.neg,
    "abs": abs,
    "floor": lambda a: Fraction(a // 1),
    "sqrt": lambda a: real(DIGITS.sqrt, a) if a >= 0 else None,
    "ln": lambda a: real(DIGITS.ln, a) if a > 0 else None,
    "log10": lambda a: real(DIGITS.log10, a) if a > 0 else None,
    "log2": lambda a: real(DIGITS.ln, a) / real(DIGITS.ln, Fraction(2)) if a > 0 else None,
    "exp": exp,
    "sigmoid": lambda a: 1 / (1 + exp(-a)),
}
SKIPPING = {"least": min, "greatest": max, "coalesce": lambda values: values[0]}
MEASURES = {
    "sum": sum,
    "avg": lambda values: sum(values) / len(values),
    "min": min,
    "max": max,
    "quantile": lambda values: (sorted(values)[len(values) // 2] + sorted(values)[~(len(values) // 2)]) / 2,
    "var_pop": lambda values: sum(v * v for v in values) / len(values) - (sum(values) / len(values)) ** 2,
}
ARITY = dict.fromkeys([*STRICT, "is_null"], 1) | dict.fromkeys([*"+-*/>", *SKIPPING], 2) | {"case": 3}


def value_of(expr, row):
    if isinstance(expr, Column):
        return row[expr.name]
    if isinstance(expr, Literal):
        return Fraction(expr.value)
    args = [value_of(arg, row) for arg in expr.args]
    present = [arg for arg in args if arg is not None]
    if expr.function == "case":
        return args[1] if args[0] else args[2]
    if expr.function == "is_null":
        return Fraction(not present)
    if expr.function in SKIPPING:
        return SKIPPING[expr.function](present) if present else None
    return STRICT[expr.function](*args) if present == args else None


def measure_of(measure, rows):
    values = [value for row in rows if (value := value_of(measure.arg, row)) is not None]
    values = [*{*values}] if measure.distinct else values
    if measure.function == "count":
        return Fraction(len(values))
    return MEASURES[measure.function](values) if values else None


def result_of(plan, table):
    """The rows in an order that depends only on which rows are combined."""
    if isinstance(plan, op.Scan):
        return table
    rows, *others = (result_of(child, table) for child in op.inputs_of(plan))
    match plan:
        case op.Project():
            return [{column.name: value_of(column.expr, row) for column in plan.columns} for row in rows]
        case op.Filter():
            return [row for row in rows if value_of(plan.predicate, row)]
        case op.Union():
            return rows + others[0]
        case op.Join():
            return [row for left in rows for right in others[0] if value_of(plan.on, row := left | right)]
        case op.Sort():
            keys = [value_of(plan.keys[0].expr, row) or 0 for row in rows]
            return [rows[at] for at in sorted(sorted(range(len(rows)), key=keys.__getitem__)[: plan.limit])]
    key = plan.partition[0] if isinstance(plan, op.Window) else plan.keys[0].expr
    groups = {}
    for row in rows:
        groups.setdefault(value_of(key, row), []).append(row)
    found = {k: {it.name: measure_of(it, group) for it in plan.measures} for k, group in groups.items()}
    if isinstance(plan, op.Window):
        return [row | found[value_of(key, row)] for row in rows]
    return [{"k": k} | measures for k, measures in found.items()]


def draw_expr(draw, depth=2):
    if not depth or draw.random() < 0.35:
        constant = Literal(type="number", value=draw.choice(["0", "-3", "0.5", "7"]))
        return draw.choice([*(Column(name=name) for name in "kxxyy"), constant])
    function = draw.choice([*ARITY, *"**//"])
    return call(function, *(draw_expr(draw, depth - 1) for _ in range(ARITY[function])))


def select(plan, **columns):
    return op.Project(input=plan, columns=tuple(op.Named(name=n, expr=e) for n, e in columns.items()))


def draw_plan(draw, depth):
    """A plan with the columns k, x and y."""
    if not depth:
        return op.Scan(table="t")
    plan, k, x = draw_plan(draw, depth - 1), Column(name="k"), Column(name="x")
    key = k if draw.random() < 0.7 else draw_expr(draw, 1)

    def measure(name):
        function, distinct = draw.choice([*MEASURES, "count", "sum"]), draw.random() < 0.15
        return op.Measure(name=name, function=function, arg=draw_expr(draw, 1), distinct=distinct)

    match draw.randrange(9):
        case 0:
            return op.Filter(input=plan, predicate=call(">", key, Literal(type="number", value="0")))
        case 1:
            return op.Aggregate(
                input=plan, keys=(op.Named(name="k", expr=key),), measures=(measure("x"), measure("y"))
            )
        case 2:
            window = op.Window(input=plan, partition=(key,), measures=(measure("m"),))
            return select(window, k=k, x=x, y=Column(name="m"))
        case 3:
            return op.Union(inputs=(plan, draw_plan(draw, 1)))
        case 4:
            return op.Sort(input=plan, keys=(op.SortKey(expr=key),), limit=2)
        case 5:
            right = select(op.Scan(table="t"), j=key, z=x)
            join = op.Join(how="inner", left=plan, right=right, on=call(">", k, Column(name="j")))
            return select(join, k=k, x=x, y=Column(name="z"))
    return select(plan, k=k, x=draw_expr(draw), y=draw_expr(draw))


def reach(bound, value):
    limits = (
        [] if bound.absolute == inf else [Fraction(bound.absolute) + Fraction(bound.relative) * abs(value)]
    )
    return min(limits if bound.worst == inf else [*limits, Fraction(bound.worst)])


def moved(draw, value, bound):
    """Mostly as far as the bound allows."""
    return None if value is None else value + reach(bound, value) * draw.choice([-1, 1, 1, Fraction(1, 3)])


@pytest.mark.slow("circuits")
def test_random_plans_stay_within_their_bounds():
    draw, checked = random.Random(45), Counter()
    values = [None, *map(Fraction, ["0", "0.1", "-0.1", "1", "1", "1.1", "-2", "3", "-8"])]
    for _ in range(2500):
        plan = draw_plan(draw, draw.randint(1, 3))
        bounds = {"k": EXACT, "x": draw.choice(BOUNDS), "y": draw.choice(BOUNDS)}
        deviation = deviation_of(plan, {"t": Deviation(bounds, 4)})
        if not deviation.same_rows:
            continue
        table = [
            {"k": Fraction(draw.randrange(2)), "x": draw.choice(values), "y": draw.choice(values)}
            for _ in range(4)
        ]
        true_table = [{name: moved(draw, row[name], bounds[name]) for name in row} for row in table]
        rows, true_rows = result_of(plan, table), result_of(plan, true_table)
        assert len(rows) == len(true_rows) <= deviation.max_rows, plan
        for row, true_row in zip(rows, true_rows, strict=True):
            for name, bound in deviation.columns.items():
                if bound == UNLIMITED:
                    continue
                assert (row[name] is None) == (true_row[name] is None), (plan, bounds, name)
                if row[name] is not None:
                    error, limit = abs(row[name] - true_row[name]), reach(bound, row[name])
                    assert error <= limit + NOISE, (plan, bounds, name)
                    checked["near the limit"] += error > limit * Fraction(9, 10)
    assert checked["near the limit"] > 1000


def test_bounds_of_consecutive_steps_add_up():
    draw = random.Random(46)
    for _ in range(2000):
        inherited, own, value = draw.choice(BOUNDS), draw.choice(BOUNDS), Fraction(draw.randint(-40, 40), 4)
        true, bound = moved(draw, moved(draw, value, own), inherited), compose(inherited, own)
        assert bound == UNLIMITED or abs(true - value) <= reach(bound, value), (inherited, own)


def deviation_of_query(query):
    table = Deviation({"k": EXACT, "a": Bound(0.25), "r": Bound(0, 0.5)}, 8)
    return deviation_of(plan_of(query, {"t": [*table.columns]}), {"t": table})


@pytest.mark.parametrize(
    ("expression", "bound"),
    [
        ("k * k", EXACT),
        ("a IS NULL", EXACT),
        ("-4 * a + k", Bound(1.0)),
        ("a / (1 + 1)", Bound(0.125)),
        ("r * k", Bound(0, 0.5)),
        ("k / r", UNLIMITED),
        ("r / k", Bound(0, 0.5)),
        ("ln(r)", Bound(1.0)),
        ("CASE WHEN k > 0 THEN a ELSE r END", Bound(0.25, 0.5)),
        ("sum(a)", Bound(2.0)),
        ("median(a)", Bound(0.25)),
        ("max(r)", Bound(0, 0.5)),
        ("lag(a) OVER (ORDER BY k)", Bound(0.25)),
        ("sum(a) OVER (ORDER BY k ROWS BETWEEN 1 PRECEDING AND CURRENT ROW)", Bound(0.5)),
        ("lag(k) OVER (ORDER BY a)", UNLIMITED),
        ("count(DISTINCT a)", UNLIMITED),
        ("k / a", UNLIMITED),
        ("sqrt(a)", UNLIMITED),
        ("a * k", UNLIMITED),
        ("a > 1", UNLIMITED),
        ("round(a)", UNLIMITED),
    ],
)
def test_bound_of_an_expression(expression, bound):
    deviation = deviation_of_query(f"SELECT {expression} AS out FROM t")
    assert (deviation.columns, deviation.same_rows) == ({"out": bound}, True)


@pytest.mark.parametrize(
    ("rest", "same_rows", "same_order"),
    [
        ("WHERE k > 0 ORDER BY k LIMIT 2", True, True),
        ("ORDER BY a", True, False),
        ("ORDER BY a LIMIT 2", False, False),
        ("WHERE r > 0", False, True),
        ("GROUP BY k, a", False, True),
    ],
)
def test_rows_and_order(rest, same_rows, same_order):
    deviation = deviation_of_query(f"SELECT k FROM t {rest}")
    assert (deviation.same_rows, deviation.same_order) == (same_rows, same_order)
