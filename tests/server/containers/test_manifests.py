"""The manifests agree with their source and with the node's settings. Nothing here needs an engine."""

import base64
import http.server
import json
import os
import re
import shutil
import ssl
import subprocess
import sys
from collections import Counter
from pathlib import Path

import httpx
import pytest
import trustme
import yaml
from cryptography import x509

from tests.server.containers.manifests_helpers import COMPOSE, ROOT, SECRETS, container_of, settings_of
from tests.server.services import etcd, program
from zkp_nb.errors import ZkpError
from zkp_nb.server.deploy.containers import (
    compose,
    kubernetes,
    layout,
    manifests,
    nodes,
    provisioning,
    recovery,
    services,
)
from zkp_nb.server.deploy.containers.context import Container
from zkp_nb.server.deploy.containers.database_url import Login, parse_database_url
from zkp_nb.server.settings import Settings

KUBERNETES = {
    (each["kind"], each["metadata"]["name"]): each for file in kubernetes.files().values() for each in file
}

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="the containers run on Linux")


def test_the_files_are_what_the_generator_writes():
    paths = [ROOT / "docker-compose.production.yml", *filter(Path.is_file, (ROOT / "k8s").rglob("*"))]
    found = {path.relative_to(ROOT).as_posix(): path.read_text("utf-8") for path in paths}
    assert found == manifests.generated(), "run: python -m zkp_nb.server.deploy.containers.manifests"


def test_every_container_is_confined():
    for name, service in COMPOSE.items():
        assert (service["read_only"], service["cap_drop"]) == (True, ["ALL"])
        assert (service["user"].startswith("0") or "cap_add" in service) == (name == "backup-folder")
    assert COMPOSE["backup-folder"]["network_mode"] == "none"
    ports = [port for service in COMPOSE.values() for port in service.get("ports", ())]
    assert [port for port in ports if not port.startswith("127.0.0.1:")] == ["${ZKP_HTTPS_PORT:-443}:8443"]
    for (kind, _), manifest in KUBERNETES.items():
        if kind in ("Deployment", "StatefulSet"):
            (container,) = manifest["spec"]["template"]["spec"]["containers"]
            assert container["securityContext"]["readOnlyRootFilesystem"]
            assert {"startupProbe", "readinessProbe", "livenessProbe"} <= container.keys()


def test_only_nginx_takes_connections_from_anywhere():
    policies = {name: each["spec"] for (kind, name), each in KUBERNETES.items() if kind == "NetworkPolicy"}
    assert policies["default-deny"] == {"podSelector": {}, "policyTypes": ["Ingress", "Egress"]}
    assert [
        name for name, spec in policies.items() for rule in spec.get("ingress", ()) if "from" not in rule
    ] == ["nginx"]


def test_only_nodes_and_workers_reach_the_dask_scheduler():
    allowed = {"zkp-ledger-primary", "zkp-ledger-secondary", "dask-worker"}
    rules = KUBERNETES["NetworkPolicy", "dask-scheduler"]["spec"]["ingress"]
    assert {
        name for rule in rules for name in rule["from"][0]["podSelector"]["matchLabels"].values()
    } == allowed
    assert COMPOSE["dask-scheduler"]["networks"] == COMPOSE["dask-worker"]["networks"] == ["dask"]
    assert compose.document()["networks"]["dask"] == {"internal": True}
    for name, service in COMPOSE.items():
        expected = name.startswith(("zkp-ledger-", "dask-"))
        assert ("dask" in service.get("networks", ())) == expected
        assert any(each.startswith("secrets-dask") for each in service.get("volumes", ())) == (
            expected or name == "setup"
        )


def test_an_existing_deployment_gains_only_the_dask_certificate(tmp_path):
    store = provisioning.Volumes(tmp_path)
    provisioning.provide(store, "compose")
    shutil.rmtree(tmp_path / "dask")
    assert provisioning.provide(store, "compose") == ["dask"]
    assert store.read("dask")["authority.pem"] != store.read("node")["authority.pem"]
    assert [name for name, each in COMPOSE.items() if each.get("profiles") == ["dask"]] == [
        "dask-scheduler",
        "dask-worker",
    ]


