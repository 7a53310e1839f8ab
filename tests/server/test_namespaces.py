"""Teams on one server learn nothing of each other, on SQLite and on PostgreSQL."""

from __future__ import annotations

import hashlib
import json
import shutil
import uuid
from collections.abc import Callable
from pathlib import Path

import pytest
from click.testing import CliRunner
from fastapi import FastAPI

from tests.server.conftest import (
    Join,
    bearer,
    body_of,
    check_proof,
    client_of,
    make_proof,
    make_record,
    token,
)
from tests.server.ledger_api_helpers import KEY, problem
from zkp_nb.errors import LedgerError
from zkp_nb.formats.merkle import leaf_hash
from zkp_nb.ledger import AssertedEntry, DatasetEntry, Ledger
from zkp_nb.server import Settings, create_app
from zkp_nb.server.auth import ROLES
from zkp_nb.server.command import keys, namespaces
from zkp_nb.server.jobs.model import CommitRequest
from zkp_nb.srs import MIN_DEPTH

pytestmark = pytest.mark.anyio

LOANS, ADULTS = make_record("loans"), make_record("adults")
ALICE = "jwt:" + hashlib.sha256(b"alice").hexdigest()[:16]


def of(*teams: str) -> dict[str, str]:
    """The same person, with all roles in these namespaces."""
    return bearer(token(roles={team: list(ROLES) for team in teams}))


def with_teams(app: FastAPI) -> FastAPI:
    for name in ("risk", "sales-eu"):
        app.state.node.storage.create_namespace(name).close()
    return app


def dataset(name: str) -> dict[str, object]:
    return body_of(DatasetEntry(record=make_record(name)))


@pytest.fixture(params=["sqlite", "postgresql"])
def shared(request: pytest.FixtureRequest) -> FastAPI:
    single = request.param == "sqlite"
    return with_teams(request.getfixturevalue("app") if single else request.getfixturevalue("join")("node-0"))


async def test_a_team_learns_nothing_of_another(shared: FastAPI) -> None:
    risk, proof = of("risk"), make_proof(LOANS, ADULTS)
    paths = [
        "entries/0", "proofs/2", "receipts/2", f"datasets/{LOANS.id}", f"datasets/{LOANS.id}/entries",
        f"leaves/{leaf_hash(proof.leaf()).hex()}", f"srs/{LOANS.srs_id}", "checkpoint?size=3", "inclusion/0?size=3",
        "consistency?old=1&new=3", "tile/0/000.p/3", "tile/entries/000.p/3",
    ]  # fmt: skip
    lists = [
        "log",
        "checkpoint",
        "entries",
        "datasets",
        "proofs",
        "audit",
        "keys",
        "jobs",
        "../cluster/status",
    ]
    async with client_of(shared) as client:

        async def seen_by(team: str) -> list[tuple[int, str]]:
            answers = [await client.get(f"/api/v1/{path}", headers=of(team)) for path in paths + lists]
            return [
                (each.status_code, each.text if each.is_success else each.json()["detail"])
                for each in answers
            ]

        before = [await seen_by(team) for team in ("sales-eu", "default")]
        for body in (dataset("loans"), dataset("adults"), body_of(proof, verification_key=KEY)):
            same_key = {"Idempotency-Key": "one"} if "verification_key" in body else {}
            assert (
                await client.post("/api/v1/entries", json=body, headers=risk | same_key)
            ).status_code == 201
        made = await client.post("/api/v1/keys", json={"label": "risk", "roles": ["reader"]}, headers=risk)
        assert {status for status, _ in await seen_by("risk")} == {200}  # which also fills the cache
        assert [await seen_by(team) for team in ("sales-eu", "default")] == before
        assert {status for status, _ in before[0][: len(paths)]} == {404}

        sales = of("sales-eu")
        origin = {"version": 1, "kind": "asserted", "inputs": [LOANS.id], "outputs": [ADULTS.id]}
        claim = body_of(AssertedEntry(statement=origin, reason="trust me"))
        problem(await client.post("/api/v1/entries", json=claim, headers=sales), "dataset-unknown", 422)
        problem(
            await client.delete(f"/api/v1/keys/{made.json()['record']['id']}", headers=sales),
            "not-found",
            404,
        )
        problem(await client.get("/metrics", headers=sales), "forbidden", 403)
        # Neither the idempotency key nor the entry counts as seen before.
        copied = await client.post(
            "/api/v1/entries", json=dataset("adults"), headers=sales | {"Idempotency-Key": "one"}
        )
        assert (copied.status_code, copied.json()["index"]) == (201, 0)

        logs = [
            (await client.get("/api/v1/log", headers=each)).json() for each in (risk, sales, of("default"))
        ]
        assert [each["size"] for each in logs] == [3, 1, 0]
        assert len({each["key"] for each in logs}) == 3
        page = (await client.get("/api/v1/entries", headers=bearer(made.json()["key"]))).json()
        assert [each["submitter"] for each in page["entries"]] == [ALICE] * 3
        assert shared.state.node.namespaces.get("risk").ledger.check().size == 3


