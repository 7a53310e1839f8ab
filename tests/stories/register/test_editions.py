"""An author corrects a story, adds data and withdraws it. Its first link tells the truth throughout."""

import json
from contextlib import chdir, nullcontext
from functools import partial
from pathlib import Path
from types import SimpleNamespace

import pytest

import zkp_nb as zkp
from tests.stories.methods.marks.authoring import READ, run_notebook, staff_table
from tests.stories.register.conftest import member_of
from tests.stories.register.events import post_events
from tests.stories.register.rules_helpers import whole_log
from tests.stories.results.conftest import party
from tests.views.page.reader import PATIENCE, is_valid_draft
from zkp_nb import cli
from zkp_nb.errors import LedgerError, MethodError
from zkp_nb.formats.handovers import HandoverStatement
from zkp_nb.formats.history import History
from zkp_nb.formats.register import HandoverEvent
from zkp_nb.ledger.keys import own_signer
from zkp_nb.stories.publication import destinations
from zkp_nb.stories.publication.asking import Console, publish_after_asking
from zkp_nb.stories.publication.editions import EditionRequest
from zkp_nb.stories.publication.preparing import prepare
from zkp_nb.stories.publication.publishing import publish
from zkp_nb.stories.publication.request import PublishRequest
from zkp_nb.verification.editions.changes import Move
from zkp_nb.verification.editions.previous import with_changes
from zkp_nb.verification.register.fetching import fetch_file

pytestmark = pytest.mark.slow("methods")

STAFF = staff_table()
BY_SEX = "staff.groupby('sex').pay.sum()"
FIRST = [READ, BY_SEX, "print('Older:', len(staff[staff.age > 40]))"]
CORRECTED = [READ, "print(staff.age.sum())", BY_SEX, "print('Older:', len(staff[staff.age >= 50]))"]
FOR_PAGE = {"Zkp-For-Page": "1"}


def written(cells, rows=60):
    STAFF.head(rows).to_csv("staff.csv", index=False)
    notebook = run_notebook(Path.cwd(), cells)
    content = json.loads(notebook.read_text())
    heading = {"cell_type": "markdown", "id": "heading", "metadata": {}, "source": "# Who earns *what*"}
    notebook.write_text(json.dumps(content | {"cells": [heading, *content["cells"]]}))
    return notebook


@pytest.fixture(scope="module")
def story(server, tmp_path_factory):
    """Three editions. The first has no page, and the second is made in a dialogue."""
    folder = tmp_path_factory.mktemp("story")
    with chdir(folder), member_of(server, "author"):
        Path("first.result.html").mkdir()
        first = publish(prepare(written(FIRST)), by="Valley Post", out=Path("first"))
        second = publish_after_asking(
            prepare(written(CORRECTED)),
            PublishRequest(setup="draft", out=Path("second"), earlier_figures="keep"),
            Console(
                lambda _: None,
                lambda question: "Delete" not in question,
                nullcontext,
                prompt=lambda _: "The age limit was wrong",
            ),
        )
        written(CORRECTED, rows=80)
        assert cli.run(["publish", "pay.ipynb", "--setup", "draft", "--yes", "--edition", "Adds June"]) == 0
    return SimpleNamespace(folder=folder, first=first, second=second)


@pytest.fixture(autouse=True)
def reader(story, monkeypatch):
    monkeypatch.chdir(story.folder)
    with party("reader"):
        yield


def test_a_story_without_its_page_still_gets_its_link(story):
    said = "\n".join(story.first.lines())
    assert "its page was not written" in said
    assert story.first.link in said
    assert "--withdraw REASON" in said


