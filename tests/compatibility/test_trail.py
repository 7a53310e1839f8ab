"""Trails, stories and receipts of 0.5.0 keep their verdicts, and their author can continue a trail."""

import json
from contextlib import closing
from io import BytesIO
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.compatibility import fixtures
from tests.compatibility.generate_trail import QUERIES
from tests.compatibility.method_pins import reading_of
from tests.compatibility.stored_jobs import files as files
from tests.compatibility.stored_jobs import later_clock as later_clock
from tests.stories.results.conftest import party
from tests.verification.trails.conftest import READ, STEPS, check, kernel, parts_of
from zkp_nb.verification.openings import Opening
from zkp_nb.verification.verdict import read_receipt

FOLDER = Path(__file__).with_name("publications") / "0.5.0"
FILES = fixtures.archived(FOLDER / "receipts.tar.xz")
PINNED = json.loads((FOLDER / "manifest.json").read_text())
EXPECTED = json.loads(FILES["expected.json"])
EDITOR = EXPECTED["editor"]


@pytest.mark.parametrize("name", PINNED)
def test_a_released_receipt_verifies(name):
    fixtures.assert_verifies_as_pinned(FILES[name], PINNED[name])


@pytest.mark.parametrize("name", QUERIES)
def test_a_step_with_a_shortcut_stays_exact(name):
    receipt = FILES[f"{name}.zkp"]
    assert (read_receipt(receipt).version, zkp.verify(receipt).exact) == (10, True)


@pytest.mark.parametrize(("name", "calculated"), [("older", []), ("raised", ["pay"])])
def test_a_trail_keeps_its_verdict(files, name, calculated):
    audit = check(f"{name}.html", EDITOR)
    trail = audit.to_json()["trail"]
    assert audit.verdict == "confirmed"
    # A raise for everyone counted as the author's numbers then, and is routine now.
    assert EXPECTED["trails"][name]["typed_columns"] == calculated
    assert fixtures.holds(
        trail, EXPECTED["trails"][name] | {"typed_columns": [], "changed_columns": calculated}
    )
    assert check(f"{name}.html").verdict == "draft"


def test_a_sealed_opening_still_tells_its_frame_from_another(files):
    assert Opening.read("older.opening").version == 4
    frame = pd.read_csv("older.csv")
    frame.assign(pay=frame.pay + 1).to_csv("other.csv", index=False)
    for table, verdict in ("older.csv", "confirmed"), ("other.csv", "failed"):
        assert check("older.html", EDITOR, table=table, opening="older.opening").verdict == verdict


def test_a_story_with_markdown_keeps_its_figure(files):
    audit = zkp.check_result("story.result", EXPECTED["story"]["id"], signers=EDITOR)
    reading = reading_of(audit)
    assert (audit.verdict, audit.method.version, reading) == ("confirmed", 7, EXPECTED["story"]["reading"])
    assert f"{pd.read_csv(BytesIO(FILES['staff.csv'])).age.sum():,}" in reading["figures"]


def test_its_author_keeps_the_notes_of_the_steps_and_adds_one(files):
    manifest, _ = parts_of("older.html")
    with party("author"):
        with closing(zkp.Project("author project")) as project:
            note = project._step_notes.get(manifest.frame, "")
        assert (note.variable, note.code) == ("older", STEPS[-1])
        zkp.adopt_signatures("staff.signed")  # The fixture has the signer's setup only there.
        with kernel("%zkp_track on", READ, *STEPS, 'north = older[older.team == "north"]') as notebook:
            notebook.run('north.zkp.save_trail("north.html")')
    assert check("north.html", EDITOR).verdict == "confirmed"
    datasets = {dataset for receipt in parts_of("north.html")[1] for dataset in receipt.records()}
    assert manifest.frame in datasets
