"""A ledger that an earlier release wrote says what came from what, in a project and on a server."""

import json
from contextlib import closing
from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.compatibility import fixtures
from tests.stories.results.conftest import party
from zkp_nb import srs
from zkp_nb.ledger import names
from zkp_nb.proving import ceremony

HERE = Path(__file__).parent


def test_a_project_of_0_6_0_answers_from_its_new_index(tmp_path, monkeypatch):
    monkeypatch.chdir(
        fixtures.unpack(fixtures.archived(HERE / "publications/0.6.0/receipts.tar.xz"), tmp_path)
    )
    monkeypatch.setattr(names, "_BATCH", 2)
    monkeypatch.setenv("ZKP_NB_CACHE", str(tmp_path / "cache"))
    ceremony.install("clean/setup.bases")  # As on the machine that made the proofs.
    with party("ann"), closing(zkp.Project.open()) as project:
        size = project.ledger.size
        (paid,) = project.descendants("staff")
        assert (paid.name, paid.grade, paid.deliveries) == ("paid", "proven", ())
        assert [table.name for table in project.ancestors("paid")] == ["staff"]
        assert project.ledger.size == size  # So the earlier release can still read the log.
    assert srs.is_unmade()


@pytest.mark.parametrize("direction", ["descendants", "ancestors"])
def test_a_server_answers_for_its_old_entries_and_names_their_submitter(direction, tmp_path, monkeypatch):
    files = fixtures.archived(HERE / "v6/stored.tar.xz")
    expected = json.loads(files["expected.json"])["server"]
    asked, related = ("trips", "speeds") if direction == "descendants" else ("speeds", "trips")
    monkeypatch.setenv("ZKP_NB_DATA", str(tmp_path / "data"))
    with (
        fixtures.server(fixtures.unpack(files, tmp_path) / "server") as url,
        closing(zkp.Project.connect(url, expected["valid_key"], folder=tmp_path / "new")) as project,
    ):
        (table,) = getattr(project, direction)(asked)
    assert table.id == expected[related]
    assert table.made.submitter == expected["answers"]["entries"]["entries"][0]["submitter"]
