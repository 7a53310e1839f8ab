"""Jobs of a cluster: nodes die or are cut off, the database dies; each job ends once, and nothing of the rows stays."""

from __future__ import annotations

import json
import os
import secrets
import signal
from collections.abc import Callable
from contextlib import AsyncExitStack, ExitStack
from pathlib import Path
from typing import Any

import pytest

from tests.server import services
from tests.server.cluster_jobs_helpers import toml
from tests.server.conftest import Join, RunningNode, Sections, client_of, serving, token
from tests.server.jobs_helpers import UPLOAD, until
from tests.server.network import BadNetwork
from tests.server.remote_prover_helpers import until as happens
from tests.server.work import SEED, Gate, commit_request, jobs_with_uploads, left_behind, loans
from zkp_nb.errors import LedgerError
from zkp_nb.proving import LocalProver
from zkp_nb.proving.remote import RemoteProver
from zkp_nb.server.cluster.uploads import SharedUploads
from zkp_nb.server.jobs import SqlJobs
from zkp_nb.server.jobs.model import node_of_worker
from zkp_nb.srs import MIN_DEPTH, srs_id_of

pytestmark = pytest.mark.slow("server")

Query = Callable[[str], list[str]]


@pytest.fixture
def query(member: Callable[..., Sections], postgres: services.Postgres) -> Query:
    """Asks this test's database; one line for each row."""
    name = member("any")["database"]["name"]
    return lambda sql: postgres.run("psql", "-d", name, "-Atc", sql).split("\n")[:-1]


@pytest.fixture
def crash(postgres: services.Postgres) -> Callable[[], None]:
    """Lets the database die. It is back soon, and its unlogged tables are empty, as they are after a failover."""

    def kill() -> None:
        find = "SELECT pid FROM pg_stat_activity WHERE backend_type = 'walwriter'"
        os.kill(int(postgres.run("psql", "-d", "postgres", "-Atc", find)), signal.SIGKILL)

    return kill


def states(query: Query) -> list[str]:
    """What happened to the only job."""
    return [json.loads(data)["state"] for data in query("SELECT data FROM events ORDER BY number")]


@pytest.mark.anyio
async def test_a_job_goes_through_all_nodes(join: Join, gate: Gate) -> None:
    gate.opened.set()
    request, data = commit_request(loans())
    async with AsyncExitStack() as open_:
        apps = [join(f"node-{n}", gate.prover) for n in range(3)]
        clients = [await open_.enter_async_context(client_of(app)) for app in apps]
        for client in clients:
            client.headers["Authorization"] = clients[0].headers["Authorization"]
        path = (await clients[0].post("/api/v1/jobs", json=request)).headers["location"]
        size = len(data) // 5
        for number, start in enumerate(range(0, len(data), size)):
            sent = await clients[number % 3].patch(
                f"{path}/uploads/0",
                content=data[start : start + size],
                headers=UPLOAD | {"Upload-Offset": str(start)},
            )
            assert sent.status_code == 204
        jobs = [await until(client, path, "succeeded", "failed") for client in clients]
        assert [jobs_with_uploads(app) for app in apps] == [[]] * 3
    expected = LocalProver().commit(loans(), MIN_DEPTH, bytes.fromhex(SEED))
    points = [{part: point.hex() for part, point in each.items()} for each in expected]
    srs_id = srs_id_of(LocalProver().verification_key())
    assert [job["result"] for job in jobs] == [{"commitments": points, "srs_id": srs_id}] * 3


@pytest.mark.anyio
async def test_a_job_is_cancelled_from_another_node(join: Join, gate: Gate, query: Query) -> None:
    request, data = commit_request(loans())
    async with AsyncExitStack() as open_:
        worker = await open_.enter_async_context(client_of(join("node-0", gate.prover)))
        path = (await worker.post("/api/v1/jobs", json=request)).headers["location"]
        await worker.patch(f"{path}/uploads/0", content=data, headers=UPLOAD | {"Upload-Offset": "0"})
        await until(worker, path, "running")
        app = join("node-1", gate.prover)
        other = await open_.enter_async_context(client_of(app))
        other.headers["Authorization"] = worker.headers["Authorization"]
        assert (await other.post(f"{path}/cancel")).status_code == 200
        await until(other, path, "cancelled")
        assert jobs_with_uploads(app) == []
        assert states(query) == ["waiting", "queued", "running", "cancelled"]