async def test_jobs_and_queues_are_a_teams_own(app: FastAPI) -> None:
    node = with_teams(app).state.node
    node.draining = True  # its workers take no jobs
    upload = {"length": 1, "sha256": "0" * 64, "seed": "0" * 64}
    column = {"name": "age", "type": {"kind": "int", "bits": 64}, "nullable": False}
    wanted = {"task": "commit", "n_rows": 1, "depth": MIN_DEPTH, "columns": [column], "uploads": [upload]}
    request = CommitRequest.model_validate_json(json.dumps(wanted))
    ids = []
    for owner in (f"risk/{ALICE}", ALICE, f"risk/{ALICE}", f"sales-eu/{ALICE}"):
        ids.append(node.jobs.create(str(uuid.uuid4()), owner, request).id)
        node.jobs.write(ids[-1], 0, 0, b"x")
    async with client_of(app) as client:
        for team, expected in (("risk", [(2, 1), (0, 0)]), ("default", [(1, 0)]), ("sales-eu", [(3, 0)])):
            jobs = (await client.get("/api/v1/jobs", headers=of(team))).json()["jobs"]
            assert [(ids.index(each["id"]), each["ahead"]) for each in jobs] == expected
        job = f"/api/v1/jobs/{ids[0]}"
        for method, path in (("GET", job), ("GET", f"{job}/events"), ("POST", f"{job}/cancel")):
            problem(await client.request(method, path, headers=of("sales-eu")), "not-found", 404)


async def test_the_token_or_the_url_selects_the_namespace(settings: Callable[..., Settings]) -> None:
    app = with_teams(create_app(settings(security={"public_reads": True}), verify=check_proof))
    both = of("risk", "sales-eu")
    async with client_of(app) as client:
        answer = await client.post("/namespaces/risk/api/v1/entries", json=dataset("loans"), headers=both)
        assert answer.headers["location"] == "/namespaces/risk/api/v1/entries/0"
        moved = await client.get("/namespaces/risk/api/v1/entries/", headers=both)
        assert moved.headers["location"] == "http://node/namespaces/risk/api/v1/entries"
        assert "/namespaces/NAME" in (await client.get("/api/v1/log", headers=both)).json()["detail"]
        assert (await client.get("/api/v1/log", headers=of("risk", "default"))).json()["size"] == 0
        assert "does not exist" in (await client.get("/api/v1/log", headers=of("../risk"))).json()["detail"]
        refusals = [await client.get(f"/namespaces/{name}/api/v1/log") for name in ("risk", "nobody")]
        assert len({(each.status_code, each.json()["detail"]) for each in refusals}) == 1
        problem(refusals[0], "forbidden", 403)
        del client.headers["authorization"]
        assert (await client.get("/api/v1/log")).json()["size"] == 0
        problem(await client.get("/namespaces/risk/api/v1/log"), "unauthenticated", 401)


async def test_all_nodes_of_a_cluster_serve_a_new_namespace(join: Join) -> None:
    first, second = join("node-0"), join("node-1")
    async with client_of(first) as one, client_of(second) as two:
        problem(await two.get("/api/v1/log", headers=of("risk")), "forbidden", 403)
        with_teams(first)
        for index, client in enumerate((one, two, one)):
            answer = await client.post("/api/v1/entries", json=dataset(f"d{index}"), headers=of("risk"))
            assert answer.json()["index"] == index
        coordination = first.state.node.storage.coordination
        assert (
            coordination.get("checkpoint/risk").value
            == (await two.get("/api/v1/checkpoint", headers=of("risk"))).content
        )
        assert coordination.get("checkpoint").value == (await two.get("/api/v1/checkpoint")).content


async def test_a_log_restored_from_an_older_copy_stops_only_its_team(
    settings: Callable[..., Settings], tmp_path: Path
) -> None:
    app = with_teams(create_app(settings(), verify=check_proof))
    folder = tmp_path / "node/namespaces/risk"
    shutil.copytree(folder, tmp_path / "older")
    async with client_of(app) as client:
        await client.post("/api/v1/entries", json=dataset("loans"), headers=of("risk"))
    shutil.rmtree(folder)
    shutil.copytree(tmp_path / "older", folder)
    app = create_app(settings(), verify=check_proof)
    async with client_of(app) as client:
        await app.state.node.work(app.state.node.watch.look)
        assert "zkp_log_inconsistent 1.0" in (await client.get("/metrics")).text
        problem(
            await client.post("/api/v1/entries", json=dataset("b"), headers=of("risk")),
            "log-inconsistent",
            500,
        )
        assert (
            await client.post("/api/v1/entries", json=dataset("b"), headers=of("sales-eu"))
        ).status_code == 201
        assert (await client.get("/health/ready")).status_code == 200


async def test_the_command_line_creates_namespaces_and_their_keys(
    app: FastAPI, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("ZKP_LEDGER_SERVER__DATA_FOLDER", str(tmp_path / "node"))
    run = CliRunner().invoke
    async with client_of(app) as client:
        assert run(namespaces, ["create", "sales"]).exit_code == 0
        key = run(keys, ["create", "ci", "--role", "submitter", "--namespace", "risk"]).stdout.strip()
        assert run(namespaces, ["list"]).stdout.split() == ["default", "risk", "sales"]
        for wrong in ("../x", "Risk", "", "x" * 49):
            assert isinstance(run(namespaces, ["create", wrong]).exception, LedgerError)
        assert (
            await client.post("/api/v1/entries", json=dataset("a"), headers=bearer(key))
        ).status_code == 201
        assert run(keys, ["revoke", key.split("_")[1]]).exit_code == 0
        events = (await client.get("/api/v1/audit", headers=of("risk"))).json()["events"]
        assert [each["event"]["action"] for each in events] == [
            "key created",
            "entry appended",
            "key revoked",
        ]
    with Ledger.open(tmp_path / "node/namespaces/risk/ledger.sqlite") as ledger:
        assert ledger.check().size == 1
