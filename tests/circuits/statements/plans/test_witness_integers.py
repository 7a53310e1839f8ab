"""The fast paths of witness arithmetic agree with Python's integers."""

import random

import numpy as np
import pytest

from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.terms import Term, Wire, evaluate
from zkp_nb.formats.cells.encoding import to_ints

ROWS = 5_000


def vector(kind, draw):
    if kind == "uniform":
        return integers.take(np.array([draw.choice([-1, 1]) * 3**70], object), np.zeros(ROWS, np.int64))
    low, high = {
        "small": (-9, 9),
        "int64": (1 - 2**63, 2**63),
        "uint64": (0, 2**64),
        "object": (-(2**90), 2**90),
    }[kind]
    return np.array([draw.randrange(low, high) for _ in range(ROWS)], "int64" if kind == "small" else kind)


@pytest.mark.parametrize("first", ["small", "int64", "uint64", "object", "uniform"])
@pytest.mark.parametrize("second", ["small", "int64", "uniform"])
def test_sums_of_products(first, second):
    draw = random.Random(first + second)
    a, b = vector(first, draw), vector(second, draw)
    products = [(-3, [a, b]), (7, [b]), (2**70, [])]
    expected = [-3 * x * y + 7 * y + 2**70 for x, y in zip(a.tolist(), b.tolist(), strict=True)]
    sums = integers.sum_of_products(products, ROWS)
    assert sums.tolist() == to_ints(integers.to_field(sums)) == expected
    assert integers.total_of_products(products, ROWS) == sum(expected)
    assert integers.max_abs(sums) == max(map(abs, expected))
    assert integers.to_uint64(sums).tolist() == [number % 2**64 for number in expected]


@pytest.mark.parametrize("kind", ["int64", "object", "uniform"])
@pytest.mark.parametrize(("start", "bits"), [(0, 64), (16, 16), (64, 64)])
def test_bit_slices(kind, start, bits):
    numbers = vector(kind, random.Random(0))
    numbers = integers.full(ROWS, 3**70) if kind == "uniform" else np.abs(numbers)
    expected = [number >> start & 2**bits - 1 for number in numbers.tolist()]
    assert integers.bit_slice(numbers, start, bits).tolist() == expected


@pytest.mark.parametrize("kind", ["small", "int64", "uint64", "object"])
def test_a_stable_order(kind):
    draw = random.Random(kind)
    parts = [vector("small", draw), vector(kind, draw)[np.arange(ROWS) % 40]]
    expected = sorted(range(ROWS), key=lambda row: (parts[0][row], parts[1][row]))
    assert integers.stable_order(parts, ROWS).tolist() == expected


def test_wide_sums_of_groups():
    numbers, places = vector("int64", random.Random(0)), np.arange(ROWS) % 4 - 1
    expected = [sum(numbers[places == group].tolist()) for group in range(4)]
    assert integers.sum_by(numbers, places, 4).tolist() == expected


def test_a_choice_between_codes_needs_no_python_integers():
    draw = random.Random(0)
    bit, ours, other, chosen = (Wire("table", ROWS, number) for number in range(4))
    cells = {bit: np.arange(ROWS) % 2, ours: vector("uint64", draw), other: vector("uint64", draw)}
    cells[chosen] = np.where(cells[bit], cells[ours], cells[other])
    factors = (((bit, 1),), 0), (((ours, 1), (other, -1)), 0)
    difference = evaluate(Term((((other, 1), (chosen, -1)), 5), 0, 0, None, ((1, factors),)), ROWS, cells.get)
    assert difference.dtype == np.int64
    assert (difference == 5).all()
