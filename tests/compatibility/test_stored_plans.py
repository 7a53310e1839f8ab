"""Stored data with plans, packed strings, floats and partitions opens whole, and can be proven on."""

from __future__ import annotations

import json
from contextlib import closing
from pathlib import Path
from typing import Any

import httpx
import pandas as pd
import pytest

from tests.compatibility import fixtures
from tests.compatibility.stored_plans_helpers import assert_whole
from tests.server.conftest import bearer
from zkp_nb.ledger import Ledger
from zkp_nb.proving import claims as zkp
from zkp_nb.proving.project import Project
from zkp_nb.receipt import Receipt
from zkp_nb.table.streams import Stream
from zkp_nb.verification.provenance.reading import trace
from zkp_nb.verification.verdict import verify


@pytest.fixture(params=["v4", "v5", "v6"])
def stored(
    request: pytest.FixtureRequest, released_setup: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> Path:
    """A fresh copy of all that a released build left behind, in use as this user's."""
    monkeypatch.setenv("ZKP_NB_CACHE", str(released_setup))
    monkeypatch.setenv("ZKP_NB_DATA", str(tmp_path / "data"))
    return fixtures.unpack(
        fixtures.archived(Path(__file__).with_name(request.param) / "stored.tar.xz"), tmp_path
    )


def expected_of(stored: Path, name: str) -> dict[str, Any]:
    return json.loads((stored / "expected.json").read_text())[name]


def assert_proven_on(receipt: Receipt, dataset: str, expected: dict[str, Any]) -> None:
    verdict = receipt.verify(verifier="native", ledger_keys=[expected["ledger_key"]])
    assert (verdict.failure, verdict.status) == ("", "proven")
    assert receipt.index >= len(expected["entries"])
    assert dataset in receipt.file.entry.statement["inputs"]


def prove_further(project: Project, expected: dict[str, Any]) -> None:
    """Steps that read every column of the stored input and output, so each must have its committed cells."""
    trips, speeds = fixtures.trips(), fixtures.speeds()
    assert (project.dataset(trips).id, project.dataset(speeds).id) == (expected["trips"], expected["speeds"])
    query = zkp.query("SELECT * FROM trips WHERE city LIKE 'O%'")
    oslo = project.prove(
        trips[trips.city == "Oslo"].reset_index(drop=True), [query], name="oslo", parents=trips
    )
    assert_proven_on(oslo, expected["trips"], expected)
    query = zkp.query("SELECT * FROM speeds ORDER BY speed DESC LIMIT 2")
    fast = project.prove(
        speeds.nlargest(2, "speed").reset_index(drop=True), [query], name="fast", parents=speeds
    )
    assert_proven_on(fast, expected["speeds"], expected)
    receipts = [project.receipt(index) for index in range(fast.index + 1)]
    # Nothing recorded who logged the stored entries, so under a server's setup they are nobody's own draft.
    assert trace(receipts, allow="draft").came_from("fast", "trips")


@pytest.mark.quick(cases=["v4-project", "v5-project", "v6-project"])
@pytest.mark.parametrize("name", ["project", "partitioned"])
def test_a_project_opens_whole(name: str, stored: Path) -> None:
    expected = expected_of(stored, name)
    with closing(Project(stored / name)) as project:
        assert_whole(project, expected)
        assert project.ledger.check().size == len(expected["entries"])
        assert [line.status for line in reversed(project.log())] == expected["statuses"]


def test_a_project_can_be_proven_on(stored: Path) -> None:
    with closing(Project(stored / "project")) as project:
        prove_further(project, expected_of(stored, "project"))


def test_an_opening_of_packed_strings_tells_its_table_from_another(stored: Path) -> None:
    trips, receipt, opening = fixtures.trips(), stored / "trips.zkp", stored / "trips.opening"
    assert verify(receipt, table=trips, opening=opening).failure == ""
    refused = verify(receipt, table=trips.replace("Rome", "Roma"), opening=opening)
    assert [check.name for check in refused.checks if not check.ok] == ["table"]


def test_a_partitioned_dataset_is_found_by_content_and_can_be_proven_on(stored: Path) -> None:
    expected = expected_of(stored, "partitioned")
    with closing(Project(stored / "partitioned")) as project:
        sales = project.commit(
            Stream(stored / "sales.parquet", partition_rows=2), widths={"shop": 8, "amount": 8}
        )
        assert sales.id == expected["sales"]
        assert project.ledger.size == len(expected["entries"])
        query = zkp.query("SELECT item, max(amount * shop) AS top FROM sales GROUP BY item")
        tops = pd.DataFrame({"item": ["a", "b", "c"], "top": [20, 2, 21]})
        assert_proven_on(project.prove(tops, [query], parents=[sales]), sales.id, expected)


@pytest.mark.parametrize("stored", ["v4", "v5", "v6", "v7"], indirect=True)
def test_a_server_starts_on_its_old_folder_and_proves_on(stored: Path) -> None:
    expected = expected_of(stored, "server")
    with fixtures.server(stored / "server") as url:
        with httpx.Client(base_url=f"{url}/api/v1", headers=bearer(expected["valid_key"])) as client:
            answers = {
                name: client.get(name).raise_for_status().json() for name in ("entries", "keys", "audit")
            }
            assert client.get("keys", headers=bearer(expected["revoked_key"])).status_code == 401
        del answers["audit"]["events"][len(expected["answers"]["audit"]["events"]) :]  # Starting is an event.
        for name, answer in answers.items():
            assert fixtures.holds(answer, expected["answers"][name]), name
        connected = Project.connect(url, expected["valid_key"], prover="remote", folder=stored / "client")
        with closing(connected) as project:
            assert_whole(project, expected)
            prove_further(project, expected)
            size = project.ledger.size
    with Ledger.open(stored / "server/ledger.sqlite") as ledger:
        assert ledger.check().size == size
