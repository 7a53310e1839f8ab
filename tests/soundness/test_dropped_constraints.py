"""For every live kind, the search finds forgeries when single constraints are dropped. So its silence is evidence.

It need not notice every one: some are redundant for the example, and others take more changes than a repair makes.
"""

from __future__ import annotations

import random
from functools import cache, partial
from math import ceil

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.compatibility.examples import EXAMPLES, Frames
from tests.soundness.partition_fact_search_helpers import few_exponents, limits_target, rounding_target  # noqa: F401
from tests.soundness.search.buckets import BalanceTarget, BucketTarget
from tests.soundness.search.circuit import Circuit
from tests.soundness.search.forger import Search
from tests.soundness.search.models import MisfitTarget, PredictTarget
from tests.soundness.search.plans import PLANS
from tests.soundness.search.target import Target, TypeTarget
from tests.soundness.search.weakening import weakenings
from tests.soundness.search_helpers import target_of, typed_table
from zkp_nb.circuits.kinds import MODULE_OF, OPERATION_MODULE_OF
from zkp_nb.circuits.programs import ranges

pytestmark = pytest.mark.slow("circuits")

KINDS = sorted(MODULE_OF | OPERATION_MODULE_OF)


def changes_target():
    old = pd.DataFrame({"id": [1, 2, 3], "pay": [10, 20, None]})
    new = pd.DataFrame({"id": [3, 2, 5, 6], "pay": [None, 21, 0, 7]})
    return Target(Frames(new, [zkp.changes(old, "id")], None, [old], narrow=True))


WITHOUT_EXAMPLE = {
    "changes": changes_target,
    "plan": lambda: Target(PLANS["filter"]),
    "column-types": lambda: TypeTarget(typed_table("int16", nullable=True)),
    "partitioned": BalanceTarget,
    "rows-checksum": rounding_target,
    "totals-checksum": limits_target,
    "exchange-checksum": partial(BucketTarget, nulls=True),
    "trained": MisfitTarget,
}

HARD_TO_SEARCH = (
    "asof-join", "changes", "drop-duplicates", "key-flagged", "many-to-many-join", "place-lag", "semi-join",
    "stratified-split", "total-between", "totals-checksum", "unstack", "with-totals",
)  # fmt: skip
"""A short search notices less than a third of their constraints, so only one is required."""


@cache
def example_target(name):
    return target_of(name, "narrow")


def target_of_kind(kind):
    targets = [WITHOUT_EXAMPLE[kind]()] if kind in WITHOUT_EXAMPLE else map(example_target, EXAMPLES)
    return next((target for target in targets if target.statement.kind == kind), None)


def assert_noticed(target, count=None):
    """That the search notices so many dropped constraints; by default, a third of all."""
    missed, noticed = weakenings(target.statement.programs(target.records)), 0
    count = count or ceil(len(missed) / 3)
    for attempts in (10, 40, 160, 640):
        # Multiset equations first, since their absence shows soonest.
        for part in sorted(missed, key=lambda part: "family" not in part):
            if Search(f"{part}/{attempts}", attempts, weaken=missed[part]).run(target):
                del missed[part]
                noticed += 1
                if noticed == count:
                    return
    pytest.fail(f"The search noticed {noticed} instead of {count}. It missed {list(missed)}.")


def test_every_kind_has_a_target():
    """A new kind needs an example in tests/compatibility/examples.py, or a target of its own."""
    assert [kind for kind in KINDS if target_of_kind(kind) is None] == []


@pytest.mark.parametrize("kind", [kind for kind in KINDS if kind != "trained"])
def test_dropped_constraints_are_noticed(kind):
    assert_noticed(target_of_kind(kind), 1 if kind in HARD_TO_SEARCH else None)


def test_no_changes_are_forged():
    assert Search("changes", 300).run(changes_target()) is None


@pytest.mark.slow("circuits")
def test_a_model_of_trees_is_forged_without_a_constraint(compiled_anew, monkeypatch):
    monkeypatch.setattr(ranges, "POOLED_ROWS", 0)  # A pool of limbs makes each attempt far slower.
    assert_noticed(PredictTarget(), 3)


@pytest.mark.slow("circuits")
def test_a_model_that_does_not_fit_passes_without_one_constraint():
    """`trained` has too many constraints to search without each."""
    target = target_of_kind("trained")
    circuit = Circuit(target, target.statement, random.Random(0))
    (violation,) = circuit.system.violations
    weaken = weakenings(circuit.programs)[f"program {violation.program}, constraint {violation.which}"]
    assert "gradient" in Search("misfit", 1, weaken=weaken).run(target).why_false
