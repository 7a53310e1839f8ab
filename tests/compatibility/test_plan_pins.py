"""Released plans still compile to their pinned programs, and every feature of the lowering has a pin."""

from __future__ import annotations

import json
import lzma
from pathlib import Path

import pytest

from tests.compatibility import fixtures, plan_features
from zkp_nb.circuits.plans.circuit import LATEST, LEAN

PINS = {f"v{version}": fixtures.plan_pins(version) for version in range(1, LEAN + 1)}
for group in "shared", "times", "shortcuts", "shuffles", "mixed", "features":
    stored = Path(__file__).with_name("plan_pins") / f"{group}.json.xz"
    PINS[group] = json.loads(lzma.decompress(stored.read_bytes()))
DIGESTS = ("programs", "types", "steps", "transcript")


@pytest.mark.parametrize(("version", "name"), [(version, name) for version in PINS for name in PINS[version]])
def test_a_released_plan_compiles_to_the_same_programs(version: str, name: str) -> None:
    pin = PINS[version][name]
    assert fixtures.compiled_pin(pin) == {key: pin[key] for key in DIGESTS if key in pin}, (
        "A released circuit has changed, so issued receipts would fail like forgeries. Restore it, and make the "
        "change in a new version of the statement: see docs/compatibility.md."
    )


def test_every_feature_has_a_pin() -> None:
    newest = [*PINS[f"v{LATEST}"].values(), *PINS["times"].values(), *PINS["features"].values()]
    assert {pin["statement"]["parameters"]["version"] for pin in newest} == {LATEST}
    for pin in (*PINS["shuffles"].values(), *PINS["mixed"].values()):
        if pin["statement"]["parameters"]["version"] == LATEST:
            newest.append(pin)
    pinned = {feature for pin in newest for feature in pin["features"]}
    assert sorted(plan_features.required() - pinned) == [], (
        "Add cases to plan_cases_v4.py and pin them in a new version: see docs/compatibility.md."
    )


def test_every_lean_circuit_has_a_pin() -> None:
    pins = PINS[f"v{LEAN}"].values()
    assert {pin["statement"]["parameters"]["version"] for pin in pins} == {LEAN}
    assert {feature for pin in pins for feature in pin["features"]} >= plan_features.LEAN_FEATURES
