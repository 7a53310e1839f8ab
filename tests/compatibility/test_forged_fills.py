"""A fill of format 10 is exact only if its circuit proves its cap and its type."""

from pathlib import Path

import pytest

import zkp_nb as zkp

FILLS = Path(__file__).with_name("forged") / "fills"


@pytest.mark.parametrize("verifier", ["native", "reference"])
@pytest.mark.parametrize(
    ("name", "doubt"),
    [
        ("zero_for_the_mean", "may not be small beside the column's values"),
        ("nan_for_infinity", "could hold NaN for an infinity"),
        ("honest_infinity", "could hold NaN for an infinity"),
    ],
)
def test_a_fill_with_a_gap_verifies_and_is_weak(name, doubt, verifier):
    verdict = zkp.verify(FILLS / f"{name}.zkp", verifier=verifier)
    assert (verdict.status, verdict.exact) == ("proven", False)
    assert "a possible result" in verdict.sentence
    assert doubt in " ".join(verdict.weaknesses)


def test_an_honest_fill_with_the_mean_stays_exact():
    verdict = zkp.verify(FILLS / "honest_mean.zkp", verifier="both")
    assert (verdict.status, verdict.exact) == ("proven", True)
