"""What the tests of statements share."""

from __future__ import annotations

import pytest

from zkp_nb.circuits import compilation
from zkp_nb.circuits.programs import constraints
from zkp_nb.srs import MIN_DEPTH

pytestmark = pytest.mark.slow("circuits", one_in=3)


@pytest.fixture(autouse=True)
def _anew(compiled_anew: None) -> None:
    """Many of these tests begin with another compiler, as those below."""


@pytest.fixture
def wide_limbs(monkeypatch: pytest.MonkeyPatch) -> None:
    """Small tables get the programs that tables of a million rows have: limbs of 16 bits."""
    monkeypatch.setattr(compilation, "limb_widths", lambda depths: [16])


@pytest.fixture
def on_a_large_grid(monkeypatch: pytest.MonkeyPatch) -> None:
    """Small tables get the constraints that large ones have."""
    monkeypatch.setattr(constraints, "LARGEST", MIN_DEPTH)
