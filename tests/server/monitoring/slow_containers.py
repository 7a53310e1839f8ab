"""The containers' commands as processes, each with only the mounts and variables that the Compose file gives it.

They use their real names and ports, so `.ci/jobs/monitoring` runs this file in a network and a mount namespace.
The tests build on each other. Waiting times are a fiftieth of the real ones, and thresholds are unchanged.
"""

import datetime
import os
import shutil
import signal
import ssl
import subprocess
import sys
import tempfile
import threading
from contextlib import suppress
from pathlib import Path

import httpx
import pytest
import trustme

from tests.server.containers.stack import run
from tests.server.monitoring.receiver import until
from tests.server.services import program
from zkp_nb.server.deploy.containers import compose, database, layout, nodes, provisioning, services
from zkp_nb.server.deploy.containers.context import Container
from zkp_nb.server.deploy.local import programs
from zkp_nb.server.metrics_server import MetricsServer, tls_context

COMPOSE = compose.document()["services"]
HERE, ELSEWHERE = "10.213.9.1", "10.213.9.2"
DATABASE = layout.POSTGRES.members[0]

ENTRY_POINT = """
import os, pathlib, sys
from zkp_nb.server.deploy.configuration import defaults
from zkp_nb.server.deploy.containers.__main__ import Container, run
defaults().update(alert_time_scale=0.02, scrape_seconds=1)
sys.exit(run(Container(dict(os.environ), pathlib.Path(sys.argv[1])), sys.argv[2:]))
"""


class Stack:
    def __init__(self, folder):
        self.folder, self.processes = folder, {}
        self.secrets = provisioning.Volumes(folder / "secrets")
        provisioning.provide(self.secrets, "compose")
        self.authority = folder / "secrets/node/authority.pem"

    def container(self, name):
        service, root = COMPOSE[name], self.folder / name
        variables = {
            key: value for key, value in service["environment"].items() if value and "$" not in value
        }
        container = Container(variables, root)
        for mount in () if root.exists() else service["volumes"]:
            source, _, target = mount.partition(f":{layout.HOME}/")
            if target and not target.startswith("config"):
                target = target.partition(":")[0]
                shared = source.replace("secrets-", "secrets/") if source.startswith("secrets-") else target
                volume = self.folder / (f"{name}-data" if shared == "data" else shared)
                volume.mkdir(exist_ok=True)
                container.path(layout.HOME / target).parent.mkdir(parents=True, exist_ok=True)
                container.path(layout.HOME / target).symlink_to(volume)
        return container

    def environment(self, name):
        path = f"{Path(sys.executable).parent}:{programs.search_path()}"
        return {
            "PATH": path,
            "PYTHONPATH": str(Path(__file__).parents[3]),
            **self.container(name).environment,
        }

    def spawn(self, name, command):
        with (self.folder / f"{name}.log").open("a") as log:
            self.processes[name] = subprocess.Popen(
                [*programs.unprivileged(), *command],
                env=self.environment(name),
                stdout=log,
                stderr=log,
                start_new_session=True,
            )

    def start(self, name):
        root = self.container(name).root
        self.spawn(name, [sys.executable, "-c", ENTRY_POINT, root, *COMPOSE[name]["command"]])
        _, *check = COMPOSE[name]["healthcheck"]["test"]
        check = [word.replace(str(layout.HOME), f"{root}{layout.HOME}") for word in check]

        def is_healthy():
            assert self.processes[name].poll() is None, (self.folder / f"{name}.log").read_text()[-2000:]
            return subprocess.run(check, env=self.environment(name), capture_output=True).returncode == 0

        until(is_healthy, name, 120)

    def kill(self, name):
        process = self.processes.pop(name)
        with suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()

    def get(self, url, source=None, **query):
        tls = ssl.create_default_context(cafile=self.authority)
        with httpx.Client(transport=httpx.HTTPTransport(tls, local_address=source), timeout=30) as client:
            return client.get(url, params=query)

    def values(self, query):
        answer = self.get(f"https://prometheus:{layout.PROMETHEUS.port}/api/v1/query", query=query)
        return [float(found["value"][1]) for found in answer.json()["data"]["result"]]

    def alerts(self):
        """The summaries of what Alertmanager holds, by alert."""
        listed = self.get(f"https://alertmanager:{layout.ALERTMANAGER.port}/api/v2/alerts").json()
        return {alert["labels"]["alertname"]: alert["annotations"]["summary"] for alert in listed}

    def request(self):
        return self.get(f"https://localhost:{layout.HTTPS}/health").status_code


@pytest.fixture(scope="module")
def stack():
    assert os.environ.get("ZKP_NB_PRIVATE_NETWORK"), "run .ci/jobs/monitoring"
    stack = Stack(Path(tempfile.mkdtemp(prefix="zkp-")))  # a short path, for nginx's socket
    run("ip", "link", "set", "lo", "up")
    for address in (HERE, ELSEWHERE):
        run("ip", "address", "add", f"{address}/32", "dev", "lo")
    hosts = stack.folder / "hosts"
    hosts.write_text("127.0.0.1 localhost\n" + "".join(f"{HERE} {name}\n" for name in COMPOSE))
    run("mount", "--bind", hosts, "/etc/hosts")
    try:
        for name in ("valkey", "nginx", "alertmanager", "prometheus"):
            stack.start(name)
        yield stack
    finally:
        for name in list(stack.processes):
            stack.kill(name)
        shutil.rmtree(stack.folder, ignore_errors=True)


