"""The ledger on real pods. The tests build on each other; `.ci/jobs/kubernetes` runs them."""

import os
import re
import shutil
from pathlib import Path

import httpx
import pytest

import zkp_nb as zkp
from tests.server.containers.real_pods.operating import (
    PUBLIC_ADDRESS,
    Checkout,
    Client,
    database_servers,
    deployed_state,
    image_tags,
    items,
    kubectl,
    private_registry,
    restarts,
    secret,
    service_pods,
    settled_primary,
    wait_until_ready,
)
from tests.server.containers.stack import until
from tests.stories.results.conftest import DUMMY, PAYROLL, SCRIPT

ROOT = Path(__file__).parents[4]
PREVIOUS = Path(os.environ.get("ZKP_NB_PREVIOUS_CHECKOUT") or ROOT)
RESTORE = "scripts/disaster-recovery.sh --kubernetes"

NAMESPACE_AND_CERTIFICATE = f"""
kubectl create namespace zkp-ledger
openssl req -x509 -newkey rsa:2048 -nodes -keyout server.key -out server.crt -subj /CN=ledger \\
    -addext subjectAltName=IP:{PUBLIC_ADDRESS} 2>/dev/null
kubectl -n zkp-ledger create secret tls zkp-ledger-tls --cert=server.crt --key=server.key
"""

pytestmark = pytest.mark.timeout(1800)


@pytest.fixture
def checkout(tmp_path):
    return Checkout(ROOT, tmp_path / "checkout")


@pytest.fixture
def low_requests(checkout):
    """The standard size needs more than two cores."""
    checkout.edit("k8s/30-*.yaml", r"(requests:\n.*\n +cpu:) \d+m", r"\1 100m")


@pytest.mark.usefixtures("low_requests")
def test_a_short_secret_is_refused_once_and_the_printed_fix_starts_the_ledger(checkout):
    checkout.shell(NAMESPACE_AND_CERTIFICATE)
    checkout.shell(
        "kubectl -n zkp-ledger create secret generic zkp-ledger-secrets --from-literal=jwt-secret=your-jwt-secret"
        " --from-literal=database-url=postgresql://user:pass@postgres:5432/db; kubectl apply -f k8s/"
    )
    kubectl("wait", "job/setup", "--for=condition=Failed", "--timeout=180s")
    assert len(items("pods", "--selector=job-name=setup")) == 1
    assert {pod["status"]["phase"] for pod in service_pods()} == {"Pending"}
    for command in re.findall("`(kubectl -n .*?)`", kubectl("logs", "job/setup")):
        checkout.shell(command)
    checkout.shell("kubectl apply -f k8s/")
    wait_until_ready()
    with Client().writing():
        assert set(restarts().values()) == {0}
    assert "production.toml as shipped" in kubectl("logs", "deployment/zkp-ledger-primary")


def test_probes_leave_no_tracebacks():
    # While etcd starts, Patroni logs tracebacks of its own.
    assert "Exception happened during processing of request" not in kubectl("logs", "postgres-0")


def test_a_redirect_keeps_the_port():
    client = Client()
    headers = {"Host": "ledger.example.org:8443"}
    answer = httpx.get(
        f"{client.url}/namespaces/default", headers=headers, verify=client.tls, trust_env=False
    )
    assert answer.headers["location"] == "https://ledger.example.org:8443/namespaces/default/"


def test_a_node_reaches_the_database_and_nginx_does_not():
    address = kubectl("get", "pod/postgres-0", "--output=jsonpath={.status.podIP}")
    connect = f"timeout 3 bash -c ': </dev/tcp/{address}/5432' && echo open || echo closed"
    for caller, outcome in (("zkp-ledger-primary", "open"), ("nginx", "closed")):
        assert kubectl("exec", f"deployment/{caller}", "--", "sh", "-c", connect).strip() == outcome


def test_after_two_failovers_a_stale_volume_is_refused(checkout):
    with Client().writing():
        primary = settled_primary()
        for _ in range(2):
            former = primary
            kubectl("delete", "pod", former)
            wait_until_ready()
            primary = settled_primary()
            assert primary != former
        before = restarts()
        printed = checkout.shell(f"{RESTORE} --restore-from=pvc://backups-{former}", code=1)
    assert re.search(r"has \d+ entries, but \d+ were signed", printed)
    assert restarts() == before


@pytest.mark.usefixtures("low_requests")
def test_an_update_replaces_every_pod_and_its_repetition_none(checkout):
    before = restarts()
    with Client().writing():
        checkout.shell("ZKP_LEDGER_MAX_PROVING_THREADS=1 ./deploy.sh kubernetes")
    assert restarts().keys().isdisjoint(before)
    updated = restarts(), secret("previous", "snapshot")
    checkout.shell("./deploy.sh kubernetes")
    assert (restarts(), secret("previous", "snapshot")) == updated


def test_a_restore_that_names_no_volume_returns_every_acknowledged_entry(checkout):
    """By now, the volumes hold different parts of the history."""
    with Client().writing(patience=900):  # The ledger is down for a part of the restore.
        primary = settled_primary()
        printed = checkout.shell(RESTORE)
    assert f"Restoring from pvc://backups-{primary}." in printed
    assert "The ledger runs at" in printed


