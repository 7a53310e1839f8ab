"""Dask workers read, commit and prove whole partitions."""

import json
import os
import signal
import time
from pathlib import Path

import dask.dataframe as dd
import pandas as pd
import pytest
from distributed import Client, LocalCluster, get_worker

import zkp_nb as zkp
from tests.circuits.partitions.conftest import ROWS, in_partitions, sales_table, write_sales
from zkp_nb.errors import ProvingInterrupted, StatementFalse, TableError, WorkersError
from zkp_nb.proving import LocalProver
from zkp_nb.proving.distributed import cluster, jobs
from zkp_nb.proving.project.partitions.buckets import BucketRows
from zkp_nb.proving.runner import Job, Runner
from zkp_nb.table import from_frame
from zkp_nb.table.streams import Slice

pytestmark = pytest.mark.slow("server")


@pytest.fixture
def sales(tmp_path):
    return in_partitions(write_sales(tmp_path / "sales"))


@pytest.fixture
def nothing_read(monkeypatch):
    monkeypatch.setattr(Slice, "read", lambda *_: pytest.fail("the client has read rows"))


@pytest.fixture
def runner(client):
    client.wait_for_workers(2)
    return Runner(zkp.Distributed(client))


def test_workers_prove_facts_and_joins_with_the_setup_that_they_are_sent(
    client, project, sales, nothing_read
):
    dataset, shown = project.commit(sales, "sales"), []
    receipt = project.prove(sales, [zkp.value_counts("city")], progress=lambda *step: shown.append(step))
    assert zkp.verify(receipt.to_bytes()).ok
    shares = [done / total for stage, done, total in shown if stage == "prove"]
    assert (shares[0], max(shares)) == (0, 1)
    sent = {path.name for path in client.worker_cache.rglob("*") if path.is_file()}
    assert "monomials-0.bin" in sent
    assert "trapdoor" not in sent

    # Only the last partition has a row without a partner, so the others are measured again.
    shops = dd.from_pandas(pd.DataFrame({"id": [1, 2, 3], "owner": ["a", "b", "b"]}), npartitions=2)
    sql = "SELECT COUNT(*) AS n FROM sales JOIN shops ON shop = id"
    claim = zkp.query(sql, sales=dataset, shops=project.commit(shops, "shops"))
    assert project.prove(pd.DataFrame({"n": [22]}), [claim], name="n").verify().exact
    with pytest.raises(StatementFalse):
        project.prove(pd.DataFrame({"n": [ROWS]}), [claim], name="wrong")


def test_rows_are_exchanged_between_workers(project, tmp_path, nothing_read, monkeypatch):
    monkeypatch.setattr(BucketRows, "read", lambda _: pytest.fail("the client has read a bucket"))
    pd.DataFrame({"id": range(20)}).to_parquet(tmp_path / "ids.parquet")
    ids = project.commit(in_partitions(tmp_path / "ids.parquet"), "ids")
    claim = zkp.query("SELECT COUNT(*) AS n FROM ids a JOIN ids b ON a.id = b.id", ids=ids)
    assert project.prove(pd.DataFrame({"n": [20]}), [claim], name="n").verify().exact


@pytest.mark.slow("server")
def test_a_deep_partition_is_proven_in_place(project, loans, tmp_path, nothing_read):
    loans[["age"]].astype("int8").to_parquet(tmp_path / "loans.parquet")
    stream = in_partitions(tmp_path / "loans.parquet", 35_000)
    assert len(project.commit(stream, "loans").record.partitions) == 2
    assert zkp.verify(project.prove(stream, [zkp.sum("age")])).results["sum"] == loans.age.sum()


@pytest.mark.slow("server")
def test_a_killed_worker_repeats_only_its_part_with_fresh_blinding(client, project, sales, tmp_path):
    def watch(log):
        """Records each proof of a part, and kills the worker that finishes the second before it can deliver it."""
        prove = LocalProver.prove

        def recorded(prover, task, progress=None):
            proofs = prove(prover, task, progress)
            if task.statement.kind.endswith("checksum") and log.parent.exists():
                with log.open("a") as file:
                    print(json.dumps([task.statement.inputs[0], proofs[0][:32].hex()]), file=file)
                if len(log.read_text().splitlines()) >= 2:
                    try:
                        log.with_suffix(".killed").touch(exist_ok=False)
                    except FileExistsError:
                        return proofs
                    os.kill(os.getpid(), signal.SIGKILL)
            return proofs

        LocalProver.prove = recorded

    def unwatch():
        LocalProver.prove = getattr(LocalProver, "unwatched", LocalProver.prove)

    project.commit(sales, "sales")
    client.run(lambda: setattr(LocalProver, "unwatched", LocalProver.prove))
    client.run(watch, log := tmp_path / "proofs.log")
    try:
        receipt = project.prove(sales, [zkp.sum("units")])
    finally:
        client.wait_for_workers(2)
        client.run(unwatch)
    assert zkp.verify(receipt.to_bytes()).results["sum"] == sum(sales_table()["units"].to_pylist())
    assert [line.status for line in project.log()].count("proven") == 1
    assert log.with_suffix(".killed").exists()
    made = [json.loads(line) for line in log.read_text().splitlines()]
    delivered = {part.proof_bytes()[0][:32].hex() for part in receipt.file.entry.parts}
    # The lost proof shares not even its first commitment with the one in the receipt.
    # An earlier proof of that worker is lost too, if the client had not fetched it yet.
    assert len([start for _, start in made if start not in delivered]) in (1, 2)


