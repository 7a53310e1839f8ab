"""No false statement that the search finds satisfies its programs and type proofs; and the search finds planted ones.

`ZKP_NB_SEARCH=deep` makes twenty times the attempts, and `ZKP_NB_SEARCH_SEED` chooses other ones.
"""

from __future__ import annotations

import itertools
from collections.abc import Iterator
from dataclasses import replace

import pytest

from tests.circuits.statements.plans.scans.tiny import as_many_rows
from tests.compatibility.examples import EXAMPLES, OPERATIONS, VARIANTS
from tests.soundness.search.buckets import BalanceTarget, BucketTarget, ChecksumTarget
from tests.soundness.search.forger import Search
from tests.soundness.search.models import MisfitTarget, PredictTarget, TrainedTarget
from tests.soundness.search.plans import PLANS, SCANS, WINDOWED
from tests.soundness.search.target import Target, TypeTarget
from tests.soundness.search.weakening import weakenings
from tests.soundness.search_helpers import (
    ATTEMPTS,
    SEED,
    TYPED,
    assert_agrees_with_model,
    assert_no_forgery,
    target_of,
    typed_table,
)
from zkp_nb.circuits import compilation
from zkp_nb.circuits.plans import column_types, constraints, gates, lowering
from zkp_nb.circuits.plans import rows as row_gadgets
from zkp_nb.circuits.plans.statement import _circuit_of
from zkp_nb.circuits.programs import ranges
from zkp_nb.srs import MIN_DEPTH

pytestmark = pytest.mark.slow("circuits", one_in=12)


@pytest.mark.quick(cases=[f"{name}-nullable" for name in EXAMPLES])
@pytest.mark.parametrize("variant", VARIANTS)
@pytest.mark.parametrize("name", EXAMPLES)
def test_no_statement_is_forged(
    name: str, variant: str, compiled_anew: None, monkeypatch: pytest.MonkeyPatch
) -> None:
    # With the limbs and constraints of large tables. A plan chooses its own limbs.
    if variant == "plain" and name not in OPERATIONS:
        monkeypatch.setattr(compilation, "limb_widths", lambda rows: [16])
        monkeypatch.setattr("zkp_nb.circuits.programs.constraints.LARGEST", MIN_DEPTH)
    assert_no_forgery(target_of(name, variant), f"{name}/{variant}")


@pytest.mark.parametrize("name", [name for name, each in EXAMPLES.items() if "state" in each.columns])
def test_no_statement_about_packed_strings_is_forged(name: str) -> None:
    frames = replace(EXAMPLES[name].frames("nullable"), packed=True)
    assert_no_forgery(Target(frames), f"{name}/packed")


