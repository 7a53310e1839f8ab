"""Nodes that share a log: real PostgreSQL, real etcd, several nodes in this process."""

from __future__ import annotations

import asyncio
import signal
import subprocess
from contextlib import AsyncExitStack
from functools import partial
from pathlib import Path

import psycopg
import pytest

from tests.server import services
from tests.server.conftest import Join, body_of, client_of, make_record
from tests.server.deploy.cluster import until
from tests.server.ledger_api_helpers import problem
from zkp_nb.errors import LedgerError, LedgerInconsistent
from zkp_nb.formats.note import Checkpoint, NoteError
from zkp_nb.ledger import DatasetEntry
from zkp_nb.ledger.identity import read_signer
from zkp_nb.server.backups.config import BackupError, Fenced
from zkp_nb.server.backups.database import raise_fence, raise_promotion_fence
from zkp_nb.server.backups.resume import resume
from zkp_nb.server.checked_sizes import record_checked_size, recorded_size
from zkp_nb.server.cluster import postgres as database
from zkp_nb.server.settings import SettingsError
from zkp_nb.server.watch import Watch

pytestmark = pytest.mark.anyio


@pytest.mark.slow("server")
async def test_every_node_takes_entries_and_shows_those_of_the_others(join: Join) -> None:
    async with AsyncExitStack() as open_:
        clients = [await open_.enter_async_context(client_of(join(f"node-{n}"))) for n in range(3)]
        bodies = [body_of(DatasetEntry(record=make_record(f"d{place}"))) for place in range(30)]
        twice = [(clients[n % 3], body) for n, body in enumerate(bodies)]
        twice += [(clients[(n + 1) % 3], body) for n, body in enumerate(bodies)]
        answers = await asyncio.gather(*(client.post("/api/v1/entries", json=body) for client, body in twice))
        assert {answer.status_code for answer in answers} <= {200, 201}
        indices = [answer.json()["index"] for answer in answers]
        assert sorted(indices[:30]) == list(range(30))
        assert indices[30:] == indices[:30]
        heads = {(await client.get("/api/v1/checkpoint")).text for client in clients}
        assert len(heads) == 1
        for client in clients:
            assert (await client.get("/api/v1/log")).json()["size"] == 30
            assert (await client.get("/health/ready")).status_code == 200
        status = (await clients[2].get("/api/cluster/status")).json()
        assert [each["id"] for each in status["nodes"]] == ["node-0", "node-1", "node-2"]
        assert status["leader"] == "node-0"
        assert status["checkpoint"]["size"] == 30


async def test_what_was_not_published_is_not_shown(join: Join, monkeypatch: pytest.MonkeyPatch) -> None:
    """A node that dies between its commit and the mark leaves entries that the next one publishes."""
    monkeypatch.setattr(Watch, "look", lambda _: None)  # its periodic check publishes them too, at any moment
    first, second = join("node-0"), join("node-1")
    async with client_of(first) as one, client_of(second) as two:
        await one.post("/api/v1/entries", json=body_of(DatasetEntry(record=make_record("a"))))
        written = first.state.node.sequencer._ledger
        written.extend([DatasetEntry(record=make_record("b"))], verifier=lambda *_: None)
        for client in (one, two):
            assert (await client.get("/api/v1/log")).json()["size"] == 1
            problem(await client.get("/api/v1/entries/1"), "not-found", 404)
            assert "\n1\n" in (await client.get("/api/v1/checkpoint")).text
        answer = await two.post("/api/v1/entries", json=body_of(DatasetEntry(record=make_record("b"))))
        assert answer.json()["index"] == 1
        for client in (one, two):
            assert (await client.get("/api/v1/log")).json()["size"] == 2


