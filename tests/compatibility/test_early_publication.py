"""An author who upgrades from 0.2.0 keeps their link, their datasets and their register."""

import json
from pathlib import Path

import pandas as pd

import zkp_nb as zkp
from tests.compatibility import fixtures
from tests.compatibility.stored_jobs import files as files
from tests.compatibility.stored_jobs import later_clock as later_clock
from tests.compatibility.stored_jobs import linked_server as linked_server
from tests.stories.register.conftest import member_of
from zkp_nb.cli import run

FILES = fixtures.archived(Path(__file__).with_name("publications") / "0.2.0" / "receipts.tar.xz")
EXPECTED = json.loads(FILES["expected.json"])


def test_its_link_is_confirmed_until_it_is_withdrawn(linked_server, capsys):
    assert run(["check", "--allow", "draft", EXPECTED["link"]]) == 0
    assert str(pd.read_csv("staff.csv").pay.sum()) in capsys.readouterr().out
    with member_of(linked_server, "author"):
        assert run(["publish", "pay.ipynb", "--withdraw", "Bonuses were missing", "--yes"]) == 0
    capsys.readouterr()
    assert run(["check", "--allow", "draft", EXPECTED["link"]]) == 1
    assert "Bonuses were missing" in "".join(capsys.readouterr())


def test_its_link_leads_to_an_edition_on_the_dataset_of_its_project(linked_server, capsys):
    with member_of(linked_server, "author"):
        assert run(["publish", "pay.ipynb", "--setup", "draft", "--yes", "--edition", "Adds row counts"]) == 0
    capsys.readouterr()
    assert run(["check", "--allow", "draft", EXPECTED["link"], "--json"]) == 0
    assert json.loads(capsys.readouterr().out)["edition"]["number"] == 2
    assert zkp.check_result("pay.result").method.sources["staff"].dataset == EXPECTED["dataset"]
