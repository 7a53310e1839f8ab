"""Deliveries of 0.6.0 keep their verdicts and the id of their steps, and a colleague can continue one."""

import json
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.compatibility import fixtures
from tests.compatibility.generate_delivery import FILES_OF_SPLIT, PERIOD, RECEIVE, findings_of
from tests.compatibility.stored_jobs import files as files
from tests.compatibility.stored_jobs import later_clock as later_clock
from tests.stories.results.conftest import party
from tests.verification.trails.conftest import SPLIT, check, kernel, parts_of

FOLDER = Path(__file__).with_name("publications") / "0.6.0"
FILES = fixtures.archived(FOLDER / "receipts.tar.xz")
PINNED = json.loads((FOLDER / "manifest.json").read_text())
EXPECTED = json.loads(FILES["expected.json"])
EDITOR, ANN, BEN = (EXPECTED["keys"][name] for name in ("editor", "ann", "ben"))


@pytest.mark.parametrize("name", PINNED)
def test_a_released_receipt_verifies(name):
    fixtures.assert_verifies_as_pinned(FILES[name], PINNED[name])


@pytest.mark.parametrize(("folder", "authors"), [("clean", [ANN]), ("split", [ANN, BEN])])
def test_a_delivery_keeps_its_verdict_and_the_id_of_its_steps(files, folder, authors):
    expected = EXPECTED["trails"][folder]
    audit = check(folder, EDITOR, authors=authors, period=PERIOD, steps=expected["steps_id"])
    assert (audit.verdict, parts_of(f"{folder}/trail.html")[0].version) == ("confirmed", 2)
    assert fixtures.holds(findings_of(audit), expected)


def test_reordered_labels_still_fail(files):
    labels = pd.read_parquet("split/y_train.parquet")
    labels[::-1].to_parquet("split/y_train.parquet", index=False)
    assert check("split", EDITOR).verdict == "failed"


def test_a_new_colleague_continues_it_with_the_same_steps(files):
    with party("cleo"):
        cleo = zkp.create_key("cleo@example.org")
        with kernel("%zkp_track on", RECEIVE, *SPLIT) as notebook:
            notebook.run(f"zkp.deliver('again', {FILES_OF_SPLIT})")
    assert check("again", EDITOR, authors=[ANN, cleo], steps="split").verdict == "confirmed"
