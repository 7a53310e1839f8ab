"""What 0.7.0 wrote stays valid: lean circuits, sealed deliveries, requests, a server's log and methods of version 9."""

import json
from contextlib import closing
from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.compatibility import fixtures
from tests.compatibility.generate_delivery import FILES_OF_SPLIT, RECEIVE, findings_of
from tests.compatibility.generate_v12 import ADDITIONS, EDITIONS, LEAN, count_entries
from tests.compatibility.method_pins import reading_of
from tests.compatibility.stored_jobs import files as files
from tests.compatibility.stored_jobs import later_clock as later_clock
from tests.compatibility.stored_jobs import server as server
from tests.stories.register.conftest import member_of
from tests.stories.results.conftest import party
from tests.verification.trails.conftest import SPLIT, check, kernel, parts_of, staff
from zkp_nb.circuits.statement import parse
from zkp_nb.formats.plan.additions import STEP_FUNCTIONS
from zkp_nb.formats.plan.expressions import has_call
from zkp_nb.verification.verdict import read_receipt

FOLDER = Path(__file__).with_name("publications") / "0.7.0"
FILES = fixtures.archived(FOLDER / "receipts.tar.xz")
PINNED = json.loads((FOLDER / "manifest.json").read_text())
EXPECTED = json.loads(FILES["expected.json"])
EDITOR, ANN, BEN = (EXPECTED["keys"][name] for name in ("editor", "ann", "ben"))


def receipt_of(name):
    return read_receipt(FILES[f"{name}.zkp"])


@pytest.mark.parametrize("name", PINNED)
def test_a_released_receipt_verifies(name):
    fixtures.assert_verifies_as_pinned(FILES[name], PINNED[name])


@pytest.mark.parametrize("name", [*LEAN, *ADDITIONS])
def test_a_step_stays_exact(name):
    assert (receipt_of(name).version, zkp.verify(FILES[f"{name}.zkp"]).exact) == (12, True)


@pytest.mark.parametrize("function", STEP_FUNCTIONS)
def test_each_new_function_has_a_receipt(function):
    assert has_call([parse(receipt_of(name).entry.statement).plan for name in ADDITIONS], function)


def test_changes_keep_their_counts():
    assert "0 rows added, 2 removed and 1 changed" in str(zkp.verify(FILES["changes.zkp"]))


@pytest.mark.parametrize(("folder", "authors"), [("clean", [ANN]), ("split", [ANN, BEN])])
def test_a_delivery_keeps_its_verdict_and_the_id_of_its_steps(files, folder, authors):
    expected = EXPECTED["trails"][folder]
    audit = check(folder, EDITOR, authors=authors, steps=expected["steps_id"])
    assert (audit.verdict, parts_of(f"{folder}/trail.html")[0].version) == ("confirmed", 3)
    assert fixtures.holds(findings_of(audit), expected)


def test_an_edited_attachment_still_fails(files):
    Path("clean/README.txt").write_text("All the staff.\n")
    assert check("clean", EDITOR).verdict == "failed"


def test_a_colleagues_project_delivers_again_without_a_new_entry(files):
    with party("ben"), kernel("%zkp_track on", RECEIVE, *SPLIT) as notebook:
        notebook.run(f"zkp.deliver('again', {FILES_OF_SPLIT})")
    assert count_entries("ben") == EXPECTED["entries of ben"]
    assert check("again", EDITOR, authors=[ANN, BEN], steps="split").verdict == "confirmed"


def test_requests_and_a_reply_without_its_setup_still_open(files):
    with party("editor"):
        assert list(zkp.inspect_request("both.request").tables) == ["staff", "teams"]
        assert zkp.inspect_request("early.request").tables["early"]
    with party("ann"):
        assert zkp.adopt_signatures("early.signed").statements["early"].key == EDITOR


@pytest.mark.parametrize("name", EDITIONS)
def test_a_story_keeps_its_figures_and_the_signers_comparison(files, name):
    expected = EXPECTED["editions"][name]
    audit = zkp.check_result(f"{name}.result", expected["id"], signers=EDITOR, online=False)
    (source,) = audit.method.sources.values()
    assert (audit.method.version, source.signatures[0].comparison) == (9, "matched")
    assert reading_of(audit) == expected["reading"]


def test_an_edition_still_does_not_repeat_the_highest_pay(server):
    audit = zkp.check_result("second.result", EXPECTED["editions"]["second"]["id"], signers=EDITOR)
    changes = json.dumps(audit.changes.to_json())
    assert audit.method.replaces[0].unrepeated == ("cell_2",)
    assert f"{staff().pay.max():.0f}" in EXPECTED["editions"]["first"]["reading"]["figures"][0]
    assert f"{staff().pay.max():.0f}" not in changes


def test_a_server_keeps_its_entries_and_its_deliveries(server):
    assert fixtures.holds(server.client.get("/api/v1/entries").json(), EXPECTED["entries"])
    with member_of(server, "newcomer"), closing(zkp.Project.open()) as project:
        (source,) = project.ancestors("paid")
        (paid,) = project.descendants(source.id)
    assert (paid.grade, len(paid.deliveries)) == ("proven", 1)
