"""Projects, openings, setups, server folders and backups of released format versions open whole and stay usable."""

from __future__ import annotations

import json
import shutil
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import httpx
import pytest

from tests.compatibility import fixtures
from tests.server.conftest import bearer
from zkp_nb.ledger import Ledger
from zkp_nb.proving import ceremony
from zkp_nb.proving import claims as zkp
from zkp_nb.proving.project import Project
from zkp_nb.receipt import Receipt
from zkp_nb.verification.provenance.reading import trace
from zkp_nb.verification.verdict import verify
from zkp_nb.views.graph import graph_of
from zkp_nb.views.graphview import graph_json

FILES = fixtures.archived(Path(__file__).with_name("v1") / "stored.tar.xz")
EXPECTED = json.loads(FILES["expected.json"])


@pytest.fixture
def stored(released_setup: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A fresh copy of all that the released build left behind, in use as this user's."""
    monkeypatch.setenv("ZKP_NB_CACHE", str(released_setup))
    monkeypatch.setenv("ZKP_NB_DATA", str(tmp_path / "data"))
    return fixtures.unpack(FILES, tmp_path)


@pytest.fixture
def old_project(stored: Path) -> Iterator[Project]:
    with closing(Project(stored / "project")) as project:
        yield project


def assert_proven_about(receipt: Receipt, dataset_id: str, ledger_key: str) -> None:
    verdict = receipt.verify(verifier="both", ledger_keys=[ledger_key])
    assert verdict.valid, verdict.failure
    assert verdict.status == "proven"
    assert receipt.file.entry.statement["inputs"] == [dataset_id]


@pytest.mark.quick
def test_the_graph_of_a_project_has_the_labels_of_its_statements(old_project: Project) -> None:
    steps = [node for node in graph_of(old_project).nodes if node.parents]
    shown = graph_json(graph_of(old_project))["svg"]
    assert steps
    assert all(node._step.labels and node._step.labels[0] in shown for node in steps)


def test_a_project_opens_whole(old_project: Project) -> None:
    expected = EXPECTED["project"]
    entries = [each.entry.model_dump(mode="json") for each in old_project.ledger.entries()]
    assert fixtures.holds(entries, expected["entries"])
    assert old_project.ledger.check().size == len(entries)
    assert [line.status for line in reversed(old_project.log())] == expected["statuses"]
    receipts = [old_project.receipt(index) for index in range(len(entries))]
    verdicts = [each.verify(verifier="both", ledger_keys=[expected["ledger_key"]]) for each in receipts]
    assert [(each.failure, each.status) for each in verdicts] == [("", each) for each in expected["statuses"]]
    assert len(receipts[expected["steps"]].file.steps) == 1
    assert receipts[expected["asserted"]].file.entry.code == "loans.ratio ** 0.3"
    traced = trace(receipts, allow=["draft", "assumed-types"])
    assert traced.came_from("adults", "loans")
    assert not traced.came_from("damped", "loans")


def test_a_vault_finds_its_table_by_content(old_project: Project) -> None:
    expected = EXPECTED["project"]
    assert old_project.dataset(fixtures.loans()).id == expected["loans"]
    assert [each.index for each in old_project.history(fixtures.loans())] == expected["history"]
    assert old_project.commit(fixtures.loans(), "loans", scales={"score": 4}).id == expected["loans"]
    assert old_project.ledger.size == len(expected["entries"])


def test_a_project_can_be_proven_on(old_project: Project, stored: Path) -> None:
    expected, loans = EXPECTED["project"], fixtures.loans()
    # Together they read every column, so each must have the cells that were committed.
    facts = old_project.prove(loans, [zkp.maximum("age"), zkp.sum("score", "amount")])
    rows = old_project.prove(loans.iloc[2:9], [zkp.slice(2, 9)], name="some", parents=loans)
    for receipt in (facts, rows):
        assert receipt.index >= len(expected["entries"])
        assert_proven_about(receipt, expected["loans"], expected["ledger_key"])
    assert old_project.ledger.check().size == rows.index + 1
    assert trace([stored / "loans.zkp", facts, rows]).came_from("some", "loans")


@pytest.mark.quick
def test_an_opening_tells_its_table_from_another(stored: Path) -> None:
    loans, receipt, opening = fixtures.loans(), stored / "loans.zkp", stored / "loans.opening"
    verdict = verify(receipt, table=loans, opening=opening, verifier="both")
    assert verdict.valid, verdict.failure
    refused = verify(receipt, table=loans.assign(age=loans.age + 1), opening=opening)
    assert [check.name for check in refused.checks if not check.ok] == ["table"]


def test_an_opening_lets_another_project_prove_on(stored: Path) -> None:
    with closing(Project(stored / "new")) as project:
        project.adopt(fixtures.loans(), stored / "loans.zkp", stored / "loans.opening")
        receipt = project.prove(fixtures.loans(), [zkp.sum("id")])
        assert_proven_about(receipt, EXPECTED["project"]["loans"], project.ledger.key)


def test_a_ceremony_gives_the_same_setup_and_can_go_on(stored: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("ZKP_NB_CACHE", str(stored / "cache"))  # Its own, as another setup is chosen in it.
    expected, file = EXPECTED["ceremony"], stored / "ceremony.powers"
    rows, before = ceremony.contributions(file)
    assert (rows, [[each.name, each.id] for each in before]) == (expected["rows"], expected["contributions"])
    verdict = verify(stored / "ceremony.zkp", verifier="both")
    assert (verdict.failure, verdict.origin) == ("", "ceremony")

    assert ceremony.use(file) == expected["srs_id"]
    with closing(Project(stored / "ceremony-project")) as project:
        receipt = project.prove(fixtures.visits(), [zkp.maximum("days")])
        assert_proven_about(receipt, expected["visits"], project.ledger.key)

    third = ceremony.contribute(file, "third")
    assert ceremony.contributions(file)[1] == (*before, third)


@pytest.mark.quick
@pytest.mark.parametrize("folder", ["server", "backup"])
def test_a_server_starts_on_its_old_folder(folder: str, stored: Path) -> None:
    expected = EXPECTED["server"]
    if folder == "backup":  # A restore keeps the node's record of what it signed.
        shutil.copy(stored / "server/signed.sqlite", stored / "backup")
    with fixtures.server(stored / folder) as url:
        with httpx.Client(base_url=f"{url}/api/v1", headers=bearer(expected["valid_key"])) as client:
            answers = {
                name: client.get(name).raise_for_status().json() for name in ("entries", "keys", "audit")
            }
            assert client.get("keys", headers=bearer(expected["revoked_key"])).status_code == 401
        # Who submitted the old entries is taken from the audit log.
        events = [each["event"] for each in expected["answers"]["audit"]["events"]]
        audited = {each["index"]: each["subject"] for each in events if each["action"] == "entry appended"}
        assert {each["index"]: each["submitter"] for each in answers["entries"]["entries"]} == audited != {}
        del answers["audit"]["events"][len(expected["answers"]["audit"]["events"]) :]  # Starting is an event.
        for name, answer in answers.items():
            assert fixtures.holds(answer, expected["answers"][name]), name

        connected = Project.connect(url, expected["valid_key"], prover="remote", folder=stored / "client")
        with closing(connected) as project:
            old, new = (
                project.receipt(expected["size"] - 1),
                project.prove(fixtures.visits(), [zkp.maximum("days")]),
            )
    assert new.index == expected["size"]
    for receipt in (old, new):
        assert_proven_about(receipt, expected["visits"], expected["ledger_key"])
    with Ledger.open(stored / folder / "ledger.sqlite") as ledger:
        assert ledger.check().size == new.index + 1
