"""The Compose stack, run from its images. The tests build on each other; `.ci/jobs/containers` runs them."""

import json
import os
import re
import shutil
import socket
import ssl
import subprocess
from pathlib import Path

import httpx
import pytest

from tests.server.containers.compose_helpers import (
    NODES,
    POSTGRES,
    ROOT,
    SECRETS,
    Client,
    database_states,
    servers,
)
from tests.server.containers.scripts_helpers import AWKWARD
from tests.server.containers.stack import Stack, run, until

TUNING = {
    "shared_buffers": "160MB",
    "effective_cache_size": "1GB",
    "work_mem": "8MB",
    "maintenance_work_mem": "96MB",
    "max_connections": 320,
}


@pytest.fixture(scope="module")
def checkout(tmp_path_factory):
    folder = tmp_path_factory.mktemp("checkout")
    for name in ("deploy.sh", "docker-compose.yml", "docker-compose.production.yml"):
        shutil.copy(ROOT / name, folder)
    for name in ("config", "scripts"):
        shutil.copytree(ROOT / name, folder / name)
    return folder


@pytest.fixture(scope="module")
def environment(checkout):
    return {
        "PATH": os.environ["PATH"],
        "HOME": str(checkout),
        "DOCKER_HOST": f"unix://{checkout}/no.sock",
        **SECRETS,
    }


@pytest.fixture(scope="module")
def stack(tmp_path_factory, checkout, environment):
    stack = Stack(Path(os.environ["ZKP_NB_IMAGES"]), tmp_path_factory.mktemp("stack"))
    try:
        files = [checkout / "docker-compose.production.yml"]
        stack.resolve(files, environment)
        stack.resolve(files, environment | {"ZKP_PUBLIC_NAME": stack.addresses["nginx"]})
        stack.execute("backup-folder")
        assert stack.execute(POSTGRES[0], "zkp-container", "needs-restore") == "no\n"
        stack.execute("setup")
        stack.start("etcd-1", "etcd-2", "etcd-3", "valkey", "nginx", *POSTGRES)
        stack.start(*NODES)
        yield stack
    finally:
        stack.close()


@pytest.fixture(scope="module")
def client(stack, tmp_path_factory):
    return Client(stack, tmp_path_factory.mktemp("client"))


def upstreams(stack):
    text = (stack.folder / "tmp/nginx/etc/nginx.conf").read_text()
    return sorted(
        (int(port), int(weight)) for port, weight in re.findall(r"server \S+:(\d+) weight=(\d+)", text)
    )


def ask(stack, service, path, **query):
    """The document that Prometheus or Alertmanager answers over TLS."""
    (port,) = stack.services[service]["ports"]
    tls = ssl.create_default_context(cafile=stack.volume("secrets-prometheus") / "authority.pem")
    url = f"https://{stack.addresses[service]}:{port['target']}{path}"
    with httpx.Client(verify=tls, trust_env=False, timeout=60) as client:
        return client.get(url, params=query, extensions={"sni_hostname": service}).json()


def metric(stack, query):
    return ask(stack, "prometheus", "/api/v1/query", query=query)["data"]["result"]


def test_deploy_sh_stops_only_at_the_engine(checkout, environment, tmp_path):
    if not shutil.which("docker"):
        (tmp_path / "docker").symlink_to(shutil.which("false"))
    environment = environment | {"PATH": f"{environment['PATH']}:{tmp_path}"}
    done = subprocess.run([checkout / "deploy.sh"], env=environment, capture_output=True, text=True)
    assert (done.returncode, done.stderr.partition(".")[0]) == (1, "Error: The Docker engine does not answer")


def test_compose_reads_a_saved_setting_as_it_was_given(checkout, environment, tmp_path):
    copy = shutil.copytree(checkout, tmp_path / "copy", ignore=shutil.ignore_patterns("backups", ".env"))
    functions = (copy / "deploy.sh").read_text().partition("\ncommand=")[0]
    given = environment | {"S3_SECRET_KEY": AWKWARD}
    run("bash", "-c", f"{functions}\nremember S3_SECRET_KEY", copy / "deploy.sh", env=given)
    resolved = run(
        "docker-compose",
        "-f",
        copy / "docker-compose.production.yml",
        "config",
        "--format=json",
        env=environment,
    )
    services = json.loads(resolved.replace("$$", "$"))["services"]
    assert services[POSTGRES[0]]["environment"]["S3_SECRET_KEY"] == AWKWARD


