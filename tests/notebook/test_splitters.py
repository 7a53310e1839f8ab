"""Every splitter of scikit-learn is exact with a seed, or the manual says why not."""

from inspect import isabstract, signature
from pathlib import Path

import pandas as pd
import pytest
from sklearn import model_selection

from tests.stories.results.conftest import party
from tests.verification.trails.conftest import kernel
from zkp_nb.notebook import session

MANUAL = Path(__file__).parents[2] / "docs" / "models.md"
CLASSES = {name: getattr(model_selection, name) for name in model_selection.__all__ if "Halving" not in name}
SPLITTERS = [
    name
    for name, member in CLASSES.items()
    if hasattr(member, "split") and not isabstract(member) and not name.startswith("Base")
]
NEVER_EXACT = {"LeaveOneGroupOut", "StratifiedGroupKFold"}
ARGUMENTS = {
    "n_splits": "3",
    "n_repeats": "2",
    "shuffle": "True",
    "random_state": "4",
    "p": "2",
    "n_groups": "2",
    "test_fold": "rest.person % 2 - 1",
}
WEAK_WITH = {
    "GroupKFold": {"shuffle": "False", "random_state": "None"},
    "PredefinedSplit": {"test_fold": "rest.person"},
}


@pytest.fixture(autouse=True)
def author(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    rows = range(24)
    people = [row * row % 11 for row in rows]
    visits = pd.DataFrame({"visit": rows, "person": people, "ill": [row % 5 % 2 for row in rows]})
    visits.to_csv("visits.csv", index=False)
    with party("author"):
        yield


def trails_of_a_loop(name, **arguments):
    """Those of the last parts of a loop over the splits of a part of an earlier split."""
    arguments = ARGUMENTS | arguments
    given = ", ".join(
        f"{key}={arguments[key]}" for key in signature(CLASSES[name]).parameters if key in arguments
    )
    groups = ", groups=rest.person" if "Group" in name else ""
    cells = [
        "%zkp_track on",
        "from sklearn.model_selection import *\nzkp.set_disclosure(publish=['class-sizes'])",
        "visits = pd.read_csv('visits.csv')",
        "rest, held = train_test_split(visits, random_state=0)",
        f"for fit, check in {name}({given}).split(rest, rest.ill{groups}):\n"
        "    train, test = rest.iloc[fit], rest.iloc[check]",
    ]
    with kernel(*cells) as notebook:
        return [session.trail_of(notebook.run(f"{part}.zkp.prove()")) for part in ("train", "test")]


@pytest.mark.slow("workflows", one_in=8)
@pytest.mark.parametrize("name", sorted({*SPLITTERS} - NEVER_EXACT))
def test_a_seeded_splitter_is_exact(name):
    assert [trail.grade for trail in trails_of_a_loop(name)] == ["proven", "proven"]


@pytest.mark.slow("workflows")
@pytest.mark.parametrize("name", [*WEAK_WITH, *sorted(NEVER_EXACT)])
def test_the_manual_and_the_card_say_why_a_splitter_is_weak(name):
    for trail in trails_of_a_loop(name, **WEAK_WITH.get(name, {})):
        assert trail.grade == "weak"
        assert "an exact proof would disclose" in str(trail.first_link)
    assert any(f"`{name}`" in line and "would disclose" in line for line in MANUAL.read_text().splitlines())