def test_other_hosts_get_metrics_only_with_a_certificate(stack):
    until(lambda: stack.values("zkp_nginx_up") == [1], "nginx is not scraped", 60)
    address = f"nginx:{layout.NGINX.ports['metrics']}"
    assert stack.get(f"http://{address}/metrics", ELSEWHERE).status_code == 403
    assert "zkp_nginx_up 1" in stack.get(f"http://{address}/metrics", HERE).text
    assert "zkp_" not in stack.get(f"http://{address}/health", ELSEWHERE).text
    with pytest.raises(httpx.TransportError):
        stack.get(f"https://{address}/metrics", ELSEWHERE)


def test_nginx_without_a_node_raises_nginx_errors(stack):
    assert "NginxErrors" not in stack.alerts()
    until(lambda: stack.request() == 502 and "NginxErrors" in stack.alerts(), "NginxErrors", 90)


def test_a_nodes_own_5xx_is_not_counted_again(stack):
    def fail(environ, start):
        start(
            "200 OK" if environ["PATH_INFO"] == "/metrics" else "503 Busy", [("Content-Type", "text/plain")]
        )
        return [b"answered 1\n"]

    node = stack.container(layout.SECONDARY.members[0])
    tls = tls_context(
        *(node.path(layout.CERTS / name) for name in ("server.crt", "server.key", "authority.pem"))
    )
    servers = [
        MetricsServer(HERE, port, tls, plain_anywhere=False) for port in layout.SECONDARY.ports.values()
    ]
    for server in servers:
        server.set_app(fail)
        threading.Thread(target=server.serve_forever, daemon=True).start()
    try:
        nodes.announce(node, HERE)
        until(lambda: stack.request() == 503 and stack.values('answered{job="ledger"}'), "no node", 60)
        text = stack.get(f"http://127.0.0.1:{layout.NGINX.ports['metrics']}/metrics").text
        assert 'status="502"' in text
        assert 'status="503"' not in text
    finally:
        for server in servers:
            server.shutdown()
            server.server_close()


def test_a_replaced_certificate_is_watched(stack):
    expiring = {"CertificateExpires", "PublicCertificateExpires"}
    assert not expiring & stack.alerts().keys()
    end = datetime.datetime.now(datetime.UTC).replace(microsecond=0) + datetime.timedelta(days=1)
    short = trustme.CA().issue_cert("localhost", not_after=end)
    provisioning.import_certificate(stack.secrets, short.private_key_and_cert_chain_pem.bytes().decode())
    until(lambda: expiring <= stack.alerts().keys(), expiring, 60)
    assert stack.values('zkp_certificate_expiry_time_seconds{use="public"}') == [end.timestamp()]


def test_a_full_volume_of_the_database_raises_disk_full(stack):
    """Only the container's exporter runs. The volumes are small file systems."""
    container = stack.container(DATABASE)
    volumes = [container.path(folder).resolve() for folder in (layout.DATA, layout.BACKUPS)]
    for volume in volumes:
        run("mount", "-t", "tmpfs", "-o", "size=1m", "tmpfs", volume)
    try:
        *_, backups, exporter = database.start(
            Container(container.environment | {"DB_PASSWORD": "p"}, container.root)
        ).commands
        Path(backups[backups.index("--metrics-file") + 1]).write_text(
            'zkp_backup_failed{repository="s3"} 0\n'
        )
        stack.spawn(DATABASE, exporter)
        until(
            lambda: stack.values("zkp_backup_failed") and stack.values("zkp_disk_free_bytes"),
            "no metrics",
            60,
        )
        assert "DiskFull" not in stack.alerts()
        (volumes[1] / "large").write_bytes(bytes(950_000))
        until(lambda: "The disk backups of postgres-" in stack.alerts().get("DiskFull", ""), "DiskFull", 60)
        assert stack.values('zkp_disk_free_bytes{volume="data"} > 900000')
    finally:
        for volume in volumes:
            run("umount", "--lazy", volume)


def test_a_dead_nginx_raises_nginx_down(stack):
    assert "NginxDown" not in stack.alerts()
    stack.kill("nginx")
    until(lambda: "NginxDown" in stack.alerts(), "NginxDown", 60)
    assert "rror" not in (stack.folder / "valkey.log").read_text()  # its health check is no failed handshake


def test_prometheus_accepts_its_configuration_for_kubernetes(stack):
    container = Container({"ZKP_PLATFORM": "kubernetes"}, stack.container("prometheus").root)
    services.prometheus(container)
    run(program("promtool"), "check", "config", container.etc / "prometheus.yml")
    assert layout.ALL_NGINX in (container.etc / "prometheus.yml").read_text()