@pytest.mark.usefixtures("low_requests")
def test_a_failing_update_starts_with_the_pod_that_is_down_stops_there_and_is_undone(checkout):
    before = deployed_state()
    standby = min({"postgres-0", "postgres-1"} - {settled_primary()})  # Kubernetes would start with the last.
    others = restarts()
    del others[kubectl("get", "pod", standby, "--output=jsonpath={.metadata.uid}")]
    checkout.edit("k8s/30-postgres.yaml", r"(args:\n +-) postgres", r"\1 mistake")
    with Client().writing():
        kubectl("set", "image", f"pod/{standby}", "postgres=pause:latest")
        kubectl("wait", f"pod/{standby}", "--for=condition=Ready=false", "--timeout=120s")
        printed = checkout.shell(
            "ZKP_LEDGER_MAX_PROVING_THREADS=2 ZKP_ROLLOUT_SECONDS=45 ./deploy.sh kubernetes", code=1
        )
        assert "The image cannot run 'mistake'" in printed
        assert "./deploy.sh kubernetes rollback" in printed
        checkout.shell("./deploy.sh kubernetes rollback")
    assert deployed_state() == before
    assert others.items() < restarts().items()


def test_the_previous_release_starts_in_the_small_size(tmp_path):
    kubectl("delete", "namespace", "zkp-ledger", "--ignore-not-found")
    previous = Checkout(PREVIOUS, tmp_path)
    previous.edit("k8s/*.yaml", ":latest", ":previous")
    shutil.copytree(ROOT / "k8s/small", tmp_path / "small")
    resources = ", ".join(f"k8s/{path.name}" for path in tmp_path.glob("k8s/*.yaml"))
    (tmp_path / "kustomization.yaml").write_text(f"resources: [{resources}]\ncomponents: [small]")
    previous.shell(
        f"{NAMESPACE_AND_CERTIFICATE}"
        "kubectl -n zkp-ledger create configmap zkp-ledger-config --from-file config/production.toml\n"
        "kubectl apply -k ."
    )
    wait_until_ready()
    assert image_tags() == {"previous"}


def test_refused_settings_change_nothing(checkout):
    def state():
        return restarts(), [stored["data"] for stored in items("secrets,configmaps")]

    before = state()
    checkout.edit("config/production.toml", "rate_limit_requests_", "rate_limit_request_")
    printed = checkout.shell("ZKP_TAG=latest ZKP_LEDGER_CLUSTER_ID=other ./deploy.sh kubernetes", code=1)
    assert "Did you mean rate_limit_requests_per_minute" in printed
    assert state() == before


def test_an_upgrade_gives_no_client_an_error(checkout):
    with Client().writing():
        checkout.shell("ZKP_TAG=latest ./deploy.sh kubernetes")
    assert image_tags() == {"latest"}


def test_a_rollback_gives_no_client_an_error(checkout):
    with Client().writing():
        assert "can read the stored data" in checkout.shell("./deploy.sh kubernetes rollback")
    assert image_tags() == {"previous"}


def test_after_a_job_in_the_register_a_rollback_works_or_replaces_nothing(checkout, tmp_path, monkeypatch):
    checkout.shell("ZKP_TAG=latest ./deploy.sh kubernetes")
    client = Client()
    monkeypatch.chdir(tmp_path)
    for name, text in {"total.py": SCRIPT, "payroll.csv": DUMMY, "ledger.crt": client.certificate}.items():
        Path(name).write_text(text)
    monkeypatch.setenv("SSL_CERT_FILE", "ledger.crt")
    monkeypatch.setenv("ZKP_NB_SERVER", client.url)
    monkeypatch.setenv("ZKP_NB_TOKEN", client.token)
    terms = {"organisation": "Acme", "period": "2026", "ledger": client.url}
    key = zkp.create_key("payroll")
    method = zkp.make_method("total.py", custodians=key, check=False)
    method = method._with_fields(author_vouches=True)  # A field of the newest format.
    agreement = zkp.agree(method, by="Union", custodians=key, **terms)
    result = zkp.prove_result(zkp.make_handover(PAYROLL, agreement, on_findings="publish"))

    before = restarts()
    with client.writing():
        printed = checkout.shell("./deploy.sh kubernetes rollback || echo REFUSED")
    if "REFUSED" in printed:
        assert PREVIOUS != ROOT
        assert "The earlier release cannot read" in printed
        assert restarts() == before
    else:
        assert image_tags() == {"previous"}
    assert zkp.check_result(result, agreement.id, online=True)


