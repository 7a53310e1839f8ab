"""Floats that are committed rounded: what was changed below the last digit is not hidden by that."""

from __future__ import annotations

import numpy as np
import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.proving.claim import Claim

pytestmark = pytest.mark.slow("workflows")

TRIPS = pd.DataFrame({"km": range(1, 41), "hours": [1 + i % 7 for i in range(40)]})


@pytest.fixture
def trips(project: zkp.Project) -> zkp.Project:
    project.commit(TRIPS, "trips")
    return project


def test_a_quotient_is_proven_and_its_column_has_means_then(trips: zkp.Project) -> None:
    fast = TRIPS.assign(speed=TRIPS.km / TRIPS.hours)
    claim = zkp.quotient("km", "hours", into="speed", digits=5)
    receipt = trips.prove(fast, [claim], name="fast", parents=TRIPS)
    assert "speed = km / hours rounded to the nearest multiple of 0.00001" in str(receipt)
    dataset = trips.dataset(fast)
    assert dataset is not None
    assert dataset.record.columns[2].type["rounded"] is True
    assert "mean of speed in `fast` is" in str(trips.prove(fast, [zkp.mean("speed")]))


def test_facts_are_about_the_floats(trips: zkp.Project) -> None:
    slow = TRIPS.assign(part=TRIPS.km / 601)
    slow.loc[39, "part"] = 0.50000000001
    with pytest.raises(StatementFalse, match=r"is below 0 or above 0\.5"):
        trips.prove(slow, [zkp.between("part", 0, 0.5)], name="slow", parents=TRIPS)


def test_noise_does_not_vanish(trips: zkp.Project) -> None:
    scores = TRIPS.assign(score=np.sin(TRIPS.km) * 1e6)
    trips.commit(scores, "scores", scales={"score": 2})
    assert trips.prove(scores.iloc[::2], name="half", parents=scores).status == "proven"
    for frame in (scores.assign(score=scores.score + 1e-4), scores.assign(score=scores.score.round(4))):
        assert trips.prove(frame, name="other", parents=scores).status == "asserted"
        with pytest.raises(StatementError):
            trips.prove(frame, [zkp.same_rows()], name="other", parents=scores)
    # Other tables with such a column are not rounded for that.
    dataset = trips.commit(pd.DataFrame({"km": [1, 2], "score": [0.1234, 0.5]}), "new")
    assert dataset.record.columns[1].type["scale"] == 4


def test_whoever_reads_a_number_learns_that_the_column_was_rounded(project: zkp.Project) -> None:
    """The least score is 0.027, and no more than its two digits were committed."""
    frame = pd.DataFrame({"id": [1, 2, 3], "score": [1 / 37, 1 / 3, 1 / 1.02], "exact": [1.5, 2, 3]})
    project.commit(frame, "scores", scales={"score": 2})
    note = " `scores` was committed with score rounded to the nearest multiple of 0.01."
    bounds = project.prove(frame, [zkp.between("score", 0.03, 0.98)])
    assert bounds.sentence.endswith(note)
    assert zkp.verify(bounds.to_bytes()).sentence == bounds.sentence
    assert project.log(1)[0].sentence == bounds.sentence
    both = project.prove(frame, [zkp.sum("exact"), zkp.min_max("score")])
    assert both.sentence.endswith(note)
    for claim in (zkp.sum("exact"), zkp.nulls("score"), zkp.unique("id")):
        assert "rounded" not in project.prove(frame, [claim]).sentence
    # Numbers that were rounded in the frame, too, are not those that the frame before holds.
    short = project.prove(frame.round({"score": 2}), name="short", parents=frame)
    assert short.sentence.endswith(note)
    assert "rounded" not in project.prove(frame[:2], name="part", parents=frame).sentence


def test_rows_chosen_by_rounded_numbers_may_be_others(project: zkp.Project) -> None:
    """A score of 0.097 is committed as 0.10."""
    frame = pd.DataFrame({"id": range(4), "score": [0.097, 1 / 7, 1 / 37, 0.1]})
    other = pd.DataFrame({"id": range(4), "name": ["Ada", "Bo", "Cy", "Di"]})
    project.commit(frame, "scores", scales={"score": 2})
    project.commit(other, "names")
    note = " `scores` was committed with score rounded to the nearest multiple of 0.01."

    def sentence(child: pd.DataFrame, claim: Claim) -> str:
        return project.prove(child, [claim], name="child", parents=frame).sentence

    few = frame[frame.score > 0.09]
    assert sentence(few, zkp.filter("score >= 0.1")).endswith(note)
    assert sentence(frame.assign(high=frame.score > 0.09), zkp.flag("high", "score >= 0.1")).endswith(note)
    assert sentence(frame[:3], zkp.drop_duplicates("score")).endswith(note)
    for claim in (zkp.rows_of(), zkp.filter("id != 2"), zkp.filter("id != 2 and score is not null")):
        assert "rounded" not in sentence(few, claim)
    assert "rounded" not in sentence(few[["score"]], zkp.filter("id != 2"))
    joined = project.prove(frame.merge(other, on="id"), name="joined", parents=[frame, other])
    assert joined.status == "proven"
    assert "rounded" not in joined.sentence
    with pytest.raises(StatementFalse, match=r"multiple of 0\.01, and claims are about those numbers"):
        sentence(frame[frame.score >= 0.1], zkp.filter("score >= 0.1"))
