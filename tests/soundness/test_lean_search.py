"""The search finds no forgery of a plan of version 5, and finds one when a lean circuit lacks a constraint."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

import pytest

from tests.compatibility import plan_features
from tests.soundness.search.forger import Search
from tests.soundness.search.lean_plans import INTERMEDIATE_STRINGS, LEAN_PLANS, as_lean
from tests.soundness.search.plans import PLANS
from tests.soundness.search.target import Target
from tests.soundness.search.weakening import weakenings
from tests.soundness.search_helpers import assert_agrees_with_model, assert_no_forgery
from zkp_nb.circuits.plans import column_types
from zkp_nb.circuits.plans.circuit import LEAN
from zkp_nb.circuits.programs import ranges
from zkp_nb.circuits.programs.builder import Builder

pytestmark = pytest.mark.slow("circuits", one_in=12)

QUERIES = {f"query-{name}": frames for name, frames in PLANS.items() if "strings" not in name}
"""Those left out are slow, and version 5 changes only the sizes of their tables."""

TARGETS = LEAN_PLANS | QUERIES | {"intermediate-strings": INTERMEDIATE_STRINGS}

BOUNDED_BY_ENDS = "first rows in place of a window"
"""Only a large table has this feature."""


@pytest.fixture(autouse=True)
def unpooled_limbs(compiled_anew: None, monkeypatch: pytest.MonkeyPatch) -> None:
    """The tables that take version 5 are too large for a pool of limbs."""
    monkeypatch.setattr(ranges, "POOLED_ROWS", 0)


@pytest.fixture
def inline_columns() -> Iterator[None]:
    with as_lean(inlines=True):
        yield


@pytest.mark.parametrize("name", TARGETS)
def test_no_lean_plan_is_forged(name: str, inline_columns: None) -> None:
    target = Target(TARGETS[name])
    assert target.statement.version == LEAN
    assert target.statement.inlines or name not in LEAN_PLANS
    assert_no_forgery(target, f"lean/{name}")


@pytest.mark.parametrize("name", LEAN_PLANS)
def test_no_lean_plan_with_witness_tables_is_forged(name: str) -> None:
    with as_lean(inlines=False):
        assert_no_forgery(Target(LEAN_PLANS[name]), f"tabled/{name}")


@pytest.mark.parametrize("name", ["first-rows", "last-rows"])
def test_no_key_that_the_ends_of_its_path_bound_is_forged(
    name: str, inline_columns: None, monkeypatch
) -> None:
    monkeypatch.setattr(column_types, "MAX_SMALL_ROWS", 1)
    target = Target(replace(LEAN_PLANS[name], narrow=False))  # A narrow type has no window.
    assert BOUNDED_BY_ENDS in features_of(target)
    assert_no_forgery(target, f"ends/{name}")


def features_of(target: Target) -> set[str]:
    with plan_features.recording(target.statement) as features:
        target.statement.circuit(Builder(target.records))
    return features


def test_the_targets_use_every_other_lean_circuit(inline_columns: None) -> None:
    targets = map(Target, (*LEAN_PLANS.values(), INTERMEDIATE_STRINGS))
    assert plan_features.LEAN_FEATURES.difference(*map(features_of, targets)) == {BOUNDED_BY_ENDS}


@pytest.mark.parametrize("name", ["count", "ordered-balance", "packed-position", "first-rows", "part"])
def test_a_missing_sum_or_balance_is_found(name: str, inline_columns: None) -> None:
    """The sums are the shifts, and those of a shuffle and of an ordered balance."""
    target = Target(LEAN_PLANS[name])
    weakened = weakenings(target.statement.programs(target.records))
    parts = [part for part in weakened if "sum" in part or "family" in part]
    assert len(parts) > 1
    assert [part for part in parts if not Search(part, 2000, weaken=weakened[part]).run(target)] == []


@pytest.mark.parametrize("name", ["count", "null-key-in-place", "part"])
def test_the_system_agrees_with_the_model(name: str, inline_columns: None) -> None:
    assert_agrees_with_model(Target(LEAN_PLANS[name]), name)