def test_the_small_size_starts_from_a_registry_with_a_password(checkout, tmp_path):
    kubectl("delete", "namespace", "zkp-ledger", "--ignore-not-found")
    checkout.shell(NAMESPACE_AND_CERTIFICATE)
    with private_registry(tmp_path, "operator", "secret") as address:
        deploy = f"ZKP_SIZE=small ZKP_REGISTRY={address} ZKP_LEDGER_CLUSTER_ID=small ./deploy.sh kubernetes"
        printed = checkout.shell(deploy, code=1)
        assert re.search("401 Unauthorized|no basic auth credentials", printed)  # by containerd's version
        assert "Nothing was changed" in printed
        checkout.shell(
            "kubectl -n zkp-ledger create secret docker-registry zkp-ledger-registry"
            f" --docker-server={address} --docker-username=operator --docker-password=secret"
        )
        assert "The ledger runs at" in checkout.shell(deploy)
    with Client().writing():
        assert all(pod["spec"]["containers"][0]["image"].startswith(address) for pod in service_pods())


def test_a_new_cluster_starts_no_database_before_it_is_restored(checkout):
    """All is lost but the exported secrets, the operator's certificate and one backup volume."""
    volume = f"backups-{settled_primary()}"
    restore = f"ZKP_SIZE=small {RESTORE} --restore-from=pvc://{volume}"
    size = Client().size()
    listing = checkout.shell(f"{restore} --list")
    assert re.search(f"{volume}: {size} entries .*; has every signed entry", listing)
    checkout.shell("./deploy.sh kubernetes export-secrets > secrets.yaml")
    kubectl("delete", "statefulsets,deployments,jobs", "--all", "--cascade=foreground")
    kubectl(
        "delete", "secrets,pvc", f"--field-selector=metadata.name!={volume},metadata.name!=zkp-ledger-tls"
    )

    assert "import-secrets" in checkout.shell(restore, code=1)
    checkout.shell("./deploy.sh kubernetes import-secrets < secrets.yaml")
    assert secret("options", "ZKP_LEDGER_CLUSTER_ID") == "small"
    assert "There is no backup absent" in checkout.shell(f"{restore} --backup absent", code=1)
    assert not [pod for pod in service_pods() if pod["metadata"]["name"].startswith(("postgres", "zkp"))]
    assert "ACCEPTS NO ENTRY yet" in checkout.shell(restore)
    wait_until_ready()
    assert Client().size() == size


def test_without_etcds_marks_a_restore_reads_running_and_stopped_servers(checkout):
    """The restored log has not been resumed, so etcd still has no high-water mark."""
    size = Client().size()
    until(lambda: len(database_servers()) == 3, "a standby is missing")
    listing = f"ZKP_SIZE=small {RESTORE} --list"
    published = [(f"postgres-{number}", str(size)) for number in range(3)]
    pattern = r"(postgres-\d) has published (\d+) entries"

    kubectl("delete", "job/read-server", "--ignore-not-found")
    printed = checkout.shell(listing)
    assert re.findall(pattern, printed) == published
    assert not items("jobs", "--field-selector=metadata.name=read-server")

    kubectl("scale", "statefulset/postgres", "--replicas=0")
    kubectl("wait", "pods", "--for=delete", "--timeout=300s", "--selector=app.kubernetes.io/name=postgres")
    printed = checkout.shell(listing)
    assert re.findall(pattern, printed) == published
    assert f"Published: {size} " in kubectl("logs", "job/read-server")
    assert re.search(f"{size} entries .*; no server has more", printed)


def test_without_a_usable_backup_the_advice_promotes_the_last_server(checkout):
    def follow(printed, code=0):
        commands = re.findall(r"^  ((?:\./deploy\.sh|kubectl) .*)", printed, re.MULTILINE)
        assert commands
        return checkout.shell("\n".join(commands), code)

    kubectl("scale", "statefulset/postgres", "--replicas=3")
    wait_until_ready()
    client = Client()
    (checkout.folder / "RECEIPT").write_bytes(client.checkpoint())
    resume = ("zkp-container", "zkp", "backups", "resume", "/dev/stdin")
    kubectl("exec", "-i", "deploy/zkp-ledger-primary", "--", *resume, input=client.checkpoint().decode())
    with client.writing():
        pass
    newest = client.checkpoint()

    # The primary has every entry.
    survivor = until(lambda: database_servers().get("Leader"), "there is no primary")
    kubectl("scale", "statefulset/postgres", "statefulset/etcd", "--replicas=0")
    kubectl("delete", "jobs", "--all", "--cascade=foreground")  # Their pods would keep the volumes.
    claims = {claim["metadata"]["name"] for claim in items("pvc")} - {f"data-{survivor}"}
    kubectl("delete", "pvc", *(claim for claim in claims if re.search("-(etcd|postgres)-", claim)))
    kubectl("wait", "pods", "--for=delete", "--timeout=300s", "--selector=app.kubernetes.io/name=postgres")
    kubectl("scale", "statefulset/postgres", "statefulset/etcd", "--replicas=3")
    kubectl("delete", "pods", "--selector=app.kubernetes.io/component=node")

    printed = checkout.shell("./deploy.sh kubernetes", code=1)
    printed = follow(printed, code=1)
    printed = follow(printed)
    assert "ACCEPTS NO ENTRY yet" in printed
    follow(printed)
    assert client.checkpoint() == newest
    with client.writing():
        pass