def test_jobs_run_side_by_side_and_a_table_is_sent_once_to_each_worker(runner, tmp_path, monkeypatch):
    def meet(site, table, folder):
        (folder / str(os.getpid())).touch()
        deadline = time.monotonic() + 30
        while len([*folder.iterdir()]) < 2 and time.monotonic() < deadline:
            time.sleep(0.02)
        return get_worker().address, table.n_rows

    asked, answer = [], jobs.Batch._answer
    monkeypatch.setattr(jobs.Batch, "_answer", lambda *args: (asked.append(args[2]), answer(*args)))
    (folder := tmp_path / "arrived").mkdir()
    table = from_frame(sales_table())
    found = runner.results("read", [Job(1, meet, table, folder) for _ in range(6)])
    assert {rows for _, rows in found} == {ROWS}
    assert sorted(asked) == sorted({worker for worker, _ in found})
    assert len(asked) == 2


def test_the_largest_jobs_start_first(runner):
    started = runner.results("read", [Job(rows, lambda site: time.time()) for rows in range(12)])
    assert min(started[-2:]) < min(started[:4])


def test_an_error_reaches_the_caller_but_no_log_of_the_cluster(client, runner):
    def fail(site, secret):
        raise ValueError(secret)

    with pytest.raises(ValueError, match="hunter2"):
        runner.results("read", [Job(1, fail, "hunter2")])
    assert "hunter2" not in repr([client.get_worker_logs(), client.get_scheduler_logs(), client.get_events()])


def test_an_interrupt_stops_the_running_jobs(client, tmp_path):
    def work(site, marker):
        try:
            for step in range(3_000):
                site.progress("prove", step, 3_000)
                time.sleep(0.01)
        finally:
            Path(marker).write_text(str(step))

    def interrupt(stage, done, total):
        if done:
            raise KeyboardInterrupt

    marker = tmp_path / "stopped"
    with pytest.raises(ProvingInterrupted):
        Runner(zkp.Distributed(client), interrupt).results("prove", [Job(10_000, work, marker)])
    while not (marker.exists() and marker.read_text()):
        time.sleep(0.05)
    assert int(marker.read_text()) < 2_000


def test_files_that_only_the_client_has_are_read_there(project, sales, client):
    def hide(hidden):
        def missing(*_):
            raise TableError("There is no file 'sales' at that place.")

        Slice.visible = getattr(Slice, "visible", Slice.read)
        Slice.read = missing if hidden else Slice.visible

    client.run(hide, True)
    try:
        with pytest.warns(UserWarning, match="A Dask worker cannot read a partition"):
            assert project.commit(sales, "sales").n_rows == ROWS
    finally:
        client.run(hide, False)


@pytest.mark.slow("server")
def test_a_changed_file_is_refused(project, sales):
    dataset = project.commit(sales, "sales")
    sales_table(1, 8).to_pandas().to_parquet(sales.source / "a.parquet")
    with pytest.raises(TableError, match="has changed"):
        project.prove(dataset, [zkp.sum("units")])


OPTIONS = {
    "host": "127.0.0.1",
    "protocol": "tcp",
    "processes": False,
    "dashboard_address": "127.0.0.1:0",
    "worker_dashboard_address": "127.0.0.1:0",
}


@pytest.mark.parametrize("is_partitioned", [True, False])
def test_an_adaptive_cluster_starts_a_worker(tmp_path, sales, loans, is_partitioned):
    with LocalCluster(n_workers=0, **OPTIONS) as adaptive, Client(adaptive, set_as_default=False) as client:
        adaptive.adapt(minimum=0, maximum=2, interval="100ms", wait_count=30)
        project = zkp.Project(tmp_path / "project", prover=zkp.Distributed(client))
        assert project.commit(sales if is_partitioned else loans[["age"]], "table").n_rows >= ROWS
        project.close()


def test_losing_every_worker_is_reported(monkeypatch):
    monkeypatch.setattr(cluster, "WAIT_FOR_WORKERS_S", 0.1)
    monkeypatch.setattr(jobs, "_CHECK_S", 0.1)
    with LocalCluster(n_workers=1, **OPTIONS) as local, Client(local, set_as_default=False) as client:

        def remove(stage, done, total):
            local.scale(0)

        def work(site):
            while get_worker().status.name == "running":
                time.sleep(0.02)

        with pytest.raises(WorkersError, match="no worker"):
            Runner(zkp.Distributed(client), remove).results("read", [Job(1, work) for _ in range(20)])


def test_workers_find_quantiles_and_units_and_open_partitions(project, tmp_path, nothing_read):
    frame = pd.DataFrame({"x": [row / 3 for row in range(9)]})
    frame.to_parquet(tmp_path / "floats.parquet")
    floats = project.commit(in_partitions(tmp_path / "floats.parquet", 5))
    results = floats.prove(zkp.median("x"), zkp.sum("x")).verify().results
    assert (results["median"], results["sum"]) == (4 / 3, 12)
    assert zkp.verify(floats.receipt, table=frame, opening=project.opening(floats)).ok
