"""Tracking follows labelled indexes, Series, mixed columns and empty results."""

from __future__ import annotations

import pytest

from zkp_nb.notebook.tracking import tracker as tracking

pytestmark = pytest.mark.slow("workflows")

CELLS = """
import pandas as pd; src = pd.DataFrame({"n": range(30), "shop": [*"aab"] * 10, "note": [1.5, "n/a", 3] * 10})
large = src[src.n > 10]
none = src[src.n > 99]
both = pd.concat([large, none, large])
summary = src.describe()
counts = src["shop"].value_counts()
mask = src.n > 20; column = src.n * 2
table = counts.reset_index()
"""


def test_they_stay_in_the_lineage(notebook):
    for cell in ("%zkp_track on --log-all", *CELLS.strip().splitlines(), "%zkp_track wait"):
        notebook.run(cell)
    versions = {each.name: each for each in tracking.current().versions()}
    assert [*versions] == ["src", "large", "none", "both", "summary", "counts", "column", "table"]
    for name in ("large", "none", "summary", "counts", "table"):
        assert versions[name].parents == (versions["src"],)
        assert versions[name].dataset is not None
    assert {versions[name].state for name in ("large", "none", "both", "table")} == {"proven"}


def test_a_failing_listener_is_reported_and_stops_nothing(notebook):
    def redraw():
        raise KeyError("a cell value")

    notebook.run("%zkp_track on --log-all")
    tracker, told = tracking.current(), []
    tracker.listeners += [redraw, lambda: told.append(tracker.status().counts["proven"])]
    for cell in (*CELLS.strip().splitlines()[:2], "%zkp_track wait"):
        notebook.run(cell)
    assert tracker.status().troubles == ("The graph could not be redrawn (KeyError).",)
    assert told[-1] == 1

    tracker.listeners.remove(redraw)
    for cell in ("small = src[src.n < 5]", "%zkp_track wait"):
        notebook.run(cell)
    assert repr(tracker.status()) == "Tracking is on: 1 committed, 2 proven."
