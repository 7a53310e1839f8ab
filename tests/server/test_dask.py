"""A node that hands its jobs to a real Dask cluster on loopback. tests/server/containers/test_dask.py adds TLS."""

import json
import logging
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import pytest

import zkp_nb as zkp
from tests.server.conftest import client_of, serving, token
from tests.server.dask_cluster import Dask
from tests.server.jobs_helpers import UPLOAD, until
from tests.server.sockets import abandoned_sockets  # noqa: F401
from tests.server.work import SEED, commit_request, loans, task_of, verified
from zkp_nb.errors import ProvingInterrupted, WorkersError
from zkp_nb.proving import LocalProver
from zkp_nb.proving.remote import RemoteProver
from zkp_nb.server import Settings, SettingsError, create_app
from zkp_nb.server.jobs import dask_prover
from zkp_nb.server.logs import JsonLines
from zkp_nb.server.settings import NODE_MEMORY
from zkp_nb.srs import MAX_DEPTH, table_depth

pytestmark = pytest.mark.slow("server")

LARGE = loans(32_000)
COMMIT = LARGE, MAX_DEPTH, bytes.fromhex(SEED)


@pytest.fixture
def dask(monkeypatch):
    monkeypatch.setattr(dask_prover, "CONNECT_S", 1.0)
    with closing(Dask()) as made:
        yield made


@pytest.fixture(scope="module")
def points():
    return LocalProver().commit(*COMMIT)


async def submitted(client, table):
    request, data = commit_request(table)
    path = (await client.post("/api/v1/jobs", json=request)).headers["location"]
    await client.patch(f"{path}/uploads/0", content=data, headers=UPLOAD | {"Upload-Offset": "0"})
    return path


def test_only_large_tables_go_to_the_cluster(settings, dask):
    dask.start()
    with (
        serving(create_app(settings(crypto=dask.setting))) as url,
        closing(RemoteProver(url, token(), tell=lambda _: None)) as remote,
    ):
        assert verified(remote, task_of(remote, zkp.mean("age"), "log"))
        assert dask.tasks_run == 0
        task = task_of(remote, zkp.mean("age"), "log", LARGE)
        to_commit = dask.tasks_run
        assert verified(remote, task)
    assert 0 < to_commit < dask.tasks_run


@pytest.mark.anyio
async def test_a_node_starts_without_the_scheduler_and_jobs_wait_for_it(settings, dask):
    async with client_of(create_app(settings(crypto=dask.setting))) as client:
        kept, cancelled, small = [await submitted(client, table) for table in (LARGE, LARGE, loans())]
        assert (await until(client, small, "succeeded", "failed"))["state"] == "succeeded"
        await until(client, cancelled, "running")
        await client.post(f"{cancelled}/cancel")
        assert (await until(client, cancelled, "cancelled", "failed"))["state"] == "cancelled"
        dask.start()
        assert (await until(client, kept, "succeeded", "failed"))["state"] == "succeeded"


@pytest.mark.anyio
@pytest.mark.parametrize(
    ("cluster", "reason"),
    [(None, "cannot be reached"), ({"n_workers": 0}, "no workers"), ({"memory_limit": "1GB"}, "may spill")],
)
async def test_only_the_operator_learns_why_the_cluster_failed(
    cluster, reason, settings, dask, monkeypatch, caplog
):
    monkeypatch.setattr(dask_prover, "PATIENCE_S", 1.0)
    if cluster:
        dask.start(**cluster)
    async with client_of(create_app(settings(crypto=dask.setting))) as client:
        job = await until(client, await submitted(client, LARGE), "succeeded", "failed")
    assert job["error"]["type"] == "/problems/unavailable"
    assert "127.0.0.1" not in json.dumps(job)
    (line,) = [each for each in caplog.records if each.msg == "the Dask cluster failed"]
    assert reason in line.fields["reason"]
    assert not cluster or dask.tasks_run == 0