@pytest.mark.parametrize("moment", ["waiting", "queued", "reading", "running", "ending"])
def test_the_database_dies_with_the_uploads(
    join: Join,
    gate: Gate,
    crash: Callable[[], None],
    query: Query,
    monkeypatch: pytest.MonkeyPatch,
    moment: str,
) -> None:
    """Whoever waits for the job gets its result, and notices nothing but the time."""
    monkeypatch.setattr("zkp_nb.ledger.http._seconds", lambda _: 0.2)
    monkeypatch.setattr("zkp_nb.proving.upload.PIECE", 1000)
    app = join("node-0", gate.prover)
    crashes = 0

    def once(now: str) -> None:
        nonlocal crashes
        if now == moment and not crashes:
            crashes += 1
            crash()

    def progress(stage: str, done: int, total: int) -> None:
        if stage == "upload" and done > total // 2:
            once("waiting")
        if stage.startswith("waiting on the server"):
            once("queued")
            app.state.node.workers._willing = lambda: True
        if stage == "commit" and total:
            once("running")
            gate.opened.set()

    read, finish = SharedUploads.from_byte, SqlJobs.finish

    def reading(self: SharedUploads, job_id: str, name: str, offset: int) -> bytes:
        if name == "0.arrow" and app.state.node.jobs.job(job_id).state == "running":
            once("reading")
        return read(self, job_id, name, offset)

    def ending(self: SqlJobs, *args: Any) -> Any:
        once("ending")
        return finish(self, *args)

    monkeypatch.setattr(SharedUploads, "from_byte", reading)
    monkeypatch.setattr(SqlJobs, "finish", ending)
    if moment == "queued":
        app.state.node.workers._willing = lambda: False
    with serving(app) as url:
        prover = RemoteProver(url, token(), tell=lambda _: None)
        points = prover.commit(loans(), MIN_DEPTH, bytes.fromhex(SEED), progress)
        sent_again = moment in ("waiting", "queued", "reading")
        assert [job.state for job in prover.jobs()] == ["succeeded"] + ["failed"] * sent_again
        prover.close()
        assert jobs_with_uploads(app) == []
    assert crashes == 1
    assert points == LocalProver().commit(loans(), MIN_DEPTH, bytes.fromhex(SEED))


