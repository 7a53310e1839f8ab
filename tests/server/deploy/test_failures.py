"""What an operator will hold against the cluster, with proofs as the load. `pytest -s` shows the figures."""

from __future__ import annotations

import signal
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path

import httpx
import pandas as pd
import psycopg
import pytest

from tests.server.conftest import bearer, body_of
from tests.server.deploy.cluster import (
    PATIENCE,
    database,
    lasting_token,
    public_url,
    remote_ledger,
    report,
    until,
    wal_receivers,
)
from tests.server.deploy.load import Load, Proofs
from tests.server.deploy.network import Network
from zkp_nb.ledger import ProofEntry
from zkp_nb.proving import claims
from zkp_nb.proving.project import Project
from zkp_nb.proving.remote import RemoteProver
from zkp_nb.server.cluster.coordination import Coordination
from zkp_nb.server.deploy.local.cluster import LocalCluster
from zkp_nb.server.deploy.local.parts import kill_part
from zkp_nb.server.deploy.local.service import signal_all
from zkp_nb.server.settings import ClusterSection


def client_of(cluster: LocalCluster) -> httpx.Client:
    headers = bearer(lasting_token(cluster))
    return httpx.Client(base_url=cluster.url, headers=headers, verify=cluster.tls(), timeout=PATIENCE)


def replaced(cluster: LocalCluster, before: str) -> bool:
    """Whether another machine's Patroni says that it leads."""
    answers = [cluster.ask(each, "patroni", "/primary") for each in cluster.machines if each != before]
    return any(answer is not None and answer.is_success for answer in answers)


def test_the_primary_is_killed(cluster: LocalCluster, proofs: Proofs, tmp_path: Path) -> None:
    before = cluster.primary()
    with Load(cluster, proofs, "1. primary killed", tmp_path) as load:
        kill_part(cluster, "primary")
        until(lambda: replaced(cluster, before), "no standby takes over")
        load.more()


def test_the_primarys_machine_dies(cluster: LocalCluster, proofs: Proofs, tmp_path: Path) -> None:
    before = cluster.primary()
    with Load(cluster, proofs, "1. primary's machine dead", tmp_path) as load:
        kill_part(cluster, before)
        load.more()
        assert replaced(cluster, before)
        cluster.start()


def test_a_frozen_primary_that_wakes_up_accepts_no_write(
    cluster: LocalCluster, proofs: Proofs, tmp_path: Path
) -> None:
    before = cluster.primary()
    patroni, frozen = cluster.services[before]["patroni"], cluster.postgres(before)
    with Load(cluster, proofs, "1. primary frozen", tmp_path) as load:
        patroni.send(signal.SIGSTOP)
        signal_all(frozen, signal.SIGSTOP)
        try:
            load.more()
            # It wakes up before its Patroni does, and still thinks that it may write.
            signal_all(frozen, signal.SIGCONT)
            with (
                ThreadPoolExecutor() as pool,
                database(cluster, before) as stale,
                database(cluster, before) as other,
            ):
                pid = stale.info.backend_pid
                write = pool.submit(stale.execute, "CREATE TABLE stale (number int)")
                waits = "SELECT 1 FROM pg_stat_activity WHERE pid = %s AND wait_event = 'SyncRep'"
                until(
                    lambda: write.done() or other.execute(waits, [pid]).fetchone(), "the write does not wait"
                )
                load.more()
                patroni.send(signal.SIGCONT)
                assert isinstance(write.exception(PATIENCE), psycopg.Error)
        finally:
            signal_all(frozen, signal.SIGCONT)
            patroni.send(signal.SIGCONT)
    until(cluster.replicated, "the old primary does not follow the new one")
    assert cluster.primary() != before
    with database(cluster, cluster.primary()) as connection:
        assert connection.execute("SELECT to_regclass('stale')").fetchone() == (None,)


def test_a_partition_does_not_fork_the_log(
    cluster: LocalCluster, network: Network | None, proofs: Proofs, tmp_path: Path
) -> None:
    if network is None:
        pytest.skip("a partition needs the network namespaces of .ci/jobs/cluster")
    alone = cluster.primary()
    with Load(cluster, proofs, "2. primary's machine partitioned", tmp_path) as load:
        with network.partition(alone):
            before = load.acknowledged[alone]
            until(lambda: replaced(cluster, alone), "the majority elects no primary")
            load.more()
            assert load.acknowledged[alone] <= before + 1  # one may have been committed just before
            before = load.acknowledged[alone]
        until(lambda: load.acknowledged[alone] > before + 1, "the machine does not serve again")


def test_without_a_majority_of_etcd_reading_goes_on(
    cluster: LocalCluster, proofs: Proofs, tmp_path: Path
) -> None:
    members = cluster.every("etcd")[:2]
    with Load(cluster, proofs, "3. etcd quorum lost", tmp_path) as load, client_of(cluster) as client:
        for each in members:
            each.stop(signal.SIGKILL)
        until(lambda: len(load.errors) == len(cluster.machines), "entries are still signed")
        before = dict(load.acknowledged)
        answers = [client.get("/api/v1/checkpoint") for _ in range(20)]
        assert {answer.status_code for answer in answers} == {200}
        assert len({answer.text for answer in answers}) == 1
        assert load.acknowledged == before
        report("3. etcd quorum lost", f"{len(answers)} reads answered, all with the same checkpoint")
        for each in members:
            each.start()
        load.more()