def test_the_first_link_leads_to_the_newest_edition(story, server, capsys):
    assert story.second.link == story.first.link
    assert cli.run(["check", "--allow", "draft", story.first.link, "--json"]) == 0
    checked = json.loads(capsys.readouterr().out)
    assert checked["verdict"] == "draft"
    assert checked["edition"]["number"] == 3
    changes = checked["edition"]["changes"]
    assert (changes["same_steps"], changes["same_data"], changes["same_text"]) == (True, False, True)
    before, after = (rows.groupby("sex").pay.sum() for rows in (STAFF.head(60), STAFF))
    moves = [{"place": sex, "before": str(before[sex]), "after": str(after[sex])} for sex in "FM"]
    assert changes["results"][1]["moves"] == moves

    latest = server.anyone.get(f"{story.first.method.page}/latest.result").content
    assert "later edition" in zkp.check_result(latest, story.first.method.agreement_id).failures[0].detail
    assert cli.run(["check", "--allow", "draft", story.first.link]) == 0
    said = capsys.readouterr().out
    assert "edition 3: same steps, new data (since edition 1: changed steps, new data)" in said
    assert "80 rows in place of 60" in said


def test_an_old_file_is_superseded_and_says_what_it_changed(story):
    checked = zkp.check_result("second.result", story.second.method.agreement_id)
    assert (checked.status, checked.standing.state) == ("unconfirmed", "superseded")
    assert "Adds June" in checked.summary
    assert checked.changes.gist == "changed steps, same data"
    added, kept, corrected = checked.changes.results
    assert (added.steps, kept.steps, kept.moves, corrected.steps) == ("added", "same", (), "changed")
    assert corrected.number == 3
    ages = STAFF.age.head(60)
    assert corrected.moves == (Move("Older", str(sum(ages > 40)), str(sum(ages >= 50))),)
    assert zkp.check_result(
        "second.result", story.second.method.agreement_id, online=False, allow="draft"
    ).failures


@pytest.mark.slow("page")
def test_a_link_shows_at_once_only_the_edition_that_stands(story, server, browser):
    reference = story.first.method.reference
    position = server.register.state(reference).last_result.position
    replaced = server.anyone.get(f"/register/check?result={reference}/{position}.result").text
    assert "The age limit was wrong" in replaced
    assert "Older:" not in replaced
    with browser.new_page() as tab:
        tab.set_default_timeout(PATIENCE)
        tab.goto(story.first.link)
        assert "Older:" in tab.inner_text("#preview .zkp-story")
        assert is_valid_draft(tab)
        assert tab.locator("#differs").count() == 0


def test_a_register_cannot_falsify_what_changed(story, server):
    checked = zkp.check_result("second.result", story.second.method.agreement_id)
    compare = partial(with_changes, checked, partial(zkp.check_result, online=False))

    def with_other_figures(address, path):
        return (
            (200, Path("second.result").read_bytes())
            if path.endswith(".result")
            else fetch_file(address, path)
        )

    changes = compare(with_other_figures).changes
    assert "does not pass its check" in changes.gap
    assert [result.moves for result in changes.results] == [None] * 3

    def without_the_ending(address, path):
        status, content = fetch_file(address, path)
        if "/history" not in path:
            return status, content
        history = History.parse(content)
        shortened = history.model_copy(update={"included": history.included[:-1]})
        return status, shortened.signed_by(server.node.store.signer()).canonical()

    with party("new reader"):
        assert "lists another successor" in compare(without_the_ending).failures[-1].detail
    assert "lacks entries that it signed earlier" in compare(without_the_ending).failures[-1].detail
    assert compare(lambda *_: (404, b"")).changes.gist == "not compared"


def test_a_reader_of_the_link_cannot_be_led_back_to_an_earlier_edition(story):
    with party("reader of the link"):
        assert cli.run(["check", "--allow", "draft", story.first.link]) == 0
        for earlier in story.first, story.second:
            checked = zkp.check_result(earlier.result, earlier.method.agreement_id, online=False)
            assert checked.standing.state == "superseded"


def test_the_register_lists_the_story_once(story, server):
    listing = server.anyone.get("/register/").text
    assert listing.count(">Who earns what<") == listing.count(">Valley Post<") == 1
    assert "1 of 1 reported" in listing
    old_page = server.anyone.get(story.first.method.page).text
    assert "Go to the newest edition" in old_page
    assert all(words in old_page for words in ("Edition 3", "Adds June", "The age limit was wrong"))
    whole_log(server)


