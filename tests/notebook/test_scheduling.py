"""Tracking proves cheap steps first, and costly ones when they are asked for."""

import gc

import pytest

from zkp_nb.notebook import session
from zkp_nb.notebook.tracking.tracker import current

pytestmark = pytest.mark.slow("workflows")

COSTLY = "costly = sales.assign(score=" + " + ".join(f"sales.units * {n}" for n in range(2, 22)) + ")"
CHEAP = "cheap = sales[sales.units > 3]"


@pytest.fixture
def tracked(notebook):
    notebook.run("import pandas as pd, zkp_nb as zkp\nsales = pd.DataFrame({'units': range(42)})")
    notebook.run("%zkp_track on --budget 0.2")
    yield notebook
    notebook.run("%zkp_track off")


def states_after(notebook, *cells):
    """The states when the thread has done all that it does unasked."""
    with session.lock:
        for cell in cells:
            notebook.run(cell)
    worker = current()._worker
    with worker._changed:
        assert worker._changed.wait_for(lambda: worker._schedule.next_job() is None, 300)
    return [version.state for version in current().versions()[1:]]


def test_a_costly_step_and_its_children_wait(tracked):
    assert states_after(tracked, COSTLY, "top = costly.head(13)", CHEAP) == ["deferred", "deferred", "proven"]
    assert not any("costly" in str(line) for line in session.project().log())
    for text in map(str, (current().status(), session.graph())):
        assert "deferred" in text
        assert "the budget is 0.2 s" in text
        assert "It waits for `costly`" in text
        assert "%zkp_track wait" in text


@pytest.mark.parametrize(
    ("request_", "other"),
    [
        ("%zkp_track wait", "proven"),
        ("%zkp_track on --budget inf", "proven"),
        ("top.zkp.prove()", "deferred"),
        ("top.zkp.prove(zkp.sum('score'))", "deferred"),
        ("top.zkp.history()", "deferred"),
    ],
)
def test_a_request_proves_what_it_needs(tracked, request_, other):
    states_after(
        tracked, COSTLY, "top = costly.head(13)", COSTLY.replace("costly", "other").replace("21", "23")
    )
    tracked.run(request_)
    assert states_after(tracked) == ["proven", "proven", other]


def test_cheap_steps_go_first_and_versions_keep_their_order(tracked, monkeypatch):
    monkeypatch.setattr("zkp_nb.notebook.tracking.scheduling._CHEAP", 0.2)
    tracked.run("%zkp_track on")
    states_after(tracked, "first = sales.head(12)", COSTLY, "costly = sales.head(14)", CHEAP)
    ledger = session.project().ledger
    logged = sorted(current().versions()[2:], key=lambda version: ledger.index_of(version.receipt.file.entry))
    assert [(version.dataset.name, version.dataset.n_rows) for version in logged] == [
        ("cheap", 38),
        ("costly", 42),
        ("costly, version 2", 14),
    ]


def test_the_parent_of_a_deferred_step_stays_loaded(tracked, monkeypatch):
    states_after(tracked, COSTLY)
    monkeypatch.setattr("zkp_nb.proving.project.committed_tables.HELD_BYTES", 0)
    states_after(tracked, CHEAP, "top = cheap.head(13)")
    tracked.run("%zkp_track wait")
    assert states_after(tracked) == ["proven"] * 3


def test_stopping_drops_deferred_steps(tracked):
    states_after(tracked, COSTLY)
    tracked.run("%zkp_track off")
    assert states_after(tracked) == ["failed"]


def test_cells_see_their_own_collector_settings(tracked):
    isolation, thresholds = current()._worker.isolation, gc.get_threshold
    tracked.set(thresholds=thresholds)
    tracked.run("before = thresholds()")
    with isolation.collecting_rarely():
        tracked.run("assert thresholds() == before")


def test_a_graph_leaves_the_collector_as_it_was(tracked):
    before = tracked.run("import gc\ngc.get_threshold()")  # Between cells, tracking may have relaxed it.
    tracked.run("%zkp_track wait")
    tracked.run(
        "import gc\nfrom zkp_nb.notebook import session\nsession.graph().to_json()\nafter = gc.get_threshold()"
    )
    assert tracked.run("after") == before


def test_a_string_function_costs_by_the_distinct_bytes(tracked):
    frame = "notes = pd.DataFrame({'few': ['a', 'b'] * 500, 'many': [f'note {n:040}' for n in range(1000)]})"
    steps = (f"{name} = notes.assign(loud=notes.{name}.str.upper())" for name in ("few", "many"))
    assert states_after(tracked, frame, *steps) == ["committed", "proven", "deferred"]
