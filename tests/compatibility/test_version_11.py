"""Released receipts with summed shuffles, shares and mixed values, and a story with a method of version 8."""

import json
from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.compatibility import fixtures
from tests.compatibility.generate_v11 import MIXED, SHUFFLES
from tests.compatibility.method_pins import reading_of
from tests.compatibility.stored_jobs import files as files
from tests.compatibility.stored_jobs import later_clock as later_clock
from zkp_nb.circuits.statement import parse
from zkp_nb.formats.plan.expressions import has_call
from zkp_nb.formats.plan.functions import ON_MIXED_VALUES
from zkp_nb.verification.verdict import read_receipt

FOLDER = Path(__file__).with_name("v11")
FILES = fixtures.archived(FOLDER / "receipts.tar.xz")
PINNED = json.loads((FOLDER / "manifest.json").read_text())
EXPECTED = json.loads(FILES["expected.json"])

FORMULAS = {
    "sample": ["round 0.5"],
    "counted": [],
    "train": ["ceil 0.25"],
    "rest": ["all - floor 0.7"],
    "stratified": ["ceil 0.2"],
    "fold": ["fold 1 of 4", "fold 2 of 4"],
    "unshuffled": ["all - 5", "all"],
}


def statement_of(name):
    return parse(read_receipt(FILES[f"{name}.zkp"]).entry.statement)


@pytest.mark.parametrize("name", PINNED)
def test_a_released_receipt_verifies(name):
    fixtures.assert_verifies_as_pinned(FILES[name], PINNED[name])


@pytest.mark.parametrize("name", [*SHUFFLES, *MIXED])
def test_a_step_stays_exact(name):
    receipt = FILES[f"{name}.zkp"]
    assert (read_receipt(receipt).version, zkp.verify(receipt).exact) == (11, True)


@pytest.mark.parametrize("name", SHUFFLES)
def test_a_split_keeps_its_shares(name):
    statement = statement_of(name)
    assert [formula for _, formula in statement.shares] == FORMULAS[name]
    assert statement.sums_shuffles == (name != "unshuffled")


@pytest.mark.parametrize("function", ON_MIXED_VALUES)
def test_each_function_of_mixed_values_has_a_receipt(function):
    assert has_call([statement_of(name).plan for name in MIXED], function)


def test_a_story_of_mixed_values_keeps_its_figure(files):
    audit = zkp.check_result("story.result", EXPECTED["id"], allow=["draft", "authors-numbers"])
    assert (audit.verdict, audit.method.version) == ("draft", 8)
    assert reading_of(audit) == EXPECTED["reading"]
    assert EXPECTED["reading"]["figures"] == ["171.0"]
