"""What a new user does first, with tracking on."""

import pytest

import zkp_nb as zkp
from zkp_nb.errors import ProvingInterrupted
from zkp_nb.notebook import session


@pytest.fixture
def tracked(notebook):
    notebook.run("import pandas as pd")
    notebook.run(
        "trips = pd.DataFrame({'minutes': range(0, 1500, 5), 'zone': list('abcdefghij') * 30, "
        "'fare': [(i * i * 37 % 1399 + 100) / 100 for i in range(300)]})"
    )
    notebook.run("%zkp_track on")
    yield notebook
    notebook.run("%zkp_track off")


@pytest.mark.parametrize(
    "cells",
    [
        ["second = trips[trips.minutes > 101]", "second.zkp.prove()"],
        ["second = trips[trips.minutes > 101]\nsecond.zkp.prove()"],
        ["limit = 101", "first = trips[trips.minutes > limit]", "first.zkp.prove()"],
    ],
)
def test_a_frame_with_equal_rows_gets_the_receipt_of_its_own_code(tracked, cells):
    tracked.run("limit = 100")
    tracked.run("first = trips[trips.minutes > limit]")
    *_, receipt = map(tracked.run, cells)
    assert "> 101" in receipt.sentence
    assert cells[-1].split("\n")[-1].partition(".")[0] in receipt.sentence


def test_a_wait_includes_the_lines_above_it(tracked):
    status = tracked.run(
        "trips = trips[trips.minutes > 100]\nstatus = %zkp_track wait\ntrips = trips[trips.minutes > 200]\nstatus"
    )
    assert dict(status.counts) == {"committed": 1, "proven": 1}
    assert dict(tracked.run("%zkp_track wait").counts) == {"committed": 1, "proven": 2}
    assert tracked.run("trips.zkp.prove()").exact


def test_a_stopped_wait_is_one_line(tracked, monkeypatch):
    def press_stop(_):
        raise KeyboardInterrupt

    monkeypatch.setattr(session.tracking, "wait", press_stop)
    with pytest.raises(ProvingInterrupted, match="proofs go on"):
        tracked.run("%zkp_track wait")


def test_publishing_keeps_the_name_of_a_proven_frame(tracked):
    tracked.run("fares = trips[trips.minutes > 100].groupby('zone').agg(mean_fare=('fare', 'mean'))")
    tracked.run("fares.zkp.prove()")
    assert tracked.run("fares.zkp.publish('fares.csv')").published.name == "fares"


def test_completion_offers_no_internals():
    assert {"agree", "mean", "ZkpError"} <= {*dir(zkp)}
    assert {"Any", "import_module", "circuits"}.isdisjoint(dir(zkp))
