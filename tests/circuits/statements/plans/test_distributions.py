"""Distribution functions: against scipy across their domain, and with a prover that lies."""

from __future__ import annotations

from fractions import Fraction
from itertools import product

import numpy as np
import pandas as pd
import pytest
from scipy import stats

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.checking import holds
from tests.circuits.statements.plans.float_forgeries_helpers import HALF, Liar, is_within_bound, value_of
from tests.circuits.statements.plans.floats_helpers import INF, X, Y, check, f, project
from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.floats import quadrature, reals
from zkp_nb.errors import StatementFalse
from zkp_nb.formats.plan.expressions import NULL, Unsupported

pytestmark = pytest.mark.slow("circuits")

FUNCTIONS = {
    "normal_sf": (f("normal_sf", X), lambda x, _: stats.norm.sf(x)),
    "t_sf": (f("t_sf", X, Y), stats.t.sf),
    "chi2_sf": (f("chi2_sf", X, Y), stats.chi2.sf),
    "t_isf": (f("t_isf", X, Y), stats.t.isf),
}
DEGREES = [1, 4 / 3, 2, 7.5, 1998, 5e6]
POINTS = [-INF, -2.5, 0, 1 / 3, 1.96, 6, 40, 1e7, 1e16, INF, np.nan]
GRIDS = {
    "normal_sf": [*product(POINTS, [1])],
    "t_sf": [*product(POINTS, DEGREES), (1, np.nan), (2, 2**30)],
    "chi2_sf": [
        *((df + z * df**0.5, df) for z, df in product([-3, -0.9, 0, 0.5, 4, 50], DEGREES)),
        *product([-INF, 0, 2**-60, INF, np.nan], [1, 3]),
    ],
    "t_isf": [*product([0.005, 0.025, 0.5, 0.9, np.nan], DEGREES)],
}


def lowered(expr, pairs, version=3):
    table = committed(pd.DataFrame(pairs, columns=["x", "y"]), "t")
    circuit = Circuit(128, None, {table.dataset_id: table.table}, version)
    return table, *value_of(circuit, table, expr)


@pytest.mark.parametrize("name", FUNCTIONS)
def test_scipy_is_within_the_bound_across_the_domain(name):
    expr, reference = FUNCTIONS[name]
    _, rows, value = lowered(expr, GRIDS[name])
    expected = [reference(*pair) for pair in GRIDS[name]]
    tolerance = {"rtol": 1e-10} if name == "t_isf" else {"rtol": 0}
    np.testing.assert_allclose(reals.nearest_floats(rows, value), expected, atol=2e-14, **tolerance)
    assert is_within_bound(rows, value, [None if np.isnan(truth) else truth for truth in expected])
    assert reals.error_of(value) < (1e-6 if name == "t_isf" else 1e-10)
    assert len(rows.circuit.constraints) < 250


@pytest.mark.parametrize(("x", "df"), [(0, 1.5), (4, 300), (-6.5, 5000), (1e5, 1.5)])
def test_the_bound_covers_the_errors_of_the_arguments(x, df):
    _, rows, value = lowered(f("t_sf", f("within_error", X, 0.001), f("within_error", Y, 0.0005)), [(x, df)])
    for a, b in product((-1, 1), repeat=2):
        assert is_within_bound(rows, value, [stats.t.sf(x + a * 0.001, df + b * 0.0005)])


def test_the_rule_integrates_polynomials():
    for degree in range(30):
        total = sum(weight * Fraction(node, 2**80) ** degree for node, weight in quadrature.gauss_rule())
        assert abs(total / 2**72 - Fraction(1, degree + 1)) < 2**-66


@pytest.mark.parametrize("x", [1 / 3, 6.1, 12.1, 30.1, 100.1])
def test_a_p_value_of_any_size_has_a_small_tolerance(x):
    plan, frame = project(z=f("t_sf", X, Y)), {"x": [x, x + 5], "y": [1998, 1998]}
    result = pd.DataFrame({"z": stats.t.sf(frame["x"], 1998)})
    assert dict(check(plan, frame, result).tolerances).get("z", -9) <= -9
    with pytest.raises(StatementFalse):
        check(plan, frame, result + 1e-8 / 3)


@pytest.mark.parametrize("name", FUNCTIONS)
def test_constant_and_null_arguments(name):
    for x in (0.025, 0.5, None):
        _, rows, value = lowered(f(name, *[x or NULL, 1][: len(FUNCTIONS[name][0].args)]), [(0, 0)])
        assert all(holds(rows.circuit, constraint) for constraint in rows.circuit.constraints)
        expected = FUNCTIONS[name][1](x or np.nan, 1)
        np.testing.assert_allclose(reals.nearest_floats(rows, value), expected, atol=1e-15, rtol=1e-10)
        assert x is None or reals.error_of(value) < 1e-11


@pytest.mark.parametrize(
    ("name", "pair"),
    [
        ("t_sf", (0.25, 0.75)),
        ("t_sf", (0.25, -3.25)),
        ("chi2_sf", (0.25, 2**30 + 0.25)),
        ("t_isf", (1.25, 3.25)),
    ],
)
def test_arguments_outside_the_domain_have_no_proof(name, pair):
    expr = FUNCTIONS[name][0]
    with pytest.raises(Unsupported, match="must be from"):
        lowered(expr, [pair])
    honest = lowered(expr, [(0.25, 3.25)])[1].circuit
    table = committed(pd.DataFrame([pair], columns=["x", "y"]), "t")
    liar = Liar([table], honest.choices, 128, honest=honest)
    value_of(liar, table, expr)
    assert liar.is_caught()


def test_released_versions_and_too_many_arguments_are_refused():
    with pytest.raises(Unsupported, match="'t_sf' is not supported"):
        lowered(f("t_sf", X, Y), [(1, 1)], version=2)
    with pytest.raises(Unsupported, match="1,024 distinct"):
        lowered(f("t_sf", X, Y), [*product(range(1025), [1])])


@pytest.mark.slow("circuits")
@pytest.mark.parametrize("name", FUNCTIONS)
def test_no_lie_in_a_witness_column_moves_the_result(name):
    expr, reference = FUNCTIONS[name]
    table, rows, _ = lowered(expr, [(0.25, 3.5)])
    honest, truths = Liar([table], rows.circuit.choices, 128, honest=rows.circuit), [reference(0.25, 3.5)]
    assert is_within_bound(*value_of(honest, table, expr), truths)
    assert not honest.is_caught()
    changes = (lambda cell: cell + (cell >> 12) + 1, lambda cell: cell + HALF)
    for (at, wire), change in product(enumerate(honest.wires), changes):
        liar = Liar([table], honest.choices, 128, (at, wire.rows * 5 // 9, change), honest)
        assert is_within_bound(*value_of(liar, table, expr), truths) or liar.is_caught(), wire
