"""The Dask cluster's command lines, settings and certificates, run as plain processes on loopback."""

import json
import os
import socket
import ssl
import subprocess
import sys
from contextlib import closing
from pathlib import Path

import httpx
import pytest

import zkp_nb as zkp
from tests.server.conftest import serving, token
from tests.server.containers.manifests_helpers import COMPOSE, SECRETS, container_of, settings_of
from tests.server.containers.stack import until
from tests.server.services import free_port
from tests.server.sockets import abandoned_sockets  # noqa: F401
from tests.server.work import loans, task_of, verified
from zkp_nb.errors import WorkersError
from zkp_nb.proving import LocalProver
from zkp_nb.proving.remote import RemoteProver
from zkp_nb.server import Settings, create_app
from zkp_nb.server.deploy.containers import layout
from zkp_nb.server.deploy.containers.__main__ import STARTS
from zkp_nb.server.jobs import dask_prover
from zkp_nb.srs import MAX_DEPTH

pytestmark = [
    pytest.mark.skipif(sys.platform != "linux", reason="the containers run on Linux"),
    pytest.mark.filterwarnings("ignore:unclosed <(ssl.SSLSocket|socket.socket):ResourceWarning"),
    pytest.mark.slow("server"),
]

LARGE = loans(140_000)
"""Enough lanes for two workers."""


class Cluster:
    """Only hosts and ports differ from those in the containers."""

    def __init__(self, folder):
        self.folder, self.port, self.processes, self.health = folder, free_port(), {}, {}
        self.address = f"tls://127.0.0.1:{self.port}"
        variables = COMPOSE["zkp-ledger-primary"]["environment"] | {layout.DASK_SETTING: self.address}
        variables = {key: SECRETS.get(key, value) for key, value in variables.items() if value}
        self.node = container_of(folder / "node", "compose", "node", variables)
        with pytest.MonkeyPatch.context() as patch:
            self.crypto = settings_of(self.node, patch).crypto

    def start(self, name, service):
        container = type(self.node)(COMPOSE[service]["environment"], self.folder / name)
        if not container.root.exists():
            container.path(layout.HOME).mkdir(parents=True)
            container.path(layout.DASK_CERTS).symlink_to(self.node.path(layout.DASK_CERTS))
        self.health[name] = free_port()
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(socket, "gethostname", lambda: "127.0.0.1")
            patch.setattr(layout, "DASK", self.port if service == "dask-scheduler" else free_port())
            patch.setattr(layout, "DASK_HEALTH", self.health[name])
            patch.setattr(layout, "DASK_ADDRESS", self.address)
            start = STARTS[COMPOSE[service]["command"][0]](container)
        command = [each.replace("0.0.0.0", "127.0.0.1") for each in start.commands[0]]
        variables = {"ZKP_NB_CACHE": str(container.path(layout.DATA)), **start.environment}
        with (self.folder / f"{name}.log").open("a") as log:
            self.processes[name] = subprocess.Popen(
                [Path(sys.executable).with_name(command[0]), *command[1:]],
                env=os.environ | variables,
                stdout=log,
                stderr=log,
            )

    def start_all(self, workers):
        self.start("scheduler", "dask-scheduler")
        for name in workers:
            self.start(name, "dask-worker")

    def is_healthy(self, name):
        assert self.processes[name].poll() is None, self.log(name)
        *check, code = COMPOSE["dask-worker"]["healthcheck"]["test"][2:]
        code = code.replace(str(layout.DASK_HEALTH), str(self.health[name]))
        return subprocess.run([sys.executable, *check, code], capture_output=True).returncode == 0

    def log(self, name):
        return (self.folder / f"{name}.log").read_text()

    def kill(self, *names):
        for name in names:
            self.processes[name].kill()
            self.processes.pop(name).wait()


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    made = Cluster(tmp_path_factory.mktemp("dask"))
    try:
        made.start_all(["one", "two"])
        until(lambda: all(map(made.is_healthy, made.processes)), "a health check fails")
        until(
            lambda: all("Registered to" in made.log(name) for name in ("one", "two")), "no worker joins", 60
        )
        yield made
    finally:
        made.kill(*made.processes)


def test_a_node_proves_on_the_workers(cluster, tmp_path):
    settings = Settings(
        server={"data_folder": tmp_path}, secrets={"jwt_secret": SECRETS["JWT_SECRET"]}, crypto=cluster.crypto
    )
    with (
        serving(create_app(settings)) as url,
        closing(RemoteProver(url, token(SECRETS["JWT_SECRET"]), tell=lambda _: None)) as remote,
    ):
        assert verified(remote, task_of(remote, zkp.mean("age"), "log", LARGE))
    for name in ("one", "two"):
        root = cluster.folder / name
        written = [path for path in root.rglob("*") if path.is_file() and path.stat().st_size]
        assert {path.relative_to(root).parent.parts[:4] for path in written} == {
            ("tmp", "etc"),
            (*layout.DATA.parts[1:], "worker-setups"),
        }


def test_the_certificates_of_other_services_are_refused(cluster, monkeypatch):
    folder = cluster.folder / "node" / "secrets" / "nginx"
    others = {"dask_certificate": folder / "server.crt", "dask_private_key": folder / "server.key"}
    monkeypatch.setattr(dask_prover, "PATIENCE_S", 0.0)
    monkeypatch.setattr(dask_prover, "CONNECT_S", 1.0)
    with pytest.raises(WorkersError, match="cannot be reached"):
        dask_prover.DaskProver(cluster.crypto.model_copy(update=others)).commit(LARGE, MAX_DEPTH, bytes(32))
    anonymous = ssl.create_default_context(cafile=cluster.crypto.dask_authority)
    with (
        socket.create_connection(("127.0.0.1", cluster.port), 30) as plain,
        anonymous.wrap_socket(plain, server_hostname="dask-scheduler") as connection,
        pytest.raises(ssl.SSLError, match="CERTIFICATE_REQUIRED"),
    ):
        connection.recv(1)


@pytest.mark.parametrize(("name", "path"), [("scheduler", "/info/main/logs.html"), ("one", "/metrics")])
def test_the_health_port_offers_nothing_else(cluster, name, path):
    assert httpx.get(f"http://127.0.0.1:{cluster.health[name]}{path}", trust_env=False).status_code == 404


def test_a_failed_task_is_logged_without_its_values(cluster):
    with dask_prover.DaskProver(cluster.crypto)._connection(lambda: None) as (client, _):
        assert "a cell" in str(client.submit(int, "a cell").exception())
    lines = [json.loads(line) for name in cluster.processes for line in cluster.log(name).splitlines()]
    assert any(line["level"] == "error" and "Compute Failed" in line["msg"] for line in lines)
    assert "a cell" not in str(lines)


def test_a_proof_survives_a_killed_scheduler(cluster):
    task, lost = task_of(LocalProver(), zkp.mean("age"), "log", LARGE), []

    def kill(stage, done, total):
        if stage == "prove" and not lost:
            cluster.kill("scheduler")
            # They exit, so that the container runtime starts them again.
            lost.extend(cluster.processes.pop(name).wait(100) for name in ("one", "two"))
            cluster.start_all(["one"])

    assert verified(dask_prover.DaskProver(cluster.crypto), task, kill)
    assert len(lost) == 2
