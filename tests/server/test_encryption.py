"""A node reaches Valkey and a trace collector over verified TLS, with the settings that a deployment gives it."""

from __future__ import annotations

import asyncio
import shutil
import subprocess
import threading
from contextlib import ExitStack
from pathlib import Path

import pytest
import trustme
import yaml

from tests.server import services
from zkp_nb.server.deploy.configuration import Configuration
from zkp_nb.server.deploy.containers import compose, kubernetes, layout, nodes, provisioning
from zkp_nb.server.deploy.containers.__main__ import run
from zkp_nb.server.deploy.containers.context import Container
from zkp_nb.server.deploy.credentials import make
from zkp_nb.server.deploy.topology import Member, Topology
from zkp_nb.server.metrics_server import MetricsServer, tls_context
from zkp_nb.server.problems import Problem
from zkp_nb.server.quota import Quota
from zkp_nb.server.tracing import Tracing


async def take(storage: str, who: str) -> str:
    """How a new node counts a caller who may send one request."""
    quota = Quota(1, storage)
    try:
        await quota.take(who, lambda: asyncio.sleep(0))
    except Problem:
        return "refused"
    finally:
        await quota.close()
    return "alone" if quota.away else "shared"


@pytest.fixture
def long_timeouts(monkeypatch):
    """A node counts requests locally after a slow handshake too, which would look like a refused certificate."""
    monkeypatch.setattr("zkp_nb.server.quota._PATIENCE", {"socket_connect_timeout": 30, "socket_timeout": 30})
    monkeypatch.setattr("zkp_nb.server.quota._ALTOGETHER", 30)


@pytest.mark.anyio
@pytest.mark.usefixtures("long_timeouts")
@pytest.mark.parametrize("kinds", [("valkey",), ("valkey", "sentinel")])
async def test_valkey_and_the_node_verify_each_other(kinds: tuple[str, ...], tmp_path: Path) -> None:
    ports = {kind: services.free_port() for kind in kinds}
    secrets = make({"ledger": {"hosts": {"a": {"address": "127.0.0.1"}}, "vars": {"public_name": "a"}}}, {})
    place = {"etc": str(tmp_path), "state": str(tmp_path)}
    ours = Configuration(Topology((Member("a", "127.0.0.1", ports),)), "a", secrets | place)
    for name, template in (("authority", "authority"), ("valkey", "machine"), ("node", "machine")):
        (tmp_path / f"{name}.pem").write_text(ours.render(f"{template}.pem"))
    trustme.CA().cert_pem.write_to_path(tmp_path / "other.pem")
    storage = ours.render("node.env").partition("RATE_LIMIT_STORAGE=")[2].split()[0]
    with ExitStack() as stack:
        for kind, port in ports.items():
            name = "valkey-server" if kind == "valkey" else "valkey-sentinel"
            (tmp_path / name).mkdir()
            (tmp_path / f"{kind}.conf").write_text(ours.render(f"{kind}.conf"))
            log = tmp_path / f"{kind}.log"
            command = [services.program(name), tmp_path / f"{kind}.conf"]
            process = stack.enter_context(
                subprocess.Popen(command, stdout=stack.enter_context(log.open("w")))
            )
            stack.callback(process.kill)
            services.wait_for(lambda port=port: services.listens(port), process, log)
        assert [await take(storage, "alice") for _ in range(2)] == ["shared", "refused"]
        for wrong in (
            storage.replace("authority.pem", "other.pem"),
            storage.replace("127.0.0.1", "localhost"),  # not in the certificate
            storage.partition("&ssl_certfile")[0],
            storage.replace("rediss", "redis").partition("?")[0],
        ):
            assert await take(wrong, "alice") == "alone"


def test_a_container_sends_traces_with_its_certificate(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    provisioning.provide(provisioning.Volumes(tmp_path), "compose")
    given = compose.document()["services"][layout.SECONDARY.members[0]]["environment"]
    container = Container(
        {name: value for name, value in given.items() if value} | {layout.DASK_SETTING: ""}, tmp_path
    )
    shutil.copytree(tmp_path / "node", container.path(layout.CERTS))
    variables = nodes.environment(container)
    assert variables["ZKP_LEDGER_MONITORING__PLAIN_METRICS"] == "local"

    # Jaeger itself does not run here. This server has the files that its configuration names.
    jaeger = yaml.safe_load((tmp_path / "jaeger/jaeger.yml").read_text())
    files = jaeger["receivers"]["otlp"]["protocols"]["http"]["tls"]
    names = ("cert_file", "key_file", "client_ca_file")
    tls = tls_context(*(tmp_path / "jaeger" / Path(files[name]).relative_to(layout.CERTS) for name in names))
    received = []

    def collect(environ, start):
        received.append((environ["PATH_INFO"], environ["wsgi.input"].read(int(environ["CONTENT_LENGTH"]))))
        start("200 OK", [])
        return []

    with MetricsServer("127.0.0.1", 0, tls, plain_anywhere=False) as server:
        server.set_app(collect)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        for name, value in variables.items():
            if name.startswith("OTEL_"):
                monkeypatch.setenv(
                    name, value.replace(f"jaeger:{layout.OTLP}", f"localhost:{server.server_port}")
                )
        for name in ("REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE"):  # they would win, and no container has them
            monkeypatch.delenv(name, raising=False)
        tracing = Tracing("the-node")
        with tracing.request({}):
            pass
        tracing.close()
        server.shutdown()
    assert variables["OTEL_EXPORTER_OTLP_ENDPOINT"].startswith("https://")
    assert [(path, b"the-node" in body) for path, body in received] == [("/v1/traces", True)]


def test_an_existing_deployment_gains_the_certificates_for_monitoring(tmp_path: Path) -> None:
    store = provisioning.Volumes(tmp_path)
    provisioning.provide(store, "compose")
    for group in ("alertmanager", "jaeger"):
        shutil.rmtree(tmp_path / group)
    assert provisioning.provide(store, "compose") == ["alertmanager", "jaeger"]
    assert store.read("jaeger")["authority.pem"] == store.read("node")["authority.pem"]


def test_grafana_on_kubernetes_verifies_its_data_sources(tmp_path: Path) -> None:
    store = provisioning.Volumes(tmp_path)
    provisioning.provide(store, "kubernetes")
    _, workload = kubernetes.files()["30-grafana.yaml"]
    (writer,) = workload["spec"]["template"]["spec"]["initContainers"]
    references = {entry["name"]: entry["valueFrom"]["secretKeyRef"] for entry in writer["env"]}
    variables = {
        name: store.read(reference["name"].removeprefix("zkp-ledger-"))[reference["key"]]
        for name, reference in references.items()
    }
    container = Container(variables, tmp_path)
    assert run(container, writer["args"]) == 0
    written = container.path(layout.PROVISIONING / "provisioning/datasources/prometheus.yml").read_text()
    assert [
        (source["url"].rpartition(":")[0], source["secureJsonData"]["tlsCACert"])
        for source in yaml.safe_load(written)["datasources"]
    ] == [(f"https://{name}", store.read(name)["authority.pem"]) for name in ("prometheus", "jaeger")]