def test_compose_finds_the_stack_without_a_file_name_or_exported_secrets(checkout, environment, tmp_path):
    for name in ("docker-compose.yml", "docker-compose.production.yml"):
        shutil.copy(checkout / name, tmp_path)
    (tmp_path / ".env").write_text("".join(f"{name}=stored\n" for name in SECRETS))
    options = {
        "cwd": tmp_path,
        "env": {name: environment[name] for name in environment.keys() - SECRETS.keys()},
    }
    named = run("docker-compose", "-f", "docker-compose.production.yml", "config", **options)
    assert run("docker-compose", "config", **options) == named


@pytest.mark.parametrize(
    ("text", "variables", "message"),
    [
        ((ROOT / "config/production.toml").read_text(), {}, "The settings are valid"),
        ("[security]\nrate_limit_requests_per_minute = 3", {}, "The settings are valid"),
        ("[security]\nrate_limit_request_per_minute = 9", {}, "Did you mean rate_limit_requests_per_minute"),
        ("[postgresql]\nwork_mem = '1kB'", {}, "outside the valid range"),
        ("[postgresql]\nshared_buffers = '4TB'", {}, "shared_buffers is too large"),
        ("", {"SLACK_WEBHOOK_URL": "no-address"}, "Alertmanager refuses"),
    ],
    ids=["shipped", "low-rate", "misspelt", "range", "memory", "webhook"],
)
def test_the_image_checks_settings_with_its_own_programs(
    stack, environment, tmp_path, text, variables, message
):
    (tmp_path / "config").mkdir()
    (tmp_path / "config/production.toml").write_text(text)
    services = stack.services
    stack.resolve(
        [shutil.copy(ROOT / "docker-compose.production.yml", tmp_path)],
        environment | variables | {"COMPOSE_PROFILES": "preflight"},
    )
    command = stack.command("preflight")
    stack.services = services
    done = subprocess.run(command, capture_output=True, text=True)
    assert message in done.stdout + done.stderr
    assert (done.returncode == 0) == (message == "The settings are valid")


def test_nodes_have_the_runtime_of_the_verifier_page(stack):
    stack.execute(
        NODES[0],
        "python",
        "-c",
        "from zkp_nb.views.page import runtime; assert runtime.read_bundle().bytecode",
    )


def test_proofs_are_logged_through_nginx(stack, client):
    until(lambda: upstreams(stack) == [(8080, 3), (8081, 2), (8082, 2)], "nginx does not find the nodes")
    client.prove("first")
    client.prove("second", "remote")
    assert sorted(node["id"] for node in client.get("/api/cluster/status")["nodes"]) == list(NODES)
    old = ssl.create_default_context(cafile=client.authority)
    old.maximum_version = ssl.TLSVersion.TLSv1_2
    with (
        socket.create_connection(client.address) as connection,
        pytest.raises(ssl.SSLError, match="PROTOCOL_VERSION"),
    ):
        old.wrap_socket(connection, server_hostname=client.address[0])


@pytest.mark.parametrize("scheme", ["http", "https"])
def test_the_status_port_serves_only_what_needs_no_token(stack, client, scheme):
    (port,) = (port for port in stack.services["nginx"]["ports"] if port["published"] == "8080")
    assert port["host_ip"] == "127.0.0.1"
    url, headers = (
        f"{scheme}://{stack.addresses['nginx']}:{port['target']}",
        {"Authorization": f"Bearer {client.token}"},
    )
    tls = ssl.create_default_context(cafile=client.authority)
    with httpx.Client(base_url=url, headers=headers, verify=tls, trust_env=False, timeout=60) as plain:
        assert plain.get("/health").status_code == 200
        assert NODES[0] not in plain.get("/api/cluster/status").raise_for_status().text
        assert plain.get("/api/v1/entries").status_code == 404


def test_setup_again_changes_nothing(stack):
    def files():
        return {path: path.read_bytes() for path in stack.volume("").glob("secrets-*/*")}

    before = files()
    stack.execute("setup")
    assert files() == before != {}
    assert len(list(stack.volume("grafana-provisioning").rglob("*.json"))) == 5


def test_one_more_service_is_one_more_node(stack, client, checkout, environment):
    name = "zkp-ledger-secondary-3"
    # The function of deploy.sh itself, without the step that needs an engine.
    functions = (checkout / "deploy.sh").read_text().partition("\ncommand=")[0]
    script = f"{functions}\nfind_compose; start() {{ :; }}; add_secondary"
    run("bash", "-c", script, checkout / "deploy.sh", env=environment)
    stack.resolve(sorted(checkout.glob("docker-compose.*.yml")), environment)
    stack.start(name)
    until(lambda: (8083, 2) in upstreams(stack), "nginx does not find the new node")
    until(lambda: len(client.get("/api/cluster/status")["nodes"]) == 4, "the node is no member")
    stack.execute(NODES[0], "zkp-container", "forget", name)
    until(lambda: len(upstreams(stack)) == 3, "nginx keeps the removed node")
    assert stack.stop(name) == [0]


