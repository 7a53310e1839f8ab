"""What test_stored_plans.py shares with other tests."""

from __future__ import annotations

from typing import Any

from tests.compatibility import fixtures
from zkp_nb.proving.project import Project


def assert_whole(project: Project, expected: dict[str, Any]) -> None:
    entries = [logged.entry.model_dump(mode="json") for logged in project.ledger.entries()]
    assert fixtures.holds(entries, expected["entries"])
    # From version 5 on, the log's lines leave out witness tables.
    for index, status in enumerate(expected.get("verdicts", expected["statuses"])):
        verdict = project.receipt(index).verify(verifier="native", ledger_keys=[expected["ledger_key"]])
        assert (verdict.failure, verdict.status) == ("", status)
