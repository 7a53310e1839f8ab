"""The second verifier's group against py_ecc's own."""

from __future__ import annotations

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from py_ecc.fields import optimized_bn128_FQ2 as FQ2
from py_ecc.fields import optimized_bn128_FQ12 as FQ12
from py_ecc.optimized_bn128 import (
    G1,
    G2,
    Z1,
    Z2,
    add,
    b2,
    eq,
    field_modulus,
    is_inf,
    is_on_curve,
    multiply,
    neg,
    normalize,
    pairing,
)

from tests.verification.verifiers.pairing_helpers import _encoded
from zkp_nb.verification.verifiers.reference.field import ORDER
from zkp_nb.verification.verifiers.reference.group import Bn254
from zkp_nb.verification.verifiers.reference.pairing import final_exponentiation

GROUP = Bn254()
SCALARS = st.one_of(st.integers(-3, 3), st.integers(0, ORDER - 1))


@settings(max_examples=40, deadline=None)
@given(st.lists(st.tuples(SCALARS, st.integers(0, 5)), max_size=5))
def test_sums_are_those_of_py_ecc(terms: list[tuple[int, int]]) -> None:
    expected = Z1
    for scalar, point in terms:
        expected = add(expected, multiply(G1, scalar * point % ORDER))
    found = GROUP.combine([(scalar, multiply(G1, point)) for scalar, point in terms])
    assert eq(found, expected)


@pytest.mark.slow("circuits")
@settings(max_examples=20, deadline=None)
@given(st.lists(st.tuples(SCALARS, SCALARS), min_size=1, max_size=3), st.sampled_from([0, 0, 1]))
def test_a_product_is_one_where_its_exponent_is_zero(factors: list[tuple[int, int]], more: int) -> None:
    pairs = [(multiply(G1, a % ORDER), multiply(G2, b % ORDER)) for a, b in factors]
    pairs.append((multiply(G1, (more - sum(a * b for a, b in factors)) % ORDER), G2))
    assert GROUP.product_is_one(pairs) == (more == 0)


@pytest.mark.slow("circuits")
@pytest.mark.parametrize(("a", "b"), [(1, 1), (2, 7), (ORDER - 1, 3)])
def test_products_are_those_of_py_ecc(a: int, b: int) -> None:
    left, right = multiply(G1, a), multiply(G2, b)
    for other in (neg(G1), neg(multiply(G1, a * b % ORDER)), Z1):
        theirs = pairing(right, left) * pairing(G2, other) == FQ12.one()
        assert GROUP.product_is_one([(left, right), (other, G2)]) == theirs
    assert GROUP.product_is_one([(left, Z2)])


@pytest.mark.slow("circuits")
@settings(max_examples=5, deadline=None)
@given(st.lists(st.integers(1, field_modulus - 1), min_size=12, max_size=12))
def test_the_final_exponentiation_is_the_plain_power(coefficients: list[int]) -> None:
    value = FQ12(coefficients)
    assert final_exponentiation(value) == value ** ((field_modulus**12 - 1) // ORDER)


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize("seed", range(1, 6))
def test_points_of_another_order_are_refused(seed: int) -> None:
    x = FQ2([seed, 1])
    while (y := _root(x * x * x + b2)) is None:
        x += FQ2.one()
    point = x, y, FQ2.one()
    assert is_on_curve(point, b2)
    small = normalize(multiply(point, ORDER))  # its order divides the cofactor
    cofactor = 2 * field_modulus - ORDER
    inside = normalize(multiply(point, cofactor))
    assert is_inf(multiply((*inside, FQ2.one()), ORDER))
    assert [GROUP.decode_g2(_encoded(*each)) is not None for each in ((x, y), small, inside)] == [
        False,
        False,
        True,
    ]


def _root(value: FQ2) -> FQ2 | None:
    """A square root in FQ2, where there is one (Adj and Rodriguez-Henriquez, 2012, algorithm 9)."""
    power = value ** ((field_modulus - 3) // 4)
    alpha, near = power * power * value, power * value
    if alpha == FQ2([-1, 0]):
        root = FQ2([0, 1]) * near
    else:
        root = (alpha + FQ2.one()) ** ((field_modulus - 1) // 2) * near
    return root if root * root == value else None