def test_everything_is_monitored_and_backed_up(stack, client):
    stack.start("prometheus", "alertmanager")
    wanted = {"ledger": "3", "patroni": "3", "etcd": "3", "backup": "3", "nginx": "1"}

    def up():
        return {each["metric"]["job"]: each["value"][1] for each in metric(stack, "sum by (job) (up)")}

    until(lambda: up() == wanted, "Prometheus does not reach everything")
    found = ask(stack, "prometheus", "/api/v1/alertmanagers")
    assert found["data"]["activeAlertmanagers"] == [{"url": "https://alertmanager:9093/api/v2/alerts"}]
    assert len(metric(stack, 'zkp_disk_free_bytes{volume=~"data|backups"}')) == 6
    assert metric(stack, 'zkp_certificate_expiry_time_seconds{use="public"} > time()')
    until(
        lambda: client.get("/api/v1/log") and len(metric(stack, "zkp_quota_storage_away == 0")) == 3,
        "a node does not reach Valkey",
    )
    until(lambda: metric(stack, "zkp_backup_time_seconds > 0"), "no backup is made")
    stack.stop("prometheus", "alertmanager")


def test_a_large_job_is_proven_on_a_dask_worker(stack, client, checkout, environment):
    def workers(number):
        """The function of deploy.sh itself, without the steps that need an engine."""
        functions = (checkout / "deploy.sh").read_text().partition("\ncommand=")[0]
        stubs = "".join(
            f"{name}() {{ :; }}; "
            for name in ("compose", "docker", "healthy_node", "start", "update_services")
        )
        script = f"{functions}\n{stubs}workers {number}"
        run("bash", "-c", script, checkout / "deploy.sh", env=environment)
        stack.resolve([checkout / "docker-compose.production.yml"], environment)

    assert "dask-worker" not in stack.services
    workers(3)
    assert stack.services["dask-worker"]["deploy"]["replicas"] == 3
    stack.stop(*NODES)
    stack.start("dask-scheduler", "dask-worker", *NODES)
    client.prove("large", "remote", copies=7000)
    assert list(stack.volume("dask-cache").rglob("vk"))
    stack.execute("dask-worker", "python", "-c", "import deltalake, pyiceberg.io.pyarrow, s3fs")
    # One after the other: a Dask worker may hang if its scheduler closes while it handles SIGTERM.
    assert stack.stop("dask-worker") + stack.stop("dask-scheduler") == [0, 0]
    workers(0)
    assert "dask-worker" not in stack.services
    assert stack.services[NODES[0]]["environment"]["ZKP_LEDGER_DASK_SCHEDULER"] == ""


def test_a_replaced_database_server_has_the_operators_tuning(stack, checkout):
    with (checkout / "config/production.toml").open("a") as settings:
        settings.write("[postgresql]\n" + "".join(f"{name} = {value!r}\n" for name, value in TUNING.items()))
    password = (stack.volume("secrets-postgres") / "postgres_password").read_text()
    psql = ("env", f"PGPASSWORD={password}", "psql", "-At", "--host=localhost", "--username=postgres")
    for server in POSTGRES:  # as an update does
        stack.stop(server)
        stack.start(server)
        shown = stack.execute(server, *psql, *(f"--command=SHOW {name}" for name in TUNING))
        assert shown.split() == [*map(str, TUNING.values())]
    until(lambda: len(servers(stack, "streaming")) == 2, "a standby does not follow")
    until(lambda: servers(stack, "streaming", "Sync"), "no standby is synchronous")


def test_the_database_fails_over(stack, client):
    (leader,) = servers(stack, "running", "Leader")
    size = client.size()
    stack.kill(leader)
    client.prove("third")
    assert client.size() > size
    stack.start(leader)


def forget_signed_checkpoints(stack):
    """Leaves etcd without high-water marks, as on a new server."""
    etcdctl = ("etcdctl", *stack.services["etcd-1"]["healthcheck"]["test"][4:])
    for key in stack.execute("etcd-1", *etcdctl, "get", "", "--prefix", "--keys-only").split():
        if "checkpoint" in key:
            stack.execute("etcd-1", *etcdctl, "del", key)