def test_workers_commit_under_the_setup_of_the_cluster(join, dask, tmp_path, monkeypatch):
    monkeypatch.setenv("ZKP_NB_CACHE", str(tmp_path / "empty"))
    dask.start()
    app = join("node", crypto=dask.setting)
    with serving(app) as url, closing(RemoteProver(url, token(), tell=lambda _: None)) as remote:
        points = remote.commit(*COMMIT)
        assert dask.tasks_run > 0
        assert points == LocalProver(app.state.node.workers.prover().srs()).commit(*COMMIT)


def test_failed_connections_leave_no_threads(dask, monkeypatch):
    monkeypatch.setattr(dask_prover, "PATIENCE_S", 0.0)
    before = set(threading.enumerate())
    with pytest.raises(WorkersError, match="cannot be reached"):
        dask.prover().commit(*COMMIT)
    assert set(threading.enumerate()) <= before


def test_a_job_starts_again_on_a_new_scheduler(dask, points):
    dask.start()
    first = dask.cluster

    def restart(stage, done, total):
        if stage == "commit" and dask.cluster is first:
            dask.close()
            dask.start()

    assert dask.prover().commit(*COMMIT, restart) == points
    assert dask.cluster is not first


def test_jobs_take_turns_and_a_cancelled_one_leaves_nothing(dask, points):
    dask.start()
    waits = threading.Event()

    with ThreadPoolExecutor(1) as other_node:

        def cancel(stage, done, total):
            nonlocal second
            if stage == "commit":
                before, calls = dask.tasks_run, iter(range(100))
                # Its first report comes before it connects, and the next ones while it waits.
                second = other_node.submit(
                    dask.prover().commit, *COMMIT, lambda *_: next(calls, 0) == 3 and waits.set()
                )
                assert waits.wait(30)
                assert dask.tasks_run <= before + 1
                raise ProvingInterrupted("The job was cancelled.")

        second = None
        with pytest.raises(ProvingInterrupted):
            dask.prover().commit(*COMMIT, cancel)
        assert second.result(20) == points  # sooner than the lock would expire
    (worker,) = dask.cluster.workers.values()
    for _ in range(300):
        if not worker.data:
            break
        threading.Event().wait(0.1)
    assert not worker.data


@pytest.mark.anyio
async def test_a_node_takes_larger_jobs_with_a_cluster(settings, dask):
    request = commit_request(loans())[0] | {"n_rows": 10_000_000, "depth": table_depth(10_000_000)}
    small = {"max_memory_usage_mb": NODE_MEMORY + 500, "proof_cache_size_mb": 0}
    for crypto, status in (({}, 413), (dask.setting, 202)):
        async with client_of(create_app(settings(performance=small, crypto=crypto))) as client:
            assert (await client.post("/api/v1/jobs", json=request)).status_code == status


def test_what_dask_quotes_of_a_task_is_not_logged():
    def line(message, *arguments):
        record = logging.LogRecord("distributed.worker", logging.ERROR, "", 0, message, arguments, None)
        return JsonLines().format(record)

    found = line("Failed on %s: %r", "tls://10.0.0.1:8786", "a cell")
    assert json.loads(found)["addresses"] == ["tls://10.0.0.1:8786"]
    assert "a cell" not in found + line(ValueError("a cell"))


@pytest.mark.parametrize(
    ("address", "message"),
    [
        ("scheduler:8786", "write it as tls://host:port"),
        ("tls://scheduler:87860", "write it as tls://host:port"),
        ("tcp://scheduler:8786", "needs TLS in production"),
        ("tls://scheduler:8786", "dask_authority names no file"),
    ],
)
def test_unusable_addresses_are_refused(address, message, monkeypatch):
    monkeypatch.setenv("ZKP_LEDGER_SERVER__ENVIRONMENT", "production")
    monkeypatch.setenv("JWT_SECRET", "j" * 32)
    monkeypatch.setenv("ZKP_LEDGER_DASK_SCHEDULER", address)
    with pytest.raises(SettingsError, match=message):
        Settings.load()


def test_a_damaged_certificate_stops_the_start(settings):
    files = dict.fromkeys(("dask_authority", "dask_certificate", "dask_private_key"), __file__)
    with pytest.raises(SettingsError, match="certificates for the Dask cluster"):
        create_app(settings(crypto={"dask_scheduler": "tls://127.0.0.1:8786", **files}))
