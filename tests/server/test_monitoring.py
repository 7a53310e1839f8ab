"""A node notices changes to its own log. `tests/server/monitoring` follows that to Alertmanager."""

from __future__ import annotations

import sqlite3
from contextlib import closing

import pytest
from fastapi import FastAPI

from tests.server.conftest import body_of, client_of, make_record
from zkp_nb.ledger import DatasetEntry


@pytest.mark.anyio
async def test_whatever_is_changed_in_a_log_is_seen(app: FastAPI) -> None:
    log, watch = app.state.node.settings.server.data_folder / "ledger.sqlite", app.state.node.watch
    async with client_of(app) as client:

        async def contradicts() -> bool:
            await app.state.node.work(watch.look)
            return "zkp_log_inconsistent 1.0" in (await client.get("/metrics")).text

        for name in ("a", "b", "c"):
            await client.post("/api/v1/entries", json=body_of(DatasetEntry(record=make_record(name))))
        assert not await contradicts()
        with closing(sqlite3.connect(log, isolation_level=None)) as connection:
            for table, change in (
                (
                    "leaves",
                    "UPDATE leaves SET leaf = CAST(replace(leaf, 'income', 'outlay') AS BLOB) WHERE idx = 1",
                ),
                ("leaves", "DELETE FROM leaves WHERE idx = 0"),
                ("hashes", "UPDATE hashes SET hash = zeroblob(32) WHERE position = 1"),
                ("hashes", "DELETE FROM hashes WHERE position = 0"),
                ("mentions", "DELETE FROM mentions WHERE idx = 2"),
                ("checkpoints", "DELETE FROM checkpoints WHERE size = 3"),
            ):
                connection.execute(f"CREATE TEMP TABLE kept AS SELECT * FROM {table}")
                connection.execute(change)
                assert await contradicts(), change
                answer = await client.post(
                    "/api/v1/entries", json=body_of(DatasetEntry(record=make_record("d")))
                )
                assert answer.json()["type"] == "/problems/log-inconsistent"
                connection.execute(f"DELETE FROM {table}")
                connection.execute(f"INSERT INTO {table} SELECT * FROM kept")
                connection.execute("DROP TABLE kept")
                assert not await contradicts(), change
