"""Dashboards, traces and alerts on the local cluster, with its own Prometheus and Alertmanager. Every fault is real.

`alert_time_scale` shortens the alerts' windows and waiting times to a tenth; their thresholds are unchanged.
"""

from __future__ import annotations

import json
import os
import re
import secrets
import shutil
import socket
import ssl
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path
from typing import Any

import httpx
import pandas as pd
import psycopg
import pytest
from opentelemetry.sdk.trace import TracerProvider

from tests.server.conftest import bearer, body_of, make_record, token
from tests.server.monitoring.collector import Collector
from tests.server.monitoring.receiver import Receiver, receiving, until
from zkp_nb.ledger import DatasetEntry
from zkp_nb.proving import LocalProver, claims
from zkp_nb.proving.project import Project
from zkp_nb.server.deploy.grafana import DASHBOARDS
from zkp_nb.server.deploy.local import backups
from zkp_nb.server.deploy.local.cluster import LocalCluster
from zkp_nb.server.deploy.local.layout import MONITOR

MEMORY_MB = 1024


class Watched:
    """A running cluster, as its users and its operator reach it."""

    def __init__(self, cluster: LocalCluster, receiver: Receiver, collector: Collector) -> None:
        self.cluster, self.receiver, self.collector = cluster, receiver, collector
        self.token = token(cluster.secrets["jwt_secret"], exp=int(time.time()) + 7200)

    def ask(self, path: str, **query: str) -> Any:
        answer = httpx.get(
            f"{self.cluster.url_of(MONITOR, 'prometheus')}/api/v1/{path}", params=query, timeout=60
        )
        assert answer.status_code == 200, answer.text
        return answer.json()["data"]

    def values(self, query: str) -> list[float]:
        """The numbers that a query returns, with Grafana's variables filled in."""
        query = query.replace("$__rate_interval", "1m").replace("$__range", "1h")
        found = [each["value"][1] for each in self.ask("query", query=query)["result"]]
        return [float(each) for each in found if each != "NaN"]

    def alerts(self) -> set[str]:
        """What Alertmanager holds."""
        listed = httpx.get(f"{self.cluster.url_of(MONITOR, 'alertmanager')}/api/v2/alerts", timeout=60).json()
        return {each["labels"]["alertname"] for each in listed}

    def notified(self, alert: str) -> bool:
        return f"{alert} is firing" in self.receiver.slack() and alert in self.alerts()

    def tls(self) -> ssl.SSLContext:
        """With the client certificate that a node's own port demands."""
        context = self.cluster.tls()
        context.load_cert_chain(self.cluster.folder / "ledger-1/node.pem")
        return context

    def client(self) -> httpx.Client:
        url = self.cluster.url_of("ledger-1", "node")
        limits = httpx.Limits(
            max_keepalive_connections=0
        )  # the node may close an idle one just as it is reused
        return httpx.Client(
            base_url=url, limits=limits, headers=bearer(self.token), verify=self.tls(), timeout=120
        )

    def database(self) -> psycopg.Connection:
        cluster = self.cluster
        return psycopg.connect(
            host=cluster.machines[cluster.primary()], port=cluster.ports["postgres"], dbname="zkp_ledger",
            user="zkp_ledger", password=cluster.secrets["database_password"], autocommit=True,
        )  # fmt: skip


@pytest.fixture(scope="module")
def watched(own_folders: None) -> Iterator[Watched]:
    folder = Path(tempfile.mkdtemp(prefix="zkp-watched-"))  # a short path, for PostgreSQL's socket
    LocalProver().verification_key()  # creates the one trusted setup that all nodes must share
    collector = Collector(folder / "cluster")
    node_settings = collector.node_settings() | {
        "ZKP_NB_CACHE": os.environ["ZKP_NB_CACHE"],
        "ZKP_LEDGER_PERFORMANCE__MAX_MEMORY_USAGE_MB": MEMORY_MB,
        "ZKP_LEDGER_PERFORMANCE__PROOF_CACHE_SIZE_MB": 16,
        "ZKP_LEDGER_SERVER__MAX_BODY_BYTES": MEMORY_MB * 2**20,
        "ZKP_LEDGER_SERVER__REQUEST_TIMEOUT_SECONDS": 600,
    }
    with receiving() as receiver:
        timing = {"alert_time_scale": 0.1, "scrape_seconds": 3}
        cluster = LocalCluster.create(
            folder / "cluster", receiver.variables() | timing | {"node_settings": node_settings}
        )
        try:
            if lacking := cluster.missing_programs(monitoring=True):
                pytest.skip(f"there is no {lacking[0]} on this machine")
            cluster = backups.configure(cluster, True, None, print)
            cluster.start(monitoring=True)
            yield Watched(cluster, receiver, collector)
        finally:
            cluster.stop()
            shutil.rmtree(folder, ignore_errors=True)


