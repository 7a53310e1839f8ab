"""No order of faults forks the log, and two servers with their disks need no operator. See `model.py`."""

from dataclasses import replace

import pytest

from tests.server.deploy.model import SERVERS, Model, State, explore, play
from zkp_nb.server.deploy.succession import Admission, admit_empty_server, choose_primary

pytestmark = pytest.mark.standard

EVENTS = 8
FIRST_START = ("start A", "start B", "start C", "copy to B", "copy to C")
STARTS = {
    "new": (),
    "unused": FIRST_START,
    "running": (*FIRST_START, "write with C", "write with B", "copy to C"),
}


def must_resume(state):
    whole = [disk for disk in state.disks if disk and not disk.is_copy]
    return state.running == set(SERVERS) and len(whole) >= 2


def resumes(model, start):
    """Whether a write can follow without a further start or fault."""
    seen, waiting = {start}, [start]
    while waiting:
        for event, state in model.automatic_events(waiting.pop()):
            if event.startswith("write"):
                return not state.is_forked
            if state not in seen:
                seen.add(state)
                waiting.append(state)
    return False


def first_fault(model, start, depth=EVENTS):
    """The kind of the first fault, and the shortest sequence of events that shows it."""
    for state, events in explore(model, play(model, State(), *STARTS[start]), depth):
        if state.is_forked:
            return "fork", events
        if must_resume(state) and not resumes(model, state):
            return "stuck", events
    return None


def first_fork(model, start):
    states = explore(model, play(model, State(), *STARTS[start]), EVENTS)
    return next((events for state, events in states if state.is_forked), None)


@pytest.mark.slow("workflows")
@pytest.mark.parametrize(
    "start", ["new", pytest.param("unused", marks=pytest.mark.slow("cluster")), "running"]
)
@pytest.mark.parametrize("is_quorum", [False, True], ids=["one_standby", "quorum"])
def test_no_eight_events_fork_or_stop_the_log(is_quorum, start):
    assert first_fault(Model(is_quorum), start) is None


@pytest.mark.slow("cluster")
@pytest.mark.parametrize("is_quorum", [False, True], ids=["one_standby", "quorum"])
def test_nor_do_eleven(is_quorum):
    assert first_fault(Model(is_quorum), "running", 11) is None


# Each of these rules was once released, and the search must find its fault.


def test_the_search_finds_the_fork_of_an_unchecked_promotion():
    model = Model(choose_primary=lambda own, *_, **__: own, nodes_fence=False)
    assert first_fork(model, "running") == (
        "write with B",
        "stop A",
        "lose etcd",
        "lock to C",
        "write with B",
    )


@pytest.mark.slow("workflows")
def test_the_search_finds_the_fork_of_a_copy_that_counts_itself():
    def choose(own, peers, servers, *, is_new):
        return choose_primary(replace(own, is_copy_of_standby=False), peers, servers, is_new=is_new)

    events = first_fork(Model(choose_primary=choose), "running")
    assert events[-4:] == ("lock to C", "copy to B", "lock to B", "write with C")


def test_the_search_finds_the_fork_of_a_second_database():
    def admit(name, election, *, has_permit):
        return admit_empty_server(name, election, has_permit=True)

    events = first_fork(Model(admit=admit), "running")
    assert {"lose etcd", "lose the disk of A", "lose the disk of B"} <= set(events)


def test_the_search_finds_the_fork_of_a_server_that_missed_the_first_entry():
    def choose(own, peers, servers, *, is_new):
        return choose_primary(own, peers, servers, is_new=True)

    assert "lose etcd" in first_fork(Model(choose_primary=choose), "unused")


def test_the_search_finds_that_patroni_waits_for_a_lost_disk():
    def admit(name, election, *, has_permit):
        admission = admit_empty_server(name, election, has_permit=has_permit)
        return Admission.WAIT if admission is Admission.RESIGN else admission

    kind, events = first_fault(Model(admit=admit), "running")
    assert kind == "stuck"
    assert "lose the disk of A" in events
