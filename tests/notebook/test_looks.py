"""Looking at rows, or at a few people, leaves no trace in the ledger."""

import re

import pandas as pd
import pytest

from zkp_nb.errors import ZkpError
from zkp_nb.notebook import session
from zkp_nb.notebook.tracking.tracker import current
from zkp_nb.proving.project.weakness import why_weak

STAFF = pd.DataFrame(
    {
        "number": range(7001, 7121),
        "team": [row % 3 for row in range(120)],
        "pay": [30_000 + row * 37 % 101 for row in range(120)],
        "ill": [row % 2 for row in range(120)],
    }
)
ORDERS = pd.DataFrame({"customer_id": [7030 + row % 20 for row in range(300)], "amount": range(300)})


@pytest.fixture
def tracked(notebook):
    notebook.set(staff=STAFF.copy(), orders=ORDERS.copy())
    notebook.run("import zkp_nb as zkp\n%zkp_commit staff orders\n%zkp_track on")
    yield notebook
    notebook.run("%zkp_track off")


def settled(notebook, *cells):
    """The state of each new version, when the thread has done all that it does unasked."""
    for cell in cells:
        notebook.run(cell)
    worker = current()._worker
    with worker._changed:
        assert worker._changed.wait_for(lambda: worker._schedule.next_job() is None, 300)
    return [(version.name, version.state) for version in current().versions()[2:]]


def logged():
    return " ".join(line.sentence for line in session.project().log())


LOOKS = [
    "staff.head(20)",
    "staff[staff.ill == 1]",
    "staff.pay * 2",
    "staff[(staff.number == 7042) & (staff.ill == 0)]",
    "staff[staff.number == 7042].pay.mean()",
    "staff[staff.number == 7042].ill.value_counts()",
    "len(staff[(staff.number == 7042) & (staff.ill == 0)])",
    "((staff.number == 7042) & (staff.ill == 1)).sum()",
    "staff.groupby('number').ill.sum()",
    "staff.nlargest(3, 'pay').pay.sum()",
    "orders[orders.customer_id == 7042].amount.sum()",
]


def test_displayed_looks_are_not_logged(tracked):
    assert settled(tracked, *LOOKS, "%zkp_track wait") == []
    assert session.project().ledger.size == 2
    assert f"Not logged: {len(LOOKS)} displayed results" in repr(current().status())


def test_displayed_results_about_many_are_logged(tracked):
    cells = "staff[staff.ill == 1].pay.sum()", "staff.team.value_counts().head(2)", "(staff.ill == 1).sum()"
    assert [state for _, state in settled(tracked, *cells)] == ["proven"] * 3


def test_a_look_is_logged_on_request(tracked):
    with pytest.raises(ZkpError, match="names a few people by `number`"):
        tracked.run("staff[staff.number == 7042].zkp.prove()")
    assert tracked.run("staff[staff.number > 7118].zkp.prove()").status == "proven"
    settled(tracked, "%zkp_track on --log-all", "staff[staff.number == 7043]")
    assert "7043" in logged()


def test_a_variable_about_a_few_people_waits_with_its_descendants(tracked, capsys):
    cells = (
        "one = staff[staff.number > 7119]",
        "rest = staff[~staff.number.isin(one.number)]",
        "theirs = orders[orders.customer_id == 7042][['amount']]",
        "total = staff[staff.number == 7042].groupby('team', as_index=False).pay.sum()",
        "teams = staff.groupby('team', as_index=False).pay.sum()",
        "best = teams[teams.team == 1]",
    )
    assert [state for _, state in settled(tracked, *cells)] == ["deferred"] * 4 + ["proven"] * 2
    assert "7042" not in logged()
    assert "one: deferred. It is about a few people" in repr(current().status())
    assert "rest: deferred. It waits for `one`" in repr(current().status())

    tracked.run("rest.zkp.prove()")
    assert [state for _, state in settled(tracked)][:4] == ["proven", "proven", "deferred", "deferred"]
    assert "steps about a few people: `one`." in capsys.readouterr().err
    assert [state for _, state in settled(tracked, "%zkp_track wait")][2:4] == ["deferred", "deferred"]