async def test_a_database_put_back_from_a_backup_signs_nothing(
    join: Join, postgres: services.Postgres, caplog: pytest.LogCaptureFixture
) -> None:
    app = join("node-0")
    name = app.state.node.settings.database.name
    async with client_of(app) as client:
        await client.post("/api/v1/entries", json=body_of(DatasetEntry(record=make_record("a"))))
        postgres.run("psql", "-d", name, "-c", "CREATE TABLE kept AS SELECT * FROM leaves")
        await client.post("/api/v1/entries", json=body_of(DatasetEntry(record=make_record("b"))))
        forget = "DELETE FROM leaves WHERE idx = 1; DELETE FROM mentions WHERE idx = 1;"
        forget += "DELETE FROM hashes WHERE position > 0; DELETE FROM checkpoints WHERE size = 2"
        postgres.run("psql", "-d", name, "-c", forget)
        answer = await client.post("/api/v1/entries", json=body_of(DatasetEntry(record=make_record("c"))))
        problem(answer, "log-inconsistent", 500)
        problem(await client.get("/health/ready"), "unavailable", 503)
    postgres.run("psql", "-d", name, "-c", "UPDATE published SET size = 1")
    entry = body_of(DatasetEntry(record=make_record("c")))
    app = join("node-1")
    async with client_of(app) as client:
        assert (await client.get("/api/v1/entries/0")).status_code == 200
        problem(await client.post("/api/v1/entries", json=entry), "log-inconsistent", 500)
        with psycopg.connect(app.state.node.storage.release.__self__.conninfo) as session:
            raise_fence(session, [])
    # As a restore leaves it. The node is ready, or no reader would reach it.
    async with client_of(join("node-2")) as client:
        assert (await client.get("/health/ready")).status_code == 200
        problem(await client.post("/api/v1/entries", json=entry), "log-fenced", 500)
        problem(await client.get("/health/write"), "unavailable", 503)
        status = (await client.get("/api/cluster/status")).json()
        assert (status["fenced"], status["checkpoint"]["size"]) == (True, 1)
    assert any("has 1 entries, but 2 were signed" in str(vars(record)) for record in caplog.records)


@pytest.mark.slow("server")
async def test_without_etcd_reading_goes_on_and_nothing_is_signed(join: Join) -> None:
    with services.etcd() as endpoint:
        apps = [join(f"node-{n}", cluster={"etcd_endpoints": (endpoint,)}) for n in range(2)]
        stack = AsyncExitStack()
        client, other = [await stack.enter_async_context(client_of(app)) for app in apps]
        await client.post("/api/v1/entries", json=body_of(DatasetEntry(record=make_record("a"))))
        assert (await other.get("/api/v1/log")).json()["size"] == 1
        await client.post("/api/v1/entries", json=body_of(DatasetEntry(record=make_record("b"))))
    async with stack:
        answer = await client.post("/api/v1/entries", json=body_of(DatasetEntry(record=make_record("c"))))
        problem(answer, "unavailable", 503)
        for each in (client, other):  # a node that showed less than another would look like a fork
            assert (await each.get("/api/v1/log")).json()["size"] == 2
        problem(await client.get("/health/ready"), "unavailable", 503)
        assert (await other.get("/health/read")).status_code == 200
        problem(await other.get("/health/write"), "unavailable", 503)