def test_another_key_can_neither_replace_nor_withdraw_it(story, server, capsys):
    with member_of(server, "stranger"):
        zkp.create_key("Valley-Post")
        assert cli.run(["publish", story.first.link, "--withdraw", "No"]) == 1
        assert "Only its author's key" in capsys.readouterr().err
        with pytest.raises(MethodError, match="Only its author's key"):
            publish(prepare(Path("pay.ipynb")), edition=EditionRequest("Mine", "first.result"))


def test_an_edition_that_fails_leaves_the_story_as_it_is(story, server, monkeypatch, capsys, tmp_path):
    def refuse(_):
        raise LedgerError("The server cannot be reached.")

    monkeypatch.setattr(destinations, "file_result", refuse)
    with member_of(server, "author"):
        with pytest.raises(LedgerError, match="To withdraw it") as raised:
            publish(prepare(Path("pay.ipynb")), edition=EditionRequest("Lost"), out=tmp_path / "lost")
        assert story.first.link in str(raised.value)
        assert cli.run(str(raised.value).partition("run: zkp ")[2].split()) == 0
    assert "no public figures" in capsys.readouterr().out
    assert server.register.newest_edition(story.first.method.reference).result


def test_withdrawing_is_one_action_and_the_link_says_when_and_why(story, server, capsys):
    with member_of(server, "author"):
        for _ in range(2):
            assert cli.run(["publish", "pay.ipynb", "--withdraw", "The <b>source</b> was wrong"]) == 0
    assert "with 2 earlier editions, was already withdrawn" in capsys.readouterr().out
    today = server.register.state(story.first.method.reference).withdrawal.time[:10]
    answer = server.anyone.get(f"{story.first.method.page}/latest.result", headers=FOR_PAGE)
    assert answer.status_code == 410
    assert "WWW-Authenticate" not in answer.headers
    assert answer.text.startswith(f"The author withdrew this publication on {today}")
    assert answer.text.endswith("with the reason “The <b>source</b> was wrong”.")
    assert answer.headers["Content-Type"].startswith("text/plain")
    assert server.anyone.get(f"{story.first.method.page}/2.result").status_code == 401
    assert cli.run(["check", "--allow", "draft", story.first.link]) == 1
    assert f"withdrew this publication on {today}" in capsys.readouterr().err
    assert zkp.check_result("first.result", story.first.method.agreement_id).standing.state == "withdrawn"
    third = server.register.method(server.register.newest_edition(story.first.method.reference))
    assert zkp.check_result("pay.result", third.agreement_id, online=False).standing.state == "withdrawn"

    with member_of(server, "author"):
        assert (
            cli.run(["publish", "pay.ipynb", "--setup", "draft", "--yes", "--edition", "Checked again"]) == 0
        )
    assert cli.run(["check", "--allow", "draft", story.first.link]) == 0
    said = capsys.readouterr().out
    assert "edition 4: same steps, same data" in said
    assert "The figures were not compared" in said
    assert f"The author withdrew edition 3 on {today}" in said


def test_a_late_handover_does_not_make_new_data_the_same(story, server, monkeypatch, capsys):
    """The author files the new table for the previous edition too, and takes that edition's result down."""
    state = server.register.newest_edition(story.first.method.reference)
    previous = server.register.method(state)
    file_result = destinations.file_result

    def file_after_a_handover(path):
        audit = zkp.check_result(path, online=False)
        record = audit.trace.records[audit.method_tables["staff"]]
        terms = previous.organisation, previous.period, previous.id
        statement = HandoverStatement.sign(own_signer(), record, *terms, state.latest["staff"].id, "A typo")
        post_events(server.client, previous, HandoverEvent(statement=statement)).raise_for_status()
        zkp.unpublish_results(previous)
        file_result(path)

    monkeypatch.setattr(destinations, "file_result", file_after_a_handover)
    with member_of(server, "author"):
        publish(prepare(written(CORRECTED, rows=40)), edition=EditionRequest("A typo"))
    assert cli.run(["check", "--allow", "draft", story.first.link, "--json"]) == 0
    changes = json.loads(capsys.readouterr().out)["edition"]["changes"]
    assert "off the register's public pages" in changes["gap"]
    assert not changes["same_data"]
