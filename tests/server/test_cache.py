"""Answers that never change come from memory, and are right all the same; and entries that come at the same time."""

from __future__ import annotations

import asyncio
import base64
import re
import sqlite3
import threading
from collections.abc import Callable
from contextlib import closing
from typing import Any

import httpx
import pytest
from fastapi import FastAPI

from tests.server.conftest import VERIFICATION_KEY, body_of, client_of, make_proof, make_record
from zkp_nb.ledger import DatasetEntry
from zkp_nb.server import Settings, create_app
from zkp_nb.server.cache import Cache
from zkp_nb.server.metrics import Metrics

KEY = base64.b64encode(VERIFICATION_KEY).decode()


async def hits(client: httpx.AsyncClient) -> int:
    found = re.search(r'zkp_cache_requests_total{found="yes"} (\d+)', (await client.get("/metrics")).text)
    assert found is not None
    return int(found[1])


async def log(client: httpx.AsyncClient, *names: str) -> None:
    for name in names:
        entry = DatasetEntry(record=make_record(name))
        answer = await client.post("/api/v1/entries", json=body_of(entry, verification_key=KEY))
        assert answer.status_code == 201


@pytest.mark.anyio
async def test_what_never_changes_is_made_once(app: FastAPI) -> None:
    async with client_of(app) as client:
        await log(client, "a", "b")
        paths = ("entries/0", "receipts/0", "tile/0/000.p/2", "tile/entries/000.p/2", "checkpoint?size=1")
        for number, path in enumerate(paths):
            first, again = [await client.get(f"/api/v1/{path}") for _ in range(2)]
            assert (first.status_code, first.content, first.headers["etag"]) == (
                200, again.content, again.headers["etag"],
            )  # fmt: skip
            assert await hits(client) == number + 1
        before = (await client.get("/api/v1/receipts/0")).json()
        await log(client, "c")
        after = (await client.get("/api/v1/receipts/0")).json()
        assert before["checkpoint"] != after["checkpoint"]
        assert before["entry"] == after["entry"]
        assert (await client.get("/api/v1/entries/3")).status_code == 404
        await log(client, "d")
        assert (await client.get("/api/v1/entries/3")).status_code == 200
        stranger = {"Authorization": "Bearer nobody's"}
        assert (await client.get("/api/v1/entries/0", headers=stranger)).status_code == 401


@pytest.mark.anyio
async def test_without_memory_for_it(settings: Callable[..., Settings]) -> None:
    async with client_of(create_app(settings(performance={"proof_cache_size_mb": 0}))) as client:
        await log(client, "a")
        assert [(await client.get("/api/v1/entries/0")).status_code for _ in range(3)] == [200] * 3
        assert await hits(client) == 0


@pytest.mark.anyio
async def test_what_was_read_from_a_damaged_log_is_forgotten(app: FastAPI) -> None:
    node = app.state.node
    async with client_of(app) as client:
        await log(client, "a")
        file = node.settings.server.data_folder / "ledger.sqlite"
        with closing(sqlite3.connect(file, isolation_level=None)) as connection:
            for before, after in (("income", "outlay"), ("outlay", "income")):
                change = "UPDATE leaves SET leaf = CAST(replace(leaf, ?, ?) AS BLOB)"
                connection.execute(change, (before, after))
                await node.work(node.watch.look)
                assert after in (await client.get("/api/v1/entries/0")).text


def test_those_asked_for_longest_ago_make_room() -> None:
    cache = Cache(3000, Metrics())
    for name in "abc":
        cache.put(name, b"x" * 400)
    assert cache.get("a") is not None
    cache.put("d", b"x" * 400)
    cache.put("too large", b"x" * 3000)
    assert [name for name in ("a", "b", "c", "d", "too large") if cache.get(name)] == ["a", "c", "d"]


@pytest.mark.slow("server")
@pytest.mark.anyio
@pytest.mark.parametrize(("parallel", "patience"), [(True, 30.0), (False, 0.3)])
async def test_entries_that_come_at_the_same_time(
    settings: Callable[..., Settings], parallel: bool, patience: float
) -> None:
    """Their verifiers meet, or they do not."""
    both, met = threading.Barrier(2), list[bool]()

    def verify(*_: Any) -> None:
        try:
            both.wait(patience)
            met.append(True)
        except threading.BrokenBarrierError:
            met.append(False)

    made = settings(performance={"parallel_batch_processing": parallel, "max_worker_threads": 4})
    async with client_of(create_app(made, verify=verify)) as client:
        await log(client, "a", "b", "c")
        a, b, c = map(make_record, "abc")
        proofs = [body_of(make_proof(a, child), verification_key=KEY) for child in (b, c)]
        answers = await asyncio.gather(*(client.post("/api/v1/entries", json=each) for each in proofs))
    assert [each.status_code for each in answers] == [201, 201]
    assert met == [parallel, parallel]
