"""What a node tells operators: metrics, its status, its metrics port and its log lines."""

from __future__ import annotations

import json
import logging
import sys
from collections.abc import Callable
from pathlib import Path

import httpx
import psutil
import pytest
import trustme
from fastapi import FastAPI

from tests.server import services
from tests.server.conftest import RunningNode, Tls, bearer, body_of, client_of, make_proof, make_record
from tests.server.ledger_api_helpers import fill
from tests.server.metrics_helpers import sample
from tests.server.work import commit_request, loans
from zkp_nb.server import Settings, create_app
from zkp_nb.server.logs import JsonLines
from zkp_nb.server.metrics_port import serve_metrics
from zkp_nb.util.memory import container_memory


@pytest.mark.anyio
async def test_status_without_a_token_is_reduced(app: FastAPI) -> None:
    async with client_of(app) as client:
        assert "checkpoint" in (await client.get("/api/cluster/status")).json()
        del client.headers["authorization"]
        assert (await client.get("/api/cluster/status")).json() == {"status": "ok", "nodes_running": 1}
        assert (await client.get("/api/cluster/status", headers=bearer("wrong"))).status_code == 401
        app.state.node.draining = True
        answer = await client.get("/api/cluster/status")
        assert answer.json() == {"status": "unavailable", "nodes_running": 0}


@pytest.mark.anyio
async def test_requests_are_counted_under_both_names(app: FastAPI) -> None:
    async with client_of(app) as client:
        app.state.node.draining = True
        await client.get("/health/ready")
        for name in ("http_requests_total", "zkp_http_requests_total"):
            assert sample(app, name, method="GET", route="/health/ready", status="503") == 1


@pytest.mark.anyio
async def test_a_state_that_no_job_has_any_more_returns_to_zero(gated_app: FastAPI) -> None:
    node = gated_app.state.node
    async with client_of(gated_app) as client:
        node.watch.stop()  # its own look could finish after ours, with older counts
        made = await client.post("/api/v1/jobs", json=commit_request(loans())[0])
        await node.work(node.watch.look)
        assert sample(gated_app, "zkp_jobs", state="waiting") == 1
        await client.post(f"{made.headers['location']}/cancel")
        await node.work(node.watch.look)
        assert sample(gated_app, "zkp_jobs", state="waiting") == 0
        assert sample(gated_app, "zkp_jobs", state="cancelled") == 1


@pytest.mark.anyio
async def test_verifications_and_transactions_are_counted(app: FastAPI) -> None:
    async with client_of(app) as client:
        await fill(client)
        forged = make_proof(make_record("adults"), make_record("loans"), proof="QkFE")
        assert (await client.post("/api/v1/entries", json=body_of(forged))).status_code == 422
        for result in ("accepted", "rejected"):
            assert sample(app, "zkp_proof_verifications_total", result=result) == 1
        assert sample(app, "zkp_database_transaction_seconds_count", tables="ledger", mode="write") >= 3


def test_memory_is_compared_with_the_tightest_limit(settings: Callable[..., Settings]) -> None:
    app = create_app(settings(performance={"max_memory_usage_mb": 321, "proof_cache_size_mb": 0}))
    try:
        resident = psutil.Process().memory_info().rss
        assert sample(app, "zkp_memory_limit_bytes", scope="node") == 321 * 2**20
        assert sample(app, "zkp_memory_used_bytes", scope="node") == pytest.approx(resident, rel=0.2)
        assert sample(app, "memory_usage_percent") >= 80 * resident / (321 * 2**20)
        for name in ("zkp_disk_free_bytes", "zkp_node_cpu_seconds_total", "zkp_machine_cpu_seconds_total"):
            assert sample(app, name) > 0
    finally:
        app.state.node.close()


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        (
            {"memory.max": "100", "memory.current": "90", "memory.stat": "anon 50\ninactive_file 30"},
            (60, 100),
        ),
        ({"memory.max": "max", "memory.current": "90", "memory.stat": "inactive_file 30"}, None),
        (
            {
                "memory/memory.limit_in_bytes": "100",
                "memory/memory.usage_in_bytes": "90",
                "memory/memory.stat": "total_inactive_file 10",
            },
            (80, 100),
        ),
        ({}, None),
    ],
)
def test_a_container_is_measured_without_its_file_cache(
    tmp_path: Path, files: dict[str, str], expected: tuple[int, int] | None
) -> None:
    (tmp_path / "memory").mkdir()
    for name, text in files.items():
        (tmp_path / name).write_text(f"{text}\n")
    assert container_memory(tmp_path) == expected


def test_a_failure_is_a_compact_line_with_its_time() -> None:
    try:
        raise ValueError("a cell value")
    except ValueError:
        record = logging.LogRecord("any", logging.CRITICAL, "", 0, "it failed", (), sys.exc_info())
    text = JsonLines().format(record)
    assert '"level":"error","msg":"it failed","event":"it failed"' in text
    assert "a cell value" not in text
    assert json.loads(text)["time"].startswith("20")


@pytest.mark.slow("server")
def test_a_primary_is_probed_and_scraped_without_token_or_certificate(
    tmp_path: Path, tls: Tls, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "certs").mkdir()
    for suffix in ("crt", "key"):
        (tmp_path / f"certs/server.{suffix}").write_bytes(
            tls.authority.with_name(f"node.{suffix}").read_bytes()
        )
    trustme.CA().cert_pem.write_to_path(tmp_path / "clients.crt")
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("ZKP_LEDGER_NODE_ROLE", "primary")
    node = RunningNode(tmp_path, '[security]\nenable_tls = true\nclient_authority = "clients.crt"\n', "https")
    port = services.free_port()
    node._environment["ZKP_LEDGER_PROMETHEUS_PORT"] = str(port)
    node.start()
    try:
        node.wait()
        with httpx.Client(base_url=f"http://127.0.0.1:{port}", timeout=30) as client:
            assert client.get("/health").json() == {"status": "ok"}
            services.wait_for(lambda: client.get("/health/ready").is_success, node.process, node.log)
            assert "\nmemory_usage_percent " in client.get("/metrics").text
    finally:
        node.stop()
    lines = [json.loads(line) for line in node.log.read_text().splitlines()]
    assert ("info", "node starting") in {(line["level"], line["msg"]) for line in lines}


def test_monitoring_can_be_disabled(settings: Callable[..., Settings]) -> None:
    port = services.free_port()
    node = create_app(settings(monitoring={"enabled": False, "prometheus_port": port})).state.node
    try:
        serve_metrics(node, lambda: True)
        assert not services.listens(port)
    finally:
        node.close()
