"""Publications of 0.3.0 keep their figures and their standing, and their author can continue them."""

import json
import zlib
from io import BytesIO
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.compatibility import fixtures
from tests.compatibility.method_pins import reading_of
from tests.compatibility.stored_jobs import files as files
from tests.compatibility.stored_jobs import later_clock as later_clock
from tests.compatibility.stored_jobs import linked_server as linked_server
from tests.signing.conftest import check, have_signed, publish, without_page
from tests.stories.methods.marks.authoring import READ, run_notebook
from tests.stories.questions.conftest import asked, reviewed
from tests.stories.register.conftest import member_of
from tests.stories.results.conftest import party
from zkp_nb.cli import run
from zkp_nb.proving.project.publications import read_publications
from zkp_nb.stories.publication.editions import EditionRequest
from zkp_nb.stories.publication.preparing import prepare
from zkp_nb.stories.questions.answering import publish_answer
from zkp_nb.stories.questions.articles import Article
from zkp_nb.stories.questions.receiving import receive

FOLDER = Path(__file__).with_name("publications") / "0.3.0"
FILES = fixtures.archived(FOLDER / "receipts.tar.xz")
PINNED = json.loads((FOLDER / "manifest.json").read_text())
EXPECTED = json.loads(FILES["expected.json"])
PROJECT = Path("author project")
STAFF = pd.read_csv(BytesIO(FILES["staff.csv"]))
PAY = STAFF.groupby("shift").pay.sum()
SCORES = STAFF.pay.map(lambda pay: zlib.crc32(str(pay).encode()) % 100)
PUBLICATIONS = {
    "withdrawn": ("withdrawn", [sum(range(100, 130))]),
    "first": ("superseded", [PAY.late]),
    "second": ("current", [PAY.day + PAY.night, SCORES[STAFF.pay > STAFF.pay.min()].sum()]),
    "answer": ("current", [PAY.day]),
}


@pytest.mark.parametrize("name", PINNED)
def test_a_released_receipt_verifies(name):
    fixtures.assert_verifies_as_pinned(FILES[name], PINNED[name])


def test_each_publication_keeps_its_figures_and_its_standing(linked_server):
    for name, (state, figures) in PUBLICATIONS.items():
        reading = reading_of(zkp.check_result(f"{name}.result", EXPECTED[name]["id"], online=False))
        assert reading == EXPECTED[name]["reading"]
        assert reading["figures"] == list(map(str, figures))
        audit = zkp.check_result(f"{name}.result", EXPECTED[name]["id"], online=True, allow="draft")
        assert (audit.standing.state, audit.ok) == (state, state == "current")


def test_the_first_link_leads_to_the_second_edition(linked_server, capsys):
    assert run(["check", "--allow", "draft", EXPECTED["first"]["link"], "--json"]) == 0
    edition = json.loads(capsys.readouterr().out)["edition"]
    assert (edition["number"], edition["changes"]["same_steps"]) == (2, False)


def test_the_project_keeps_methods_with_all_that_the_version_adds(files):
    records = read_publications(PROJECT)
    withdrawn, first, second, answer = (zkp.Method.read(record.method_path(PROJECT)) for record in records)
    assert not withdrawn.setup.development
    assert first.setup.development
    assert second.replaces[0].reference == first.reference
    assert second.row_counts
    assert any(source.prepared for source in second.sources.values())
    assert answer.about == second.reference
    assert first.sources["staff"].dataset == answer.sources["staff"].dataset != ""


def test_a_kept_opening_checks_the_data_file(files):
    opening = read_publications(PROJECT)[2].opening_path(PROJECT, "staff")
    command = [
        "verify",
        "--allow",
        "draft",
        "second.result",
        "--table",
        "staff.csv",
        "--opening",
        str(opening),
    ]
    assert run(command) == 0
    STAFF.assign(pay=STAFF.pay + 1).to_csv("staff.csv", index=False)
    assert run(command) == 1


def test_an_open_question_is_answered_from_the_kept_rows(linked_server):
    with member_of(linked_server, "author"):
        answer = publish_answer(reviewed("scores.question"))
    audit = zkp.check_result(
        answer.result, EXPECTED["second"]["id"], question="scores.question", online=True, allow="draft"
    )
    assert audit.verdict == "draft"
    assert str(SCORES[SCORES >= 50].sum()) in reading_of(audit)["figures"]


def test_a_kept_footprint_shows_that_a_question_singles_out_a_person(linked_server):
    code = f"print(staff[(staff['shift'] == 'late') & (staff.pay != {STAFF.pay[1]})].pay.sum())"
    question = asked(Article.read(Path("second.result")), "one.py", code)
    with member_of(linked_server, "author"):
        consents = receive(question.path, question.method).consents
        warnings = " ".join(reviewed(question.path, consents).warnings)
    assert "one person when it is combined with the figures of `pay`" in warnings


def test_its_data_are_signed_for_a_new_edition_whose_answers_are_signed_too(linked_server):
    with party("editor"):
        editor = zkp.create_key("editor@example.org")
    with member_of(linked_server, "author"), without_page():
        story = prepare(run_notebook(Path.cwd(), [READ, "print(staff.groupby('shift').pay.sum())"]))
        have_signed(story)
        edition = publish(
            story, edition=EditionRequest("An editor signed it", EXPECTED["first"]["link"], "keep")
        )
        question = asked(
            Article.read(edition.result), "day.py", "print(staff[staff['shift'] == 'day'].pay.sum())"
        )
        answer = publish_answer(reviewed(question.path))
    assert edition.link == EXPECTED["first"]["link"]
    audit = check(edition, editor, online=True, allow="draft")
    assert audit.verdict == "confirmed"
    assert audit.to_json()["edition"]["number"] == 3
    assert "`editor@example.org`" in " ".join(audit.changes.sentences())
    assert check(answer, editor, online=True, allow="draft").verdict == "confirmed"
    assert check(answer, online=True, allow="draft").verdict == "draft"