@pytest.mark.slow("server")
async def test_a_node_that_reaches_neither_etcd_nor_the_database_refuses_at_once(
    join: Join, postgres: services.Postgres, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("zkp_nb.server.cluster.members.LEASE_SECONDS", 3)
    monkeypatch.setattr("zkp_nb.server.node.LEASE_SECONDS", 1)
    async with AsyncExitStack() as stack:
        with services.etcd() as endpoint:
            app = join("node-0", cluster={"etcd_endpoints": (endpoint,)})
            client = await stack.enter_async_context(client_of(app))
            assert (await client.get("/api/v1/log")).status_code == 200
        name, run = (
            app.state.node.settings.database.name,
            partial(postgres.run, "psql", "-d", "postgres", "-c"),
        )
        run(f"ALTER DATABASE {name} ALLOW_CONNECTIONS false")
        stack.callback(run, f"ALTER DATABASE {name} ALLOW_CONNECTIONS true")
        run(f"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = '{name}'")
        await asyncio.to_thread(until, lambda: app.state.node.is_cut_off, "the node does not notice")
        assert "cut off" in problem(await client.get("/api/v1/log"), "unavailable", 503)["detail"]
        assert (await client.get("/health")).status_code == 200


async def test_the_write_check_commits_but_adds_no_entry(join: Join, postgres: services.Postgres) -> None:
    app = join("node-0")
    node = app.state.node
    row_version = ("psql", "-Atd", node.settings.database.name, "-c", "SELECT xmin FROM published")
    async with client_of(app) as client:
        del client.headers["authorization"]
        before = postgres.run(*row_version)
        answers = await asyncio.gather(*(client.get("/health/write") for _ in range(20)))
        assert {answer.status_code for answer in answers} == {200}
        assert postgres.run(*row_version) != before
        assert node.storage.coordination.get("rehearsal") is not None
        assert node.ledger.size == 0


async def test_a_server_that_was_replaced_is_left(join: Join, monkeypatch: pytest.MonkeyPatch) -> None:
    """Also where a node waits for its answer; tests/server/deploy freezes a real one."""
    monkeypatch.setattr(database, "_LOOK_SECONDS", 0.2)
    app = join("node-0")
    pool = app.state.node.storage.release.__self__
    with pool.connection() as connection:
        monkeypatch.setattr(database, "_TIMELINE", "SELECT '0000000A'")
        with pytest.raises(psycopg.OperationalError):
            connection.execute("SELECT pg_sleep(60)")
    async with client_of(app) as client:
        assert (await client.get("/health/ready")).status_code == 200
        monkeypatch.setattr(database, "_TIMELINE", "SELECT '00000009'")
        with (
            psycopg.connect(pool.conninfo) as stale,
            pytest.raises(psycopg.OperationalError, match="replaced"),
        ):
            pool._configure(stale)


async def test_a_connection_of_before_a_takeover_is_given_to_nobody(
    join: Join, monkeypatch: pytest.MonkeyPatch
) -> None:
    """It may well work: the server that was replaced has woken up and answers."""
    monkeypatch.setattr(database, "_LOOK_SECONDS", 1000)
    app = join("node-0")
    async with client_of(app):
        pool = app.state.node.storage.release.__self__
        with pool.connection() as before:
            before.execute("SELECT 1")
        monkeypatch.setattr(database, "_TIMELINE", "SELECT '0000000B'")
        database._PRIMARIES[pool]._newest = 11
        with pool.connection(timeout=5) as after:
            assert after is not before
            assert after.execute("SELECT 1").fetchone() == (1,)


@pytest.mark.slow("server")
async def test_a_quota_counts_the_requests_to_all_nodes(join: Join) -> None:
    with services.valkey() as (address, process):
        security = {"rate_limit_storage": address, "rate_limit_requests_per_minute": 20}
        async with AsyncExitStack() as open_:
            clients = [
                await open_.enter_async_context(client_of(join(f"node-{n}", security=security)))
                for n in range(2)
            ]
            clients[1].headers["Authorization"] = clients[0].headers["Authorization"]
            statuses = [(await clients[n % 2].get("/api/v1/log")).status_code for n in range(24)]
            assert statuses == [200] * 20 + [429] * 4
            for way in (signal.SIGSTOP, signal.SIGKILL):
                # Nobody is refused because the counters are away; then each node counts for itself.
                process.send_signal(way)
                assert (await clients[0].get("/api/v1/log")).status_code == 200
            statuses = [(await clients[0].get("/api/v1/log")).status_code for _ in range(20)]
            assert statuses == [200] * 18 + [429] * 2


async def test_a_key_revoked_on_one_node_is_refused_by_all(join: Join) -> None:
    async with client_of(join("node-0")) as one, client_of(join("node-1")) as two:
        key = (await one.post("/api/v1/keys", json={"label": "l", "roles": ["reader"]})).json()
        theirs = {"Authorization": f"Bearer {key['key']}"}
        assert (await two.get("/api/v1/log", headers=theirs)).status_code == 200
        assert (await one.delete(f"/api/v1/keys/{key['record']['id']}")).status_code == 204
        assert (await two.get("/api/v1/log", headers=theirs)).status_code == 401
        problem(await two.delete(f"/api/v1/keys/{key['record']['id']}"), "not-found", 404)
        chain = (await two.get("/api/v1/audit")).json()["events"]
        assert [each["event"]["action"] for each in chain].count("key revoked") == 1


async def test_what_the_environment_says_about_the_outside_is_not_for_etcd(
    join: Join, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name in ("NO_PROXY", "no_proxy"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv("HTTP_PROXY", f"http://127.0.0.1:{services.free_port()}")
    async with client_of(join("node-0")) as client:
        assert (await client.get("/health/ready")).status_code == 200


async def test_another_signing_key_is_refused(join: Join, tmp_path: Path) -> None:
    async with client_of(join("node-0")):
        other = tmp_path / "other.key"
        subprocess.run(["openssl", "genpkey", "-algorithm", "ed25519", "-out", other], check=True)
        with pytest.raises(LedgerError, match="another signing key than this node"):
            join("node-1", cluster={"signing_key": other})


def test_what_a_member_needs_is_named(join: Join, tmp_path: Path) -> None:
    for section, key, value, sentence in (
        ("cluster", "signing_key", tmp_path / "none", r"\[cluster\] signing_key names no file"),
        ("cluster", "etcd_endpoints", (), r"\[cluster\] etcd_endpoints is missing"),
        ("database", "hosts", (), r"\[database\] hosts is missing"),
        ("database", "engine", "sqlite", r"\[database\] engine is not postgresql"),
    ):
        with pytest.raises(SettingsError, match=sentence):
            join("node-0", **{section: {key: value}})


async def test_a_promoted_database_without_marks_is_fenced_until_it_is_resumed(
    join: Join, postgres: services.Postgres, monkeypatch: pytest.MonkeyPatch
) -> None:
    """tests/server/deploy promotes a real standby. Here the record of the last timeline is changed instead."""
    monkeypatch.setattr(Watch, "start", lambda _: None)  # the test chooses when the node looks
    app = join("node-0")
    node = app.state.node
    etcd = node.storage.coordination
    entries = [body_of(DatasetEntry(record=make_record(name))) for name in "abc"]
    node.storage.create_namespace("team")
    async with client_of(app) as client:
        await client.post("/api/v1/entries", json=entries[0])
        node.watch.look()
        marks = {mark.key: mark.value for mark in etcd.below("checkpoint")}
        assert marks.keys() == {"checkpoint", "checkpoint/team"}
        for key in marks:
            etcd.delete(key)
        node.watch.look()  # On the same timeline, idle logs get their marks back.
        assert {mark.key: mark.value for mark in etcd.below("checkpoint")} == marks

        for key in marks:
            etcd.delete(key)
        promote = "UPDATE marked_timeline SET timeline = 7; UPDATE ns_team.marked_timeline SET timeline = 7"
        postgres.run("psql", "-d", node.settings.database.name, "-c", promote)
        for entry in (entries[1], entries[1], entries[2]):  # The first is stored before the node notices.
            problem(await client.post("/api/v1/entries", json=entry), "log-fenced", 500)
        assert (await client.get("/api/v1/checkpoint")).content == marks["checkpoint"]
        node.watch.look()
        assert "zkp_promotion_fenced 1.0" in (await client.get("/metrics")).text
        assert (await client.get("/health/ready")).status_code == 200
        assert etcd.below("checkpoint") == []
        with pytest.raises(Fenced):
            node.storage.create_namespace("other")
        with pytest.raises(BackupError, match="Nothing shows that"):
            resume(node.settings, [marks["checkpoint"]], unchecked=False)

        assert resume(node.settings, list(marks.values()), unchecked=False)
        node.watch.look()
        assert "zkp_promotion_fenced 0.0" in (await client.get("/metrics")).text
        assert (await client.post("/api/v1/entries", json=entries[1])).json()["index"] == 1
        assert (await client.post("/api/v1/entries", json=entries[2])).status_code == 201


async def test_resume_remembers_a_checkpoint_that_the_database_lacks(join: Join) -> None:
    app = join("node-0")
    node = app.state.node
    async with client_of(app) as client:
        await client.post("/api/v1/entries", json=body_of(DatasetEntry(record=make_record("a"))))
        older = (await client.get("/api/v1/checkpoint")).content
    signer = read_signer(node.settings.cluster.signing_key)
    newer = signer.sign(Checkpoint(signer.key.name, 2, bytes(32)).text())
    altered = older.replace(b"\n1\n", b"\n5\n", 1)
    with database.open_pool(node.settings) as pool, pool.connection() as session:
        raise_promotion_fence(session)
    with pytest.raises(NoteError):
        resume(node.settings, [altered], unchecked=False)
    assert resume(node.settings, [older], unchecked=False)

    with database.open_pool(node.settings) as pool, pool.connection() as session:
        raise_promotion_fence(session)
    with pytest.raises(NoteError):
        resume(node.settings, [altered, newer], unchecked=False)
    for unchecked in (False, True):
        with pytest.raises(LedgerInconsistent, match="has 1 entries, but 2 were signed"):
            resume(node.settings, [older], unchecked=unchecked)


async def test_a_node_that_loses_every_race_for_the_mark_still_answers(
    join: Join, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Whenever the far node is about to write the mark, the near one has just logged another entry."""
    monkeypatch.setattr(Watch, "start", lambda _: None)
    far, near = join("far"), join("near")
    rival, etcd = near.state.node.sequencer, far.state.node.storage.coordination
    swap, races = etcd.swap, []

    def late_swap(*arguments: object) -> bool:
        races.append(DatasetEntry(record=make_record(f"rival{len(races)}")))
        assert len(races) < 5
        rival._append(races[-1:], ["rival"])
        return swap(*arguments)

    async with client_of(far) as client, client_of(near):
        monkeypatch.setattr(etcd, "swap", late_swap)
        answer = await client.post("/api/v1/entries", json=body_of(DatasetEntry(record=make_record("a"))))
        assert (answer.status_code, len(races)) == (201, 1)


async def test_a_node_on_postgresql_finds_how_far_its_release_has_read(join: Join) -> None:
    app = join("one")
    async with client_of(app) as client:
        await client.post("/api/v1/entries", json=body_of(DatasetEntry(record=make_record())))
        written = app.state.node.namespaces.home.storage.written
        record_checked_size(written, 1)
        assert recorded_size(written) == 1


async def test_the_log_names_the_clusters_setup(join: Join) -> None:
    async with client_of(join("one")) as client:
        announced = (await client.get("/api/v1/setup")).json()["srs_id"]
        assert (await client.get("/api/v1/log")).json()["srs_id"] == announced
