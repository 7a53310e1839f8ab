"""The search for under-constrained programs, on the parts that round floats and limit hidden totals."""

from __future__ import annotations

import random
from itertools import count

import numpy as np
import pytest

from tests.circuits.partitions.forgeries_helpers import unchecked
from tests.soundness.partition_fact_search_helpers import (
    few_exponents,  # noqa: F401
    limits_target,
    rounding_target,
)
from tests.soundness.search import circuit as searched
from tests.soundness.search.forger import Search
from tests.soundness.search.system import R
from tests.soundness.search.weakening import weakenings
from tests.soundness.search_helpers import assert_no_forgery
from zkp_nb.circuits.partitions import parts
from zkp_nb.circuits.plans.circuit import Space
from zkp_nb.circuits.plans.constraint_compiler import Compiler
from zkp_nb.circuits.plans.floats import gadgets, units


@pytest.mark.parametrize("target", [rounding_target, limits_target])
def test_no_part_is_forged(target):
    assert_no_forgery(target(), f"partitions/{target.__name__}")


@pytest.mark.slow("circuits")
@pytest.mark.parametrize(
    ("target", "part"),
    [(limits_target, "sum 0"), *((rounding_target, part) for part in ("sum 0", "family/1", "lookup 0"))],
)
def test_a_missing_constraint_is_found(target, part):
    """Those that a short search notices. The range checks have forgeries of their own, below."""
    target, name = target(), f"program 0, {part}"
    weaken = weakenings(target.statement.programs(target.records))[name]
    assert Search(name, 60, weaken=weaken).run(target)


def shift_first_cell(monkeypatch, number, by):
    """Adds to the first row of the witness column with this number in `float_units`: 0 is the head, 1 the result."""
    wire, first = Space.wire, np.array([by, 0, 0, 0], object)
    interval = [(0, 2**12 - 1), (0, 0)][number]

    def shifted(space, low, high, cells):
        is_chosen = (space.rows, low, high) == (len(first), *interval)
        return wire(space, low, high, (lambda: cells() + first) if is_chosen else cells)

    monkeypatch.setattr(Space, "wire", shifted)


def other_exponent(monkeypatch):
    """8 + 1/3 is read as 4 times a significand beyond 2."""
    shift_first_cell(monkeypatch, 0, -1)
    return rounding_target(817)


def fractional_result(monkeypatch):
    """The remainder is 1 less, so the quotient is no integer. Limbs must then be computed in the field."""

    def words(compiler, term, rows):
        return (compiler._values(term, rows).astype(object) % R % 2**64).astype(np.uint64)

    monkeypatch.setattr(Compiler, "_words", words)
    shift_first_cell(monkeypatch, 1, by := pow(2**60, -1, R))
    return rounding_target(833 + by)


def next_result(monkeypatch):
    shift_first_cell(monkeypatch, 1, 1)
    return rounding_target(834)


@pytest.mark.parametrize("is_removed", [False, True], ids=["checked", "unchecked"])
@pytest.mark.parametrize(
    ("number", "checks", "forge"),
    [
        pytest.param(0, 3, other_exponent, id="fraction"),
        pytest.param(1, 3, fractional_result, id="result"),
        pytest.param(2, 3, next_result, id="remainder"),
        pytest.param(0, 4, lambda _: limits_target(rows=3), id="below one value"),
        pytest.param(1, 4, lambda _: limits_target(rows=5), id="above one value"),
        pytest.param(2, 4, lambda _: limits_target(total=-4), id="below an interval"),
        pytest.param(3, 4, lambda _: limits_target(total=10), id="above an interval"),
    ],
)
def test_each_range_check_alone_stops_a_forgery(monkeypatch, number, checks, forge, is_removed):
    """The search misses these, since they change a checksum and all limbs of another range check at once."""
    ranged, calls = unchecked(gadgets.range_check), count()

    def all_but_one(rows, term, bits):
        is_skipped = next(calls) % checks == number and is_removed
        return term.within(0, 2**bits - 1) if is_skipped else ranged(rows, term, bits)

    for module in (gadgets, units, parts):
        monkeypatch.setattr(module, "range_check", all_but_one)
    target = forge(monkeypatch)
    assert target.why_false(target.statement, target.honest)
    forged = searched.Circuit(target, target.statement, random.Random(0))
    assert bool(forged.system.violations) != is_removed