@pytest.fixture(params=["pooled", "unpooled"])
def either_limbs(
    request: pytest.FixtureRequest, compiled_anew: None, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Tiny tables pool their limbs. Larger ones have a column for each, which the search repairs in one step."""
    if request.param == "unpooled":
        monkeypatch.setattr(ranges, "POOLED_ROWS", 0)


@pytest.mark.quick(cases=[f"unpooled-{name}" for name in PLANS])
@pytest.mark.parametrize("name", PLANS)
def test_no_plan_is_forged(name: str, either_limbs: None) -> None:
    assert_no_forgery(Target(PLANS[name]), f"plan/{name}")


@pytest.mark.parametrize("name", WINDOWED)
def test_no_plan_with_windows_is_forged(name: str, either_limbs: None) -> None:
    assert_no_forgery(Target(WINDOWED[name]), f"windows/{name}")


@pytest.fixture
def as_large_tables(compiled_anew: None, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """Plans over a few rows get the windows, the chosen widths and the weighted totals of large tables."""
    for module in (column_types, constraints):
        monkeypatch.setattr(module, "MAX_SMALL_ROWS", 1)
    for module in (column_types, lowering, row_gadgets):
        monkeypatch.setattr(module, "SMALL", 1)
    monkeypatch.setattr(constraints, "_FEW", 2)
    monkeypatch.setattr(ranges, "POOLED_ROWS", 1)
    _circuit_of.cache_clear()
    yield
    _circuit_of.cache_clear()


@pytest.mark.parametrize("name", ["filter", "days", "few-groups"])
def test_no_plan_over_large_tables_is_forged(name: str, as_large_tables: None) -> None:
    target = Target(WINDOWED[name])
    helpers = [helper for each in target.statement.programs(target.records) for helper in each.helpers]
    assert any(helper.label.startswith("weight/") for helper in helpers) == (name == "few-groups")
    assert_no_forgery(target, f"large/{name}")


@pytest.mark.parametrize("tables", [(), (5,)], ids=["direct", "tabulated"])
@pytest.mark.parametrize("name", SCANS)
def test_no_aggregate_of_many_rows_is_forged(
    name: str, tables: tuple[int, ...], as_large_tables: None, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(gates, "_WORTHWHILE", ())  # The search has no model of their wiring.
    with as_many_rows(bounds=(3,), tables=tables):
        assert_no_forgery(Target(SCANS[name]), f"scans/{name}")


def test_a_missing_window_is_found(as_large_tables: None, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(column_types, "range_check", lambda *_: None)
    assert Search("window", 2000).run(Target(WINDOWED["days"]))


@pytest.mark.quick
@pytest.mark.parametrize(
    ("name", "nullable"),
    [(name, each) for name in TYPED for each in (False, True) if each or name not in ("string", "packed")],
)
def test_no_type_proof_is_forged(name: str, nullable: bool) -> None:
    assert_no_forgery(TypeTarget(typed_table(name, nullable=nullable)), f"{name}/{nullable}")


def test_no_proof_of_null_flags_is_forged() -> None:
    assert_no_forgery(TypeTarget(typed_table("int64", nullable=True), flags_only=True), "flags")


@pytest.mark.quick
@pytest.mark.parametrize("nulls", [False, True])
def test_no_row_hides_in_another_bucket(nulls: bool, either_limbs: None) -> None:
    assert_no_forgery(BucketTarget(nulls=nulls), f"bucket/{nulls}")


@pytest.mark.parametrize("missing", range(3), ids=["quotient", "lower end", "upper end"])
def test_a_missing_bound_of_a_bucket_is_found(
    missing: int, compiled_anew: None, monkeypatch: pytest.MonkeyPatch
) -> None:
    within_limbs, calls = row_gadgets.Rows.require_range, itertools.count()
    monkeypatch.setattr(
        row_gadgets.Rows, "require_range", lambda *args: next(calls) % 3 == missing or within_limbs(*args)
    )
    assert Search("bucket", 400).run(BucketTarget(nulls=True))


@pytest.mark.quick
@pytest.mark.parametrize("is_bucket", [False, True])
def test_no_checksum_is_that_of_other_rows(is_bucket: bool, either_limbs: None) -> None:
    assert_no_forgery(ChecksumTarget(is_bucket=is_bucket), f"checksum/{is_bucket}")


def test_a_free_witness_of_a_checksum_is_found(compiled_anew: None, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(row_gadgets.Rows, "_require_limbs", lambda *_: None)
    assert "The rows are" in Search("checksum", 400).run(ChecksumTarget(is_bucket=False)).why_false


@pytest.mark.quick
def test_no_checksums_cancel_falsely() -> None:
    """No attempt is refused: the checksums are a witness table, so each repair makes them cancel again."""
    assert Search(f"{SEED}/balance", ATTEMPTS).run(BalanceTarget()) is None


@pytest.mark.slow("circuits")
@pytest.mark.parametrize("make_target", [PredictTarget, TrainedTarget, MisfitTarget])
def test_no_model_is_forged(make_target: type[Target], either_limbs: None) -> None:
    target = make_target()
    assert bool(target.why_false(target.statement, target.honest)) != target.is_true
    assert_no_forgery(target, make_target.__name__)


@pytest.mark.parametrize(
    ("name", "variant", "hole"),
    [
        ("mean", "narrow", "outside its type"),
        ("mean", "nullable", "behind a null"),
        ("same_rows", "plain", "fraction"),
    ],
)
def test_without_type_proofs_the_known_forgeries_are_found(name: str, variant: str, hole: str) -> None:
    """Those of tests/compatibility/forged: the same seeds find them without type proofs, and nothing with them."""
    target = target_of(name, variant)
    for seed in map(str, range(100)):
        forgery = Search(seed, 40, type_proofs=False).run(target)
        if forgery and forgery.holes == {hole}:
            search = Search(seed, 40)
            assert search.run(target) is None
            assert search.outcomes["refused by a type proof"] > 0
            return
    pytest.fail(f"No forgery with a value {hole} was found.")


@pytest.mark.parametrize("name", ["filter", "between"])
def test_a_missing_constraint_is_found(name: str) -> None:
    """Each constraint, lookup and equation of these programs is needed, so the search must notice its absence."""
    target = target_of(name, "narrow")
    weakened = weakenings(target.statement.programs(target.records))
    assert weakened
    missed = [what for what, weaken in weakened.items() if not Search(what, 2000, weaken=weaken).run(target)]
    assert missed == []


@pytest.mark.parametrize("name", ["filter", "group_by", "unique", "unstack", "slice", "rank", "left_join"])
def test_the_system_agrees_with_the_model(name: str) -> None:
    assert_agrees_with_model(target_of(name, "narrow"), name)
