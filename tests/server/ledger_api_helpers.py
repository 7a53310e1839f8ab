"""What test_ledger_api.py shares with other tests."""

from __future__ import annotations

import base64
from typing import Any

from tests.server.conftest import VERIFICATION_KEY, body_of, make_proof, make_record
from zkp_nb.ledger import DatasetEntry

KEY = base64.b64encode(VERIFICATION_KEY).decode()


async def fill(client: Any) -> None:
    """Two datasets and the proof between them."""
    parent, child = make_record("loans"), make_record("adults")
    for entry, more in (
        (DatasetEntry(record=parent), {}),
        (DatasetEntry(record=child), {}),
        (make_proof(parent, child), {"verification_key": KEY}),
    ):
        answer = await client.post("/api/v1/entries", json=body_of(entry, **more))
        assert answer.status_code == 201, answer.text


def problem(answer: Any, slug: str, status: int) -> dict[str, Any]:
    """The problem document of an answer, after its form was checked."""
    assert answer.headers["content-type"] == "application/problem+json"
    document: dict[str, Any] = answer.json()
    assert (document["type"], document["status"]) == (f"/problems/{slug}", status)
    assert answer.status_code == status
    assert answer.headers["x-request-id"] in document["instance"]
    return document