@pytest.mark.parametrize("name", [name for name in COMPOSE if name.startswith("zkp-ledger-")])
def test_a_node_on_compose_accepts_its_settings(name, tmp_path, monkeypatch):
    given = SECRETS | {layout.DASK_SETTING: ""}
    variables = {key: given.get(key, value) for key, value in COMPOSE[name]["environment"].items() if value}
    settings = settings_of(container_of(tmp_path, "compose", "node", variables), monkeypatch)
    assert (settings.cluster.node_id, settings.database.engine) == (name, "postgresql")
    assert settings.server.address == ("0.0.0.0", {"y": 8080, "1": 8081, "2": 8082}[name[-1]])
    assert settings.database.hosts[:2] == ("postgres-primary:5432", "postgres-standby:5433")
    assert settings.security.client_authority.is_file()
    assert not settings.crypto.dask_scheduler
    assert f"'{settings.monitoring.prometheus_port}'" in COMPOSE[name]["healthcheck"]["test"][-1]


@pytest.mark.parametrize("name", ["zkp-ledger-primary", "zkp-ledger-secondary"])
def test_a_node_on_kubernetes_accepts_its_settings(name, tmp_path, monkeypatch):
    (spec,) = KUBERNETES["Deployment", name]["spec"]["template"]["spec"]["containers"]
    filled = SECRETS | {
        "DATABASE_URL": "postgresql://user:p%40ss@postgres:5432/db",
        "ZKP_LEDGER_NODE_ID": "pod",
        **KUBERNETES["ConfigMap", "zkp-ledger-dask"]["data"],
    }
    variables = {each["name"]: each.get("value") or filled.get(each["name"], "") for each in spec["env"]}
    settings = settings_of(container_of(tmp_path, "kubernetes", "node", variables), monkeypatch)
    assert settings.secrets.db_password.get_secret_value() == "p@ss"
    assert (settings.database.user, settings.database.name) == ("user", "db")
    ports = {each["name"]: each["containerPort"] for each in spec["ports"]}
    assert ports == {"api": settings.server.address[1], "metrics": settings.monitoring.prometheus_port}
    assert spec["readinessProbe"]["httpGet"] == {"path": "/health/ready", "port": ports["metrics"]}
    assert spec["resources"] == {
        "requests": {"memory": "2Gi", "cpu": "1000m"},
        "limits": {"memory": "4Gi", "cpu": "2000m"},
    }
    allowed = {
        port["port"] for rule in KUBERNETES["NetworkPolicy", name]["spec"]["egress"] for port in rule["ports"]
    }
    called = (
        *settings.database.hosts,
        *settings.cluster.etcd_endpoints,
        settings.security.rate_limit_storage.partition("?")[0],
        settings.crypto.dask_scheduler,
    )
    for host, port in (re.search(r"([\w.-]+):(\d+)$", each).groups() for each in called):
        assert int(port) in allowed
        assert (
            KUBERNETES["Service", host.partition(".")[2] or host]["spec"].get("clusterIP") == "None"
            or "." not in host
        )


