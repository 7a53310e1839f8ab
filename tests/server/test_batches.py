"""Batches of entries, and how many requests the client needs for everyday work."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from typing import Any

import httpx
import pandas as pd
import pytest
from fastapi import FastAPI

from tests.server.conftest import client_of, make_proof, serving, token
from tests.server.ledger_api_helpers import KEY, problem
from tests.server.remote_helpers import Connect, accept, connect, dataset
from zkp_nb.errors import LedgerInconsistent, ProofRejected
from zkp_nb.ledger import AssertedEntry, Ledger, ProofEntry, lineage
from zkp_nb.ledger.log import MAX_BATCH
from zkp_nb.proving import claims
from zkp_nb.proving.project import Project
from zkp_nb.server import Settings, create_app
from zkp_nb.verification import entries as verification
from zkp_nb.views.graph import MAX_ENTRIES, graph_of

__all__ = ["connect"]  # a fixture

LOANS, ADULTS = dataset("loans"), dataset("adults")
PROOF = make_proof(LOANS.record, ADULTS.record)


@pytest.fixture
def requests(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """The first part of the path, after /api/v1/, of each request that a client sends."""
    sent: list[str] = []
    send = httpx.Client.send

    def counted(client: httpx.Client, request: httpx.Request, **options: Any) -> httpx.Response:
        sent.append(request.url.path.partition("/api/v1/")[2].partition("/")[0])
        return send(client, request, **options)

    monkeypatch.setattr(httpx.Client, "send", counted)
    return sent


def batch(*entries: Any) -> dict[str, Any]:
    return {"entries": [each.model_dump(mode="json") for each in entries], "verification_key": KEY}


def asserted(inputs: list[Any], outputs: list[Any], reason: str = "by hand") -> AssertedEntry:
    ids = {"inputs": [each.record.id for each in inputs], "outputs": [each.record.id for each in outputs]}
    return AssertedEntry(statement={"version": 1, "kind": "asserted", **ids}, reason=reason)


@pytest.mark.anyio
async def test_a_batch_is_logged_whole_or_not_at_all(app: FastAPI) -> None:
    forged = make_proof(LOANS.record, ADULTS.record, proof="QkFE")
    async with client_of(app) as client:
        for entries, slug in (
            ([LOANS, ADULTS, forged], "proof-rejected"),
            ([LOANS, PROOF, ADULTS], "dataset-unknown"),
            ([], "invalid"),
            ([LOANS] * (MAX_BATCH + 1), "invalid"),
        ):
            problem(await client.post("/api/v1/batches", json=batch(*entries)), slug, 422)
        assert app.state.node.ledger.size == 0
        for status, new in ((201, [True, True, False, True]), (200, [False] * 4)):
            answer = await client.post("/api/v1/batches", json=batch(LOANS, ADULTS, LOANS, PROOF))
            placed = answer.json()["entries"]
            assert (answer.status_code, [each["new"] for each in placed]) == (status, new)
            assert [each["index"] for each in placed] == [0, 1, 0, 2]
        events = (await client.get("/api/v1/audit")).json()["events"]
        assert [each["event"]["index"] for each in events if "index" in each["event"]] == [0, 1, 2]
        report = app.state.node.ledger.check()
    assert (report.size, report.checkpoints) == (3, 2)


def test_the_client_appends_a_batch_in_one_request(
    served: str, connect: Connect, requests: list[str]
) -> None:
    remote = connect(served)
    requests.clear()
    assert remote.extend([LOANS, ADULTS, PROOF], verifier=accept) == (0, 1, 2)
    many = [dataset(f"d{place}") for place in range(MAX_BATCH + 1)]
    assert remote.extend(many, verifier=accept) == tuple(range(3, MAX_BATCH + 4))
    assert requests == ["batches"] * 3
    assert remote.entry(2).submitter.startswith("jwt:")


def test_the_client_checks_the_evidence(
    app: FastAPI, connect: Connect, monkeypatch: pytest.MonkeyPatch
) -> None:
    ledger = app.state.node.ledger
    honest = ledger.evidence
    with serving(app) as url:
        remote = connect(url)
        remote.append(LOANS, verifier=accept)
        monkeypatch.setattr(ledger, "evidence", lambda indices, old: honest([0], old))
        with pytest.raises(LedgerInconsistent, match="does not hold entry 1"):
            remote.append(ADULTS, verifier=accept)
        monkeypatch.setattr(ledger, "evidence", lambda indices, old: honest(indices, 0))
        with pytest.raises(LedgerInconsistent, match="are not the beginning"):
            remote.append(PROOF, verifier=accept)


def test_a_lineage_has_ancestors_descendants_and_facts_but_no_siblings(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    sibling, child, partner = dataset("sibling"), dataset("child"), dataset("partner")
    fact = ProofEntry(statement={**PROOF.statement, "outputs": []}, proofs=PROOF.proofs, prover="test")
    related = [LOANS, ADULTS, PROOF, child, partner, asserted([ADULTS, partner], [child]), fact]
    with Ledger.open(tmp_path / "ledger.sqlite") as ledger:
        ledger.extend([*related, sibling, asserted([LOANS], [sibling])], verifier=accept)
        found = ledger.lineage([ADULTS.record.id])
        assert ([each.entry for each in found.entries], found.complete) == (related, True)
        monkeypatch.setattr(lineage, "MAX_LINEAGE", 3)
        found = ledger.lineage([ADULTS.record.id])
        assert ([each.entry for each in found.entries], found.complete) == (related[:3], False)


@pytest.mark.slow("server")
def test_a_notebook_on_a_busy_server(
    settings: Callable[..., Settings], tmp_path: Path, requests: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    app = create_app(settings())
    app.state.node.storage.create_namespace("risk").close()
    people = pd.DataFrame({"age": range(60)})
    verified: list[Any] = []
    verify_proofs = verification._verify_proofs
    monkeypatch.setattr(
        verification, "_verify_proofs", lambda *it: verified.append(it[0]) or verify_proofs(*it)
    )
    key = token(roles={"risk": ["reader", "submitter"]})
    with (
        serving(app) as url,
        closing(Project.connect(f"{url}/namespaces/risk", key, folder=tmp_path / "p")) as project,
    ):
        project.commit(people, "people")
        requests.clear()
        receipt = project.prove(
            people[people.age >= 18], [claims.filter("age >= 18")], name="adults", parents=[people]
        )
        assert len(requests) <= 5, requests

        # Later entries carry the same type proofs, which neither client nor server verifies again.
        first = project.prove(people, [claims.sum("age")]).file.entry
        verified.clear()
        second = project.prove(people, [claims.mean("age")]).file.entry
        assert second.type_proofs == first.type_proofs != ()
        assert verified == [second, second]
        # The cache holds for the very same proof only.
        records = {each.id: each for each in receipt.file.records().values()}
        setup = project._prover.verification_key()
        swapped = second.type_proofs[0].model_copy(update={"proofs": second.proofs})
        with pytest.raises(ProofRejected):
            verification.verify_entry(
                second.model_copy(update={"type_proofs": (swapped,)}), records, setup, project.ledger_id
            )

        theirs = [dataset(f"theirs {place}") for place in range(MAX_ENTRIES)]
        steps = [asserted([theirs[2 * place]], [theirs[2 * place + 1]]) for place in range(40)]
        app.state.node.namespaces.get("risk").ledger.extend([*theirs, *steps], verifier=accept)
        requests.clear()
        assert len(project.log(40)) == 40
        assert requests == ["checkpoint", "consistency", "entries", "records"]

        requests.clear()
        graph = graph_of(project, about=receipt.file.entry.named()["outputs"][0])
        assert [(node.name, node.state) for node in graph.nodes] == [
            ("people", "committed"),
            ("adults", "proven"),
        ]
        assert (len(graph.nodes[0].facts), graph.note) == (2, "")
        assert requests.count("lineage") == len(requests) == 1
        whole = graph_of(project)
        assert {"people", "adults"} <= {node.name for node in whole.nodes}
        assert "Only a part of the log" in whole.note