def test_asking_for_another_frame_does_not_log_a_look(tracked):
    with session.lock:  # so that no look is examined before the requests are made
        tracked.run("part = staff[staff.number == 7042]")
        tracked.run("part = part[['ill']]")
        tracked.run("part = staff[staff.team == 1]")
    assert tracked.run("part.zkp.prove()").exact
    assert tracked.run("fresh = staff[staff.team == 2]\nfresh.zkp.prove()").exact
    tracked.run("zkp.set_disclosure(label_rows=20)")
    assert [state for _, state in settled(tracked)] == ["deferred", "deferred", "proven", "proven"]
    assert "7042" not in logged()


NAMING = [
    ("out.loc[out.name == 'Person 7', 'pay'] = 41234", "names a few people by `name`"),
    ("out = out[out.employee_id == 7042][['pay']]", "names a few people by `employee_id`"),
    ("out['employee_id'] = out.employee_id.replace({7042: 7142})", "by `employee_id`"),
    ("out['ill'] = out.ill.where(out.employee_id.isin([7003, 7004]), 0)", "by `employee_id`"),
    ("out['name'] = out.name.replace({'Person 7': 'Person Seven'})", "by `name`"),
    ("out.iloc[6, 2] = 41234", "corrects cells by their position"),
    ("out.loc[(out.team == 1) & (out.pay == 30037), 'pay'] = 41234", "corrects `pay`"),
]
PEOPLE = STAFF.rename(columns={"number": "employee_id"}).assign(name=[f"Person {row}" for row in range(120)])


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize(("cell", "finding"), NAMING)
def test_a_step_that_names_people_needs_consent(notebook, cell, finding):
    notebook.set(people=PEOPLE.copy())
    notebook.run(f"%zkp_commit people\nout = people.copy()\n{cell}")
    with pytest.raises(ZkpError, match=finding) as raised:
        notebook.run("out.zkp.prove()")
    assert not re.search("41234|7042|Person", str(raised.value))
    assert session.project().ledger.size == 1


@pytest.mark.parametrize(
    "cell",
    [
        "out = people[people.employee_id != 7042]",
        "out = people[~people.name.isin(['Person 7', 'Person 8'])].reset_index(drop=True)",
        "out = people.query('name != \"Person 7\"')[['team', 'pay']]",
    ],
)
def test_an_erasure_keeps_its_key_private(notebook, cell):
    notebook.set(people=PEOPLE.copy())
    notebook.run(f"%zkp_commit people\n{cell}")
    receipt = notebook.run("out.zkp.prove()")
    assert (receipt.status, receipt.file.entry.statement["kind"]) == ("proven", "rows-of")
    assert not re.search(r"\b7042\b|Person \d", receipt.to_bytes().decode())
    assert "private key" in why_weak(session.project().workspace, receipt).cause


def test_thresholds_and_categories_never_ask(notebook):
    notebook.set(people=PEOPLE.copy())
    notebook.run("%zkp_commit people")
    notebook.run("out = people[(people.employee_id >= 7042) & (people.team == 1)].head(5)")
    notebook.run("out.loc[out.pay > 30090, 'pay'] = 30090")
    assert notebook.run("out.zkp.prove()").exact


def test_a_correction_is_logged_only_on_request_and_with_consent(tracked):
    tracked.set(load=PEOPLE.copy)
    cells = NAMING[0][0].replace("out", "people"), "totals = people.groupby('team', as_index=False).pay.sum()"
    states = settled(tracked, "people = load()", *cells, "%zkp_track wait")
    assert states[1:] == [("people", "deferred"), ("totals", "deferred")]
    for request in (
        "totals.zkp.prove()",
        "totals.zkp.save_trail('totals.html')",
        "totals.zkp.publish('t.csv')",
    ):
        with pytest.raises(ZkpError, match="ZKP_NB_PUBLISH=people"):
            tracked.run(request)
    settled(tracked, "zkp.set_disclosure(publish=['people'])", "%zkp_track wait")
    assert "41234" not in logged()
    assert tracked.run("totals.zkp.prove()").exact
    assert "41234" in logged()


def test_a_frame_with_the_rows_of_an_earlier_one_has_its_own_step(tracked):
    settled(tracked, "but_one = staff[staff.number <= 7119]", "early = staff[staff.number < 7120]")
    sentence = tracked.run("early.zkp.prove()").sentence
    assert sentence.startswith("`early` is exactly")
    assert "< 7120" in sentence
    assert "but_one" not in tracked.run("early.zkp.save_trail('early.html')").path.read_text()