def test_the_metrics_port_follows_its_variable(tmp_path, monkeypatch):
    service, asked = COMPOSE["zkp-ledger-primary"], []

    class Ready(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            asked.append(self.path)
            self.send_response(200)
            self.end_headers()

    with http.server.HTTPServer(("127.0.0.1", 0), Ready) as server:
        port, server.timeout = server.server_port, 30
        given = SECRETS | {layout.DASK_SETTING: "", layout.METRICS_SETTING: str(port)}
        variables = {name: given.get(name, value) or "" for name, value in service["environment"].items()}
        with subprocess.Popen([sys.executable, *service["healthcheck"]["test"][2:]], env=variables) as check:
            server.handle_request()
    assert (check.returncode, asked) == (0, ["/health/ready"])
    container = container_of(tmp_path, "compose", "node", variables)
    assert settings_of(container, monkeypatch).monitoring.prometheus_port == port
    nodes.announce(container, "192.0.2.1")
    assert f"192.0.2.1:{port}" in nodes.announcement(container, "zkp-ledger-primary").read_text()


@pytest.mark.slow("server", one_in=3)
@pytest.mark.parametrize(
    "files",
    [
        ("", "memory.max", "memory.current", "max"),
        ("memory", "memory.limit_in_bytes", "memory.usage_in_bytes", 2**63 - 4096),
    ],
    ids=["v2", "v1"],
)
@pytest.mark.parametrize(
    ("gigabytes", "has_settings", "expected"),
    [(1, True, 768), (4, True, 3840), (16, True, 8192), (16, False, 16128), (None, False, 8192)],
)
def test_memory_follows_the_containers_limit(files, gigabytes, has_settings, expected, tmp_path, monkeypatch):
    controller, limit, usage, unlimited = files
    container = container_of(tmp_path, "compose", "node", {"JWT_SECRET": "j" * 32})
    if not has_settings:
        container.path(layout.CONFIG).unlink()
    group = container.path("/sys/fs/cgroup") / controller
    group.mkdir(parents=True)
    for name, value in {
        limit: gigabytes * 2**30 if gigabytes else unlimited,
        usage: 0,
        "memory.stat": "",
    }.items():
        (group / name).write_text(str(value))
    for name, value in nodes.environment(container).items():
        monkeypatch.setenv(name, value)
    settings = Settings.load(container.settings_file if has_settings else None)
    assert settings.performance.max_memory_usage_mb == expected


def test_the_image_alone_is_a_single_node(tmp_path, monkeypatch):
    container = container_of(tmp_path, "compose", "node", {"JWT_SECRET": "j" * 32})
    settings = settings_of(container, monkeypatch)
    assert (settings.database.engine, settings.server.data_folder) == ("sqlite", container.path(layout.DATA))


@pytest.mark.parametrize(
    ("url", "cause"),
    [
        ("postgresql://zkp_ledger:s3cret@elsewhere/zkp_ledger", "a host other"),
        ("postgresql://zkp_ledger:s3cret@postgres.example.org/zkp_ledger", "a host other"),
        ("postgresql://zkp_ledger:s3cret@postgres.billing.svc/zkp_ledger", "a host other"),
        ("postgresql://zkp_ledger:s3cret@postgres,elsewhere/zkp_ledger", "a host other"),
        ("postgresql://zkp_ledger:s3cret@postgres:6432/zkp_ledger", "a port other"),
        ("postgresql://postgres:s3cret@postgres/zkp_ledger", "a reserved user"),
        ("postgresql://zkp_ledger:s3cret@postgres/a%22b", "only letters"),
        ("postgresql://zkp_ledger:s3cret@postgres/zkp_ledger?host=elsewhere", "parameters"),
        ("postgresql://zkp_ledger@postgres/zkp_ledger", "no password"),
        ("postgresql://zkp_ledger:s3cret/x@postgres/zkp_ledger", "not a valid URL"),
        ("s3cret", "does not begin"),
        ("postgres://[", "not a valid URL"),
    ],
)
def test_another_database_is_refused(url, cause):
    with pytest.raises(ZkpError, match=f"database-url .*{cause}") as caught:
        Container({"DATABASE_URL": url}).database_password()
    assert "s3cret" not in str(caught.value)


@pytest.mark.parametrize(
    "place",
    [
        "postgres",
        "postgres-primary:5432/zkp_ledger",
        "postgres.zkp-ledger.svc.cluster.local/zkp_ledger?sslmode=require\n",
    ],
)
def test_the_own_database_is_accepted_under_each_of_its_names(place):
    assert parse_database_url(f"postgres://zkp_ledger:p%40ss@{place}") == Login("p@ss")


def test_the_setup_job_refuses_another_database(tmp_path):
    store = provisioning.Volumes(tmp_path)
    store.write("secrets", {"database-url": "postgresql://zkp_ledger:s3cret@postgres.example.org/zkp_ledger"})
    with pytest.raises(ZkpError, match="a host other"):
        provisioning.provide(store, "kubernetes")


def test_a_short_secret_is_refused_before_any_pod_can_start(tmp_path):
    store = provisioning.Volumes(tmp_path)
    store.write(
        "secrets", {"database-url": "postgresql://user:pass@postgres:5432/db", "jwt-secret": "s3cret"}
    )
    with pytest.raises(provisioning.SecretRefused, match="6 characters") as caught:
        provisioning.provide(store, "kubernetes")
    assert "s3cret" not in str(caught.value)
    assert [path.name for path in tmp_path.iterdir()] == ["secrets"]
    (tmp_path / "secrets/jwt-secret").unlink()
    assert provisioning.provide(store, "kubernetes")
    assert provisioning.provide(store, "kubernetes") == []
    store.write("secrets", {"database-url": "postgresql://user:pass@postgres/renamed"})
    with pytest.raises(provisioning.SecretRefused, match="user:PASSWORD@postgres/db"):
        provisioning.provide(store, "kubernetes")


def test_the_shipped_settings_apply_until_the_operator_gives_others(tmp_path):
    container = Container({}, tmp_path)
    config = provisioning.Volumes(container.path(layout.HOME))
    config.write("config", yaml.safe_load((ROOT / "k8s/05-settings.yaml").read_text())["data"])
    assert container.settings("server")["drain_delay_seconds"] == 5
    config.write("config", {"production.toml": "server.drain_delay_seconds = 7"})
    assert container.settings("server")["drain_delay_seconds"] == 7


@pytest.mark.slow("workflows")
@pytest.mark.parametrize("folder", ["k8s", "deploy/small"])
def test_the_manual_states_each_size(folder):
    def amount(text):
        number, unit = re.fullmatch(r"(\d+)(\D+)", text).groups()
        return int(number) / {"m": 1000, "Mi": 1024, "Gi": 1}[unit]

    built = subprocess.check_output([program("kubectl"), "kustomize", ROOT / folder])
    total = Counter()
    for manifest in yaml.safe_load_all(built):
        if manifest["kind"] == "ConfigMap":
            assert manifest["data"]["production.toml"] == (ROOT / "config/production.toml").read_text()
        elif manifest["kind"] in ("Deployment", "StatefulSet"):
            spec = manifest["spec"]
            claims = [claim["spec"] for claim in spec.get("volumeClaimTemplates", ())]
            for user in (*spec["template"]["spec"]["containers"], *claims):
                for name, text in user["resources"]["requests"].items():
                    total[name] += amount(text) * spec["replicas"]
    row = "| {cpu:.2f} | {memory:.2f} GiB | {storage:.0f} GiB |".format_map(total)
    assert row in (ROOT / "docs/deployment.md").read_text()


def test_no_restore_begins_while_the_database_has_a_primary_or_etcd_is_down(tmp_path, monkeypatch):
    monkeypatch.setattr(recovery, "_ETCD_WAIT_SECONDS", 0)
    variables = {"ZKP_PLATFORM": "kubernetes", "ZKP_MEMBER": "postgres-0", "DB_PASSWORD": "unused"}
    container, certificates = (
        container_of(tmp_path, "kubernetes", "postgres", variables),
        tmp_path / "secrets/etcd",
    )
    tls = ssl.create_default_context(cafile=certificates / "authority.pem")
    tls.load_cert_chain(certificates / "server.crt", certificates / "server.key")
    with etcd(certificates) as endpoint, httpx.Client(verify=tls, trust_env=False, timeout=60) as client:
        url = endpoint.replace("127.0.0.1", "localhost")
        variables["ZKP_LEDGER_CLUSTER__ETCD_ENDPOINTS"] = json.dumps([url])
        key = base64.b64encode(b"/service/zkp-ledger/leader").decode()
        client.post(f"{url}/v3/kv/put", json={"key": key, "value": key}).raise_for_status()
        with pytest.raises(ZkpError, match="still has a primary"):
            recovery.restore(container, [f"--restore-from={tmp_path}"])
    with pytest.raises(ZkpError, match="etcd does not answer"):
        recovery.restore(container, [f"--restore-from={tmp_path}"])
    assert not container.path(layout.DATA).exists()


def test_nginx_has_the_announced_nodes(tmp_path):
    container = container_of(tmp_path, "compose", "nginx", {"ZKP_PLATFORM": "compose"})
    for number, name in enumerate(name for name in COMPOSE if name.startswith("zkp-ledger-")):
        nodes.announce(Container(COMPOSE[name]["environment"], tmp_path), f"192.0.2.{number}")
    services.nginx(container)
    text = (container.etc / "nginx.conf").read_text()
    assert sorted(re.findall(r":(\d+) weight=(\d)", text)) == [("8080", "3"), ("8081", "2"), ("8082", "2")]
    assert "worker_processes 2;" in text
    assert f"listen {COMPOSE['nginx']['ports'][0].rpartition(':')[2]} ssl" in text


@pytest.mark.parametrize("platform", ["compose", "kubernetes"])
def test_the_members_of_etcd_have_their_names_in_their_certificate(platform, tmp_path):
    container = container_of(tmp_path, platform, "etcd", {"ZKP_PLATFORM": platform, "ZKP_MEMBER": "etcd-1"})
    services.etcd(container)
    members = yaml.safe_load((container.etc / "etcd.yml").read_text())["initial-cluster"]
    hosts = set(re.findall(r"//([\w.-]+):", members))
    assert len(hosts) == 3
    assert hosts <= names_in(container.secret("server.crt"))


def names_in(text):
    extensions = x509.load_pem_x509_certificate(text.encode()).extensions
    return set(
        extensions.get_extension_for_class(x509.SubjectAlternativeName).value.get_values_for_type(
            x509.DNSName
        )
    )


def test_secrets_are_made_once_and_certificates_follow_the_name(tmp_path, monkeypatch):
    store = provisioning.Volumes(tmp_path)
    assert set(provisioning.provide(store, "compose")) == set(layout.GROUPS)
    key = store.read("node")["log_signing_key"]
    assert [group for group in layout.GROUPS if key in store.read(group).values()] == ["authority", "node"]
    assert provisioning.provide(store, "compose") == []
    assert provisioning.provide(store, "compose", "ledger.example.org") == ["tls"]
    assert "ledger.example.org" in names_in(store.read("tls")["tls.crt"])
    with pytest.raises(ZkpError, match="no host name"):
        provisioning.provide(store, "compose", "https://ledger.example.org")
    monkeypatch.setattr(provisioning, "RENEW_WITHIN", provisioning.RENEW_WITHIN * 100)
    assert set(provisioning.provide(store, "compose")) == set(layout.GROUPS) - {"authority", layout.PERMIT}
    assert store.read("node")["log_signing_key"] == key
    shutil.rmtree(tmp_path / "authority")
    with pytest.raises(ZkpError, match="signs the log"):
        provisioning.provide(store, "compose")


def test_a_key_gets_one_permit_and_an_imported_key_none(tmp_path, monkeypatch):
    old, new = (provisioning.Volumes(tmp_path / name) for name in ("old", "new"))
    provisioning.provide(old, "compose")
    authority, permit = old.read("postgres")["authority.pem"], tmp_path / "disk/permit"
    with monkeypatch.context() as patch:
        patch.setattr(old, "delete", lambda _: sys.exit("killed"))
        with pytest.raises(SystemExit):
            provisioning.take_permit(old, authority, permit)
    assert not permit.exists()
    provisioning.take_permit(old, authority, permit)
    permit.unlink()  # as the new database does
    provisioning.provide(old, "compose")
    provisioning.take_permit(old, authority, permit)
    assert not permit.exists()

    provisioning.provide(new, "compose")
    for group in ("authority", "node"):  # The setup was interrupted after it had written the permit.
        new.delete(group)
    provisioning.import_authority(new, old.read("authority"))
    provisioning.provide(new, "compose")
    provisioning.take_permit(new, authority, permit)
    assert not permit.exists()


def test_exported_secrets_move_to_a_new_server_only(tmp_path):
    old, new, used = (provisioning.Volumes(tmp_path / name) for name in ("old", "new", "used"))
    for store in (old, used):
        provisioning.provide(store, "compose")
    exported = json.loads(json.dumps(old.read("authority")))
    provisioning.import_authority(new, exported)
    provisioning.provide(new, "compose")
    assert new.read("node")["log_signing_key"] == old.read("node")["log_signing_key"]
    with pytest.raises(ZkpError, match="already has other secrets"):
        provisioning.import_authority(used, exported)
    with pytest.raises(ZkpError, match="not the output"):
        provisioning.import_authority(new, {"authority": ""})


def test_the_operators_certificate_is_checked_and_kept(tmp_path):
    store, (own, other) = (
        provisioning.Volumes(tmp_path),
        (trustme.CA().issue_cert(name) for name in ("a.test", "b.test")),
    )
    chain = own.cert_chain_pems[0].bytes().decode()
    with pytest.raises(ZkpError, match="does not belong"):
        provisioning.import_certificate(store, chain + other.private_key_pem.bytes().decode())
    provisioning.import_certificate(store, chain + own.private_key_pem.bytes().decode())
    provisioning.provide(store, "compose", "c.test")
    assert store.read("tls")["tls.crt"] == chain


@pytest.mark.parametrize(
    ("command", "variables", "messages"),
    [
        ("up", {}, [*(f"{name} is not set" for name in SECRETS), "Docker is not", "Docker Compose is not"]),
        ("up", SECRETS | {"JWT_SECRET": "short"}, ["at least 32"]),
        ("up", SECRETS | {"S3_BUCKET": "b"}, ["S3_ENDPOINT is not set", "S3_SECRET_KEY is not set"]),
        ("kubernetes", {}, ["kubectl is not installed"]),
        ("kubernetes", {"ZKP_DASK_WORKERS": "many"}, ["ZKP_DASK_WORKERS is not"]),
        ("kubernetes", {"ZKP_DASK_WORKERS": "5-2"}, ["ZKP_DASK_WORKERS is not"]),
        ("upp", {}, ["Usage"]),
    ],
)
def test_deploy_sh_names_everything_that_is_missing(command, variables, messages, tmp_path):
    for name in ("bash", "cat", "dirname"):
        (tmp_path / name).symlink_to(shutil.which(name))
    environment = variables | {"PATH": os.fspath(tmp_path)}
    done = subprocess.run([ROOT / "deploy.sh", command], env=environment, capture_output=True, text=True)
    assert done.returncode != 0
    assert [each for each in messages if each not in done.stderr] == []
