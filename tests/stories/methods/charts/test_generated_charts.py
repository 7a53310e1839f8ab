"""Each generated call is not confirmed, or is what its library draws."""

import pytest

from tests.stories.methods.charts.search import search


@pytest.mark.slow("methods")
@pytest.mark.parametrize("seed", range(0, 1_000, 200))
def test_generated_charts_are_drawn_as_by_their_libraries(seed):
    outcomes = [*search(seed, 100)]
    assert [(code, cause) for code, outcome, cause in outcomes if outcome == "DIFFERENT"] == []
    assert sum(outcome == "equal" for _, outcome, _ in outcomes) > len(outcomes) / 2
