"""The running cluster's configuration, and `zkp cluster`."""

from __future__ import annotations

import json
import subprocess
from contextlib import closing
from pathlib import Path

import httpx
import pandas as pd
import pytest

from tests.server import services
from tests.server.deploy.cluster import until
from zkp_nb.cli import run
from zkp_nb.proving import claims
from zkp_nb.proving.project import Project
from zkp_nb.server.deploy.local.cluster import LocalCluster
from zkp_nb.server.deploy.local.layout import MONITOR
from zkp_nb.server.deploy.local.parts import kill_part


def test_the_commands_kill_and_restart_a_part(
    cluster: LocalCluster, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setenv("ZKP_NB_CLUSTER", str(cluster.folder))

    def status() -> tuple[int, dict[str, str]]:
        capsys.readouterr()
        code = run(["cluster", "status", "--json"])
        return code, {each["name"]: each["state"] for each in json.loads(capsys.readouterr().out)["parts"]}

    assert run(["cluster", "kill", "sentinel-2"]) == 0
    code, states = status()
    assert (code, states["sentinel-2"], states["sentinel-1"]) == (1, "stopped", "ready")
    assert run(["cluster", "kill", "sentinel-2"]) == 1
    assert "sentinel-2 is not running" in capsys.readouterr().err
    assert run(["cluster", "kill", "redis"]) == 1
    assert "valkey-1" in capsys.readouterr().err
    assert run(["cluster", "up", "--no-monitoring"]) == 0
    until(lambda: status()[0] == 0, "a part is not ready")

    for line in (cluster.folder / "client.env").read_text().splitlines():
        monkeypatch.setenv(*line.removeprefix("export ").split("=", 1))
    people = pd.DataFrame({"age": range(60)})
    with closing(Project.open(tmp_path / "project")) as project:
        assert project.ledger.url == cluster.url
        receipt = project.prove(people[people.age >= 18], [claims.filter("age >= 18")], parents=[people])
    assert receipt.status == "proven"
    assert receipt.verify(verifier="both").ok


def test_nginx_writes_neither_bodies_nor_addresses(cluster: LocalCluster) -> None:
    # nginx unlinks a temporary file at once, which still changes its folder.
    spool = cluster.folder / "ledger-1/state/nginx/client_body"
    before, megabyte = spool.stat().st_mtime_ns, bytes(2**20)
    with httpx.Client(base_url=cluster.url, verify=cluster.tls(), timeout=120) as client:
        for content in (megabyte * 8, iter([megabyte] * 8)):  # with a length, and chunked
            client.patch("/api/v1/jobs/none/uploads/0", content=content)
        with pytest.raises(httpx.HTTPError):  # at its usual level, nginx logs this with the address
            client.patch("/api/v1/jobs/none/uploads/0", content=megabyte * 9).raise_for_status()
    assert spool.stat().st_mtime_ns == before
    assert "client" not in cluster.services["ledger-1"]["nginx"].log.read_text()


def test_etcdctl_finds_every_member(cluster: LocalCluster) -> None:
    command = 'set -a; . "$1"; exec "$2" endpoint status --cluster'
    settings = cluster.folder / "ledger-1" / "etcdctl.env"
    ended = subprocess.run(
        ["sh", "-c", command, "sh", settings, services.program("etcdctl")], capture_output=True, text=True
    )
    assert ended.returncode == 0, ended.stderr
    assert len(ended.stdout.splitlines()) == len(cluster.machines)


def test_every_part_of_every_machine_is_watched(cluster: LocalCluster) -> None:
    if lacking := cluster.missing_programs(monitoring=True):
        pytest.skip(f"there is no {lacking[0]} on this machine")
    cluster.start(monitoring=True)

    def answering() -> dict[str, int]:
        answer = cluster.ask(MONITOR, "prometheus", "/api/v1/query?query=sum by (job) (up)")
        found = answer.json()["data"]["result"] if answer else []
        return {each["metric"]["job"]: int(each["value"][1]) for each in found}

    jobs = dict.fromkeys(("ledger", "patroni", "etcd", "nginx"), 3) | {"machine": 4}
    until(lambda: answering().items() >= jobs.items(), "not every part is watched")
    kill_part(cluster, MONITOR)  # the other tests need the processors
    for each in cluster.every("prometheus-node-exporter"):
        each.stop()