def log_states(stack):
    """What deploy.sh is told, and what anybody is."""
    summary = httpx.get(
        f"http://{stack.addresses['nginx']}:8080/api/cluster/status", trust_env=False, timeout=60
    )
    return stack.execute(NODES[0], "zkp-container", "log-state").strip(), summary.json()["status"]


def test_a_restore_with_another_password_keeps_the_log(stack, client, checkout, environment):
    """The steps of `./deploy.sh restore` from a folder of the host."""
    size = client.size()
    until(lambda: len(servers(stack, "streaming")) == 2, "the former primary does not follow")
    mount = [f"{checkout / 'backups'}:/opt/zkp-ledger/restore:ro"]
    source = "--restore-from=/opt/zkp-ledger/restore"
    check = ("zkp-container", "check-backup", source)
    refused = subprocess.run(
        stack.command(POSTGRES[0], *check, "--backup=absent", volumes=mount), capture_output=True, text=True
    )
    assert (refused.returncode, "There is no backup absent" in refused.stderr) == (1, True), refused.stderr
    stack.execute(POSTGRES[0], *check, volumes=mount)
    assert stack.stop(*NODES) == [0, 0, 0]
    assert stack.stop(*POSTGRES) == [0, 0, 0]
    assert stack.execute(POSTGRES[0], "zkp-container", "needs-restore") == "no\n"
    stack.resolve([checkout / "docker-compose.production.yml"], environment | {"DB_PASSWORD": "another"})
    stack.execute(POSTGRES[0], "zkp-container", "restore", source, volumes=mount)
    for name in POSTGRES[1:]:
        stack.execute(name, "zkp-container", "set-aside")
    stack.start(POSTGRES[0])
    leads = stack.command(POSTGRES[0], "patronictl", "-c", "/tmp/etc/patroni.yml", "dsn")
    until(
        lambda: subprocess.run(leads, capture_output=True).returncode == 0,
        "the restored server does not lead",
    )
    forget_signed_checkpoints(stack)
    stack.start(*POSTGRES[1:], NODES[0])
    assert client.size() == size
    assert log_states(stack) == ("fenced", "fenced")
    receipt = (client.folder / "adults.zkp").read_text()
    stack.execute(NODES[0], "bash", "-c", "cat | zkp-container zkp backups resume /dev/stdin", input=receipt)
    assert log_states(stack) == ("open", "ok")
    client.prove("fourth")


def lose_etcd_and_disks(stack, *lost):
    etcd = ("etcd-1", "etcd-2", "etcd-3")
    stack.kill(*etcd, *POSTGRES)
    for name in (*etcd, *lost):
        shutil.rmtree(stack.volume(name))
    stack.start(*etcd)


def start_empty_servers(stack, *names):
    logs = [stack.folder / f"{name}.log" for name in names]
    lengths = [len(log.read_text()) for log in logs]
    stack.launch(*names)
    for log, length in zip(logs, lengths, strict=True):
        until(
            lambda log=log, length=length: "has no database, and waits" in log.read_text()[length:], log.name
        )
    assert [path for name in names for path in stack.volume(name).rglob("PG_VERSION")] == []


def test_empty_containers_never_begin_a_second_log(stack, client):
    until(lambda: len(servers(stack, "streaming")) == 2, "the standbys do not follow")
    lose_etcd_and_disks(stack, POSTGRES[0])
    assert database_states(stack) == ["empty", "stopped", "stopped"]
    start_empty_servers(stack, POSTGRES[0])
    stack.start(*POSTGRES)
    client.prove("fifth")
    assert sorted(database_states(stack)) == ["primary", "standby", "standby"]

    lose_etcd_and_disks(stack, *POSTGRES[:2])
    start_empty_servers(stack, *POSTGRES[:2])
    stack.start(*POSTGRES)
    assert database_states(stack) == ["copy", "copy", "standby"]
    stack.execute(POSTGRES[2], "pg_ctl", "promote", "-D", "/opt/zkp-ledger/data/patroni/data")
    until(lambda: stack.execute(NODES[0], "zkp-container", "log-state") == "fenced\n", "there is no fence")

    lose_etcd_and_disks(stack, *POSTGRES)
    start_empty_servers(stack, *POSTGRES)
    assert database_states(stack) == ["empty"] * 3


def test_nothing_is_written_to_the_images_and_no_secret_to_the_logs(stack):
    assert stack.written_to_images() == []
    logs = "".join(path.read_text() for path in stack.folder.glob("*.log"))
    generated = [path.read_text() for path in stack.volume("secrets-authority").glob("*_password")]
    assert [
        each for each in (SECRETS["DB_PASSWORD"], SECRETS["JWT_SECRET"], *generated) if each in logs
    ] == []