@pytest.fixture
def project(watched: Watched, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Project]:
    """Proves on the cluster, through nginx."""
    monkeypatch.setenv("SSL_CERT_FILE", str(watched.cluster.authority))
    url = watched.cluster.url
    with closing(
        Project.connect(url, watched.token, prover="remote", folder=tmp_path, tell=print)
    ) as connected:
        yield connected


def prove(project: Project, rows: int) -> None:
    first = secrets.randbelow(10**6)  # a new table, or the logged proof would be reused
    table = pd.DataFrame({"age": range(first, first + rows)})
    assert project.prove(table, [claims.sum("age")], name=f"people{first}").verify().ok


def submit(client: httpx.Client) -> httpx.Response:
    return client.post(
        "/api/v1/entries", json=body_of(DatasetEntry(record=make_record(f"d{secrets.token_hex(4)}")))
    )


def test_every_dashboard_query_returns_data(watched: Watched, project: Project) -> None:
    panels = [panel for file in DASHBOARDS.glob("*.json") for panel in json.loads(file.read_text())["panels"]]
    queries = {target["expr"] for panel in panels for target in panel.get("targets", ())}
    rules = [rule for group in watched.ask("rules")["groups"] for rule in group["rules"]]
    # A query with a fallback to 0, or an alert, would hide a misspelt name: ask for each name too.
    name = r"\b(?:zkp|node|patroni|etcd|http|memory|proof)[_:]\w+"
    names = {
        each for query in [*queries, *(rule["query"] for rule in rules)] for each in re.findall(name, query)
    }
    names.remove("zkp_backup_damaged_time_seconds")  # exists only after damage
    counted = [f'sum(http_requests_total{{status="{status}"}})' for status in (401, 403)]
    silent = [*queries, *names, *counted]
    assert len(queries) > 50
    until(lambda: any(watched.values("zkp_backup_drill_time_seconds")), "no recovery drill passed")

    with watched.client() as client:
        client.post("/api/v1/keys", json={"label": "first", "roles": ["reader"]}).raise_for_status()

        def all_answer() -> bool:
            prove(project, 50)
            client.get("/api/v1/entries/0").raise_for_status()
            client.get("/api/v1/log", headers=bearer("wrong"))
            client.get("/api/v1/keys", headers=bearer(token(watched.cluster.secrets["jwt_secret"], roles={})))
            silent[:] = [each for each in silent if not watched.values(each)]
            return not silent

        until(all_answer, silent)
    # A series that begins with its only event has no increase.
    (keys,) = (query for query in queries if "/api/v1/keys" in query)
    until(lambda: watched.values(keys) == [1], "the first API key is not counted", 60)
    print(f"{len(queries)} queries and {len(names)} metrics returned data")
    until(lambda: set(watched.values("up")) == {1}, "a target is down")
    until(lambda: sum(watched.values("zkp_cluster_leader")) == 1, "not one leader")
    assert "err" not in {
        rule["health"] for group in watched.ask("rules")["groups"] for rule in group["rules"]
    }


def test_a_remote_proof_arrives_in_the_collector_as_one_trace(watched: Watched, project: Project) -> None:
    collector = watched.collector
    table = pd.DataFrame({"salary": range(50), "town": "Ulm an der Donau"})
    expected = {
        "cell > POST /api/v1/jobs > job commit > upload read",
        "cell > POST /api/v1/jobs > job prove > upload read",
        "cell > POST /api/v1/batches > log append > log write",
        "cell > POST /api/v1/batches > log append > etcd",
    }

    def path(spans, span_id):
        if span_id not in spans:
            return "cell" if int(span_id, 16) == cell.get_span_context().span_id else "not yet here"
        span = spans[span_id]
        task = span["attributes"]["zkp.job.task"] if span["name"] == "job" else ""
        return f"{path(spans, span['parentSpanId'])} > {span['name']} {task}".strip()

    def has_arrived():
        spans = collector.spans()
        expected.difference_update(path(spans, span_id) for span_id in spans)
        return not expected

    with collector.run():
        with TracerProvider().get_tracer("a notebook").start_as_current_span("cell") as cell:
            assert project.prove(table, [claims.sum("salary")], name="payroll").verify().ok
        until(has_arrived, expected, 60)
    spans = collector.spans().values()
    assert {int(span["traceId"], 16) for span in spans} == {cell.get_span_context().trace_id}
    assert {span["attributes"]["service.instance.id"] for span in spans} <= set(watched.cluster.machines)
    for private in (watched.token, "payroll", "salary", "Donau"):
        assert private not in collector.output.read_text()