def test_a_node_is_killed_and_all_are_updated(cluster: LocalCluster, proofs: Proofs, tmp_path: Path) -> None:
    with Load(cluster, proofs, "4. node killed, then a rolling update", tmp_path) as load:
        kill_part(cluster, "node-1")
        load.more()
        cluster.start()
        for its in (cluster.services[machine] for machine in cluster.machines):
            its["zkp-ledger"].stop()
            load.more(4)
            cluster.start()
        load.more()
    assert load.all_errors() == []


def test_nginx_is_killed(cluster: LocalCluster, proofs: Proofs, tmp_path: Path) -> None:
    """The SDK is connected to the first address of the public name, and goes on with the next one."""
    with Load(cluster, proofs, "4. nginx killed", tmp_path) as load:
        kill_part(cluster, "nginx-1")
        before = load.by_sdk
        until(lambda: load.by_sdk > before + 3, "the SDK does not go on")
        cluster.start()
    assert set(load.errors) == {"ledger-1"}  # the plain client that knows only that address


@pytest.mark.parametrize("lost", ["node", "primary"])
def test_a_remote_proof_survives(cluster: LocalCluster, tmp_path: Path, lost: str) -> None:
    prover = RemoteProver(
        public_url(cluster), lasting_token(cluster), tell=lambda _: None, tls=cluster.tls(), patience=PATIENCE
    )
    ledger, primary = remote_ledger(cluster, tmp_path, prover), cluster.primary()
    running = "SELECT id, worker FROM jobs WHERE state = 'running' AND task = 'prove'"

    def interrupt(connection: psycopg.Connection) -> bool:
        """The node is frozen first, so that the job is certain to be under way."""
        job = connection.execute(running).fetchone()
        if job is None:
            return False
        machine = job[1].partition("/")[0]
        node = cluster.services[machine]["zkp-ledger"].processes()
        signal_all(node, signal.SIGSTOP)
        under_way = connection.execute(running).fetchone() == job
        if under_way:
            kill_part(cluster, "primary" if lost == "primary" else machine.replace("ledger", "node"))
        signal_all(node, signal.SIGCONT)
        return under_way

    with (
        closing(Project(tmp_path / "project", prover, ledger)) as project,
        ThreadPoolExecutor(1) as pool,
        database(cluster, primary) as connection,
    ):
        for attempt in range(10):  # again if the proof was finished too soon
            first, interrupted = ledger.size, False
            people = pd.DataFrame({"age": range(attempt, 15_000)})
            proof = pool.submit(
                project.prove, people[people.age >= 18], [claims.filter("age >= 18")], parents=[people]
            )
            while not (interrupted or proof.done()):
                interrupted = interrupt(connection)
                time.sleep(0.01)
            since = time.monotonic()
            receipt = proof.result()
            if interrupted:
                break
        seconds = time.monotonic() - since
        assert interrupted
        assert receipt.status == "proven"
        assert receipt.verify().ok
        logged = [
            each.entry.statement for each in ledger.entries(first) if isinstance(each.entry, ProofEntry)
        ]
    assert logged
    assert all(logged.count(each) == 1 for each in logged)
    report(f"5. {lost} killed during a remote proof", f"receipt {seconds:.1f} s later, logged once")
    if lost == "primary":
        assert replaced(cluster, primary)


def test_without_counters_no_request_is_lost(cluster: LocalCluster, proofs: Proofs, tmp_path: Path) -> None:
    counters = cluster.every("valkey-sentinel") + cluster.every("valkey-server")
    with Load(cluster, proofs, "Valkey frozen, then killed", tmp_path) as load:
        for each in counters:
            each.send(signal.SIGSTOP)
        load.more()
        for each in counters:
            each.stop(signal.SIGKILL)
        load.more()
        cluster.start()
        load.more()
    assert load.all_errors() == []


def test_the_mark_covers_only_what_a_standby_holds(cluster: LocalCluster, proofs: Proofs) -> None:
    """A commit whose wait for the standby is cancelled stays visible on the primary alone."""
    primary, certificate = cluster.primary(), cluster.folder / "ledger-1/node.pem"
    etcd = Coordination(
        ClusterSection(
            cluster_id="zkp-ledger", etcd_endpoints=[cluster.url_of(primary, "etcd")],
            etcd_authority=cluster.authority, etcd_certificate=certificate, etcd_private_key=certificate,
        )
    )  # fmt: skip
    receivers = wal_receivers(cluster, [machine for machine in cluster.machines if machine != primary])
    assert len(receivers) == 2
    body, before = body_of(proofs.new()), etcd.get("checkpoint")
    cancel = (
        "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND usename = user"
    )
    with client_of(cluster) as client, ThreadPoolExecutor() as pool, database(cluster, primary) as connection:
        (size,) = connection.execute("SELECT count(*) FROM leaves").fetchone()
        signal_all(receivers, signal.SIGSTOP)
        try:
            for _ in range(3):  # the later attempts find the entry in the primary's log
                answer = pool.submit(client.post, "/api/v1/entries", json=body)
                until(lambda answer=answer: connection.execute(cancel) and answer.done(), "no answer")
                assert answer.result().status_code == 503
            assert connection.execute("SELECT count(*) FROM leaves").fetchone() == (size + 1,)
            assert etcd.get("checkpoint") == before
        finally:
            signal_all(receivers, signal.SIGCONT)
        until(lambda: client.post("/api/v1/entries", json=body).is_success, "the entry is never acknowledged")
    assert etcd.get("checkpoint") != before
