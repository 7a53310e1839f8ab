"""No phase of a tracked step can jam the session."""

import sys
import threading

import pytest

from zkp_nb.notebook import session
from zkp_nb.notebook.tracking import scheduling
from zkp_nb.notebook.tracking.tracker import current
from zkp_nb.util.interruption import Cancelled, OutOfTime, Watchdog, interruptible, uninterruptible

pytestmark = pytest.mark.slow("workflows")

STEP = "total = sales.assign(twice=sales.units * 2).query('twice > 4')"
PHASES = {
    "translation": "zkp_nb.frontends.python.translation.translate",
    "search": "zkp_nb.proving.planner.search.Search.run",
    "lowering": "zkp_nb.proving.project.recorder.blank_proofs",
    "witness": "zkp_nb.circuits.statement.Builder.witness",
}


@pytest.fixture
def tracked(notebook):
    notebook.run("import pandas as pd\nsales = pd.DataFrame({'units': range(900)})")
    notebook.run("%zkp_track on\n%zkp_track wait")
    yield notebook
    notebook.run("%zkp_track off")


def states():
    return [version.state for version in current().versions()[1:]]


def spin():
    while True:
        pass


@pytest.mark.parametrize("phase", PHASES)
def test_switching_off_ends_an_endless_phase(tracked, monkeypatch, phase):
    started = threading.Event()
    monkeypatch.setattr(PHASES[phase], lambda *_: started.set() or spin())
    tracked.run(STEP)
    assert started.wait(120)
    assert "switched off" in str(tracked.run("%zkp_track off"))
    assert states() == ["failed"]
    assert session.project().ledger.size == 1


def test_a_row_loop_is_asserted_and_later_steps_are_proven(tracked, monkeypatch):
    with monkeypatch.context() as patch:
        patch.setattr(scheduling, "DEFAULT_BUDGET", 0.3)
        tracked.run("%zkp_track on --budget 0")
        tracked.run("for i in range(900): sales.loc[i, 'x'] = sales.loc[i, 'units'] * 2")
        assert "time limit" in str(tracked.run("%zkp_track wait"))
    tracked.run(STEP)
    tracked.run("%zkp_track wait")
    assert states() == ["asserted", "proven"]


def test_an_explicit_proof_has_no_limit(tracked, monkeypatch):
    monkeypatch.setattr(scheduling, "DEFAULT_BUDGET", 0)
    for cell in ("%zkp_track on --budget 0", STEP, "%zkp_track wait"):
        tracked.run(cell)
    assert states() == ["asserted"]
    assert tracked.run("total.zkp.prove()").exact


def test_tracking_restarts_after_an_interrupted_stop(tracked, monkeypatch):
    def interrupt(*_):
        raise KeyboardInterrupt

    with monkeypatch.context() as patch:
        patch.setattr(current()._worker._changed, "wait_for", interrupt)
        with pytest.raises(KeyboardInterrupt):
            current().stop()
    for cell in ("%zkp_track on", STEP, "%zkp_track wait"):
        tracked.run(cell)
    assert states() == ["proven"]


def test_a_write_finishes_first():
    cancelled, written = threading.Event(), []

    @uninterruptible
    def write():
        cancelled.set()
        threading.Event().wait(0.3)
        written.append(True)

    with pytest.raises(Cancelled), Watchdog(cancelled, 60).watching():
        interruptible(lambda: write() or spin())()
    assert written


def test_a_swallowed_exception_is_raised_again():
    @interruptible
    def swallow():
        with pytest.raises(OutOfTime):
            spin()

    with pytest.raises(OutOfTime), Watchdog(threading.Event(), 0.01).watching():
        swallow()


def test_a_cancellation_that_lands_in_a_finaliser_is_not_printed(monkeypatch):
    reported = []

    def report(unraisable):
        reported.append(unraisable.exc_type)

    monkeypatch.setattr(sys, "unraisablehook", report)
    cancelled = threading.Event()

    class Faulty:
        def __del__(self):
            raise ValueError

    class Endless:
        def __del__(self):
            cancelled.set()
            spin()

    @interruptible
    def drop_both():
        Faulty()
        Endless()

    with pytest.raises(Cancelled), Watchdog(cancelled, 60).watching():
        drop_both()
    assert reported == [ValueError]
    assert sys.unraisablehook is report