def test_a_changed_row_raises_log_inconsistent_and_high_error_rate(watched: Watched) -> None:
    change = "UPDATE leaves SET leaf = set_byte(leaf, 20, get_byte(leaf, 20) # 1) WHERE idx = 0"
    expected = {"LogInconsistent", "HighErrorRate"}
    with watched.client() as client, watched.database() as database:
        assert submit(client).status_code == 201
        until(lambda: not expected & watched.alerts(), "alerts without a fault")
        assert database.execute(change).rowcount >= 1
        try:
            until(
                lambda: submit(client).status_code == 500 and all(map(watched.notified, expected)), expected
            )
            until(lambda: expected <= watched.receiver.pagerduty().keys(), "nobody was paged")
        finally:
            database.execute(change)
        until(lambda: submit(client).status_code == 201, "the repaired log takes no entries")
    until(lambda: "LogInconsistent is resolved" in watched.receiver.slack(), "not resolved")


def test_a_huge_request_raises_high_memory_usage(watched: Watched) -> None:
    """A node holds a request's body in memory, and this cluster's limit for one is far too generous."""
    cluster, host = watched.cluster, watched.cluster.machines["ledger-2"]
    (process, *_) = cluster.services["ledger-2"]["zkp-ledger"].processes()
    firing = f'ALERTS{{alertname="HighMemoryUsage",alertstate="firing",instance="{host}:{cluster.ports["metrics"]}"}}'
    head = (
        f"POST /api/v1/entries HTTP/1.1\r\nHost: node\r\nAuthorization: Bearer {watched.token}\r\n"
        f"Content-Type: application/json\r\nContent-Length: {MEMORY_MB * 2**20}\r\n\r\n"
    )
    assert process.memory_info().rss < 0.85 * MEMORY_MB * 2**20
    with (
        socket.create_connection((host, cluster.ports["node"]), timeout=120) as plain,
        watched.tls().wrap_socket(plain, server_hostname=host) as connection,
    ):
        connection.sendall(head.encode())
        while process.memory_info().rss < 0.9 * MEMORY_MB * 2**20:
            connection.sendall(b" " * 2**20)
        until(lambda: watched.values(firing) and watched.notified("HighMemoryUsage"), "HighMemoryUsage")
    assert "HighMemoryUsage" not in watched.receiver.pagerduty()  # it is a ticket


def test_a_starved_node_raises_slow_proof_generation(watched: Watched, project: Project) -> None:
    """The node that makes a proof gets no processor time for six seconds."""
    running = "SELECT worker FROM jobs WHERE state = 'running' AND task = 'prove'"

    def starved_proof() -> bool:
        proof = client.submit(prove, project, 5000)
        while not proof.done():
            if (row := database.execute(running).fetchone()) is not None:
                (process, *_) = watched.cluster.services[row[0].partition("/")[0]]["zkp-ledger"].processes()
                process.suspend()
                try:
                    time.sleep(6)
                finally:
                    process.resume()
                break
            time.sleep(0.02)
        proof.result()
        return watched.notified("SlowProofGeneration")

    with watched.database() as database, ThreadPoolExecutor(1) as client:
        until(starved_proof, "SlowProofGeneration", 600)


def test_the_loss_of_the_leading_node_is_counted(watched: Watched) -> None:
    with watched.client() as client:
        leader = client.get("/api/cluster/status").json()["leader"]
    others = f'sum(zkp_cluster_leader_changes_total{{instance!~"{watched.cluster.machines[leader]}:.*"}})'
    before = sum(watched.values(others))
    watched.cluster.services[leader]["zkp-ledger"].stop()
    until(lambda: sum(watched.values(others)) > before, "no change was counted")