def test_a_node_killed_in_the_middle_of_a_proof(
    running: Callable[..., RunningNode], member: Callable[..., Sections], query: Query, tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> None:  # fmt: skip
    monkeypatch.setenv("DB_PASSWORD", services.PASSWORD)
    gate = tmp_path / "gate"
    nodes = {name: running(toml(member(name)), gate=gate) for name in ("node-0", "node-1")}
    for node in nodes.values():
        node.wait()
    killed: list[str] = []
    with BadNetwork(nodes["node-0"].port) as network:

        def progress(stage: str, done: int, total: int) -> None:
            if stage == "commit" and total and not killed:
                (worker,) = query("SELECT worker FROM jobs WHERE state = 'running'")
                killed.append(node_of_worker(worker))
                nodes[killed[0]].stop(signal.SIGKILL)
                (network.target,) = (node.port for name, node in nodes.items() if name not in killed)
                gate.touch()

        prover = RemoteProver(f"http://127.0.0.1:{network.port}", token(), tell=lambda _: None)
        points = prover.commit(loans(), MIN_DEPTH, bytes.fromhex(SEED), progress)
        prover.close()
    assert points == LocalProver().commit(loans(), MIN_DEPTH, bytes.fromhex(SEED))
    assert states(query) == ["waiting", "queued", "running", "queued", "running", "succeeded"]
    assert node_of_worker(query("SELECT worker FROM jobs")[0]) not in killed
    assert tables(query) == []
    assert [left_behind(node.folder / "data") for node in nodes.values()] == [[], []]


def test_a_job_that_kills_its_node(
    running: Callable[..., RunningNode], member: Callable[..., Sections], query: Query, tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> None:  # fmt: skip
    """It does so three times, and is then given up."""
    monkeypatch.setenv("DB_PASSWORD", services.PASSWORD)
    node = running(toml(member("node-0")), gate=tmp_path / "gate").wait()
    deaths = 0

    def progress(stage: str, done: int, total: int) -> None:
        nonlocal deaths
        if stage == "commit" and total:
            deaths += 1
            node.stop(signal.SIGKILL)
            node.start()

    prover = RemoteProver(node.url, token(), tell=lambda _: None)
    with pytest.raises(LedgerError, match="worker died 3 times"):
        prover.commit(loans(), MIN_DEPTH, bytes.fromhex(SEED), progress)
    prover.close()
    assert deaths == 3
    assert states(query) == ["waiting", *["queued", "running"] * 3, "queued", "failed"]
    assert tables(query) == []


def tables(query: Query) -> list[str]:
    """How the tables of uploads are kept, and what belongs to them: "u" is unlogged."""
    return query(
        "SELECT t.relpersistence FROM pg_class c JOIN pg_class t ON t.oid IN (c.oid, c.reltoastrelid)"
        " WHERE c.relname LIKE 'upload\\_%' AND c.relkind = 'r'"
    )


def test_a_node_cut_off_from_the_others(
    join: Join, etcd: str, gate: Gate, query: Query, monkeypatch: pytest.MonkeyPatch
) -> None:
    """It is alive, and goes on with a job that was given to another node; and it takes no other."""
    monkeypatch.setattr("zkp_nb.server.cluster.members.LEASE_SECONDS", 2)
    monkeypatch.setattr("zkp_nb.server.cluster.members._BEAT_SECONDS", 0.2)
    claim, claims = SqlJobs.claim, set[str]()

    def claiming(self: SqlJobs, worker: str, *room: int) -> Any:
        claims.add(node_of_worker(worker))
        return claim(self, worker, *room)

    monkeypatch.setattr(SqlJobs, "claim", claiming)
    with BadNetwork(int(etcd.rpartition(":")[2])) as network, ExitStack() as open_:
        behind = {"etcd_endpoints": (f"http://127.0.0.1:{network.port}",)}
        url = open_.enter_context(serving(join("node-0", gate.prover, cluster=behind)))
        other = join("node-1", gate.prover)
        other.state.node.workers._willing = lambda: False

        def progress(stage: str, done: int, total: int) -> None:
            if stage == "commit" and total and network.target is not None:
                network.cut_off()
                open_.enter_context(serving(other))
                happens(lambda: states(query).count("queued") == 2)
                claims.clear()
                other.state.node.workers._willing = lambda: True
                happens(lambda: query("SELECT worker FROM jobs")[0].startswith("node-1/"))
                gate.opened.set()

        prover = RemoteProver(url, token(), tell=lambda _: None)
        points = prover.commit(loans(), MIN_DEPTH, bytes.fromhex(SEED), progress)
        prover.close()
    assert points == LocalProver().commit(loans(), MIN_DEPTH, bytes.fromhex(SEED))
    assert states(query) == ["waiting", "queued", "running", "queued", "running", "succeeded"]
    assert claims == {"node-1"}
    assert tables(query) == []


def test_rows_and_seeds_reach_no_log(join: Join, gate: Gate, query: Query) -> None:
    """Neither the write-ahead log, and so no standby and no backup, nor the one in which slow statements are noted."""
    query(f"ALTER DATABASE {query('SELECT current_database()')[0]} SET log_min_duration_statement = 0")
    app, seed = join("node-0", gate.prover), secrets.token_bytes(32)
    written: list[bytes] = []

    def progress(stage: str, done: int, total: int) -> None:
        if stage == "commit" and total and not written:
            kinds = tables(query)
            assert len(kinds) == 2
            assert set(kinds) == {"u"}
            folder = Path(query("SHOW data_directory")[0])
            logs = [folder.parent / "log", *(folder / "pg_wal").glob("0*")]
            written.extend(path.read_bytes() for path in logs)
            gate.opened.set()

    request, data = commit_request(loans())
    with serving(app) as url:
        prover = RemoteProver(url, token(), tell=lambda _: None)
        prover.commit(loans(), MIN_DEPTH, seed, progress)
        prover.close()
    noted, log = written[0], b"".join(written[1:])
    for part in (noted, log):  # parameters of statements do stand in both
        assert request["uploads"][0]["sha256"].encode() in part
        for secret in (data[-600:-568], seed.hex().encode()):
            assert secret not in part
            assert secret.hex().encode() not in part
