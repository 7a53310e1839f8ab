"""Released plans still compile to their pinned programs, and every feature of the lowering has a pin."""

from __future__ import annotations

import json
import lzma
from pathlib import Path

import pytest

from tests.compatibility import fixtures, plan_features
from zkp_nb.circuits.plans.circuit import LATEST

RELEASED = 3

FOLDERS = sorted(Path(__file__).with_name("plan_pins").glob("v*"), key=lambda folder: int(folder.name[1:]))
PINS = {
    folder.name: json.loads(lzma.decompress((folder / "pins.json.xz").read_bytes())) for folder in FOLDERS
}


@pytest.mark.parametrize(("version", "name"), [(version, name) for version in PINS for name in PINS[version]])
def test_a_released_plan_compiles_to_the_same_programs(version: str, name: str) -> None:
    pin = PINS[version][name]
    assert fixtures.compiled_pin(pin) == {"programs": pin["programs"], "types": pin["types"]}, (
        "A released circuit has changed, so issued receipts would fail like forgeries. Restore it, and make the "
        "change in a new version of the statement: see docs/compatibility.md."
    )


def test_every_feature_has_a_pin() -> None:
    assert LATEST <= RELEASED + 1
    assert [*PINS] == [f"v{version + 1}" for version in range(RELEASED)], (
        "Every released version needs its pins."
    )
    pinned = {feature for pin in PINS[f"v{RELEASED}"].values() for feature in pin["features"]}
    assert sorted(plan_features.required() - pinned) == [], (
        "Add cases to plan_cases.py and pin them in a new version: see docs/compatibility.md."
    )
